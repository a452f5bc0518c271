//! Converts untrusted HTML to Markdown.
//!
//! htmd does the conversion. This module handles the elements that posts treat differently,
//! relative URLs, and the limits that make the HTML parser safe to use.

mod formula;
mod table;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use htmd::{
    Element, HtmlToMarkdown, Node,
    element_handler::{HandlerResult, Handlers},
    options::{BulletListMarker, Options},
};
use ourspace_protocol::{feed::markdown::is_safe_link, web_links};
use ourspace_text::{
    html::{self, Urls},
    markdown_source,
};
use url::Url;

use super::plain;

/// Maximum nesting depth, checked by tag count and in the tree. Both the parser's and the tree
/// walker's stacks grow with it. Real pages stay below 30.
const DEPTH: usize = 96;
/// Maximum bytes of HTML to convert. Larger input is reduced to plain text.
const BYTES: usize = 2 * 1024 * 1024;

/// Maximum bytes of a pasted image's alt text and URL.
const MAX_IMAGE: usize = 4_096;

/// State shared by the element handlers.
#[derive(Debug, Default)]
struct Page {
    /// Base for relative URLs.
    base: Option<Url>,
    /// URLs of embedded media.
    media: Vec<String>,
}

impl Page {
    /// Resolves a URL against the base. Returns `None` if a post cannot link to it.
    fn link(&self, href: &str) -> Option<String> {
        let href = href.trim();
        let whole = match &self.base {
            Some(base) => base.join(href).map(String::from).ok()?,
            None => href.to_owned(),
        };
        let mut url = whole.replace(['\n', '\r', '\t'], "");
        for (character, code) in [('<', "%3C"), ('>', "%3E"), (' ', "%20"), ('\\', "%5C")] {
            url = url.replace(character, code);
        }
        is_safe_link(&url).then_some(url)
    }
}

/// A URL between the parentheses of a Markdown link.
pub fn destination(url: &str) -> String {
    url.replace('(', "%28").replace(')', "%29")
}

/// The result of a conversion.
#[derive(Debug, Default)]
pub struct Markdown {
    pub text: String,
    /// URLs of embedded images, audio and video.
    pub media: Vec<String>,
}

/// An HTML to Markdown converter, reused for all posts.
pub(super) struct Converter {
    html: HtmlToMarkdown,
    page: Arc<Mutex<Page>>,
}

/// Elements whose content is not meant to be read.
const DROPPED: [&str; 16] = [
    "rp", "style", "head", "title", "noscript", "template", "form", "input", "button", "select",
    "textarea", "svg", "object", "embed", "canvas", "nav",
];

impl Converter {
    pub(crate) fn new() -> Self {
        let page = Arc::new(Mutex::new(Page::default()));
        let options = Options {
            bullet_list_marker: BulletListMarker::Dash,
            ul_bullet_spacing: 1,
            ol_number_spacing: 1,
            ..Options::default()
        };
        let [for_links, for_pictures, for_frames] = [page.clone(), page.clone(), page.clone()];
        let html = HtmlToMarkdown::builder()
            .options(options)
            .skip_tags(DROPPED.to_vec())
            .add_handler(vec!["br"], |_: &dyn Handlers, _: Element<'_>| {
                Some("\n".into())
            })
            .add_handler(
                vec!["del", "s", "strike"],
                |handlers: &dyn Handlers, element: Element<'_>| {
                    around(handlers, &element, ["~~", "~~"])
                },
            )
            .add_handler(
                vec!["q"],
                |handlers: &dyn Handlers, element: Element<'_>| {
                    around(handlers, &element, ["“", "”"])
                },
            )
            .add_handler(
                vec!["a"],
                move |handlers: &dyn Handlers, element: Element<'_>| {
                    anchor(handlers, &element, &for_links)
                },
            )
            .add_handler(
                vec!["img"],
                move |_: &dyn Handlers, element: Element<'_>| {
                    picture(&element, &mut lock(&for_pictures))
                },
            )
            .add_handler(
                vec!["iframe", "video", "audio", "source"],
                move |handlers: &dyn Handlers, element: Element<'_>| {
                    frame(handlers, &element, &for_frames)
                },
            )
            .add_handler(vec!["rt"], ruby_text)
            .add_handler(vec!["table"], table::handle)
            .add_handler(vec!["sup", "sub"], formula::script_position)
            .add_handler(vec!["math", "script", "span"], formula::handle)
            .build();
        Self { html, page }
    }

    /// Converts HTML, resolving relative URLs against `base`.
    pub(crate) fn convert(&self, html: &str, base: Option<&str>) -> Markdown {
        if let Some(text) = plain::without_elements(html) {
            return Markdown {
                text: plain::markdown(&text),
                media: Vec::new(),
            };
        }
        {
            let mut page = lock(&self.page);
            page.base = base.and_then(|base| Url::parse(base).ok());
            page.media.clear();
        }
        let text = self.with_markup(html);
        let text = text.unwrap_or_else(|| plain::markdown(&html::text(html, Urls::Shown)));
        Markdown {
            text,
            media: std::mem::take(&mut lock(&self.page).media),
        }
    }

    /// `None` when it is too large or deep.
    fn with_markup(&self, html: &str) -> Option<String> {
        if html.len() > BYTES || !is_flat(html) {
            return None;
        }
        let tree = self.html.html_to_tree(html).ok()?;
        if depth(&tree) > DEPTH + 8 {
            return None;
        }
        Some(unescape_urls(&self.html.tree_to_markdown(&tree)))
    }
}

