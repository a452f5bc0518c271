//! The part of a node's handle that talks to always-on mirrors, or serves as one.

use ourspace_protocol::{account::Account, seams::Privacy};
use tokio::sync::mpsc;

use crate::{
    handle::{Command, FOUND, HostCommand, HostRequest, Node, Subscriber},
    push_protocol,
};

/// Further requests are dropped while this many wait.
const QUEUE: usize = 256;

impl Node {
    /// Returns the requests that peers send from now on: the peer ID, the message, and where to respond.
    pub async fn serve_hosting(&self) -> mpsc::Receiver<HostRequest> {
        let (sender, requests) = mpsc::channel(QUEUE);
        // If the node has stopped, the channel closes.
        drop(self.ask(Command::Host(HostCommand::Serve(sender))).await);
        requests
    }

    /// Returns the peers that subscribe from now on, each with its request and its stream.
    pub async fn serve_subscribers(&self) -> mpsc::Receiver<Subscriber> {
        let (sender, subscribers) = mpsc::channel(QUEUE);
        self.quietly(Command::Host(HostCommand::ServeSubscribers(sender)))
            .await;
        subscribers
    }

    /// Opens a holder's stream, with the addresses of [`request_hosting`](Self::request_hosting). The channel closes when that ends or fails.
    pub async fn subscribe_at(
        &self,
        holder: &str,
        trusted: Vec<String>,
        reported: Vec<String>,
        request: Vec<u8>,
    ) -> mpsc::Receiver<Vec<u8>> {
        let (frames, receiver) = mpsc::channel(push_protocol::QUEUE);
        if let Ok(holder) = holder.parse() {
            self.quietly(Command::Host(HostCommand::Subscribe {
                holder,
                trusted,
                reported,
                request,
                frames,
            }))
            .await;
        }
        receiver
    }

    /// Sets the user's mirrors, and what peers may learn.
    pub async fn set_privacy(&self, privacy: Privacy) {
        self.quietly(Command::Privacy(Box::new(privacy))).await;
    }

    /// Hides a node without a mirror until it has one, or ends that.
    pub async fn expect_mirror(&self, is_expected: bool) {
        self.quietly(Command::Host(HostCommand::ExpectMirror(is_expected)))
            .await;
    }

    /// On a mirror: makes sure that a user's device knows that these feeds are here.
    pub async fn offer_feeds(&self, peer: &str, accounts: Vec<Account>) {
        if let Ok(peer) = peer.parse() {
            drop(
                self.ask(Command::Host(HostCommand::Offer(peer, accounts)))
                    .await,
            );
        }
    }

    /// Asks a connected peer for its records of an account. The caller sets a timeout.
    pub async fn records_of(&self, peer: &str, account: Account) -> Vec<Vec<u8>> {
        let (found, mut candidates) = mpsc::channel(FOUND);
        let mut records = Vec::new();
        if let Ok(peer) = peer.parse() {
            let ask = Command::Host(HostCommand::Ask(peer, account, found));
            drop(self.ask(ask).await);
            while records.len() < FOUND
                && let Some(candidate) = candidates.recv().await
            {
                records.push(candidate.bytes);
            }
        }
        records
    }

    /// Sends a request to a mirror, dialing it if needed. The `trusted` addresses are from the user and
    /// may be private; those that the mirror has `reported` pass the dial filter.
    pub async fn request_hosting(
        &self,
        mirror: &str,
        trusted: Vec<String>,
        reported: Vec<String>,
        request: Vec<u8>,
    ) -> Option<Vec<u8>> {
        let mirror = mirror.parse().ok()?;
        let send = |response| {
            Command::Host(HostCommand::Send {
                mirror,
                trusted,
                reported,
                request,
                response,
            })
        };
        self.call(send).await.ok()
    }
}
