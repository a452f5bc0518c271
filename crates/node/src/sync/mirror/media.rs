//! Downloads a feed's media, newest first, within the quotas.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    task::Poll,
};

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Codec},
    feed::{
        check::forms::media_cid,
        model::{File, ItemKey},
        state::FeedState as _,
    },
    seams::{Arrival, Session},
    time::Millis,
};
use ourspace_store::{Reader, Stage, StoreError};

use super::{
    error::MirrorError,
    large,
    media_state::{budget, note_whole},
    partial,
    pause::is_paused,
    pool::there,
    quotas::Quotas,
    reservation::Reservation,
    space::{Space, carrier_date, cut, evict_to_quota},
};
use crate::home::{Home, disk};

use super::pieces::piece;
use ourspace_protocol::feed::pages::List;
use std::collections::VecDeque;

/// Posts scanned per step.
const POSTS: usize = 200;
/// Bytes committed per transaction.
const BATCH_BYTES: u64 = 16 << 20;
/// Concurrent requests for small files (up to 1 MiB each).
const MAX_REQUESTS: usize = 16;

/// The outcome of a media download.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MediaDone {
    /// Files fetched.
    pub files: u64,
    /// Bytes fetched.
    pub bytes: u64,
    /// Files that no queried provider had, to be retried.
    pub missing: u64,
    /// Files skipped as over quota, deny-listed or not conforming to the UnixFS profile.
    pub left_out: u64,
}

/// Fetches a feed's missing media. The user's account has no quota. If interrupted, the next call
/// resumes.
///
/// # Errors
/// [`MirrorError`], including [`MirrorError::Paused`], and [`StoreError::Full`] if some files did
/// not fit on the disk. Fetched files are retained.
pub async fn media(
    home: &Home,
    account: Account,
    quotas: Quotas,
    session: &mut dyn Session,
    watch: &mut (dyn FnMut(MediaDone) + Send),
) -> Result<MediaDone, MirrorError> {
    let budget = budget(home, account, quotas)?;
    let used = cut(home, account, budget.unwrap_or(0))?;
    let Some(budget) = budget else {
        return Ok(MediaDone::default());
    };
    if !home.store().read()?.lacks_media(account)? {
        note_whole(home, account)?;
        return Ok(MediaDone::default());
    }
    let mut fetcher = MediaFetcher {
        home,
        account,
        quotas: match budget {
            u64::MAX => (budget, budget),
            _ => (budget, quotas.total),
        },
        left: budget.saturating_sub(used),
        over: 0,
        space: None,
        reservation: Reservation::new(home),
        done: MediaDone::default(),
        seen: HashSet::new(),
        watch,
    };
    fetcher.portraits(session).await?;
    // Public and encrypted posts take turns, so that neither waits for the other's archive.
    let mut lists = VecDeque::from([(List::Reactions, None), (List::Posts, None)]);
    while let Some((list, before)) = lists.pop_front() {
        let (files, last) = fetcher.wanted(list, before)?;
        fetcher.fetch(files, session).await?;
        lists.extend(last.map(|last| (list, Some(last))));
    }
    if fetcher.reservation.is_disk_short() {
        return Err(StoreError::Full.into());
    }
    if fetcher.done.missing == 0 {
        note_whole(home, account)?;
    }
    Ok(fetcher.done)
}

/// A file to fetch, and the date of its post.
type Wanted = (File, Cid, Millis);

/// Files received but not yet committed.
struct Uncommitted<'h> {
    stage: Stage<'h>,
    files: Vec<Cid>,
    bytes: u64,
}

impl<'h> Uncommitted<'h> {
    fn nothing(home: &'h Home) -> Result<Self, MirrorError> {
        Ok(Self {
            stage: home.store().stage()?,
            files: Vec::new(),
            bytes: 0,
        })
    }
}

struct MediaFetcher<'h, 'w> {
    home: &'h Home,
    account: Account,
    /// Quotas in bytes: for this account, and global.
    quotas: (u64, u64),
    /// Bytes left in the account's quota.
    left: u64,
    /// Bytes that will be freed by evicting older files.
    over: u64,
    space: Option<Space>,
    reservation: Reservation<'h>,
    done: MediaDone,
    seen: HashSet<Cid>,
    watch: &'w mut (dyn FnMut(MediaDone) + Send),
}

