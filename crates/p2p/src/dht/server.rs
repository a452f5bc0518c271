//! Answers other nodes' DHT requests (spec 8.2 and 8.3).

use libp2p::PeerId;
use ourspace_protocol::machine::{
    dht::{Position, Request},
    rows::Key,
};

use super::{
    behaviour::{Behaviour, Event},
    directory::position,
    store::Refused,
    wire::{Message, Node, Record, parse_nodes},
};

impl Behaviour {
    /// Carries out a request, and returns its response if it has one.
    pub(super) fn serve(&mut self, peer: PeerId, message: Message) -> Option<Message> {
        let mut response = Message {
            kind: message.kind,
            ..Message::default()
        };
        let target = match message.request()? {
            Request::FindNodesAt { target, .. } => target,
            Request::FindNodes(key) => Position::of(&key),
            Request::GetEntry(key) => {
                response.record = self.store.serve(&key).map(|entry| Record {
                    key: key.to_vec(),
                    value: entry.to_vec(),
                });
                Position::of(&key)
            }
            Request::GetProviders(key) => {
                response.providers = self.providers(&key, peer);
                Position::of(&key)
            }
            Request::PutEntry(key, entry) => {
                self.store_entry(peer, key, &entry)?;
                response.key = key.to_vec();
                // libp2p's Kademlia requires a record, but does not read it.
                response.record = Some(Record::default());
                return Some(response);
            }
            Request::AddProvider(key) => {
                let (_, addresses) = parse_nodes(message.providers).find(|one| one.0 == peer)?;
                self.store.add_provider(key, peer, addresses);
                return None;
            }
        };
        let holds = response.record.is_some() || !response.providers.is_empty();
        let table = self.client.table();
        let referrals = table.referrals(target, position(&peer), holds, (self.clock)());
        let listed = referrals
            .into_iter()
            .filter_map(|node| self.directory.listing(node));
        response.referrals = listed.collect();
        Some(response)
    }

    fn store_entry(&mut self, peer: PeerId, key: Key, entry: &[u8]) -> Option<()> {
        let known = self.known_keys();
        let event = match self
            .store
            .put(peer, key, entry, &known, self.client.spacing())
        {
            Ok(()) => return Some(()),
            Err(Refused::OverBudget) => Event::Count("rows_over_budget"),
            Err(Refused::Entry(why)) if why.is_fault() => Event::Fault(peer, "rows_forged"),
            Err(Refused::Entry(_)) => Event::Count("rows_refused"),
        };
        self.emit(event);
        None
    }

    /// The providers of a key other than `requester`, this node and the newest first.
    fn providers(&self, key: &Key, requester: PeerId) -> Vec<Node> {
        let own = self.client.provided().contains_key(key).then(|| {
            let addresses = self.external.iter().chain(self.listening.iter());
            Node::new(self.own, addresses)
        });
        let stored = self
            .store
            .providers(key)
            .filter(|one| one.provider != requester);
        let others = stored.filter_map(|one| match one.addresses.is_empty() {
            true => self.directory.listing(position(&one.provider)),
            false => Some(Node::new(one.provider, &one.addresses)),
        });
        own.into_iter().chain(others).collect()
    }
}
