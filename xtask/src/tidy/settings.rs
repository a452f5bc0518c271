//! Keeps the list of stored settings complete, and stops it from growing.

use std::collections::BTreeMap;

use super::{
    Complaints,
    source::{Source, Text},
};

const LIST: &str = "docs/development/settings.md";
/// Lower this when a setting goes.
const MAX_KEYS: usize = 156;
/// The crates that may define settings.
const CRATES: [&str; 2] = ["crates/node/src/", "crates/store/src/"];
/// What stands before the string literal that defines a key.
const DEFINITIONS: [&str; 4] = ["str = ", "Setting(", "setting(", "format!("];
/// These end the names of files, which look like keys.
const EXTENSIONS: [&str; 16] = [
    "cbor", "conf", "css", "csv", "db", "html", "js", "json", "lock", "md", "rss", "sock", "toml",
    "txt", "xml", "ics",
];

pub(super) fn check(texts: &[Text], sources: &[Source]) -> Complaints {
    match texts.iter().find(|one| one.path == LIST) {
        Some(list) => compare(&list.text, sources, MAX_KEYS),
        None => vec![format!("{LIST} is missing")],
    }
}

fn compare(list: &str, sources: &[Source], max_keys: usize) -> Complaints {
    let listed: BTreeMap<_, _> = list.lines().filter_map(row).collect();
    let may_define =
        |one: &&Source| !one.test && CRATES.iter().any(|folder| one.path.starts_with(folder));
    let unlisted = sources.iter().filter(may_define).flat_map(|one| {
        let unlisted = keys(&one.text).filter(|key| !listed.contains_key(key));
        unlisted.map(|key| format!("{}: the setting {key} is not in {LIST}", one.path))
    });
    let is_defined = |key: &str, file: &str| {
        let source = sources.iter().find(|one| one.path.ends_with(file));
        source.is_some_and(|one| one.text.contains(key.trim_end_matches('/')))
    };
    let undefined = listed
        .iter()
        .filter(|(key, file)| !is_defined(key, file))
        .map(|(key, file)| format!("{LIST}: {file} does not define {key}"));
    let too_many = (listed.len() > max_keys)
        .then(|| format!("{LIST}: more than {max_keys} settings; give new state a table"));
    unlisted.chain(undefined).chain(too_many).collect()
}

/// The key and the file in a row of the list. A row without a type does not count.
fn row(line: &str) -> Option<(&str, &str)> {
    match line.strip_prefix("| `")?.split(" | ").collect::<Vec<_>>()[..] {
        [key, kind, file, _] if !kind.is_empty() => {
            Some((key.trim_matches('`'), file.trim_matches('`')))
        }
        _ => None,
    }
}

/// The keys that a file defines before its tests. A few old keys have no dot, and are not found.
fn keys(text: &str) -> impl Iterator<Item = &str> {
    let code = text.split("#[cfg(test)]\nmod tests {").next();
    let code = code.unwrap_or_default();
    code.match_indices('"').filter_map(|(at, _)| {
        let before = &code[..at];
        let key = code[at + 1..].split(['"', '{']).next()?;
        (DEFINITIONS.iter().any(|one| before.ends_with(one)) && is_key(key)).then_some(key)
    })
}

/// Whether a text has the form `area.name`, which may end in a separator.
fn is_key(text: &str) -> bool {
    let is_word =
        |word: &str| !word.is_empty() && word.chars().all(|c| c.is_ascii_lowercase() || c == '_');
    let parts = text.trim_end_matches(['/', '.']).split_once('.');
    parts.is_some_and(|(area, name)| is_word(area) && is_word(name) && !EXTENSIONS.contains(&name))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_list_names_every_key_with_its_type_and_may_not_grow() {
        let code = r#"const ON: &str = "tor.on"; const FILE: &str = "feed.json";
            fn key(id: u8) -> String { format!("chat.draft/{id}") }"#;
        let sources = [Source::parse("crates/node/src/a.rs", code, false).unwrap()];
        let on = "| `tor.on` | `bool` | `node/src/a.rs` | Tor |\n";
        let both = format!("{on}| `chat.draft/` | `String` | `node/src/a.rs` | Drafts |\n");
        assert_eq!(compare(&both, &sources, 2), [""; 0]);
        let only = |list: &str, max_keys, part| {
            let all = compare(list, &sources, max_keys);
            assert!(all.len() == 1 && all[0].contains(part), "{all:?}");
        };
        only(on, 2, "chat.draft/ is not in");
        only(&both.replace("`bool`", ""), 2, "tor.on is not in");
        only(&both, 1, "more than 1");
        let gone = both.clone() + &on.replace("tor.on", "tor.off");
        only(&gone, 3, "does not define tor.off");
    }
}
