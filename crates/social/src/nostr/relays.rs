//! Sends one message to several relays at once, and records how the user's own have fared.

use std::{collections::BTreeSet, time::Duration};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_protocol::seams::social::{RelayProblem, SocialError};
use serde::Deserialize as _;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout_at};

use super::{
    event::{Event, RELAY_LIST, field},
    exchange::Exchange,
};
use crate::client::{Client, Result, refused, server_url};

const TIMEOUT: Duration = Duration::from_secs(15);
/// How long the other relays have once one has responded.
const GRACE: Duration = Duration::from_secs(3);
/// The most relays of an account, and the most others in one request.
pub(super) const MAX_RELAYS: usize = 8;
/// The most relays that are asked for the user's lists.
pub(super) const MAX_LISTED: usize = 64;

/// How long a request waits for slow relays.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Wait {
    Briefly,
    ForAll,
}

/// The first six valid relay URLs.
pub(super) fn valid<'u>(urls: impl Iterator<Item = &'u str>) -> Vec<String> {
    urls.filter_map(|url| server_url(url, "ws").ok())
        .take(6)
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

/// The relays that this device uses, and these others.
pub(super) fn with(client: &Client<'_>, others: &[String]) -> BTreeSet<String> {
    let own = match client.session.servers.as_slice() {
        [] => &client.config.relays,
        own => own,
    };
    own.iter()
        .chain(others)
        .filter(|relay| !client.session.skipped_relays.contains(*relay))
        .cloned()
        .collect()
}

/// The user's newest event of a kind, as the session has it.
pub(super) fn remembered(client: &Client<'_>, kind: u32) -> Option<Event> {
    Event::deserialize(client.state(&kind.to_string())).ok()
}

/// All of the user's relays: those of this device, and those of their relay list.
pub(super) fn all(client: &Client<'_>) -> BTreeSet<String> {
    let list = remembered(client, RELAY_LIST).unwrap_or_default();
    let listed = list
        .values("r")
        .filter_map(|url| server_url(url, "ws").ok());
    with(client, &listed.collect::<Vec<_>>())
}

pub(super) fn request(filters: &[Value]) -> Value {
    [&[json!("REQ"), json!("q")], filters].concat().into()
}

/// The valid events that match a filter on this device's relays or on `others`, newest first.
pub(super) async fn query(
    client: &mut Client<'_>,
    others: &[String],
    filters: &[Value],
) -> Result<Vec<Event>> {
    let relays = with(client, others);
    events(send(client, relays, &request(filters), Wait::Briefly).await)
}

/// The events of some answers, newest first. It fails if every relay did.
pub(super) fn events(answers: Vec<Exchange>) -> Result<Vec<Event>> {
    let result = any_success(&answers);
    let mut events: Vec<_> = answers.into_iter().flat_map(|one| one.events).collect();
    events.sort_by(|a, b| (b.created_at, &a.id).cmp(&(a.created_at, &b.id)));
    events.dedup_by(|a, b| a.id == b.id);
    if events.is_empty() {
        result.map(|()| events)
    } else {
        Ok(events)
    }
}

/// Succeeds if any relay accepts the event.
pub(super) async fn publish(
    client: &mut Client<'_>,
    relays: BTreeSet<String>,
    event: &Event,
    wait: Wait,
) -> Result<Vec<Exchange>> {
    let answers = send(client, relays, &json!(["EVENT", event]), wait).await;
    any_success(&answers).map(|()| answers)
}

fn any_success(answers: &[Exchange]) -> Result<()> {
    // One relay's refusal is not final while another may come back.
    let best = answers.iter().map(|one| &one.result).max_by_key(|result| {
        (
            result.is_ok(),
            matches!(result, Err(SocialError::Unavailable(..))),
        )
    });
    best.cloned()
        .unwrap_or_else(|| Err(refused("all your relays are skipped; add another")))
}

pub(super) async fn send(
    client: &mut Client<'_>,
    relays: BTreeSet<String>,
    message: &Value,
    wait: Wait,
) -> Vec<Exchange> {
    let own = if client.is_quiet || !client.is_signed_in() {
        BTreeSet::new()
    } else {
        all(client)
    };
    let kind = u32::deserialize(&message[1]["kind"]).ok();
    let begin = |relay: String| {
        // An event names its author anyway.
        let may_identify = kind.is_some() || own.contains(&relay);
        Exchange::new(relay, may_identify, wait == Wait::ForAll)
    };
    let mut answers: Vec<_> = relays.into_iter().take(MAX_LISTED).map(begin).collect();
    let mut pending = FuturesUnordered::new();
    for exchange in &mut answers {
        pending.push(exchange.run(client, message));
    }
    let slowdown = if client.config.tor_only { 5 } else { 1 };
    let mut deadline = Instant::now() + TIMEOUT * slowdown;
    while let Ok(Some(succeeded)) = timeout_at(deadline, pending.next()).await {
        if succeeded && wait == Wait::Briefly {
            deadline = deadline.min(Instant::now() + GRACE * slowdown);
        }
    }
    drop(pending);
    for answer in &answers {
        if let Err(error @ SocialError::Unavailable(..)) = &answer.result
            && answer.events.is_empty()
        {
            client
                .dead_relays
                .insert(answer.relay.clone(), error.clone());
        }
        if own.contains(&answer.relay) {
            record(client, answer, kind);
        }
    }
    client
        .session
        .relay_problems
        .retain(|relay, _| own.is_empty() || own.contains(relay));
    answers
}

/// Updates a relay's problem. `kind` is that of the event that was sent, if any.
fn record(client: &mut Client<'_>, answer: &Exchange, kind: Option<u32>) {
    let problems = &mut client.session.relay_problems;
    if let Err(error) = &answer.result {
        let refused_kind = kind.filter(|_| matches!(error, SocialError::Refused(_)));
        problems.insert(
            answer.relay.clone(),
            RelayProblem {
                cause: error.to_string(),
                refused_kind,
            },
        );
    } else if problems
        .get(&answer.relay)
        .is_some_and(|old| old.refused_kind.is_none() || old.refused_kind == kind)
    {
        problems.remove(&answer.relay);
    }
}
