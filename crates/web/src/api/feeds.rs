//! Routes for custom feeds and the timelines of lists.

use ourspace_node::people::feeds::FeedError;
use ourspace_protocol::feed::model::Target;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    asking,
    read::posts,
    route,
    social::PAGE,
    taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/feeds",
        "List your custom feeds.",
        Some("feeds"),
        |call| Answer::of(&call.snapshot()?.feeds()?),
    ),
    taking(
        route(
            "POST",
            "/feeds",
            "Add and pin the feed that a post shares.",
            Some("feed"),
            add,
        ),
        "shared_feed",
    ),
    asking(
        route(
            "GET",
            "/feeds/{title}",
            "Get a feed's posts, in its order. A page can be short and still have `next`.",
            Some("page"),
            timeline,
        ),
        PAGE,
    ),
    taking(
        route(
            "PUT",
            "/feeds/{title}",
            "Create or change a feed: from a rule, or from your own ranking of posts.",
            Some("feed"),
            |call| Answer::of(&call.app.node.custom_feeds().put(name(call), call.sent()?)?),
        ),
        "feed_change",
    ),
    route("DELETE", "/feeds/{title}", "Delete a feed.", None, |call| {
        Ok(call
            .app
            .node
            .custom_feeds()
            .delete(name(call))
            .map(|()| Answer::done())?)
    }),
    taking(
        route(
            "POST",
            "/feeds/{title}/share",
            "Publish a feed's name and rule in a post.",
            Some("item"),
            share,
        ),
        "feed_share",
    ),
    asking(
        route(
            "GET",
            "/lists/{title}/items",
            "Get the posts of a list's members, newest first.",
            Some("page"),
            list_timeline,
        ),
        PAGE,
    ),
];

impl From<FeedError> for Problem {
    fn from(error: FeedError) -> Self {
        match error {
            FeedError::Unknown => Self::absent(),
            FeedError::Read(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct SharedFeed {
    post: Target,
}

#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct FeedShare {
    /// Its text.
    text: String,
}

fn name(call: &ApiCall) -> &str {
    call.path.get("title").map_or("", String::as_str)
}

fn timeline(call: &ApiCall) -> Result<Answer, Problem> {
    let snapshot = call.snapshot()?;
    posts(
        &snapshot,
        &snapshot.feed_timeline(&snapshot.feed(name(call))?, call.before()?, call.limit()?)?,
    )
}

fn list_timeline(call: &ApiCall) -> Result<Answer, Problem> {
    let snapshot = call.snapshot()?;
    posts(
        &snapshot,
        &snapshot
            .list_timeline(name(call), call.before()?, call.limit()?)?
            .ok_or_else(Problem::absent)?,
    )
}

fn add(call: &ApiCall) -> Result<Answer, Problem> {
    let Target::Item(account, id) = call.object::<SharedFeed>()?.post else {
        return Err(Problem::absent());
    };
    call.view(account, id)?;
    Ok(Answer::of(&call.app.node.custom_feeds().add_shared((account, id))?)?.made())
}

fn share(call: &ApiCall) -> Result<Answer, Problem> {
    let posted = call
        .app
        .node
        .custom_feeds()
        .share(name(call), &call.sent::<FeedShare>()?.text)?;
    Ok(Answer::of(&call.view(posted.account, posted.id)?)?.made())
}
