//! Keeping an account and its data directory safe: status, backups, repair, guardians and moves.
//!
//! `api::recovery` has the entry points, `api::problems` lists what the user has to act on, and
//! `background::account` runs the background work. Successors, device approval and the vault are in
//! `identity`, and a new account's phrases in `account::phrases`. See decision 0048.

pub mod backup;
pub mod guardians;
pub mod moves;
pub(crate) mod redate;
pub mod repair;
pub mod status;
