//! Inserts records into an account's heads and determines which trees to fetch.

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    heads::{Heads, Insert},
    record::SignedRecord,
    verify::{KnownGrants, Verified, verify_grant},
};
use ourspace_store::ChangeScope;
use ourspace_store::{Reader, StoreError, Tree, TreeState, Writer};

use super::{error::MirrorError, late};
use crate::{
    home::Home,
    identity::{device_key_of, forks, successors},
};

/// The outcome of ingesting a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// The result of inserting it into the account's heads.
    Among(Insert),
    /// Ignored because the account is not followed.
    NotFollowed,
    /// The account is blocked, or has moved: it was left alone.
    Denied,
}

impl Taken {
    /// Whether the record is a new head. If so, it should be forwarded, and [`wanted`] lists the
    /// trees to fetch.
    #[must_use]
    pub fn is_new(self) -> bool {
        self == Self::Among(Insert::New)
    }
}

/// Ingests verified records of any accounts in one transaction and returns each outcome.
///
/// # Errors
/// [`MirrorError::Store`], [`MirrorError::Home`]; nothing is stored.
pub fn take(home: &Home, records: &[Verified<SignedRecord>]) -> Result<Vec<Taken>, MirrorError> {
    home.store().write(|writer| {
        let own = home.account()?;
        if records.iter().all(|one| one.record().account != own) {
            writer.set_scope(ChangeScope::People);
        }
        let take = |record| take_one(writer, home, record);
        records.iter().map(take).collect()
    })
}

/// Ingests one record within a larger transaction.
pub(super) fn take_one(
    writer: &Writer<'_>,
    home: &Home,
    record: &Verified<SignedRecord>,
) -> Result<Taken, MirrorError> {
    let own = home.account()?;
    let account = record.record().account;
    if writer.denies_account(account)?
        || account != own && successors::is_frozen(writer.private(), account)?
    {
        return Ok(Taken::Denied);
    }
    if account != own && writer.follow(account)?.is_none() {
        return Ok(Taken::NotFollowed);
    }
    // Reading heads verifies them, so skip that in the common case of the first epoch.
    let before = match record.record().epoch {
        0 => Heads::new(),
        _ => writer.heads(account)?,
    };
    let insert = writer.put_record(record)?;
    if account == own
        && insert != Insert::Known
        && let Ok(device) = device_key_of(home).map(|key| key.address())
    {
        if record.signer() == device {
            forks::check(writer, record, insert == Insert::New)?;
        } else if insert == Insert::Older {
            forks::check_other_device(writer, record, device)?;
        }
    }
    if insert == Insert::Older {
        late::want(writer, own, record)?;
    }
    if insert == Insert::New {
        // An unfinished download of the previous tree takes space too.
        writer.private().note_hosted_change(account)?;
        let heads = writer.heads(account)?;
        if record.record().epoch > before.epoch() {
            late::keep(home, writer, account, &before, &heads)?;
            revoked(writer, account, &heads)?;
        }
        if account == own {
            remember_device(writer, record)?;
        } else if writer.outdated(account)?.is_none() {
            // An outdated feed's blocks are needed to build its replacement.
            promote(writer, account, &heads)?;
        }
    }
    Ok(Taken::Among(insert))
}

/// Stores a record's grant, which is how the user's devices learn of each other.
fn remember_device(writer: &Writer<'_>, record: &Verified<SignedRecord>) -> Result<(), StoreError> {
    let Some(granted) = &record.get().grant else {
        return Ok(());
    };
    match verify_grant(&granted.to_bytes(), &mut KnownGrants::new()) {
        Ok(grant) => writer.put_grant(&grant),
        // The record is verified, so its grant is valid.
        Err(_) => Ok(()),
    }
}

/// Discards what revoked devices published after the retained root. If the stored tree is not the
/// new epoch's first, it is replaced once that tree is fully fetched. Until then it is still shown
/// and served, so the feed stays available while its author is offline.
fn revoked(writer: &Writer<'_>, account: Account, heads: &Heads) -> Result<(), StoreError> {
    let kept = heads.newest().map(|head| head.record().root);
    let only = (writer.trees(account)?.iter()).all(|tree| Some(tree.root.cid) == kept)
        && !writer.holds_more(account)?;
    match writer.root(account)?.map(|root| root.cid) {
        root if only && (root.is_none() || root == kept) => Ok(()),
        _ => {
            // Discard partly fetched versions, which no peer will serve in full.
            writer.forget_fetched(account)?;
            writer.outdate_feed(account, heads.epoch())
        }
    }
}

