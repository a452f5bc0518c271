//! Collects the effects of one input.

use std::collections::{BTreeMap, BTreeSet};

use super::Effect;
use crate::{
    account::Account,
    limits,
    message::{Message, Short, Topic},
};

/// Pending effects, with messages batched per peer.
pub(super) struct Out<P> {
    pub(super) effects: Vec<Effect<P>>,
    grafts: BTreeMap<P, Vec<(Topic, Option<Short>)>>,
    prunes: BTreeMap<P, Vec<Topic>>,
    pub(super) asks: BTreeMap<P, BTreeSet<Account>>,
}

impl<P: Copy + Ord> Out<P> {
    pub(super) fn new() -> Self {
        Self {
            effects: Vec::new(),
            grafts: BTreeMap::new(),
            prunes: BTreeMap::new(),
            asks: BTreeMap::new(),
        }
    }

    pub(super) fn graft(&mut self, peer: P, topic: Topic, missing: Option<Short>) {
        self.grafts.entry(peer).or_default().push((topic, missing));
    }

    pub(super) fn prune(&mut self, peer: P, topic: Topic) {
        self.prunes.entry(peer).or_default().push(topic);
    }

    /// Sends a list, split to respect the per-message topic limit.
    pub(super) fn list<T: Clone>(&mut self, peer: P, all: &[T], of: fn(Vec<T>) -> Message) {
        let parts = all.chunks(limits::TOPICS_AT_ONCE);
        let parts = parts.map(|part| Effect::Send(peer, of(part.to_vec())));
        self.effects.extend(parts);
    }

    pub(super) fn finish(mut self) -> Vec<Effect<P>> {
        for (peer, all) in std::mem::take(&mut self.grafts) {
            self.list(peer, &all, Message::Graft);
        }
        for (peer, all) in std::mem::take(&mut self.prunes) {
            self.list(peer, &all, Message::Prune);
        }
        let asks = self.asks.into_iter();
        let asks = asks.map(|(peer, all)| Effect::Ask(peer, all.into_iter().collect()));
        self.effects.extend(asks);
        self.effects
    }
}
