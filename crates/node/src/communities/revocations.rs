//! Ends links and the user's revoked devices (spec 19.3, 19.8). Each entry lists what stays, so it needs all that the
//! holders have.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    community::{Body, Entry, MAX_LISTED, member_tag},
};
use ourspace_protocol::{
    account::Account,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{EntryKind, Selection};

use super::{
    CommunityError,
    editor::{Editor, lists},
    ledger,
};
use crate::people::links::ManagedLink;

type Result<T> = std::result::Result<T, CommunityError>;

/// How long a link that admits nobody new stays open, so that its last uses reach a moderator.
const REVOKE_GRACE_PERIOD: Millis = 86_400_000;

/// `time` is one that a peer has confirmed. Without it, no link counts as expired.
impl Editor<'_, '_> {
    /// Whether [`revoke_due`](Self::revoke_due) would sign anything.
    pub(crate) fn has_revocations_due(&self, time: Option<Millis>) -> Result<bool> {
        Ok(!self.due_devices()?.is_empty() || !self.due_links(time)?.is_empty())
    }

    pub(crate) fn revoke_due(&mut self, time: Option<Millis>) -> Result<()> {
        let devices = self.due_devices()?;
        if !devices.is_empty() {
            self.revoke_devices(&devices)?;
            self.renew_key()?;
        }
        self.close_links(time)
    }

    /// The user's revoked devices that still count here.
    fn due_devices(&self) -> Result<BTreeSet<Account>> {
        let epoch = self.identity.grant.get().grant.epoch;
        if epoch == 0 || !self.may_act_unasked()? {
            return Ok(BTreeSet::new());
        }
        let grants = self.ledger.writer.private().grants(self.own)?;
        let mut old = Vec::from_iter(grants.iter().map(|one| &one.get().grant));
        old.retain(|grant| grant.epoch < epoch);
        let own = Selection::AuthorKind(self.own, EntryKind::State);
        for one in self.ledger.select(&own)? {
            if let Body::RevokeDevices { devices, .. } = &one.entry.content.body {
                old.retain(|grant| {
                    !devices.contains(&grant.device) || grant.epoch >= one.entry.epoch
                });
            }
        }
        Ok(old.iter().map(|grant| grant.device).collect())
    }

    /// Voids what these devices sign from now on.
    fn revoke_devices(&mut self, devices: &BTreeSet<Account>) -> Result<()> {
        self.require_history()?;
        let mut kept = self
            .ledger
            .select(&Selection::Author(self.own, 0..=MAX_MILLIS))?;
        kept.retain(|one| devices.contains(&one.entry.device));
        let membership = self.membership()?;
        let content = |keep| {
            let devices = devices.iter().copied().collect();
            membership.content(Body::RevokeDevices { devices, keep })
        };
        let keep = lists(&Vec::from_iter(kept.iter().map(|one| one.entry.id)));
        self.sign(keep.into_iter().map(content).collect())
    }

    /// The links that the user has revoked, and those that have admitted nobody new for a while.
    fn due_links(&self, time: Option<Millis>) -> Result<Vec<Account>> {
        let mut due = Vec::new();
        if !self.is_member()? || !self.state()?.is_moderator(self.own) {
            return Ok(due);
        }
        let late = time.unwrap_or(0).saturating_sub(REVOKE_GRACE_PERIOD);
        let private = self.ledger.writer.private();
        for terms in self.state()?.links.values() {
            let row = private.document::<ManagedLink>(&terms.id)?;
            let uses = Selection::Uses(terms.key);
            let is_used_up = ledger::uses(private, &self.ledger.row, self.state()?, terms.key)?
                >= terms.limit() as usize
                && (self.ledger.select(&uses)?.iter()).all(|one| one.entry.date < late);
            if row.is_some_and(|row| row.revoked.is_some()) || is_used_up || terms.expires < late {
                due.push(terms.key);
            }
        }
        Ok(due)
    }

    /// Ends the links that are due. Their users stay members.
    pub(crate) fn close_links(&mut self, time: Option<Millis>) -> Result<()> {
        let due = self.due_links(time)?;
        due.iter().try_for_each(|link| self.close_link(*link))?;
        if due.is_empty() {
            Ok(())
        } else {
            self.renew_key()
        }
    }

    pub(crate) fn close_all_links(&mut self) -> Result<()> {
        let links = Vec::from_iter(self.state()?.links.keys().copied());
        links.into_iter().try_for_each(|link| self.close_link(link))
    }

    pub(super) fn close_link(&mut self, link: Account) -> Result<()> {
        self.admit_users(link)?;
        self.decide(Body::Revoke { link })
    }

    /// Lets a link's users stay, whatever becomes of it. A private community admits only those whom it lists.
    pub(super) fn admit_users(&mut self, link: Account) -> Result<()> {
        self.require_history()?;
        let state = self.state()?;
        let mut members = BTreeSet::<MessageId>::new();
        if state.is_private() {
            let mut all = self.member_key_entries()?;
            // A successor's membership rests on the old one.
            for entry in ledger::state_entries(self.ledger.writer.private(), &self.ledger.row)? {
                if let Body::Succeed {
                    account,
                    pass,
                    salt,
                    ..
                } = entry.content.body
                {
                    all.push(Entry::probe(self.id, account, pass, salt));
                }
            }
            all.retain(|one| {
                one.content.pass.is_some_and(|pass| pass.link == link) && !state.is_admitted(one)
            });
            members.extend(
                all.iter()
                    .map(|one| member_tag(self.id, one.author, one.content.salt)),
            );
        } else {
            for one in self.ledger.select(&Selection::Uses(link))? {
                if let Body::Use { tag } = one.entry.content.body {
                    members.insert(tag);
                }
            }
        }
        let members = Vec::from_iter(members);
        let admissions = members.chunks(MAX_LISTED).map(|some| Body::Admit {
            members: some.to_vec(),
        });
        self.decide_all(admissions.collect())
    }
}
