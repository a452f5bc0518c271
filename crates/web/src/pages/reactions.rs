//! Who liked, reposted and quoted a post.

use askama::Template;
use axum::extract::Path;
use ourspace_node::api::Reactor;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, html, item},
};
use crate::view::{Person, Post};

#[derive(Template)]
#[template(path = "reactions.html")]
struct Page {
    shell: Shell,
    post: String,
    /// The message key of each heading, and its people.
    groups: [(&'static str, Vec<Person>); 2],
    quotes: Vec<Post>,
}

pub(super) fn page(
    request: &PageRequest,
    Path((account, id)): Path<(String, String)>,
) -> PageResult {
    let post = format!("{account}/{id}");
    let snapshot = request.snapshot()?;
    let all = snapshot.reactors(item(&post)?)?;
    let view = request.view(&snapshot)?;
    let mut quotes = Vec::new();
    for quote in &all.quotes {
        if let Some(item) = snapshot.reply(quote.account, quote.id)? {
            quotes.push(view.post(quote.account, &item)?);
        }
    }
    let people = |some: &[Reactor]| view.people(some.iter().map(|one| one.account));
    html(&Page {
        shell: request.shell(&view, "", request.words.t("reactions"))?,
        post,
        groups: [
            ("reactions-likes", people(&all.likes)?),
            ("reactions-reposts", people(&all.reposts)?),
        ],
        quotes,
    })
}
