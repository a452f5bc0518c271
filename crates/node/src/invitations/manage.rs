//! The open links: listing and revoking them, and answering those who use them.

use std::{cell::LazyCell, collections::BTreeMap};

use ourspace_protocol::{
    account::Account,
    host::invitation::{Denial, LinkId},
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{Private, Writer};
use schemars::JsonSchema;
use serde::Serialize;

use super::{InvitationError, Result};
use crate::{
    handle::{Invitations, daemon::Wake, offload::offload},
    identity::device_key_of,
    messages::contacts,
    people::{
        friends::{self, FriendError, FriendState, roster, tickets},
        links::{AcceptedLink, ManagedLink},
    },
    publishing::publish::PublishError,
    reading::read,
};

/// A link that has neither expired nor been revoked.
#[derive(Clone, Serialize, JsonSchema)]
pub struct OpenLink {
    /// Its ID.
    pub id: String,
    /// The group that it leads to; null if it makes friends.
    pub group: Option<Peer>,
    /// The community that it leads to. `group` is then that too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community: Option<Peer>,
    /// The name of that group or community.
    pub group_name: Option<String>,
    /// The account that made it.
    pub made_by: Account,
    /// When (RFC 3339).
    pub created: String,
    /// When it expires (RFC 3339).
    pub expires: String,
    /// How many people it admits; null for any number up to 1,000.
    pub uses: Option<u32>,
    /// How many have used it.
    pub used: u32,
    /// Whether each has to be approved.
    pub approve: bool,
    /// Whether a new friend may read earlier friends-only posts.
    pub history: bool,
    /// Whether a mirror has it, so that people can join while its maker is offline.
    pub on_mirror: bool,
    /// The link itself, if this device made it. The API never returns it.
    pub url: Option<String>,
    /// The requests that wait for approval, oldest first.
    pub requests: Vec<LinkRequest>,
}

ourspace_store::redacted_debug!(OpenLink);

/// Someone who has used a link, and waits for approval.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct LinkRequest {
    /// Their account.
    pub account: Account,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// When they asked (RFC 3339).
    pub date: String,
}

