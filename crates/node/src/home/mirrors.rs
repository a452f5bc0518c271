//! What the layers below `hosting` need to know of this device's mirrors.

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::host::Refusal;
use ourspace_store::{Private, StoreError};
use serde::Deserialize;

use super::Home;

/// The prefix of the settings with this device's mirrors.
pub(crate) const HOSTS: &str = "host.mirror/";

/// Some fields of `hosting::client::Host`.
#[derive(Deserialize)]
struct Mirror {
    leaving: bool,
    failure: Option<Refusal>,
    #[serde(default)]
    is_gone: bool,
    #[serde(default)]
    is_direct: bool,
}

fn kept(private: Private<'_>) -> Result<Vec<Mirror>, StoreError> {
    let mut all: Vec<Mirror> = private.settings_under(HOSTS)?;
    all.retain(|one| !one.leaving);
    Ok(all)
}

/// Whether none of the mirrors has responded for a day.
pub(crate) fn are_gone(private: Private<'_>) -> Result<bool, StoreError> {
    let all = kept(private)?;
    Ok(!all.is_empty() && all.iter().all(|one| one.is_gone))
}

/// Whether this device hides behind a mirror (spec 8.14). A browser and a Tor-only node have no address to hide.
pub fn is_hidden(home: &Home) -> Result<bool, StoreError> {
    let hides = |one: &Mirror| !one.is_direct && one.failure != Some(Refusal::NotPaired);
    Ok(!IN_BROWSER
        && kept(home.store().read()?.private()?)?.iter().any(hides)
        && !home.is_tor_only()?)
}
