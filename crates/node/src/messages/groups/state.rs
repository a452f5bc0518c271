//! A group on this device.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{
    chat::SMALL_FILE,
    group::{Body, GroupId, Have, Held, Operation, Roster},
};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{Contact, ContactState, GROUP_SETTINGS, Private, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    order::{Arrival, Source},
    pacing::{Pacing, SMALL, TOX_MESH},
};
use crate::{
    messages::{contacts, history::MAX_AHEAD},
    people::links::ManagedLink,
};

/// The most unanswered invitations, in all and from one account.
const MAX_INVITATIONS: (usize, usize) = (20, 5);
/// The most operations of an account that has been an admin, and of any other. Every member stores them all.
const MAX_OPERATIONS: (usize, usize) = (1_000, 100);

/// The user's place in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ChatState {
    /// The user has not answered the invitation.
    Invited,
    /// The user is a member.
    Joined,
    /// The user has left, or declined.
    Left,
    /// An admin has removed the user.
    Removed,
}

/// An invitation that the known operations do not confirm yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Invitation {
    pub(crate) from: Account,
    pub(crate) round: u32,
    /// Empty if a contact has only sent entries, in which case the group is not shown.
    pub(crate) name: String,
}

/// How much of a group is in the user's own feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct VaultProgress {
    /// The epoch of the vault key that it was encrypted to, if there was one.
    pub(super) epoch: Option<u64>,
    /// The number of operations.
    pub(super) count: usize,
    /// Whether an operation that a restored device must not miss has been stored since.
    pub(crate) is_due: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Group {
    pub(crate) id: GroupId,
    pub(crate) roster: Roster,
    pub(crate) held: Held,
    /// The date of the entry that was stored last.
    pub(crate) latest: Millis,
    /// The number of the entry with which each former member was removed.
    pub(crate) removals: BTreeMap<Account, i64>,
    /// Whether entries have arrived that their authors keep until this device asks again.
    pub(crate) owes_receipt: bool,
    /// The count of `copies::rollbacks` when this device last signed.
    pub(crate) rollbacks: u64,
    pub(crate) vault: VaultProgress,
    /// Whether every stored message is known to have an audience.
    pub(crate) is_history_closed: bool,
    pub(crate) invitation: Option<Invitation>,
    /// The user's answer to the invitation, until it can be signed.
    pub(crate) accepted: Option<bool>,
    /// The request for missing entries in the outbox, and its time.
    pub(crate) request: Option<(Have, Millis)>,
    pub(crate) pacing: Pacing,
}

impl Group {
    pub(crate) fn load(private: Private<'_>, peer: Peer) -> Result<Option<Self>, StoreError> {
        Ok(private
            .cached_settings(&format!("{GROUP_SETTINGS}{peer}"))?
            .pop())
    }

    pub(crate) fn all(private: Private<'_>) -> Result<Vec<Self>, StoreError> {
        private.cached_settings(GROUP_SETTINGS)
    }

    /// Whether another invitation from an account is within the limits.
    pub(crate) fn may_invite(
        private: Private<'_>,
        own: Account,
        from: Account,
    ) -> Result<bool, StoreError> {
        let mut open = Self::all(private)?;
        open.retain(|one| one.state(own) == ChatState::Invited);
        Ok(open.len() < MAX_INVITATIONS.0
            && open
                .iter()
                .filter(|one| one.inviter(own) == Some(from))
                .count()
                < MAX_INVITATIONS.1)
    }

    pub(crate) fn has(&self, account: Account) -> bool {
        self.roster.members.contains_key(&account)
    }

    /// Whether someone else has removed an account. Unlike a member who has left, it may not return by a link.
    pub(crate) fn was_expelled(&self, account: Account) -> bool {
        let former = self.roster.former.get(&account);
        !self.has(account)
            && (self.roster.banned.contains(&account)
                || former.is_some_and(|one| one.by != account))
    }

