//! First messages and group invitations for people who do not read the user's feed (spec 16.3).
//! They travel through the recipient's mailbox, like friend requests.

use ourspace_e2ee::{
    chat::{DirectMessage, MessageId},
    details::Event,
    request::Request,
};
use ourspace_protocol::{account::Account, feed::clean, limits, time::Millis, tox::Peer};
use ourspace_store::{Contact, ContactState, Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{
    MessageError, changes, contacts,
    groups::{Group, invitations},
    history,
};
use crate::{
    home::{
        Home,
        held::{self, SENT_REQUESTS as SENT},
    },
    people::{
        friends::{requests, session},
        links::AcceptedLink,
    },
};

/// An unanswered request is sent again before mailboxes drop it.
const RESEND: Millis = limits::NOTICE_LIFE / 3 * 2;
/// The longest text that fits a notice, even if JSON escapes all of it.
const MAX_TEXT: usize = 2_000;

#[derive(Serialize, Deserialize)]
struct Sent {
    at: Millis,
    devices: Vec<Account>,
    /// The message that it has shown.
    message: Option<MessageId>,
    /// The one-time account of its notice.
    sender: Option<Account>,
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

/// The message of a sent request without its text, if the user has since deleted it for everyone.
fn withdrawal(
    private: Private<'_>,
    own: Account,
    peer: Peer,
    setting: &str,
) -> Result<Option<Request>, StoreError> {
    let Some(target) = private
        .setting::<Sent>(setting)?
        .and_then(|sent| sent.message)
    else {
        return Ok(None);
    };
    let is_deleted = private
        .message_events(peer, target)?
        .iter()
        .any(|one| one.details.event == Some(Event::Delete { target }));
    let message = private
        .message(peer, target)?
        .filter(|_| is_deleted)
        .and_then(|one| history::direct(own, &one));
    Ok(message.map(|message| Request::Message {
        message,
        complete: false,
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
        let peer = Peer::Account(to);
        let setting = format!("{SENT}{to}");
        if !contacts::is_unanswered(private, &contacts::get(private, peer, now)?)? {
            continue;
        }
        if let Some(request) = withdrawal(private, own, peer, &setting)? {
            all.push((to, setting, request));
        } else if is_due(private, to, &setting, now)? {
            all.extend(first_message(private, own, peer)?.map(|request| (to, setting, request)));
        }
    }
    if !all.is_empty() {
        let mutual = contacts::mutual(private, own)?;
        all.retain(|(to, ..)| !mutual.contains(to));
    }
    for (to, name, request) in invitations::all(private, own)? {
        let setting = format!("{SENT}{to}/{name}");
        if is_due(private, to, &setting, now)? {
            all.push((to, setting, request));
        }
    }
    Ok(all)
}

/// Whether an invitation to a group has yet to be sent to a known device, or waits for the list of holders.
pub(crate) fn has_unsent_invitation(
    private: Private<'_>,
    own: Account,
) -> Result<bool, StoreError> {
    for (to, name, _) in invitations::all(private, own)? {
        let setting = format!("{SENT}{to}/{name}");
        // As of the last sending, so that one that is only due again does not count.
        let at = private.setting::<Sent>(&setting)?.map_or(0, |sent| sent.at);
        if is_due(private, to, &setting, at)? {
            return Ok(true);
        }
    }
    let is_early = |one: &Group| one.holders.is_none() && !one.recipients(own).is_empty();
    Ok(Group::all(private)?.iter().any(is_early))
}

/// Sends the requests that are due, and returns whether there were any.
pub(super) fn send(home: &Home, own: Account, now: Millis) -> Result<bool, MessageError> {
    if due(home.store().read()?.private()?, own, now)?.is_empty() {
        return Ok(false);
    }
    session::run(home, now, None, |session| {
        let writer = session.writer;
        let private = session.private;
        session.publish_device_key()?;
        for (to, setting, request) in due(private, own, now)? {
            let mut shown = None;
            if let Request::Message { message, complete } = &request {
                shown = private.message(Peer::Account(to), message.id)?;
                if let Some(stored) = shown.as_ref().filter(|_| *complete) {
                    super::unmirrored::mark_sent(writer, stored)?;
                }
            }
            let (sender, devices) = session.send_request(to, request)?;
            // After a withdrawal, the next message takes its place.
            if shown.as_ref().is_some_and(|one| one.text.is_empty()) {
                writer.remove_setting(&setting)?;
                continue;
            }
            writer.put_setting(
                &setting,
                &Sent {
                    message: shown.map(|one| one.id),
                    sender: Some(sender),
                    at: now,
                    devices,
                },
            )?;
        }
        Ok(())
    })?;
    Ok(true)
}

/// Stops delivering a request whose message the user has deleted.
pub(crate) fn cancel_deleted(writer: &Writer<'_>, to: Account) -> Result<(), StoreError> {
    let shown = writer
        .setting::<Sent>(&format!("{SENT}{to}"))?
        .and_then(|sent| sent.message);
    let message = shown
        .map(|id| writer.private().message(Peer::Account(to), id))
        .transpose()?
        .flatten();
    match message.is_some_and(|one| one.text.is_empty()) {
        true => held::cancel_request(writer, to),
        false => Ok(()),
    }
}

/// Stores a request from an account with a display name. False if it is dropped.
pub(crate) fn receive(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    from: Account,
    name: &str,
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
        Request::Message {
            message,
            complete: false,
        } if message.text.is_empty()
            && contact.state == ContactState::Incoming
            && let Some(withdrawn) = private
                .message(contact.peer, message.id)?
                .filter(|one| !one.outgoing) =>
        {
            changes::erase(writer, &[withdrawn.number])?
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
                history::accept(writer, own, now, &message, None, false)?;
            }
        }
        // These are no chat requests.
        Request::Rsvp { .. } => return Ok(false),
        Request::Answer { ticket, denial } => {
            AcceptedLink::note_answer(private, now, from, ticket, denial)?
        }
        Request::Invitation {
            group,
            name,
            salt,
            holders,
            pass,
            parent,
        } => {
            let invitation = invitations::Received {
                id: group,
                name,
                from,
                salt,
                holders,
                pass,
                parent,
            };
            if !invitation.store(private, own, now)? {
                return Ok(false);
            }
        }
    }
    if !name.is_empty() {
        writer.tell_name(from, name, now)?;
    }
    Ok(true)
}
