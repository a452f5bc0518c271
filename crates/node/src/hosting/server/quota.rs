//! Divides a user's quota (spec 15.4): text and backups first, then their media, then other feeds' media.

use ourspace_protocol::{account::Account, host::Usage};
use ourspace_store::{Follow, Private, StoreError, Writer};

use super::{backup_files::Backups, user::User};
use crate::home::Home;

/// The most media that is cached of another feed: a few files of messages. A user at their quota gets as much in all.
pub(super) const CACHE: u64 = 64_000_000;
/// The text that any quota admits.
const MIN_TEXT: u64 = 64_000;

pub(super) fn usage(home: &Home, private: Private<'_>, user: &User) -> Result<Usage, StoreError> {
    add_up(home, private, user, &private.hosted_sizes(user.account)?)
}

fn add_up(
    home: &Home,
    private: Private<'_>,
    user: &User,
    sizes: &[(Account, u64, u64)],
) -> Result<Usage, StoreError> {
    let mut usage = Usage {
        quota: user.quota,
        backups: Backups::of(home, user.account).bytes(),
        other_text: private.community_share(user.account)?
            + private.large_file_bytes(user.account)?,
        ..Usage::default()
    };
    for &(feed, text, media) in sizes {
        if feed == user.account {
            usage.text = text;
            usage.media = media;
        } else {
            usage.other_text += text;
            usage.other_media += media;
        }
    }
    Ok(usage)
}

/// The limit for each of some caches that keeps them all within a budget. It doubles only if they would fit at twice
/// their size, or it would swing between evicting and fetching.
fn cache_limit(sizes: &[u64], budget: u64, before: u64) -> u64 {
    let fits = |limit: &u64| {
        sizes
            .iter()
            .map(|size| {
                size.saturating_mul(limit.div_ceil(before.max(1)))
                    .min(*limit)
            })
            .sum::<u64>()
            <= budget
    };
    (0..12)
        .map(|halvings| CACHE >> halvings)
        .find(fits)
        .unwrap_or(0)
}

/// Recomputes a user's limits. Returns the feeds that may now fetch more, or have to evict.
pub(crate) fn apply(
    home: &Home,
    writer: &Writer<'_>,
    user: &User,
) -> Result<Vec<Account>, StoreError> {
    let private = writer.private();
    let mut sizes = private.hosted_sizes(user.account)?;
    let usage = add_up(home, private, user, &sizes)?;
    sizes.retain(|(feed, ..)| *feed != user.account);
    let (old_text, old_cache) = private
        .hosted_limits(user.account)?
        .unwrap_or((u64::MAX, CACHE));
    let text = user
        .quota
        .max(MIN_TEXT)
        .saturating_sub(usage.without_media());
    let cache = cache_limit(
        &Vec::from_iter(sizes.iter().map(|(.., media)| *media)),
        usage.media_limit().saturating_sub(usage.media).max(CACHE),
        old_cache,
    );
    private.set_hosted_limits(user.account, text, cache)?;
    set_media_limit(writer, user.account, usage.media_limit())?;
    let mut affected = Vec::from_iter((text > old_text).then_some(user.account));
    for (feed, _, media) in sizes.into_iter().filter(|_| cache != old_cache) {
        let limit = cache_of(private, feed)?;
        set_media_limit(writer, feed, limit)?;
        affected.extend((media > limit).then_some(feed));
    }
    Ok(affected)
}

pub(super) fn cache_of(private: Private<'_>, feed: Account) -> Result<u64, StoreError> {
    Ok(private
        .hosted_limits(feed)?
        .map_or(CACHE, |(_, cache)| cache))
}

fn set_media_limit(writer: &Writer<'_>, feed: Account, limit: u64) -> Result<(), StoreError> {
    let outdated = writer
        .follow(feed)?
        .filter(|follow| follow.quota != Some(limit));
    outdated.map_or(Ok(()), |follow| {
        writer.put_follow(&Follow {
            quota: Some(limit),
            ..follow
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caches_shrink_to_the_budget_and_stay_there() {
        assert_eq!(cache_limit(&[CACHE, 0, 0], CACHE, CACHE), CACHE);
        assert_eq!(cache_limit(&[CACHE; 500], 1_000_000_000, CACHE), 2_000_000);
        assert_eq!(
            cache_limit(&[1_500_000; 500], 1_000_000_000, 2_000_000),
            2_000_000
        );
        assert_eq!(
            cache_limit(&[1_500_000; 500], 5_000_000_000, 2_000_000),
            8_000_000
        );
    }
}
