//! Following and removing the demo accounts. They are followed quietly, so no peer learns of them.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{ItemId, Kind, Target},
        pages::List,
        state::{FeedState as _, Span},
    },
};

use super::{daemon::Wake, node::Node, settings::DEMO_ACCOUNTS};
use crate::follows::{self, AccountOptions, FollowError};

impl Node {
    /// Follows the accounts that [`Daemon::start_demo`](super::Daemon::start_demo) returned,
    /// replacing those of an earlier demo.
    ///
    /// # Errors
    /// [`FollowError`].
    pub fn follow_demo(&self, accounts: Vec<Account>) -> Result<(), FollowError> {
        if DEMO_ACCOUNTS.get(self.home())? != accounts {
            self.remove_demo()?;
        }
        DEMO_ACCOUNTS.set(self.home(), &accounts)?;
        let quiet = AccountOptions {
            quiet: true,
            ..AccountOptions::default()
        };
        for account in accounts {
            follows::follow(self.home(), self.now(), account, quiet)?;
            self.daemon().find(account, Vec::new());
        }
        self.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// Unfollows the demo accounts, and deletes the user's replies and reactions to them.
    ///
    /// # Errors
    /// [`FollowError`].
    pub fn remove_demo(&self) -> Result<(), FollowError> {
        let accounts = DEMO_ACCOUNTS.get(self.home())?;
        if accounts.is_empty() {
            return Ok(());
        }
        let replies = self.own_items_about(&accounts)?;
        for account in accounts {
            // The user may have unfollowed it already.
            if follows::options_of(self.home(), account)?.is_some() {
                follows::unfollow(self.home(), self.now(), account)?;
            }
        }
        DEMO_ACCOUNTS.set(self.home(), &Vec::new())?;
        if !replies.is_empty()
            && let Err(error) = self.delete(&replies)
        {
            tracing::warn!(%error, "could not delete replies to demo accounts");
        }
        self.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// The user's replies, reposts and likes of these accounts' posts. Quotes have content of
    /// their own and are not included.
    fn own_items_about(&self, accounts: &[Account]) -> Result<Vec<ItemId>, FollowError> {
        let all = Span {
            after: None,
            until: None,
        };
        let reader = self.home().store().read()?;
        let feed = reader.feed(self.account())?;
        let mut found = Vec::new();
        for list in [List::Posts, List::Reactions] {
            for item in feed.items(list, all)? {
                let target = item.about.as_ref().map(|about| &about.target);
                let theirs = matches!(target, Some(Target::Item(by, _)) if accounts.contains(by));
                if theirs && item.kind != Kind::Quote {
                    found.push(item.id);
                }
            }
        }
        Ok(found)
    }
}
