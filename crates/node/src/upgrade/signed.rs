//! The repairs that publish, or verify other accounts' feeds. One may wait for months.

use ourspace_protocol::{account::Account, carrier::Carrier, time::Millis};
use ourspace_store::StoreError;

use crate::{
    blog::website::{WebsiteError, WebsiteSettings, hosted},
    home::{Home, HomeError},
    identity::{IdentityError, device_key_of, device_trust, successors},
    messages::{outbox::slots, retired},
    people::friends::{FriendError, session},
    reading::read::ReadError,
};

/// The number of outbox carriers that a device of 0.2.0 had.
const OLD_OUTBOXES: usize = 4;

/// A repair failed, and is tried again later.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub(crate) enum UpgradeError {
    Store(#[from] StoreError),
    Home(#[from] HomeError),
    Read(#[from] ReadError),
    Identity(#[from] IdentityError),
    Friend(#[from] FriendError),
    Website(#[from] WebsiteError),
}

/// Returns whether it is complete.
type Repair = fn(&Home, Millis) -> Result<bool, UpgradeError>;

/// Runs the repairs that are still due. One that fails does not hold up the others.
pub(crate) fn finish(home: &Home, now: Millis) -> Result<(), UpgradeError> {
    let repairs: [(&str, Repair); 3] = [
        ("successors", prove_successors),
        ("outboxes", empty_old_outboxes),
        ("website", publish_website_settings),
    ];
    let results = repairs.map(|(name, repair)| {
        let is_due = home.store().read()?.private()?.needs_repair(name)?;
        if is_due && repair(home, now)? {
            home.store()
                .write(|writer| writer.private().end_repair(name))?;
        }
        Ok(())
    });
    results.into_iter().collect()
}

/// 0.2.0 stored an account's successor without the proof, which its mailbox or a follower's profile has.
fn prove_successors(home: &Home, now: Millis) -> Result<bool, UpgradeError> {
    let follows = home.store().read()?.follows()?;
    for follow in follows {
        let successor = successors::unproven(&home.store().read()?, follow.account)?;
        if successor.is_some() {
            successors::search(home, follow.account, now)?;
        }
    }
    Ok(true)
}

/// 0.2.0 had its outboxes under other IDs. This device's messages are still queued, and get new carriers. Another
/// device empties its own, unless it is retired.
fn empty_old_outboxes(home: &Home, now: Millis) -> Result<bool, UpgradeError> {
    let own = home.account()?;
    let this: Account = device_key_of(home)?.address();
    let reader = home.store().read()?;
    let private = reader.private()?;
    let epoch = device_trust::epoch(private, own)?;
    let mut due = Vec::new();
    let mut is_complete = true;
    for grant in private.grants(own)? {
        let grant = &grant.get().grant;
        let is_retired = grant.epoch < epoch || grant.expires_at < now;
        for number in 0..OLD_OUTBOXES {
            let id = session::fixed_id(&format!("outbox/{number}"), grant.device);
            let item = private.carrier((own, id))?;
            let Some(item) =
                item.filter(|item| Carrier::read(item).is_some_and(|one| one.payload.len() > 1))
            else {
                continue;
            };
            if grant.device == this || is_retired && item.written() + retired::RETENTION < now {
                due.push(id);
            } else {
                is_complete = false;
            }
        }
    }
    drop(reader);
    due.sort();
    due.dedup();
    if !due.is_empty() {
        session::run(home, now, None, |session| {
            due.into_iter()
                .try_for_each(|id| session.overwrite(id, &slots::empty()))
        })?;
    }
    Ok(is_complete)
}

/// 0.3.0 kept a website's settings on the device. They stay private until a mirror needs them to serve it.
fn publish_website_settings(home: &Home, now: Millis) -> Result<bool, UpgradeError> {
    let reader = home.store().read()?;
    let Some(local) = WebsiteSettings::unpublished(&reader, home.account()?)? else {
        return Ok(true);
    };
    if !hosted::is_announced(&reader)? {
        return Ok(false);
    }
    drop(reader);
    local.publish_as_oldest(home, now)?;
    Ok(true)
}
