//! Starts a node: opens the data directory, serves the setup pages if it has no account, and hands
//! the services to the supervisor.

use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use ourspace_node::{
    Home, HomeError,
    account::{self, Place, Unfinished, encryption, retire},
    api::{Node, NodeRunner},
    home::{
        disk::{self, Need},
        running::Running as NodeLock,
    },
    hosting::HostError,
    sync::mirror::Served,
};
use ourspace_store::StoreError;
use ourspace_web::{AppRouter, Hosts, Key, Site};
use tokio_util::sync::CancellationToken;

use crate::{
    clock,
    control::Control,
    error::{Describe as _, Result},
    handle::{Executor, Handle},
    http::{WebServer, mastodon::MastodonServer, new_key},
    https::Https,
    in_process::{InProcess, Offline},
    options::Options,
    port::Port,
    services,
    setup_lock::SetupLock,
    shutdown::truncate_log,
    supervisor::Supervisor,
    tor, wiring,
};

/// Preferred ports for the app and the feed, so that bookmarks keep working.
const APP_PORT: u16 = 7878;
const FEED_PORT: u16 = 7879;

/// Starts the node of a data directory. It runs until its handle is stopped or dropped.
///
/// # Errors
/// If the directory has no account, another node runs there, or a requested port is taken.
pub fn start(home: impl AsRef<Path>, options: Options) -> Result<Handle> {
    Launch::new(home.as_ref(), options)?.start()
}

/// Runs temporary nodes that find peers by these options, but take none of their ports.
#[must_use]
pub fn runner(options: &Options) -> Arc<NodeRunner> {
    let options = Options {
        app_port: Some(0),
        feed_port: Some(0),
        node_port: Some(0),
        mastodon_port: None,
        external_addresses: Vec::new(),
        upnp: false,
        relay: false,
        gittorrent: false,
        https: None,
        ..options.clone()
    };
    Arc::new(move |path| {
        let handle =
            start(path, options.clone()).map_err(|error| HostError::Other(error.describe()))?;
        if let Some(switch) = handle.tor().filter(|switch| switch.egress.tor_only) {
            handle
                .runtime()
                .block_on(tor::bootstrap(&switch.egress.tor));
        }
        let node = Arc::clone(&handle.node);
        Ok((Box::new(handle), node))
    })
}

/// A node whose app has a port, but whose other services have not started. Use it instead of
/// [`start`] to let the user create the account in a browser.
pub struct Launch {
    executor: Executor,
    path: PathBuf,
    options: Options,
    app: WebServer,
    key: Key,
    opened: Option<Opened>,
}

impl std::fmt::Debug for Launch {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Launch({})", self.path.display())
    }
}

/// A data directory and the lock for running its node; no lock if it is read-only.
type Opened = (Arc<Home>, Option<NodeLock>);

impl Launch {
    /// Opens the data directory, which need not exist, and the app's port.
    ///
    /// # Errors
    /// If another node runs there, or the port is taken.
    pub fn new(path: &Path, options: Options) -> Result<Self> {
        options.validate()?;
        let former_key = retire_if_requested(path)?;
        let opened = open(path)?;
        if options.https.is_some() {
            let is_mirror = opened
                .as_ref()
                .map(|(home, _)| home.is_mirror_only())
                .transpose()?;
            anyhow::ensure!(
                is_mirror == Some(true),
                "--domain is for a mirror: add --mirror-only, and give it a data directory of its own"
            );
        }
        let key = match &opened {
            Some((home, _)) => app_key(home, &options)?,
            None => former_key.map_or_else(new_key, Ok)?,
        };
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()?;
        let app = runtime.block_on(WebServer::bind_app(app_port(&options), path))?;
        let router = AppRouter::new(Hosts::loopback(app.address), key.clone());
        let mut supervisor = Supervisor::default();
        runtime.block_on(async { supervisor.start(services::http("app", &app, router.router())) });
        let stop = CancellationToken::new();
        Ok(Self {
            executor: Executor {
                supervisor,
                router,
                stop,
                runtime,
            },
            path: path.to_owned(),
            options,
            app,
            key,
            opened,
        })
    }

    /// The data directory; `None` while it has no account, or is locked.
    #[must_use]
    pub fn home(&self) -> Option<&Home> {
        self.opened.as_ref().map(|(home, _)| &**home)
    }

