//! Direct messages and contacts.

use std::cmp::Reverse;

use ourspace_protocol::{
    seams::Tox,
    time::Millis,
    tox::{Peer, ToxError, ToxId},
};
use ourspace_store::{Contact, ContactState, Writer};

use super::{FollowTarget, Node, Snapshot, Wake};
use crate::{
    messages::{
        ChatStatus, ContactView, Inputs, MessageError, MessageId, MessageView, contacts, history,
        service, view,
    },
    read::ReadError,
};

/// The recipient that a user has named, from [`Node::addressee`].
#[derive(Clone, Copy, Debug)]
pub struct Addressee {
    /// The peer.
    pub peer: Peer,
    tox_id: Option<ToxId>,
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

    fn published(&self) {
        self.daemon().wake(Wake::Changed);
    }

    fn unread_changed(&self) {
        self.refresh_clients();
    }
}

/// Methods fail with a [`MessageError`], and change nothing then.
impl Node {
    /// Runs the daemon's message service until its messenger is stopped. Without a Tox client,
    /// messages travel in feeds only.
    pub fn run_messenger(
        &self,
        inputs: Inputs,
        tox: Option<Box<dyn Tox>>,
    ) -> Result<(), MessageError> {
        let messenger = self.daemon().messenger();
        messenger.map_or(Ok(()), |messenger| {
            service::run(self.home(), self, (messenger, inputs), tox)
        })
    }

