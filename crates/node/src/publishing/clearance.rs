//! The proof that this device has asked its sources, which encrypting and shutting out require (decision 0073).

use ourspace_protocol::feed::model::ItemId;
use ourspace_store::Writer;

use super::publish::PublishError;
use crate::home::held::{AnyQueued, Scope, queue_key};

/// How much a device has heard of what happened while it was away.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Heard {
    Nothing,
    /// The removals, bans and new keys, so that it may encrypt.
    Removals,
    /// All that its sources have, so that it may sign a list of what to keep.
    Everything,
}

/// What the sources have answered. Only the [gate](crate::api::Gate) gives one out.
#[derive(Clone, Copy, Debug)]
pub struct Clearance {
    pub(crate) scope: Scope,
    pub(crate) heard: Heard,
    /// The waiting action that it is used for.
    pub(crate) action: Option<ItemId>,
}

impl Clearance {
    pub(crate) fn new(scope: Scope, heard: Heard) -> Self {
        Self {
            scope,
            heard,
            action: None,
        }
    }

    pub(crate) fn require(self, needed: Heard) -> Result<(), PublishError> {
        (self.heard >= needed)
            .then_some(())
            .ok_or(PublishError::Unheard)
    }

    /// Also takes its action off the queue, in the transaction that carries that out.
    pub(crate) fn redeem(self, writer: &Writer<'_>, needed: Heard) -> Result<(), PublishError> {
        self.require(needed)?;
        let Some(key) = self.action.map(queue_key) else {
            return Ok(());
        };
        let private = writer.private();
        match private.document::<AnyQueued>(&key)? {
            Some(_) => Ok(private.remove_document::<AnyQueued>(&key)?),
            None => Err(PublishError::refused("it was sent or discarded meanwhile")),
        }
    }
}
