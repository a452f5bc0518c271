//! The manual, which is built into the program.

use askama::Template;
use axum::{
    extract::Path,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use ourspace_node::reading::manual;

use super::{
    error::PageError,
    request::{PageRequest, Shell, html},
};
use crate::{
    ON_DESKTOP,
    texts::{Text, text},
};

/// The name and the Markdown of each page of a part, in reading order.
type Pages = &'static [(&'static str, Text)];

macro_rules! pages {
    ($folder:literal: $($name:literal),*) => {
        &[$(($name, text!("docs/", $folder, "/", $name, ".md"))),*]
    };
}

macro_rules! images {
    ($($name:literal),*) => {
        &[$(($name, include_bytes!(concat!("../../../../docs/guide/images/", $name)))),*]
    };
}

static GUIDE: Pages = pages!["guide":
    "start",
    "post",
    "friends",
    "messages",
    "communities",
    "phone",
    "keep-your-account",
    "who-sees-what",
    "problems"
];

static HOW_TO: Pages = pages!["how-to":
    "install",
    "upgrade",
    "start-a-club",
    "blog",
    "import",
    "other-networks",
    "apps",
    "payments",
    "devices",
    "tor",
    "gittorrent",
    "command-line",
    "networking",
    "troubleshooting"
];

static REFERENCE: Pages = pages!["reference": "limits", "security", "api"];

/// The guide's screenshots, by file name. The browser app leaves them out of its download.
static IMAGES: &[(&str, &[u8])] = images![
    "begin.jpg",
    "people.jpg",
    "phone.jpg",
    "post.jpg",
    "thread.jpg",
    "timeline.jpg"
];

#[derive(Template)]
#[template(path = "help.html")]
struct Page {
    shell: Shell,
    /// `None` for the table of contents.
    text: Option<String>,
}

/// The heading and the pages of each part. A page's name is unique across them, because the route
/// does not name the part.
fn parts() -> [(&'static str, Pages); 3] {
    [
        ("Guide", GUIDE),
        ("How-to", HOW_TO),
        ("Reference", REFERENCE),
    ]
}

fn source(name: &str) -> Option<&'static str> {
    let mut pages = parts().into_iter().flat_map(|part| part.1);
    pages.find(|page| page.0 == name).map(|page| page.1())
}

fn screenshot(name: &str) -> Option<&'static [u8]> {
    if !ON_DESKTOP {
        return None;
    }
    let image = IMAGES.iter().find(|image| image.0 == name);
    image.map(|image| image.1)
}

/// Whether `name` is a page's name or a screenshot's file name.
fn is_built_in(name: &str) -> bool {
    source(name).is_some() || screenshot(name).is_some()
}

fn title(markdown: &str) -> &str {
    markdown
        .lines()
        .next()
        .unwrap_or_default()
        .trim_start_matches("# ")
}

pub(super) async fn page(request: PageRequest, name: Option<Path<String>>) -> Response {
    let name = name.map(|Path(name)| name);
    request
        .answer(move |request| {
            let markdown = name
                .map(|name| source(&name).ok_or_else(PageError::absent))
                .transpose()?;
            let text = markdown.map(|text| manual::render(text, &is_built_in));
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

pub(super) async fn image(Path(name): Path<String>) -> Response {
    match screenshot(&name) {
        Some(bytes) => ([(CONTENT_TYPE, "image/jpeg")], bytes).into_response(),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_unique_across_parts() {
        let pages = parts().into_iter().flat_map(|part| part.1);
        let mut names = BTreeSet::new();
        for (name, _) in pages {
            assert!(names.insert(*name), "{name}");
        }
    }
}
