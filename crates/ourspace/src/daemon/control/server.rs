//! The control socket server, run by the node.

use std::{
    fs,
    os::unix::fs::{DirBuilderExt as _, PermissionsExt as _},
    path::Path,
    sync::Arc,
};

use ourspace_node::{
    Home,
    messages::Messenger,
    mirror::Served,
    network::{Input, Transfer, Transfers},
};
use ourspace_p2p::Node;
use ourspace_protocol::{account::Account, seams::Resolver};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::{UnixListener, UnixStream},
    sync::mpsc,
};
use tokio_util::sync::CancellationToken;

use super::{Line, MAX_REQUEST_BYTES, PeopleQuery, Request, socket_path};
use crate::{
    daemon::{internet::Uplink, people::People, phone::PhoneServer, resolve::Resolution},
    failure::Failure,
    net::listen_local,
};

/// The handler of control requests.
#[derive(Clone)]
pub(crate) struct Control {
    pub(crate) home: Arc<Home>,
    /// Handle to the network task.
    pub(crate) node: Node,
    /// The runtime's input channel.
    pub(crate) inputs: mpsc::Sender<Input>,
    /// Resolvers for record lookups.
    pub(crate) ways: Vec<Arc<dyn Resolver>>,
    /// What finds other nodes.
    pub(crate) uplink: Uplink,
    /// The block source for stored feeds.
    pub(crate) served: Arc<Served>,
    /// Download statistics per account.
    pub(crate) transfers: Arc<Transfers>,
    /// The message service.
    pub(crate) messenger: Arc<Messenger>,
    /// The listeners for phones.
    pub(crate) phone: Arc<PhoneServer>,
    /// Shuts the node down.
    pub(crate) stop: CancellationToken,
}

/// Serves control requests until the process exits.
///
/// # Errors
/// [`Failure`] if the socket cannot be created.
pub(crate) fn serve(control: Control) -> Result<(), Failure> {
    let path = socket_path(control.home.path());
    let listener = listen(&path)?;
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let control = control.clone();
            tokio::spawn(async move {
                if let Err(error) = control.serve(stream).await {
                    tracing::debug!(%error, "control client disconnected");
                }
            });
        }
    });
    Ok(())
}

/// Binds the socket. We hold the data directory's lock, so an existing socket was left by a killed
/// node.
fn listen(path: &Path) -> Result<UnixListener, Failure> {
    if let Some(folder) = path.parent() {
        fs::DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(folder)?;
    }
    match fs::remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => return Err(error.into()),
        _ => {}
    }
    let listener = listen_local(path)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
    Ok(listener)
}

async fn reply(tell: &mpsc::Sender<Line>, part: serde_json::Value) -> Result<(), String> {
    tell.send(Line::Part(part))
        .await
        .map_err(|error| error.to_string())
}

