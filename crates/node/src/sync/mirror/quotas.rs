//! Per-account and total storage quotas.

use ourspace_store::StoreError;

use crate::home::Home;

/// Storage limits for mirrored feeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quotas {
    /// Bytes of media per account, unless its follow overrides this.
    pub account: u64,
    /// Total bytes of stored media, including the user's.
    pub total: u64,
}

/// The setting that overrides the default total quota.
const TOTAL: &str = "node.quota_total";

impl Quotas {
    /// Loads the user's quotas, falling back to the defaults.
    pub fn of(home: &Home) -> Result<Self, StoreError> {
        let usual = Self::default();
        let total = home.store().read()?.setting(TOTAL)?;
        Ok(Self {
            total: total.unwrap_or(usual.total),
            ..usual
        })
    }
}

/// Saves the total quota in bytes and reopens all trees, since more media may now fit.
pub(super) fn choose(home: &Home, total: u64) -> Result<(), StoreError> {
    home.store().write(|writer| {
        writer.put_setting(TOTAL, &total)?;
        writer.reopen_trees()
    })
}

impl Default for Quotas {
    /// 1 GiB per account, 20 GiB in total; in a browser, 1 GB in total.
    fn default() -> Self {
        Self {
            account: 1 << 30,
            total: if ourspace_platform::IN_BROWSER {
                1_000_000_000
            } else {
                20 << 30
            },
        }
    }
}
