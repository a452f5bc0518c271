//! Processes new carriers and friend requests. This publishes nothing, so it also works on a device
//! whose grant has ended.

mod requests;

use std::collections::BTreeSet;

use ourspace_e2ee::{
    Invalid, Type,
    device::DeviceKey,
    envelope,
    message::{Approval, AudienceId, MAX_DEVICES, Membership, Message},
    pair,
    post::PostId,
    prekey,
    share::{self, Note},
};
use ourspace_protocol::{
    account::Account,
    carrier::{self, Carrier, REQUEST},
    feed::model::Item,
    time::Millis,
    tox::Peer,
};
use ourspace_store::ChangeScope;
use ourspace_store::{CarrierState, StoreError, Writer};

use super::{FriendError, FriendState, guarded, items, pending, preferences, roster, tickets};
use crate::home::catch_up::transitions;
use crate::{
    home::Home,
    identity::{
        device_trust::{self, OwnDevices},
        vault,
    },
};
pub(crate) use requests::requests;

/// The most carriers, or requests, of one transaction.
const BATCH: usize = 64;
/// The setting that counts dropped requests.
pub(super) const REQUESTS_DROPPED: &str = "friends.requests_dropped";

/// The address under which the vault's pair keys are stored, apart from this device's.
pub(crate) const VAULT: Account = Account([0; 20]);

/// Processes one batch of carriers, and returns the feeds that they were in.
pub(crate) fn carriers(home: &Home, now: Millis) -> Result<BTreeSet<Account>, FriendError> {
    if home
        .store()
        .read()?
        .private()?
        .carriers(CarrierState::Due, 1)?
        .is_empty()
    {
        return Ok(BTreeSet::new());
    }
    let own = home.account()?;
    home.write(|writer| {
        let feeds = Receiver::new(writer, own, now).batch()?;
        if !feeds.contains(&own) {
            writer.set_scope(ChangeScope::People);
        }
        Ok(feeds)
    })
}

/// Processes all carriers as part of a transaction.
pub(crate) fn all(writer: &Writer<'_>, own: Account, now: Millis) -> Result<(), StoreError> {
    while !Receiver::new(writer, own, now).batch()?.is_empty() {}
    Ok(())
}

struct Receiver<'a> {
    writer: &'a Writer<'a>,
    own: Account,
    now: Millis,
    /// The accounts that have sent new keys, whose locked carriers may open now.
    unlocked: BTreeSet<Account>,
}

/// The new state of a carrier, or the reason to drop it.
type Outcome = Result<Result<CarrierState, Invalid>, StoreError>;

impl<'a> Receiver<'a> {
    fn new(writer: &'a Writer<'a>, own: Account, now: Millis) -> Self {
        let unlocked = BTreeSet::new();
        Self {
            writer,
            own,
            now,
            unlocked,
        }
    }

    fn batch(mut self) -> Result<BTreeSet<Account>, StoreError> {
        let private = self.writer.private();
        let due = private.carriers(CarrierState::Due, BATCH)?;
        for &id in &due {
            let Some(item) = private.carrier(id)? else {
                items::delete(private, self.own, id)?;
                private.set_state(id, None)?;
                continue;
            };
            let state = self.carrier(id, &item)?.unwrap_or_else(|error| {
                tracing::debug!(account = %id.0, id = %id.1, %error, "dropped a carrier");
                CarrierState::Invalid
            });
            private.set_state(id, Some(state))?;
        }
        for account in self.unlocked {
            private.requeue(account, CarrierState::Locked)?;
            private.requeue(account, CarrierState::OtherReaders)?;
        }
        Ok(due.iter().map(|(account, _)| *account).collect())
    }

