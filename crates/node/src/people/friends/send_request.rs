//! Sends a request to someone who may not read the user's feed.

use ourspace_e2ee::{message::Message, request};
use ourspace_protocol::{account::Account, feed::state::FeedState as _};

use super::{
    FriendError,
    requests::{devices, seal},
    session::Session,
};
use crate::publishing::mailbox;

impl Session<'_> {
    /// Queues a request (spec 16.3) for an account's known devices. Returns its one-time sender, and those devices.
    pub(crate) fn send_request(
        &mut self,
        to: Account,
        request: request::Request,
    ) -> Result<(Account, Vec<Account>), FriendError> {
        let message = Message {
            name: self.writer.feed(self.own)?.profile()?.display_name.value,
            more: ourspace_e2ee::message::More {
                prekey: self.prekey()?,
                request: Some(request),
                ..ourspace_e2ee::message::More::default()
            },
            ..Message::default()
        };
        let heads = self.private.heads(to)?;
        let notice = seal(
            &message,
            to,
            &heads,
            &self.identity.device,
            self.now,
            &mut self.rng,
        )?;
        let sender = notice.record().signer();
        mailbox::note(self.writer, notice, mailbox::Concerned::new(), self.now)?;
        Ok((sender, devices(&heads).map(|head| head.signer()).collect()))
    }
}
