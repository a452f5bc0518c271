//! Outbound streams.

use std::{io, sync::Arc, time::Duration};

use arti_client::{DataStream, ErrorKind, HasKind as _, StreamPrefs, isolation::IsolationHelper};
use ourspace_protocol::seams::TorStatus;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    net::{UnixListener, UnixStream},
    sync::{Semaphore, watch},
    time::{sleep, timeout},
};

use super::{Client, pump::pump};
use crate::wire::{self, DialReply, DialRequest};

/// How long a dial waits for the bootstrap, and then for the destination.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(60);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(45);
/// Dials in progress; more wait their turn.
const DIALS: usize = 48;
/// The pause after `accept` has failed, as it does without free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// An isolation group, by name.
#[derive(Clone, Debug)]
struct Group(String);

impl IsolationHelper for Group {
    fn compatible_same_type(&self, other: &Self) -> bool {
        self.0 == other.0
    }

    fn join_same_type(&self, other: &Self) -> Option<Self> {
        self.compatible_same_type(other).then(|| self.clone())
    }
}

/// Answers dial requests for ever.
pub(super) async fn serve(
    listener: UnixListener,
    client: Client,
    status: watch::Receiver<TorStatus>,
) {
    let slots = Arc::new(Semaphore::new(DIALS));
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let dialer = Dialer {
            client: Arc::clone(&client),
            status: status.clone(),
            slots: Arc::clone(&slots),
        };
        tokio::spawn(async move {
            if let Err(error) = Box::pin(dialer.answer(stream)).await {
                tracing::debug!(%error, "an outbound stream ended");
            }
        });
    }
}

struct Dialer {
    client: Client,
    status: watch::Receiver<TorStatus>,
    slots: Arc<Semaphore>,
}

impl Dialer {
    async fn answer(mut self, stream: UnixStream) -> io::Result<()> {
        let mut stream = BufReader::new(stream);
        let request = wire::read(&mut stream).await?;
        let connected = tokio::select! {
            connected = self.connect(request) => connected,
            // The caller sends nothing before the reply, so it has given up.
            _ = stream.fill_buf() => return Ok(()),
        };
        match connected {
            Ok(remote) => {
                wire::write(&mut stream, &DialReply::Connected).await?;
                pump(stream.into_inner(), remote).await
            }
            Err(reply) => wire::write(&mut stream, &reply).await,
        }
    }

    async fn connect(&mut self, request: DialRequest) -> Result<DataStream, DialReply> {
        let started = self.status.wait_for(|status| !status.is_starting());
        drop(timeout(BOOTSTRAP_TIMEOUT, started).await);
        let status = self.status.borrow().clone();
        if !status.is_ready() {
            return Err(DialReply::Down(status));
        }
        let _slot = self.slots.acquire().await;
        let mut prefs = StreamPrefs::new();
        prefs.set_isolation(Group(request.isolation));
        if request.host.contains(':') {
            prefs.ipv6_preferred();
        }
        let target = (request.host.as_str(), request.port);
        match timeout(
            CONNECT_TIMEOUT,
            self.client.connect_with_prefs(target, &prefs),
        )
        .await
        {
            Ok(connected) => connected.map_err(|error| DialReply::Failed(explain(error.kind()))),
            Err(_) => Err(DialReply::Failed(explain(ErrorKind::TorNetworkTimeout))),
        }
    }
}

fn explain(kind: ErrorKind) -> String {
    let text = match kind {
        ErrorKind::OnionServiceNotFound => "the onion service is offline or does not exist",
        ErrorKind::OnionServiceNotRunning | ErrorKind::OnionServiceConnectionFailed => {
            "the onion service did not answer"
        }
        ErrorKind::ForbiddenStreamTarget => "Tor cannot reach this computer or a private network",
        ErrorKind::NoExit | ErrorKind::ExitPolicyRejected => {
            "no Tor exit allows connections to that address and port"
        }
        ErrorKind::TorNetworkTimeout | ErrorKind::RemoteNetworkTimeout | ErrorKind::ExitTimeout => {
            "the connection through Tor timed out"
        }
        kind => return format!("the connection through Tor failed: {kind}"),
    };
    text.to_owned()
}
