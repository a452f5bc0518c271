//! Founds a group, and answers an invitation to one.

use ourspace_e2ee::{
    chat::MessageId,
    community::{Body, Entry, Parent, Verdict, group_id},
};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::Writer;

use super::{Result, admins::refuse, children};
use crate::{
    communities::{
        editor::{Editor, name_of},
        ledger::{self, Ledger},
        membership::{self, Membership},
    },
    identity::Identity,
    messages::{
        ChatChange, ChatError, ChatState,
        groups::{Group, invitations::MAX_HOLDERS},
    },
    publishing::attach,
};

impl<'t, 'w> Editor<'t, 'w> {
    pub(crate) fn create_group(
        writer: &'t Writer<'w>,
        identity: &'t Identity,
        name: &str,
        members: &[Account],
        parent: Option<Parent>,
        now: Millis,
    ) -> Result<Self> {
        let Ok(name) = name_of(name) else {
            return refuse(ChatError::Name);
        };
        let mut rng = attach::rng()?;
        let salt = MessageId(rng.bytes());
        let id = parent.map_or(group_id(identity.account, salt), |parent| {
            parent.chat_id(identity.account, salt)
        });
        let mut membership = Membership::of_group(id, &name, now);
        membership.backfill = None;
        membership.shared.parent = parent.map(|parent| parent.id);
        membership.shared.salt = Some(MessageId(rng.bytes()));
        membership.begin(writer.private())?;
        let mut editor = Self::open(writer, identity, id, now)?;
        let mut create = membership.content(Body::Create {
            salt,
            psk: None,
            no_history: true,
        });
        create.parent = parent.map(Box::new);
        editor.sign(vec![create])?;
        editor.publish_key()?;
        editor.change_group(ChatChange::Rename(name))?;
        editor.add(members)?;
        Ok(editor)
    }
}

/// The membership that a group's invitation offers, in place of all that is left of an earlier one.
fn offered(writer: &Writer<'_>, group: &Group, now: Millis) -> Result<Membership> {
    let mut new = Membership::of_group(group.id, &group.name, now);
    new.shared.salt = group.invitation.as_ref().map(|one| one.salt);
    new.shared.parent = group.parent;
    new.offer(group.offered.clone());
    membership::forget(writer, group.id)?;
    Ok(new)
}

/// Accepts an invitation. The device then lets itself in at a holder.
pub(crate) fn accept(writer: &Writer<'_>, own: Account, group: &Group, now: Millis) -> Result<()> {
    group.parent.map_or(Ok(()), |parent| {
        children::check_parent(writer.private(), own, parent)
    })?;
    let mut membership = offered(writer, group, now)?;
    membership.keys.owes_key = true;
    membership.begin(writer.private())?;
    Ok(Ledger::open(writer, own, group.id, now)?
        .map_or(Ok(()), |mut ledger| ledger.describe_group())?)
}

/// Declines an invitation. The membership that has ended stays until a holder has its `leave`.
pub(crate) fn decline(
    writer: &Writer<'_>,
    identity: &Identity,
    mut group: Group,
    now: Millis,
) -> Result<()> {
    let private = writer.private();
    let membership = Membership {
        left: Some(now),
        ..offered(writer, &group, now)?
    };
    private.put_document(&membership)?;
    let payload =
        membership
            .content(Body::Leave {})
            .sign(now, identity.grant.get(), &identity.device)?;
    let row = private.add_community(group.id)?;
    private.add_community_entry(
        &row,
        &Entry::of_stored(&payload)?,
        &payload,
        Verdict::Shown,
        true,
    )?;
    group.end(identity.account, membership.shared.salt, ChatState::Left);
    Ok(group.save(private, identity.account, now)?)
}

impl Editor<'_, '_> {
    /// Whether a link lets an account in without approval.
    fn would_admit(&self, account: Account, link: Account) -> Result<bool> {
        let state = self.state()?;
        let Some(terms) = state.links.get(&link) else {
            return Ok(false);
        };
        let uses = ledger::uses(self.ledger.writer.private(), &self.ledger.row, state, link)?;
        Ok(!terms.approve
            && terms.expires >= self.ledger.now
            && uses < terms.limit() as usize
            && !state.bans.contains_key(&account))
    }

    /// Takes the holders that others have offered, and notes those for this device's invitations: its own, and other mirrors.
    pub(crate) fn exchange_holders(
        &mut self,
        own: &[(String, Vec<String>)],
        mirrors: &[String],
    ) -> Result<()> {
        let private = self.ledger.writer.private();
        if !self.membership()?.shared.is_group {
            return Ok(());
        } else if Group::load(private, self.id.peer())?
            .is_none_or(|group| group.state != ChatState::Joined)
        {
            // Another of the user's devices has joined.
            self.ledger.describe_group()?;
        }
        let mut group = self.group()?;
        let mut offered = std::mem::take(&mut group.offered);
        for asker in group
            .askers
            .iter_mut()
            .filter(|one| !one.holders.is_empty())
        {
            let holders = std::mem::take(&mut asker.holders).into_iter();
            // A holder sees the members, and so could the asker.
            if self.would_admit(asker.account, asker.link)? {
                offered.extend(holders.map(|one| (asker.account, one)));
            }
        }
        if !offered.is_empty() {
            self.ledger.change_membership(|one| one.offer(offered))?;
        }

        let mut holders = Vec::new();
        for (peer, addresses) in own {
            // A phone needs the WebSocket address, and a computer can use that too.
            let best = addresses.iter().min_by_key(|one| {
                (
                    !one.contains("/tls/ws"),
                    !one.contains("/ws"),
                    !one.starts_with("/dns"),
                )
            });
            let first = addresses.first().filter(|first| Some(*first) != best);
            holders.push(best.cloned().unwrap_or_else(|| format!("/p2p/{peer}")));
            holders.extend(first.cloned());
        }
        holders.extend(
            mirrors
                .iter()
                .filter(|one| own.iter().all(|(peer, _)| !one.ends_with(peer)))
                .cloned(),
        );
        holders.truncate(MAX_HOLDERS);
        group.holders = Some(holders);
        Ok(group.save(private, self.own, self.ledger.now)?)
    }
}
