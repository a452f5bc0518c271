//! Drafts, their images and their schedule. A draft has the ID that its article will have.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId, canonical},
        state::FeedState as _,
    },
    hash::sha256,
    limits,
    time::{Millis, rfc3339},
};
use ourspace_store::{Private, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    error::{ArticleError, Result},
    fields::Article,
};
use crate::{
    home::held::{self, FAILED_DRAFTS, SCHEDULED_DRAFTS},
    publishing::{
        attach::{self, AttachError},
        compose,
        reply_policy::ReplyPolicy,
    },
};

pub(crate) const CONFIRMED: &str = "drafts.confirmed_times";
/// A draft may outgrow an article, so that the excess is not lost.
const MAX_BYTES: usize = 8 * limits::TEXT_BYTES;
/// Up to this many images are kept, also those that the text no longer names.
const MAX_IMAGES: usize = 2 * limits::ATTACHMENTS;

/// What the author writes. Empty fields are unset.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Content {
    /// The title, in plain text.
    pub title: String,
    /// Markdown. An image's destination is the name of a draft's image, or the path of an attachment.
    pub text: String,
    /// The slug, the summary, and the cover as such a name or path.
    #[serde(flatten)]
    pub fields: Article,
    /// The cover's alt text.
    pub cover_alt: String,
    /// Tags besides those in the text.
    pub tags: Vec<String>,
    /// The language (BCP 47).
    pub language: String,
    /// Who may reply.
    pub replies: ReplyPolicy,
}

ourspace_store::redacted_debug!(Content);

/// An unpublished article, or unpublished changes to one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ArticleDraft {
    /// The ID that the article has or will have.
    pub id: ItemId,
    /// When it was saved, in milliseconds. It rises with every change.
    pub revision: Millis,
    /// When the published version that it changes was written.
    pub base: Option<Millis>,
    /// The time that it was scheduled for (RFC 3339).
    pub publish_at: Option<String>,
    /// Whether it will be published then. A restore or a problem ends that.
    pub scheduled: bool,
    /// Why it was not published at that time.
    pub problem: Option<String>,
    /// Present if it is a scheduled post rather than an article.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub post: Option<super::planned::PlannedPost>,
    /// The version that is published at that time, if the editor has autosaved changes since.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scheduled_version: Option<Box<Content>>,
    /// What the author wrote.
    #[serde(flatten)]
    pub content: Content,
}

impl ArticleDraft {
    pub(crate) fn new(id: ItemId, content: Content) -> Self {
        Self {
            id,
            revision: 0,
            base: None,
            publish_at: None,
            scheduled: false,
            problem: None,
            post: None,
            scheduled_version: None,
            content,
        }
    }

    /// Its title, or else the start of a scheduled post.
    #[must_use]
    pub fn label(&self) -> String {
        match self.post.is_some() && self.content.title.is_empty() {
            true => {
                ourspace_protocol::feed::clean::line(&self.content.text, 80).unwrap_or_default()
            }
            false => self.content.title.clone(),
        }
    }

    /// A published article, for editing.
    pub(crate) fn of(item: &Item) -> Option<Self> {
        let fields = Article::of(item)?;
        let cover = item
            .attachments
            .iter()
            .find(|one| one.file.path == fields.cover);
        let content = Content {
            title: item.title.clone()?,
            text: ourspace_text::autolink::without_markup(&item.text).replace("\n\n\\[^", "\n\n[^"),
            cover_alt: cover.map(|cover| cover.alt.clone()).unwrap_or_default(),
            fields,
            tags: item.labels.tags.clone(),
            language: item.labels.language.clone().unwrap_or_default(),
            replies: ReplyPolicy::of(item),
        };
        Some(Self {
            revision: item.written(),
            base: Some(item.written()),
            ..Self::new(item.id, content)
        })
    }
}

/// The times at which drafts are due.
pub(crate) fn schedule(
    private: Private<'_>,
) -> std::result::Result<BTreeMap<ItemId, Millis>, StoreError> {
    Ok(private.setting(SCHEDULED_DRAFTS)?.unwrap_or_default())
}

/// For each scheduled draft, a time that has certainly come, whatever the clock says.
pub(crate) fn confirmed_times(
    private: Private<'_>,
) -> std::result::Result<BTreeMap<ItemId, Millis>, StoreError> {
    Ok(private.setting(CONFIRMED)?.unwrap_or_default())
}

pub(crate) fn confirm_time(writer: &Writer<'_>, id: ItemId, time: Millis) -> Result<()> {
    let schedule = schedule(writer.private())?;
    let mut all = confirmed_times(writer.private())?;
    all.retain(|id, _| schedule.contains_key(id));
    all.insert(id, time);
    Ok(writer.put_setting(CONFIRMED, &all)?)
}

/// Schedules a draft or cancels that for the user, who thereby confirms the clock.
pub(crate) fn set_schedule(
    writer: &Writer<'_>,
    id: ItemId,
    at: Option<Millis>,
    now: Millis,
) -> Result<ArticleDraft> {
    confirm_time(writer, id, now)?;
    reschedule(writer, id, at, None)
}

