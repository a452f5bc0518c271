//! The interface between a call and the client that has its microphone, camera and screen. Frames
//! pass here directly, so that they never wait for the store.

use std::sync::{
    Weak,
    atomic::{AtomicU64, Ordering},
};

use ourspace_e2ee::{
    call::{Reason, Sdp},
    chat::MessageId,
};
use ourspace_protocol::{
    account::Account,
    call::{Frame, Quality, Tracks},
    seams::{Tox, ToxCommand},
    time::Millis,
    tox::Peer,
};
use ourspace_store::CallOutcome;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

/// The most audio and video frames that wait for a client. Further ones are dropped.
const AUDIO_QUEUE: usize = 25;
const VIDEO_QUEUE: usize = 3;

/// An instruction from a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(tag = "action", rename_all = "snake_case")]
pub enum CallAction {
    /// Rings all connected devices of a contact.
    Call {
        /// The contact.
        contact: Peer,
        /// The tracks to send.
        tracks: Tracks,
    },
    /// Answers the call that rings.
    Answer {
        /// The tracks to send.
        tracks: Tracks,
    },
    /// Turns the microphone or the camera on or off.
    Update {
        /// The tracks to send.
        tracks: Tracks,
    },
    /// Cancels, declines or ends the call.
    HangUp,
}

/// An action, with what a WebRTC call adds to it.
#[derive(Debug, Deserialize)]
pub struct Instruction {
    #[serde(flatten)]
    pub(super) action: CallAction,
    /// The client's offer or answer.
    pub(crate) sdp: Option<Sdp>,
    /// With a hang-up: whether the connection has failed.
    #[serde(default)]
    pub(super) failed: bool,
    /// With an update: whether the media has begun to flow.
    #[serde(default)]
    pub(super) connected: bool,
    /// With a hang-up: the call to end in place of the current one.
    pub(super) lost: Option<LostCall>,
}

/// A WebRTC call that was open when its node stopped, as its client remembers it.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(super) struct LostCall {
    pub(super) contact: Account,
    pub(super) id: MessageId,
    pub(super) caller: bool,
    pub(super) answered: bool,
}

impl From<CallAction> for Instruction {
    fn from(action: CallAction) -> Self {
        Self {
            action,
            sdp: None,
            failed: false,
            connected: false,
            lost: None,
        }
    }
}

/// What a client needs to know of a WebRTC call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Session {
    pub(super) id: MessageId,
    /// The contact's device. A caller knows it from the answer.
    #[serde(skip)]
    pub(super) device: Option<Account>,
    #[serde(rename = "caller")]
    pub(super) is_caller: bool,
    /// Whether it has taken the place of the user's own call to the same contact.
    #[serde(rename = "crossed")]
    pub(super) has_crossed: bool,
    /// The number of ICE restarts, and the contact's description in this round.
    pub(super) round: u32,
    pub(super) sdp: Option<Sdp>,
    /// Why the contact has ended it.
    pub(super) reason: Option<Reason>,
}

impl Session {
    pub(super) fn placed(id: MessageId) -> Self {
        Self {
            id,
            device: None,
            is_caller: true,
            has_crossed: false,
            round: 0,
            sdp: None,
            reason: None,
        }
    }
}

/// An action was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum CallError {
    /// No device of the contact is connected.
    #[error("this contact is not online")]
    Offline,
    /// There is a call already.
    #[error("you are already in a call")]
    Busy,
    /// There is none, or it belongs to another client.
    #[error("there is no such call")]
    NoCall,
    /// The answer to a WebRTC call has no session description.
    #[error("this call needs a client with WebRTC")]
    NeedsWebrtc,
}

/// The phase of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CallState {
    /// It waits for the contact.
    Calling,
    /// It waits for the user.
    Ringing,
    /// It has been answered.
    Active,
    /// It is over.
    Ended,
}

/// The current or last call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CallView {
    /// The time at which it began to ring, in milliseconds. It identifies the call.
    pub id: Millis,
    /// The other side.
    pub contact: Peer,
    /// Their name; may be empty.
    pub display_name: String,
    /// Its phase.
    pub state: CallState,
    /// The tracks that the contact sends.
    pub remote: Tracks,
    /// The most video to send: pixels of the longer side, and frames per second.
    pub quality: Quality,
    /// The reason that it ended.
    pub outcome: Option<CallOutcome>,
    /// The client that placed or answered it.
    #[serde(skip)]
    pub(super) client: Option<u64>,
    /// Absent in a Tox call.
    #[serde(skip)]
    pub(crate) session: Option<Session>,
}

/// A client that can place and answer calls. Its call ends when its [`CallFrames`] are dropped.
#[derive(Clone, Debug)]
pub struct CallClient {
    pub(super) id: u64,
    audio: mpsc::Sender<Frame>,
    video: mpsc::Sender<Frame>,
}

/// The frames that a client receives.
#[derive(Debug)]
pub struct CallFrames {
    audio: mpsc::Receiver<Frame>,
    video: mpsc::Receiver<Frame>,
}

impl CallClient {
    /// A new client.
    #[must_use]
    pub fn new() -> (Self, CallFrames) {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let audio = mpsc::channel(AUDIO_QUEUE);
        let video = mpsc::channel(VIDEO_QUEUE);
        let id = NEXT.fetch_add(1, Ordering::Relaxed);
        (
            Self {
                id,
                audio: audio.0,
                video: video.0,
            },
            CallFrames {
                audio: audio.1,
                video: video.1,
            },
        )
    }

    /// Whether it has placed or answered a call.
    #[must_use]
    pub fn owns(&self, call: &CallView) -> bool {
        call.client == Some(self.id)
    }

    pub(super) fn is_gone(&self) -> bool {
        self.audio.is_closed()
    }
}

impl CallFrames {
    /// The next frame, audio first.
    pub async fn next(&mut self) -> Option<Frame> {
        tokio::select! {
            biased;
            frame = self.audio.recv() => frame,
            frame = self.video.recv() => frame,
        }
    }
}

/// The two ends of an active call.
#[derive(Debug)]
pub(super) struct MediaRoute {
    pub(super) client: CallClient,
    pub(super) tox: Weak<dyn Tox>,
}

impl MediaRoute {
    pub(super) fn receive(&self, frame: Frame) {
        let queue = if frame.is_video() {
            &self.client.video
        } else {
            &self.client.audio
        };
        drop(queue.try_send(frame));
    }

    pub(super) fn send(&self, from: &CallClient, frame: Frame) {
        if let Some(tox) = self.tox.upgrade().filter(|_| from.id == self.client.id) {
            tox.send(ToxCommand::Media(frame));
        }
    }
}
