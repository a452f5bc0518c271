//! Removes cached posts: one at a time, by network, or to stay within the limits.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    feed::{check::forms, model::Tombstone, state::FeedState as _},
    foreign::Network,
    time::Millis,
};
use ourspace_store::{ForeignFollow, Writer};

use super::{convert::REMOTE_FOLDER, error::Result, people};

/// The limits of the cache, without media.
pub(crate) const MAX_POSTS: u64 = 20_000;
pub(crate) const MAX_BYTES: u64 = 48_000_000;
/// Notifications per network from followed people, and again from others.
const MAX_NOTIFICATIONS: u32 = 120;
/// People who stay although nothing of them is cached, such as the results of lookups.
const SPARE_PEOPLE: u32 = 200;

pub(crate) fn remove(writer: &Writer<'_>, (account, id): PostId) -> Result<()> {
    let mut feed = writer.feed(account)?;
    for item in feed.versions(id)? {
        for file in item
            .files()
            .filter(|file| !file.path.starts_with(REMOTE_FOLDER))
        {
            feed.count_file(&file.path, file.size, -1)?;
            if let Some(cid) = forms::media_cid(&file.path).and_then(|cid| cid.parse().ok()) {
                writer.release(cid)?;
            }
        }
    }
    feed.put_versions(id, &[])?;
    Ok(writer.private().drop_foreign_post((account, id))?)
}

/// Removes a post so that no late response brings it back.
pub(crate) fn delete(writer: &Writer<'_>, (account, id): PostId, date: Millis) -> Result<()> {
    remove(writer, (account, id))?;
    Ok(writer
        .feed(account)?
        .put_tombstone(Tombstone { date, id })?)
}

/// Evicts the oldest posts beyond the limits.
pub(crate) fn trim(writer: &Writer<'_>, network: Network) -> Result<()> {
    let private = writer.private();
    private.trim_foreign_notices(network, MAX_NOTIFICATIONS)?;
    while let (posts, bytes) = private.foreign_cache_size()?
        && (posts > MAX_POSTS || bytes > MAX_BYTES)
    {
        let oldest = private.evictable_foreign_posts(50)?;
        if oldest.is_empty() {
            break;
        }
        oldest
            .into_iter()
            .try_for_each(|post| remove(writer, post))?;
    }
    forget_people(writer, SPARE_PEOPLE)
}

fn forget_people(writer: &Writer<'_>, spare: u32) -> Result<()> {
    Ok(writer
        .private()
        .unused_foreign_people(spare)?
        .into_iter()
        .try_for_each(|account| writer.forget(account))?)
}

/// Removes what was read from a network. Quiet follows are fetched again.
pub(crate) fn clear(writer: &Writer<'_>, network: Network) -> Result<()> {
    let private = writer.private();
    for (account, person) in private.foreign_follows()? {
        if Network::of(account) == Some(network) {
            people::set_follow(
                writer,
                account,
                person
                    .follow
                    .filter(|follow| *follow == ForeignFollow::Quiet),
            )?;
        }
    }
    for post in private.evictable_foreign_posts(u32::MAX)? {
        if Network::of(post.0) == Some(network) {
            remove(writer, post)?;
        }
    }
    private.trim_foreign_notices(network, 0)?;
    forget_people(writer, 0)
}
