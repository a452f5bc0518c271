//! Turns the groups that version 0.5 has stored into logs (spec 16.8). That needs no signature.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    community::{Body, CONVERTED, Entry},
    group::{self, GroupId, Operation, Roster, SignedOperation},
};
use ourspace_protocol::{account::Account, host::Blob, time::Millis};
use ourspace_store::{OLD_GROUPS, Selection, StoreError, Writer};
use serde::Deserialize;

use super::describe::MAX_EVENTS;
use crate::{
    communities::{
        editor::Editor,
        ledger::{Ledger, Signed},
        membership::Membership,
    },
    messages::{
        ChatState,
        groups::{Group, Invitation, Member, events::Occurrence},
    },
};

type Result<T> = std::result::Result<T, StoreError>;

/// What version 0.5 stored of a group besides its entries.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Old {
    id: GroupId,
    invitation: Option<OldInvitation>,
    /// The user's answer to the invitation, which was not signed yet.
    accepted: Option<bool>,
    #[serde(skip)]
    operations: Vec<(SignedOperation, Vec<u8>)>,
}

#[derive(Deserialize)]
struct OldInvitation {
    from: Account,
    name: String,
}

/// Converts all such groups. Operations from the user's feed may come later, and add to a log.
pub(crate) fn convert(writer: &Writer<'_>, own: Account, now: Millis) -> Result<()> {
    let private = writer.private();
    let stored = private.settings_under::<Old>(OLD_GROUPS)?;
    let mut all = BTreeMap::from_iter(stored.into_iter().map(|old| (old.id, old)));
    for payload in private.old_operations()? {
        if let Ok(group::Entry {
            group: id, signed, ..
        }) = group::Entry::of_stored(&payload)
        {
            let old = all.entry(id).or_insert_with(|| Old {
                id,
                ..Old::default()
            });
            old.operations.push((signed, payload));
        }
    }
    all.values()
        .try_for_each(|old| old.convert(writer, own, now))?;
    private.clear_old_groups()
}

impl Old {
    fn convert(&self, writer: &Writer<'_>, own: Account, now: Millis) -> Result<()> {
        let private = writer.private();
        let operations = Vec::from_iter(self.operations.iter().map(|(signed, _)| signed.clone()));
        let roster = Roster::of(&operations);
        let known = Group::load(private, self.id.peer())?;
        if known
            .as_ref()
            .is_none_or(|known| known.state == ChatState::Invited)
        {
            let Some(group) = self.describe(&roster, &operations, own) else {
                return Ok(());
            };
            group.save(private, own, now)?;
            if group.state == ChatState::Joined {
                let mut membership = Membership::of_group(self.id, &group.name, now);
                membership.shared.salt = Some(CONVERTED);
                membership.backfill = None;
                private.add_community(self.id)?;
                private.put_document(&membership)?;
            }
        }
        let Some(mut ledger) =
            Ledger::open(writer, own, self.id, now)?.filter(|one| one.reader.is_some())
        else {
            return Ok(());
        };
        // A link's terms have the key of its old log, so only those are included that still matter.
        let is_needed = |signed: &SignedOperation| match &signed.operation {
            Operation::Link(terms) => {
                roster.links.contains_key(&terms.key) && terms.expires >= now
                    || roster
                        .members
                        .values()
                        .any(|one| one.link == Some(terms.key))
            }
            _ => true,
        };
        let needed = self
            .operations
            .iter()
            .filter(|(signed, _)| is_needed(signed));
        let batch = needed.filter_map(|(_, payload)| {
            Some(Signed {
                entry: Entry::of_stored(payload).ok()?,
                payload: payload.clone(),
            })
        });
        ledger.receive(batch.collect())?;
        // Others may lack what was still in the outbox. It goes again, unless someone has been added since.
        let last_addition = roster.members.values().map(|one| one.date).max();
        private.queue_old_messages(self.id, last_addition.unwrap_or(0))
    }

