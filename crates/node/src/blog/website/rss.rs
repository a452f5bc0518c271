//! The website's own RSS feed. Unlike the signed one, it has absolute URLs and links to these pages.

use std::cmp::Reverse;

use askama::Template;
use ourspace_protocol::{
    feed::model::{Attachment, Item},
    time::rfc822,
};

use super::{
    content::{PER_PAGE, RSS, Website, numbered},
    view::View,
};

const MAX_ENTRIES: usize = 30;

#[derive(Template)]
#[template(path = "rss.xml")]
struct Channel<'s> {
    v: View<'s>,
    /// Each post with the URL of its page.
    entries: Vec<(String, &'s Item)>,
}

#[derive(Template)]
#[template(
    source = r#"{% include "content.html" %}{% include "thread.html" %}"#,
    ext = "html"
)]
struct Content<'s> {
    v: &'s View<'s>,
    item: &'s Item,
}

impl Channel<'_> {
    fn content(&self, url: &str, item: &Item) -> askama::Result<String> {
        let page = quick_xml::escape::escape(url.split('#').next().unwrap_or(url));
        Ok(Content { v: &self.v, item }
            .render()?
            .replace("<a href=\"#", &format!("<a href=\"{page}#")))
    }

    fn date(item: &Item) -> String {
        rfc822(item.date)
    }

    fn enclosure(item: &Item) -> Option<&Attachment> {
        item.attachments
            .iter()
            .find(|one| !one.file.mime.starts_with("image/"))
    }
}

pub(super) fn render(site: &Website) -> Option<String> {
    let v = View {
        site,
        path: RSS,
        title: "",
        story: None,
        post: None,
    };
    let articles = site
        .articles
        .iter()
        .take(MAX_ENTRIES)
        .map(|story| (v.link(&story.path), &story.item));
    let notes = site
        .notes
        .iter()
        .take(MAX_ENTRIES)
        .enumerate()
        .map(|(at, item)| {
            if site.mirror.is_some() {
                return (v.permalink(item), item);
            }
            (
                format!(
                    "{}#{}",
                    v.link(&numbered(site.notes_path(), at / PER_PAGE)),
                    item.id
                ),
                item,
            )
        });
    let mut entries: Vec<_> = articles.chain(notes).collect();
    entries.sort_by_key(|(_, item)| Reverse(item.key()));
    entries.truncate(MAX_ENTRIES);
    Channel { v, entries }.render().ok()
}
