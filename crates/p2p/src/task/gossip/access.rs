//! Which peers learn of which feeds (spec 8.14).
//!
//! A *restricted* feed is named and served only to the peers that are admitted to it. Others' subscriptions to it
//! never reach the push machine, so nothing that follows from them can give it away. A guarded feed is always
//! restricted. While the node hides behind its mirror, so are its own and those that the mirror keeps for it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    host::pass,
    machine::push::Input,
    message::{
        Short, Topic,
        proof::{Proof, Token},
    },
    seams::Privacy,
    time::Millis,
};

use super::{Action, Gossip, interests::subscribe};
use crate::bitswap::Scope;

#[derive(Debug)]
pub(in crate::task) struct Access {
    node: PeerId,
    pub(in crate::task) privacy: Privacy,
    /// [`Privacy::mirrors`] and [`Privacy::trusted`], parsed.
    mirrors: BTreeSet<PeerId>,
    trusted: BTreeSet<PeerId>,
    /// Whether a hidden node deals with other accounts directly, because no mirror is connected.
    pub(in crate::task) is_stranded: bool,
    pub(in crate::task) guarded: BTreeSet<Account>,
    /// The epoch of each guarded feed, and the nodes among its locations.
    authors: BTreeMap<Account, (u64, Vec<PeerId>)>,
    peers: BTreeMap<PeerId, Standing>,
}

/// What a connected peer has proved, and what follows from that.
#[derive(Debug, Default)]
struct Standing {
    proof: Proof,
    /// The account and epoch of its pass.
    author: Option<(Account, u64)>,
    /// The accounts that its tokens give it a right to.
    proved: BTreeSet<Account>,
    /// Whether it has a friend's pair key.
    is_paired: bool,
    admitted: Arc<BTreeSet<Account>>,
    /// Its subscriptions to the restricted feeds that it is not admitted to.
    withheld: BTreeSet<Topic>,
    /// The last proof that it was sent.
    sent: Proof,
}

impl Access {
    pub(super) fn new(node: PeerId) -> Self {
        Self {
            node,
            privacy: Privacy::default(),
            mirrors: BTreeSet::new(),
            trusted: BTreeSet::new(),
            is_stranded: false,
            guarded: BTreeSet::new(),
            authors: BTreeMap::new(),
            peers: BTreeMap::new(),
        }
    }

    /// The feed token of the user's account or of a friend.
    pub(in crate::task) fn token(&self, account: Account) -> Option<Token> {
        let mut tokens = self.privacy.tokens.iter();
        tokens.find_map(|(owner, token)| (*owner == account).then_some(*token))
    }

    /// Whether a guarded feed's record lists a node.
    pub(in crate::task) fn has_mirror(&self, account: Account) -> bool {
        self.authors
            .get(&account)
            .is_some_and(|(_, nodes)| !nodes.is_empty())
    }

    fn match_tags(&mut self, peer: PeerId) {
        let Some(standing) = self.peers.get_mut(&peer) else {
            return;
        };
        let (from, to) = (peer.to_bytes(), self.node.to_bytes());
        let tags: BTreeSet<&Short> = standing.proof.tags.iter().collect();
        let has = |token: &Token| !tags.is_empty() && tags.contains(&token.tag(&from, &to));
        let friends = self.privacy.tokens.iter().filter(|(_, token)| has(token));

        standing.is_paired = self.privacy.pairs.iter().any(has);

        standing.proved = friends.map(|(owner, _)| owner).copied().collect();
    }

    pub(super) fn leave(&mut self, account: Account) -> Vec<(PeerId, bool)> {
        self.guarded.remove(&account);
        self.authors.remove(&account);
        let topic = Topic::of(account);
        let peers = self.peers.iter_mut().map(|(peer, standing)| {
            if standing.admitted.contains(&account) {
                Arc::make_mut(&mut standing.admitted).remove(&account);
            }
            (*peer, standing.withheld.remove(&topic))
        });
        peers.collect()
    }

    pub(super) fn forget(&mut self, peer: PeerId) {
        self.peers.remove(&peer);
    }
}

