//! What a call's client asks and is told (spec 12.8), over whichever channel it has.

use std::time::Duration;

use futures::future::join_all;
use ourspace_protocol::{
    host::call::{IceServer, Reply, SignedCall},
    tox::Peer,
};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::handle::offload::offload;
use crate::{
    handle::Calls,
    hosting::{HostError, client},
    messages::{CallClient, CallError, Instruction},
};

/// How long a call waits for a mirror's TURN credentials.
const TURN_TIMEOUT: Duration = Duration::from_secs(4);
/// The most mirrors that are asked. Each TURN server slows the gathering of candidates.
const MAX_TURN_SERVERS: usize = 2;

/// A client's message.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub enum CallRequest {
    /// Asks how to call a contact.
    Plan {
        /// The contact.
        plan: Peer,
    },
    /// Places, answers, changes or ends a call.
    Act(Instruction),
}

impl CallRequest {
    /// `None` if the JSON is malformed, or a description is too long.
    #[must_use]
    pub fn parse(json: &[u8]) -> Option<Self> {
        serde_json::from_slice(json)
            .ok()
            .filter(|request| match request {
                Self::Act(Instruction { sdp: Some(sdp), .. }) => sdp.is_valid(),
                _ => true,
            })
    }
}

impl Calls<'_> {
    /// The message that tells a client the state of the current or last call.
    #[must_use]
    pub fn state(self, client: &CallClient) -> Value {
        let messenger = self.0.daemon().messenger();
        let call = messenger.and_then(|messenger| messenger.status().call);
        let own = call.as_ref().is_some_and(|call| client.owns(call));
        let mut state = json!({ "own": own, "call": call });
        if let Some(session) = call.and_then(|call| call.session) {
            state["webrtc"] = json!(session);
        }
        state
    }

    /// Carries out a request, and returns the reply if it has one.
    pub async fn request(self, client: &CallClient, request: CallRequest) -> Option<Value> {
        offload!(self.0, [client], |node| node
            .calls()
            .request(&client, request));
        let result = match (self.0.daemon().messenger(), request) {
            (None, _) => Err(CallError::Offline),
            (Some(messenger), CallRequest::Act(instruction)) => {
                messenger.instruct(client, instruction).await
            }
            (Some(_), CallRequest::Plan { plan: contact }) => {
                let webrtc =
                    contact.account().is_some() && !self.0.home().is_tor_only().unwrap_or(true);
                let mut plan = json!({ "webrtc": webrtc, "ice_servers": [] });
                if webrtc && self.is_alone().await {
                    plan["not_connected"] = json!(true);
                } else if webrtc {
                    plan["ice_servers"] = json!(self.ice_servers().await.unwrap_or_default());
                }
                return Some(json!({ "plan": plan }));
            }
        };
        let error = result.err()?;
        Some(json!({ "error": error, "detail": error.to_string() }))
    }

    async fn is_alone(self) -> bool {
        let network = self.0.daemon().network().await;
        network.is_some_and(|network| network.peers.is_empty())
    }

    /// The TURN servers of those of the user's mirrors that have one and answer.
    async fn ice_servers(self) -> Result<Vec<IceServer>, HostError> {
        let mut hosts = client::hosts(&self.0.home().store().read()?)?;
        hosts.retain(|host| host.is_usable());
        let replies = join_all(hosts.iter().map(async |host| {
            let call = SignedCall::Turn {};
            self.0
                .call_as_user(&host.address(), &call, TURN_TIMEOUT)
                .await
        }));
        let servers = replies.await.into_iter().filter_map(|reply| match reply {
            Ok(Reply::Turn(server)) => server.filter(IceServer::is_valid),
            _ => None,
        });
        Ok(servers.take(MAX_TURN_SERVERS).collect())
    }
}
