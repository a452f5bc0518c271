//! Joining a group by a link (spec 16.10, 16.11).
//!
//! With a mirror, the holder reads the group's operations in the link's log, and signs a `join` with a pass.
//! Without one, they accept an invitation in advance, and send the link's ticket to its maker.

use ourspace_e2ee::{
    chat::MessageId,
    group::{Entry, GroupId, MAX_MEMBERS, Operation, Pass},
    invitation::Ticket,
};
use ourspace_protocol::{account::Account, host::invitation::Denial, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use ourspace_wallet::SecretKey;

use super::{
    ChatChange, ChatState, Group, Invitation,
    admission::Relay,
    follow_up::follow_up,
    manage::{self, Editor},
    order::{Arrival, Source},
};
use crate::{
    home::{Home, held::SENT_REQUESTS},
    messages::{ChatError, readers::Here},
    people::{friends::FriendError, links::AcceptedLink},
};

/// The prefix of the settings with the ticket that the user presents for each group.
const TICKET: &str = "chat.ticket/";
/// The sender of a log's records, who is no member and vouches for nothing.
const MIRROR: Account = Account([0; 20]);

/// The group that a link names, which may be unknown so far.
pub(crate) fn group_of(private: Private<'_>, id: GroupId) -> Result<Group, ChatError> {
    let known = Group::load(private, id.peer())?;
    // A group's ID has the form of a Tox key. A forged link must not take over the conversation with a contact.
    if known.is_none() && private.contact(id.peer())?.is_some() {
        return Err(ChatError::Unknown);
    }
    Ok(known.unwrap_or(Group {
        id,
        ..Group::default()
    }))
}

/// The round in which an account joins. After a removal, only a greater one counts (spec 16.5).
fn next_round(group: &Group, account: Account) -> u32 {
    let former = group.roster.former.get(&account);
    former.map_or(1, |old| old.round.saturating_add(1))
}

/// Accepts a group's link as an invitation by `from`. With a ticket, `from` is asked to make that invitation.
pub(crate) fn await_invitation(
    home: &Home,
    writer: &Writer<'_>,
    now: Millis,
    from: Account,
    (id, name): &(GroupId, String),
    ticket: Option<Ticket>,
) -> Result<(), ChatError> {
    let own = home.account()?;
    let mut group = group_of(writer.private(), *id)?;
    if !group.has(own) {
        let round = next_round(&group, own);
        group.invitation = Some(Invitation {
            from,
            round,
            name: name.clone(),
        });
        group.accepted = None;
        let setting = format!("{TICKET}{}", id.peer());
        match ticket {
            Some(ticket) => writer.put_setting(&setting, &(from, round, ticket))?,
            None => writer.remove_setting(&setting)?,
        }
        writer.remove_setting(&request_setting(from, *id))?;
    }
    manage::edit(home, writer, group, now, |editor| {
        editor.change(ChatChange::Join)
    })
}

/// Stores that an accepted link does not admit the user, and stops waiting for its group's invitation.
pub(crate) fn deny(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    mut link: AcceptedLink,
    denial: Denial,
) -> Result<(), StoreError> {
    let private = writer.private();
    link.deny(denial, now);
    private.put_document(&link)?;
    let group = link
        .group
        .map_or(Ok(None), |id| Group::load(private, id.peer()))?;
    let Some(mut group) = group.filter(|group| !group.has(own)) else {
        return Ok(());
    };
    if let Some(invitation) = &mut group.invitation {
        // The name stays, and any real invitation has a greater round.
        invitation.round = 0;
        group.accepted = Some(false);
    }
    group.save(writer, own, now)
}

/// Applies an inviter's answer to the user's ticket. Without a denial, the user has to wait for approval.
pub(crate) fn receive_answer(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    from: Account,
    ticket: Ticket,
    denial: Option<Denial>,
) -> Result<(), StoreError> {
    let private = writer.private();
    let link = private.document::<AcceptedLink>(&ticket.short_secret().id())?;
    let link = link.filter(|link| link.inviter == from && link.denial.is_none());
    match (link, denial) {
        (Some(link), Some(denial)) => deny(writer, own, now, link, denial),
        (Some(link), None) => private.put_document(&AcceptedLink {
            awaits_approval: true,
            ..link
        }),
        (None, _) => Ok(()),
    }
}

/// The setting that records the delivery of the user's request.
pub(crate) fn request_setting(admin: Account, id: GroupId) -> String {
    format!("{SENT_REQUESTS}{admin}/{}/link", id.peer())
}

/// The admin who has yet to answer the user's request to join, and the ticket for them.
pub(crate) fn unanswered(
    private: Private<'_>,
    own: Account,
    group: &Group,
) -> Result<Option<(Account, Ticket)>, StoreError> {
    let Some(invitation) = group
        .invitation
        .as_ref()
        .filter(|_| group.state(own) == ChatState::Joined)
    else {
        return Ok(None);
    };
    let stored: Option<(Account, u32, Ticket)> =
        private.setting(&format!("{TICKET}{}", group.id.peer()))?;
    // A ticket for another admin or round belongs to an invitation that has been replaced since.
    Ok(stored
        .filter(|(admin, round, _)| *admin == invitation.from && *round == invitation.round)
        .map(|(admin, _, ticket)| (admin, ticket)))
}

/// The secret key that signs the passes of a link.
pub(crate) fn link_key(ticket: Ticket) -> Result<SecretKey, FriendError> {
    SecretKey::from_bytes(&ticket.link_key().0).map_err(|_| ourspace_e2ee::Invalid::Format.into())
}

impl Editor<'_> {
    /// Stores the operations in some records of a link's log, and returns the IDs of all valid ones.
    ///
    /// Any member, and any former one, can append to a log. So a record is judged like an entry that an ordinary
    /// member relays, in the log's order. Only a newcomer takes the start of the log on trust: the history up to
    /// the link itself, which its maker has uploaded before anyone else could.
    pub(crate) fn receive_log(
        &mut self,
        link: Account,
        payloads: &[Vec<u8>],
        is_start: bool,
    ) -> Result<Vec<MessageId>, ChatError> {
        let writer = self.writer;
        let own = self.own();
        let now = self.now;
        let private = writer.private();
        let is_member = self.group.has_joined(own);
        let mut relay = Relay {
            own,
            sender: MIRROR,
            had_own: self.group.has(own) || !is_start,
            had_sender: false,
        };
        let mut ids = Vec::new();
        let mut new = Vec::new();
        for payload in payloads {
            let entry = Entry::verify(payload).ok();
            let entry = entry.filter(|entry| entry.content.group == self.group.id);
            let Some((signed, entry)) = entry.and_then(|entry| Some((entry.operation()?, entry)))
            else {
                continue;
            };
            ids.push(entry.id);
            if private.entry(entry.id)?.is_none() && relay.admits(private, &self.group, &entry)? {
                if signed.operation.adds_members() {
                    self.group.close_history(private, own)?;
                }
                let arrival = Arrival {
                    writer,
                    own,
                    now,
                    entry: &entry,
                };
                self.group.insert(&arrival, payload, Source::Feed)?;
                // Every member reads a join in the log, so nobody relays it or asks for what follows it.
                new.extend(signed.operation.pass().is_none().then_some(entry));
            }
            relay.had_own |=
                matches!(&signed.operation, Operation::Link(terms) if terms.key == link);
        }
        if is_member && !new.is_empty() {
            let device = self.device();
            follow_up(private, Here { own, device, now }, &mut self.group, &new)?;
        }
        Ok(ids)
    }

    /// Joins with a link whose log has been received, or says why the roster does not allow that.
    pub(crate) fn join_by_link(&mut self, ticket: Ticket) -> Result<Result<(), Denial>, ChatError> {
        let own = self.own();
        let key = link_key(ticket)?;
        let roster = &self.group.roster;
        let member = roster.members.get(&own).copied();
        match roster.links.get(&key.address()) {
            _ if member.is_some() => {}
            _ if roster.banned.contains(&own) => return Ok(Err(Denial::Declined)),
            None => return Ok(Err(Denial::Revoked)),
            Some(link) if !link.has_room(own) => return Ok(Err(Denial::UsedUp)),
            Some(link) if !link.admits(own) => return Ok(Err(Denial::Declined)),
            Some(_) if roster.members.len() >= MAX_MEMBERS => return Ok(Err(Denial::GroupFull)),
            Some(_) => {}
        }
        self.group.accepted = None;
        if member.is_none_or(|one| !one.joined) {
            let round = member.map_or(next_round(&self.group, own), |one| one.round);
            let pass = Pass::new(&key, self.group.id, own, round).map_err(FriendError::from)?;
            let pass = Some(pass);
            let id = self.sign_operation(Operation::Join { round, pass })?;
            // The log carries it. Nobody reads the user's outbox before they have it.
            let private = self.writer.private();
            if let Some(entry) = private.entry(id)? {
                private.complete_entry(self.group.id, entry.number)?;
            }
        }
        self.group.pacing.skip_introduction();
        self.group.request_missing(self.now);
        Ok(Ok(()))
    }
}
