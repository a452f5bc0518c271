//! Which article a Markdown file belongs to, so that publishing it again is an update.

use std::{collections::BTreeMap, path::Path};

use ourspace_protocol::{
    account::Account,
    feed::{model::ItemId, state::FeedState as _},
    hash::sha256,
    time::Millis,
};
use ourspace_store::{Reader, Writer};
use serde::{Deserialize, Serialize};

use super::{
    drafts::{self, ArticleDraft, Content},
    error::{ArticleError, Result},
    file::ArticleFile,
    publish::{slug_of, with_slug},
};
use crate::compose::Posted;

const SETTING: &str = "articles.sources";

/// The article that a file becomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Destination {
    /// The one that it was published as before, or else a new one.
    Automatic,
    /// A new one.
    New,
    /// This article or draft.
    Existing(ItemId),
}

/// What became of a file. Exactly one of `draft` and `posted` is set.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Outcome {
    /// The draft, which may be scheduled.
    pub draft: Option<ArticleDraft>,
    /// The published article.
    pub posted: Option<Posted>,
    /// Whether the article was published before.
    pub is_update: bool,
}

#[derive(Serialize, Deserialize)]
struct Source {
    path: String,
    /// The revision of the draft that was made from the file.
    revision: Option<Millis>,
}

type Sources = BTreeMap<ItemId, Source>;

pub(crate) fn remember(
    writer: &Writer<'_>,
    id: ItemId,
    file: &ArticleFile,
    revision: Option<Millis>,
) -> Result<()> {
    let (mut all, path): (Sources, _) = (
        writer.setting(SETTING)?.unwrap_or_default(),
        file.path.to_string_lossy().into_owned(),
    );
    all.retain(|_, source| source.path != path);
    all.insert(id, Source { path, revision });
    Ok(writer.put_setting(SETTING, &all)?)
}

/// The draft with an ID, or else the published article.
pub(crate) fn current(
    reader: &Reader<'_>,
    own: Account,
    id: ItemId,
) -> Result<Option<ArticleDraft>> {
    let published = reader.item(own, id)?;
    Ok(drafts::get(reader.private()?, id)?.or_else(|| ArticleDraft::of(&published?)))
}

fn is_related(old: &Content, new: &Content) -> bool {
    let shares_paragraph = || {
        new.text
            .lines()
            .find(|line| !line.is_empty() && !line.starts_with(['#', '!']))
            .is_some_and(|first| old.text.contains(first))
    };
    old.title == new.title || slug_of(old) == slug_of(new) || shares_paragraph()
}

fn refuse(id: ItemId, why: &str) -> Result<ItemId> {
    Err(ArticleError::Invalid(format!(
        "{why}, or pass `--update {id}` to replace it"
    )))
}

/// The ID for a file. In doubt it fails, so that nothing is overwritten.
pub(crate) fn resolve(
    reader: &Reader<'_>,
    own: Account,
    file: &ArticleFile,
    destination: Destination,
) -> Result<ItemId> {
    let slug = slug_of(&file.content);
    match destination {
        Destination::Existing(id) => {
            return Ok(current(reader, own, id)?.ok_or(ArticleError::NotFound)?.id);
        }
        Destination::New => return unused_id(reader, own, &slug),
        Destination::Automatic => {}
    }
    let sources: Sources = reader.setting(SETTING)?.unwrap_or_default();
    let known = sources
        .iter()
        .find(|(_, source)| source.path == file.path.to_string_lossy());
    let id = match known
        .map(|(id, _)| current(reader, own, *id))
        .transpose()?
        .flatten()
    {
        Some(old) if is_related(&old.content, &file.content) => old.id,
        Some(old) => {
            return refuse(
                old.id,
                &format!(
                    "this file was the article {:?} before; pass `--new` to keep that one",
                    old.content.title
                ),
            );
        }
        None => match with_slug(reader, own, &slug, None)? {
            None => return unused_id(reader, own, &slug),
            // The file was moved, or published from another device.
            Some(old)
                if old.content.title == file.content.title
                    && sources
                        .get(&old.id)
                        .is_none_or(|source| !Path::new(&source.path).exists()) =>
            {
                old.id
            }
            Some(old) => {
                return refuse(
                    old.id,
                    &format!(
                        "the slug {slug:?} is already used by the article {:?}; set another `slug:`",
                        old.content.title
                    ),
                );
            }
        },
    };
    match drafts::get(reader.private()?, id)? {
        Some(draft)
            if sources.get(&id).and_then(|source| source.revision) != Some(draft.revision) =>
        {
            refuse(
                id,
                "this article has a draft that was edited in the app; publish or delete that draft",
            )
        }
        _ => Ok(id),
    }
}

/// An ID derived from the slug, so that two devices that publish one file make one article.
fn unused_id(reader: &Reader<'_>, own: Account, slug: &str) -> Result<ItemId> {
    let (feed, mut digest) = (
        reader.feed(own)?,
        sha256(format!("article {own} {slug}").as_bytes()),
    );
    loop {
        let id = ItemId(std::array::from_fn(|at| digest[at]));
        if feed.versions(id)?.is_empty()
            && feed.tombstone(id)?.is_none()
            && drafts::get(reader.private()?, id)?.is_none()
        {
            return Ok(id);
        }
        digest = sha256(&digest);
    }
}
