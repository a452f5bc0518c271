//! Exchanges the entries of groups over Tox.

use ourspace_e2ee::{
    chat::Batch,
    group::{Have, Payload, Update},
    message::More,
};
use ourspace_protocol::{
    account::Account,
    time::MAX_MILLIS,
    tox::{Peer, ToxId, ToxKey},
};
use ourspace_store::{Private, Reader, StoreError};

use super::{Link, ToxAudience, WINDOW};
use crate::home::catch_up::CatchUp;
use crate::{
    identity::successors,
    messages::{
        groups::{ChatState, Group, audience, exchange},
        history::Device,
        readers::Here,
    },
};

/// The most bytes of entries in one packet, before Base64.
const PACKET_BYTES: usize = 24_000;

impl Link {
    pub(super) fn load_members(
        &mut self,
        reader: &Reader<'_>,
        id: ToxId,
        here: Here,
        audience: &ToxAudience,
    ) -> Result<(), StoreError> {
        let private = reader.private()?;
        self.members.clear();
        let groups = Group::all(private)?
            .into_iter()
            .filter(|one| one.state(here.own) == ChatState::Joined);
        let members = |group: Group| {
            Vec::from_iter(
                group
                    .tox_members(here.own, here.now)
                    .map(|account| (Peer::Group(group.id.0), account)),
            )
        };
        for (group, account) in groups.flat_map(members) {
            if audience.includes(private, group, account)?
                && !reader.denies_account(account)?
                && successors::suspension(private, account)?.is_none()
            {
                for one in private
                    .tox_devices_of(account)?
                    .iter()
                    .filter(|one| one.expires >= here.now && one.id.key() != id.key())
                {
                    self.members
                        .entry(one.id.key())
                        .or_default()
                        .push((account, one.device));
                }
            }
        }
        Ok(())
    }

    /// The devices of contacts, members and the user that have published a key.
    pub(super) fn devices(&self, key: ToxKey) -> impl Iterator<Item = Device> {
        let contacts = self
            .routes(key)
            .iter()
            .filter_map(|(peer, device)| peer.account().zip(*device));
        contacts.chain(self.members.get(&key).into_iter().flatten().copied())
    }

    /// The one among those whose account the connection has named.
    pub(in crate::messages) fn device_of(&self, key: ToxKey) -> Option<Device> {
        let named = self.connections.get(&key)?.account?;
        self.devices(key).find(|(account, _)| *account == named)
    }

    fn send_update(&self, key: ToxKey, own: Account, update: Update) {
        self.send_batch(
            key,
            own,
            Batch::default(),
            More {
                groups: vec![update],
                ..More::default()
            },
        );
    }

    pub(in crate::messages) fn request_entries(&self, key: ToxKey, own: Account, group: &Group) {
        self.send_update(
            key,
            own,
            Update {
                group: group.id,
                have: Some(group.have(MAX_MILLIS)),
                ..Update::default()
            },
        );
    }

    /// Sends connected members the new entries, and asks new connections for missing ones.
    pub(in crate::messages) fn deliver_entries(
        &mut self,
        private: Private<'_>,
        here: Here,
    ) -> Result<(), StoreError> {
        if !CatchUp::of(private).may_send_to_groups()? {
            return Ok(());
        }
        let last = private.last_entry()?;
        let after = self.last_entry.replace(last).unwrap_or(last);
        let devices: Vec<_> = self
            .connections
            .iter()
            .filter_map(|(key, one)| Some((*key, self.device_of(*key)?, one.is_synced)))
            .collect();
        if devices
            .iter()
            .all(|(.., is_synced)| *is_synced && after == last)
        {
            return Ok(());
        }
        for group in Group::all(private)? {
            let mut queue = private.queued_entries(group.id, (after, 0), WINDOW + 1)?;
            queue.retain(|one| one.recipient.is_none());
            let readers = if queue.is_empty() {
                Vec::new()
            } else {
                audience::candidates(private, here, &group)?
            };
            for one in queue.iter().rev() {
                let entries = Vec::from_iter(private.entry_payload(one.entry.id)?.map(Payload));
                let reads = |device| {
                    readers.iter().any(|reader| {
                        (reader.account, reader.device) == device
                            && audience::may_read(&group, here.own, reader, &one.entry)
                    })
                };
                for (key, ..) in devices.iter().filter(|(_, device, _)| reads(*device)) {
                    self.send_update(
                        *key,
                        here.own,
                        Update {
                            group: group.id,
                            entries: entries.clone(),
                            have: None,
                            partial: queue.len() > WINDOW,
                        },
                    );
                }
            }
            for (key, (account, _), is_synced) in &devices {
                if !is_synced && group.has(*account) && group.state(here.own) == ChatState::Joined {
                    self.request_entries(*key, here.own, &group);
                }
            }
        }
        self.connections
            .values_mut()
            .for_each(|one| one.is_synced = one.account.is_some());
        Ok(())
    }

    /// Responds with one packet of the entries that a device lacks.
    pub(in crate::messages) fn supply_entries(
        &self,
        private: Private<'_>,
        here: Here,
        key: ToxKey,
        group: &Group,
        have: &Have,
    ) -> Result<(), StoreError> {
        let Some(device) = self.device_of(key) else {
            return Ok(());
        };
        let mut update = Update {
            group: group.id,
            ..Update::default()
        };
        let mut size = 0;
        for one in exchange::missing(private, here, group, device, have)? {
            size += one.size;
            update.partial = size > PACKET_BYTES;
            if update.partial {
                break;
            }
            update
                .entries
                .extend(private.entry_payload(one.id)?.map(Payload));
        }
        if !update.entries.is_empty() {
            self.send_update(key, here.own, update);
        }
        Ok(())
    }
}
