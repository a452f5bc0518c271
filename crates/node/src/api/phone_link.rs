//! Links a phone as a further device, through the user's mirror (spec 15.12).

use std::{
    path::Path,
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_platform::task::sleep;
use ourspace_platform::task::{block_on, may_block, on_thread};
use ourspace_protocol::{
    account::Account,
    host::{
        Action, PairingCode, Response,
        link::{LIFETIME, LinkCode, Offer},
    },
    time::{Millis, rfc3339},
};
use ourspace_wallet::{SecretKey, fingerprint::fingerprint};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Node, NodeRunner, settings::RESTORED};
use crate::handle::offload::offload;
use crate::{
    account::{
        self,
        devices::{self, Consent, DevicesError},
    },
    handle::PhoneLink,
    home::Home,
    hosting::{
        self, HostCall, HostError, NodeAddresses,
        client::{self, Host},
        server,
    },
    identity::device_key_of,
};

type Result<T> = std::result::Result<T, HostError>;

const PENDING: &str = "device.link";
/// Browsers end a service worker's response after five minutes.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_mins(4);
const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize)]
struct Pending {
    link: String,
    expires: Millis,
    device: Option<Account>,
}

/// The state of linking a phone.
#[derive(Serialize, JsonSchema)]
pub struct PhoneLinkView {
    /// The URL to open on the phone.
    pub link: String,
    /// Until when a phone can use it (RFC 3339).
    pub expires: String,
    /// The device that has used it.
    pub device: Option<Account>,
    /// Its verification words, which the phone must show too.
    pub fingerprint: Option<String>,
    /// Whether it is authorized, and the mirror has its grant.
    pub linked: bool,
}

ourspace_store::redacted_debug!(PhoneLinkView);

impl Pending {
    fn view(self, linked: bool) -> PhoneLinkView {
        PhoneLinkView {
            link: self.link,
            expires: rfc3339(self.expires),
            device: self.device,
            fingerprint: self.device.as_ref().map(fingerprint),
            linked,
        }
    }
}

impl PhoneLink<'_> {
    fn pending(self) -> Result<Option<Pending>> {
        Ok(self.0.home().store().read()?.setting(PENDING)?)
    }

    fn save(self, pending: &Pending) -> Result<()> {
        self.0
            .home()
            .write(|writer| Ok(writer.put_setting(PENDING, pending)?))
    }

    fn mirror(self) -> Result<(String, Host)> {
        if self.0.home().is_tor_only()? {
            return Err(HostError::LinkNeedsTor);
        }
        self.0.hosts().with_app()
    }

    /// Whether a mirror offers the app, and the account may use it.
    #[must_use]
    pub fn is_available(self) -> bool {
        self.mirror().is_ok()
    }

    /// Creates a link, which replaces any earlier one.
    pub async fn create(self) -> Result<PhoneLinkView> {
        offload!(self.0, [], |node| node.phone_link().create());
        let (app, host) = self.mirror()?;
        let mut mirror = PairingCode::new(
            server::random()?,
            host.peer.clone(),
            host.response.addresses.clone(),
        );
        mirror.addresses.retain(|one| one.contains("/tls/ws"));
        let backup = host.keeps_backup(&self.0.home().store().read()?)?;
        let code = LinkCode {
            account: self.0.account(),
            backup,
            mirror,
        };
        self.0
            .send_action(
                &host,
                Action::Link(Offer {
                    id: code.id(),
                    answer: None,
                }),
            )
            .await?;
        let pending = Pending {
            link: format!("{app}#{code}"),
            expires: self.0.now() + LIFETIME,
            device: None,
        };
        self.save(&pending)?;
        Ok(pending.view(false))
    }

    /// Asks the mirror whether a phone has used the link. Once that phone has a grant, this sends it.
    pub async fn sync(self) -> Result<PhoneLinkView> {
        offload!(self.0, [], |node| node.phone_link().sync());
        let mut pending = self.pending()?.ok_or(HostError::LinkCode)?;
        let code: LinkCode = pending.link.parse()?;
        let host = self.0.hosts().one(Some(&code.mirror.peer))?;
        let home = self.0.home();
        let grants = home.store().read()?.grants(code.account)?;
        let grant = grants
            .iter()
            .find(|one| Some(one.get().grant.device) == pending.device);
        let answer = grant
            .map(|one| devices::confirmation_code(home, one.get()))
            .transpose()?;
        let response = self
            .0
            .send_action(
                &host,
                Action::Link(Offer {
                    id: code.id(),
                    answer,
                }),
            )
            .await?;
        if pending.device.is_none() {
            match response.claim {
                None if self.0.now() < pending.expires => {}
                Some(claim) if *claim == code.claim(claim.device) => {
                    pending.device = Some(claim.device);
                    self.save(&pending)?;
                }
                _ => return Err(HostError::LinkCode),
            }
        }
        Ok(pending.view(grant.is_some()))
    }

    /// Whether `device` is the phone that has used the link.
    pub fn is_for(self, device: Account) -> Result<bool> {
        Ok(self
            .pending()?
            .is_some_and(|one| one.device == Some(device)))
    }

    /// Authorizes the phone that has used the link.
    pub fn confirm(self, device: Account, key: &SecretKey) -> Result<PhoneLinkView> {
        if !self.is_for(device)? {
            return Err(DevicesError::Unknown(device).into());
        }
        self.0.publish_with(|home, now| {
            devices::grant(
                home,
                devices::draft(home, device, false, now)?,
                Consent::Key(key),
            )
        })?;
        block_on(self.sync())
    }
}

