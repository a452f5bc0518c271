//! Syncs communities with their holders (spec 19).
//!
//! ```text
//! peers      the peers that a device syncs them with
//! sync       the session with one of those
//! exchange   the exchange of one community's entries in it
//! hear       asks all of them before something is encrypted, or someone is shut out
//! join       how a newcomer gets in
//! read       how a log and its history are fetched
//! compare    the repair of differences
//! files      the exchange of files
//! large_files  the same for those that only their senders' holders have
//! serve      the answers to other devices
//! push       the updates for those that have subscribed
//! ```

mod compare;
mod exchange;
mod files;
mod hear;
mod inheritance;
mod join;
mod large_files;
pub(crate) mod peers;
pub(crate) mod push;
mod read;
mod retry;
mod serve;
pub(crate) mod sync;

type Result<T> = std::result::Result<T, crate::communities::CommunityError>;
