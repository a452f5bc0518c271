//! Downloads the entries that a history lacks into quarantine, and validates them.

use std::{ops::Range, path::Path, sync::Arc};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use ourspace_protocol::gittorrent::{
    manifest::Pack,
    pack::HEADER_BYTES,
    request::{INLINE_BYTES, Request},
    torrent::{PIECE_BYTES, Torrent, hashes_len},
};
use tokio::time::timeout;

use super::{
    client::{Client, Offer, STALL_TIMEOUT},
    error::{GitTorrentError, Result, blocking},
    history::{Draft, History},
    log::Log,
    validate::validate,
};

/// Packs that are downloaded at once.
const MAX_DOWNLOADS: usize = 6;

/// Downloads an offered history, as an extension of `old` if it is one.
pub(super) async fn download(
    client: &Client,
    offer: &Offer,
    old: Option<Arc<History>>,
    quarantine: &Path,
) -> Result<Draft> {
    let new = offer.manifest.get();
    let mut base = old.filter(|old| {
        let old = old.manifest.get();
        old.started == new.started && old.bytes() <= new.bytes()
    });
    let mut inline = true;
    loop {
        let log = base.as_ref().map_or(&Log::EMPTY, |base| &base.log);
        let transfer = Transfer {
            client,
            offer,
            log: log.extended(quarantine)?,
            inline,
        };
        transfer.run().await?;
        let extended = base.clone();
        let manifest = offer.manifest.clone();
        match blocking(move || validate(extended.as_deref(), transfer.log, manifest)).await {
            // A seeder may have lied, which it cannot do with a torrent.
            Err(GitTorrentError::Mismatch) if inline => inline = false,
            // The kept log may be damaged, or the account may have rewritten it.
            Err(GitTorrentError::Mismatch | GitTorrentError::Invalid(_)) if base.is_some() => {
                base = None;
            }
            result => return result,
        }
    }
}

struct Transfer<'a> {
    client: &'a Client,
    offer: &'a Offer,
    log: Log,
    /// Whether small ranges are asked of the record service, which is cheaper than a torrent.
    inline: bool,
}

/// A missing range of the log, and the pack that has it, with that pack's offset.
type Part = (Range<u64>, Option<(u64, Pack)>);

impl Transfer<'_> {
    async fn run(&self) -> Result<()> {
        let parts = stream::iter(self.parts()).map(Ok);
        let fetched = parts.try_for_each_concurrent(MAX_DOWNLOADS, |(range, pack)| async move {
            match pack {
                Some((start, pack)) => self.torrent(range, start, pack).await,
                None => self.entries(range).await,
            }
        });
        fetched.await
    }

    /// What is missing. Small neighboring ranges become one part without a pack.
    fn parts(&self) -> Vec<Part> {
        let mut parts: Vec<Part> = Vec::new();
        let is_small = |range: Range<u64>| self.inline && range.end - range.start <= INLINE_BYTES;
        for (start, pack) in self.offer.manifest.get().placed() {
            let range = start.max(self.log.accepted_bytes())..start + pack.bytes;
            match parts.last_mut() {
                _ if range.is_empty() => {}
                Some((last, None)) if is_small(last.start..range.end) => last.end = range.end,
                _ if is_small(range.clone()) => parts.push((range, None)),
                _ => parts.push((range, Some((start, *pack)))),
            }
        }
        parts
    }

    async fn entries(&self, range: Range<u64>) -> Result<()> {
        let Offer { manifest, seeders } = self.offer;
        let length = range.end - range.start;
        let request = Request::Entries {
            account: manifest.account(),
            started: manifest.get().started,
            offset: range.start,
            length,
        };
        let is_whole = |bytes: Vec<u8>| (bytes.len() as u64 == length).then_some(bytes);
        let response = (self.client).ask_any(seeders, &request, length as usize, is_whole);
        Ok(self.log.write_at(range.start, &response.await?)?)
    }

    async fn torrent(&self, range: Range<u64>, start: u64, pack: Pack) -> Result<()> {
        let Offer { manifest, seeders } = self.offer;
        let request = Request::Pack(manifest.account(), pack.infohash);
        let is_signed = |pieces| {
            let torrent = Torrent::new(&pack.file_name(), pack.file_size(), pieces).ok();
            torrent.filter(|torrent| torrent.infohash() == pack.infohash)
        };
        let limit = hashes_len(pack.file_size());
        let torrent = (self.client).ask_any(seeders, &request, limit, is_signed);
        let torrent = torrent.await?;
        let mut download = self.client.downloader.start(&torrent, seeders).await?;
        for offset in range.clone().step_by(PIECE_BYTES as usize) {
            let length = PIECE_BYTES.min(range.end - offset) as usize;
            let read = download.read(HEADER_BYTES + offset - start, length);
            let bytes = timeout(STALL_TIMEOUT, read).await;
            (self.log).write_at(offset, &bytes.or(Err(GitTorrentError::Stalled))??)?;
        }
        Ok(())
    }
}
