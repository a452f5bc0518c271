//! What happens while a page is open, told to it at once.

use std::{convert::Infallible, time::Duration};

use axum::{
    http::StatusCode,
    response::{
        IntoResponse as _, Response,
        sse::{Event, KeepAlive, Sse},
    },
};
use futures::{Stream, StreamExt as _, stream};
use ourspace_node::network::{EventBus, NodeEvent};
use std::sync::Arc;
use tokio::sync::{
    broadcast::{self, error::RecvError},
    watch,
};

/// Whether somebody may still listen is looked at with each event, and so often where there is none.
const MAY_STILL: Duration = Duration::from_secs(10);

/// Named where it may concern anybody. (Browsers pass on no event without data.)
const ANYBODY: &str = "*";

/// Events: `feed`, when a timeline may be different, and `alerts`, when something may concern an
/// account. Both name an account, or `*`; what has changed, whoever listens asks for. Who says `after` which
/// [mark](EventBus::mark) they have read, and has missed something since, is told so at once.
/// They end when `may` no longer says that whoever listens may.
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
            let told = told(happened.hear(), move || may())
                .map(Some)
                .chain(stream::iter([None]));
            // The stream ends with the node's events.
            let told = stream::select(told, messages.map(Some))
                .scan((), |(), event| std::future::ready(event));
            let missed = after.is_some_and(|after| after != happened.mark());
            let missed = missed.then(|| Ok(Event::default().event("alerts").data(ANYBODY)));
            Sse::new(stream::iter(missed).chain(told))
                .keep_alive(KeepAlive::default())
                .into_response()
        }
        // A page that hears this asks no more.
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
            Ok(Event::default().event("messages").data(ANYBODY)),
            (Some(changes), may),
        ))
    })
}

fn told(
    happened: broadcast::Receiver<NodeEvent>,
    may: impl Fn() -> bool + Send + 'static,
) -> impl Stream<Item = Result<Event, Infallible>> {
    stream::unfold((happened, may), |(mut happened, may)| async {
        loop {
            let next = tokio::time::timeout(MAY_STILL, happened.recv()).await;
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
                // Too much has happened to be told: the page looks at everything.
                Err(RecvError::Lagged(_)) => ("feed", ANYBODY.to_owned()),
                Err(RecvError::Closed) => return None,
            };
            let event = Event::default().event(name).data(account);
            return Some((Ok(event), (happened, may)));
        }
    })
}
