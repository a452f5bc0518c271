//! A post in one line.

use ourspace_protocol::{
    account::Account,
    feed::{markdown, model::Item},
};

use super::{Named, View, linked::ADDRESS};

/// Length of a parent post's excerpt, in characters.
const EXCERPT: usize = 90;

impl View<'_> {
    /// The first words of a post, with names for its mentions, or else of its alt text.
    pub(super) fn excerpt(&self, item: &Item) -> String {
        let text = item
            .title
            .clone()
            .unwrap_or_else(|| markdown::plain_text(item));
        let mut pieces = text.split('@').take(EXCERPT);
        let mut named = pieces.next().unwrap_or_default().to_owned();
        for piece in pieces {
            let mention = piece.split_at_checked(ADDRESS).and_then(|(address, rest)| {
                Some(self.person(address.parse().ok()?).ok()?.name + rest)
            });
            named.extend(["@", mention.as_deref().unwrap_or(piece)]);
        }
        match item.attachments.first() {
            Some(first) if named.trim().is_empty() => shortened(&first.alt),
            _ => shortened(&named),
        }
    }

    /// A one-line summary of a post, with its relative time.
    pub(crate) fn line(&self, account: Account, item: &Item) -> Named {
        let text = item
            .labels
            .warning
            .clone()
            .unwrap_or_else(|| self.excerpt(item));
        Named {
            name: self.words.ago(item.date, self.now),
            href: format!("/at/{account}/{}", item.id),
            excerpt: match self.audience(account, item.id) {
                Ok(None) => text,
                _ => format!("🔒 {text}"),
            },
        }
    }
}

/// The first words of a text.
fn shortened(text: &str) -> String {
    let mut words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some((end, _)) = words.char_indices().nth(EXCERPT) {
        words.truncate(end);
        words.push('…');
    }
    words
}
