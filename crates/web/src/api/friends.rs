//! Routes for friends and audiences. All of them need a token with the friends scope.

use ourspace_node::api::Invitations;
use ourspace_node::people::friends::GroupEdit;
use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/friends",
        "List your friends and friend requests. This and the following routes need a token with access to friends.",
        Some("friend-list"),
        list,
    ),
    taking(
        route(
            "POST",
            "/friends",
            "Send a friend request, or accept one. The account is followed quietly unless you follow it already.",
            Some("friend"),
            add,
        ),
        "friend_request",
    ),
    route(
        "DELETE",
        "/friends/{account}",
        "Remove a friend, cancel your request, or decline theirs.",
        None,
        remove,
    ),
    taking(
        route(
            "POST",
            "/friends-confirmation",
            "Confirm friends and group members after a restore or a revocation.",
            None,
            confirm,
        ),
        "friend_confirmation",
    ),
    route(
        "GET",
        "/friends-stats",
        "Count the encrypted data and the friend requests that were dropped.",
        Some("friend-stats"),
        stats,
    ),
    route(
        "GET",
        "/audiences",
        "List the audiences that you can post to: all friends, then your groups.",
        Some("audience"),
        audiences,
    ),
    taking(
        route(
            "PUT",
            "/audiences/{group}",
            "Create a group of friends, or add and remove members.",
            Some("audience"),
            edit_group,
        ),
        "group_change",
    ),
    route(
        "DELETE",
        "/audiences/{group}",
        "Delete a group. Its members keep its posts.",
        None,
        delete_group,
    ),
];

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Request {
    /// An address, a name or an invite link.
    whom: String,
    /// Let them read your earlier posts for friends.
    #[serde(default)]
    history: bool,
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Confirmation {
    /// All of them if omitted.
    accounts: Option<Vec<Account>>,
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct GroupChange {
    /// Friends to add.
    add: Vec<Account>,
    /// Members to remove.
    remove: Vec<Account>,
    /// Let the added friends read the group's earlier posts.
    history: bool,
}

impl ApiCall {
    pub(super) fn needs_friends(&self) -> Result<(), Problem> {
        let why = "this API token has no access to friends and friends-only posts; create one that has in Settings";
        self.access
            .friends
            .then_some(())
            .ok_or_else(|| Problem::forbidden(why))
    }

    fn group(&self) -> &str {
        self.path.get("group").map_or("", String::as_str)
    }
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    Answer::of(&call.snapshot()?.friends()?)
}

fn add(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let node = &call.app.node;
    let Request { whom, history } = call.object()?;
    let whom = match Invitations::is_short(&whom) {
        true => block_on(node.invitations().preview(&whom))?,
        false => whom,
    };
    node.invitations().accept_friendship(&whom)?;
    let account = node.friends().target(&whom.parse()?)?;
    node.friends().add(&[account], history)?;
    Ok(Answer::of(
        &call
            .snapshot()?
            .friend(account)?
            .ok_or_else(Problem::absent)?,
    )?
    .made())
}

fn remove(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let account = call.account()?;
    call.snapshot()?
        .friend_state(account)?
        .ok_or_else(Problem::absent)?;
    call.app.node.friends().remove(&[account])?;
    Ok(Answer::done())
}

fn confirm(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let Confirmation { accounts } = call.sent()?;
    call.app.node.friends().confirm(accounts.as_deref())?;
    Ok(Answer::done())
}

fn stats(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    Answer::of(&call.snapshot()?.friend_stats()?)
}

fn audiences(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    Answer::of(&call.snapshot()?.audiences()?)
}

fn edit_group(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let GroupChange {
        add,
        remove,
        history,
    } = call.sent()?;
    let edit = GroupEdit {
        add,
        remove,
        history,
        create: true,
    };
    call.app.node.friends().edit_group(call.group(), &edit)?;
    audiences(call)
}

fn delete_group(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    call.app.node.friends().delete_group(call.group())?;
    Ok(Answer::done())
}
