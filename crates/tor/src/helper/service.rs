//! The onion service, and its limits.
//!
//! Its clients have no IP address to be limited by, so all limits are totals. Each port has its
//! own, so that a flood of the site leaves room for peers.

use std::{
    io,
    path::{Path, PathBuf},
    pin::pin,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use arti_client::{ErrorKind, HasKind as _};
use futures::{Stream, StreamExt as _};
use ourspace_platform::ipc;
use ourspace_protocol::{
    onion::{PEER_PORT, SITE_PORT},
    seams::{TorProblem, TorStatus},
};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, watch},
    task::JoinSet,
    time::{Instant, sleep, timeout},
};
use tor_cell::relaycell::msg::{Connected, End, EndReason};
use tor_hsservice::{
    HsNickname, OnionServiceConfig, RendRequest, RunningOnionService, StreamRequest,
    config::TokenBucketConfig, status::State,
};
use tor_proto::stream::IncomingStreamRequest;

use super::{Client, pump::pump, status};
use crate::wire::{Launch, OnionKey, port_socket};

/// Introductions that each introduction point passes on: per second, and in a burst.
const INTRODUCTION_RATE: u32 = 25;
const INTRODUCTION_BURST: u32 = 200;
/// Rendezvous circuits being built, and the timeout for one.
const BUILDING: usize = 32;
const BUILD_TIMEOUT: Duration = Duration::from_secs(30);
/// Open rendezvous circuits.
const CIRCUITS: usize = 512;
/// Open streams of one circuit, and of one port.
const CIRCUIT_STREAMS: usize = 16;
const PORT_STREAMS: usize = 256;
/// A circuit without streams is closed after the long time; after the short one while more than
/// half of the circuits are taken.
const IDLE_TIMEOUT: Duration = Duration::from_secs(600);
const CROWDED_IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// Where streams go, and how many more are accepted.
struct Limits {
    sockets: PathBuf,
    building: Arc<Semaphore>,
    circuits: Arc<Semaphore>,
    ports: [(u16, Arc<Semaphore>); 2],
}

/// Runs the service, and reports whether it is published. Returns only if arti has stopped it.
pub(super) async fn run(
    client: &Client,
    key: &OnionKey,
    launch: &Launch,
    reachable: &watch::Sender<Option<bool>>,
) -> Result<(), TorStatus> {
    let config = config(key).map_err(|why| TorStatus::failed(TorProblem::Other, why))?;
    let failed = |error: arti_client::Error| status::of_error(&error, &launch.state);
    if super::config::has_ephemeral_keys(&launch.state) {
        // The keys of the last run's introduction points are gone.
        drop(std::fs::remove_dir_all(launch.state.join("state/hss")));
        next_second().await;
    }
    let first = client.launch_onion_service_with_hsid(config.clone(), key.expanded().into());
    let launched = match first {
        // arti has stored the key in an earlier run.
        Err(error) if error.kind() == ErrorKind::BadApiUsage => {
            next_second().await;
            let again = client.launch_onion_service(config).map_err(failed)?;
            again.map(|(service, requests)| (service, requests.boxed()))
        }
        first => first
            .map_err(failed)?
            .map(|(service, requests)| (service, requests.boxed())),
    };
    let Some((service, requests)) = launched else {
        return Ok(());
    };
    tokio::select! {
        () = accept(requests, &launch.sockets) => {}
        () = watch_state(&service, reachable) => {}
    }
    Ok(())
}

/// Waits for the clock's next second. arti derives a descriptor's revision counter from the time in
/// seconds. Directories reject a counter that they have seen, and arti then resends the same
/// descriptor for five minutes, so a restart must not publish in the second of the last upload.
async fn next_second() {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    let elapsed = Duration::from_nanos(now.unwrap_or_default().subsec_nanos().into());
    sleep(Duration::from_secs(1).saturating_sub(elapsed)).await;
}

