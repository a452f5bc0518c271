//! Tracks the time up to which the user's posts are replicated on another node.
//!
//! A version counts once a follower has acknowledged it (spec 8.4), or an always-on mirror has confirmed it.
//! Readers that only fetch the feed are not counted.

use ourspace_protocol::{account::Account, record::SignedRecord, time::Millis, verify::Verified};
use ourspace_store::{Reader, StoreError, Writer};

use crate::{
    home::{Home, held::REACHED},
    identity::{IdentityError, device_key_of},
};

/// Present once a mirror of the user's feed has been connected.
const MIRRORED: &str = "node.mirrored";

/// Returns the timestamp of the newest replicated version: 0 if there is none, `None` if unknown.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn reached(reader: &Reader<'_>) -> Result<Option<Millis>, StoreError> {
    reader.setting(REACHED)
}

/// Whether any peer may have a record of the user's.
pub(crate) fn was_mirrored(reader: &Reader<'_>) -> Result<bool, StoreError> {
    Ok(reached(reader)? > Some(0) || reader.setting::<bool>(MIRRORED)?.is_some())
}

/// The timestamp of the newest version, unless that is replicated.
pub(crate) fn pending(reader: &Reader<'_>, own: Account) -> Result<Option<Millis>, StoreError> {
    let reached = reached(reader)?;
    Ok(reader
        .heads(own)?
        .newest()
        .map(|head| head.record().timestamp)
        .filter(|newest| Some(*newest) > reached))
}

/// Records that the version with this timestamp is replicated.
pub(crate) fn note(home: &Home, signed: Millis) -> Result<(), StoreError> {
    home.store().write(|writer: &Writer<'_>| {
        let known = writer.setting(REACHED)?.unwrap_or(0);
        writer.put_setting(REACHED, &signed.max(known))
    })
}

/// Takes in a record that a peer has `acknowledged`, and the versions of the user's other devices. `mirrors` counts
/// a feed's connected mirrors. Returns whether more is replicated than before.
pub(crate) fn update(
    home: &Home,
    mirrors: &dyn Fn(Account) -> u32,
    acknowledged: Option<&Verified<SignedRecord>>,
) -> Result<bool, IdentityError> {
    let own = home.account()?;
    if !was_mirrored(&home.store().read()?)? && mirrors(own) > 0 {
        home.store()
            .write(|writer| writer.put_setting(MIRRORED, &true))?;
    }
    let reader = home.store().read()?;
    let reached = reached(&reader)?;
    let heads = reader.heads(own)?;
    let is_new_account = reached.is_none() && reader.counts(own)?.posts == 0;
    let pending = pending(&reader, own)?;
    drop(reader);
    if is_new_account {
        note(home, 0)?;
    }
    let Some(newest) = pending else {
        return Ok(false);
    };
    // What another device has signed has come from another node.
    let device = device_key_of(home)?.address();
    let signed = |record: &Verified<SignedRecord>| {
        (record.signer() == device).then(|| record.record().timestamp)
    };
    let known = reached.max(acknowledged.and_then(signed));
    let until = match heads.iter().find_map(signed) <= known {
        true => Some(newest),
        false => known,
    };
    until
        .filter(|_| until > reached)
        .map_or(Ok(false), |until| Ok(note(home, until).map(|()| true)?))
}