    pub(super) fn has_joined(&self, account: Account) -> bool {
        self.roster
            .members
            .get(&account)
            .is_some_and(|one| one.joined)
    }

    pub(crate) fn inviter(&self, own: Account) -> Option<Account> {
        self.roster
            .members
            .get(&own)
            .map(|one| one.by)
            .or(self.invitation.as_ref().map(|one| one.from))
    }

    /// The group's name; empty while the group is hidden.
    pub(crate) fn name(&self) -> &str {
        let signed = self.roster.name.as_ref().map(|(_, name)| name.as_str());
        self.invitation
            .as_ref()
            .map(|one| one.name.as_str())
            .or(signed)
            .unwrap_or_default()
    }

    pub(crate) fn description(&self) -> &str {
        self.roster
            .description
            .as_ref()
            .map_or("", |(_, text)| text)
    }

    pub(crate) fn timer(&self) -> u32 {
        self.roster.timer.map_or(0, |(_, seconds)| seconds)
    }

    /// The user's place in the group. An answer that is not signed yet overrides the roster.
    pub(crate) fn state(&self, own: Account) -> ChatState {
        match self.accepted {
            Some(false) => ChatState::Left,
            Some(true) => ChatState::Joined,
            None if self.has_joined(own) => ChatState::Joined,
            None if self.inviter(own).is_some() => ChatState::Invited,
            None if self
                .roster
                .former
                .get(&own)
                .is_some_and(|one| one.by == own) =>
            {
                ChatState::Left
            }
            None => ChatState::Removed,
        }
    }

    /// The accounts that entries are exchanged with: the members, and the sender of an invitation that the
    /// roster does not confirm yet, unless that is a former member.
    pub(crate) fn peers(&self) -> BTreeSet<Account> {
        let inviter = self
            .invitation
            .iter()
            .map(|one| one.from)
            .filter(|from| !self.roster.former.contains_key(from));
        self.roster.members.keys().copied().chain(inviter).collect()
    }

    pub(crate) fn have(&self, now: Millis) -> Have {
        Have {
            held: self.held.clone(),
            until: now.max(self.latest),
        }
    }

    /// Asks the members, through the outbox, for the entries that this device lacks.
    pub(crate) fn request_missing(&mut self, now: Millis) {
        self.request = Some((self.have(now), now));
        self.owes_receipt = false;
        self.pacing.owes_request = None;
        if !self.pacing.has_narrow_request {
            self.pacing.gaps.clear();
        }
        self.pacing.asked = self.roster.audience();
    }

    /// Whether the user's next text starts no timer, and releases nothing that has been waiting for it.
    pub(crate) fn only_appends(&self) -> bool {
        self.timer() == 0 && self.pacing.relays.is_empty() && self.pacing.accepted.is_none()
    }

    pub(crate) fn is_large(&self) -> bool {
        self.roster.members.len() > SMALL
    }

    /// Asks for missing entries, in a large group after those that are on their way have arrived.
    pub(super) fn request_soon(&mut self, now: Millis) {
        if !self.is_large() || self.pacing.has_narrow_request {
            return self.request_missing(now);
        }
        self.pacing.owes_request.get_or_insert(now);
        // The first, empty request was meant for the inviter. Every member would answer it.
        self.request
            .take_if(|(have, _)| have.held == Held::default());
    }

    /// Whether an account is the user, their inviter or the owner. A new member of a large group at first
    /// exchanges entries only with those (spec 16.9).
    pub(crate) fn is_host(&self, own: Account, account: Account) -> bool {
        [Some(own), self.inviter(own), self.roster.owner].contains(&Some(account))
    }

    /// The accounts whose feeds are read.
    fn followed(&self, own: Account) -> BTreeSet<Account> {
        let mut all = self.peers();
        all.retain(|one| {
            *one != own
                && !self.pacing.awaited.contains(one)
                && (!self.is_large() || self.pacing.accepted.is_none() || self.is_host(own, *one))
        });
        all
    }

