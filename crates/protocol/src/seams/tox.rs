//! The interface to a Tox client.

use serde::{Deserialize, Serialize};

use crate::tox::{ToxId, ToxKey};

/// A running Tox client. Its [`ToxEvent`]s arrive through a callback.
pub trait Tox: Send {
    /// Queues a command. It is lost if the client restarts, or its recipient goes offline.
    fn send(&self, command: ToxCommand);
}

/// An entry of the client's friend list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToxContact {
    /// The contact's key.
    pub key: ToxKey,
    /// The friend request to send, and its text, unless the contact is expected to add the user too.
    pub request: Option<(ToxId, String)>,
}

/// An instruction to the client.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToxCommand {
    /// Replaces the friend list.
    Contacts(Vec<ToxContact>),
    /// Sets the name that other clients show.
    Name(String),
    /// Sends an ordinary Tox message, in parts if it is long. The number returns in its receipt.
    Text(ToxKey, i64, String),
    /// Sends a packet to another OurSpace device (spec 12.4).
    Packet(ToxKey, String),
    /// Says whether the user is typing.
    Typing(ToxKey, bool),
}

/// A report from the client.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToxEvent {
    /// The Tox library is not installed.
    Missing,
    /// The library of this version is loaded.
    Loaded([u32; 3]),
    /// The client has started with this ID, and waits for its friend list.
    Started(ToxId),
    /// The client has ended and will be restarted. All contacts are offline.
    Stopped,
    /// The client has joined or left the Tox network.
    Online(bool),
    /// A contact has connected or disconnected.
    Presence(ToxKey, bool),
    /// A friend request and its text.
    Request(ToxKey, String),
    /// A contact's name.
    Name(ToxKey, String),
    /// An ordinary Tox message.
    Text(ToxKey, String),
    /// The contact's client has received the [text](ToxCommand::Text) with this number.
    Receipt(ToxKey, i64),
    /// A packet from another OurSpace device.
    Packet(ToxKey, String),
    /// Whether a contact is typing.
    Typing(ToxKey, bool),
}

/// `Debug` shows the variant alone, so that messages cannot reach a log.
macro_rules! opaque_debug {
    ($($name:ty),*) => {$(
        impl std::fmt::Debug for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                write!(f, "{}({:?})", stringify!($name), std::mem::discriminant(self))
            }
        }
    )*};
}

opaque_debug!(ToxCommand, ToxEvent);
