//! The store's side of contact discovery: the topics to work on, the claims that lookups return,
//! the entries to publish or withdraw, and the schedule.

use std::collections::BTreeMap;

use ourspace_e2ee::{Key, Rng, contact::Topic};
use ourspace_protocol::{
    account::Account,
    contact::{DhtKey, ENTRIES_PER_KEY, Entry, has_expired},
    feed::model::ItemId,
    seams::ContactLookup,
    time::Millis,
};
use ourspace_store::{ContactClaim, ContactTopic, PrivateNotice, Withdrawal, Writer};
use ourspace_wallet::SecretKey;

use super::error::ContactError;
use crate::identity::Identity;

/// The setting that says whether contacts' public entries are looked up.
pub(super) const SEARCHING: &str = "contacts.searching";
/// The setting with the time of the user's last change.
const CHANGED: &str = "contacts.changed";
/// The setting with the secret from which the owners of this device's entries are derived.
const SEED: &str = "contacts.seed";

/// The ID and the reason of the notification about a match.
pub(crate) const NOTICE_ID: ItemId = ItemId(*b"contact-v1");
pub(crate) const NOTICE_REASON: &str = "contact";

const MINUTE: Millis = 60_000;
const DAY: Millis = 24 * 60 * MINUTE;
/// An entry is published again at this age, or when fewer nodes than this return it.
const REPUBLISH_AGE: Millis = 10 * DAY;
const MIN_REPLICAS: usize = 5;
/// The delay after a lookup that no node has answered.
const RETRY_DELAY: Millis = 10_000;
/// The delay after an entry could not be signed, or was stored nowhere.
const PUBLISH_RETRY_DELAY: Millis = 5 * MINUTE;

/// A signed entry and its place.
pub(super) type Put = (DhtKey, Vec<u8>);

/// The topic of the user's entry.
pub(super) fn outgoing(topic: &ContactTopic) -> Topic<'_> {
    match (topic.own.as_str(), topic.other.as_str()) {
        (one, "") | ("", one) => Topic::Public(one),
        (own, other) => Topic::Pair(own, other),
    }
}

/// The topic of the contact's entry.
fn incoming(topic: &ContactTopic) -> Topic<'_> {
    match outgoing(topic) {
        Topic::Pair(own, other) => Topic::Pair(other, own),
        public => public,
    }
}

/// The newest valid entry of each owner, with the number of nodes that returned it.
fn newest<'l>(
    location: &DhtKey,
    lookup: &'l ContactLookup,
    now: Millis,
) -> BTreeMap<Account, (Entry<'l>, usize)> {
    let mut newest = BTreeMap::new();
    for (bytes, holders) in &lookup.entries {
        if let Ok(entry) = Entry::verify(location, bytes, now) {
            let known = newest.entry(entry.owner).or_insert((entry, 0));
            if entry.issued > known.0.issued {
                *known = (entry, 0);
            }
            if entry.issued == known.0.issued {
                known.1 += holders;
            }
        }
    }
    newest
}

/// Merges the result of a lookup into the known claims of a topic.
pub(super) fn merge_claims(
    topic: &ContactTopic,
    key: &Key,
    mut claims: Vec<ContactClaim>,
    lookup: &ContactLookup,
    now: Millis,
) -> Vec<ContactClaim> {
    claims.retain(|claim| !has_expired(claim.issued, now));
    for (owner, (entry, _)) in newest(&outgoing(topic).location(key), lookup, now) {
        let account = incoming(topic).open(key, &entry).ok();
        let has_room = claims.len() < ENTRIES_PER_KEY;
        match claims.iter_mut().find(|claim| claim.owner == owner) {
            Some(known) if known.issued < entry.issued => {
                (known.issued, known.account) = (entry.issued, account)
            }
            None if account.is_some() && has_room => claims.push(ContactClaim {
                own: topic.own.clone(),
                other: topic.other.clone(),
                owner,
                issued: entry.issued,
                account,
            }),
            _ => {}
        }
    }
    claims
}

fn rng() -> Result<Rng, ContactError> {
    let mut seed = [0; 32];
    getrandom::fill(&mut seed).map_err(ContactError::other)?;
    Ok(Rng::new(seed))
}

/// The secret key that signs this device's entry under a contact key.
fn owner_key(writer: &Writer<'_>, key: &Key) -> Result<Key, ContactError> {
    let seed: Key = match writer.setting(SEED)? {
        Some(seed) => seed,
        None => {
            let seed = rng()?.key();
            writer.put_setting(SEED, &seed)?;
            seed
        }
    };
    Ok(Key(seed.derive(&[b"ourspace/contact-owner/1", &key.0])))
}

