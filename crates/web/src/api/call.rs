//! The WebSocket that carries the state, the controls and the frames of calls (spec 12.8).

use std::{sync::Arc, time::Duration};

use axum::{
    Extension,
    extract::{
        State,
        ws::{
            CloseFrame, Message, WebSocket, WebSocketUpgrade, close_code,
            rejection::WebSocketUpgradeRejection,
        },
    },
    http::{HeaderMap, StatusCode},
    response::Response,
};
use futures::{
    SinkExt as _, StreamExt as _,
    stream::{SplitSink, SplitStream},
};
use ourspace_node::{
    api::{CallRequest, Node},
    messages::{CallClient, CallFrames, Messenger},
};
use ourspace_platform::task::offload;
use ourspace_protocol::call::{Frame, MAX_FRAME};
use serde_json::{Value, json};
use tokio::{
    sync::{Semaphore, mpsc},
    time::{sleep, timeout},
};

use super::{Access, answer::Problem, messages::needs_messages, tokens};
use crate::{auth::Session, state::AppState};

pub(super) const SOCKET: &str = "/call/socket";
/// An upgraded connection leaves the server's limit, so sockets have their own.
static SOCKETS: Semaphore = Semaphore::const_new(64);
/// How often the token or login is checked for revocation.
const TOKEN_INTERVAL: Duration = Duration::from_secs(5);
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// A close code and its reason.
type Close = (u16, &'static str);

const GONE: Close = (close_code::AWAY, "");

pub(super) async fn socket(
    State(app): State<Arc<AppState>>,
    Extension(access): Extension<Access>,
    Extension(session): Extension<Session>,
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Response {
    let accept = || {
        needs_messages(access)?;
        let upgrade = upgrade.map_err(Problem::unreadable)?;
        let full = |_| Problem::new(StatusCode::TOO_MANY_REQUESTS, "too many open call sockets");
        let permit = SOCKETS.try_acquire().map_err(full)?;
        let upgrade = upgrade
            .max_message_size(MAX_FRAME)
            .max_frame_size(MAX_FRAME);
        Ok(upgrade.on_upgrade(|socket| async move {
            run(socket, &app, || tokens::is_valid(&app, &headers, &session)).await;
            drop(permit);
        }))
    };
    accept().unwrap_or_else(Problem::response)
}

async fn run(socket: WebSocket, app: &Arc<AppState>, is_valid: impl Fn() -> bool) {
    let (mut output, input) = socket.split();
    let (client, frames) = CallClient::new();
    let (report, replies) = mpsc::channel(4);
    let revoked = async {
        while is_valid() {
            sleep(TOKEN_INTERVAL).await;
        }
    };
    let messenger = app.node.daemon().messenger();
    let (code, reason) = match messenger {
        Some(messenger) => tokio::select! {
            close = read(input, app, messenger, &client, report) => close,
            _ = write(&mut output, &app.node, messenger, &client, frames, replies) => GONE,
            () = messenger.stopped() => GONE,
            () = revoked => (close_code::POLICY, "the API token or login was revoked"),
        },
        None => (close_code::NORMAL, "this node is read-only"),
    };
    messenger.inspect(|messenger| messenger.wake());
    let close = Message::Close(Some(CloseFrame {
        code,
        reason: reason.into(),
    }));
    drop(timeout(CLOSE_TIMEOUT, output.send(close)).await);
}

async fn read(
    mut input: SplitStream<WebSocket>,
    app: &Arc<AppState>,
    messenger: &Messenger,
    client: &CallClient,
    report: mpsc::Sender<Value>,
) -> Close {
    loop {
        match input.next().await {
            Some(Ok(Message::Binary(bytes))) => match Frame::parse(&bytes) {
                Some(frame) => messenger.send_frame(client, frame),
                None => return (close_code::INVALID, "malformed audio or video frame"),
            },
            Some(Ok(Message::Text(text))) => {
                let Some(request) = CallRequest::parse(text.as_bytes()) else {
                    return (close_code::INVALID, "malformed action");
                };
                let app = Arc::clone(app);
                let client = client.clone();
                let reply = async move { app.node.calls().request(&client, request).await };
                if let Ok(Some(reply)) = offload(reply).await {
                    report.send(reply).await.unwrap_or(());
                }
            }
            Some(Ok(Message::Ping(_) | Message::Pong(_))) => {}
            Some(Ok(Message::Close(_))) | None => return GONE,
            Some(Err(_)) => return (close_code::PROTOCOL, "malformed or oversized message"),
        }
    }
}

async fn write(
    output: &mut SplitSink<WebSocket, Message>,
    node: &Node,
    messenger: &Messenger,
    client: &CallClient,
    mut frames: CallFrames,
    mut replies: mpsc::Receiver<Value>,
) -> Result<(), axum::Error> {
    let mut changes = messenger.subscribe();
    let mut last = Value::Null;
    changes.mark_changed();
    loop {
        let message = tokio::select! {
            biased;
            Ok(()) = changes.changed() => {
                let state = node.calls().state(client);
                if std::mem::replace(&mut last, state) == last {
                    continue;
                }
                Message::text(last.to_string())
            }
            Some(reply) = replies.recv() => Message::text(reply.to_string()),
            Some(frame) = frames.next() => Message::binary(frame.to_bytes()),
        };
        output.send(message).await?;
    }
}

/// Its entry in the OpenAPI description.
pub(super) fn described(problem: &Value) -> Value {
    json!({ "get": {
        "summary": "Open the WebSocket for placing and answering calls (section 12.8 of the specification). \
            It needs a token that can write and has access to messages.",
        "responses": { "101": { "description": "Switching protocols." }, "4XX": problem, "5XX": problem },
    } })
}
