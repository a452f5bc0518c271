//! An article's HTML: the frozen renderer's output, with footnotes, heading anchors and highlighted
//! code. That output escapes all text, so every `<` in it starts one of the renderer's own tags.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::feed::{
    markdown::{content_html, plain_text_of_html},
    model::Item,
    text::push_href,
};
use ourspace_text::html::{decode, replace};

use super::{fields::slugify, highlight::highlight, math::typeset};

/// Renders an item for a page whose `h1` is its title. Image paths are relative to the tree root.
#[must_use]
pub fn render(item: &Item) -> String {
    // The prefix keeps an author's anchors apart from the page's own IDs.
    let html = content_html(item).replace("<a href=\"#", "<a href=\"#h-");
    code(&typeset(footnotes(&headings(html))))
}

/// Renumbers the heading levels from 2, without gaps.
fn headings(mut html: String) -> String {
    let levels: Vec<u8> = (3..=6)
        .filter(|level| html.contains(&format!("<h{level}>")))
        .collect();
    let mut used = HashSet::new();
    for (new, old) in (2..).zip(levels) {
        html = replace(
            &html,
            &format!("<h{old}>"),
            &format!("</h{old}>"),
            |inner| {
                let slug = slugify(&plain_text_of_html(inner));
                let mut id = String::new();
                push_href(&mut id, &slug);
                let suffix = if used.insert(slug) {
                    format!(" id=\"h-{id}\"")
                } else {
                    String::new()
                };
                Some(format!("<h{new}{suffix}>{inner}</h{new}>"))
            },
        );
    }
    html
}

/// Moves the paragraphs that start with `[^label]:` to a list, in the order of their references.
fn footnotes(html: &str) -> String {
    let mut notes = HashMap::new();
    let mut labels = Vec::new();
    let body = replace(html, "<p>[^", "</p>", |inner| {
        let (label, note) = inner
            .split_once("]:")
            .filter(|(label, _)| !label.contains(['<', ']', ' ']) && !notes.contains_key(label))?;
        notes.insert(label, (None, note));
        labels.push(label);
        Some(String::new())
    });
    if notes.is_empty() {
        return body;
    }
    let mut out = String::new();
    let mut list = Vec::new();
    let mut literal_depth = 0;
    for piece in body.split_inclusive('>') {
        let (text, tag) = piece.split_at(piece.find('<').unwrap_or(piece.len()));
        out += &replace(text, "[^", "]", |label| {
            let (number, note) = notes.get_mut(label).filter(|_| literal_depth == 0)?;
            let is_first = number.is_none();
            let n = *number.get_or_insert(list.len() + 1);
            list.extend(is_first.then(|| format!("<li id=\"fn-{n}\">{note} <a href=\"#fnref-{n}\" role=\"doc-backlink\">↑{n}</a></li>")));
            let id = if is_first {
                format!(" id=\"fnref-{n}\"")
            } else {
                String::new()
            };
            Some(format!(
                "<sup><a href=\"#fn-{n}\"{id} role=\"doc-noteref\">{n}</a></sup>"
            ))
        });
        literal_depth += i32::from(tag.starts_with("<code") || tag.starts_with("<a "))
            - i32::from(matches!(tag, "</code>" | "</a>"));
        out.push_str(tag);
    }
    let unused = labels
        .iter()
        .filter_map(|label| notes.get(label))
        .filter(|(number, _)| number.is_none());
    list.extend(unused.map(|(_, note)| format!("<li>{note}</li>")));
    format!("{out}<ol class=\"footnotes\">{}</ol>", list.concat())
}

fn code(html: &str) -> String {
    const OPEN: &str = "<code class=\"language-";
    const MAX_BLOCKS: usize = 200;
    let mut blocks = 0..MAX_BLOCKS;
    replace(html, OPEN, "</code>", |inner| {
        let (language, code) = blocks.next().and(inner.split_once("\">"))?;
        let code = decode(code);
        Some(format!(
            "{OPEN}{language}\">{}</code>",
            highlight(language, &code)?
        ))
    })
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::model::ItemId;

    use super::*;
    use ourspace_text::markdown_source::keep_footnotes;

    fn item(text: &str) -> Item {
        Item::new(ItemId([0; 10]), 0, keep_footnotes(text))
    }

    #[test]
    fn footnotes_are_numbered_by_reference_and_survive_the_frozen_renderer() {
        let item = item(
            "a[^y] `[^x]` b[^x][^y] c[^none]\n\n[^x]: Ibid.\n[^y]: *Why*\n[^z]: Un\n\n    used",
        );
        let html = render(&item);
        let plain = plain_text_of_html(&html);
        assert_eq!(
            plain.split_whitespace().collect::<String>(),
            "a1[^x]b21c[^none]Why↑1Ibid.↑2Unused"
        );
        assert_eq!(html.matches("id=\"fnref-1\"").count(), 1);
        assert!(content_html(&item).contains("[^x]: Ibid."));
    }

    #[test]
    fn headings_start_at_level_two_with_prefixed_anchors() {
        let html = render(&item("## Main\n#### \"<b>\n[up](#main)"));
        for part in [
            "<h2 id=\"h-main\">Main</h2>",
            "<h3 id=\"h-b\">&quot;&lt;b&gt;</h3>",
            "href=\"#h-main\"",
        ] {
            assert!(html.contains(part), "{html}");
        }
    }

    #[test]
    fn highlighting_keeps_every_character() {
        let item = item("```Rust\nfn 名() {\n\t\"</code><b>&lt;é\" // 'x\n}\n```");
        let html = render(&item);
        assert!(
            html.contains("<span class=\"hl-keyword\">fn</span>"),
            "{html}"
        );
        assert_eq!(
            replace(&html, "<span", ">", |_| Some(String::new())).replace("</span>", ""),
            content_html(&item)
        );
    }
}
