//! Outbound streams.

use std::{
    collections::HashMap,
    io,
    pin::pin,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use arti_client::{DataStream, ErrorKind, HasKind as _, StreamPrefs, isolation::IsolationHelper};
use futures::future::{Either, select};
use ourspace_platform::ipc;
use ourspace_protocol::{onion::is_onion_host, seams::TorStatus};
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    sync::{Semaphore, watch},
    time::{sleep, timeout},
};

use super::{Client, pump::pump};
use crate::wire::{self, DialReply, DialRequest};

/// How long a dial waits for the bootstrap, and then for the destination.
const BOOTSTRAP_TIMEOUT: Duration = Duration::from_secs(60);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(45);
/// After this long, a dial to an onion service starts a second attempt on new circuits.
///
/// A service that stops after it was introduced never completes the rendezvous. arti waits minutes
/// for it, and adds every later dial of the same isolation group to that attempt.
const HEDGE_DELAY: Duration = Duration::from_secs(15);
/// Destinations whose generation is remembered; beyond this, all start again at zero.
const GENERATIONS: usize = 4_096;
/// Dials in progress; more wait their turn.
const DIALS: usize = 48;
/// The pause after `accept` has failed, as it does without free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// An isolation group: its name, and how often it was abandoned for new circuits.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Group(String, u32);

impl IsolationHelper for Group {
    fn compatible_same_type(&self, other: &Self) -> bool {
        self == other
    }

    fn join_same_type(&self, other: &Self) -> Option<Self> {
        self.compatible_same_type(other).then(|| self.clone())
    }
}

/// Answers dial requests for ever.
pub(super) async fn serve(
    listener: ipc::Listener,
    client: Client,
    status: watch::Receiver<TorStatus>,
) {
    let slots = Arc::new(Semaphore::new(DIALS));
    let generations = Arc::default();
    loop {
        let Ok(stream) = listener.accept().await else {
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let dialer = Dialer {
            client: Arc::clone(&client),
            status: status.clone(),
            slots: Arc::clone(&slots),
            generations: Arc::clone(&generations),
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
    /// By isolation and host.
    generations: Arc<Mutex<HashMap<(String, String), u32>>>,
}

impl Dialer {
    async fn answer(mut self, stream: ipc::Stream) -> io::Result<()> {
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
        match timeout(CONNECT_TIMEOUT, self.hedged(&request)).await {
            Ok(connected) => connected.map_err(|error| DialReply::Failed(explain(error.kind()))),
            Err(_) => Err(DialReply::Failed(explain(ErrorKind::TorNetworkTimeout))),
        }
    }

    /// The first of up to two attempts that succeeds.
    async fn hedged(&self, request: &DialRequest) -> arti_client::Result<DataStream> {
        let key = (request.isolation.clone(), request.host.clone());
        let generations = || {
            self.generations
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        let current = generations().get(&key).copied().unwrap_or(0);
        let mut first = pin!(self.attempt(request, current));
        if !is_onion_host(&request.host) {
            return first.await;
        }
        if let Ok(result) = timeout(HEDGE_DELAY, &mut first).await {
            return result;
        }
        let next = current.wrapping_add(1);
        if generations().len() >= GENERATIONS {
            generations().clear();
        }
        generations().insert(key, next);
        let second = pin!(self.attempt(request, next));
        match select(first, second).await {
            Either::Left((Err(_), second)) => second.await,
            // The new attempt knows the service's current state, so its error is the result.
            Either::Left((result, _)) | Either::Right((result, _)) => result,
        }
    }

    async fn attempt(&self, to: &DialRequest, generation: u32) -> arti_client::Result<DataStream> {
        let mut prefs = StreamPrefs::new();
        prefs.set_isolation(Group(to.isolation.clone(), generation));
        if to.host.contains(':') {
            prefs.ipv6_preferred();
        }
        let target = (to.host.as_str(), to.port);
        Box::pin(self.client.connect_with_prefs(target, &prefs)).await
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
