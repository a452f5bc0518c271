//! The requests about stored feeds that the native daemon and the browser app answer alike.

use std::{sync::Arc, time::Duration};

use ourspace_node::{
    api::Wake,
    people::preview::Previews,
    sync::{
        mirror::Served,
        network::{Input, Player, Playing},
    },
};
use ourspace_protocol::{account::Account, dag::Cid};
use tokio::{sync::mpsc, time::timeout};

/// Timeout for opening a media stream from a provider.
const STREAM_TIMEOUT: Duration = Duration::from_secs(15);

/// The sync loop's input, and the caches and streams of feeds.
pub struct FeedAccess {
    pub inputs: mpsc::Sender<Input>,
    pub served: Arc<Served>,
    pub previews: Arc<Previews>,
    pub player: Player,
}

ourspace_store::redacted_debug!(FeedAccess);

impl FeedAccess {
    /// Notifies the sync loop, unless its queue is full: commits wake it anyway.
    pub fn notify(&self, input: Input) {
        if self.inputs.try_send(input).is_err() {
            tracing::debug!("could not notify the node of a change");
        }
    }

    /// Wakes the sync loop. After a purge, it first drops the caches that may hold what was purged.
    pub fn wake(&self, why: Wake) {
        if why == Wake::Purged {
            self.served.forget_past();
            self.previews.clear();
        }
        self.notify(match why {
            Wake::Changed => Input::Changed,
            Wake::Resync | Wake::Purged => Input::Again,
        });
    }

    /// Opens a media file that is not stored yet, given its CID and size.
    pub async fn stream(&self, account: Account, path: &str, file: (Cid, u64)) -> Option<Playing> {
        let opened = timeout(STREAM_TIMEOUT, self.player.open(account, path, file)).await;
        opened.ok()?.unwrap_or_else(|error| {
            tracing::debug!(%error, path, "media is not playable yet");
            None
        })
    }
}
