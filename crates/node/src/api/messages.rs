//! Direct messages and contacts.

use std::cmp::Reverse;

use ourspace_platform::task::block_on;
use ourspace_protocol::{
    account::Account,
    seams::Tox,
    time::Millis,
    tox::{Peer, ToxError, ToxId},
};
use ourspace_store::{Contact, ContactState, FileState, StoreError, StoredMessage, Writer};

use super::{FollowTarget, Node, Snapshot, Wake};
use crate::handle::offload::offload;
use crate::{
    handle::Messages,
    messages::{
        ChatState, ChatStatus, ContactView, Inputs, MessageError, MessageId, MessageView, OpenFile,
        contacts,
        conversation::{self, Conversation},
        files, requests, service, view,
    },
    reading::read::ReadError,
};

/// The recipient that a user has named, from [`Messages::addressee`](crate::api::Messages::addressee).
#[derive(Clone, Copy, Debug)]
pub struct Addressee {
    /// The peer.
    pub peer: Peer,
    tox_id: Option<ToxId>,
}

/// How a file is sent.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileOptions {
    /// Keeps the metadata of a photo or a video.
    pub original: bool,
    /// Sends audio as a voice note.
    pub voice: bool,
    /// The message that it answers.
    pub reply_to: Option<MessageId>,
    /// Any number that the other files of its album have too.
    pub album: Option<u32>,
    /// The length and loudness of a voice note.
    pub waveform: Option<ourspace_e2ee::details::Waveform>,
}

impl From<Peer> for Addressee {
    fn from(peer: Peer) -> Self {
        Self { peer, tox_id: None }
    }
}

impl service::Host for Node {
    fn now(&self) -> Millis {
        self.daemon().now()
    }

    fn signing_time(&self) -> Millis {
        self.safe_time()
    }

    fn network_time(&self) -> Millis {
        self.daemon()
            .peer_time()
            .unwrap_or_else(|| self.daemon().now())
    }

    fn published(&self) {
        self.daemon().wake(Wake::Changed);
    }

    fn release_snapshots(&self) {
        self.daemon().release_snapshots();
    }

    fn unread_changed(&self) {
        self.refresh_clients();
    }
}

