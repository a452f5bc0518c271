//! Follows web feeds, either publicly (listed in the user's feed) or quietly (local only).

use ourspace_protocol::{
    account::Account,
    feed::{model::Followee, state::FeedState as _},
    time::{Millis, rfc3339},
};
use ourspace_store::{Follow, WebFeed, Writer};
use schemars::JsonSchema;
use serde::Serialize;

use super::{address, error::WebFeedError};
use crate::{home::Home, publishing::compose};

/// Options for following a web feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct WebFeedOptions<'w> {
    /// Follow quietly. Required for URLs that contain a secret, such as those of paid podcasts.
    pub quiet: bool,
    /// Do not download episodes.
    pub text_only: bool,
    /// Episode quota in bytes; `None` uses the node's default.
    pub quota: Option<u64>,
    /// Allow a host on a private network.
    pub private: bool,
    /// Title in the public follow list; `None` leaves it unchanged.
    pub title: Option<&'w str>,
}

/// A view of a followed web feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct WebFeedView {
    /// The feed's URL.
    pub url: String,
    /// The local account address that its posts are stored under; no one has a key for it.
    pub account: Account,
    /// The feed's title; may be empty.
    pub title: String,
    /// Whether this is a quiet follow (not published).
    pub quiet: bool,
    /// Whether the follow is text only (no episodes are downloaded).
    pub text_only: bool,
    /// Total size of the stored episodes.
    pub media_bytes: u64,
    /// Time of the next poll (RFC 3339); absent if the feed is permanently gone.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub next: Option<String>,
    /// The most recent error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// Follows a web feed or updates its options, and returns its derived account. The next
/// [`poll`](super::poll()) fetches it.
pub fn follow(
    home: &Home,
    now: Millis,
    url: &str,
    options: WebFeedOptions<'_>,
) -> Result<Account, WebFeedError> {
    let wrong = || WebFeedError::Address(address::redacted(url));
    let (url, login) = address::with_login(url).ok_or_else(wrong)?;
    if !options.private && address::is_private(&url) {
        return Err(WebFeedError::Private(url));
    }
    if !options.quiet && address::is_private(&url) {
        return Err(WebFeedError::Secret(url));
    }
    let account = address::account(&url);
    if home.store().read()?.denies_account(account)? {
        return Err(WebFeedError::Denied(account));
    }
    let who = Followee::Feed(url.clone());
    let listed = listed(home, &who)?;
    // Keep a known redirect target unless it is gone.
    let known = home.store().read()?.web_feed(account)?;
    let at = known.filter(|feed| !feed.gone).map(|feed| feed.at);
    let at = login.or(at).unwrap_or_else(|| url.clone());
    // Update the public list first: if the local write is lost, the next `reconcile` redoes it.
    if !options.quiet {
        compose::follow(home, now, &who, options.title)?;
    }
    // When a follow turns quiet, store it first and date it at the public unfollow. Otherwise
    // `reconcile` would treat that unfollow as ending both.
    let since = listed.map_or(now, |written| now.max(written + 1));
    home.store()
        .write(|writer| begin(writer, since, &url, &at, options))?;
    if options.quiet && listed.is_some() {
        compose::unfollow(home, now, &who)?;
    }
    Ok(account)
}

/// Returns a web feed's current follow options, or `None` if it is not followed.
///
/// # Errors
/// [`WebFeedError`] if the store cannot be read.
pub fn options_of(home: &Home, url: &str) -> Result<Option<WebFeedOptions<'static>>, WebFeedError> {
    let Some((url, _)) = address::with_login(url) else {
        return Ok(None);
    };
    let account = address::account(&url);
    let quiet = listed(home, &Followee::Feed(url))?.is_none();
    let reader = home.store().read()?;
    let feed = reader.web_feed(account)?;
    let follow = reader.follow(account)?;
    Ok(feed.zip(follow).map(|(feed, follow)| WebFeedOptions {
        quiet,
        text_only: follow.text_only,
        quota: follow.quota,
        private: feed.private,
        title: None,
    }))
}

