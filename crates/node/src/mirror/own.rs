//! The own feed on another device: into the own one.
//!
//! Where the other device knew all that this one has, its tree is simply taken; else what it
//! has besides is published from here, in a record that names both. Where a revocation says what is kept, that takes
//! the place of what is here, and only what was authored on this device is added.

use std::mem;

use ourspace_protocol::{
    account::Account, dag::Cid, record::SignedRecord, seams::Session, time::Millis,
    verify::Verified,
};
use ourspace_store::Writer;

use super::{
    batch::{Batch, commit_one},
    error::MirrorError,
    fetch::{Fetcher, Progress},
    rebase::start_over,
};
use crate::{
    home::Home,
    identity::{Identity, device_key_of},
    publish::{PublishError, When, publish_as},
    restore_guard::{Behind, behind_in},
};

/// What became of another device's head.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merged {
    /// Its tree was here already.
    Here,
    /// It holds all that this device has: its tree is the own one now, and no record was
    /// needed.
    Taken,
    /// What it has besides was published from here, with this root.
    Published(Cid),
}

/// Merges the head of another device of the own account into the own feed. Its media are
/// fetched by [`media`](super::media()) afterwards.
///
/// All of it is taken at once: what a person publishes from here meanwhile must not stand on half of what the other
/// device has.
///
/// # Errors
/// [`MirrorError`]; nothing was taken then, and the next call goes on with the blocks that have come.
pub async fn merge(
    home: &Home,
    head: &Verified<SignedRecord>,
    now: Millis,
    session: &mut dyn Session,
    watch: &mut (dyn FnMut(Progress) + Send),
) -> Result<Merged, MirrorError> {
    let Some(mut fetcher) = Fetcher::begin(home, head)? else {
        return Ok(Merged::Here);
    };
    let Some(whole) = fetch(home, &mut fetcher, session, watch).await? else {
        return Ok(Merged::Here);
    };
    let device = device_key_of(home).map_err(PublishError::from)?.address();
    let identity = Identity::load(home);
    home.store().write(|writer| {
        let own = head.record().account;
        let outdated = writer.outdated(own)?;
        let epoch = writer.heads(own)?.epoch().max(outdated.unwrap_or(0));
        if head.record().epoch < epoch {
            // A device was taken back meanwhile: what it has signed must not come in any more.
            return Err(MirrorError::Outdated(own));
        }
        if behind_in(writer)? == Some(Behind::Own) {
            if head.signer() != device {
                return Err(PublishError::Behind.into());
            }
            // What this key has signed later holds all that the backup does, and there may be still more.
            if outdated.is_some() {
                writer.renew_feed(own)?;
            }
            commit_one(writer, whole)?;
            return Ok(Merged::Taken);
        }
        if outdated.is_some() {
            let identity = identity.map_err(PublishError::from)?;
            let published = start_over(home, writer, (&identity, now), (head, whole))?;
            return Ok(match published.changed {
                true => Merged::Published(published.root),
                false => Merged::Taken,
            });
        }
        if holds_all(writer, device, head)? {
            commit_one(writer, whole)?;
            return Ok(Merged::Taken);
        }
        let identity = identity.map_err(PublishError::from)?;
        let when = When {
            merging: Some(head.digest()),
            ..When::at(now)
        };
        writer.forget_fetched(identity.account)?;
        let published = publish_as(writer, &identity, when, None, |_| Ok(whole.changes))?;
        Ok(Merged::Published(published.root))
    })
}

/// All that is new of the tree. Its blocks are kept as they come, for the next time if there must be one.
async fn fetch(
    home: &Home,
    fetcher: &mut Fetcher<'_>,
    session: &mut dyn Session,
    watch: &mut (dyn FnMut(Progress) + Send),
) -> Result<Option<Batch>, MirrorError> {
    let own = home.account()?;
    let mut all: Option<Batch> = None;
    while !all.as_ref().is_some_and(Batch::is_last) {
        let next = fetcher.next(session).await;
        if next.is_err() {
            fetcher.rescue()?;
        }
        let Some(mut batch) = next? else { break };
        let blocks = mem::take(&mut batch.nodes);
        home.store()
            .write(|writer| writer.put_fetched(own, &blocks, &[]))?;
        fetcher.committed();
        watch(fetcher.progress());
        match &mut all {
            Some(all) => all.join(batch),
            None => all = Some(batch),
        }
    }
    Ok(all)
}

/// Whether a head of another device holds all that is here: there is nothing here, or the
/// head names the record of what is here as its parent, and nothing that this `device` has signed is left
/// beside it.
fn holds_all(
    writer: &Writer<'_>,
    device: Account,
    head: &Verified<SignedRecord>,
) -> Result<bool, MirrorError> {
    let own = head.record().account;
    let Some(root) = writer.root(own)? else {
        return Ok(true);
    };
    let heads = writer.heads(own)?;
    let parents = &head.record().parents;
    let mut same = heads.iter().filter(|other| other.record().root == root.cid);
    Ok(same.any(|other| parents.contains(&other.digest())) && !heads.stands_beside(device, head))
}
