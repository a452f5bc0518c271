//! Where the feed lies as well: web hosts and nodes that every record names, for those who find the record and
//! nobody who has the rest.

use ourspace_protocol::{feed::set::Changes, limits, onion::Onion, time::Millis};

use crate::{
    home::Home,
    identity::IdentityError,
    publish::{PublishError, Published, When, publish_after},
};

/// Says from now on, for everybody to see, that the feed is at these places too: addresses of web sites and of
/// nodes. They take the place of those that were named before.
///
/// # Errors
/// [`PublishError::AccountOptions`] when they are too many or too long; [`PublishError`].
pub fn lies_at(home: &Home, now: Millis, places: &[String]) -> Result<Published, PublishError> {
    if places.len() > limits::LOCATIONS
        || places
            .iter()
            .any(|place| place.len() > limits::LOCATION_BYTES)
    {
        return Err(PublishError::AccountOptions(format!(
            "a signed record can list at most {} locations of up to {} bytes each",
            limits::LOCATIONS,
            limits::LOCATION_BYTES
        )));
    }
    let is_onion = |place: &&String| matches!(Onion::of_url(place), Ok(Some(_)));
    if let Some(place) = places.iter().find(|place| !is_onion(place))
        && home.is_tor_only()?
    {
        return Err(PublishError::AccountOptions(format!(
            "a Tor-only account publishes only onion addresses as locations, not {place}"
        )));
    }
    let own = home.account().map_err(IdentityError::from)?;
    let heads = home.store().read()?.heads(own)?;
    let newest = heads.newest().map_or(0, |head| head.record().timestamp);
    // Nothing else is different, and it is signed all the same.
    let when = When {
        after: newest,
        places: Some(places),
        ..When::at(now)
    };
    publish_after(home, when, None, |_| Ok(Changes::default()))
}
