//! The control socket server, run by the node.

use std::{path::Path, sync::Arc};

use ourspace_node::account::encryption;
use ourspace_node::{
    hosting::HostCall,
    messages::Messenger,
    sync::network::{Input, Transfer},
};
use ourspace_platform::{fs::create_private_dir, ipc};
use ourspace_protocol::account::Account;
use ourspace_web::{AppRouter, Site};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    sync::mpsc,
};
use tokio_util::sync::CancellationToken;

use super::{Line, MAX_REQUEST_BYTES, PeopleQuery, Request, socket_path};
use crate::{
    error::{Describe as _, Result},
    hosting,
    http::{phone::PhoneServer, public_server::PublicServer},
    people::People,
    resolve::Resolution,
    supervisor::Health,
    wiring::Parts,
};

/// The handler of control requests.
#[derive(Clone)]
pub(crate) struct Control {
    pub(crate) parts: Arc<Parts>,
    pub(crate) messenger: Arc<Messenger>,
    pub(crate) phone: Arc<PhoneServer>,
    pub(crate) public_server: Arc<PublicServer>,
    pub(crate) health: Health,
    /// Asks for the node to be shut down.
    pub(crate) stop: CancellationToken,
    /// Ends the requests to mirrors, which go on for a moment after `stop`.
    pub(crate) offline: CancellationToken,
    pub(crate) clock_set_back: CancellationToken,
    pub(crate) restart: CancellationToken,
}

/// Serves control requests until `stop`.
pub(crate) async fn serve(
    control: Control,
    listener: Arc<ipc::Listener>,
    stop: CancellationToken,
) -> Result<()> {
    while let Some(accepted) = stop.run_until_cancelled(listener.accept()).await {
        let control = control.clone();
        let stream = accepted?;
        tokio::spawn(async move {
            if let Err(error) = control.serve(stream).await {
                tracing::debug!(%error, "control client disconnected");
            }
        });
    }
    Ok(())
}

/// Binds the socket. We hold the data directory's lock, so an existing socket was left by a killed
/// node.
pub(crate) fn listen(home: &Path) -> Result<ipc::Listener> {
    let path = &socket_path(home);
    if let Some(folder) = path.parent() {
        create_private_dir(folder)?;
    }
    Ok(ipc::Listener::bind(path)?)
}

async fn reply(response: &mpsc::Sender<Line>, part: serde_json::Value) -> Result<(), String> {
    response
        .send(Line::Part(part))
        .await
        .map_err(|error| error.to_string())
}

impl Control {
    pub(crate) fn new(
        parts: Arc<Parts>,
        router: AppRouter,
        site: Arc<Site>,
        health: Health,
        stop: CancellationToken,
    ) -> Self {
        let phone = PhoneServer::new(
            Arc::clone(&parts.home),
            router,
            &parts.uplink.tor,
            stop.clone(),
        );
        Self {
            public_server: Arc::new(PublicServer::new(site, &parts.uplink.tor.egress)),
            parts,
            messenger: Arc::new(Messenger::new().0),
            phone: Arc::new(phone),
            health,
            stop,
            offline: CancellationToken::new(),
            clock_set_back: CancellationToken::new(),
            restart: CancellationToken::new(),
        }
    }

    /// Wakes the services if another process has written to the store.
    pub(crate) fn detect_changes(&self) {
        if let Err(error) = self.parts.home.store().detect_changes() {
            tracing::debug!(%error, "could not check the store for changes");
        }
    }

    async fn changed(&self) -> Result<(), String> {
        self.detect_changes();
        self.messenger.wake();
        self.messenger.notify();
        self.parts.uplink.review();
        self.input(Input::Changed).await
    }

    async fn serve(self, stream: ipc::Stream) -> std::io::Result<()> {
        let (read, mut write) = tokio::io::split(stream);
        let mut read = BufReader::new(read);
        loop {
            let mut line = String::new();
            if (&mut read)
                .take(MAX_REQUEST_BYTES)
                .read_line(&mut line)
                .await?
                == 0
            {
                return Ok(());
            }
            let (response, mut lines) = mpsc::channel(16);
            match serde_json::from_str::<Request>(&line) {
                Ok(request) => {
                    let control = self.clone();
                    tokio::spawn(async move { control.answer(request, response).await });
                }
                Err(error) => {
                    let why = format!("the node does not understand this: {error}");
                    drop(response.send(Line::Failed(why)).await);
                    drop(response);
                }
            }
            while let Some(line) = lines.recv().await {
                let mut text = serde_json::to_string(&line)?;
                text.push('\n');
                write.write_all(text.as_bytes()).await?;
            }
        }
    }

