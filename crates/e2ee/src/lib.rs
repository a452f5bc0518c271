//! End-to-end encryption for friends-only posts: the formats of `spec/11-encryption.md`.
//!
//! ```text
//! device key    an X-Wing public key, signed by the device             `device`
//! pair key      sent to a device key once, with HPKE                   `pair`
//! envelope      a message with a symmetric slot per pair key           `envelope`, `message`
//! audience key  sent in an envelope; encrypts posts                    `post`
//! file key      sent in a post; encrypts one media file                `file`
//! outbox        envelopes with direct messages (`spec/12-messages.md`)  `chat`
//! prekey        a rotating key for messages (`spec/16-chats.md`)       `prekey`
//! group entry   a signed message or membership operation               `group`
//! community     signed posts and decisions (`spec/19-communities.md`) `community`
//! vault key     a pair key's recipient that the account key derives       `vault`
//! share         a guardian's part of the successor phrase               `share`
//! contact key   a slow hash of identifiers (`spec/14-contacts.md`)   `contact`
//! ```
//!
//! Like `protocol`, this crate does no I/O. The caller seeds the [`Rng`] and supplies the time.

pub mod call;
pub mod chat;
pub mod community;
pub mod contact;
pub mod details;
pub mod device;
mod encoding;
pub mod envelope;
mod error;
pub mod file;
pub mod group;
pub mod invitation;
mod key;
pub mod link_keys;
pub mod message;
pub mod pair;
mod pasted;
mod placement;
pub mod post;
pub mod prekey;
pub mod request;
pub mod share;
pub mod vault;
pub mod web_push;

pub use error::Invalid;
pub use key::{Key, Rng};

/// The first byte of a carrier's payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    /// A [`device::DeviceKey`].
    DeviceKey = 1,
    /// A block of [`pair`] keys.
    PairKeys = 2,
    /// An [`envelope`].
    Envelope = 3,
    /// A [`post`].
    Post = 4,
    /// A [`device::ToxDevice`].
    ToxDevice = 5,
    /// An outbox of [`chat`] messages.
    Outbox = 6,
}

impl Type {
    /// The type of a payload; `None` for one of a later version.
    #[must_use]
    pub fn of(payload: &[u8]) -> Option<Self> {
        let all = [
            Self::DeviceKey,
            Self::PairKeys,
            Self::Envelope,
            Self::Post,
            Self::ToxDevice,
            Self::Outbox,
        ];
        all.into_iter()
            .find(|kind| payload.first() == Some(&(*kind as u8)))
    }

    /// The payload without its type byte.
    fn strip(self, payload: &[u8]) -> Result<&[u8], Invalid> {
        payload.strip_prefix(&[self as u8]).ok_or(Invalid::Format)
    }
}
