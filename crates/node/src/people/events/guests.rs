//! The answers to the user's own events.

use std::collections::{BTreeMap, btree_map::Entry};

use ourspace_e2ee::{community::Community, group::GroupId};
use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    limits::NOTICE_LIFE,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{EventAnswer, Private, PrivateNotice, Reader, Selection, StoreError, Writer};

use super::{ANSWERED, EventError, stored};
use crate::{home::Home, people::friends::roster::Roster};

/// The most answers to one event, apart from those of followed accounts.
const MAX_ANSWERS: usize = 5_000;
/// Once an event has this many answers, only those of followed accounts cause a notification.
const MAX_NOTIFIED: usize = 100;
/// The most answers of strangers that wait for a notification, or for an event that this device lacks.
const MAX_NEW: usize = 1_000;

/// Stores an answer and its sender's name. False if it is dropped.
///
/// Its event may still be on its way from another of the user's devices, so that is checked later.
pub(crate) fn receive(
    writer: &Writer<'_>,
    answer: &EventAnswer,
    name: &str,
) -> Result<bool, StoreError> {
    let private = writer.private();
    let is_known = writer.follow(answer.account)?.is_some()
        || private.has_answered_event(answer.event, answer.account)?;
    if answer.date > MAX_MILLIS
        || !is_known
            && (private.has_event_answers(answer.event, MAX_ANSWERS)?
                || private.has_new_event_answers(MAX_NEW)?)
    {
        return Ok(false);
    }
    if !name.is_empty() {
        writer.tell_name(answer.account, name, answer.came)?;
    }
    private.put_event_answer(answer).map(|()| true)
}

/// Tests whether an account may answer a community's events: it is not banned, and a member if that is private.
pub(super) fn guests_of(
    private: Private<'_>,
    id: GroupId,
) -> Result<Option<impl Fn(Account) -> bool + use<>>, StoreError> {
    let Some(row) = private.community(id)? else {
        return Ok(None);
    };
    let mut entries = Vec::new();
    for selection in [Selection::State, Selection::MemberKeys] {
        let stored = private.community_entries(&row, &selection, usize::MAX)?;
        entries.extend(stored.into_iter().map(|one| one.entry));
    }
    Ok(Community::of(id, &entries).map(|state| {
        let members = state.is_private().then(|| state.members(&entries));
        move |account| {
            !state.bans.contains_key(&account)
                && members
                    .as_ref()
                    .is_none_or(|all| all.contains_key(&account))
        }
    }))
}

/// Tests whether an account's answer to an event counts. Anyone can see the ID of an encrypted post, so for
/// one of those it has to be in the audience.
fn eligibility<'r>(
    reader: &'r Reader<'_>,
    own: Account,
    event: ItemId,
) -> Result<impl Fn(Account) -> Result<bool, StoreError> + 'r, StoreError> {
    let private = reader.private()?;
    let item = private.item((own, event))?;
    let community = item.as_ref().and_then(|row| row.community());
    let community = community.map_or(Ok(None), |id| guests_of(private, id))?;
    let audience = match item.filter(|row| row.community().is_none()) {
        Some(row) => Some((Roster::load(private, own)?, row.audience)),
        None => None,
    };
    Ok(move |account| {
        let is_invited = audience
            .as_ref()
            .is_none_or(|(roster, audience)| roster.reads(account, *audience));
        Ok(is_invited
            && community
                .as_ref()
                .is_none_or(|may_answer| may_answer(account))
            && !reader.denies_account(account)?)
    })
}

/// The answers that count, in the order of their arrival.
pub(crate) fn list(
    reader: &Reader<'_>,
    own: Account,
    event: ItemId,
) -> Result<Vec<EventAnswer>, StoreError> {
    let counts = eligibility(reader, own, event)?;
    let mut all = Vec::new();
    for one in reader.private()?.event_answers(event)? {
        all.extend(counts(one.account)?.then_some(one));
    }
    Ok(all)
}

fn notify(private: Private<'_>, own: Account, one: &EventAnswer) -> Result<(), StoreError> {
    let key = (one.account, one.event);
    private.delete_notice(key)?;
    let notice = PrivateNotice {
        key,
        reason: ANSWERED[one.answer as usize].to_owned(),
        about: Some(one.event),
        date: one.came,
        came: one.came,
    };
    private.put_notice(own, &notice)
}

