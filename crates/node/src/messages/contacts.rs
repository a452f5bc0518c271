//! The peers that messages are exchanged with: mutual follows, friends, and those that the user adds.

use std::collections::BTreeSet;

use data_encoding::BASE64_NOPAD;
use ourspace_e2ee::device::ToxDevice;
use ourspace_protocol::{
    account::Account,
    feed::clean,
    limits,
    time::Millis,
    tox::{Peer, ToxId, ToxKey},
};
use ourspace_store::{Contact, ContactState, Private, StoreError, Writer};

use super::MessageError;
use crate::{
    home::Home,
    identity::successors,
    people::friends::{FriendState, roster::Roster},
    sync::internal_follows,
};

/// Starts the text of a request from an OurSpace device. Its signed Tox ID and a name follow.
pub(super) const REQUEST_PREFIX: &str = "ourspace:1:";
/// The most unanswered requests. Further ones are dropped.
pub(super) const MAX_REQUESTS: u64 = 100;
const MAX_NAME: usize = 320;

/// The accounts that connect without a request.
pub(crate) fn mutual(private: Private<'_>, own: Account) -> Result<BTreeSet<Account>, StoreError> {
    let friends = Roster::load(private, own)?.accounts().into_iter();
    let friends = friends.filter(|(_, state)| *state == FriendState::Friends);
    let mut all: BTreeSet<Account> = friends
        .map(|(account, _)| account)
        .chain(private.mutual_follows(own)?)
        .collect();
    for moved in successors::all(private)?
        .iter()
        .filter(|one| one.is_suspended())
    {
        all.remove(&moved.account);
    }
    Ok(all)
}

/// Brings the contacts in line with follows, friends and blocks. True if any has changed.
pub(crate) fn refresh(home: &Home, own: Account, now: Millis) -> Result<bool, StoreError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let mut changes = Vec::new();
    let mut mutual = mutual(private, own)?;
    for one in private.contacts()? {
        let Peer::Account(account) = one.peer else {
            continue;
        };
        let state = match (one.state, mutual.remove(&account)) {
            (ContactState::Added | ContactState::Incoming, _)
                if reader.denies_account(account)? =>
            {
                ContactState::Inactive
            }
            (ContactState::Inactive | ContactState::Incoming, true) => ContactState::Mutual,
            (ContactState::Mutual, false) => ContactState::Inactive,
            _ => continue,
        };
        changes.push((one.peer, one.state, state));
    }
    drop(reader);
    changes.extend(mutual.into_iter().map(|account| {
        (
            Peer::Account(account),
            ContactState::Inactive,
            ContactState::Mutual,
        )
    }));
    if changes.is_empty() {
        return Ok(false);
    }
    home.store().write(|writer| {
        for (peer, old, state) in changes {
            let contact = get(writer.private(), peer, now)?;
            if contact.state == old {
                writer
                    .private()
                    .put_contact(&Contact { state, ..contact })?;
            }
        }
        Ok(true)
    })
}

pub(super) fn get(private: Private<'_>, peer: Peer, now: Millis) -> Result<Contact, StoreError> {
    Ok(private.contact(peer)?.unwrap_or(Contact::new(peer, now)))
}

/// Adds a contact or accepts its request, unless it is active already. An account is followed
/// quietly, because its feed has its Tox IDs and its offline messages.
pub(crate) fn add(
    writer: &Writer<'_>,
    peer: Peer,
    id: Option<ToxId>,
    now: Millis,
) -> Result<(), MessageError> {
    let private = writer.private();
    match private.resolve(peer)? {
        Peer::Account(account) if writer.denies_account(account)? => {
            return Err(MessageError::Blocked(account));
        }
        Peer::Account(account) if let Some(moved) = successors::suspension(private, account)? => {
            return Err(MessageError::Target(moved.refusal("nothing was sent")));
        }
        Peer::Account(account) => internal_follows::add(writer, account, now)?,
        Peer::Group(_) => {
            return Err(MessageError::NotAPerson);
        }
        Peer::Tox(_) if id.is_none() && private.contact(peer)?.is_none() => {
            return Err(MessageError::NotFound);
        }
        Peer::Tox(_) => {}
    }
    let old = get(private, peer, now)?;
    if old.state.is_active() && id.is_none_or(|id| old.tox_id == Some(id)) {
        return Ok(());
    }
    let state = ContactState::Added;
    let confirmed = old.state == ContactState::Incoming;
    Ok(private.put_contact(&Contact {
        state,
        confirmed,
        tox_id: id.or(old.tox_id),
        note: if peer.account().is_some() {
            String::new()
        } else {
            old.note
        },
        ..old
    })?)
}

