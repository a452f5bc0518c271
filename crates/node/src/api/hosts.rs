//! What a user asks of a mirror once: pairing, a handle, guest codes, and lookups from behind a firewall.

use ourspace_platform::{IN_BROWSER, task::try_block_on};
use ourspace_protocol::{
    account::Account,
    hash::sha256,
    host::{Action, PairingCode, Refusal, Request, Response},
    link::Address,
    seams::Candidate,
};

use super::{Node, Wake};
use crate::handle::offload::offload;
use crate::{
    account::{self, Origin},
    blog::website::hosted,
    handle::Hosts,
    home::{catch_up::transitions, mirrors},
    hosting::{
        HostCall, HostError, HostPairing, HostState, HostView, MirrorOffer, NewHost, NodeAddresses,
        client::{self, Host, MAX_HOSTS, backup_schedule::Need, locations},
        handles,
        server::{self, guests::CODE_LIFETIME},
    },
    identity::vault,
    publishing::{compose::change_locations, publish::PublishError},
};

type Result<T> = std::result::Result<T, HostError>;

impl Node {
    /// Dials the peers of an invite link, and introduces them to the mirror.
    pub(crate) fn dial_link(&self, peers: &[Address]) {
        self.daemon().dial(peers.to_vec());
        self.hosts()
            .introduce(peers.iter().map(|one| one.as_str().to_owned()).collect());
    }
}

