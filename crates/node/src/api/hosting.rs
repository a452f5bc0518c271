//! Always-on mirrors: using one, and being one.

use ourspace_protocol::{
    account::Account,
    host::{
        Action, Blob, PairingCode, Refusal, Request, Response, addresses_of,
        backup::{Descriptor, Query},
        link::Claim,
    },
    limits,
    link::{self, Address},
    seams::is_public,
    time::MAX_MILLIS,
};
use serde::de::DeserializeOwned;

use super::{Node, Wake};
use crate::{
    handle::{Hosts, Mirror},
    hosting::{
        HostCall, HostError, HostPairing, HostState, HostingView, HttpsStatus, NodeAddresses,
        client::{self, Host},
        handles,
        server::{self, backup_files::Backups, rendezvous, status},
    },
    identity::Identity,
};

impl Hosts<'_> {
    /// This device's mirrors or, on a mirror, its users.
    ///
    /// # Errors
    /// [`HostError`] if the store cannot be read.
    pub fn status(self) -> Result<HostingView, HostError> {
        let status = || {
            status::status(
                self.0.home(),
                self.0.host_call(HostCall::Addresses).ok().as_ref(),
            )
        };
        let mirror = self.0.home().is_mirror_only()?.then(status).transpose()?;
        let reader = self.0.home().store().read()?;
        let hosts = client::hosts(&reader)?
            .into_iter()
            .filter(|host| !host.leaving);
        let hosts = hosts
            .map(|host| host.view(&reader, self.0.account()))
            .collect::<Result<Vec<_>, _>>()?;
        Ok(HostingView {
            safe_to_close: hosts.iter().any(|host| host.state == HostState::Synced),
            hidden: crate::home::mirrors::is_hidden(self.0.home())?,
            hosts,
            mirror,
        })
    }

    /// Discards the mirrors' last responses, so that the running node asks them again.
    ///
    /// # Errors
    /// [`HostError::MirrorOnly`].
    pub fn recheck(self) -> Result<(), HostError> {
        self.0.require_mirror(false)?;
        let reset = |host| Host {
            answered: [0; 32],
            failure: None,
            ..host
        };
        self.status()?
            .hosts
            .iter()
            .try_for_each(|host| self.update(&host.id, reset))
    }

    /// Sets whether a mirror is told the user's friends and contacts.
    ///
    /// # Errors
    /// [`HostError::Unknown`].
    pub fn set_contacts(self, id: &str, contacts: bool) -> Result<(), HostError> {
        self.update(id, |host| Host { contacts, ..host })
    }

    /// Stops using a mirror, which is told when it is next reached.
    ///
    /// # Errors
    /// [`HostError::Unknown`], [`HostError::OrphanedBackup`].
    pub fn remove(self, id: &str) -> Result<(), HostError> {
        let reader = self.0.home().store().read()?;
        for host in client::hosts(&reader)? {
            if host.peer == id.trim() && host.has_irreplaceable_backup(&reader)? {
                return Err(HostError::OrphanedBackup);
            }
        }
        drop(reader);
        self.update(id, |host| Host {
            leaving: true,
            ..host
        })?;
        self.announce_locations(&[]);
        Ok(())
    }

    pub(super) fn update(
        self,
        id: &str,
        change: impl FnOnce(Host) -> Host,
    ) -> Result<(), HostError> {
        self.0.require_mirror(false)?;
        let id = id.trim();
        let known = client::hosts(&self.0.home().store().read()?)?;
        if !known.iter().any(|host| host.peer == id && !host.leaving) {
            return Err(HostError::Unknown);
        }
        self.0.home().write(|writer| {
            Ok::<_, HostError>(client::update(writer, id, |host| host.map(change))?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }
}

impl Mirror<'_> {
    /// On a mirror: creates a code that admits one account, with a quota in bytes.
    ///
    /// # Errors
    /// [`HostError::NotAMirror`], [`HostError::NotRunning`].
    pub fn create_pairing(self, quota: Option<u64>) -> Result<HostPairing, HostError> {
        self.0.require_mirror(true)?;
        let NodeAddresses {
            peer, addresses, ..
        } = self.0.host_call(HostCall::Addresses)?;
        let (secret, expires) = self
            .0
            .home()
            .write(|writer| server::create_code(writer, quota, self.0.now()))?;
        Ok(HostPairing::new(
            &PairingCode::new(secret, peer, addresses),
            expires,
        ))
    }

    /// On a mirror: sets a user's quota in bytes. Lowering it deletes nothing.
    ///
    /// # Errors
    /// [`HostError::NotAMirror`], [`HostError::Unknown`].
    pub fn set_user_quota(self, user: Account, quota: u64) -> Result<(), HostError> {
        self.change_user(user, Some(quota), Wake::Resync)
    }

    /// On a mirror: removes a user, and the feeds that were kept only for them. Their backups can be restored
    /// for 30 more days.
    ///
    /// # Errors
    /// [`HostError::NotAMirror`], [`HostError::Unknown`].
    pub fn remove_user(self, user: Account) -> Result<(), HostError> {
        self.change_user(user, None, Wake::Purged)
    }

    fn change_user(self, user: Account, quota: Option<u64>, wake: Wake) -> Result<(), HostError> {
        self.0.require_mirror(true)?;
        server::set_quota(self.0.home(), user, quota, self.0.now())?;
        self.0.daemon().wake(wake);
        Ok(())
    }

    /// On a mirror: handles a peer's request, and returns the encoded response.
    #[must_use]
    pub fn serve(self, peer: &str, request: &[u8]) -> Vec<u8> {
        if let Some(reply) = self.serve_call(peer, request) {
            return reply;
        }
        let response = self
            .try_serve(peer, request)
            .unwrap_or_else(|error| Response {
                refused: Some(error.into_refusal()),
                ..Response::default()
            });
        serde_json::to_vec(&response).unwrap_or_default()
    }

    fn try_serve(self, peer: &str, request: &[u8]) -> Result<Response, HostError> {
        self.0.require_mirror(true)?;
        let own: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let Some(verified) = Request::verify(request, (peer, &own.peer)) else {
            let response = Response {
                data: self.answer_without_grant(request, peer, &own.peer)?,
                ..Response::default()
            };
            return Ok(response);
        };
        let handled = server::handle(self.0.home(), &verified, peer, self.0.now());
        let (request, grant) = verified;
        if let Err(HostError::Refused(Refusal::NotPaired)) = handled {
            return server::answer_removed(self.0.home(), &request, &grant, self.0.now());
        }
        if handled? {
            self.0.daemon().wake(Wake::Changed);
        }
        let data = server::handle_backup(self.0.home(), &request, &grant)?;
        if let Some(Action::Backup(part)) = &request.action
            && Descriptor::verify(&part.descriptor.0).is_some_and(|(one, _)| one.extends.is_some())
        {
            let mut response = Response::default();
            Backups::of(self.0.home(), grant.account).report(grant.device, &mut response);
            return Ok(response);
        }
        if matches!(request.action, Some(Action::Attachment(_))) {
            let response = Response {
                data,
                ..Response::default()
            };
            return Ok(response);
        }
        let mut response = status::report(self.0.home(), &grant, &request, self.0.now())?;
        if let Some(Action::Link(offer)) = &request.action {
            response.claim =
                rendezvous::offer(self.0.home(), grant.account, offer, self.0.now())?.map(Box::new);
        }
        let mut feeds = request.accounts;
        if let Some(Action::Resolve(account)) = request.action {
            feeds.push(account);
        }
        self.0
            .host_call::<()>(HostCall::Offer(peer.to_owned(), feeds))?;
        if let Some(Action::Dial(peers)) = &request.action {
            // Users must not reach into the operator's network.
            let is_local = self
                .0
                .daemon()
                .services()
                .is_some_and(|services| services.local);
            let peers = peers
                .iter()
                .take(link::PEERS)
                .filter_map(|text| text.parse::<Address>().ok());
            self.0.daemon().dial(
                peers
                    .filter(|one| is_local || is_public(one.ip()))
                    .collect(),
            );
        }
        if request.pair.is_some() {
            // The feed may have been cached for another user, with a smaller quota.
            self.0.daemon().find(grant.account, Vec::new());
        }
        response.app = own.https.as_ref().and_then(|https| https.app.clone());
        response.origin = own
            .https
            .filter(|_| self.0.public_server().is_ok_and(|server| server.enabled))
            .and_then(HttpsStatus::working_origin);
        (response.addresses, response.page_port) = (own.addresses, self.0.daemon().public_port());
        Ok(response)
    }

    /// Serves a user who is restoring a backup, or a device that is being linked.
    fn answer_without_grant(
        self,
        request: &[u8],
        peer: &str,
        own: &str,
    ) -> Result<Vec<Blob>, HostError> {
        if let Some(claim) = Claim::verify(request, (peer, own)) {
            let answer = rendezvous::claim(self.0.home(), &claim, self.0.now())?;
            return Ok(Vec::from_iter(answer.map(|text| Blob(text.into_bytes()))));
        }
        let (query, account) = Query::verify(request, (peer, own)).ok_or(Refusal::Other)?;
        Ok(Backups::of(self.0.home(), account)
            .answer(query)
            .map_err(|_| Refusal::Other)?)
    }

    /// On a mirror: the URL of the browser app that it offers.
    #[must_use]
    pub fn browser_app(self) -> Option<String> {
        self.0
            .host_call::<NodeAddresses>(HostCall::Addresses)
            .ok()?
            .https?
            .app
    }
}

impl Node {
    /// Sends an action that [stands alone](Action::stands_alone).
    pub(crate) async fn send_action(
        &self,
        host: &Host,
        action: Action,
    ) -> Result<Response, HostError> {
        let request = Request {
            action: Some(action),
            ..Request::default()
        };
        self.send_to_host(host, &request).await
    }

    pub(crate) async fn send_to_host(
        &self,
        host: &Host,
        request: &Request,
    ) -> Result<Response, HostError> {
        let response = self.exchange_with_host(host, request).await?;
        match response.refused {
            Some(refusal) => Err(refusal.into()),
            None if response.is_report() && !response.is_current => Err(HostError::Outdated),
            None => Ok(response),
        }
    }

    /// Sends a signed request, and returns the response even if it is a refusal or from an old mirror.
    pub(crate) async fn exchange_with_host(
        &self,
        host: &Host,
        request: &Request,
    ) -> Result<Response, HostError> {
        let own: NodeAddresses = self.host_call(HostCall::Addresses)?;
        let Identity { device, grant, .. } = Identity::load(self.home())?;
        let response: Option<Response> = self
            .host_request(HostCall::Send {
                peer: host.peer.clone(),
                trusted: host.addresses.clone(),
                reported: host.response.addresses.clone(),
                request: request.sign(grant.get(), (&own.peer, &host.peer), |digest| {
                    device.sign_digest(digest)
                }),
            })
            .await?;
        let mut response = response.ok_or(HostError::Unreachable)?;
        response.handle = response.handle.and_then(|text| handles::parse(&text).ok());
        if !matches!(request.action, Some(Action::Attachment(_))) {
            response.data.clear();
        }
        response.backup.take_if(|time| *time > MAX_MILLIS);
        response.alert_problem = response
            .alert_problem
            .map(|text| text.chars().filter(|c| !c.is_control()).take(300).collect());
        response.addresses = addresses_of(&host.peer, response.addresses);
        response.backups_until.take_if(|time| *time > MAX_MILLIS);
        response.devices.truncate(limits::SIGNERS);
        Ok(response)
    }

    pub(crate) fn host_call<T: DeserializeOwned>(&self, call: HostCall) -> Result<T, HostError> {
        serde_json::from_value(self.daemon().host_call(call)?)
            .map_err(|error| HostError::Other(error.to_string()))
    }

    /// A call that waits for the network, in work that is [offloaded](ourspace_platform::task::offload).
    pub(crate) async fn host_request<T: DeserializeOwned>(
        &self,
        call: HostCall,
    ) -> Result<T, HostError> {
        serde_json::from_value(self.daemon().host_request(call).await?)
            .map_err(|error| HostError::Other(error.to_string()))
    }

    pub(super) fn require_mirror(&self, wanted: bool) -> Result<(), HostError> {
        match (wanted, self.home().is_mirror_only()?) {
            (true, false) => Err(HostError::NotAMirror),
            (false, true) => Err(HostError::MirrorOnly),
            _ => Ok(()),
        }
    }
}
