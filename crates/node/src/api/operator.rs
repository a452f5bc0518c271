//! Administers a mirror: on the mirror itself, or from the app of the user who operates it.

use std::time::Duration;

use ourspace_platform::task::block_on;
use ourspace_protocol::{
    account::Account,
    feed::clean,
    host::{
        Refusal,
        call::{Reply, SignedCall},
    },
    tox::Peer,
};
use ourspace_store::CommunityRow;
use serde::{Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use url::Url;

use super::{InvitationError, LinkOptions, Node, Wake};
use crate::{
    handle::offload::offload,
    hosting::{
        FrontPage, HostCall, HostError, HostPairing, HttpsCheck, JoinAnswer, MirrorStatus,
        NodeAddresses, OperatorCommand, OperatorLink, TurnOptions, TurnServer, TurnView,
        client::{self, Host},
        handles,
        server::{
            communities, front_page, guests,
            operator::{self, OperatorCall},
            takedown::{self, Takedown},
        },
    },
    sync::mirror::{self, Purge},
};

type Result<T> = std::result::Result<T, HostError>;

const REASON_BYTES: usize = 4_000;
const CALL_TIMEOUT: Duration = Duration::from_secs(20);
/// The most JSON of users, reports and requests in one reply, and the most replies for one status.
const STATUS_BYTES: usize = 90_000;
const MAX_STATUS_PAGES: usize = 50;

/// The handle from [`Node::operator`]. Methods fail with a [`HostError`]. The `async` ones also work from the
/// operator's own device.
#[derive(Clone, Copy, Debug)]
pub struct Operator<'n>(&'n Node);

impl Node {
    /// Administers this mirror, or the one that the user operates.
    pub fn operator(&self) -> Result<Operator<'_>> {
        Operator(self).remote().map(|_| Operator(self))
    }
}

