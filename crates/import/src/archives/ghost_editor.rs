//! Ghost's editor formats, Lexical and Mobiledoc, for posts that an export has no HTML of.

use ourspace_protocol::{
    feed::markdown::note_html,
    foreign::{array, optional, string},
};
use ourspace_text::markdown_source::without_comments;
use quick_xml::escape::escape;
use serde_json::Value;

pub(super) const PAYWALL: &str = "<!--members-only-->";
/// The size limit of the HTML. Mobiledoc refers to cards and links by index, so a small document can expand hugely.
const MAX_BYTES: usize = 4 << 20;

/// A document as HTML, which is as untrusted as any other. Adds a note for each card that is left out.
pub(super) fn html(json: &str, notes: &mut Vec<String>) -> Option<String> {
    let document: Value = serde_json::from_str(json).ok()?;
    let html = match document.get("root") {
        Some(root) => Some(lexical(root, notes)),
        None => mobiledoc(&document, notes),
    };
    notes.dedup();
    html
}

fn element(tag: &str, content: &str) -> String {
    format!("<{tag}>{content}</{tag}>")
}

fn link(url: &Value, content: &str) -> String {
    format!("<a href=\"{}\">{content}</a>", escape(string(url)))
}

/// Converts a Lexical node to HTML. The JSON parser's nesting limit bounds the recursion.
fn lexical(node: &Value, notes: &mut Vec<String>) -> String {
    const FORMATS: [&str; 7] = ["b", "i", "s", "u", "code", "sub", "sup"];
    let inner: String = array(&node["children"])
        .iter()
        .map(|child| lexical(child, notes))
        .collect();
    match string(&node["type"]).trim_start_matches("extended-") {
        "text" | "tab" => {
            let bits = node["format"].as_u64().unwrap_or(0);
            let tags = (0..).zip(FORMATS).filter(|(bit, _)| bits >> bit & 1 == 1);
            tags.fold(
                escape(string(&node["text"])).into_owned(),
                |text, (_, tag)| element(tag, &text),
            )
        }
        "linebreak" => "<br>".to_owned(),
        "link" | "autolink" => link(&node["url"], &inner),
        "heading" | "list" => element(node["tag"].as_str().unwrap_or("div"), &inner),
        "listitem" => element("li", &inner),
        "quote" | "aside" => element("blockquote", &inner),
        "root" | "" => inner,
        "paragraph" => element("p", &inner),
        kind => card(kind, node, notes),
    }
}

fn mobiledoc(document: &Value, notes: &mut Vec<String>) -> Option<String> {
    let entry =
        |list: &str, index: &Value| document[list].get(usize::try_from(index.as_u64()?).ok()?);
    let mut out = String::new();
    let push = |out: &mut String, text: &str| (out.len() < MAX_BYTES).then(|| out.push_str(text));
    for section in array(&document["sections"]) {
        let is_list = section[0] == 3;
        if section[0] == 10 {
            let found = entry("cards", &section[1])?;
            push(&mut out, &card(string(&found[0]), &found[1], notes))?;
            continue;
        }
        push(&mut out, &format!("<{}>", string(&section[1])))?;
        for markers in if is_list {
            array(&section[2])
        } else {
            std::slice::from_ref(&section[2])
        } {
            out.push_str(if is_list { "<li>" } else { "" });
            let mut open = Vec::new();
            for marker in array(markers) {
                for markup in array(&marker[1])
                    .iter()
                    .filter_map(|index| entry("markups", index))
                {
                    open.push(string(&markup[0]));
                    push(
                        &mut out,
                        &format!(
                            "<{} href=\"{}\">",
                            string(&markup[0]),
                            escape(string(&markup[1][1]))
                        ),
                    )?;
                }
                // Ghost's only atom is the line break.
                push(&mut out, &marker[3].as_str().map_or("<br>".into(), escape))?;
                for tag in (0..marker[2].as_u64()?).map_while(|_| open.pop()) {
                    out.extend(["</", tag, ">"]);
                }
            }
        }
        out.extend(["</", string(&section[1]), ">"]);
    }
    Some(out)
}

fn card(kind: &str, card: &Value, notes: &mut Vec<String>) -> String {
    let field = |name: &str| string(&card[name]);
    let image = |one: &Value| {
        format!(
            "<p><img src=\"{}\" alt=\"{}\"></p>",
            escape(string(&one["src"])),
            escape(string(&one["alt"]))
        )
    };
    let visibility = &card["visibility"];
    let is_public = visibility.is_null()
        || visibility["web"]["nonMember"] == true
        || visibility["showOnWeb"] == true;
    let content = match Some(kind).filter(|_| is_public) {
        Some("paywall") => return PAYWALL.to_owned(),
        Some("hr" | "horizontalrule") => "<hr>".to_owned(),
        Some("html") => field("html").to_owned(),
        Some("markdown" | "card-markdown") => note_html(&without_comments(field("markdown"))),
        Some("code" | "codeblock") => element("pre", &element("code", &escape(field("code")))),
        Some("image") => image(card),
        Some("gallery") => array(&card["images"]).iter().map(image).collect(),
        Some("callout") => element("blockquote", field("calloutText")),
        Some("toggle") => element("h4", field("heading")) + field("content"),
        Some("button") => link(&card["buttonUrl"], &escape(field("buttonText"))),
        Some("bookmark" | "embed") => link(
            &card["url"],
            &escape(
                optional(&card["metadata"]["title"]).unwrap_or_else(|| field("url").to_owned()),
            ),
        ),
        _ => {
            notes.push(format!("its card `{kind:.60}` was left out"));
            return String::new();
        }
    };
    element("div", &content) + &element("p", field("caption"))
}
