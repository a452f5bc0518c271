//! Unlocks a device that has signed with a clock that was ahead.
//!
//! Peers refuse records from the future, so none has what was published since. Its dates are moved to
//! just before now, in the same order, and the feed is signed again.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    Rng,
    post::{self, Proof},
};
use ourspace_protocol::{
    account::Account,
    carrier::Carrier,
    dag::Cid,
    feed::{
        model::Item,
        pages::List,
        set::Changes,
        state::{FeedState, Span, StateError},
    },
    grant::Grant,
    heads::Heads,
    limits::CLOCK_SKEW,
    record::Record,
    time::{Millis, rfc3339},
};
use ourspace_store::{Private, StoreError, Writer};
use ourspace_wallet::SecretKey;

use crate::{
    account::{
        devices::{self, Consent},
        draft_grant, sign_grant, signed_ahead,
    },
    home::Home,
    identity::{Identity, restore_guard},
    people::friends::{FriendError, receive},
    publishing::{
        attach::rng,
        publish::{PublishError, When, publish_as},
    },
    reading::item_ref::is_encrypted_post,
};

const ALL: Span = Span {
    after: None,
    until: None,
};

/// The new date of each one that is in the future.
type Dates = BTreeMap<Millis, Millis>;

/// Whether a grant is dated in the future. A revocation has the date of the grants that came with it.
pub(crate) fn needs_account_key(home: &Home, now: Millis) -> Result<bool, FriendError> {
    Ok(!future_grants(home.store().read()?.private()?, home.account()?, now)?.is_empty())
}

fn future_grants(
    private: Private<'_>,
    own: Account,
    now: Millis,
) -> Result<Vec<Grant>, StoreError> {
    let epoch = private.heads(own)?.epoch();
    let grants = private
        .grants(own)?
        .into_iter()
        .map(|one| one.get().grant.clone());
    Ok(grants
        .filter(|one| one.epoch >= epoch && one.issued_at > now + CLOCK_SKEW)
        .collect())
}

/// Redates the feed and, with the account's `key`, grants and a revocation. Returns whether anything
/// was ahead. The caller vouches for the clock.
pub(crate) fn run(home: &Home, now: Millis, key: Option<&SecretKey>) -> Result<bool, FriendError> {
    let mut identity = Identity::load(home)?;
    let own = identity.account;
    let device = identity.device.address();
    home.write(|writer| {
        let has_regranted = match key {
            Some(key) => regrant(writer, &mut identity, key, now)?,
            None if identity.grant.get().grant.issued_at > now + CLOCK_SKEW => {
                return Err(PublishError::refused(format!(
                    "this device's authorization starts on {}, and only the account key can correct \
                     that; enter your password if the key is stored here, or wait until then",
                    rfc3339(identity.grant.get().grant.issued_at)
                ))
                .into());
            }
            None => false,
        };
        let heads = writer.heads(own)?;
        let is_ahead = |signer| signed_ahead(&heads, signer, now).is_some();
        let revocation = heads.iter().find(|head| head.signer() == own && is_ahead(own)).zip(key);
        if !is_ahead(device) && revocation.is_none() {
            return Ok(has_regranted);
        }
        if revocation.is_some() {
            writer.remove_record(own, own)?;
        }
        let root = republish(writer, &identity, &heads, now)?;
        if let Some((old, key)) = revocation {
            let record = Record { timestamp: now, root, ..old.record().clone() };
            let signed = devices::sign_record(&record, Consent::Key(key), now)
                .map_err(|error| PublishError::refused(error.to_string()))?;
            writer.remove_record(own, device)?;
            writer.put_record(&signed)?;
            writer.put_outgoing(&signed, None)?;
        }
        receive::all(writer, own, now)?;
        restore_guard::note_redated(writer)?;
        Ok(true)
    })
}

/// Replaces the future grants with ones that start now, and returns whether there were any.
fn regrant(
    writer: &Writer<'_>,
    identity: &mut Identity,
    key: &SecretKey,
    now: Millis,
) -> Result<bool, PublishError> {
    let grants = future_grants(writer.private(), identity.account, now)?;
    for old in &grants {
        let new = sign_grant(
            draft_grant(old.account, old.device, old.successor_hash, old.epoch, now),
            key,
        )?;
        writer.put_grant(&new)?;
        if old.device == identity.device.address() {
            identity.grant = new;
        }
    }
    Ok(!grants.is_empty())
}

