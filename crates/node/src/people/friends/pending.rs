//! The durable queue of friendships whose state has yet to be reported.

use ourspace_e2ee::{invitation::Ticket, message::Membership};
use ourspace_protocol::{account::Account, carrier::REQUEST, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

const PREFIX: &str = "friends.outbox/";

/// One entry of the queue.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Pending {
    pub(super) account: Account,
    /// Whether the user's other devices have yet to be told.
    pub(super) tell_devices: bool,
    /// Whether the account has. A request stays in the queue until it is answered.
    pub(super) tell_friend: bool,
    pub(super) request: Option<SentRequest>,
    /// The invitation that the request accepts, and whether the inviter's node has refused that.
    pub(super) ticket: Option<Ticket>,
    #[serde(default)]
    pub(super) is_refused: bool,
}

/// The last notice that carried a request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SentRequest {
    /// Its one-time account.
    pub(super) sender: Account,
    /// The devices that can read it.
    pub(super) devices: Vec<Account>,
    pub(super) at: Millis,
}

pub(super) fn all(private: Private<'_>) -> Result<Vec<Pending>, StoreError> {
    private.settings_under(PREFIX)
}

pub(super) fn get(private: Private<'_>, account: Account) -> Result<Option<Pending>, StoreError> {
    private.setting(&format!("{PREFIX}{account}"))
}

/// Stores an entry, or removes it if it is done.
pub(super) fn put(writer: &Writer<'_>, entry: &Pending) -> Result<(), StoreError> {
    let name = format!("{PREFIX}{}", entry.account);
    match entry.tell_devices || entry.tell_friend {
        true => writer.put_setting(&name, entry),
        false => writer.remove_setting(&name),
    }
}

/// Queues a change for the user's devices, and for the account if `tell_friend`.
pub(super) fn push(
    writer: &Writer<'_>,
    account: Account,
    tell_friend: bool,
) -> Result<(), StoreError> {
    let old = get(writer.private(), account)?;
    let entry = Pending {
        account,
        tell_devices: true,
        tell_friend: tell_friend || old.as_ref().is_some_and(|old| old.tell_friend),
        ticket: old.as_ref().and_then(|old| old.ticket),
        is_refused: old.as_ref().is_some_and(|old| old.is_refused),
        request: old.and_then(|old| old.request),
    };
    put(writer, &entry)
}

/// Ends a friendship, or cancels or declines a request, on the user's behalf. A declined sender is
/// not told.
pub(super) fn end(
    writer: &Writer<'_>,
    old: &Membership,
    device: Account,
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    let account = old.account;
    let was_added = old.active;
    private.put_membership(&Membership {
        active: false,
        changed: now.max(old.changed + 1),
        ended: private
            .status(account)?
            .map_or(old.ended, |theirs| theirs.since),
        devices: vec![device],
        ..*old
    })?;
    private.delete_notice((account, REQUEST))?;
    push(writer, account, was_added)
}
