//! Endpoints for follow suggestions, followers and moderation.

use std::collections::BTreeSet;

use ourspace_node::sync::mirror::Purge;
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ApiCall,
    answer::{Answer, Problem},
};
use crate::i18n::Locale;

/// Maximum accounts per list in a response.
const MAX_ACCOUNTS: usize = 10_000;

#[derive(Serialize, JsonSchema)]
pub(super) struct Suggestions {
    suggestions: Vec<Suggestion>,
}

#[derive(Serialize, JsonSchema)]
struct Suggestion {
    account: Account,
    /// Number of accounts you follow that follow this account; `friend` is one of them.
    friends: u64,
    friend: Account,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Followers {
    followers: Vec<Account>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Moderation {
    blocked: Vec<Account>,
    subscribed: BTreeSet<Account>,
    exempt: BTreeSet<Account>,
    hidden: Vec<Hidden>,
}

#[derive(Serialize, JsonSchema)]
struct Hidden {
    /// `ourspace:ACCOUNT`, or `ourspace:ACCOUNT/ID` for a single post.
    what: String,
    by: Account,
    reason: String,
}

pub(super) fn suggestions(call: &ApiCall) -> Result<Answer, Problem> {
    let snapshot = call.snapshot()?;
    let all = snapshot.suggestions(call.limit()?)?;
    let all = all.iter().map(|one| Suggestion {
        account: one.account,
        friends: one.friends,
        friend: one.friend,
    });
    Answer::of(&Suggestions {
        suggestions: all.collect(),
    })
}

pub(super) fn followers(call: &ApiCall) -> Result<Answer, Problem> {
    let snapshot = call.snapshot()?;
    Answer::of(&Followers {
        followers: snapshot.followers(call.account()?, MAX_ACCOUNTS)?,
    })
}

pub(super) fn moderated(call: &ApiCall) -> Result<Answer, Problem> {
    let snapshot = call.snapshot()?;
    let hidden = snapshot.listings().into_iter();
    let hidden = hidden.map(|(subject, why)| Hidden {
        what: subject.uri(),
        by: why.by,
        reason: why.reason,
    });
    Answer::of(&Moderation {
        blocked: snapshot.blocked(MAX_ACCOUNTS)?,
        subscribed: snapshot.subscriptions()?,
        exempt: snapshot.exemptions()?,
        hidden: hidden.collect(),
    })
}

/// A change to an account's moderation state. Omitted fields are unchanged.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Treatment {
    /// Block the account: delete all of its data and accept nothing more from it.
    blocked: Option<bool>,
    /// Subscribe to the account's block list. You must follow the account.
    subscribed: Option<bool>,
    /// Show the account even if it is on a block list you subscribe to.
    exempt: Option<bool>,
    /// The reason for adding the account to your public block list. Setting it publishes the reason
    /// and mutes the account; null or an empty string undoes both.
    #[serde(deserialize_with = "super::write::removing")]
    advice: Option<String>,
}

pub(super) fn treat(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    let account = call.account()?;
    let wanted: Treatment = call.sent()?;
    if account == node.account() {
        return Err(Problem::refused("you cannot moderate your own account"));
    }
    if wanted.subscribed == Some(true) && node.snapshot()?.follow(account)?.is_none() {
        return Err(Problem::refused(
            "follow this account first: its block list is part of its feed",
        ));
    }
    if wanted.blocked == Some(true) && node.snapshot()?.friend_state(account)?.is_some() {
        // Blocking ends a friendship.
        call.needs_friends()?;
    }
    // Do the step that can be rejected first, so that a rejection changes nothing.
    match wanted.advice {
        Some(reason) if reason.trim().is_empty() => {
            node.moderation().remove_from_block_list(account)?
        }
        Some(reason) => {
            let title = Locale::wanted(&call.headers).x("advised-title", &account.to_string());
            node.moderation()
                .add_to_block_list(account, title, reason)?;
        }
        None => {}
    }
    match wanted.blocked {
        Some(true) => node.moderation().block(Purge::Account(account))?,
        Some(false) => node.moderation().unblock(Purge::Account(account))?,
        None => {}
    }
    if let Some(begins) = wanted.subscribed {
        node.moderation().subscribe_to_block_list(account, begins)?;
    }
    if let Some(begins) = wanted.exempt {
        node.moderation().exempt_from_block_lists(account, begins)?;
    }
    Ok(Answer::done())
}
