//! Routes for votes, pins, reactions, hashtags and hidden reposts.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    read, route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    taking(
        super::gated(route(
            "POST",
            "/items/{account}/{id}/vote",
            "Vote in a poll. Everyone who can read the poll can see the vote.",
            Some("item"),
            vote,
        )),
        "vote",
    ),
    route(
        "GET",
        "/items/{account}/{id}/reactions",
        "List who liked, reposted and quoted a post.",
        Some("reactions"),
        reactions,
    ),
    route(
        "PUT",
        "/items/{account}/{id}/pin",
        "Pin one of your public posts to your profile.",
        None,
        pin::<true>,
    ),
    route(
        "DELETE",
        "/items/{account}/{id}/pin",
        "Unpin a post.",
        None,
        pin::<false>,
    ),
    route(
        "GET",
        "/accounts/{account}/pinned",
        "List an account's pinned posts.",
        Some("page"),
        pinned,
    ),
    route(
        "GET",
        "/timeline-options",
        "List the followed hashtags, and the accounts whose reposts are hidden.",
        Some("timeline-options"),
        options,
    ),
    route(
        "PUT",
        "/hashtags/{hashtag}",
        "Follow a hashtag. `/search` finds its posts.",
        None,
        hashtag::<true>,
    ),
    route(
        "DELETE",
        "/hashtags/{hashtag}",
        "Unfollow a hashtag.",
        None,
        hashtag::<false>,
    ),
    route(
        "PUT",
        "/hidden-reposts/{account}",
        "Hide an account's reposts from the timeline.",
        None,
        hide_reposts::<true>,
    ),
    route(
        "DELETE",
        "/hidden-reposts/{account}",
        "Show an account's reposts again.",
        None,
        hide_reposts::<false>,
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Vote {
    /// The option, from 1.
    choice: usize,
}

fn vote(call: &ApiCall) -> Result<Answer, Problem> {
    let post = call.view(call.account()?, call.id()?)?.post;
    let sent = call
        .app
        .node
        .vote((post.account, post.id), call.object::<Vote>()?.choice)
        .map_err(Problem::refused)?;
    Answer::sent(sent, |()| Ok(read::item(call)?.made()))
}

fn reactions(call: &ApiCall) -> Result<Answer, Problem> {
    let post = call.view(call.account()?, call.id()?)?.post;
    Answer::of(&call.snapshot()?.reactors((post.account, post.id))?)
}

fn pin<const ON: bool>(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.pin(call.own_id()?, ON)?;
    Ok(Answer::done())
}

fn pinned(call: &ApiCall) -> Result<Answer, Problem> {
    let account = call.account()?;
    let snapshot = call.snapshot()?;
    let items: Result<Vec<_>, _> = snapshot
        .pinned(account)?
        .iter()
        .map(|item| snapshot.details(account, item))
        .collect();
    read::page(&items?, None)
}

fn options(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&call.snapshot()?.timeline_options()?)
}

fn hashtag<const ON: bool>(call: &ApiCall) -> Result<Answer, Problem> {
    call.app
        .node
        .follow_hashtag(call.path.get("hashtag").ok_or_else(Problem::absent)?, ON)?;
    Ok(Answer::done())
}

fn hide_reposts<const ON: bool>(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.hide_reposts(call.account()?, ON)?;
    Ok(Answer::done())
}
