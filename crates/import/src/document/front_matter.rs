//! Separates the header of a Markdown file from its text.

use crate::{
    audience,
    metadata::{Metadata, is_in, normalized},
};

/// How many lines at the top of a text are searched for a misplaced header.
const TOP_LINES: usize = 12;
/// Keys by which a header without fences is told from text.
const KEYS: &str = "title date tags slug layout category categories status draft private password publish published public";

/// A file's fields and text.
pub(super) struct Parts {
    pub(super) fields: Metadata,
    pub(super) body: String,
    /// False if the header is invalid or misplaced. The fields are then a guess.
    pub(super) is_understood: bool,
}

/// A line such as `key: value` or `key = value`, also as Org mode, Logseq and Nikola write it.
fn field(line: &str) -> Option<(&str, &str)> {
    let line = line
        .trim_start_matches("#+")
        .trim_start_matches([' ', '\t', '.', '-', '{']);
    let (key, value) = line.split_once([':', '=', '：'])?;
    let key = key.trim().trim_matches('"');
    let is_key = !key.is_empty()
        && key.chars().all(|c| c.is_alphanumeric() || "_-".contains(c))
        && !value.starts_with("//");
    is_key.then(|| {
        (
            key,
            value
                .trim_start_matches(':')
                .trim_matches([' ', '\t', '\n', '"', '\'', ',']),
        )
    })
}

fn by_line(text: &str) -> Metadata {
    Metadata::Map(
        text.lines()
            .take(1000)
            .filter_map(field)
            .map(|(key, value)| (key.to_owned(), Metadata::Text(value.to_owned())))
            .collect(),
    )
}

fn has_known_key(text: &str) -> bool {
    text.lines()
        .filter_map(field)
        .any(|(key, _)| is_in(KEYS, &normalized(key)))
}

/// Whether a line is a fence, also one that an editor has turned into a dash.
fn is_fence(line: &str) -> bool {
    let marks = line.trim_end_matches(|c: char| c.is_ascii_lowercase() || c.is_whitespace());
    let name = line[marks.len()..].trim();
    marks.len() >= 2
        && marks.chars().all(|c| "-+;—–".contains(c))
        && (name.is_empty() || is_in("yaml yml toml json js", name))
}

/// The text before and after the first line that closes a header.
fn until_fence(text: &str) -> Option<(&str, &str)> {
    let mut at = 0;
    for line in text.split_inclusive('\n') {
        if is_fence(line) || line.trim_end() == "..." {
            return Some((&text[..at], &text[at + line.len()..]));
        }
        at += line.len();
    }
    None
}

/// The header at the start of a text, its fields if they can be parsed, and the rest.
fn header(text: &str) -> Option<(&str, Option<Metadata>, &str)> {
    let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
    let (paragraph, after) = text.split_once("\n\n").unwrap_or((text, ""));
    if is_fence(first) {
        let Some((head, body)) = until_fence(rest) else {
            return Some((paragraph, None, after));
        };
        let fields = match first.trim_end() {
            "---" | "---yaml" | "---json" => Metadata::yaml(head),
            "+++" | "---toml" => Metadata::toml(head),
            _ => None,
        };
        return Some((head, fields, body));
    }
    if text
        .strip_prefix('{')
        .is_some_and(|rest| rest.trim_start().starts_with('"'))
    {
        let mut values =
            serde_json::Deserializer::from_str(text).into_iter::<serde::de::IgnoredAny>();
        let is_valid = values.next()?.is_ok();
        let (head, body) = if is_valid {
            text.split_at(values.byte_offset())
        } else {
            (paragraph, after)
        };
        return Some((head, Metadata::yaml(head).filter(|_| is_valid), body));
    }
    if text.starts_with("export const ") && has_known_key(paragraph) {
        return Some((paragraph, None, after));
    }
    field(first).filter(|_| has_known_key(paragraph))?;
    // Hexo needs no first fence, and Pelican none at all.
    Some(
        match until_fence(text).map(|(head, body)| (head, Metadata::yaml(head), body)) {
            Some((head, fields, body)) if fields.is_some() || head.len() < paragraph.len() => {
                (head, fields, body)
            }
            _ => (
                paragraph,
                paragraph
                    .lines()
                    .all(|line| field(line).is_some())
                    .then(|| by_line(paragraph)),
                after,
            ),
        },
    )
}

pub(super) fn split(text: &str) -> Parts {
    let text = text
        .trim_start_matches(|c: char| c.is_whitespace() || ['\u{feff}', '\u{200b}'].contains(&c));
    let (head, fields, body) = header(text).unwrap_or(("", Some(Metadata::default()), text));
    let mut parts = Parts {
        is_understood: fields.is_some(),
        fields: fields.unwrap_or_else(|| by_line(head)),
        body: body.to_owned(),
    };
    let mut at = 0;
    for line in top_lines(body) {
        if is_fence(line)
            && let Some((head, after)) = until_fence(&body[at + line.len()..])
            && head.lines().next().and_then(field).is_some()
            && has_known_key(head)
        {
            parts.fields =
                Metadata::Map([parts.fields.entries(), by_line(head).entries()].concat());
            parts.body = [&body[..at], after].concat();
            parts.is_understood = false;
            break;
        }
        at += line.len();
    }
    parts
}

fn top_lines(body: &str) -> impl Iterator<Item = &str> {
    body.split_inclusive('\n')
        .take(TOP_LINES)
        .take_while(|line| {
            !["```", "~~~", "    ", "{%", "{{"]
                .iter()
                .any(|code| line.starts_with(code))
        })
}

/// The key of a line such as `draft: true` at the top of a text, or in a comment there.
pub(super) fn stray_mark(body: &str) -> Option<&str> {
    let mut fields = top_lines(body)
        .filter_map(|line| field(line.trim_matches(['<', '!', '%', '-', '>', '\n'])));
    let is_mark = |(key, value): &(&str, &str)| {
        !value.is_empty()
            && !value.contains(' ')
            && audience::of_field(key, value).is_some_and(|found| found.is_certain)
    };
    fields.find(is_mark).map(|(key, _)| key)
}
