//! Uploads and downloads the large files of a group's messages, a little at a time (spec 16.7).

use std::time::{Duration, Instant};

use ourspace_e2ee::{community::message_item, file::encrypted_size};
use ourspace_protocol::{
    dag::Cid,
    host::{
        Blob,
        community::{Action, FILE_BYTES, Rejection},
    },
};
use ourspace_store::{CommunityRow, FileState, StoredMessage};

use super::{
    exchange::{Exchange, Result},
    peers::MAX_WANTED,
};
use crate::communities::{progress::HolderState, serve::read_file, transfers::Transfer};

/// How long a transfer may hold up the messages of its holder.
const TURN: Duration = Duration::from_millis(300);

/// The CID and the size of a message's ciphertext.
fn file_of(message: &StoredMessage) -> Option<(Cid, u64)> {
    let file = message.body.file()?;
    Some((file.secret.as_ref()?.cid, encrypted_size(file.size)))
}

impl Exchange<'_> {
    /// Goes on with one upload and one download. Returns the smaller files that the user wants.
    pub(super) async fn transfer_large_files(&mut self, row: &CommunityRow) -> Result<Vec<Cid>> {
        let (upload, download, small) = {
            let reader = self.node.home().store().read()?;
            let private = reader.private()?;
            let absent = &self.remote.transfers.absent;
            let mut pending = Vec::new();
            for number in private
                .pending_files(self.id.peer())?
                .into_iter()
                .filter(|_| self.holder.is_own)
            {
                pending.extend(private.numbered_message(number)?);
            }
            let mut small = Vec::new();
            let mut large = Vec::new();
            for message in private
                .wanted_files(MAX_WANTED)?
                .into_iter()
                .filter(|one| one.peer == self.id.peer())
            {
                match file_of(&message) {
                    Some((_, size)) if size > FILE_BYTES => large.push(message),
                    Some((cid, _)) if private.has_community_file(row, cid)? == Some(false) => {
                        small.push(cid)
                    }
                    _ => {}
                }
            }
            let is_possible = |message: &StoredMessage| {
                file_of(message).is_some_and(|(cid, _)| !absent.contains(&cid))
            };
            // The mirror needs the message's entry first.
            pending.retain(|one| one.status != ourspace_store::Delivery::Waiting);
            (
                pending.into_iter().find(is_possible),
                large.into_iter().rfind(is_possible),
                small,
            )
        };
        if let Some(message) = upload {
            self.upload_large(row, &message).await?;
        }
        if let Some(message) = download {
            self.download_large(&message).await?;
        }
        Ok(small)
    }

    async fn upload_large(&mut self, row: &CommunityRow, message: &StoredMessage) -> Result<()> {
        let store = self.node.home().store();
        let Some((cid, size)) = file_of(message) else {
            return Ok(());
        };
        let item = message_item(message.id).0;
        let started = Instant::now();
        // An empty part asks how far the holder has come.
        let mut next = Some((0, Vec::new()));
        let mut rejection = None;
        *self.wake = Some(0);
        while let Some((offset, bytes)) = next.take() {
            let is_probe = bytes.is_empty();
            let response = self
                .call(Action::WriteLargeFile {
                    item,
                    offset,
                    bytes: Blob(bytes),
                })
                .await?;
            rejection = response.rejection;
            if rejection.is_none() && response.next >= size {
                return Ok(store.write(|writer| {
                    writer
                        .private()
                        .complete_pending_file(message.number, self.node.account())
                })?);
            } else if rejection.is_none() && started.elapsed() > TURN && !is_probe {
                return Ok(());
            } else if rejection.is_none() && (response.next > offset || is_probe) {
                next = read_file(&store.read()?, row, cid, response.next)?
                    .map(|bytes| (response.next, bytes));
            }
        }
        self.remote.transfers.absent.insert(cid);
        Ok(store.write(|writer| {
            HolderState::update(writer.private(), &self.holder.address.peer, |one| {
                if let Some(progress) = one.progress.get_mut(&self.id) {
                    progress.rejection = rejection
                        .filter(|why| *why == Rejection::Full)
                        .or(progress.rejection);
                }
            })
        })?)
    }

    async fn download_large(&mut self, message: &StoredMessage) -> Result<()> {
        let home = self.node.home();
        let Some((cid, size)) = file_of(message) else {
            return Ok(());
        };
        let transfer = Transfer::new(home, &self.holder.address.peer, self.id, cid);
        let started = Instant::now();
        *self.wake = Some(0);
        let mut fits = true;
        while let offset = transfer.received().unwrap_or(0)
            && offset < size
            && fits
        {
            if started.elapsed() > TURN {
                return Ok(());
            }
            let part = self.call(Action::ReadFile { cid, offset }).await?.data;
            let Some(Blob(part)) = part.filter(|part| !part.0.is_empty()) else {
                self.remote.transfers.absent.insert(cid);
                return Ok(());
            };
            fits = offset > 0 || transfer.start(size)?;
            if fits {
                transfer.append(&part)?;
            }
        }
        let stage = if fits { transfer.finish()? } else { None };
        home.store().write(|writer| {
            let state = if stage.is_some() {
                FileState::Stored
            } else {
                FileState::Failed
            };
            stage.map_or(Ok(()), |stage| writer.keep(stage))?;
            writer.private().set_file_state(message.number, state)?;
            // The message may have been deleted meanwhile.
            writer.release(cid)
        })?;
        self.node.communities().changed();
        Ok(())
    }
}
