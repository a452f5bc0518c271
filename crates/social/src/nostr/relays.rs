//! Sends one message to several relays at once. A dead relay delays the others only briefly.

use std::{collections::BTreeSet, time::Duration};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::{
    feed::clean,
    foreign::{array, string},
    seams::social::SocialError,
};
use serde::Deserialize as _;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use super::event::{Event, field};
use crate::client::{Client, Result, refused, server_url};

const TIMEOUT: Duration = Duration::from_secs(15);
/// How long the other relays have once one has responded.
const GRACE: Duration = Duration::from_secs(3);
/// The most relays of an account, and the most others in one request.
pub(super) const MAX_RELAYS: usize = 8;
/// Limits of one relay's response.
const MAX_MESSAGES: usize = 600;
const MAX_BYTES: usize = 2 << 20;

/// The first three valid relay URLs.
pub(super) fn valid<'u>(urls: impl Iterator<Item = &'u str>) -> Vec<String> {
    urls.filter_map(|url| server_url(url, "ws").ok())
        .take(3)
        .collect()
}

/// The `read` or `write` relays of a NIP-65 list.
pub(super) fn listed(list: &Event, usage: &str) -> Vec<String> {
    valid(
        list.tagged("r")
            .filter(|tag| ["", usage].contains(&field(tag, 2)))
            .map(|tag| field(tag, 1)),
    )
}

pub(super) fn own<'c>(client: &'c Client<'_>) -> &'c [String] {
    match client.session.servers.as_slice() {
        [] => &client.config.relays,
        own => own,
    }
}

/// The valid events that match a filter on the user's relays or on `others`, newest first.
pub(super) async fn query(
    client: &mut Client<'_>,
    others: &[String],
    filters: &[Value],
) -> Result<Vec<Event>> {
    let message = [&[json!("REQ"), json!("q")], filters].concat();
    let mut events = broadcast(client, others, &message.into()).await?;
    events.sort_by(|a, b| (b.created_at, &a.id).cmp(&(a.created_at, &b.id)));
    events.dedup_by(|a, b| a.id == b.id);
    Ok(events)
}

/// Succeeds if any relay accepts the event.
pub(super) async fn publish(
    client: &mut Client<'_>,
    others: &[String],
    event: &Event,
) -> Result<()> {
    broadcast(client, others, &json!(["EVENT", event]))
        .await
        .map(drop)
}

async fn broadcast(
    client: &mut Client<'_>,
    others: &[String],
    message: &Value,
) -> Result<Vec<Event>> {
    let mut silent: BTreeSet<String> = own(client)
        .iter()
        .chain(others.iter().take(MAX_RELAYS))
        .cloned()
        .collect();
    silent.retain(|relay| !client.dead_relays.contains(relay));
    let shared = &*client;
    let mut pending = FuturesUnordered::new();
    for relay in silent.clone() {
        pending.push(async move { (exchange(shared, &relay, message).await, relay) });
    }
    let slowdown = if client.config.tor_only { 5 } else { 1 };
    let mut deadline = Instant::now() + TIMEOUT * slowdown;
    let mut events = None::<Vec<Event>>;
    let mut error = None;
    while let Ok(Some((result, relay))) = timeout_at(deadline, pending.next()).await {
        if !matches!(result, Err(SocialError::Unavailable(..))) {
            silent.remove(&relay);
        }
        match result {
            Ok(found) => {
                events.get_or_insert_default().extend(found);
                deadline = deadline.min(Instant::now() + GRACE * slowdown);
            }
            Err(failure) => error = Some(failure),
        }
    }
    drop(pending);
    // One relay's refusal is not final while another may come back.
    let error = match error {
        Some(SocialError::Refused(why)) if !silent.is_empty() => {
            SocialError::Unavailable(why, None)
        }
        error => error.unwrap_or_else(|| {
            SocialError::Unavailable("no relay responded in time".to_owned(), None)
        }),
    };
    client.dead_relays.extend(silent);
    events.ok_or(error)
}

async fn exchange(client: &Client<'_>, relay: &str, message: &Value) -> Result<Vec<Event>> {
    let socket = client.http.websocket(relay, client.trusts(relay)).await;
    let mut socket = socket.map_err(|error| SocialError::Unavailable(error.text, error.wait))?;
    let broken = || SocialError::Unavailable(format!("{relay} did not finish its response"), None);
    if !socket.send(message.to_string()).await {
        return Err(broken());
    }
    let filters = array(message).get(2..).unwrap_or_default();
    let mut events = Vec::new();
    let mut bytes = 0;
    for _ in 0..MAX_MESSAGES {
        let Some(text) = socket.receive().await.filter(|_| bytes < MAX_BYTES) else {
            break;
        };
        bytes += text.len();
        let response: Value = serde_json::from_str(&text).unwrap_or_default();
        let why = match (string(&message[0]), string(&response[0])) {
            ("REQ", "EVENT") => {
                let event = Event::deserialize(&response[2]).ok();
                events.extend(event.filter(|event| {
                    filters.iter().any(|filter| event.matches(filter)) && event.is_valid()
                }));
                continue;
            }
            ("REQ", "EOSE") => return Ok(events),
            ("REQ", "CLOSED") => string(&response[2]),
            ("EVENT", "OK")
                if response[2] == true || string(&response[3]).starts_with("duplicate:") =>
            {
                return Ok(events);
            }
            ("EVENT", "OK") => string(&response[3]),
            _ => continue,
        };
        let text = format!(
            "{relay} refused the request: {}",
            clean::line(why, 200).unwrap_or_default()
        );
        return Err(match why.split(':').next() {
            Some("rate-limited" | "error") => {
                SocialError::Unavailable(text, Some(Duration::from_secs(30)))
            }
            _ => refused(text),
        });
    }
    Some(events)
        .filter(|events| !events.is_empty())
        .ok_or_else(broken)
}