/// Methods fail with a [`MessageError`], and change nothing then.
impl Messages<'_> {
    /// Runs the daemon's message service until its messenger is stopped. Without a Tox client,
    /// messages travel in feeds only.
    pub fn run(self, inputs: Inputs, tox: Option<Box<dyn Tox>>) -> Result<(), MessageError> {
        block_on(self.serve(inputs, tox))
    }

    /// [`run`](Self::run), as the browser app needs it.
    pub async fn serve(
        self,
        inputs: Inputs,
        tox: Option<Box<dyn Tox>>,
    ) -> Result<(), MessageError> {
        offload!(self.0, [], |node| node.messages().serve(inputs, tox));
        match self.0.daemon().messenger() {
            Some(messenger) => service::run(self.0.home(), self.0, messenger, inputs, tox).await,
            None => Ok(()),
        }
    }

    /// Parses an address, a name, an invite link, a Tox ID or a contact's Tox key.
    pub fn addressee(self, text: &str) -> Result<Addressee, MessageError> {
        let addressee = match (text.parse::<ToxId>(), text.parse::<Peer>()) {
            (Ok(id), _) => Addressee {
                peer: Peer::Tox(id.key()),
                tox_id: Some(id),
            },
            (_, Ok(peer)) => peer.into(),
            (Err(error @ ToxError::Checksum), _) => return Err(error.into()),
            (Err(error), _) if text.len() > 60 && !text.contains(['.', '?', 'x']) => {
                return Err(error.into());
            }
            _ => {
                let target = text
                    .parse::<FollowTarget>()
                    .map_err(|error| error.to_string());
                let account = target.and_then(|target| {
                    self.0
                        .friends()
                        .target(&target)
                        .map_err(|error| error.to_string())
                });
                Peer::Account(account.map_err(MessageError::Target)?).into()
            }
        };
        let reader = self.0.home().store().read()?;
        let peer = reader.private()?.resolve(addressee.peer)?;
        let is_person = match peer {
            Peer::Group(_) => true,
            Peer::Account(account) => {
                account != self.0.account() && !reader.is_placeholder(account)?
            }
            Peer::Tox(key) => !reader
                .private()?
                .tox_devices_of(self.0.account())?
                .iter()
                .any(|one| one.id.key() == key),
        };
        is_person
            .then_some(Addressee { peer, ..addressee })
            .ok_or(MessageError::NotAPerson)
    }

    /// Starts or cancels the download of a message's file, unless it is complete.
    pub fn download_file(
        self,
        peer: Peer,
        id: MessageId,
        is_wanted: bool,
    ) -> Result<MessageView, MessageError> {
        self.write(|writer| {
            let private = writer.private();
            let find = || private.message(peer, id)?.ok_or(MessageError::NotFound);
            let message = find()?;
            if !files::is_stored(private, message.body.file().ok_or(MessageError::NotFound)?)? {
                let state = match message.peer {
                    _ if is_wanted => FileState::Wanted,
                    Peer::Account(_) | Peer::Group(_) => FileState::Offered,
                    // Another Tox client cannot be asked for a file.
                    Peer::Tox(_) => FileState::Failed,
                };
                private.set_file_state(message.number, state)?;
            }
            Ok(MessageView::new(
                private,
                self.0.account(),
                self.0.now(),
                find()?,
                &ChatStatus::default(),
            )?)
        })
    }

    /// Sends a contact request, or accepts one.
    pub fn add_contact(self, to: Addressee) -> Result<(), MessageError> {
        self.with_contact(to, |_| Ok::<_, MessageError>(()))
    }

    /// Disconnects a contact or declines a request, and ignores their requests from now on.
    pub fn remove_contact(self, peer: Peer) -> Result<(), MessageError> {
        self.write(|writer| contacts::remove(writer.private(), peer))?;
        self.0.refresh_clients();
        Ok(())
    }

    /// Deletes a message or a whole conversation from this device, and cancels its delivery.
    pub fn delete(self, peer: Peer, only: Option<MessageId>) -> Result<(), MessageError> {
        self.write(|writer| {
            writer
                .private()
                .contact(peer)?
                .ok_or(MessageError::NotFound)?;
            let deleted = writer.private().delete_messages(peer, only)?;
            if deleted.is_empty() && only.is_some() {
                return Err(MessageError::NotFound);
            }
            peer.account()
                .map_or(Ok(()), |to| requests::cancel_deleted(writer, to))?;
            Ok(deleted
                .into_iter()
                .flatten()
                .try_for_each(|cid| writer.release(cid))?)
        })
    }

    /// Marks a conversation as read. It only reads if that is so already.
    pub fn mark_read(self, peer: Peer) -> Result<(), MessageError> {
        let reader = self.0.home().store().read()?;
        let seen = reader
            .private()?
            .contact(peer)?
            .ok_or(MessageError::NotFound)?
            .read;
        let (count, read) = reader.private()?.unread_messages(peer, seen)?;
        drop(reader);
        if count > 0 {
            self.write(|writer| {
                let old = writer
                    .private()
                    .contact(peer)?
                    .ok_or(MessageError::NotFound)?;
                conversation::note_read(writer, peer, self.0.now())?;
                writer.private().put_contact(&Contact { read, ..old })?;
                Ok::<_, MessageError>(writer.private().start_timers(self.0.now())?)
            })?;
        }
        Ok(())
    }

    /// Tells a contact that the user is typing, for the next few seconds.
    pub fn report_typing(self, peer: Peer) {
        if let Some(messenger) = self.0.daemon().messenger() {
            messenger.typing(peer);
        }
    }

    pub(super) fn with_contact<T, E: From<MessageError> + From<StoreError>>(
        self,
        to: Addressee,
        job: impl FnOnce(&Writer<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let is_new = !self
            .0
            .home()
            .store()
            .read()?
            .private()?
            .is_contact(to.peer)?;
        if is_new {
            contacts::refresh(self.0.home(), self.0.account(), self.0.now())?;
        }
        let value = self.write(|writer| {
            contacts::add(writer, to.peer, to.tox_id, self.0.now())?;
            job(writer)
        })?;
        if let Some(account) = to.peer.account().filter(|_| is_new) {
            self.0.daemon().wake(Wake::Changed);
            self.0.daemon().find(account, Vec::new());
        }
        Ok(value)
    }

    pub(crate) fn write<T, E: From<MessageError> + From<StoreError>>(
        self,
        job: impl FnOnce(&Writer<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let value = self.0.home().store().write(job)?;
        if let Some(messenger) = self.0.daemon().messenger() {
            messenger.wake();
            messenger.notify();
        }
        Ok(value)
    }
}

impl Snapshot<'_> {
    pub(super) fn is_hidden(&self, peer: Peer) -> Result<bool, ReadError> {
        Ok(peer
            .account()
            .map_or(Ok(false), |account| self.reader.denies_account(account))?)
    }

    /// Whether a conversation causes no notifications.
    pub(super) fn is_silent(&self, peer: Peer) -> Result<bool, ReadError> {
        Ok(self.is_hidden(peer)?
            || Conversation::load(self.reader.private()?, peer)?
                .shared
                .muted
                .1)
    }

    /// Contacts, requests and earlier conversations: the pinned ones, then the latest first.
    pub fn contacts(&self, status: &ChatStatus) -> Result<Vec<ContactView>, ReadError> {
        let mut all = self.conversations(status)?;
        all.retain(|one| one.details.chat.is_none());
        Ok(all)
    }

    /// Like [`contacts`](Self::contacts), with the groups.
    pub fn conversations(&self, status: &ChatStatus) -> Result<Vec<ContactView>, ReadError> {
        let mut all = Vec::new();
        for one in self.reader.private()?.contacts()? {
            let view = self.contact_view(one, status)?;
            let is_listed = view.state.is_active()
                || view.state == ContactState::Incoming
                || view
                    .details
                    .chat
                    .as_ref()
                    .is_some_and(|chat| chat.state == ChatState::Joined)
                || view.last.is_some();
            all.extend((is_listed && !self.is_hidden(view.id)?).then_some(view));
        }
        all.sort_by_cached_key(|one| {
            (
                !one.details.placement.pinned,
                Reverse(one.last.as_ref().map(|last| last.date.clone())),
                !one.online,
                one.display_name.to_lowercase(),
            )
        });
        Ok(all)
    }

    /// One peer, whether or not it is a contact.
    pub fn contact(&self, peer: Peer, status: &ChatStatus) -> Result<ContactView, ReadError> {
        let contact = self.reader.private()?.contact(peer)?;
        self.contact_view(contact.unwrap_or(Contact::new(peer, 0)), status)
    }

    fn contact_view(
        &self,
        contact: Contact,
        status: &ChatStatus,
    ) -> Result<ContactView, ReadError> {
        let mut view = view::contact(&self.reader, self.own, self.now, contact, status)?;
        view.last
            .iter_mut()
            .try_for_each(|last| self.note_obstacle(last))?;
        Ok(view)
    }

    /// The latest messages of a conversation, or those before one of them, oldest first.
    pub fn messages(
        &self,
        peer: Peer,
        before: Option<MessageId>,
        limit: usize,
        status: &ChatStatus,
    ) -> Result<Vec<MessageView>, MessageError> {
        let private = self.reader.private()?;
        let before = before
            .map(|id| private.message(peer, id)?.ok_or(MessageError::NotFound))
            .transpose()?;
        let messages = private
            .messages(peer, before.as_ref(), limit)?
            .into_iter()
            .rev();
        Ok(self.message_views(messages, status)?)
    }

    /// Like [`messages`](Self::messages), but only those with a file.
    pub fn shared_files(
        &self,
        peer: Peer,
        before: Option<MessageId>,
        limit: usize,
    ) -> Result<Vec<MessageView>, MessageError> {
        let files = self
            .reader
            .private()?
            .messages_with_files(peer, before, limit)?;
        Ok(self.message_views(files.into_iter().rev(), &ChatStatus::default())?)
    }

    fn message_views(
        &self,
        all: impl IntoIterator<Item = StoredMessage>,
        status: &ChatStatus,
    ) -> Result<Vec<MessageView>, ReadError> {
        let private = self.reader.private()?;
        // The daemon erases these, but it may not be running.
        let expired = private.expired_messages(self.now)?;
        all.into_iter()
            .filter(|one| !expired.contains(&one.number))
            .map(|message| {
                let mut view = MessageView::new(private, self.own, self.now, message, status)?;
                self.note_obstacle(&mut view)?;
                Ok(view)
            })
            .collect()
    }

    /// One message of the conversation with an account, by the ID of its view.
    pub fn direct_message(
        &self,
        with: Account,
        id: &str,
    ) -> Result<Option<MessageView>, ReadError> {
        let private = self.reader.private()?;
        let message =
            view::parse_id(id).map_or(Ok(None), |id| private.message(Peer::Account(with), id))?;
        Ok(self
            .message_views(
                message.filter(|one| !one.text.is_empty()),
                &ChatStatus::default(),
            )?
            .pop())
    }

    /// The file of a message.
    pub fn message_file(&self, peer: Peer, id: MessageId) -> Result<OpenFile, MessageError> {
        let message = self.reader.private()?.message(peer, id)?;
        let message = message
            .filter(|one| one.body.file().is_some())
            .ok_or(MessageError::NotFound)?;
        files::open(&self.reader, &message)?.ok_or(MessageError::NotDownloaded)
    }

    /// The missed calls in conversations that have not been read since, latest first.
    pub fn missed_calls(&self, limit: usize) -> Result<Vec<MessageView>, ReadError> {
        let mut missed = self.reader.private()?.missed_calls(limit)?;
        missed.retain(|one| !self.is_hidden(one.peer).unwrap_or(true));
        self.message_views(missed, &ChatStatus::default())
    }

    /// The latest messages that contain all words of a query, in any letter case.
    pub fn search_messages(
        &self,
        query: &str,
        limit: usize,
    ) -> Result<Vec<MessageView>, ReadError> {
        let query = ourspace_text::fold::fold(query);
        let found = self.reader.private()?.find_messages(limit, |one| {
            let text = ourspace_text::fold::fold(&one.text);
            query.split_whitespace().all(|word| text.contains(word))
                && !self.is_hidden(one.peer).unwrap_or(true)
        })?;
        self.message_views(found, &ChatStatus::default())
    }

    /// The number of requests and conversations with unread messages.
    pub fn unread_conversations(&self) -> Result<usize, ReadError> {
        let mut count = 0;
        for peer in self.reader.private()?.unread_conversations()? {
            count += usize::from(!self.is_silent(peer)?);
        }
        Ok(count)
    }
}
