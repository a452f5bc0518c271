//! Rewrites Markdown before it is published, because the renderer is frozen.

use std::{cell::Cell, collections::BTreeSet, ops::Range};

use comrak::{
    Arena, Options,
    nodes::{LineColumn, Node, NodeValue},
    try_parse_document,
};

use ourspace_protocol::feed::markdown::is_safe_link;
pub use ourspace_protocol::feed::text::escape_markdown as escape;

/// A part of the source, and its replacement.
type Replacement = (Range<usize>, String);

/// The frozen renderer's dialect.
pub fn dialect() -> Options<'static> {
    let mut options = Options::default();
    options.extension.table = true;
    options.extension.autolink = true;
    options.extension.strikethrough = true;
    options.extension.cjk_friendly_emphasis = true;
    options
}

/// Parses a text, unless that is too expensive.
pub fn parse<'a>(arena: &'a Arena<'a>, text: &str, options: &Options<'_>) -> Option<Node<'a>> {
    let budget = Cell::new(64 + text.len() / 16);
    let is_exhausted = || budget.replace(budget.get().saturating_sub(1)) == 0;
    try_parse_document(arena, text, options, &is_exhausted).ok()
}

/// Passes each node and its place in `text` to `visit`.
fn walk(text: &str, options: &Options<'_>, mut visit: impl FnMut(Node<'_>, Range<usize>)) {
    let arena = Arena::new();
    // Without its colon, a footnote is not taken for a link definition.
    let masked: String = text
        .split_inclusive('\n')
        .map(|line| match is_footnote(line) {
            true => line.replacen("]:", "];", 1),
            false => line.to_owned(),
        })
        .collect();
    let Some(root) = parse(&arena, &masked, options) else {
        return;
    };
    let lines: Vec<usize> = [0]
        .into_iter()
        .chain(text.match_indices('\n').map(|(at, _)| at + 1))
        .collect();
    let offset =
        |at: LineColumn| Some(lines.get(at.line.checked_sub(1)?)? + at.column.checked_sub(1)?);
    for node in root.descendants() {
        let position = node.data().sourcepos;
        if let (Some(start), Some(last)) = (offset(position.start), offset(position.end))
            && text.get(start..=last).is_some()
        {
            visit(node, start..last + 1);
        }
    }
}

/// The places of the text outside code, links and images, in order.
pub fn prose(text: &str) -> Vec<Range<usize>> {
    let mut options = dialect();
    options.extension.autolink = false;
    let mut ranges = Vec::new();
    let mut link_end = 0;
    walk(text, &options, |node, range| match node.data().value {
        NodeValue::Link(_) | NodeValue::Image(_) => link_end = link_end.max(range.end),
        NodeValue::Text(_) if range.start >= link_end => ranges.push(range),
        _ => {}
    });
    ranges
}

/// Calls `replace` at each of the ASCII `marks` outside code, with the text before and from there.
/// It returns the number of bytes to replace, and their replacement.
pub fn replace_outside_code(
    text: &str,
    marks: &[char],
    mut replace: impl FnMut(&str, &str) -> Option<(usize, String)>,
) -> String {
    let mut code = Vec::new();
    if text.contains(marks) {
        walk(text, &dialect(), |node, range| {
            code.extend(
                matches!(
                    node.data().value,
                    NodeValue::Code(_) | NodeValue::CodeBlock(_)
                )
                .then_some(range),
            );
        });
    }
    let mut out = String::new();
    let mut done = 0;
    for (at, _) in text.match_indices(marks) {
        // A backtick within replaced text opens no code.
        let is_code = code
            .get(code.partition_point(|range| range.end <= at))
            .is_some_and(|range| range.contains(&at) && range.start >= done);
        if at >= done
            && !is_code
            && let Some((length, new)) = replace(&text[..at], &text[at..])
        {
            out.extend([&text[done..at], &new]);
            done = at + length;
        }
    }
    out + &text[done..]
}

