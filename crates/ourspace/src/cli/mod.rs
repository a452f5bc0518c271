//! The command line: parses arguments, calls the node's API, and prints the result.

pub(crate) mod browser;
pub(crate) mod commands;
pub(crate) mod context;
pub(crate) mod format;
mod gate;
pub(crate) mod git_remote;
pub(crate) mod help;
pub(crate) mod hints;
pub(crate) mod launch;
pub(crate) mod media_args;
pub(crate) mod output;
pub(crate) mod output_file;
pub(crate) mod parse;
pub(crate) mod password;
pub(crate) mod person;
pub(crate) mod post_text;
pub(crate) mod prompt;
pub(crate) mod qr;
pub(crate) mod secret_arg;
pub(crate) mod unlock;
pub(crate) mod wallet;
