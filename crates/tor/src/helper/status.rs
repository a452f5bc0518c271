//! Turns arti's bootstrap events and errors into the status that users see.

use std::{error::Error, io, path::Path, time::Duration};

use arti_client::{
    ErrorKind, HasKind as _,
    status::{BlockageKind, BootstrapStatus},
};
use futures::StreamExt as _;
use ourspace_protocol::seams::{TorProblem, TorState, TorStatus};
use tokio::{
    sync::watch,
    time::{Instant, sleep},
};

use super::Client;
use crate::wire::{self, HEARTBEAT};

/// Without a connection to any relay for this long, the network counts as unreachable. arti goes
/// on trying, but would take minutes to say so.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The same with bridges, whose transports may need that long to connect.
const BRIDGE_TIMEOUT: Duration = Duration::from_secs(60);
/// arti's progress, in percent, once it has a working connection.
const CONNECTED: u8 = 15;
/// The longest detail, in characters.
const DETAIL_CHARS: usize = 400;

pub(super) fn starting() -> TorStatus {
    TorStatus {
        state: TorState::Connecting,
        ..TorStatus::default()
    }
}

/// Writes the status to standard output until that fails. `reachable` is `None` before the first
/// bootstrap has ended, and then says whether the onion service, if any, is published.
pub(super) async fn report(
    client: &Client,
    bridges: bool,
    mut reachable: watch::Receiver<Option<bool>>,
    mut wrong_clock: watch::Receiver<Option<String>>,
    status: &watch::Sender<TorStatus>,
) -> io::Result<()> {
    let mut events = client.bootstrap_events();
    let mut output = tokio::io::stdout();
    let started = Instant::now();
    let timeout = if bridges {
        BRIDGE_TIMEOUT
    } else {
        CONNECT_TIMEOUT
    };
    loop {
        let overdue = started.elapsed() >= timeout;
        let mut new = current(&client.bootstrap_status(), *reachable.borrow(), overdue);
        if let Some(evidence) = wrong_clock.borrow().clone().filter(|_| !new.is_ready()) {
            (new.problem, new.detail) = (Some(TorProblem::Clock), Some(evidence));
        }
        wire::write(&mut output, &new).await?;
        status.send_replace(new);
        let wait = timeout.checked_sub(started.elapsed());
        tokio::select! {
            Some(_) = events.next() => {}
            Ok(()) = wrong_clock.changed() => {}
            Ok(()) = reachable.changed() => {}
            () = sleep(wait.unwrap_or(HEARTBEAT).min(HEARTBEAT)) => {}
        }
    }
}

fn current(bootstrap: &BootstrapStatus, reachable: Option<bool>, overdue: bool) -> TorStatus {
    let progress = (bootstrap.as_frac() * 100.0).round().clamp(0.0, 100.0) as u8;
    let state = match reachable.filter(|_| bootstrap.ready_for_traffic()) {
        Some(true) => TorState::Online,
        Some(false) => TorState::Publishing,
        None => TorState::Connecting,
    };
    if state != TorState::Connecting {
        return TorStatus {
            state,
            progress: 100,
            ..TorStatus::default()
        };
    }
    let blocked = bootstrap.blocked().and_then(|blockage| {
        let problem = match blockage.kind() {
            BlockageKind::Disabled => return None,
            BlockageKind::ClockSkewed => TorProblem::Clock,
            BlockageKind::CantBootstrap => TorProblem::Other,
            _ => TorProblem::Network,
        };
        Some((problem, Some(blockage.message().to_string())))
    });
    // A cached directory counts for the other 85 percent even without a connection.
    let unconnected = progress < CONNECTED || progress >= 100 - CONNECTED && reachable.is_some();
    let stalled = (overdue && unconnected).then_some((TorProblem::Network, None));
    let (problem, detail) = blocked.or(stalled).unzip();
    TorStatus {
        state,
        progress: progress.min(99),
        problem,
        detail: detail.flatten(),
    }
}

/// The status after an error that ends the helper.
pub(super) fn of_error(error: &arti_client::Error, state: &Path) -> TorStatus {
    let problem = match error.kind() {
        ErrorKind::FsPermissions => {
            let detail = format!("{}: {}", state.display(), root_cause(error));
            return TorStatus::failed(TorProblem::Permissions, detail);
        }
        ErrorKind::InvalidConfig => TorProblem::Config,
        ErrorKind::ClockSkew | ErrorKind::DirectoryExpired => TorProblem::Clock,
        ErrorKind::TorAccessFailed | ErrorKind::LocalNetworkError => TorProblem::Network,
        _ => TorProblem::Other,
    };
    TorStatus::failed(problem, format!("{}: {}", error.kind(), root_cause(error)))
}

fn root_cause(mut error: &dyn Error) -> String {
    while let Some(source) = error.source() {
        error = source;
    }
    let text = error.to_string().replace('\n', " ");
    text.chars().take(DETAIL_CHARS).collect()
}
