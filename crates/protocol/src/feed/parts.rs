//! Presentation helpers that keep the output formats consistent.

use super::{
    check::forms::is_picture,
    markdown::{excerpt, plain_text_of_html},
    model::{Attachment, ItemKey, Kind, Profile, Target},
    page::Entry,
    text::push_day,
};
use crate::account::Account;

/// The display name, or the short address if there is none.
pub(super) fn shown_name(account: &Account, profile: &Profile) -> String {
    match profile.display_name.value.as_str() {
        "" => account.short(),
        name => name.to_owned(),
    }
}

/// A closed page's title: `0x1234…abcd, from 24 November 2026`.
pub(super) fn archive_title(account: &Account, key: &ItemKey) -> String {
    let mut title = account.short();
    title.push_str(", from ");
    push_day(&mut title, key.date);
    title
}

/// Rounds milliseconds to whole seconds, with a minimum of 1.
pub(super) fn seconds(ms: u64) -> u64 {
    (ms / 1_000 + u64::from(ms % 1_000 >= 500)).max(1)
}

/// How an attachment is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shown {
    Picture,
    Video,
    Sound,
    File,
}

/// Classifies an attachment by media type.
pub(super) fn shown(attachment: &Attachment) -> Shown {
    let mime = attachment.file.mime.as_str();
    if is_picture(mime) {
        Shown::Picture
    } else if mime.starts_with("video/") {
        Shown::Video
    } else if mime.starts_with("audio/") {
        Shown::Sound
    } else {
        Shown::File
    }
}

/// The attachments that are not embedded in the text.
pub(super) fn below<'a>(entry: &'a Entry<'_>) -> impl Iterator<Item = &'a Attachment> {
    let inline = entry.html.contains(IMG);
    entry
        .item
        .attachments
        .iter()
        .filter(move |a| !inline || !entry.html.contains(&format!("{IMG}{}\"", a.file.path)))
}

const IMG: &str = "<img src=\"";

/// Appends an item's HTML, prepending `prefix` to image paths.
pub(super) fn push_content(out: &mut String, html: &str, prefix: &str) {
    if prefix.is_empty() {
        out.push_str(html);
        return;
    }
    let mut parts = html.split(IMG);
    out.push_str(parts.next().unwrap_or_default());
    for part in parts {
        out.push_str(IMG);
        out.push_str(prefix);
        out.push_str(part);
    }
}

/// The label for an item's relation to its target.
pub(super) fn relation(kind: Kind) -> &'static str {
    match kind {
        Kind::Post => "",
        Kind::Reply => "Reply to",
        Kind::Repost => "Passes on",
        Kind::Quote => "Quotes",
        Kind::Like => "Likes",
        Kind::Vote => "Votes on",
    }
}

/// A target's URL on a page of `account`. The account's own items link into the tree.
pub(super) fn target_url(target: &Target, account: &str, prefix: &str) -> String {
    let url = target.to_string();
    let own = url
        .strip_prefix("ourspace:")
        .and_then(|rest| rest.strip_prefix(account))
        .and_then(|rest| rest.strip_prefix('/'));
    match own {
        Some(id) => format!("{prefix}posts/{id}/"),
        None => url,
    }
}

/// A short label for a target: the item's author or a shortened URL.
pub(super) fn target_label(target: &Target, account: &str) -> String {
    match target {
        Target::Item(owner, _) if owner.to_string() == account => "an earlier post".to_owned(),
        Target::Item(owner, _) => format!("a post of {}", owner.short()),
        Target::Url(url) => {
            let rest = url.split_once("://").map_or(url.as_str(), |(_, rest)| rest);
            let rest = rest.strip_prefix("www.").unwrap_or(rest);
            excerpt(rest.trim_end_matches('/'), 60)
        }
    }
}

/// An item's title, falling back to its first words, then its first attachment's title or alt text.
pub(super) fn item_title(entry: &Entry<'_>, limit: usize) -> Option<String> {
    if let Some(title) = &entry.item.title {
        return Some(title.clone());
    }
    let words = excerpt(&plain_text_of_html(&entry.html), limit);
    if !words.is_empty() {
        return Some(words);
    }
    let first = entry.item.attachments.first()?;
    let words = excerpt(first.title.as_ref().unwrap_or(&first.alt), limit);
    (!words.is_empty()).then_some(words)
}
