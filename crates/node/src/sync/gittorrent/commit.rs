//! Commits the user's feed to its history, and merges small packs.

use std::{collections::BTreeMap, path::Path};

use ourspace_protocol::{
    account::Account,
    feed::{all, read::rendered, tree::link_of},
    gittorrent::{
        manifest::{Manifest, Pack, VerifiedManifest},
        object::{Commit, Entry, Id, Kind, RECORD, encode_tree},
        pack::HISTORY_BYTES,
    },
    record::SignedRecord,
    seams::Signer as _,
    time::Millis,
    verify::{Context, Verified},
};
use ourspace_store::Reader;

use super::{
    error::{GitTorrentError, Result},
    expiry,
    history::{Checkout, Draft, History},
    log::{Log, PackFile, torrent_of},
    objects::Objects,
};
use crate::{
    home::Home,
    identity::Identity,
    reading::sources::{ARCHIVE, LIVE, listing},
};

/// This many packs of one level are merged into one.
const MERGE_FACTOR: usize = 16;
/// Bytes that count like one commit for a pack's level, so that a large import is rarely merged.
const LEVEL_BYTES: u64 = 4096;

/// Commits the feed's current version, unless `old` has it. `quarantine` is for temporary files.
pub(super) fn commit(
    home: &Home,
    old: Option<&History>,
    folder: &Path,
    quarantine: &Path,
    now: Millis,
) -> Result<Option<History>> {
    let account = home.account()?;
    let reader = home.store().read()?;
    let heads = reader.heads(account)?;
    let root = reader.root(account)?;
    let is_current =
        |head: &&Verified<SignedRecord>| root.is_some_and(|it| it.cid == head.record().root);
    let Some(record) = heads.iter().filter(is_current).max_by_key(|it| it.order()) else {
        return Ok(None);
    };
    let restart_at = old
        .map(|old| expiry::restart_at(&reader, old))
        .transpose()?;
    let is_due = restart_at.flatten().is_some_and(|at| at <= now);
    let same_epoch = |old: &&History| old.manifest.record().record().epoch == record.record().epoch;
    let base = old.filter(|_| !is_due).filter(same_epoch);
    if base.is_some_and(|base| base.manifest.record().order() >= record.order()) {
        return Ok(None);
    }
    let builder = Builder {
        identity: Identity::load(home)?,
        reader: &reader,
        record,
        quarantine,
        // A restart of the same record must come later in the order of manifests.
        now: now.max(old.map_or(0, |old| old.manifest.get().started + 1)),
    };
    let draft = match builder.build(base) {
        // The history is full or damaged.
        Err(GitTorrentError::Invalid(_) | GitTorrentError::Mismatch) if base.is_some() => {
            builder.build(None)?
        }
        built => built?,
    };
    drop(reader);
    let restarted = is_due.then_some(now).or(old.and_then(|old| old.restarted));
    draft.save(folder, restarted).map(Some)
}

struct Builder<'a> {
    identity: Identity,
    reader: &'a Reader<'a>,
    record: &'a Verified<SignedRecord>,
    quarantine: &'a Path,
    now: Millis,
}

impl Builder<'_> {
    fn account(&self) -> Account {
        self.identity.account
    }

    fn build(&self, base: Option<&History>) -> Result<Draft> {
        let log = base.map_or(&Log::EMPTY, |base| &base.log);
        let log = log.extended(self.quarantine)?;
        let mut objects = match base {
            Some(base) => base.objects(log, HISTORY_BYTES)?,
            None => Objects::new(log, Vec::new(), HISTORY_BYTES),
        };
        let start = objects.end();
        let before = objects.list().len();
        let empty = Checkout::new();
        let old_files = base.map_or(&empty, |base| &base.files);
        let files = self.files(&mut objects, old_files)?;
        let commit = Commit {
            tree: append_trees(&mut objects, &files, old_files)?,
            parent: base.map(|base| base.manifest.get().head),
            seconds: u32::try_from(self.record.record().timestamp / 1000).unwrap_or(u32::MAX),
        };
        let head = objects.append(Kind::Commit, commit.to_bytes(self.account()), None)?;
        if !objects.is_within_limits(objects.end()) {
            return Err(super::error::invalid(
                "the feed is too large for GitTorrent",
            ));
        }
        let mut manifest = match base {
            Some(base) => base.manifest.get().clone(),
            None => Manifest {
                started: self.now,
                deletions: expiry::tombstones(self.reader, self.account())?.len() as u64,
                head,
                packs: Vec::new(),
            },
        };
        manifest.head = head;
        let new = Pack {
            commits: 1,
            objects: (objects.list().len() - before) as u64,
            bytes: objects.end() - start,
            sha256: [0; 32],
            infohash: Id([0; 20]),
        };
        let merged = merge(&mut manifest.packs, new);
        manifest.packs.push(hashed(merged, &objects)?);
        Ok(Draft::new(base, objects, files, self.sign(&manifest)?))
    }

    /// Appends the source files that have changed, and the record.
    fn files(&self, objects: &mut Objects, old: &Checkout) -> Result<Checkout> {
        let account = self.account();
        let mut files = Checkout::new();
        let feed = self.reader.feed(account)?;
        let mut top: BTreeMap<_, _> = all::live(&feed, account)?.into_iter().collect();
        let record = self.record.get().to_bytes();
        let mut wanted = listing(self.reader, account)?;
        wanted.insert(RECORD.to_owned(), link_of(&record).cid);
        top.insert(RECORD.to_owned(), record);
        for (path, cid) in wanted {
            let before = old.get(&path);
            if let Some(same) = before.filter(|(_, before)| *before == cid) {
                files.insert(path, *same);
                continue;
            }
            let bytes = match top.remove(&path) {
                None => rendered(&feed, account, &path)?,
                bytes => bytes,
            };
            let Some(bytes) = bytes.filter(|bytes| link_of(bytes).cid == cid) else {
                let why = format!("{path} does not match the signed feed; run `ourspace verify`");
                return Err(GitTorrentError::Unavailable(why));
            };
            // The posts of a new archive page were in the live feed.
            let base = before.or(old.get(LIVE).filter(|_| path.starts_with(ARCHIVE)));
            let id = objects.append(Kind::Blob, bytes, base.map(|(id, _)| *id))?;
            files.insert(path, (id, cid));
        }
        Ok(files)
    }

    fn sign(&self, manifest: &Manifest) -> Result<VerifiedManifest> {
        let Identity { device, grant, .. } = &self.identity;
        let is_foreign = self.record.signer() != device.address();
        let grant = is_foreign.then(|| grant.get().to_bytes());
        let bytes = manifest.sign(self.record.get(), grant.as_deref(), |hash| {
            device.sign(hash)
        })?;
        let context = Context {
            now: self.now.max(self.record.record().timestamp),
            highest_epoch: 0,
        };
        Ok(VerifiedManifest::verify(&bytes, self.account(), context)?)
    }
}

