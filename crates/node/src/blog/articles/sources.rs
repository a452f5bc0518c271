//! Which article a Markdown file belongs to, so that publishing it again is an update.

use std::{
    collections::{BTreeMap, HashSet},
    path::Path,
};

use ourspace_import::archives::markdown::slug_of_path;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId, canonical},
        state::FeedState as _,
    },
    hash::sha256,
    time::Millis,
};
use ourspace_store::{Reader, Writer};
use ourspace_text::markdown_source::map_images;
use serde::{Deserialize, Serialize};

use super::{
    drafts::{self, ArticleDraft, Content},
    error::{ArticleError, Result},
    file::ArticleFile,
    publish::{slug_of, with_slug},
};
use crate::publishing::compose::Posted;

const SETTING: &str = "articles.sources";

/// The article that a file becomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
    /// The [`digest`] of the article that the file makes.
    digest: Option<String>,
}

type Sources = BTreeMap<ItemId, Source>;

pub(crate) fn remember(
    writer: &Writer<'_>,
    id: ItemId,
    file: &ArticleFile,
    revision: Option<Millis>,
    digest: Option<String>,
) -> Result<()> {
    let mut all: Sources = writer.setting(SETTING)?.unwrap_or_default();
    let path = file.path.to_string_lossy().into_owned();
    all.retain(|_, source| source.path != path);
    all.insert(
        id,
        Source {
            path,
            revision,
            digest,
        },
    );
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

/// A hash of what the editor can change, apart from the paths of images.
pub(crate) fn digest(item: &Item) -> String {
    let Content {
        title,
        text,
        fields,
        tags,
        replies,
        ..
    } = ArticleDraft::of(item)
        .map(|draft| draft.content)
        .unwrap_or_default();
    let parts = (
        title,
        map_images(&text, |_, _| Some(String::new())),
        fields.summary,
        fields.cover.rsplit('/').next(),
        tags,
        replies,
    );
    data_encoding::HEXLOWER.encode(&sha256(canonical(&parts).as_bytes())[..8])
}

/// Whether two thirds of the old text are still there.
fn shares_text(old: &Content, new: &Content) -> bool {
    let words: HashSet<(&str, &str)> = new
        .text
        .split_whitespace()
        .zip(new.text.split_whitespace().skip(1))
        .collect();
    let pairs = || {
        old.text
            .split_whitespace()
            .zip(old.text.split_whitespace().skip(1))
    };
    old.text.trim() == new.text.trim()
        || 3 * pairs().filter(|pair| words.contains(pair)).count() > 2 * pairs().count()
}

/// Whether a file is a new version of the article that it made before.
fn is_related(old: &Content, published: Option<&Item>, file: &ArticleFile) -> bool {
    let is_redated = file
        .date
        .zip(published)
        .is_some_and(|(date, item)| date != item.date);
    shares_text(old, &file.content)
        || !is_redated
            && (old.title == file.content.title || slug_of(old) == slug_of(&file.content))
}

/// Refuses to replace what was written in the app.
fn check_unedited(
    reader: &Reader<'_>,
    own: Account,
    id: ItemId,
    source: Option<&Source>,
) -> Result<ItemId> {
    match (
        drafts::get(reader.private()?, id)?,
        reader.item(own, id)?.zip(source),
    ) {
        (Some(draft), _) if source.and_then(|source| source.revision) != Some(draft.revision) => {
            refuse(
                id,
                "this article has a draft that was edited in the app; publish or delete that draft",
            )
        }
        (None, Some((item, source))) if source.digest != Some(digest(&item)) => refuse(
            id,
            "this article was edited elsewhere since this file was published; edit it there",
        ),
        _ => Ok(id),
    }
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
        Some(old) if is_related(&old.content, reader.item(own, old.id)?.as_ref(), file) => old.id,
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
            None => {
                check_not_imported(reader, own, file)?;
                return unused_id(reader, own, &slug);
            }
            // The file was moved, or published from another device.
            Some(old)
                if shares_text(&old.content, &file.content)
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
    check_unedited(reader, own, id, sources.get(&id))
}

/// `import` names an article after its file, and not after its title.
fn check_not_imported(reader: &Reader<'_>, own: Account, file: &ArticleFile) -> Result<()> {
    let path = file.path.to_string_lossy().replace('\\', "/");
    let mut named = file.content.clone();
    slug_of_path(&path).clone_into(&mut named.fields.slug);
    match with_slug(reader, own, &slug_of(&named), None)? {
        Some(old) if old.content.title == named.title && shares_text(&old.content, &named) => {
            refuse(
                old.id,
                &format!(
                    "this file seems to be the article {:?}; pass `--new` to publish it again",
                    old.content.title
                ),
            )
            .map(drop)
        }
        _ => Ok(()),
    }
}

/// An ID derived from the slug, so that two devices that publish one file make one article.
fn unused_id(reader: &Reader<'_>, own: Account, slug: &str) -> Result<ItemId> {
    let feed = reader.feed(own)?;
    let mut digest = sha256(format!("article {own} {slug}").as_bytes());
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
