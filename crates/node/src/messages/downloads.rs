//! Receives files over Tox. A download grows in the `downloads` folder, so that it can resume after
//! a restart, and moves into the store when it is complete.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs::{self},
    path::PathBuf,
    sync::Arc,
    thread::JoinHandle,
};

use ourspace_e2ee::{
    chat::{MAX_FILE, MAX_WANTED, MessageId},
    message::Packet,
};
use ourspace_platform::{
    fs::{FileExt as _, private_file},
    task::spawn_thread,
};
use ourspace_protocol::{
    account::Account,
    backoff::Backoff,
    hash::sha256,
    seams::{FileBlock, FileCommand, FileEvent, FileOffer, ToxCommand, TransferId},
    time::Millis,
    tox::{Peer, ToxKey},
};
use ourspace_store::{Delivery, FileState, Private, StoreError, StoredMessage};

use super::{MessageError, files, history, link::Link, outbox::Here};
use crate::home::Home;

const FOLDER: &str = "downloads";
/// The most downloads that are considered at a time.
const BATCH: usize = 1_000;
/// The most that are moved into the store at a time.
const MAX_STORING: usize = 2;
/// The disk space that a download leaves free.
const RESERVE: u64 = 256 << 20;
/// The delay before a request is repeated.
const BACKOFF: Backoff = Backoff::from_millis(1_000, 300_000);

type Transfer = (ToxKey, TransferId);

pub(super) struct Downloads {
    home: Arc<Home>,
    offers: BTreeMap<Transfer, Offer>,
    storing: BTreeMap<i64, (StoredMessage, Option<JoinHandle<()>>)>,
    /// The numbers of the messages that were wanted at the last check.
    wanted: Option<BTreeSet<i64>>,
    next_request: Millis,
    retries: u32,
}

struct Offer {
    message: StoredMessage,
    /// The bytes so far, once it is accepted.
    received: Option<u64>,
}

fn size(message: &StoredMessage) -> u64 {
    message.body.file().map_or(0, |file| file.size)
}

fn state(message: &StoredMessage) -> Option<FileState> {
    message.body.file().map(|file| file.state)
}

fn set_state(home: &Home, number: i64, state: FileState) -> Result<(), StoreError> {
    home.store()
        .write(|writer| writer.private().set_file_state(number, state))
}

/// Whether an account's devices may have a message's file.
fn is_source(private: Private<'_>, here: Here, account: Account, message: &StoredMessage) -> bool {
    !files::is_foreign(message)
        && files::is_shared_with(private, here.own, account, message).unwrap_or(false)
}

fn cancel(link: &Link, (key, id): Transfer) {
    link.send(ToxCommand::File(key, id, FileCommand::Cancel));
}

impl Downloads {
    pub(super) fn new(home: Arc<Home>) -> Self {
        Self {
            home,
            offers: BTreeMap::new(),
            storing: BTreeMap::new(),
            wanted: None,
            next_request: 0,
            retries: 0,
        }
    }

    fn path(&self, number: i64) -> PathBuf {
        self.home.path().join(FOLDER).join(number.to_string())
    }

    /// Asks for missing files at the next check, because there may be a new source.
    pub(super) fn request_soon(&mut self) {
        self.next_request = 0;
        self.retries = 0;
    }

    pub(super) fn handle(
        &mut self,
        link: &Link,
        here: Here,
        transfer: Transfer,
        event: FileEvent,
    ) -> Result<(), MessageError> {
        match event {
            FileEvent::Offered(file) => match self.offered(link, here, transfer, &file)? {
                Some(message) => drop(self.offers.insert(
                    transfer,
                    Offer {
                        message,
                        received: None,
                    },
                )),
                None => cancel(link, transfer),
            },
            FileEvent::Data(block) => {
                if let Err(error) = self.append(transfer, &block) {
                    tracing::warn!(%error, "could not download a file");
                    cancel(link, transfer);
                    let ended = self.offers.remove(&transfer);
                    ended.map_or(Ok(()), |one| {
                        set_state(&self.home, one.message.number, FileState::Failed)
                    })?;
                }
            }
            // Another device may have what an OurSpace device has not begun to send.
            FileEvent::Cancelled => match self.offers.remove(&transfer) {
                Some(Offer { message, received })
                    if received.is_some() || files::is_foreign(&message) =>
                {
                    set_state(&self.home, message.number, FileState::Failed)?
                }
                _ => {}
            },
            FileEvent::Read(_) | FileEvent::Sent => {}
        }
        Ok(())
    }

