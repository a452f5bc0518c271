//! The Tox side of the message service: the friend list, presence and the sending window.

mod audience;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use data_encoding::BASE64_NOPAD;
use ourspace_e2ee::{
    chat::Batch,
    device::ToxDevice,
    message::{More, Packet},
};
use ourspace_protocol::{
    account::Account,
    seams::{Tox, ToxCommand, ToxContact},
    time::Millis,
    tox::{Peer, ToxId, ToxKey},
};
use ourspace_store::{Contact, ContactState, Private, Reader, StoreError, StoredMessage};

pub(super) use self::audience::ToxAudience;
use super::{
    MessageError,
    contacts::{self, REQUEST_PREFIX},
    history,
    messenger::{ChatStatus, ToxState, ToxStatus},
    outbox::Here,
};
use crate::{
    identity::{Identity, device_trust::OwnDevices},
    people::friends::FriendError,
    reading::read,
};

/// The most unacknowledged messages on one connection. Relays drop larger bursts.
const WINDOW: usize = 16;
/// An OurSpace device drops duplicates, so it gets an unacknowledged message again after this.
const RESEND: Millis = 10_000;
/// How long a keystroke counts as typing.
const TYPING: Millis = 4_000;

/// The peer that a Tox key stands for, and its device if that is an account.
pub(super) type Route = (Peer, Option<Account>);

#[derive(Default)]
pub(super) struct Connection {
    /// When each unacknowledged message was sent.
    in_flight: BTreeMap<i64, Millis>,
    pub(super) is_typing: bool,
    /// The account that its last packet named.
    pub(super) account: Option<Account>,
    /// When the user stops counting as typing to this device.
    typing_until: Option<Millis>,
}

#[derive(Default)]
pub(super) struct Link {
    pub(super) tox: Option<Arc<dyn Tox>>,
    pub(super) status: ToxStatus,
    /// A key can have several routes, because anyone can publish any Tox ID.
    routes: BTreeMap<ToxKey, Vec<Route>>,
    pub(super) connections: BTreeMap<ToxKey, Connection>,
}

/// The active contacts, and the user's own account for their other devices.
fn active_contacts(private: Private<'_>, own: Account) -> Result<Vec<Contact>, StoreError> {
    let mut all = private.contacts()?;
    all.retain(|one| one.state.is_active());
    all.push(Contact {
        state: ContactState::Mutual,
        ..Contact::new(Peer::Account(own), 0)
    });
    Ok(all)
}

impl Link {
    pub(super) fn send(&self, command: ToxCommand) {
        if let Some(tox) = &self.tox {
            tox.send(command);
        }
    }

    pub(super) fn send_packet(&self, key: ToxKey, packet: &Packet) {
        if let Ok(json) = serde_json::to_string(packet) {
            self.send(ToxCommand::Packet(key, json));
        }
    }

    pub(super) fn send_batch(&self, key: ToxKey, own: Account, chat: Batch, more: More) {
        self.send_packet(
            key,
            &Packet {
                chat,
                more,
                ..Packet::new(own)
            },
        );
    }

    /// Names the user's account to an OurSpace device, which needs that for files and calls.
    pub(super) fn greet(&self, key: ToxKey, own: Account) {
        if self.devices(key).next().is_some() {
            self.send_packet(key, &Packet::new(own));
        }
    }

    /// The peer behind a connection: an account that it has named and that has published its key,
    /// or else a plain Tox contact.
    pub(super) fn peer_of(&self, key: ToxKey) -> Option<Peer> {
        let named = self.connections.get(&key)?.account.map(Peer::Account);
        let mut candidates = named.into_iter().chain([Peer::Tox(key)]);
        candidates.find(|peer| self.routes(key).iter().any(|route| route.0 == *peer))
    }

    pub(super) fn routes(&self, key: ToxKey) -> &[Route] {
        self.routes.get(&key).map_or(&[], Vec::as_slice)
    }

    /// The devices of contacts and the user that have published a key.
    fn devices(&self, key: ToxKey) -> impl Iterator<Item = history::Device> {
        self.routes(key)
            .iter()
            .filter_map(|(peer, device)| peer.account().zip(*device))
    }

    /// The one among those whose account the connection has named.
    pub(super) fn device_of(&self, key: ToxKey) -> Option<history::Device> {
        let named = self.connections.get(&key)?.account?;
        self.devices(key).find(|(account, _)| *account == named)
    }

    /// Gives the client its name and its friend list: active contacts and the user's other devices.
    pub(super) fn configure(
        &mut self,
        reader: &Reader<'_>,
        identity: &Identity,
        id: ToxId,
        here: Here,
        audience: &ToxAudience,
    ) -> Result<(), MessageError> {
        let private = reader.private()?;
        let name = contacts::name(&read::name(reader, here.own)?);
        let signed = ToxDevice::sign(id, identity.grant.get(), &identity.device, here.now)
            .map_err(FriendError::from)?;
        let introduction = format!("{REQUEST_PREFIX}{} {name}", BASE64_NOPAD.encode(&signed));
        let mut wanted: BTreeMap<ToxKey, Option<(ToxId, String)>> = BTreeMap::new();
        let own_devices = OwnDevices::load(private, here.own)?;
        self.routes.clear();
        for contact in active_contacts(private, here.own)? {
            let asks = contact.state == ContactState::Added && !contact.confirmed;
            let mut add = |key, device, request: Option<(ToxId, &str)>| {
                self.routes
                    .entry(key)
                    .or_default()
                    .push((contact.peer, device));
                let request = request
                    .filter(|_| asks)
                    .map(|(id, text)| (id, text.to_owned()));
                let entry = wanted.entry(key).or_default();
                *entry = entry.take().or(request);
            };
            match contact.peer {
                Peer::Tox(key) => add(
                    key,
                    None,
                    contact.tox_id.map(|id| (id, "Hello from OurSpace")),
                ),
                Peer::Group(_) => {}
                Peer::Account(account) if reader.denies_account(account)? => {}
                Peer::Account(account)
                    if account != here.own
                        && !audience.includes(private, contact.peer, account)? => {}
                Peer::Account(account) => {
                    for one in private.tox_devices_of(account)? {
                        let is_allowed =
                            account != here.own || own_devices.reads_messages(one.device);
                        if is_allowed && one.expires >= here.now && one.id.key() != id.key() {
                            add(
                                one.id.key(),
                                Some(one.device),
                                Some((one.id, &introduction)),
                            );
                        }
                    }
                }
            }
        }

        self.set_friends(wanted, name, here.own);
        Ok(())
    }

