//! Following and removing the demo accounts. They are followed quietly, so no peer learns of them.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{ItemId, ItemKey, Kind, Target},
        pages::List,
        state::{FeedState as _, Span},
    },
    time::Millis,
};
use ourspace_store::PrivateNotice;
use tokio::time::sleep;

use super::settings::DEMO_ACCOUNTS;
use crate::handle::offload::offload;
use crate::{
    handle::{Node, daemon::Wake},
    reading::read::ReadError,
    sync::follows::{self, AccountOptions, FollowError},
};

/// How often the demo looks for the first post and its reply.
const POLL_INTERVAL: std::time::Duration = std::time::Duration::from_millis(500);
/// How often it looks for the reply before it gives up.
const REPLY_POLLS: usize = 60;
const STARTUP_POLLS: usize = 120;

impl Node {
    /// Follows the accounts that [`Daemon::start_demo`](super::Daemon::start_demo) returned,
    /// replacing those of an earlier demo.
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
            self.daemon().wake(Wake::Changed);
            self.daemon().find(account, Vec::new());
        }
        Ok(())
    }

    /// Has a demo account reply to the user's next public post, and notifies of the reply. Returns
    /// then, or when the demo is removed.
    pub async fn answer_first_post(&self) -> Result<(), ReadError> {
        offload!(self, [], |node| node.answer_first_post());
        let accounts = DEMO_ACCOUNTS.get(self.home())?;
        let since = self.now();
        let Some(&account) = accounts.first() else {
            return Ok(());
        };
        let mut polls = 0;
        let post = loop {
            sleep(POLL_INTERVAL).await;
            if DEMO_ACCOUNTS.get(self.home())? != accounts {
                return Ok(());
            }
            // The demo publishes for some seconds after it starts, and nothing is pushed to a quiet follower.
            polls += 1;
            if polls <= STARTUP_POLLS && polls % 4 == 1 {
                accounts
                    .iter()
                    .for_each(|one| self.daemon().find(*one, Vec::new()));
            }
            if let Some(post) = self.public_post_since(since)? {
                break post;
            }
        };
        self.daemon().request_demo_reply(self.account(), post);
        for _ in 0..REPLY_POLLS {
            sleep(POLL_INTERVAL).await;
            if self.notify_of_demo_reply(post, account)? {
                break;
            }
            // Nothing is pushed to a quiet follower.
            self.daemon().find(account, Vec::new());
        }
        Ok(())
    }

    fn public_post_since(&self, since: Millis) -> Result<Option<ItemId>, ReadError> {
        let span = Span {
            after: Some(ItemKey {
                date: since,
                id: ItemId([0; 10]),
            }),
            until: None,
        };
        let items = self
            .home()
            .store()
            .read()?
            .feed(self.account())?
            .items(List::Posts, span)?;
        Ok(items
            .iter()
            .find(|item| item.kind != Kind::Repost)
            .map(|item| item.id))
    }

    /// The notification is private, because the user's followers mirror the mailbox.
    fn notify_of_demo_reply(&self, post: ItemId, account: Account) -> Result<bool, ReadError> {
        let own = self.account();
        let now = self.now();
        let items = self.home().store().read()?.feed(account)?.items(
            List::Posts,
            Span {
                after: None,
                until: None,
            },
        )?;
        let target = Target::Item(own, post);
        let Some(reply) = items.iter().find(|item| {
            item.about
                .as_ref()
                .is_some_and(|about| about.target == target)
        }) else {
            return Ok(false);
        };
        let notice = PrivateNotice {
            key: (account, reply.id),
            reason: "reply".to_owned(),
            about: Some(post),
            date: now,
            came: now,
        };
        self.home()
            .store()
            .write(|writer| writer.private().put_notice(own, &notice))?;
        self.refresh_clients();
        Ok(true)
    }

    /// Unfollows the demo accounts, and deletes the user's replies and reactions to them.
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
