//! The interface to a Tox client.

use serde::{Deserialize, Serialize};

use crate::{
    call::{Frame, Quality, Tracks},
    tox::{ToxId, ToxKey},
};

/// A running Tox client. Its [`ToxEvent`]s arrive through a callback.
pub trait Tox: Send + Sync {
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
    /// Controls a file transfer.
    File(ToxKey, TransferId, FileCommand),
    /// Controls a call.
    Call(ToxKey, CallCommand),
    /// Sends a frame in the current call. It is dropped if the client is behind.
    Media(Frame),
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
    /// A step of a file transfer. Transfers end without one when their contact disconnects.
    File(ToxKey, TransferId, FileEvent),
    /// A change to a call.
    Call(ToxKey, CallEvent),
    /// A frame of the current call.
    Media(Frame),
}

/// The Tox file ID of a transfer, which its sender chooses.
pub type TransferId = [u8; 32];

/// The description of a file.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileOffer {
    /// Its name, which a contact's client may fill with anything.
    pub name: String,
    /// Its size; the largest number for a stream.
    pub size: u64,
}

/// A part of a file.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileBlock {
    /// The offset of its first byte.
    pub position: u64,
    /// The block's content.
    #[serde(with = "serde_bytes")]
    pub bytes: Vec<u8>,
}

/// An instruction about a file transfer.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileCommand {
    /// Offers a file.
    Offer(FileOffer),
    /// Answers a [`FileEvent::Read`].
    Data(FileBlock),
    /// Accepts an offer, starting at this offset.
    Accept(u64),
    /// Refuses an offer, or ends a transfer.
    Cancel,
}

/// A step of a file transfer.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileEvent {
    /// The contact offers a file.
    Offered(FileOffer),
    /// The next part of an accepted file has arrived.
    Data(FileBlock),
    /// The client needs the part of an offered file that starts at this offset.
    Read(u64),
    /// The contact has received the whole file.
    Sent,
    /// The transfer has ended early.
    Cancelled,
}

/// An instruction about a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallCommand {
    /// Rings the contact.
    Invite(Tracks),
    /// Answers, which makes it the current call.
    Answer(Tracks),
    /// Sets the tracks of an answered call, and makes it the current one.
    Update(Tracks),
    /// Cancels, declines or ends it.
    HangUp,
}

/// A change to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CallEvent {
    /// The contact rings, and will send these tracks.
    Invited(Tracks),
    /// The contact has answered, or changed their tracks.
    Active(Tracks),
    /// The load has changed the video that can be sent.
    Quality(Quality),
    /// The contact has cancelled, declined or ended it.
    Ended,
    /// It could not start, or its connection was lost.
    Failed,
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

opaque_debug!(ToxCommand, ToxEvent, FileCommand, FileEvent);

impl std::fmt::Debug for FileOffer {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("FileOffer").field(&self.size).finish()
    }
}

impl std::fmt::Debug for FileBlock {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("FileBlock").field(&self.position).finish()
    }
}