/// Notifies the user of the new answers whose event is stored. Returns whether there were any.
pub(crate) fn announce(home: &Home, own: Account) -> Result<bool, EventError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let mut events = BTreeMap::new();
    let mut due = Vec::new();
    for one in private.new_event_answers()? {
        let event = match events.entry(one.event) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => new.insert(match stored(&reader, own, one.event)? {
                Some((_, event)) => Some((event.counts, eligibility(&reader, own, one.event)?)),
                None => None,
            }),
        };
        if let Some((shows_counts, is_eligible)) = event {
            let is_notable = reader.follow(one.account)?.is_some()
                || !private.has_event_answers(one.event, MAX_NOTIFIED + 1)?;
            due.push((one, is_notable && is_eligible(one.account)?, *shows_counts));
        }
    }
    drop(events);
    drop(reader);
    if due.is_empty() {
        return Ok(false);
    }
    home.store().write(|writer| {
        for (one, is_notable, shows_counts) in &due {
            writer.private().mark_event_answer_notified(one)?;
            if *is_notable {
                notify(writer.private(), own, one)?;
            }
            if *shows_counts {
                writer.private().request_recount(one.event, true)?;
            }
        }
        Ok(true)
    })
}

/// Deletes the answers to these items of the user's.
pub(crate) fn forget(home: &Home, items: &[ItemId]) -> Result<(), StoreError> {
    let mut events = Vec::new();
    for id in items {
        events.extend(
            home.store()
                .read()?
                .private()?
                .has_event_answers(*id, 1)?
                .then_some(*id),
        );
    }
    let remove = |id| {
        home.store()
            .write(|writer| writer.private().remove_event_answers(id))
    };
    events.into_iter().try_for_each(remove)
}

/// Deletes the answers to events that another device has deleted, or that have never arrived.
pub(crate) fn forget_orphans(home: &Home, own: Account, now: Millis) -> Result<(), EventError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let mut overdue = private.new_event_answers()?;
    overdue.retain(|one| one.came + NOTICE_LIFE < now);
    let mut orphans = Vec::new();
    for id in private.events_with_answers()? {
        let is_deleted = super::is_deleted(&reader, own, id)?;
        let is_missing =
            overdue.iter().any(|one| one.event == id) && stored(&reader, own, id)?.is_none();
        orphans.extend((is_deleted || is_missing).then_some(id));
    }
    drop(reader);
    Ok(forget(home, &orphans)?)
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::event::Attendance;

    use super::*;

    fn answer(event: u8, number: u16, answer: Attendance, date: Millis) -> EventAnswer {
        let mut account = Account([0; 20]);
        account.0[..2].copy_from_slice(&number.to_be_bytes());
        EventAnswer {
            event: ItemId([event; 10]),
            account,
            answer,
            date,
            came: 1,
        }
    }

    #[test]
    fn the_latest_answer_counts_in_any_order() {
        let all = [
            (Attendance::No, 1),
            (Attendance::Going, 2),
            (Attendance::Maybe, 2),
        ];
        let folder = tempfile::tempdir().unwrap();
        let home = Home::open_or_make(folder.path()).unwrap();
        let check = |writer: &Writer<'_>| {
            for (event, order) in (0..).zip([[0, 1, 2], [2, 1, 0], [1, 2, 0], [2, 0, 1]]) {
                for (attendance, date) in order.map(|at| all[at]) {
                    receive(writer, &answer(event, 1, attendance, date), "")?;
                }
                let stored = writer.private().event_answers(ItemId([event; 10]))?;
                assert_eq!(stored, [answer(event, 1, Attendance::Maybe, 2)]);
            }
            Ok::<_, StoreError>(())
        };
        home.store().write(check).unwrap();
    }

    #[test]
    fn strangers_get_5000_answers_to_an_event_and_1000_that_wait() {
        let folder = tempfile::tempdir().unwrap();
        let home = Home::open_or_make(folder.path()).unwrap();
        let check = |writer: &Writer<'_>| {
            for number in 0..5_000 {
                let one = answer(1, number, Attendance::Going, 1);
                assert!(receive(writer, &one, "")?);
                writer.private().mark_event_answer_notified(&one)?;
            }
            assert!(!receive(
                writer,
                &answer(1, 5_000, Attendance::Going, 1),
                ""
            )?);
            for number in 0..=1_000 {
                let is_taken = receive(writer, &answer(2, number, Attendance::Going, 1), "")?;
                assert_eq!(is_taken, number < 1_000);
            }
            // Someone who has answered can always change that.
            assert!(receive(writer, &answer(1, 0, Attendance::No, 2), "")?);
            Ok::<_, StoreError>(())
        };
        home.store().write(check).unwrap();
    }
}
