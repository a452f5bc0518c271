//! This device's prekeys in a group, and the keys of the group's settings (spec 19.10).

use ourspace_e2ee::{
    community::{Body, Entry, KeyId, Prekey, Recipient, message_item},
    details::Event,
    device::DeviceKey,
};
use ourspace_store::{Selection, StoredEntry};

use super::{Result, children};
use crate::{
    communities::{CommunityError, editor::Editor, ledger::Signed, secrets::Secrets},
    home::catch_up::CatchUp,
    publishing::attach,
};

impl Editor<'_, '_> {
    fn secrets(&mut self) -> Result<&mut Secrets> {
        let reader = self.ledger.reader.as_mut();
        reader
            .and_then(|reader| reader.secrets.as_mut())
            .ok_or(CommunityError::NotFound)
    }

    /// The `member_key` entries that this device has signed, also those of an earlier membership.
    fn own_prekeys(&self) -> Result<Vec<StoredEntry>> {
        let mut all = self.ledger.select(&Selection::KeysOf(self.own))?;
        all.retain(|one| one.entry.device == self.identity.device.address());
        Ok(all)
    }

    /// Makes the next prekey and erases old ones, as far as that is due.
    pub(crate) fn rotate_prekey(&mut self) -> Result<()> {
        let writer = self.ledger.writer;
        let now = self.ledger.now;
        let grant = &self.identity.grant.get().grant;
        let published =
            self.own_prekeys()?
                .into_iter()
                .filter_map(|one| match one.entry.content.body {
                    Body::MemberKey {
                        prekey: Some(prekey),
                        ..
                    } => Some(DeviceKey {
                        account: grant.account,
                        device: grant.device,
                        epoch: one.entry.epoch,
                        expires: grant.expires_at,
                        created: prekey.serial,
                        public: prekey.xwing.0,
                    }),
                    _ => None,
                });
        let published = published.max_by_key(|one| one.created);
        let may_rotate = CatchUp::of(writer.private()).may_rotate_prekey(now)?;
        let secrets = self.secrets()?;
        let next =
            secrets
                .prekeys
                .rotated(published.as_ref(), grant.epoch, now, &mut attach::rng()?);
        if next != secrets.prekeys && (may_rotate || secrets.prekeys.newest().is_none()) {
            secrets.set_prekeys(writer, next, now)?;
            self.ledger.change_membership(|one| one.keys.ready = None)?;
        }
        Ok(())
    }

    /// The newest prekey, with its serial number. It is new after a restore or a revocation.
    pub(in crate::communities) fn prekey(&mut self) -> Result<(Recipient, u64)> {
        let epoch = self.identity.grant.get().grant.epoch;
        if self
            .secrets()?
            .prekeys
            .newest()
            .is_none_or(|newest| newest.epoch != epoch)
        {
            self.rotate_prekey()?;
        }
        let newest = self
            .secrets()?
            .prekeys
            .newest()
            .ok_or(CommunityError::NoKey)?;
        Ok((Recipient::of(&newest.key, true)?, newest.serial))
    }

    /// The entry that publishes it. A newcomer signs one before it may read the state, and gets it back with the log.
    pub(in crate::communities) fn prekey_entry(&mut self) -> Result<Vec<u8>> {
        let (Recipient { key, xwing }, serial) = self.prekey()?;
        let published = self.own_prekeys()?;
        let is_previous = |one: &StoredEntry| matches!(&one.entry.content.body, Body::MemberKey { prekey: Some(old), .. } if old.serial.checked_add(1) == Some(serial));
        let first = !published.iter().any(is_previous);
        let prekey = xwing.map(|xwing| Prekey {
            serial,
            xwing,
            first,
        });
        let mut content = self.membership()?.content(Body::MemberKey {
            key,
            withdrawn: false,
            prekey,
        });
        if let Some(parent) = self.membership()?.shared.parent {
            content.parent =
                children::citation(self.ledger.writer.private(), parent)?.map(Box::new);
        }
        let is_same = |one: &StoredEntry| {
            let old = &one.entry.content;
            (&old.body, old.pass, old.salt) == (&content.body, content.pass, content.salt)
                && (content.parent.is_none() || old.parent == content.parent)
        };
        if let Some(stored) = published.into_iter().find(is_same) {
            return Ok(stored.payload);
        }
        content.name = self.own_name()?;
        content.avatar = self.avatar_for(&content.body)?;
        // With a fixed date, each holder gets the same entry.
        let date = self
            .secrets()?
            .prekeys
            .newest()
            .map_or(0, |newest| newest.created);
        Ok(content.sign(date, self.identity.grant.get(), &self.identity.device)?)
    }

    pub(in crate::communities) fn publish_prekey(&mut self) -> Result<()> {
        let payload = self.prekey_entry()?;
        let entry = Entry::of_stored(&payload)?;
        match self.ledger.count(&Selection::Id(entry.id.0))? {
            0 => self.store(vec![Signed { entry, payload }]),
            _ => Ok(()),
        }
    }

    /// The key of the message that an edit replaces. With it, the edit reaches nobody who has joined since.
    pub(in crate::communities) fn key_of_edited(&self, body: &Body) -> Result<Option<KeyId>> {
        let Body::Message(message) = body else {
            return Ok(None);
        };
        let Some(Event::Edit { target, .. }) = message.details.event else {
            return Ok(None);
        };
        let original = self.ledger.newest((self.own, message_item(target)))?;
        let keyring = self.keyring()?;
        Ok(original
            .and_then(|one| one.entry.keys().first().copied())
            .filter(|key| keyring.contains(*key)))
    }

    /// Signs a name, a description or a picture, which has a key of its own.
    pub(super) fn set(&mut self, setting: Body) -> Result<()> {
        let mut rng = attach::rng()?;
        let key = rng.key();
        let content = self.decisions(vec![setting])?.pop();
        let content = content.and_then(|one| one.seal_setting(&key, self.own, &mut rng));
        let signed = self.signed(content.ok_or(CommunityError::NoKey)?, &Default::default())?;
        self.ledger
            .change_membership(|one| one.keys.keyring.insert(signed.entry.id, key))?;
        self.store(vec![signed])
    }

    /// The keys of the settings that an open link lacks. One that needs approval gets none.
    pub(in crate::communities) fn unshared_settings(&self) -> Result<Vec<(KeyId, Recipient)>> {
        let state = self.state()?;
        let keyring = self.keyring()?;
        let Some(graph) = state.keys.as_ref().filter(|_| state.is_group()) else {
            return Ok(Vec::new());
        };
        let open = state.links.values().filter(|terms| !terms.approve);
        let mut all = Vec::new();
        for link in open.filter_map(|terms| graph.links.get(&terms.key)) {
            let lacking = graph
                .settings
                .ids()
                .filter(|id| keyring.contains(*id) && !graph.has_slot(*id, link.key.tag()));
            all.extend(lacking.map(|id| {
                (
                    id,
                    Recipient {
                        key: link.key,
                        xwing: None,
                    },
                )
            }));
        }
        Ok(all)
    }

    pub(in crate::communities) fn share_settings(&mut self) -> Result<()> {
        self.unshared_settings()?
            .into_iter()
            .try_for_each(|(key, link)| self.grant(key, &[link]))
    }
}
