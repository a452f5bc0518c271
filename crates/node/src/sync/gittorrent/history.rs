//! A history on disk.
//!
//! Its folder has a log, an index of the log's objects, and `state.json`. The first two only grow,
//! and the state says how much of them counts. It is replaced last, so a crash changes nothing.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fs::{self, File},
    io::{self},
    path::Path,
};

use data_encoding::HEXLOWER;
use ourspace_platform::fs::{FileExt as _, create_private_dir};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    gittorrent::{
        manifest::VerifiedManifest,
        object::{Id, RECORD},
    },
    hash::sha256,
    time::{MAX_MILLIS, Millis},
    verify::Context,
};
use serde::{Deserialize, Serialize};

use super::{
    error::{GitTorrentError, Result},
    log::{Log, each_piece},
    objects::{Object, Objects},
};
use crate::reading::sources::{Files, Listing};

const STATE: &str = "state.json";

/// The files of a commit by path, each with its git ID and its CID.
pub(super) type Checkout = BTreeMap<String, (Id, Cid)>;

#[derive(Serialize, Deserialize)]
struct State {
    /// The name of the log and the index, without their extensions.
    name: String,
    manifest: String,
    files: Checkout,
    restarted: Option<Millis>,
}

/// A validated history.
#[derive(Debug)]
pub(super) struct History {
    name: String,
    index: File,
    pub(super) log: Log,
    pub(super) manifest: VerifiedManifest,
    /// The files of its last commit.
    pub(super) files: Checkout,
    /// When this node last restarted its own history after a deletion.
    pub(super) restarted: Option<Millis>,
}

impl History {
    /// Opens the history in a folder. A missing or damaged one is `None`: it can be made again.
    pub(super) fn open(folder: &Path, account: Account) -> Option<Self> {
        let state: State = serde_json::from_slice(&fs::read(folder.join(STATE)).ok()?).ok()?;
        let context = Context {
            now: MAX_MILLIS,
            highest_epoch: 0,
        };
        let manifest = HEXLOWER.decode(state.manifest.as_bytes()).ok()?;
        let manifest = VerifiedManifest::verify(&manifest, account, context).ok()?;
        let open = |extension, bytes| {
            let file = File::open(folder.join(&state.name).with_extension(extension)).ok()?;
            (file.metadata().ok()?.len() >= bytes).then_some(file)
        };
        let bytes = manifest.get().bytes();
        Some(Self {
            log: Log::of(open("log", bytes)?, bytes),
            index: open("index", index_bytes(&manifest))?,
            name: state.name,
            manifest,
            files: state.files,
            restarted: state.restarted,
        })
    }

    /// Whether a folder still has a history.
    pub(super) fn exists(folder: &Path) -> bool {
        folder.join(STATE).exists()
    }

    /// The objects in `log`, which is this history's or an extension that grows to about `bytes`.
    pub(super) fn objects(&self, log: Log, bytes: u64) -> Result<Objects> {
        let mut index = vec![0; index_bytes(&self.manifest) as usize];
        self.index.read_exact_at(&mut index, 0)?;
        let list = index.chunks(Object::BYTES).map(Object::from_bytes);
        let list = list
            .collect::<Option<_>>()
            .ok_or(GitTorrentError::Mismatch)?;
        Ok(Objects::new(log, list, bytes))
    }

    /// This history, to read its files.
    pub(super) fn draft(&self) -> Result<Draft> {
        let objects = self.objects(self.log.clone(), self.manifest.get().bytes())?;
        Ok(Draft::new(
            Some(self),
            objects,
            self.files.clone(),
            self.manifest.clone(),
        ))
    }
}

fn index_bytes(manifest: &VerifiedManifest) -> u64 {
    manifest.get().total(|pack| pack.objects) * Object::BYTES as u64
}

/// Creates a folder that only the user can read.
pub(super) fn create_folder(folder: &Path) -> io::Result<()> {
    create_private_dir(folder)
}

