//! The line that says whether the user's mirror has everything.

use ourspace_node::hosting::HostState;

use super::{error::PageError, request::PageRequest};
use crate::{
    ON_DESKTOP,
    explain::{Explain, Finding},
};

impl PageRequest {
    /// The state of the user's best mirror.
    pub(super) fn mirror_state(&self) -> Result<Option<Finding>, PageError> {
        let hosts = self.node().hosting()?.hosts;
        let best = hosts.iter().map(|host| host.state).min();
        if !ON_DESKTOP
            && best == Some(HostState::Synced)
            && let Some(host) = hosts.iter().find(|host| {
                host.backup
                    .as_ref()
                    .is_some_and(|backup| backup.skipped_files > 0)
            })
        {
            return Ok(Explain(self.words).host_backup(host));
        }
        if !ON_DESKTOP && best == Some(HostState::Synced) && self.node().hosts().awaits_backup()? {
            return Ok(Some(Finding {
                what: "mirror",
                ok: true,
                text: self.words.t("host-backup-behind"),
            }));
        }
        let missing = || Finding {
            what: "mirror",
            ok: false,
            text: self.words.t("host-needed"),
        };
        Ok(best
            .map(|state| Explain(self.words).host(state))
            .or_else(|| (!ON_DESKTOP).then(missing)))
    }
}