/// Appends the trees of `files`, and returns the root.
fn append_trees(objects: &mut Objects, files: &Checkout, old: &Checkout) -> Result<Id> {
    let old = trees(old).into_iter();
    let old: BTreeMap<_, _> = old.map(|(at, it)| (at, Id::of(Kind::Tree, &it))).collect();
    let mut root = Id([0; 20]);
    for (folder, tree) in trees(files) {
        root = objects.append(Kind::Tree, tree, old.get(folder).copied())?;
    }
    Ok(root)
}

/// The encoded trees of some files by folder, each before its parent.
fn trees(files: &Checkout) -> Vec<(&str, Vec<u8>)> {
    fn add<'a>(folders: &mut BTreeMap<&'a str, Vec<Entry<'a>>>, path: &'a str, kind: Kind, id: Id) {
        let (folder, name) = path.rsplit_once('/').unwrap_or(("", path));
        folders
            .entry(folder)
            .or_default()
            .push(Entry { name, kind, id });
    }
    let mut folders = BTreeMap::new();
    let mut trees = Vec::new();
    for (path, (id, _)) in files {
        add(&mut folders, path, Kind::Blob, *id);
    }
    while let Some((folder, mut entries)) = folders.pop_last() {
        let tree = encode_tree(&mut entries);
        if !folder.is_empty() {
            add(&mut folders, folder, Kind::Tree, Id::of(Kind::Tree, &tree));
        }
        trees.push((folder, tree));
    }
    trees
}

fn level(pack: &Pack) -> u32 {
    let weight = pack.commits.max(pack.bytes / LEVEL_BYTES);
    weight.ilog(MERGE_FACTOR as u64)
}

/// Takes from the end of `packs` those that merge with a new one, and returns the result, whose
/// hashes are not set. Levels never rise along the list, and each has under [`MERGE_FACTOR`] packs.
fn merge(packs: &mut Vec<Pack>, mut new: Pack) -> Pack {
    loop {
        let newest_first = packs.iter().rev();
        let own = level(&new);
        let lower = newest_first
            .clone()
            .take_while(|it| level(it) < own)
            .count();
        let same = newest_first.take_while(|it| level(it) == own).count();
        let merged = if same + 1 >= MERGE_FACTOR {
            same
        } else {
            lower
        };
        if merged == 0 {
            return new;
        }
        for pack in packs.split_off(packs.len() - merged) {
            new.commits += pack.commits;
            new.objects += pack.objects;
            new.bytes += pack.bytes;
        }
    }
}

/// Sets the hashes of the pack at the end of a log.
fn hashed(mut pack: Pack, objects: &Objects) -> Result<Pack> {
    let range = objects.end() - pack.bytes..objects.end();
    pack.sha256 = objects.log.sha256(range.clone())?;
    let file = PackFile::new(&objects.log, range, pack.objects)?;
    pack.infohash = torrent_of(&pack.file_name(), file.size(), &file)?.infohash();
    Ok(pack)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pack(bytes: u64) -> Pack {
        Pack {
            commits: 1,
            objects: 6,
            bytes,
            sha256: [0; 32],
            infohash: Id([0; 20]),
        }
    }

    #[test]
    fn ten_thousand_posts_are_never_in_more_than_fifty_packs_and_an_import_stays_alone() {
        let import = pack(50 << 20);
        let mut packs = vec![import];
        for post in 1..=10_000 {
            let merged = merge(
                &mut packs,
                pack(if post % 100 == 0 { 40_000 } else { 1_500 }),
            );
            packs.push(merged);
            assert!(packs.len() <= 50, "{} packs at {post}", packs.len());
        }
        assert_eq!(packs[0], import);
        assert_eq!(packs.iter().map(|it| it.commits).sum::<u64>(), 10_001);
    }
}
