//! Merges another device's version of the user's feed into the local one.
//!
//! If the other tree includes all local changes, it is adopted. Otherwise this device publishes the
//! union, in a record with both as parents. After a revocation, the content it retains replaces the
//! local feed, and only changes authored on this device are reapplied.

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
use crate::home::catch_up::CatchUp;
use crate::{
    home::{Home, copies},
    identity::{Identity, device_key_of, forks, new_grants},
    publishing::publish::{PublishError, When, publish_as},
};

/// The outcome of merging another device's head.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merged {
    /// Its tree was already stored.
    Here,
    /// Its tree includes all local changes and was adopted without a new record.
    Taken,
    /// The merged feed was published with this root.
    Published(Cid),
}

/// Merges another device's head into the user's feed. Its media is fetched afterwards by
/// [`media`](super::media()).
///
/// The merge is atomic, so a concurrent local post never builds on a half-merged feed.
///
/// # Errors
/// [`MirrorError`]; nothing is merged, and the next call reuses the blocks already fetched.
pub async fn merge(
    home: &Home,
    head: &Verified<SignedRecord>,
    now: Millis,
    session: &mut dyn Session,
    watch: &mut (dyn FnMut(Progress) + Send),
) -> Result<Merged, MirrorError> {
    let is_fork = home.store().read()?.private()?.unmerged_fork()?.as_ref() == Some(head);
    if is_fork && (home.store()).write(|writer| forks::close_if_included(writer, head))? {
        return Ok(Merged::Here);
    }
    let whole = match Fetcher::begin(home, head)? {
        Some(mut fetcher) => fetch(home, &mut fetcher, session, watch).await?,
        None => None,
    };
    let Some(whole) = whole else {
        home.store().write(|writer| {
            writer.private().close_late_fork(head.digest(), true)?;
            writer.private().close_fork(Some(head.digest()))
        })?;
        return Ok(Merged::Here);
    };
    let device = device_key_of(home).map_err(PublishError::from)?.address();
    if let Some(grant) = new_grants::find(&whole.changes.items, head.record(), device) {
        home.store().write(|writer| writer.put_grant(&grant))?;
    }
    let identity = Identity::load(home);
    home.store().write(|writer| {
        let own = head.record().account;
        let outdated = writer.outdated(own)?;
        let epoch = writer.heads(own)?.epoch().max(outdated.unwrap_or(0));
        if head.record().epoch < epoch {
            // A device was revoked meanwhile, so its records must be rejected.
            return Err(MirrorError::Outdated(own));
        }
        let is_late = writer.private().close_late_fork(head.digest(), true)?;
        let is_fork = forks::note_merged(writer, head, &whole.changes)?;
        if !CatchUp::of(writer.private()).may_publish()? {
            if head.signer() != device && !is_fork {
                return Err(PublishError::Behind.into());
            }
            // A later record from this key, or one that includes it, supersedes the backup. Still
            // newer ones may exist.
            if outdated.is_some() {
                writer.renew_feed(own)?;
            }
            commit_one(writer, whole)?;
            return Ok(Merged::Taken);
        }
        if outdated.is_some() {
            let identity = identity.map_err(PublishError::from)?;
            let published = start_over(home, writer, &identity, now, head, whole)?;
            return Ok(match published.changed {
                true => Merged::Published(published.root),
                false => Merged::Taken,
            });
        }
        if !is_fork && !is_late && holds_all(writer, device, head)? {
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
        if is_late && published.changed && head.signer() == device {
            copies::note_rollback(writer)?;
        }
        Ok(Merged::Published(published.root))
    })
}

/// Fetches all new parts of the tree, saving blocks as they arrive so a retry can resume.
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

/// Whether another device's head includes all local changes: either the local feed is empty, or its
/// record is a parent of the head and `device` has no concurrent head.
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
