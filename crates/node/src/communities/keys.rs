//! Signs the entries that publish, share and replace the keys of a private community (spec 19.10).

use ourspace_e2ee::{
    Key,
    community::{
        Body, Content, Entry, KeyGraph, KeyId, Plan, PublicKey, Recipient, Roster, check_value,
        group_psk, public_key, share,
    },
    group::GroupId,
    post::FileKeys,
};
use ourspace_protocol::{hash::sha256, time::Millis};
use ourspace_store::{CommunityRow, EntryKind, Private, Selection};

use super::{CommunityError, editor::Editor, membership::Membership};
use crate::publishing::{attach, clearance::Heard};

type Result<T> = std::result::Result<T, CommunityError>;

/// The random wait before a device does what any other could: at least this, and per device at most that, up to a limit.
const MIN_WAIT: Millis = 1_000;
const WAIT_PER_DEVICE: Millis = 300;
const MAX_WAIT: Millis = 20_000;
/// So many new devices in this time are a crowd. The time has to outlast their download of the log.
const CROWD: usize = 8;
const CROWD_TIME: Millis = 5 * 60_000;
/// The most plans that one write carries out. A key names at most 800 removals, so it can take several.
const MAX_PLANS: usize = 8;

/// One device's random wait. Short ones are exponentially rare, so the first device's key arrives before most others are due.
fn wait(devices: usize, random: u32) -> Millis {
    let longest = MAX_WAIT.min(WAIT_PER_DEVICE * devices as u64);
    let uniform = f64::from(random) / f64::from(u32::MAX);
    let share = 1.0 + uniform.ln() / ((devices as f64).ln() + 1.0);
    MIN_WAIT + (longest as f64 * share.max(0.0)) as Millis
}

fn has_crowd(private: Private<'_>, row: &CommunityRow, now: Millis) -> Result<bool> {
    let mut recent = private.community_entries(row, &Selection::MemberKeys, usize::MAX)?;
    recent.retain(|stored| stored.entry.date.abs_diff(now) < CROWD_TIME);
    Ok(recent.len() >= CROWD)
}

/// Whether a write is known to wait for another device's key, so that asking the holders would be of no use yet.
pub(crate) fn awaits_key(private: Private<'_>, id: GroupId, now: Millis) -> Result<bool> {
    let due = Membership::load(private, id)?.and_then(|membership| membership.keys.due);
    let is_waiting = due.is_some_and(|due| now < due && due <= now + MIN_WAIT + MAX_WAIT);
    match private.community(id)? {
        Some(row) if is_waiting => has_crowd(private, &row, now),
        _ => Ok(false),
    }
}

impl Editor<'_, '_> {
    /// `None` in a public community.
    pub(super) fn graph(&self) -> Option<&KeyGraph> {
        self.ledger.state.as_ref()?.keys.as_ref()
    }

    fn private_graph(&self) -> Result<&KeyGraph> {
        self.graph().ok_or(CommunityError::NoKey)
    }

    pub(super) fn psk(&self) -> Result<&Key> {
        self.membership()?
            .shared
            .psk
            .as_ref()
            .ok_or(CommunityError::NoKey)
    }

    /// In a private community, encrypts an item, a setting or the user's name. Other entries lose that name.
    pub(super) fn seal(&mut self, mut content: Content, files: &FileKeys) -> Result<Content> {
        // In a group, newcomers could not decrypt the names in earlier `member_key` entries.
        let is_plain = matches!(content.body, Body::MemberKey { .. }) && self.ledger.is_group();
        if self.graph().is_none() || is_plain {
            return Ok(content);
        } else if content.body.is_item() || content.body.is_setting() {
            self.need(Heard::Removals);
        } else if !matches!(content.body, Body::MemberKey { .. }) {
            (content.name, content.avatar) = (None, None);
            return Ok(content);
        }
        // A message keeps the timer that it was queued with.
        let has_timer =
            matches!(&content.body, Body::Message(message) if message.details.timer.is_some());
        let mut keys = vec![self.key_for(has_timer || self.has_timer()?)?];
        keys.extend(
            self.key_of_edited(&content.body)?
                .or(self.second_key)
                .filter(|key| !keys.contains(key)),
        );
        let sealed = self
            .keyring()?
            .seal(&keys, self.own, content, files, &mut attach::rng()?);
        sealed.ok_or(CommunityError::NoKey)
    }

