//! Keeps a group's conversation in step with its log.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    chat::MessageId,
    community::{Body, CONVERTED, Community, Entry, INHERITED},
};
use ourspace_protocol::{account::Account, host::Blob, time::Millis};
use ourspace_store::{EntryKind, Selection, StoreError};

use crate::{
    communities::{
        ledger::{Ledger, state_entries},
        membership::{self, Membership},
    },
    messages::{
        ChatState,
        groups::{Group, Member, events::Occurrence},
    },
};

type Result<T> = std::result::Result<T, StoreError>;

/// The most lines about members and timers that a conversation keeps.
pub(super) const MAX_EVENTS: usize = 500;

/// A member's current membership.
#[derive(Clone, Copy)]
pub(in crate::communities) struct Seat {
    pub(super) salt: Option<MessageId>,
    /// The date of their first device's key; `None` while they are only invited.
    pub(super) joined: Option<Millis>,
}

impl Ledger<'_, '_> {
    /// The members of a group, including those who are invited.
    pub(in crate::communities) fn seats(
        &self,
        state: &Community,
    ) -> Result<BTreeMap<Account, Seat>> {
        let invited = state.invited().into_iter();
        let mut all = BTreeMap::from_iter(invited.map(|(account, (salt, _))| {
            (
                account,
                Seat {
                    salt: Some(salt),
                    joined: None,
                },
            )
        }));
        let mut keys = self.select(&Selection::MemberKeys)?;
        keys.retain(|one| {
            !state.has_left(&one.entry) && !state.bans.contains_key(&one.entry.author)
        });
        keys.sort_by_key(|one| std::cmp::Reverse(one.entry.date));
        for Entry {
            author,
            date,
            content,
            ..
        } in keys.into_iter().map(|one| one.entry)
        {
            all.insert(
                author,
                Seat {
                    salt: content.salt,
                    joined: Some(date),
                },
            );
        }
        Ok(all)
    }

    /// Stores what the conversation shows, and ends a membership that the log has ended.
    pub(crate) fn describe_group(&mut self) -> Result<()> {
        let private = self.writer.private();
        let id = self.row.id;
        let reader = self
            .reader
            .as_ref()
            .filter(|reader| reader.membership.shared.is_group);
        let Some((own, membership)) = reader.map(|reader| (reader.own, &reader.membership)) else {
            return Ok(());
        };
        let known = Group::load(private, id.peer())?;
        let mut group = known.unwrap_or(Group::new(id, &membership.shared.name, ChatState::Joined));
        group.awaits_approval = membership.awaits_approval && membership.denial.is_none();
        group.refusal = membership.denial;
        group.parent = membership.shared.parent;
        group.state = if membership.denial.is_some() {
            ChatState::Left
        } else {
            ChatState::Joined
        };
        let probe = membership.probe(own);
        let mut is_out = false;
        if let Some(state) = self.state.as_deref().filter(|state| state.is_group()) {
            let is_banned = state.bans.contains_key(&own);
            // The state arrives in pages, so a ban may be one that a later page lifts.
            is_out = state.has_left(&probe) || is_banned && group.has_log;
            group.has_log |= state.proves_membership(&probe) && !is_banned;
            if group.has_log {
                self.update(&mut group, state, membership)?;
            }
        }
        group.save(private, own, self.now)?;
        if is_out {
            let written = self.select(&Selection::AuthorKind(own, EntryKind::State))?;
            let departure = membership.content(Body::Leave {});
            let has_left = written.iter().any(|one| {
                (&one.entry.content.body, one.entry.content.salt)
                    == (&departure.body, departure.salt)
            });
            let state = if has_left {
                ChatState::Left
            } else {
                ChatState::Removed
            };
            membership::end(self.writer, own, id, state, self.now)?;
            self.reader = None;
        }
        Ok(())
    }

