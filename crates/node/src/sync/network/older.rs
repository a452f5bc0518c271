//! Fallback to older trees. An author who posts and goes offline can leave a record whose tree no
//! peer has. Until they return, mirrors offer their last complete tree to nodes that have none.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc, time::Duration};

use ourspace_protocol::{
    account::Account,
    heads::Heads,
    record::SignedRecord,
    seams::Resolver,
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};
use ourspace_store::StoreError;
use tokio::time::{Instant, timeout_at};

use super::adapters::Adapters;
use crate::{HomeError, home::Home, sync::mirror};

/// The name of the resolver that queries mirrors.
const SWARM: &str = "swarm";
/// Timeout for responses from mirrors; `HEARD` limits the number of records.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(3);
const HEARD: usize = 64;

/// Tells peers which versions of a feed are stored: the heads for its author, and an older one for followers.
pub(super) async fn announce(parts: &Adapters, account: Account) -> Result<(), HomeError> {
    let older = here(&parts.home, account)?;
    let stored = mirror::stored_heads(&parts.home.store().read()?, account)?;
    parts.push.offer_older(account, older).await;
    parts.push.acknowledge(account, stored).await;
    Ok(())
}

/// Returns the stored tree's record, if a newer record supersedes it without revoking it. Or else that of
/// a version that the author has lost, or that a revocation has dropped.
fn here(home: &Home, account: Account) -> Result<Option<Verified<SignedRecord>>, StoreError> {
    let reader = home.store().read()?;
    let heads = reader.heads(account)?;
    let lost = reader.lost_version(account)?.map(|one| one.record);
    let mut all = reader.last_whole(account)?.into_iter().chain(lost);
    let late = reader
        .late_version(account)?
        .filter(|one| !one.blocks.is_empty());
    Ok(all
        .find(|one| is_older(one, &heads))
        .or(late.map(|one| one.record)))
}

/// Returns the older records that mirrors offer in place of these heads, newest first.
pub(super) async fn offered(
    ways: &[Arc<dyn Resolver>],
    account: Account,
    heads: &Heads,
    now: Millis,
) -> Vec<Verified<SignedRecord>> {
    let Some(swarm) = ways.iter().find(|way| way.name() == SWARM) else {
        return Vec::new();
    };
    let context = Context {
        now,
        highest_epoch: heads.epoch(),
    };
    let mut lookup = swarm.resolve(account, &[]);
    let until = Instant::now() + LOOKUP_TIMEOUT;
    let mut offers = BTreeMap::new();
    let mut grants = KnownGrants::new();
    for _ in 0..HEARD {
        let Ok(Some(candidate)) = timeout_at(until, lookup.next()).await else {
            break;
        };
        // One offer per peer, so none can crowd out the rest. A peer sends its heads first.
        if let Ok(one) = verify(&candidate.bytes, context, &mut grants)
            && is_older(&one, heads)
        {
            offers.insert(candidate.from, one);
        }
    }
    let mut all: Vec<_> = offers.into_values().collect();
    all.sort_by_key(|one| Reverse(one.order()));
    all.dedup();
    all
}

fn is_older(one: &Verified<SignedRecord>, heads: &Heads) -> bool {
    let whose = |of: &Verified<SignedRecord>| (of.record().account, of.record().epoch);
    let newest = heads.newest();
    newest.is_some_and(|newest| whose(newest) == whose(one) && one.order() < newest.order())
}
