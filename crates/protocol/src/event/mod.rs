//! Events (spec 4.14): titled posts with a time and a place in an extension field.
//!
//! The text ends with the same facts, for readers that do not know the field.

pub mod ical;

use serde::{Deserialize, Serialize};

use crate::{
    feed::{
        clean,
        model::{Item, Kind},
        text::escape_markdown,
    },
    limits::LINE_BYTES,
    time::{Millis, parse_rfc3339},
    web_links,
};

pub const FIELD: &str = "event";
const HOUR: Millis = 3_600_000;
/// How long an event without an end counts as going on.
const DEFAULT_LENGTH: Millis = 3 * HOUR;
/// A date has ended in every time zone this long after its midnight in UTC.
const LONGEST_DAY: Millis = 36 * HOUR;

/// A date, or a time with the organizer's offset from UTC. It needs no time zone database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct EventTime {
    text: String,
    instant: Millis,
}

impl TryFrom<String> for EventTime {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let digit = |c: char| if c.is_ascii_digit() { '0' } else { c };
        let instant = match String::from_iter(text.chars().map(digit)).as_str() {
            "0000-00-00" => parse_rfc3339(&format!("{text}T00:00:00Z")),
            "0000-00-00T00:00:00+00:00" | "0000-00-00T00:00:00-00:00" => parse_rfc3339(&text),
            _ => None,
        };
        let instant = instant.ok_or("not a date, or a time with an offset")?;
        Ok(Self { text, instant })
    }
}

impl From<EventTime> for String {
    fn from(time: EventTime) -> Self {
        time.text
    }
}

impl EventTime {
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// For a date, its midnight in UTC.
    pub fn instant(&self) -> Millis {
        self.instant
    }

    pub fn is_date(&self) -> bool {
        self.clock().is_empty()
    }

    pub fn date(&self) -> &str {
        self.text.get(..10).unwrap_or_default()
    }

    /// The hour and minute on the organizer's clock.
    fn clock(&self) -> &str {
        self.text.get(11..16).unwrap_or_default()
    }

    fn offset(&self) -> &str {
        self.text.get(19..).unwrap_or_default()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Event {
    pub start: EventTime,
    /// Of the same kind as `start`. A date is the last day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end: Option<EventTime>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub place: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub canceled: bool,
    /// Whether the organizer publishes the numbers of answers.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub counts: bool,
}

/// Why an event is not valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidEvent {
    #[error("the event ends before it starts")]
    EndsEarly,
    #[error("give the start and the end both with a time of day, or both without")]
    MixedTimes,
    #[error("the place must be one line of at most {LINE_BYTES} bytes")]
    Place,
}

impl Event {
    pub fn of(item: &Item) -> Option<Self> {
        let event: Self = serde_json::from_str(item.more.get(FIELD)?).ok()?;
        (item.kind == Kind::Post && item.title.is_some() && event.check().is_ok()).then_some(event)
    }

    pub fn check(&self) -> Result<(), InvalidEvent> {
        let end = self.end.as_ref().unwrap_or(&self.start);
        if end.is_date() != self.start.is_date() {
            Err(InvalidEvent::MixedTimes)
        } else if end.instant < self.start.instant {
            Err(InvalidEvent::EndsEarly)
        } else if clean::line(&self.place, LINE_BYTES).unwrap_or_default() != self.place {
            Err(InvalidEvent::Place)
        } else {
            Ok(())
        }
    }

    /// The time after which it takes no more answers.
    pub fn over_at(&self) -> Millis {
        match &self.end {
            end if self.start.is_date() => {
                end.as_ref().unwrap_or(&self.start).instant + LONGEST_DAY
            }
            Some(end) => end.instant,
            None => self.start.instant + DEFAULT_LENGTH,
        }
    }

    /// Its time on the organizer's clock, such as `2027-05-01 19:00 – 21:00 (UTC+02:00)`.
    pub fn when(&self) -> String {
        let start = &self.start;
        let local = |one: &EventTime| format!("{} {}", one.date(), one.clock());
        let zoned = |one: &EventTime| format!("{} (UTC{})", local(one), one.offset());
        match self.end.as_ref().filter(|end| *end != start) {
            None if start.is_date() => start.text.clone(),
            None => zoned(start),
            Some(end) if end.is_date() => format!("{} – {}", start.text, end.text),
            Some(end) if (end.date(), end.offset()) == (start.date(), start.offset()) => {
                format!("{} – {} (UTC{})", local(start), end.clock(), end.offset())
            }
            Some(end) => format!("{} – {}", zoned(start), zoned(end)),
        }
    }

    /// The last paragraph of its text, in Markdown.
    fn summary(&self) -> String {
        self.summary_with(web_links::to_markdown)
    }

