//! Tor: its status and its switch.

use ourspace_protocol::seams::TorState;

use crate::{
    handle::{Node, snapshot::Snapshot},
    home::TOR_ONLY,
    reading::read::ReadError,
    sync::{
        connectivity::Connectivity,
        tor::{self, TorError, TorView},
    },
};

impl Node {
    /// The Tor status in a daemon's report, or the stored settings while Tor does not run.
    pub fn tor(&self, report: &Connectivity) -> Result<TorView, ReadError> {
        match report.tor.status.state {
            TorState::Off => Ok(TorView::stored(self.home())?),
            _ => Ok(report.tor.clone()),
        }
    }

    /// Turns Tor on or off, now and for later runs.
    ///
    /// # Errors
    /// [`TorError::Only`] for a Tor-only home.
    pub fn set_tor(&self, on: bool) -> Result<(), TorError> {
        tor::set_enabled(self.home(), on)?;
        self.daemon().set_tor(on);
        Ok(())
    }
}

impl Snapshot<'_> {
    /// Whether the home sends nothing outside Tor.
    pub fn is_tor_only(&self) -> Result<bool, ReadError> {
        Ok(self.reader.setting(TOR_ONLY)?.unwrap_or(false))
    }
}
