//! Holds what a restored data directory was about to send, which may have been sent or canceled since.
//! `api::held` has the user's review.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    hash::sha256,
    time::{Millis, parse_rfc3339},
};
use ourspace_store::{Document, Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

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
const DRAFTS: &str = "held.drafts";
const PAYMENTS: &str = "held.payments";

/// An action that waits for a source. `waiting` defines the actions.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Queued<Action> {
    /// Its ID in the list. A new post keeps it.
    pub(crate) id: ItemId,
    /// When it was queued. No two in the queue have the same date.
    pub(crate) date: Millis,
    /// Whether it waits for the user instead, after a restore or a failure.
    pub(crate) is_held: bool,
    /// Why the last attempt has failed.
    pub(crate) problem: Option<String>,
    pub(crate) scope: Scope,
    pub(crate) action: Action,
}

/// The people whom an action is encrypted for, or from among whom it shuts someone out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Scope {
    Friends,
    Community(ourspace_e2ee::group::GroupId),
}

/// A row of the queue, whatever its action is.
pub(crate) type AnyQueued = Queued<serde_json::Value>;

impl<Action: Serialize + serde::de::DeserializeOwned> Document for Queued<Action> {
    const TABLE: &'static str = "waiting_action";

    fn id(&self) -> [u8; 32] {
        queue_key(self.id)
    }
}

pub(crate) fn queue_key(id: ItemId) -> [u8; 32] {
    sha256(&id.0)
}

/// The times for which drafts were scheduled. A backup has the drafts, but not the schedule.
fn planned_drafts(private: Private<'_>) -> Result<BTreeMap<ItemId, Millis>, StoreError> {
    #[derive(Deserialize)]
    struct Draft {
        id: ItemId,
        publish_at: Option<String>,
    }
    let planned = |one: Draft| Some((one.id, parse_rfc3339(&one.publish_at?)?));
    Ok(private.drafts()?.into_iter().filter_map(planned).collect())
}

/// Holds the scheduled articles and pending payments, and what else was queued up to a time.
pub(crate) fn hold(writer: &Writer<'_>, own: Account, until: Millis) -> Result<(), StoreError> {
    let private = writer.private();
    private.hold_queues(until)?;
    let messages = private.held_messages()?;
    if let Some(head) = writer.heads(own)?.newest().filter(|_| !messages.is_empty()) {
        writer.put_setting(WITHDRAW, &head.record().timestamp)?;
    }
    for to in messages.iter().filter_map(|one| one.peer.account()) {
        cancel_request(writer, to)?;
    }
    for mut one in private.documents::<AnyQueued>()? {
        one.is_held |= one.date <= until;
        private.put_document(&one)?;
    }
    let mut all = planned_drafts(private)?;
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
