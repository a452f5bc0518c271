//! Rewrites the images, wiki links and HTML of other Markdown dialects.

use std::collections::HashMap;

use comrak::nodes::NodeValue;
use ourspace_text::{
    html::{self, Token},
    markdown_source::{escape, replace_outside_code, rewrite},
};

use crate::{links::UNKNOWN_SITE, markup::Converter, metadata::is_in};

const IMAGE_BYTES: usize = 2000;
/// The elements that are converted. Anything else may be text, such as `Vec<String>`.
const ELEMENTS: &str = "a abbr aside audio b blockquote br center cite code del details div dl em figcaption figure font h1 h2 h3 h4 h5 h6 hr i iframe img ins kbd li mark ol p picture pre q ruby s script section small source span strike strong style sub summary sup table u ul video";

pub(super) fn is_image(path: &str) -> bool {
    let extension = path
        .split('?')
        .next()
        .and_then(|path| path.rsplit_once('.'));
    extension.is_some_and(|(_, extension)| {
        is_in(
            "jpg jpeg png webp gif heic avif svg",
            &extension.to_lowercase(),
        )
    })
}

/// Rewrites `![[a b.jpg|alt]]` and `![alt](a b.jpg)`.
pub(super) fn images(text: &str) -> String {
    replace_outside_code(text, &['!'], |before, rest| {
        let inside = rest[..rest.floor_char_boundary(IMAGE_BYTES)]
            .strip_prefix("![")
            .filter(|_| !before.ends_with('\\'))?
            .lines()
            .next()?;
        if let Some(wiki) = inside.strip_prefix('[') {
            let (inner, _) = wiki.split_once("]]")?;
            let mut parts = inner
                .split('|')
                .map(|part| part.trim_end_matches('\\').trim());
            let path = parts.next().filter(|path| is_image(path))?;
            let alt = parts.find(|part| !part.chars().all(|c| c.is_ascii_digit() || c == 'x'));
            return Some((
                inner.len() + 5,
                format!("![{}](<{path}>)", escape(alt.unwrap_or_default())),
            ));
        }
        let (alt, target) = inside.split_once(']')?;
        let target = target.strip_prefix('(')?;
        let mut depth = 1;
        let end = target.find(|c| {
            depth += i32::from(c == '(') - i32::from(c == ')');
            depth == 0
        })?;
        let path = target[..end]
            .split(" \"")
            .next()?
            .split(" =")
            .next()?
            .trim();
        (is_image(path) && target[..end].contains(' '))
            .then(|| (alt.len() + end + 5, format!("![{alt}](<{path}>)")))
    })
}

/// Whether an image has a title that its alt text does not repeat.
pub(super) fn has_image_title(text: &str) -> bool {
    let mut found = false;
    if text.contains("![") {
        rewrite(text, |node, range, _| {
            found |= matches!(&node.data().value, NodeValue::Image(image) if !image.title.is_empty() && text[range].matches(&image.title).count() < 2);
        });
    }
    found
}

/// Puts an origin before the links that start with `/`.
pub(super) fn absolute_links(text: String, origin: Option<&str>) -> String {
    let Some(origin) = origin.filter(|_| text.contains("](/")) else {
        return text;
    };
    rewrite(&text, |node, range, replacements| {
        if matches!(&node.data().value, NodeValue::Link(link) if link.url.starts_with('/') && !link.url.starts_with("//"))
            && text[range.clone()].ends_with(')')
            && let Some(at) = text[range.clone()].rfind("](/")
        {
            let at = range.start + at + 2;
            replacements.push((at..at, origin.to_owned()));
        }
    })
}

/// Converts HTML to Markdown.
pub(super) fn without_html(text: &str) -> String {
    if !text.contains('<') {
        return text.to_owned();
    }
    let converter = Converter::new();
    // Relative URLs stay relative, even with `..`.
    let folder = format!("{UNKNOWN_SITE}/-/-/-/-/");
    let convert = |html: &str| {
        let text = converter
            .convert(&format!("<div>{html}</div>"), Some(&folder))
            .text;
        (0..4)
            .fold(text, |text, up| {
                text.replace(&folder[..folder.len() - 2 * up], &"../".repeat(up))
            })
            .replace(UNKNOWN_SITE, "")
    };
    let mut open = HashMap::new();
    rewrite(text, |node, range, replacements| {
        let (source, is_block) = match &node.data().value {
            NodeValue::HtmlBlock(block) => (block.literal.clone(), true),
            NodeValue::HtmlInline(tag) => (tag.clone(), false),
            NodeValue::Paragraph => return open.clear(),
            _ => return,
        };
        let (name, is_end) = match html::tokens(source.trim_start()).next() {
            Some((Token::Start(tag), _)) => (tag.name, false),
            Some((Token::End(name), _)) => (name, true),
            _ if is_block => ("script".to_owned(), false),
            _ => return,
        };
        match name.as_str() {
            name if !is_in(ELEMENTS, name) => {}
            _ if is_block => replacements.push((range, convert(&source))),
            "img" => replacements.push((range, convert(&source))),
            "br" => {
                let in_cell = node
                    .parent()
                    .is_some_and(|parent| matches!(parent.data().value, NodeValue::TableCell));
                let ends_line = text[range.end..].starts_with('\n');
                replacements.push((
                    range,
                    if in_cell || ends_line { "  " } else { "  \n" }.to_owned(),
                ));
            }
            _ if !is_end => drop(open.insert(name, range)),
            _ => match open.remove(&name) {
                // These may enclose Markdown.
                Some(start) if is_in("span u mark small font abbr cite ins center", &name) => {
                    replacements.extend([start, range].map(|tag| (tag, String::new())))
                }
                Some(start) => replacements.extend(
                    text.get(start.start..range.end)
                        .map(|element| (start.start..range.end, convert(element))),
                ),
                None => {}
            },
        }
    })
}