impl Invitations<'_> {
    /// The user's open links for friends and those of the groups that they are an admin of, oldest first. With a
    /// group, only the links to that.
    pub fn list(self, group: Option<Peer>) -> Result<Vec<OpenLink>> {
        self.check_admin(group)?;
        let all = self.open_links(group)?.into_iter();
        Ok(all.map(|(_, view)| view).collect())
    }

    pub(super) fn open_links(self, only: Option<Peer>) -> Result<Vec<(ManagedLink, OpenLink)>> {
        let now = self.0.now();
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut all = Vec::new();
        for link in private.documents::<ManagedLink>()? {
            let peer = link.group.map(|id| id.peer());
            let is_open = link.revoked.is_none() && now <= link.terms.expires;
            if !is_open || only.is_some() && peer != only || self.is_void(private, &link)? {
                continue;
            }
            let users = &link.friends | &link.hosted.admitted;
            let community = self.community_link(private, &link)?;
            if link.group.is_some() && community.is_none() {
                continue;
            }
            let used = community.as_ref().map_or(users.len(), |one| one.used);
            let used = u32::try_from(used).map_or(u32::MAX, |used| used.max(link.used));
            let has_requests = community
                .as_ref()
                .is_some_and(|one| !one.requests.is_empty());
            if link.terms.uses == Some(1) && used > 0 && !has_requests {
                continue;
            }
            let mut waiting: BTreeMap<Account, (Millis, String)> = BTreeMap::new();
            let direct = link
                .applicants
                .iter()
                .filter(|_| link.terms.approve || link.needs_confirmation());
            let direct = direct.map(|one| (one.account, one.name.clone(), one.date));
            for (account, name, date) in direct.chain(link.hosted.applicants.clone()) {
                let is_in = link.group.is_some()
                    || roster::state_of(private, account)? == Some(FriendState::Friends);
                let is_decided = match link.needs_confirmation() {
                    true => roster::state_of(private, account)? != Some(FriendState::Incoming),
                    false => link.decisions.contains_key(&account) || users.contains(&account),
                };
                if !is_in && !is_decided && !reader.denies_account(account)? {
                    let known = Some(read::name(&reader, account)?).filter(|one| !one.is_empty());
                    waiting.insert(account, (date, known.unwrap_or(name)));
                }
            }
            for (account, date, name) in community.iter().flat_map(|one| one.requests.clone()) {
                let known = Some(read::name(&reader, account)?).filter(|one| !one.is_empty());
                let request = waiting.entry(account).or_insert((date, String::new()));
                request.1 = known.or(name).unwrap_or(request.1.clone());
            }
            let approve = link.terms.approve || community.as_ref().is_some_and(|one| one.approve);
            let mut waiting = Vec::from_iter(waiting);
            waiting.sort_by_key(|(_, (date, _))| *date);
            let issued = link.issued.as_ref();
            let is_missing = link.hosted.version.is_some_and(|version| version.log == 0);
            let view = OpenLink {
                id: link.short_id(),
                group: peer,
                community: peer.filter(|_| link.is_community),
                group_name: community.map(|one| one.name),
                made_by: link.by,
                created: rfc3339(link.created),
                expires: rfc3339(link.terms.expires),
                uses: link.terms.uses,
                used,
                approve,
                history: link.history,
                on_mirror: link.terms.mirror.is_some()
                    && issued.map_or(!is_missing, |one| one.is_registered)
                    && !link.hosted.is_closed,
                url: issued.map(|one| one.url.clone().unwrap_or_else(|| one.link.clone())),
                requests: waiting
                    .into_iter()
                    .map(|(account, (date, display_name))| LinkRequest {
                        account,
                        display_name,
                        date: rfc3339(date),
                    })
                    .collect(),
            };
            all.push((link, view));
        }
        all.sort_by_key(|(link, _)| link.created);
        Ok(all)
    }

    /// Whether a restore or a copy has replaced the key of this device's link for friends.
    fn is_void(self, private: Private<'_>, link: &ManagedLink) -> Result<bool> {
        let Some(issued) = link.issued.as_ref().filter(|_| link.group.is_none()) else {
            return Ok(false);
        };
        let device = device_key_of(self.0.home()).map_err(FriendError::from)?;
        Ok(!tickets::is_own(private, &device, issued.ticket)?)
    }

    /// The link with an ID that users see.
    pub(super) fn find(self, id: &str) -> Result<ManagedLink> {
        let reader = self.0.home().store().read()?;
        let mut all = reader.private()?.documents::<ManagedLink>()?.into_iter();
        let link = all.find(|link| link.short_id().eq_ignore_ascii_case(id.trim()));
        link.ok_or(InvitationError::NoLink)
    }

    /// The group that a link leads to.
    pub fn group_of(self, id: &str) -> Result<Option<Peer>> {
        Ok(self.find(id)?.group.map(|id| id.peer()))
    }

    /// Revokes one link. Returns whether that has taken effect on its mirror, if it has one.
    pub async fn revoke_one(self, id: &str) -> Result<bool> {
        offload!(self.0, [id], |node| node.invitations().revoke_one(&id));
        let link = self.find(id)?;
        self.check_admin(link.group.map(|id| id.peer()))?;
        self.revoke_links(&[link]).await
    }

    /// Revokes all invitations to be friends, or all links of a group. Returns what [`Self::revoke_one`] does.
    pub async fn revoke_all(self, group: Option<Peer>) -> Result<bool> {
        offload!(self.0, [], |node| node.invitations().revoke_all(group));
        if self.moderated(group)?.is_none() {
            group.map(|id| self.0.snapshot()?.chat(id)).transpose()?;
        }
        let mut all = self
            .0
            .home()
            .store()
            .read()?
            .private()?
            .documents::<ManagedLink>()?;
        all.retain(|link| link.group.map(|id| id.peer()) == group && link.revoked.is_none());
        if !all.is_empty() {
            self.check_admin(group)?;
        }
        self.revoke_links(&all).await
    }

    /// Closes links on their mirrors, and then in their log.
    async fn revoke_links(self, all: &[ManagedLink]) -> Result<bool> {
        let now = self.0.safe_time();
        self.write(|_, writer| {
            let revoke = |link: &mut ManagedLink| link.revoke(now);
            let ids = all.iter().map(|link| &link.terms.id);
            Ok(ids
                .into_iter()
                .try_for_each(|id| ManagedLink::update(writer.private(), id, revoke))?)
        })?;
        let mut unreachable = Vec::new();
        self.try_sync(all, &mut unreachable).await;
        let mut is_closed = unreachable.is_empty();
        if let Some(id) = all.iter().find_map(|link| link.group) {
            is_closed = self.close_community_links(id, all).await?;
        }
        self.try_sync(all, &mut unreachable).await;
        Ok(is_closed)
    }

    /// Syncs links with their mirrors, except with those that have failed before. The running node does the rest.
    async fn try_sync(self, all: &[ManagedLink], unreachable: &mut Vec<String>) {
        for link in all {
            if let Some(mirror) = &link.terms.mirror
                && !unreachable.contains(&mirror.peer)
                && let Err(error) = self.sync_link(link.terms.id, false).await
            {
                tracing::debug!(%error, "could not sync a link with its mirror");
                unreachable.push(mirror.peer.clone());
            }
        }
    }

    /// Approves or declines the requests of an account, or of all who wait. With a link's ID, only those for that.
    pub async fn decide(
        self,
        id: Option<&str>,
        account: Option<Account>,
        is_approved: bool,
    ) -> Result<()> {
        offload!(self.0, [id], |node| node.invitations().decide(
            id.as_deref(),
            account,
            is_approved
        ));
        let mut changed = Vec::new();
        for (link, view) in self.open_links(None)? {
            let requests = view.requests.iter();
            let mut requests = requests.filter(|one| account.is_none_or(|all| all == one.account));
            if id.is_none_or(|id| view.id.eq_ignore_ascii_case(id.trim()))
                && requests.clone().next().is_some()
            {
                requests.try_for_each(|one| self.decide_one(&link.terms.id, one, is_approved))?;
                changed.push(link);
            }
        }
        changed.first().ok_or(InvitationError::NoRequest)?;
        self.try_sync(&changed, &mut Vec::new()).await;
        Ok(())
    }

    fn decide_one(self, id: &LinkId, request: &LinkRequest, is_approved: bool) -> Result<()> {
        let account = request.account;
        let now = self.0.safe_time();
        let mut link = self.load(id)?;
        if let Some(community) = link.group {
            let answered = self.0.communities().edit(community, |editor| {
                editor.answer_request(account, is_approved)
            });
            return answered.map_err(InvitationError::of_log);
        }
        if is_approved {
            if !link.needs_confirmation() && !link.take_use(account) {
                return Err(Denial::UsedUp.into());
            }
            self.0.writable(|node| {
                friends::manage::add(node.home(), now, &[account], link.history)
            })?;
        }
        if link.needs_confirmation() && !is_approved {
            self.0
                .writable(|node| friends::manage::remove(node.home(), now, &[account]))?;
        }
        self.write(|_, writer| {
            let private = writer.private();
            if is_approved && !request.display_name.is_empty() {
                writer.tell_name(account, &request.display_name, now)?;
            }
            Ok(ManagedLink::update(private, id, |link| {
                if is_approved {
                    link.take_use(account);
                }
                if link.terms.mirror.is_some() && !link.needs_confirmation() {
                    link.decisions.insert(account, is_approved);
                }
                link.hosted.applicants.retain(|one| one.0 != account);
                let direct = link.applicants.extract_if(.., |one| one.account == account);
                for applicant in Vec::from_iter(direct).into_iter().filter(|_| !is_approved) {
                    link.answer(applicant, Some(Denial::Declined));
                }
            })?)
        })
    }

    /// Answers those who have sent the ticket of a link, and deletes the links that have ended.
    pub(crate) fn answer(self) -> Result<()> {
        let node = self.0;
        let admit_to_chat = |writer: &Writer<'_>, account, now| {
            let added = contacts::add(writer, Peer::Account(account), None, now);
            Ok(added.map_err(|error| PublishError::refused(error.to_string()))?)
        };
        let answered =
            friends::invitations::answer(node.home(), || node.safe_time(), admit_to_chat);
        if let Some(friends) = answered? {
            node.friends().changed(Ok(()))?;
            friends
                .into_iter()
                .for_each(|account| node.daemon().find(account, Vec::new()));
        }
        if friends::invitations::send_answers(node.home(), || node.safe_time())? {
            node.daemon().wake(Wake::Changed);
        }
        self.tidy()
    }

    fn tidy(self) -> Result<()> {
        let now = self.0.now();
        // A clock that is ahead must not delete a link.
        let confirmed = LazyCell::new(|| self.0.confirmed_time().unwrap_or(0));
        let has_ended = |link: &ManagedLink| link.has_ended(now) && link.has_ended(*confirmed);
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let mut links = Vec::new();
        for link in private.documents::<ManagedLink>()? {
            let is_due =
                has_ended(&link) || link.revoked.is_none() && self.is_void(private, &link)?;
            links.extend(is_due.then_some(link));
        }
        let mut accepted = Vec::new();
        for link in private.documents::<AcceptedLink>()? {
            // Version 0.5 waited in this way for a group too.
            if link.group.is_some()
                && link.denial.is_none()
                && let Err(error) = self.accept(&link.link)
            {
                tracing::debug!(%error, "could not accept a group's link again");
            }
            let is_done = link.group.is_some()
                || link.mirrors.is_empty()
                    && roster::state_of(private, link.inviter)? == Some(FriendState::Friends);
            accepted
                .extend((is_done || link.ends < now && link.ends < *confirmed).then_some(link.id));
        }
        drop(reader);
        if links.is_empty() && accepted.is_empty() {
            return Ok(());
        }
        self.write(|_, writer| {
            let private = writer.private();
            for link in &links {
                match has_ended(link) {
                    true => private.remove_document::<ManagedLink>(&link.terms.id)?,
                    false => ManagedLink::update(private, &link.terms.id, |link| link.revoke(now))?,
                }
            }
            let mut ids = accepted.iter();
            Ok(ids.try_for_each(|id| private.remove_document::<AcceptedLink>(id))?)
        })
    }
}
