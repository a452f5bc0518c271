//! Suggestions of accounts to follow, and previews of them.

use ourspace_protocol::{account::Account, feed::model::Followee};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    Subject,
    target::{FollowTarget, Who},
};
use crate::{
    handle::{Node, snapshot::Snapshot},
    payments::names::LookupError,
    people::preview::{Depth, PreviewError, PreviewView},
    reading::{
        read::{self, ReadError},
        view::ItemView,
    },
};

/// An account is popular if this many of the user's follows follow it.
const POPULAR: u64 = 3;
/// The followers that a suggestion names.
const MAX_NAMED: usize = 3;
/// The followers of an account that are examined.
const MAX_EXAMINED: usize = 500;

/// The list that a suggestion is in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum SuggestionGroup {
    /// Friends of the user's follows, and followers of the user.
    Mutual,
    /// The accounts that the user's follows follow or talk about most.
    Popular,
}

/// An account to follow, with the reasons for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SuggestedAccount {
    /// The account.
    pub account: Account,
    /// Its name, or a follower's nickname for it; empty if neither is known.
    pub display_name: String,
    /// Its list.
    pub group: SuggestionGroup,
    /// The number of the user's follows that follow it publicly.
    pub followers: u64,
    /// The first few of these.
    pub followed_by: Vec<NamedAccount>,
    /// Whether it follows the user.
    pub follows_you: bool,
    /// The number of people whose stored posts reply to it or repost it.
    pub talked_about_by: u64,
}

/// An account and its display name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NamedAccount {
    /// The account.
    pub account: Account,
    /// Its name; may be empty.
    pub display_name: String,
}

/// An account could not be previewed.
#[derive(Debug, thiserror::Error)]
pub enum LookError {
    /// Web feeds are only read once they are followed.
    #[error(
        "only OurSpace accounts can be previewed; follow a website or a handle to read its feed"
    )]
    WebFeed,
    #[error(transparent)]
    Name(#[from] LookupError),
    #[error(transparent)]
    Preview(#[from] PreviewError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl Node {
    /// [Suggestions](Snapshot::suggested_accounts), after waiting briefly for the names of
    /// accounts whose feed is not stored.
    pub fn suggested_accounts(&self, limit: usize) -> Result<Vec<SuggestedAccount>, ReadError> {
        let mut all = self.snapshot()?.suggested_accounts(limit)?;
        let accounts: Vec<Account> = all
            .iter()
            .filter(|one| one.is_vouched())
            .map(|one| one.account)
            .collect();
        let mut names = self.daemon().display_names(&accounts);
        for one in &mut all {
            if let Some(name) = names.remove(&one.account).filter(|name| !name.is_empty()) {
                one.display_name = name;
            }
        }
        Ok(all)
    }

    /// The account of a target, without following it. The peers of an invite link are dialed.
    pub fn locate(&self, target: &FollowTarget) -> Result<Account, LookError> {
        let (account, peers) = match target {
            FollowTarget::Account(account) => (*account, &[][..]),
            FollowTarget::Invite(link) => (link.account, link.peers()),
            FollowTarget::Name(name, peers) => (
                self.names().account_of(&Who::Name(name.clone()))?,
                &peers[..],
            ),
            FollowTarget::Handle(name) => {
                (self.names().account_of(&Who::Name(name.clone()))?, &[][..])
            }
            FollowTarget::WebFeed(url) => {
                (self.account_at(url).ok_or(LookError::WebFeed)?, &[][..])
            }
        };
        if !peers.is_empty() {
            self.dial_link(peers);
        }
        Ok(account)
    }

    /// Fetches an account's profile and newest posts, without following it. Mutes and block lists
    /// apply to the posts.
    pub fn preview(&self, account: Account) -> Result<PreviewView, LookError> {
        let preview = self.daemon().preview(account, Depth::Posts)?;
        let snapshot = self.snapshot()?.without_block_list_entries();
        let mut items = Vec::new();
        for item in &preview.posts {
            if !snapshot.hides(account, item)? {
                items.push(ItemView::new(account, item));
            }
        }
        Ok(PreviewView {
            account,
            display_name: preview.profile.display_name.value.clone(),
            bio: preview.profile.bio.value.clone(),
            items,
        })
    }
}

impl SuggestedAccount {
    /// Whether it comes from the user's follows. Only then is its profile fetched for a list, so a
    /// stranger cannot make the node contact them just by following the user.
    #[must_use]
    pub fn is_vouched(&self) -> bool {
        self.followers + self.talked_about_by > 0
    }
}

impl Snapshot<'_> {
    /// Accounts to follow, from the public follows and posts in stored feeds: at most `limit` in
    /// each group, the strongest first.
    pub fn suggested_accounts(&self, limit: usize) -> Result<Vec<SuggestedAccount>, ReadError> {
        let followed = self.suggestions(limit.saturating_mul(3))?;
        let talked = self.talked_about(limit)?;
        let followers = self.followers(self.own, MAX_EXAMINED)?;
        let candidates = followed.iter().map(|one| (one.account, one.friends));
        let others = followers
            .iter()
            .chain(talked.iter().map(|(account, _)| account));
        let mut all: Vec<SuggestedAccount> = Vec::new();
        for (account, count) in candidates.chain(others.map(|account| (*account, 0))) {
            let size = |group| all.iter().filter(|one| one.group == group).count();
            let follows_you = followers.contains(&account);
            let is_popular = count >= POPULAR && size(SuggestionGroup::Popular) < limit
                || count == 0 && !follows_you;
            let group = if is_popular {
                SuggestionGroup::Popular
            } else {
                SuggestionGroup::Mutual
            };
            if size(group) >= limit
                || all.iter().any(|one| one.account == account)
                || !self.may_suggest(account)?
            {
                continue;
            }
            let followed_by = self.followed_followers(account)?;
            all.push(SuggestedAccount {
                account,
                display_name: self.suggested_name(account, &followed_by)?,
                group,
                followers: count,
                followed_by,
                follows_you,
                talked_about_by: talked
                    .iter()
                    .find(|(one, _)| *one == account)
                    .map_or(0, |(_, people)| *people),
            });
        }
        all.sort_by_key(|one| one.group);
        Ok(all)
    }

    /// Whether an account is neither the user, followed, blocked, muted nor on a block list.
    pub(super) fn may_suggest(&self, account: Account) -> Result<bool, ReadError> {
        let is_hidden = self.is_muted(account) || self.listing(Subject::Account(account)).is_some();
        Ok(account != self.own
            && !is_hidden
            && crate::foreign::Network::of(account).is_none()
            && (self.follow(account)?.is_none() || self.is_internal_follow(account)?)
            && !self.is_blocked(account)?)
    }

    fn followed_followers(&self, account: Account) -> Result<Vec<NamedAccount>, ReadError> {
        let mut named = Vec::new();
        for account in self.followers(account, MAX_EXAMINED)? {
            if named.len() < MAX_NAMED && self.follow(account)?.is_some() {
                named.push(NamedAccount {
                    account,
                    display_name: read::name(&self.reader, account)?,
                });
            }
        }
        Ok(named)
    }

    fn suggested_name(
        &self,
        account: Account,
        followed_by: &[NamedAccount],
    ) -> Result<String, ReadError> {
        let name = read::name(&self.reader, account)?;
        let Some(follower) = followed_by.first().filter(|_| name.is_empty()) else {
            return Ok(name);
        };
        let row = self
            .public_follows(follower.account)?
            .remove(&Followee::Account(account));
        Ok(row.and_then(|row| row.value.title).unwrap_or_default())
    }
}