impl Gossip {
    /// Whether a hidden node leaves an account to its mirror.
    pub(in crate::task) fn is_concealed(&self, account: Account) -> bool {
        let Access { privacy, .. } = &self.access;
        privacy.is_hidden
            && (self.own() == Some(account)
                || !self.access.is_stranded && !privacy.unmirrored.contains(&account))
    }

    fn is_restricted(&self, account: Account) -> bool {
        self.access.guarded.contains(&account) || self.is_concealed(account)
    }

    /// Whether a peer may learn that this node has joined an account. True for one that it has not joined.
    pub(in crate::task) fn is_visible(&self, peer: PeerId, account: Account) -> bool {
        let standing = self.access.peers.get(&peer);
        !self.heads.contains_key(&account)
            || !self.is_restricted(account)
            || standing.is_some_and(|standing| standing.admitted.contains(&account))
    }

    /// Whether a peer gets an account's records. A device of an earlier epoch does, to learn of the revocation.
    pub(super) fn may_answer(&self, peer: PeerId, account: Account) -> bool {
        let author = self
            .access
            .peers
            .get(&peer)
            .and_then(|standing| standing.author);
        self.is_visible(peer, account)
            || !self.is_concealed(account) && author.is_some_and(|(of, _)| of == account)
    }

    pub(in crate::task) fn is_topic_visible(&self, peer: PeerId, topic: Topic) -> bool {
        let account = self.watched.get(&topic);
        account.is_none_or(|account| self.is_visible(peer, *account))
    }

    /// Whether a peer may learn whose node this is: any, unless the node is hidden.
    pub(in crate::task) fn may_identify_to(&self, peer: PeerId) -> bool {
        let Access { privacy, .. } = &self.access;
        if !privacy.is_hidden
            || self.access.mirrors.contains(&peer)
            || self.access.trusted.contains(&peer)
        {
            return true;
        }
        self.access.peers.get(&peer).is_some_and(|standing| {
            let is_close = |(account, epoch): (Account, u64)| {
                (self.own() == Some(account) || privacy.friends.contains(&account))
                    && self
                        .heads
                        .get(&account)
                        .is_some_and(|heads| heads.epoch() <= epoch)
            };
            standing.author.is_some_and(is_close)
                || standing.is_paired
                || self.own().is_some_and(|own| standing.proved.contains(&own))
        })
    }

    /// Whether a peer has a right to a guarded feed.
    fn has_right(&self, peer: PeerId, account: Account) -> bool {
        let Some(standing) = self.access.peers.get(&peer) else {
            return false;
        };
        let is_author = |(epoch, nodes): &(u64, Vec<PeerId>)| {
            nodes.contains(&peer)
                || standing
                    .author
                    .is_some_and(|(of, since)| of == account && since >= *epoch)
        };
        self.access.trusted.contains(&peer)
            || standing.proved.contains(&account)
            || standing
                .author
                .is_some_and(|(of, _)| self.access.privacy.successors.contains(&(of, account)))
            || self.access.authors.get(&account).is_some_and(is_author)
            || self.has_requested(peer, account)
    }

    /// Whether a member is connected that may have a feed for other reasons than this node: none of the user's
    /// mirrors and devices, and on a mirror no user's device.
    pub(in crate::task) fn has_source(&self, account: Account) -> bool {
        let is_dependent = |peer: &PeerId| {
            self.access.trusted.contains(peer) || self.has_requested(*peer, account)
        };
        !self.members(account).iter().all(is_dependent)
    }

    /// The peers whose subscriptions to an account are withheld.
    pub(in crate::task) fn outsiders(&self, topic: Topic) -> Vec<PeerId> {
        let peers = self.access.peers.iter();
        let outsiders = peers.filter(|(_, standing)| standing.withheld.contains(&topic));
        outsiders.map(|(peer, _)| *peer).collect()
    }

    pub(in crate::task) fn scope(&self, peer: PeerId) -> Option<Scope> {
        Some(Scope {
            has_public: self.may_identify_to(peer),
            guarded: Arc::clone(&self.access.peers.get(&peer)?.admitted),
        })
    }

