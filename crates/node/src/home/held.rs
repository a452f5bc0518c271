//! Holds what a restored data directory was about to send, which may have been sent or canceled since.
//! `api::held` has the user's review.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use serde::Deserialize;

/// The setting with the times at which drafts are published.
pub(crate) const SCHEDULED_DRAFTS: &str = "drafts.schedule";
/// The prefix of the settings with the drafts that could not be published at their time.
pub(crate) const FAILED_DRAFTS: &str = "drafts.failed/";
/// The prefix of the settings with the IDs of the payments that are still tracked.
pub(crate) const OPEN_PAYMENTS: &str = "payment.open/";
/// The prefix of the settings that record each message request and invitation.
pub(crate) const SENT_REQUESTS: &str = "chat.request/";
/// The setting that holds the newest replicated timestamp.
pub(crate) const REACHED: &str = "node.reached";
/// Present while the feed may have envelopes with held messages, with the timestamp of that feed.
pub(crate) const WITHDRAW: &str = "held.withdraw";
/// The `problem` of a scheduled post that is due, but waits until this device has caught up.
pub(crate) const WAITING: &str = "waiting to hear from your mirror or another of your devices, in case you have removed a friend there";
const DRAFTS: &str = "held.drafts";
const PAYMENTS: &str = "held.payments";

/// Holds the scheduled articles and pending payments, and what else was queued up to a time.
pub(crate) fn hold(writer: &Writer<'_>, own: Account, until: Millis) -> Result<(), StoreError> {
    let private = writer.private();
    private.hold_queues(writer.setting(REACHED)?.unwrap_or(0), until)?;
    let messages = private.held_messages()?;
    if let Some(head) = writer.heads(own)?.newest().filter(|_| !messages.is_empty()) {
        writer.put_setting(WITHDRAW, &head.record().timestamp)?;
    }
    for to in messages.iter().filter_map(|one| one.peer.account()) {
        cancel_request(writer, to)?;
    }
    let mut all = drafts(private)?;
    all.append(&mut writer.setting(SCHEDULED_DRAFTS)?.unwrap_or_default());
    writer.remove_setting(SCHEDULED_DRAFTS)?;
    writer.put_setting(DRAFTS, &all)?;
    writer.put_setting(PAYMENTS, &writer.settings_under::<String>(OPEN_PAYMENTS)?)
}

/// Takes the message request to an account out of the mailbox. The next queued message makes a new one.
pub(crate) fn cancel_request(writer: &Writer<'_>, to: Account) -> Result<(), StoreError> {
    #[derive(Deserialize)]
    struct Sent {
        sender: Option<Account>,
    }
    let name = format!("{SENT_REQUESTS}{to}");
    if let Some(Sent { sender }) = writer.setting(&name)? {
        writer.private().drop_own_requests(to, sender)?;
    }
    writer.remove_setting(&name)
}

/// The held drafts, with the times that they were scheduled for.
pub(crate) fn drafts(private: Private<'_>) -> Result<BTreeMap<ItemId, Millis>, StoreError> {
    Ok(private.setting(DRAFTS)?.unwrap_or_default())
}

/// The posts for friends that are [`WAITING`], with the times at which they were due.
pub(crate) fn waiting_posts(private: Private<'_>) -> Result<Vec<(ItemId, Millis)>, StoreError> {
    #[derive(Deserialize)]
    struct Draft {
        problem: Option<String>,
    }
    let schedule: BTreeMap<ItemId, Millis> = private.setting(SCHEDULED_DRAFTS)?.unwrap_or_default();
    let mut waiting = Vec::new();
    for (id, due) in schedule {
        let problem = private.draft::<Draft>(id)?.and_then(|one| one.problem);
        waiting.extend((problem.as_deref() == Some(WAITING)).then_some((id, due)));
    }
    waiting.sort_by_key(|(_, due)| *due);
    Ok(waiting)
}

pub(crate) fn release_draft(writer: &Writer<'_>, id: ItemId) -> Result<(), StoreError> {
    let mut all = drafts(writer.private())?;
    all.remove(&id);
    writer.put_setting(DRAFTS, &all)
}

/// The IDs of the payments that are not broadcast again.
pub(crate) fn payments(private: Private<'_>) -> Result<BTreeSet<String>, StoreError> {
    Ok(private.setting(PAYMENTS)?.unwrap_or_default())
}

pub(crate) fn release_payment(writer: &Writer<'_>, id: &str) -> Result<(), StoreError> {
    let mut all = payments(writer.private())?;
    all.remove(id);
    writer.put_setting(PAYMENTS, &all)
}
