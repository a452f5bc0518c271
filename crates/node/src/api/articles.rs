//! Articles: drafts, schedules and publishing.

use std::cmp::Reverse;

use ourspace_protocol::{
    feed::model::{Attachment, File, Item, ItemId},
    time::{MAX_MILLIS, Millis},
};

use super::{Sent, Snapshot, Wake};
use crate::{
    blog::articles::{
        ArticleDraft, ArticleError, ArticleFile, Content, Destination, Outcome, drafts,
        publish::{self, Prepared},
        sources,
    },
    handle::Articles,
    publishing::compose::Posted,
};

type Result<T> = std::result::Result<T, ArticleError>;

/// Methods fail with an [`ArticleError`], and lose no draft then.
impl<'n> Articles<'n> {
    /// Saves a new draft, or changes to a draft or an article. If the draft has changed since the
    /// `seen` revision, both are kept, and the result has a new ID.
    pub fn save_draft(
        self,
        id: Option<ItemId>,
        seen: Option<Millis>,
        content: Content,
    ) -> Result<ArticleDraft> {
        self.0.home().store().write(|writer| {
            let id = drafts::save(writer, self.0.account(), self.0.now(), id, seen, content)?.id;
            drafts::update(writer, id, |draft| draft.scheduled_version = None)
        })
    }

    /// The same for changes that the author has not confirmed. What is scheduled stays as it is.
    pub fn autosave_draft(
        self,
        id: Option<ItemId>,
        seen: Option<Millis>,
        content: Content,
    ) -> Result<ArticleDraft> {
        self.0.home().store().write(|writer| {
            let old = id.map_or(Ok(None), |id| drafts::get(writer.private(), id))?;
            let new = drafts::save(writer, self.0.account(), self.0.now(), id, seen, content)?;
            let old = old.filter(|old| old.id == new.id && old.publish_at.is_some());
            let version = old.map(|old| old.scheduled_version.unwrap_or(Box::new(old.content)));
            drafts::update(writer, new.id, |draft| {
                draft.scheduled_version = version.filter(|version| **version != draft.content);
            })
        })
    }

    /// Adds an image to a draft, and returns the name by which the text or the cover refers to it.
    pub fn add_draft_image(self, id: ItemId, image: impl std::io::Read) -> Result<String> {
        let (name, bytes) = drafts::prepare_image(crate::publishing::attach::whole(image)?)?;
        self.0
            .home()
            .store()
            .write(|writer| drafts::add_image(writer.private(), id, &name, &bytes))?;
        Ok(name)
    }

    /// Deletes a draft. A published version stays.
    pub fn delete_draft(self, id: ItemId) -> Result<()> {
        self.0.home().store().write(|writer| {
            drafts::delete(writer, id)?
                .then_some(())
                .ok_or(ArticleError::NotFound)
        })
    }

    /// Checks a draft and schedules it, or cancels its schedule.
    pub fn schedule_draft(self, id: ItemId, at: Option<Millis>) -> Result<ArticleDraft> {
        if let Some(at) = at {
            if !(self.0.now() + 1..MAX_MILLIS).contains(&at) {
                return Err(ArticleError::Past);
            }
            if self.0.snapshot()?.draft(id)?.post.is_none() {
                self.prepare_draft(id, at, false)?;
            }
        }
        self.0.home().store().write(|writer| {
            drafts::update(writer, id, |draft| draft.scheduled_version = None)?;
            drafts::set_schedule(writer, id, at, self.0.now())
        })
    }

    /// Publishes a draft, and deletes it in the same transaction.
    pub fn publish_draft(self, id: ItemId) -> Result<Sent<Posted>> {
        self.publish_draft_at(id, None)
    }

    /// With `is_due`, it prepares the version that was scheduled.
    fn prepare_draft(
        self,
        id: ItemId,
        date: Millis,
        is_due: bool,
    ) -> Result<(ArticleDraft, Prepared<'n>)> {
        let store = self.0.home().store();
        let draft = drafts::get(store.read()?.private()?, id)?.ok_or(ArticleError::NotFound)?;
        let mut version = draft.clone();
        if let Some(content) = version.scheduled_version.take().filter(|_| is_due) {
            version.content = *content;
        }
        let prepared = publish::prepare(self.0.home(), self.0.account(), &version, date, |name| {
            Ok(store.read()?.private()?.draft_image(id, name)?)
        });
        if matches!(prepared, Err(ArticleError::Conflict)) {
            // The user is told once, and can then replace that version.
            let base = store
                .read()?
                .item(self.0.account(), id)?
                .map(|item| item.written());
            store.write(|writer| {
                drafts::reschedule(writer, id, None, Some(ArticleError::Conflict.to_string()))?;
                drafts::update(writer, id, |draft| draft.base = base)
            })?;
        }
        Ok((draft, prepared?))
    }

