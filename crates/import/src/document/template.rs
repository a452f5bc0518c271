//! The comments and template tags in the Markdown source of a site.

use std::collections::{BTreeSet, HashSet};

use ourspace_text::markdown_source::{escape, line_prefix, replace_outside_code};

use crate::{
    audience::{self, Restriction},
    metadata::is_in,
};

/// The maximum length of a tag.
const TAG_BYTES: usize = 1000;
/// Tags that are known to show what they enclose.
const WRAPPERS: &str = "note notice admonition alert callout hint tip warning info blockquote quote pullquote details collapse expand tabs tab center columns gallery figure mermaid lead sidenote";
/// Tags that can be left out.
const TRANSPARENT: &str = "raw rawhtml unsafe katex math toc";

/// The Markdown dialect of a file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// A site generator, which shows `%%`.
    Site,
    /// Jekyll or Hexo, whose tags also apply within code.
    Jekyll,
    /// Possibly Obsidian, in which `%%` marks a comment.
    Notes,
}

/// A text without its comments.
#[derive(Default)]
pub(super) struct Rendered {
    pub(super) text: String,
    pub(super) notes: BTreeSet<String>,
    pub(super) restriction: Option<Restriction>,
}

/// A Liquid tag or a shortcode.
struct Tag<'t> {
    name: &'t str,
    arguments: &'t str,
    is_end: bool,
    length: usize,
}

impl<'t> Tag<'t> {
    fn parse(text: &'t str) -> Option<Self> {
        let text = &text[..text.floor_char_boundary(TAG_BYTES)];
        let (open, close) = [("{{<", ">}}"), ("{{%", "%}}"), ("{%", "%}")]
            .into_iter()
            .find(|(open, _)| text.starts_with(open))?;
        let (inner, _) = text[open.len()..].split_once(close)?;
        let words = inner.trim_matches('-').trim();
        let ended = words
            .strip_prefix(if open == "{%" { "end" } else { "/" })
            .filter(|rest| !rest.starts_with('*'));
        let words = ended.unwrap_or(words).trim_start();
        let (name, arguments) = words
            .split_once(|c: char| c.is_whitespace() || c == '(')
            .unwrap_or((words, ""));
        Some(Self {
            name,
            arguments,
            is_end: ended.is_some(),
            length: open.len() + inner.len() + close.len(),
        })
    }

    fn named(&self, name: &str) -> Option<&'t str> {
        let (_, value) = self.arguments.split_once(&format!("{name}="))?;
        match value.chars().next()? {
            quote @ ('"' | '\'') => value.split(quote).nth(1),
            _ => value.split_whitespace().next(),
        }
    }

    fn first(&self) -> &'t str {
        self.arguments
            .split_whitespace()
            .next()
            .unwrap_or_default()
            .trim_matches(['"', '\''])
    }

    /// The content that this tag encloses, and the length of the whole section. `text` starts with the tag.
    /// Without an end tag, the section runs to the end of the text.
    fn section(&self, text: &'t str) -> (&'t str, usize) {
        let mut depth = 0;
        for (at, tag) in tags(text).filter(|(_, tag)| tag.name == self.name) {
            depth += if tag.is_end { -1 } else { 1 };
            if depth == 0 && at >= self.length {
                return (&text[self.length..at], at + tag.length);
            }
        }
        (&text[self.length..], text.len())
    }
}

fn tags(text: &str) -> impl Iterator<Item = (usize, Tag<'_>)> {
    text.match_indices('{')
        .filter(|(at, _)| !text[..*at].ends_with('{'))
        .filter_map(|(at, _)| Some((at, Tag::parse(&text[at..])?)))
}

