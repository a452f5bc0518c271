//! What a successor inherits (spec 19.13).

use ourspace_protocol::account::Account;

use super::{
    Body, Community, Entry, Recipient, member_tag,
    successions::{INHERITED, MAX_MOVES, inherited},
    terms::Term,
};

/// The `succeed` entries, each with an entry of the membership that it continues.
fn successions<'e>(entries: &[&'e Entry]) -> Vec<(&'e Entry, Entry)> {
    let with_old = |entry: &&'e Entry| match entry.content.body {
        Body::Succeed {
            account,
            pass,
            salt,
            ..
        } => Some((
            *entry,
            Entry::probe(entry.content.community, account, pass, salt),
        )),
        _ => None,
    };
    entries.iter().filter_map(with_old).collect()
}

impl Community {
    /// The account that continues one that has moved.
    pub fn successor(&self, account: Account) -> Option<Account> {
        self.revocations.successions.successor(account)
    }

    /// Whether a moderator has banned an account. One that is only retired can still be succeeded.
    pub fn is_ousted(&self, account: Account) -> bool {
        self.ousted.contains(&account)
    }

    /// Whether a successor would continue the membership that an entry belongs to.
    pub fn can_be_inherited(&self, entry: &Entry) -> bool {
        self.proves_membership(entry) && !self.has_left(entry) && !self.is_ousted(entry.author)
    }

    /// Notes the claimants to accounts that were ever let in.
    pub(super) fn invite_successors(&mut self, entries: &[&Entry]) {
        let all = successions(entries);
        for (entry, old) in std::iter::repeat_n(&all, MAX_MOVES).flatten() {
            if self.was_invited(old) {
                self.claimants.insert(entry.author);
            }
        }
    }

    /// Makes the successors of members members.
    pub(super) fn admit_successors(&mut self, entries: &[&Entry]) {
        let all = successions(entries);
        if !all.is_empty() {
            self.apply_departures(entries);
        }
        for (entry, old) in std::iter::repeat_n(&all, MAX_MOVES).flatten() {
            if self.successor(old.author) != Some(entry.author) || !self.can_be_inherited(old) {
                continue;
            }
            self.admitted
                .insert(member_tag(self.id, entry.author, Some(INHERITED)));
            if self.approved.contains(&old.author) {
                self.approved.insert(entry.author);
            }
            if let Body::Succeed {
                public: Some(public),
                ..
            } = &entry.content.body
            {
                self.successor_keys.insert(entry.author, public.clone());
            }
        }
    }

    /// The keys of the successors who have no slot of a private community's pre-shared key.
    pub fn awaiting_psk(&self) -> Vec<Recipient> {
        let Some(keys) = self.keys.as_ref().filter(|_| !self.is_group()) else {
            return Vec::new();
        };
        let waits = |(account, public): &(&Account, &Recipient)| {
            !self.bans.contains_key(account)
                && !self.left.contains(&(**account, Some(INHERITED)))
                && keys
                    .psk_check
                    .is_some_and(|id| !keys.has_slot(id, public.key.tag()))
        };
        let all = self.successor_keys.iter().filter(waits);
        all.map(|(_, public)| public.clone()).collect()
    }

    /// The term of the successor of an owner who has neither left nor handed the group over.
    pub(super) fn inherited_term(&self, entries: &[&Entry]) -> Option<Term> {
        let is_claim = |term: &Term| {
            entries
                .iter()
                .any(|entry| entry.id == term.appointment && entry.content.body == Body::Claim {})
        };
        self.terms.iter().enumerate().find_map(|(at, term)| {
            let account = self.successor(term.account)?;
            let appointment = inherited(term.appointment, account);
            let is_due = self.is_group()
                && self.terms.get(at + 1).is_none_or(is_claim)
                && !self.left.contains(&(term.account, term.salt))
                && self
                    .terms
                    .iter()
                    .all(|other| other.appointment != appointment);
            is_due.then_some(Term {
                appointment,
                account,
                salt: Some(INHERITED),
            })
        })
    }
}