    fn summary_with(&self, escape: fn(&str) -> String) -> String {
        let status = if self.canceled { "CANCELED: " } else { "" };
        let mut summary = format!("📅 {status}{}", self.when());
        if !self.place.is_empty() {
            summary.push_str("\n📍 ");
            summary.push_str(&escape(&self.place));
        }
        summary
    }

    /// A text without the summary at its end.
    pub fn strip<'t>(&self, text: &'t str) -> &'t str {
        // Stored events may have escapes in their links.
        let forms =
            [web_links::to_markdown, escape_markdown].map(|escape| self.summary_with(escape));
        let stripped = forms
            .iter()
            .find_map(|summary| text.trim_end().strip_suffix(summary));
        stripped.unwrap_or(text).trim_end()
    }

    /// A text that ends with the summary, once.
    pub fn with_summary(&self, text: &str) -> String {
        match self.strip(text) {
            "" => self.summary(),
            description => format!("{description}\n\n{}", self.summary()),
        }
    }
}

/// An answer to an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Attendance {
    Going,
    Maybe,
    No,
}

impl Attendance {
    pub const ALL: [Self; 3] = [Self::Going, Self::Maybe, Self::No];

    pub fn name(self) -> &'static str {
        match self {
            Self::Going => "going",
            Self::Maybe => "maybe",
            Self::No => "no",
        }
    }
}

impl std::str::FromStr for Attendance {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let is_named = |one: &Self| one.name().eq_ignore_ascii_case(text.trim());
        let found = Self::ALL.into_iter().find(is_named);
        found.ok_or("expected going, maybe or no")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(json: &str) -> Option<Event> {
        let mut item = Item::new(crate::feed::model::ItemId([0; 10]), 0, "");
        item.title = Some("Rehearsal".to_owned());
        item.more.insert(FIELD.to_owned(), json.to_owned());
        Event::of(&item)
    }

    #[test]
    fn the_summary_has_the_organizers_clock() {
        for (json, summary) in [
            (r#"{"start":"2027-05-01"}"#, "📅 2027-05-01"),
            (
                r#"{"start":"2027-05-01","end":"2027-05-03","canceled":true,"later":1}"#,
                "📅 CANCELED: 2027-05-01 – 2027-05-03",
            ),
            (
                r#"{"start":"2027-05-01T19:00:00+02:00","end":"2027-05-01T21:00:00+02:00","place":"<b> *Hall*"}"#,
                "📅 2027-05-01 19:00 – 21:00 (UTC+02:00)\n📍 \\<b\\> \\*Hall\\*",
            ),
            (
                r#"{"start":"2027-03-28T01:00:00+01:00","end":"2027-03-28T04:00:00+02:00"}"#,
                "📅 2027-03-28 01:00 (UTC+01:00) – 2027-03-28 04:00 (UTC+02:00)",
            ),
        ] {
            let event = event(json).unwrap();
            assert_eq!(event.with_summary(""), summary);
            let text = event.with_summary("📅 Bring a diary");
            assert_eq!(event.with_summary(&text), text);
            assert_eq!(event.strip(&text), "📅 Bring a diary");
        }
    }

    #[test]
    fn a_link_in_the_place_stays_as_typed() {
        for url in [
            "https://meet.example/choir_2027",
            "https://video.example/j/123?pwd=a_b&x=1",
            "www.a.example/~b_c",
        ] {
            let event = event(&format!(
                r#"{{"start":"2027-05-01","place":"*Call* {url}"}}"#
            ))
            .unwrap();
            let item = Item::new(
                crate::feed::model::ItemId([0; 10]),
                0,
                event.with_summary("Hi"),
            );
            let html = crate::feed::markdown::content_html(&item).replace("&amp;", "&");
            assert!(
                html.contains("*Call* <a") && html.contains(&format!("{url}\" rel")),
                "{html}"
            );
            assert_eq!(event.strip(&item.text), "Hi");
            assert_eq!(
                event.strip(&format!("Hi\n\n{}", event.summary_with(escape_markdown))),
                "Hi"
            );
        }
    }

    #[test]
    fn a_malformed_field_is_no_event() {
        for json in [
            r#"{"start":"2027-02-30"}"#,
            r#"{"start":"1969-12-31"}"#,
            r#"{"start":"2027-05-01T19:00:00"}"#,
            r#"{"start":"2027-05-01T19:00:00Z"}"#,
            r#"{"start":"2027-05-02","end":"2027-05-01"}"#,
            r#"{"start":"2027-05-01","end":"2027-05-01T19:00:00+00:00"}"#,
            r#"{"start":"2027-05-01T19:00:00-01:00","end":"2027-05-01T19:30:00+00:00"}"#,
            r#"{"start":"2027-05-01","place":"two\nlines"}"#,
        ] {
            assert_eq!(event(json), None, "{json}");
        }
    }
}
