//! The helper process, which runs arti.

mod clock;
mod config;
mod dial;
mod pump;
mod service;
mod status;

use std::{fs, io, sync::Arc, time::Duration};

use arti_client::{BootstrapBehavior, TorClient};
use ourspace_platform::ipc;
use ourspace_protocol::seams::{TorProblem, TorStatus};
use tokio::{
    io::{AsyncReadExt as _, BufReader},
    sync::watch,
};
use tor_guardmgr::GuardMgrConfig as _;
use tor_rtcompat::PreferredRuntime;

use crate::wire::{self, DIAL_SOCKET, Launch};

/// The argument that makes the program a Tor helper.
pub const ARGUMENT: &str = "--tor-helper";

/// How long arti's tasks get to end. It saves its state when the last of them is dropped.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(500);

type Client = Arc<TorClient<PreferredRuntime>>;

/// Runs the helper until its standard input closes or Tor fails.
///
/// # Errors
/// If the parent process cannot be talked to.
pub fn run() -> io::Result<()> {
    // This fails only if a provider is installed already.
    drop(rustls::crypto::ring::default_provider().install_default());
    let mut runtime = tokio::runtime::Builder::new_multi_thread();
    let runtime = runtime.worker_threads(2).enable_all().build()?;
    let result = runtime.block_on(Box::pin(serve()));
    runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
    result
}

async fn serve() -> io::Result<()> {
    let mut input = BufReader::new(tokio::io::stdin());
    let launch: Launch = wire::read(&mut input).await?;
    tokio::select! {
        _ = input.read_u8() => {}
        failure = Box::pin(work(&launch)) => if let Err(Some(failure)) = failure {
            return wire::write(&mut tokio::io::stdout(), &failure).await;
        },
    }
    // A parent that was killed cannot remove them.
    fs::remove_dir_all(&launch.sockets)
}

/// Runs until Tor fails, or (`None`) until the parent no longer reads its status.
async fn work(launch: &Launch) -> Result<(), Option<TorStatus>> {
    let failed = |error: arti_client::Error| status::of_error(&error, &launch.state);
    let config = config::load(launch)?;
    let client = TorClient::builder()
        .config(config.clone())
        .bootstrap_behavior(BootstrapBehavior::Manual)
        .create_unbootstrapped_async()
        .await
        .map_err(failed)?;
    let listener = ipc::Listener::bind(&launch.sockets.join(DIAL_SOCKET)).map_err(|error| {
        TorStatus::failed(
            TorProblem::Other,
            format!("could not open its socket: {error}"),
        )
    })?;
    let (status, changes) = watch::channel(status::starting());
    let (reachable, service_state) = watch::channel(None);
    tokio::spawn(dial::serve(listener, Arc::clone(&client), changes));
    let bridges = config.bridges_enabled();
    let (evidence, wrong_clock) = watch::channel(None);
    tokio::spawn(clock::watch(Arc::clone(&client), config, evidence));
    let bootstrap = async {
        client.bootstrap().await.map_err(failed)?;
        let Some(key) = &launch.key else {
            reachable.send_replace(Some(true));
            return std::future::pending().await;
        };
        reachable.send_replace(Some(false));
        let served = service::run(&client, key, launch, &reachable).await;
        Err(served
            .err()
            .unwrap_or_else(|| TorStatus::failed(TorProblem::Stopped, "the onion service stopped")))
    };
    tokio::select! {
        result = bootstrap => result.map_err(Some),
        _ = status::report(&client, bridges, service_state, wrong_clock, &status) => Err(None),
    }
}
