//! The manual, which is built into the program.

use askama::Template;
use axum::{extract::Path, response::Response};
use ourspace_node::reading::manual;

use super::{
    error::PageError,
    request::{PageRequest, Shell, html},
};

macro_rules! pages {
    ($($name:literal),*) => {
        &[$(($name, include_str!(concat!("../../../../docs/", $name, ".md")))),*]
    };
}

/// The name and the Markdown of each page, in reading order.
static PAGES: &[(&str, &str)] = pages![
    "getting-started",
    "posting",
    "blog",
    "following",
    "finding-people",
    "friends",
    "messages",
    "group-chats",
    "feeds",
    "other-networks",
    "payments",
    "names",
    "browser-app",
    "phone",
    "devices",
    "backup-and-recovery",
    "mirror",
    "hosting-and-import",
    "apps",
    "networking",
    "tor",
    "gittorrent",
    "privacy",
    "limits",
    "troubleshooting"
];

#[derive(Template)]
#[template(path = "help.html")]
struct Page {
    shell: Shell,
    /// `None` for the table of contents.
    text: Option<String>,
}

fn source(name: &str) -> Option<&'static str> {
    PAGES.iter().find(|page| page.0 == name).map(|page| page.1)
}

fn title(markdown: &str) -> &str {
    markdown
        .lines()
        .next()
        .unwrap_or_default()
        .trim_start_matches("# ")
}

pub(super) async fn page(request: PageRequest, name: Option<Path<String>>) -> Response {
    request
        .answer(move |request| {
            let markdown = name
                .map(|name| source(&name).ok_or_else(PageError::absent))
                .transpose()?;
            let text = markdown.map(|text| manual::render(text, &|name| source(name).is_some()));
            let title =
                markdown.map_or_else(|| request.words.t("help"), |text| title(text).to_owned());
            html(&Page {
                shell: request.shell(&request.view(&request.snapshot()?)?, "", title)?,
                // A table may scroll sideways, which must work by keyboard.
                text: text
                    .transpose()
                    .map_err(PageError::failed)?
                    .map(|text| text.replace("<table>", "<table tabindex=\"0\">")),
            })
        })
        .await
}
