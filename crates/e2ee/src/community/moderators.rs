//! The moderators of a community: a tree of appointments, with the founder at its root (spec 19.3).
//!
//! Any moderator appoints, so a community outlives its founder. Only a senior one dismisses, so appointments can be
//! settled in order of seniority, and no date can reverse who has dismissed whom.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::account::Account;

use super::{
    body::Body,
    entry::Entry,
    revocations::Revocations,
    successions::{MAX_MOVES, inherited},
    terms::Term,
};
use crate::chat::MessageId;

/// The ID of the founder's appointment.
pub const FOUNDER: MessageId = MessageId([0; 16]);

/// An appointment that counts, or did until its dismissal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Appointment {
    pub account: Account,
    /// Its place in the order of seniority. The founder's is 0.
    pub rank: usize,
    /// The entries that each senior moderator who has dismissed it keeps, by their appointment.
    dismissals: BTreeMap<MessageId, BTreeSet<MessageId>>,
    /// The entries that its holder keeps, if they have resigned.
    resignation: Option<BTreeSet<MessageId>>,
    /// Whether its holder has moved to a successor.
    is_retired: bool,
}

impl Appointment {
    pub fn is_active(&self) -> bool {
        self.dismissals.is_empty() && self.resignation.is_none() && !self.is_retired
    }

    /// Whether it authorizes an entry that names it.
    ///
    /// After a dismissal its holder has no say. Otherwise they could undo kept decisions by revoking a device.
    pub(super) fn authorizes(&self, entry: &Entry, revocations: &Revocations) -> bool {
        let keeps = |keep: &BTreeSet<MessageId>| keep.contains(&entry.id);
        entry.author == self.account
            && match self.dismissals.is_empty() {
                true => !revocations.voids(entry) && self.resignation.as_ref().is_none_or(keeps),
                false => self.dismissals.values().all(keeps),
            }
    }
}

/// The appointments, by their IDs. `roots` are those at depth 0, in order of seniority. If there are `owners`, only
/// those appoint and dismiss.
pub(super) fn appointments(
    roots: &[(MessageId, Account)],
    owners: Option<&[Term]>,
    entries: &[&Entry],
    revocations: &Revocations,
) -> BTreeMap<MessageId, Appointment> {
    let mut by_appointment: BTreeMap<MessageId, Vec<&Entry>> = BTreeMap::new();
    for one in entries {
        if let (Some(under), Body::Appoint { .. } | Body::Handover { .. } | Body::Dismiss { .. }) =
            (one.content.under, &one.content.body)
        {
            by_appointment.entry(under).or_default().push(one);
        }
    }
    let mut settled = BTreeMap::new();
    let mut dismissals: BTreeMap<MessageId, BTreeMap<MessageId, BTreeSet<MessageId>>> =
        BTreeMap::new();
    // The appointments at one depth of the tree, each with its date.
    let mut level = BTreeSet::from_iter(
        (0..)
            .zip(roots)
            .map(|(at, (id, account))| (at, *id, *account)),
    );
    while !level.is_empty() {
        let mut pending = Vec::from_iter(
            std::mem::take(&mut level)
                .into_iter()
                .rev()
                .map(|(_, id, account)| (id, account, 0)),
        );
        let mut passed_on = BTreeSet::new();
        while let Some((id, account, moves)) = pending.pop() {
            // A successor's appointment comes just before the old one, and so can dismiss it.
            let own = by_appointment.get(&id).map_or(&[][..], Vec::as_slice);
            if let Some(successor) = revocations.successions.successor(account)
                && moves < MAX_MOVES
                && !dismissals.contains_key(&id)
                && resignation(id, account, own, revocations).is_none()
                && passed_on.insert(id)
            {
                pending.extend([
                    (id, account, moves),
                    (inherited(id, successor), successor, moves + 1),
                ]);
                continue;
            }
            let own = by_appointment.remove(&id).unwrap_or_default();
            let appointment = Appointment {
                account,
                rank: settled.len(),
                // Those of junior moderators are added only later, and are never read.
                dismissals: dismissals.remove(&id).unwrap_or_default(),
                resignation: resignation(id, account, &own, revocations),
                is_retired: revocations.successions.retired.contains_key(&account),
            };
            let may_appoint =
                owners.is_none_or(|all| all.iter().any(|term| term.appointment == id));
            for one in own
                .iter()
                .filter(|one| may_appoint && appointment.authorizes(one, revocations))
            {
                match &one.content.body {
                    // A handover that has lost to another still makes an admin.
                    Body::Appoint { account } | Body::Handover { account, .. } => {
                        level.extend([(one.date, one.id, *account)])
                    }
                    Body::Dismiss { appointment, keep } => {
                        let all = dismissals.entry(*appointment).or_default();
                        all.entry(id).or_default().extend(keep);
                    }
                    _ => {}
                }
            }
            settled.entry(id).or_insert(appointment);
        }
    }
    settled
}

fn resignation(
    id: MessageId,
    account: Account,
    own: &[&Entry],
    revocations: &Revocations,
) -> Option<BTreeSet<MessageId>> {
    let mut kept: Option<BTreeSet<MessageId>> = None;
    for one in own {
        if let Body::Dismiss { appointment, keep } = &one.content.body
            && (*appointment, one.author) == (id, account)
            && !revocations.voids(one)
        {
            kept.get_or_insert_default().extend(keep);
        }
    }
    kept
}
