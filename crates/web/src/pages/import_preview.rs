//! The preview of an import: every post by its action, a page at a time, each with a checkbox.

use std::collections::BTreeMap;

use askama::Template;

use ourspace_node::publishing::import::{Action, Choices, Entry};
use serde::Deserialize;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, html},
};
use crate::import_export::Preview;

const PER_PAGE: usize = 100;

type Filter = fn(&Entry) -> bool;

/// Each tab's title and posts.
const TABS: [(&str, Filter); 4] = [
    ("import-public", Entry::is_published),
    ("import-held", |post| post.action == Action::HoldBack),
    ("import-skipped", |post| post.action == Action::Skip),
    ("import-losses", |post| !post.notes.is_empty()),
];

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct Position {
    tab: Option<usize>,
    page: usize,
}

#[derive(Template)]
#[template(path = "import_preview.html")]
struct Page<'p> {
    shell: Shell,
    preview: &'p Preview,
    choices: &'p Choices,
    /// Each tab's title and number of posts.
    tabs: [(&'static str, usize); 4],
    tab: usize,
    page: usize,
    pages: usize,
    /// The posts of the page, with their indexes.
    rows: Vec<(usize, &'p Entry)>,
    published: usize,
    /// The warnings that are not about one post.
    warnings: &'p [String],
}

pub(super) fn page(
    request: &PageRequest,
    preview: &Preview,
    choices: &Choices,
    position: Position,
) -> PageResult {
    let posts = &preview.review.posts;
    let tabs = TABS.map(|(title, has)| (title, posts.iter().filter(|post| has(post)).count()));
    let tab = position
        .tab
        .filter(|tab| *tab < TABS.len())
        .or(tabs.iter().position(|(_, count)| *count > 0))
        .unwrap_or(0);
    let pages = tabs[tab].1.div_ceil(PER_PAGE).max(1);
    let page = position.page.min(pages - 1);
    let [.., (_, with_notes)] = tabs;
    let warnings = &preview.report.warnings;
    html(&Page {
        shell: request.shell(
            &request.view(&request.snapshot()?)?,
            "settings",
            request.words.t("moving-in"),
        )?,
        rows: posts
            .iter()
            .enumerate()
            .filter(|(_, post)| TABS[tab].1(post))
            .skip(page * PER_PAGE)
            .take(PER_PAGE)
            .collect(),
        published: posts.iter().filter(|post| choices.publishes(post)).count(),
        warnings: &warnings[..warnings.len().saturating_sub(with_notes)],
        preview,
        choices,
        tabs,
        tab,
        page,
        pages,
    })
}

/// Applies a submitted page. Returns the page to show next, unless the user is done.
pub(super) fn apply(
    preview: &Preview,
    choices: &mut Choices,
    fields: &BTreeMap<String, String>,
) -> Option<String> {
    let posts = &preview.review.posts;
    let field = |name: &str| fields.get(name).map(String::as_str);
    let is_on = |name: &str| field(name) == Some("true");
    for index in field("rows").unwrap_or_default().split_whitespace() {
        if let Some(post) = index.parse().ok().and_then(|at: usize| posts.get(at)) {
            choices.choose(post, is_on(&format!("post-{index}")));
        }
    }
    choices.confirmed = is_on("confirmed");
    choices.include_held_back = is_on("include_held_back");
    choices.no_download = is_on("no_download");
    choices.allow_missing = is_on("allow_missing");
    choices.site = field("site")
        .filter(|site| !site.is_empty())
        .map(str::to_owned);
    if let Some(tab) = field("all")
        .or(field("none"))
        .and_then(|tab| tab.parse::<usize>().ok())
    {
        let (_, has) = TABS.get(tab)?;
        // Private posts are chosen one at a time.
        for post in posts
            .iter()
            .filter(|post| has(post) && post.action != Action::Skip)
        {
            choices.choose(post, field("all").is_some());
        }
        return Some(format!("/moving?tab={tab}"));
    }
    let (tab, page) = field("show")?.split_once(' ')?;
    Some(format!(
        "/moving?tab={}&page={}",
        tab.parse::<usize>().ok()?,
        page.parse::<usize>().ok()?
    ))
}
