//! Uploads and downloads the large files of a group's messages, a little at a time (spec 16.7).

use std::time::{Duration, Instant};

use ourspace_e2ee::{community::message_item, file::encrypted_size};
use ourspace_protocol::{
    backoff::Backoff,
    dag::Cid,
    host::{
        Blob,
        community::{Action, FILE_BYTES, Rejection, Response},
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

/// The wait before a file that has exceeded the user's quota is offered again.
const QUOTA_DELAY: Backoff = Backoff::new(Duration::from_secs(10), Duration::from_mins(10));

/// The CID and the size of a message's ciphertext.
fn file_of(message: &StoredMessage) -> Option<(Cid, u64)> {
    let file = message.body.file()?;
    Some((file.secret.as_ref()?.cid, encrypted_size(file.size)))
}

impl Exchange<'_> {
    /// Goes on with one upload and one download. Returns the smaller files that the user wants.
    pub(super) async fn transfer_large_files(&mut self, row: &CommunityRow) -> Result<Vec<Cid>> {
        let transfers = &mut self.remote.transfers;
        if let Some(retry) = &mut transfers.over_quota
            && retry.is_due(QUOTA_DELAY, self.node.now(), self.wake)
        {
            retry.finish(false);
            transfers.absent.clear();
        }
        let has_pending;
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
            has_pending = !pending.is_empty();
            // The mirror needs the message's entry first.
            pending.retain(|one| one.status != ourspace_store::Delivery::Waiting);
            (
                pending.into_iter().find(is_possible),
                large.into_iter().rfind(is_possible),
                small,
            )
        };
        if !has_pending {
            self.remote.transfers.over_quota = None;
        }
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
            let rejection = response.rejection;
            if is_probe {
                self.note_quota(rejection == Some(Rejection::Full))?;
            }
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
        Ok(())
    }

    /// Notes whether a large file has exceeded the user's quota, which the operator may raise.
    fn note_quota(&mut self, is_exceeded: bool) -> Result<()> {
        let retry = &mut self.remote.transfers.over_quota;
        if is_exceeded {
            retry.get_or_insert_default();
        }
        let store = self.node.home().store();
        let peer = &self.holder.address.peer;
        let mut known = HolderState::load(store.read()?.private()?, peer)?;
        if let Some(progress) = known.progress.get_mut(&self.id)
            && std::mem::replace(&mut progress.is_over_quota, is_exceeded) != is_exceeded
        {
            let progress = *progress;
            self.commit(Response::default(), |ledger| self.save(ledger, progress))?;
            self.node.communities().changed();
        }
        Ok(())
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
