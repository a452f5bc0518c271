//! The control socket client, used by CLI commands.

use std::{
    io::{self, BufRead as _, BufReader, Write as _},
    os::unix::net::UnixStream,
    path::Path,
    time::Duration,
};

use serde_json::Value;

use super::{Line, Request, socket_path};
use crate::{daemon::status::NetworkView, failure::Failure, net::connect_local};

/// How long to wait for a response before treating the node as unresponsive.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A connection to the running node.
#[derive(Debug)]
pub(crate) struct Client {
    stream: BufReader<UnixStream>,
}

impl Client {
    /// Connects, or returns `None` if no node is running.
    ///
    /// # Errors
    /// [`Failure`] if a running node is unreachable.
    pub(crate) fn connect(home: &Path) -> Result<Option<Self>, Failure> {
        match connect_local(&socket_path(home)) {
            Ok(stream) => {
                stream.set_read_timeout(Some(RESPONSE_TIMEOUT))?;
                stream.set_write_timeout(Some(RESPONSE_TIMEOUT))?;
                Ok(Some(Self {
                    stream: BufReader::new(stream),
                }))
            }
            Err(error) => match error.kind() {
                io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused => Ok(None),
                _ => Err(Failure::refused(format!(
                    "could not connect to the running node: {error}"
                ))),
            },
        }
    }

    /// Sends a request and streams each part of the response to `take`.
    ///
    /// # Errors
    /// [`Failure`] if the node reports an error or does not respond.
    pub(crate) fn ask(
        &mut self,
        request: &Request,
        mut take: impl FnMut(Value) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let mut line = serde_json::to_string(request)?;
        line.push('\n');
        self.stream.get_mut().write_all(line.as_bytes())?;
        loop {
            let mut line = String::new();
            if self.stream.read_line(&mut line)? == 0 {
                return Err(Failure::refused("the node has stopped"));
            }
            match serde_json::from_str(&line)? {
                Line::Part(value) => take(value)?,
                Line::Done => return Ok(()),
                Line::Failed(why) => return Err(Failure::refused(why)),
            }
        }
    }

    /// Sends a request that has a single-part response.
    ///
    /// # Errors
    /// As [`ask`](Self::ask).
    pub(crate) fn one(&mut self, request: &Request) -> Result<Value, Failure> {
        let mut answer = Value::Null;
        self.ask(request, |part| {
            answer = part;
            Ok(())
        })?;
        Ok(answer)
    }
}

/// How the node of a home is doing; empty where none runs.
///
/// # Errors
/// As [`Client::connect`] and [`Client::ask`].
pub(crate) fn network(home: &Path) -> Result<NetworkView, Failure> {
    match Client::connect(home)? {
        Some(mut node) => Ok(serde_json::from_value(node.one(&Request::Network)?)?),
        None => Ok(NetworkView::default()),
    }
}

/// Notifies the running node, if any, of a change. Errors are ignored, because the node soon
/// detects changes itself.
pub(crate) fn changed(home: &Path) {
    if let Ok(Some(mut client)) = Client::connect(home)
        && client.ask(&Request::Changed, |_| Ok(())).is_err()
    {
        tracing::debug!("could not notify the node; it will detect the change itself");
    }
}
