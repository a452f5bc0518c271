//! Sharing and following starter packs.

use ourspace_protocol::{account::Account, feed::model::ItemId};
use schemars::JsonSchema;
use serde::Serialize;

use super::follows::FollowsError;
use crate::{
    handle::{Node, daemon::Wake, snapshot::Snapshot},
    people::{
        preview::{Depth, PreviewError},
        starter_pack::{self, MAX_MEMBERS, Member, StarterPack, TAG},
    },
    publishing::publish::PublishError,
    reading::read::{self, ReadError},
    sync::follows,
};

/// A starter pack could not be shared or read.
#[derive(Debug, thiserror::Error)]
pub enum PackError {
    /// No list has the name.
    #[error("you have no list with that name")]
    UnknownList,
    /// The title is blank.
    #[error("a starter pack needs a name")]
    NoTitle,
    /// No member is left, or there are more than [`MAX_MEMBERS`].
    #[error(
        "a starter pack needs 1 to 100 accounts; a list's web feeds and quiet follows are left out"
    )]
    Size,
    /// The post does not exist, or is something else.
    #[error("that link does not lead to a starter pack; it may have been deleted")]
    NotAPack,
    #[error(transparent)]
    Preview(#[from] PreviewError),
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

/// The result of sharing a starter pack.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SharedPack {
    /// The pack.
    #[serde(flatten)]
    pub pack: StarterPack,
    /// The number of the list's web feeds and quiet follows, which were not published.
    pub left_out: usize,
}

impl Node {
    /// Publishes a starter pack of `accounts`, or of the user's list named `title`.
    ///
    /// # Errors
    /// [`PackError`]; nothing is published then.
    pub fn share_starter_pack(
        &self,
        title: &str,
        description: &str,
        accounts: Option<&[Account]>,
    ) -> Result<SharedPack, PackError> {
        if title.trim().is_empty() {
            return Err(PackError::NoTitle);
        }
        let snapshot = self.snapshot()?;
        let (accounts, left_out) = match accounts {
            Some(accounts) => (accounts.to_vec(), 0),
            None => snapshot
                .shareable_members(title.trim())?
                .ok_or(PackError::UnknownList)?,
        };
        if !(1..=MAX_MEMBERS).contains(&accounts.len()) {
            return Err(PackError::Size);
        }
        let member = |account| {
            Ok(Member {
                account,
                name: read::name(&snapshot.reader, account)?,
            })
        };
        let members = accounts
            .into_iter()
            .map(member)
            .collect::<Result<Vec<_>, ReadError>>()?;
        drop(snapshot);
        let draft = starter_pack::draft(title, description, &members);
        let posted = self.cross_post(draft, None, &[], &Default::default())?;
        let pack = self.starter_pack((posted.account, posted.id))?;
        Ok(SharedPack { pack, left_out })
    }

    /// A starter pack from a stored feed, or else from a preview of its author's.
    pub fn starter_pack(&self, (account, id): (Account, ItemId)) -> Result<StarterPack, PackError> {
        let stored = self.snapshot()?.public_only().item(account, id)?;
        let item = match stored {
            None if account != self.account() => {
                let preview = self.daemon().preview(account, Depth::Post(id))?;
                preview.posts.iter().find(|item| item.id == id).cloned()
            }
            stored => stored,
        };
        item.and_then(|item| StarterPack::of(account, &item))
            .ok_or(PackError::NotAPack)
    }

    /// Follows accounts publicly, and returns the new follows. It skips the user, existing follows,
    /// and accounts that are blocked, muted or on a subscribed block list.
    ///
    /// # Errors
    /// [`FollowsError`]; nothing is changed then.
    pub fn follow_all(&self, accounts: &[Account]) -> Result<Vec<Account>, FollowsError> {
        let wanted = self
            .snapshot()
            .and_then(|snapshot| snapshot.followable(accounts));
        let wanted = wanted.map_err(crate::payments::names::LookupError::from)?;
        self.writable(|node| {
            Ok::<_, FollowsError>(follows::follow_all(node.home(), node.now(), &wanted)?)
        })?;
        self.daemon().wake(Wake::Changed);
        for account in &wanted {
            self.daemon().find(*account, Vec::new());
        }
        Ok(wanted)
    }
}

impl Snapshot<'_> {
    /// The newest starter packs in stored feeds.
    pub fn starter_packs(&self, limit: usize) -> Result<Vec<StarterPack>, ReadError> {
        let (hits, _) = self.search(&format!("#{TAG}"), None, limit.saturating_mul(4))?;
        Ok(hits
            .iter()
            .filter_map(|hit| StarterPack::of(hit.account, &hit.item))
            .take(limit)
            .collect())
    }

    /// The members of a list that a starter pack would publish, and the number of the others: web
    /// feeds and quiet follows. `None` if there is no such list.
    pub fn shareable_members(
        &self,
        list: &str,
    ) -> Result<Option<(Vec<Account>, usize)>, ReadError> {
        let Some(all) = self.lists()?.remove(list) else {
            return Ok(None);
        };
        let mut public = Vec::new();
        for account in &all {
            if !self.reader.is_placeholder(*account)?
                && !self.follow(*account)?.is_some_and(|follow| follow.quiet)
            {
                public.push(*account);
            }
        }
        let left_out = all.len() - public.len();
        Ok(Some((public, left_out)))
    }

    /// Those of the accounts that [`Node::follow_all`] would follow.
    pub fn followable(&self, accounts: &[Account]) -> Result<Vec<Account>, ReadError> {
        let mut wanted = Vec::new();
        for account in accounts.iter().copied().take(MAX_MEMBERS) {
            if !wanted.contains(&account) && self.may_suggest(account)? {
                wanted.push(account);
            }
        }
        Ok(wanted)
    }
}