fn signer(owner: &Key) -> Result<SecretKey, ContactError> {
    SecretKey::from_bytes(&owner.0).map_err(ContactError::other)
}

/// Brings the topics in line with the identifiers, and withdraws the entries of those that end.
pub(super) fn sync(writer: &Writer<'_>, now: Millis) -> Result<(), ContactError> {
    let private = writer.private();
    for ended in private.sync_contact_topics(writer.setting(SEARCHING)?.unwrap_or(false))? {
        if let Some(key) = ended.key.as_ref().filter(|_| ended.issued > 0) {
            private.put_withdrawal(&Withdrawal {
                owner: owner_key(writer, key)?,
                location: outgoing(&ended).location(key),
                issued: now.max(ended.issued + 1),
                held: false,
                due: 0,
            })?;
        }
    }
    private.prune_contact_notices(NOTICE_REASON)?;
    Ok(writer.put_setting(CHANGED, &now)?)
}

/// The entry that overwrites a withdrawn one. Its payload is random, so it looks like any other.
pub(super) fn withdrawal_entry(withdrawal: &Withdrawal) -> Result<Put, ContactError> {
    let Withdrawal {
        location, issued, ..
    } = *withdrawal;
    let entry = Entry::sign(
        &location,
        issued,
        &rng()?.bytes(),
        &signer(&withdrawal.owner)?,
    );
    Ok((location, entry.map_err(ContactError::other)?))
}

/// Records a put of a withdrawal. It is repeated at doubling intervals until the entry has expired,
/// for the nodes that were offline.
pub(super) fn withdrawal_sent(
    writer: &Writer<'_>,
    now: Millis,
    sent: &Withdrawal,
    holders: usize,
) -> Result<(), ContactError> {
    // The user may have become findable again meanwhile.
    let Some(mut current) = writer.private().take_withdrawal(&sent.owner)? else {
        return Ok(());
    };
    if current.issued == sent.issued {
        current.held |= holders > 0;
        let age = now.saturating_sub(sent.issued);
        // One that is refused goes to the back of the queue, so that it cannot hold up the others.
        current.due = now
            + if holders == 0 {
                (age / 10).min(MINUTE)
            } else {
                age.max(10 * MINUTE)
            };
    }
    if !has_expired(current.issued, current.due.max(now)) {
        writer.private().put_withdrawal(&current)?;
    }
    Ok(())
}

/// The time until a topic is looked up again. It is short after the user's last change, when
/// contacts are most likely to join, and longer the more topics there are.
fn recheck_interval(topics: u64, since_change: Millis) -> Millis {
    let usual = (topics * 5 * MINUTE)
        .clamp(15 * MINUTE, DAY)
        .max(topics * MINUTE)
        .min(7 * DAY);
    (since_change / 4)
        .max(topics * 5_000)
        .max(MINUTE / 2)
        .min(usual)
}

/// One transaction that records a batch of lookups or puts.
pub(super) struct Batch<'w> {
    writer: &'w Writer<'w>,
    own: Account,
    now: Millis,
    interval: Millis,
    /// Whether the matches have changed.
    pub(super) changed: bool,
}

impl<'w> Batch<'w> {
    pub(super) fn new(
        writer: &'w Writer<'w>,
        own: Account,
        now: Millis,
    ) -> Result<Self, ContactError> {
        let since_change = now.saturating_sub(writer.setting(CHANGED)?.unwrap_or(0));
        let interval = recheck_interval(writer.private().contact_progress()?.topics, since_change);
        Ok(Self {
            writer,
            own,
            now,
            interval,
            changed: false,
        })
    }

    /// Records a lookup. Returns the user's entry if that has to be published; its date is stored
    /// first, so that a crash cannot leave an entry that is never withdrawn.
    pub(super) fn looked_up(
        &mut self,
        topic: &ContactTopic,
        lookup: &ContactLookup,
        identity: Option<&Identity>,
    ) -> Result<Option<Put>, ContactError> {
        let current = self
            .writer
            .private()
            .contact_topic(&topic.own, &topic.other)?;
        let Some((key, mut topic)) = current.and_then(|topic| Some((topic.key.clone()?, topic)))
        else {
            return Ok(None);
        };
        if !topic.other.is_empty() {
            self.record_claims(&topic, &key, lookup)?;
        }
        let mut put = None;
        if lookup.responses == 0 {
            topic.due = self.now + RETRY_DELAY;
        } else if topic.own.is_empty() || self.is_replicated(&topic, &key, lookup)? {
            topic.held = !topic.own.is_empty();
            self.finish(&mut topic, self.interval);
        } else if let Some(identity) = identity {
            put = Some(self.sign(&mut topic, &key, identity)?);
        } else {
            self.finish(&mut topic, PUBLISH_RETRY_DELAY);
        }
        self.writer.private().update_contact_topic(&topic)?;
        Ok(put)
    }