/// The indentation and quote marks before a position, if nothing else precedes it on its line.
pub fn line_prefix(before: &str) -> Option<&str> {
    let rest = before.trim_end_matches([' ', '\t', '>']);
    (rest.is_empty() || rest.ends_with('\n')).then(|| &before[rest.len()..])
}

/// Applies the replacements that `visit` makes for each node. Text that is too expensive to parse
/// stays as it is.
pub fn rewrite(
    text: &str,
    mut visit: impl FnMut(Node<'_>, Range<usize>, &mut Vec<Replacement>),
) -> String {
    let mut replacements = Vec::new();
    walk(text, &dialect(), |node, range| {
        visit(node, range, &mut replacements)
    });
    replacements.sort_by_key(|(range, _)| (range.start, range.end));
    let mut out = String::new();
    let mut done = 0;
    for (range, new) in replacements {
        if let Some(kept) = text.get(done..range.start) {
            out.extend([kept, &new]);
            done = range.end;
        }
    }
    out + &text[done..]
}

/// Whether a line starts the definition of a footnote.
fn is_footnote(line: &str) -> bool {
    let label = line
        .strip_prefix("[^")
        .and_then(|rest| rest.split_once(']'));
    label.is_some_and(|(label, rest)| {
        rest.starts_with(':') && !label.is_empty() && !label.contains(char::is_whitespace)
    })
}

/// Escapes what Markdown would take for markup in ordinary text: `2*3*4`, `__init__`, `a[0](x)`, `>50%`.
pub fn keep_literals(text: &str) -> String {
    // Once a pair of marks is escaped, others may pair up.
    const PASSES: usize = 4;
    let mut text = keep_backslashes(text);
    for _ in 0..if text.contains(['*', '_', '~', '[', '>']) {
        PASSES
    } else {
        0
    } {
        let escaped = rewrite(&text, |node, range, replacements| {
            let source = &text[range.clone()];
            let is_literal = match &node.data().value {
                NodeValue::Emph | NodeValue::Strong | NodeValue::Strikethrough => {
                    let marks = accidental_marks(&text, range).into_iter().flatten();
                    return replacements
                        .extend(marks.map(|marks| (marks.clone(), escape(&text[marks]))));
                }
                NodeValue::Link(link) => {
                    source.starts_with('[')
                        && !is_safe_link(&link.url)
                        && text[..range.start].ends_with(|c: char| c.is_ascii_alphanumeric())
                }
                NodeValue::BlockQuote => matches!(
                    source.as_bytes(),
                    [b'>', b'0'..=b'9' | b'=' | b'.' | b'_' | b':', ..]
                ),
                _ => false,
            };
            replacements.extend(is_literal.then(|| (range.start..range.start, "\\".to_owned())));
        });
        if std::mem::replace(&mut text, escaped) == text {
            break;
        }
    }
    text
}

/// The opening and closing marks of an emphasis that was probably not meant as one.
fn accidental_marks(text: &str, range: Range<usize>) -> Option<[Range<usize>; 2]> {
    let before = &text[..range.start];
    let source = &text[range.clone()];
    let after = &text[range.end..];
    let mark = source.chars().next().filter(|mark| "*_~".contains(*mark))?;
    let before = before.trim_end_matches(mark);
    let after = after.trim_start_matches(mark);
    let opens_in_word =
        before.ends_with(|c: char| c.is_ascii_alphanumeric() || "/)^\\".contains(c));
    let closes_in_word =
        source.contains(' ') && after.starts_with(|c: char| c.is_ascii_alphanumeric());
    let has_suffix = after.starts_with("()")
        || after
            .strip_prefix('.')
            .is_some_and(|rest| rest.starts_with(char::is_lowercase));
    let is_identifier = (has_suffix || source.starts_with("__"))
        && source
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    let start = range.end - source.trim_start_matches(mark).len();
    let end = range.start + source.trim_end_matches(mark).len();
    // An escaped mark before the closing ones is text.
    let end = end + usize::from(text[..end].ends_with('\\'));
    (opens_in_word || closes_in_word || is_identifier)
        .then_some([range.start..start, end.min(range.end)..range.end])
}

/// Keeps the backslashes of the shrug, and of Windows paths by making those code.
fn keep_backslashes(text: &str) -> String {
    if !text.contains('\\') {
        return text.to_owned();
    }
    let protect = |piece: &str| {
        let word = piece.trim_end();
        let is_path = matches!(word.as_bytes(), [b'A'..=b'Z', b':', b'\\', ..] | [b'\\', b'\\', b'A'..=b'Z' | b'a'..=b'z', ..]);
        match is_path
            && word
                .as_bytes()
                .windows(2)
                .any(|pair| pair[0] == b'\\' && pair[1].is_ascii_punctuation())
        {
            true => format!("`{word}`{}", &piece[word.len()..]),
            false => piece.replace(r"¯\_(ツ)_/¯", r"¯\\\_(ツ)\_/¯"),
        }
    };
    rewrite(text, |node, range, replacements| {
        if matches!(node.data().value, NodeValue::Paragraph) && !text[range.clone()].contains('`') {
            replacements.push((
                range.clone(),
                text[range]
                    .split_inclusive(char::is_whitespace)
                    .map(protect)
                    .collect(),
            ));
        }
    })
}

/// Removes HTML comments and `[//]: #` lines, except in code.
pub fn without_comments(text: &str) -> String {
    let last_end = text.rfind("-->").unwrap_or(0);
    replace_outside_code(text, &['<', '['], |before, rest| {
        let length = if rest.starts_with("<!--") && before.len() < last_end {
            rest.find("-->")? + 3
        } else if rest.starts_with("[//]:") || rest.starts_with("[comment]:") {
            rest.split_inclusive('\n').next()?.len()
        } else {
            return None;
        };
        Some((length, String::new()))
    })
}

/// Warnings about markup that other programs render, and this one does not.
pub fn unsupported(text: &str) -> BTreeSet<&'static str> {
    let mut found = BTreeSet::new();
    rewrite(text, |node, _, _| {
        found.extend(match &node.data().value {
            NodeValue::HtmlBlock(_) | NodeValue::HtmlInline(_) => {
                Some("HTML tags are shown as text; use Markdown instead")
            }
            NodeValue::Text(text) if ["[[", "{{", "{%"].iter().any(|mark| text.contains(mark)) => {
                Some("wiki links and shortcodes are shown as text")
            }
            _ => None,
        })
    });
    found
}