    /// The members to connect to over Tox. Those who are only invited do not learn the user's IP address.
    pub(crate) fn tox_members(&self, own: Account, now: Millis) -> impl Iterator<Item = Account> {
        let wants_all = self.roster.members.len() <= TOX_MESH || self.pacing.offers_file(own, now);
        let joined = self
            .roster
            .members
            .iter()
            .filter(|(_, one)| one.joined)
            .map(|(account, _)| *account);
        joined.filter(move |one| *one != own && (wants_all || self.pacing.offers_file(*one, now)))
    }

    /// Starts reading the other members' feeds. If the inviter has not introduced the user, this device does.
    pub(super) fn enter(&mut self, now: Millis) {
        if self.pacing.accepted.take().is_some() && !self.pacing.is_introduced {
            self.pacing.has_narrow_join = false;
            self.widen_request(now);
        }
    }

    /// Makes the next request go to all members.
    pub(super) fn widen_request(&mut self, now: Millis) {
        if std::mem::take(&mut self.pacing.has_narrow_request) && self.is_large() {
            self.request = None;
            self.request_soon(now);
        }
    }

    /// Queues the removals that have arrived, so that a member who hears from this device learns of them.
    pub(super) fn relay(&mut self, private: Private<'_>, now: Millis) -> Result<(), StoreError> {
        self.vault.is_due |= !self.pacing.relays.is_empty();
        self.pacing
            .relays
            .drain(..)
            .try_for_each(|(id, _)| private.queue_entry(id, None, now))
    }

    /// Stores the state, and updates the feeds that are read if the members have changed.
    pub(crate) fn save(
        &self,
        writer: &Writer<'_>,
        own: Account,
        now: Millis,
    ) -> Result<(), StoreError> {
        let private = writer.private();
        let peer = self.id.peer();
        let old = Self::load(private, peer)?.unwrap_or_default();
        if old != *self {
            private.put_cached_setting(&format!("{GROUP_SETTINGS}{peer}"), self)?;
        }
        if old.roster.links != self.roster.links {
            ManagedLink::track(private, self.id, &self.roster, now)?;
        }
        if (&old.roster, &old.invitation, old.accepted)
            == (&self.roster, &self.invitation, self.accepted)
            && old.pacing.accepted == self.pacing.accepted
            && old.pacing.awaited == self.pacing.awaited
            && old.pacing.file_senders == self.pacing.file_senders
        {
            return Ok(());
        }
        let is_request = self.state(own) == ChatState::Invited && !self.name().is_empty();
        let state = if is_request {
            ContactState::Incoming
        } else {
            ContactState::Inactive
        };
        private.put_contact(&Contact {
            state,
            ..contacts::get(private, peer, now)?
        })?;
        if old.peers() != self.peers()
            || old.roster.known != self.roster.known
            || old.roster.appointments != self.roster.appointments
        {
            // Their updates may have depended on these operations.
            self.peers()
                .into_iter()
                .chain([own])
                .try_for_each(|account| private.retry_early_sender(account))?;
        }
        let joined = Self::all(private)?
            .into_iter()
            .filter(|one| one.state(own) == ChatState::Joined);
        private.put_chat_members(&joined.flat_map(|one| one.followed(own)).collect())
    }

    /// Whether an account has reached its limit of operations.
    pub(super) fn is_exhausted(
        &self,
        private: Private<'_>,
        author: Account,
    ) -> Result<bool, StoreError> {
        let all = private.operations(self.id)?;
        let appointment = Operation::Appoint { account: author };
        let was_admin = self.roster.has_owned(author)
            || all
                .iter()
                .any(|one| self.roster.has_owned(one.author) && one.operation == appointment);
        Ok(all.iter().filter(|one| one.author == author).count()
            >= if was_admin {
                MAX_OPERATIONS.0
            } else {
                MAX_OPERATIONS.1
            })
    }

