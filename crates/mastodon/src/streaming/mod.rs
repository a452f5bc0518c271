//! The streaming API, over a WebSocket or as server-sent events. Each commit to the store wakes it.

mod subscription;

use std::{convert::Infallible, sync::Arc, time::Duration};

use axum::{
    extract::{
        FromRequestParts as _,
        ws::{Message, WebSocket, WebSocketUpgrade},
    },
    http::{StatusCode, header::SEC_WEBSOCKET_PROTOCOL, request::Parts},
    response::{IntoResponse as _, Sse, sse},
};
use ourspace_node::home::changes::Watcher;
use serde_json::json;
use tokio::{
    sync::{OwnedSemaphorePermit, mpsc},
    task::spawn_blocking,
    time::{interval, timeout},
};

use self::subscription::{Event, Subscription};
use crate::{
    call::Call,
    error::{Error, Result},
    params::Params,
};

const MAX_SUBSCRIPTIONS: usize = 16;
const MAX_COMMAND: usize = 4_096;
const MIN_INTERVAL: Duration = Duration::from_millis(20);
const HEARTBEAT: Duration = Duration::from_secs(15);

/// An event with the name of its stream, or the refusal of a command.
type Output = Result<(Vec<String>, Event)>;

struct Connection {
    call: Arc<Call>,
    subscriptions: Vec<Subscription>,
    watcher: Watcher,
    _permit: OwnedSemaphorePermit,
}

impl Connection {
    async fn command(&mut self, params: Params) -> Result<()> {
        let call = Arc::clone(&self.call);
        let is_on = params.get("type") != Some("unsubscribe");
        let new = spawn_blocking(move || Subscription::new(&call, &params)).await??;
        match self
            .subscriptions
            .iter()
            .position(|one| one.name == new.name)
        {
            Some(at) if !is_on => drop(self.subscriptions.remove(at)),
            None if is_on && self.subscriptions.len() >= MAX_SUBSCRIPTIONS => {
                return Err(Error::refused("Too many subscriptions"));
            }
            None if is_on => self.subscriptions.push(new),
            _ => {}
        }
        Ok(())
    }

    /// Sends events until the client leaves, its token is revoked or the store fails.
    async fn run(
        mut self,
        mut commands: mpsc::Receiver<Params>,
        output: mpsc::Sender<Output>,
    ) -> Option<()> {
        loop {
            tokio::select! {
                () = output.closed() => return None,
                () = self.watcher.wait() => {}
                Some(params) = commands.recv() => if let Err(error) = self.command(params).await {
                    output.send(Err(error)).await.ok()?;
                },
            }
            is_authorized(&self.call).then_some(())?;
            for step in Subscription::STEPS {
                for subscription in &mut self.subscriptions {
                    let (call, old, events);
                    (call, old) = (Arc::clone(&self.call), subscription.clone());
                    (events, *subscription) = spawn_blocking(move || {
                        call.render(|view| {
                            let mut new = old.clone();
                            Ok((step(&mut new, view)?, new))
                        })
                    })
                    .await
                    .ok()?
                    .ok()?;
                    (events.is_empty() || is_authorized(&self.call)).then_some(())?;
                    for event in events {
                        timeout(
                            HEARTBEAT,
                            output.send(Ok((subscription.name.clone(), event))),
                        )
                        .await
                        .ok()?
                        .ok()?;
                    }
                }
            }
        }
    }
}

fn is_authorized(call: &Call) -> bool {
    call.node
        .tokens()
        .all()
        .is_ok_and(|all| call.token.as_ref().is_some_and(|token| all.contains(token)))
}

/// Opens a connection. `path` names a stream, as in `/user/notification`, or is empty.
pub(crate) async fn open(call: Call, path: &str, mut request: Parts) -> Result {
    call.token()?;
    let _permit = Arc::clone(&call.streams)
        .try_acquire_owned()
        .map_err(|_| Error::new(StatusCode::TOO_MANY_REQUESTS, "Too many open streams"))?;
    let mut first = call.params.clone();
    let stop = call.stop.clone();
    let upgrade = WebSocketUpgrade::from_request_parts(&mut request, &()).await;
    if first.get("stream").is_none() {
        first
            .add("stream", path.trim_matches('/').replace('/', ":"))
            .map_err(Error::malformed)?;
    }
    let watcher = call
        .node
        .home()
        .changes()
        .watch_store(MIN_INTERVAL)
        .with_debounce(Duration::ZERO);
    let mut connection = Connection {
        call: Arc::new(call),
        subscriptions: Vec::new(),
        watcher,
        _permit,
    };
    if first.get("stream").is_some() || upgrade.is_err() {
        connection.command(first).await?;
    }
    let (commands, received) = mpsc::channel(4 * MAX_SUBSCRIPTIONS);
    let (output, events) = mpsc::channel(16);
    tokio::spawn(stop.run_until_cancelled_owned(connection.run(received, output)));
    let Ok(upgrade) = upgrade else {
        let events = futures::stream::unfold(events, |mut events| async {
            let (_, (name, payload)) = events.recv().await?.ok()?;
            Some((
                Ok::<_, Infallible>(sse::Event::default().event(name).data(payload)),
                events,
            ))
        });
        return Ok(Sse::new(events)
            .keep_alive(sse::KeepAlive::new().interval(HEARTBEAT).text("thump"))
            .into_response());
    };
    // A browser passes its token as the subprotocol, and expects it back.
    let protocol = request
        .headers
        .get(SEC_WEBSOCKET_PROTOCOL)
        .and_then(|value| value.to_str().ok())
        .map(str::to_owned);
    Ok(upgrade
        .protocols(protocol)
        .max_message_size(MAX_COMMAND)
        .max_frame_size(MAX_COMMAND)
        .on_upgrade(|mut socket| async move {
            relay(&mut socket, commands, events).await;
            drop(timeout(HEARTBEAT, socket.send(Message::Close(None))).await);
        }))
}

async fn relay(
    socket: &mut WebSocket,
    commands: mpsc::Sender<Params>,
    mut events: mpsc::Receiver<Output>,
) -> Option<()> {
    let mut heartbeat = interval(HEARTBEAT);
    heartbeat.reset();
    loop {
        let message = tokio::select! {
            _ = heartbeat.tick() => Message::Ping(Vec::new().into()),
            output = events.recv() => Message::text(match output? {
                Ok((stream, (event, payload))) => json!({ "stream": stream, "event": event, "payload": payload }),
                Err(error) => json!({ "error": error.body.error, "status": error.status.as_u16() }),
            }.to_string()),
            input = socket.recv() => {
                let mut params = Params::default();
                if params.parse(&input?.ok()?.into_data()).is_ok() && params.get("type").is_some() {
                    commands.try_send(params).ok()?;
                }
                continue;
            }
        };
        timeout(HEARTBEAT, socket.send(message)).await.ok()?.ok()?;
    }
}
