//! The handle to the daemon's message service, and the state that only the service knows.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError, mpsc},
};

use ourspace_platform::{SYSTEM, System, task::block_on};
use ourspace_protocol::{
    call::Frame,
    seams::ToxEvent,
    tox::{Peer, ToxId},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{Notify, oneshot, watch};

use super::call_client::{CallAction, CallClient, CallError, CallView, Instruction, MediaRoute};
use crate::{
    home::{Home, changes::Watcher},
    identity::{IdentityError, device_key_of},
};

/// The first release of the library with all known security fixes.
const CURRENT_VERSION: [u32; 3] = [0, 2, 23];
const INPUT_CAPACITY: usize = 256;

/// The state of the Tox client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// The command that installs the library; empty on Windows, which has no package of it.
    pub const INSTALL: &str = match SYSTEM {
        System::Linux => "sudo apt install libtoxcore2",
        System::MacOs => "brew install toxcore",
        System::Windows => "",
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
    /// The state of the Tox client.
    pub tox: ToxStatus,
    /// The contacts with a connected device.
    pub online: BTreeSet<Peer>,
    /// Those who are typing.
    pub typing: BTreeSet<Peer>,
    /// The bytes so far of each running file transfer, by message ID.
    pub transfers: BTreeMap<String, u64>,
    /// The current or last call.
    pub call: Option<CallView>,
}

#[derive(Debug)]
pub(crate) enum Input {
    Tox(ToxEvent),
    /// Messages or contacts may have changed.
    Changed,
    /// Anything in the store may have changed.
    Committed,
    Typing(Peer),
    Call(
        CallClient,
        Instruction,
        oneshot::Sender<Result<(), CallError>>,
    ),
    Stop,
}

/// The service's end of a [`Messenger`].
#[derive(Debug)]
pub struct Inputs(pub(super) mpsc::Receiver<Input>);

/// The handle to the message service.
#[derive(Debug)]
pub struct Messenger {
    inputs: Mutex<mpsc::SyncSender<Input>>,
    /// Signals an input to a service that shares its thread.
    pub(super) sent: Notify,
    status: Mutex<ChatStatus>,
    changes: watch::Sender<()>,
    media: Mutex<Option<MediaRoute>>,
    has_stopped: watch::Sender<bool>,
}

impl Messenger {
    /// A handle, and the inputs for `Node::run_messenger`.
    #[must_use]
    pub fn new() -> (Self, Inputs) {
        let (inputs, receiver) = mpsc::sync_channel(INPUT_CAPACITY);
        let status = Mutex::default();
        let changes = watch::Sender::new(());
        (
            Self {
                inputs: inputs.into(),
                sent: Notify::new(),
                status,
                changes,
                media: Mutex::default(),
                has_stopped: watch::Sender::new(false),
            },
            Inputs(receiver),
        )
    }

    /// Ends the current run of the service, if there is one, and returns the inputs for another.
    #[must_use]
    pub fn reset(&self) -> Inputs {
        let (inputs, receiver) = mpsc::sync_channel(INPUT_CAPACITY);
        *self.inputs.lock().unwrap_or_else(PoisonError::into_inner) = inputs;
        *self.media() = None;
        self.set_status(&ChatStatus::default());
        Inputs(receiver)
    }

    fn sender(&self) -> mpsc::SyncSender<Input> {
        // Such a service cannot run before the caller has sent.
        self.sent.notify_one();
        self.inputs
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// Wakes the service after commits, for ever. It needs this in a
    /// [monitored](crate::home::changes::Changes::set_monitored) data directory.
    pub async fn forward_changes(&self, mut watcher: Watcher) {
        loop {
            watcher.wait().await;
            drop(self.sender().try_send(Input::Committed));
        }
    }

    /// Passes on an event of the Tox client. It blocks while the service is behind.
    pub fn report(&self, event: ToxEvent) {
        match event {
            ToxEvent::Media(frame) => {
                if let Some(route) = &*self.media() {
                    route.receive(frame);
                }
            }
            event => drop(self.sender().send(Input::Tox(event))),
        }
    }

    /// Places, answers, changes or ends a call. It blocks until the service has done so.
    ///
    /// # Errors
    /// [`CallError`]; nothing has changed then.
    pub fn control_call(&self, client: &CallClient, action: CallAction) -> Result<(), CallError> {
        block_on(self.instruct(client, action.into()))
    }

    pub(crate) async fn instruct(
        &self,
        client: &CallClient,
        instruction: Instruction,
    ) -> Result<(), CallError> {
        let (reply, result) = oneshot::channel();
        drop(
            self.sender()
                .send(Input::Call(client.clone(), instruction, reply)),
        );
        result.await.unwrap_or(Err(CallError::Offline))
    }

    /// Declines or ends the current call, whichever client has it.
    ///
    /// # Errors
    /// [`CallError::NoCall`] if there is none.
    pub fn hang_up(&self) -> Result<(), CallError> {
        self.control_call(&CallClient::new().0, CallAction::HangUp)
    }

    /// Sends a frame, if this client is in an active call.
    pub fn send_frame(&self, client: &CallClient, frame: Frame) {
        if let Some(route) = &*self.media() {
            route.send(client, frame);
        }
    }

    pub(super) fn media(&self) -> MutexGuard<'_, Option<MediaRoute>> {
        self.media.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for [`stop`](Self::stop).
    pub async fn stopped(&self) {
        drop(
            self.has_stopped
                .subscribe()
                .wait_for(|stopped| *stopped)
                .await,
        );
    }

    /// Ends the service after it has published what is pending. It blocks like [`report`](Self::report).
    pub fn stop(&self) {
        self.has_stopped.send_replace(true);
        drop(self.sender().send(Input::Stop));
    }

    /// Makes the service look at the store now rather than at its next tick.
    pub fn wake(&self) {
        drop(self.sender().try_send(Input::Changed));
    }

    pub(crate) fn typing(&self, peer: Peer) {
        drop(self.sender().try_send(Input::Typing(peer)));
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
