//! Publishing: the single write path of the user's feed.
//!
//! The change to the item set, the resulting tree, the record that names the tree, the outbox entry
//! that will announce it and the stored files it needs are committed in one durable, atomic
//! transaction: a crash leaves all of it or none.

mod before;

use ourspace_protocol::{
    announcement::Announcement,
    dag::{Cid, Link},
    delta::{Delta, DeltaError},
    eip712::TypedData as _,
    feed::{
        check,
        error::{Budget, TreeError},
        model::{Profile, Stamped},
        set::Changes,
        state::{FeedState as _, StateError},
        tree::{PathChanges, merge},
    },
    grant::SignedGrant,
    hash::sha256,
    heads::Heads,
    limits, notice,
    record::{Record, SignedRecord},
    seams::{Signer as _, SignerError},
    signature::{Scheme, Signature},
    time::{Millis, rfc3339},
    verify::{Context, KnownGrants, Refusal, Verified, verify},
};
use ourspace_store::{Feed, Stage, StoreError, Writer};

use crate::{
    home::Home,
    identity::{Identity, IdentityError, restore_guard},
    publishing::mailbox,
};
use before::{check_changes, check_current, remember};

/// Publishing failed, and nothing was stored.
#[derive(Debug, thiserror::Error)]
pub enum PublishError {
    /// This machine cannot sign.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// An item, profile, follow or tombstone breaks a rule of the format.
    #[error(transparent)]
    Item(#[from] check::ItemError),
    /// The tree cannot be computed.
    #[error(transparent)]
    Tree(#[from] TreeError),
    /// The grant has expired.
    #[error(
        "this device's authorization expired on {}; renew it with `ourspace device renew`",
        rfc3339(*.0)
    )]
    Expired(Millis),
    /// The clock is earlier than the grant or the content being published.
    #[error(
        "this computer's clock says {}, but the feed was last changed or this device was authorized at {}; correct the clock and try again. If it was wrong then, run `ourspace repair --clock`",
        rfc3339(*.now), rfc3339(*.last)
    )]
    ClockBehind {
        /// The clock's current time.
        now: Millis,
        /// When the grant or the change was made.
        last: Millis,
    },
    /// The device's last record is in the future: the clock was ahead then or is behind now.
    #[error(
        "this device last signed on {}, which is ahead of this computer's clock ({}). If it is wrong now, correct the clock and try again. If it was wrong then, run `ourspace repair --clock`",
        rfc3339(*.last), rfc3339(*.now)
    )]
    SignedAhead {
        /// The clock's current time.
        now: Millis,
        /// When the last record was made.
        last: Millis,
    },
    /// A revocation invalidated the local feed, and its replacement has not synced yet.
    #[error(
        "a device on this account was revoked from another device, and the updated feed has not synced yet; leave your node running (`ourspace`), then try again"
    )]
    Outdated,
    /// The data directory was restored with the backup's device key, and may lack newer posts.
    #[error(
        "this data directory was restored from a backup, and your node is still checking for newer posts so that none are lost. Leave it running (`ourspace`) and online, then try again; this usually takes under a minute. If you are sure there are none, run `ourspace publish --as-here`"
    )]
    Behind,
    /// It has to wait until this device has asked its sources.
    #[error("this device has yet to hear from a mirror or another node; keep it online")]
    Unheard,
    /// Signing failed.
    #[error(transparent)]
    Signer(#[from] SignerError),
    /// The new record failed verification.
    #[error("the new record is not valid ({0}); nothing was published")]
    InvalidRecord(#[from] Refusal),
    /// The user's request cannot be fulfilled.
    #[error("{0}")]
    Refused(Box<dyn std::error::Error + Send + Sync>),
}

impl PublishError {
    /// Refuses the user's request with a message for them.
    pub(crate) fn refused(why: impl Into<String>) -> Self {
        Self::Refused(why.into().into())
    }
}

impl From<StateError> for PublishError {
    fn from(error: StateError) -> Self {
        Self::Tree(error.into())
    }
}

/// The result of publishing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Published {
    /// Root of the feed.
    pub root: Cid,
    /// When it was signed.
    pub timestamp: Millis,
    /// Whether anything changed.
    pub changed: bool,
}

