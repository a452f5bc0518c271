//! How an entry's author stands in a community: invited, a member, or trusted with its keys (spec 19.4, 19.10).

use ourspace_protocol::{account::Account, grant::Grant};

use super::{
    body::Body,
    entry::{Entry, member_tag},
    key_graph::Standing,
    parents::Admission,
    state::Community,
};
use crate::chat::MessageId;

impl Community {
    /// Whether the account has revoked the device of a grant.
    pub fn is_revoked(&self, grant: &Grant) -> bool {
        self.revocations
            .has(grant.account, grant.device, grant.epoch)
    }

    /// Whether it is a chat that any member of its parent may join. Holders check that membership.
    pub fn is_open(&self) -> bool {
        self.parent
            .is_some_and(|parent| parent.admission != Admission::Invitation)
    }

    /// Whether a moderator has made an entry's author a member, so that they need no link.
    pub fn is_admitted(&self, entry: &Entry) -> bool {
        let has_tag = |salt| {
            self.admitted
                .contains(&member_tag(self.id, entry.author, salt))
        };
        self.is_open()
            || self.appointed.contains(&entry.author)
            || has_tag(entry.content.salt)
            || has_tag(None)
    }

    /// Whether an entry proves that its author is a member.
    pub fn proves_membership(&self, entry: &Entry) -> bool {
        let link = entry
            .content
            .pass
            .and_then(|pass| self.links.get(&pass.link));
        link.is_some_and(|link| !link.approve) || self.is_admitted(entry)
    }

    pub(super) fn is_in_good_standing(&self, entry: &Entry) -> bool {
        self.proves_membership(entry)
            && !self.revocations.voids(entry)
            && !self.bans.contains_key(&entry.author)
    }

    pub(super) fn epoch_of(&self, account: Account) -> u64 {
        self.revocations.epoch_of(account)
    }

    /// Whether an entry's author was ever let in, also by a link that has ended. No later entry changes that.
    pub(super) fn was_invited(&self, entry: &Entry) -> bool {
        entry
            .content
            .pass
            .is_some_and(|pass| self.link_keys.contains(&pass.link))
            || self.claimants.contains(&entry.author)
            || self.is_admitted(entry)
    }

    /// Whether the author has ended the membership that an entry belongs to.
    pub fn has_left(&self, entry: &Entry) -> bool {
        self.left.contains(&(entry.author, entry.content.salt))
    }

    /// Whether an entry's author is a member now, with the membership and the device that signed it.
    pub(super) fn is_current(&self, entry: &Entry) -> bool {
        self.is_in_good_standing(entry)
            && !self.has_left(entry)
            && !self
                .revocations
                .has(entry.author, entry.device, entry.epoch)
    }

    /// Whether a moderator has turned an entry's author down, and none has let them in.
    pub fn is_declined(&self, entry: &Entry) -> bool {
        self.declined
            .contains(&member_tag(self.id, entry.author, entry.content.salt))
            && !self.proves_membership(entry)
    }

    /// The same for a member's tag.
    pub fn has_declined(&self, tag: MessageId) -> bool {
        self.declined.contains(&tag) && !self.admitted.contains(&tag)
    }

    /// Whether an entry's author has a link, and waits for a moderator.
    pub fn awaits_approval(&self, entry: &Entry) -> bool {
        entry
            .content
            .pass
            .is_some_and(|pass| self.links.contains_key(&pass.link))
            && !self.proves_membership(entry)
            && !self.is_declined(entry)
            && !self.has_left(entry)
            && !self.bans.contains_key(&entry.author)
            && !self.revocations.voids(entry)
    }

    /// Judges a removal, a link or key material. A key outlasts its maker's membership, since others may have written with it.
    pub(super) fn standing(&self, entry: &Entry) -> Standing {
        let is_decision = entry
            .content
            .under
            .is_some_and(|id| self.appointments.contains_key(&id));
        let is_intact = !self.revocations.voids(entry);
        let is_erased = || {
            self.bans
                .get(&entry.author)
                .is_some_and(|keep| keep.is_empty())
                && !self.authorizes(entry)
        };
        let counts = |counts| {
            if counts {
                Standing::Current
            } else {
                Standing::Void
            }
        };
        match &entry.content.body {
            Body::Converted(_) => counts(
                self.converted
                    .as_ref()
                    .is_some_and(|old| old.known.contains(&entry.author)),
            ),
            Body::Retire { account, .. } if self.was_invited(entry) => counts(
                self.revocations
                    .successions
                    .may_retire(entry.author, *account),
            ),
            Body::Expel { .. } if self.was_invited(entry) => counts(self.parent.is_some()),
            Body::Leave {} if self.was_invited(entry) => counts(is_intact),
            Body::RevokeDevices { .. } if self.was_invited(entry) => {
                counts(is_intact && self.proves_membership(entry))
            }
            body if body.is_key_material() && self.was_invited(entry) => {
                match self.is_current(entry) {
                    true => Standing::Current,
                    false if is_erased() => Standing::Void,
                    false => Standing::Past,
                }
            }
            Body::Leave {}
            | Body::RevokeDevices { .. }
            | Body::Retire { .. }
            | Body::Expel { .. } => Standing::Unknown,
            Body::Dismiss { appointment, .. }
                if is_decision && entry.content.under == Some(*appointment) =>
            {
                counts(
                    is_intact
                        && self
                            .appointments
                            .get(appointment)
                            .is_some_and(|one| one.account == entry.author),
                )
            }
            _ if is_decision => counts(self.authorizes(entry)),
            _ => Standing::Unknown,
        }
    }

    /// Notes who has left, or was expelled.
    pub(super) fn apply_departures(&mut self, entries: &[&Entry]) {
        for entry in entries {
            let ended = match &entry.content.body {
                Body::Leave {} => vec![(entry.author, entry.content.salt)],
                Body::Expel { account, ends, .. } => {
                    ends.iter().map(|salt| (*account, Some(*salt))).collect()
                }
                _ => continue,
            };
            if self.standing(entry) == Standing::Current {
                self.left.extend(ended);
            }
        }
    }
}