/// Whether the user has added a contact who has shown no sign of accepting.
pub(super) fn is_unanswered(private: Private<'_>, contact: &Contact) -> Result<bool, StoreError> {
    Ok(contact.state == ContactState::Added
        && !contact.confirmed
        && !private.has_answered(contact.peer)?)
}

/// Disconnects a contact or declines its request. The conversation stays.
pub(crate) fn remove(private: Private<'_>, peer: Peer) -> Result<(), MessageError> {
    if let Peer::Group(_) = private.resolve(peer)? {
        return Err(MessageError::NotFound);
    }
    let old = private.contact(peer)?.ok_or(MessageError::NotFound)?;
    for pending in private.pending_messages(peer, None)? {
        private.unqueue_message(peer, pending.message.number)?;
    }
    Ok(private.put_contact(&Contact {
        state: ContactState::Removed,
        ..old
    })?)
}

/// A name from a Tox client, as one line.
pub(super) fn name(text: &str) -> String {
    clean::line(text, MAX_NAME).unwrap_or_default()
}

/// The device that signed a request, and the name that it gives.
fn signer(key: ToxKey, text: &str, now: Millis) -> Option<(ToxDevice, &str)> {
    let (payload, name) = text.strip_prefix(REQUEST_PREFIX)?.split_once(' ')?;
    let device = ToxDevice::verify(&BASE64_NOPAD.decode(payload.as_bytes()).ok()?).ok()?;
    (device.id.key() == key && device.expires >= now).then_some((device, name))
}

/// Stores a Tox friend request. Returns its sender, unless it is dropped.
pub(super) fn request(
    writer: &Writer<'_>,
    own: Account,
    key: ToxKey,
    text: &str,
    now: Millis,
) -> Result<Option<Peer>, StoreError> {
    let private = writer.private();
    let signed = signer(key, text, now);
    let peer = signed.map_or(Peer::Tox(key), |(device, _)| Peer::Account(device.account));
    let claims = private
        .tox_devices()?
        .into_iter()
        .filter(|one| one.id.key() == key);
    for account in claims.map(|one| one.account).chain(peer.account()) {
        if account == own
            || writer.denies_account(account)?
            || successors::suspension(private, account)?.is_some()
        {
            return Ok(None);
        }
    }
    let mut contact = get(private, peer, now)?;
    let is_new = contact.state == ContactState::Inactive;
    if contact.state == ContactState::Removed
        || is_new && private.count_contacts(ContactState::Incoming)? >= MAX_REQUESTS
        || signed.is_none() && text.starts_with(REQUEST_PREFIX)
    {
        return Ok(None);
    }
    match signed {
        Some((device, _)) if !private.put_tox_device(&device)? => return Ok(None),
        Some((_, given)) => contact.name = name(given),
        None => contact.note = clean::line(text, limits::LINE_BYTES).unwrap_or_default(),
    }
    if is_new {
        private.put_contact(&Contact {
            state: ContactState::Incoming,
            ..contact
        })?;
    }
    Ok(Some(peer))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_requests_stops_at_the_limit() {
        let folder = tempfile::tempdir().unwrap();
        let home = Home::open_or_make(folder.path()).unwrap();
        let stored = home.store().write(|writer| {
            let send = |number| request(writer, Account([1; 20]), ToxKey([number; 32]), "hi", 5);
            let mut stored = (0..=255).map(send).collect::<Result<Vec<_>, _>>()?;
            // Declining one makes room for one more, but not for the declined sender.
            remove(writer.private(), Peer::Tox(ToxKey([0; 32]))).unwrap();
            stored.extend([send(0)?, send(200)?, send(201)?]);
            Ok::<_, StoreError>(stored)
        });
        let senders = stored
            .unwrap()
            .into_iter()
            .flatten()
            .map(|peer| peer.as_bytes()[0]);
        assert!(senders.eq((0..100).chain([200])));
    }
}
