//! Applies the requests in the user's mailbox, and the changes to friendships.

use ourspace_e2ee::{
    message::{AudienceId, Membership, Status},
    request,
};
use ourspace_protocol::{account::Account, carrier::REQUEST, time::Millis};
use ourspace_store::{PrivateNotice, StoreError, Writer};
use ourspace_wallet::SecretKey;

use super::{BATCH, REQUESTS_DROPPED, Receiver};
use crate::{
    home::Home,
    identity::device_key_of,
    people::{
        friends::{
            FriendError, FriendState, pending,
            requests::{self, Opened, Request},
            roster, tickets,
        },
        links::Applicant,
    },
};

/// The most unanswered requests from accounts that the user does not follow.
const MAX_INCOMING: u64 = 100;
/// The setting with the arrival time of the last request that was processed.
const REQUESTS_READ: &str = "friends.requests_read";

/// Processes one batch of the requests in the user's mailbox, and returns whether there were any.
/// `store_chat` stores a message request or an invitation, and returns false to drop it.
pub(crate) fn requests(
    home: &Home,
    now: Millis,
    store_chat: impl Fn(&Writer<'_>, Account, &str, request::Request) -> Result<bool, StoreError>,
) -> Result<bool, FriendError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let since = reader.setting(REQUESTS_READ)?.unwrap_or(0);
    let notices = reader.private()?.requests(own, since, BATCH)?;
    drop(reader);
    let Some(last) = notices.last() else {
        return Ok(false);
    };
    let device = device_key_of(home)?;
    let opened: Vec<_> = notices
        .iter()
        .map(|notice| requests::open(notice, own, &device))
        .collect();
    home.write(|writer| {
        let mut dropped: u64 = writer.setting(REQUESTS_DROPPED)?.unwrap_or(0);
        for request in opened.into_iter().filter_map(Result::transpose) {
            let receiver = Receiver::new(writer, own, now);
            dropped += u64::from(!match request {
                Ok(Opened::Request(request)) => receiver.request(&request, &device)?,
                Ok(Opened::Payment(key, name, claim)) => {
                    requests::store_payment(writer, own, now, &key, &name, claim)?
                }
                Ok(Opened::Chat(key, name, request)) => {
                    requests::may_send(writer, &key, now)?
                        && store_chat(writer, key.account, &name, request)?
                }
                Err(_) => false,
            });
        }
        writer.put_setting(REQUESTS_DROPPED, &dropped)?;
        writer.put_setting(REQUESTS_READ, &last.came)?;
        Ok(true)
    })
}

impl Receiver<'_> {
    /// Applies a status, and returns whether it is new.
    pub(super) fn status(&self, status: &Status) -> Result<bool, StoreError> {
        let private = self.writer.private();
        let account = status.account;
        if account == self.own
            || private
                .status(account)?
                .is_some_and(|old| !status.supersedes(&old))
        {
            return Ok(false);
        }
        let before = roster::state_of(private, account)?;
        private.put_status(status)?;
        if let Some(mine) = private.membership(account, AudienceId::FRIENDS)?
            && mine.active
            && !status.active
            && (before == Some(FriendState::Friends) || status.ack == mine.since)
        {
            // Every device computes the same version, which a later request still replaces.
            let changed = mine.changed + 1;
            let ended = status.since;
            private.put_membership(&Membership {
                active: false,
                changed,
                ended,
                ..mine
            })?;
        }
        let after = roster::state_of(private, account)?;
        if after != before {
            self.notify(account, after)?;
        }
        Ok(true)
    }

    fn notify(&self, account: Account, state: Option<FriendState>) -> Result<(), StoreError> {
        let private = self.writer.private();
        let key = (account, REQUEST);
        private.delete_notice(key)?;
        let reason = match state {
            Some(FriendState::Incoming) => "friend_request",
            Some(FriendState::Friends) => "friend_accept",
            Some(FriendState::Requested) | None => return Ok(()),
        };
        let reason = reason.to_owned();
        let date = self.now;
        private.put_notice(
            self.own,
            &PrivateNotice {
                key,
                reason,
                about: None,
                date,
                came: date,
            },
        )
    }

    /// Applies a request. False if it is dropped.
    fn request(&self, request: &Request, device: &SecretKey) -> Result<bool, StoreError> {
        let status = &request.status;
        let key = &request.key;
        let name = &request.name;
        let writer = self.writer;
        let private = self.writer.private();
        let account = key.account;
        let is_known = private.status(account)?.is_some() || writer.follow(account)?.is_some();
        if !requests::may_send(writer, key, self.now)? {
            return Ok(false);
        }
        let is_invited = match request.ticket {
            Some(ticket) if tickets::is_own(private, device, ticket)? => {
                let applicant = request
                    .signing_key
                    .map(|signing_key| Applicant::new(key, name, ticket, signing_key, self.now));
                tickets::claim(writer, account, ticket, applicant, self.now)?
            }
            _ => false,
        };
        if !is_invited && !is_known && private.count_strangers()? >= MAX_INCOMING {
            return Ok(false);
        }
        if let Some(prekey) = &request.prekey {
            private.put_prekey(prekey, self.now)?;
        }
        private.put_device_key(key)?;
        if !self.status(status)? {
            return Ok(true);
        }
        if !name.is_empty() {
            writer.tell_name(account, name, self.now)?;
        }
        if roster::state_of(private, account)? == Some(FriendState::Friends) {
            // The sender has lost the friendship's state, or both asked at once.
            for device in private.recipients_of(account)? {
                private.update_recipient(&ourspace_store::Recipient {
                    shared: None,
                    ..device
                })?;
            }
            pending::push(writer, account, true)?;
        }
        Ok(true)
    }
}
