//! Space accounting and eviction for mirrored media.

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet},
};

use ourspace_e2ee::Type;
use ourspace_protocol::{
    account::Account,
    carrier::Carrier,
    dag::Cid,
    feed::{
        check::forms,
        model::ItemKey,
        pages::List,
        state::{FeedState as _, Span},
    },
    time::Millis,
};
use ourspace_store::Reader;

use super::{
    error::MirrorError,
    quotas::{Quotas, choose},
};
use crate::home::Home;

/// The date that the files of waiting messages rank with: before those of any post.
const ATTACHMENT: Millis = Millis::MAX - 1;
/// A pinned feed's media is never evicted, so these files may exceed its quota by up to this much.
const ATTACHMENT_ALLOWANCE: u64 = 64_000_000;

/// The date that the files of a carrier rank with.
pub(super) fn carrier_date(
    reader: &Reader<'_>,
    account: Account,
    key: ItemKey,
) -> Result<Millis, MirrorError> {
    let item = reader.private()?.carrier((account, key.id))?;
    let kind = item
        .as_ref()
        .and_then(Carrier::read)
        .and_then(|one| Type::of(&one.payload));
    Ok(if kind == Some(Type::Outbox) {
        ATTACHMENT
    } else {
        key.date
    })
}

/// A stored file: its CID, its size, and the date of the oldest post that uses it.
pub(super) type Kept = (Cid, u64, Millis);

/// The stored media of a feed's posts, oldest post first.
pub(super) fn media_of(reader: &Reader<'_>, account: Account) -> Result<Vec<Kept>, MirrorError> {
    let feed = reader.feed(account)?;
    let all = Span {
        after: None,
        until: None,
    };
    let pages = feed.pages(List::Posts, all)?;
    let mut seen = HashSet::new();
    let mut media = Vec::new();
    for (at, page) in pages.iter().enumerate() {
        let span = Span {
            after: page.before(),
            until: pages.get(at + 1).and_then(|next| next.before()),
        };
        for item in feed.items(List::Posts, span)? {
            for file in item.files() {
                let cid = forms::media_cid(&file.path).and_then(|cid| cid.parse().ok());
                if let Some(cid) = cid
                    && seen.insert(cid)
                    && reader.has_file(cid)?
                {
                    media.push((cid, file.size, item.date));
                }
            }
        }
    }
    for (key, files) in reader
        .private()?
        .detached_files(account, None, usize::MAX)?
    {
        for file in files {
            if seen.insert(file.cid) && reader.has_file(file.cid)? {
                media.push((file.cid, file.size, carrier_date(reader, account, key)?));
            }
        }
    }
    media.sort_by_key(|(.., date)| *date);
    Ok(media)
}

/// An eviction candidate.
struct Evictable {
    cid: Cid,
    size: u64,
    /// The date of the newest post that uses it, in any feed.
    date: Millis,
    was_read: bool,
    /// The number of peers that mirror a feed using it.
    mirrors: u32,
}

/// Lists stored media in eviction order: read first, then most mirrored, then oldest. Excludes the
/// user's feed and pinned follows.
fn others(
    reader: &Reader<'_>,
    mirrors: &dyn Fn(Account) -> u32,
) -> Result<Vec<Evictable>, MirrorError> {
    let mut all: HashMap<Cid, Evictable> = HashMap::new();
    for follow in reader.follows_and_web_feeds()? {
        if follow.pinned {
            continue;
        }
        let mirrors = mirrors(follow.account);
        for (cid, size, date) in media_of(reader, follow.account)? {
            let was_read = date <= follow.read;
            let one = all.entry(cid).or_insert(Evictable {
                cid,
                size,
                date,
                was_read,
                mirrors,
            });
            one.date = one.date.max(date);
            one.was_read &= was_read;
            one.mirrors = one.mirrors.max(mirrors);
        }
    }
    let mut all: Vec<Evictable> = all.into_values().collect();
    all.sort_unstable_by_key(|one| (!one.was_read, Reverse(one.mirrors), one.date, one.size));
    Ok(all)
}

/// The space available for an account's files, given that newer files evict older ones.
#[derive(Debug)]
pub(crate) struct Space {
    quota: u64,
    /// The account's stored media, by date. Only newer files can evict them.
    own: Vec<(Millis, u64)>,
    /// Whether the account is exempt from eviction.
    pinned: bool,
    /// Total bytes stored at the time of the scan.
    kept: u64,
    free: u64,
    /// Evictable media of all accounts, by date.
    all: Vec<(Millis, u64)>,
}

impl Space {
    /// Scans all feeds.
    pub(crate) fn of(
        home: &Home,
        account: Account,
        quota: u64,
        total: u64,
    ) -> Result<Self, MirrorError> {
        let reader = home.store().read()?;
        let own = media_of(&reader, account)?.into_iter();
        let all = others(&reader, &|_| 0)?.into_iter();
        let kept = reader.kept()?.bytes;
        Ok(Self {
            quota,
            kept,
            own: own.map(|kept| (kept.2, kept.1)).collect(),
            pinned: reader.follow(account)?.is_some_and(|follow| follow.pinned),
            free: for_all(total).saturating_sub(kept),
            all: all.map(|one| (one.date, one.size)).collect(),
        })
    }

