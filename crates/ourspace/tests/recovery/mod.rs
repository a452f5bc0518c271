//! Backups, restores, moves, and data directories that come back.

mod by_phrase;
mod catch_up;
mod cli_backup;
pub(crate) mod copies;
pub(crate) mod data;
mod lost_keys;
mod moves;
mod peers_clock;
mod peers_histories;
mod peers_recovery;
mod phrase_backups;
mod returning;