    fn carrier(&mut self, (account, id): PostId, item: &Item) -> Outcome {
        let private = self.writer.private();
        let is_friend =
            account == self.own || private.membership(account, AudienceId::FRIENDS)?.is_some();
        let is_contact = is_friend || private.is_contact(Peer::Account(account))?;
        if !is_contact && !private.is_chat_member(account)? {
            return Ok(Ok(CarrierState::Ignored));
        }
        let Some(Carrier { payload, .. }) = Carrier::read(item) else {
            return Ok(Err(Invalid::Format));
        };
        match Type::of(&payload) {
            Some(Type::Envelope | Type::Post) if !is_friend => {
                return Ok(Ok(CarrierState::Ignored));
            }
            Some(Type::ToxDevice | Type::Outbox) => return Ok(Ok(CarrierState::Chat)),
            Some(Type::DeviceKey) => match DeviceKey::verify_for(account, &payload) {
                Ok(key) => private.put_device_key(&key)?,
                Err(error) => return Ok(Err(error)),
            },
            None if payload.first() == Some(&prekey::PAIRS_TYPE) => {
                return Ok(Ok(CarrierState::Chat));
            }
            None if payload.first() == Some(&prekey::TYPE) => match prekey::verify(&payload) {
                Ok(key) if key.account == account => private.put_prekey(&key, self.now)?,
                other => return Ok(other.and(Err(Invalid::Signature))),
            },
            _ if !is_contact => return Ok(Ok(CarrierState::Ignored)),
            Some(Type::PairKeys) => return self.pair_keys(account, &payload),
            Some(Type::Envelope) => return self.envelope((account, id), &payload),
            Some(Type::Post) => {
                return items::receive(self.writer, self.own, self.now, account, item);
            }
            None if payload.first() == Some(&share::TYPE) => return self.shares(account, &payload),
            None if id == vault::carrier_id() && account == self.own => {
                return self.vault(&payload);
            }
            None if id == vault::carrier_id()
                || matches!(
                    payload.first(),
                    Some(&(carrier::WEBSITE_TYPE | carrier::GRANT_TYPE))
                ) => {}
            None => return Ok(Ok(CarrierState::Locked)),
        }
        Ok(Ok(CarrierState::Done))
    }

    /// An account that has had no vault does not get one from a device that is not approved.
    fn vault(&self, payload: &[u8]) -> Outcome {
        let writer = self.writer;
        let private = self.writer.private();
        device_trust::review(writer, self.own, (self.now, None))?;
        if vault::is_unknown(private)? && OwnDevices::load(private, self.own)?.has_unapproved() {
            vault::set(writer, false)?;
        }
        Ok(vault::receive(writer, self.own, self.now, payload)?.map(|()| CarrierState::Done))
    }

    fn pair_keys(&mut self, account: Account, payload: &[u8]) -> Outcome {
        let private = self.writer.private();
        let vault = private.vault_secret()?.filter(|_| account == self.own);
        for (address, secrets) in [
            (account, private.secret_keys()?),
            (VAULT, Vec::from_iter(vault.map(|(_, key)| key))),
        ] {
            let keys = match pair::open(payload, account, self.own, &secrets) {
                Ok(keys) => keys,
                Err(error) => return Ok(Err(error)),
            };
            for key in keys {
                self.unlocked
                    .extend(private.put_pair_key(address, &key)?.then_some(account));
            }
        }
        Ok(Ok(CarrierState::Done))
    }

    fn envelope(&mut self, id: PostId, payload: &[u8]) -> Outcome {
        let private = self.writer.private();
        let account = id.0;
        let mut opened = envelope::open(payload, &private.pair_keys(account)?, id);
        let from_vault = account == self.own && matches!(opened, Ok(None));
        if from_vault {
            opened = envelope::open(payload, &private.pair_keys(VAULT)?, id);
        }
        let Ok(Some((message, signer))) = opened else {
            return Ok(opened.map(|_| CarrierState::Locked));
        };
        if account == self.own {
            self.own_state(&message, signer, from_vault)?;
        } else {
            if let Some(ticket) = message.more.ticket {
                tickets::note_refusal(self.writer, account, ticket)?;
            }
            for note in &message.guardian {
                guarded::receive(self.writer, self.own, self.now, account, note)?;
            }
        }
        let has_groups = account == self.own && !message.more.groups.is_empty();
        self.message(account, message, signer)?;
        Ok(Ok(if has_groups {
            CarrierState::Chat
        } else {
            CarrierState::Done
        }))
    }