/// Methods fail with a [`HostError`].
impl Hosts<'_> {
    /// Has the mirror dial these multiaddrs, if it fetches feeds for this node. A failure is only logged.
    pub fn introduce(self, peers: Vec<String>) {
        if !peers.is_empty()
            && let Ok(host) = self.gateway(mirrors::is_hidden(self.0.home()).unwrap_or(false))
            && let Some(Err(error)) = try_block_on(self.ask(&host, Action::Dial(peers)))
        {
            tracing::debug!(%error, "could not pass peers to the mirror");
        }
    }

    fn all(self) -> Result<Vec<Host>> {
        self.0.require_mirror(false)?;
        let mut all = client::hosts(&self.0.home().store().read()?)?;
        all.retain(|one| !one.leaving);
        Ok(all)
    }

    /// The mirror with an ID, or the only one that the user is not moving away from.
    pub(super) fn one(self, id: Option<&str>) -> Result<Host> {
        let mut all = self.all()?;
        all.retain(|host| id.map_or(host.successor.is_none(), |id| host.peer == id.trim()));
        let host = all.pop().filter(|_| all.is_empty());
        host.ok_or(id.map_or(HostError::WhichMirror, |_| HostError::Unknown))
    }

    /// Whether a new mirror should keep a backup, unless the user says. It should not if they have declined it so
    /// far, have turned the vault off, or have a wallet in place of a recovery phrase.
    pub fn suggests_backup(self) -> Result<bool> {
        let all = self.all()?;
        let home = self.0.home();
        Ok(
            (!all.iter().any(Host::has_code) || all.iter().any(|one| one.backup.enabled))
                && account::origin(home)? != Some(Origin::Elsewhere)
                && !vault::is_off(home.store().read()?.private()?)?,
        )
    }

    /// The host names of the mirrors that the user keeps, which a restore asks for.
    pub fn names(self) -> Result<Vec<String>> {
        Ok(self
            .all()?
            .iter()
            .filter(|host| host.successor.is_none())
            .filter_map(Host::name)
            .collect())
    }

    /// Has every mirror delete the user's backups.
    pub(super) fn delete_backups(self) -> Result<()> {
        self.all()?
            .iter()
            .try_for_each(|host| self.set_backup(Some(&host.peer), false))
    }

    /// Pairs with a mirror. With `all_devices`, the account's other devices also leave the mirrors that it replaces, which
    /// deletes their backups there.
    pub async fn add(self, code: &str, choices: NewHost, all_devices: bool) -> Result<()> {
        offload!(self.0, [code], |node| node.hosts().add(
            &code,
            choices,
            all_devices
        ));
        self.while_hidden(Box::pin(self.pair(code.parse()?, choices, all_devices)))
            .await
    }

    /// Runs a job that is likely to give the user a mirror. The node hides before that dials it (spec 8.14).
    pub(crate) async fn while_hidden<T>(self, job: impl Future<Output = T>) -> T {
        if IN_BROWSER || matches!(self.0.home().is_tor_only(), Ok(true)) {
            return job.await;
        }
        // A node that is not running has nothing to hide, and the job says so.
        let expect = |is_expected| {
            self.0
                .host_request::<()>(HostCall::ExpectMirror(is_expected))
        };
        drop(expect(true).await);
        let result = job.await;
        if self.all().is_ok_and(|all| all.is_empty()) {
            drop(expect(false).await);
        }
        result
    }

    async fn pair(self, code: PairingCode, choices: NewHost, all_devices: bool) -> Result<()> {
        let NewHost {
            contacts,
            backup,
            handle,
            replace,
        } = choices;
        let mut others = self.all()?;
        let handle = handle.as_deref().map(handles::parse).transpose()?;
        let mut host = Host::new(&code, contacts);
        if others
            .iter()
            .any(|one| one.code == host.code && one.is_active())
        {
            return Err(HostError::AlreadyPaired);
        }
        // A mirror that was rebuilt, or has removed the user, takes the place of its old entry.
        let former = Vec::from_iter(others.extract_if(.., |one| one.is_replaced_by(&code)));
        if others.len() >= MAX_HOSTS {
            return Err(HostError::TooMany);
        }
        others.retain(|_| replace);
        for old in &others {
            if old.failure.is_none()
                && old.has_irreplaceable_backup(&self.0.home().store().read()?)?
            {
                return Err(HostError::OrphanedBackup);
            }
        }
        let mut request = Request {
            pair: Some(code.secret),
            ..Request::default()
        };
        let is_handle_chosen = handle.is_some();
        request.action = handle
            .or_else(|| {
                former
                    .iter()
                    .chain(&others)
                    .find_map(|one| one.response.handle.clone())
            })
            .map(Action::Handle);
        let is_stranded = replace && others.iter().all(|one| one.failure.is_some());
        host.response = match self.0.send_to_host(&host, &request).await {
            // A handle that is taken there must not leave the user without a mirror.
            Err(HostError::Refused(Refusal::Handle)) if is_stranded && !is_handle_chosen => {
                request.action = None;
                self.0.send_to_host(&host, &request).await?
            }
            // The mirror has paired already, and would keep the feed of a user who cannot leave it.
            Err(HostError::Outdated) => {
                let leave = Request {
                    leave: true,
                    ..Request::default()
                };
                self.0.exchange_with_host(&host, &leave).await?;
                return Err(HostError::Outdated);
            }
            response => response?,
        };
        host.backup.enabled = backup && !host.response.backups_off;
        self.0.home().write(|writer| {
            transitions::mirror_added(writer)?;
            writer.outdate_backups()?;
            for old in &former {
                client::update(writer, &old.peer, |_| None)?;
            }
            for old in &others {
                client::update(writer, &old.peer, |old| {
                    Some(Host {
                        successor: Some(code.peer.clone()),
                        all_devices,
                        ..old?
                    })
                })?;
            }
            Ok::<_, HostError>(client::update(writer, &code.peer, |_| Some(host))?)
        })?;
        self.announce_locations(&former);
        self.announce_website();
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }

    async fn ask(self, host: &Host, action: Action) -> Result<Response> {
        let (mut request, _) = host.request(&self.0.home().store().read()?, self.0.account())?;
        request.action = Some(action);
        self.0.send_to_host(host, &request).await
    }

    async fn change(self, id: Option<&str>, action: Action) -> Result<(String, Response)> {
        let host = self.one(id)?;
        host.check_version()?;
        let response = self.ask(&host, action).await?;
        self.0.hosts().update(&host.peer, |mut host| {
            host.response.handle.clone_from(&response.handle);
            host.response.guests = response.guests;
            host
        })?;
        Ok((host.peer, response))
    }

    /// Asks a mirror for what the user may do there: their guests, and their role.
    pub(crate) async fn refresh(self, id: &str) -> Result<()> {
        let host = self.one(Some(id))?;
        let (request, _) = host.request(&self.0.home().store().read()?, self.0.account())?;
        let response = self.0.send_to_host(&host, &request).await?;
        self.0.hosts().update(id, |mut host| {
            host.response.guests = response.guests;
            host.response.operator = response.operator;
            host
        })
    }

    /// Changes the user's handle. Links with the earlier one keep working.
    pub async fn set_handle(self, id: Option<&str>, handle: &str) -> Result<()> {
        offload!(self.0, [id, handle], |node| node
            .hosts()
            .set_handle(id.as_deref(), &handle));
        self.change(id, Action::Handle(handles::parse(handle)?))
            .await?;
        self.announce_website();
        Ok(())
    }

    /// Has the running node send a mirror a backup now and keep it current, or delete the backups of all devices there.
    pub fn set_backup(self, id: Option<&str>, enabled: bool) -> Result<()> {
        let host = self.one(id)?;
        if enabled {
            host.check_version()?;
        }
        if enabled && vault::is_off(self.0.home().store().read()?.private()?)? {
            return Err(HostError::VaultOff);
        }
        self.0.hosts().update(&host.peer, |mut host| {
            host.backup.enabled = enabled;
            host.backup.is_chosen = enabled;
            host.backup.requests += 1;
            host
        })
    }

    /// Whether the backup on a connected mirror lacks something that it can still get.
    pub fn awaits_backup(self) -> Result<bool> {
        let node: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let is_pending = |host: &HostView| {
            host.state < HostState::Unreachable
                && node.connected.contains(&host.id)
                && host.backup.pending
        };
        Ok(self.0.home().may_sign_unasked()?
            && self.0.hosts().status()?.hosts.iter().any(is_pending))
    }

    /// Asks for a new backup on each mirror whose last one lacks something.
    pub fn refresh_backups(self) -> Result<()> {
        self.request_backups(true)
    }

    /// Asks for a full backup only on the mirrors that an increment cannot bring up to date.
    pub fn complete_backups(self) -> Result<()> {
        self.request_backups(false)
    }

    /// With `outdated`, a backup is also requested where the next scheduled one would have more.
    fn request_backups(self, outdated: bool) -> Result<()> {
        for host in self.all()? {
            let reader = self.0.home().store().read()?;
            let is_needed = match host.need(&reader)? {
                _ if !host.keeps_backup(&reader)? || !host.is_active() => false,
                Need::Full => true,
                _ if host.backup.failures > 0 => true,
                Need::Nothing(chain) | Need::Increment(chain) => {
                    outdated && host.is_outdated(&reader, &chain)?
                }
            };
            drop(reader);
            if is_needed {
                self.0.hosts().update(&host.peer, |mut host| {
                    host.backup.requests += 1;
                    host
                })?;
            }
        }
        Ok(())
    }

    /// Creates a code that admits one guest.
    pub async fn invite(self, id: Option<&str>) -> Result<HostPairing> {
        offload!(self.0, [id], |node| node.hosts().invite(id.as_deref()));
        let secret = server::random()?;
        let (peer, response) = self.change(id, Action::Invite(sha256(&secret))).await?;
        Ok(HostPairing::new(
            &PairingCode::new(secret, peer, response.addresses),
            self.0.now() + CODE_LIFETIME,
        ))
    }

    /// The URL of the browser app, and the best mirror that offers one.
    pub(super) fn with_app(self) -> Result<(String, Host)> {
        let mut all = self.all()?;
        all.sort_by_key(|host| (host.failure.is_some(), host.successor.is_some()));
        all.into_iter()
            .find_map(|host| Some((host.app()?, host)))
            .ok_or(HostError::NoApp)
    }

    /// Whether a mirror hosts the user, as far as this device knows.
    pub(crate) fn has_active(self) -> Result<bool> {
        Ok(self.all()?.iter().any(Host::is_active))
    }

    /// Pairs by the guest code of an invitation, or by that of the link for a mirror's operator.
    pub(crate) async fn add_as_guest(self, code: &str, replace: bool) -> Result<()> {
        let choices = NewHost {
            contacts: true,
            backup: self.suggests_backup()?,
            handle: None,
            replace,
        };
        self.add(code, choices, false).await
    }

    /// The mirror of a guest code, if this device has lost all of its own. The browser app cannot do without one,
    /// so it is also offered there if an acceptance `is_waiting` without any.
    pub(crate) fn offer(self, code: &PairingCode, is_waiting: bool) -> Result<Option<MirrorOffer>> {
        let all = self.all()?;
        let is_lost =
            |host: &Host| !host.is_active() || host.is_unreachable() && host.peer != code.peer;
        let is_needed = (IN_BROWSER && is_waiting || !all.is_empty())
            && all.iter().all(is_lost)
            && !self.0.home().is_tor_only()?;
        let name = code.addresses.iter().find_map(|one| client::domain(one));
        Ok(name.filter(|_| is_needed).map(|name| MirrorOffer { name }))
    }

    /// The mirror of a guest code, if this device has none.
    pub(crate) fn place(self, code: &PairingCode) -> Result<Option<MirrorOffer>> {
        let is_free = self.all()?.is_empty() && !self.0.home().is_tor_only()?;
        Ok(is_free.then(|| MirrorOffer::of(code)))
    }

    /// A connected mirror that may learn whom the user knows, if it `is_needed` or is the node's only link to the internet.
    fn gateway(self, is_needed: bool) -> Result<Host> {
        let mut all = self.all()?;
        let is_tor_only = self.0.home().is_tor_only()?;
        all.retain(|host| !is_tor_only && host.contacts && host.is_usable());
        all.first().ok_or(Refusal::NotPaired)?;
        let node: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let is_needed = is_needed || node.websocket_only;
        all.into_iter()
            .find(|host| is_needed && node.connected.contains(&host.peer))
            .ok_or(HostError::Unreachable)
    }

    /// Has that mirror fetch a feed. Returns the unverified record once it can serve the tree.
    pub async fn resolve(self, account: Account) -> Result<Option<Candidate>> {
        offload!(self.0, [], |node| node.hosts().resolve(account));
        let host = self.gateway(false)?;
        Ok(self
            .ask(&host, Action::Resolve(account))
            .await?
            .record
            .map(|bytes| Candidate {
                bytes,
                from: host.peer,
            }))
    }

    /// Lists the mirrors in the account's record, without the `former` ones. It is tried again like the website.
    pub(crate) fn announce_locations(self, former: &[Host]) {
        let home = self.0.home();
        let announce = || {
            let hosts = client::hosts(&home.store().read()?)?;
            let update = |all: &mut _| locations::update(all, &hosts, former);
            // A mirror's address could identify a Tor-only user.
            Ok::<_, PublishError>(
                !home.is_tor_only()? && change_locations(home, || self.0.safe_time(), update)?,
            )
        };
        match announce() {
            Ok(true) => self.0.daemon().wake(Wake::Changed),
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "could not publish the mirror's address"),
        }
    }

    /// Sets whether this device deals with strangers directly, instead of hiding behind its mirrors.
    pub fn set_direct(self, is_direct: bool) -> Result<()> {
        let all = self.all()?;
        all.first().ok_or(HostError::Unknown)?;
        all.iter()
            .try_for_each(|host| self.update(&host.peer, |host| Host { is_direct, ..host }))
    }

    /// A device that cannot publish now tries again after the mirror's next response.
    pub(crate) fn announce_website(self) {
        match hosted::announce(self.0.home(), || self.0.safe_time()) {
            Ok(true) => self.0.daemon().wake(Wake::Changed),
            Ok(false) => {}
            Err(error) => tracing::debug!(%error, "could not publish the website's URL"),
        }
    }
}
