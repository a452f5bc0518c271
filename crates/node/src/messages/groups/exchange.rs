//! Receives entries from members, and finds those that a member lacks.
//!
//! Only current members are listened to, and `admission` limits what they can relay.

use ourspace_e2ee::group::{Body, Entry, Have, Held, Update};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{EntryRow, Private, StoreError, StoredMessage, Writer};

use super::{
    admission::Relay,
    audience,
    follow_up::{follow_up, joins_now},
    order::{Arrival, Source},
    pacing::IN_TRANSIT,
    state::{ChatState, Group, Invitation},
};
use crate::home::catch_up::CatchUp;
use crate::{
    identity::{
        device_trust::{DeviceApproval, OwnDevices},
        successors,
    },
    messages::{conversation::Conversation, history::Device, readers::Here},
};

/// The most entries of one group in the outbox.
pub(in crate::messages) const MAX_QUEUED: usize = 1_000;
/// The most entries of one response.
const MAX_SUPPLIED: usize = 500;
/// The interval between members' responses. They take turns, so that usually only one has to respond.
const TURN: Millis = 1_500;
/// The interval in a large group, where the request that cancels the other responses comes later.
const LONG_TURN: Millis = 4_000;
/// The interval between members' responses with messages, of which one can have hundreds.
const MESSAGE_TURN: Millis = 15_000;

/// The result of an update.
#[derive(Default)]
pub(in crate::messages) struct Received {
    pub(in crate::messages) has_new: bool,
    /// Whether the update should be read again when more operations are known.
    pub(in crate::messages) is_early: bool,
}

/// The group of an update; `None` if no entries are taken from its sender (spec 16.6, "Receiving").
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
        // Outside the group, only a contact may send entries, and only to invite the user.
        _ if !here.talks_to(private, from)? => None,
        // A contact who joined after the user left can invite them back. A former member cannot.
        Some(group) => {
            Some(group).filter(|group| !group.has(own) && !group.roster.former.contains_key(&from))
        }
        // The ID must not take over the conversation with a Tox client, and unanswered invitations are limited.
        None if private.contact(peer)?.is_some()
            || from != own && !Group::may_invite(private, own, from)? =>
        {
            None
        }
        // An unknown group stays hidden, without a name, until its roster has the user.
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
    let relay = Relay {
        own,
        sender: sender.0,
        had_own: group.has(own),
        had_sender: group.has(sender.0),
    };
    let mut entries: Vec<_> = update
        .entries
        .iter()
        .filter_map(|one| Some((Entry::verify(&one.0).ok()?, &one.0)))
        .collect();
    entries.retain(|(entry, _)| entry.content.group == group.id);
    // Operations go first, so that messages are judged by the roster that results from them.
    entries.sort_by_key(|(entry, _)| {
        (
            !matches!(entry.content.body, Body::Operation(_)),
            entry.date,
        )
    });
    let mut unknown = Vec::new();
    for (entry, payload) in entries {
        group.pacing.is_introduced |=
            sender.0 != own && entry.author == own && joins_now(&group, &entry);
        if private
            .entry(entry.id)?
            .is_none_or(|known| known.id != entry.id)
        {
            unknown.push((entry, payload));
        }
    }
    if unknown
        .iter()
        .any(|(entry, _)| matches!(&entry.content.body, Body::Operation(one) if one.adds_members()))
    {
        group.close_history(private, own)?;
    }
    let mut new = Vec::new();
    let mut at = 0;
    while let Some((entry, payload)) = unknown.get(at) {
        if !relay.admits(private, &group, entry)? {
            at += 1;
            continue;
        }
        let source = if via_tox { Source::Tox } else { Source::Feed };
        group.insert(
            &Arrival {
                writer,
                own,
                now: here.now,
                entry,
            },
            payload,
            source,
        )?;
        // An operation changes the roster, so the entries that were refused are tried again.
        let next = if entry.operation().is_some() { 0 } else { at };
        new.push(unknown.remove(at).0);
        at = next;
    }
    follow_up(private, here, &mut group, &new)?;
    // A new member's first request is answered by the operations that were queued with the invitation.
    let is_first = group.is_large()
        && update
            .have
            .as_ref()
            .is_some_and(|have| have.held == Held::default())
        && group
            .roster
            .members
            .get(&sender.0)
            .is_some_and(|one| one.by == own && !one.joined);
    if is_first {
        group.relay(private, here.now)?;
    }
    group.save(writer, own, here.now)?;
    if sender.0 == own && !new.is_empty() {
        Conversation::load(private, group.id.peer())?.apply_reads(private)?;
    }
    let have = update.have.as_ref().filter(|_| !via_tox && !is_first);
    if let Some(have) = have {
        note_receipts(private, here, &group, sender.1, have)?;
        supply(private, here, &group, sender, have)?;
    }
    Ok(Received {
        has_new: !new.is_empty(),
        is_early: !unknown.is_empty() || have.is_some() && sender.0 == own,
    })
}