    async fn answer(self, request: Request, response: mpsc::Sender<Line>) {
        let done = match request {
            Request::Changed => self.changed().await,
            Request::Health => reply(&response, json!(self.health.report())).await,
            Request::Chat | Request::HangUp => reply(&response, self.chat(&request).await).await,
            Request::Phone => reply(&response, json!(self.phone.refresh().await)).await,
            Request::PublicServer { on } => self.public_server(on, &response).await,
            Request::StorageKey => {
                reply(&response, json!(encryption::key(&self.parts.home).ok())).await
            }
            Request::Stop => {
                self.stop.cancel();
                Ok(())
            }
            Request::Again | Request::Purged => {
                self.resync(matches!(request, Request::Purged)).await
            }
            Request::Find { account, locations } => {
                self.parts.uplink.search(account, true);
                self.input(Input::Find(account, locations)).await
            }
            Request::SyncThread {
                account,
                post,
                wait_ms,
            } => {
                self.parts
                    .threads
                    .sync((account, post), std::time::Duration::from_millis(wait_ms))
                    .await;
                Ok(())
            }
            Request::Retry { account } => {
                self.parts.uplink.search(account, false);
                Ok(())
            }
            Request::Tor => {
                reply(
                    &response,
                    json!(self.parts.uplink.tor.egress.tor.snapshot().await),
                )
                .await
            }
            Request::SetTor { on } => self
                .parts
                .uplink
                .tor
                .set(on)
                .map_err(|failure| failure.describe()),
            Request::SetGittorrent { .. } | Request::Seeders { .. } | Request::Magnets { .. } => {
                self.gittorrent(request, &response)
                    .await
                    .map_err(|failure| failure.describe())
            }
            Request::People { query } => self.people(query, &response).await,
            Request::Host { call } => self.host(call, &response).await,
            Request::Network => self.network(&response).await,
            Request::Came => reply(&response, self.downloaded()).await,
            Request::Dial { address } => {
                let dialled = self.parts.node.dial(address).await;
                dialled.map_err(|error| error.to_string())
            }
            Request::Resolve { account, locations } => {
                self.resolve(account, locations, &response).await
            }
            Request::Publish => self.publish(&response).await,
        };
        let last = match done {
            Ok(()) => Line::Done,
            Err(why) => Line::Failed(why),
        };
        // The client may have disconnected.
        drop(response.send(last).await);
    }

    async fn host(&self, call: HostCall, response: &mpsc::Sender<Line>) -> Result<(), String> {
        let result = hosting::call(&self.parts, call).await;
        reply(response, result.map_err(|error| error.describe())?).await
    }

    async fn public_server(
        &self,
        on: Option<bool>,
        response: &mpsc::Sender<Line>,
    ) -> Result<(), String> {
        if let Some(on) = on {
            self.public_server.set(on).await?;
        }
        reply(response, json!(self.public_server.port())).await
    }

    async fn resync(&self, purged: bool) -> Result<(), String> {
        if purged {
            self.parts.served.forget_past();
            self.parts.uplink.people.previews.clear();
        }
        self.parts.uplink.review();
        self.input(Input::Again).await
    }

    async fn chat(&self, request: &Request) -> serde_json::Value {
        let messenger = Arc::clone(&self.messenger);
        match request {
            Request::HangUp => json!(
                tokio::task::spawn_blocking(move || messenger.hang_up())
                    .await
                    .is_ok_and(|ended| ended.is_ok())
            ),
            _ => json!(messenger.status()),
        }
    }

    async fn people(
        &self,
        query: PeopleQuery,
        response: &mpsc::Sender<Line>,
    ) -> Result<(), String> {
        let People { contacts, previews } = &self.parts.uplink.people;
        let answer = match query {
            PeopleQuery::SearchState => json!(contacts.state()),
            PeopleQuery::Contact(identifier) => {
                json!(
                    contacts
                        .search(&identifier)
                        .await
                        .map_err(|error| error.to_string())?
                )
            }
            PeopleQuery::Preview(account, depth) => {
                json!(previews.get(account, depth).await.as_deref())
            }
            PeopleQuery::Names(accounts) => json!(previews.names(&accounts).await),
        };
        drop(response.send(Line::Part(answer)).await);
        Ok(())
    }

    async fn gittorrent(&self, request: Request, response: &mpsc::Sender<Line>) -> Result<()> {
        let switch = self.parts.uplink.gittorrent()?;
        match request {
            Request::SetGittorrent { on } => switch.set(on).await?,
            Request::Magnets { account, post } => {
                let magnets = switch.magnets(account, post).await?;
                response.send(Line::Part(json!(magnets))).await?;
            }
            Request::Seeders { account } => {
                let (here, mut search) = switch.seeders(account, self.parts.home.account()?);
                if let Some(here) = here {
                    response.send(Line::Part(json!(here))).await?;
                }
                while let Some(search) = &mut search
                    && let Some(seeder) = search.next().await
                {
                    response.send(Line::Part(json!(seeder))).await?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    async fn input(&self, input: Input) -> Result<(), String> {
        let sent = self.parts.inputs.send(input).await;
        sent.map_err(|_| "the node is stopping".to_owned())
    }

    fn downloaded(&self) -> serde_json::Value {
        let all = self.parts.transfers.all().into_iter();
        let sum = |(who, came): (Account, Transfer)| {
            (who.to_string(), came.brought.values().sum::<u64>().into())
        };
        serde_json::Value::Object(all.map(sum).collect())
    }

    async fn network(&self, response: &mpsc::Sender<Line>) -> Result<(), String> {
        let view = self.parts.uplink.view().await;
        let value = serde_json::to_value(view.map_err(|error| error.to_string())?);
        let value = value.map_err(|error| error.to_string())?;
        drop(response.send(Line::Part(value)).await);
        Ok(())
    }

    async fn resolve(
        &self,
        account: Account,
        locations: Vec<String>,
        response: &mpsc::Sender<Line>,
    ) -> Result<(), String> {
        let wanted = (account, locations);
        let lookup = Resolution::begin(&self.parts.home, &self.parts.adapters.ways, wanted);
        let mut lookup = lookup.map_err(|error| error.to_string())?;
        lookup.pass_on(self.parts.inputs.clone());
        while let Some(step) = lookup.next().await {
            let value = serde_json::to_value(step).map_err(|error| error.to_string())?;
            if response.send(Line::Part(value)).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    async fn publish(&self, response: &mpsc::Sender<Line>) -> Result<(), String> {
        let account = self
            .parts
            .home
            .account()
            .map_err(|error| error.to_string())?;
        let stored = self
            .parts
            .node
            .put(account)
            .await
            .map_err(|error| error.to_string())?;
        let part = json!({ "holders": stored.holders, "asked": stored.asked });
        drop(response.send(Line::Part(part)).await);
        Ok(())
    }
}
