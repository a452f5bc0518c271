//! Reads single files of a signed tree over a block session, within a budget.

use std::{collections::HashMap, sync::Arc};

use ourspace_protocol::{
    dag::{Cid, Codec, DagError, Link, entries, read::read_file},
    feed::{
        check::forms::media_cid,
        model::{Attachment, File, Item, ItemId, Kind, Profile},
    },
    record::Record,
    seams::{Arrival, Session, Want},
};

use super::model::{Image, PreviewError};
use crate::reading::sources::{ARCHIVE, Fault, LIVE, LinkedFiles, PROFILE, Read, Sources, needed};

/// The budget of one preview.
const MAX_BYTES: usize = 6 << 20;
const MAX_BLOCKS: usize = 256;
/// The posts of a preview.
const POSTS: usize = 20;
/// The archive pages that are searched for an older post.
const ARCHIVE_PAGES: usize = 40;
/// The largest image.
const IMAGE_BYTES: u64 = 256 * 1024;
const IMAGE_TYPES: [&str; 4] = ["image/jpeg", "image/png", "image/webp", "image/gif"];

type Blocks = HashMap<Cid, Vec<u8>>;

/// The tree of a verified record.
pub(super) struct Tree {
    record: Record,
    session: Box<dyn Session>,
    blocks: Blocks,
    /// The bytes that have been fetched.
    pub(super) bytes: usize,
}

fn invalid(error: impl std::fmt::Display) -> PreviewError {
    PreviewError::Invalid(error.to_string())
}

/// The smallest version of an attachment's image or poster that is `width` wide, or else the
/// largest one within the limit.
pub(super) fn thumbnail(attachment: &Attachment, width: u32) -> Option<(&File, Cid)> {
    let all = attachment
        .variants
        .iter()
        .chain([&attachment.file])
        .chain(&attachment.poster);
    let mut usable =
        all.filter(|file| file.size <= IMAGE_BYTES && IMAGE_TYPES.contains(&file.mime.as_str()));
    let wide = usable
        .clone()
        .find(|file| file.pixels.is_some_and(|(own, _)| own >= width));
    let file = wide.or_else(|| usable.next_back())?;
    Some((file, media_cid(&file.path)?.parse().ok()?))
}

impl Tree {
    pub(super) fn new(record: Record, session: Box<dyn Session>) -> Self {
        Self {
            record,
            session,
            blocks: Blocks::new(),
            bytes: 0,
        }
    }

    pub(super) async fn profile(&mut self) -> Result<Profile, PreviewError> {
        self.source(PROFILE, |sources| sources.profile()).await
    }

    /// The newest posts without reposts, and `wanted` if it is found.
    pub(super) async fn posts(
        &mut self,
        wanted: Option<ItemId>,
    ) -> Result<Vec<Item>, PreviewError> {
        let mut posts = self.page(LIVE).await?;
        posts.retain(|item| item.kind != Kind::Repost);
        posts.sort_by_key(|item| std::cmp::Reverse(item.key().date));
        let mut older = posts.split_off(POSTS.min(posts.len()));
        let Some(id) = wanted.filter(|id| posts.iter().all(|item| item.id != *id)) else {
            return Ok(posts);
        };
        let mut pages = None;
        while older.iter().all(|item| item.id != id) {
            let pages: &mut Vec<String> = match &mut pages {
                Some(pages) => pages,
                None => pages.insert(self.archive().await.unwrap_or_default()),
            };
            let Some(path) = pages.pop() else { break };
            let Ok(page) = self.page(&path).await else {
                break;
            };
            older = page;
        }
        posts.extend(older.into_iter().find(|item| item.id == id));
        Ok(posts)
    }

    pub(super) async fn image(&mut self, (file, cid): (&File, Cid)) -> Option<Image> {
        let mime = IMAGE_TYPES.into_iter().find(|mime| *mime == file.mime)?;
        let bytes = self
            .with_blocks(&file.path, |blocks| read_file(blocks, cid, IMAGE_BYTES))
            .await
            .ok()?;
        Some(Image {
            mime,
            bytes: bytes.into(),
        })
    }

    async fn page(&mut self, path: &str) -> Result<Vec<Item>, PreviewError> {
        Ok(self.source(path, |sources| sources.page(path)).await?.items)
    }

    /// The paths of the newest archive pages, oldest first.
    async fn archive(&mut self) -> Result<Vec<String>, PreviewError> {
        let folder = self.find(ARCHIVE).await?;
        let list = |blocks: &Blocks| {
            let mut paths = Vec::new();
            entries::list(blocks, folder, &mut |name, _| {
                paths.extend(name.ends_with(".json").then(|| format!("{ARCHIVE}/{name}")));
                std::ops::ControlFlow::Continue(())
            })?;
            Ok(paths)
        };
        let mut paths = self.with_blocks(ARCHIVE, list).await?;
        paths.sort_unstable();
        Ok(paths.split_off(paths.len().saturating_sub(ARCHIVE_PAGES)))
    }

    async fn find(&mut self, path: &str) -> Result<Cid, PreviewError> {
        let root = Link {
            cid: self.record.root,
            tsize: 0,
        };
        let link = self
            .with_blocks(path, |blocks| entries::lookup(blocks, root, path))
            .await?;
        Ok(link
            .ok_or_else(|| invalid(format!("{path} is missing")))?
            .cid)
    }

    /// Parses a source file with the checks that a mirror applies.
    async fn source<T>(
        &mut self,
        path: &str,
        read: impl Fn(Sources<'_, LinkedFiles<'_>>) -> Read<T, DagError> + Sync,
    ) -> Result<T, PreviewError> {
        let cid = self.find(path).await?;
        let Record {
            account, timestamp, ..
        } = self.record.clone();
        let parse = |blocks: &Blocks| {
            let files = LinkedFiles::new(blocks, [(path.to_owned(), cid)]);
            match needed(path, read(Sources::signed(&files, account, timestamp))) {
                Ok(value) => Ok(Ok(value)),
                Err(Fault::Files(error)) => Err(error),
                Err(Fault::Source { path, error }) => Ok(Err(invalid(format!("{path}: {error}")))),
            }
        };
        self.with_blocks(path, parse).await?
    }

    /// Repeats `read`, and fetches the block that it lacks each time. A web host finds a file's
    /// blocks by its `path`.
    async fn with_blocks<T>(
        &mut self,
        path: &str,
        read: impl Fn(&Blocks) -> Result<T, DagError>,
    ) -> Result<T, PreviewError> {
        let mut offset = 0;
        loop {
            let cid = match read(&self.blocks) {
                Ok(value) => return Ok(value),
                Err(DagError::Absent(cid)) => cid,
                Err(error) => return Err(invalid(error)),
            };
            if self.bytes >= MAX_BYTES || self.blocks.len() >= MAX_BLOCKS {
                return Err(invalid("it is too large to preview"));
            }
            let is_data = cid.codec() == Codec::Raw;
            let place = is_data.then(|| (Arc::from(path), offset));
            self.session.want(vec![Want { cid, place }]);
            let Arrival::Block(block) = self.session.next().await else {
                return Err(PreviewError::Unreachable);
            };
            self.bytes += block.bytes().len();
            offset += if is_data {
                block.bytes().len() as u64
            } else {
                0
            };
            self.blocks.insert(block.cid(), block.into_bytes());
        }
    }
}
