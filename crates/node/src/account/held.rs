//! Lists what a restored data directory holds for review (`home::held`).

use ourspace_protocol::{feed::model::ItemId, time::Millis};
use ourspace_store::{Private, StoreError, StoredMessage};

use crate::{
    foreign::outbox::Outgoing,
    home::held,
    payments::{Payment, ledger},
};

/// A queued item that is not sent until the user approves it.
pub(crate) enum Held {
    Message(Box<StoredMessage>),
    CrossPost(Box<Outgoing>),
    Article(ItemId, Millis),
    Payment(Box<Payment>),
}

pub(crate) fn all(private: Private<'_>) -> Result<Vec<Held>, StoreError> {
    let messages = private
        .held_messages()?
        .into_iter()
        .filter(|one| !one.text.is_empty());
    let mut all = Vec::from_iter(messages.map(Box::new).map(Held::Message));
    all.extend(
        private
            .held_copies()?
            .into_iter()
            .map(Box::new)
            .map(Held::CrossPost),
    );
    all.extend(
        held::drafts(private)?
            .into_iter()
            .map(|(id, at)| Held::Article(id, at)),
    );
    all.extend(
        ledger::held(private)?
            .into_iter()
            .map(Box::new)
            .map(Held::Payment),
    );
    Ok(all)
}
