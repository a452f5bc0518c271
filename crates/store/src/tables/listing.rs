//! Reads a feed tree's directory listings to map files and posts to their CIDs.

use std::collections::HashSet;

use ourspace_protocol::{
    dag::{Cid, Codec, DagError, pb::PbNode, unixfs::UnixFs},
    feed::{
        model::{ItemId, ItemKey},
        pages::List,
    },
};

use crate::{error::StoreError, tables::dir_blocks::Digest};

/// File extensions of a page.
const EXTENSIONS: [&str; 3] = ["json", "xml", "html"];

/// The location of rendered content in a feed's tree.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Place {
    /// A top-level file, by name.
    Live(String),
    /// A page of a list, by key and file extension.
    Page(List, ItemKey, &'static str),
    /// The directory of a post.
    Post(ItemId),
}

impl Place {
    /// Its path in the tree.
    #[must_use]
    pub fn path(&self) -> String {
        match self {
            Self::Live(name) => name.clone(),
            Self::Page(list, key, ending) => format!("{}/{key}.{ending}", list.folder()),
            Self::Post(id) => format!("posts/{id}"),
        }
    }

    /// Encodes the location for storage.
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        match self {
            Self::Live(name) => [&[0], name.as_bytes()].concat(),
            Self::Post(id) => [&[255], &id.0[..]].concat(),
            Self::Page(list, key, ending) => {
                let list = List::ALL
                    .iter()
                    .position(|other| other == list)
                    .unwrap_or(0);
                let ending = EXTENSIONS
                    .iter()
                    .position(|other| other == ending)
                    .unwrap_or(0);
                let first = u8::try_from(1 + 3 * list + ending).unwrap_or(1);
                [&[first], &key.date.to_be_bytes()[2..], &key.id.0].concat()
            }
        }
    }

    pub(crate) fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (&first, rest) = bytes.split_first()?;
        match first {
            0 => Some(Self::Live(String::from_utf8(rest.to_vec()).ok()?)),
            255 => Some(Self::Post(ItemId(rest.try_into().ok()?))),
            _ => {
                let number = usize::from(first - 1);
                let (date, id) = rest.split_at_checked(6)?;
                let date = date
                    .iter()
                    .fold(0, |date, byte| date << 8 | u64::from(*byte));
                let key = ItemKey {
                    date,
                    id: ItemId(id.try_into().ok()?),
                };
                let list = List::ALL.get(number / 3)?;
                Some(Self::Page(*list, key, EXTENSIONS.get(number % 3)?))
            }
        }
    }
}

/// A directory of a feed's tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Folder {
    Top,
    Posts,
    Pages(List),
    /// A media directory, with the number of directory levels below it.
    Media(u8),
}

impl Folder {
    /// The subdirectory called `name`, if traversal descends into it.
    fn below(self, name: &str) -> Option<Self> {
        match (self, name) {
            (Self::Top, "posts") => Some(Self::Posts),
            (Self::Top, "media") => Some(Self::Media(2)),
            (Self::Top, name) => {
                let list = List::ALL.into_iter().find(|list| list.folder() == name);
                list.map(Self::Pages)
            }
            (Self::Media(more @ 1..), _) => Some(Self::Media(more - 1)),
            _ => None,
        }
    }

    fn place(self, name: &str) -> Option<Place> {
        match self {
            Self::Top => Some(Place::Live(name.to_owned())),
            Self::Posts => name.parse().ok().map(Place::Post),
            Self::Pages(list) => {
                let (key, ending) = name.split_once('.')?;
                let ending = EXTENSIONS.into_iter().find(|other| *other == ending)?;
                Some(Place::Page(list, key.parse().ok()?, ending))
            }
            Self::Media(_) => None,
        }
    }
}

/// A directory or shard to read: its kind, block digest and shard depth.
type Step = (Folder, Digest, u32);

/// Maximum depth of a sharded directory.
const LEVELS: u32 = 8;

/// Reads a directory block, calls `found` for each rendered entry, and returns its child
/// directories and shards.
pub(crate) fn read(
    (folder, digest, level): Step,
    bytes: &[u8],
    found: &mut dyn FnMut(Place, Cid),
) -> Result<Vec<Step>, StoreError> {
    let cid = Cid::from_digest(Codec::DagPb, digest);
    let unreadable = |error| StoreError::Dag(DagError::Node { cid, error });
    let node = PbNode::decode(bytes).map_err(unreadable)?;
    let is_shard = match UnixFs::decode(node.data).map_err(unreadable)? {
        UnixFs::Directory => false,
        UnixFs::Shard(_) => true,
        UnixFs::File(_) => return Err(DagError::Kind(cid, "directory").into()),
    };
    let mut below = Vec::new();
    for link in &node.links {
        let name = match is_shard {
            true => link.name.get(2..).unwrap_or_default(),
            false => link.name,
        };
        let is_node = link.cid.codec() == Codec::DagPb;
        if is_shard && name.is_empty() {
            if !is_node || level == LEVELS {
                return Err(DagError::Limit(cid, "depth").into());
            }
            below.push((folder, *link.cid.digest(), level + 1));
        } else if let Some(inner) = folder.below(name).filter(|_| is_node) {
            below.push((inner, *link.cid.digest(), 1));
        } else if let Some(place) = folder.place(name) {
            found(place, link.cid);
        }
    }
    Ok(below)
}

/// The first step of a tree traversal.
pub(crate) fn top(root: &Cid) -> Step {
    (Folder::Top, *root.digest(), 1)
}

/// A directory or shard that is traversed when fetching a feed's tree. Excludes the directories of
/// individual posts, and large media files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Branch(Step);

impl Branch {
    /// The root directory.
    #[must_use]
    pub fn top(root: &Cid) -> Self {
        Self(top(root))
    }

    /// The CID of its block.
    #[must_use]
    pub fn cid(&self) -> Cid {
        Cid::from_digest(Codec::DagPb, self.0.1)
    }

    /// Parses this branch's block and returns its child directories and shards.
    ///
    /// # Errors
    /// [`StoreError::Dag`] if it is not a directory, or shards are nested too deeply.
    pub fn below(&self, bytes: &[u8]) -> Result<Vec<Self>, StoreError> {
        let below = read(self.0, bytes, &mut |_, _| {})?;
        Ok(below.into_iter().map(Self).collect())
    }
}

/// Loads a directory block.
pub(crate) type Load<'l> = dyn Fn(&Digest) -> Result<Option<Vec<u8>>, StoreError> + 'l;

/// Calls `found` for the entries of a tree's directory blocks that are in `only`. That set must
/// contain the parent of each of its blocks.
pub(crate) fn each(
    root: &Cid,
    only: &HashSet<Digest>,
    load: &Load<'_>,
    found: &mut dyn FnMut(Place, Cid),
) -> Result<(), StoreError> {
    let mut stack = vec![top(root)];
    while let Some(step) = stack.pop() {
        if only.contains(&step.1)
            && let Some(bytes) = load(&step.1)?
        {
            stack.extend(read(step, &bytes, found)?);
        }
    }
    Ok(())
}
