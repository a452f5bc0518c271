//! The line that says whether the user's mirror has everything.

use super::{error::PageError, request::PageRequest};
use crate::{
    ON_DESKTOP,
    explain::{Explain, Finding},
};

impl PageRequest {
    /// The state of the user's best mirror.
    pub(super) fn mirror_state(&self) -> Result<Option<Finding>, PageError> {
        let missing = || Finding {
            what: "mirror",
            ok: false,
            text: self.words.t("host-needed"),
        };
        let hosting = self.node().hosting()?;
        let best = hosting.best().map(|host| Explain(self.words).safety(host));
        Ok(best.or_else(|| (!ON_DESKTOP).then(missing)))
    }
}
