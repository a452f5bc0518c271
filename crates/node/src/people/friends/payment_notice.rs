//! Tells the recipient of a payment, encrypted like a friend request (spec 9.2).

use ourspace_e2ee::{
    chat::{Batch, DirectMessage, MessageId},
    message::{Message, More},
};
use ourspace_protocol::{account::Account, feed::state::FeedState as _, heads::Heads};

use super::{FriendError, requests, session::Session};
use crate::{payments::claim::Claim, publishing::mailbox};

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
    let from = session.own;
    let date = session.now;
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
        // Without it, the size would tell a claim from a friend request.
        more: More {
            prekey: session.prekey()?,
            ..More::default()
        },
        name: session.writer.feed(from)?.profile()?.display_name.value,
        ..Message::default()
    };
    let notice = requests::seal(
        &message,
        to,
        heads,
        &session.identity.device,
        date,
        &mut session.rng,
    )?;
    Ok(mailbox::note(
        session.writer,
        notice,
        mailbox::Concerned::new(),
        date,
    )?)
}
