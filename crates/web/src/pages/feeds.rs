//! The list of custom feeds, and their editor.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::Query,
    routing::{get, post},
};
use ourspace_node::people::feeds::{FeedChange, FeedError, Rule};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html, item},
    timeline::Tab,
};
use crate::{state::AppState, view::FeedCard};

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/feeds", get(Blocking(list)).post(Blocking(change)))
        .route("/feeds/edit", get(Blocking(editor)).post(Blocking(save)))
        .route("/feeds/add", post(Blocking(add)))
}

impl From<FeedError> for PageError {
    fn from(error: FeedError) -> Self {
        match error {
            FeedError::Unknown => Self::absent(),
            FeedError::Publish(error) => error.into(),
            error => Self::known("feed-invalid").because(&error),
        }
    }
}

#[derive(Template)]
#[template(path = "feeds.html")]
struct List {
    shell: Shell,
    tabs: Vec<Tab>,
    cards: Vec<FeedCard>,
}

#[derive(Template)]
#[template(path = "feed_editor.html")]
struct Editor {
    shell: Shell,
    /// Empty for a new feed.
    name: String,
    rule: Rule,
    /// Each source with its label, and whether it is chosen.
    sources: Vec<(String, String, bool)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Fields {
    feed: String,
    action: String,
    text: String,
    post: String,
}

fn list(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&List {
        shell: request.shell(&view, "timeline", request.words.t("feeds"))?,
        tabs: Tab::all(request.words, &snapshot, "/feeds")?,
        cards: snapshot
            .feeds()?
            .into_iter()
            .map(|feed| view.feed_card(feed))
            .collect::<Result<_, _>>()?,
    })
}

fn change(request: &PageRequest, Form(form): Form<Fields>) -> PageResult {
    match form.action.as_str() {
        "share" => {
            let posted = request
                .node()
                .custom_feeds()
                .share(&form.feed, &form.text)?;
            return Ok(go(&format!("/at/{}/{}", posted.account, posted.id)));
        }
        "delete" => request.node().custom_feeds().delete(&form.feed)?,
        action => {
            let change = FeedChange {
                pinned: Some(action == "pin"),
                ..FeedChange::default()
            };
            request.node().custom_feeds().put(&form.feed, change)?;
        }
    }
    Ok(go("/feeds"))
}

fn editor(request: &PageRequest, Query(Fields { feed: name, .. }): Query<Fields>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut sources = Vec::new();
    let rule = if name.is_empty() {
        Rule::default()
    } else {
        snapshot.feed(&name)?.rule.unwrap_or_default()
    };
    let lists = snapshot
        .lists()?
        .into_keys()
        .map(|list| format!("list:{list}"));
    for source in ["friends".to_owned()]
        .into_iter()
        .chain(lists)
        .chain(rule.sources.clone())
    {
        let choice = (
            source.clone(),
            view.feed_source(&source)?,
            rule.sources.contains(&source),
        );
        sources.extend(Some(choice).filter(|choice| !sources.contains(choice)));
    }
    let title = if name.is_empty() {
        request.words.t("feeds-new")
    } else {
        FeedCard::title_of(request.words, &name)
    };
    html(&Editor {
        shell: request.shell(&view, "timeline", title)?,
        name,
        rule,
        sources,
    })
}

fn save(request: &PageRequest, Form(fields): Form<Vec<(String, String)>>) -> PageResult {
    let mut name = String::new();
    let mut rule = Rule::default();
    let mut change = FeedChange::default();
    for (key, value) in fields
        .into_iter()
        .filter(|(_, value)| !value.trim().is_empty())
    {
        let terms = |space| {
            value
                .split([',', '،', '，', '、', space])
                .filter(|term| !term.is_empty())
                .map(str::to_owned)
                .collect()
        };
        match key.as_str() {
            "name" if request.snapshot()?.feed(&value).is_ok() => {
                return Err(PageError::known("feeds-name-taken"));
            }
            "name" => (name, change.pinned) = (value, Some(true)),
            "feed" => name = value,
            "source" => rule.sources.push(value),
            "whom" => rule.sources.push(
                request
                    .node()
                    .friends()
                    .target(&value.parse()?)?
                    .to_string(),
            ),
            "words" => rule.words = terms(','),
            "without" => rule.without = terms(','),
            "tags" => rule.tags = terms(' '),
            "languages" => rule.languages = terms(' '),
            "media" => {
                rule.media = serde_json::from_value(value.into()).map_err(PageError::refused)?
            }
            "order" => {
                rule.order = serde_json::from_value(value.into()).map_err(PageError::refused)?
            }
            "per_author" => rule.per_author = value.parse().map_err(PageError::refused)?,
            "replies" => rule.replies = true,
            _ => {}
        }
    }
    change.rule = Some(rule);
    Ok(go(&format!(
        "/{}",
        FeedCard::query(&request.node().custom_feeds().put(&name, change)?.name)
    )))
}

fn add(request: &PageRequest, Form(form): Form<Fields>) -> PageResult {
    Ok(go(&format!(
        "/{}",
        FeedCard::query(
            &request
                .node()
                .custom_feeds()
                .add_shared(item(&form.post)?)?
                .name
        )
    )))
}
