//! Access to a source's files, in a directory or an archive.
//!
//! Archives are not extracted, so entry names never become local paths: entries are looked up in a
//! table and read in place. Even so, an archive with path traversal, links or device files is
//! rejected as malicious. In a directory, only paths that resolve inside it are opened.

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
    fs::File,
    io::{self, Read, Seek as _, SeekFrom},
    path::{Component, Path, PathBuf},
};

use flate2::read::MultiGzDecoder;
use zip::ZipArchive;

use super::{
    error::SourceError,
    spool::{Spool, SpoolError},
};

/// Maximum files per archive.
const FILES: usize = 1_000_000;
/// An archive may expand to this multiple of its size, plus [`BASE`] bytes. Text compresses by a
/// factor of 10 to 20, images not at all.
const RATIO: u64 = 100;
/// See [`RATIO`].
const BASE: u64 = 64 << 20;
/// The hidden files that say what a site publishes.
const SITE_FILES: [&str; 5] = [
    ".obsidian",
    ".gitignore",
    ".eleventyignore",
    ".eleventy.js",
    ".export-ignore",
];

/// The files of a source.
#[derive(Debug)]
pub struct Vault {
    holder: Holder,
    /// The top-level directory that holds all files, with a trailing slash.
    prefix: String,
    /// Bytes that may still be unpacked.
    left: Cell<u64>,
    /// Directory for anonymous unpacked files.
    scratch: PathBuf,
    /// The further parts of an export. The paths of their files start with `INDEX:/`.
    pub parts: Vec<Self>,
}

#[derive(Debug)]
enum Holder {
    Folder(PathBuf),
    Zip {
        archive: Box<RefCell<ZipArchive<File>>>,
        names: HashMap<String, usize>,
    },
    /// An uncompressed tar file, with each entry's offset and size.
    Tar {
        file: File,
        places: HashMap<String, (u64, u64)>,
    },
}

/// An archive format, detected by magic bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Packing {
    Zip,
    TarGz,
    Tar,
}

impl Packing {
    /// Returns `None` if the file is not an archive.
    pub(crate) fn of(head: &[u8]) -> Option<Self> {
        match head {
            [b'P', b'K', 3 | 5, 4 | 6, ..] => Some(Self::Zip),
            [0x1f, 0x8b, ..] => Some(Self::TarGz),
            _ if head.get(257..262) == Some(b"ustar") => Some(Self::Tar),
            _ => None,
        }
    }
}

fn refuse<T>(why: impl Into<String>) -> Result<T, SourceError> {
    Err(SourceError::Archive(why.into()))
}

fn damaged(error: impl std::fmt::Display) -> SourceError {
    SourceError::Archive(format!("it is damaged ({error})"))
}

impl Vault {
    /// Opens a directory.
    ///
    /// # Errors
    /// [`SourceError::Open`].
    pub fn folder(path: &Path, scratch: &Path) -> Result<Self, SourceError> {
        let whole = path.canonicalize().map_err(|source| SourceError::Open {
            path: path.to_owned(),
            source,
        })?;
        Ok(Self::new(Holder::Folder(whole), u64::MAX, scratch))
    }

    /// Opens an archive.
    ///
    /// # Errors
    /// [`SourceError::Archive`], [`SourceError::Read`].
    pub(crate) fn archive(
        file: File,
        packing: Packing,
        scratch: &Path,
    ) -> Result<Self, SourceError> {
        let size = file.metadata().map_err(SourceError::Read)?.len();
        let capacity = size.saturating_mul(RATIO).saturating_add(BASE);
        match packing {
            Packing::Zip => Ok(Self::new(zip(file)?, capacity, scratch)),
            Packing::Tar => Ok(Self::new(tar(file)?, capacity, scratch)),
            Packing::TarGz => {
                let mut packed = MultiGzDecoder::new(io::BufReader::new(file));
                let (plain, _) = unpack(&mut packed, scratch, capacity)?;
                Ok(Self::new(tar(plain)?, capacity, scratch))
            }
        }
    }

    /// A source without files.
    pub fn empty(scratch: &Path) -> Result<Self, SourceError> {
        let (file, _) = unpack(&mut io::empty(), scratch, 0)?;
        Ok(Self::new(
            Holder::Tar {
                file,
                places: HashMap::new(),
            },
            0,
            scratch,
        ))
    }

