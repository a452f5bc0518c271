//! The handle through which a process uses Tor.

use std::{io, path::PathBuf, sync::Arc};

use ourspace_platform::ipc;
use ourspace_protocol::{
    onion::{Onion, is_onion_host},
    seams::{Stream, TorProblem, TorStatus},
};
use serde::{Deserialize, Serialize};
use tokio::{
    io::BufReader,
    sync::{Notify, watch},
};
use tokio_util::compat::TokioAsyncReadCompatExt as _;

use crate::wire::{self, DialReply, DialRequest};

/// The state of a helper, with which another process can dial through it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// Its status.
    pub status: TorStatus,
    /// Its socket, once it listens.
    pub(crate) socket: Option<PathBuf>,
}

/// A Tor client, which is off until [`run`](Self::run) is called. Clones share it.
#[derive(Clone, Debug, Default)]
pub struct Tor {
    pub(crate) state: watch::Sender<Snapshot>,
    /// Signalled by every dial.
    pub(crate) wanted: Arc<Notify>,
}

impl Tor {
    /// A client that dials through the helper of another process.
    #[must_use]
    pub fn attached(snapshot: Snapshot) -> Self {
        let tor = Self::default();
        tor.state.send_replace(snapshot);
        tor
    }

    /// The current status.
    #[must_use]
    pub fn status(&self) -> TorStatus {
        self.state.borrow().status.clone()
    }

    /// Receives every change.
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<Snapshot> {
        self.state.subscribe()
    }

    /// The state, after waiting for a helper that is being launched.
    pub async fn snapshot(&self) -> Snapshot {
        let mut changes = self.subscribe();
        let launched = |state: &Snapshot| state.socket.is_some() || !state.status.is_starting();
        let state = changes.wait_for(launched).await;
        state.map(|state| state.clone()).unwrap_or_default()
    }

    /// Opens a stream to an onion service, or through an exit, which also resolves the name. It
    /// shares circuits only with streams of the same `isolation`. Waits while Tor bootstraps.
    ///
    /// # Errors
    /// [`io::ErrorKind::NetworkDown`] if Tor is off or not working.
    pub async fn dial(
        &self,
        host: &str,
        port: u16,
        isolation: &str,
    ) -> io::Result<Box<dyn Stream>> {
        let host = match is_onion_host(host) {
            true => host.parse::<Onion>().map_err(io::Error::other)?.to_string(),
            false => host.trim_end_matches('.').to_owned(),
        };
        self.wanted.notify_one();
        let Snapshot { status, socket } = self.snapshot().await;
        let socket = socket.ok_or_else(|| wire::down(&status))?;
        let request = DialRequest {
            host,
            port,
            isolation: isolation.to_owned(),
        };
        let ask = async {
            let mut stream = BufReader::new(ipc::connect(&socket).await?);
            wire::write(&mut stream, &request).await?;
            io::Result::Ok((wire::read(&mut stream).await?, stream))
        };
        match ask.await {
            Ok((DialReply::Connected, stream)) => Ok(Box::new(stream.compat())),
            Ok((DialReply::Down(status), _)) => Err(wire::down(&status)),
            Ok((DialReply::Failed(why), _)) => Err(io::Error::other(why)),
            Err(_) => Err(wire::down(&TorStatus::failed(
                TorProblem::Stopped,
                "it has stopped",
            ))),
        }
    }
}
