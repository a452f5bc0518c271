//! GitTorrent: its status, its switch and magnet links; and a feed's addresses on all transports.

use ourspace_protocol::{account::Account, feed::model::ItemId};

use crate::{
    handle::{Node, snapshot::Snapshot},
    reading::read::ReadError,
    sync::{
        addresses::{FeedAddress, addresses},
        connectivity::Connectivity,
        gittorrent::{self, GitTorrentError, GitTorrentView, Magnet},
    },
};

impl Node {
    /// The GitTorrent status in a daemon's report, or the stored settings if there is none.
    ///
    /// # Errors
    /// [`GitTorrentError`] of the store.
    pub fn gittorrent(&self, report: &Connectivity) -> Result<GitTorrentView, GitTorrentError> {
        match report.gittorrent.available {
            true => Ok(report.gittorrent.clone()),
            false => GitTorrentView::stored(self.home()),
        }
    }

    /// Turns publishing and seeding on or off, now and for later runs.
    ///
    /// # Errors
    /// [`GitTorrentError::TorOnly`] for a Tor-only home.
    pub fn set_gittorrent(&self, on: bool) -> Result<(), GitTorrentError> {
        gittorrent::set_enabled(self.home(), on)?;
        self.daemon().set_gittorrent(on);
        Ok(())
    }

    /// Magnet links for an account's feed, or for the attachments of one of its public posts.
    ///
    /// # Errors
    /// [`GitTorrentError::Off`], or [`GitTorrentError::Unavailable`] if the node lacks the data.
    pub fn magnets(
        &self,
        of: Account,
        post: Option<ItemId>,
    ) -> Result<Vec<Magnet>, GitTorrentError> {
        match self.home().is_tor_only()? {
            true => Err(GitTorrentError::TorOnly),
            false => self.daemon().magnets(of, post),
        }
    }

    /// Deletes a blocked account's history. After a failure, the running node tries again.
    pub(super) fn remove_history(&self, account: Account) {
        if let Err(error) = gittorrent::remove(self.home(), account) {
            tracing::warn!(%error, "could not delete the account's GitTorrent history");
        }
    }
}

impl Snapshot<'_> {
    /// The addresses in an account's newest record.
    pub fn addresses(&self, account: Account) -> Result<Vec<FeedAddress>, ReadError> {
        let heads = self.reader.heads(account)?;
        let record = heads.newest().map(|head| head.record());
        Ok(record.map_or_else(Vec::new, |it| addresses(it.root, &it.locations)))
    }
}