/// On the new device, after [`devices::ask_to_join`]: waits for its grant, and joins the account and the mirror.
pub async fn join_by_link(path: &Path, code: &LinkCode, runner: Arc<NodeRunner>) -> Result<()> {
    if !may_block() {
        let path = path.to_owned();
        let code = code.clone();
        return on_thread(async move || join_by_link(&path, &code, runner).await).await;
    }
    let device = device_key_of(&account::begin(path)?)?;
    let folder = tempfile::tempdir()?;
    hosting::init(folder.path())?;
    Home::open(folder.path())?
        .store()
        .write(|writer| writer.put_setting(server::PUBLIC_SERVER, &false))?;
    let (_running, node) = runner(folder.path())?;
    let answer = await_answer(&node, code, &device).await?;
    let mut host = Host::new(&code.mirror, true);
    host.backup.enabled = code.backup;
    let home = account::begin(path)?;
    devices::join_with(&home, &answer, Some(code.account), node.now(), |writer| {
        client::update(writer, &code.mirror.peer, |_| Some(host))
    })?;
    Ok(RESTORED.set(&home, &true)?)
}

async fn await_answer(node: &Node, code: &LinkCode, device: &SecretKey) -> Result<String> {
    let own: NodeAddresses = node.host_call(HostCall::Addresses)?;
    let call = HostCall::Send {
        peer: code.mirror.peer.clone(),
        trusted: code.mirror.addresses.clone(),
        reported: Vec::new(),
        request: code
            .claim(device.address())
            .sign((&own.peer, &code.mirror.peer), |digest| {
                device.sign_digest(digest)
            }),
    };
    let deadline = Instant::now() + CONFIRMATION_TIMEOUT;
    let mut was_reached = false;
    while Instant::now() < deadline {
        match node.host_request::<Option<Response>>(call.clone()).await? {
            Some(response) if response.refused.is_some() => return Err(HostError::LinkCode),
            Some(ref response) if let Some(answer) = response.data.first() => {
                return Ok(String::from_utf8_lossy(&answer.0).into_owned());
            }
            Some(_) => was_reached = true,
            // The phone's screen may have been locked while the user typed their password.
            None if was_reached => {}
            None => return Err(HostError::Unreachable),
        }
        sleep(POLL_INTERVAL).await;
    }
    Err(HostError::LinkUnconfirmed)
}