    /// Applies the parts of a message that only the user's approved devices may send.
    fn own_state(
        &self,
        message: &Message,
        signer: Account,
        from_vault: bool,
    ) -> Result<(), StoreError> {
        let writer = self.writer;
        if let Some(peer) = &message.more.peer {
            writer.private().put_device_peer(signer, peer)?;
        }
        for one in &message.preferences {
            preferences::receive(writer, signer, one)?;
        }
        let has_members = from_vault && !message.memberships.is_empty();
        if !has_members && message.approvals.is_empty() && message.guardian.is_empty() {
            return Ok(());
        }
        device_trust::review(writer, self.own, (self.now, None))?;
        let devices = OwnDevices::load(writer.private(), self.own)?;
        let secret = writer.private().vault_secret()?;
        let is_current = !from_vault
            || devices.has_vault && secret.is_some_and(|(epoch, _)| epoch == devices.epoch);
        if has_members && !is_current {
            transitions::changes_missed(writer, devices.epoch)?;
        }
        if !devices.is_approved(signer) {
            return Ok(());
        }
        let (own, others): (Vec<_>, Vec<_>) = message
            .approvals
            .iter()
            .partition(|one: &&Approval| one.device == signer);
        if is_current && own.iter().any(|one: &Approval| one.epoch == devices.epoch) {
            transitions::list_received(writer, devices.epoch)?;
        }
        device_trust::merge(writer, self.own, self.now, &others)?;
        for note in &message.guardian {
            if let Note::Copy { share } = note {
                guarded::store(writer, self.own, self.now, share.clone())?;
            }
        }
        Ok(())
    }

    /// Stores the shares that a friend has sealed to this device, if they are of their pinned successor.
    fn shares(&self, account: Account, payload: &[u8]) -> Outcome {
        let private = self.writer.private();
        if account == self.own {
            return Ok(Ok(CarrierState::Done));
        }
        if roster::state_of(private, account)?.is_none() {
            return Ok(Ok(CarrierState::Ignored));
        }
        let shares = match share::open(payload, (account, self.own), &private.secret_keys()?) {
            Ok(shares) => shares,
            Err(error) => return Ok(Err(error)),
        };
        let pinned = private.commitment(account)?;
        for share in shares {
            if pinned
                .as_ref()
                .is_some_and(|pinned| share.set.is_for(&pinned.hash))
            {
                guarded::store(self.writer, self.own, self.now, share)?;
            }
        }
        Ok(Ok(CarrierState::Done))
    }

    fn message(
        &mut self,
        from: Account,
        message: Message,
        signer: Account,
    ) -> Result<(), StoreError> {
        let private = self.writer.private();
        let is_own = from == self.own;
        for key in message
            .keys
            .iter()
            .filter(|key| is_own || key.owner == from)
        {
            self.unlocked
                .extend(private.put_audience_key(key)?.then_some(key.owner));
        }
        if is_own {
            for membership in message.memberships {
                self.membership(membership, signer)?;
            }
            let known = private.groups()?;
            for group in message.groups {
                if known
                    .iter()
                    .all(|old| old.id != group.id || group.supersedes(old))
                {
                    private.put_group(&group)?;
                }
            }
        }
        for status in message
            .statuses
            .iter()
            .filter(|status| is_own || status.account == from)
        {
            if !self.status(status)? {
                continue;
            }
            if !is_own {
                pending::push(self.writer, from, false)?;
            } else if roster::state_of(private, status.account)? == Some(FriendState::Friends) {
                // The device that received the acceptance has notified the user.
                private.delete_notice((status.account, REQUEST))?;
            }
        }
        Ok(())
    }

    fn membership(&self, mut new: Membership, signer: Account) -> Result<(), StoreError> {
        let private = self.writer.private();
        if !new.devices.contains(&signer) {
            new.devices.truncate(MAX_DEVICES - 1);
            new.devices.push(signer);
        }
        let old = private.membership(new.account, new.audience)?;
        if new.account != self.own && old.is_none_or(|old| new.supersedes(&old)) {
            private.put_membership(&new)?;
            if roster::state_of(private, new.account)? != Some(FriendState::Incoming) {
                private.delete_notice((new.account, REQUEST))?;
            }
        }
        Ok(())
    }
}