/// Stops sending a device the disappearing and superseded entries that it holds.
fn note_receipts(
    private: Private<'_>,
    here: Here,
    group: &Group,
    device: Account,
    have: &Have,
) -> Result<(), StoreError> {
    let mut queue = private.queued_entries(group.id, (0, here.now), MAX_QUEUED)?;
    queue.retain(|one| {
        (one.disappears || one.is_superseded)
            && one.recipient.is_none()
            && !one.receipts.contains(&device)
            && have.held.contains(one.origin.0, one.origin.1)
            // An older request may list the same number from a fork.
            && one.entry.date <= have.until
    });
    if queue.is_empty() {
        return Ok(());
    }
    let candidates = audience::candidates(private, here, group)?;
    let mut unknown = group.peers();
    unknown.retain(|account| {
        *account != here.own && candidates.iter().all(|one| one.account != *account)
    });
    for one in queue {
        let mut lacking = candidates
            .iter()
            .filter(|reader| reader.device != device && !one.receipts.contains(&reader.device));
        let is_awaited = lacking
            .any(|reader| audience::may_read(group, here.own, reader, &one.entry))
            || unknown
                .iter()
                .any(|account| audience::includes(group, *account, &one.entry));
        match is_awaited {
            true => private.put_entry_receipt(one.entry.number, device)?,
            false => private.complete_entry(group.id, one.entry.number)?,
        }
    }
    Ok(())
}

/// Queues the entries that a device lacks, in place of the response to its previous request.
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
    // The inviter may be the only one who was asked.
    let turn = if group.is_large() && group.inviter(to.0) == Some(here.own) {
        1
    } else {
        turn
    };
    let delay = turn
        * if group.is_large() && to.0 != here.own {
            LONG_TURN
        } else {
            TURN
        };
    private.unqueue_entries(group.id, to.1)?;
    let mut all = missing(private, here, group, to, have)?;
    if group.is_large()
        && group.inviter(to.0) == Some(here.own)
        && all.iter().any(|one| one.is_operation)
    {
        // Operations since the invitation that are in the outbox reach the member anyway.
        let added = group
            .roster
            .members
            .get(&to.0)
            .and_then(|one| group.pacing.additions.get(&one.operation));
        let mut queue = private.queued_entries(
            group.id,
            (added.copied().unwrap_or(i64::MAX), 0),
            MAX_QUEUED,
        )?;
        queue.retain(|one| one.recipient.is_none() && one.entry.is_operation);
        all.retain(|one| queue.iter().all(|queued| queued.entry.id != one.id));
    }
    // Messages go together, so that the device renews its request once.
    let newest = all
        .iter()
        .filter(|one| !one.is_operation)
        .map(|one| one.date.min(here.now))
        .max();
    let late = newest
        .filter(|_| group.is_large() && to.0 != here.own)
        .map(|date| (here.now + LONG_TURN).max(date + IN_TRANSIT) + (turn - 1) * MESSAGE_TURN);
    all.iter().try_for_each(|one| {
        private.queue_entry(
            one.id,
            Some(to.1),
            late.filter(|_| !one.is_operation)
                .unwrap_or(here.now + delay),
        )
    })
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
    // Other accounts get entries only if the user has accepted and is still in the group, and not while a
    // restored roster may lack removals (spec 16.7).
    let is_sending =
        group.state(here.own) == ChatState::Joined && CatchUp::of(private).may_send_to_groups()?;
    let Some(reader) = reader.filter(|_| account == here.own || is_sending) else {
        return Ok(all);
    };
    // Later operations come from their authors, and would not make the device withdraw its request.
    let wants_all_operations = !group.is_large() || have.held == Held::default();
    for gap in group.held.missing_in(&have.held) {
        let is_wanted = |one: &EntryRow| {
            (one.is_operation && wants_all_operations || one.date <= have.until)
                && audience::may_read(group, here.own, &reader, one)
        };
        all.extend(private.entries_in(group.id, gap, MAX_SUPPLIED, is_wanted)?);
    }
    all.sort_by_key(|one| one.number);
    all.truncate(MAX_SUPPLIED);
    Ok(all)
}

/// Whether an account may read a message, and so exchange its file.
pub(in crate::messages) fn takes_part(
    private: Private<'_>,
    account: Account,
    message: &StoredMessage,
) -> Result<bool, StoreError> {
    Ok(match Group::load(private, message.peer)? {
        Some(group) => private
            .entry(message.id)?
            .is_some_and(|entry| audience::includes(&group, account, &entry)),
        None => message.peer == Peer::Account(account) && private.is_contact(message.peer)?,
    })
}
