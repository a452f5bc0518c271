//! Formats items, dates and sizes for the terminal.
//!
//! Text is wrapped to the terminal's width, and control characters are removed from untrusted text
//! so that it cannot inject escape sequences.

use std::{collections::BTreeMap, fmt::Write as _, path::Path};

use jiff::{Timestamp, tz::TimeZone};
use ourspace_node::{
    Home,
    api::{EventView, PostDetails, PostView},
    publishing::{compose::unescaped, when},
    reading::view::AttachmentView,
};
use ourspace_protocol::{account::Account, feed::clean::push_size};

/// Maximum line width, for readability.
const MAX_WIDTH: usize = 96;
const MIN_WIDTH: usize = 24;

/// Maximum lines per item in a timeline.
const LINES: usize = 40;

/// Output width in columns.
fn width() -> usize {
    textwrap::termwidth().clamp(MIN_WIDTH, MAX_WIDTH)
}

/// Sanitizes text for a terminal: removes bidi overrides and all control characters except line
/// feeds and tabs.
pub(crate) fn harmless(text: &str) -> String {
    let overrides = |c| matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    text.chars()
        .filter(|c| matches!(c, '\n' | '\t') || !(c.is_control() || overrides(*c)))
        .collect()
}

/// Formats an RFC 3339 date in the local time zone, or in UTC if that is unknown.
pub(crate) fn local_date(rfc3339: &str) -> String {
    let Ok(at) = rfc3339.parse::<Timestamp>() else {
        return rfc3339.to_owned();
    };
    when::print(at, &TimeZone::system())
}

/// Free bytes below which downloads may fail.
const LOW_DISK_BYTES: u64 = 64 << 20;

/// A warning, if the data directory's disk is nearly full.
pub(crate) fn low_disk_warning(home: &Path) -> Option<String> {
    let free = Home::free(home)
        .ok()
        .filter(|free| *free < LOW_DISK_BYTES)?;
    Some(format!(
        "only {} free on the disk containing {}: larger files won't download until you free up \
         space",
        size(free),
        home.display()
    ))
}

/// A size: `1.2 MB`.
pub(crate) fn size(bytes: u64) -> String {
    let mut text = String::new();
    push_size(&mut text, bytes);
    text
}

/// A count with its noun: `1 post`, `2 posts`.
pub(crate) fn counted(count: u64, what: &str) -> String {
    let end = if count == 1 { "" } else { "s" };
    format!("{count} {what}{end}")
}

/// The items, with their events, polls, pins and reply limits written into their texts.
pub(crate) fn readable(all: &[PostDetails]) -> Vec<PostView> {
    let readable = |details: &PostDetails| {
        let mut post = details.post.clone();
        let mut text = details.text.clone();
        if let Some(event) = &details.event {
            text = format!("{}\n{text}", event_lines(event))
                .trim_end()
                .to_owned();
        }
        if let Some(poll) = &details.poll {
            for (number, option) in (1..).zip(&poll.options) {
                let mark = if poll.own_vote == Some(number) {
                    " ✓"
                } else {
                    ""
                };
                push(
                    &mut text,
                    format_args!(
                        "\n{number}. {} ({}){mark}",
                        option.title,
                        counted(option.votes, "vote")
                    ),
                );
            }
            let verb = if poll.ended { "ended" } else { "ends" };
            push(
                &mut text,
                format_args!("\n[poll {verb} {}]", local_date(&poll.ends)),
            );
        }
        text.extend(
            details
                .replies
                .map(|policy| format!("\n[who can reply: {}]", policy.name())),
        );
        text.extend(details.pinned.then_some("\n[pinned]"));
        post.item.content.content_text = text;
        post
    };
    all.iter().map(readable).collect()
}

/// An event's time on this computer's clock, its place, and its answers.
fn event_lines(event: &EventView) -> String {
    let day = |text: &String| match text.parse::<jiff::civil::Date>() {
        Ok(date) if event.all_day => date.strftime("%-d %b %Y").to_string(),
        _ => local_date(text),
    };
    let times = Vec::from_iter([&event.start].into_iter().chain(&event.end).map(day));
    let status = if event.canceled { "CANCELED: " } else { "" };
    let mut lines = vec![format!("When: {status}{}", times.join(" to "))];
    lines.extend((!event.place.is_empty()).then(|| format!("Where: {}", event.place)));
    lines.extend(
        event
            .counts
            .map(|counts| format!("[{} going, {} maybe]", counts.going, counts.maybe)),
    );
    lines.extend(
        event
            .own_answer
            .map(|answer| format!("[your answer: {}]", answer.name())),
    );
    lines.join("\n")
}

/// Formats items, separated by blank lines.
pub(crate) fn items(items: &[PostView]) -> String {
    let items: Vec<String> = items.iter().map(item).collect();
    items.join("\n\n")
}

