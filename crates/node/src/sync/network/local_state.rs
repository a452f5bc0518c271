//! The part of the store that the sync loop acts on: follows, feed locations and the outbox.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use ourspace_protocol::{account::Account, announcement::Announcement, dag::Cid, time::Millis};
use ourspace_store::{Follow, Named};

use crate::{
    HomeError,
    home::{Home, copies, held},
    sync::{
        follows::{self, friends_and_contacts},
        webfeeds,
    },
};

/// Announcements read from the outbox per batch.
const OUTBOX_BATCH: usize = 64;

pub(super) struct LocalState {
    /// The user's account and public follows (true), and friends and contacts who are followed quietly (false).
    pub(super) pushed: BTreeMap<Account, bool>,
    /// The other quiet follows, which are polled.
    pub(super) quiet: BTreeSet<Account>,
    /// User-supplied feed locations.
    pub(super) named: BTreeMap<Account, Named>,
    /// The root of the user's feed.
    pub(super) root: Option<Cid>,
    /// Pending announcements, with their outbox numbers.
    pub(super) outgoing: Vec<(i64, Arc<Announcement>)>,
    /// Whether they have to wait, because this is a copy that may lack some of its own history.
    pub(super) is_copy: bool,
    /// Whether the user's feed may still have envelopes with held messages.
    pub(super) has_held: bool,
}

/// Reads the state. `seen` is the root whose public follows were last applied.
pub(super) fn read(home: &Home, seen: Option<Cid>, now: Millis) -> Result<LocalState, HomeError> {
    let own = home.account()?;
    let root = home.store().read()?.root(own)?.map(|root| root.cid);
    if root != seen {
        // Another device, or another command, may have changed the public list.
        reconcile(home, now);
    }
    let follows = {
        let reader = home.store().read()?;
        let web = reader.web_feeds()?.into_iter();
        // Web feeds have synthetic accounts, which never publish.
        let web: BTreeSet<Account> = web.map(|feed| feed.account).collect();
        let mut follows = reader.follows()?;
        follows.retain(|follow| !web.contains(&follow.account));
        follows
    };
    let (quiet, public): (Vec<&Follow>, Vec<&Follow>) =
        follows.iter().partition(|follow| follow.quiet);
    let public = public.iter().map(|follow| follow.account).chain([own]);
    let mut pushed: BTreeMap<Account, bool> = public.map(|account| (account, true)).collect();
    let mut quiet: BTreeSet<Account> = quiet.iter().map(|follow| follow.account).collect();
    let subscribed = match home.is_mirror_only()? {
        true => quiet.iter().copied().collect(),
        false => friends_and_contacts(&home.store().read()?)?,
    };
    for friend in subscribed {
        pushed.extend(quiet.remove(&friend).then_some((friend, false)));
    }
    let reader = home.store().read()?;
    let waiting = reader.outbox(OUTBOX_BATCH)?;
    let outgoing = waiting.into_iter().filter_map(|outgoing| {
        // The stored record and delta matched when they were signed.
        let announcement = Announcement::of(outgoing.record, outgoing.delta).ok()?;
        Some((outgoing.number, Arc::new(announcement)))
    });
    Ok(LocalState {
        pushed,
        quiet,
        named: reader.locations()?,
        is_copy: copies::is_marked(reader.private()?)?,
        has_held: reader.setting::<Millis>(held::WITHDRAW)?.is_some(),
        root,
        outgoing: outgoing.collect(),
    })
}

/// Applies the public follow list. Failures are logged and block nothing else.
fn reconcile(home: &Home, now: Millis) {
    if let Err(error) = follows::reconcile(home) {
        tracing::warn!(%error, "could not apply your public follows");
    }
    if let Err(error) = webfeeds::reconcile(home, now) {
        tracing::warn!(%error, "could not apply your public web feed follows");
    }
}
