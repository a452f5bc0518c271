//! Validates downloaded entries: hashes, limits, and the rules for every commit and tree.
//!
//! This does not compare the files with the record; `import` does.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    account::Account,
    feed::tree::link_of,
    gittorrent::{
        manifest::{Manifest, VerifiedManifest},
        object::{Commit, Id, Kind, RECORD, join, parse_tree},
        pack::{CHECKOUT_BYTES, OBJECTS},
    },
};

use super::{
    error::{GitTorrentError, Result, invalid},
    history::{Checkout, Draft, History},
    log::Log,
    objects::Objects,
};

/// Validates a log that continues `base`, or starts a history.
pub(super) fn validate(
    base: Option<&History>,
    log: Log,
    manifest: VerifiedManifest,
) -> Result<Draft> {
    let new = manifest.get();
    let end = manifest.get().bytes();
    let old = base.map(|base| base.manifest.get());
    for (start, pack) in new.placed() {
        let is_known = old.is_some_and(|old| old.placed().any(|it| it == (start, pack)));
        if !is_known && log.sha256(start..start + pack.bytes)? != pack.sha256 {
            return Err(GitTorrentError::Mismatch);
        }
    }
    let mut walk = Walk::new(match base {
        Some(base) => base.objects(log, end)?,
        None => Objects::new(log, Vec::new(), end),
    });
    let head = walk.commits(manifest.account(), end, old.map(|old| old.head))?;
    let mut objects = walk.objects;
    if head != Some(new.head) || !packs_match(new, &objects) {
        return Err(invalid("the packs do not match their manifest"));
    }
    let tree = Commit::parse(&objects.read(new.head)?, manifest.account())?.tree;
    let mut files = Checkout::new();
    list(&mut objects, "", tree, base, &mut files)?;
    let record = Id::of(Kind::Blob, &manifest.record().get().to_bytes());
    if files.get(RECORD).map(|(id, _)| *id) != Some(record) {
        return Err(invalid(
            "the last commit does not contain the signed record",
        ));
    }
    Ok(Draft::new(base, objects, files, manifest))
}

/// Validates bytes as the entries of an account's history, without a manifest, and returns the last
/// commit. For fuzzing.
///
/// # Errors
/// [`GitTorrentError::Invalid`], or those of a temporary file.
pub fn last_commit(entries: &[u8], account: Account) -> Result<Option<Id>> {
    let log = Log::EMPTY.extended(&std::env::temp_dir())?;
    let end = entries.len() as u64;
    log.write_at(0, entries)?;
    Walk::new(Objects::new(log, Vec::new(), end)).commits(account, end, None)
}

struct Walk {
    objects: Objects,
    /// Objects since the last commit that no tree has named yet.
    unreferenced: HashSet<Id>,
    /// The checkout size of each valid tree, by its folder.
    sizes: HashMap<(String, Id), u64>,
}

impl Walk {
    fn new(objects: Objects) -> Self {
        Self {
            objects,
            unreferenced: HashSet::new(),
            sizes: HashMap::new(),
        }
    }

    /// Reads all new entries, and returns the last commit.
    fn commits(&mut self, account: Account, end: u64, mut head: Option<Id>) -> Result<Option<Id>> {
        while self.objects.end() < end {
            let object = self.objects.read_next(end)?;
            if !self.objects.is_within_limits(end) {
                return Err(invalid("it expands to too many objects or bytes"));
            }
            if object.kind != Kind::Commit {
                self.unreferenced.insert(object.id);
                continue;
            }
            let commit = Commit::parse(&self.objects.read(object.id)?, account)?;
            if commit.parent != head.replace(object.id) {
                return Err(invalid("a commit does not follow the one before it"));
            }
            if self.tree("", commit.tree)? > CHECKOUT_BYTES {
                return Err(invalid("a commit's files have over 2 GiB"));
            }
            if !self.unreferenced.is_empty() {
                return Err(invalid("an object belongs to no commit"));
            }
        }
        Ok(head)
    }

    /// Validates a tree, and returns the size of its files. Allowed paths bound the recursion.
    fn tree(&mut self, folder: &str, id: Id) -> Result<u64> {
        let key = (folder.to_owned(), id);
        if let Some(size) = self.sizes.get(&key) {
            return Ok(*size);
        }
        if self.sizes.len() as u64 > OBJECTS {
            return Err(invalid("it has too many folders"));
        }
        self.objects.find(id, Kind::Tree)?;
        self.unreferenced.remove(&id);
        let mut size = 0;
        for entry in parse_tree(&self.objects.read(id)?, folder)? {
            size += match entry.kind {
                Kind::Tree => self.tree(&join(folder, entry.name), entry.id)?,
                _ => {
                    self.unreferenced.remove(&entry.id);
                    self.objects.find(entry.id, Kind::Blob)?.size.into()
                }
            };
        }
        self.sizes.insert(key, size);
        Ok(size)
    }
}

/// Whether each pack has its stated objects and commits, and ends with a commit.
fn packs_match(manifest: &Manifest, objects: &Objects) -> bool {
    let mut rest = objects.list();
    let all_match = manifest.placed().all(|(start, pack)| {
        let own = rest.split_off(..pack.objects as usize).unwrap_or_default();
        let commits = own.iter().filter(|it| it.kind == Kind::Commit).count();
        own.first().is_some_and(|it| u64::from(it.offset) == start)
            && own.last().is_some_and(|it| it.kind == Kind::Commit)
            && commits as u64 == pack.commits
    });
    all_match && rest.is_empty()
}

/// Lists the files below a valid tree. Only those that `base` lacks are read for their CID.
fn list(
    objects: &mut Objects,
    folder: &str,
    tree: Id,
    base: Option<&History>,
    files: &mut Checkout,
) -> Result<()> {
    for entry in parse_tree(&objects.read(tree)?, folder)? {
        let path = join(folder, entry.name);
        if entry.kind == Kind::Tree {
            list(objects, &path, entry.id, base, files)?;
            continue;
        }
        let cid = match base.and_then(|base| base.files.get(&path)) {
            Some((id, cid)) if *id == entry.id => *cid,
            _ => link_of(&objects.read(entry.id)?).cid,
        };
        files.insert(path, (entry.id, cid));
    }
    Ok(())
}