    /// Parses an address, a name, an invite link, a Tox ID or a contact's Tox key.
    pub fn addressee(&self, text: &str) -> Result<Addressee, MessageError> {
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
                    self.friend_target(&target)
                        .map_err(|error| error.to_string())
                });
                Peer::Account(account.map_err(MessageError::Target)?).into()
            }
        };
        let reader = self.home().store().read()?;
        let is_person = match addressee.peer {
            Peer::Account(account) => {
                account != self.account() && reader.web_feed(account)?.is_none()
            }
            Peer::Tox(key) => !reader
                .private()?
                .tox_devices_of(self.account())?
                .iter()
                .any(|one| one.id.key() == key),
        };
        is_person
            .then_some(addressee)
            .ok_or(MessageError::NotAPerson)
    }

    /// Stores a message, which the daemon delivers. This adds or accepts the contact if necessary.
    pub fn send_message(&self, to: Addressee, text: &str) -> Result<MessageView, MessageError> {
        let (text, own, now) = (history::checked(text)?, self.account(), self.now());
        let message = self.with_contact(to, |writer| {
            Ok(history::send(writer.private(), (own, to.peer), text, now)?)
        })?;
        Ok(MessageView::new(own, message))
    }

    /// Sends a contact request, or accepts one.
    pub fn add_contact(&self, to: Addressee) -> Result<(), MessageError> {
        self.with_contact(to, |_| Ok(()))
    }

    /// Disconnects a contact or declines a request, and ignores their requests from now on.
    pub fn remove_contact(&self, peer: Peer) -> Result<(), MessageError> {
        self.change_messages(|writer| contacts::remove(writer.private(), peer))?;
        self.refresh_clients();
        Ok(())
    }

    /// Deletes a message or a whole conversation from this device, and cancels its delivery.
    pub fn delete_messages(&self, peer: Peer, only: Option<MessageId>) -> Result<(), MessageError> {
        self.change_messages(|writer| {
            writer
                .private()
                .contact(peer)?
                .ok_or(MessageError::NotFound)?;
            match writer.private().delete_messages(peer, only)? {
                0 if only.is_some() => Err(MessageError::NotFound),
                _ => Ok(()),
            }
        })
    }

    /// Marks a conversation as read. It only reads if that is so already.
    pub fn mark_messages_read(&self, peer: Peer) -> Result<(), MessageError> {
        let reader = self.home().store().read()?;
        let seen = reader
            .private()?
            .contact(peer)?
            .ok_or(MessageError::NotFound)?
            .read;
        let (count, read) = reader.private()?.unread_messages(peer, seen)?;
        drop(reader);
        if count > 0 {
            self.change_messages(|writer| {
                let old = writer
                    .private()
                    .contact(peer)?
                    .ok_or(MessageError::NotFound)?;
                Ok(writer.private().put_contact(&Contact { read, ..old })?)
            })?;
        }
        Ok(())
    }

    /// Tells a contact that the user is typing, for the next few seconds.
    pub fn report_typing(&self, peer: Peer) {
        if let Some(messenger) = self.daemon().messenger() {
            messenger.typing(peer);
        }
    }

    fn with_contact<T>(
        &self,
        to: Addressee,
        job: impl FnOnce(&Writer<'_>) -> Result<T, MessageError>,
    ) -> Result<T, MessageError> {
        let is_new = !self.home().store().read()?.private()?.is_contact(to.peer)?;
        if is_new {
            contacts::refresh(self.home(), self.account(), self.now())?;
        }
        let value = self.change_messages(|writer| {
            contacts::add(writer, (to.peer, to.tox_id), self.now())?;
            job(writer)
        })?;
        if let Some(account) = to.peer.account().filter(|_| is_new) {
            self.daemon().wake(Wake::Changed);
            self.daemon().find(account, Vec::new());
        }
        Ok(value)
    }

    fn change_messages<T>(
        &self,
        job: impl FnOnce(&Writer<'_>) -> Result<T, MessageError>,
    ) -> Result<T, MessageError> {
        let value = self.home().store().write(job)?;
        if let Some(messenger) = self.daemon().messenger() {
            messenger.wake();
            messenger.notify();
        }
        Ok(value)
    }
}

impl Snapshot<'_> {
    fn is_hidden(&self, peer: Peer) -> Result<bool, ReadError> {
        Ok(peer
            .account()
            .map_or(Ok(false), |account| self.reader.denies_account(account))?)
    }

    /// Contacts, requests and earlier conversations, the latest conversation first.
    pub fn contacts(&self, status: &ChatStatus) -> Result<Vec<ContactView>, ReadError> {
        let mut all = Vec::new();
        for one in self.reader.private()?.contacts()? {
            let view = view::contact(&self.reader, self.own, one, status)?;
            let is_listed = view.state.is_active()
                || view.state == ContactState::Incoming
                || view.last.is_some();
            all.extend((is_listed && !self.is_hidden(view.id)?).then_some(view));
        }
        all.sort_by_cached_key(|one| {
            (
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
        view::contact(
            &self.reader,
            self.own,
            contact.unwrap_or(Contact::new(peer, 0)),
            status,
        )
    }

    /// The latest messages of a conversation, or those before one of them, oldest first.
    pub fn messages(
        &self,
        peer: Peer,
        before: Option<MessageId>,
        limit: usize,
    ) -> Result<Vec<MessageView>, MessageError> {
        let private = self.reader.private()?;
        let before = before
            .map(|id| private.message(peer, id)?.ok_or(MessageError::NotFound))
            .transpose()?;
        let messages = private
            .messages(peer, before.as_ref(), limit)?
            .into_iter()
            .rev();
        Ok(messages
            .map(|message| MessageView::new(self.own, message))
            .collect())
    }

    /// The latest messages that contain all words of a query, in any letter case.
    pub fn search_messages(
        &self,
        query: &str,
        limit: usize,
    ) -> Result<Vec<MessageView>, ReadError> {
        let query = query.to_lowercase();
        let found = self.reader.private()?.find_messages(limit, |one| {
            let text = one.text.to_lowercase();
            query.split_whitespace().all(|word| text.contains(word))
                && !self.is_hidden(one.peer).unwrap_or(true)
        })?;
        Ok(found
            .into_iter()
            .map(|message| MessageView::new(self.own, message))
            .collect())
    }

    /// The number of requests and conversations with unread messages.
    pub fn unread_conversations(&self) -> Result<usize, ReadError> {
        let mut count = 0;
        for peer in self.reader.private()?.unread_conversations()? {
            count += usize::from(!self.is_hidden(peer)?);
        }
        Ok(count)
    }
}
