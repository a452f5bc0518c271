//! Accepts invitations to be friends, and answers those who accept the user's (spec 16.10).

use ourspace_e2ee::{
    invitation::Ticket,
    message::{Message, More},
    request::Request,
};
use ourspace_protocol::{account::Account, carrier::REQUEST, time::Millis};
use ourspace_store::{PrivateNotice, Writer};

use super::{
    FriendError,
    error::MAX_FRIENDS,
    manage, pending, requests, session,
    tickets::{Claim, UNANSWERED, version},
};
use crate::{home::Home, identity::successors, people::links::ManagedLink, publishing::mailbox};

/// Accepts or refuses the queued tickets. Returns the new friends and contacts; `None` if nothing was queued.
pub(crate) fn answer(
    home: &Home,
    now: impl FnOnce() -> Millis,
    admit_to_chat: impl Fn(&Writer<'_>, Account, Millis) -> Result<(), FriendError>,
) -> Result<Option<Vec<Account>>, FriendError> {
    if home
        .store()
        .read()?
        .settings_under::<Claim>(UNANSWERED)?
        .is_empty()
    {
        return Ok(None);
    }
    let now = now();
    let mut added = Vec::new();
    manage::change(home, now, |session| {
        let private = session.private;
        for claim in private.settings_under::<Claim>(UNANSWERED)? {
            let account = claim.account;
            session
                .writer
                .remove_setting(&format!("{UNANSWERED}{account}"))?;
            if version(private, account)? != claim.version
                || private.status(account)?.is_none_or(|theirs| !theirs.active)
                || session.writer.denies_account(account)?
                || successors::suspension(private, account)?.is_some()
            {
                continue;
            }
            if claim.is_valid && claim.needs_confirmation {
                admit_to_chat(session.writer, account, now)?;
                added.push(account);
            } else if claim.is_valid && private.added_friends()?.len() < MAX_FRIENDS {
                manage::add_in(session, &[account], claim.history)?;
                let reason = "friend_accept".to_owned();
                private.put_notice(
                    session.own,
                    &PrivateNotice {
                        key: (account, REQUEST),
                        reason,
                        about: None,
                        date: now,
                        came: now,
                    },
                )?;
                added.push(account);
            } else {
                let more = More {
                    ticket: Some(claim.ticket),
                    ..More::default()
                };
                session.send(
                    &Message {
                        more,
                        ..Message::default()
                    },
                    &mut session.devices_of(account)?,
                )?;
            }
        }
        Ok(())
    })?;
    Ok(Some(added))
}

/// Tells those who have sent a link's ticket that they are refused, or have to wait. Returns whether there were any.
pub(crate) fn send_answers(home: &Home, now: impl FnOnce() -> Millis) -> Result<bool, FriendError> {
    let links = home.store().read()?.private()?.documents::<ManagedLink>()?;
    if links.iter().all(|link| link.answers.is_empty()) {
        return Ok(false);
    }
    let now = now();
    session::run(home, now, None, |session| {
        session.publish_device_key()?;
        for mut link in session.private.documents::<ManagedLink>()? {
            for (to, denial) in std::mem::take(&mut link.answers) {
                let message = Message {
                    more: More {
                        prekey: session.prekey()?,
                        request: Some(Request::Answer {
                            ticket: to.ticket,
                            denial,
                        }),
                        ..More::default()
                    },
                    ..Message::default()
                };
                let device = to.signing_key.0.try_into().ok().map(|key| (to.device, key));
                let own = &session.identity.device;
                let notice = requests::seal_for(
                    &message,
                    to.account,
                    device.as_slice(),
                    own,
                    now,
                    &mut session.rng,
                )?;
                mailbox::note(session.writer, notice, mailbox::Concerned::new(), now)?;
            }
            session.private.put_document(&link)?;
        }
        Ok(())
    })?;
    Ok(true)
}

/// Sends a friend request with a ticket, in place of an earlier request.
pub(crate) fn accept(
    home: &Home,
    now: Millis,
    account: Account,
    ticket: Ticket,
) -> Result<(), FriendError> {
    manage::change(home, now, |session| {
        manage::add_in(session, &[account], false)?;
        pending::push(session.writer, account, true)?;
        if let Some(mut entry) =
            pending::get(session.private, account)?.filter(|one| one.ticket != Some(ticket))
        {
            entry.ticket = Some(ticket);
            entry.is_refused = false;
            entry
                .request
                .iter_mut()
                .for_each(|sent| sent.devices.clear());
            pending::put(session.writer, &entry)?;
        }
        Ok(())
    })
}