/// Removes comments and protected sections, and resolves the known tags, except within code.
pub(super) fn render(source: &str, dialect: Dialect) -> Rendered {
    let mut out = Rendered::default();
    let source = &match dialect {
        Dialect::Jekyll => out.without_liquid_comments(source),
        _ => source.to_owned(),
    };
    let has_percent_comments = dialect == Dialect::Notes
        && source
            .match_indices("%%")
            .any(|(at, _)| !is_operator(&source[..at], &source[at + 2..]));
    let paired: HashSet<_> = tags(source)
        .filter(|(_, tag)| tag.is_end)
        .map(|(_, tag)| tag.name)
        .collect();
    let last_comment_end = source.rfind("-->").unwrap_or(0);
    // Templates are expanded before Markdown is parsed, so a section that looks like code counts.
    if let Some(name) = paired
        .iter()
        .filter(|name| audience::is_suspect(name))
        .min()
    {
        out.doubt(name);
    }
    out.text = replace_outside_code(source, &['<', '{', '%', '['], |before, rest| {
        if let Some(tag) = Tag::parse(rest) {
            return out.resolve(&tag, rest, paired.contains(tag.name));
        }
        let starts_line = line_prefix(before).is_some();
        let through = |close: &str| {
            rest[2..]
                .find(close)
                .map_or(rest.len(), |at| 2 + at + close.len())
        };
        let length = match rest.as_bytes() {
            [b'<', b'!', b'-', b'-', ..] if starts_line || before.len() < last_comment_end => {
                through("-->")
            }
            [b'{', b'/', b'*', ..] => through("*/}"),
            [b'{', b'#', b' ' | b'\n', ..] => through("#}"),
            [b'{', b'#', ..] => return heading_id(before, rest),
            [b'{', b'{', ..] => return path(rest),
            [b'{', ..] if rest.starts_with("{::comment}") => {
                let end = through("{:/");
                end + rest[end..].find('}').map_or(0, |at| at + 1)
            }
            [b'[', ..] if starts_line && is_comment_definition(rest.lines().next()?) => {
                through("\n")
            }
            [b'%', b'%', ..] if has_percent_comments => through("%%"),
            _ => return None,
        };
        out.removed(&rest[..length]);
        if length == rest.len()
            && !rest.starts_with('[')
            && !["-->", "}", "%%"]
                .iter()
                .any(|close| rest[2..].ends_with(close))
        {
            out.notes.insert(
                "a comment is never closed, so the rest of the file was left out".to_owned(),
            );
        }
        Some((length, String::new()))
    });
    if dialect == Dialect::Jekyll {
        for tag in ["\n{% raw %}\n", "\n{% endraw %}\n"] {
            out.text = out.text.replace(tag, "\n").replace(tag.trim(), "");
        }
    }
    out
}

/// Leaves out the `{#id}` that ends a heading.
fn heading_id(before: &str, rest: &str) -> Option<(usize, String)> {
    let id = rest[..rest.floor_char_boundary(TAG_BYTES)].lines().next()?;
    (id.ends_with('}') && !id.contains(' ') && before.rsplit('\n').next()?.starts_with('#'))
        .then(|| (id.len(), String::new()))
}

/// Whether `%%` stands between two numbers, as in R.
fn is_operator(before: &str, after: &str) -> bool {
    let is_digit = |c: char| c.is_ascii_digit();
    let line = after[..after.floor_char_boundary(TAG_BYTES)]
        .lines()
        .next()
        .unwrap_or_default();
    before.trim_end_matches(' ').ends_with(is_digit)
        && line.trim_start().starts_with(is_digit)
        && !line.contains("%%")
}

/// Whether a line is a link definition that is used as a comment.
fn is_comment_definition(line: &str) -> bool {
    line.split_once("]:").is_some_and(|(label, target)| {
        ["[//", "[comment"].contains(&label)
            || matches!(target.split_whitespace().next(), Some("#" | "<>"))
    })
}

impl Rendered {
    fn without_liquid_comments(&mut self, source: &str) -> String {
        let mut out = String::new();
        let mut done = 0;
        for (at, tag) in tags(source) {
            if at >= done && !tag.is_end && is_in("raw comment", tag.name) {
                let end = at + tag.section(&source[at..]).1;
                if tag.name == "comment" {
                    self.removed(tag.name);
                }
                out.push_str(&source[done..if tag.name == "raw" { end } else { at }]);
                done = end;
            }
        }
        out + &source[done..]
    }

    fn removed(&mut self, comment: &str) {
        if !["", "more", "truncate"].contains(&comment.trim_matches(['<', '!', '-', '>', ' '])) {
            self.notes.insert("comments such as <!-- --> or %% %% were left out; put such marks in backticks to keep them".to_owned());
        }
    }

    fn doubt(&mut self, name: &str) {
        self.restriction.get_or_insert_with(|| {
            Restriction::possible(format!(
                "the template tag `{name:.60}` may hide part of its text"
            ))
        });
    }

