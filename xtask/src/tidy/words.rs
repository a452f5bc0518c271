//! Strings banned throughout the repository.

use super::{
    Complaints,
    source::{Text, Tree},
};

/// Markers of unfinished work, split so that this file passes its own check.
const PUT_OFF: [&str; 5] = [
    concat!("TO", "DO"),
    concat!("FIX", "ME"),
    concat!("XX", "X"),
    concat!("to", "do!"),
    concat!("unimpl", "emented!"),
];

/// Machine-specific path prefixes.
const FOLDERS: [&str; 3] = [
    concat!("/wo", "rk/"),
    concat!("/ro", "ot/"),
    concat!("/tm", "p/bash"),
];

/// Generated parser inputs, which are exempt.
const NOT_WRITTEN: [&str; 1] = ["fuzz/corpus/"];

/// Words that Rust comments must not use, and the standard terms for them.
const RETIRED: [(&str, &str); 11] = [
    ("keeper", "provider"),
    ("news", "announcement"),
    ("mailroom", "notice service"),
    ("patience", "timeout"),
    ("wish", "option"),
    ("mend", "fix"),
    ("liar", "malicious peer"),
    ("film", "video"),
    ("door", "auth"),
    ("verb", "command"),
    ("whoever", "the caller, a peer or the user"),
];

pub(super) fn check(tree: &Tree) -> Complaints {
    let texts = tree.texts.iter().filter(|text| is_written(&text.path));
    texts.flat_map(check_text).collect()
}

fn is_written(path: &str) -> bool {
    !NOT_WRITTEN.iter().any(|folder| path.starts_with(folder))
}

fn check_text(text: &Text) -> Complaints {
    let mut complaints = Complaints::new();
    for (line, number) in text.text.lines().zip(1..) {
        let put_off = PUT_OFF.iter().filter(|word| has_word(line, word));
        let folders = FOLDERS.iter().filter(|folder| line.contains(**folder));
        for word in put_off.chain(folders) {
            complaints.push(format!("{}:{number}: says {word}", text.path));
        }
        if text.path.ends_with(".rs") && line.trim_start().starts_with("//") {
            complaints.extend(
                retired(line).map(|(word, term)| {
                    format!("{}:{number}: says {word}; write {term}", text.path)
                }),
            );
        }
    }
    complaints
}

/// The retired words of a comment. Code spans are skipped, because public names keep their spelling.
fn retired(comment: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let prose: Vec<&str> = comment.split('`').step_by(2).collect();
    let prose = prose.join(" ").to_lowercase();
    RETIRED.into_iter().filter(move |(word, _)| {
        ["", "s", "es", "ed"]
            .iter()
            .any(|ending| has_word(&prose, &format!("{word}{ending}")))
    })
}

/// Whether a line contains `word` as a whole word.
fn has_word(line: &str, word: &str) -> bool {
    let part = |c: Option<char>| c.is_some_and(|c| c.is_alphanumeric() || c == '_');
    line.match_indices(word).any(|(at, _)| {
        let before = &line[..at];
        let after = &line[at + word.len()..];
        !part(before.chars().next_back()) && (word.ends_with('!') || !part(after.chars().next()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(text: &str) -> Complaints {
        check_text(&Text {
            path: "a.md".to_owned(),
            text: text.to_owned(),
        })
    }

    #[test]
    fn retired_words_are_rejected_in_comments_but_not_in_code() {
        let found = check_text(&Text {
            path: "a.rs".to_owned(),
            text: "let news = 1;\n/// Amends [`News`].\n  // Keepers of `x`.".to_owned(),
        });
        assert_eq!(found, ["a.rs:3: says keeper; write provider"]);
    }

    #[test]
    fn deferred_work_markers_are_reported() {
        for word in PUT_OFF {
            let expected = vec![format!("a.md:2: says {word}")];
            assert_eq!(said(&format!("a\n// {word} later")), expected);
            assert!(said(&format!("A{word}S")).is_empty(), "{word}");
        }
    }

    #[test]
    fn machine_specific_paths_are_reported() {
        for folder in FOLDERS {
            assert_eq!(said(&format!("see {folder}main")).len(), 1, "{folder}");
        }
        assert!(said("see ~/.cache and /usr/bin/firefox-esr").is_empty());
    }

    #[test]
    fn fuzz_corpora_are_exempt() {
        assert!(!is_written("fuzz/corpus/page/1"));
        assert!(is_written("fuzz/src/lib.rs"));
    }
}