/// Formats a timeline, labeling other accounts' items with their author.
pub(crate) fn timeline(
    items: &[PostView],
    own: Account,
    names: &BTreeMap<Account, String>,
) -> String {
    let said = |shown: &PostView| match names.get(&shown.account) {
        _ if shown.account == own => brief(shown),
        Some(name) => format!("{}\n{}", harmless(name), brief(shown)),
        None => format!("{}\n{}", shown.account, brief(shown)),
    };
    let items: Vec<String> = items.iter().map(said).collect();
    items.join("\n\n")
}

/// Formats an item, truncating it if it is very long.
fn brief(shown: &PostView) -> String {
    let whole = item(shown);
    match whole.match_indices('\n').nth(LINES) {
        Some((end, _)) => {
            let begins = whole.get(..end).unwrap_or_default();
            let uri = &shown.uri;
            format!("{begins}\n  … (full post: `ourspace show {uri}`)")
        }
        None => whole,
    }
}

/// Formats an item in full.
pub(crate) fn item(item: &PostView) -> String {
    let content = &item.content;
    let mut out = format!("{}  {}", item.id, local_date(&item.date));
    if let Some(id) = item
        .audience
        .as_deref()
        .and_then(ourspace_node::communities::of_audience)
    {
        push(
            &mut out,
            format_args!("  in community {:.8}", id.to_string()),
        );
    } else if let Some(audience) = &item.audience {
        push(&mut out, format_args!("  🔒 {}", harmless(audience)));
    }
    if item.awaits_relay {
        out.push_str("  waiting for the thread's author");
    }
    if let Some(language) = &content.language {
        push(&mut out, format_args!("  {}", harmless(language)));
    }
    if let Some(edited) = &content.edited {
        push(&mut out, format_args!("  edited {}", local_date(edited)));
    }
    if let Some(about) = &item.about {
        let value = about.value.as_deref().unwrap_or_default();
        // "reply to", but "repost of" and "like of".
        let of = if item.kind == "reply" { "to" } else { "of" };
        let line = format!("{} {of} {} {value}", item.kind, about.target);
        push(&mut out, format_args!("\n{}", harmless(line.trim_end())));
    }
    if let Some(title) = &content.title {
        push(&mut out, format_args!("\n{}", wrapped(title, "")));
    }
    if let Some(warning) = &content.warning {
        let warning = format!("Content warning: {warning}");
        push(&mut out, format_args!("\n{}", wrapped(&warning, "")));
    }
    if !content.content_text.is_empty() {
        push(
            &mut out,
            format_args!("\n{}", wrapped(&unescaped(&content.content_text), "  ")),
        );
    }
    for (n, attachment) in (1..).zip(&content.attachments) {
        push(&mut out, format_args!("\n{}", attached(n, attachment)));
    }
    let hidden: Vec<String> = content
        .tags
        .iter()
        .map(|tag| format!("#{tag}"))
        .filter(|tag| !content.content_text.contains(tag.as_str()))
        .collect();
    if !hidden.is_empty() {
        push(
            &mut out,
            format_args!("\n{}", wrapped(&hidden.join(" "), "  ")),
        );
    }
    out
}

fn attached(n: usize, attachment: &AttachmentView) -> String {
    let file = &attachment.file;
    let mut line = match file.size_in_bytes {
        // The size and format of another network's file are unknown.
        0 => format!(
            "[{n}] {}",
            file.mime_type.split('/').next().unwrap_or_default()
        ),
        bytes => format!("[{n}] {} {}", file.mime_type, size(bytes)),
    };
    if let (Some(width), Some(height)) = (file.width, file.height) {
        push(&mut line, format_args!(", {width}x{height}"));
    }
    if let Some(seconds) = attachment.duration_in_seconds {
        push(
            &mut line,
            format_args!(", {}:{:02}", seconds / 60, seconds % 60),
        );
    }
    if let Some(title) = &attachment.title {
        push(&mut line, format_args!(", {title}"));
    }
    if !attachment.alt.is_empty() {
        push(&mut line, format_args!(": {}", attachment.alt));
    }
    // Do not wrap the path, so that it can be copied.
    format!("{}\n      {}", wrapped(&line, "  "), harmless(&file.url))
}

fn wrapped(text: &str, indent: &str) -> String {
    let text = harmless(text).replace('\t', "    ");
    let options = textwrap::Options::new(width())
        .initial_indent(indent)
        .subsequent_indent(indent);
    let lines: Vec<String> = text
        .lines()
        .map(|line| textwrap::fill(line, &options).trim_end().to_owned())
        .collect();
    lines.join("\n")
}

/// Appends formatted text, which cannot fail.
pub(crate) fn push(out: &mut String, what: std::fmt::Arguments<'_>) {
    out.write_fmt(what).unwrap_or(());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn terminal_control_characters_are_stripped() {
        let evil = "a\u{1b}]0;title\u{7}b\u{9b}31mc\u{202e}d\r\ne\u{7f}\tf";
        assert_eq!(harmless(evil), "a]0;titleb31mcd\ne\tf");
        let long = "word ".repeat(100);
        assert!(
            wrapped(&long, "  ")
                .lines()
                .all(|line| line.len() <= MAX_WIDTH)
        );
    }
}
