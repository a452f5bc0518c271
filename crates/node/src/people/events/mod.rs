//! Answers to events (spec 4.14). Each is an encrypted notice to the organizer, like a friend request.

pub(crate) mod answered;
pub(crate) mod guests;

use ourspace_protocol::{
    account::Account,
    event::Event,
    feed::{
        model::{Item, ItemId},
        state::FeedState as _,
    },
};
use ourspace_store::{Reader, StoreError};

use super::friends::FriendError;
use crate::{
    publishing::{events::EventFieldError, publish::PublishError},
    reading::read::ReadError,
};

/// The reasons of the notifications about events.
pub(crate) const CHANGED: &str = "event_changed";
pub(crate) const CANCELED: &str = "event_canceled";
pub(crate) const REMOVED: &str = "event_removed";
/// Those for the guests of an event.
pub(crate) const FOR_GUESTS: [&str; 3] = [CHANGED, CANCELED, REMOVED];
/// Those for each of [`ourspace_protocol::event::Attendance::ALL`].
pub(crate) const ANSWERED: [&str; 3] = ["event_going", "event_maybe", "event_declined"];

/// An event was not published, changed or answered.
#[derive(Debug, thiserror::Error)]
pub enum EventError {
    #[error("this post is not an event")]
    NotFound,
    #[error("this time has passed; check the date")]
    Past,
    #[error("this event is over")]
    Over,
    #[error("this event was canceled")]
    Canceled,
    #[error("you are this event's organizer, and cannot answer it")]
    Own,
    #[error(transparent)]
    Field(#[from] EventFieldError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Publish(#[from] FriendError),
}

impl From<StoreError> for EventError {
    fn from(error: StoreError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<PublishError> for EventError {
    fn from(error: PublishError) -> Self {
        Self::Publish(error.into())
    }
}

/// The newest version of a public or decrypted event.
fn stored(
    reader: &Reader<'_>,
    organizer: Account,
    id: ItemId,
) -> Result<Option<(Item, Event)>, StoreError> {
    let item = match reader.private()?.item((organizer, id))? {
        Some(row) => Some(row.item),
        None => reader.item(organizer, id)?,
    };
    Ok(item.and_then(|item| Event::of(&item).map(|event| (item, event))))
}

fn is_deleted(reader: &Reader<'_>, organizer: Account, id: ItemId) -> Result<bool, ReadError> {
    Ok(reader.feed(organizer)?.tombstone(id)?.is_some()
        || reader.private()?.is_erased_in_community((organizer, id))?)
}
