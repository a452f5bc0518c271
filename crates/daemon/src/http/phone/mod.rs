//! The app's listeners for phones: HTTPS on each private address, and a private onion service.
//!
//! They follow the switches in `node::account::access` and the computer's addresses, and serve the
//! same router as on loopback. The onion service runs in a second Tor helper process. Each listener
//! attaches its `Hosts` to a request, from which `web::auth` takes the channel and origin.

mod tls;

use std::{net::Ipv4Addr, path::PathBuf, sync::Arc, time::Duration};

use ourspace_node::{
    Home,
    account::access::{self, Channel, Endpoint, Listeners},
};
use ourspace_protocol::onion::SITE_PORT;
use ourspace_tor::{OnionKey, Options, Tor};
use ourspace_web::{AppRouter, Hosts};
use tokio::sync::Mutex;
use tokio_util::{
    sync::{CancellationToken, DropGuard},
    task::TaskTracker,
};

use crate::{
    egress::Egress,
    error::{Describe as _, Result},
    net::{lan_addresses, listen_local},
    port::Port,
    tor,
};

/// The HTTPS port that is tried first.
const PORT: u16 = 7881;
/// The minimum interval between checks of the computer's addresses.
const MIN_INTERVAL: Duration = Duration::from_secs(3);

/// Runs the listeners that the home's switches ask for.
pub(crate) struct PhoneServer {
    home: Arc<Home>,
    router: AppRouter,
    egress: Egress,
    program: PathBuf,
    stop: CancellationToken,
    tasks: TaskTracker,
    running: Mutex<Running>,
}

#[derive(Default)]
struct Running {
    lan: Vec<(Ipv4Addr, Listener)>,
    onion: Option<(Tor, Listener)>,
}

/// Dropping it closes the listener and its connections.
struct Listener {
    endpoint: Endpoint,
    _stop: DropGuard,
}

impl PhoneServer {
    pub(crate) fn new(
        home: Arc<Home>,
        router: AppRouter,
        tor: &tor::TorSwitch,
        stop: CancellationToken,
    ) -> Self {
        Self {
            home,
            router,
            egress: tor.egress.clone(),
            program: tor.program.clone(),
            stop,
            tasks: TaskTracker::new(),
            running: Mutex::default(),
        }
    }

    /// Follows the switches and the computer's addresses until the node stops.
    pub(crate) async fn run(self: Arc<Self>, stop: CancellationToken) -> Result<()> {
        let mut watcher = self.home.changes().watch_all(MIN_INTERVAL);
        watcher.set_dormant(true);
        while !stop.is_cancelled() {
            watcher.retry_if(self.refresh().await.error.is_some());
            stop.run_until_cancelled(watcher.wait()).await;
        }
        self.tasks.close();
        self.tasks.wait().await;
        Ok(())
    }

    /// Starts and stops listeners as needed, and describes them.
    pub(crate) async fn refresh(&self) -> Listeners {
        let mut running = self.running.lock().await;
        let mut error = None;
        let switches = access::switches(self.home.path());
        let addresses = match switches.lan && !self.egress.tor_only {
            true if self.egress.local => vec![Ipv4Addr::LOCALHOST],
            true => lan_addresses(),
            false => Vec::new(),
        };
        let mut before = std::mem::take(&mut running.lan);
        for address in addresses {
            match before.iter().position(|(own, _)| *own == address) {
                Some(at) => running.lan.push(before.swap_remove(at)),
                None => match self.listen_lan(address).await {
                    Ok(listener) => running.lan.push((address, listener)),
                    Err(failure) => error = Some(failure.describe()),
                },
            }
        }
        match switches.onion_secret.filter(|_| switches.tor) {
            Some(_) if running.onion.is_some() => {}
            Some(secret) => match self.listen_onion(OnionKey(secret.into())) {
                Ok(onion) => running.onion = Some(onion),
                Err(failure) => error = Some(failure.describe()),
            },
            None => running.onion = None,
        }
        let lan = running.lan.iter().map(|(_, listener)| listener);
        let all = lan.chain(running.onion.iter().map(|(_, listener)| listener));
        Listeners {
            endpoints: all.map(|listener| listener.endpoint.clone()).collect(),
            tor_status: running.onion.as_ref().map(|(tor, _)| tor.status()),
            error,
        }
    }

    async fn listen_lan(&self, address: Ipv4Addr) -> Result<Listener> {
        let certificate = tls::Certificate::load_or_create(
            &access::folder(self.home.path()),
            address,
            crate::clock::now(),
        )?;
        let tcp = Port::usual(PORT).listen(address, self.home.path()).await?;
        let address = tcp.local_addr()?;
        let endpoint = Endpoint {
            channel: Channel::Lan,
            url: format!("https://{address}"),
            fingerprint: Some(certificate.fingerprint()),
        };
        let listener = tls::Listener::new(tcp, certificate)?;
        let stop = self.stop.child_token();
        let router = self.router.router_at(Hosts::lan(address));
        self.tasks.spawn(ourspace_web::serve(
            listener,
            router,
            stop.clone().cancelled_owned(),
        ));
        Ok(Listener {
            endpoint,
            _stop: stop.drop_guard(),
        })
    }

    /// The service has a Tor client of its own, so it shares no guards or limits with the public one.
    fn listen_onion(&self, key: OnionKey) -> Result<(Tor, Listener)> {
        let address = key.address();
        let client = Tor::default();
        let stop = self.stop.child_token();
        let options = Options {
            key: Some(key),
            state: access::folder(self.home.path()).canonicalize()?.join("tor"),
            ..tor::options(self.home.path(), &self.program, self.egress.local)?
        };
        let listener = listen_local(&options.sockets.port(SITE_PORT))?;
        let router = self.router.router_at(Hosts::onion(address));
        self.tasks.spawn(client.run(options, stop.clone()));
        self.tasks.spawn(ourspace_web::serve(
            listener,
            router,
            stop.clone().cancelled_owned(),
        ));
        let endpoint = Endpoint {
            channel: Channel::Tor,
            url: format!("http://{address}"),
            fingerprint: None,
        };
        Ok((
            client,
            Listener {
                endpoint,
                _stop: stop.drop_guard(),
            },
        ))
    }
}
