//! One-time repairs of what earlier releases have stored, so that all other code knows only today's layout.
//!
//! The store migrates its tables, and lists the repairs that are due in `pending_repair`. A repair does nothing to
//! data that does not need it, and ends in the transaction that completes it.
//!
//! ```text
//! local    one transaction when the data directory is opened, also after a restore
//! signed   what has to be published or verified, once the running node may sign
//! ```

mod local;
mod signed;

pub(crate) use self::signed::finish;
