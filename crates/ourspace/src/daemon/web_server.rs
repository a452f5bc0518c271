//! The local HTTP servers: the web app on one port, and the user's public feed on another.

use std::{
    net::{Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

use crate::daemon::messages::{self, ToxOptions};
use ourspace_node::{
    Home,
    api::{Daemon, Node},
    autostart::Autostart,
    messages::Messenger,
    mirror::Served,
    network::Player,
};
use ourspace_web::{AppRouter, Hosts, Key, Site};
use tokio::{runtime::Handle, sync::mpsc, task::JoinHandle};
use tokio_util::sync::CancellationToken;

use crate::{
    clock,
    daemon::{
        control,
        control::Control,
        in_process::{InProcess, Offline},
        phone::PhoneServer,
        port::Port,
        public_server::PublicServer,
        services::services,
        tor::TorService,
        wiring,
    },
    failure::Failure,
};

/// The local HTTP servers for the web app and the user's feed.
pub(crate) struct WebServer {
    router: AppRouter,
    key: Key,
    /// The app's address, without the sign-in code.
    address: SocketAddr,
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
    /// The service that the app offers to install.
    pub(crate) autostart: Option<Autostart>,
}

impl WebServer {
    /// Starts the app's listener, with no pages yet. `home` is `None` if there is no account.
    pub(crate) async fn listen(
        (port, folder): (Port, &Path),
        home: Option<&Home>,
        stop: CancellationToken,
    ) -> Result<Self, Failure> {
        let mut key = new_key()?;
        if let Some(home) = home {
            key = key.of(home)?;
        }
        let listener = port.listen(Ipv4Addr::LOCALHOST, folder).await?;
        let address = listener.local_addr()?;
        let router = AppRouter::new(Hosts::loopback(address), key.clone());
        let until = stop.clone().cancelled_owned();
        let serving = ourspace_web::serve(listener, router.router(), until);
        Ok(Self {
            router,
            key,
            address,
            stop,
            tasks: vec![tokio::spawn(serving)],
            autostart: None,
        })
    }

    /// The app's port.
    pub(crate) fn port(&self) -> u16 {
        self.address.port()
    }

    /// The sign-in link.
    pub(crate) fn link(&self) -> String {
        format!("http://{}/enter/{}", self.address, self.key.code())
    }

    /// Serves the setup pages. The receiver signals when the account has been created.
    pub(crate) fn begin(&self, home: PathBuf) -> mpsc::Receiver<()> {
        self.router.begin(home, clock::now)
    }

    /// Serves the app, the control socket and, on another port, the feed. Returns the feed's URL.
    pub(crate) async fn open(
        &mut self,
        home: Arc<Home>,
        node: Option<&wiring::Running>,
        port: Port,
        tox: Option<ToxOptions>,
    ) -> Result<String, Failure> {
        // Keep browsers signed in if the account was just created.
        self.key.clone().of(&home)?;
        let served = match node {
            Some(node) => Arc::clone(&node.served),
            None => Arc::new(Served::new(Arc::clone(&home))?),
        };
        let site = Arc::new(Site::new(Arc::clone(&home), served)?);
        let (messenger, inputs) = Messenger::new();
        let messenger = Arc::new(messenger);
        let daemon: Arc<dyn Daemon> = match node {
            Some(node) => Arc::new(self.daemon(node, &site, &messenger)?),
            None => Arc::new(Offline),
        };
        let listener = port.listen(Ipv4Addr::LOCALHOST, home.path()).await?;
        let address = listener.local_addr()?;
        let router = Arc::clone(&site).router(Hosts::loopback(address));
        let until = self.stop.clone().cancelled_owned();
        let serving = ourspace_web::serve(listener, router, until);
        self.tasks.push(tokio::spawn(serving));
        let background = Node::new(Arc::clone(&home), Arc::clone(&daemon))?;
        let checks = background.run_background_checks(self.stop.clone());
        self.tasks.push(tokio::spawn(checks));
        if let Some(running) = node {
            let tox = tox.filter(|_| !running.uplink.tor.egress.tor_only);
            let node = Node::new(Arc::clone(&home), Arc::clone(&daemon))?;
            let service = messages::run(node, (messenger, inputs), tox, self.stop.clone());
            self.tasks.push(tokio::spawn(service));
        }
        self.router.serve_app(site, Node::new(home, daemon)?);
        Ok(format!("http://{address}/"))
    }

    /// Starts the control socket and the onion service of a running node.
    fn daemon(
        &mut self,
        node: &wiring::Running,
        site: &Arc<Site>,
        messenger: &Arc<Messenger>,
    ) -> Result<InProcess, Failure> {
        let egress = &node.uplink.tor.egress;
        let phone = Arc::new(PhoneServer::new(
            Arc::clone(site.home()),
            self.router.clone(),
            egress.clone(),
            self.stop.clone(),
        ));
        self.tasks.push(tokio::spawn(Arc::clone(&phone).run()));
        let control = Control {
            phone,
            stop: self.stop.clone(),
            home: Arc::clone(site.home()),
            node: node.node.clone(),
            inputs: node.inputs.clone(),
            ways: node.parts.ways.clone(),
            uplink: node.uplink.clone(),
            served: Arc::clone(&node.served),
            transfers: Arc::clone(&node.transfers),
            messenger: Arc::clone(messenger),
        };
        control::serve(control.clone())?;
        let tor = TorService {
            switch: node.uplink.tor.clone(),
            site: Arc::clone(site),
            node: node.node.clone(),
            inputs: node.inputs.clone(),
        };
        self.tasks.push(tokio::spawn(tor.run(self.stop.clone())));
        let share = PublicServer::new(Arc::clone(site), egress.local, self.stop.clone());
        Ok(InProcess {
            autostart: self.autostart.take(),
            share,
            player: Player::new(&node.parts),
            services: services(egress, Handle::current(), self.stop.clone())?,
            control,
            happened: node.happened.clone(),
            demo_accounts: Mutex::default(),
            inviting: tokio::sync::Mutex::default(),
        })
    }

    /// Waits for the servers to exit after a stop request.
    pub(crate) async fn ended(self) {
        for task in self.tasks {
            // Any panic has already been reported.
            drop(task.await);
        }
    }
}

/// Generates a random app key.
pub(crate) fn new_key() -> Result<Key, Failure> {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(|error| Failure::refused(error.to_string()))?;
    Ok(Key::new(random))
}
