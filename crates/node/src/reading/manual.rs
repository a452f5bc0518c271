//! Renders a page of the manual for the app.

use comrak::{Arena, Options, format_html, nodes::NodeValue, parse_document};

/// A page's HTML, with relative links reduced to a page's name and a fragment.
///
/// `is_page` gets the name of each linked page without its folder and `.md`, and the file name of
/// each image. A link that it does not accept becomes text, and such an image is left out.
pub fn render(markdown: &str, is_page: &dyn Fn(&str) -> bool) -> Result<String, std::fmt::Error> {
    let mut options = Options::default();
    options.extension.table = true;
    options.extension.header_id_prefix = Some(String::new());
    let arena = Arena::new();
    let root = parse_document(&arena, markdown, &options);
    for node in Vec::from_iter(root.descendants()) {
        match &mut node.data.borrow_mut().value {
            NodeValue::Image(image) if !is_page(file_name(&image.url)) => node.detach(),
            NodeValue::Link(link) if !link.url.starts_with('#') && !link.url.contains("://") => {
                if let Some(url) = page_url(&link.url, is_page) {
                    link.url = url;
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

fn file_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}

/// Turns `../how-to/tor.md#x` into `tor#x`, if `is_page` accepts `tor`.
fn page_url(link: &str, is_page: &dyn Fn(&str) -> bool) -> Option<String> {
    let (path, fragment) = link.split_once(".md")?;
    let name = file_name(path);
    is_page(name).then(|| format!("{name}{fragment}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn html(markdown: &str) -> String {
        render(markdown, &|name| ["tor", "post.jpg"].contains(&name)).unwrap()
    }

    #[test]
    fn links_lose_their_folder_and_only_lead_to_pages() {
        assert_eq!(
            html("[a](../how-to/tor.md#x) [b](tor.md) [c](../../spec/README.md)"),
            "<p><a href=\"tor#x\">a</a> <a href=\"tor\">b</a> c</p>\n"
        );
    }

    #[test]
    fn only_accepted_images_are_shown() {
        let html = html("![a](images/post.jpg) ![b](images/other.jpg)");
        assert!(html.contains("src=\"images/post.jpg\""), "{html}");
        assert!(!html.contains("other.jpg"), "{html}");
    }
}
