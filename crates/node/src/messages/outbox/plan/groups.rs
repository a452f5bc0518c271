//! Plans a group's part of the outbox: its queued entries, and the request for missing ones (spec 16.6).

use std::collections::BTreeSet;

use ourspace_e2ee::group::Member;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{EntryRow, Private, QueuedEntry, StoreError};

use super::{Item, Part, Plan};
use crate::home::catch_up::CatchUp;
use crate::messages::{
    groups::{ChatState, Group, audience, pacing::JOIN_BATCH},
    readers::{Here, Reader},
};

/// While some members' devices are unknown, how long a large group waits for the next one to turn up.
const GATHERING: Millis = 4_000;
/// Devices that turn up over a longer time extend that wait to half of it, counting at most this much. Otherwise each
/// would cost a version of the feed, and members that read each other slowly would slow each other down further.
const MAX_ARRIVAL_SPAN: Millis = 120_000;
/// Takes the place of the recipient in the keys of the operations for new members.
const NEW_MEMBERS: Account = Account([0; 20]);

/// A group and the devices that may read some of it.
struct Recipients<'g> {
    group: &'g Group,
    here: Here,
    all: Vec<Reader>,
    /// Whether more devices are about to be known. Until then, nothing is encrypted again for the new ones.
    is_gathering: bool,
    /// The entry number after which every device was known.
    known_after: i64,
    /// The devices whose joins are about to be relayed. Their envelopes are removed in the same version.
    joining: Vec<Account>,
}

impl Recipients<'_> {
    fn those(&self, reads: impl Fn(&Reader) -> bool) -> Vec<Reader> {
        self.all.iter().copied().filter(reads).collect()
    }

    /// The devices that a queued entry is encrypted to. A response goes only to the device that asked, and
    /// only if that may still read it.
    fn of(&self, one: &QueuedEntry) -> Vec<Reader> {
        self.those(|reader| {
            one.recipient.is_none_or(|device| device == reader.device)
                && audience::may_read(self.group, self.here.own, reader, &one.entry)
        })
    }

    /// Whether two messages are sure to have the same readers: they have the same signed audience, and
    /// neither predates a device.
    fn are_alike(&self, a: &QueuedEntry, b: &QueuedEntry) -> bool {
        let is_usual =
            |one: &EntryRow| !one.is_operation && one.is_signed && one.number > self.known_after;
        is_usual(&a.entry)
            && is_usual(&b.entry)
            && a.recipient == b.recipient
            && a.entry.members == b.entry.members
    }

    /// The members for whom a large group does not encrypt an item again: those that `is_later` selects, or
    /// all while devices are still turning up (spec 16.9).
    fn optional(&self, is_later: impl Fn(Account, &Member) -> bool) -> Vec<Account> {
        let members = self.group.roster.members.iter().filter(|(account, one)| {
            self.group.is_large()
                && **account != self.here.own
                && (self.is_gathering || is_later(**account, one))
        });
        members.map(|(account, _)| *account).collect()
    }

    fn item(&self, one: &QueuedEntry, to: Account) -> Item {
        Item {
            receipts: one.disappears.then(|| one.receipts.clone()),
            ..Item::new(
                Part::Entry(self.group.id, one.entry.id),
                one.recipient.unwrap_or(to),
                one.entry.size * 4 / 3,
                one.queued,
            )
        }
    }
}

impl Plan {
    pub(super) fn add_group(
        &mut self,
        private: Private<'_>,
        here: Here,
        group: &Group,
        connected: &BTreeSet<Account>,
    ) -> Result<(), StoreError> {
        if let Some(at) = group.pacing.silent_until(self.clock)
            && (group.is_large() || group.roster.members.is_empty())
        {
            self.wait_until(at);
            return Ok(());
        }
        let mut joining = Vec::new();
        let mut queue = self.due_entries(private, group, &mut joining)?;
        let state = group.state(here.own);
        // A visible invitation that the user has not accepted sends no request. A hidden group does, because
        // it needs the operations that show whether the user was added.
        let request = group.request.as_ref().filter(|_| {
            state == ChatState::Joined || state == ChatState::Invited && group.name().is_empty()
        });
        if queue.is_empty() && request.is_none() {
            return Ok(());
        }
        let to = Recipients {
            joining,
            ..self.recipients(private, here, group)?
        };
        self.postpone_invitation(&to, &mut queue);
        if let Some((have, at)) = request {
            let mut peers = group.peers();
            if group.is_large() && group.pacing.has_narrow_request {
                peers.retain(|one| group.is_host(here.own, *one));
            }
            let asked = &group.pacing.asked;
            let item = Item {
                optional: to.optional(|account, one| {
                    !asked.is_empty() && !asked.contains(account, one.round)
                }),
                ..Item::new(Part::Have(group.id, have.clone()), here.own, 1_000, *at)
            };
            self.add(
                &to.those(|one| one.account == here.own || peers.contains(&one.account)),
                item,
            );
        }
        for run in queue.chunk_by(|a, b| to.are_alike(a, b)) {
            let readers = to.of(&run[0]);
            let mut items = Vec::new();
            for one in run {
                if one.entry.is_operation && one.recipient.is_none() && group.is_large() {
                    self.add_operation(&to, &readers, one);
                } else if one.recipient.is_some()
                    || one.entry.is_operation
                    || self.is_due(readers.iter(), connected, one.queued)
                {
                    let optional = if to.is_gathering {
                        to.optional(|_, _| true)
                    } else {
                        Vec::new()
                    };
                    items.push(Item {
                        optional,
                        ..to.item(one, here.own)
                    });
                }
            }
            self.add_all(&readers, items);
        }
        Ok(())
    }

