//! Mentions in an edit form. A post has `@ADDRESS`, and the form shows `@Name`, as the composer did.

use std::collections::BTreeMap;

use ourspace_node::{publishing::compose::opens_mention, reading::read::ReadError};

use crate::view::View;

/// The length of `@ADDRESS`.
const MENTION_BYTES: usize = 43;
/// Further mentions keep their addresses.
const MAX_NAMED: usize = 50;

/// `@Name` by `@ADDRESS`. The form carries them as hidden fields, since a name can change meanwhile.
pub(super) type Names = BTreeMap<String, String>;

/// Replaces those addresses by names that can be changed back without doubt.
pub(super) fn with_names(view: &View<'_>, text: &str) -> Result<(String, Names), ReadError> {
    let mut shown = text.to_owned();
    let mut names = Names::new();
    let mentions = text
        .match_indices("@0x")
        .filter_map(|(at, _)| text.get(at..at + MENTION_BYTES));
    for mention in mentions.take(MAX_NAMED) {
        let Ok(account) = mention[1..].parse() else {
            continue;
        };
        let name = format!("@{}", view.person(account)?.name);
        let candidate = shown.replace(mention, &name);
        names.insert(mention.to_owned(), name);
        if with_addresses(&candidate, &names) == text {
            shown = candidate;
        } else {
            names.remove(mention);
        }
    }
    Ok((shown, names))
}

fn is_boundary(c: Option<char>) -> bool {
    !c.is_some_and(char::is_alphanumeric) || opens_mention(c)
}

/// Whether an `@` after this text is outside a word, a URL and code.
fn starts_mention(before: &str) -> bool {
    let word = before.rsplit(|c: char| !c.is_ascii_graphic()).next();
    let is_in_code = before.matches('`').count() % 2 == 1;
    is_boundary(before.chars().next_back())
        && !before.ends_with(['/', '@', '.', '_', '-'])
        && !word.is_some_and(|word| word.contains("://"))
        && !is_in_code
}

/// Whether this text after a name leaves it whole, and not part of a word, a handle or a domain.
fn ends_mention(rest: &str) -> bool {
    let tail = rest.strip_prefix(['_', '@', '.']);
    is_boundary(rest.chars().next())
        && !tail.is_some_and(|tail| tail.starts_with(|c: char| c.is_ascii_alphanumeric()))
}

/// The reverse of [`with_names`]. Fields that are no mentions are ignored.
pub(super) fn with_addresses(mut text: &str, fields: &Names) -> String {
    let names = fields
        .iter()
        .filter(|(key, name)| key.starts_with("@0x") && name.len() > 1);
    let names = Vec::from_iter(names.take(MAX_NAMED));
    let mut out = String::new();
    while let Some(at) = text.find('@') {
        out.push_str(&text[..at]);
        text = &text[at..];
        let is_here =
            |name: &str| starts_mention(&out) && text.strip_prefix(name).is_some_and(ends_mention);
        let longest = names
            .iter()
            .filter(|(_, name)| is_here(name))
            .max_by_key(|(_, name)| name.len());
        let (address, length) =
            longest.map_or(("@", 1), |(address, name)| (address.as_str(), name.len()));
        out.push_str(address);
        text = &text[length..];
    }
    out + text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_mention_gets_its_address() {
        let names = Names::from([("@0x1".to_owned(), "@Ada".to_owned())]);
        let others = " https://a.example/?u=@Ada a.example/@Ada info@Ada.org `@Ada` @Ada_L @Ada@a.example @Adam";
        assert_eq!(
            with_addresses(
                &format!("(@Ada){others} `a` こんにちは@Adaさん @Ada."),
                &names
            ),
            format!("(@0x1){others} `a` こんにちは@0x1さん @0x1.")
        );
    }
}
