//! The line that says whether the user's mirror has everything.

use ourspace_node::hosting::HostState;

use super::{error::PageError, request::PageRequest};
use crate::{
    ON_DESKTOP,
    explain::{Explain, Finding},
};

impl PageRequest {
    /// The state of the user's best mirror. Its text is empty if there is nothing to say.
    pub(super) fn mirror_state(&self) -> Result<Option<Finding>, PageError> {
        let missing = || Finding {
            what: "mirror",
            ok: false,
            text: self.words.t("host-needed"),
        };
        let hosting = self.node().hosts().status()?;
        // The timeline says where a request to join stands, and its approval brings a mirror.
        if hosting.hosts.is_empty() && !self.node().invitations().undecided()?.is_empty() {
            return Ok(None);
        }
        let best = hosting.best().map(|host| {
            let mut line = Explain(self.words).safety(host);
            // A phone is never turned off, so it needs no all-clear. A mirror that is gone has a banner.
            let is_well = host.state == HostState::Synced && host.not_backed_up.is_none();
            if is_well && !ON_DESKTOP || hosting.hosts.iter().all(|one| one.gone) {
                line.text.clear();
            }
            line
        });
        Ok(best.or_else(|| (!ON_DESKTOP).then(missing)))
    }
}
