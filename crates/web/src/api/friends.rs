//! Routes for friends and audiences. All of them need a token with the friends scope.

use ourspace_node::friends::GroupEdit;
use ourspace_protocol::account::Account;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        ("GET", "/friends"),
        "List your friends and friend requests. This and the following routes need a token with access to friends.",
        Some("friend-list"),
        list,
    ),
    taking(
        route(
            ("POST", "/friends"),
            "Send a friend request, or accept one. The account is followed quietly unless you follow it already.",
            Some("friend"),
            add,
        ),
        "friend_request",
    ),
    route(
        ("DELETE", "/friends/{account}"),
        "Remove a friend, cancel your request, or decline theirs.",
        None,
        remove,
    ),
    taking(
        route(
            ("POST", "/friends-confirmation"),
            "Confirm friends and group members after a restore or a revocation.",
            None,
            confirm,
        ),
        "friend_confirmation",
    ),
    route(
        ("GET", "/friends-stats"),
        "Count the encrypted data and the friend requests that were dropped.",
        Some("friend-stats"),
        stats,
    ),
    route(
        ("GET", "/audiences"),
        "List the audiences that you can post to: all friends, then your groups.",
        Some("audience"),
        audiences,
    ),
    taking(
        route(
            ("PUT", "/audiences/{group}"),
            "Create a group of friends, or add and remove members.",
            Some("audience"),
            edit_group,
        ),
        "group_change",
    ),
    route(
        ("DELETE", "/audiences/{group}"),
        "Delete a group. Its members keep its posts.",
        None,
        delete_group,
    ),
];

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Request {
    whom: String,
    #[serde(default)]
    history: bool,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Confirmation {
    accounts: Option<Vec<Account>>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct GroupChange {
    add: Vec<Account>,
    remove: Vec<Account>,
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

fn list(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    Answer::of(&asked.snapshot()?.friends()?)
}

fn add(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    let (node, Request { whom, history }) = (&asked.app.node, asked.object()?);
    let account = node.friend_target(&whom.parse()?)?;
    node.add_friends(&[account], history)?;
    Ok(Answer::of(
        &asked
            .snapshot()?
            .friend(account)?
            .ok_or_else(Problem::absent)?,
    )?
    .made())
}

fn remove(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    let account = asked.account()?;
    asked
        .snapshot()?
        .friend_state(account)?
        .ok_or_else(Problem::absent)?;
    asked.app.node.remove_friends(&[account])?;
    Ok(Answer::done())
}

fn confirm(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    let Confirmation { accounts } = asked.sent()?;
    asked.app.node.confirm_friends(accounts.as_deref())?;
    Ok(Answer::done())
}

fn stats(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    Answer::of(&asked.snapshot()?.friend_stats()?)
}

fn audiences(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    Answer::of(&asked.snapshot()?.audiences()?)
}

fn edit_group(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    let GroupChange {
        add,
        remove,
        history,
    } = asked.sent()?;
    let edit = GroupEdit {
        add,
        remove,
        history,
        create: true,
    };
    asked.app.node.edit_group(asked.group(), &edit)?;
    audiences(asked)
}

fn delete_group(asked: &ApiCall) -> Result<Answer, Problem> {
    asked.needs_friends()?;
    asked.app.node.delete_group(asked.group())?;
    Ok(Answer::done())
}
