//! Key distribution: new audience keys, and the keys and state that a device lacks.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{
    Key,
    message::{AudienceId, AudienceKey, Message},
};
use ourspace_protocol::{account::Account, feed::model::Tombstone, hash::sha256, time::Millis};
use ourspace_store::ChangeScope;
use ourspace_store::{CarrierState, Private, Recipient, SendingKey, StoreError};

use super::{
    FriendError, follows, guarded, outbox,
    own_state::{self, MESSAGE_KEYS, split},
    preferences,
    roster::{self, Roster},
    session::{self, Session},
};
use crate::{
    home::{Home, catch_up::CatchUp},
    identity::{
        device_trust::OwnDevices,
        vault::{self, VaultState},
    },
};

/// The setting with the generation for which everything has been sent.
const SENT: &str = "friends.generation";
/// The most relays that one change deletes.
const MAX_DELETIONS: usize = 100;

/// The devices that a key is for.
#[derive(Clone, Copy, Debug)]
pub(super) enum To {
    Audience(AudienceId),
    /// The author of a thread.
    Friend(Account),
}

/// Publishes whatever is due, and returns whether anything was. An account that has never had
/// friends, contacts or preferences for its vault publishes nothing.
pub(crate) fn publish_due(
    home: &Home,
    now: Millis,
    signing_time: impl FnOnce() -> Millis,
) -> Result<bool, FriendError> {
    if !is_due(home.store().read()?.private()?, home.account()?, now)? {
        return Ok(false);
    }
    session::run(home, signing_time(), None, |session| {
        let was_untouched = !session.writer.has_changes();
        everything(session)?;
        if was_untouched && session.changes.is_empty() {
            session.writer.set_scope(ChangeScope::People);
        }
        Ok(())
    })?;
    Ok(true)
}

fn is_due(private: Private<'_>, own: Account, now: Millis) -> Result<bool, StoreError> {
    let in_use = || {
        Ok::<_, StoreError>(
            !private.secret_keys()?.is_empty()
                || private.carriers_in(own)? > 0
                || !private.contacts()?.is_empty(),
        )
    };
    Ok(has_changed(private)? && in_use()?
        || preferences::has_unsent(private)?
            && (vault::state(private, own)? == VaultState::On
                || !private.secret_keys()?.is_empty())
        || roster::is_complete(private, own)?
        || !private.carriers(CarrierState::Obsolete, 1)?.is_empty()
        || outbox::is_due(private, now)?)
}

fn has_changed(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.setting(SENT)? != Some(private.generation()?))
}

/// Brings the user's and their friends' devices up to date.
pub(super) fn everything(session: &mut Session<'_>) -> Result<(), FriendError> {
    session.publish_device_key()?;
    own_state::publish_vault(session)?;
    follows::end_blocked(session)?;
    outbox::send(session)?;
    send_notes(session)?;
    own_state::send(session)?;
    let roster = Roster::load(session.private, session.own)?;
    follows::sync(session, &roster)?;
    backfill(session, &roster)?;
    renew_token(session, &roster)?;
    for (_, id) in session
        .private
        .carriers(CarrierState::Obsolete, MAX_DELETIONS)?
    {
        let date = session.now;
        session.changes.tombstones.push(Tombstone { date, id });
    }
    let generation = session.private.generation()?;
    Ok(session.writer.put_setting(SENT, &generation)?)
}

/// Sends each friend's device the earlier keys that it may have, when it is new or its access has changed.
fn backfill(session: &mut Session<'_>, roster: &Roster) -> Result<(), FriendError> {
    let private = session.private;
    let own = session.own;
    let keys = private.audience_keys(own)?;
    let token = private.feed_token(own)?;
    let mut by_keys: BTreeMap<Vec<usize>, Vec<Recipient>> = BTreeMap::new();

    for mut device in private
        .recipients()?
        .into_iter()
        .filter(|one| one.account != own)
    {
        let access = roster.access(device.account);
        let bytes = access
            .iter()
            .map(|one| [&one.audience.0[..], &one.since.to_be_bytes()].concat());
        let shared = Some(sha256(&bytes.collect::<Vec<_>>().concat()));
        if device.shared == shared || device.expires < session.now {
            continue;
        }
        device.shared = shared;
        private.update_recipient(&device)?;
        let covered = keys.iter().enumerate().filter(|(_, key)| {
            access
                .iter()
                .any(|one| one.covers(key) || token.as_ref() == Some(key))
        });
        by_keys
            .entry(covered.map(|(at, _)| at).collect())
            .or_default()
            .push(device);
    }
    for (numbers, mut devices) in by_keys {
        let keys: Vec<AudienceKey> = numbers
            .iter()
            .filter_map(|at| keys.get(*at))
            .cloned()
            .collect();
        for message in split(&keys, MESSAGE_KEYS, |message| &mut message.keys) {
            session.send(&message, &mut devices)?;
        }
    }
    Ok(())
}