    /// Takes out of a peer's new subscriptions those that it is not admitted to.
    pub(super) fn withhold(&mut self, peer: PeerId, joined: &mut Vec<Topic>, left: &[Topic]) {
        let hidden =
            Vec::from_iter(joined.extract_if(.., |topic| !self.is_topic_visible(peer, *topic)));
        if let Some(standing) = self.access.peers.get_mut(&peer) {
            for topic in left {
                standing.withheld.remove(topic);
            }
            standing.withheld.extend(hidden);
        }
    }

    /// Admits a peer to those of these feeds that it has a right to, and to no others. Returns the topics that
    /// have become visible, and those that no longer are. `was_open` says which feeds were not restricted before.
    fn admit(
        &mut self,
        peer: PeerId,
        accounts: &[Account],
        was_open: impl Fn(Account) -> bool,
    ) -> (Vec<Topic>, Vec<Topic>) {
        let is_close = self.may_identify_to(peer);
        let (mut shown, mut hidden) = (Vec::new(), Vec::new());
        for &account in accounts.iter().filter(|one| self.heads.contains_key(one)) {
            let is_restricted = self.is_restricted(account);
            let is_admitted = is_restricted
                && (is_close || !self.is_concealed(account))
                && (!self.access.guarded.contains(&account) || self.has_right(peer, account));
            let admitted = &mut self.access.peers.entry(peer).or_default().admitted;
            let was_admitted = admitted.contains(&account);
            match (was_admitted, is_admitted) {
                (false, true) => drop(Arc::make_mut(admitted).insert(account)),
                (true, false) => drop(Arc::make_mut(admitted).remove(&account)),
                _ => {}
            }
            match (
                was_admitted || was_open(account),
                is_admitted || !is_restricted,
            ) {
                (false, true) => shown.push(Topic::of(account)),
                (true, false) => hidden.push(Topic::of(account)),
                _ => {}
            }
        }
        (shown, hidden)
    }

    /// Moves a peer's subscriptions to these topics out of the push machine.
    fn exclude(&mut self, peer: PeerId, topics: &[Topic], now: Millis) -> Vec<Action> {
        let mut left = topics.to_vec();
        left.retain(|topic| self.push.subscribers(*topic).contains(&peer));
        self.access
            .peers
            .entry(peer)
            .or_default()
            .withheld
            .extend(&left);
        let joined = Vec::new();
        self.input(Input::Interests { peer, joined, left }, now)
    }

    /// Settles a peer's access to feeds that it has not been told of yet.
    pub(super) fn screen(
        &mut self,
        peer: PeerId,
        accounts: &[Account],
        now: Millis,
    ) -> Vec<Action> {
        self.access.peers.entry(peer).or_default();
        let (_, hidden) = self.admit(peer, accounts, |_| true);
        let mut out = self.exclude(peer, &hidden, now);
        out.push(Action::Scope(peer));
        out
    }

    /// Settles it again after its rights have changed, and tells it.
    pub(super) fn review(
        &mut self,
        peer: PeerId,
        accounts: &[Account],
        now: Millis,
    ) -> Vec<Action> {
        let mut open = BTreeSet::from_iter(accounts.iter().copied());
        open.retain(|account| !self.is_restricted(*account));
        self.review_since(peer, accounts, &open, now)
    }

    fn review_since(
        &mut self,
        peer: PeerId,
        accounts: &[Account],
        open: &BTreeSet<Account>,
        now: Millis,
    ) -> Vec<Action> {
        if !self.access.peers.contains_key(&peer) {
            return Vec::new();
        }
        let (mut shown, hidden) = self.admit(peer, accounts, |account| open.contains(&account));
        let mut out = vec![Action::Scope(peer), Action::PeerChanged];
        out.extend(self.prove(peer));
        out.extend(self.exclude(peer, &hidden, now));
        out.extend(super::interests::unsubscribe(peer, &hidden));
        out.extend(subscribe(peer, &shown));
        let withheld = &mut self.access.peers.entry(peer).or_default().withheld;
        shown.retain(|topic| withheld.remove(topic));
        if !shown.is_empty() {
            out.extend(self.on_interests(peer, shown, Vec::new(), now));
        }
        out
    }

