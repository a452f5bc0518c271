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
    terms::{Term, kept_by_retirement},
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
}

impl Appointment {
    pub fn is_active(&self) -> bool {
        self.dismissals.is_empty() && self.resignation.is_none()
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

/// Stands for the dismisser of a retired account.
const RETIREMENT: MessageId = MessageId([0xff; 16]);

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
        for (_, id, account) in std::mem::take(&mut level) {
            let own = by_appointment.remove(&id).unwrap_or_default();
            let mut appointment = Appointment {
                account,
                rank: settled.len(),
                // Those of junior moderators are added only later, and are never read.
                dismissals: dismissals.remove(&id).unwrap_or_default(),
                resignation: resignation(id, account, &own, revocations),
            };
            if let Some(kept) = kept_by_retirement(entries, account) {
                appointment
                    .dismissals
                    .insert(RETIREMENT, kept.into_iter().copied().collect());
            }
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