/// Gives the friends a new feed token (spec 8.14) if there is none, or if a friend or a device has been shut out.
fn renew_token(session: &mut Session<'_>, roster: &Roster) -> Result<(), FriendError> {
    let (private, owner) = (session.private, session.own);
    let current = private.feed_token(owner)?;
    let mut devices = readers(session, roster, AudienceId::FRIENDS)?;
    if current.is_none() && devices.iter().all(|one| one.account == owner) {
        return Ok(());
    }
    let ended = private
        .memberships()?
        .into_iter()
        .filter(|one| one.audience == AudienceId::FRIENDS && !one.active);
    let revoked = devices
        .iter()
        .filter(|one| one.epoch > 0)
        .map(|one| (one.account, one.epoch));
    let exclusions =
        BTreeSet::from_iter(ended.map(|one| (one.account, one.changed)).chain(revoked));
    let bytes = exclusions
        .iter()
        .flat_map(|(account, when)| account.0.into_iter().chain(when.to_be_bytes()));
    let recipients = sha256(&Vec::from_iter(bytes));
    let key = match (private.sending_key(AudienceId::TOKEN)?, current) {
        (Some(last), Some(_)) if last.recipients == recipients => return Ok(()),
        // Another device has made it.
        (None, Some(current)) => current.key,
        (_, current) => {
            let created = current.map_or(0, |one| one.created + 1).max(session.now);
            let key = session.rng.key();
            let new = AudienceKey {
                owner,
                audience: AudienceId::TOKEN,
                created,
                key: key.clone(),
            };
            private.put_audience_key(&new)?;
            session.send(
                &Message {
                    keys: vec![new],
                    ..Message::default()
                },
                &mut devices,
            )?;
            key
        }
    };
    let sending = SendingKey {
        key,
        recipients,
        generation: 0,
        expires: 0,
    };
    Ok(private.put_sending_key(AudienceId::TOKEN, &sending)?)
}

/// The key to encrypt with now: the last one if its recipients are unchanged, else a new one. This
/// takes constant time while no friend, group or device changes.
pub(super) fn current_key(session: &mut Session<'_>, to: To) -> Result<Key, FriendError> {
    if has_changed(session.private)? {
        everything(session)?;
    }
    let audience = match to {
        To::Audience(audience) => audience,
        To::Friend(friend) => AudienceId::direct(friend),
    };
    let private = session.private;
    let owner = session.own;
    let last = private.sending_key(audience)?;
    let generation = private.generation()?;
    if let Some(last) = &last
        && last.generation == generation
        && last.expires >= session.now
    {
        return Ok(last.key.clone());
    }
    let roster = Roster::load(private, owner)?;
    let mut devices = readers(session, &roster, audience)?;
    let recipients = fingerprint(&roster, audience, &devices);
    let created = roster
        .members(audience)
        .map(|one| one.since)
        .fold(session.now, Millis::max);
    let key = match last.filter(|last| last.recipients == recipients) {
        Some(last) => last.key,
        None => {
            let key = session.rng.key();
            let new = AudienceKey {
                owner,
                audience,
                created,
                key: key.clone(),
            };
            private.put_audience_key(&new)?;
            let keys = vec![new];
            session.send(
                &Message {
                    keys,
                    ..Message::default()
                },
                &mut devices,
            )?;
            key
        }
    };
    let expires = devices.iter().map(|one| one.expires).min().unwrap_or(0);
    let sending = SendingKey {
        key,
        recipients,
        generation,
        expires,
    };
    private.put_sending_key(audience, &sending)?;
    Ok(sending.key)
}

/// The devices that get the next key of an audience.
fn readers(
    session: &Session<'_>,
    roster: &Roster,
    audience: AudienceId,
) -> Result<Vec<Recipient>, FriendError> {
    let own = OwnDevices::load(session.private, session.own)?;
    // Another device would pass the key on to a friend whose removal was lost with this one's history. It gets
    // the key with the whole state, once the user has confirmed the list.
    let is_withheld = CatchUp::of(session.private).has_stale_friends()?
        && !roster.members(audience).all(|one| roster.is_confirmed(one));
    let mut readers = Vec::new();
    for one in session.private.recipients()? {
        if one.expires < session.now {
            // It misses this key, so it needs the earlier ones again once it is renewed.
            session.private.update_recipient(&Recipient {
                shared: None,
                ..one
            })?;
        } else if match one.account == session.own {
            true => {
                own.reads_friends(one.device) && (!is_withheld || one.device == session.device())
            }
            false => roster.reads(one.account, audience),
        } {
            readers.push(one);
        }
    }
    Ok(readers)
}

/// A hash of an audience's members and of the devices that read it. Members who have yet to accept
/// count too, because they will get the keys from the time of the request on.
fn fingerprint(roster: &Roster, audience: AudienceId, devices: &[Recipient]) -> [u8; 32] {
    let mut bytes = Vec::new();
    for member in roster.members(audience) {
        bytes.extend(member.account.0);
        bytes.extend(member.since.to_be_bytes());
    }
    for one in devices {
        bytes.extend(one.device.0);
        bytes.extend(one.epoch.to_be_bytes());
        bytes.extend(one.created.to_be_bytes());
    }
    sha256(&bytes)
}

/// Sends the notes that the user has queued as a guardian.
fn send_notes(session: &mut Session<'_>) -> Result<(), FriendError> {
    for mut one in guarded::all(session.private)?
        .into_iter()
        .filter(|one| !one.unsent.is_empty())
    {
        let message = Message {
            guardian: std::mem::take(&mut one.unsent),
            ..Message::default()
        };
        session.send(&message, &mut session.devices_of(one.account)?)?;
        guarded::put(session.writer, &one)?;
    }
    Ok(())
}