    fn proof_for(&self, peer: PeerId) -> Proof {
        let Access { privacy, node, .. } = &self.access;
        let is_close = self.may_identify_to(peer);
        let friends = privacy
            .tokens
            .iter()
            .map(|(_, token)| token)
            .chain(&privacy.pairs)
            .copied();
        let tokens = Vec::from_iter(friends);
        let pass = if is_close {
            privacy.pass.clone()
        } else {
            Vec::new()
        };
        Proof::new(pass, &tokens, &node.to_bytes(), &peer.to_bytes())
    }

    /// Sends a peer this node's proof, if that has changed.
    fn prove(&mut self, peer: PeerId) -> Option<Action> {
        let proof = self.proof_for(peer);
        let sent = &mut self.access.peers.get_mut(&peer)?.sent;
        (*sent != proof).then(|| {
            *sent = proof;
            Action::Send(peer, sent.to_bytes().into())
        })
    }

    /// The same for a new connection, whose peer may have lost the last one.
    pub(super) fn prove_again(&mut self, peer: PeerId) -> Option<Action> {
        self.access.peers.get_mut(&peer)?.sent = Proof::default();
        self.prove(peer)
    }

    pub(super) fn on_proof(&mut self, peer: PeerId, frame: &[u8], now: Millis) -> Vec<Action> {
        let Ok(proof) = Proof::from_bytes(frame) else {
            return vec![Action::Fault(peer, "messages_malformed")];
        };
        let was_close = self.may_identify_to(peer);
        let standing = self.access.peers.get_mut(&peer);
        let Some(standing) = standing.filter(|standing| standing.proof != proof) else {
            return Vec::new();
        };
        let grant = pass::verify(&proof.pass, &peer.to_string());
        standing.author = grant.map(|grant| (grant.account, grant.epoch));
        standing.proof = proof;
        let mut accounts = Vec::from_iter(standing.admitted.iter().copied());
        accounts.extend(standing.author.map(|(account, _)| account));
        accounts.extend(self.access.privacy.successors.iter().map(|(_, old)| old));
        self.access.match_tags(peer);
        accounts.extend(&self.access.peers[&peer].proved);
        if self.may_identify_to(peer) != was_close {
            accounts.extend(self.heads.keys());
        }
        accounts.sort_unstable();
        accounts.dedup();
        let mut out = self.review(peer, &accounts, now);
        if let Some((account, epoch)) = self.access.peers[&peer].author {
            out.extend(self.offer_later_epoch(peer, account, epoch));
        }
        out
    }

    /// Notes the epoch and the locations of a guarded feed. Returns whether they have changed.
    pub(super) fn note_author(&mut self, account: Account) -> bool {
        let heads = self.heads.get(&account);
        let Some(heads) = heads.filter(|_| self.access.guarded.contains(&account)) else {
            return false;
        };
        let locations = heads
            .newest()
            .into_iter()
            .flat_map(|head| &head.record().locations);
        let nodes = locations.filter_map(|text| text.rsplit_once("/p2p/")?.1.parse().ok());
        let author = (heads.epoch(), nodes.collect());
        self.access.authors.insert(account, author.clone()) != Some(author)
    }

    /// Applies a new head of an account, which may name another mirror or revoke a device.
    pub(in crate::task) fn review_author(&mut self, account: Account, now: Millis) -> Vec<Action> {
        if !self.note_author(account) {
            return Vec::new();
        }
        let peers = self.push.peers().into_iter();
        peers
            .flat_map(|peer| self.review(peer, &[account], now))
            .collect()
    }

    pub(in crate::task) fn set_privacy(
        &mut self,
        privacy: Privacy,
        is_stranded: bool,
        now: Millis,
    ) -> Vec<Action> {
        let accounts = Vec::from_iter(self.heads.keys().copied());
        let mut open = BTreeSet::from_iter(accounts.iter().copied());
        open.retain(|account| !self.is_restricted(*account));
        let parse = |peers: &[String]| peers.iter().filter_map(|peer| peer.parse().ok()).collect();
        self.access.mirrors = parse(&privacy.mirrors);
        self.access.trusted = parse(&privacy.trusted);
        self.access.privacy = privacy;
        self.access.is_stranded = is_stranded;
        let mut out = Vec::new();
        for peer in self.push.peers() {
            self.access.match_tags(peer);
            out.extend(self.review_since(peer, &accounts, &open, now));
        }
        out
    }
}
