//! Computes a feed's new tree from a record and its delta, without requesting any blocks.

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    delta::{Delta, DeltaError},
    feed::{
        check,
        error::{Budget, TreeError},
        model::{Item, ItemId},
        set::Changes,
        tree::{PathChanges, merge},
    },
    heads::Insert,
    record::SignedRecord,
    verify::Verified,
};
use ourspace_store::ChangeScope;
use ourspace_store::{StoreError, Writer};

use super::{
    error::MirrorError,
    records::{Taken, current, retained, take_one},
    signed::{is_beside, keep_before},
    text_limit,
};
use crate::home::Home;

/// The outcome of applying a record and its delta.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Applied {
    /// The new tree is complete except for media, and nothing was fetched.
    Whole {
        /// The root, as signed.
        root: Cid,
    },
    /// The record is a duplicate, stale, or not relevant to this node.
    Nothing(Taken),
    /// The tree must be fetched. The delta's new posts are already shown, since the signature and
    /// hash authenticate them.
    Fetch {
        /// The posts shown ahead of their tree.
        early: Vec<ItemId>,
    },
}

/// Applies a record and its delta.
///
/// # Errors
/// [`MirrorError::NotTheDelta`] if the delta does not match the record; [`MirrorError::Store`],
/// [`MirrorError::Home`]. Nothing is stored.
pub fn apply(
    home: &Home,
    record: &Verified<SignedRecord>,
    delta: &[u8],
) -> Result<Applied, MirrorError> {
    let own = home.account()?;
    let account = record.record().account;
    let delta = match Delta::from_bytes(delta, &record.record().delta) {
        Ok(delta) => Some(delta),
        Err(DeltaError::TooLarge | DeltaError::HashMismatch) => {
            return Err(MirrorError::NotTheDelta);
        }
        // The author signed an invalid delta, but the tree may still be valid.
        Err(DeltaError::Malformed(_) | DeltaError::Source(_)) => None,
    };
    let delta = match delta {
        Some(delta)
            if delta.is_allowed(record.record().timestamp)
                && text_limit::admits(home, account, &delta.changes)? =>
        {
            Some(delta)
        }
        _ => None,
    };
    if let Some(delta) = delta.as_ref().filter(|_| account != own) {
        let done = home.store().write(|writer| {
            let taken = take_one(writer, home, record).map_err(Stop::Failed)?;
            if !taken.is_new() {
                return Ok(Applied::Nothing(taken));
            }
            writer.set_scope(ChangeScope::People);
            recompute(writer, record, delta)
        });
        match done {
            Err(Stop::Another) => {}
            Err(Stop::Failed(error)) => return Err(error),
            Ok(applied) => return Ok(applied),
        }
    }
    home.store().write(|writer| {
        let taken = take_one(writer, home, record)?;
        if !matches!(taken, Taken::Among(Insert::New)) {
            return Ok(Applied::Nothing(taken));
        }
        let changes = delta.map(|delta| delta.changes).unwrap_or_default();
        let early = match account == own {
            true => Vec::new(),
            false => {
                let heads = writer.heads(account)?;
                let trees = writer.trees(account)?;
                if !changes.items.is_empty() && is_beside(&heads, &trees, record.record().root) {
                    // Preserve the other device's tree so it can still be served as signed.
                    keep_before(writer, account, &changes.items)?;
                }
                show_early(writer, account, &changes)?
            }
        };
        Ok(Applied::Fetch { early })
    })
}

/// Takes a record with changes from another source than its delta, if they turn the tree `base`
/// into the signed one. Otherwise nothing is taken.
pub(crate) fn apply_changes(
    home: &Home,
    record: &Verified<SignedRecord>,
    base: Cid,
    changes: Changes,
) -> Result<bool, MirrorError> {
    let account = record.record().account;
    let delta = Delta {
        base: Some(base),
        changes,
    };
    let done = home.store().write(|writer| {
        let taken = take_one(writer, home, record).map_err(Stop::Failed)?;
        let is_only_head = current(&writer.heads(account)?) == [record.record().root];
        if !matches!(taken, Taken::Among(Insert::New | Insert::Known))
            || !is_only_head
            || base == record.record().root
            || writer.outdated(account)?.is_some()
        {
            return Err(Stop::Another);
        }
        recompute(writer, record, &delta)
    });
    match done {
        Ok(_) => Ok(true),
        Err(Stop::Another) => Ok(false),
        Err(Stop::Failed(error)) => Err(error),
    }
}