    /// The sorted paths of all files, apart from hidden ones, links and build tools' folders.
    pub fn names(&mut self) -> Vec<String> {
        self.prefix.clear();
        let is_wanted = |name: &str| {
            (!name.starts_with('.') || SITE_FILES.contains(&name))
                && !["__MACOSX", "node_modules"].contains(&name)
        };
        let mut names: Vec<String> = match &self.holder {
            Holder::Zip { names, .. } => names.keys().cloned().collect(),
            Holder::Tar { places, .. } => places.keys().cloned().collect(),
            Holder::Folder(root) => {
                let mut names = Vec::new();
                let mut folders = vec![String::new()];
                while let Some(folder) = folders.pop().filter(|_| names.len() < FILES) {
                    for entry in std::fs::read_dir(root.join(&folder))
                        .into_iter()
                        .flatten()
                        .flatten()
                    {
                        match (
                            entry.file_name().to_str().filter(|name| is_wanted(name)),
                            entry.file_type(),
                        ) {
                            (Some(name), Ok(kind)) if kind.is_dir() => {
                                folders.push(format!("{folder}{name}/"))
                            }
                            (Some(name), Ok(kind)) if kind.is_file() => {
                                names.push(format!("{folder}{name}"))
                            }
                            _ => {}
                        }
                    }
                }
                names
            }
        };
        names.retain(|name| name.split('/').all(is_wanted));
        for (at, part) in self.parts.iter_mut().enumerate() {
            names.extend(part.names().iter().map(|name| format!("{at}:/{name}")));
        }
        names.sort_unstable();
        names
    }

    fn new(holder: Holder, capacity: u64, scratch: &Path) -> Self {
        Self {
            holder,
            prefix: String::new(),
            left: Cell::new(capacity),
            scratch: scratch.to_owned(),
            parts: Vec::new(),
        }
    }

    /// Finds a file at the root or in an archive's top-level directory. Later lookups are relative
    /// to where it was found.
    pub fn find(&mut self, name: &str) -> bool {
        self.prefix.clear();
        if self.has(name) {
            return true;
        }
        let inside: Option<String> = match &self.holder {
            Holder::Folder(_) => None,
            Holder::Zip { names, .. } => within(names.keys(), name),
            Holder::Tar { places, .. } => within(places.keys(), name),
        };
        let Some(prefix) = inside else { return false };
        self.prefix = prefix;
        true
    }

    fn part<'n>(&self, path: &'n str) -> Option<(&Self, &'n str)> {
        let (index, name) = path.split_once(":/")?;
        Some((self.parts.get(index.parse::<usize>().ok()?)?, name))
    }

    /// Whether the file exists.
    pub fn has(&self, name: &str) -> bool {
        if let Some((part, name)) = self.part(name) {
            return part.has(name);
        }
        let whole = format!("{}{name}", self.prefix);
        match &self.holder {
            Holder::Folder(root) => inside(root, name).is_some(),
            Holder::Zip { names, .. } => names.contains_key(&whole),
            Holder::Tar { places, .. } => places.contains_key(&whole),
        }
    }

    /// Lists the files in `folder`, without recursing.
    pub fn list(&self, folder: &str) -> Vec<String> {
        let whole = format!("{}{folder}/", self.prefix);
        let direct = |name: &&str| !name.is_empty() && !name.contains('/');
        let below = |name: &String| {
            let rest = name.strip_prefix(&whole).filter(|rest| direct(rest));
            rest.map(str::to_owned)
        };
        let mut names: Vec<String> = match &self.holder {
            Holder::Folder(root) => {
                let entries = std::fs::read_dir(root.join(folder)).into_iter().flatten();
                let names = entries.flatten().take(FILES).map(|entry| entry.file_name());
                names.filter_map(|name| name.into_string().ok()).collect()
            }
            Holder::Zip { names, .. } => names.keys().filter_map(below).collect(),
            Holder::Tar { places, .. } => places.keys().filter_map(below).collect(),
        };
        names.sort_unstable();
        names
    }

    /// The directory's path, or `None` for an archive.
    pub fn path(&self) -> Option<&Path> {
        match &self.holder {
            Holder::Folder(root) => Some(root),
            Holder::Zip { .. } | Holder::Tar { .. } => None,
        }
    }

    /// Opens a file; `None` when there is none.
    ///
    /// # Errors
    /// [`SourceError::Archive`], [`SourceError::Read`].
    pub fn open(&self, name: &str) -> Result<Option<File>, SourceError> {
        if let Some((part, name)) = self.part(name) {
            return part.open(name);
        }
        let whole = format!("{}{name}", self.prefix);
        match &self.holder {
            Holder::Folder(root) => match inside(root, name) {
                Some(path) => File::open(path).map(Some).map_err(SourceError::Read),
                None => Ok(None),
            },
            Holder::Zip { archive, names } => {
                let Some(at) = names.get(&whole) else {
                    return Ok(None);
                };
                let mut archive = archive.borrow_mut();
                let mut file = archive.by_index(*at).map_err(damaged)?;
                self.copy(&mut file).map(Some)
            }
            Holder::Tar { file, places } => {
                let Some((start, size)) = places.get(&whole) else {
                    return Ok(None);
                };
                let mut file = file;
                file.seek(SeekFrom::Start(*start))
                    .map_err(SourceError::Read)?;
                self.copy(&mut file.take(*size)).map(Some)
            }
        }
    }

    fn copy(&self, input: &mut dyn Read) -> Result<File, SourceError> {
        let (file, size) = unpack(input, &self.scratch, self.left.get())?;
        self.left.set(self.left.get() - size);
        Ok(file)
    }
}

