//! Hides a node behind its mirrors, and lets friends find it by its feed token (spec 8.14).

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    machine::{dht::Effort, rows::Key},
    message::Topic,
    seams::Privacy,
    time::Millis,
};
use tokio::sync::mpsc;

use super::{Task, queries::Purpose};
use crate::handle::nodes;

/// How long a hidden node has other peers but no mirror before it fetches feeds from those. The mirror of a node
/// that has just come online connects within this time.
const STRANDED_AFTER: Millis = 15_000;
/// How long the mirror has to fetch a new version of a feed, before a hidden node looks for it elsewhere.
const MIRROR_HEAD_START: Millis = 60_000;
/// How long a node hides for a pairing that has not ended.
const PAIRING_TIMEOUT: Millis = 60_000;

impl Task {
    pub(super) fn is_hidden(&self) -> bool {
        self.gossip.access.privacy.is_hidden
    }

    pub(super) fn is_hidden_own(&self, account: Account) -> bool {
        self.is_hidden() && self.gossip.own() == Some(account)
    }

    /// Whether the records of a joined account come only from the mirror and from friends.
    pub(super) fn is_left_to_mirror(&self, account: Account) -> bool {
        self.is_hidden_own(account)
            || self.gossip.heads(account).is_some() && self.gossip.is_concealed(account)
    }

    /// Whether to ask strangers for blocks that no connected peer has, such as a video beyond the mirror's cache.
    pub(super) fn may_seek_blocks(&self, account: Account) -> bool {
        let is_recent = |at: &Millis| at.abs_diff(self.now()) < MIRROR_HEAD_START;
        let is_awaited =
            self.is_left_to_mirror(account) && self.last_heads.get(&account).is_some_and(is_recent);
        !is_awaited && !self.is_hidden_own(account)
    }

    /// Sets what peers may learn. A node that has an account calls this before it runs.
    pub fn set_privacy(&mut self, mut privacy: Privacy) {
        let now = self.now();
        self.hosts
            .pairing_since
            .take_if(|_| !privacy.mirrors.is_empty());
        privacy.is_hidden |= self.hosts.pairing_since.is_some();
        let (was_hidden, old_key) = (self.is_hidden(), self.own_token_key());
        let mut befriended = Vec::from_iter(self.gossip.heads.keys().copied());
        befriended.retain(|account| {
            let token = self.gossip.access.token(*account);
            privacy
                .tokens
                .iter()
                .any(|(owner, new)| owner == account && Some(*new) != token)
        });
        self.hosts.mirrors = privacy
            .mirrors
            .iter()
            .filter_map(|peer| peer.parse().ok())
            .collect();
        self.swarm.behaviour_mut().bitswap.serves_strangers = !privacy.is_hidden;
        let is_stranded = self.gossip.access.is_stranded && privacy.is_hidden;
        let out = self.gossip.set_privacy(privacy, is_stranded, now);
        self.execute(out);
        self.check_mirrors(now);
        if self.is_hidden() != was_hidden {
            self.change_role(now);
        } else if let Some(key) = old_key.filter(|key| Some(*key) != self.own_token_key()) {
            self.rows().client.stop_providing(&key);
        }
        if self.own_token_key() != old_key || self.is_hidden() != was_hidden {
            self.provide_token();
        }
        self.upkeep
            .search_again(&befriended.into_iter().collect(), now);
    }

    /// Hides a node before it dials its first mirror, or ends that. The mirror would otherwise name it to others, and
    /// its first DHT queries would tell them its account.
    pub(super) fn expect_mirror(&mut self, is_expected: bool) {
        if self.hosts.mirrors.is_empty() {
            self.hosts.pairing_since = is_expected.then(|| self.now());
            self.set_privacy(Privacy {
                is_hidden: false,
                ..self.gossip.access.privacy.clone()
            });
        }
    }

    /// Ends the wait for a pairing whose command was interrupted.
    pub(super) fn end_overdue_pairing(&mut self, now: Millis) {
        let since = self.hosts.pairing_since;
        if since.is_some_and(|since| since.abs_diff(now) >= PAIRING_TIMEOUT) {
            self.expect_mirror(false);
        }
    }

    /// Withdraws all provider records, and starts those that suit the node's new role.
    fn change_role(&mut self, now: Millis) {
        let is_hidden = self.is_hidden();
        for key in Vec::from_iter(self.rows().client.provided().keys().copied()) {
            self.rows().client.stop_providing(&key);
        }
        for account in Vec::from_iter(self.gossip.heads.keys().copied()) {
            self.upkeep.leave(account);
            self.offer_no_more(account);
            self.start_upkeep(account, now);
            self.note_newest(account, now);
            if self.represents(account) {
                self.upkeep.published(account, now);
            }
        }
        self.swarm.behaviour_mut().identify.hide_relays(is_hidden);
        self.set_ipfs_mode();
        self.keep_reach(now);
        self.changes.send_replace(());
    }

