//! What the outbox should hold: items, grouped by the devices that read them.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use ourspace_e2ee::{
    call::Signal,
    chat::{Batch, MessageId, SMALL_FILE},
    file::encrypted_size,
    message::More,
};
use ourspace_protocol::{
    account::Account, carrier::Detached, hash::sha256, time::Millis, tox::Peer,
};
use ourspace_store::{Delivery, Private, StoreError, StoredMessage, Writer};

use super::RETENTION;
use crate::{
    home::copies,
    messages::{
        conversation::Conversation,
        history,
        readers::{Here, Reader},
    },
};

/// How long Tox has to deliver a message to a connected device.
const TOX_TIMEOUT: Millis = 2_000;
/// The limits of the whole outbox. Sets of readers take turns within them.
const MAX_BYTES: usize = 512 * 1024;
const MAX_CHANNELS: usize = 100;
/// The usual size of a call signal.
const SIGNAL_BYTES: usize = 3_000;

pub(super) enum Part {
    Ack(MessageId),
    Direct(Box<StoredMessage>),
    Conversation(Conversation),

    Call(Box<Outgoing>),
}

/// A call signal that is to be in the outbox.
#[derive(Clone)]
pub(in crate::messages) struct Outgoing {
    pub(in crate::messages) to: Account,
    pub(in crate::messages) signal: Signal,
    /// Whether the recipient's mirror is to alert them.
    pub(in crate::messages) alerts: bool,
    pub(in crate::messages) queued: Millis,
}

pub(super) struct Item {
    /// Identifies its content and its recipient.
    pub(super) key: u64,
    /// About the size of its JSON.
    pub(super) size: usize,
    queued: Millis,
    part: Part,
}

#[derive(Default)]
pub(super) struct Plan {
    /// The items for each set of readers, most urgent first.
    pub(super) channels: BTreeMap<Vec<Reader>, Vec<Item>>,
    /// The numbers of direct messages that are over the limits.
    displaced: Vec<i64>,
    /// The time on the clock that dates the queues.
    clock: Millis,
    /// `None` if there is nothing to send.
    pub(super) fingerprint: Option<[u8; 32]>,
    /// When the time alone changes it.
    pub(super) deadline: Option<Millis>,
}

/// A short hash for this device's own bookkeeping.
pub(super) fn tag(parts: &[&[u8]]) -> u64 {
    u64::from_be_bytes(
        sha256(&parts.concat())
            .first_chunk()
            .copied()
            .unwrap_or_default(),
    )
}

/// The key of the item that sends a direct message to its conversation.
pub(super) fn key_of(message: StoredMessage) -> Option<u64> {
    let to = message.peer.account()?;
    Some(Item::new(Part::Direct(Box::new(message)), to, 0, 0).key)
}

impl Item {
    fn new(part: Part, to: Account, size: usize, queued: Millis) -> Self {
        let key = match &part {
            Part::Ack(id) => tag(&[b"ack", &to.0, &id.0]),
            Part::Direct(one) => tag(&[b"direct", &to.0, &one.id.0]),

            Part::Conversation(one) => tag(&[
                one.peer.as_bytes(),
                &serde_json::to_vec(&(one.shared, &one.read)).unwrap_or_default(),
            ]),
            Part::Call(one) => tag(&[
                b"call",
                &serde_json::to_vec(&one.signal).unwrap_or_default(),
            ]),
        };
        Self {
            key,
            size,

            queued,
            part,
        }
    }

    /// The account whose mirror is to alert it of a call.
    pub(super) fn callee(&self) -> Option<Account> {
        match &self.part {
            Part::Call(one) if one.alerts => Some(one.to),
            _ => None,
        }
    }

    /// Adds it to the content of an envelope.
    pub(super) fn pack(
        &self,
        private: Private<'_>,
        own: Account,
        (batch, more): &mut (Batch, More),
    ) -> Result<(), StoreError> {
        match &self.part {
            Part::Call(one) => more.calls.push(one.signal.clone()),
            Part::Ack(id) => batch.acks.push(*id),
            Part::Direct(message) => history::pack(private, own, message, batch, more)?,
            Part::Conversation(one) => {
                more.conversations.push((one.peer, one.shared));
                more.read
                    .extend((!one.read.is_empty()).then(|| (one.peer, one.read.clone())));
            }
        }
        Ok(())
    }

    pub(super) fn message(&self) -> Option<&StoredMessage> {
        match &self.part {
            Part::Direct(message) => Some(message),
            _ => None,
        }
    }

    /// The ciphertext that mirrors should store with it.
    pub(super) fn file(&self, private: Private<'_>) -> Result<Option<Detached>, StoreError> {
        Ok(
            match self
                .message()
                .and_then(|one| history::shared_file(&one.body))
            {
                Some(file) if file.size <= SMALL_FILE && private.has_file(file.secret.cid)? => {
                    Some(Detached {
                        cid: file.secret.cid,
                        size: encrypted_size(file.size),
                    })
                }
                _ => None,
            },
        )
    }
}