    /// A scheduled article is dated as it was `due`, so that every device makes the same item.
    pub(crate) fn publish_draft_at(self, id: ItemId, due: Option<Millis>) -> Result<Sent<Posted>> {
        let stored = drafts::get(self.0.home().store().read()?.private()?, id)?;
        if let Some(draft) = stored
            && let Some(post) = draft.post.clone()
        {
            return match due.is_none() || draft.scheduled {
                true => self.0.publish_planned(draft, post),
                false => Err(ArticleError::Conflict),
            };
        }
        let (draft, prepared) =
            self.prepare_draft(id, due.unwrap_or_else(|| self.0.now()), due.is_some())?;
        let has_later_changes = due.is_some() && draft.scheduled_version.is_some();
        let now = if due.is_some() {
            self.0.safe_time()
        } else {
            self.0.now()
        };
        let posted = self
            .with_mentions(prepared)
            .commit(self.0.home(), now, |writer| {
                let is_cancelled =
                    due.is_some() && drafts::schedule(writer.private())?.get(&id) != due.as_ref();
                if is_cancelled || drafts::get(writer.private(), id)? != Some(draft) {
                    return Err(ArticleError::Conflict);
                }
                match has_later_changes {
                    true => drafts::reschedule(writer, id, None, None).map(drop),
                    false => drafts::delete(writer, id).map(drop),
                }
            })?;
        if has_later_changes {
            // They stay as a draft that changes the published article.
            let store = self.0.home().store();
            let base = store
                .read()?
                .item(posted.account, id)?
                .map(|item| item.written());
            store.write(|writer| {
                drafts::update(writer, id, |draft| {
                    (draft.base, draft.scheduled_version) = (base, None)
                })
            })?;
        }
        self.0.daemon().wake(Wake::Changed);
        Ok(Sent::Done(posted))
    }

    fn with_mentions<'p>(self, mut prepared: Prepared<'p>) -> Prepared<'p> {
        self.0
            .add_mentions(&prepared.item.text, &mut prepared.item.labels.mentions);
        prepared
    }

    /// Publishes or updates the article of a file, or saves or schedules it as the file says.
    pub fn publish_file(self, file: &ArticleFile, destination: Destination) -> Result<Outcome> {
        let home = self.0.home();
        let own = self.0.account();
        let now = self.0.now();
        let id = sources::resolve(&home.store().read()?, own, file, destination)?;
        let base = home
            .store()
            .read()?
            .item(own, id)?
            .map(|item| item.written());
        // Updating a scheduled article does not publish it early.
        let due = drafts::schedule(home.store().read()?.private()?)?.remove(&id);
        let date = file.publish_at.or(file.date.max(due));
        let date = date.unwrap_or(now);
        let is_update = base.is_some();
        let draft = ArticleDraft {
            base,
            ..ArticleDraft::new(id, file.content.clone())
        };
        let prepared = publish::prepare(home, own, &draft, date, |name| {
            Ok(file.images.get(name).cloned())
        });
        let digest = prepared
            .as_ref()
            .ok()
            .map(|prepared| sources::digest(&prepared.item));
        let is_public = !file.is_draft && file.expiry.is_none_or(|expiry| expiry > now.max(date));
        // A draft need not be valid yet.
        let Some(mut prepared) = is_public
            .then_some(prepared)
            .transpose()?
            .filter(|_| date <= now)
        else {
            let draft = Some(self.save_file(id, file, is_public.then_some(date), digest)?);
            return Ok(Outcome {
                draft,
                posted: None,
                is_update,
            });
        };
        if !is_update && date < now {
            prepared.item.written = Some(now);
        }
        let posted = self
            .with_mentions(prepared)
            .commit(home, self.0.now(), |writer| {
                drafts::delete(writer, id)?;
                sources::remember(writer, id, file, None, digest)
            })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(Outcome {
            posted: Some(posted),
            draft: None,
            is_update,
        })
    }

    fn save_file(
        self,
        id: ItemId,
        file: &ArticleFile,
        at: Option<Millis>,
        digest: Option<String>,
    ) -> Result<ArticleDraft> {
        self.0.home().store().write(|writer| {
            drafts::delete(writer, id)?;
            let ArticleDraft { id, revision, .. } = drafts::save(
                writer,
                self.0.account(),
                self.0.now(),
                Some(id),
                None,
                file.content.clone(),
            )?;
            for (name, bytes) in &file.images {
                drafts::add_image(writer.private(), id, name, bytes)?;
            }
            sources::remember(writer, id, file, Some(revision), digest)?;
            drafts::set_schedule(writer, id, at, self.0.now())
        })
    }
}

impl Snapshot<'_> {
    /// The drafts, the last one saved first.
    pub fn drafts(&self) -> Result<Vec<ArticleDraft>> {
        let private = self.reader.private()?;
        let mut all: Vec<ArticleDraft> = private.drafts()?;
        let schedule = drafts::schedule(private)?;
        all.iter_mut()
            .for_each(|draft| draft.scheduled = schedule.contains_key(&draft.id));
        all.sort_by_key(|draft| Reverse(draft.revision));
        Ok(all)
    }

    /// A draft, or one of the user's articles in the form of one.
    pub fn draft(&self, id: ItemId) -> Result<ArticleDraft> {
        sources::current(&self.reader, self.own, id)?.ok_or(ArticleError::NotFound)
    }

    /// An image of a draft.
    pub fn draft_image(&self, id: ItemId, name: &str) -> Result<Vec<u8>> {
        self.reader
            .private()?
            .draft_image(id, name)?
            .ok_or(ArticleError::NotFound)
    }

    /// The item that a draft would become. The paths of its new images are their names.
    pub fn preview_draft(&self, content: &Content) -> Result<Item> {
        publish::build(content, self.now, |name| {
            match name.starts_with("image-") || name.starts_with("media/") {
                true => Ok(Attachment::new(
                    File {
                        path: name.to_owned(),
                        size: 0,
                        mime: "image/webp".to_owned(),
                        pixels: None,
                    },
                    "",
                )),
                false => Err(ArticleError::MissingImage(name.to_owned())),
            }
        })
    }
}
