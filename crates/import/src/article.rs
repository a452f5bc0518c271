//! The extension fields that keep an article's slug (spec 4.1).

use ourspace_protocol::{
    feed::{clean, model::Item},
    foreign::optional,
    limits,
};
use serde_json::{Value, json};

pub const FIELD: &str = "article";
/// The field with an article's earlier slugs, separated by spaces.
pub const ALIASES: &str = "article-aliases";
pub const SUMMARY_BYTES: usize = 1_000;
const ALIAS_BYTES: usize = 200;
const MAX_ALIASES: usize = 16;

/// The value of [`FIELD`].
pub fn field(slug: &str, summary: &str) -> Option<String> {
    let mut fields = json!({"slug": clean::line(slug, limits::LINE_BYTES)?});
    if let Some(summary) = clean::line(summary, SUMMARY_BYTES) {
        fields["summary"] = summary.into();
    }
    Some(fields.to_string())
}

/// Remembers a replaced slug, so that its page redirects.
pub fn add_alias(item: &mut Item, slug: &str) {
    let slug = slug[..slug.floor_char_boundary(ALIAS_BYTES)].replace(' ', "-");
    let aliases = item.more.entry(ALIASES.to_owned()).or_default();
    *aliases = [slug.as_str()]
        .into_iter()
        .chain(aliases.split_whitespace())
        .take(MAX_ALIASES)
        .collect::<Vec<_>>()
        .join(" ");
}

/// Keeps the pages of an earlier version reachable. A version without a slug was named after its title.
pub fn inherit(item: &mut Item, old: &Item) {
    let slug =
        |item: &Item| optional(&serde_json::from_str::<Value>(item.more.get(FIELD)?).ok()?["slug"]);
    let Some(new) = slug(item) else { return };
    item.more.extend(
        old.more
            .get(ALIASES)
            .map(|all| (ALIASES.to_owned(), all.clone())),
    );
    if let Some(replaced) = slug(old)
        .or_else(|| old.title.clone())
        .filter(|old| *old != new)
    {
        add_alias(item, &replaced);
    }
}