fn config(key: &OnionKey) -> Result<OnionServiceConfig, String> {
    // Named after the address, so that a stored key is always the right one.
    let name = key.address().to_string().replace(".onion", "");
    let rate = TokenBucketConfig::new(INTRODUCTION_RATE, INTRODUCTION_BURST);
    OnionServiceConfig::builder()
        .nickname(HsNickname::new(name).map_err(|error| error.to_string())?)
        .rate_limit_at_intro(Some(rate))
        // arti closes a circuit beyond this, so it is above the limit at which streams are refused.
        .max_concurrent_streams_per_circuit(4 * CIRCUIT_STREAMS as u32)
        .build()
        .map_err(|error| error.to_string())
}

async fn watch_state(service: &RunningOnionService, reachable: &watch::Sender<Option<bool>>) {
    let mut events = service.status_events();
    while let Some(status) = events.next().await {
        let published = match status.state() {
            // arti says this during every routine upload, while the service stays reachable.
            State::Bootstrapping => continue,
            // Without a failure, this means that the consensus describes one time period only.
            State::DegradedUnreachable => status.current_problem().is_none(),
            state => state.is_fully_reachable(),
        };
        reachable.send_replace(Some(published));
    }
}

async fn accept(mut requests: impl Stream<Item = RendRequest> + Unpin, sockets: &Path) {
    let semaphore = |permits| Arc::new(Semaphore::new(permits));
    let limits = Arc::new(Limits {
        sockets: sockets.to_owned(),
        building: semaphore(BUILDING),
        circuits: semaphore(CIRCUITS),
        ports: [SITE_PORT, PEER_PORT].map(|port| (port, semaphore(PORT_STREAMS))),
    });
    while let Some(request) = requests.next().await {
        // While this waits, arti queues a few requests and drops the rest.
        let building = Arc::clone(&limits.building).acquire_owned().await;
        let circuit = Arc::clone(&limits.circuits).try_acquire_owned();
        if let (Ok(building), Ok(circuit)) = (building, circuit) {
            let limits = Arc::clone(&limits);
            tokio::spawn(async move {
                let accepted = timeout(BUILD_TIMEOUT, Box::pin(request.accept())).await;
                drop(building);
                if let Ok(Ok(streams)) = accepted {
                    serve_circuit(streams, &limits).await;
                }
                drop(circuit);
            });
        }
    }
}

async fn serve_circuit(streams: impl Stream<Item = StreamRequest>, limits: &Limits) {
    let mut streams = pin!(streams);
    let mut open = JoinSet::new();
    let mut used = Instant::now();
    loop {
        tokio::select! {
            biased;
            Some(_) = open.join_next() => used = Instant::now(),
            request = streams.next() => {
                let Some(request) = request else { break };
                match limits.admit(&request).filter(|_| open.len() < CIRCUIT_STREAMS) {
                    Some((socket, permit)) => drop(open.spawn(async move {
                        if let Err(error) = forward(request, &socket).await {
                            tracing::debug!(%error, "an inbound stream ended");
                        }
                        drop(permit);
                    })),
                    // C tor gives this reason, so the refusal does not set this service apart.
                    None => drop(request.reject(End::new_with_reason(EndReason::DONE)).await),
                }
            }
            () = sleep(CROWDED_IDLE_TIMEOUT), if open.is_empty() => {
                let crowded = limits.circuits.available_permits() < CIRCUITS / 2;
                if crowded || used.elapsed() >= IDLE_TIMEOUT {
                    break;
                }
            }
        }
    }
}

impl Limits {
    /// The socket for a stream, if it is for one of our ports and that has room.
    fn admit(&self, request: &StreamRequest) -> Option<(PathBuf, OwnedSemaphorePermit)> {
        let IncomingStreamRequest::Begin(begin) = request.request() else {
            return None;
        };
        let (port, room) = self.ports.iter().find(|(port, _)| *port == begin.port())?;
        let permit = Arc::clone(room).try_acquire_owned().ok()?;
        Some((port_socket(&self.sockets, *port), permit))
    }
}

async fn forward(request: StreamRequest, socket: &Path) -> io::Result<()> {
    let local = ipc::connect(socket).await?;
    let remote = request.accept(Connected::new_empty()).await;
    Box::pin(pump(local, remote.map_err(io::Error::other)?)).await
}
