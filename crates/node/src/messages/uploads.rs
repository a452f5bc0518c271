//! Sends files over Tox: to other Tox clients when they are due, and to OurSpace devices on request.

use std::{collections::BTreeMap, io::Read as _};

use ourspace_e2ee::{
    chat::{MAX_WANTED, MessageId},
    file::Decryptor,
};
use ourspace_protocol::{
    account::Account,
    seams::{FileBlock, FileCommand, FileEvent, FileOffer, ToxCommand, TransferId},
    tox::{Peer, ToxKey},
};
use ourspace_store::{Delivery, KeptFile, Private, StoreError, StoredMessage};

use super::{MessageError, files, link::Link};
use crate::home::Home;

const BLOCK: u64 = 512 * 1024;
/// The most files that one device gets on request at a time.
const MAX_REQUESTED: usize = 8;

#[derive(Default)]
pub(super) struct Uploads(BTreeMap<(ToxKey, TransferId), Upload>);

struct Upload {
    message: StoredMessage,
    /// Opened when the offer is accepted.
    reader: Option<Decryptor<KeptFile>>,
    position: u64,
}

/// The Tox file ID of a message's file.
pub(super) fn transfer_id(id: MessageId) -> TransferId {
    std::array::from_fn(|at| id.0.get(at).copied().unwrap_or(0))
}

impl Uploads {
    pub(super) fn offer(&mut self, link: &Link, key: ToxKey, message: StoredMessage) {
        let (Some(file), id) = (message.body.file(), transfer_id(message.id)) else {
            return;
        };
        let offer = FileOffer {
            name: message.text.clone(),
            size: file.size,
        };
        self.0.entry((key, id)).or_insert_with(|| {
            link.send(ToxCommand::File(key, id, FileCommand::Offer(offer)));
            Upload {
                message,
                reader: None,
                position: 0,
            }
        });
    }

    /// Offers a device the files that it asks for, from the conversations that its account is in.
    pub(super) fn request(
        &mut self,
        link: &Link,
        private: Private<'_>,
        key: ToxKey,
        own: Account,
        wanted: &[MessageId],
    ) -> Result<(), StoreError> {
        let Some((account, _)) = link.device_of(key) else {
            return Ok(());
        };
        for id in wanted.iter().take(MAX_WANTED) {
            for message in private.messages_with_id(*id)? {
                if files::is_shared_with(private, own, account, &message)?
                    && self.0.keys().filter(|(other, _)| *other == key).count() < MAX_REQUESTED
                    && message
                        .body
                        .file()
                        .map_or(Ok(false), |file| files::is_stored(private, file))?
                {
                    self.offer(link, key, message);
                }
            }
        }
        Ok(())
    }

    pub(super) fn has(&self, key: ToxKey, id: TransferId) -> bool {
        self.0.contains_key(&(key, id))
    }

    pub(super) fn handle(
        &mut self,
        home: &Home,
        link: &Link,
        key: ToxKey,
        id: TransferId,
        event: &FileEvent,
    ) -> Result<(), MessageError> {
        let status = match (event, self.0.get_mut(&(key, id))) {
            (FileEvent::Read(position), Some(upload)) => match upload.read(home, *position) {
                Ok(block) => {
                    link.send(ToxCommand::File(key, id, FileCommand::Data(block)));
                    return Ok(());
                }
                Err(error) => {
                    tracing::warn!(%error, "could not send a file");
                    link.send(ToxCommand::File(key, id, FileCommand::Cancel));
                    Delivery::Declined
                }
            },
            (FileEvent::Sent, _) => Delivery::Delivered,
            (FileEvent::Cancelled, _) => Delivery::Declined,
            _ => return Ok(()),
        };
        // An OurSpace device acknowledges the message itself, and may ask again.
        let ended = self.0.remove(&(key, id)).map(|upload| upload.message);
        if let (Some(message), Some((account, _)), Delivery::Delivered) =
            (&ended, link.device_of(key), status)
        {
            home.store().write(|writer| {
                writer
                    .private()
                    .complete_pending_file(message.number, account)
            })?;
        }
        let Some(message) = ended.filter(|message| message.peer == Peer::Tox(key)) else {
            return Ok(());
        };
        Ok(home.store().write(|writer| {
            writer
                .private()
                .advance_message(message.number, status, true)?;
            writer
                .private()
                .unqueue_message(message.peer, message.number)
        })?)
    }

    /// Cancels the uploads of deleted messages.
    pub(super) fn prune(&mut self, link: &Link, private: Private<'_>) {
        self.0.retain(|(key, id), Upload { message, .. }| {
            let current = private.message(message.peer, message.id);
            let is_deleted = current.is_ok_and(|one| one.is_none_or(|one| one.text.is_empty()));
            if is_deleted {
                link.send(ToxCommand::File(*key, *id, FileCommand::Cancel));
            }
            !is_deleted
        });
    }

    pub(super) fn retain(&mut self, is_connected: impl Fn(&ToxKey) -> bool) {
        self.0.retain(|(key, _), _| is_connected(key));
    }

    pub(super) fn progress(&self) -> impl Iterator<Item = (MessageId, u64)> {
        let running = self.0.values().filter(|upload| upload.reader.is_some());
        running.map(|upload| (upload.message.id, upload.position))
    }
}

impl Upload {
    fn read(&mut self, home: &Home, position: u64) -> Result<FileBlock, MessageError> {
        let reader = match &mut self.reader {
            Some(reader) => reader,
            empty => {
                let file = files::open(&home.store().read()?, &self.message)?;
                empty.insert(file.ok_or(MessageError::NotDownloaded)?.reader(position))
            }
        };
        let mut bytes = Vec::with_capacity(BLOCK as usize);
        reader.take(BLOCK).read_to_end(&mut bytes)?;
        self.position = position;
        Ok(FileBlock { position, bytes })
    }
}