    fn update(&self, group: &mut Group, state: &Community, membership: &Membership) -> Result<()> {
        let seats = self.seats(state)?;
        let invited = state.invited();
        let member = |(account, seat): (&Account, &Seat)| {
            let old = state
                .converted
                .as_ref()
                .and_then(|roster| roster.members.get(account));
            let had_joined = seat.salt == Some(CONVERTED) && old.is_some_and(|old| old.joined);
            let member = Member {
                is_admin: state.is_moderator(*account),
                has_joined: seat.joined.is_some() || had_joined,
                by: invited.get(account).map(|(_, invitation)| invitation.by),
                awaited: seat.salt.filter(|_| seat.joined.is_none()),
            };
            (*account, member)
        };
        group.askers.retain(|one| !seats.contains_key(&one.account));
        let before = std::mem::replace(&mut group.members, seats.iter().map(member).collect());
        let mut events = self.changes(group, state, &before)?;
        for (account, seat) in &seats {
            let old = before.get(account);
            let added = invited.get(account).filter(|_| old.is_none());
            events.extend(
                added.map(|(_, invitation)| (invitation.date, *account, Occurrence::Invited)),
            );
            let is_new = old.is_none_or(|old| !old.has_joined)
                && seat.salt != Some(INHERITED)
                && (*account != state.founder || added.is_some() || old.is_some());
            events.extend(
                seat.joined
                    .filter(|_| is_new)
                    .map(|date| (date, *account, Occurrence::Joined)),
            );
        }
        events.retain(|(date, ..)| *date >= membership.since);
        group.events.extend(
            events
                .into_iter()
                .map(|(date, account, change)| (date.min(self.now), account, change)),
        );
        group
            .events
            .drain(..group.events.len().saturating_sub(MAX_EVENTS));

        // A setting that this device cannot decrypt yet stays as its link, its invitation or version 0.5 had it.
        let settings = state
            .keys
            .as_ref()
            .map(|keys| keys.settings)
            .unwrap_or_default();
        if settings.name.is_some() {
            group.name.clone_from(&state.name);
        }
        if settings.rules.is_some() {
            group.description.clone_from(&state.rules);
        }
        if settings.picture.is_some() {
            group.picture = Blob(state.picture.clone());
        }
        group.timer = state.timer;
        group.admission = state
            .parent
            .map(|parent| parent.admission)
            .unwrap_or_default();
        group.retired.clone_from(&state.retired);
        // The heir of an ownerless group is shown as its owner, even before their device has claimed it.
        group.owner = state
            .owner()
            .map(|term| term.account)
            .or_else(|| heir(state, &seats).map(|(account, _)| account));
        if let Some(owner) = group.owner.and_then(|owner| group.members.get_mut(&owner)) {
            owner.is_admin = true;
        }
        group.rival = self.rival(state)?;
        Ok(())
    }

    /// The lines about the members who are gone, and about a new timer.
    fn changes(
        &self,
        group: &Group,
        state: &Community,
        before: &BTreeMap<Account, Member>,
    ) -> Result<Vec<(Millis, Account, Occurrence)>> {
        let is_gone = |account: &Account| {
            before.contains_key(account) && !group.members.contains_key(account)
        };
        let mut latest = BTreeMap::new();
        if before.keys().any(is_gone) || group.timer != state.timer {
            for entry in state_entries(self.writer.private(), &self.row)? {
                let (subject, account, change) = match entry.content.body {
                    Body::Leave {} if is_gone(&entry.author) => {
                        (Some(entry.author), entry.author, Occurrence::Left)
                    }
                    Body::Retire { account, .. } if is_gone(&account) => {
                        (Some(account), account, Occurrence::Moved)
                    }
                    Body::Ban { account, .. } | Body::Expel { account, .. }
                        if is_gone(&account) =>
                    {
                        (Some(account), account, Occurrence::Removed)
                    }
                    Body::Timer { seconds } if seconds == state.timer && seconds != group.timer => {
                        (None, entry.author, Occurrence::Timer(seconds))
                    }
                    _ => continue,
                };
                let date = self.date_of_cause(state, &entry)?.unwrap_or(entry.date);
                latest.insert(subject, (date, account, change));
            }
        }
        Ok(latest.into_values().collect())
    }

    /// For an `expel`: when the member left the community or was banned there. The `expel` itself follows the next message.
    fn date_of_cause(&self, state: &Community, entry: &Entry) -> Result<Option<Millis>> {
        let private = self.writer.private();
        let (Body::Expel { cause, .. }, Some(parent)) = (&entry.content.body, state.parent) else {
            return Ok(None);
        };
        let select = |row| private.community_entries(&row, &Selection::Id(cause.0), 1);
        let found = private
            .community(parent.id)?
            .map_or(Ok(Vec::new()), select)?;
        Ok(found.first().map(|stored| stored.entry.date))
    }

    /// The admin whose handover from the previous owner has lost to the owner's.
    fn rival(&self, state: &Community) -> Result<Option<Account>> {
        let [.., previous, last] = state.terms[..] else {
            return Ok(None);
        };
        let written = self.select(&Selection::AuthorKind(previous.account, EntryKind::State))?;
        Ok(written
            .into_iter()
            .find_map(|one| match one.entry.content.body {
                Body::Handover { account, .. }
                    if one.entry.content.under == Some(previous.appointment) =>
                {
                    Some(account)
                        .filter(|account| *account != last.account && state.is_moderator(*account))
                }
                _ => None,
            }))
    }
}

/// The member who takes over from the owner: the most senior one who has joined, or else who is invited.
pub(super) fn heir(state: &Community, seats: &BTreeMap<Account, Seat>) -> Option<(Account, Seat)> {
    let owner = state.owner().map(|term| term.account);
    let others = seats.iter().filter(|(account, _)| Some(**account) != owner);
    let first = others.min_by_key(|(account, seat)| {
        (
            seat.joined.is_none(),
            state.seniority(**account, seat.salt),
            seat.joined,
        )
    });
    first.map(|(account, seat)| (*account, *seat))
}