fn set_due(writer: &Writer<'_>, id: ItemId, at: Option<Millis>) -> Result<()> {
    held::release_draft(writer, id)?;
    writer.remove_setting(&format!("{FAILED_DRAFTS}{id}"))?;
    let mut all = schedule(writer.private())?;
    all.remove(&id);
    all.extend(at.map(|at| (id, at)));
    Ok(writer.put_setting(SCHEDULED_DRAFTS, &all)?)
}

pub(crate) fn get(private: Private<'_>, id: ItemId) -> Result<Option<ArticleDraft>> {
    let scheduled = schedule(private)?.contains_key(&id);
    Ok(private
        .draft(id)?
        .map(|draft| ArticleDraft { scheduled, ..draft }))
}

/// Changes a stored draft.
pub(crate) fn update(
    writer: &Writer<'_>,
    id: ItemId,
    change: impl FnOnce(&mut ArticleDraft),
) -> Result<ArticleDraft> {
    let mut draft = get(writer.private(), id)?.ok_or(ArticleError::NotFound)?;
    change(&mut draft);
    writer.private().put_draft(id, &draft)?;
    Ok(draft)
}

/// Schedules a draft or cancels that, perhaps because of a problem.
pub(crate) fn reschedule(
    writer: &Writer<'_>,
    id: ItemId,
    at: Option<Millis>,
    problem: Option<String>,
) -> Result<ArticleDraft> {
    set_due(writer, id, at)?;
    if problem.is_some()
        && get(writer.private(), id)?.is_some_and(|draft| draft.publish_at.is_some())
    {
        writer.put_setting(&format!("{FAILED_DRAFTS}{id}"), &id)?;
    }
    update(writer, id, |draft| {
        (draft.publish_at, draft.problem) = (at.map(rfc3339), problem)
    })
}

pub(crate) fn delete(writer: &Writer<'_>, id: ItemId) -> Result<bool> {
    set_due(writer, id, None)?;
    Ok(writer.private().delete_draft(id)?)
}

/// Saves a draft. If it has changed since the `seen` revision, this becomes a new draft beside it.
pub(crate) fn save(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    id: Option<ItemId>,
    seen: Option<Millis>,
    content: Content,
) -> Result<ArticleDraft> {
    if canonical(&content).len() > MAX_BYTES {
        return Err(ArticleError::Invalid(format!(
            "a draft can have at most {MAX_BYTES} bytes; split it"
        )));
    }
    let private = writer.private();
    let feed = writer.feed(own)?;
    let current = match id {
        Some(id) => match (get(private, id)?, feed.versions(id)?.first()) {
            (Some(draft), _) => Some(draft).filter(|draft| {
                seen.is_none_or(|seen| seen == draft.revision) || draft.content == content
            }),
            (None, Some(item)) => ArticleDraft::of(item).map(|draft| ArticleDraft {
                base: seen.or(draft.base),
                ..draft
            }),
            (None, None) => Some(ArticleDraft::new(id, Content::default())),
        },
        None => None,
    };
    let mut draft = match current {
        Some(draft) if feed.tombstone(draft.id)?.is_none() => draft,
        _ => ArticleDraft::new(compose::fresh_id(&feed)?, Content::default()),
    };
    if let Some(original) = id.filter(|id| *id != draft.id) {
        draft.post = get(private, original)?.and_then(|one| one.post);
        for name in private.draft_images(original)? {
            private.set_draft_image(
                draft.id,
                &name,
                private.draft_image(original, &name)?.as_deref(),
            )?;
        }
    }
    if draft.post.as_ref().is_some_and(|post| post.alts.is_empty())
        && content.text.trim().is_empty()
        && content.title.is_empty()
    {
        return Err(ArticleError::Invalid(
            "a post needs a text or a file".to_owned(),
        ));
    }
    if draft.content != content || draft.revision == 0 {
        (draft.content, draft.revision) = (content, compose::after(draft.revision, now));
    }
    private.put_draft(draft.id, &draft)?;
    Ok(draft)
}

/// Checks an image, and returns its name and a form of it that browsers show.
pub(crate) fn prepare_image(bytes: Vec<u8>) -> Result<(String, Vec<u8>)> {
    let bytes = attach::decodable(bytes).map_err(AttachError::from)?;
    ourspace_media::avatar(&bytes).map_err(AttachError::from)?;
    Ok((
        format!("image-{}", HEXLOWER.encode(&sha256(&bytes)[..6])),
        bytes,
    ))
}

pub(crate) fn add_image(private: Private<'_>, id: ItemId, name: &str, bytes: &[u8]) -> Result<()> {
    let draft = get(private, id)?.ok_or(ArticleError::NotFound)?;
    let versions = [Some(&draft.content), draft.scheduled_version.as_deref()];
    let names = private.draft_images(id)?;
    if names.len() >= MAX_IMAGES {
        let unused = names.iter().find(|name| {
            let mut all = versions.iter().flatten();
            all.all(|one| **name != one.fields.cover && !one.text.contains(*name))
        });
        private.set_draft_image(id, unused.ok_or_else(too_many_images)?, None)?;
    }
    Ok(private.set_draft_image(id, name, Some(bytes))?)
}

pub(super) fn too_many_images() -> ArticleError {
    ArticleError::Invalid(format!(
        "an article can have at most {} images",
        limits::ATTACHMENTS
    ))
}