    /// Records that so many nodes have stored a topic's entry.
    pub(super) fn published(
        &self,
        topic: &ContactTopic,
        holders: usize,
    ) -> Result<(), ContactError> {
        let private = self.writer.private();
        if let Some(mut topic) = private
            .contact_topic(&topic.own, &topic.other)?
            .filter(|topic| topic.issued > 0)
        {
            topic.held = holders > 0;
            self.finish(
                &mut topic,
                if holders > 0 {
                    self.interval
                } else {
                    self.interval.min(PUBLISH_RETRY_DELAY)
                },
            );
            private.update_contact_topic(&topic)?;
        }
        Ok(())
    }

    fn finish(&self, topic: &mut ContactTopic, delay: Millis) {
        // Up to a quarter earlier, so that lookups spread out.
        let jitter = topic
            .key
            .as_ref()
            .map_or(0, |key| delay * Millis::from(key.0[0]) / 1_024);
        (topic.pending, topic.due) = (false, self.now + delay - jitter);
    }

    fn record_claims(
        &mut self,
        topic: &ContactTopic,
        key: &Key,
        lookup: &ContactLookup,
    ) -> Result<(), ContactError> {
        let private = self.writer.private();
        let known = private.claims_of_topic(topic)?;
        let mut claims = merge_claims(topic, key, known.clone(), lookup, self.now);
        claims.retain(|claim| claim.account != Some(self.own));
        if claims == known {
            return Ok(());
        }
        self.changed = true;
        private.put_claims(topic, &claims)?;
        private.prune_contact_notices(NOTICE_REASON)?;
        for account in claims.iter().filter_map(|claim| claim.account) {
            let is_new = !known.iter().any(|claim| claim.account == Some(account));
            if is_new && self.writer.follow(account)?.is_none() {
                let notice = PrivateNotice {
                    key: (account, NOTICE_ID),
                    reason: NOTICE_REASON.to_owned(),
                    about: None,
                    date: self.now,
                    came: self.now,
                };
                private.put_notice(self.own, &notice)?;
            }
        }
        Ok(())
    }

    fn is_replicated(
        &self,
        topic: &ContactTopic,
        key: &Key,
        lookup: &ContactLookup,
    ) -> Result<bool, ContactError> {
        let owner = signer(&owner_key(self.writer, key)?)?.address();
        let found = newest(&outgoing(topic).location(key), lookup, self.now).remove(&owner);
        Ok(self.now < topic.issued + REPUBLISH_AGE
            && found.is_some_and(|(entry, holders)| {
                entry.issued == topic.issued && holders >= lookup.responses.min(MIN_REPLICAS)
            }))
    }

    fn sign(
        &self,
        topic: &mut ContactTopic,
        key: &Key,
        identity: &Identity,
    ) -> Result<Put, ContactError> {
        let owner = owner_key(self.writer, key)?;
        let withdrawn = self.writer.private().take_withdrawal(&owner)?;
        topic.issued = self
            .now
            .max(topic.issued.max(withdrawn.map_or(0, |old| old.issued)) + 1);
        let owner = signer(&owner)?;
        let location = outgoing(topic).location(key);
        let device = (identity.grant.get(), &identity.device as _);
        let payload =
            outgoing(topic).seal(key, (owner.address(), topic.issued), device, &mut rng()?);
        let entry = Entry::sign(
            &location,
            topic.issued,
            &payload.map_err(ContactError::other)?,
            &owner,
        );
        Ok((location, entry.map_err(ContactError::other)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rechecks_slow_down_with_time_and_with_the_size_of_the_address_book() {
        assert_eq!(recheck_interval(4, 0), MINUTE / 2);
        assert_eq!(recheck_interval(4, 20 * MINUTE), 5 * MINUTE);
        assert_eq!(recheck_interval(4, 30 * DAY), 20 * MINUTE);
        assert_eq!(recheck_interval(1_000, 30 * DAY), DAY);
        assert_eq!(recheck_interval(360_000, 0), 7 * DAY);
    }
}
