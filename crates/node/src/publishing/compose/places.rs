//! Feed locations: web hosts and nodes listed in every record, for readers who find the record but
//! no provider.

use std::sync::{Mutex, PoisonError};

use ourspace_protocol::{feed::set::Changes, limits, onion::Onion, time::Millis};

use crate::{
    home::Home,
    identity::IdentityError,
    publishing::publish::{PublishError, Published, When, publish_after},
};

/// Keeps two services from replacing the list at the same time.
static UPDATING: Mutex<()> = Mutex::new(());

/// Publishes the feed's locations (website and node addresses), replacing the previous list.
///
/// # Errors
/// [`PublishError::Refused`] if they are too many or too long, or another [`PublishError`].
pub fn lies_at(home: &Home, now: Millis, places: &[String]) -> Result<Published, PublishError> {
    if places.len() > limits::LOCATIONS
        || places
            .iter()
            .any(|place| place.len() > limits::LOCATION_BYTES)
    {
        return Err(PublishError::refused(format!(
            "a signed record can list at most {} locations of up to {} bytes each",
            limits::LOCATIONS,
            limits::LOCATION_BYTES
        )));
    }
    let is_onion = |place: &&String| matches!(Onion::of_url(place), Ok(Some(_)));
    if let Some(place) = places.iter().find(|place| !is_onion(place))
        && home.is_tor_only()?
    {
        return Err(PublishError::refused(format!(
            "a Tor-only account publishes only onion addresses as locations, not {place}"
        )));
    }
    let own = home.account().map_err(IdentityError::from)?;
    let heads = home.store().read()?.heads(own)?;
    let newest = heads.newest().map_or(0, |head| head.record().timestamp);
    // Sign a new record even though nothing else has changed.
    let when = When {
        after: newest,
        places: Some(places),
        ..When::at(now)
    };
    publish_after(home, when, None, |_| Ok(Changes::default()))
}

/// Adds a location that a service of this home manages, or with `None` removes the one that it
/// added. `setting` remembers which that is, so other locations stay, including those of the
/// account's other devices. Says whether a record was signed.
pub(crate) fn set_location(
    home: &Home,
    now: Millis,
    setting: &str,
    new: Option<&str>,
) -> Result<bool, PublishError> {
    let _updating = UPDATING.lock().unwrap_or_else(PoisonError::into_inner);
    let reader = home.store().read()?;
    let old: Option<String> = reader.setting(setting)?;
    let new = new.map(str::to_owned);
    if old.is_none() && new.is_none() {
        return Ok(false);
    }
    let heads = reader.heads(home.account().map_err(IdentityError::from)?)?;
    drop(reader);
    let listed = heads.newest().map(|head| head.record().locations.clone());
    let listed = listed.unwrap_or_default();
    let mut wanted = listed.clone();
    wanted.retain(|url| Some(url) != old.as_ref() || old == new);
    // Another device may have listed a host, which a Tor-only home does not sign.
    if home.is_tor_only()? {
        wanted.retain(|url| matches!(Onion::of_url(url), Ok(Some(_))));
    }
    wanted.extend(new.clone().filter(|url| !listed.contains(url)));
    // Noted before it is added and forgotten after it is removed, so a crash never orphans it.
    if new.is_some() && new != old {
        home.store()
            .write(|writer| writer.put_setting(setting, &new))?;
    }
    if wanted != listed {
        lies_at(home, now, &wanted)?;
    }
    if new.is_none() {
        home.store()
            .write(|writer| writer.remove_setting(setting))?;
    }
    Ok(wanted != listed)
}

/// Publishes the locations if `change` alters them, and says whether it has.
pub(crate) fn change_locations(
    home: &Home,
    now: impl FnOnce() -> Millis,
    change: impl FnOnce(&mut Vec<String>),
) -> Result<bool, PublishError> {
    let _updating = UPDATING.lock().unwrap_or_else(PoisonError::into_inner);
    let heads = home
        .store()
        .read()?
        .heads(home.account().map_err(IdentityError::from)?)?;
    let Some(listed) = heads.newest().map(|head| &head.record().locations) else {
        return Ok(false);
    };
    let mut wanted = listed.clone();
    change(&mut wanted);
    if wanted != *listed {
        lies_at(home, now(), &wanted)?;
    }
    Ok(wanted != *listed)
}
