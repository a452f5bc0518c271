//! Normalizes and validates user input for a feed.

use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Item, Kind, Target, canonical},
    },
    limits,
    time::{MAX_MILLIS, Millis, rfc3339},
};
use ourspace_text::short_text;

use crate::publishing::publish::PublishError;

/// The rest of a delta is for its frame and the author's name.
const RESPONSE_BYTES: usize = limits::DELTA_BYTES - 1_384;

/// Normalizes Markdown, and checks its size.
pub(super) fn text(text: &str) -> Result<String, PublishError> {
    let text = short_text::normalize(text);
    if text.len() > limits::TEXT_BYTES {
        return Err(PublishError::refused(format!(
            "the text is too long ({} bytes, limit {}); split it into several posts",
            text.len(),
            limits::TEXT_BYTES
        )));
    }
    Ok(text)
}

/// Normalizes a single-line value. Returns `None` if it is empty.
pub(super) fn line(what: &str, value: &str) -> Result<Option<String>, PublishError> {
    let line = clean::line(value, usize::MAX);
    match line {
        Some(line) if line.len() > limits::LINE_BYTES => Err(PublishError::refused(format!(
            "the {what} is too long ({} bytes, limit {}); shorten it",
            line.len(),
            limits::LINE_BYTES
        ))),
        line => Ok(line),
    }
}

/// Strips `#` from tags and removes case-insensitive duplicates.
pub(super) fn tags(tags: impl IntoIterator<Item = String>) -> Result<Vec<String>, PublishError> {
    let mut out: Vec<String> = Vec::new();
    for tag in tags {
        let clean = clean::tag(&tag).ok_or_else(|| {
            PublishError::refused(format!(
                "\"{}\" is not a valid tag; use one word of at most {} bytes",
                tag.escape_debug(),
                limits::TAG_BYTES
            ))
        })?;
        let folded = clean.to_lowercase();
        if out.iter().all(|other| other.to_lowercase() != folded) {
            out.push(clean);
        }
    }
    if out.len() > limits::TAGS {
        return Err(PublishError::refused(format!(
            "the post has {} tags, but the limit is {}",
            out.len(),
            limits::TAGS
        )));
    }
    Ok(out)
}

/// Rejects a user-supplied date in the future.
pub(super) fn date(date: Millis, now: Millis) -> Result<Millis, PublishError> {
    if date > now {
        return Err(PublishError::refused(format!(
            "the date {} is in the future; posts can only be backdated",
            rfc3339(date)
        )));
    }
    Ok(date)
}

/// The earliest time after `last` and not before `now`, so that the change wins a merge.
pub(crate) fn after(last: Millis, now: Millis) -> Millis {
    now.max(last.saturating_add(1)).min(MAX_MILLIS)
}

/// Checks that a post, reply or quote is not empty.
pub(super) fn content(item: &Item) -> Result<(), PublishError> {
    let empty = item.text.is_empty() && item.title.is_none() && item.attachments.is_empty();
    match item.kind {
        Kind::Post | Kind::Reply if empty => Err(PublishError::refused(
            "the post is empty; add text, a title or a file",
        )),
        Kind::Quote if empty => Err(PublishError::refused(
            "a quote needs text; to share a post without comment, repost it",
        )),
        _ if item.attachments.len() > limits::ATTACHMENTS => Err(PublishError::refused(format!(
            "the post has {} files, but the limit is {}",
            item.attachments.len(),
            limits::ATTACHMENTS
        ))),
        _ => Ok(()),
    }
}

/// Checks that a public reply or quote fits in a notice, which is how it reaches an author who does not follow back.
pub(super) fn notice(own: Account, item: &Item) -> Result<(), PublishError> {
    let about = item.about.iter();
    let mut targets = about.flat_map(|about| [Some(&about.target), about.thread.as_ref()]);
    let is_foreign = |one| matches!(one, Some(&Target::Item(account, _)) if account != own);
    let size = canonical(item).len();
    match size > RESPONSE_BYTES && targets.any(is_foreign) {
        true => Err(PublishError::refused(format!(
            "this is too long to reach the author ({size} bytes with its metadata, limit {RESPONSE_BYTES}); \
             split it, or publish it as a post and reply with its link"
        ))),
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_is_trimmed_but_keeps_indentation() {
        assert_eq!(text("\r\n \n    code\r\nx \n\n").unwrap(), "    code\nx");
        assert_eq!(text(" \n ").unwrap(), "");
        assert_eq!(text("a\u{1b}[31mb").unwrap(), "a[31mb");
        assert!(text(&"x".repeat(limits::TEXT_BYTES)).is_ok());
        assert!(text(&"x".repeat(limits::TEXT_BYTES + 1)).is_err());
    }

    #[test]
    fn tags_are_normalized_and_deduplicated() {
        let some = ["#Rust", "rust", "two words"].map(str::to_owned);
        assert_eq!(tags(some).unwrap(), ["Rust", "two-words"]);
        assert!(tags(["##".to_owned()]).is_err());
        assert!(tags((0..65).map(|n| n.to_string())).is_err());
    }

    #[test]
    fn new_timestamp_is_later_than_previous() {
        assert_eq!(after(5, 9), 9);
        assert_eq!(after(9, 5), 10);
        assert_eq!(after(MAX_MILLIS, 5), MAX_MILLIS);
    }
}