    /// The secret of this device's slots, which is new after a restore or a revocation.
    pub(super) fn device_secret(&mut self) -> Result<Key> {
        let grant = &self.identity.grant.get().grant;
        let owner = (grant.device, grant.epoch);
        let stored = self.membership()?.keys.own.as_ref();
        if let Some((_, secret)) = stored.filter(|(old, _)| *old == owner) {
            return Ok(secret.clone());
        }
        let secret = attach::rng()?.key();
        self.ledger.change_membership(|one| {
            one.shared.offer_secret(grant.epoch, &secret);
            one.keys.own = Some((owner, secret.clone()));
            one.keys.ready = None;
        })?;
        Ok(secret)
    }

    fn device_key(&mut self) -> Result<PublicKey> {
        Ok(public_key(&self.device_secret()?))
    }

    /// Publishes this device's key with the user's name, unless it has.
    pub(crate) fn publish_key(&mut self) -> Result<()> {
        if self.graph().is_none() {
            return Ok(());
        } else if self.ledger.is_group() {
            return self.publish_prekey();
        }
        let body = Body::member_key(self.device_key()?);
        let own = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::MemberKey))?;
        let salt = self.membership()?.shared.salt;
        let is_published =
            |one: &Content| one.body == body && one.salt == salt && one.sealed.is_some();
        match own.iter().any(|one| is_published(&one.entry.content)) {
            true => Ok(()),
            false => self.write(body, None),
        }
    }

    /// The entry that publishes this device's key. A newcomer signs one before it may read the state, and gets it back with the log.
    pub(crate) fn introduction(&mut self) -> Result<Vec<u8>> {
        if self.membership()?.shared.is_group {
            return self.prekey_entry();
        }
        let body = Body::member_key(self.device_key()?);
        let mut content = self.membership()?.content(body);
        // Moderators have to know who asks, and an applicant has no key. The name is that of their public profile.
        if self.membership()?.awaits_approval {
            content.name = self.own_name()?;
        }
        let is_same = |one: &Content| {
            (&one.body, one.pass, &one.name) == (&content.body, content.pass, &content.name)
        };
        let own = self.ledger.select(&Selection::KeysOf(self.own))?;
        if let Some(stored) = own.into_iter().find(|one| is_same(&one.entry.content)) {
            return Ok(stored.payload);
        }
        // With a fixed date, each holder gets the same entry.
        let date = self.membership()?.since;
        Ok(content.sign(date, self.identity.grant.get(), &self.identity.device)?)
    }

    /// Ends the user's part in the next keys. Two devices may have joined with a salt each.
    pub(crate) fn leave_keys(&mut self) -> Result<()> {
        if self.graph().is_none() {
            return Ok(());
        }
        let own = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::MemberKey))?;
        let mut others = Vec::from_iter(own.into_iter().map(|one| one.entry));
        let state = self.state()?;
        others.retain(|one| !state.has_left(one));
        let mut all = vec![self.membership()?.content(Body::Leave {})];
        for Entry {
            content: Content { pass, salt, .. },
            ..
        } in others
        {
            if all.iter().all(|one| one.salt != salt) {
                all.push(Content {
                    pass,
                    salt,
                    ..Content::new(self.id, Body::Leave {})
                });
            }
        }
        let added = self
            .state()?
            .invited()
            .remove(&self.own)
            .map(|(salt, _)| salt);
        if let Some(salt) = added.filter(|salt| all.iter().all(|one| one.salt != Some(*salt))) {
            all.push(Content {
                salt: Some(salt),
                ..Content::new(self.id, Body::Leave {})
            });
        }
        self.sign(all)
    }
    pub(super) fn member_key_entries(&self) -> Result<Vec<Entry>> {
        let all = self.ledger.select(&Selection::MemberKeys)?;
        Ok(all.into_iter().map(|one| one.entry).collect())
    }

    fn has_timer(&self) -> Result<bool> {
        Ok(self.state()?.timer > 0)
    }

    fn roster(&mut self, is_timed: bool) -> Result<Roster> {
        let own = match self.ledger.is_group() {
            true => self.prekey()?.0,
            false => Recipient {
                key: self.device_key()?,
                xwing: None,
            },
        };
        Ok(self
            .state()?
            .roster(&self.member_key_entries()?, &own, is_timed))
    }

    /// Changes whenever the keys or their recipients may have.
    fn fingerprint(&self) -> Result<([u8; 32], usize)> {
        let private = self.ledger.writer.private();
        let mut state = private.community_state_hash(&self.ledger.row)?;
        if let Some(parent) = self.membership()?.shared.parent
            && let Some(row) = private.community(parent)?
        {
            state = sha256(&[state, private.community_state_hash(&row)?].concat());
        }
        Ok((state, self.ledger.count(&Selection::MemberKeys)?))
    }

    fn ready_key(&self) -> Result<Option<KeyId>> {
        let fingerprint = self.fingerprint()?;
        Ok(self
            .membership()?
            .keys
            .ready
            .filter(|(old, _)| *old == fingerprint)
            .map(|(_, key)| key))
    }

    fn sign_as_member(&mut self, all: Vec<Body>) -> Result<()> {
        let membership = self.membership()?;
        self.sign(
            all.into_iter()
                .map(|body| membership.content(body))
                .collect(),
        )
    }

    /// Gives one of this device's keys to some recipients.
    pub(super) fn grant(&mut self, id: KeyId, recipients: &[Recipient]) -> Result<()> {
        let key = self.keyring()?.get(id).ok_or(CommunityError::NoKey)?;
        self.sign_as_member(share(id, key, self.psk()?, recipients, &mut attach::rng()?))
    }

    fn replace_key(&mut self, roster: &Roster, recipients: &[Recipient]) -> Result<KeyId> {
        // The earlier keys reach the members whom this device has yet to fetch. Without one, it has to know them all.
        if !self.private_graph()?.inherits(roster) && self.membership()?.backfill.is_some() {
            return Err(CommunityError::NoHistory);
        }
        let mut rng = attach::rng()?;
        let key = rng.key();
        let content = self
            .membership()?
            .content(self.private_graph()?.new_key(&key, roster, recipients)?);
        let new = self.signed(content, &FileKeys::new())?;
        self.sign_as_member(share(new.entry.id, &key, self.psk()?, recipients, &mut rng))?;
        let id = new.entry.id;
        // This device opens its own slot.
        self.store(vec![new]).map(|()| id)
    }

    /// Makes a key for the members whom a converted group had before, if anyone has joined since.
    pub(super) fn key_for_converted(&mut self) -> Result<Option<KeyId>> {
        self.need(Heard::Removals);
        let key = self.current_key()?;
        let own = self.prekey()?.0;
        let roster = self
            .state()?
            .converted_roster(&self.member_key_entries()?, &own, key);
        roster
            .map(|roster| self.replace_key(&roster, &roster.recipients()))
            .transpose()
    }

    /// A key that all members can open and nobody else, and that leads to the history. It is made or shared first if necessary.
    pub(super) fn current_key(&mut self) -> Result<KeyId> {
        self.key_for(self.has_timer()?)
    }

    fn key_for(&mut self, is_timed: bool) -> Result<KeyId> {
        let graph = self.private_graph()?;
        let suits = |key: &KeyId| !graph.has_history || graph.is_timed(*key) == is_timed;
        if let Some(key) = self.ready_key()?.filter(suits) {
            return Ok(key);
        }
        self.sign_as_member(self.expulsions()?)?;
        let psk = self.psk()?;
        let successors = self.state()?.awaiting_psk();
        self.sign_as_member(share(
            check_value(psk),
            psk,
            &group_psk(self.id),
            &successors,
            &mut attach::rng()?,
        ))?;
        let roster = self.roster(is_timed)?;
        for (key, recipients) in self.keyring()?.owed(self.private_graph()?, &roster) {
            self.grant(key, &recipients)?;
        }
        for _ in 0..MAX_PLANS {
            match self.keyring()?.plan(self.private_graph()?, &roster) {
                Plan::Use(key) => return self.settle_on(key).map(|()| key),
                Plan::Share(key, recipients) => self.grant(key, &recipients)?,
                Plan::Replace(recipients) => self.replace_key(&roster, &recipients).map(drop)?,
            }
        }
        Err(CommunityError::NoKey)
    }

    fn settle_on(&mut self, key: KeyId) -> Result<()> {
        let history = self.keyring()?.history(self.private_graph()?, key)?;
        self.sign_as_member(history)?;
        self.share_settings()?;
        let ready = Some((self.fingerprint()?, key));
        self.ledger.change_membership(|one| {
            one.keys.ready = ready;
            one.keys.due = None;
            // The device has a slot of its own now.
            one.shared.link_secret = None;
        })?;
        Ok(())
    }

    /// After a decision, brings a key for those who are members now.
    pub(super) fn renew_key(&mut self) -> Result<()> {
        match self.graph() {
            Some(_) => self.current_key().map(drop),
            None => Ok(()),
        }
    }

    /// Whether a write should wait for another device's key. If all who join at once made one, each would have a slot for all.
    pub(crate) fn defers_to_others(&mut self) -> Result<bool> {
        if self.ready_key()?.is_some() {
            return Ok(false);
        }
        let private = self.ledger.writer.private();
        Ok(has_crowd(private, &self.ledger.row, self.ledger.now)? && self.tend_keys()?)
    }

    /// Gives newcomers the key and the history although the user writes nothing. Returns whether it still waits for its turn.
    pub(crate) fn tend_keys(&mut self) -> Result<bool> {
        let now = self.ledger.now;
        let due = self
            .membership()?
            .keys
            .due
            .filter(|due| *due <= now + MIN_WAIT + MAX_WAIT);
        if self.graph().is_none() || self.ready_key()?.is_some() {
            return Ok(false);
        }
        let roster = self.roster(self.has_timer()?)?;
        let graph = self.private_graph()?;
        let keyring = self.keyring()?;
        if let Plan::Use(key) = keyring.plan(graph, &roster)
            && keyring.history(graph, key)?.is_empty()
            && keyring.owed(graph, &roster).is_empty()
            && self.unshared_settings()?.is_empty()
            && self.state()?.awaiting_psk().is_empty()
            && self.expulsions()?.is_empty()
        {
            return self.settle_on(key).map(|()| false);
        }
        match due {
            Some(due) if due > now => return Ok(true),
            Some(_) => return self.current_key().map(|_| false),
            None => {}
        }
        // Every device that is online sees the same need, and one is enough.
        let due = now
            + wait(
                roster.device_count(),
                u32::from_be_bytes(attach::rng()?.bytes()),
            );
        self.ledger
            .change_membership(|one| one.keys.due = Some(due))?;
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_of_many_devices_are_due_in_the_first_seconds() {
        for devices in [60, 1_000] {
            let step = u32::MAX / devices;
            let waits =
                Vec::from_iter((1..=devices).map(|rank| wait(devices as usize, rank * step)));
            assert!(
                waits
                    .iter()
                    .filter(|wait| **wait < waits[0] + 3_000)
                    .count()
                    <= 3
            );
            assert!(waits[0] < 5_000 && waits.iter().all(|wait| *wait <= MIN_WAIT + MAX_WAIT));
        }
        assert_eq!(wait(1, 0), MIN_WAIT);
    }
}
