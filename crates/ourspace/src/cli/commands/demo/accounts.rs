//! Runs one demo account: a node on loopback, and its web app.

use std::sync::Arc;

use ourspace_node::{
    Home, api::settings::DEMO_ACCOUNTS, compose, network::Input, running::Running as Claim,
};
use ourspace_protocol::feed::model::Target;
use tokio_util::sync::CancellationToken;

use super::samples::{Person, welcome};
use crate::{
    daemon::{
        bootstrap::MainlineOptions, gittorrent::GitTorrentOptions, internet::NetworkOptions,
        port::Port, web_server::WebServer, wiring,
    },
    failure::Failure,
};

/// A running demo account.
pub(super) struct DemoAccount {
    pub(super) person: Person,
    /// The app's sign-in link.
    pub(super) app: String,
    /// The feed's URL.
    pub(super) url: String,
    pub(super) listen: Vec<String>,
    home: Arc<Home>,
    node: wiring::Running,
    stop: CancellationToken,
    pages: WebServer,
    _claim: Claim,
}

/// Any free port.
const ANY: Port = Port {
    requested: Some(0),
    usual: 0,
};

impl DemoAccount {
    /// Starts the account's node with `peers` as bootstrap peers.
    pub(super) async fn start(person: Person, peers: Vec<String>) -> Result<Self, Failure> {
        let claim = Claim::claim(&Home::open_reader(&person.home)?)?;
        let home = Arc::new(Home::open_resident(&person.home)?);
        let node = wiring::start(&home, &options(peers))?;
        let stop = CancellationToken::new();
        let mut pages = WebServer::listen((ANY, home.path()), Some(&home), stop.clone()).await?;
        let url = pages
            .open(Arc::clone(&home), Some(&node), ANY, None)
            .await?;
        let app = pages.link();
        claim.announce(&app)?;
        Ok(Self {
            listen: node.listening().await,
            person,
            home,
            app,
            url,
            node,
            stop,
            pages,
            _claim: claim,
        })
    }

    /// Replies to the user's first post.
    pub(super) async fn welcome(&self, post: Target) -> Result<(), Failure> {
        // No notice then goes to the user's followers.
        if let Target::Item(user, _) = post {
            DEMO_ACCOUNTS.set(&self.home, &vec![user])?;
        }
        compose::post(&self.home, crate::clock::now(), welcome(post), None)?;
        drop(self.node.inputs.send(Input::Changed).await);
        Ok(())
    }

    pub(super) async fn stop(self) {
        self.stop.cancel();
        self.node.stop().await;
        self.pages.ended().await;
    }
}

/// Loopback-only options that announce nothing.
fn options(peers: Vec<String>) -> NetworkOptions {
    NetworkOptions {
        local: true,
        port: Some(0),
        tor: false,
        gittorrent: GitTorrentOptions {
            on: false,
            port: None,
            upnp: false,
            local: true,
        },
        peers,
        switches: wiring::loopback(),
        internet: ourspace_p2p::Internet::default(),
        meeting: MainlineOptions {
            on: false,
            dht_nodes: Vec::new(),
            well_known: false,
            private: true,
        },
    }
}
