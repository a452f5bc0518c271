//! Whether an account that comes back is Tor-only, which has to be known before any connection.

use clap::Args;

use crate::{cli::prompt, failure::Failure};

#[derive(Clone, Copy, Debug, Args)]
pub(crate) struct Mode {
    /// Send nothing outside Tor from this data directory, ever
    #[arg(long, conflicts_with = "not_tor_only")]
    pub(crate) tor_only: bool,
    /// Connect directly, with a key or an older phrase that does not say whether its account is Tor-only
    #[arg(long)]
    not_tor_only: bool,
}

impl Mode {
    /// The mode of an existing account: from the flags, else what is `known` of it, else from the user.
    pub(crate) fn resolve(self, known: Option<bool>, asks: bool) -> Result<bool, Failure> {
        match known {
            _ if self.tor_only || self.not_tor_only => Ok(self.tor_only),
            Some(tor_only) => Ok(tor_only),
            None if asks => prompt::choose(
                "Is this account Tor-only? If you never chose that, it is not. [y/n]",
                None,
            ),
            None => Err(Failure::usage(
                "this key does not say whether its account is Tor-only: add --tor-only, or \
                 --not-tor-only to connect directly",
            )),
        }
    }
}