/// Deletes a folder, if there is one.
pub(super) fn remove_folder(folder: &Path) -> io::Result<()> {
    match fs::remove_dir_all(folder) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// A history whose new entries are still in quarantine.
#[derive(Debug)]
pub(super) struct Draft {
    /// The name of the history that it extends, and the bytes of that one's index.
    base: Option<(String, u64)>,
    objects: RefCell<Objects>,
    pub(super) files: Checkout,
    pub(super) manifest: VerifiedManifest,
}

impl Draft {
    pub(super) fn new(
        base: Option<&History>,
        objects: Objects,
        files: Checkout,
        manifest: VerifiedManifest,
    ) -> Self {
        Self {
            base: base.map(|base| (base.name.clone(), index_bytes(&base.manifest))),
            objects: RefCell::new(objects),
            files,
            manifest,
        }
    }

    /// Whether it continues an earlier history.
    pub(super) fn is_extension(&self) -> bool {
        self.base.is_some()
    }

    /// Bytes of its new entries.
    pub(super) fn new_bytes(&self) -> u64 {
        let objects = self.objects.borrow();
        objects.end() - objects.log.accepted_bytes()
    }

    /// The source files of its last commit.
    pub(super) fn listing(&self) -> Listing {
        let sources = self.files.iter().filter(|(path, _)| *path != RECORD);
        sources
            .map(|(path, (_, cid))| (path.clone(), *cid))
            .collect()
    }

    /// Moves it out of quarantine, and deletes the history that it replaces.
    pub(super) fn save(self, folder: &Path, restarted: Option<Millis>) -> Result<History> {
        create_folder(folder)?;
        let objects = self.objects.into_inner();
        let manifest = self.manifest;
        let new_name = || (HEXLOWER.encode(&sha256(manifest.as_bytes())[..8]), 0);
        let is_new = self.base.is_none();
        let (name, indexed) = self.base.unwrap_or_else(new_name);
        let open = |extension| {
            let path = folder.join(&name).with_extension(extension);
            (File::options().write(true).create(is_new).truncate(false)).open(path)
        };
        let log = open("log")?;
        let index = open("index")?;
        let new = objects.log.accepted_bytes()..objects.end();
        each_piece(&objects.log, new, |at, piece| log.write_all_at(piece, at))?;
        let new = objects.list().iter().skip(indexed as usize / Object::BYTES);
        let new: Vec<u8> = new.flat_map(|object| object.to_bytes()).collect();
        index.write_all_at(&new, indexed)?;
        log.sync_data()?;
        index.sync_data()?;
        let state = State {
            name,
            manifest: HEXLOWER.encode(manifest.as_bytes()),
            files: self.files,
            restarted,
        };
        write_json(&folder.join(STATE), &state)?;
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            if !path.ends_with(STATE) && path.file_stem() != Some(state.name.as_ref()) {
                fs::remove_file(path)?;
            }
        }
        let saved = History::open(folder, manifest.account());
        Ok(saved.ok_or(io::Error::from(io::ErrorKind::NotFound))?)
    }
}

/// Replaces a file atomically and durably.
pub(super) fn write_json(path: &Path, value: &impl Serialize) -> io::Result<()> {
    ourspace_platform::fs::save(path, &serde_json::to_vec(value)?)
}

impl Files for Draft {
    type Error = GitTorrentError;

    fn read(&self, path: &str) -> Result<Option<Vec<u8>>> {
        let read = |(id, _): &(Id, Cid)| Ok(self.objects.borrow_mut().read(*id)?.to_vec());
        self.files.get(path).map(read).transpose()
    }

    fn names(&self, folder: &str) -> Result<Vec<String>> {
        let prefix = format!("{folder}/");
        let names = self.files.keys().filter_map(|it| it.strip_prefix(&prefix));
        Ok(names.map(str::to_owned).collect())
    }
}