/// Converts pasted HTML to Markdown. Scripts and unsafe links are dropped, and images become links.
#[must_use]
pub fn pasted_markdown(html: &str) -> String {
    let Markdown { text, .. } = Converter::new().convert(html, None);
    markdown_source::replace_outside_code(&text, &['!'], |before, rest| {
        let image = rest.strip_prefix("![")?;
        let (alt, target) = image
            .get(..image.floor_char_boundary(MAX_IMAGE))?
            .split_once("](")?;
        let (url, _) = target.split_once(')')?;
        let label = if alt.is_empty() { url } else { alt };
        let link = if before.ends_with('[') {
            label.to_owned()
        } else {
            format!("[{label}]({url})")
        };
        Some(("![]()".len() + alt.len() + url.len(), link))
    })
}

fn lock(page: &Mutex<Page>) -> MutexGuard<'_, Page> {
    page.lock().unwrap_or_else(PoisonError::into_inner)
}

fn attribute<'e>(element: &'e Element<'_>, name: &str) -> Option<&'e str> {
    let mut all = element.attrs.iter();
    all.find(|attribute| &*attribute.name.local == name)
        .map(|attribute| &*attribute.value)
}

/// Collapses whitespace, since line breaks could end a link's text.
fn in_line(text: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.join(" ")
}

fn around(
    handlers: &dyn Handlers,
    element: &Element<'_>,
    marks: [&str; 2],
) -> Option<HandlerResult> {
    let content = handlers.walk_children(element.node).content;
    let inner = content.trim();
    if inner.is_empty() || inner.contains("\n\n") {
        return Some(content.into());
    }
    let [open, close] = marks;
    Some(
        content
            .replacen(inner, &format!("{open}{inner}{close}"), 1)
            .into(),
    )
}

/// The reading of a word in Japanese or Chinese.
#[expect(clippy::needless_pass_by_value, reason = "the signature of a handler")]
fn ruby_text(handlers: &dyn Handlers, element: Element<'_>) -> Option<HandlerResult> {
    around(handlers, &element, ["(", ")"])
}

fn anchor(
    handlers: &dyn Handlers,
    element: &Element<'_>,
    page: &Mutex<Page>,
) -> Option<HandlerResult> {
    // Release the lock first: images inside the link need it too.
    let href = attribute(element, "href").and_then(|href| lock(page).link(href));
    let content = handlers.walk_children(element.node).content;
    let Some(href) = href.filter(|_| !content.trim().is_empty()) else {
        return Some(content.into());
    };
    let text = in_line(&content);
    if text.replace('\\', "") == href {
        return Some(format!("<{href}>").into());
    }
    Some(format!("[{text}]({})", destination(&href)).into())
}