impl<'h> MediaFetcher<'h, '_> {
    /// Fetches the profile images.
    async fn portraits(&mut self, session: &mut dyn Session) -> Result<(), MirrorError> {
        let mut files = Vec::new();
        {
            let reader = self.home.store().read()?;
            let profile = reader.feed(self.account)?.profile()?;
            for file in profile.files() {
                self.add(&reader, file, Millis::MAX, &mut files)?;
            }
        }
        self.fetch(files, session).await
    }

    /// Scans a batch of posts before a key. Returns their missing files and the last key.
    fn wanted(
        &mut self,
        list: List,
        before: Option<ItemKey>,
    ) -> Result<(Vec<Wanted>, Option<ItemKey>), MirrorError> {
        let reader = self.home.store().read()?;
        let mut files = Vec::new();
        if list == List::Reactions {
            let carriers = reader
                .private()?
                .detached_files(self.account, before, POSTS)?;
            for (key, detached) in &carriers {
                let date = carrier_date(&reader, self.account, *key)?;
                for file in detached {
                    self.want(&reader, (pathless(file.size), file.cid, date), &mut files)?;
                }
            }
            return Ok((files, carriers.last().map(|(key, _)| *key)));
        }
        let posts = reader.timeline(self.account, before, POSTS)?;
        for post in &posts {
            for file in post.files() {
                self.add(&reader, file, post.date, &mut files)?;
            }
        }
        Ok((files, posts.last().map(|last| last.key())))
    }

    fn add(
        &mut self,
        reader: &Reader<'_>,
        file: &File,
        date: Millis,
        files: &mut Vec<Wanted>,
    ) -> Result<(), MirrorError> {
        let name = media_cid(&file.path);
        let Some(cid) = name.and_then(|cid| cid.parse::<Cid>().ok()) else {
            return Ok(());
        };
        self.want(reader, (file.clone(), cid, date), files)
    }

    fn want(
        &mut self,
        reader: &Reader<'_>,
        wanted: Wanted,
        files: &mut Vec<Wanted>,
    ) -> Result<(), MirrorError> {
        let cid = wanted.1;
        if !self.seen.insert(cid) || reader.has_file(cid)? {
            return Ok(());
        }
        if reader.denies(&cid)? {
            self.done.left_out += 1;
            return Ok(());
        }
        files.push(wanted);
        Ok(())
    }

    /// Fetches files, starting with the small ones, which are numerous and quick.
    async fn fetch(
        &mut self,
        files: Vec<Wanted>,
        session: &mut dyn Session,
    ) -> Result<(), MirrorError> {
        if files.is_empty() {
            return Ok(());
        }
        let is_small = |(_, cid, _): &Wanted| cid.codec() == Codec::Raw;
        let (small, large): (Vec<Wanted>, Vec<Wanted>) = files.into_iter().partition(is_small);
        let mut come = Uncommitted::nothing(self.home)?;
        for some in small.chunks(MAX_REQUESTS) {
            self.small(some, &mut come, session).await?;
        }
        let roots: Vec<Cid> = large.iter().map(|(_, cid, _)| *cid).collect();
        // Probe all roots together, so each unavailable file does not stall the rest in turn.
        let there = there(session, &roots).await;
        for wanted in large {
            match there.contains(&wanted.1) {
                true => self.large(wanted, &mut come, session).await?,
                false => self.done.missing += 1,
            }
        }
        self.keep(&mut come)
    }

    /// Fetches single-block files concurrently.
    async fn small(
        &mut self,
        files: &[Wanted],
        come: &mut Uncommitted<'h>,
        session: &mut dyn Session,
    ) -> Result<(), MirrorError> {
        self.go_on(come)?;
        let mut open = HashMap::new();
        let mut wants = Vec::new();
        for (file, cid, date) in files {
            if !self.admit(file.size, 0, *date)? {
                continue;
            }
            let taken = file.size.min(self.left);
            self.left -= taken;
            open.insert(*cid, (file.size, taken));
            wants.push(piece(*cid, &Arc::from(file.path.as_str()), 0));
        }
        session.want(wants);
        while !open.is_empty() {
            let arrival = self.next(session, come, open.len()).await?;
            let (cid, block) = match arrival {
                Arrival::Block(block) => (block.cid(), Some(block)),
                Arrival::Missing(cid) => (cid, None),
            };
            let Some((size, taken)) = open.remove(&cid) else {
                continue;
            };
            let bytes = block.as_ref().map(Block::bytes);
            if let Some(mut bytes) = bytes.filter(|bytes| bytes.len() as u64 == size)
                && come.stage.add(&mut bytes)?.cid == cid
            {
                self.came(cid, size, come);
                continue;
            }
            self.left = self.left.saturating_add(taken);
            self.stays_away(size);
            match bytes {
                Some(_) => self.done.left_out += 1,
                None => self.done.missing += 1,
            }
        }
        Ok(())
    }

    /// Waits for the next of `open` files. Before blocking, commits the received files if there are
    /// at least as many, since the search for an unavailable file is slow.
    async fn next(
        &mut self,
        session: &mut dyn Session,
        come: &mut Uncommitted<'h>,
        open: usize,
    ) -> Result<Arrival, MirrorError> {
        let mut next = session.next();
        if let Poll::Ready(arrival) = futures::poll!(&mut next) {
            return Ok(arrival);
        }
        if come.files.len() >= open {
            self.keep(come)?;
        }
        Ok(next.await)
    }

    async fn large(
        &mut self,
        (file, cid, date): Wanted,
        come: &mut Uncommitted<'h>,
        session: &mut dyn Session,
    ) -> Result<(), MirrorError> {
        self.go_on(come)?;
        let have = partial::size(self.home, self.account, cid);
        if !self.admit(file.size, have, date)? {
            return Ok(());
        }
        match large::fetch(
            self.home,
            &mut come.stage,
            self.account,
            &file,
            cid,
            session,
        )
        .await
        {
            Ok(true) => {
                self.left = self.left.saturating_sub(file.size);
                self.came(cid, file.size, come);
                if come.bytes >= BATCH_BYTES {
                    self.keep(come)?;
                }
                return Ok(());
            }
            Ok(false) => self.done.left_out += 1,
            Err(MirrorError::Missing(_) | MirrorError::Paused) => self.done.missing += 1,
            Err(MirrorError::Store(StoreError::Full)) => self.reservation.note_disk_short(),
            Err(error) => return Err(error),
        }
        self.stays_away(file.size);
        Ok(())
    }

    /// Commits received files and fails if the user has paused transfers.
    fn go_on(&mut self, come: &mut Uncommitted<'h>) -> Result<(), MirrorError> {
        if is_paused(self.home)? {
            self.keep(come)?;
            return Err(MirrorError::Paused);
        }
        Ok(())
    }

    /// Releases the space reserved for a file that did not arrive.
    fn stays_away(&mut self, size: u64) {
        self.over = self.over.saturating_sub(size);
        self.reservation.take_back(size);
    }

    fn came(&mut self, cid: Cid, size: u64, come: &mut Uncommitted<'h>) {
        come.files.push(cid);
        come.bytes += size;
        self.done.files += 1;
        self.done.bytes += size;
    }

    /// Reserves space for a file within the quotas and on the disk, which has `have` bytes of it.
    fn admit(&mut self, size: u64, have: u64, date: Millis) -> Result<bool, MirrorError> {
        let under_way = *self.home.reservations().promised();
        if !self.try_reserve(size, date)? {
            self.done.left_out += 1;
            return Ok(false);
        }
        let needed = size.saturating_sub(have).saturating_add(under_way);
        let fits = needed <= disk::available(self.home.path());
        if !fits {
            self.stays_away(size);
            self.reservation.note_disk_short();
        }
        Ok(fits)
    }

    /// Tries to reserve space for a file whose post has this date. Older files are evicted only
    /// after it arrives, so advertising a file without serving it evicts nothing.
    fn try_reserve(&mut self, size: u64, date: Millis) -> Result<bool, MirrorError> {
        let (quota, total) = self.quotas;
        if size <= self.left && (total == u64::MAX || self.reservation.add(size, total)?) {
            return Ok(true);
        }
        if total == u64::MAX || quota == 0 {
            return Ok(false);
        }
        let space = match self.space.take() {
            Some(space) if space.holds(self.home)? => space,
            _ => Space::of(self.home, self.account, quota, total)?,
        };
        let space = self.space.insert(space);
        // Uncommitted files count too.
        if space.at(date) < self.reservation.bytes().saturating_add(size) {
            return Ok(false);
        }
        let fits = self.reservation.add_within(size, space.max_in_flight(date));
        self.over += if fits { size } else { 0 };
        Ok(fits)
    }

    /// Commits received files if the account is still mirrored. Skips files that are no longer
    /// allowed, and those whose post was deleted meanwhile, which would leak.
    fn keep(&mut self, come: &mut Uncommitted<'h>) -> Result<(), MirrorError> {
        if come.files.is_empty() {
            return Ok(());
        }
        let Uncommitted {
            stage,
            bytes,
            files,
        } = std::mem::replace(come, Uncommitted::nothing(self.home)?);
        let own = self.home.account()?;
        self.home.store().write(|writer| {
            let stays = self.account == own || writer.follow(self.account)?.is_some();
            if stays && !writer.denies_account(self.account)? {
                writer.keep(stage)?;
                writer.private().note_hosted_change(self.account)?;
                for cid in files {
                    match writer.denies(&cid)? {
                        true => writer.purge(cid)?,
                        false => writer.release(cid)?,
                    }
                }
            }
            Ok::<_, MirrorError>(())
        })?;
        self.reservation.take_back(bytes);
        self.space = None;
        if self.over > 0 {
            self.over = 0;
            let (quota, total) = self.quotas;
            let used = evict_to_quota(self.home, self.account, quota, total)?;
            self.left = quota.saturating_sub(used);
        }
        (self.watch)(self.done);
        Ok(())
    }
}

/// A detached file, which has no path in the tree.
fn pathless(size: u64) -> File {
    File {
        path: String::new(),
        size,
        mime: String::new(),
        pixels: None,
    }
}
