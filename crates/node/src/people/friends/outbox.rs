//! Reports the user's decisions. A request goes to the other account's mailbox, because that account
//! does not read the user's feed yet. An acceptance or a removal goes into the feed.

use ourspace_e2ee::{
    invitation::Ticket,
    message::{AudienceId, Message, More, Status},
};
use ourspace_protocol::{account::Account, carrier::REQUEST, limits, time::Millis};
use ourspace_store::{Private, StoreError};

use super::{
    FriendError, FriendState,
    pending::{self, Pending, SentRequest},
    requests, roster,
    session::Session,
};
use crate::publishing::mailbox;
use ourspace_protocol::feed::state::FeedState;

/// An unanswered request is sent again before mailboxes drop it.
const RESEND: Millis = limits::NOTICE_LIFE / 3 * 2;

/// Whether anything can be sent now.
pub(super) fn is_due(private: Private<'_>, now: Millis) -> Result<bool, StoreError> {
    for entry in pending::all(private)? {
        if entry.tell_devices || can_tell_friend(private, &entry, now)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether a request, an acceptance or a removal has not been sent yet.
pub(crate) fn has_unsent(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(pending::all(private)?
        .iter()
        .any(|entry| entry.tell_friend && entry.request.is_none()))
}

fn can_tell_friend(private: Private<'_>, entry: &Pending, now: Millis) -> Result<bool, StoreError> {
    Ok(entry.tell_friend
        && match roster::state_of(private, entry.account)? {
            Some(FriendState::Requested) => {
                let heads = private.heads(entry.account)?;
                let is_current = |sent: &SentRequest| {
                    sent.at + RESEND > now
                        && requests::devices(&heads).all(|one| sent.devices.contains(&one.signer()))
                };
                requests::devices(&heads).next().is_some()
                    && !entry.request.as_ref().is_some_and(is_current)
            }
            Some(FriendState::Friends) => {
                let devices = private.recipients_of(entry.account)?;
                devices.iter().any(|device| device.expires >= now)
            }
            Some(FriendState::Incoming) | None => true,
        })
}

/// Sends what can be sent.
pub(super) fn send(session: &mut Session<'_>) -> Result<(), FriendError> {
    for mut entry in pending::all(session.private)? {
        if std::mem::take(&mut entry.tell_devices) {
            let mut memberships = Vec::from_iter(
                session
                    .private
                    .membership(entry.account, AudienceId::FRIENDS)?,
            );
            for group in session.private.groups()? {
                memberships.extend(
                    session
                        .private
                        .membership(entry.account, group.id)?
                        .filter(|one| !one.active),
                );
            }
            session.send_to_self(&Message {
                memberships,
                statuses: session.private.status(entry.account)?.into_iter().collect(),
                ..Message::default()
            })?;
        }
        if can_tell_friend(session.private, &entry, session.now)? {
            tell_friend(session, &mut entry)?;
        }
        pending::put(session.writer, &entry)?;
    }
    Ok(())
}

fn tell_friend(session: &mut Session<'_>, entry: &mut Pending) -> Result<(), FriendError> {
    let private = session.private;
    let account = entry.account;
    let mine = private.membership(account, AudienceId::FRIENDS)?;
    let theirs = private.status(account)?;
    let status = Status {
        account: session.own,
        since: mine.as_ref().map_or(0, |mine| mine.since),
        ack: theirs.map_or(0, |theirs| theirs.since),
        active: mine.is_some_and(|mine| mine.active),
    };
    let sent = entry.request.take();
    if let Some(sent) = &sent {
        session
            .writer
            .drop_notice(account, (sent.sender, REQUEST))?;
    }
    if roster::state_of(private, account)? == Some(FriendState::Requested) {
        entry.request = Some(send_request(session, account, status, entry.ticket)?);
        return Ok(());
    }
    if sent.is_some() && !status.active {
        send_request(session, account, status, None)?;
    }
    entry.tell_friend = false;
    let statuses = vec![status];
    session.send(
        &Message {
            statuses,
            ..Message::default()
        },
        &mut session.devices_of(account)?,
    )
}

fn send_request(
    session: &mut Session<'_>,
    to: Account,
    status: Status,
    ticket: Option<Ticket>,
) -> Result<SentRequest, FriendError> {
    let heads = session.private.heads(to)?;
    let message = Message {
        statuses: vec![status],
        device_key: session.device_key()?,
        more: More {
            prekey: session.prekey()?,
            ticket,
            ..More::default()
        },
        name: session
            .writer
            .feed(session.own)?
            .profile()?
            .display_name
            .value,
        ..Message::default()
    };
    let device = &session.identity.device;
    let notice = requests::seal(&message, to, &heads, device, session.now, &mut session.rng)?;
    let sender = notice.record().signer();
    mailbox::note(
        session.writer,
        notice,
        mailbox::Concerned::new(),
        session.now,
    )?;
    Ok(SentRequest {
        sender,
        devices: requests::devices(&heads)
            .map(|head| head.signer())
            .collect(),
        at: session.now,
    })
}
