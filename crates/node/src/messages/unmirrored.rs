//! In the browser app, which may be closed at any moment, a message counts as sent only once a mirror has it.

use ourspace_platform::IN_BROWSER;
use ourspace_store::{Delivery, Private, StoreError, StoredMessage, Writer};

use crate::home::Home;

/// The lowest number among the messages that were published since a mirror last had the whole feed.
const FIRST: &str = "message.unmirrored";

pub(super) fn mark_sent(writer: &Writer<'_>, message: &StoredMessage) -> Result<(), StoreError> {
    if IN_BROWSER && message.status == Delivery::Waiting {
        let first = writer.setting(FIRST)?.unwrap_or(i64::MAX);
        writer.put_setting(FIRST, &first.min(message.number))?;
    }
    writer
        .private()
        .advance_message(message.number, Delivery::Sent, false)
        .map(drop)
}

/// The status that the user sees.
pub(super) fn status(
    private: Private<'_>,
    message: &StoredMessage,
) -> Result<Delivery, StoreError> {
    if !IN_BROWSER || message.status != Delivery::Sent {
        return Ok(message.status);
    }
    let first: Option<i64> = private.setting(FIRST)?;
    // A restore takes back what was published but not acknowledged.
    match first.is_some_and(|first| first <= message.number) || private.is_held(message)? {
        true => Ok(Delivery::Waiting),
        false => Ok(Delivery::Sent),
    }
}

/// Records that a mirror has the whole feed. Returns whether a message has waited for that.
pub(crate) fn clear(home: &Home) -> Result<bool, StoreError> {
    let has_waited = IN_BROWSER && home.store().read()?.setting::<i64>(FIRST)?.is_some();
    if has_waited {
        home.store().write(|writer| writer.remove_setting(FIRST))?;
    }
    Ok(has_waited)
}

/// The status of one of the user's edits or reactions.
pub(super) fn event_status(private: Private<'_>, number: i64) -> Result<Delivery, StoreError> {
    let event = private.numbered_message(number)?;
    event.map_or(Ok(Delivery::Sent), |event| status(private, &event))
}
