//! Tells the recipient of a payment, encrypted like a friend request (spec 9.2).

use ourspace_e2ee::{
    chat::{Batch, DirectMessage, MessageId},
    device::DeviceKey,
    message::Message,
};
use ourspace_protocol::{
    account::Account, feed::state::FeedState as _, heads::Heads, time::Millis,
};
use ourspace_store::{StoreError, Writer};

use super::{FriendError, requests, session::Session};
use crate::{
    mailbox,
    payments::{claim::Claim, tips},
    successors,
};

pub(crate) fn can_receive(heads: &Heads) -> bool {
    requests::devices(heads).next().is_some()
}

pub(crate) fn send(
    session: &mut Session<'_>,
    to: Account,
    heads: &Heads,
    claim: &Claim,
) -> Result<(), FriendError> {
    session.publish_device_key()?;
    let (from, date) = (session.own, session.now);
    let messages = vec![DirectMessage {
        id: MessageId(session.rng.bytes()),
        from,
        to,
        date,
        text: claim.text(),
        file: None,
    }];
    let message = Message {
        chat: Some(Batch {
            messages,
            ..Batch::default()
        }),
        device_key: session.device_key()?,
        name: session.writer.feed(from)?.profile()?.display_name.value,
        ..Message::default()
    };
    let notice = requests::seal(
        &message,
        (to, heads),
        (&session.identity.device, date),
        &mut session.rng,
    )?;
    Ok(mailbox::note(
        session.writer,
        notice,
        mailbox::Concerned::new(),
        date,
    )?)
}

/// Stores a claim for its check on chain. False if it is dropped.
pub(super) fn receive(
    writer: &Writer<'_>,
    (own, now): (Account, Millis),
    key: &DeviceKey,
    name: &str,
    claim: Claim,
) -> Result<bool, StoreError> {
    let (private, from) = (writer.private(), key.account);
    if writer.denies_account(from)?
        || successors::suspension(private, from)?.is_some()
        || key.expires < now
        || key.epoch < private.heads(from)?.epoch()
    {
        return Ok(false);
    }
    if !name.is_empty() {
        writer.tell_name(from, name, now)?;
    }
    tips::add_payment(writer, (own, from), claim, now).map(|()| true)
}
