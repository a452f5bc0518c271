//! Beginning and ending to follow somebody, for pages and for programs alike: people by their address or
//! link, feeds of the ordinary web by their address.

use ourspace_node::{
    follows::{self, FollowError, Wish},
    webfeeds::{self, WebFeedError, WebWish},
};
use ourspace_protocol::{
    account::Account,
    link::{Link, LinkError},
};
use ourspace_store::StoreError;
use serde::{Deserialize, Deserializer, de::Error as _};

use crate::place::Place;

/// Why nobody is followed, or still is.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FollowingError {
    #[error("not an address, an OurSpace link or a URL")]
    Nobody,
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error(transparent)]
    Follow(#[from] FollowError),
    #[error(transparent)]
    Web(#[from] WebFeedError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl FollowingError {
    /// Whether nobody was named who could be followed, or is.
    pub(crate) fn is_nobody(&self) -> bool {
        match self {
            Self::Nobody | Self::Link(_) => true,
            Self::Follow(error) => matches!(error, FollowError::Unknown(_)),
            Self::Web(error) => {
                matches!(error, WebFeedError::Unknown(_) | WebFeedError::Address(_))
            }
            Self::Store(_) => false,
        }
    }
}

/// How somebody is followed; what is left out stays as it is.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(crate) struct How {
    /// Tell nobody.
    pub(crate) quiet: Option<bool>,
    /// Fetch no pictures, sound and video.
    pub(crate) text_only: Option<bool>,
    /// Never make room by dropping what is theirs; means nothing for feeds of the ordinary web.
    pub(crate) pinned: Option<bool>,
    /// Bytes of files at most; none where what holds for everybody shall hold.
    #[serde(deserialize_with = "given")]
    pub(crate) quota: Option<Option<u64>>,
}

/// What is null is told from what is left out. In JSON a whole number may be written as `5.0`.
fn given<'d, D: Deserializer<'d>>(from: D) -> Result<Option<Option<u64>>, D::Error> {
    let number: Option<f64> = Deserialize::deserialize(from)?;
    let whole = |number: f64| match number.fract() == 0.0 && (0.0..=WHOLE).contains(&number) {
        true => Ok(number as u64),
        false => Err(D::Error::custom(
            "the quota must be a whole number of bytes",
        )),
    };
    Ok(Some(number.map(whole).transpose()?))
}

/// The largest number up to which JSON programs count exactly.
const WHOLE: f64 = 9_007_199_254_740_991.0;

/// Follows whoever is named, as people type it: an address, a link, a page or feed of the web. Whoever
/// is followed already is followed on as `how` says.
pub(crate) fn begin(place: &Place, whom: &str, how: How) -> Result<Account, FollowingError> {
    let whom = whom.trim();
    // What the cameras of wallets read (EIP-681) names an account, too.
    if let Some(payment) = whom.strip_prefix("ethereum:") {
        let account = payment.split('@').next().unwrap_or(payment);
        return begin(place, account, how);
    }
    if Link::is_meant(whom) {
        let link: Link = whom.parse()?;
        place.around.meet(link.peers().to_vec());
        if link.account == place.own() && !link.peers().is_empty() {
            // That of another device: the nodes find each other, and with that the posts come.
            place.around.find(link.account, Vec::new());
            return Ok(link.account);
        }
        return begin_account(place, link.account, how);
    }
    match whom.parse() {
        Ok(account) => begin_account(place, account, how),
        Err(_) => begin_web(place, whom, how),
    }
}

/// The same for an account; that of a feed of the ordinary web stands for the feed.
pub(crate) fn begin_account(
    place: &Place,
    account: Account,
    how: How,
) -> Result<Account, FollowingError> {
    if let Some(feed) = place.home().store().read()?.web_feed(account)? {
        return begin_web(place, &feed.url, how);
    }
    let known = follows::wish_of(place.home(), account)?.unwrap_or_default();
    let wish = Wish {
        quiet: how.quiet.unwrap_or(known.quiet),
        text_only: how.text_only.unwrap_or(known.text_only),
        pinned: how.pinned.unwrap_or(known.pinned),
        quota: how.quota.unwrap_or(known.quota),
        ..known
    };
    follows::follow(place.home(), place.around.now(), account, wish)?;
    place.around.find(account, Vec::new());
    place.around.changed();
    Ok(account)
}

fn begin_web(place: &Place, whom: &str, how: How) -> Result<Account, FollowingError> {
    if !whom.contains('.') || whom.contains(char::is_whitespace) {
        return Err(FollowingError::Nobody);
    }
    let url = match whom.contains("://") {
        true => whom.to_owned(),
        false => format!("https://{whom}"),
    };
    let known = webfeeds::wish_of(place.home(), &url)?.unwrap_or_default();
    let wish = WebWish {
        quiet: how.quiet.unwrap_or(known.quiet),
        text_only: how.text_only.unwrap_or(known.text_only),
        quota: how.quota.unwrap_or(known.quota),
        ..known
    };
    let account = webfeeds::follow(place.home(), place.around.now(), &url, wish)?;
    place.around.changed();
    Ok(account)
}

/// Searches for a followed account again at once.
pub(crate) fn retry(place: &Place, account: Account) -> Result<(), FollowingError> {
    follows::wish_of(place.home(), account)?.ok_or(FollowError::Unknown(account))?;
    if let Some(discovery) = place.around.discovery() {
        discovery.retry(account);
    }
    Ok(())
}

/// Follows somebody no longer, and forgets what was kept of them.
pub(crate) fn end(place: &Place, account: Account) -> Result<(), FollowingError> {
    let (home, now) = (place.home(), place.around.now());
    let web = home.store().read()?.web_feed(account)?;
    match web {
        Some(feed) => webfeeds::unfollow(home, now, &feed.url)?,
        None => follows::unfollow(home, now, account)?,
    }
    place.around.changed();
    Ok(())
}