/// Switches reading and serving to the newest head whose tree is stored, and drops trees that no
/// head references.
pub(super) fn promote(
    writer: &Writer<'_>,
    account: Account,
    heads: &Heads,
) -> Result<(), StoreError> {
    let trees = writer.trees(account)?;
    let here = |root: &Cid| {
        trees
            .iter()
            .find(|tree| is_here(&trees, *root) && tree.root.cid == *root)
    };
    let Some(tree) = current(heads).iter().find_map(here) else {
        return Ok(());
    };
    let roots = retained(writer, account, heads)?;
    if let [_] = &roots[..] {
        // The diverged versions have been merged.
        writer.drop_foreign(account)?;
    }
    let stale = |tree: &&Tree| !roots.contains(&tree.root.cid);
    let root = writer.root(account)?.map(|root| root.cid);
    if root == Some(tree.root.cid) && !trees.iter().any(|tree| stale(&tree)) {
        return Ok(());
    }
    let root = tree.root;
    let state = tree.state;
    writer.adopt_tree(account, root, &[], &roots)?;
    writer.put_tree_state(account, root, state)
}

/// Returns the heads whose trees must be fetched, newest first: those not merged, stored or
/// rejected. For the user's account, these are its other devices' heads, between a fork and the late ones.
///
/// # Errors
/// [`MirrorError::Store`].
pub fn wanted(home: &Home, account: Account) -> Result<Vec<Verified<SignedRecord>>, MirrorError> {
    let reader = home.store().read()?;
    let mut all = wanted_in(&reader, account)?;
    if account != home.account()? {
        return Ok(all);
    }
    let epoch = reader.heads(account)?.epoch();
    let is_current = |fork: &Verified<SignedRecord>| fork.record().epoch >= epoch;
    if let Some(fork) = reader.private()?.unmerged_fork()?.filter(is_current) {
        all.retain(|head| head.digest() != fork.digest());
        all.insert(0, fork);
    }
    if reader.outdated(account)?.is_none() {
        all.extend(
            reader
                .private()?
                .late_forks()?
                .into_iter()
                .filter(is_current),
        );
    }
    Ok(all)
}

/// Whether the user's feed lacks the changes of one of its heads.
pub(crate) fn lacks_own_head(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(reader.outdated(own)?.is_some() || !wanted_in(reader, own)?.is_empty())
}

pub(super) fn wanted_in(
    reader: &Reader<'_>,
    account: Account,
) -> Result<Vec<Verified<SignedRecord>>, StoreError> {
    let heads = reader.heads(account)?;
    let trees = reader.trees(account)?;
    if let Some(epoch) = reader.outdated(account)? {
        // Ignore the stored trees: all content must come from the new epoch.
        if heads.epoch() < epoch {
            return Ok(Vec::new());
        }
        let refused: Vec<Tree> = trees.into_iter().filter(is_refused).collect();
        return Ok(missing(&heads, None, &refused));
    }
    let root = reader.root(account)?.map(|root| root.cid);
    Ok(missing(&heads, root, &trees))
}

fn is_refused(tree: &Tree) -> bool {
    tree.state == TreeState::Refused
}

/// The heads whose content is stored. One that another head has merged counts once no head is missing.
pub(crate) fn stored_heads(
    reader: &Reader<'_>,
    account: Account,
) -> Result<Vec<Verified<SignedRecord>>, StoreError> {
    let heads = reader.heads(account)?;
    let mut trees = reader.trees(account)?;
    trees.retain(|tree| !is_refused(tree));
    let missing = missing(&heads, reader.root(account)?.map(|root| root.cid), &trees);
    let mut stored = match missing.is_empty() {
        true => Vec::from_iter(heads.iter()),
        false => heads.frontier(),
    };
    stored.retain(|head| !missing.contains(head));
    Ok(stored.into_iter().cloned().collect())
}

fn missing(heads: &Heads, root: Option<Cid>, trees: &[Tree]) -> Vec<Verified<SignedRecord>> {
    let known = |head: &Verified<SignedRecord>| {
        let cid = head.record().root;
        Some(cid) == root || trees.iter().any(|tree| tree.root.cid == cid)
    };
    let frontier = heads.frontier().into_iter();
    frontier.filter(|head| !known(head)).cloned().collect()
}

/// The roots of the unmerged heads, whose trees are retained.
pub(super) fn current(heads: &Heads) -> Vec<Cid> {
    heads
        .frontier()
        .into_iter()
        .map(|head| head.record().root)
        .collect()
}

/// The same, and the root of a version that the author has [lost](super::lost).
pub(super) fn retained(
    writer: &Writer<'_>,
    account: Account,
    heads: &Heads,
) -> Result<Vec<Cid>, StoreError> {
    let lost = writer.lost_version(account)?;
    let mut roots = current(heads);
    roots.extend(lost.map(|one| one.record.record().root));
    Ok(roots)
}

/// Whether a tree's sources are all in the feed.
pub(super) fn is_here(trees: &[Tree], root: Cid) -> bool {
    let found = trees.iter().find(|tree| tree.root.cid == root);
    found.is_some_and(|tree| tree.state != TreeState::Refused)
}
