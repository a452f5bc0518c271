//! Events as iCalendar (RFC 5545).

use super::{Event, EventTime};
use crate::{
    account::Account,
    feed::{
        markdown,
        model::{Item, Target},
    },
    time::{Millis, rfc3339},
};

pub const MEDIA_TYPE: &str = "text/calendar; charset=utf-8";
/// The longest line, without its CRLF (section 3.1).
const LINE_BYTES: usize = 75;
const DAY: Millis = 86_400_000;

/// A calendar that is being written.
#[derive(Debug)]
pub struct Calendar(String);

impl Calendar {
    /// Calendar apps show the name of a feed. A file with one event has none, so that it is imported into an
    /// existing calendar.
    pub fn new(name: Option<&str>) -> Self {
        let mut calendar = Self(String::new());
        calendar.line("BEGIN", "VCALENDAR");
        calendar.line("VERSION", "2.0");
        calendar.line("PRODID", "-//OurSpace//Events//EN");
        if let Some(name) = name {
            calendar.text("X-WR-CALNAME", name);
        }
        calendar
    }

    /// Adds a post, if it is an event. Its `UID` is the same in every version.
    pub fn add(&mut self, organizer: Account, item: &Item, is_private: bool) {
        let Some(event) = Event::of(item) else { return };
        self.begin(
            &Target::Item(organizer, item.id),
            &event,
            item.written(),
            item.edits,
        );
        self.text("SUMMARY", item.title.as_deref().unwrap_or_default());
        self.text("LOCATION", &event.place);
        let description = Item {
            text: event.strip(&item.text).to_owned(),
            ..item.clone()
        };
        self.text(
            "DESCRIPTION",
            plain_text(&markdown::content_html(&description)).trim(),
        );
        self.line(
            "STATUS",
            if event.canceled {
                "CANCELLED"
            } else {
                "CONFIRMED"
            },
        );
        self.line("CLASS", if is_private { "PRIVATE" } else { "PUBLIC" });
        self.line("END", "VEVENT");
    }

    /// Adds the last version of an event whose post is gone, so that calendars cancel their copy.
    pub fn add_deleted(&mut self, post: &Target, title: &str, event: &Event, now: Millis) {
        self.begin(post, event, now, u32::MAX);
        self.text("SUMMARY", title);
        self.line("STATUS", "CANCELLED");
        self.line("CLASS", "PRIVATE");
        self.line("END", "VEVENT");
    }

    /// Starts an event with its identity and its time.
    fn begin(&mut self, post: &Target, event: &Event, written: Millis, sequence: u32) {
        self.line("BEGIN", "VEVENT");
        self.text("UID", &post.to_string());
        self.line("DTSTAMP", &utc(written));
        self.line(
            "SEQUENCE",
            &sequence.min(i32::MAX.cast_unsigned()).to_string(),
        );
        self.time("DTSTART", &event.start, 0);
        match &event.end {
            // The end of an all-day event is exclusive.
            end if event.start.is_date() => {
                self.time("DTEND", end.as_ref().unwrap_or(&event.start), DAY);
            }
            Some(end) if end.instant() > event.start.instant() => self.time("DTEND", end, 0),
            _ => {}
        }
    }

    pub fn finish(mut self) -> String {
        self.line("END", "VCALENDAR");
        self.0
    }

    /// Times are in UTC, because apps disagree about floating ones.
    fn time(&mut self, name: &str, time: &EventTime, later: Millis) {
        let utc = utc(time.instant() + later);
        match utc.split_once('T').filter(|_| time.is_date()) {
            Some((date, _)) => self.line(&format!("{name};VALUE=DATE"), date),
            None => self.line(name, &utc),
        }
    }

    /// Writes a TEXT value (section 3.3.11), unless it is empty.
    fn text(&mut self, name: &str, value: &str) {
        let mut escaped = String::new();
        for c in value.chars() {
            match c {
                '\\' | ';' | ',' => escaped.extend(['\\', c]),
                '\n' => escaped.push_str("\\n"),
                c if c.is_control() => escaped.push(' '),
                c => escaped.push(c),
            }
        }
        if !escaped.is_empty() {
            self.line(name, &escaped);
        }
    }

    /// Writes a content line, folded between characters.
    fn line(&mut self, name: &str, value: &str) {
        let mut length = 0;
        for c in name.chars().chain([':']).chain(value.chars()) {
            if length + c.len_utf8() > LINE_BYTES {
                self.0.push_str("\r\n ");
                length = 1;
            }
            self.0.push(c);
            length += c.len_utf8();
        }
        self.0.push_str("\r\n");
    }
}

/// The text of rendered Markdown, with what its markup means: the addresses of links, the marks of lists, and what is struck out.
fn plain_text(html: &str) -> String {
    let attribute =
        |tag: &str, name: &str| Some(tag.split_once(name)?.1.split('"').nth(1)?.to_owned());
    let mut out = String::new();
    // The next number of each open list, unless it has bullets.
    let mut lists: Vec<Option<u64>> = Vec::new();
    let mut link = None;
    let mut pieces = html.split('<');
    out.extend(pieces.next());
    for (tag, text) in pieces.filter_map(|piece| piece.split_once('>')) {
        match tag.split(' ').next().unwrap_or_default() {
            "ul" => lists.push(None),
            "ol" => lists.push(
                attribute(tag, " start=")
                    .and_then(|start| start.parse().ok())
                    .or(Some(1)),
            ),
            "/ul" | "/ol" => drop(lists.pop()),
            "li" => {
                out.push_str(&"  ".repeat(lists.len().saturating_sub(1)));
                match lists.last_mut() {
                    Some(Some(next)) => {
                        out.push_str(&format!("{}. ", std::mem::replace(next, *next + 1)))
                    }
                    _ => out.push_str("- "),
                }
            }
            "del" | "/del" => out.push_str("~~"),
            "a" => link = attribute(tag, " href=").map(|url| (url, out.len())),
            "/a" => {
                let is_shown = |(url, start): &(String, usize)| {
                    let label = markdown::plain_text_of_html(&out[*start..]);
                    let url = url.replace("&amp;", "&");
                    url.starts_with('#')
                        || ["", "https://", "http://", "mailto:"]
                            .iter()
                            .any(|scheme| url == format!("{scheme}{label}"))
                };
                if let Some((url, _)) = link.take().filter(|link| !is_shown(link)) {
                    out.push_str(&format!(" ({})", url.replace("&#39;", "'")));
                }
            }
            _ => {}
        }
        out.extend(["<", tag, ">", text]);
    }
    markdown::plain_text_of_html(&out)
}

/// An instant such as `20270501T170000Z`.
fn utc(at: Millis) -> String {
    let text = rfc3339(at);
    let seconds = text.split('.').next().unwrap_or_default();
    seconds.replace(['-', ':'], "") + "Z"
}
