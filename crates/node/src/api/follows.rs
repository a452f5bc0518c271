//! Following and unfollowing accounts and web feeds, and the storage that their mirrors use.

use ourspace_platform::{IN_BROWSER, task::block_on};
use ourspace_protocol::{
    account::Account,
    feed::{clean, model::Followee},
    link::Address,
    name::Name,
};
use ourspace_store::StoreError;

use super::target::{FollowTarget, Who};

use crate::{
    foreign::{ForeignError, Network},
    handle::{Node, daemon::Wake},
    home::{
        HomeError,
        disk::{self, Need},
    },
    payments::{
        names::{LookupError, Source, cache, check, sources::Lookup},
        warning::Warning,
    },
    people::friends::FriendError,
    sync::{
        follows::{self, AccountOptions, FollowError},
        mirror::{self, MirrorError},
        services::Online,
        webfeeds::{self, WebFeedError, WebFeedOptions, handles},
    },
};

/// A follow could not be started, changed or ended.
#[derive(Debug, thiserror::Error)]
pub enum FollowsError {
    /// Nicknames are part of the public follow list.
    #[error("a quiet follow cannot have a nickname, because nicknames are public")]
    QuietTitle,
    #[error(transparent)]
    Follow(#[from] FollowError),
    #[error(transparent)]
    Web(#[from] WebFeedError),
    #[error(transparent)]
    Name(#[from] LookupError),
    #[error(transparent)]
    Friend(#[from] FriendError),
    /// A friend's posts arrive with their feed.
    #[error(
        "{0} is your friend, so you follow them quietly; use `ourspace friend remove` to end both"
    )]
    IsFriend(Account),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<HomeError> for FollowsError {
    fn from(error: HomeError) -> Self {
        Self::Follow(error.into())
    }
}

impl From<ForeignError> for FollowsError {
    fn from(error: ForeignError) -> Self {
        Self::Follow(FollowError::Publish(error.into()))
    }
}

impl FollowsError {
    /// Whether the target is malformed or not followed.
    #[must_use]
    pub fn is_unknown_target(&self) -> bool {
        matches!(
            self,
            Self::Follow(FollowError::Unknown(_))
                | Self::Name(LookupError::NotFound(_))
                | Self::Web(WebFeedError::Unknown(_) | WebFeedError::Address(_))
        )
    }
}

/// How to follow. For an existing follow, options that are `None` stay as they are.
#[derive(Clone, Debug, Default)]
pub struct FollowOptions {
    /// Neither publish nor announce the follow.
    pub quiet: Option<bool>,
    /// Download no media.
    pub text_only: Option<bool>,
    /// Never evict its files. Ignored for web feeds.
    pub pinned: Option<bool>,
    /// The storage limit for its media in bytes; `Some(None)` restores the default.
    pub quota: Option<Option<u64>>,
    /// A nickname for the public follow list.
    pub title: Option<String>,
    /// Allow a web feed on a private network. Such a follow is quiet by default.
    pub private: bool,
    /// Web hosts that serve the account's feed.
    pub locations: Vec<String>,
}

/// What [`Node::follow`] did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Followed {
    /// The account, or the placeholder account of a web feed. It is the user's own if the target
    /// was the invite link of another of their devices, which is only dialed.
    pub account: Account,
    /// The URL of a web feed.
    pub url: Option<String>,
    /// Whether the follow is quiet.
    pub quiet: bool,
    /// Reasons to distrust an account that was given by name.
    pub warnings: Vec<Warning>,
    /// Why a domain was taken for a website without knowing whether it names an account.
    pub lookup_error: Option<String>,
}

impl Followed {
    fn new(account: Account, url: Option<&str>, quiet: bool) -> Self {
        Self {
            account,
            url: url.map(str::to_owned),
            quiet,
            warnings: Vec::new(),
            lookup_error: None,
        }
    }
}

impl Node {
    /// Follows a target, or changes the options of an existing follow. The data directory may be
    /// open for reading only.
    pub fn follow(
        &self,
        target: &FollowTarget,
        options: &FollowOptions,
    ) -> Result<Followed, FollowsError> {
        match target {
            FollowTarget::WebFeed(url) => self.writable(|node| node.follow_web_feed(url, options)),
            FollowTarget::Account(account) if Network::of(*account).is_some() => {
                let quiet = self.follow_foreign(*account, options.quiet)?;
                Ok(Followed::new(
                    *account,
                    Some(&self.client_for(*account)?.1.reference.url),
                    quiet,
                ))
            }
            FollowTarget::Account(account) => {
                self.writable(|node| node.follow_account(*account, options))
            }
            FollowTarget::Name(name, peers) => {
                self.follow_name(name, peers, options, || website(name))
            }
            FollowTarget::Handle(name) => match self.followed_bluesky_feed(name)? {
                Some(url) => self.follow(&FollowTarget::WebFeed(url), options),
                None => self.follow_name(name, &[], options, || self.feed_of_handle(name)),
            },
            FollowTarget::Invite(link) => {
                self.dial_link(link.peers());
                let mut options = options.clone();
                options.locations.extend(link.locations());
                let is_bare = link.peers().is_empty() && link.locations().is_empty();
                if link.account != self.account() || is_bare {
                    return self.writable(|node| node.follow_account(link.account, &options));
                }
                self.daemon().find(link.account, options.locations);
                Ok(Followed::new(link.account, None, false))
            }
        }
    }

    /// Follows the account of a name, or else the web feed that `fallback` gives. An existing follow
    /// stays bound to its address, whatever the name says now.
    fn follow_name(
        &self,
        name: &Name,
        peers: &[Address],
        options: &FollowOptions,
        fallback: impl FnOnce() -> String,
    ) -> Result<Followed, FollowsError> {
        let url = website(name);
        let mut options = options.clone();
        let bound = cache::followed(&self.home().store().read()?, name)?;
        if bound.is_none() && webfeeds::options_of(self.home(), &url)?.is_some() && !name.is_ens() {
            return self.follow(&FollowTarget::WebFeed(url), &options);
        }
        let found = match self.online() {
            Ok(online) => block_on(check::resolve(online, name, Lookup::default())),
            Err(_) if IN_BROWSER => self
                .names()
                .account_of(&Who::Name(name.clone()))
                .map(|account| (account, Vec::new())),
            Err(offline) => Err(offline.into()),
        };
        let may_be_website =
            !IN_BROWSER && !name.is_ens() && peers.is_empty() && options.locations.is_empty();
        let account = match (bound, found) {
            (Some(account), _) => account,
            (None, Ok((account, sources))) => {
                options
                    .locations
                    .extend(sources.contains(&Source::Site).then(|| format!("{url}/")));
                account
            }
            (None, Err(error @ (LookupError::Conflict(..) | LookupError::Read(_)))) => {
                return Err(error.into());
            }
            (None, Err(error)) if may_be_website => {
                let unsure = !matches!(error, LookupError::NotFound(_));
                return Ok(Followed {
                    lookup_error: unsure.then(|| error.to_string()),
                    ..self.follow(&FollowTarget::WebFeed(fallback()), &options)?
                });
            }
            (None, Err(error)) => return Err(error.into()),
        };
        self.dial_link(peers);
        let followed = self.follow(&FollowTarget::Account(account), &options)?;
        let warnings = self
            .snapshot()
            .and_then(|snapshot| snapshot.warnings(account));
        let warnings = warnings.map_err(LookupError::from)?;
        cache::bind(self.home(), name, account, self.now()).map_err(LookupError::from)?;
        Ok(Followed {
            warnings,
            ..followed
        })
    }

    /// The Bluesky feed of a domain that is a handle there, or else its website.
    fn feed_of_handle(&self, name: &Name) -> String {
        let ask = |online: Online<'_>| {
            online.wait(handles::is_bluesky_handle(&*online.services.dns, name))
        };
        match self.online().and_then(ask) {
            Ok(true) => handles::bluesky_feed(name),
            _ => website(name),
        }
    }

    fn followed_bluesky_feed(&self, name: &Name) -> Result<Option<String>, FollowsError> {
        let url = handles::bluesky_feed(name);
        Ok(webfeeds::options_of(self.home(), &url)?.map(|_| url))
    }

    fn follow_account(
        &self,
        account: Account,
        options: &FollowOptions,
    ) -> Result<Followed, FollowsError> {
        if let Some(url) = self.web_feed_url(account)? {
            return self.follow_web_feed(&url, options);
        }
        let known = follows::options_of(self.home(), account)?.unwrap_or_default();
        // To the user, an internal follow is none, so following is public. Changing its storage is not.
        let is_new = options.text_only.is_none()
            && options.pinned.is_none()
            && options.quota.is_none()
            && self.is_internal_follow(account)?;
        let quiet = quiet(options, known.quiet && !is_new)?;
        let merged = AccountOptions {
            quiet,
            text_only: options.text_only.unwrap_or(known.text_only),
            pinned: options.pinned.unwrap_or(known.pinned),
            quota: options.quota.unwrap_or(known.quota),
            title: options.title.as_deref(),
        };
        follows::follow(self.home(), self.now(), account, merged)?;
        if !options.locations.is_empty() {
            follows::found_at(self.home(), account, &options.locations)?;
        }
        self.daemon().wake(Wake::Changed);
        self.daemon().find(account, options.locations.clone());
        Ok(Followed::new(account, None, quiet))
    }

    fn follow_web_feed(
        &self,
        url: &str,
        options: &FollowOptions,
    ) -> Result<Followed, FollowsError> {
        let known = webfeeds::options_of(self.home(), url)?;
        let login = webfeeds::with_login(url).filter(|(_, login)| login.is_some());
        let is_personal = options.private || login.is_some();
        let quiet = quiet(options, known.map_or(is_personal, |known| known.quiet))?;
        let known = known.unwrap_or_default();
        let merged = WebFeedOptions {
            quiet,
            text_only: options.text_only.unwrap_or(known.text_only),
            quota: options.quota.unwrap_or(known.quota),
            title: options.title.as_deref(),
            private: known.private || options.private,
        };
        let account = webfeeds::follow(self.home(), self.now(), url, merged)?;
        self.daemon().wake(Wake::Changed);
        let shown = login.as_ref().map_or(url, |(url, _)| url);
        Ok(Followed::new(account, Some(shown), quiet))
    }

    /// Ends a follow and deletes its mirror. Returns the account or URL that the target stood for.
    pub fn unfollow(&self, target: &FollowTarget) -> Result<Followee, FollowsError> {
        if let FollowTarget::Account(account) = *target
            && let Some(network) = Network::of(account)
        {
            return Ok(Followee::Feed(
                self.unfollow_foreign(network, account)?
                    .ok_or(FollowError::Unknown(account))?,
            ));
        }
        let home = self.home();
        let now = self.now();
        disk::make_room(home.path(), Need::Delete);
        let followee = match target {
            FollowTarget::WebFeed(url) => {
                let open = || webfeeds::with_login(url).map(|(url, _)| url);
                Followee::Feed(clean::url(url).or_else(open).unwrap_or_else(|| url.clone()))
            }
            FollowTarget::Account(account) => Followee::Account(*account),
            FollowTarget::Invite(link) => Followee::Account(link.account),
            FollowTarget::Handle(name) if let Some(url) = self.followed_bluesky_feed(name)? => {
                Followee::Feed(url)
            }
            FollowTarget::Name(name, _) | FollowTarget::Handle(name) => {
                cache::followed(&home.store().read()?, name)?
                    .map_or_else(|| Followee::Feed(website(name) + "/"), Followee::Account)
            }
        };
        match &followee {
            Followee::Feed(url) => webfeeds::unfollow(home, now, url)?,
            Followee::Account(account) => match self.web_feed_url(*account)? {
                Some(url) => webfeeds::unfollow(home, now, &url)?,
                None => self.unfollow_account(*account)?,
            },
        }
        mirror::partial::tidy(home)?;
        self.daemon().wake(Wake::Changed);
        Ok(followee)
    }

    /// A friend who is followed publicly stays followed, quietly.
    fn unfollow_account(&self, account: Account) -> Result<(), FollowsError> {
        let home = self.home();
        let now = self.now();
        let is_friend = home
            .store()
            .read()?
            .private()?
            .added_friends()?
            .contains(&account);
        match follows::options_of(home, account)?.filter(|_| is_friend) {
            Some(options) if options.quiet => Err(FollowsError::IsFriend(account)),
            Some(options) => Ok(follows::follow(
                home,
                now,
                account,
                AccountOptions {
                    quiet: true,
                    ..options
                },
            )?),
            None => Ok(follows::unfollow(home, now, account)?),
        }
    }

    /// A target as an entry of the public follow list. A domain that names no account is its website.
    pub fn followee(&self, target: &FollowTarget) -> Result<Followee, FollowsError> {
        let url = match target {
            FollowTarget::Account(account) => return Ok(Followee::Account(*account)),
            FollowTarget::Invite(link) => return Ok(Followee::Account(link.account)),
            FollowTarget::WebFeed(url) => url.clone(),
            FollowTarget::Name(name, _) | FollowTarget::Handle(name) => match self
                .names()
                .account_of(&Who::Name(name.clone()))
            {
                Ok(account) => return Ok(Followee::Account(account)),
                Err(error @ LookupError::Conflict(..)) => return Err(error.into()),
                Err(error) if name.is_ens() => return Err(error.into()),
                Err(_) if matches!(target, FollowTarget::Handle(_)) => self.feed_of_handle(name),
                Err(_) => website(name),
            },
        };
        Ok(Followee::Feed(
            clean::url(&url).ok_or(WebFeedError::Address(url))?,
        ))
    }

    /// Searches for a followed account again now.
    ///
    /// # Errors
    /// [`FollowError::Unknown`] if it is not followed.
    pub fn retry_follow(&self, account: Account) -> Result<(), FollowsError> {
        follows::options_of(self.home(), account)?.ok_or(FollowError::Unknown(account))?;
        if let Some(discovery) = self.daemon().discovery() {
            discovery.retry(account);
        }
        Ok(())
    }

    /// Sets the storage limit for all media, in bytes, and evicts what exceeds it.
    pub fn set_storage_limit(&self, bytes: u64) -> Result<(), MirrorError> {
        mirror::limit(self.home(), bytes)?;
        self.daemon().wake(Wake::Resync);
        Ok(())
    }

    /// Pauses or resumes media downloads.
    pub fn pause_media(&self, paused: bool) -> Result<(), MirrorError> {
        mirror::pause(self.home(), paused)?;
        if !paused {
            self.daemon().wake(Wake::Resync);
        }
        Ok(())
    }

    pub(super) fn is_internal_follow(&self, account: Account) -> Result<bool, LookupError> {
        Ok(self.snapshot()?.is_internal_follow(account)?)
    }

    fn web_feed_url(&self, account: Account) -> Result<Option<String>, StoreError> {
        let feed = self.home().store().read()?.web_feed(account)?;
        Ok(feed.map(|feed| feed.url))
    }
}

fn website(name: &Name) -> String {
    format!("https://{name}")
}

fn quiet(options: &FollowOptions, before: bool) -> Result<bool, FollowsError> {
    match options.quiet.unwrap_or(before) {
        true if options.title.is_some() => Err(FollowsError::QuietTitle),
        quiet => Ok(quiet),
    }
}