    /// The length and the replacement of the tag or section that `rest` starts with.
    fn resolve(&mut self, tag: &Tag<'_>, rest: &str, is_paired: bool) -> Option<(usize, String)> {
        let id = || tag.named("id").unwrap_or_else(|| tag.first());
        let new = match tag.name {
            "raw" if is_paired && !tag.is_end => {
                let (inner, length) = tag.section(rest);
                let text = replace_outside_code(inner, &['<'], |_, rest| {
                    let comment = rest.strip_prefix("<!--")?.split_inclusive("-->").next()?;
                    self.removed(comment);
                    Some((4 + comment.len(), String::new()))
                });
                return Some((length, text));
            }
            name if is_in(TRANSPARENT, name) => String::new(),
            // Zola closes every shortcode with `end`.
            "" if tag.is_end => {
                self.doubt("end");
                return None;
            }
            _ if tag.is_end => return None,
            "comment" => {
                self.removed(tag.name);
                return Some((tag.section(rest).1, String::new()));
            }
            "highlight" | "codeblock" if is_paired => {
                let (code, length) = tag.section(rest);
                let longest = code.split(|c| c != '`').map(str::len).max().unwrap_or(0);
                let fence = "`".repeat(3.max(longest + 1));
                let code = code.replace("{% raw %}", "").replace("{% endraw %}", "");
                return Some((
                    length,
                    format!(
                        "\n{fence}{}\n{}\n{fence}\n",
                        tag.first().trim_start_matches("lang:"),
                        code.trim_matches('\n')
                    ),
                ));
            }
            "figure" if !is_paired => {
                let image = format!(
                    "![{}](<{}>)",
                    escape(tag.named("alt").unwrap_or_default()),
                    tag.named("src")?
                );
                let captions = ["title", "caption", "attr", "attrlink"]
                    .into_iter()
                    .filter_map(|name| tag.named(name));
                let image = tag
                    .named(" link")
                    .map_or(image.clone(), |url| format!("[{image}](<{url}>)"));
                captions.fold(image, |text, caption| text + " " + caption)
            }
            "asset_img" => format!(
                "![{}](<{}>)",
                escape(tag.arguments.split_once(' ').unwrap_or_default().1),
                tag.first()
            ),
            "youtube" => format!("<https://www.youtube.com/watch?v={}>", id()),
            "vimeo" => format!("<https://vimeo.com/{}>", id()),
            "ref" | "relref" | "post_url" | "link" if !tag.arguments.contains(' ') => {
                tag.first().to_owned()
            }
            name if audience::is_suspect(name) && !name.starts_with("icon") => {
                self.doubt(name);
                self.notes
                    .insert(format!("the section in `{name:.60}` was left out"));
                return Some((tag.section(rest).1, String::new()));
            }
            name => {
                if is_paired && !is_in(WRAPPERS, name) || tag.arguments.contains("passw") {
                    self.doubt(name);
                }
                rest[..tag.length].to_owned()
            }
        };
        Some((tag.length, new))
    }
}

/// The length and the value of an expression for the site's address or a path.
fn path(text: &str) -> Option<(usize, String)> {
    let (inner, _) = text[2..text.floor_char_boundary(TAG_BYTES)].split_once("}}")?;
    let value = match inner.trim_matches([' ', '-']) {
        "site.url" | "site.baseurl" => "",
        path if path.ends_with("url") => path.split(['"', '\'']).nth(1)?,
        _ => return None,
    };
    Some((inner.len() + 4, value.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_removed_and_reported_and_code_is_kept() {
        for comment in [
            "<!-- x -->",
            "{/* x */}",
            "{# x #}",
            "{::comment}x{:/}",
            "{%comment%}x{%- endcomment -%}",
            "{{< comment >}}x{{< /comment >}}",
            "[comment]: <> (x)\n",
            "[//]: # (x)\n",
            "%% x\n\nx %%",
            "%% ` %%%% x ` %%",
        ] {
            let out = render(&format!("é\n{comment}b"), Dialect::Notes);
            assert_eq!(
                (out.text.as_str(), out.notes.len()),
                ("é\nb", 1),
                "{comment}"
            );
        }
        for code in [
            "`<!--` a",
            "~~~\n<!-- a -->\n~~~",
            "a\n\n    %%time\n\nb\n\n    %%bash",
            "[a]: #top",
            "{{ comments }} a",
            "7 %% 2\n\n9 %% 3",
        ] {
            assert_eq!(render(code, Dialect::Notes).text, code);
        }
    }

    #[test]
    fn image_tags_become_paths() {
        let source = r#"{{site.baseurl}}/a {{ "/b" | relative_url }} {{< figure src="c" alt="C" caption="See" >}}"#;
        assert_eq!(render(source, Dialect::Site).text, "/a /b ![C](<c>) See");
    }
}
