//! Detects OurSpace feeds on web hosts. Following one by URL, or just by domain, follows the
//! account instead, so its content is verified and remains available if the host disappears.

use ourspace_protocol::{
    account::Account,
    seams::{Web, WebAsk},
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_store::WebFeed;
use url::Url;

use super::{WebFeedError, options_of, unfollow};
use crate::{
    home::Home,
    publishing::site::RECORD,
    sync::follows::{self, AccountOptions, FollowError},
};

/// Markers that identify an OurSpace feed in XML and in JSON.
const MARKS: [&[u8]; 2] = [b"urn:ourspace:feed:1", b"\"_ourspace\""];
/// Size limit for a record.
const RECORD_BYTES: u64 = 64 * 1024;

/// Finds a feed's account and base URL from the signed record next to it.
pub(super) async fn whose(
    web: &dyn Web,
    url: &str,
    feed: &[u8],
    now: Millis,
) -> Option<(Account, String)> {
    let says = |mark: &&[u8]| feed.windows(mark.len()).any(|part| part == *mark);
    if !MARKS.iter().any(says) {
        return None;
    }
    let base = Url::parse(url).ok()?.join(".").ok()?;
    Some((
        account_at(web, base.as_str(), false, now).await?,
        base.into(),
    ))
}

/// The account of the signed record in the folder at a URL.
pub(crate) async fn account_at(
    web: &dyn Web,
    base: &str,
    private: bool,
    now: Millis,
) -> Option<Account> {
    let place = format!("{base}{RECORD}");
    let ask = WebAsk {
        url: place.as_str(),
        accept: "*/*",
        etag: None,
        last_modified: None,
        limit: RECORD_BYTES,
        private,
    };
    let mut record = Vec::new();
    let answer = web.fetch(ask, &mut record).await.ok()?;
    let context = Context {
        now,
        highest_epoch: 0,
    };
    let record = verify(&record, context, &mut KnownGrants::new()).ok()?;
    (answer.status == 200).then(|| record.record().account)
}

/// Replaces a web feed follow with a follow of the account, keeping its options.
///
/// # Errors
/// [`FollowError`] if the account cannot be followed; [`WebFeedError`] if the store fails.
pub(super) fn follow_instead(
    home: &Home,
    feed: &WebFeed,
    account: Account,
    base: String,
    now: Millis,
) -> Result<Result<(), FollowError>, WebFeedError> {
    let before = options_of(home, &feed.url)?.unwrap_or_default();
    let options = AccountOptions {
        quiet: before.quiet,
        text_only: before.text_only,
        quota: before.quota,
        ..AccountOptions::default()
    };
    let followed = follows::options_of(home, account).and_then(|known| match known {
        Some(_) => Ok(()),
        None => follows::follow(home, now, account, options),
    });
    let found = followed.and_then(|()| follows::found_at(home, account, &[base]));
    if found.is_ok() {
        unfollow(home, now, &feed.url)?;
    }
    Ok(found)
}
