//! The messages between a node and its Tor helper. Each is one line of JSON.
//!
//! The helper reads a [`Launch`] from standard input, and exits when that input closes. It writes
//! a `TorStatus` to standard output on every change, and at least every [`HEARTBEAT`]. A connection
//! to its [`DIAL_SOCKET`] starts with a [`DialRequest`] and a [`DialReply`], then carries the stream.

use std::{
    fmt, io,
    path::{Path, PathBuf},
    time::Duration,
};

use ourspace_protocol::{
    onion::Onion,
    seams::{TorProblem, TorState, TorStatus},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::io::{
    AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _,
};
use tor_llcrypto::pk::ed25519::{ExpandedKeypair, Keypair};
use zeroize::Zeroizing;

/// The longest time between two status lines.
pub(crate) const HEARTBEAT: Duration = Duration::from_secs(10);
/// The name of the helper's socket.
pub(crate) const DIAL_SOCKET: &str = "dial";
/// The longest line, in bytes.
const LINE_BYTES: u64 = 64 * 1024;

/// The Ed25519 seed of an onion service.
#[derive(Clone, Serialize, Deserialize)]
pub struct OnionKey(pub Zeroizing<[u8; 32]>);

impl OnionKey {
    /// The service's address.
    #[must_use]
    pub fn address(&self) -> Onion {
        Onion(self.expanded().public().to_bytes())
    }

    pub(crate) fn expanded(&self) -> ExpandedKeypair {
        ExpandedKeypair::from(&Keypair::from_bytes(&self.0))
    }
}

impl fmt::Debug for OnionKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OnionKey")
    }
}

/// The helper's options.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Launch {
    /// The optional arti configuration file. `OURSPACE_TOR_CONFIG` overrides it.
    pub(crate) config: PathBuf,
    /// The folder for guards, keys and the directory cache.
    pub(crate) state: PathBuf,
    /// The folder of the Unix sockets.
    pub(crate) sockets: PathBuf,
    /// Whether only a Tor network on this computer may be used.
    pub(crate) local: bool,
    /// The key of the onion service, if there is one.
    pub(crate) key: Option<OnionKey>,
}

/// Asks for a stream. Streams share a circuit only if their `isolation` is the same.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct DialRequest {
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) isolation: String,
}

/// The answer to a [`DialRequest`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum DialReply {
    Connected,
    /// Tor itself is not ready.
    Down(TorStatus),
    /// The destination was not reached, for this reason.
    Failed(String),
}

/// Where the node listens for the streams to one port of its onion service.
pub(crate) fn port_socket(folder: &Path, port: u16) -> PathBuf {
    folder.join(port.to_string())
}

/// The error of a dial while Tor is not ready. Its kind tells callers not to blame the host.
pub(crate) fn down(status: &TorStatus) -> io::Error {
    let why = match (status.problem, status.state) {
        (None, TorState::Off) => {
            let text = "onion addresses need Tor: turn it on with `ourspace tor on`, or on the \
                        Network page";
            return io::Error::new(io::ErrorKind::NetworkDown, text);
        }
        (None, _) => "it is still connecting",
        (Some(TorProblem::Network), _) => "the Tor network cannot be reached",
        (Some(TorProblem::Clock), _) => "this computer's clock seems to be wrong",
        (Some(_), _) => status.detail.as_deref().unwrap_or("it has stopped"),
    };
    let text = format!("Tor is not available ({why}), and no direct connection was made");
    io::Error::new(io::ErrorKind::NetworkDown, text)
}

pub(crate) async fn read<T: DeserializeOwned>(
    from: &mut (impl AsyncBufRead + Unpin),
) -> io::Result<T> {
    let mut line = Zeroizing::new(Vec::new());
    match from.take(LINE_BYTES).read_until(b'\n', &mut line).await? {
        0 => Err(io::ErrorKind::UnexpectedEof.into()),
        _ => Ok(serde_json::from_slice(&line)?),
    }
}

pub(crate) async fn write(
    to: &mut (impl AsyncWrite + Unpin),
    message: &impl Serialize,
) -> io::Result<()> {
    let mut line = Zeroizing::new(serde_json::to_vec(message)?);
    line.push(b'\n');
    to.write_all(&line).await?;
    to.flush().await
}
