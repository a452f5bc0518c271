//! Sending, reactions, edits, deletions and settings, in direct conversations and groups alike.

use std::io::{Read, Seek};

use ourspace_e2ee::{
    chat::SMALL_FILE,
    details::{Details, Event, MAX_TIMER},
    file::encrypted_size,
};
use ourspace_protocol::{host::community::FILE_BYTES, tox::Peer};
use ourspace_store::{ChangeScope, MessageBody, Private, Stage, StoredMessage, Writer};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{Addressee, FileOptions, Snapshot};
use crate::{
    handle::Messages,
    messages::{
        ChatError, ChatStatus, MAX_TEXT, MessageError, MessageId, MessageView, changes,
        conversation, files,
        groups::{Group, delivery},
        history,
    },
};

/// A draft may be longer than a message, so that it can still be split.
const MAX_DRAFT: usize = 8 * MAX_TEXT;

/// A change to a message that everyone in its conversation sees.
#[derive(Clone)]
pub enum MessageChange {
    /// Replaces the user's reaction with an emoji, or removes it if that is empty.
    React(String),
    /// Replaces the text of the user's message.
    Edit(String),
    /// Deletes the user's message for everyone.
    Delete,
}

/// New settings of a conversation. `None` keeps one as it is.
#[derive(Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ConversationChange {
    /// Whether it causes no notifications, on all of the user's devices.
    pub muted: Option<bool>,
    /// The seconds after which everyone's new messages disappear; zero for never.
    pub timer: Option<u64>,
    /// The unsent text on this device.
    pub draft: Option<String>,
    /// Whether it comes first in the list, on all of the user's devices.
    pub pinned: Option<bool>,
    /// Whether it is in the archive, likewise. A new message takes it out, unless it is muted.
    pub archived: Option<bool>,
}

ourspace_store::redacted_debug!(MessageChange, ConversationChange);

/// A message that can be answered or changed.
fn find(private: Private<'_>, peer: Peer, id: MessageId) -> Result<StoredMessage, MessageError> {
    private
        .message(peer, id)?
        .filter(|one| !one.text.is_empty() && !matches!(one.body, MessageBody::Call(_)))
        .ok_or(MessageError::NotFound)
}