/// Applies a change to the user's feed and signs the new version.
///
/// `change` runs inside the transaction and sees the current feed.
///
/// # Errors
/// [`PublishError`]; nothing is changed.
pub fn publish(
    home: &Home,
    now: Millis,
    change: impl FnOnce(&Feed<'_>) -> Result<Changes, PublishError>,
) -> Result<Published, PublishError> {
    publish_with(home, now, None, change)
}

/// Like [`publish`], but the transaction also commits the files in `stage`, which the change
/// references. Files that are no longer referenced are dropped.
///
/// # Errors
/// [`PublishError`]; nothing is changed and `stage` is discarded.
pub fn publish_with(
    home: &Home,
    now: Millis,
    stage: Option<Stage<'_>>,
    change: impl FnOnce(&Feed<'_>) -> Result<Changes, PublishError>,
) -> Result<Published, PublishError> {
    publish_after(home, When::at(now), stage, change)
}

/// Like `publish_with`, but ensures a record later than `when.after`, even if nothing changes.
pub(crate) fn publish_after(
    home: &Home,
    when: When<'_>,
    stage: Option<Stage<'_>>,
    change: impl FnOnce(&Feed<'_>) -> Result<Changes, PublishError>,
) -> Result<Published, PublishError> {
    let identity = Identity::load(home)?;
    home.store()
        .write(|writer| publish_as(writer, &identity, when, stage, change))
}

/// The timing, parents and locations of a new record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct When<'p> {
    /// The current time.
    pub(crate) now: Millis,
    /// The new record must be later than this, to supersede a record of that time whose content
    /// this node already has.
    pub(crate) after: Millis,
    /// Another device's head that the change merges. The record lists it as a parent.
    pub(crate) merging: Option<[u8; 32]>,
    /// More heads whose feeds are a part of the change.
    pub(crate) includes: &'p [[u8; 32]],
    /// The feed's locations. Defaults to those of the newest record.
    pub(crate) places: Option<&'p [String]>,
}

impl When<'_> {
    /// Signs at `now`, with no other constraints.
    pub(crate) fn at(now: Millis) -> Self {
        Self {
            now,
            after: 0,
            merging: None,
            includes: &[],
            places: None,
        }
    }
}

/// Publishes within a larger transaction, as an identity that may not be stored yet.
pub(crate) fn publish_as(
    writer: &Writer<'_>,
    identity: &Identity,
    when: When<'_>,
    stage: Option<Stage<'_>>,
    change: impl FnOnce(&Feed<'_>) -> Result<Changes, PublishError>,
) -> Result<Published, PublishError> {
    let mut feed = writer.feed(identity.account)?;
    let changes = change(&feed)?;
    check_changes(&changes)?;
    if when.merging.is_none() {
        check_current(writer, identity)?;
        remember(writer, &feed, &changes)?;
    }
    if let Some(stage) = stage {
        writer.keep(stage)?;
    }
    let before = writer.root(identity.account)?;
    let concerned = mailbox::concerned(&feed, &changes)?;
    let paths = merge(&mut feed, identity.account, &changes, Budget::OWN)?;
    tracing::debug!(
        items = changes.items.len(),
        tombstones = changes.tombstones.len(),
        files = paths.len(),
        "rendered the changes"
    );
    let root = writer.update_tree(identity.account, &paths)?;
    release(writer, &paths)?;
    let work = Work {
        identity,
        before,
        root,
        when,
        concerned,
        unread: restore_guard::unread(writer)?,
    };
    work.sign(writer, changes)
}

/// Drops removed files that are not used elsewhere in the tree.
fn release(writer: &Writer<'_>, paths: &PathChanges) -> Result<(), StoreError> {
    let left = paths.iter().filter(|(_, link)| link.is_none());
    for (path, _) in left {
        if let Some(cid) = check::forms::media_cid(path).and_then(|cid| cid.parse().ok()) {
            writer.release(cid)?;
        }
    }
    Ok(())
}

struct Work<'i> {
    identity: &'i Identity,
    before: Option<Link>,
    root: Link,
    when: When<'i>,
    /// The accounts that the changed items previously concerned.
    concerned: mailbox::Concerned,
    /// This device's record whose tree was never fetched, if any.
    unread: Option<[u8; 32]>,
}

impl Work<'_> {
    fn sign(mut self, writer: &Writer<'_>, changes: Changes) -> Result<Published, PublishError> {
        let heads = writer.heads(self.identity.account)?;
        let device = self.identity.device.address();
        let own = heads.iter().find(|head| head.signer() == device);
        let merging = |head: &&Verified<SignedRecord>| Some(head.digest()) == self.when.merging;
        let merged = heads.iter().find(merging);
        // Sign a merge so that readers stop treating the other head as concurrent, unless that head
        // already includes and supersedes this feed.
        let stands = |head: &&Verified<SignedRecord>| {
            head.record().root == self.root.cid
                && head.record().timestamp > self.when.after
                && !heads.stands_beside(device, head)
        };
        if let Some(head) = merged.or(own).filter(stands) {
            return Ok(Published {
                root: self.root.cid,
                timestamp: head.record().timestamp,
                changed: false,
            });
        }
        let parents = heads.parents(device, &self.included(&heads));
        let left_out = |head: &&Verified<SignedRecord>| !parents.contains(&head.digest());
        if let Some(head) = merged.filter(left_out)
            && self.before.map(|link| link.cid) == Some(self.root.cid)
        {
            // There are more devices than a record can list as parents. Signing would add nothing
            // and prompt the other devices to sign again too.
            return Ok(Published {
                root: self.root.cid,
                timestamp: head.record().timestamp,
                changed: false,
            });
        }
        let timestamp = self.timestamp(&heads, &parents, changes.newest())?;
        check::bounded(&changes, timestamp)?;
        let name = writer.feed(self.identity.account)?.profile()?.display_name;
        let delta = self.delta(&heads, changes, name);
        let record = self.record(&heads, parents, timestamp, delta.as_deref())?;
        writer.put_record(&record)?;
        let previous = own.map_or(0, |head| head.record().timestamp);
        writer.private().put_own_record(&record, previous)?;
        writer.put_outgoing(&record, delta.as_deref())?;
        let concerned = std::mem::take(&mut self.concerned);
        self.tell_others(writer, &record, delta.as_ref(), concerned)?;
        tracing::debug!(
            root = %self.root.cid,
            timestamp,
            delta_bytes = delta.as_ref().map_or(0, Vec::len),
            "signed a new version of the feed"
        );
        Ok(Published {
            root: self.root.cid,
            timestamp,
            changed: true,
        })
    }

    /// Queues notices for the accounts that the change concerns.
    fn tell_others(
        &self,
        writer: &Writer<'_>,
        record: &Verified<SignedRecord>,
        delta: Option<&Vec<u8>>,
        concerned: mailbox::Concerned,
    ) -> Result<(), StoreError> {
        // Cannot fail: the record was built from this delta.
        match Announcement::of(record.clone(), delta.cloned()) {
            Ok(announcement) => mailbox::note(writer, announcement, concerned, self.when.now),
            Err(_) => Ok(()),
        }
    }

    /// Picks a timestamp strictly after the preceding records (including this device's), no earlier
    /// than the content (`newest`), within the grant, and consistent with the clock.
    ///
    /// A clock that is *ahead* is indistinguishable from inactivity: months between posts are
    /// normal, and this crate has no other time source. The user is therefore not prompted, and the
    /// grant's expiry bounds the damage. Once the clock is corrected, [`PublishError::SignedAhead`]
    /// reports the problem and how to fix it.
    fn timestamp(
        &self,
        heads: &Heads,
        parents: &[[u8; 32]],
        newest: Millis,
    ) -> Result<Millis, PublishError> {
        let grant = &self.identity.grant.get().grant;
        let device = self.identity.device.address();
        let after = |head: &Verified<SignedRecord>| head.record().timestamp.saturating_add(1);
        let too_far = |at: Millis| at > self.when.now.saturating_add(limits::CLOCK_SKEW);
        let own = heads.iter().find(|head| head.signer() == device);
        if let Some(own) = own.filter(|own| too_far(own.record().timestamp)) {
            return Err(PublishError::SignedAhead {
                now: self.when.now,
                last: own.record().timestamp,
            });
        }
        let followed = heads.iter().filter(|head| parents.contains(&head.digest()));
        let last = followed.chain(own).map(after).max().unwrap_or(0);
        let after = match self.when.after {
            0 => 0,
            after => after.saturating_add(1),
        };
        let least = last.max(grant.issued_at).max(newest).max(after);
        if too_far(least) {
            return Err(PublishError::ClockBehind {
                now: self.when.now,
                last: least,
            });
        }
        let timestamp = self.when.now.max(least);
        if timestamp > grant.expires_at {
            return Err(PublishError::Expired(grant.expires_at));
        }
        Ok(timestamp)
    }

    /// Encodes the delta. Returns `None` if it is too large or followers lack its base tree.
    ///
    /// A delta that concerns other accounts includes the author's display name, since they may not
    /// know the author. This name-only profile has no effect on nodes with the full profile.
    fn delta(
        &self,
        heads: &Heads,
        changes: Changes,
        display_name: Stamped<String>,
    ) -> Option<Vec<u8>> {
        let base = self.before.map(|link| link.cid);
        let named = base.is_none_or(|base| heads.iter().any(|head| head.record().root == base));
        if !named {
            return None;
        }
        let names = changes.profile.is_none()
            && display_name.written > 0
            && !notice::targets(&changes).is_empty();
        let mut delta = Delta { base, changes };
        if names {
            delta.changes.profile = Some(Profile {
                display_name,
                ..Profile::default()
            });
        }
        let mut bytes = delta.to_bytes();
        if names && matches!(bytes, Err(DeltaError::TooLarge)) {
            delta.changes.profile = None;
            bytes = delta.to_bytes();
        }
        match bytes {
            Ok(bytes) => Some(bytes),
            Err(DeltaError::TooLarge) => None,
            Err(error) => {
                tracing::warn!(%error, "no delta for this change; followers will download it instead");
                None
            }
        }
    }

    /// The heads that this version includes: those with its base tree, and the parents of this
    /// device's last record, unless that record's tree was never fetched.
    fn included(&self, heads: &Heads) -> Vec<[u8; 32]> {
        let before = self.before.map(|link| link.cid);
        let device = self.identity.device.address();
        let own = heads.iter().find(|head| head.signer() == device);
        let named = own
            .filter(|own| Some(own.digest()) != self.unread)
            .map_or(&[][..], |head| &head.record().parents);
        heads
            .iter()
            .filter(|head| {
                Some(head.record().root) == before || Some(head.digest()) == self.when.merging
            })
            .map(Verified::digest)
            .chain(named.iter().chain(self.when.includes).copied())
            .collect()
    }

    fn record(
        &self,
        heads: &Heads,
        parents: Vec<[u8; 32]>,
        timestamp: Millis,
        delta: Option<&[u8]>,
    ) -> Result<Verified<SignedRecord>, PublishError> {
        let Identity {
            account,
            device,
            grant,
        } = self.identity;
        let newest = heads
            .newest()
            .map(|head| head.record().locations.as_slice());
        let places = self.when.places.or(newest).unwrap_or_default();
        let mut record = Record {
            account: *account,
            epoch: grant.get().grant.epoch,
            timestamp,
            root: self.root.cid,
            parents,
            delta: delta.map_or([0; 32], sha256),
            locations: places.to_vec(),
            grant: grant.digest(),
        };
        // More devices leave less space, so drop inherited locations until the record fits.
        while self.when.places.is_none()
            && !record.locations.is_empty()
            && signed(&record, grant, Signature([0; 64])).to_bytes().len() > limits::RECORD_BYTES
        {
            record.locations.pop();
        }
        let signature = device.sign(&record.signing_hash(Scheme::TypedData))?;
        let signed = signed(&record, grant, signature);
        let context = Context {
            now: self.when.now.max(timestamp),
            highest_epoch: heads.epoch(),
        };
        Ok(verify(
            &signed.to_bytes(),
            context,
            &mut KnownGrants::new(),
        )?)
    }
}

fn signed(record: &Record, grant: &Verified<SignedGrant>, signature: Signature) -> SignedRecord {
    SignedRecord {
        record: record.clone(),
        scheme: Scheme::TypedData,
        signature,
        grant: Some(grant.get().clone()),
    }
}
