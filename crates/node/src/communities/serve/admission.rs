//! What a holder takes from those who are not members yet, or no longer (spec 19.7, 19.8).

use ourspace_e2ee::{
    community::{Body, Community, Entry, member_tag},
    group::MAX_MEMBERS,
};
use ourspace_protocol::host::invitation::Denial;
use ourspace_store::{CommunityRow, Selection};

use super::{Call, Result};
use crate::{
    communities::{
        ledger::{self, Ledger, Signed},
        parents,
        succession::{self, Finding},
    },
    people::links::ManagedLink,
};

impl Call<'_> {
    /// Drops what the caller may not add, although the state would accept it. Returns whether there was any.
    pub(super) fn screen(
        &self,
        ledger: &Ledger<'_, '_>,
        batch: &mut Vec<Signed>,
        is_member: bool,
    ) -> Result<bool> {
        let Some(state) = &ledger.state else {
            return Ok(false);
        };
        let private = ledger.writer.private();
        let mut refused = Vec::new();
        for Signed { entry, .. } in &*batch {
            let is_allowed = match succession::check_entry(private, &ledger.row, state, entry)? {
                Some(Finding::Member(_)) => true,
                Some(Finding::Rival) => false,
                _ if is_member => true,
                Some(_) => false,
                None => self.takes_from_outsider(ledger, state, entry)?,
            };
            refused.extend((!is_allowed).then_some(entry.id));
        }
        batch.retain(|signed| !refused.contains(&signed.entry.id));
        Ok(!refused.is_empty())
    }

    fn takes_from_outsider(
        &self,
        ledger: &Ledger<'_, '_>,
        state: &Community,
        entry: &Entry,
    ) -> Result<bool> {
        let private = ledger.writer.private();
        // A user who refills their mirror may send anything before their own key.
        let users = private.community_users(&ledger.row)?;
        let is_user = self.caller.grant.as_ref().is_some_and(|grant| {
            users.contains(&grant.account) && !state.bans.contains_key(&grant.account)
        });
        let has_keys = || Ok(ledger.count(&Selection::KeysOf(entry.author))? > 0);
        match &entry.content.body {
            Body::MemberKey { .. } if state.parent.is_some() => {
                Ok(parents::cites_membership(private, state, entry)?
                    && (!state.is_open() || has_keys()? || !is_full_group(ledger)?))
            }
            // In an open chat, the state would take anyone's.
            Body::Leave {} | Body::Handover { .. } | Body::Dismiss { .. } if state.is_open() => {
                has_keys()
            }
            Body::Leave {} | Body::Handover { .. } | Body::Dismiss { .. }
                if state.parent.is_some() =>
            {
                Ok(true)
            }
            _ if state.parent.is_some() => Ok(false),
            body if is_user => Ok(!state.has_left(entry) || !body.is_item()),
            Body::MemberKey { .. } => self.has_use(ledger, state, entry),
            body => Ok(!body.is_item() && !body.is_key_material()),
        }
    }

    /// Whether an entry's author gets past no link that has expired or is used up.
    fn has_use(&self, ledger: &Ledger<'_, '_>, state: &Community, entry: &Entry) -> Result<bool> {
        let terms = entry
            .content
            .pass
            .and_then(|pass| state.links.get(&pass.link));
        let Some(terms) = terms.filter(|_| !state.is_admitted(entry)) else {
            return Ok(true);
        };
        let tag = member_tag(state.id, entry.author, entry.content.salt);
        let uses = ledger.select(&Selection::Uses(terms.key))?;
        Ok(uses
            .iter()
            .any(|one| one.entry.content.body == Body::Use { tag })
            || terms.expires >= self.now && uses.len() < terms.limit() as usize)
    }

    /// Counts and stores a use in one transaction, so that a link admits no more people than it has uses.
    pub(super) fn join(&self, row: &CommunityRow, payload: Vec<u8>) -> Result<Option<Denial>> {
        let entry = Entry::verify(&payload).ok();
        if let Some(entry) = entry
            .clone()
            .filter(|entry| matches!(entry.content.body, Body::Succeed { .. }))
        {
            return self.succeed(row, Signed { entry, payload });
        }
        let entry = entry.filter(|one| matches!(one.content.body, Body::Use { .. }));
        let Some((key, entry)) = entry.and_then(|one| Some((one.content.pass?.link, one))) else {
            return Ok(Some(Denial::NotFound));
        };
        self.edit(row, |ledger| {
            if ledger.count(&Selection::Id(entry.id.0))? > 0 {
                return Ok(None);
            }
            let state = ledger.state.as_deref();
            let Some((state, terms)) =
                state.and_then(|state| Some((state, state.links.get(&key)?)))
            else {
                let all = ledger.select(&Selection::State)?;
                let is_about_it = |body: &Body| *body == Body::Revoke { link: key };
                return Ok(Some(
                    match all.iter().any(|one| is_about_it(&one.entry.content.body)) {
                        true => Denial::Revoked,
                        false => Denial::NotFound,
                    },
                ));
            };
            let managed = ledger.writer.private().document::<ManagedLink>(&terms.id)?;
            Ok(if managed.is_some_and(|link| link.revoked.is_some()) {
                Some(Denial::Revoked)
            } else if terms.expires < self.now {
                Some(Denial::Expired)
            } else if ledger::uses(ledger.writer.private(), row, state, key)?
                >= terms.limit() as usize
            {
                Some(Denial::UsedUp)
            } else if is_full_group(ledger)? {
                Some(Denial::GroupFull)
            } else {
                let rejection = ledger.receive(vec![Signed { entry, payload }])?;
                rejection.map(|_| Denial::MirrorFull)
            })
        })
    }

    /// Stores the entry of a member's successor.
    fn succeed(&self, row: &CommunityRow, signed: Signed) -> Result<Option<Denial>> {
        self.edit(row, |ledger| {
            let private = ledger.writer.private();
            let state = ledger.state.as_deref();
            let check = |state| succession::check_entry(private, row, state, &signed.entry);
            Ok(match state.map_or(Ok(None), check)? {
                None | Some(Finding::Unknown) => Some(Denial::NotFound),
                Some(Finding::Rival | Finding::NoMember) => Some(Denial::Declined),
                Some(Finding::Member(_)) => ledger.receive(vec![signed])?.map(|_| Denial::Declined),
            })
        })
    }
}

/// Whether a log is that of a group with as many members as it can have.
fn is_full_group(ledger: &Ledger<'_, '_>) -> Result<bool> {
    let Some(state) = ledger.state.as_deref().filter(|state| state.is_group()) else {
        return Ok(false);
    };
    let most = ledger.count(&Selection::MemberKeys)? + state.invited().len();
    Ok(most >= MAX_MEMBERS && ledger.seats(state)?.len() >= MAX_MEMBERS)
}
