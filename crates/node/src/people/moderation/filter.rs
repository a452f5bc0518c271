//! Decides which posts the user sees.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, Kind, Target},
    foreign::restriction,
    time::Millis,
};
use ourspace_store::{Muted, Reader, Searchable, StoreError};

use super::block_lists::{self, BlockLists, Cache, Listing, Subject};
use crate::{
    identity::successors, publishing::reply_policy, reading::read::ReadError, sync::notices,
};

/// The mutes and block lists of one snapshot. They never hide the user's own posts.
#[derive(Debug)]
pub(crate) struct Filter {
    own: Account,
    pub(crate) muted: Vec<Muted>,
    /// The accounts whose public posts their successors have republished.
    moved: Vec<Account>,
    pub(crate) block_lists: BlockLists,
    /// Whether posts that are block list entries count as muted, even the user's own.
    pub(crate) hides_entries: bool,
    /// Whether other networks' posts count as muted unless they are public.
    pub(crate) hides_restricted: bool,
}

impl Filter {
    pub(crate) fn load(
        reader: &Reader<'_>,
        own: Account,
        now: Millis,
        cache: &Cache,
    ) -> Result<Self, StoreError> {
        let muted = reader.muted(now)?.into_iter();
        Ok(Self {
            own,
            muted: muted.map(|(muted, _)| muted).collect(),
            moved: successors::all(reader.private()?)?
                .into_iter()
                .filter(|one| one.successor.is_some() && one.account != own)
                .map(|one| one.account)
                .collect(),
            block_lists: cache.load(reader)?,
            hides_entries: false,
            hides_restricted: false,
        })
    }

    /// Whether there are no mutes and no subscriptions.
    pub(crate) fn is_empty(&self) -> bool {
        self.muted.is_empty() && self.block_lists.is_empty()
    }

    /// Whether a timeline leaves out a post: it is muted or block-listed, reposts one that is, or is a
    /// reply that was not allowed.
    pub(crate) fn hides(
        &self,
        reader: &Reader<'_>,
        account: Account,
        item: &Item,
    ) -> Result<bool, ReadError> {
        let hides = |account, item: &Item| {
            self.mutes(account, item) || self.listing(Subject::Item(account, item.id)).is_some()
        };
        let original = reposted(reader, item)?;
        let has_moved =
            self.moved.contains(&account) && !reader.private()?.is_private((account, item.id))?;
        Ok(has_moved
            || account != self.own && reply_policy::rejects(reader, account, item)?
            || hides(account, item)
            || original.is_some_and(|(by, item)| hides(by, &item)))
    }

    /// Whether its author's profile leaves out a post: the post or its thread is muted, it reposts
    /// something muted, or it is a hidden block list entry.
    pub(crate) fn hides_on_profile(
        &self,
        reader: &Reader<'_>,
        account: Account,
        item: &Item,
    ) -> Result<bool, ReadError> {
        let is_specific = |muted: &&Muted| matches!(muted, Muted::Item(..) | Muted::Thread(..));
        let mut specific = self.muted.iter().filter(is_specific);
        let text = Searchable::new(item);
        let muted =
            account != self.own && specific.any(|muted| matches(muted, account, item, &text));
        let original = reposted(reader, item)?;
        Ok(muted
            || self.is_hidden_entry(item)
            || self.withholds(account, item)
            || original.is_some_and(|(by, item)| self.mutes(by, &item)))
    }

    /// Whether a post is muted.
    pub(crate) fn mutes(&self, account: Account, item: &Item) -> bool {
        let text = Searchable::new(item);
        let muted = || {
            self.muted
                .iter()
                .any(|muted| matches(muted, account, item, &text))
        };
        self.is_hidden_entry(item)
            || self.withholds(account, item)
            || account != self.own && muted()
    }

    pub(crate) fn withholds(&self, account: Account, item: &Item) -> bool {
        self.hides_restricted && restriction(account, item).is_some()
    }

    fn is_hidden_entry(&self, item: &Item) -> bool {
        self.hides_entries && block_lists::is_entry(item)
    }

    pub(crate) fn mutes_account(&self, account: Account) -> bool {
        self.muted.contains(&Muted::Account(account))
    }

    /// The block list entry that hides a subject.
    pub(crate) fn listing(&self, subject: Subject) -> Option<Listing> {
        let listing = self.block_lists.find(subject);
        listing.filter(|_| subject.account() != self.own)
    }
}

/// The post that a repost refers to, if it is stored and is not a repost itself.
pub(crate) fn reposted(
    reader: &Reader<'_>,
    item: &Item,
) -> Result<Option<(Account, Item)>, ReadError> {
    let target = item.about.as_ref().map(|about| &about.target);
    let (Kind::Repost, Some(Target::Item(author, id))) = (item.kind, target) else {
        return Ok(None);
    };
    let original = notices::known(reader, *author, *id)?;
    let original = original.filter(|original| original.kind != Kind::Repost);
    Ok(original.map(|original| (*author, original)))
}

pub(crate) fn matches(muted: &Muted, account: Account, item: &Item, text: &Searchable<'_>) -> bool {
    match muted {
        Muted::Account(muted) => *muted == account,
        Muted::Word(word) => text.has(word),
        Muted::Item(author, id) => (*author, *id) == (account, item.id),
        Muted::Thread(author, id) => {
            let target = Target::Item(*author, *id);
            let about = item.about.as_ref();
            (*author, *id) == (account, item.id)
                || about.is_some_and(|about| {
                    about.target == target || about.thread.as_ref() == Some(&target)
                })
        }
    }
}
