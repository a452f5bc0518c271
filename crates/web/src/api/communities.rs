//! Routes for communities. Membership is private, so all of them need the friends scope.

use axum::http::StatusCode;
use data_encoding::BASE64;
use ourspace_node::communities::{CommunityChange, CommunityError, Decision};
use ourspace_platform::task::block_on;
use ourspace_protocol::{account::Account, feed::model::ItemId, tox::Peer};
use schemars::JsonSchema;
use serde::Deserialize;
use tokio::runtime::Handle;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    asking,
    chats::Picture,
    read::page,
    route, taking,
};
use crate::responses::Reported;

/// A route that answers with the community.
const fn changing(
    method: &'static str,
    path: &'static str,
    summary: &'static str,
    handler: fn(&ApiCall) -> Result<Answer, Problem>,
) -> Route {
    super::gated(route(method, path, summary, Some("community"), handler))
}

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/communities",
        "List your communities.",
        Some("community-list"),
        |call| {
            call.needs_friends()?;
            Answer::of(&call.snapshot()?.communities()?)
        },
    ),
    taking(
        changing(
            "POST",
            "/communities",
            "Found a community. `name` is required. Post in it with the audience `community:ID`, and invite to it with `POST /invitations`.",
            create,
        ),
        "community_change",
    ),
    changing(
        "GET",
        "/communities/{community_id}",
        "Get a community.",
        |call| Answer::of(&call.snapshot()?.community(id(call)?)?),
    ),
    taking(
        changing(
            "PATCH",
            "/communities/{community_id}",
            "Change a community that you moderate.",
            |call| {
                let sent = call
                    .app
                    .node
                    .communities()
                    .change(id(call)?, call.object()?)?;
                Answer::sent(sent, |view| Answer::of(&view))
            },
        ),
        "community_change",
    ),
    super::gated(route(
        "DELETE",
        "/communities/{community_id}",
        "Leave a community. Your posts stay in it.",
        Some("community-list"),
        |call| {
            let sent = call.app.node.communities().leave(id(call)?)?;
            Answer::sent(sent, |()| Answer::of(&call.snapshot()?.communities()?))
        },
    )),
    taking(
        changing(
            "PATCH",
            "/communities/{community_id}/options",
            "Change your own choices for a community.",
            |call| {
                Answer::of(
                    &call
                        .app
                        .node
                        .communities()
                        .set_options(id(call)?, call.object()?)?,
                )
            },
        ),
        "community_options",
    ),
    route(
        "GET",
        "/communities/{community_id}/picture",
        "Get a community's picture.",
        Some("chat_picture"),
        |call| {
            let webp = BASE64.encode(&call.snapshot()?.community_picture(id(call)?)?);
            Answer::of(&Picture { webp })
        },
    ),
    taking(
        changing(
            "PUT",
            "/communities/{community_id}/picture",
            "Set or remove a community's picture.",
            set_picture,
        ),
        "community_picture",
    ),
    changing(
        "PUT",
        "/communities/{community_id}/join-button",
        "Put a new link on a community's web pages, unless they have one that works.",
        |call| set_join_button(call, true),
    ),
    changing(
        "DELETE",
        "/communities/{community_id}/join-button",
        "Revoke the link on a community's web pages.",
        |call| set_join_button(call, false),
    ),
    asking(
        route(
            "GET",
            "/communities/{community_id}/posts",
            "List a community's posts, newest first.",
            Some("page"),
            posts,
        ),
        &[
            ("limit", "1 to 100; 20 by default."),
            ("before", "The `next` value of the previous page."),
            (
                "q",
                "Words to search its posts and replies for. The result has one page.",
            ),
        ],
    ),
    route(
        "GET",
        "/communities/{community_id}/held",
        "For a moderator: list the posts that wait for approval.",
        Some("page"),
        |call| {
            let snapshot = call.snapshot()?;
            page(
                &snapshot.page_details(&snapshot.held_in_community(id(call)?)?)?,
                None,
            )
        },
    ),
    route(
        "GET",
        "/communities/{community_id}/members",
        "List the members who have posted or chosen to show.",
        Some("community-members"),
        |call| Answer::of(&call.snapshot()?.community_members(id(call)?)?),
    ),
    changing(
        "PUT",
        "/communities/{community_id}/moderators/{account}",
        "Appoint a moderator.",
        |call| on_account(call, Decision::Appoint),
    ),
    changing(
        "DELETE",
        "/communities/{community_id}/moderators/{account}",
        "Dismiss a moderator who is junior to you, or resign.",
        |call| on_account(call, Decision::Dismiss),
    ),
    changing(
        "PUT",
        "/communities/{community_id}/approvals/{account}",
        "Show a newcomer's held posts, and their later ones.",
        |call| on_account(call, Decision::Approve),
    ),
    asking(
        changing(
            "PUT",
            "/communities/{community_id}/bans/{account}",
            "Ban an account.",
            |call| {
                let erase = call.query.get("erase").is_some_and(|erase| erase == "true");
                on_account(call, |account| Decision::Ban { account, erase })
            },
        ),
        &[("erase", "`true` also deletes all that it has posted.")],
    ),
    changing(
        "DELETE",
        "/communities/{community_id}/bans/{account}",
        "End a ban.",
        |call| on_account(call, Decision::Unban),
    ),
    changing(
        "DELETE",
        "/communities/{community_id}/posts/{account}/{id}",
        "Delete a post or a reply for everyone.",
        |call| on_post(call, Decision::Remove),
    ),
    changing(
        "PUT",
        "/communities/{community_id}/pins/{account}/{id}",
        "Pin a post.",
        |call| on_post(call, Decision::Pin),
    ),
    changing(
        "DELETE",
        "/communities/{community_id}/pins/{account}/{id}",
        "Unpin a post.",
        |call| on_post(call, Decision::Unpin),
    ),
    taking(
        route(
            "POST",
            "/items/{account}/{id}/report",
            "Report a post to its community's moderators. Needs the friends and messages scopes.",
            Some("community-report"),
            report,
        ),
        "community_report",
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewPicture {
    /// An image in Base64; empty to remove the picture.
    picture: String,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Report {
    /// What is wrong with the post.
    reason: String,
}

impl From<CommunityError> for Problem {
    fn from(error: CommunityError) -> Self {
        match error {
            CommunityError::NotFound | CommunityError::NoPost => {
                Self::new(StatusCode::NOT_FOUND, error)
            }
            CommunityError::Publish(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

fn id(call: &ApiCall) -> Result<Peer, Problem> {
    call.needs_friends()?;
    let id = call.path.get("community_id").and_then(|id| id.parse().ok());
    id.ok_or_else(Problem::absent)
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let mut change: CommunityChange = call.object()?;
    let name = change.name.take().unwrap_or_default();
    Ok(Answer::of(&call.app.node.communities().create(&name, change)?)?.made())
}

fn set_picture(call: &ApiCall) -> Result<Answer, Problem> {
    let id = id(call)?;
    let NewPicture { picture } = call.object()?;
    let image = BASE64.decode(picture.as_bytes());
    let image = image.map_err(|_| Problem::refused("the picture is not Base64"))?;
    let image = Some(image).filter(|image| !image.is_empty());
    let sent = call.app.node.communities().set_picture(id, image)?;
    Answer::sent(sent, |view| Answer::of(&view))
}

fn set_join_button(call: &ApiCall, is_on: bool) -> Result<Answer, Problem> {
    let id = id(call)?;
    let node = &call.app.node;
    let link = Handle::current().block_on(node.invite()).link;
    block_on(node.invitations().set_join_button(id, &link, is_on))?;
    Answer::of(&call.snapshot()?.community(id)?)
}

fn posts(call: &ApiCall) -> Result<Answer, Problem> {
    let id = id(call)?;
    let before = call.before()?;
    let snapshot = call.snapshot()?;
    if let Some(words) = call.query.get("q") {
        let hits = snapshot.search_community(id, words, call.limit()?)?;
        return page(&snapshot.page_details(&hits)?, None);
    }
    let found = snapshot.community_timeline(id, before, call.limit()?)?;
    page(
        &snapshot.page_details(&found.hits)?,
        found.next.map(|next| next.to_string()),
    )
}

fn on_account(
    call: &ApiCall,
    decision: impl FnOnce(Account) -> Decision,
) -> Result<Answer, Problem> {
    let id = id(call)?;
    let sent = call
        .app
        .node
        .communities()
        .decide(id, decision(call.account()?))?;
    Answer::sent(sent, |view| Answer::of(&view))
}

fn on_post(call: &ApiCall, decision: fn((Account, ItemId)) -> Decision) -> Result<Answer, Problem> {
    let item = call.id()?;
    on_account(call, |account| decision((account, item)))
}

fn report(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    super::messages::needs_messages(call.access)?;
    let Report { reason } = call.object()?;
    let post = (call.account()?, call.id()?);
    let moderators = call.app.node.communities().report(post, &reason)?;
    Answer::of(&Reported { moderators })
}
