//! The part of the store that the sync loop acts on: follows, feed locations and the outbox.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use ourspace_protocol::{account::Account, announcement::Announcement, time::Millis};
use ourspace_store::Named;

use crate::home::catch_up::CatchUp;
use crate::{
    HomeError,
    home::{Home, held},
    sync::{
        follows::{self, friends_and_contacts},
        webfeeds,
    },
};

/// Announcements read from the outbox per batch.
const OUTBOX_BATCH: usize = 64;

/// Identifies the follows that were last applied.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Seen {
    revision: Option<i64>,
    friends: Vec<Account>,
}

/// Who may learn that the node has a feed (spec 8.14).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exposure {
    /// Everybody, through provider records.
    Listed,
    /// Every connected peer.
    Open,
    /// The peers with a right to it.
    Guarded,
}

pub(super) struct Follows {
    /// The user's account and public follows, and the friends and contacts who are followed quietly.
    pub(super) pushed: BTreeMap<Account, Exposure>,
    /// The other quiet follows, which are polled.
    pub(super) quiet: BTreeSet<Account>,
}

pub(super) struct LocalState {
    /// `None` if they have not changed.
    pub(super) follows: Option<Follows>,
    pub(super) seen: Seen,
    /// User-supplied feed locations.
    pub(super) named: BTreeMap<Account, Named>,
    /// Pending announcements, with their outbox numbers.
    pub(super) outgoing: Vec<(i64, Arc<Announcement>)>,
    /// Whether the announcements have to wait, because this is a copy that may lack some of its own history.
    pub(super) is_copy: bool,
    /// Whether the user's feed may still have envelopes with held messages.
    pub(super) has_held: bool,
}

pub(super) fn follows(home: &Home, seen: &Seen) -> Result<Follows, HomeError> {
    let follows = home.store().read()?.follow_modes()?;
    let mut pushed = BTreeMap::from_iter(
        follows
            .public
            .iter()
            .map(|account| (*account, Exposure::Listed)),
    );
    pushed.insert(home.account()?, Exposure::Listed);
    let mut quiet = follows.quiet.clone();
    let subscribed = match home.is_mirror_only()? {
        true => quiet.iter().copied().collect(),
        false => seen.friends.clone(),
    };
    for friend in subscribed {
        let exposure = match follows.open.contains(&friend) {
            true => Exposure::Open,
            false => Exposure::Guarded,
        };
        pushed.extend(quiet.remove(&friend).then_some((friend, exposure)));
    }
    Ok(Follows { pushed, quiet })
}

pub(super) fn read(home: &Home, before: &Seen, now: Millis) -> Result<LocalState, HomeError> {
    let list = home
        .store()
        .read()?
        .feed(home.account()?)?
        .follows_version()?;
    // Another device, or another command, may have changed the public list.
    let reconciled = *home.reconciled();
    if list != reconciled && reconcile(home, now) {
        *home.reconciled() = list;
    }
    let reader = home.store().read()?;
    let seen = Seen {
        revision: Some(reader.follows_revision()?),
        friends: friends_and_contacts(&reader)?,
    };
    let waiting = reader.outbox(OUTBOX_BATCH)?;
    let outgoing = waiting.into_iter().filter_map(|outgoing| {
        // The stored record and delta matched when they were signed.
        let announcement = Announcement::of(outgoing.record, outgoing.delta).ok()?;
        Some((outgoing.number, Arc::new(announcement)))
    });
    Ok(LocalState {
        follows: (seen != *before)
            .then(|| follows(home, &seen))
            .transpose()?,
        seen,
        named: reader.locations()?,
        is_copy: !CatchUp::of(reader.private()?).may_announce()?,
        has_held: reader.setting::<Millis>(held::WITHDRAW)?.is_some(),
        outgoing: outgoing.collect(),
    })
}

/// Applies the public follow list, and returns whether it could. Failures block nothing else.
fn reconcile(home: &Home, now: Millis) -> bool {
    let accounts = follows::reconcile(home)
        .inspect_err(|error| tracing::warn!(%error, "could not apply your public follows"));
    let feeds = webfeeds::reconcile(home, now).inspect_err(
        |error| tracing::warn!(%error, "could not apply your public web feed follows"),
    );
    accounts.is_ok() && feeds.is_ok()
}

/// Tests whether a map lacks each of an ascending sequence of entries, in one pass.
pub(super) fn is_outside(
    map: &BTreeMap<Account, Exposure>,
) -> impl FnMut(&Account, &mut Exposure) -> bool {
    let mut rest = map.iter().peekable();
    move |account, exposure| {
        while rest.next_if(|(one, _)| *one < account).is_some() {}
        rest.next_if(|(one, mode)| *one == account && **mode == *exposure)
            .is_none()
    }
}

/// Logs a failure to read the data directory.
pub(super) fn has_failed(result: Result<(), HomeError>) -> bool {
    let log = |error: &_| tracing::warn!(%error, "could not read the data directory; will retry");
    result.inspect_err(log).is_err()
}