    /// The conversation as it was; `None` if it was hidden.
    fn describe(
        &self,
        roster: &Roster,
        operations: &[SignedOperation],
        own: Account,
    ) -> Option<Group> {
        let member = roster.members.get(&own);
        let inviter = member
            .map(|one| one.by)
            .or(self.invitation.as_ref().map(|one| one.from));
        let state = match self.accepted {
            Some(false) => ChatState::Left,
            accepted if member.is_some_and(|one| one.joined || accepted.is_some()) => {
                ChatState::Joined
            }
            _ if inviter.is_some() => ChatState::Invited,
            _ if roster.former.get(&own).is_some_and(|one| one.by == own) => ChatState::Left,
            _ => ChatState::Removed,
        };
        let name = roster
            .name
            .as_ref()
            .map(|(_, name)| name)
            .or(self.invitation.as_ref().map(|one| &one.name));
        let mut group = Group::new(self.id, name.filter(|name| !name.is_empty())?, state);
        let picture = operations
            .iter()
            .find(|one| roster.picture.is_some_and(|(id, _)| id == one.id));
        if let Some(Operation::Picture { webp }) = picture.map(|one| &one.operation) {
            group.picture = Blob(webp.clone());
        }
        group.description = roster
            .description
            .clone()
            .map(|(_, text)| text)
            .unwrap_or_default();
        group.timer = roster.timer.map_or(0, |(_, seconds)| seconds);
        group.owner = roster.owner;
        for (&account, one) in &roster.members {
            let member = Member {
                is_admin: roster.is_admin(account),
                has_joined: one.joined,
                by: Some(one.by),
                awaited: Some(CONVERTED),
            };
            group.members.insert(account, member);
        }
        group.events = events(operations);
        group
            .events
            .drain(..group.events.len().saturating_sub(MAX_EVENTS));
        match state {
            ChatState::Invited => {
                group.invitation = inviter.map(|from| Invitation {
                    from,
                    salt: CONVERTED,
                })
            }
            ChatState::Left | ChatState::Removed => group.ended.push(CONVERTED),
            ChatState::Joined => {}
        }
        Some(group)
    }
}

/// The operations that have changed the members or the timer. Unauthorized ones have changed nothing.
fn events(operations: &[SignedOperation]) -> Vec<(Millis, Account, Occurrence)> {
    let joins = BTreeMap::from_iter(operations.iter().filter_map(|one| match one.operation {
        Operation::Join { round, pass } => Some(((one.author, round), (one.date, pass.is_some()))),
        _ => None,
    }));
    let mut all = Vec::new();
    Roster::replay(operations, &mut |one, roster| {
        let decides = |members: &BTreeMap<Account, group::Member>, account| {
            members
                .get(&account)
                .is_some_and(|member| member.operation == one.id)
        };
        if one.operation.pass().is_some() {
            all.push((one.date, one.author, Occurrence::Joined));
        } else if let Operation::Add { members, .. } = &one.operation {
            for (&account, &round) in members {
                let join = joins.get(&(account, round));
                // An `add` only confirms a join by a link.
                if decides(&roster.members, account) && join.is_none_or(|(_, has_pass)| !has_pass) {
                    all.push((one.date, account, Occurrence::Invited));
                    all.extend(
                        join.map(|(date, _)| (one.date.max(*date), account, Occurrence::Joined)),
                    );
                }
            }
        } else if let Some(account) = one
            .operation
            .removed()
            .filter(|account| decides(&roster.former, *account))
        {
            let change = if account == one.author {
                Occurrence::Left
            } else {
                Occurrence::Removed
            };
            all.push((one.date, account, change));
        } else if let Some((_, seconds)) = roster.timer.filter(|(id, _)| *id == one.id) {
            all.push((one.date, one.author, Occurrence::Timer(seconds)));
        }
    });
    all
}

impl Editor<'_, '_> {
    /// Signs a converted group's name, description and picture for newcomers, unless another admin has.
    pub(crate) fn carry_over_settings(&mut self) -> super::Result<()> {
        let state = self.state()?;
        if state.converted.is_none()
            || !state.name.is_empty()
            || !state.is_moderator(self.own)
            || self
                .ledger
                .select(&Selection::State)?
                .iter()
                .any(|one| one.entry.content.body == Body::Setting {})
        {
            return Ok(());
        }
        let Group {
            name,
            description,
            picture,
            ..
        } = self.group()?;
        let mut all = vec![Body::Name { name }];
        all.extend((!description.is_empty()).then_some(Body::Rules { text: description }));
        all.extend((!picture.0.is_empty()).then_some(Body::Picture { webp: picture.0 }));
        all.into_iter().try_for_each(|setting| self.set(setting))
    }
}
