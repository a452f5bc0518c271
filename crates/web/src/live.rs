//! Server-sent events for live page updates.
//!
//! An open page receives them at `/live`, and then requests the newest posts.

use std::{convert::Infallible, time::Duration};

use axum::{
    http::StatusCode,
    response::{
        IntoResponse as _, Response,
        sse::{Event, KeepAlive, Sse},
    },
};
use futures::{Stream, StreamExt as _, stream};
use ourspace_node::sync::network::{EventBus, NodeEvent};
use std::sync::Arc;
use tokio::sync::{
    broadcast::{self, error::RecvError},
    watch,
};

/// Interval for rechecking an idle listener's authorization. Each event also triggers a check.
const REAUTH_INTERVAL: Duration = Duration::from_secs(10);

/// Event data for "any account". Browsers drop events without data.
const ANY_ACCOUNT: &str = "*";

/// Streams `feed` events when a timeline may have changed, and `alerts` events when an account may
/// have notifications. Each carries an account or `*`; the client fetches the changes.
///
/// A client that has missed events since the [mark](EventBus::mark) in `after` is notified
/// immediately. The stream ends when `may` returns `false`.
pub(crate) fn events(
    happened: Option<&EventBus>,
    after: Option<&str>,
    messages: Option<watch::Receiver<()>>,
    may: impl Fn() -> bool + Send + Sync + 'static,
) -> Response {
    match happened {
        Some(happened) => {
            let may = Arc::new(may);
            let messages = message_events(messages, Arc::clone(&may));
            let updates = node_events(happened.hear(), move || may())
                .map(Some)
                .chain(stream::iter([None]));
            // The stream ends with the node's events.
            let updates = stream::select(updates, messages.map(Some))
                .scan((), |(), event| std::future::ready(event));
            let missed = after.is_some_and(|after| after != happened.mark());
            let missed = missed.then(|| Ok(Event::default().event("alerts").data(ANY_ACCOUNT)));
            Sse::new(stream::iter(missed).chain(updates))
                .keep_alive(KeepAlive::default())
                .into_response()
        }
        // A 204 stops the browser from reconnecting.
        None => StatusCode::NO_CONTENT.into_response(),
    }
}

/// A `messages` event at the start, and after each change to conversations or presence.
fn message_events(
    mut changes: Option<watch::Receiver<()>>,
    may: Arc<impl Fn() -> bool + Send + Sync + 'static>,
) -> impl Stream<Item = Result<Event, Infallible>> {
    changes.iter_mut().for_each(watch::Receiver::mark_changed);
    stream::unfold((changes, may), |(changes, may)| async {
        let mut changes = changes?;
        changes.changed().await.ok().filter(|()| may())?;
        Some((
            Ok(Event::default().event("messages").data(ANY_ACCOUNT)),
            (Some(changes), may),
        ))
    })
}

fn node_events(
    happened: broadcast::Receiver<NodeEvent>,
    may: impl Fn() -> bool + Send + 'static,
) -> impl Stream<Item = Result<Event, Infallible>> {
    stream::unfold((happened, may), |(mut happened, may)| async {
        loop {
            let next = tokio::time::timeout(REAUTH_INTERVAL, happened.recv()).await;
            if !may() {
                return None;
            }
            let Ok(next) = next else {
                continue;
            };
            let (name, account) = match next {
                Ok(NodeEvent::Feed(account)) => ("feed", account.to_string()),
                Ok(NodeEvent::Notices(account)) => ("alerts", account.to_string()),
                Ok(NodeEvent::Waiting(_)) => continue,
                // Events were dropped, so the page must refresh everything.
                Err(RecvError::Lagged(_)) => ("feed", ANY_ACCOUNT.to_owned()),
                Err(RecvError::Closed) => return None,
            };
            let event = Event::default().event(name).data(account);
            return Some((Ok(event), (happened, may)));
        }
    })
}