    /// The node's async runtime.
    #[must_use]
    pub fn runtime(&self) -> &tokio::runtime::Handle {
        self.executor.runtime.handle()
    }

    /// The token that asks for a stop; see [`Handle::stop_token`].
    #[must_use]
    pub fn stop_token(&self) -> &CancellationToken {
        &self.executor.stop
    }

    fn link(&self) -> String {
        format!("http://{}/enter/{}", self.app.address, self.key.code())
    }

    /// If there is no account, serves the setup pages, passes their link to `on_ready`, and waits until
    /// the user has created one or a stop is requested. A locked data directory waits likewise, for its
    /// password or for the keyring.
    ///
    /// # Errors
    /// Those of `on_ready`, or if the new data directory cannot be opened.
    pub fn set_up<E: From<anyhow::Error>>(
        &mut self,
        on_ready: impl FnOnce(&str) -> Result<(), E>,
    ) -> Result<(), E> {
        if self.opened.is_some() {
            return Ok(());
        }
        let Executor {
            router,
            stop,
            runtime,
            ..
        } = &self.executor;
        let is_locked = encryption::locked(&self.path).is_some();
        let path = self.path.clone();
        let mut created = runtime.block_on(async {
            match is_locked {
                true => router.ask_password(path, clock::now),
                false => router.begin_with(path, clock::now, Some(runner(&self.options))),
            }
        });
        let lock = SetupLock::create(&self.path, &self.link())
            .inspect_err(|error| tracing::warn!(%error, "`ourspace open` will not find this node"));
        on_ready(&self.link())?;
        let created = async {
            tokio::select! {
                _ = created.recv() => {}
                () = created_by_command(&self.path) => {}
            }
        };
        if runtime
            .block_on(stop.run_until_cancelled(created))
            .is_none()
        {
            return Ok(());
        }
        self.opened = open(&self.path)?;
        drop(lock);
        if let Some((home, _)) = self.opened.as_ref().filter(|_| is_locked) {
            self.key = app_key(home, &self.options)?;
            self.executor.router.set_key(self.key.clone());
        }
        Ok(())
    }

    /// Starts all services. On a read-only disk it only serves the app and the feed.
    ///
    /// # Errors
    /// If there is no account, or a requested port is taken.
    pub fn start(mut self) -> Result<Handle> {
        let Some((home, lock)) = self.opened.take() else {
            // A locked data directory says why it does not open.
            if encryption::locked(&self.path).is_some() {
                Home::open_reader(&self.path)?;
            }
            return Err(HomeError::NoAccount(self.path).into());
        };
        app_port(&self.options).remember(home.path(), self.app.address.port());
        // Keep browsers signed in if the account was just created.
        self.key.clone().of(&home)?;
        let runtime = self.runtime().clone();
        let port = Port {
            requested: self.options.feed_port,
            usual: FEED_PORT,
        };
        let feed = runtime.block_on(WebServer::bind(port, home.path()))?;
        let mastodon = runtime
            .block_on(MastodonServer::bind(&self.options, home.path()))?
            .filter(|_| lock.is_some());
        let mastodon_url = mastodon
            .as_ref()
            .map(|server| format!("http://{}", server.address));
        let (node, control) =
            runtime.block_on(self.start_services(home, &feed, mastodon, lock.as_ref()))?;
        Ok(Handle {
            app_link: self.link(),
            app_port: self.app.address.port(),
            feed_url: format!("http://{}/", feed.address),
            mastodon_url,
            uploads_backups: !self.options.sync_only,
            executor: self.executor,
            node,
            control,
            _lock: lock,
        })
    }