    /// Whether the scan is still valid. For a pinned account, any change in usage invalidates it.
    pub(super) fn holds(&self, home: &Home) -> Result<bool, MirrorError> {
        Ok(!self.pinned || home.store().read()?.kept()?.bytes == self.kept)
    }

    /// Bytes available to posts of this date, counting older files that would be evicted.
    pub(crate) fn at(&self, date: Millis) -> u64 {
        let own = self.own.iter().filter(|(at, _)| self.pinned || *at >= date);
        let allowance = if self.pinned && date == ATTACHMENT {
            ATTACHMENT_ALLOWANCE.min(self.quota)
        } else {
            0
        };
        let left = self
            .quota
            .saturating_add(allowance)
            .saturating_sub(own.map(|one| one.1).sum());
        left.min(self.in_all(date))
    }

    /// Like `at`, but across all accounts, ignoring this account's quota.
    fn in_all(&self, date: Millis) -> u64 {
        let older = self.all.iter().filter(|(at, _)| *at < date);
        self.free.saturating_add(older.map(|one| one.1).sum())
    }

    /// Limit on the bytes in flight for all accounts. Pinned files are never evicted, so they must
    /// not count on space that others are filling. For other files, any excess is evicted later.
    pub(super) fn max_in_flight(&self, date: Millis) -> u64 {
        match self.pinned {
            true => self.in_all(date),
            false => u64::MAX,
        }
    }
}

/// Bytes that backfill may use. The rest is headroom for new files, without which a full store
/// would repeatedly evict and refetch the same old ones.
pub(super) fn for_all(total: u64) -> u64 {
    total - total / 20
}

/// Enforces the account's quota and the total quota after newer files arrive. Returns the bytes
/// that the account still uses.
pub(crate) fn evict_to_quota(
    home: &Home,
    account: Account,
    quota: u64,
    total: u64,
) -> Result<u64, MirrorError> {
    let left = cut(home, account, quota)?;
    let total = total.min(Quotas::of(home)?.total);
    if home.store().read()?.kept()?.bytes > total {
        // Eviction scans all feeds, so free extra space for the next file.
        evict(home, total - total / 50, &|_| 0)?;
    }
    Ok(left)
}

/// Checks whether a full store has freed enough space, since it held `before` bytes, to retry
/// skipped files. Returns the current usage and the result.
pub fn has_room_again(home: &Home, before: u64) -> Result<(u64, bool), MirrorError> {
    let kept = home.store().read()?.kept()?.bytes;
    let total = Quotas::of(home)?.total;
    let free = before > total / 10 * 9 && kept < for_all(total).min(for_all(before));
    if free {
        home.store().write(|writer| writer.reopen_trees())?;
    }
    Ok((kept, free))
}

/// Evicts an account's media down to `budget`, oldest first, except profile images and files shared
/// with another follow's posts. Returns the bytes still used.
pub(super) fn cut(home: &Home, account: Account, budget: u64) -> Result<u64, MirrorError> {
    let (used, portraits, media) = {
        let reader = home.store().read()?;
        let used = reader.media_bytes(account)?;
        if used <= budget || reader.follow(account)?.is_some_and(|follow| follow.pinned) {
            return Ok(used);
        }
        let mut portraits = 0;
        for file in reader.feed(account)?.profile()?.files() {
            let cid = forms::media_cid(&file.path).and_then(|cid| cid.parse().ok());
            if cid.is_some_and(|cid| reader.has_file(cid).unwrap_or(false)) {
                portraits += file.size;
            }
        }
        (used, portraits, media_of(&reader, account)?)
    };
    let excess = used.saturating_sub(budget.max(portraits));
    let own = home.account()?;
    let dropped = home.store().write(|writer| {
        let mut freed = 0;
        for (cid, size, _) in media {
            if freed >= excess {
                break;
            }
            if !writer.uses_of_file(cid, account)?.1 && writer.evict(own, cid)? {
                freed += size;
            }
        }
        Ok::<_, MirrorError>(freed)
    })?;
    Ok(used.saturating_sub(dropped))
}

/// Sets the total quota in bytes, which includes the user's files, and immediately drops any excess
/// as [`evict`] does.
pub fn limit(home: &Home, total: u64) -> Result<(), MirrorError> {
    choose(home, total)?;
    // Mirror counts are not available here, so treat all accounts equally.
    evict(home, total, &|_| 0)?;
    Ok(())
}

/// Evicts media until at most `total` bytes remain, sparing the user's feed and pinned follows. The
/// order is read before unread, then most mirrored (per `mirrors`), then oldest. Returns the bytes
/// freed.
///
/// # Errors
/// [`MirrorError`]; nothing is evicted.
pub fn evict(
    home: &Home,
    total: u64,
    mirrors: &dyn Fn(Account) -> u32,
) -> Result<u64, MirrorError> {
    let reader = home.store().read()?;
    let excess = reader.kept()?.bytes.saturating_sub(total);
    if excess == 0 {
        return Ok(0);
    }
    let all = others(&reader, mirrors)?;
    drop(reader);
    let own = home.account()?;
    home.store().write(|writer| {
        let mut freed = 0;
        for one in all {
            if freed >= excess {
                break;
            }
            if writer.evict(own, one.cid)? {
                freed += one.size;
            }
        }
        Ok(freed)
    })
}