/// Makes each footnote a paragraph that starts with `\[^`. The renderer has no footnotes, and would
/// drop one that looks like a link definition.
pub fn keep_footnotes(text: &str) -> String {
    rewrite(text, |node, range, replacements| {
        if !matches!(node.data().value, NodeValue::Paragraph) {
            return;
        }
        let has_note = text[range.clone()].lines().any(is_footnote);
        // A note's further paragraphs are indented, which would make them code.
        if let Some(next) = node.next_sibling().filter(|_| has_note)
            && let NodeValue::CodeBlock(block) = &next.data().value
            && !block.fenced
        {
            let lines = text[range.end..].split_inclusive('\n').take_while(|line| {
                line.trim().is_empty() || line.starts_with("    ") || line.starts_with('\t')
            });
            let paragraphs: Vec<_> = block
                .literal
                .trim()
                .split("\n\n")
                .map(|one| one.replace('\n', " "))
                .collect();
            replacements.push((
                range.end..range.end + lines.map(str::len).sum::<usize>(),
                format!("\n{}\n\n", paragraphs.join("\n")),
            ));
        }
        let mut at = range.start;
        for line in text[range.clone()].split_inclusive('\n') {
            if is_footnote(line) {
                replacements.push((
                    at..at,
                    if at == range.start { "\\" } else { "\n\\" }.to_owned(),
                ));
            }
            at += line.len();
        }
    })
}