/// Unfollows a web feed and deletes its posts.
pub fn unfollow(home: &Home, now: Millis, url: &str) -> Result<(), WebFeedError> {
    let wrong = || WebFeedError::Address(address::redacted(url));
    let (url, _) = address::with_login(url).ok_or_else(wrong)?;
    let account = address::account(&url);
    let who = Followee::Feed(url.clone());
    let listed = listed(home, &who)?.is_some();
    if home.store().read()?.web_feed(account)?.is_none() && !listed {
        return Err(WebFeedError::Unknown(url));
    }
    if listed {
        compose::unfollow(home, now, &who)?;
    }
    home.store().write(|writer| Ok(writer.forget(account)?))
}

/// All followed web feeds, sorted by URL.
///
/// # Errors
/// [`WebFeedError`] if the store fails.
pub fn list_all(home: &Home) -> Result<Vec<WebFeedView>, WebFeedError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let listed = reader.feed(own)?.follows()?;
    let view = |feed: WebFeed| -> Result<WebFeedView, WebFeedError> {
        let profile = reader.feed(feed.account)?.profile()?;
        let follow = reader.follow(feed.account)?;
        let row = listed.get(&Followee::Feed(feed.url.clone()));
        Ok(WebFeedView {
            account: feed.account,
            title: profile.display_name.value,
            quiet: !row.is_some_and(|row| row.value.following),
            text_only: follow.is_some_and(|follow| follow.text_only),
            media_bytes: reader.media_bytes(feed.account)?,
            next: (!feed.gone).then(|| rfc3339(feed.next)),
            error: feed.error,
            url: feed.url,
        })
    };
    reader.web_feeds()?.into_iter().map(view).collect()
}

/// Applies the public follow list's web feed follows and unfollows locally, after another device
/// published or a backup was restored. Returns whether anything changed.
///
/// # Errors
/// [`WebFeedError`]; nothing is changed.
pub fn reconcile(home: &Home, now: Millis) -> Result<bool, WebFeedError> {
    let own = home.account()?;
    home.store().write(|writer| {
        let mut changed = false;
        for (who, row) in writer.feed(own)?.follows()? {
            let Followee::Feed(listed) = who else {
                continue;
            };
            let Some(url) = address::canonical(&listed) else {
                continue;
            };
            let account = address::account(&url);
            let known = writer.is_web_feed(account)?;
            if row.value.following && !known && !writer.denies_account(account)? {
                begin(writer, now, &url, &url, WebFeedOptions::default())?;
                changed = true;
            } else if !row.value.following && known && row.written > since(writer, account)? {
                writer.forget(account)?;
                changed = true;
            }
        }
        Ok(changed)
    })
}

/// Start time of the local follow.
fn since(writer: &Writer<'_>, account: Account) -> Result<Millis, WebFeedError> {
    let follow = writer.follow(account)?;
    Ok(follow.map_or(0, |follow| follow.since))
}

/// Timestamp of the public follow, if there is one.
fn listed(home: &Home, who: &Followee) -> Result<Option<Millis>, WebFeedError> {
    let reader = home.store().read()?;
    let follows = reader.feed(home.account()?)?.follows()?;
    let row = follows.get(who).filter(|row| row.value.following);
    Ok(row.map(|row| row.written))
}

fn begin(
    writer: &Writer<'_>,
    now: Millis,
    url: &str,
    at: &str,
    options: WebFeedOptions<'_>,
) -> Result<(), WebFeedError> {
    let account = address::account(url);
    let known = writer.follow(account)?;
    let known = known.unwrap_or_else(|| Follow::new(account, now));
    writer.put_follow(&Follow {
        quiet: true,
        text_only: options.text_only,
        quota: options.quota,
        since: if options.quiet { now } else { known.since },
        ..known
    })?;
    let fresh = WebFeed {
        account,
        url: url.to_owned(),
        at: at.to_owned(),
        etag: None,
        modified: None,
        next: now,
        failures: 0,
        error: None,
        gone: false,
        private: options.private,
    };
    Ok(writer.put_web_feed(&fresh)?)
}
