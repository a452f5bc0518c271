//! Posts that are published later.

use std::io::{Cursor, Read};

use ourspace_protocol::{
    feed::model::canonical,
    limits,
    time::{MAX_MILLIS, Millis},
};

use super::{Composer, Node, Sent};
use crate::{
    blog::articles::{ArticleDraft, ArticleError, Content, PlannedPost, drafts},
    people::friends::posts::Readers,
    publishing::{
        attach,
        compose::{Draft, Key, Posted, Relation},
        polls::Poll,
        publish::PublishError,
    },
    sync::webfeeds::CARD,
};

/// The most bytes of a scheduled post's files, which wait in the database.
const MAX_BYTES: u64 = ourspace_media::PICTURE_BYTES;

fn invalid(why: &str) -> ArticleError {
    ArticleError::Invalid(why.to_owned())
}

impl Composer<'_> {
    /// Checks a post and its files, each with its alt text, and stores them to be published `at` a time.
    pub fn schedule(
        mut self,
        mut draft: Draft,
        files: Vec<(impl Read, String)>,
        at: Millis,
    ) -> Result<ArticleDraft, ArticleError> {
        if !(self.node.now() + 1..MAX_MILLIS).contains(&at) {
            return Err(ArticleError::Past);
        }
        if !matches!(self.relation, Relation::Post | Relation::Quote(_)) {
            return Err(invalid("replies, likes and reposts cannot be scheduled"));
        }
        let node = self.node;
        let now = node.now();
        let mut contents = Vec::new();
        let mut alts = Vec::new();
        let mut size = 0;
        for (file, alt) in files {
            let bytes = attach::whole(file)?;
            size += bytes.len() as u64;
            if size > MAX_BYTES || alts.len() == limits::ATTACHMENTS {
                return Err(invalid(
                    "a scheduled post can have at most 32 files, of 96 MiB in all",
                ));
            }
            draft
                .attachments
                .push(self.attacher.add(Cursor::new(&bytes), &alt, false)?);
            contents.push(bytes);
            alts.push(alt);
        }
        self.check(self.complete(draft.clone()))?;
        let post = Some(PlannedPost {
            audience: self.audience,
            audience_id: match self.readers {
                Some(Readers::Audience(id)) => Some(id),
                _ => None,
            },
            thread: self.thread,
            alts,
            quote: self.relation.target().cloned(),
            reply: None,
            labels: draft.labels,
            poll: self.poll.map(|poll| Poll {
                ends: poll.ends.saturating_sub(now).next_multiple_of(1_000),
                ..poll
            }),
            also: self.also,
            card: draft.more.remove(CARD),
            no_card: self.copying.no_card,
        });
        let content = Content {
            title: draft.title.unwrap_or_default(),
            text: draft.text,
            replies: self.replies,
            ..Content::default()
        };
        node.home().store().write(|writer| {
            let id = drafts::save(writer, node.account(), now, None, None, content)?.id;
            drafts::update(writer, id, |draft| draft.post = post)?;
            for (index, bytes) in contents.iter().enumerate() {
                writer
                    .private()
                    .set_draft_image(id, &format!("file-{index}"), Some(bytes))?;
            }
            drafts::set_schedule(writer, id, Some(at), now)
        })
    }
}

impl Node {
    /// Publishes a scheduled post, and deletes its draft. After a crash in between, the idempotency key
    /// keeps it from being published again.
    pub(crate) fn publish_planned(
        &self,
        draft: ArticleDraft,
        post: PlannedPost,
    ) -> Result<Sent<Posted>, ArticleError> {
        let store = self.home().store();
        let now = self.now();
        if self.safe_time() < now {
            return Err(invalid(
                "this computer's clock is ahead; correct it, and publish the post",
            ));
        }
        let id = draft.id;
        let (audience, relation) = post.destination();
        // A group may have been renamed, or deleted and its name given to other people.
        let audience = post.audience_id.map_or(audience, |_| Some("friends"));
        let mut composer = self.composer(audience, relation, now)?;
        composer.readers = post.audience_id.map(Readers::Audience).or(composer.readers);
        composer.also(&post.also).map_err(PublishError::from)?;
        composer.configure(
            post.poll.map(|poll| Poll {
                ends: now + poll.ends,
                ..poll
            }),
            draft.content.replies,
        )?;
        composer.continue_with(post.thread)?;
        composer.copying.no_card = post.no_card;
        let mut attachments = Vec::new();
        for (index, alt) in post.alts.iter().enumerate() {
            let name = format!("file-{index}");
            let bytes = store
                .read()?
                .private()?
                .draft_image(id, &name)?
                .ok_or(ArticleError::MissingImage(name))?;
            attachments.push(composer.attacher.add(Cursor::new(bytes), alt, false)?);
        }
        // Preparing the files takes time, in which the user may have changed their mind.
        if drafts::get(store.read()?.private()?, id)?.as_ref() != Some(&draft) {
            return Err(ArticleError::Conflict);
        }
        let posted = composer.publish(Draft {
            key: Some(Key::new(canonical(&("scheduled", id)).as_bytes(), &[])),
            title: Some(draft.content.title).filter(|title| !title.is_empty()),
            text: draft.content.text,
            labels: post.labels,
            more: post
                .card
                .map(|card| (CARD.to_owned(), card))
                .into_iter()
                .collect(),
            attachments,
            ..Draft::default()
        })?;
        store.write(|writer| drafts::delete(writer, id))?;
        Ok(posted)
    }
}
