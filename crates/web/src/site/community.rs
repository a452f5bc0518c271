//! A community's web page and RSS feed on a mirror, under `/c/ID/`.

use askama::Template;
use ourspace_node::{
    Home,
    api::{Content, FindError, Found, NameQuery, Resource},
    blog::website::DATE_SCRIPT,
    communities::page::{self, CommunityPage, PagePost},
    publishing::events,
};
use ourspace_protocol::{
    event::Event,
    feed::{
        markdown,
        model::{Item, Target},
    },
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
    /// Set on the page, which shows an event and a poll apart from the text. RSS keeps them in it.
    words: Option<Locale>,
}

impl Page {
    /// The pinned posts, and then the others. Each comes with whether it is pinned.
    fn posts(&self) -> Vec<(&PagePost, bool)> {
        let is_pinned = |post: &&PagePost| self.page.pinned.iter().any(|one| uri(one) == uri(post));
        let others = self.page.posts.iter().filter(|post| !is_pinned(post));
        let all = self.page.pinned.iter().chain(others);
        all.map(|post| (post, is_pinned(&post))).collect()
    }
}

/// A post, with its author's continuations.
fn body(base: &str, post: &PagePost, words: Option<Locale>) -> String {
    let parts = [post].into_iter().chain(&post.thread);
    parts.map(|one| part(base, one, words)).collect()
}

fn part(base: &str, post: &PagePost, words: Option<Locale>) -> String {
    let text = words.map_or(&*post.item.text, |_| events::own_text(&post.item));
    let text = markdown::content_html(&Item {
        text: text.to_owned(),
        ..post.item.clone()
    });
    let text = text.replace("<img src=\"media/", &format!("<img src=\"{base}media/"));
    Body {
        base,
        post,
        text,
        words,
    }
    .render()
    .unwrap_or_default()
}

/// An author's name, with their address if it is empty, could imitate another, or another author on the page has it.
fn author(page: &CommunityPage, post: &PagePost) -> String {
    let name = NameQuery::new(&post.name);
    let mut all = page.pinned.iter().chain(&page.posts);
    let is_shared = all.any(|other| other.author != post.author && name.is(&other.name));
    match post.name.is_empty() || is_shared || ourspace_node::api::may_imitate(&post.name) {
        true => format!("{} {}", post.name, post.author.short()),
        false => post.name.clone(),
    }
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
    if name == "dates.js" {
        return Ok(Found::in_memory(name, DATE_SCRIPT.into()));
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