    /// The message that an offer belongs to. One from another Tox client creates it.
    fn offered(
        &self,
        link: &Link,
        here: Here,
        (key, id): Transfer,
        file: &FileOffer,
    ) -> Result<Option<StoredMessage>, StoreError> {
        let message_id =
            |bytes: [u8; 32]| MessageId(bytes.first_chunk().copied().unwrap_or_default());
        match link
            .device_of(key)
            .map(|(account, _)| Peer::Account(account))
            .or(link.peer_of(key))
            .filter(|_| (1..=MAX_FILE).contains(&file.size))
        {
            None => Ok(None),
            Some(Peer::Account(account)) => {
                let reader = self.home.store().read()?;
                let private = reader.private()?;
                Ok(private
                    .messages_with_id(message_id(id))?
                    .into_iter()
                    .find(|one| {
                        is_source(private, here, account, one)
                            && state(one) == Some(FileState::Wanted)
                            && size(one) == file.size
                    }))
            }
            Some(peer) => self.home.store().write(|writer| {
                // An offer that is repeated after a disconnection resumes its download.
                let id = message_id(sha256(
                    &[&id[..], &file.size.to_be_bytes(), file.name.as_bytes()].concat(),
                ));
                let private = writer.private();
                let old = writer.private().message(peer, id)?;
                if old.as_ref().is_some_and(|old| {
                    matches!(state(old), Some(FileState::Offered | FileState::Wanted))
                }) {
                    return Ok(old);
                }
                let (text, body) = files::incoming(private, peer, &file.name, file.size, None)?;
                let new = history::next(private, peer, text, body, here.now)?;
                let new = StoredMessage {
                    id: old.map_or(id, |_| new.id),
                    outgoing: false,
                    status: Delivery::Delivered,
                    ..new
                };
                Ok(private
                    .put_message(&new)?
                    .map(|number| StoredMessage { number, ..new }))
            }),
        }
    }