impl Plan {
    /// Whether Tox cannot deliver something to all of these devices, or has had its time.
    fn is_due<'r>(
        &mut self,
        mut lacking: impl Iterator<Item = &'r Reader>,
        connected: &BTreeSet<Account>,
        queued: Millis,
    ) -> bool {
        let is_late = queued.abs_diff(self.clock) >= TOX_TIMEOUT;
        let is_due = lacking.any(|one| is_late || !connected.contains(&one.device));
        if !is_due && !is_late {
            self.wait_until(queued + TOX_TIMEOUT);
        }
        is_due
    }

    fn wait_until(&mut self, at: Millis) {
        self.deadline = Some(self.deadline.map_or(at, |old| old.min(at)));
    }

    pub(super) fn new(
        private: Private<'_>,
        here: Here,
        clock: Millis,
        connected: &BTreeSet<Account>,
        signals: &[Outgoing],
    ) -> Result<Self, StoreError> {
        let mut plan = Self {
            clock,
            ..Self::default()
        };
        for one in signals {
            let readers = here.readers(private, one.to)?;
            let part = Part::Call(Box::new(one.clone()));
            plan.add(&readers, Item::new(part, one.to, SIGNAL_BYTES, one.queued));
        }
        let mut acks = BTreeMap::from([(here.own, Vec::new())]);
        for (account, id) in private.acks()? {
            acks.entry(account).or_default().push(id);
        }
        for account in private
            .outbox_recipients()?
            .into_iter()
            .filter_map(Peer::account)
        {
            acks.entry(account).or_default();
        }
        for (to, acks) in acks {
            plan.add_direct(private, here, to, acks, connected)?;
        }

        plan.truncate(here.own);
        let mut state = Vec::new();
        for (readers, items) in &plan.channels {
            for one in readers {
                state.extend(
                    one.device
                        .0
                        .into_iter()
                        .chain(one.prekey.serial.to_be_bytes()),
                );
            }
            state.extend(items.iter().flat_map(|item| item.key.to_be_bytes()));
        }
        if !state.is_empty() {
            plan.fingerprint = Some(sha256(
                &[
                    &state[..],
                    &here.device.0,
                    &private.heads(here.own)?.epoch().to_be_bytes(),
                    &copies::rollbacks(private)?.to_be_bytes(),
                ]
                .concat(),
            ));
        }
        Ok(plan)
    }

    fn add(&mut self, readers: &[Reader], item: Item) {
        match self.channels.get_mut(readers) {
            Some(items) => items.push(item),
            None if readers.is_empty() => {}
            None => self.channels.extend([(readers.to_vec(), vec![item])]),
        }
    }

    /// What was encrypted to devices that are gone is waiting again. A stranger has no known device.
    fn displace_all(
        &mut self,
        private: Private<'_>,
        own: Account,
        to: Account,
    ) -> Result<(), StoreError> {
        if to != own && !private.recipients_of(to)?.is_empty() {
            let pending = private.pending_messages(Peer::Account(to), None)?;
            self.displaced
                .extend(pending.iter().map(|one| one.message.number));
        }
        Ok(())
    }

    fn add_direct(
        &mut self,
        private: Private<'_>,
        here: Here,
        to: Account,
        acks: Vec<MessageId>,
        connected: &BTreeSet<Account>,
    ) -> Result<(), StoreError> {
        let peer = Peer::Account(to);
        let all = here.readers(private, to)?;
        if all.is_empty() || !here.talks_to(private, to)? {
            return self.displace_all(private, here.own, to);
        }
        acks.into_iter()
            .for_each(|id| self.add(&all, Item::new(Part::Ack(id), to, 25, here.now)));
        let mut pending = private.pending_messages(peer, None)?;
        // A device that never returns must not hold up new messages.
        pending.sort_by_key(|one| (!one.receipts.is_empty()).then_some(-one.message.number));
        for one in pending {
            if self.is_due(
                all.iter()
                    .filter(|reader| !one.receipts.contains(&reader.device)),
                connected,
                one.queued,
            ) {
                let size = one.message.text.len() + 200;
                self.add(
                    &all,
                    Item::new(Part::Direct(Box::new(one.message)), to, size, one.queued),
                );
            }
        }
        if to == here.own {
            for one in Conversation::all(private)?
                .into_iter()
                .filter(|one| one.changed + RETENTION > here.now)
            {
                let size = 150 + 25 * one.read.len();
                let changed = one.changed;
                self.add(&all, Item::new(Part::Conversation(one), to, size, changed));
            }
        }
        Ok(())
    }

    /// Keeps the most recently used channels, and an equal share of the bytes for each.
    fn truncate(&mut self, own: Account) {
        let mut channels: Vec<_> = self.channels.iter_mut().collect();
        channels.sort_by_cached_key(|(_, items)| Reverse(items.iter().map(|one| one.queued).max()));
        let count = channels.len().min(MAX_CHANNELS);
        let mut budget = MAX_BYTES;
        channels[..count]
            .sort_by_cached_key(|(_, items)| items.iter().map(|one| one.size).sum::<usize>());
        for (at, (readers, items)) in channels.into_iter().enumerate() {
            let share = budget.checked_div(count.saturating_sub(at));
            let mut used = 0;
            items.retain(|item| {
                let fits = share.is_some_and(|share| used <= share);
                match &item.part {
                    _ if fits => used += item.size,
                    Part::Direct(one)
                        if one.status == Delivery::Sent
                            && readers.iter().any(|one| one.account != own) =>
                    {
                        self.displaced.push(one.number)
                    }
                    _ => {}
                }
                fits
            });
            budget = budget.saturating_sub(used);
        }
        self.channels.retain(|_, items| !items.is_empty());
    }

    /// Marks the messages with these keys as sent, and those that were displaced as waiting.
    pub(super) fn record_delivery(
        &self,
        writer: &Writer<'_>,
        own: Account,
        published: &BTreeSet<u64>,
    ) -> Result<(), StoreError> {
        let private = writer.private();
        let channels = self
            .channels
            .iter()
            .filter(|(readers, _)| readers.iter().any(|one| one.account != own));
        for item in channels
            .flat_map(|(_, items)| items)
            .filter(|one| published.contains(&one.key))
        {
            if let Some(message) = item.message().filter(|one| one.status == Delivery::Waiting) {
                crate::messages::unmirrored::mark_sent(writer, message)?;
            }
        }
        self.displaced
            .iter()
            .try_for_each(|number| private.retract_message(*number))
    }
}