/// Methods fail with a [`ChatError`], and change nothing then.
impl Messages<'_> {
    /// Stores a message, which the daemon delivers. This adds or accepts the contact if necessary. It may answer another
    /// message, or be the caption of the album that was just sent.
    pub fn send_text(
        self,
        to: Addressee,
        text: &str,
        reply_to: Option<MessageId>,
        album: Option<u32>,
    ) -> Result<MessageView, ChatError> {
        self.queue(
            to,
            history::checked(text)?,
            MessageBody::Text,
            Details {
                reply_to,
                album,
                ..Details::default()
            },
            None,
        )
    }

    /// Like [`send_text`](Self::send_text), with a file. A photo or a video loses its metadata by default.
    pub fn send_file(
        self,
        to: Addressee,
        name: &str,
        input: impl Read + Seek,
        options: FileOptions,
    ) -> Result<MessageView, ChatError> {
        let FileOptions {
            original,
            voice,
            reply_to,
            album,
            waveform,
        } = options;
        self.queue_file(
            to,
            name,
            input,
            original,
            Details {
                reply_to,
                voice,
                album,
                waveform,
                ..Details::default()
            },
        )
    }

    /// Sends a copy of a message, without its author. A file loses its metadata, and gets a new key.
    pub fn forward(
        self,
        from: Peer,
        id: MessageId,
        to: Addressee,
    ) -> Result<MessageView, ChatError> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let message = find(private, from, id)?;
        if private
            .expired_messages(self.0.now())?
            .contains(&message.number)
        {
            return Err(MessageError::NotFound.into());
        }
        let Details {
            voice,
            album,
            waveform,
            ..
        } = private
            .details(message.number)?
            .map(|one| one.details)
            .unwrap_or_default();
        let details = Details {
            voice,
            album,
            waveform,
            forwarded: true,
            ..Details::default()
        };
        let file = files::open(&reader, &message)?;
        drop(reader);
        if message.body == MessageBody::Text {
            return self.queue(
                to,
                history::checked(&message.text)?,
                message.body,
                details,
                None,
            );
        }
        let mut copy = tempfile::tempfile_in(self.0.home().path())?;
        std::io::copy(
            &mut file.ok_or(MessageError::NotDownloaded)?.reader(0),
            &mut copy,
        )?;
        self.queue_file(to, &message.text, copy, false, details)
    }

    fn queue_file(
        self,
        to: Addressee,
        name: &str,
        input: impl Read + Seek,
        original: bool,
        details: Details,
    ) -> Result<MessageView, ChatError> {
        let staged = if details.voice {
            files::stage_voice(self.0.home(), input)?
        } else {
            files::stage(self.0.home(), input, original)?
        };
        let is_large = staged
            .body
            .file()
            .is_some_and(|file| file.size > SMALL_FILE);
        // A group's files go through its holders.
        if is_large
            && !matches!(to.peer, Peer::Group(_))
            && (ourspace_platform::IN_BROWSER
                || self.0.home().is_tor_only().map_err(MessageError::from)?)
        {
            return Err(MessageError::FileNeedsTox.into());
        }
        let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
        let name = staged
            .extension
            .map_or_else(|| name.to_owned(), |new| format!("{stem}.{new}"));
        let mut sent = self.queue(
            to,
            files::name(&name),
            staged.body,
            details,
            Some(staged.stage),
        )?;
        sent.extras.display.unplayable_codec = staged.unplayable_codec;
        Ok(sent)
    }

    fn queue(
        self,
        to: Addressee,
        text: String,
        body: MessageBody,
        details: Details,
        stage: Option<Stage<'_>>,
    ) -> Result<MessageView, ChatError> {
        self.in_conversation(to, |writer| {
            let private = writer.private();
            // The quoted message may have been deleted while the reply was typed.
            if let Some(id) = details.reply_to {
                let quoted = private.message(to.peer, id)?;
                quoted
                    .filter(|one| !matches!(one.body, MessageBody::Call(_)))
                    .ok_or(MessageError::NotFound)?;
            }
            match stage {
                Some(stage) => writer.keep(stage)?,
                None if details.forwarded => {}
                None => conversation::put_draft(writer, to.peer, "")?,
            }
            let message = find(
                private,
                to.peer,
                self.store_own(writer, to.peer, text, body, details)?,
            )?;
            let size = message.body.file().map_or(0, |file| file.size);
            // A group's large file is pending until the user's mirror has it.
            let awaited = match message.peer {
                Peer::Group(_) => {
                    Some(self.0.account()).filter(|_| encrypted_size(size) > FILE_BYTES)
                }
                peer => peer.account().filter(|_| size > SMALL_FILE),
            };
            if let Some(account) = awaited {
                private.put_pending_file(message.number, account, self.0.now())?;
            }
            Ok(MessageView::new(
                private,
                self.0.account(),
                self.0.now(),
                message,
                &ChatStatus::default(),
            )?)
        })
    }

    /// Runs a job, after adding or accepting the contact unless it is a group.
    fn in_conversation<T>(
        self,
        to: Addressee,
        job: impl FnOnce(&Writer<'_>) -> Result<T, ChatError>,
    ) -> Result<T, ChatError> {
        let peer = self.0.home().store().read()?.private()?.resolve(to.peer)?;
        if let Peer::Group(_) = peer {
            self.write(|writer| {
                writer.set_scope(ChangeScope::People);
                job(writer)
            })
        } else {
            self.with_contact(to, job)
        }
    }

    fn store_own(
        self,
        writer: &Writer<'_>,
        peer: Peer,
        text: String,
        body: MessageBody,
        details: Details,
    ) -> Result<MessageId, ChatError> {
        let private = writer.private();
        let now = self.0.now();
        if let Some(group) = Group::load(private, peer)? {
            return delivery::send(writer, self.0.account(), &group, text, body, details, now);
        }
        if details.event.is_some() && peer.account().is_none() {
            return Err(ChatError::PlainTox);
        }
        Ok(history::send(
            writer,
            self.0.account(),
            peer,
            text,
            body,
            details,
            now,
        )?)
    }

    fn send_event(self, writer: &Writer<'_>, peer: Peer, event: Event) -> Result<(), ChatError> {
        // An edit disappears too, even where its target never arrives.
        let timer = match &event {
            Event::Edit { target, .. } => {
                let private = writer.private();
                private
                    .details(find(private, peer, *target)?.number)?
                    .and_then(|one| one.details.timer)
            }
            _ => None,
        };

        self.store_own(
            writer,
            peer,
            String::new(),
            MessageBody::Text,
            Details {
                event: Some(event),
                timer,
                ..Details::default()
            },
        )
        .map(drop)
    }

    /// Changes a message for everyone, and returns it unless it is deleted.
    pub fn change(
        self,
        peer: Peer,
        target: MessageId,
        change: MessageChange,
    ) -> Result<Option<MessageView>, ChatError> {
        self.in_conversation(peer.into(), |writer| {
            let private = writer.private();
            let message = find(writer.private(), peer, target)?;
            let event = match change {
                MessageChange::React(text) => Event::React {
                    target,
                    emoji: changes::emoji(text.trim())
                        .ok_or(ChatError::NotEmoji)?
                        .to_owned(),
                },
                _ if !message.outgoing => return Err(ChatError::NotAuthor),
                MessageChange::Edit(_) if message.body != MessageBody::Text => {
                    return Err(ChatError::NotText);
                }
                MessageChange::Edit(text) => Event::Edit {
                    target,
                    text: history::checked(&text)?,
                },
                MessageChange::Delete => Event::Delete { target },
            };
            self.send_event(writer, peer, event)?;
            let changed = private
                .message(peer, target)?
                .filter(|one| !one.text.is_empty());
            Ok(changed
                .map(|one| {
                    MessageView::new(
                        private,
                        self.0.account(),
                        self.0.now(),
                        one,
                        &ChatStatus::default(),
                    )
                })
                .transpose()?)
        })
    }

    /// Changes the settings of a conversation. In a group, only an admin can change the timer.
    pub fn change_conversation(
        self,
        peer: Peer,
        change: &ConversationChange,
    ) -> Result<(), ChatError> {
        let seconds = change
            .timer
            .map(|timer| {
                u32::try_from(timer)
                    .ok()
                    .filter(|timer| *timer <= MAX_TIMER)
                    .ok_or(ChatError::Timer)
            })
            .transpose()?;
        let group = Group::load(self.0.home().store().read()?.private()?, peer)?;
        if let Some((group, seconds)) = group
            .as_ref()
            .zip(seconds)
            .filter(|(group, seconds)| group.timer != *seconds)
        {
            self.0
                .chats()
                .edit(group.id.peer(), |editor| editor.set_timer(seconds))?;
        }
        let seconds = seconds.filter(|_| group.is_none());
        let job = |writer: &Writer<'_>| {
            let now = self.0.now();
            match &change.draft {
                Some(draft) if draft.len() > MAX_DRAFT => {
                    return Err(MessageError::TooLong(draft.len()).into());
                }
                Some(draft) => conversation::put_draft(writer, peer, draft)?,
                None => {}
            }
            if let Some(muted) = change.muted {
                conversation::change(writer, peer, now, |state| {
                    state.muted = (now.max(state.muted.0 + 1), muted)
                })?;
            }
            if change.pinned.or(change.archived).is_some() {
                conversation::arrange(writer, peer, now, change.pinned, change.archived)?;
            }
            match seconds {
                Some(seconds) if seconds != conversation::timer(writer.private(), peer)? => {
                    self.send_event(writer, peer, Event::Timer { seconds })
                }
                _ => Ok(()),
            }
        };
        match (seconds, change.muted.or(change.pinned).or(change.archived)) {
            (Some(_), _) => self.in_conversation(peer.into(), job),
            (None, Some(_)) => self.write(job),
            (None, None) => self.0.home().store().write(job),
        }
    }
}

impl Snapshot<'_> {
    /// The message that comes `distance` places after another. As the `before` of
    /// [`messages`](Self::messages), it gives a page around that one.
    pub fn message_after(
        &self,
        peer: Peer,
        id: MessageId,
        distance: usize,
    ) -> Result<Option<MessageId>, MessageError> {
        Ok(self.reader.private()?.message_after(peer, id, distance)?)
    }
}