/// Signs the feed again with corrected dates, in place of this device's head. Returns its root.
fn republish(
    writer: &Writer<'_>,
    identity: &Identity,
    heads: &Heads,
    now: Millis,
) -> Result<Cid, FriendError> {
    let own = identity.account;
    let device = identity.device.address();
    let mut rng = rng()?;
    let mut all = whole(&writer.feed(own)?)?;
    let mut authored = writer.authored()?;
    let mut dates = Dates::new();
    each_date(&mut all, &mut |date| {
        dates.extend((*date > now).then_some((*date, 0)))
    });
    for (at, new) in (0..).zip(dates.values_mut().rev()) {
        *new = now - at;
    }
    for changes in [&mut all, &mut authored] {
        redate(writer.private(), identity, changes, &dates, now, &mut rng)?;
    }
    let replaced = heads.iter().find(|head| head.signer() == device);
    writer.renew_feed(own)?;
    writer.remove_record(own, device)?;
    // Like a merge, this is not recorded as authored here.
    let when = When {
        merging: Some([0; 32]),
        includes: replaced.map_or(&[][..], |head| &head.record().parents),
        places: heads.newest().map(|head| &head.record().locations[..]),
        ..When::at(now)
    };
    let published = publish_as(writer, identity, when, None, |_| Ok(all))?;
    writer.forget_authored()?;
    writer.put_authored(&authored, authored.profile.clone())?;
    writer.feed_is_renewed(own)?;
    Ok(published.root)
}

/// Every version of everything in a feed.
pub(crate) fn whole(feed: &impl FeedState) -> Result<Changes, StateError> {
    let mut items = Vec::new();
    for item in feed
        .items(List::Posts, ALL)?
        .into_iter()
        .chain(feed.items(List::Reactions, ALL)?)
    {
        match item.edits {
            0 => items.push(item),
            _ => items.extend(feed.versions(item.id)?),
        }
    }
    Ok(Changes {
        items,
        tombstones: feed.tombstones(ALL)?,
        profile: Some(feed.profile()?),
        follows: feed.follows()?,
    })
}

fn each_date(changes: &mut Changes, visit: &mut dyn FnMut(&mut Millis)) {
    changes
        .items
        .iter_mut()
        .for_each(|item| item_dates(item, visit));
    changes
        .tombstones
        .iter_mut()
        .for_each(|one| visit(&mut one.date));
    changes
        .follows
        .values_mut()
        .for_each(|one| visit(&mut one.written));
    if let Some(one) = &mut changes.profile {
        let fields = [
            &mut one.display_name.written,
            &mut one.bio.written,
            &mut one.avatar.written,
            &mut one.banner.written,
            &mut one.links.written,
            &mut one.tox.written,
            &mut one.email.written,
            &mut one.payments.written,
            &mut one.names.written,
            &mut one.language.written,
        ];
        fields
            .into_iter()
            .chain(one.more.values_mut().map(|one| &mut one.written))
            .for_each(visit);
    }
}

fn item_dates(item: &mut Item, visit: &mut dyn FnMut(&mut Millis)) {
    visit(&mut item.date);
    item.written.iter_mut().for_each(visit);
    item.written = item.written.filter(|written| *written != item.date);
}

/// Moves the dates. Those of an encrypted post are authenticated, so it is encrypted again with its keys.
fn redate(
    private: Private<'_>,
    identity: &Identity,
    changes: &mut Changes,
    dates: &Dates,
    now: Millis,
    rng: &mut Rng,
) -> Result<(), FriendError> {
    let own = identity.account;
    let keys = private.audience_keys(identity.account)?;
    let mut shift = |date: &mut Millis| *date = dates.get(date).copied().unwrap_or(*date).min(now);
    let is_ahead = |item: &Item| item.written() > now && is_encrypted_post(item);
    let encrypted: Vec<Item> = changes
        .items
        .extract_if(.., |item| is_ahead(item))
        .collect();
    each_date(changes, &mut shift);
    for mut item in encrypted {
        let payload = Carrier::read(&item)
            .map(|one| one.payload)
            .unwrap_or_default();
        let opened = post::open(own, &item, &keys)?.zip(post::current_key(&payload, &keys));
        let (mut opened, current) = opened.ok_or(FriendError::Unavailable)?;
        item_dates(&mut item, &mut shift);
        if opened.author == own {
            item_dates(&mut opened.post.item, &mut shift);
            if let Some(proof) = opened.post.proof.take() {
                opened.post.proof = Some(Proof::sign(
                    &opened.post.item,
                    proof.name.clone(),
                    proof.avatar().cloned(),
                    identity.grant.get(),
                    &identity.device,
                )?);
            }
        }
        let times = (item.date, item.written());
        changes.items.push(opened.post.seal(
            (own, item.id),
            times,
            [current, &opened.key.key],
            rng,
        )?);
    }
    Ok(())
}
