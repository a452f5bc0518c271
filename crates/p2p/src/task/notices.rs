//! Transport for notices. The rest of the program decides which nodes store them and why.

use libp2p::{PeerId, multiaddr::Protocol};
use ourspace_protocol::{
    account::Account,
    hash::sha256,
    machine::{dht::Effort, rows::Key},
    message::{Answer, Mail, Message, Short, Topic},
    seams::Member,
};
use tokio::sync::oneshot;

use super::{Task, ipfs::Waiter, queries::Purpose};
use crate::handle::{Event, Post};

impl Task {
    pub(super) fn post(&mut self, post: Post) {
        match post {
            Post::Members(account, tell) => self.tell_members(self.gossip.members(account), tell),
            Post::Recipients(account, tell) => {
                let mut peers = self.gossip.members(account);
                peers.extend(self.gossip.outsiders(Topic::of(account)));
                if self.gossip.is_concealed(account) {
                    peers.retain(|peer| self.gossip.may_identify_to(*peer));
                }
                self.tell_members(peers, tell);
            }
            Post::Holders(account, locations, tell) => {
                let holders = self.thread_holders(account, &locations);
                self.tell_members(holders, tell);
            }
            Post::Mirrors(tell) => {
                self.tell_members(self.hosts.mirrors.iter().copied().collect(), tell)
            }
            Post::RequestThread(peer, request, response) => {
                self.request_thread(peer, request, response)
            }
            Post::ServeThreads(server) => self.threads.server = Some(server),
            Post::SeekMembers(account) if self.gossip.is_concealed(account) => {
                self.gossip.watch(account)
            }
            Post::SeekMembers(account) => {
                self.gossip.watch(account);
                self.search_mirrors(account, Purpose::Mail);
                if self.gossip.members(account).is_empty() {
                    self.search_ipfs(Some(account), Waiter::Mail);
                }
            }
            Post::SeekSenders(account) if self.avoids_search(account) => {}
            Post::SeekSenders(account) => {
                self.poll_inbox(inbox_key(account), self.gossip.own() == Some(account));
            }
            Post::Word(account, true) if self.gossip.is_concealed(account) => {}
            Post::Word(account, true) => self.provide(inbox_key(account), Effort::Thorough),
            Post::Word(account, false) => self.rows().client.stop_providing(&inbox_key(account)),
            Post::Send(peer, mail) => {
                if let Ok(peer) = peer.parse::<PeerId>()
                    && let Some(mail) = self.visible_part(peer, mail)
                {
                    let now = self.now();
                    if let (Mail::Notice { .. }, Some(known)) = (&mail, self.peers.get_mut(&peer)) {
                        known.notified = Some(now);
                    }
                    let frame = Message::Mail(mail).to_bytes();
                    self.count("bytes_mailed", frame.len() as u64);
                    self.swarm
                        .behaviour_mut()
                        .peer_protocol
                        .send(peer, frame.into());
                }
            }
            Post::Fault(peer, what) => {
                if let Ok(peer) = peer.parse() {
                    self.fault(peer, what);
                }
            }
        }
    }

    fn tell_members(&mut self, peers: Vec<PeerId>, tell: oneshot::Sender<Vec<Member>>) {
        let members = peers.into_iter().map(|peer| Member {
            peer: peer.to_string(),
            origin: self.origin(&peer),
        });
        // The caller may have dropped the receiver.
        drop(tell.send(members.collect()));
    }

    /// Handles a mailbox message.
    pub(super) fn mail(&mut self, peer: PeerId, mail: Mail) {
        let now = self.now();
        let (may, what) = match &mail {
            // A notice for an account with no mailbox here gets a response, but is not charged to
            // the global limit.
            Mail::Notice { target, delta, .. } => {
                let kept = self.gossip.heads(*target).is_some();
                (
                    self.peers.may_notify(&peer, delta.len(), kept, now),
                    "notices_too_many",
                )
            }
            // A response to this node's notice.
            Mail::Kept { .. } => (true, ""),
            // Each listed mailbox costs a lookup.
            Mail::Mailboxes(all) => {
                let may = self.peers.may_compare(&peer, all.len(), now);
                (may, "mail_too_much")
            }
            _ => (self.peers.may_compare(&peer, 1, now), "mail_too_much"),
        };
        if !may {
            self.too_much(peer, what);
            return;
        }
        if let Mail::Notice { target, record, .. } = &mail
            && !self.gossip.is_visible(peer, *target)
        {
            let (target, record) = (*target, Short::of(&sha256(record)));
            let answer = Answer::Elsewhere;
            return self.post(Post::Send(
                peer.to_string(),
                Mail::Kept {
                    target,
                    record,
                    answer,
                },
            ));
        }
        let Some(mail) = self.visible_part(peer, mail) else {
            return;
        };
        let origin = self.origin(&peer);
        let from = peer.to_string();
        self.tell(Event::Mail { from, origin, mail });
    }

    /// A message without the comparisons of mailboxes that a peer must not learn of.
    fn visible_part(&self, peer: PeerId, mail: Mail) -> Option<Mail> {
        match mail {
            Mail::Mailboxes(mut all) => {
                all.retain(|(topic, _)| self.gossip.is_topic_visible(peer, *topic));
                (!all.is_empty()).then_some(Mail::Mailboxes(all))
            }
            Mail::Sums { target, .. }
            | Mail::Marks { target, .. }
            | Mail::Wanted { target, .. } => self.gossip.is_visible(peer, target).then_some(mail),
            Mail::Notice { .. } | Mail::Kept { .. } => Some(mail),
        }
    }

    /// Handles a peer that exceeded its own or its IP prefix's rate limit. Others may have used up
    /// the shared budget, so only persistent offenders are disconnected.
    pub(super) fn too_much(&mut self, peer: PeerId, what: &'static str) {
        match self.peers.overflows(&peer) {
            true => self.fault(peer, what),
            false => self.count(what, 1),
        }
    }

    /// An opaque ID of a peer's IP prefix, so that a flood from one prefix cannot crowd out others.
    fn origin(&mut self, peer: &PeerId) -> u64 {
        let mut part = Vec::new();
        if let Some(peer) = self.peers.get_mut(peer) {
            for protocol in peer.address.iter() {
                match protocol {
                    Protocol::Ip4(address) => part.extend(&address.octets()[..3]),
                    Protocol::Ip6(address) => part.extend(&address.octets()[..6]),
                    Protocol::Memory(port) => part.extend(port.to_be_bytes()),
                    _ => continue,
                }
                break;
            }
        }
        // Salt with the local peer ID, so that the prefix is not obvious from the stored value.
        part.extend(self.swarm.local_peer_id().to_bytes());
        let mut number = [0; 8];
        number.copy_from_slice(&sha256(&part)[..8]);
        u64::from_be_bytes(number)
    }
}

/// The provider key of nodes with notices for an account: SHA-256 of `ourspace/inbox/1` and the
/// address.
fn inbox_key(account: Account) -> Key {
    sha256(&[b"ourspace/inbox/1".as_slice(), &account.0].concat())
}
