//! Profiles, follows, followers and suggestions.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Follows, Profile},
        state::FeedState as _,
    },
};
use ourspace_store::{Circle, Follow, Suggestion, WebFeed};

use crate::{handle::snapshot::Snapshot, reading::read::ReadError};

impl Snapshot<'_> {
    /// An account's profile; empty if its feed is not stored.
    pub fn profile(&self, account: Account) -> Result<Profile, ReadError> {
        Ok(self.reader.feed(account)?.profile()?)
    }

    /// The small profile image that an account sent with a reply or in a community: WebP, and when it was written.
    pub fn announced_avatar(&self, account: Account) -> Result<Option<(Vec<u8>, u64)>, ReadError> {
        let avatar = self.private(|private| private.avatar(account))?;
        Ok(avatar.filter(|(webp, _)| !webp.is_empty()))
    }

    /// The name that an account sent with a reply or a mention.
    pub fn announced_name(&self, account: Account) -> Result<Option<String>, ReadError> {
        Ok(self.reader.told_name(account)?)
    }

    /// Accounts that are known only by such a name, at most `limit`.
    pub fn named_strangers(&self, limit: usize) -> Result<Vec<Account>, ReadError> {
        Ok(self.reader.named_strangers(limit)?)
    }

    /// Whether a complete version of an account's feed is stored.
    pub fn has_feed(&self, account: Account) -> Result<bool, ReadError> {
        Ok(self.reader.root(account)?.is_some())
    }

    /// The number of an account's stored posts.
    pub fn post_count(&self, account: Account) -> Result<u64, ReadError> {
        let private = self.private(|private| private.count_posts(account))?;
        Ok(self.reader.counts(account)?.posts + private)
    }

    /// The web feed behind a placeholder account.
    pub fn web_feed(&self, account: Account) -> Result<Option<WebFeed>, ReadError> {
        Ok(self.reader.web_feed(account)?)
    }

    /// The user's follow of an account.
    pub fn follow(&self, account: Account) -> Result<Option<Follow>, ReadError> {
        Ok(self.reader.follow(account)?)
    }

    /// Whether an account's feed is stored only to receive its messages.
    pub fn is_internal_follow(&self, account: Account) -> Result<bool, ReadError> {
        let Some(follow) = self.reader.follow(account)? else {
            return Ok(false);
        };
        Ok(crate::sync::internal_follows::is_internal(
            self.reader.private()?,
            &follow,
        )?)
    }

    /// Everything that the user follows, including quiet follows and web feeds.
    pub fn follows(&self) -> Result<Vec<Follow>, ReadError> {
        Ok(self.reader.follows_and_web_feeds()?)
    }

    /// One page of the follows, latest first, and the number of the next.
    pub fn follows_page(&self, page: usize) -> Result<(Vec<Follow>, Option<usize>), ReadError> {
        const SIZE: usize = 200;
        let mut follows = self
            .reader
            .recent_follows(page.saturating_mul(SIZE), SIZE + 1)?;
        if follows.is_empty() && page > 0 {
            // The last follow of that page may just have ended.
            return self.follows_page(0);
        }
        let next = (follows.len() > SIZE).then(|| page + 1);
        follows.truncate(SIZE);
        Ok((follows, next))
    }

    /// An account's public follow list.
    pub fn public_follows(&self, account: Account) -> Result<Follows, ReadError> {
        Ok(self.reader.feed(account)?.follows()?)
    }

    /// The number of accounts in that list, without web feeds.
    pub fn following_count(&self, account: Account) -> Result<u64, ReadError> {
        Ok(self.reader.following_count(account)?)
    }

    /// The known public followers of an account, at most `limit`.
    pub fn followers(&self, account: Account, limit: usize) -> Result<Vec<Account>, ReadError> {
        Ok(self.reader.followers(account, limit)?)
    }

    /// Accounts that the user's follows follow, without muted ones.
    pub fn suggestions(&self, limit: usize) -> Result<Vec<Suggestion>, ReadError> {
        let mut all = self.reader.suggestions(self.own, limit)?;
        all.retain(|one| !self.filter.mutes_account(one.account));
        Ok(all)
    }

    /// Accounts that stored posts reply to or repost, without muted ones. Each comes with the
    /// number of people who did so.
    pub fn talked_about(&self, limit: usize) -> Result<Vec<(Account, u64)>, ReadError> {
        let mut all = self.reader.spoken_of(self.own, limit)?;
        all.retain(|(account, _)| !self.filter.mutes_account(*account));
        Ok(all)
    }

    /// The network of some accounts: those they follow, and those that these follow.
    pub fn network_of(&self, accounts: &[Account]) -> Result<Circle, ReadError> {
        Ok(self.reader.circle(accounts)?)
    }

    /// Whether an account is in such a network.
    pub fn is_in(&self, network: &Circle, account: Account) -> Result<bool, ReadError> {
        Ok(self.reader.is_in(network, account)?)
    }
}
