//! A community's web page and RSS feed on a mirror, under `/c/ID/`.

use askama::Template;
use ourspace_node::{
    Home,
    api::{Content, FindError, Found, Resource},
    communities::page::{self, CommunityPage, PagePost},
};
use ourspace_protocol::{
    feed::{markdown, model::Target},
    time::{Millis, rfc822, rfc3339},
    tox::Peer,
};

use crate::i18n::Locale;

/// What the path of such a page begins with.
pub(crate) const PREFIX: &str = "c/";

#[derive(Template)]
#[template(path = "mirror_community.html")]
struct Page {
    words: Locale,
    /// The URL of the page.
    base: String,
    page: CommunityPage,
}

#[derive(Template)]
#[template(path = "mirror_community.xml")]
struct Channel {
    base: String,
    page: CommunityPage,
}

#[derive(Template)]
#[template(path = "mirror_community_post.html")]
struct Body<'p> {
    base: &'p str,
    post: &'p PagePost,
    /// Sanitized HTML.
    text: String,
}

fn body(base: &str, post: &PagePost) -> String {
    let text = markdown::content_html(&post.item);
    let text = text.replace("<img src=\"media/", &format!("<img src=\"{base}media/"));
    Body { base, post, text }.render().unwrap_or_default()
}

fn author(post: &PagePost) -> String {
    format!("{} {}", post.name, post.author.short())
}

fn uri(post: &PagePost) -> String {
    Target::Item(post.author, post.item.id).to_string()
}

/// The file at a path below [`PREFIX`], on the server at an origin.
pub(crate) fn find(
    home: &Home,
    origin: &str,
    path: &str,
    words: Locale,
    now: Millis,
) -> Result<Found, FindError> {
    let (id, name) = path.split_once('/').unwrap_or((path, ""));
    let Ok(id) = id.parse::<Peer>() else {
        return Ok(Found::Nothing);
    };
    if let Some(file) = page::file(home, id, name)? {
        return Ok(Found::File(Resource {
            path: name.to_owned(),
            cid: file.cid(),
            // A moderator may remove it.
            immutable: false,
            content: Content::Kept(file),
        }));
    }
    let is_known = ["", "feed.xml", "picture.webp"].contains(&name);
    let Some(page) = is_known
        .then(|| page::page(home, id, now))
        .transpose()?
        .flatten()
    else {
        return Ok(Found::Nothing);
    };
    let base = format!("{origin}/{PREFIX}{id}/");
    let rendered = |text: askama::Result<String>| text.unwrap_or_default().into();
    Ok(match name {
        "" => Found::in_memory("index.html", rendered(Page { words, base, page }.render())),
        "feed.xml" => Found::in_memory(name, rendered(Channel { base, page }.render())),
        _ if page.picture.is_empty() => Found::Nothing,
        _ => Found::in_memory(name, page.picture.into()),
    })
}
