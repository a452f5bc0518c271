//! The exchange of a community's files with its holders (spec 19.7).

use std::time::Duration;

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    backoff::Backoff,
    dag::Cid,
    host::{
        Blob,
        community::{Action, FILE_BYTES, PAGE_BYTES, Rejection},
    },
    tox::{Peer, ToxKey},
};
use ourspace_store::{CommunityRow, KeptFile, StoreError};

use super::exchange::{Exchange, Remote, Result};
use crate::{
    communities::{
        ledger::MAX_BYTES,
        progress::{HolderState, has_unsent},
        serve::{read_file, store_file},
    },
    handle::{Communities, offload::offload},
};

/// The wait before a device uploads the files of others. Their authors go first.
const UPLOAD_DELAY: Backoff = Backoff::new(Duration::from_secs(10), Duration::from_mins(10));
/// The most missing files that are considered, and the most that one turn downloads.
const MAX_MISSING: usize = 2_000;
const MAX_DOWNLOADS: usize = 8;
/// The size of a community beyond which the browser app evicts its files.
const EVICTION_BYTES: u64 = MAX_BYTES / 4 * 3;

impl Exchange<'_> {
    /// Uploads the files that the holder lacks. A computer also downloads, so that it can fill a new mirror.
    pub(super) async fn transfer_files(&mut self) -> Result<()> {
        let Some((summary, row)) = self.remote.summary.zip(self.row()?) else {
            return Ok(());
        };
        let store = self.node.home().store();
        let peer = &self.holder.address.peer;
        let progress = HolderState::load(store.read()?.private()?, peer)?.progress;
        let owes_files = progress.get(&self.id).is_some_and(|one| one.owes_files);
        let transfers = &mut self.remote.transfers;
        let is_urgent =
            std::mem::take(&mut transfers.has_sent) || owes_files && !transfers.was_rejected;
        if summary.missing == 0 {
            transfers.upload.finish(true);
        } else if is_urgent
            || transfers
                .upload
                .is_due(UPLOAD_DELAY, self.node.now(), self.wake)
        {
            self.upload_missing(&row).await?;
        }
        let transfers = &mut self.remote.transfers;
        if std::mem::replace(&mut transfers.files, summary.files) != summary.files {
            transfers.absent.clear();
        }
        let is_group = store
            .read()?
            .private()?
            .resolve(Peer::Tox(ToxKey(self.id.0)))?
            == self.id.peer();
        if IN_BROWSER {
            self.evict_files(&row)?;
        }
        let mut missing = match is_group {
            true => self.transfer_large_files(&row).await?,
            false
                if IN_BROWSER
                    || row.bytes > MAX_BYTES / 2
                    || !self.node.communities().has_space(&row)? =>
            {
                return Ok(());
            }
            false => store
                .read()?
                .private()?
                .missing_community_files(&row, MAX_MISSING)?,
        };
        let transfers = &mut self.remote.transfers;
        missing.retain(|cid| summary.files > 0 && !transfers.absent.contains(cid));
        if missing.len() > MAX_DOWNLOADS {
            *self.wake = Some(0);
        }
        for cid in missing.into_iter().take(MAX_DOWNLOADS) {
            if !self.download(cid).await? {
                self.remote.transfers.absent.insert(cid);
            }
        }
        Ok(())
    }

    /// Keeps the files that a phone has shown from crowding out new posts. Its own stay until its mirror has them.
    fn evict_files(&self, row: &CommunityRow) -> Result<()> {
        let store = self.node.home().store();
        let peer = &self.holder.address.peer;
        if row.bytes <= EVICTION_BYTES || !self.holder.is_own {
            return Ok(());
        }
        Ok(store.write(|writer| {
            if has_unsent(writer.private(), peer, &[self.id])? {
                return Ok(());
            }
            writer.evict_community_files(self.node.account(), self.id, EVICTION_BYTES)
        })?)
    }

    async fn upload_missing(&mut self, row: &CommunityRow) -> Result<()> {
        let mut rejection = None;
        let before = self.remote.summary;
        for cid in self.call(Action::MissingFiles {}).await?.files {
            rejection = self.upload(row, cid).await?.or(rejection);
        }
        let transfers = &mut self.remote.transfers;
        transfers.upload.finish(self.remote.summary != before);
        transfers.was_rejected = rejection.is_some();
        *self.wake = Some(0);
        Ok(self.node.home().store().write(|writer| {
            HolderState::update(writer.private(), &self.holder.address.peer, |one| {
                if let Some(progress) = one.progress.get_mut(&self.id) {
                    progress.owes_files &= rejection.is_some();
                    progress.rejection = rejection
                        .filter(|why| *why == Rejection::Full)
                        .or(progress.rejection);
                }
            })
        })?)
    }

    /// Uploads a file if this device has it. Returns why the holder has not taken it.
    async fn upload(&mut self, row: &CommunityRow, cid: Cid) -> Result<Option<Rejection>> {
        let store = self.node.home().store();
        for offset in (0..=FILE_BYTES).step_by(PAGE_BYTES) {
            let Some(bytes) = read_file(&store.read()?, row, cid, offset)? else {
                break;
            };
            let is_last = bytes.len() < PAGE_BYTES;
            let bytes = Blob(bytes);
            let rejection = self
                .call(Action::WriteFile { cid, offset, bytes })
                .await?
                .rejection;
            if is_last || rejection.is_some() {
                return Ok(rejection);
            }
        }
        Ok(None)
    }

    /// Returns whether the holder has the file.
    async fn download(&mut self, cid: Cid) -> Result<bool> {
        if self.node.home().store().read()?.denies(&cid)? {
            return Ok(false);
        }
        let mut bytes = Vec::new();
        while let offset @ ..=FILE_BYTES = bytes.len() as u64 {
            let Some(Blob(part)) = self.call(Action::ReadFile { cid, offset }).await?.data else {
                break;
            };
            bytes.extend(&part);
            if part.len() < PAGE_BYTES {
                return Ok(store_file(self.node.home(), self.id, cid, &bytes)?);
            }
        }
        Ok(false)
    }
}

impl Communities<'_> {
    /// The communities whose entries name a file.
    fn with_file(self, cid: Cid) -> std::result::Result<Vec<CommunityRow>, StoreError> {
        self.0
            .home()
            .store()
            .read()?
            .private()?
            .communities_with_file(cid)
    }

    /// Whether a file, or the ciphertext of one, is in one of the user's communities.
    #[must_use]
    pub fn names_file(self, cid: Cid) -> bool {
        self.with_file(cid).is_ok_and(|all| !all.is_empty())
    }

    /// Opens such a file, and first downloads it if necessary. `None` if no holder within reach has it.
    pub async fn open_file(self, cid: Cid) -> Option<KeptFile> {
        offload!(self.0, [], |node| node.communities().open_file(cid));
        let rows = self.with_file(cid).ok().filter(|all| !all.is_empty())?;
        let stored = || self.0.home().store().read().ok()?.file(cid).ok()?;
        if let Some(file) = stored() {
            return Some(file);
        }
        for row in rows {
            for holder in &self.holders_of(row.id) {
                let mut exchange = Exchange {
                    node: self.0,
                    holder,
                    id: row.id,
                    remote: &mut Remote::default(),
                    wake: &mut None,
                };
                if exchange.download(cid).await.is_ok_and(|has_it| has_it) {
                    return stored();
                }
            }
        }
        None
    }
}
