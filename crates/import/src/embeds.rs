//! Substack's mentions, formulas, galleries and embedded posts. Its exports and feeds have them as
//! empty elements, with the content as JSON in `data-attrs`.

use ourspace_protocol::foreign::{array, optional, string};
use ourspace_text::{
    formulas,
    html::{self, Token},
};
use quick_xml::escape::escape;
use serde_json::Value;

/// Fills such elements with ordinary HTML.
pub(super) fn expand(source: &str) -> String {
    let mut out = String::with_capacity(source.len());
    let mut tokens = html::tokens(source).peekable();
    while let Some((token, source)) = tokens.next() {
        out.push_str(source);
        if let Token::Start(tag) = token
            && let Some(data) = tag
                .get("data-attrs")
                .and_then(|json| serde_json::from_str(json).ok())
        {
            tokens.next_if(|(_, source)| source.trim().is_empty());
            if matches!(tokens.peek(), Some((Token::End(name), _)) if *name == tag.name) {
                out.push_str(&content(&data, tag.name == "span"));
            }
        }
    }
    out
}

/// The HTML for an embed's fields.
fn content(data: &Value, is_inline: bool) -> String {
    let data = data.get("gallery").unwrap_or(data);
    if let Some(tex) =
        optional(&data["persistentExpression"]).or_else(|| optional(&data["expression"]))
    {
        return formulas::element(&escape(tex), !is_inline);
    }
    let field = |name: &str| optional(&data[name]).map(|text| escape(text).into_owned());
    let url = ["url", "canonical_url", "base_url", "href"]
        .into_iter()
        .find_map(field)
        .or_else(|| {
            Some(format!(
                "https://www.youtube.com/watch?v={}",
                field("videoId").filter(|id| id.len() == 11)?
            ))
        });
    let name = ["title", "name"].into_iter().find_map(field);
    let label = match url {
        Some(url) => Some(format!(
            "<a href=\"{url}\">{}</a>",
            name.as_ref().unwrap_or(&url)
        )),
        None => name,
    };
    if is_inline {
        return label.unwrap_or_default();
    }
    let images = array(&data["images"])
        .iter()
        .chain(array(&data["photos"]))
        .filter_map(|image| {
            let url = optional(&image["src"]).or_else(|| optional(&image["img_url"]))?;
            Some(format!(
                "<img src=\"{}\" alt=\"{}\">",
                escape(url),
                escape(string(&image["alt"]))
            ))
        });
    let texts = ["full_text", "text", "body", "caption", "description"]
        .into_iter()
        .filter_map(field);
    images
        .chain(texts)
        .chain(label)
        .map(|part| format!("<p>{part}</p>"))
        .collect()
}
