//! One request to one relay, with a sign-in if the relay asks for one (NIP-42).

use std::time::Duration;

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    feed::clean,
    foreign::{array, optional, string},
    hash::sha256,
    seams::{api_client::WebSocket, social::SocialError},
};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::event::{Event, RELAY_AUTH, tag};
use crate::client::{Client, Result, refused};

/// Limits of one relay's response.
const MAX_MESSAGES: usize = 600;
const MAX_BYTES: usize = 2 << 20;

#[derive(PartialEq)]
enum Auth {
    Unasked,
    Required,
    /// The ID of the event that the relay has yet to accept.
    Sent(String),
    Done,
}

/// A request, and what has come of it so far.
pub(super) struct Exchange {
    pub(super) relay: String,
    /// Whether the relay may learn the user's identity. Otherwise the sign-in uses a one-time key.
    may_identify: bool,
    /// Whether an empty answer after a challenge is checked by signing in.
    is_thorough: bool,
    pub(super) is_sent: bool,
    /// The valid events that match the request.
    pub(super) events: Vec<Event>,
    /// An error until the relay has accepted the event, or sent all that it has.
    pub(super) result: Result<()>,
}

impl Exchange {
    pub(super) fn new(relay: String, may_identify: bool, is_thorough: bool) -> Self {
        let result = Err(SocialError::Unavailable(
            format!("{relay} did not respond in time"),
            None,
        ));
        Self {
            relay,
            may_identify,
            is_thorough,
            is_sent: false,
            events: Vec::new(),
            result,
        }
    }

    /// Sends the request and reads the response. Returns whether that succeeded. It may be canceled at any time.
    pub(super) async fn run(&mut self, client: &Client<'_>, message: &Value) -> bool {
        self.result = match client.dead_relays.get(&self.relay) {
            Some(error) => Err(error.clone()),
            None => match client
                .http
                .websocket(&self.relay, client.trusts(&self.relay))
                .await
            {
                Ok(mut socket) => self.converse(client, &mut *socket, message).await,
                Err(error) => Err(SocialError::Unavailable(
                    format!("{}: {}", self.relay, error.text),
                    error.wait,
                )),
            },
        };
        self.result.is_ok()
    }

    async fn converse(
        &mut self,
        client: &Client<'_>,
        socket: &mut dyn WebSocket,
        message: &Value,
    ) -> Result<()> {
        let filters = array(message).get(2..).unwrap_or_default();
        let mut outgoing = Some(message.clone());
        let mut challenge = None::<String>;
        let mut auth = Auth::Unasked;
        let mut bytes = 0;
        self.is_sent = true;
        for _ in 0..MAX_MESSAGES {
            if let Some(challenge) = challenge.take_if(|_| auth == Auth::Required) {
                let event = self.sign_in(client, &challenge)?;
                outgoing = Some(json!(["AUTH", event]));
                auth = Auth::Sent(event.id);
            }
            if let Some(next) = outgoing.take()
                && !socket.send(next.to_string()).await
            {
                break;
            }
            let Some(text) = socket.receive().await.filter(|_| bytes < MAX_BYTES) else {
                break;
            };
            bytes += text.len();
            let response: Value = serde_json::from_str(&text).unwrap_or_default();
            let reason = array(&response).last().map_or("", string);
            let answers_auth = matches!(&auth, Auth::Sent(id) if response[1] == *id);
            match (string(&message[0]), string(&response[0])) {
                (_, "AUTH") => challenge = optional(&response[1]),
                (_, "OK" | "CLOSED" | "NOTICE")
                    if matches!(auth, Auth::Unasked | Auth::Required)
                        && reason.contains("auth-required") =>
                {
                    auth = Auth::Required
                }
                (_, "OK") if answers_auth && response[2] == true => {
                    auth = Auth::Done;
                    outgoing = Some(message.clone());
                }
                (_, "OK") if answers_auth => return Err(self.refusal("the sign-in", reason)),
                ("REQ", "EVENT") => {
                    let event = Event::deserialize(&response[2]).ok().filter(|event| {
                        filters.iter().any(|filter| event.matches(filter)) && event.is_valid()
                    });
                    self.events.extend(event.map(|event| Event {
                        relay: Some(self.relay.clone()),
                        ..event
                    }));
                }
                // These answer the request from before the sign-in.
                _ if matches!(auth, Auth::Required | Auth::Sent(_)) => {}
                ("REQ", "EOSE")
                    if self.is_thorough
                        && auth == Auth::Unasked
                        && challenge.is_some()
                        && self.events.is_empty() =>
                {
                    auth = Auth::Required
                }
                ("REQ", "EOSE") => return Ok(()),
                ("EVENT", "OK") if response[2] == true || reason.starts_with("duplicate:") => {
                    return Ok(());
                }
                ("REQ", "CLOSED") | ("EVENT", "OK") => {
                    return Err(self.refusal("the request", reason));
                }
                _ => {}
            }
        }
        Err(SocialError::Unavailable(
            format!("{} did not finish its response", self.relay),
            None,
        ))
    }

    fn sign_in(&self, client: &Client<'_>, challenge: &str) -> Result<Event> {
        let token = &client.session.token;
        let key = match self.may_identify && client.is_signed_in() {
            true => token.clone(),
            false => HEXLOWER.encode(&sha256(
                format!(
                    "relay sign-in {token} {} {} {challenge}",
                    self.relay, client.now
                )
                .as_bytes(),
            )),
        };
        let tags = vec![tag(&["relay", &self.relay]), tag(&["challenge", challenge])];
        Event::new(RELAY_AUTH, tags, String::new()).signed(&key, client.now / 1000)
    }

    fn refusal(&self, what: &str, reason: &str) -> SocialError {
        let text = format!(
            "{} refused {what}: {}",
            self.relay,
            clean::line(reason, 200).unwrap_or_default()
        );
        match reason.split(':').next() {
            Some("rate-limited" | "error") => {
                SocialError::Unavailable(text, Some(Duration::from_secs(30)))
            }
            _ => refused(text),
        }
    }
}
