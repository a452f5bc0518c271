//! Mutes, blocks, the public block list, subscriptions to other block lists, and lists of people.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{account::Account, dag::Cid, time::Millis};
use ourspace_store::{Muted, StoreError};

use crate::{
    communities::items::refresh_author,
    handle::{Moderation, daemon::Wake, snapshot::Snapshot},
    home::HomeError,
    people::moderation::{
        block_lists::{self, Listing, Subject},
        lists::{self, Lists},
    },
    publishing::{compose::Draft, publish::PublishError},
    reading::read::ReadError,
    sync::{
        follows::{self, FollowError},
        mirror::{self, MirrorError, Purge},
    },
};

/// A moderation change failed.
#[derive(Debug, thiserror::Error)]
pub enum ModerationError {
    /// Web feeds cannot be on the public block list.
    #[error(
        "this is a web feed or an account on another service, and your public block list would reveal that you read it: mute it instead"
    )]
    WebFeed,
    #[error(transparent)]
    Mirror(#[from] MirrorError),
    #[error(transparent)]
    Follow(#[from] FollowError),
    #[error(transparent)]
    Publish(#[from] PublishError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl Moderation<'_> {
    /// Mutes an account, a word, a thread or a post, until a time or for ever.
    pub fn mute(self, muted: &Muted, until: Option<Millis>) -> Result<(), HomeError> {
        let store = self.0.home().store();
        store.write(|writer| writer.mute(muted, until))?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Ends a mute.
    pub fn unmute(self, muted: &Muted) -> Result<(), HomeError> {
        self.0.home().store().write(|writer| writer.unmute(muted))?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Deletes an account's feed or one file, and refuses it from now on. An account also leaves
    /// the public follow list.
    pub fn block(self, what: Purge) -> Result<(), ModerationError> {
        mirror::purge(self.0.home(), what)?;
        if let Purge::Account(account) = what {
            self.0.remove_history(account);
            self.refresh_in_communities(account)?;
            follows::unlist(self.0.home(), self.0.now(), account)?;
        }
        self.0.daemon().wake(Wake::Purged);
        self.0.refresh_clients();
        Ok(())
    }

    /// Ends a block.
    pub fn unblock(self, what: Purge) -> Result<(), ModerationError> {
        mirror::unpurge(self.0.home(), what)?;
        if let Purge::Account(account) = what {
            self.refresh_in_communities(account)?;
        }
        self.0.daemon().wake(Wake::Resync);
        self.0.refresh_clients();
        Ok(())
    }

    fn refresh_in_communities(self, author: Account) -> Result<(), PublishError> {
        let store = self.0.home().store();
        Ok(store.write(|writer| refresh_author(writer, self.0.account(), author, self.0.now()))?)
    }

    /// Removes what was purged from the database log and, if no daemon runs, from the files.
    /// Returns whether the log could be emptied.
    pub fn erase_purged(self) -> Result<bool, HomeError> {
        let emptied = self.0.home().store().empty_log()?;
        while self.0.home().store().free_space()? {}
        Ok(emptied)
    }

    /// Mutes an account and adds it to the public block list, replacing an earlier entry. The
    /// title is what plain feed readers show.
    pub fn add_to_block_list(
        self,
        account: Account,
        title: String,
        reason: String,
    ) -> Result<(), ModerationError> {
        let store = self.0.home().store();
        if store.read()?.is_placeholder(account)? {
            return Err(ModerationError::WebFeed);
        }
        let earlier = block_lists::entries_for(&store.read()?, self.0.account(), account)?;
        let draft = Draft {
            title: Some(title),
            text: reason,
            more: BTreeMap::from([Subject::Account(account).field()]),
            ..Draft::default()
        };
        self.0.post(draft, None)?;
        if !earlier.is_empty() {
            self.0.delete(&earlier)?;
        }
        store.write(|writer| writer.mute(&Muted::Account(account), None))?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Removes an account from the public block list and unmutes it. An account that is muted
    /// but not listed stays muted.
    pub fn remove_from_block_list(self, account: Account) -> Result<(), ModerationError> {
        let store = self.0.home().store();
        let entries = block_lists::entries_for(&store.read()?, self.0.account(), account)?;
        if !entries.is_empty() {
            store.write(|writer| writer.unmute(&Muted::Account(account)))?;
            self.0.delete(&entries)?;
            self.0.refresh_clients();
        }
        Ok(())
    }

    /// Subscribes to an account's block list, or unsubscribes.
    pub fn subscribe_to_block_list(self, author: Account, on: bool) -> Result<(), HomeError> {
        let store = self.0.home().store();
        store.write(|writer| block_lists::subscribe(writer, author, on))?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Shows an account even if a subscribed block list names it, or stops doing so.
    pub fn exempt_from_block_lists(self, account: Account, on: bool) -> Result<(), HomeError> {
        let store = self.0.home().store();
        store.write(|writer| block_lists::exempt(writer, account, on))?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Gives a list another name. Returns `false`, and changes nothing, for [`LIST_NOT_RENAMED`](super::LIST_NOT_RENAMED).
    pub fn rename_list(self, old: &str, new: &str) -> Result<bool, HomeError> {
        let old = old.trim();
        let new = new.trim();
        let mut is_renamed = false;
        let fits = self.change_lists(|lists| {
            if (old == new || !lists.contains_key(new))
                && let Some(members) = lists.remove(old)
            {
                is_renamed = lists.insert(new.to_owned(), members).is_none();
            }
        })?;
        Ok(fits && is_renamed)
    }

    /// Changes the lists of people; empty lists are removed. Returns `false`, and changes
    /// nothing, if a limit would be exceeded.
    pub fn change_lists(self, change: impl FnOnce(&mut Lists)) -> Result<bool, HomeError> {
        let store = self.0.home().store();
        Ok(store.write(|writer| lists::change(writer, change))?)
    }
}

impl Snapshot<'_> {
    /// The active mutes, each with its end.
    pub fn mutes(&self) -> Result<Vec<(Muted, Option<Millis>)>, ReadError> {
        Ok(self.reader.muted(self.now)?)
    }

    /// Blocked accounts, at most `limit`.
    pub fn blocked(&self, limit: usize) -> Result<Vec<Account>, ReadError> {
        Ok(self.reader.denied_accounts(limit)?)
    }

    /// Whether an account is blocked.
    pub fn is_blocked(&self, account: Account) -> Result<bool, ReadError> {
        Ok(self.reader.denies_account(account)?)
    }

    /// Whether a file is blocked.
    pub fn is_file_blocked(&self, cid: &Cid) -> Result<bool, ReadError> {
        Ok(self.reader.denies(cid)?)
    }

    /// Whether purged data is still waiting to be erased from disk.
    pub fn has_pending_purges(&self) -> Result<bool, ReadError> {
        Ok(self.reader.purges()? > 0)
    }

    /// The authors of the subscribed block lists.
    pub fn subscriptions(&self) -> Result<BTreeSet<Account>, ReadError> {
        Ok(block_lists::subscribed(&self.reader)?)
    }

    /// Accounts that are shown even if a block list names them.
    pub fn exemptions(&self) -> Result<BTreeSet<Account>, ReadError> {
        Ok(block_lists::exempted(&self.reader)?)
    }

    /// Everything that the subscribed block lists hide, in order.
    #[must_use]
    pub fn listings(&self) -> Vec<(Subject, Listing)> {
        self.filter.block_lists.all()
    }

    /// The block list entry that hides an account or a post, if any.
    #[must_use]
    pub fn listing(&self, subject: Subject) -> Option<Listing> {
        self.filter.listing(subject)
    }

    /// Whether exactly this mute is active.
    #[must_use]
    pub fn has_mute(&self, muted: &Muted) -> bool {
        self.filter.muted.contains(muted)
    }

    /// Whether an account is muted.
    #[must_use]
    pub fn is_muted(&self, account: Account) -> bool {
        self.filter.mutes_account(account)
    }

    /// The lists of people, by name.
    pub fn lists(&self) -> Result<Lists, ReadError> {
        Ok(lists::all(&self.reader)?)
    }
}
