//! Room in a home: how much is kept of others, and what gives way to what.

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet},
};

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        check::forms,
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

/// A kept file: its name, its size, the date of the oldest post that has it.
pub(super) type Kept = (Cid, u64, Millis);

/// The kept media of a feed's posts, the oldest posts first.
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
                media.push((file.cid, file.size, key.date));
            }
        }
    }
    media.sort_by_key(|(.., date)| *date);
    Ok(media)
}

/// A kept file that may make room for others.
struct Older {
    cid: Cid,
    size: u64,
    /// Of the newest post that has it, whoever posted that.
    date: Millis,
    was_read: bool,
    /// How many others mirror a feed that has it.
    mirrors: u32,
}

/// The kept media of all feeds but the own one and those of pinned follows, in the order in which they make room:
/// first what was read, of what most others mirror, the oldest first.
fn others(
    reader: &Reader<'_>,
    mirrors: &dyn Fn(Account) -> u32,
) -> Result<Vec<Older>, MirrorError> {
    let mut all: HashMap<Cid, Older> = HashMap::new();
    for follow in reader.follows_and_web_feeds()? {
        if follow.pinned {
            continue;
        }
        let mirrors = mirrors(follow.account);
        for (cid, size, date) in media_of(reader, follow.account)? {
            let was_read = date <= follow.read;
            let one = all.entry(cid).or_insert(Older {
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
    let mut all: Vec<Older> = all.into_values().collect();
    all.sort_unstable_by_key(|one| (!one.was_read, Reverse(one.mirrors), one.date, one.size));
    Ok(all)
}

/// The room in a home for files of one account, where older ones give way to newer ones.
#[derive(Debug)]
pub(crate) struct Space {
    quota: u64,
    /// Kept media of the account, by date: they stay for whatever is no newer.
    own: Vec<(Millis, u64)>,
    /// Nothing of the account gives way.
    pinned: bool,
    /// Bytes that were in the home when it was looked through.
    kept: u64,
    free: u64,
    /// Kept media of all, by date.
    all: Vec<(Millis, u64)>,
}

impl Space {
    /// Looks through all feeds.
    ///
    /// # Errors
    /// [`MirrorError`].
    pub(crate) fn of(
        home: &Home,
        account: Account,
        (quota, total): (u64, u64),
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

    /// Whether it may still be counted on: not for what is pinned, once others have kept something.
    pub(super) fn holds(&self, home: &Home) -> Result<bool, MirrorError> {
        Ok(!self.pinned || home.store().read()?.kept()?.bytes == self.kept)
    }

    /// Bytes that may come of posts of this date: when they are here, older files go.
    pub(crate) fn at(&self, date: Millis) -> u64 {
        let own = self.own.iter().filter(|(at, _)| self.pinned || *at >= date);
        let left = self.quota.saturating_sub(own.map(|one| one.1).sum());
        left.min(self.in_all(date))
    }

    /// The same of all accounts together, whatever the quota of this one.
    fn in_all(&self, date: Millis) -> u64 {
        let older = self.all.iter().filter(|(at, _)| *at < date);
        self.free.saturating_add(older.map(|one| one.1).sum())
    }

    /// Bytes that may be on their way to all accounts for another file to come. What is pinned never gives way, so it
    /// must not count on room that others fill meanwhile; of anything else, what is too much goes again.
    pub(super) fn under_way(&self, date: Millis) -> u64 {
        match self.pinned {
            true => self.in_all(date),
            false => u64::MAX,
        }
    }
}

/// Bytes that whatever is missing may fill: the rest is for what is new, or a full home would drop and fetch the same
/// old files again and again.
pub(super) fn for_all(total: u64) -> u64 {
    total - total / 20
}

/// Drops what is too much after something newer has come: of the account, and of all. Gives the bytes that are left of
/// the account.
///
/// # Errors
/// [`MirrorError`].
pub(crate) fn make_room(
    home: &Home,
    account: Account,
    (quota, total): (u64, u64),
) -> Result<u64, MirrorError> {
    let left = cut(home, account, quota)?;
    let total = total.min(Quotas::of(home)?.total);
    if home.store().read()?.kept()?.bytes > total {
        // All feeds are looked through for this, so there is some room for the next file, too.
        evict(home, total - total / 50, &|_| 0)?;
    }
    Ok(left)
}

/// Looks whether much room has become free since `before` bytes were kept, where there was none: what was left out may
/// come then. Gives how many are kept now, and whether it is so.
///
/// # Errors
/// [`MirrorError`].
pub fn has_room_again(home: &Home, before: u64) -> Result<(u64, bool), MirrorError> {
    let kept = home.store().read()?.kept()?.bytes;
    let total = Quotas::of(home)?.total;
    let free = before > total / 10 * 9 && kept < for_all(total).min(for_all(before));
    if free {
        home.store().write(|writer| writer.reopen_trees())?;
    }
    Ok((kept, free))
}

/// Drops what is too much of one account: the oldest first, never portraits, and nothing that another follow's posts
/// have as well. Gives the bytes that are left.
///
/// # Errors
/// [`MirrorError`].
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

/// Keeps at most so many bytes of files in all from now on, the own ones included; what is over
/// that is dropped at once, as by [`evict`].
///
/// # Errors
/// [`MirrorError`].
pub fn limit(home: &Home, total: u64) -> Result<(), MirrorError> {
    choose(home, total)?;
    // How many others mirror an account is not known here: all count the same.
    evict(home, total, &|_| 0)?;
    Ok(())
}

/// Brings kept files down to `total` bytes, as far as others' media go: never the own ones
/// or those of pinned follows; first what was read of those feeds that most others mirror
/// (`mirrors` says how many do), oldest first, then what was not. Gives the bytes freed.
///
/// # Errors
/// [`MirrorError`]; nothing is dropped then.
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
