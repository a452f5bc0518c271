//! Keeping an account and its data directory safe: status, backups, repair, guardians and moves.

pub mod backup;
pub mod guardians;
pub mod moves;
pub(crate) mod redate;
pub mod repair;
pub mod status;
