//! Calls to a mirror (spec 15.15): making them, and on a mirror answering them.

use std::time::Duration;

use ourspace_protocol::host::{
    Blob, Refusal,
    call::{AnonymousCall, Reply, SignedCall},
};

use super::Node;
use crate::{
    handle::Mirror,
    hosting::{
        HostCall, HostError, MirrorAddress, NodeAddresses, TurnServer,
        server::{calls, communities},
    },
    identity::Identity,
};

type Result<T> = std::result::Result<T, HostError>;

impl Node {
    /// Makes a call that names no account. A refusal is an error.
    pub(crate) async fn call_mirror(
        &self,
        mirror: &MirrorAddress,
        call: &AnonymousCall,
        timeout: Duration,
    ) -> Result<Reply> {
        self.send_call(mirror, call.encode(), timeout).await
    }

    /// Makes a call that this device signs.
    pub(crate) async fn call_as_user(
        &self,
        mirror: &MirrorAddress,
        call: &SignedCall,
        timeout: Duration,
    ) -> Result<Reply> {
        let own: NodeAddresses = self.host_call(HostCall::Addresses)?;
        let Identity { device, grant, .. } = Identity::load(self.home())?;
        let request = call.sign(grant.get(), (&own.peer, &mirror.peer), |digest| {
            device.sign_digest(digest)
        });
        self.send_call(mirror, request, timeout).await
    }

    async fn send_call(
        &self,
        mirror: &MirrorAddress,
        request: Vec<u8>,
        timeout: Duration,
    ) -> Result<Reply> {
        let call = HostCall::Call {
            mirror: mirror.clone(),
            request: Blob(request),
            timeout,
        };
        match self.host_request(call).await? {
            Some(Reply::Failed(refusal)) => Err(refusal.into()),
            reply => reply.ok_or(HostError::Unreachable),
        }
    }
}

impl Mirror<'_> {
    /// On a mirror: the encoded reply to a peer's request, if that is a call.
    pub(super) fn serve_call(self, peer: &str, request: &[u8]) -> Option<Vec<u8>> {
        let reply = match AnonymousCall::decode(request) {
            Some(call) => self
                .0
                .require_mirror(true)
                .and_then(|()| calls::answer(self.0.home(), call)),
            None if SignedCall::is_meant(request) => self.serve_signed_call(peer, request),
            None => return None,
        };
        let reply = reply.unwrap_or_else(|error| Reply::Failed(error.into_refusal()));
        Some(serde_json::to_vec(&reply).unwrap_or_default())
    }

    fn serve_signed_call(self, peer: &str, request: &[u8]) -> Result<Reply> {
        self.0.require_mirror(true)?;
        let home = self.0.home();
        let now = self.0.now();
        let own: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let (call, grant) = SignedCall::verify(request, (peer, &own.peer)).ok_or(Refusal::Other)?;
        let user = calls::caller(&home.store().read()?, &grant, now)?;
        match (call, user) {
            (SignedCall::Enter { secret, note }, _) => {
                calls::enter(home, grant.account, secret, &note, now)
            }
            (SignedCall::Offer(offer), Some(user)) => {
                calls::offer(home, &user, offer, now)?;
                let origin = own.https.and_then(|https| https.working_origin());
                Ok(Reply::Offered { origin })
            }
            (SignedCall::List(is_listed), Some(user)) => {
                calls::set_listed(home, user.account, is_listed).map(|()| Reply::Done {})
            }
            (SignedCall::Keep(wanted), Some(user)) => {
                let store = home.store();
                store.write(|writer| communities::keep(writer, &user, grant.device, &wanted))?;
                Ok(Reply::Done {})
            }
            (SignedCall::Turn {}, Some(user)) => {
                let mut server =
                    TurnServer::load(home)?.map(|one| one.credentials(user.account, now));
                if let Some(server) = &mut server {
                    server
                        .urls
                        .extend(own.https.and_then(|https| https.turn_url()));
                }
                Ok(Reply::Turn(server))
            }
            (SignedCall::Operate(call), Some(user)) if user.is_operator => {
                Ok(Reply::Operated(self.0.operator()?.serve(call)))
            }
            _ => Err(Refusal::NotPaired.into()),
        }
    }
}
