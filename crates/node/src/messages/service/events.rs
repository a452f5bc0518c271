//! Handles the events of the Tox client.

use ourspace_e2ee::{
    chat::Batch,
    message::{More, Packet},
};
use ourspace_protocol::{
    account::Account,
    seams::{FileEvent, ToxEvent, TransferId},
    tox::{Peer, ToxKey},
};
use ourspace_store::{Contact, ContactState, Delivery, StoreError};

use super::Service;
use crate::messages::{MessageError, ToxState, contacts, history, link::Connection, outbox::Here};

impl Service<'_> {
    pub(super) fn handle(&mut self, event: ToxEvent) -> Result<(), MessageError> {
        let link = &mut self.link;
        let store = self.home.store();
        let Here { own, now, .. } = self.here;
        match event {
            ToxEvent::Missing => link.status.state = ToxState::Missing,
            ToxEvent::Loaded(version) => link.status.set_version(version),
            ToxEvent::Started(id) => {
                (link.status.tox_id, link.status.state, self.due.configured) =
                    (Some(id), ToxState::Connecting, None)
            }
            ToxEvent::Stopped => {
                link.status.state = ToxState::Connecting;
                self.disconnect(|_| false);
            }
            ToxEvent::Online(true) => link.status.state = ToxState::Online,
            ToxEvent::Online(false) => link.status.state = ToxState::Connecting,
            ToxEvent::Presence(key, false) => self.disconnect(|other| *other != key),
            ToxEvent::Presence(key, true) => {
                link.connections.insert(key, Connection::default());
                link.greet(key, own);
                self.update(key, |contact| contact.confirmed = true)?;
            }
            ToxEvent::Name(key, name) => {
                self.update(key, |contact| contact.name = contacts::name(&name))?
            }
            ToxEvent::Typing(key, is_typing) => link
                .connections
                .get_mut(&key)
                .into_iter()
                .for_each(|one| one.is_typing = is_typing),
            ToxEvent::Request(key, text) => {
                if store
                    .write(|writer| contacts::request(writer, own, key, &text, now))?
                    .is_some()
                {
                    self.changed();
                }
            }
            ToxEvent::Text(key, text) => self.text(key, &text)?,
            ToxEvent::Packet(key, json) => self.packet(key, &json)?,
            ToxEvent::File(key, id, event) => self.file(key, id, event)?,
            ToxEvent::Call(key, event) => self.calls.handle(link, self.here, key, event),
            ToxEvent::Media(_) => {}
            ToxEvent::Receipt(key, number) => self.receipt(key, number)?,
        }
        Ok(())
    }

    fn receipt(&self, key: ToxKey, number: i64) -> Result<(), StoreError> {
        self.home.store().write(|writer| {
            writer
                .private()
                .advance_message(number, Delivery::Delivered, true)?;
            writer.private().unqueue_message(Peer::Tox(key), number)
        })?;
        self.messenger.notify();
        Ok(())
    }

    fn file(&mut self, key: ToxKey, id: TransferId, event: FileEvent) -> Result<(), MessageError> {
        let is_block = matches!(event, FileEvent::Data(_) | FileEvent::Read(_));
        match self.uploads.has(key, id) {
            true => self
                .uploads
                .handle(self.home, &self.link, key, id, &event)?,
            false => self
                .downloads
                .handle(&self.link, self.here, (key, id), event)?,
        }
        if !is_block || !self.uploads.has(key, id) && !self.downloads.has((key, id)) {
            (self.due.next_files, self.due.next_progress) = (0, 0);
            self.changed();
        }
        Ok(())
    }

    /// Changes the contacts of a key. It only reads if they stay the same.
    fn update(&self, key: ToxKey, change: impl Fn(&mut Contact)) -> Result<(), StoreError> {
        let changed = |old: Option<Contact>| {
            let mut new = old.clone()?;
            change(&mut new);
            Some(new).filter(|new| old.as_ref() != Some(new))
        };
        for (peer, _) in self.link.routes(key) {
            if changed(self.home.store().read()?.private()?.contact(*peer)?).is_some() {
                self.home.store().write(|writer| {
                    let new = changed(writer.private().contact(*peer)?);
                    new.map_or(Ok(()), |new| writer.private().put_contact(&new))
                })?;
                self.messenger.notify();
            }
        }
        Ok(())
    }

    /// Plain text does not say which account wrote it, so it goes into the key's own conversation.
    fn text(&self, key: ToxKey, text: &str) -> Result<(), StoreError> {
        let Here { own, now, .. } = self.here;
        self.home.store().write(|writer| {
            let state = writer
                .private()
                .contact(Peer::Tox(key))?
                .map(|one| one.state);
            match state == Some(ContactState::Added)
                || contacts::request(writer, own, key, "", now)?.is_some()
            {
                true => history::receive_text(writer.private(), key, text, now),
                false => Ok(()),
            }
        })?;
        self.changed();
        Ok(())
    }

    fn packet(&mut self, key: ToxKey, json: &str) -> Result<(), MessageError> {
        let (Ok(packet), Some(connection)) = (
            serde_json::from_str::<Packet>(json),
            self.link.connections.get_mut(&key),
        ) else {
            return Ok(());
        };
        if connection.account.replace(packet.account).is_none() {
            self.downloads.request_soon();
        }
        if packet.handled {
            self.calls.handled_elsewhere(&self.link, key, self.here.now);
        }
        if !packet.want.is_empty() {
            self.uploads.request(
                &self.link,
                self.home.store().read()?.private()?,
                key,
                self.here.own,
                &packet.want,
            )?;
        }
        self.due.next_files = 0;

        match packet.chat == Batch::default() && packet.more.events.is_empty() {
            true => Ok(()),
            false => self.batch(key, packet.account, &packet.chat, &packet.more),
        }
    }

    /// Acknowledges messages only after they are on disk.
    fn batch(
        &self,
        key: ToxKey,
        account: Account,
        batch: &Batch,
        more: &More,
    ) -> Result<(), MessageError> {
        let route = self
            .link
            .routes(key)
            .iter()
            .find(|(peer, _)| *peer == Peer::Account(account));
        let Some(device) = route
            .and_then(|(_, device)| *device)
            .filter(|_| batch.is_valid() && more.is_valid())
        else {
            return Ok(());
        };
        let Here { own, now, .. } = self.here;
        let acks = self.home.store().write(|writer| {
            history::receive(writer, own, now, (account, device), batch, more, true)
        })?;
        if acks.is_empty() {
            self.messenger.notify();
        } else {
            self.link.send_batch(
                key,
                own,
                Batch {
                    messages: Vec::new(),
                    acks,
                },
                More::default(),
            );
            self.changed();
        }
        Ok(())
    }
}
