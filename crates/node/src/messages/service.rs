//! The daemon's message loop: it handles the Tox client's events, and sends what is queued.

use std::{sync::mpsc::RecvTimeoutError, time::Duration};

use ourspace_e2ee::chat::{Batch, Packet};
use ourspace_protocol::{
    seams::{Tox, ToxEvent},
    time::Millis,
    tox::{Peer, ToxKey},
};
use ourspace_store::{Contact, ContactState, Delivery, StoreError};

use super::{
    MessageError, contacts, history, inbox,
    link::{Connection, Link},
    messenger::{Input, Inputs, Messenger, ToxState},
    outbox::{self, Here},
};
use crate::{friends::FriendError, home::Home, identity::Identity};

const IDLE_TICK: Duration = Duration::from_secs(2);
const BUSY_TICK: Duration = Duration::from_millis(250);
/// The most inputs between two rounds of sending.
const BATCH: usize = 64;
/// The shortest time between two checks of follows and friends, and two versions of the outbox.
const MIN_INTERVAL: Millis = 1_000;
/// How often grants and queued messages are checked for expiry.
const EXPIRY_INTERVAL: Millis = 3_600_000;

/// The rest of the daemon.
pub(crate) trait Host {
    fn now(&self) -> Millis;
    /// Reports that the feed or the follows have changed.
    fn published(&self);
    /// Reports a change to the number of unread conversations.
    fn unread_changed(&self);
}

struct Service<'a> {
    home: &'a Home,
    host: &'a dyn Host,
    messenger: &'a Messenger,
    here: Here,
    link: Link,
    /// The store's generation when the friend list, and this device's Tox ID, were last up to date.
    configured: Option<u64>,
    announced: Option<u64>,
    next_refresh: Millis,
    next_publish: Millis,
    next_expiry: Millis,
}

/// Runs until the messenger is stopped.
pub(crate) fn run(
    home: &Home,
    host: &dyn Host,
    (messenger, inputs): (&Messenger, Inputs),
    tox: Option<Box<dyn Tox>>,
) -> Result<(), MessageError> {
    let mut link = Link::default();
    link.status.state = if tox.is_some() {
        ToxState::Connecting
    } else {
        ToxState::Off
    };
    link.tox = tox;
    let device = crate::identity::device_key_of(home)
        .map_err(FriendError::from)
        .map(|key| key.address());
    let (Ok(own), Ok(device)) = (home.account(), &device) else {
        drop(inputs);
        return device.map(drop).map_err(Into::into);
    };
    let mut service = Service {
        here: Here {
            own,
            device: *device,
            now: host.now(),
        },
        configured: None,
        announced: None,
        next_refresh: 0,
        next_publish: 0,
        next_expiry: 0,
        home,
        host,
        messenger,
        link,
    };
    while service.round(&inputs) {}
    // The client's last events must not block on the channel while it is shut down.
    drop(inputs);
    (service.here.now, service.next_publish) = (host.now(), 0);
    service.link.connections.clear();
    service.publish()
}

fn log(result: Result<(), MessageError>) {
    if let Err(error) = result {
        tracing::debug!(%error, "could not sync messages");
    }
}

