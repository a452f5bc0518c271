//! Keeping somebody away, and telling others so: for pages and for programs alike.

use std::collections::BTreeMap;

use ourspace_node::{
    compose::{self, Draft},
    follows::{self, FollowError},
    mirror::{self, MirrorError, Purge},
    publish::PublishError,
};
use ourspace_protocol::account::Account;
use ourspace_store::{Muted, StoreError};

use crate::{
    advice::{self, Subject},
    place::Place,
};

/// Why it was not done.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ModerationError {
    #[error(
        "adding a web feed to your public block list would reveal that you read it; mute it \
         instead"
    )]
    WebFeed,
    #[error(transparent)]
    Mirror(#[from] MirrorError),
    #[error(transparent)]
    Follow(#[from] FollowError),
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Drops all that is here of somebody, and takes nothing of theirs any more.
pub(crate) fn block(place: &Place, account: Account) -> Result<(), ModerationError> {
    mirror::purge(place.home(), Purge::Account(account))?;
    follows::unlist(place.home(), place.around.now(), account)?;
    place.around.purged();
    place.looks_different();
    Ok(())
}

/// Lets what is theirs in again.
pub(crate) fn unblock(place: &Place, account: Account) -> Result<(), ModerationError> {
    mirror::unpurge(place.home(), Purge::Account(account))?;
    place.around.again();
    place.looks_different();
    Ok(())
}

/// Advises those who have subscribed to the own list to hide somebody, and hides them here. The title is for
/// those who read the feed as it is. It takes the place of earlier advice about them.
pub(crate) fn advise(
    place: &Place,
    account: Account,
    (title, reason): (String, String),
) -> Result<(), ModerationError> {
    let store = place.home().store();
    if store.read()?.web_feed(account)?.is_some() {
        return Err(ModerationError::WebFeed);
    }
    let earlier = advice::about(&store.read()?, place.own(), account)?;
    let draft = Draft {
        title: Some(title),
        text: reason,
        more: BTreeMap::from([Subject::Account(account).written()]),
        ..Draft::default()
    };
    compose::post(place.home(), place.around.now(), draft, None)?;
    if !earlier.is_empty() {
        compose::delete(place.home(), place.around.now(), &earlier)?;
    }
    store.write(|writer| writer.mute(&Muted::Account(account), None))?;
    place.around.changed();
    place.looks_different();
    Ok(())
}

/// Takes advice back, with the mute that came with it. Who was muted without any stays so.
pub(crate) fn retract(place: &Place, account: Account) -> Result<(), ModerationError> {
    let advised = advice::about(&place.home().store().read()?, place.own(), account)?;
    match advised.is_empty() {
        true => Ok(()),
        false => unmute(place, account),
    }
}

/// Shows somebody again; nor are others advised any longer.
pub(crate) fn unmute(place: &Place, account: Account) -> Result<(), ModerationError> {
    let store = place.home().store();
    store.write(|writer| writer.unmute(&Muted::Account(account)))?;
    let advised = advice::about(&store.read()?, place.own(), account)?;
    if !advised.is_empty() {
        compose::delete(place.home(), place.around.now(), &advised)?;
        place.around.changed();
    }
    place.looks_different();
    Ok(())
}
