//! Receives entries from members, and finds those that a member lacks.
//!
//! Only current members are listened to. An entry of a former member or of a revoked device
//! therefore counts exactly if a current member accepted it in time, and relays it.

use ourspace_e2ee::group::{Body, Entry, Have, Operation, Update};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{EntryRow, Private, StoreError, Writer};

use super::{
    audience,
    state::{ChatState, Group, Invitation, Source},
};
use crate::{
    identity::{
        device_trust::{DeviceApproval, OwnDevices},
        successors,
    },
    messages::{history::Device, readers::Here},
};

/// The most entries of one response.
const MAX_SUPPLIED: usize = 500;
/// Members respond through their feeds one after another, so that usually only one has to.
const TURN: Millis = 1_500;

/// The result of an update.
#[derive(Default)]
pub(in crate::messages) struct Received {
    pub(in crate::messages) has_new: bool,
    /// Whether it should be tried again when more operations are known.
    pub(in crate::messages) is_early: bool,
}

/// The group of an update, if its sender is listened to.
fn admit(
    writer: &Writer<'_>,
    here: Here,
    (from, device): Device,
    update: &Update,
) -> Result<Option<Group>, StoreError> {
    let private = writer.private();
    let own = here.own;
    let peer = update.group.peer();
    let is_banned = match from == own {
        true => OwnDevices::load(private, own)?.approval(device) == DeviceApproval::Denied,
        false => writer.denies_account(from)? || successors::suspension(private, from)?.is_some(),
    };
    Ok(match Group::load(private, peer)? {
        _ if is_banned => None,
        Some(group) if from == own || group.peers().contains(&from) => Some(group),
        _ if !here.talks_to(private, from)? => None,
        // A contact who joined after the user left can invite them back.
        Some(group) => {
            Some(group).filter(|group| !group.has(own) && !group.roster.former.contains_key(&from))
        }
        // The ID must not take over the conversation with a Tox client.
        None if private.contact(peer)?.is_some()
            || from != own && !Group::may_invite(private, own, from)? =>
        {
            None
        }
        None => Some(Group {
            id: update.group,
            invitation: Some(Invitation {
                from,
                round: 0,
                name: String::new(),
            }),
            ..Group::default()
        }),
    })
}

/// Stores the entries of an update.
pub(in crate::messages) fn receive(
    writer: &Writer<'_>,
    here: Here,
    sender: Device,
    update: &Update,
    via_tox: bool,
) -> Result<Received, StoreError> {
    let Some(mut group) = admit(writer, here, sender, update)? else {
        return Ok(Received {
            has_new: false,
            is_early: true,
        });
    };
    let private = writer.private();
    let own = here.own;
    let before = group.clone();
    let mut entries: Vec<_> = update
        .entries
        .iter()
        .filter_map(|one| Some((Entry::verify(&one.0).ok()?, &one.0)))
        .collect();
    entries.retain(|(entry, _)| entry.content.group == group.id);
    entries.sort_by_key(|(entry, _)| {
        (
            !matches!(entry.content.body, Body::Operation(_)),
            entry.date,
        )
    });
    let mut result = Received::default();
    let mut new = Vec::new();
    for (entry, payload) in &entries {
        let is_member = |account| group.has(account) || before.has(account);
        let is_allowed = match &entry.content.body {
            Body::Operation(Operation::Create { .. }) if group.roster.owner.is_none() => true,
            _ if !group.roster.known.contains(&entry.author) => false,
            Body::Operation(_) => {
                private.entry_payload(entry.id)?.is_some()
                    || !group.is_exhausted(private, entry.author)?
            }
            Body::Message { .. } => sender.0 == own || is_member(own) && is_member(sender.0),
        };
        result.is_early |= !is_allowed;
        if is_allowed
            && group.insert(
                writer,
                own,
                here.now,
                entry,
                payload,
                if via_tox { Source::Tox } else { Source::Feed },
            )?
        {
            new.push(entry);
        }
    }
    follow_up(private, here, &mut group, &new)?;
    result.has_new = !new.is_empty();
    group.save(writer, own, here.now)?;
    if let Some(have) = update.have.as_ref().filter(|_| !via_tox) {
        supply(private, here, &group, sender, have)?;
        result.is_early |= sender.0 == own;
    }
    Ok(result)
}

/// Relays new removals, and updates the request for missing entries.
fn follow_up(
    private: Private<'_>,
    here: Here,
    group: &mut Group,
    new: &[&Entry],
) -> Result<(), StoreError> {
    let mut needs_request = group.request.is_none();
    for entry in new {
        let has_gap = entry
            .content
            .seq
            .checked_sub(1)
            .is_some_and(|seq| !group.held.contains(entry.device, seq));
        let removes = matches!(
            entry.content.body,
            Body::Operation(Operation::Remove { .. } | Operation::Dismiss { .. })
        );
        if removes {
            // Any member who hears from this device also learns of the removal.
            private.queue_entry(entry.id, None, here.now)?;
        }
        needs_request |= has_gap
            || removes
            || group
                .request
                .as_ref()
                .is_some_and(|(have, _)| entry.date <= have.until);
    }
    if needs_request {
        group.request_missing(here.now);
    }
    Ok(())
}

/// Queues what a device lacks, in place of what it asked for before.
fn supply(
    private: Private<'_>,
    here: Here,
    group: &Group,
    to: Device,
    have: &Have,
) -> Result<(), StoreError> {
    let turn = group
        .roster
        .members
        .range(..here.own)
        .filter(|(_, one)| one.joined && to.0 != here.own)
        .count() as u64
        + 1;
    private.unqueue_entries(group.id, to.1)?;
    missing(private, here, group, to, have)?
        .iter()
        .try_for_each(|one| private.queue_entry(one.id, Some(to.1), here.now + turn * TURN))
}

/// The oldest entries that a device lacks and may read.
pub(in crate::messages) fn missing(
    private: Private<'_>,
    here: Here,
    group: &Group,
    (account, device): Device,
    have: &Have,
) -> Result<Vec<EntryRow>, StoreError> {
    let mut all = Vec::new();
    let reader = audience::devices(private, here, account)?
        .into_iter()
        .find(|one| one.device == device);
    let Some(reader) =
        reader.filter(|_| account == here.own || group.state(here.own) == ChatState::Joined)
    else {
        return Ok(all);
    };
    for gap in group.held.missing_in(&have.held) {
        let is_wanted = |one: &EntryRow| {
            (one.is_operation || one.date <= have.until)
                && audience::may_read(group, here.own, &reader, one)
        };
        all.extend(private.entries_in(group.id, gap, MAX_SUPPLIED, is_wanted)?);
    }
    all.sort_by_key(|one| one.number);
    all.truncate(MAX_SUPPLIED);
    Ok(all)
}

/// Whether an account is in a conversation, and so may exchange the file of a message of that date.
pub(in crate::messages) fn takes_part(
    private: Private<'_>,
    account: Account,
    peer: Peer,
    date: Millis,
) -> Result<bool, StoreError> {
    Ok(match Group::load(private, peer)? {
        Some(group) => group
            .roster
            .members
            .get(&account)
            .is_some_and(|one| one.date <= date),
        None => peer == Peer::Account(account) && private.is_contact(peer)?,
    })
}