    /// Gives the messages without an audience that of the current members, before others are added. Their
    /// dates alone would let a new member read those that are dated after the addition (spec 16.6).
    pub(super) fn close_history(
        &mut self,
        private: Private<'_>,
        own: Account,
    ) -> Result<(), StoreError> {
        if self.has(own) && !self.is_history_closed {
            private.restrict_entries(self.id, None, &self.roster.audience())?;
            self.is_history_closed = true;
        }
        Ok(())
    }

    /// Stores an entry and applies it. False if it is known.
    pub(super) fn insert(
        &mut self,
        arrival: &Arrival<'_>,
        payload: &[u8],
        source: Source,
    ) -> Result<bool, StoreError> {
        let Arrival {
            writer,
            own,
            now,
            entry,
        } = *arrival;
        let private = writer.private();
        let is_ahead = entry.date > now + MAX_AHEAD;
        let date = if is_ahead { now } else { entry.date };
        if !private.put_entry(entry, date, payload)? {
            return Ok(false);
        }
        self.is_history_closed |= self.held == Held::default();
        self.held.insert(entry.device, entry.content.seq);
        self.latest = entry.date;
        if let Body::Operation(operation) = &entry.content.body {
            self.vault.is_due |= entry.author == own || operation.removed() == Some(own);
            self.pacing.last_operation = now;
            if let Operation::Add { members, .. } = operation
                && self.is_large()
                && entry.author != own
                && self.roster.owner != Some(own)
                && self.has_joined(own)
            {
                self.pacing.awaited.extend(
                    members
                        .keys()
                        .filter(|one| !self.roster.members.contains_key(one)),
                );
                self.pacing.awaited_since.get_or_insert(now);
            }
            return self.update_roster(private, own).map(|()| true);
        }
        self.is_history_closed &= private
            .entry(entry.id)?
            .is_some_and(|row| row.members.is_some());
        if let Body::Message {
            file: Some(file), ..
        } = &entry.content.body
            && file.size > SMALL_FILE
        {
            self.pacing.file_senders.insert(entry.author, now);
        }
        if is_ahead {
            // A date in the future would open a message without an audience to members who are added until
            // then. So it is limited to those who were added no later than its author, who is sure to have
            // known them.
            let since = self.roster.members.get(&entry.author).map(|one| one.date);
            let earlier = self
                .roster
                .members
                .iter()
                .filter(|(_, one)| Some(one.date) <= since);
            let members = earlier
                .map(|(account, one)| (*account, one.round))
                .collect();
            private.restrict_entries(self.id, Some(entry.id), &members)?;
        }
        arrival.store(source).map(|()| true)
    }

    /// Computes the roster from the stored operations.
    pub(crate) fn update_roster(
        &mut self,
        private: Private<'_>,
        own: Account,
    ) -> Result<(), StoreError> {
        let old = std::mem::replace(&mut self.roster, Roster::of(&private.operations(self.id)?));
        self.review_invitation(own, old.members.get(&own));
        self.pacing
            .awaited
            .retain(|one| self.roster.members.get(one).is_some_and(|one| !one.joined));
        self.pacing
            .awaited_since
            .take_if(|_| self.pacing.awaited.is_empty());
        let known = std::mem::take(&mut self.pacing.additions);
        for id in BTreeSet::from_iter(self.roster.members.values().map(|one| one.operation)) {
            let number = match known.get(&id) {
                Some(number) => Some(*number),
                None => private.entry(id)?.map(|row| row.number),
            };
            self.pacing
                .additions
                .extend(number.map(|number| (id, number)));
        }
        self.removals.clear();
        for (account, one) in &self.roster.former {
            self.removals.extend(
                private
                    .entry(one.operation)?
                    .map(|row| (*account, row.number)),
            );
        }
        Ok(())
    }
}