impl Control {
    async fn serve(self, stream: UnixStream) -> std::io::Result<()> {
        let (read, mut write) = stream.into_split();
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
            let (tell, mut told) = mpsc::channel(16);
            match serde_json::from_str::<Request>(&line) {
                Ok(request) => {
                    let control = self.clone();
                    tokio::spawn(async move { control.answer(request, tell).await });
                }
                Err(error) => {
                    let why = format!("the node does not understand this: {error}");
                    drop(tell.send(Line::Failed(why)).await);
                }
            }
            while let Some(line) = told.recv().await {
                let mut text = serde_json::to_string(&line)?;
                text.push('\n');
                write.write_all(text.as_bytes()).await?;
            }
        }
    }

    async fn answer(self, request: Request, tell: mpsc::Sender<Line>) {
        let done = match request {
            Request::Changed => {
                self.messenger.wake();
                self.messenger.notify();
                self.uplink.review();
                self.input(Input::Changed).await
            }
            Request::Chat | Request::HangUp => reply(&tell, self.chat(&request).await).await,
            Request::Phone => reply(&tell, json!(self.phone.refresh().await)).await,
            Request::Stop => {
                self.stop.cancel();
                Ok(())
            }
            Request::Again | Request::Purged => {
                self.resync(matches!(request, Request::Purged)).await
            }
            Request::Find { account, locations } => {
                self.uplink.search(account, true);
                self.input(Input::Find(account, locations)).await
            }
            Request::Retry { account } => {
                self.uplink.search(account, false);
                Ok(())
            }
            Request::Tor => reply(&tell, json!(self.uplink.tor.egress.tor.snapshot().await)).await,
            Request::SetTor { on } => self.uplink.tor.set(on).map_err(|failure| failure.text()),
            Request::SetGittorrent { .. } | Request::Seeders { .. } | Request::Magnets { .. } => {
                self.gittorrent(request, &tell)
                    .await
                    .map_err(|failure| failure.text())
            }
            Request::People { query } => self.people(query, &tell).await,
            Request::Network => self.network(&tell).await,
            Request::Came => reply(&tell, self.came()).await,
            Request::Dial { address } => {
                let dialled = self.node.dial(address).await;
                dialled.map_err(|error| error.to_string())
            }
            Request::Resolve { account, locations } => {
                self.resolve(account, locations, &tell).await
            }
            Request::Publish => self.publish(&tell).await,
        };
        let last = match done {
            Ok(()) => Line::Done,
            Err(why) => Line::Failed(why),
        };
        // The client may have disconnected.
        drop(tell.send(last).await);
    }

    async fn resync(&self, purged: bool) -> Result<(), String> {
        if purged {
            self.served.forget_past();
            self.uplink.people.previews.clear();
        }
        self.uplink.review();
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

    async fn people(&self, query: PeopleQuery, tell: &mpsc::Sender<Line>) -> Result<(), String> {
        let People { contacts, previews } = &self.uplink.people;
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
        drop(tell.send(Line::Part(answer)).await);
        Ok(())
    }

    async fn gittorrent(&self, request: Request, tell: &mpsc::Sender<Line>) -> Result<(), Failure> {
        let switch = self.uplink.gittorrent()?;
        match request {
            Request::SetGittorrent { on } => switch.set(on).await?,
            Request::Magnets { account, post } => {
                let magnets = switch.magnets(account, post).await?;
                tell.send(Line::Part(json!(magnets))).await?;
            }
            Request::Seeders { account } => {
                let (here, mut search) = switch.seeders(account, self.home.account()?);
                if let Some(here) = here {
                    tell.send(Line::Part(json!(here))).await?;
                }
                while let Some(search) = &mut search
                    && let Some(seeder) = search.next().await
                {
                    tell.send(Line::Part(json!(seeder))).await?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    async fn input(&self, input: Input) -> Result<(), String> {
        let sent = self.inputs.send(input).await;
        sent.map_err(|_| "the node is stopping".to_owned())
    }

    fn came(&self) -> serde_json::Value {
        let all = self.transfers.all().into_iter();
        let sum = |(who, came): (Account, Transfer)| {
            (who.to_string(), came.brought.values().sum::<u64>().into())
        };
        serde_json::Value::Object(all.map(sum).collect())
    }

    async fn network(&self, tell: &mpsc::Sender<Line>) -> Result<(), String> {
        let view = self.uplink.view().await;
        let value = serde_json::to_value(view.map_err(|error| error.to_string())?);
        let value = value.map_err(|error| error.to_string())?;
        drop(tell.send(Line::Part(value)).await);
        Ok(())
    }

    async fn resolve(
        &self,
        account: Account,
        locations: Vec<String>,
        tell: &mpsc::Sender<Line>,
    ) -> Result<(), String> {
        let wanted = (account, locations);
        let looking = Resolution::begin(&self.home, &self.ways, wanted);
        let mut looking = looking.map_err(|error| error.to_string())?;
        looking.pass_on(self.inputs.clone());
        while let Some(step) = looking.next().await {
            let value = serde_json::to_value(step).map_err(|error| error.to_string())?;
            if tell.send(Line::Part(value)).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    async fn publish(&self, tell: &mpsc::Sender<Line>) -> Result<(), String> {
        let account = self.home.account().map_err(|error| error.to_string())?;
        let stored = self
            .node
            .put(account)
            .await
            .map_err(|error| error.to_string())?;
        let part = json!({ "holders": stored.holders, "asked": stored.asked });
        drop(tell.send(Line::Part(part)).await);
        Ok(())
    }
}
