//! One transaction that collects carriers and publishes them as a single change.

use ourspace_e2ee::{
    Invalid, Key, Rng, device::DeviceKey, envelope, message::Message, pair, prekey,
};
use ourspace_protocol::{
    account::Account,
    carrier::Carrier,
    feed::{model::ItemId, set::Changes},
    time::Millis,
};
use ourspace_store::{CarrierState, Private, Recipient, Stage, StoreError, Writer};

use super::{FriendError, prekeys::Prekeys, receive, roster};
use crate::home::catch_up::{CatchUp, transitions};
use crate::{
    home::Home,
    identity::{
        Identity, alerts,
        device_trust::{self, OwnDevices},
        forks,
    },
    publishing::{
        attach::rng,
        publish::{PublishError, Published, When, publish_as},
    },
};

/// A larger carrier ends its page, so that later posts do not render it again.
const LARGE: usize = 8 * 1024;

pub(crate) struct Session<'a> {
    pub(crate) home: &'a Home,
    pub(crate) writer: &'a Writer<'a>,
    pub(crate) private: Private<'a>,
    pub(crate) identity: &'a Identity,
    pub(crate) own: Account,
    pub(crate) now: Millis,
    pub(crate) rng: Rng,
    pub(crate) changes: Changes,
    /// The new carriers whose content this device has already stored.
    known: Vec<ItemId>,
}