    async fn start_services(
        &mut self,
        home: Arc<Home>,
        feed: &WebServer,
        mastodon: Option<WebServer>,
        lock: Option<&NodeLock>,
    ) -> Result<(Arc<Node>, Option<Control>)> {
        let link = self.link();
        let Executor {
            supervisor,
            router,
            stop,
            ..
        } = &mut self.executor;
        let served = Arc::new(Served::new(Arc::clone(&home))?);
        let site = Arc::new(Site::new(Arc::clone(&home), Arc::clone(&served))?);
        let pages = Arc::clone(&site).router(Hosts::loopback(feed.address));
        supervisor.start(services::http("feed", feed, pages));
        let (node, control) = if lock.is_some() {
            home.changes().set_monitored();
            if let Some(delay) = self.options.max_service_delay {
                home.changes().limit_delay(delay);
            }
            let https = Https::bind(&home, &self.options).await?;
            let (parts, loops) = wiring::assemble(&home, served, &self.options, https)?;
            if let Some(switch) = &parts.uplink.gittorrent {
                switch
                    .set(self.options.gittorrent || switch.view().enabled)
                    .await?;
            }
            let control = Control::new(
                parts,
                router.clone(),
                Arc::clone(&site),
                supervisor.health.clone(),
                stop.clone(),
            );
            let daemon = InProcess::new(control.clone(), &self.options)?;
            let node = Arc::new(Node::new(home, Arc::new(daemon))?);
            control.parts.dht.connect(&node);
            for service in services::all(&node, &control, &site, loops, &self.options)? {
                supervisor.start(service);
            }
            if !node.home().is_mirror_only()? && !self.options.sync_only {
                supervisor.start(services::mastodon(&MastodonServer {
                    node: Arc::clone(&node),
                    site: Arc::clone(&site),
                    app: format!("http://{}", self.app.address),
                    fixed: mastodon,
                    external_url: self.options.external_url.clone(),
                }));
            }
            (node, Some(control))
        } else {
            // Nothing can be stored, so do not contact peers.
            (Arc::new(Node::new(home, Arc::new(Offline))?), None)
        };
        router.serve_then(site, Arc::clone(&node), || {
            lock.map_or(Ok(()), |lock| lock.announce(&link))
        })?;
        Ok((node, control))
    }
}

/// Waits until a command such as `init` or `restore` has created the account, or the keyring has its key.
async fn created_by_command(path: &Path) {
    const INTERVAL: Duration = Duration::from_secs(1);
    while Home::open_reader(path).is_err() {
        tokio::time::sleep(INTERVAL).await;
    }
    // If the setup pages have created it, they finish first.
    tokio::time::sleep(3 * INTERVAL).await;
}

fn app_key(home: &Home, options: &Options) -> Result<Key> {
    if options.new_link {
        new_key()?.replace(home)?;
        account::access::sign_out_all(home.path())?;
    }
    Ok(new_key()?.of(home)?)
}

fn app_port(options: &Options) -> Port {
    Port {
        requested: options.app_port,
        usual: APP_PORT,
    }
}

/// Opens the data directory. Returns `None` if the account has yet to be set up or unlocked in the browser.
fn open(path: &Path) -> Result<Option<Opened>> {
    if encryption::locked(path).is_some() {
        return Ok(None);
    }
    disk::make_room(path, Need::Open);
    let reader = match Home::open_reader(path) {
        Err(HomeError::NoAccount(_) | HomeError::Store(StoreError::Absent(_)))
            if can_set_up_in_browser(path)? =>
        {
            return Ok(None);
        }
        reader => reader?,
    };
    match NodeLock::claim(&reader) {
        Ok(lock) => {
            drop(reader);
            let home = Home::open_resident(path)?;
            if let Err(error) = encryption::finish(&home) {
                tracing::error!(%error, "could not turn encryption on or off");
            }
            truncate_log(&home);
            Ok(Some((Arc::new(home), Some(lock))))
        }
        Err(error) if error.is_read_only() => Ok(Some((Arc::new(reader), None))),
        Err(error) => Err(error.into()),
    }
}

/// Moves the data directory away if the user has begun a recovery. Returns its app's key, with which the browser
/// stays signed in.
fn retire_if_requested(path: &Path) -> Result<Option<Key>> {
    if !retire::take_request(path) {
        return Ok(None);
    }
    let home = Home::open_reader(path)?;
    let key = new_key()?.of(&home)?;
    if let Err(error) = retire::retire(home) {
        tracing::error!(%error, "could not begin the recovery");
    }
    Ok(Some(key))
}

/// Whether no CLI setup is pending. An unanswered wallet request from a browser is repeated.
fn can_set_up_in_browser(path: &Path) -> Result<bool> {
    Ok(match account::place(path)? {
        Place::Free => true,
        Place::Begun => !matches!(account::unfinished(path)?, Some(Unfinished::Wallet(_))),
    })
}
