//! The node's onion service: runs Tor while it is switched on, serves the public site and libp2p
//! through it, and keeps its address in the record.

use std::{path::PathBuf, sync::Arc, time::Duration};

use axum::serve::Listener as _;
use ourspace_node::{
    Home,
    sync::{
        network::Input,
        tor::{self, TorView},
    },
};
use ourspace_p2p::Node;
use ourspace_protocol::{
    onion::{Onion, PEER_PORT, SITE_PORT},
    seams::{TorState, TorStatus},
};
use ourspace_tor::{OnionKey, Options};
use ourspace_web::{Hosts, Site};
use tokio::{
    sync::{mpsc, watch},
    task::spawn_blocking,
};
use tokio_util::{compat::TokioAsyncReadCompatExt as _, sync::CancellationToken};

use crate::{
    clock::now,
    egress::Egress,
    error::{Describe as _, Result},
    net::{LocalListener, listen_local},
};

/// The minimum interval between checks of the record: another device or `profile --at` may replace
/// the locations, and a restored home may not sign at once.
const LOCATION_INTERVAL: Duration = Duration::from_secs(10);

/// The switch of a node's onion service, which holds its address while it is on.
#[derive(Clone, Debug)]
pub struct TorSwitch {
    pub(crate) home: Arc<Home>,
    pub egress: Egress,
    pub(crate) program: PathBuf,
    key: watch::Sender<Option<OnionKey>>,
}

impl TorSwitch {
    /// A switch that is on if the home's settings or the options say so.
    pub(crate) fn new(home: Arc<Home>, options: &crate::options::Options) -> Result<Self> {
        let settings = TorView::stored(&home)?;
        let egress = Egress {
            local: options.local,
            tor_only: settings.only,
            tor: ourspace_tor::Tor::default(),
        };
        let key = watch::Sender::default();
        let switch = Self {
            home,
            egress,
            program: options.program.clone(),
            key,
        };
        switch.set(options.tor || settings.enabled)?;
        Ok(switch)
    }

    pub(crate) fn set(&self, on: bool) -> Result<()> {
        let on = on || self.egress.tor_only;
        if on == self.address().is_some() {
            return Ok(());
        }
        let secret = on.then(|| tor::onion_secret(&self.home)).transpose()?;
        if on {
            self.egress.tor.expect_start();
        }
        self.key
            .send_replace(secret.map(|secret| OnionKey(secret.into())));
        Ok(())
    }

    /// The onion address, while Tor is switched on.
    pub fn address(&self) -> Option<Onion> {
        self.key.borrow().as_ref().map(OnionKey::address)
    }

    /// The status, without what depends on peers.
    pub(crate) fn view(&self) -> TorView {
        let url = self.address().map(Onion::url);
        let mut status = url
            .as_ref()
            .map_or_else(TorStatus::default, |_| self.egress.tor.status());
        // The last helper may have ended only just now.
        if url.is_some() && status.state == TorState::Off {
            status.state = TorState::Connecting;
        }
        TorView {
            status,
            only: self.egress.tor_only,
            url,
            ..TorView::stored(&self.home).unwrap_or_default()
        }
    }
}

/// What runs behind a [`TorSwitch`].
#[derive(Clone)]
pub(crate) struct TorService {
    pub(crate) switch: TorSwitch,
    pub(crate) site: Arc<Site>,
    pub(crate) node: Node,
    pub(crate) inputs: mpsc::Sender<Input>,
}

impl TorService {
    /// Follows the switch until `stop`.
    pub(crate) async fn run(self, stop: CancellationToken) -> Result<()> {
        let mut keys = self.switch.key.subscribe();
        while !stop.is_cancelled() {
            let key = keys.borrow_and_update().clone();
            let onion = key.as_ref().map(OnionKey::address);
            let until = stop.child_token();
            let switched = async {
                stop.run_until_cancelled(keys.changed()).await;
                until.cancel();
            };
            self.node.set_onion(onion).await;
            let serve = async {
                if let Some(key) = key
                    && let Err(failure) = self.serve(key, &until).await
                {
                    self.switch.egress.tor.fail(failure.describe());
                }
            };
            tokio::join!(
                switched,
                serve,
                until.run_until_cancelled(self.keep_location(onion))
            );
        }
        Ok(())
    }

    async fn serve(&self, key: OnionKey, until: &CancellationToken) -> Result<()> {
        let TorSwitch { home, egress, .. } = &self.switch;
        let options = Options {
            key: Some(key),
            ..super::options(home.path(), &self.switch.program, egress.local)?
        };
        let site = listen_local(&options.sockets.port(SITE_PORT))?;
        let peers = listen_local(&options.sockets.port(PEER_PORT))?;
        let router = Arc::clone(&self.site).router(Hosts::any());
        tokio::join!(
            egress.tor.run(options, until.clone()),
            ourspace_web::serve(site, router, until.cancelled()),
            until.run_until_cancelled(self.accept_peers(peers)),
            until.run_until_cancelled(self.retry_when_ready()),
        );
        Ok(())
    }

    async fn accept_peers(&self, mut listener: LocalListener) {
        loop {
            let (stream, ()) = listener.accept().await;
            self.node.accept_onion(Box::new(stream.compat())).await;
        }
    }

    /// Retries what has failed for lack of Tor, each time it becomes ready.
    async fn retry_when_ready(&self) {
        let mut changes = self.switch.egress.tor.subscribe();
        while changes
            .wait_for(|state| state.status.is_ready())
            .await
            .is_ok()
        {
            let home = Arc::clone(&self.switch.home);
            if let Ok(Err(error)) = spawn_blocking(move || tor::retry_web_feeds(&home, now())).await
            {
                tracing::warn!(%error, "could not reschedule web feeds");
            }
            drop(self.inputs.send(Input::Again).await);
            drop(changes.wait_for(|state| !state.status.is_ready()).await);
        }
    }

    /// Keeps the address in the record, or removes it once. Removing it again and again would
    /// never end if a restored copy of this home still served it.
    async fn keep_location(&self, onion: Option<Onion>) {
        let mut warned = false;
        let mut watcher = self.switch.home.changes().watch_store(LOCATION_INTERVAL);
        loop {
            let home = Arc::clone(&self.switch.home);
            let result = spawn_blocking(move || tor::set_location(&home, now(), onion)).await;
            watcher.retry_if(!matches!(result, Ok(Ok(_))));
            match result {
                Ok(Ok(signed)) => {
                    if signed {
                        drop(self.inputs.send(Input::Changed).await);
                    }
                    if onion.is_none() {
                        return;
                    }
                }
                Ok(Err(error)) if !std::mem::replace(&mut warned, true) => {
                    tracing::warn!(%error, "could not update the onion address in your record yet");
                }
                _ => {}
            }
            watcher.wait().await;
        }
    }
}