/// Why a tree was not recomputed.
enum Stop {
    /// The result differs from the signed tree, or is too expensive to compute.
    Another,
    Failed(MirrorError),
}

impl From<StoreError> for Stop {
    fn from(error: StoreError) -> Self {
        match error {
            // The base tree's blocks are untrusted, and not all are stored.
            StoreError::Dag(_) => Self::Another,
            error => Self::Failed(error.into()),
        }
    }
}

/// Applies a delta to the stored tree.
fn recompute(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    delta: &Delta,
) -> Result<Applied, Stop> {
    let account = record.record().account;
    let old = writer.root(account)?.map(|root| root.cid);
    if old != delta.base || !follows_a_parent(writer, record, old)? {
        return Err(Stop::Another);
    }
    let early = writer.take_early(account)?;
    let paths = changed(writer, account, &delta.changes)?;
    let new = writer.update_tree(account, &paths)?;
    if new.cid != record.record().root {
        return Err(Stop::Another);
    }
    release(writer, &paths)?;
    writer.advance_tree(account, old, new)?;
    writer.put_last_whole(record)?;
    if record.record().parents.len() > 1 || !early.is_empty() {
        match retained(writer, account, &writer.heads(account)?)?[..] == [new.cid] {
            true => writer.drop_foreign(account)?,
            false => put_back(writer, account, &early).map_err(Stop::Failed)?,
        }
    }
    Ok(Applied::Whole { root: new.cid })
}

fn changed(writer: &Writer<'_>, account: Account, changes: &Changes) -> Result<PathChanges, Stop> {
    let mut feed = writer.feed(account)?;
    merge(&mut feed, account, changes, Budget::FOLLOWED).map_err(|error| match error {
        TreeError::State(_) => Stop::Failed(error.into()),
        TreeError::Renderer(_) | TreeError::Budget(_) | TreeError::Path { .. } => Stop::Another,
    })
}

/// The base must be the root of one of the record's parents, if all of these are known.
fn follows_a_parent(
    writer: &Writer<'_>,
    record: &Verified<SignedRecord>,
    base: Option<Cid>,
) -> Result<bool, StoreError> {
    let heads = writer.heads(record.record().account)?;
    let parents = &record.record().parents;
    let known: Vec<Cid> = heads
        .iter()
        .filter(|head| parents.contains(&head.digest()))
        .map(|head| head.record().root)
        .collect();
    Ok(known.len() < parents.len() || known.is_empty() || base.is_some_and(|b| known.contains(&b)))
}

/// Drops media files that were removed from a feed, unless another feed uses them.
pub(super) fn release(writer: &Writer<'_>, paths: &PathChanges) -> Result<(), StoreError> {
    for (path, _) in paths.iter().filter(|(_, link)| link.is_none()) {
        if let Some(cid) = check::forms::media_cid(path).and_then(|cid| cid.parse().ok()) {
            writer.release(cid)?;
        }
    }
    Ok(())
}

/// Restores posts that were shown ahead of their tree.
pub(super) fn put_back(
    writer: &Writer<'_>,
    account: Account,
    early: &[Item],
) -> Result<(), MirrorError> {
    if !early.is_empty() {
        keep_before(writer, account, early)?;
    }
    for item in early {
        writer.put_early(account, item)?;
    }
    Ok(())
}

/// Shows the new posts of a delta.
fn show_early(
    writer: &Writer<'_>,
    account: Account,
    changes: &Changes,
) -> Result<Vec<ItemId>, StoreError> {
    if !changes.tombstones.is_empty() {
        // The author may have deleted a post that is shown ahead of its tree.
        let dead = |item: &Item| changes.tombstones.iter().any(|dead| dead.id == item.id);
        for item in writer.take_early(account)? {
            if !dead(&item) {
                writer.put_early(account, &item)?;
            }
        }
    }
    let mut early = Vec::new();
    for item in &changes.items {
        let dead = changes.tombstones.iter().any(|dead| dead.id == item.id);
        if !dead && writer.put_early(account, item)? {
            early.push(item.id);
        }
    }
    Ok(early)
}
