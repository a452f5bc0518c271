//! The signals of WebRTC calls (spec 12.9).

use std::fmt;

use ourspace_protocol::{
    account::Account,
    call::Tracks,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

use crate::{Key, chat::MessageId};

/// The longest session description, in bytes.
pub const MAX_SDP: usize = 12_000;
/// The most signals in one envelope.
pub const MAX_SIGNALS: usize = 8;

/// One side's whole state in a call. It replaces that side's earlier signals.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Signal {
    pub id: MessageId,
    pub date: Millis,
    #[serde(flatten)]
    pub phase: Phase,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Phase {
    /// The caller waits for an answer.
    Offer {
        tracks: Tracks,
        sdp: Sdp,
    },
    /// The sender is in the call with `device`. Each ICE restart begins a new `round` of offer and answer.
    Active {
        device: Account,
        tracks: Tracks,
        round: u32,
        sdp: Option<Sdp>,
    },
    End {
        reason: Reason,
    },
    /// One of a later version.
    #[serde(other)]
    Unknown,
}

/// Why one side has ended a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    Canceled,
    Declined,
    Busy,
    /// The callee is Tor-only.
    Unavailable,
    /// Another of the callee's devices has dealt with it.
    Elsewhere,
    Failed,
    #[serde(other)]
    HungUp,
}

/// A session description. It has the DTLS fingerprint and the sender's IP addresses.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sdp(pub String);

impl fmt::Debug for Sdp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Sdp(..)")
    }
}

impl Sdp {
    pub fn is_valid(&self) -> bool {
        (1..=MAX_SDP).contains(&self.0.len())
    }
}

impl Signal {
    pub(crate) fn is_valid(&self) -> bool {
        self.date <= MAX_MILLIS
            && match &self.phase {
                Phase::Offer { sdp, .. } | Phase::Active { sdp: Some(sdp), .. } => sdp.is_valid(),
                _ => true,
            }
    }
}

/// The hint key by which a mirror tells a call from a message (spec 15.6).
pub fn hint_key(direct: &Key) -> Key {
    Key(direct.derive(&[b"ourspace/call-hint/1"]))
}