impl Operator<'_> {
    /// The mirror that the user operates; `None` on a mirror.
    fn remote(self) -> Result<Option<Host>> {
        if self.0.home().is_mirror_only()? {
            return Ok(None);
        }
        let mut all = client::hosts(&self.0.home().store().read()?)?.into_iter();
        let host = all.find(|host| host.is_active() && host.response.operator.is_some());
        host.map(Some).ok_or(HostError::NotAMirror)
    }

    /// How many reports and requests to join were open at the last response of the mirror that the user operates.
    pub fn open_cases(self) -> Result<u32> {
        Ok(self
            .remote()?
            .and_then(|host| host.response.operator)
            .unwrap_or(0))
    }

    /// Makes a call, on this mirror or the user's.
    async fn call<T: DeserializeOwned>(self, call: OperatorCall) -> Result<T> {
        let value = match self.remote()? {
            None => self.answer(call)?,
            Some(host) => {
                let call = SignedCall::Operate(json!(call));
                let reply = self
                    .0
                    .call_as_user(&host.address(), &call, CALL_TIMEOUT)
                    .await;
                let value = match reply {
                    Ok(Reply::Operated(value)) => value,
                    Err(HostError::Refused(Refusal::NotPaired)) => {
                        return Err(HostError::NotAMirror);
                    }
                    reply => return Err(reply.err().unwrap_or(Refusal::Other.into())),
                };
                let result: std::result::Result<Value, String> =
                    serde_json::from_value(value).map_err(|_| Refusal::Other)?;
                let text = |text: String| clean::line(&text, REASON_BYTES).unwrap_or_default();
                result.map_err(|cause| HostError::Operation(text(cause)))?
            }
        };
        Ok(serde_json::from_value(value).map_err(|_| Refusal::Other)?)
    }

    /// On a mirror: answers its operator's call. An error is a text for them.
    pub(super) fn serve(self, call: Value) -> Value {
        let call = serde_json::from_value(call).map_err(|_| HostError::Outdated);
        let result = call.and_then(|call| self.answer(call));
        json!(result.map_err(|error| error.to_string()))
    }

    fn answer(self, call: OperatorCall) -> Result<Value> {
        Ok(match call {
            OperatorCall::Run(command) => json!(self.apply(command)?),
            OperatorCall::Pair(quota) => json!(self.0.mirror().create_pairing(quota)?),
            OperatorCall::Takedown(url) => match self.find_takedown(&url) {
                Err(HostError::NoFile) => Value::Null,
                found => json!(found?.0),
            },
            OperatorCall::Status([users, reports, requests]) => {
                let mut status = self
                    .0
                    .hosts()
                    .status()?
                    .mirror
                    .ok_or(HostError::NotAMirror)?;
                let mut room = STATUS_BYTES;
                let has_more = page(&mut status.users, users, &mut room)
                    | page(&mut status.reports, reports, &mut room)
                    | page(&mut status.requests, requests, &mut room);
                json!((status, has_more))
            }
        })
    }

    /// The mirror's users, reports and requests to join.
    pub async fn status(self) -> Result<MirrorStatus> {
        offload!(self.0, [], |node| Operator(&node).status());

        if self.remote()?.is_none() {
            return self.0.hosts().status()?.mirror.ok_or(HostError::NotAMirror);
        }
        let (mut all, mut has_more): (MirrorStatus, bool) =
            self.call(OperatorCall::Status([0; 3])).await?;
        for _ in 0..MAX_STATUS_PAGES {
            if !has_more {
                break;
            }
            let known = [all.users.len(), all.reports.len(), all.requests.len()];
            let next: MirrorStatus;
            (next, has_more) = self.call(OperatorCall::Status(known)).await?;
            all.users.extend(next.users);
            all.reports.extend(next.reports);
            all.requests.extend(next.requests);
        }
        // Pages link to these, and a mirror is not trusted with the app's origin.
        all.reports.retain(|one| one.page.starts_with("https://"));
        all.https.take_if(|one| !one.origin.starts_with("https://"));
        Ok(all)
    }

    /// Creates a code that admits one account, with a quota in bytes.
    pub async fn pair(self, quota: Option<u64>) -> Result<HostPairing> {
        offload!(self.0, [], |node| Operator(&node).pair(quota));
        self.call(OperatorCall::Pair(quota)).await
    }

    /// Describes what the removal of a URL would delete.
    pub async fn takedown(self, url: String) -> Result<Takedown> {
        offload!(self.0, [], |node| Operator(&node).takedown(url));
        let found: Option<Takedown> = self.call(OperatorCall::Takedown(url)).await?;
        found.ok_or(HostError::NoFile)
    }

    /// Carries out a command.
    pub async fn run(self, command: OperatorCommand) -> Result<()> {
        offload!(self.0, [], |node| Operator(&node).run(command));
        self.call::<()>(OperatorCall::Run(command)).await?;
        if let Some(host) = self.remote()?
            && let Err(error) = self.0.hosts().refresh(&host.peer).await
        {
            tracing::debug!(%error, "could not ask the mirror for its state");
        }
        Ok(())
    }

    /// Admits a visitor who has asked to join. From the operator's own device, they get an invitation to a group or a community, or
    /// to be the operator's friend. On the mirror, which has no account, they get a pairing code.
    pub async fn admit(
        self,
        request: &str,
        group: Option<Peer>,
    ) -> std::result::Result<(), InvitationError> {
        offload!(self.0, [request], |node| Operator(&node)
            .admit(&request, group));

        let requests = self.status().await?.requests;
        let found = requests
            .iter()
            .find(|one| one.id.eq_ignore_ascii_case(request.trim()));
        let id = found.ok_or(HostError::NoRequest)?.id.clone();
        let link = match self.remote()? {
            None => self.pair(None).await?.code,
            Some(_) => {
                let options = LinkOptions {
                    uses: Some(1),
                    ..LinkOptions::to(group)
                };
                let own = format!("ourspace:{}", self.0.account());
                self.0.invitations().create(&own, options).await?.url
            }
        };
        let answer = JoinAnswer::Admitted(link);
        Ok(self.run(OperatorCommand::Answer(Some(id), answer)).await?)
    }

    fn apply(self, command: OperatorCommand) -> Result<()> {
        let node = self.0;
        let home = self.0.home();
        match command {
            OperatorCommand::Quota(user, bytes) => {
                node.mirror().set_user_quota(self.user(&user)?, bytes)
            }
            OperatorCommand::Remove(user) => node.mirror().remove_user(self.user(&user)?),
            OperatorCommand::Allowance(guests) => self.set_allowance(guests),
            OperatorCommand::Total(bytes) => {
                node.writable(|node| {
                    mirror::limit(node.home(), bytes)
                        .map_err(|error| HostError::Other(error.to_string()))
                })?;
                node.daemon().wake(Wake::Resync);
                Ok(())
            }
            OperatorCommand::RemoveFile(url) => self.remove_file(&url),
            OperatorCommand::Dismiss(report) => self.dismiss(report),
            OperatorCommand::FrontPage(change) => {
                home.write(|writer| FrontPage::change(writer, change))
            }
            OperatorCommand::Answer(id, answer) => {
                home.write(|writer| front_page::answer(writer, id.as_deref(), &answer))
            }
        }
    }

    /// On a mirror: sets how many guests each user may invite. Guests beyond it stay.
    pub fn set_allowance(self, guests: u8) -> Result<()> {
        self.0.require_mirror(true)?;
        self.0
            .home()
            .write(|writer| Ok(writer.put_setting(guests::ALLOWANCE, &guests)?))
    }

    /// On a mirror: deletes one report, or all.
    pub fn dismiss(self, report: Option<u32>) -> Result<()> {
        self.0.require_mirror(true)?;
        self.0
            .home()
            .write(|writer| Ok(writer.private().delete_reports(report)?))
    }

    /// On a mirror: the account with an address or a handle.
    pub fn user(self, name: &str) -> Result<Account> {
        let owner = handles::owner(&self.0.home().store().read()?, name.trim())?;
        Ok(owner.ok_or(HostError::Unknown)?.0)
    }

    fn find_takedown(self, url: &str) -> Result<(Takedown, Option<CommunityRow>)> {
        self.0.require_mirror(true)?;
        let reader = self.0.home().store().read()?;
        let community = takedown::community_at(&reader, url)?;
        let found = match &community {
            Some(row) => Takedown {
                is_community: true,
                files: vec![communities::cid_of(row.id)],
                ..Takedown::default()
            },
            None => takedown::files_at(&reader, &self.0.complete_url(url)?)?,
        };
        found.files.first().ok_or(HostError::NoFile)?;
        Ok((found, community))
    }

    /// On a mirror: deletes and blocks the file at a URL in all its sizes, the files of the post there, or the community
    /// with that page or ID.
    pub fn remove_file(self, url: &str) -> Result<()> {
        let (Takedown { files, .. }, community) = self.find_takedown(url)?;
        self.0.writable(|node| {
            files
                .into_iter()
                .try_for_each(|cid| node.moderation().block(Purge::Cid(cid)))
                .map_err(|error| HostError::Other(error.to_string()))?;
            let evict = |row| {
                node.home()
                    .store()
                    .write(|writer| communities::evict(writer, &row))
            };
            Ok::<_, HostError>(community.map_or(Ok(()), evict)?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        Ok(())
    }

    /// On a mirror: creates the link that makes an account its operator, in place of an earlier link. With `replace`,
    /// the current operator becomes an ordinary user.
    pub fn create_link(self, replace: bool) -> Result<OperatorLink> {
        self.0.require_mirror(true)?;
        let node: NodeAddresses = self.0.host_call(HostCall::Addresses)?;
        let origin = match &node.https {
            Some(https) => Some(https.origin.clone()),
            None => client::page_origin(&node.addresses, self.0.daemon().public_port()),
        };
        self.0.home().write(|writer| {
            if replace {
                operator::demote(writer)?;
            }
            operator::create_link(writer, self.0.account(), node, origin, self.0.now())
        })
    }

    /// On a mirror: stores a visitor's request to join, and returns the secret for reading its answer. `None` if
    /// that is turned off, or too many are open.
    pub fn add_request(self, name: &str, message: &str) -> Result<Option<String>> {
        self.0
            .home()
            .write(|writer| front_page::ask(writer, name, message, self.0.now()))
    }

    /// On a mirror: the answer to the request with that secret.
    pub fn answer_for(self, secret: &str) -> Result<Option<JoinAnswer>> {
        Ok(front_page::answer_for(
            self.0.home().store().read()?.private()?,
            secret,
        )?)
    }

    /// On a mirror: stores a visitor's report. Returns false if too many are open.
    pub fn add_report(self, page: &str, reason: &str) -> Result<bool> {
        let reason = clean::line(reason, REASON_BYTES).unwrap_or_default();
        self.0
            .home()
            .write(|writer| Ok(writer.private().add_report(page, &reason, self.0.now())?))
    }

    /// On a mirror: checks the names, the port and the certificate.
    pub fn check_https(self) -> Result<HttpsCheck> {
        block_on(self.0.host_request(HostCall::CheckHttps))
    }

    /// On a mirror: writes the configuration for coturn. From then on its users get credentials.
    pub fn set_up_turn(self, options: &TurnOptions) -> Result<TurnView> {
        self.0.require_mirror(true)?;
        let own: NodeAddresses = self.0.host_call(HostCall::Addresses).unwrap_or_default();
        let own_domain = || Some(Url::parse(&own.https?.origin).ok()?.host_str()?.to_owned());
        let options = TurnOptions {
            internal_ip: options.internal_ip.or(own.lan_address),
            ..options.clone()
        };
        let name = options.name.clone().or_else(own_domain);
        TurnServer::configure(self.0.home(), &name.ok_or(HostError::TurnName)?, &options)
    }

    /// On a mirror: deletes that configuration.
    pub fn remove_turn(self) -> Result<()> {
        self.0.require_mirror(true)?;
        TurnServer::remove(self.0.home())
    }

    /// On a mirror: checks that its TURN server takes its credentials and refuses private peers. `None` if it has none.
    pub fn check_turn(self) -> Result<Option<std::result::Result<String, String>>> {
        self.0.require_mirror(true)?;
        block_on(self.0.host_request(HostCall::CheckTurn))
    }
}

/// Cuts a list to the entries after `skipped` that fit in `room` bytes of JSON. Returns whether more follow.
fn page<T: Serialize>(list: &mut Vec<T>, skipped: usize, room: &mut usize) -> bool {
    list.drain(..skipped.min(list.len()));
    let fits = |one: &&T| {
        *room = room.saturating_sub(json!(one).to_string().len());
        *room > 0
    };
    let count = list.iter().take_while(fits).count();
    list.drain(count..).next().is_some()
}