    fn set_friends(
        &mut self,
        wanted: BTreeMap<ToxKey, Option<(ToxId, String)>>,
        name: String,
        own: Account,
    ) {
        self.connections.retain(|key, _| wanted.contains_key(key));

        self.connections
            .keys()
            .for_each(|key| self.greet(*key, own));
        self.send(ToxCommand::Name(name));
        let wanted = wanted
            .into_iter()
            .map(|(key, request)| ToxContact { key, request });
        self.send(ToxCommand::Contacts(wanted.collect()));
    }

    /// Sends each connected device the queued messages that it lacks. Returns the files to offer to
    /// other Tox clients.
    pub(super) fn deliver(
        &mut self,
        private: Private<'_>,
        here: Here,
    ) -> Result<Vec<(ToxKey, StoredMessage)>, StoreError> {
        let waiting = private.outbox_recipients()?;
        let mut batches = Vec::new();
        for (key, connection) in &mut self.connections {
            let mut before = std::mem::take(&mut connection.in_flight);
            let routes = self.routes.get(key).into_iter().flatten();
            for (peer, device) in routes.filter(|(peer, _)| waiting.contains(peer)) {
                let mut pending = private.pending_messages(*peer, None)?;
                pending.retain(|one| device.is_none_or(|device| !one.receipts.contains(&device)));
                // An offer that nobody answers must not hold up text.
                let (offers, others): (Vec<_>, Vec<_>) = pending
                    .into_iter()
                    .map(|one| one.message)
                    .partition(|one| device.is_none() && one.body.file().is_some());
                for message in [offers, others]
                    .into_iter()
                    .flat_map(|all| all.into_iter().take(WINDOW))
                {
                    let sent = before
                        .remove(&message.number)
                        .filter(|at| device.is_none() || at + RESEND > here.now);
                    connection
                        .in_flight
                        .insert(message.number, sent.unwrap_or(here.now));
                    batches.extend(sent.is_none().then_some((*key, message)));
                }
            }
        }
        let mut offers = Vec::new();
        for (key, message) in batches {
            match message.peer.account() {
                Some(_) => {
                    let (mut batch, mut more) = Default::default();
                    history::pack(private, here.own, &message, &mut batch, &mut more)?;
                    self.send_batch(key, here.own, batch, more);
                }
                None if message.body.file().is_some() => offers.push((key, message)),
                None => self.send(ToxCommand::Text(key, message.number, message.text)),
            }
            self.set_typing(|other, _| other == key, None);
        }
        Ok(offers)
    }

    /// Tells a peer's devices that the user is typing.
    pub(super) fn start_typing(&mut self, peer: Peer, now: Millis) {
        let is_theirs = |(key, routes): (&ToxKey, &Vec<Route>)| {
            routes.iter().any(|route| route.0 == peer).then_some(*key)
        };
        let keys: Vec<ToxKey> = self.routes.iter().filter_map(is_theirs).collect();
        self.set_typing(|key, _| keys.contains(&key), Some(now + TYPING));
    }

    pub(super) fn expire_typing(&mut self, now: Millis) {
        self.set_typing(|_, until| until.is_some_and(|until| until <= now), None);
    }

    fn set_typing(
        &mut self,
        matches: impl Fn(ToxKey, Option<Millis>) -> bool,
        until: Option<Millis>,
    ) {
        let Some(tox) = &self.tox else { return };
        for (key, connection) in &mut self.connections {
            if matches(*key, connection.typing_until)
                && std::mem::replace(&mut connection.typing_until, until).is_some()
                    != until.is_some()
            {
                tox.send(ToxCommand::Typing(*key, until.is_some()));
            }
        }
    }

    /// Whether a timer is running that the next tick should not be late for.
    pub(super) fn is_busy(&self) -> bool {
        let mut connections = self.connections.values();
        connections.any(|one| !one.in_flight.is_empty() || one.typing_until.is_some())
    }

    pub(super) fn connected_devices(&self) -> BTreeSet<Account> {
        self.connections
            .keys()
            .flat_map(|key| self.devices(*key))
            .map(|(_, device)| device)
            .collect()
    }

    pub(super) fn chat_status(&self) -> ChatStatus {
        let peers = |only_typing: bool| {
            let connections = self
                .connections
                .iter()
                .filter(|(_, one)| one.is_typing || !only_typing);
            connections
                .flat_map(|(key, _)| self.routes(*key))
                .map(|(peer, _)| *peer)
                .collect()
        };
        let mut tox = self.status.clone();
        // The library can lose its DHT nodes and still reach contacts.
        if !self.connections.is_empty() {
            tox.state = ToxState::Online;
        }
        ChatStatus {
            tox,
            online: peers(false),
            typing: peers(true),
            ..ChatStatus::default()
        }
    }
}
