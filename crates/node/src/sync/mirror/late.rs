//! Brings its author what a revoked device signed, but no source had at the revocation (spec 2.9).
//!
//! A node that has to drop such a version keeps its newest pages and offers the record. The account's mirror and
//! devices fetch that. It may be a thief's, so a device only offers it for review.

use std::{
    collections::{BTreeMap, HashMap},
    ops::ControlFlow,
};

use ourspace_protocol::{
    account::Account,
    dag::{Cid, DagError, Link, entries},
    feed::{error::TreeError, model::Item, state::FeedState as _},
    heads::Heads,
    record::SignedRecord,
    seams::{Arrival, Session, Want},
    time::Millis,
    verify::Verified,
};
use ourspace_store::{Feed, LateVersion, StoreError, Writer};

use super::{error::MirrorError, serve::feed_block};
use crate::{
    home::Home,
    identity::{
        device_trust::{DeviceApproval, OwnDevices},
        late_work,
    },
    reading::sources::{Fault, LIVE, LinkedFiles, REACTIONS, Sources},
};

/// A version is kept until the feed has a record that is this much newer.
const KEPT_FOR: Millis = 30 * 24 * 3_600_000;
const REACTION_PAGES: usize = 3;
/// The budget of a version.
const MAX_BYTES: usize = 4 << 20;
const MAX_BLOCKS: usize = 300;

/// Whether a device has signed a record in the epoch before that of `heads`, and not long before them.
fn is_late(record: &Verified<SignedRecord>, heads: &Heads) -> bool {
    let is_recent = |head: &Verified<SignedRecord>| {
        head.record().timestamp < record.record().timestamp.saturating_add(KEPT_FOR)
    };
    record.get().grant.is_some()
        && heads.epoch().checked_sub(1) == Some(record.record().epoch)
        && heads.newest().is_some_and(is_recent)
}

/// The items of a version's newest pages of posts and of reactions, which hold the carriers. An invalid page has none.
fn newest_items(version: &LateVersion) -> Result<Vec<Item>, DagError> {
    let (record, blocks) = (version.record.record(), &version.blocks);
    let root = Link {
        cid: record.root,
        tsize: 0,
    };
    let mut links = BTreeMap::new();
    if let Some(folder) = entries::lookup(blocks, root, REACTIONS)? {
        entries::list(blocks, folder.cid, &mut |name, link| {
            links.insert(format!("{REACTIONS}/{name}"), link.cid);
            if links.len() > REACTION_PAGES {
                links.pop_first();
            }
            ControlFlow::Continue(())
        })?;
    }
    let reactions = Vec::from_iter(links.keys().cloned());
    links.extend(entries::lookup(blocks, root, LIVE)?.map(|link| (LIVE.to_owned(), link.cid)));
    let files = LinkedFiles::new(blocks, links);
    let sources = Sources::signed(&files, record.account, record.timestamp);
    let pages = reactions.iter().map(|path| sources.reactions(path));
    let mut items = Vec::new();
    for page in pages.chain([sources.page(LIVE).map(|page| page.map(|page| page.items))]) {
        match page {
            Ok(page) => items.extend(page.into_iter().flatten()),
            Err(Fault::Files(error)) => return Err(error),
            Err(Fault::Source { .. }) => {}
        }
    }
    Ok(items)
}

/// The next block that a version lacks, unless it has too many.
fn next_block(version: &LateVersion) -> Option<Cid> {
    let bytes: usize = version.blocks.values().map(Vec::len).sum();
    match newest_items(version) {
        Err(DagError::Absent(cid)) if bytes < MAX_BYTES && version.blocks.len() < MAX_BLOCKS => {
            Some(cid)
        }
        _ => None,
    }
}

/// Those of these items that a feed has neither kept nor deleted.
fn missing(feed: &Feed<'_>, version: &LateVersion) -> Result<Vec<Item>, TreeError> {
    let mut missing = Vec::new();
    for item in newest_items(version).unwrap_or_default() {
        if feed.versions(item.id)?.is_empty() && feed.tombstone(item.id)?.is_none() {
            missing.push(item);
        }
    }
    Ok(missing)
}

