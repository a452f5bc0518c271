//! The control socket client, used by CLI commands.

use std::{
    io::{self, BufRead as _, BufReader, Write as _},
    path::Path,
    time::Duration,
};

use ourspace_node::{Home, hosting::mirror_addresses};
use ourspace_platform::at_rest::StorageKey;
use ourspace_platform::ipc;
use serde_json::Value;

use super::{Line, Request, socket_path};
use crate::{error::Result, status::NetworkView};

/// How long to wait for a response before treating the node as unresponsive.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout of a request that takes the node no work.
const PING_TIMEOUT: Duration = Duration::from_secs(10);

/// The error for a response that timed out.
pub const UNRESPONSIVE: &str = "the node is not responding: if you suspended it with Ctrl-Z, resume it with `fg`; \
    otherwise end its process and start it again";

/// A connection to the running node.
#[derive(Debug)]
pub struct Client {
    stream: BufReader<ipc::BlockingStream>,
}

impl Client {
    /// Connects, or returns `None` if no node is running.
    ///
    /// # Errors
    /// If a running node is unreachable.
    pub fn connect(home: &Path) -> Result<Option<Self>> {
        Self::with_timeout(home, RESPONSE_TIMEOUT)
    }

    fn with_timeout(home: &Path, timeout: Duration) -> Result<Option<Self>> {
        match ipc::connect_blocking(&socket_path(home), timeout) {
            Ok(stream) => Ok(Some(Self {
                stream: BufReader::new(stream),
            })),
            Err(error) => match error.kind() {
                io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused => Ok(None),
                _ => Err(anyhow::Error::msg(format!(
                    "could not connect to the running node: {error}"
                ))),
            },
        }
    }

    /// Sends a request and streams each part of the response to `take`.
    ///
    /// # Errors
    /// If the node reports an error or does not respond.
    pub fn ask<E: From<anyhow::Error>>(
        &mut self,
        request: &Request,
        mut take: impl FnMut(Value) -> Result<(), E>,
    ) -> Result<(), E> {
        self.send(request)?;
        while let Some(part) = self.next_part()? {
            take(part)?;
        }
        Ok(())
    }

    /// Whether the node is known to be suspended, as by Ctrl-Z.
    #[must_use]
    pub fn is_suspended(&self) -> bool {
        ipc::is_peer_suspended(self.stream.get_ref())
    }

    fn send(&mut self, request: &Request) -> Result<()> {
        anyhow::ensure!(!self.is_suspended(), UNRESPONSIVE);
        let line = serde_json::to_string(request)? + "\n";
        Ok(self.stream.get_mut().write_all(line.as_bytes())?)
    }

    fn next_part(&mut self) -> Result<Option<Value>> {
        let mut line = String::new();
        match self.stream.read_line(&mut line) {
            Err(error) if is_timeout(&error) => anyhow::bail!(UNRESPONSIVE),
            read => anyhow::ensure!(read? > 0, "the node has stopped"),
        }
        match serde_json::from_str(&line)? {
            Line::Part(value) => Ok(Some(value)),
            Line::Done => Ok(None),
            Line::Failed(why) => anyhow::bail!(why),
        }
    }

    /// Sends a request that has a single-part response.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub fn one(&mut self, request: &Request) -> Result<Value> {
        let mut answer = Value::Null;
        self.ask(request, |part| {
            answer = part;
            anyhow::Ok(())
        })?;
        Ok(answer)
    }
}

fn is_timeout(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut
    )
}

/// Whether a node is running but does not respond.
#[must_use]
pub fn is_unresponsive(home: &Path) -> bool {
    let Ok(Some(mut client)) = Client::with_timeout(home, PING_TIMEOUT) else {
        return false;
    };
    client.is_suspended()
        || client.send(&Request::Health).is_ok()
            && client
                .stream
                .fill_buf()
                .is_err_and(|error| is_timeout(&error))
}

/// The network status of a data directory's node; only the user's mirrors if none runs.
///
/// # Errors
/// As [`Client::connect`] and [`Client::ask`].
pub fn network(home: &Path) -> Result<NetworkView> {
    match Client::connect(home)? {
        Some(mut node) => Ok(serde_json::from_value(node.one(&Request::Network)?)?),
        None => {
            let mirrors = Home::open_reader(home)
                .ok()
                .and_then(|home| mirror_addresses(&home).ok());
            Ok(NetworkView {
                mirrors: mirrors.unwrap_or_default(),
                ..NetworkView::default()
            })
        }
    }
}

/// Notifies the running node, if any, of a change. Errors are ignored, because the node soon
/// detects changes itself.
pub fn changed(home: &Path) {
    if let Ok(Some(mut client)) = Client::with_timeout(home, PING_TIMEOUT)
        && client.one(&Request::Changed).is_err()
    {
        tracing::debug!("could not notify the node; it will detect the change itself");
    }
}

/// Unlocks the data directory with the running node's key, and returns whether that worked. The socket,
/// like the keyring, is open to the user's own programs only.
#[must_use]
pub fn borrow_key(home: &Path) -> bool {
    let ask = || {
        let answer = Client::connect(home)
            .ok()??
            .one(&Request::StorageKey)
            .ok()?;
        serde_json::from_value(answer).ok()
    };
    ask().inspect(StorageKey::remember).is_some()
}
