//! Asks the peers within reach for the records of the user's account (`HostCall::OwnRecords`).

use std::{sync::Arc, time::Duration};

use futures::{StreamExt as _, future::join_all, stream::FuturesUnordered};
use ourspace_node::{
    Home,
    hosting::{Answered, MirrorAddress, Witnesses},
    sync::{mirror, network::Input},
};
use ourspace_p2p::Node;
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    record::SignedRecord,
    seams::Mailer as _,
    verify::{Context, KnownGrants, Verified, verify},
};
use tokio::{
    sync::mpsc,
    time::{Instant, sleep, timeout, timeout_at},
};

use crate::{clock::now, error::Result};

/// How long a witness (one of the user's mirrors or devices) has to answer, including the dial of a mirror.
const WITNESS_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a follower has to answer, and a second mirror after the first.
const OTHERS_TIMEOUT: Duration = Duration::from_secs(1);
/// A node that started within this time is still dialing the peers that it knows.
const DIALING: Duration = Duration::from_secs(4);
/// How long the peers that are being dialed get to connect once a mirror has answered.
const SETTLE: Duration = Duration::from_millis(300);
/// What counts as a node's start for [`Witnesses::only_at_startup`].
const STARTUP: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(25);
const MAX_FOLLOWERS: usize = 16;

type Records = Vec<Verified<SignedRecord>>;

/// Stores the records that peers name, and has the sync loop fetch their trees. Returns who has
/// answered; `None` if nobody had to be asked.
pub async fn ask(
    home: &Arc<Home>,
    node: &Node,
    inputs: &mpsc::Sender<Input>,
    witnesses: Witnesses,
) -> Result<Option<Answered>> {
    if witnesses.only_at_startup && home.uptime() > STARTUP {
        return Ok(None);
    }
    let own = home.account()?;
    let peers = Peers { node, own };
    let mut records = peers.ask_mirrors(&witnesses.mirrors).await;
    let has_witness = !records.is_empty();
    let dialing = DIALING.saturating_sub(home.uptime());
    if has_witness {
        sleep(dialing.min(SETTLE)).await;
    } else if !witnesses.devices.is_empty() {
        timeout(dialing, peers.connected(&witnesses.devices))
            .await
            .unwrap_or(());
    }
    let mut followers = Vec::from_iter(node.members(own).await.into_iter().map(|one| one.peer));
    followers.retain(|peer| {
        !witnesses.devices.contains(peer)
            && !witnesses.excluded.contains(peer)
            && witnesses.mirrors.iter().all(|one| one.peer != *peer)
    });
    followers.truncate(MAX_FOLLOWERS);
    let patience = if has_witness {
        OTHERS_TIMEOUT
    } else {
        WITNESS_TIMEOUT
    };
    let mut devices = peers.speaking().await;
    devices.retain(|peer| witnesses.devices.contains(peer));
    let (of_devices, of_followers) = tokio::join!(
        peers.ask_all(&devices, patience),
        peers.ask_all(&followers, OTHERS_TIMEOUT)
    );
    let answered = if has_witness || !of_devices.is_empty() {
        Answered::Witness
    } else if of_followers.is_empty() {
        Answered::Nobody
    } else {
        Answered::Follower
    };
    records.extend(of_devices.into_iter().chain(of_followers));
    let home = Arc::clone(home);
    let take = move || {
        mirror::take(&home, &records)?;
        mirror::wanted(&home, own)
    };
    if !spawn_blocking(take).await??.is_empty() {
        inputs.send(Input::Find(own, Vec::new())).await?;
    }
    Ok(Some(answered))
}

struct Peers<'n> {
    node: &'n Node,
    own: Account,
}

impl Peers<'_> {
    /// The connected peers that can be asked.
    async fn speaking(&self) -> Vec<String> {
        let peers = self.node.status().await.map(|status| status.peers);
        let speaking = peers
            .unwrap_or_default()
            .into_iter()
            .filter(|one| one.speaks);
        speaking.map(|one| one.peer).collect()
    }

    /// Waits until one of these peers can be asked.
    async fn connected(&self, peers: &[String]) {
        while !self.speaking().await.iter().any(|one| peers.contains(one)) {
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn ask(&self, peer: &str) -> Records {
        let mut grants = KnownGrants::new();
        let context = Context {
            now: now(),
            highest_epoch: 0,
        };
        let all = self.node.records_of(peer, self.own).await.into_iter();
        all.filter_map(|bytes| verify(&bytes, context, &mut grants).ok())
            .filter(|record| record.record().account == self.own)
            .collect()
    }

    async fn ask_all(&self, peers: &[String], patience: Duration) -> Records {
        let asked = peers.iter().map(|peer| timeout(patience, self.ask(peer)));
        join_all(asked)
            .await
            .into_iter()
            .flatten()
            .flatten()
            .collect()
    }

    async fn ask_mirror(&self, mirror: MirrorAddress) -> Records {
        let MirrorAddress {
            peer,
            trusted,
            reported,
        } = mirror;
        if !self.speaking().await.contains(&peer) {
            // The mirror refuses this request, which only opens the connection.
            let dialed = self.node.request_hosting(&peer, trusted, reported, vec![0]);
            if dialed.await.is_none() {
                return Vec::new();
            }
            self.connected(std::slice::from_ref(&peer)).await;
        }
        self.ask(&peer).await
    }

    async fn ask_mirrors(&self, mirrors: &[MirrorAddress]) -> Records {
        let asked = mirrors.iter().cloned().map(|one| self.ask_mirror(one));
        let mut answers = FuturesUnordered::from_iter(asked);
        let mut deadline = Instant::now() + WITNESS_TIMEOUT;
        let mut records = Vec::new();
        while let Ok(Some(answer)) = timeout_at(deadline, answers.next()).await {
            if !answer.is_empty() {
                deadline = deadline.min(Instant::now() + OTHERS_TIMEOUT);
            }
            records.extend(answer);
        }
        records
    }
}
