//! Friends, audiences and end-to-end encrypted posts (`spec/11-encryption.md`).
//!
//! ```text
//! manage    adds and removes friends, and edits groups
//! posts     publishes and edits encrypted items
//! requests  the format of friend requests, which travel through mailboxes
//! invitations  accepts a request without the user; `tickets` checks its secret
//! receive   decrypts new carriers into the private tables; `items` stores the posts among them
//! relay     republishes friends' replies and likes to the audience of a thread
//! share     sends keys to the devices that lack them; `own_state` sends the user's devices the rest
//! devices   reports the new devices of friends and contacts
//! guarded   the shares that friends have given the user as their guardian
//! preferences  the versions of quiet follows, mutes and blocks that the user's devices exchange
//! outbox    reports each decision to the friend and to the user's other devices; `pending` is its queue
//! follows   follows friends quietly
//! prekeys   the rotating secrets that give messages forward secrecy
//! roster    the state of each friendship, and the members of each audience
//! session   one transaction that publishes carriers
//! ```
//!
//! Each device creates its own audience keys when it posts, so devices never coordinate. A key is
//! published in the same transaction as the first post that it encrypts.
//!
//! Keys and ciphertext travel in carriers (`protocol::carrier`), which are published, pushed and
//! mirrored like any item. Encrypted media is outside the tree, and is fetched by CID. A post takes
//! these steps:
//!
//! - `api::Composer` encrypts files as it stages them, and `posts` encrypts the item. If the
//!   audience's members or devices have changed, `share` first makes a new audience key. `session`
//!   commits through `publishing::publish`.
//! - The store queues every carrier that it receives. `receive` decrypts those of the user and
//!   their friends into `store::private`. A carrier without a key waits until its account sends
//!   more keys.
//! - `api::Snapshot` merges decrypted items into its results, and `web::files` decrypts media as it
//!   serves it.
//! - A reply or like is encrypted for the thread's author, whose node relays it.
//!
//! A friend request is a notice from a one-time account. Acceptances, removals and the state for
//! the user's other devices are envelopes in the feed. The daemon calls `Node::sync_friends` after
//! each change, to decrypt what has arrived and publish what is due.

pub(crate) mod default_audience;
pub(crate) mod devices;
mod error;
pub(crate) mod follows;
pub(crate) mod guarded;
pub(crate) mod invitations;
pub(crate) mod items;
pub(crate) mod manage;
mod media;
pub(crate) mod outbox;
pub(crate) mod own_state;
pub(crate) mod payment_notice;
mod pending;
pub(crate) mod posts;
pub(crate) mod preferences;
pub(crate) mod prekeys;
pub(crate) mod receive;
pub(crate) mod relay;
pub(crate) mod requests;
pub(crate) mod roster;
mod send_request;
pub(crate) mod session;
pub(crate) mod share;
pub(crate) mod tickets;
pub(crate) mod view;

pub use default_audience::DefaultAudience;
pub use error::FriendError;
pub use manage::GroupEdit;
pub use media::DecryptingStream;
pub use ourspace_e2ee::file::{Cipher, Decryptor};
pub use roster::FriendState;
pub use view::{Audience, AudienceView, FriendStats, FriendView, UnreadablePost};
