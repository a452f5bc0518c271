//! Importing feeds, blogs and the archives of other services.

mod cli_archives;
mod cli_command;
pub(crate) mod cli_content;
mod cli_private;
mod peers_generators_slow;
mod preview;