/// Unpacks at most `capacity` bytes into an anonymous file.
fn unpack(input: &mut dyn Read, scratch: &Path, capacity: u64) -> Result<(File, u64), SourceError> {
    let spool = Spool::new(scratch)?;
    match spool.fill(input, capacity) {
        Ok(filled) => Ok(filled),
        Err(SpoolError::Input(error)) => Err(damaged(error)),
        Err(SpoolError::TooMuch) => refuse("it unpacks to more than 100 times its size"),
        Err(SpoolError::Import(error)) => Err(error),
    }
}

fn zip(file: File) -> Result<Holder, SourceError> {
    let mut archive = ZipArchive::new(file).map_err(damaged)?;
    if archive.len() > FILES {
        return refuse(format!("it contains more than {FILES} files"));
    }
    let mut names = HashMap::with_capacity(archive.len());
    for at in 0..archive.len() {
        let entry = archive.by_index_raw(at).map_err(damaged)?;
        if entry.is_symlink() {
            return refuse("it contains links, which could point outside the archive");
        }
        if entry.encrypted() {
            return refuse("it is encrypted, so unpack it yourself first");
        }
        if !entry.is_dir()
            && let Some(name) = sound(entry.name_raw())?
            && names.insert(name, at).is_some()
        {
            return refuse("it contains two files with the same name");
        }
    }
    Ok(Holder::Zip {
        archive: Box::new(RefCell::new(archive)),
        names,
    })
}

fn tar(file: File) -> Result<Holder, SourceError> {
    let mut places = HashMap::new();
    let mut archive = tar::Archive::new(&file);
    for entry in archive.entries_with_seek().map_err(damaged)? {
        let entry = entry.map_err(damaged)?;
        let kind = entry.header().entry_type();
        if kind.is_dir() || kind.is_pax_global_extensions() {
            continue;
        }
        if !kind.is_file() {
            return refuse(
                "it contains links or device files, which could point outside the archive",
            );
        }
        if places.len() >= FILES {
            return refuse(format!("it contains more than {FILES} files"));
        }
        let position = (entry.raw_file_position(), entry.size());
        if let Some(name) = sound(&entry.path_bytes())?
            && places.insert(name, position).is_some()
        {
            return refuse("it contains two files with the same name");
        }
    }
    Ok(Holder::Tar { file, places })
}

/// Validates an archive entry's name. Returns `None` if it is not UTF-8.
fn sound(name: &[u8]) -> Result<Option<String>, SourceError> {
    let Ok(name) = std::str::from_utf8(name) else {
        return Ok(None);
    };
    let bare = name.strip_prefix("./").unwrap_or(name);
    let leads_out = bare.starts_with('/')
        || bare.contains(['\\', '\0'])
        || bare.split('/').any(|part| part == "..")
        || bare.get(1..3) == Some(":/");
    if leads_out {
        let shown: String = name.escape_debug().take(80).collect();
        return refuse(format!(
            "it contains the path \"{shown}\", which points outside the archive"
        ));
    }
    Ok(Some(bare.to_owned()))
}

/// Returns the first top-level directory that directly contains `name`.
fn within<'n>(names: impl Iterator<Item = &'n String>, name: &str) -> Option<String> {
    let folder = |whole: &String| {
        let folder = whole.strip_suffix(name)?;
        let one = folder.ends_with('/') && folder.matches('/').count() == 1;
        one.then(|| folder.to_owned())
    };
    names.filter_map(folder).min()
}

/// Resolves `name`, following symlinks, if it is a file inside `root`.
fn inside(root: &Path, name: &str) -> Option<PathBuf> {
    let plain = |part: Component<'_>| matches!(part, Component::Normal(_));
    if name.is_empty() || !Path::new(name).components().all(plain) {
        return None;
    }
    let path = root.join(name).canonicalize().ok()?;
    (path.starts_with(root) && path.is_file()).then_some(path)
}
