//! The custom fields, shortcodes and blocks of a post in a WordPress export. An export has the
//! editor's text, before plugins have hidden anything.

use ourspace_protocol::foreign::{array, string};
use ourspace_text::html::{self, Token};
use percent_encoding::percent_decode_str;
use serde_json::Value;

use crate::{
    article,
    audience::{self, Restriction},
    document::private_mark,
    draft::{Draft, Text},
    metadata::is_in,
};

/// Shortcodes that are known to show what they enclose.
const WRAPPERS: &str = "caption embed code sourcecode audio video gallery latex";
/// Marks of content that is stored outside the post.
const REFERENCES: [(&str, &str); 3] = [
    ("[gallery", "a gallery"),
    ("[playlist", "a playlist"),
    ("<!-- wp:block ", "a synced pattern"),
];

#[derive(Debug, Default)]
pub(super) struct WordPress {
    pub(super) slug: String,
    /// The name of the custom field that is being read.
    pub(super) key: String,
    footnotes: String,
    has_featured_image: bool,
    restriction: Option<Restriction>,
}

impl WordPress {
    /// Records the value of a custom field.
    pub(super) fn field(&mut self, value: &str) {
        match (self.key.trim(), value) {
            // For Yoast, 2 means "index".
            (_, "" | "a:0:{}") | ("_yoast_wpseo_meta-robots-noindex", "2") => {}
            _ if audience::is_false(value) => {}
            ("_thumbnail_id", _) => self.has_featured_image = true,
            ("footnotes", _) => {
                let all: Value = serde_json::from_str(value).unwrap_or_default();
                self.footnotes = array(&all)
                    .iter()
                    .flat_map(|one| ["<li>", string(&one["content"]), "</li>"])
                    .collect();
            }
            (key, _) => {
                self.restriction = self.restriction.take().max(audience::of_field(key, value))
            }
        }
    }

    pub(super) fn apply(self, draft: &mut Draft) {
        draft.restrict(self.restriction);
        if draft.title.is_some() {
            draft.article = article::field(&percent_decode_str(&self.slug).decode_utf8_lossy(), "");
        }
        draft.notes.extend(
            self.has_featured_image
                .then(|| "lost its featured image".to_owned()),
        );
        let Some(Text::Html(html)) = &mut draft.body else {
            return;
        };
        let mark = hiding_section(html)
            .map(str::to_owned)
            .or_else(|| private_mark(html));
        let lost = REFERENCES.iter().filter(|(mark, _)| html.contains(mark));
        draft
            .notes
            .extend(lost.map(|(_, what)| format!("lost {what}")));
        *html = without_shortcode(&without_shortcode(html, "caption"), "embed");
        if html.contains('<') && !html.contains("<!-- wp:") {
            *html = with_paragraphs(html);
        }
        if !self.footnotes.is_empty() {
            html.extend(["<ol>", &self.footnotes, "</ol>"]);
        }
        draft.restrict(
            mark.map(|mark| {
                Restriction::possible(format!("`{mark:.60}` may hide part of its text"))
            }),
        );
    }
}

/// An unknown shortcode that encloses text, or a block whose name or settings suggest a limited audience.
fn hiding_section(html: &str) -> Option<&str> {
    let is_name = |name: &&str| {
        !name.is_empty()
            && name
                .chars()
                .all(|c| c.is_alphanumeric() || "-_".contains(c))
    };
    let mut shortcodes = html
        .split("[/")
        .skip(1)
        .filter_map(|rest| Some(rest.split_once(']')?.0))
        .filter(is_name);
    let blocks = html
        .split("<!-- wp:")
        .skip(1)
        .filter_map(|rest| rest.split("-->").next());
    let mut names = blocks.flat_map(|block| {
        let settings = block
            .split("\":")
            .filter_map(|before| before.rsplit('"').next());
        block.split(' ').take(1).chain(settings)
    });
    shortcodes
        .find(|name| !is_in(WRAPPERS, name))
        .or_else(|| names.find(|name| audience::is_suspect(name)))
}

/// Removes a shortcode's tags, and keeps what they enclose.
fn without_shortcode(html: &str, name: &str) -> String {
    let unwrap = |piece: &str| {
        let (before, rest) = piece
            .strip_suffix(&format!("[/{name}]"))?
            .rsplit_once(&format!("[{name}"))?;
        let (settings, inner) = rest.split_once(']')?;
        // Old versions have the caption as an attribute.
        let caption = settings
            .split("caption=\"")
            .nth(1)
            .and_then(|rest| rest.split('"').next());
        Some(format!(
            "{before}<p>{inner} {}</p>",
            caption.unwrap_or_default()
        ))
    };
    html.split_inclusive(&format!("[/{name}]"))
        .map(|piece| unwrap(piece).unwrap_or_else(|| piece.to_owned()))
        .collect()
}

/// Turns the classic editor's line breaks into markup, as happens when the post is shown.
fn with_paragraphs(html: &str) -> String {
    let mut out = String::new();
    let mut in_code = false;
    for (token, source) in html::tokens(&html.replace("\r\n", "\n")) {
        match token {
            Token::Start(tag) => in_code |= tag.name == "pre",
            Token::End(name) => in_code &= name != "pre",
            Token::Text if !in_code => {
                let text = source.replace("\n\n", "<p>");
                out.push_str(&text.replacen(text.trim(), &text.trim().replace('\n', "<br>"), 1));
                continue;
            }
            _ => {}
        }
        out.push_str(source);
    }
    out
}