/// Runs a job and publishes its carriers, if any, with the files of `stage`.
pub(crate) fn run<T>(
    home: &Home,
    now: Millis,
    stage: Option<Stage<'_>>,
    job: impl FnOnce(&mut Session<'_>) -> Result<T, FriendError>,
) -> Result<(T, Option<Published>), FriendError> {
    let identity = Identity::load(home)?;
    let own = identity.account;
    let rng = rng()?;
    home.write(|writer| {
        // A backup may list friends who have been removed since.
        if !CatchUp::of(writer.private()).may_encrypt()? {
            return Err(PublishError::Behind.into());
        }
        receive::all(writer, own, now)?;
        device_trust::review(writer, own, (now, None))?;
        if roster::is_complete(writer.private(), own)? {
            if roster::unconfirmed(writer.private(), own)? > 0 {
                alerts::raise(writer, own, alerts::FRIENDS_RESTORED, own, now)?;
            }
            transitions::list_confirmed(writer)?;
        }
        let mut session = Session {
            home,
            writer,
            private: writer.private(),
            identity: &identity,
            own,
            now,
            rng,
            changes: Changes::default(),
            known: Vec::new(),
        };
        let value = job(&mut session)?;
        if session.changes.is_empty() {
            return Ok((value, None));
        }
        let published = publish_as(writer, &identity, When::at(now), stage, |_| {
            Ok(session.changes)
        })?;
        for id in session.known {
            writer
                .private()
                .set_state((own, id), Some(CarrierState::Done))?;
        }
        receive::all(writer, own, now)?;
        Ok((value, Some(published)))
    })
}

/// The ID of a carrier that a device overwrites.
pub(crate) fn fixed_id(name: &str, device: Account) -> ItemId {
    ItemId::of_import(&format!("{name}/{device}"))
}

/// The payload of this device's prekey in the feed, unless readers have one from a fork instead.
pub(crate) fn published_prekey(
    private: Private<'_>,
    own: Account,
    device: Account,
) -> Result<Vec<u8>, StoreError> {
    let item = private.carrier((own, fixed_id("prekey", device)))?;
    let payload = item
        .as_ref()
        .and_then(Carrier::read)
        .map(|one| one.payload)
        .unwrap_or_default();
    let serial = |payload: &[u8]| {
        prekey::verify(payload)
            .ok()
            .filter(|key| key.device == device)
            .map(|key| key.created)
    };
    let forked: Option<Vec<u8>> = private.setting(forks::PREKEY)?;
    Ok(forked
        .filter(|one| serial(one) >= serial(&payload).or(Some(0)))
        .unwrap_or(payload))
}

impl Session<'_> {
    pub(crate) fn device(&self) -> Account {
        self.identity.device.address()
    }

    /// The devices of an account whose grants have not expired.
    pub(crate) fn devices_of(&self, account: Account) -> Result<Vec<Recipient>, FriendError> {
        let mut devices = self.private.recipients_of(account)?;
        devices.retain(|device| device.expires >= self.now);
        Ok(devices)
    }

    /// Rotates this device's prekey if that is due, publishes it if it is new, and returns its payload.
    pub(crate) fn prekey(&mut self) -> Result<Vec<u8>, FriendError> {
        let id = self.fixed_id("prekey");
        let grant = self.identity.grant.get();
        if let Some(added) = self
            .changes
            .items
            .iter()
            .find(|one| one.id == id)
            .and_then(Carrier::read)
        {
            return Ok(added.payload);
        }
        let payload = published_prekey(self.private, self.own, self.device())?;
        let old = Prekeys::load(self.home)?;
        let published = prekey::verify(&payload).ok();
        if published.is_some()
            && old.seed.is_some()
            && !CatchUp::of(self.private).may_rotate_prekey(self.now)?
        {
            return Ok(payload);
        }
        let keys = old.rotated(
            published.as_ref(),
            grant.grant.epoch,
            self.now,
            &mut self.rng,
        );
        if keys != old {
            keys.save(self.home)?;
        }
        let newest = keys.newest().ok_or(Invalid::Format)?;
        if published.is_some_and(|key| {
            key.expires == grant.grant.expires_at && newest.is_published_as(&key)
        }) {
            return Ok(payload);
        }
        let carrier = Carrier::new(prekey::sign(
            &newest.key,
            newest.serial,
            (grant, &self.identity.device),
        )?);
        self.private
            .put_prekey(&prekey::verify(&carrier.payload)?, self.now)?;
        self.writer.remove_setting(forks::PREKEY)?;
        match payload.is_empty() {
            // It is read before the device key, so that no message is encrypted to that.
            true => self.put(id, &carrier, self.now.saturating_sub(2), self.now)?,
            false => self.overwrite(id, &carrier)?,
        }
        Ok(carrier.payload)
    }

    /// Publishes this device's prekey, and its key unless that was done under its current grant.
    pub(crate) fn publish_device_key(&mut self) -> Result<(), FriendError> {
        self.prekey()?;
        let device = self.device();
        let grant = &self.identity.grant.get().grant;
        let keys = self.private.recipients_of(self.own)?;
        let old = keys.iter().find(|key| key.device == device);
        let secret = match self.private.secret_key(device, grant.epoch)? {
            Some(_) if old.is_some_and(|old| old.expires == grant.expires_at) => return Ok(()),
            Some(secret) => secret,
            None => {
                // It could not read the removals that were made while it was revoked.
                let was_away =
                    grant.epoch > 0 && !device_trust::stayed(&self.private.heads(self.own)?, grant);
                if was_away && self.has_older_key(grant.epoch)? {
                    transitions::changes_missed(self.writer, grant.epoch)?;
                }
                let secret = self.rng.key();
                self.private.put_secret_key(device, grant.epoch, &secret)?;
                secret
            }
        };
        let created = self.now.max(old.map_or(0, |old| old.created + 1));
        let payload = self.sign_device_key(&secret, created)?;
        self.private.put_device_key(&DeviceKey::verify(&payload)?)?;
        let id = self.new_id(false);
        self.add(id, payload)
    }

    fn has_older_key(&self, epoch: u64) -> Result<bool, FriendError> {
        Ok(self
            .private
            .first_key_epoch(self.device())?
            .is_some_and(|first| first < epoch))
    }

    /// The payload of this device's published key.
    pub(crate) fn device_key(&self) -> Result<Vec<u8>, FriendError> {
        let device = self.device();
        let epoch = self.identity.grant.get().grant.epoch;
        let keys = self.private.recipients_of(self.own)?;
        let key = keys.iter().find(|key| key.device == device);
        let known = self.private.secret_key(device, epoch)?.zip(key);
        let (secret, key) = known.ok_or(PublishError::Outdated)?;
        self.sign_device_key(&secret, key.created)
    }

    fn sign_device_key(&self, secret: &Key, created: Millis) -> Result<Vec<u8>, FriendError> {
        let Identity { grant, device, .. } = self.identity;
        Ok(DeviceKey::sign(secret, grant.get(), device, created)?)
    }

    /// Sends a message to some devices, and first a pair key to those that have none.
    pub(crate) fn send(
        &mut self,
        message: &Message,
        to: &mut [Recipient],
    ) -> Result<(), FriendError> {
        self.pair(to)?;
        for some in to.chunks(envelope::MAX_SLOTS) {
            let pairs: Vec<Key> = some.iter().filter_map(|one| one.pair.clone()).collect();
            let id = self.new_id(pairs.len() > 64);
            let device = &self.identity.device;
            let payload = envelope::seal(message, &pairs, (self.own, id), device, &mut self.rng)?;
            self.add(id, payload)?;
        }
        Ok(())
    }

    /// Sends a pair key to the devices that have none.
    pub(crate) fn pair(&mut self, to: &mut [Recipient]) -> Result<(), FriendError> {
        let mut new: Vec<&mut Recipient> = to.iter_mut().filter(|one| one.pair.is_none()).collect();
        new.chunks_mut(pair::MAX_ENTRIES)
            .try_for_each(|some| self.send_pair_keys(some))
    }

    /// The ID of a carrier that this device overwrites, so that it leaves no tombstones.
    pub(crate) fn fixed_id(&self, name: &str) -> ItemId {
        fixed_id(name, self.device())
    }

    /// Publishes a new version of such a carrier.
    pub(crate) fn overwrite(&mut self, id: ItemId, carrier: &Carrier) -> Result<(), FriendError> {
        let (date, written) = match self.private.carrier((self.own, id))? {
            Some(old) => (old.date, self.now.max(old.written() + 1)),
            None => (self.now, self.now),
        };
        self.put(id, carrier, date, written)
    }

    /// Publishes a carrier with these dates.
    pub(crate) fn put(
        &mut self,
        id: ItemId,
        carrier: &Carrier,
        date: Millis,
        written: Millis,
    ) -> Result<(), FriendError> {
        let item = carrier.to_item(id, date, written);
        self.changes.items.push(item.ok_or(Invalid::Format)?);
        self.known.push(id);
        Ok(())
    }

    /// Sends a message to the user's devices. That includes this one, for a restored backup of it.
    /// Those that may not read the friend list still get its removals.
    pub(crate) fn send_to_self(&mut self, message: &Message) -> Result<(), FriendError> {
        let own = OwnDevices::load(self.private, self.own)?;
        let (mut readers, mut others): (Vec<_>, Vec<_>) = self
            .devices_of(self.own)?
            .into_iter()
            .partition(|one| own.reads_friends(one.device));
        self.send(message, &mut readers)?;
        let memberships: Vec<_> = message
            .memberships
            .iter()
            .filter(|one| !one.active)
            .cloned()
            .collect();
        match memberships.is_empty() {
            true => Ok(()),
            false => self.send(
                &Message {
                    memberships,
                    ..Message::default()
                },
                &mut others,
            ),
        }
    }

    fn send_pair_keys(&mut self, to: &mut [&mut Recipient]) -> Result<(), FriendError> {
        let mut public = Vec::new();
        for one in to.iter() {
            public.push((one.account, self.private.public_key(one)?));
        }
        let (keys, payload) = pair::seal(self.own, &public, &mut self.rng)?;
        for (one, key) in to.iter_mut().zip(keys) {
            if (one.account, one.device) == (self.own, self.device()) {
                self.private.put_pair_key(self.own, &key)?;
            }
            one.pair = Some(key);
            self.private.update_recipient(one)?;
        }
        let id = self.new_id(payload.len() > LARGE);
        self.add(id, payload)
    }

    pub(crate) fn new_id(&mut self, ends_page: bool) -> ItemId {
        loop {
            let id = ItemId(self.rng.bytes());
            if !ends_page || id.ends_page() {
                return id;
            }
        }
    }

    pub(crate) fn add(&mut self, id: ItemId, payload: Vec<u8>) -> Result<(), FriendError> {
        // Keys come before the post of the same change.
        let date = self.now.saturating_sub(1);
        self.put(id, &Carrier::new(payload), date, date)
    }
}