    /// Holds back the latest entry if it invites accounts with no known device, so that their envelopes go in
    /// the same version of the feed.
    fn postpone_invitation(&mut self, to: &Recipients<'_>, queue: &mut Vec<QueuedEntry>) {
        let Some((at, last)) = queue
            .iter()
            .enumerate()
            .max_by_key(|(_, one)| one.entry.number)
        else {
            return;
        };
        let mut invited = to
            .group
            .roster
            .members
            .iter()
            .filter(|(_, one)| one.operation == last.entry.id)
            .peekable();
        if to.group.is_large()
            && last.queued.abs_diff(self.clock) < GATHERING
            && invited.peek().is_some()
            && invited.all(|(account, _)| to.all.iter().all(|one| one.account != *account))
        {
            self.wait_until(last.queued + GATHERING);
            queue.remove(at);
        }
    }

    /// The queued entries that are due: operations in the order in which they were stored, then the newest messages.
    fn due_entries(
        &mut self,
        private: Private<'_>,
        group: &Group,
        joining: &mut Vec<Account>,
    ) -> Result<Vec<QueuedEntry>, StoreError> {
        let mut queue = self.queues.get(private, group.id, self.clock)?;
        queue.sort_by_key(|one| {
            (
                !one.entry.is_operation,
                one.entry.is_operation.then_some(one.entry.number),
            )
        });
        let clock = self.clock;
        let is_later = |one: &mut QueuedEntry| {
            one.queued > clock
                && (one.recipient.is_some() || one.is_join && one.queued <= clock + JOIN_BATCH)
        };
        for later in queue.extract_if(.., is_later) {
            self.wait_until(later.queued);
            joining.extend(later.recipient.is_none().then_some(later.origin.0));
        }
        if !CatchUp::of(private).may_send_to_groups()? {
            // A restored roster may lack removals, so no message is encrypted (spec 16.7). The existing
            // envelopes of disappearing messages stay, which the size 0 stands for.
            queue.retain(|one| one.entry.is_operation || one.disappears);
            queue
                .iter_mut()
                .filter(|one| one.disappears)
                .for_each(|one| one.entry.size = 0);
        }
        Ok(queue)
    }

    fn recipients<'g>(
        &mut self,
        private: Private<'_>,
        here: Here,
        group: &'g Group,
    ) -> Result<Recipients<'g>, StoreError> {
        let all = audience::candidates(private, here, group)?;
        let known = BTreeSet::from_iter(all.iter().map(|one| one.account).chain([here.own]));
        let mut is_gathering = false;
        if group.is_large() && !group.peers().is_subset(&known) {
            let seen = private.last_member_device()?;
            let first = private.first_member_device(seen.saturating_sub(MAX_ARRIVAL_SPAN))?;
            let wait = GATHERING.max(first.map_or(0, |first| (seen - first) / 2));
            is_gathering = seen.abs_diff(self.clock) < wait;
            if is_gathering {
                self.wait_until(seen + wait);
            }
        }
        let known_after = all.iter().map(|one| one.prekey.after).max().unwrap_or(0);
        Ok(Recipients {
            group,
            here,
            all,
            is_gathering,
            known_after,
            joining: Vec::new(),
        })
    }

    /// Plans an operation of a large group. A new member gets the earlier operations from the inviter alone,
    /// in envelopes that the other members need not open (spec 16.9).
    fn add_operation(&mut self, to: &Recipients<'_>, readers: &[Reader], one: &QueuedEntry) {
        let Recipients { group, here, .. } = *to;
        let number = Some(&one.entry.number);
        let is_later = |member: &Member| group.pacing.additions.get(&member.operation) >= number;
        let mut readers = readers.to_vec();
        // The user's own `join` goes only to the inviter, the owner and the user's devices. The inviter relays it.
        if one.is_join && one.origin.0 == here.device && group.pacing.has_narrow_join {
            readers.retain(|reader| group.is_host(here.own, reader.account));
        }
        let mut optional = to.optional(|_, member| is_later(member));
        // A former member who has signed anything has had the operations from before its invitation.
        let informed = readers.iter().filter(|reader| {
            reader.account != here.own
                && group
                    .roster
                    .former
                    .get(&reader.account)
                    .is_some_and(|former| former.operation != one.entry.id)
                && group.held.next(reader.device) > 0
        });
        optional.extend(informed.map(|reader| reader.account));
        self.add(
            &readers,
            Item {
                optional,
                ..to.item(one, here.own)
            },
        );
        let invited = |reader: &Reader| {
            group.roster.members.get(&reader.account).filter(|member| {
                member.by == here.own && (!member.joined || to.joining.contains(&reader.device))
            })
        };
        let new = to.those(|reader| invited(reader).is_some());
        if new.iter().filter_map(invited).any(is_later) {
            self.add(
                &new,
                Item {
                    optional: to.optional(|_, _| false),
                    ..to.item(one, NEW_MEMBERS)
                },
            );
        }
    }
}
