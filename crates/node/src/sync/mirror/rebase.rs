//! Rebases the user's feed after a revocation: the posts it retains, plus those this device may
//! add.
//!
//! The revoking device may have missed the newest posts of a device that stays authorized. Those
//! are added again if that device's grant was issued with the revocation. A device that was
//! reauthorized later may be the lost one, recovered: its posts, and all others that are not
//! retained, are set [aside](crate::identity::orphaned_posts).

use crate::identity::device_trust;
use std::collections::BTreeMap;

use ourspace_protocol::{
    feed::{
        model::{Item, ItemId},
        pages::List,
        set::Changes,
        state::{FeedState as _, Span},
    },
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use ourspace_store::{StoreError, Writer};

use super::{
    batch::{Batch, take_in},
    error::MirrorError,
};
use crate::{
    home::Home,
    identity::{Identity, orphaned_posts::put_aside},
    publishing::publish::{Published, When, publish_as},
};

/// Replaces the local feed with the one that a revocation retains.
pub(super) fn start_over(
    home: &Home,
    writer: &Writer<'_>,
    identity: &Identity,
    now: Millis,
    head: &Verified<SignedRecord>,
    whole: Batch,
) -> Result<Published, MirrorError> {
    let own = identity.account;
    let before = posts(writer, identity)?;
    // If another copy of this device has signed in the new epoch, the key is trusted either way.
    let is_fork = head.signer() == identity.device.address();
    let authored = match is_fork || may_add(writer, identity)? {
        true => writer.authored()?,
        false => {
            // Also prevents a later revocation from re-adding these changes.
            writer.forget_authored()?;
            Changes::default()
        }
    };
    writer.renew_feed(own)?;
    take_in(writer, whole)?;
    let when = When {
        merging: Some(head.digest()),
        ..When::at(now)
    };
    let published = publish_as(writer, identity, when, None, |_| Ok(authored))?;
    let feed = writer.feed(own)?;
    let mut left = Vec::new();
    for (id, versions) in before {
        let kept = feed.versions(id)?;
        if feed.tombstone(id)?.is_none() && versions.iter().any(|one| !kept.contains(one)) {
            left.extend(versions);
        }
    }
    put_aside(home, own, head.record().epoch, left)?;
    writer.feed_is_renewed(own)?;
    Ok(published)
}

/// All versions of the stored posts.
fn posts(
    writer: &Writer<'_>,
    identity: &Identity,
) -> Result<BTreeMap<ItemId, Vec<Item>>, MirrorError> {
    let all = Span {
        after: None,
        until: None,
    };
    let feed = writer.feed(identity.account)?;
    let mut posts = BTreeMap::new();
    for item in feed.items(List::Posts, all)? {
        let versions = match item.edits {
            0 => vec![item.clone()],
            _ => feed.versions(item.id)?,
        };
        posts.insert(item.id, versions);
    }
    Ok(posts)
}

/// Whether to reapply local changes, which requires a grant issued with the revocation. Without a
/// current grant, signing fails and the merge is retried after reauthorization.
fn may_add(writer: &Writer<'_>, identity: &Identity) -> Result<bool, StoreError> {
    let heads = writer.heads(identity.account)?;
    let grant = &identity.grant.get().grant;
    // A device that is newer than the revocation cannot be the lost one.
    let revocation = heads.iter().find(|head| head.get().grant.is_none());
    let times = revocation.zip(device_trust::joined(writer.private())?);
    let is_newer = times.is_some_and(|(head, joined)| head.record().timestamp < joined);
    Ok(grant.epoch < heads.epoch() || is_newer || device_trust::stayed(&heads, grant))
}
