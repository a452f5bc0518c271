//! Accounts and relationships.

use ourspace_node::{api::Entity, people::friends::FriendState};
use ourspace_protocol::{
    account::Account,
    feed::{
        markdown::{is_safe_link, note_html},
        model::{Attachment, Followee},
    },
    time::{Millis, rfc3339},
};

use super::{View, escaped, link};
use crate::{
    entities::{self, Field, Mention, Relationship},
    error::Result,
    state::lock,
};

/// How long the counts of an author in a timeline are reused, and for how many authors.
const COUNTS_AGE: Millis = 10 * 60_000;
const MAX_ACCOUNTS: usize = 10_000;

impl View<'_> {
    /// An account's `acct` and page. Apps put the first into replies, so it is never a placeholder address.
    pub(crate) fn handle(&self, account: Account) -> Result<(String, String)> {
        if let Some(person) = self.snapshot.foreign_person(account)? {
            return Ok((person.handle.trim_start_matches('@').to_owned(), person.url));
        }
        Ok(
            match self
                .snapshot
                .web_feed(account)?
                .and_then(|feed| url::Url::parse(&feed.url).ok())
            {
                Some(url) => (
                    format!("feed@{}", url.host_str().unwrap_or_default()),
                    url.origin().ascii_serialization(),
                ),
                None => (
                    account.to_string(),
                    format!("{}/@{account}", self.call.base),
                ),
            },
        )
    }

    pub(crate) fn account(&self, account: Account) -> Result<entities::Account> {
        self.read_account(account, Clone::clone)
    }

    pub(super) fn read_account<T>(
        &self,
        account: Account,
        read: impl FnOnce(&entities::Account) -> T,
    ) -> Result<T> {
        if !self.accounts.borrow().contains_key(&account) {
            let entity = self.new_account(account, COUNTS_AGE)?;
            self.accounts.borrow_mut().insert(account, entity);
        }
        Ok(read(&self.accounts.borrow()[&account]))
    }

    /// An account with exact counts.
    pub(crate) fn profile(&self, account: Account) -> Result<entities::Account> {
        self.new_account(account, 0)
    }

    fn new_account(&self, account: Account, max_age: Millis) -> Result<entities::Account> {
        let profile = self.snapshot.profile(account)?;
        let (acct, url) = self.handle(account)?;
        let image = |image: &Option<Attachment>| match image {
            Some(image) => self
                .call
                .file_url(&format!("{account}/{}", image.file.path)),
            None => Ok(format!("{}/avatars/{account}.png", self.call.base)),
        };
        let avatar = image(&profile.avatar.value)?;
        let header = image(&profile.banner.value)?;
        let name = match profile.display_name.value.trim() {
            "" => self.snapshot.announced_name(account)?.unwrap_or_default(),
            name => name.to_owned(),
        };
        let [posts, followers, follows] = self.counts(account, max_age)?;
        let now = self.call.node.now();
        let verified = self
            .snapshot
            .verified_name(account, &profile)?
            .map(|name| Field {
                name: "Name".to_owned(),
                value: escaped(&name.to_string()),
                verified_at: Some(rfc3339(now)),
            });
        let links = profile.links.value.iter().map(|one| Field {
            name: one.label.clone(),
            value: if is_safe_link(&one.url) {
                link(&one.url)
            } else {
                escaped(&one.url)
            },
            verified_at: None,
        });
        let id = self.number(Entity::Account(account), now, false)?;
        Ok(entities::Account {
            id: id.to_string(),
            username: acct.split('@').next().unwrap_or_default().to_owned(),
            acct,
            uri: url.clone(),
            url,
            display_name: name,
            note: note_html(&profile.bio.value),
            fields: verified.into_iter().chain(links).collect(),
            avatar_static: avatar.clone(),
            avatar,
            header_static: header.clone(),
            header,
            discoverable: true,
            created_at: rfc3339(id.unsigned_abs() >> 16),
            statuses_count: posts,
            followers_count: followers,
            following_count: follows,
            ..entities::Account::default()
        })
    }

    fn counts(&self, account: Account, max_age: Millis) -> Result<[u64; 3]> {
        let key = (account, self.call.token()?.friends);
        let now = self.call.node.now();
        if let Some((_, counts)) = lock(&self.call.counts)
            .get(&key)
            .filter(|(at, _)| at.abs_diff(now) < max_age)
        {
            return Ok(*counts);
        }
        let counts = [
            self.snapshot.post_count(account)?,
            self.followers(account)?.len() as u64,
            self.following(account)?.len() as u64,
        ];
        let mut cache = lock(&self.call.counts);
        if cache.len() >= MAX_ACCOUNTS {
            cache.clear();
        }
        cache.insert(key, (now, counts));
        Ok(counts)
    }

    pub(crate) fn followers(&self, account: Account) -> Result<Vec<Account>> {
        Ok(self.snapshot.followers(account, MAX_ACCOUNTS)?)
    }

    /// The public follows of an account, or all of the user's.
    pub(crate) fn following(&self, account: Account) -> Result<Vec<Account>> {
        if account != self.call.node.account() {
            let public = self.snapshot.public_follows(account)?.into_iter();
            return Ok(public
                .filter_map(|(who, row)| match who {
                    Followee::Account(account) if row.value.following => Some(account),
                    _ => None,
                })
                .collect());
        }
        let mut all = std::collections::BTreeSet::from_iter(
            self.snapshot
                .foreign_follows()?
                .iter()
                .map(|one| one.account),
        );
        for follow in self.snapshot.follows()? {
            all.extend(
                (!self.snapshot.is_internal_follow(follow.account)?).then_some(follow.account),
            );
        }
        Ok(Vec::from_iter(all))
    }

    pub(super) fn mention(&self, account: Account) -> Result<Mention> {
        self.read_account(account, |one| Mention {
            id: one.id.clone(),
            username: one.username.clone(),
            acct: one.acct.clone(),
            url: one.url.clone(),
        })
    }

    pub(crate) fn relationship(&self, account: Account) -> Result<Relationship> {
        let snapshot = &self.snapshot;
        let following = snapshot.follow(account)?.is_some()
            && !snapshot.is_internal_follow(account)?
            || snapshot
                .foreign_person(account)?
                .is_some_and(|one| one.followed);
        let muting = snapshot.is_muted(account);
        let reposts = !snapshot
            .timeline_options()?
            .hidden_reposts
            .contains(&account);
        Ok(Relationship {
            id: self.id(Entity::Account(account))?,
            following,
            showing_reblogs: following && reposts,
            followed_by: self.followers(self.call.node.account())?.contains(&account),
            requested_by: self.call.token()?.friends
                && snapshot.friend_state(account)? == Some(FriendState::Incoming),
            blocking: snapshot.is_blocked(account)?,
            muting,
            muting_notifications: muting,
            ..Relationship::default()
        })
    }
}