impl Service<'_> {
    /// Sends what is due, then waits for inputs and handles them. False once it is stopped.
    fn round(&mut self, Inputs(inputs): &Inputs) -> bool {
        log(self.sync());
        log(self.publish());
        self.messenger.set_status(&self.link.chat_status());
        let is_busy = self.link.is_busy() || self.next_publish + MIN_INTERVAL > self.here.now;
        let first = match inputs.recv_timeout(if is_busy { BUSY_TICK } else { IDLE_TICK }) {
            Ok(input) => Some(input),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => return false,
        };
        self.here.now = self.host.now();
        for input in first.into_iter().chain(inputs.try_iter()).take(BATCH) {
            match input {
                Input::Stop => return false,
                Input::Changed => {}
                Input::Typing(peer) => self.link.start_typing(peer, self.here.now),
                Input::Tox(event) => {
                    if let Err(error) = self.handle(event) {
                        tracing::warn!(%error, "could not store a Tox message or request");
                    }
                }
            }
        }
        true
    }

    fn changed(&self) {
        self.messenger.notify();
        self.host.unread_changed();
    }

    fn sync(&mut self) -> Result<(), MessageError> {
        let (home, here) = (self.home, self.here);
        self.link.expire_typing(here.now);
        if here.now >= self.next_expiry {
            (self.next_expiry, self.configured) = (here.now + EXPIRY_INTERVAL, None);
            outbox::expire(home, here)?;
        }
        if here.now >= self.next_refresh {
            self.next_refresh = here.now + MIN_INTERVAL;
            if contacts::refresh(home, here.own, here.now)? {
                self.messenger.notify();
            }
            outbox::backfill(home, here)?;
        }
        if inbox::read(home, here.own, here.now)? {
            self.changed();
        }
        let (Some(id), reader) = (self.link.status.tox_id, home.store().read()?) else {
            return Ok(());
        };
        let generation = Some(reader.private()?.generation()?);
        if self.configured != generation {
            self.link.configure(
                &reader,
                &Identity::load(home).map_err(FriendError::from)?,
                id,
                here,
            )?;
            self.configured = generation;
        }
        self.link.deliver(reader.private()?, here)?;
        drop(reader);
        if self.link.status.state == ToxState::Online && self.announced != generation {
            if outbox::publish_tox_id(home, id, here.now)? {
                self.host.published();
            }
            self.announced = generation;
        }
        Ok(())
    }

    fn publish(&mut self) -> Result<(), MessageError> {
        if self.here.now >= self.next_publish
            && outbox::publish(self.home, self.here, &self.link.connected_devices())?
        {
            self.next_publish = self.here.now + MIN_INTERVAL;
            self.host.published();
            self.messenger.notify();
        }
        Ok(())
    }

    fn handle(&mut self, event: ToxEvent) -> Result<(), MessageError> {
        let (link, store, Here { own, now, .. }) = (&mut self.link, self.home.store(), self.here);
        match event {
            ToxEvent::Missing => link.status.state = ToxState::Missing,
            ToxEvent::Loaded(version) => link.status.set_version(version),
            ToxEvent::Started(id) => {
                (link.status.tox_id, link.status.state, self.configured) =
                    (Some(id), ToxState::Connecting, None)
            }
            ToxEvent::Stopped => {
                link.status.state = ToxState::Connecting;
                link.connections.clear();
            }
            ToxEvent::Online(true) => link.status.state = ToxState::Online,
            ToxEvent::Online(false) => link.status.state = ToxState::Connecting,
            ToxEvent::Presence(key, false) => drop(link.connections.remove(&key)),
            ToxEvent::Presence(key, true) => {
                link.connections.insert(key, Connection::default());
                self.update(key, |contact| contact.confirmed = true)?;
            }
            ToxEvent::Name(key, name) => {
                self.update(key, |contact| contact.name = contacts::name(&name))?
            }
            ToxEvent::Typing(key, is_typing) => link
                .connections
                .get_mut(&key)
                .into_iter()
                .for_each(|one| one.is_typing = is_typing),
            ToxEvent::Request(key, text) => {
                if store
                    .write(|writer| contacts::request(writer, own, (key, &text), now))?
                    .is_some()
                {
                    self.changed();
                }
            }
            ToxEvent::Text(key, text) => self.text(key, &text)?,
            ToxEvent::Packet(key, json) => self.packet(key, &json)?,
            ToxEvent::Receipt(key, number) => {
                store.write(|writer| {
                    writer
                        .private()
                        .advance_message(number, Delivery::Delivered, true)?;
                    writer.private().unqueue_message(Peer::Tox(key), number)
                })?;
                self.messenger.notify();
            }
        }
        Ok(())
    }

    /// Changes the contacts of a key. It only reads if they stay the same.
    fn update(&self, key: ToxKey, change: impl Fn(&mut Contact)) -> Result<(), StoreError> {
        let changed = |old: Option<Contact>| {
            let mut new = old.clone()?;
            change(&mut new);
            Some(new).filter(|new| old.as_ref() != Some(new))
        };
        for (peer, _) in self.link.routes(key) {
            if changed(self.home.store().read()?.private()?.contact(*peer)?).is_some() {
                self.home.store().write(|writer| {
                    let new = changed(writer.private().contact(*peer)?);
                    new.map_or(Ok(()), |new| writer.private().put_contact(&new))
                })?;
                self.messenger.notify();
            }
        }
        Ok(())
    }

    /// Plain text does not say which account wrote it, so it goes into the key's own conversation.
    fn text(&self, key: ToxKey, text: &str) -> Result<(), StoreError> {
        let Here { own, now, .. } = self.here;
        self.home.store().write(|writer| {
            let state = writer
                .private()
                .contact(Peer::Tox(key))?
                .map(|one| one.state);
            match state == Some(ContactState::Added)
                || contacts::request(writer, own, (key, ""), now)?.is_some()
            {
                true => history::receive_text(writer.private(), key, text, now),
                false => Ok(()),
            }
        })?;
        self.changed();
        Ok(())
    }

    /// Acknowledges messages only after they are on disk.
    fn packet(&self, key: ToxKey, json: &str) -> Result<(), MessageError> {
        let Ok(Packet { account, chat }) = serde_json::from_str(json) else {
            return Ok(());
        };
        let route = self
            .link
            .routes(key)
            .iter()
            .find(|(peer, _)| *peer == Peer::Account(account));
        let Some(device) = route
            .and_then(|(_, device)| *device)
            .filter(|_| chat.is_valid())
        else {
            return Ok(());
        };
        let Here { own, now, .. } = self.here;
        let acks = self
            .home
            .store()
            .write(|writer| history::receive(writer, (own, now), (account, device), &chat, true))?;
        if acks.is_empty() {
            self.messenger.notify();
        } else {
            self.link.send_batch(
                key,
                own,
                Batch {
                    messages: Vec::new(),
                    acks,
                },
            );
            self.changed();
        }
        Ok(())
    }
}
