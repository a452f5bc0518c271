//! First messages and group invitations for people who do not read the user's feed (spec 16.3).
//! They travel through the recipient's mailbox, like friend requests.

use ourspace_e2ee::{
    chat::DirectMessage,
    extension::{Extension, Request},
    group::{GroupId, MAX_NAME},
    message::Message,
};
use ourspace_protocol::{
    account::Account,
    feed::{clean, state::FeedState as _},
    limits,
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Contact, ContactState, Delivery, Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{
    MessageError, contacts,
    groups::{ChatState, Group, Invitation},
    history,
};
use crate::{
    friends::{requests, session},
    home::Home,
    mailbox,
};

/// The prefix of the settings that record each request.
const SENT: &str = "chat.request/";
/// An unanswered request is sent again before mailboxes drop it.
const RESEND: Millis = limits::NOTICE_LIFE / 3 * 2;
/// The longest text that fits a notice, even if JSON escapes all of it.
const MAX_TEXT: usize = 2_000;

#[derive(Serialize, Deserialize)]
struct Sent {
    at: Millis,
    devices: Vec<Account>,
}

/// Whether the recipient has a known device that has not been sent this request lately.
fn is_due(
    private: Private<'_>,
    to: Account,
    setting: &str,
    now: Millis,
) -> Result<bool, StoreError> {
    let sent = private
        .setting::<Sent>(setting)?
        .filter(|sent| sent.at.abs_diff(now) < RESEND);
    Ok(requests::devices(&private.heads(to)?).any(|head| {
        sent.as_ref()
            .is_none_or(|sent| !sent.devices.contains(&head.signer()))
    }))
}

/// The first queued message. A notice has no forward secrecy, so a disappearing one has no preview.
fn first_message(
    private: Private<'_>,
    own: Account,
    peer: Peer,
) -> Result<Option<Request>, StoreError> {
    let mut queued = private
        .pending_messages(peer, None)?
        .into_iter()
        .map(|one| one.message);
    let Some((message, stored)) = queued
        .find(|one| !one.text.is_empty())
        .and_then(|one| Some((history::direct(own, &one)?, one)))
    else {
        return Ok(None);
    };
    let mut preview = DirectMessage {
        file: None,
        ..message.clone()
    };
    clean::shorten(
        &mut preview.text,
        if private.details(stored.number)?.is_some() {
            0
        } else {
            MAX_TEXT
        },
    );
    Ok(Some(Request::Message {
        complete: preview == message,
        message: preview,
    }))
}

/// The requests to send, each with its recipient and its setting.
fn due(
    private: Private<'_>,
    own: Account,
    now: Millis,
) -> Result<Vec<(Account, String, Request)>, StoreError> {
    let mut all = Vec::new();
    for to in private
        .outbox_recipients()?
        .into_iter()
        .filter_map(Peer::account)
    {
        let (peer, setting) = (Peer::Account(to), format!("{SENT}{to}"));
        if contacts::is_unanswered(private, &contacts::get(private, peer, now)?)?
            && is_due(private, to, &setting, now)?
        {
            all.extend(first_message(private, own, peer)?.map(|request| (to, setting, request)));
        }
    }
    for group in Group::all(private)?
        .iter()
        .filter(|one| one.state(own) == ChatState::Joined)
    {
        for (&to, member) in group
            .roster
            .members
            .iter()
            .filter(|(_, one)| one.by == own && !one.joined)
        {
            let (contact, setting) = (
                contacts::get(private, Peer::Account(to), now)?,
                format!("{SENT}{to}/{}/{}", group.id.peer(), member.round),
            );
            if (!contact.state.is_active() || contacts::is_unanswered(private, &contact)?)
                && is_due(private, to, &setting, now)?
            {
                all.push((
                    to,
                    setting,
                    Request::Invitation {
                        group: group.id,
                        name: group.name().to_owned(),
                        round: member.round,
                    },
                ));
            }
        }
    }
    if !all.is_empty() {
        let mutual = contacts::mutual(private, own)?;
        all.retain(|(to, ..)| !mutual.contains(to));
    }
    Ok(all)
}

/// Sends the requests that are due, and returns whether there were any.
pub(super) fn send(home: &Home, own: Account, now: Millis) -> Result<bool, MessageError> {
    if due(home.store().read()?.private()?, own, now)?.is_empty() {
        return Ok(false);
    }
    session::run(home, now, None, |session| {
        let (writer, private) = (session.writer, session.private);
        session.publish_device_key()?;
        for (to, setting, request) in due(private, own, now)? {
            if let Request::Message {
                message,
                complete: true,
            } = &request
                && let Some(stored) = private.message(Peer::Account(to), message.id)?
            {
                private.advance_message(stored.number, Delivery::Sent, false)?;
            }
            let message = Message {
                name: writer.feed(own)?.profile()?.display_name.value,
                more: Extension {
                    prekey: session.prekey()?,
                    request: Some(request),
                    ..Extension::default()
                },
                ..Message::default()
            };
            let heads = private.heads(to)?;
            let notice = requests::seal(
                &message,
                (to, &heads),
                (&session.identity.device, now),
                &mut session.rng,
            )?;
            mailbox::note(writer, notice, mailbox::Concerned::new(), now)?;
            writer.put_setting(
                &setting,
                &Sent {
                    at: now,
                    devices: requests::devices(&heads)
                        .map(|head| head.signer())
                        .collect(),
                },
            )?;
        }
        Ok(())
    })?;
    Ok(true)
}

/// Stores a request from an account with a display name. False if it is dropped.
pub(crate) fn receive(
    writer: &Writer<'_>,
    (own, now): (Account, Millis),
    (from, name): (Account, &str),
    request: Request,
) -> Result<bool, StoreError> {
    let private = writer.private();
    let mut contact = contacts::get(private, Peer::Account(from), now)?;
    let is_new = contact.state == ContactState::Inactive;
    if contact.state == ContactState::Removed
        || is_new && private.count_contacts(ContactState::Incoming)? >= contacts::MAX_REQUESTS
    {
        return Ok(false);
    }
    match request {
        Request::Message { message, .. }
            if (message.from, message.to) != (from, own) || message.file.is_some() =>
        {
            return Ok(false);
        }
        // A contact's messages come in their feed, and a stranger gets to show only one.
        Request::Message { .. }
            if contact.state.is_active() || !is_new && private.has_answered(contact.peer)? => {}
        Request::Message { message, complete } => {
            contact.note = clean::line(&message.text, MAX_TEXT)
                .filter(|_| !complete)
                .unwrap_or_default();
            private.put_contact(&Contact {
                state: ContactState::Incoming,
                name: contacts::name(name),
                ..contact
            })?;
            if complete {
                history::accept(writer, (own, now), (&message, None), false)?;
            }
        }
        Request::Invitation { group, name, round } => {
            let name = clean::line(&name, MAX_NAME).unwrap_or_default();
            if !invite(writer, (own, now), group, Invitation { from, round, name })? {
                return Ok(false);
            }
        }
    }
    if !name.is_empty() {
        writer.tell_name(from, name, now)?;
    }
    Ok(true)
}

/// Stores an invitation, unless it is known or answered. False if it is over the limits.
fn invite(
    writer: &Writer<'_>,
    (own, now): (Account, Millis),
    id: GroupId,
    invitation: Invitation,
) -> Result<bool, StoreError> {
    let (private, known) = (writer.private(), Group::load(writer.private(), id.peer())?);
    if invitation.name.is_empty()
        || known.is_none() && private.contact(id.peer())?.is_some()
        || !Group::may_invite(private, own, invitation.from)?
    {
        return Ok(false);
    }
    let mut group = known.unwrap_or(Group {
        id,
        ..Group::default()
    });
    let answered = group.roster.former.get(&own).map(|old| old.round);
    let last = answered.max(group.invitation.as_ref().map(|old| old.round));
    if !group.has(own) && last < Some(invitation.round) {
        (group.invitation, group.accepted) = (Some(invitation), None);
        group.save(writer, (own, now))?;
    }
    Ok(true)
}
