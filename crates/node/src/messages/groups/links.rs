//! Joining through a link (spec 16.10). Its holder accepts an invitation in advance, and asks the
//! admin who issued the link to make that invitation.

use ourspace_e2ee::{group::GroupId, invitation::Ticket};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{Private, StoreError, Writer};

use super::{ChatChange, ChatState, Group, Invitation, manage};
use crate::{
    home::{Home, held::SENT_REQUESTS},
    messages::ChatError,
};

/// The prefix of the settings with the ticket that the user presents for each group.
const TICKET: &str = "chat.ticket/";
/// The setting with the accounts that have presented a valid ticket to the user, each with its group.
const APPLICANTS: &str = "chat.applicants";
const MAX_APPLICANTS: usize = 1_000;

type Applicants = std::collections::BTreeSet<(Peer, Account)>;

/// Accepts a group's link as an invitation by `from`, and stores its ticket for the request to join.
pub(crate) fn join(
    home: &Home,
    writer: &Writer<'_>,
    now: Millis,
    from: Account,
    id: GroupId,
    name: &str,
    ticket: Ticket,
) -> Result<(), ChatError> {
    let own = home.account()?;
    let known = Group::load(writer.private(), id.peer())?;
    // A group's ID has the form of a Tox key. A forged link must not take over the conversation with a contact.
    if known.is_none() && writer.private().contact(id.peer())?.is_some() {
        return Err(ChatError::Unknown);
    }
    let mut group = known.unwrap_or(Group {
        id,
        ..Group::default()
    });
    if !group.has(own) {
        // The round that the admin's `add` will have. After a removal, only a greater one counts (spec 16.5).
        let round = group
            .roster
            .former
            .get(&own)
            .map_or(1, |old| old.round.saturating_add(1));
        group.invitation = Some(Invitation {
            from,
            round,
            name: name.to_owned(),
        });
        group.accepted = None;
        writer.put_setting(&format!("{TICKET}{}", id.peer()), &(from, round, ticket))?;
        writer.remove_setting(&request_setting(from, id))?;
    }
    manage::edit(home, writer, group, now, |editor| {
        editor.change(ChatChange::Join)
    })
}

/// Whether someone else has removed an account from the group. Unlike a member who has left, that account may
/// not return through a link.
pub(crate) fn was_removed(group: &Group, account: Account) -> bool {
    !group.has(account)
        && group
            .roster
            .former
            .get(&account)
            .is_some_and(|old| old.by != account)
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

/// Queues an account's request to join, for `admit`. The caller has checked its ticket.
pub(crate) fn apply(writer: &Writer<'_>, id: GroupId, account: Account) -> Result<(), StoreError> {
    let mut all: Applicants = writer.setting(APPLICANTS)?.unwrap_or_default();
    if all.len() < MAX_APPLICANTS {
        all.insert((id.peer(), account));
    }
    writer.put_setting(APPLICANTS, &all)
}

pub(crate) fn has_applicants(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.setting::<Applicants>(APPLICANTS)?.is_some())
}

/// Invites the applicants, except those whom an admin has removed.
pub(crate) fn admit(home: &Home, writer: &Writer<'_>, now: Millis) -> Result<(), ChatError> {
    use crate::messages::MessageError::{Publish, Read};
    for (id, account) in writer
        .setting::<Applicants>(APPLICANTS)?
        .unwrap_or_default()
    {
        let Some(group) =
            Group::load(writer.private(), id)?.filter(|group| !was_removed(group, account))
        else {
            continue;
        };
        manage::edit(home, writer, group, now, |editor| {
            // `Add` applies the usual rules, so a link admits nobody while its issuer is not an admin. A
            // refusal drops the request; an error in reading or publishing keeps it for a retry.
            match editor.change(ChatChange::Add(vec![account])) {
                Err(error @ ChatError::Message(Read(_) | Publish(_))) => return Err(error),
                Err(error) => tracing::debug!(%error, "refused a request to join a group"),
                Ok(()) => {}
            }
            Ok(())
        })?;
    }
    Ok(writer.remove_setting(APPLICANTS)?)
}
