//! The handle to the daemon's message service, and the state that only the service knows.

use std::{
    collections::BTreeSet,
    sync::{Mutex, MutexGuard, PoisonError, mpsc},
};

use ourspace_protocol::{
    seams::ToxEvent,
    tox::{Peer, ToxId},
};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::{
    home::Home,
    identity::{IdentityError, device_key_of},
};

/// The first release of the library with all known security fixes.
const CURRENT_VERSION: [u32; 3] = [0, 2, 23];

/// The state of the Tox client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ToxState {
    /// The node is not running, or runs with `--no-tox`.
    #[default]
    Off,
    /// The library is not installed.
    Missing,
    /// It has not reached the Tox network.
    Connecting,
    /// It is on the Tox network.
    Online,
}

/// The Tox client, as the CLI and the API show it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToxStatus {
    /// Its state.
    pub state: ToxState,
    /// This device's Tox ID.
    pub tox_id: Option<ToxId>,
    /// The library's version.
    pub version: Option<String>,
    /// Whether that version lacks known security fixes.
    pub outdated: bool,
}

impl ToxStatus {
    /// The command that installs the library.
    pub const INSTALL: &str = match cfg!(target_os = "macos") {
        true => "brew install toxcore",
        false => "sudo apt install libtoxcore2",
    };

    /// Records the library's version.
    pub fn set_version(&mut self, version: [u32; 3]) {
        self.version = Some(version.map(|part| part.to_string()).join("."));
        self.outdated = version < CURRENT_VERSION;
    }
}

/// The Tox client and the presence of contacts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChatStatus {
    /// The client.
    pub tox: ToxStatus,
    /// The contacts with a connected device.
    pub online: BTreeSet<Peer>,
    /// Those who are typing.
    pub typing: BTreeSet<Peer>,
}

#[derive(Debug)]
pub(crate) enum Input {
    Tox(ToxEvent),
    /// The store may have changed.
    Changed,
    Typing(Peer),
    Stop,
}

/// The service's end of a [`Messenger`].
#[derive(Debug)]
pub struct Inputs(pub(super) mpsc::Receiver<Input>);

/// The handle to the message service.
#[derive(Debug)]
pub struct Messenger {
    inputs: mpsc::SyncSender<Input>,
    status: Mutex<ChatStatus>,
    changes: watch::Sender<()>,
}

impl Messenger {
    /// A handle, and the inputs for `Node::run_messenger`.
    #[must_use]
    pub fn new() -> (Self, Inputs) {
        let (inputs, receiver) = mpsc::sync_channel(256);
        let (status, changes) = (Mutex::default(), watch::Sender::new(()));
        (
            Self {
                inputs,
                status,
                changes,
            },
            Inputs(receiver),
        )
    }

    /// Passes on an event of the Tox client. It blocks while the service is behind.
    pub fn report(&self, event: ToxEvent) {
        drop(self.inputs.send(Input::Tox(event)));
    }

    /// Ends the service after it has published what is pending. It blocks like [`report`](Self::report).
    pub fn stop(&self) {
        drop(self.inputs.send(Input::Stop));
    }

    /// Makes the service look at the store now rather than at its next tick.
    pub fn wake(&self) {
        drop(self.inputs.try_send(Input::Changed));
    }

    pub(crate) fn typing(&self, peer: Peer) {
        drop(self.inputs.try_send(Input::Typing(peer)));
    }

    /// The current status.
    #[must_use]
    pub fn status(&self) -> ChatStatus {
        self.lock().clone()
    }

    /// Signals every change to conversations, contacts and presence.
    #[must_use]
    pub fn subscribe(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// Signals a change to the subscribers.
    pub fn notify(&self) {
        self.changes.send_replace(());
    }

    pub(super) fn set_status(&self, status: &ChatStatus) {
        if std::mem::replace(&mut *self.lock(), status.clone()) != *status {
            self.notify();
        }
    }

    fn lock(&self) -> MutexGuard<'_, ChatStatus> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// This device's Tox secret key. It is derived from the device key, so it needs no storage.
///
/// # Errors
/// [`IdentityError`] if the device key cannot be read.
pub fn tox_secret(home: &Home) -> Result<[u8; 32], IdentityError> {
    Ok(*device_key_of(home)?.derive("ourspace/tox-key/1"))
}