fn without_blocks(record: &Verified<SignedRecord>) -> LateVersion {
    LateVersion {
        record: record.clone(),
        blocks: HashMap::new(),
        is_done: false,
    }
}

/// Keeps the stored version of a feed when a revocation has replaced the heads from `before`.
pub(super) fn keep(
    home: &Home,
    writer: &Writer<'_>,
    account: Account,
    before: &Heads,
    heads: &Heads,
) -> Result<(), StoreError> {
    writer.remove_late_version(account)?;
    let stored = writer.root(account)?.map(|root| root.cid);
    let is_stored =
        |head: &&Verified<SignedRecord>| Some(head.record().root) == stored && is_late(head, heads);
    let reader = home.store().read()?;
    // The newest head's tree may never have arrived.
    let last_whole = reader.last_whole(account)?;
    let Some(mut version) = before
        .iter()
        .chain(&last_whole)
        .find(is_stored)
        .map(without_blocks)
    else {
        return Ok(());
    };
    while let Some(cid) = next_block(&version) {
        let Ok(Some(block)) = feed_block(&reader, account, cid) else {
            return Ok(());
        };
        version.blocks.insert(cid, block.into_bytes());
    }
    writer.put_late_version(&version)
}

/// Notes a superseded record that a peer has offered, for [`fetch`]. `own` is the user's account.
pub(super) fn want(
    writer: &Writer<'_>,
    own: Account,
    record: &Verified<SignedRecord>,
) -> Result<(), StoreError> {
    let account = record.record().account;
    let is_wanted = match account == own {
        // A device that stays adds its own posts again.
        true => {
            OwnDevices::load(writer.private(), own)?.approval(record.signer())
                == DeviceApproval::Denied
        }
        false => writer.follow(account)?.is_some_and(|one| one.pinned),
    };
    // A record whose blocks nobody serves must not keep another out.
    let is_better = |old: LateVersion| {
        !old.is_done && (old.blocks.is_empty() || old.record.order() < record.order())
    };
    if is_wanted
        && is_late(record, &writer.heads(account)?)
        && writer.late_version(account)?.is_none_or(is_better)
    {
        writer.put_late_version(&without_blocks(record))?;
    }
    Ok(())
}

/// Fetches a wanted version, and once the new epoch's feed is here, drops one that adds nothing to it. One of the
/// user's own is offered for review, once for each revocation.
pub(crate) async fn fetch<S: Session>(
    home: &Home,
    account: Account,
    open: impl FnOnce() -> S,
) -> Result<(), MirrorError> {
    let Some(mut version) = home
        .store()
        .read()?
        .late_version(account)?
        .filter(|one| !one.is_done)
    else {
        return Ok(());
    };
    let was_wanted = version.blocks.is_empty();
    if was_wanted && is_late(&version.record, &home.store().read()?.heads(account)?) {
        let mut session = open();
        while let Some(cid) = next_block(&version) {
            session.want(vec![Want { cid, place: None }]);
            let Arrival::Block(block) = session.next().await else {
                return Err(MirrorError::Missing(cid));
            };
            version.blocks.insert(block.cid(), block.into_bytes());
        }
    }
    let reader = home.store().read()?;
    if reader.outdated(account)?.is_some() && !was_wanted {
        return Ok(());
    }
    let items = missing(&reader.feed(account)?, &version)?;
    let is_useful = !items.is_empty() && is_late(&version.record, &reader.heads(account)?);
    drop(reader);
    if is_useful && !was_wanted {
        return Ok(());
    }
    let is_reviewed = is_useful && account == home.account()?;
    home.store().write(|writer| {
        if writer
            .late_version(account)?
            .is_none_or(|now| now.record != version.record)
        {
            return Ok(());
        }
        if is_reviewed {
            late_work::offer(home, writer, &version.record, items)?;
            (version.blocks, version.is_done) = (HashMap::new(), true);
        }
        match is_useful {
            true => writer.put_late_version(&version)?,
            false => writer.remove_late_version(account)?,
        }
        Ok(())
    })
}