    fn append(&mut self, transfer: Transfer, block: &FileBlock) -> std::io::Result<()> {
        let offer = self
            .offers
            .get(&transfer)
            .filter(|offer| offer.received == Some(block.position));
        let Some((number, size)) = offer.map(|offer| (offer.message.number, size(&offer.message)))
        else {
            return Ok(());
        };
        fs::create_dir_all(self.home.path().join(FOLDER))?;
        let file = private_file()
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.path(number))?;
        file.write_all_at(&block.bytes, block.position)?;
        let received = block.position + block.bytes.len() as u64;
        self.offers
            .entry(transfer)
            .and_modify(|offer| offer.received = Some(received));
        self.offers
            .retain(|other, _| *other != transfer || received < size);
        Ok(())
    }

    /// Starts, ends and stores downloads as the store demands. True if the wanted files have changed.
    pub(super) fn check(&mut self, link: &Link, here: Here) -> Result<bool, MessageError> {
        self.storing
            .retain(|_, (_, job)| job.as_ref().is_some_and(|job| !job.is_finished()));
        let home = Arc::clone(&self.home);
        let reader = home.store().read()?;
        let private = reader.private()?;
        let mut changes = Vec::new();
        self.offers.retain(|transfer, Offer { message, received }| {
            let current = private.message(message.peer, message.id).ok().flatten();
            let stays = match current.as_ref().and_then(state) {
                Some(FileState::Wanted) => true,
                Some(FileState::Offered) => received.is_none() && files::is_foreign(message),
                _ => false,
            };
            if !stays {
                cancel(link, *transfer);
            }
            stays
        });
        let wanted = private.wanted_files(BATCH)?;
        let mut missing = Vec::new();
        let has_changed = self.sweep(wanted.iter().map(|one| one.number).collect());
        for message in wanted {
            if self.storing.contains_key(&message.number) {
                continue;
            }
            let have = fs::metadata(self.path(message.number)).map_or(0, |found| found.len());
            if files::is_mirrored(&reader, &message) {
                changes.push((message.number, FileState::Stored));
            } else if have >= size(&message) {
                self.store(message);
            } else if !self
                .offers
                .values()
                .any(|offer| offer.message.number == message.number)
            {
                missing.push(message);
            } else if !self.accept(link, &message, have) {
                changes.push((message.number, FileState::Failed));
            }
        }
        self.request(link, private, here, &missing);
        drop(reader);
        changes
            .iter()
            .try_for_each(|(number, state)| set_state(&home, *number, *state))?;
        Ok(has_changed || !changes.is_empty())
    }

    /// Whether any file is still wanted.
    pub(super) fn is_waiting(&self) -> bool {
        self.wanted
            .as_ref()
            .is_some_and(|wanted| !wanted.is_empty())
    }

    /// Deletes the downloads that are not wanted any more. True if the wanted ones have changed.
    fn sweep(&mut self, wanted: BTreeSet<i64>) -> bool {
        if self.wanted.as_ref() == Some(&wanted) {
            return false;
        }
        for entry in fs::read_dir(self.home.path().join(FOLDER))
            .into_iter()
            .flatten()
            .flatten()
        {
            let number = entry
                .file_name()
                .to_str()
                .and_then(|name| name.parse().ok());
            if number.is_some_and(|number| !wanted.contains(&number)) {
                drop(fs::remove_file(entry.path()));
            }
        }
        self.request_soon();
        self.wanted.replace(wanted).is_some()
    }

    /// Accepts one offer of a message's file, and refuses the others. False if it does not fit on the
    /// disk, where it exists twice while it is being stored.
    fn accept(&mut self, link: &Link, message: &StoredMessage, have: u64) -> bool {
        let mut offers: Vec<_> = self
            .offers
            .iter_mut()
            .filter(|(_, offer)| offer.message.number == message.number)
            .collect();
        offers.sort_by_key(|(_, offer)| offer.received.is_none());
        if let Some(((key, id), offer)) = offers
            .first_mut()
            .filter(|(_, offer)| offer.received.is_none())
        {
            if Home::free(self.home.path())
                .is_ok_and(|free| free + have < 2 * size(message) + RESERVE)
            {
                tracing::warn!("not enough disk space to download a file");
                return false;
            }
            offer.received = Some(have);
            link.send(ToxCommand::File(*key, *id, FileCommand::Accept(have)));
        }
        for transfer in offers
            .into_iter()
            .skip(1)
            .map(|(transfer, _)| *transfer)
            .collect::<Vec<_>>()
        {
            cancel(link, transfer);
            self.offers.remove(&transfer);
        }
        true
    }

    /// Encrypting a large file takes seconds, so it has its own thread.
    fn store(&mut self, message: StoredMessage) {
        if self.storing.len() >= MAX_STORING {
            return;
        }
        let home = Arc::clone(&self.home);
        let number = message.number;
        let path = self.path(message.number);
        let copy = message.clone();
        let job = spawn_thread(move || {
            if let Err(error) = fs::File::open(&path)
                .map_err(MessageError::from)
                .and_then(|file| files::store(&home, &message, file))
            {
                tracing::warn!(%error, "could not store a downloaded file");
                drop(fs::remove_file(path));
                drop(set_state(&home, number, FileState::Failed));
            }
        });
        self.storing.insert(number, (copy, job));
    }

    /// Asks the connected devices of each conversation, which include the user's own.
    fn request(
        &mut self,
        link: &Link,
        private: Private<'_>,
        here: Here,
        missing: &[StoredMessage],
    ) {
        if missing.is_empty() || here.now < self.next_request {
            return;
        }
        self.next_request = here.now + BACKOFF.millis(self.retries);
        self.retries = self.retries.saturating_add(1);
        for key in link.connections.keys() {
            let Some((account, _)) = link.device_of(*key) else {
                continue;
            };
            let theirs = missing
                .iter()
                .filter(|one| is_source(private, here, account, one));
            let want: Vec<_> = theirs.map(|one| one.id).take(MAX_WANTED).collect();
            if !want.is_empty() {
                link.send_packet(
                    *key,
                    &Packet {
                        want,
                        ..Packet::new(here.own)
                    },
                );
            }
        }
    }

    pub(super) fn retain(&mut self, is_connected: impl Fn(&ToxKey) -> bool) {
        self.offers.retain(|(key, _), _| is_connected(key));
    }

    pub(super) fn is_storing(&self) -> bool {
        !self.storing.is_empty()
    }

    pub(super) fn has(&self, transfer: Transfer) -> bool {
        self.offers.contains_key(&transfer)
    }

    pub(super) fn progress(&self) -> impl Iterator<Item = (MessageId, u64)> {
        let receiving = self
            .offers
            .values()
            .filter_map(|offer| Some((offer.message.id, offer.received?)));
        receiving.chain(
            self.storing
                .values()
                .map(|(message, _)| (message.id, size(message))),
        )
    }
}

impl Drop for Downloads {
    fn drop(&mut self) {
        std::mem::take(&mut self.storing)
            .into_values()
            .for_each(|(_, job)| drop(job.map(JoinHandle::join)));
    }
}