    fn own_token_key(&self) -> Option<Key> {
        Some(self.gossip.access.token(self.gossip.own()?)?.dht_key())
    }

    pub(super) fn provide_token(&mut self) {
        if let Some(key) = self.own_token_key() {
            self.provide(key, Effort::Thorough);
        }
    }

    /// Whether a search under an account's public key would tell strangers what this node hides. A friend without a
    /// mirror is searched for like any quiet follow, since only followers have the feed while its author is offline.
    pub(super) fn avoids_search(&self, account: Account) -> bool {
        let access = &self.gossip.access;
        self.gossip.is_concealed(account)
            || access.token(account).is_some() && access.has_mirror(account)
    }

    /// Whether a guarded feed has to come from peers without a right to it. They are asked, but told and served nothing.
    pub(super) fn needs_outsiders(&self, account: Account) -> bool {
        self.gossip.access.guarded.contains(&account)
            && !self.avoids_search(account)
            && !self.gossip.has_source(account)
    }

    /// The connected peers to fetch a feed from. Outsiders count only if the user has named them, because anybody
    /// could otherwise subscribe to an account and see whether this node asks for it.
    pub(super) fn sources(&self, account: Account) -> Vec<PeerId> {
        let mut all = self.gossip.members(account);
        if self.needs_outsiders(account) {
            let outsiders = self.gossip.outsiders(Topic::of(account)).into_iter();
            all.splice(0..0, outsiders.filter(|peer| self.reconnect.is_named(peer)));
        }
        all
    }

    /// Asks named outsiders for an account's records, since they push none.
    pub(super) fn poll_outsiders(&mut self, account: Account) {
        if self.needs_outsiders(account) {
            let out = self
                .gossip
                .ask(&self.sources(account), account, &mpsc::channel(1).0);
            self.execute(out);
        }
    }

    /// Connects to the nodes that have an account's feed.
    pub(super) fn seek_feed(&mut self, account: Account) {
        if let Some(token) = self.gossip.access.token(account)
            && (self.is_hidden() || self.gossip.own() != Some(account))
        {
            self.search_key(token.dht_key(), Effort::Routine, Purpose::Mail);
        }
        if !self.gossip.is_concealed(account) {
            let newest = self.gossip.heads(account).and_then(|heads| heads.newest());
            for address in newest
                .map(|head| nodes(&head.record().locations))
                .unwrap_or_default()
            {
                self.meet_named(&address);
            }
        }
        if !self.avoids_search(account) {
            self.poll_outsiders(account);
            self.search_mirrors(account, Purpose::Swarm(account));
        }
    }

    /// On a mirror: stops naming a user's device to others, whatever it has announced before it was paired.
    pub(super) fn conceal_device(&mut self, device: PeerId) {
        self.rows().remove_node(&device);
        self.rows().store.concealed.insert(device);
        if let Some(ipfs) = self.swarm.behaviour_mut().ipfs.as_mut() {
            ipfs.remove_peer(&device);
            ipfs.store_mut().concealed.insert(device);
        }
        self.contact_dht().remove_peer(&device);
    }

    /// Notes whether a hidden node has to do without its mirrors.
    pub(super) fn check_mirrors(&mut self, now: Millis) {
        let has_mirror = self
            .hosts
            .mirrors
            .iter()
            .any(|peer| self.peers.speaks(peer));
        let is_missing = self.is_hidden() && !has_mirror && self.peers.speaking() > 0;
        self.mirror_missing_since = is_missing.then(|| self.mirror_missing_since.unwrap_or(now));
        let since = self.mirror_missing_since;
        let is_stranded = since.is_some_and(|since| since.abs_diff(now) >= STRANDED_AFTER);
        // A small club's DHT has few nodes, so each could tell that a caller is one of the mirror's users.
        self.rows().is_reserved = self.is_hidden() && !is_stranded;
        if is_stranded != self.gossip.access.is_stranded {
            let privacy = self.gossip.access.privacy.clone();
            let out = self.gossip.set_privacy(privacy, is_stranded, now);
            self.execute(out);
            if is_stranded {
                self.provide_token();
                self.upkeep
                    .search_again(&self.gossip.heads.keys().copied().collect(), now);
            }
        }
    }
}