/// Converts an image. Drops tracking pixels and replaces emoji images with their alt text.
fn picture(element: &Element<'_>, page: &mut Page) -> Option<HandlerResult> {
    let alt = in_line(attribute(element, "alt").unwrap_or_default());
    let alt = alt.replace(['[', ']', '\\'], "");
    let class = attribute(element, "class").unwrap_or_default();
    if class.contains("emoji") || class.contains("smiley") {
        return Some(alt.into());
    }
    let dot = |name| matches!(attribute(element, name), Some("0" | "1" | "1px"));
    // With lazy loading, `src` is a placeholder.
    let link = |name: &&str| {
        let value = attribute(element, name)?.trim();
        let first = value.split_whitespace().next()?.trim_end_matches(',');
        page.link(if name.ends_with("set") { first } else { value })
    };
    let lazy = ["data-src", "data-lazy-src", "data-original", "data-srcset"];
    let lazy = lazy.iter().find_map(link);
    if lazy.is_none() && (dot("width") || dot("height")) {
        return None;
    }
    let Some(url) = lazy.or_else(|| ["src", "srcset"].iter().find_map(link)) else {
        return Some(alt.into());
    };
    page.media.push(url.clone());
    Some(format!("![{alt}]({})", destination(&url)).into())
}

/// Converts a video, audio or iframe element to a link.
fn frame(
    handlers: &dyn Handlers,
    element: &Element<'_>,
    page: &Mutex<Page>,
) -> Option<HandlerResult> {
    let inside = handlers.walk_children(element.node).content;
    let mut page = lock(page);
    let url = attribute(element, "src").and_then(|source| page.link(source));
    let Some(url) = url else {
        return Some(inside.into());
    };
    if element.tag != "iframe" {
        page.media.push(url.clone());
    }
    Some(format!("\n\n<{url}>\n\n").into())
}

/// Checks that nesting cannot exceed [`DEPTH`] by counting unclosed tags per name. Ignores elements
/// that the parser closes implicitly.
fn is_flat(html: &str) -> bool {
    const CLOSED: [&str; 30] = [
        "area", "base", "br", "col", "dd", "dt", "embed", "hr", "img", "input", "li", "link",
        "meta", "option", "optgroup", "p", "param", "rp", "rt", "source", "tbody", "td", "tfoot",
        "th", "thead", "tr", "track", "wbr", "colgroup", "body",
    ];
    let mut open: Vec<(String, usize)> = Vec::new();
    let mut rest = html;
    let mut deep = 0;
    while let Some(at) = rest.find('<') {
        rest = rest.get(at + 1..).unwrap_or_default();
        let (end_tag, name) = match rest.strip_prefix('/') {
            Some(name) => (true, name),
            None => (false, rest),
        };
        let size = name
            .bytes()
            .take_while(|b| b.is_ascii_alphanumeric())
            .count();
        let name = name.get(..size).unwrap_or_default().to_ascii_lowercase();
        if name.is_empty() || CLOSED.contains(&name.as_str()) {
            continue;
        }
        let known = open.iter_mut().find(|(known, _)| *known == name);
        match (known, end_tag) {
            (Some((_, count)), true) if *count > 0 => {
                *count -= 1;
                deep -= 1;
            }
            (_, true) => {}
            (Some((_, count)), false) => {
                *count += 1;
                deep += 1;
            }
            (None, false) => {
                open.push((name, 1));
                deep += 1;
            }
        }
        // Many distinct tag names slow the lookup even if the tree is shallow.
        if deep > DEPTH || open.len() > 2 * DEPTH {
            return false;
        }
    }
    true
}

/// Computes a tree's depth without recursion.
fn depth(tree: &std::rc::Rc<Node>) -> usize {
    let mut deepest = 0;
    let mut stack = vec![(tree.clone(), 1)];
    while let Some((node, depth)) = stack.pop() {
        deepest = deepest.max(depth);
        if depth > DEPTH + 8 {
            break;
        }
        stack.extend(
            node.children
                .borrow()
                .iter()
                .map(|child| (child.clone(), depth + 1)),
        );
    }
    deepest
}

/// Unescapes underscores in bare URLs, where the backslashes would become part of the link.
fn unescape_urls(markdown: &str) -> String {
    let mut out = String::with_capacity(markdown.len());
    let mut done = 0;
    for link in web_links::find(markdown)
        .into_iter()
        .filter(|link| link.has_scheme)
    {
        out.extend([
            &markdown[done..link.range.start],
            &link.text.replace("\\_", "_").replace("\\*", "*"),
        ]);
        done = link.range.end;
    }
    out + &markdown[done..]
}

#[cfg(test)]
mod tests;
