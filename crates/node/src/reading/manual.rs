//! Renders a page of the manual for the app.

use comrak::{Arena, Options, format_html, nodes::NodeValue, parse_document};

/// A page's HTML, without its screenshots. A link to a file that `is_page` does not accept becomes text.
pub fn render(markdown: &str, is_page: &dyn Fn(&str) -> bool) -> Result<String, std::fmt::Error> {
    let mut options = Options::default();
    options.extension.table = true;
    options.extension.header_id_prefix = Some(String::new());
    let arena = Arena::new();
    let root = parse_document(&arena, markdown, &options);
    for node in Vec::from_iter(root.descendants()) {
        match &mut node.data.borrow_mut().value {
            NodeValue::Image(_) => node.detach(),
            NodeValue::Link(link) if !link.url.starts_with('#') && !link.url.contains("://") => {
                if link
                    .url
                    .split_once(".md")
                    .is_some_and(|(name, _)| is_page(name))
                {
                    link.url = link.url.replacen(".md", "", 1);
                } else {
                    while let Some(child) = node.first_child() {
                        node.insert_before(child);
                    }
                    node.detach();
                }
            }
            _ => {}
        }
    }
    let mut html = String::new();
    format_html(root, &options, &mut html)?;
    Ok(html)
}