/// Joins the wrapped lines of paragraphs, because the renderer keeps every line break.
pub fn unwrap_lines(text: &str) -> String {
    rewrite(text, |node, range, replacements| {
        if matches!(node.data().value, NodeValue::SoftBreak)
            && let Some((rest, next)) = text[range.start..].split_once('\n')
            && rest.trim().is_empty()
            && !is_footnote(next.lines().next().unwrap_or_default())
        {
            let end = text.len() - next.trim_start_matches([' ', '\t', '>']).len();
            // Chinese and Japanese have no spaces between words (CSS Text 3, 4.1.3).
            let is_wide = |c| matches!(c, '\u{2e80}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{ff00}'..='\u{ff9f}' | '\u{20000}'..='\u{3ffff}');
            let is_joined =
                text[..range.start].ends_with(is_wide) && text[end..].starts_with(is_wide);
            replacements.push((
                range.start..end,
                if is_joined { "" } else { " " }.to_owned(),
            ));
        }
    })
}

/// Passes each image's destination and alt text to `relocate`, which may return a new destination.
pub fn map_images(text: &str, mut relocate: impl FnMut(&str, &str) -> Option<String>) -> String {
    let mut done = 0;
    rewrite(text, |node, range, replacements| {
        let NodeValue::Image(image) = &node.data().value else {
            return;
        };
        if range.start < done || !text[range.clone()].starts_with("![") {
            return;
        }
        done = range.end;
        let alt: String = node
            .descendants()
            .filter_map(|inner| match &inner.data().value {
                NodeValue::Text(text) => Some(text.to_string()),
                NodeValue::Code(code) => Some(code.literal.clone()),
                _ => None,
            })
            .collect();
        if let Some(url) = relocate(&image.url, &alt) {
            replacements.push((range, format!("![{}]({url})", escape(&alt))));
        }
    })
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::markdown::{note_html, plain_text_of_html};

    use super::*;

    #[test]
    fn ordinary_text_is_shown_as_typed() {
        for text in [
            "2*3*4 = 24, __init__.py",
            "é\nü 2**8 + 2**4",
            "(a+b)*(c)*(d)",
            "src/*.rs lib/*.rs",
            "1~2 or 3~4",
            "__main__",
            r"¯\_(ツ)_/¯",
            r"\\server\share C:\dir\*.txt C:\a\.git",
            "^_^ hi ^_^",
            "f***ing s**t",
            "arr[0](x)",
            "~5 to ~10, 3~5 and 7~9",
            ">50% agree",
        ] {
            let kept = keep_literals(text);
            assert_eq!(plain_text_of_html(&note_html(&kept)).trim(), text);
            assert_eq!(keep_literals(&kept), kept);
        }
    }

    #[test]
    fn formatting_code_and_links_are_untouched() {
        for text in [
            "*a* _b_ **c**s ~~d~~ __e f__",
            "`2*3*4`",
            "```\n__init__\n```",
            "https://a.example/__init__.py",
            "这是**重点**吗",
        ] {
            assert_eq!(keep_literals(text), text);
        }
    }

    #[test]
    fn comments_are_removed_outside_code() {
        assert_eq!(
            without_comments("a<!-- x\n\ny -->b `<!-- c -->`\n\n[//]: # (z)"),
            "ab `<!-- c -->`\n\n"
        );
    }

    #[test]
    fn only_soft_line_breaks_are_joined() {
        let text =
            "a\nb  \nc\n\n> d\n> e\n\n- f\n  g\n- h\n\n```\ni\nj\n```\n\n[^1]: k\n  l\n[^2]: m";
        let joined = "a b  \nc\n\n> d e\n\n- f g\n- h\n\n```\ni\nj\n```\n\n[^1]: k l\n[^2]: m";
        assert_eq!(unwrap_lines(text), joined);
    }

    #[test]
    fn images_are_found_in_every_form() {
        let text = "é ![a](<x y.jpg> \"t\") `![b](z)`\n\n> ![c][r]\n\n|h|\n|-|\n|![d](w(1).png)|\n\n[r]: v.png";
        let mapped = map_images(text, |url, _| Some(url.len().to_string()));
        assert_eq!(
            mapped,
            "é ![a](7) `![b](z)`\n\n> ![c](5)\n\n|h|\n|-|\n|![d](8)|\n\n[r]: v.png"
        );
    }
}
