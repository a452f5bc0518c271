//! Accepting an invitation: through its mirror, or else by sending its ticket to the inviter.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    invitation::Invitation,
    link_keys::{self, ShortLink},
};
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    feed::clean,
    host::{
        Blob, PairingCode, Refusal,
        call::{AnonymousCall, Reply, SignedCall},
        invitation::{Denial, GRACE_PERIOD, Preview, Sync},
    },
};

use super::{InvitationError, InvitationState, InvitationView, Result, find, guest_code};
use crate::handle::offload::offload;
use crate::{
    handle::Invitations,
    hosting::{
        HostCall, HostError, MirrorAddress, MirrorOffer,
        client::{
            self,
            link_client::{self, CALL_TIMEOUT, MAX_PAGES, NOTE_NAME_BYTES},
        },
        server::operator,
    },
    messages::{
        contacts,
        groups::{joining, manage},
    },
    people::{
        friends::{self, DefaultAudience, FriendError, default_audience},
        links::{AcceptedLink, ManagedLink},
    },
    reading::read,
};

/// The guest code that belongs to a link itself, and that its mirror honors for as long as the link.
pub(super) fn own_code(invitation: &Invitation, text: &str) -> Option<PairingCode> {
    let code: PairingCode = guest_code(text)?.parse().ok()?;
    (code.secret == invitation.ticket.short_secret().guest_secret()).then_some(code)
}

/// Where a peer of an accepted link is. The addresses of a guest code count as supplied by the user.
pub(super) fn address_of(link: &AcceptedLink, peer: &str) -> MirrorAddress {
    let addresses = link.mirrors.get(peer).cloned().unwrap_or_default();
    let (trusted, reported) = match guest_code(&link.link) {
        Some(_) => (addresses, Vec::new()),
        None => (Vec::new(), addresses),
    };
    MirrorAddress {
        peer: peer.to_owned(),
        trusted,
        reported,
    }
}

impl Invitations<'_> {
    /// The long form of the link in a text. For a short one, it asks the mirror.
    pub async fn resolve(self, text: &str) -> Result<String> {
        offload!(self.0, [text], |node| node.invitations().resolve(&text));
        Ok(self.fetch(text).await?.0)
    }

    /// Describes an invitation. Fails if the mirror says that the link admits nobody new, unless the user has used it.
    pub async fn preview(self, text: &str) -> Result<String> {
        offload!(self.0, [text], |node| node.invitations().preview(&text));
        let (link, denial) = self.fetch(text).await?;
        let Some(denial) = denial else {
            return Ok(link);
        };
        let id = find(&link).map_err(|_| denial)?.ticket.short_secret().id();
        let hosts = client::hosts(&self.0.home().store().read()?)?;
        let has_used = hosts.iter().any(|host| host.code == id)
            || self
                .show(&link)
                .map(|view| view.state != InvitationState::Open || view.refusal.is_some())?;
        has_used.then_some(link).ok_or(denial.into())
    }

    async fn fetch(self, text: &str) -> Result<(String, Option<Denial>)> {
        let Some(short) = Self::short_link_in(text)? else {
            return Ok((Self::link_in(text)?, None));
        };
        let url = short.preview_url();
        let mut result = self.0.host_request(HostCall::Fetch(url.clone())).await;
        // A messenger puts `http://` before a link that was written without a scheme.
        if let (Err(_), Some(rest)) = (&result, url.strip_prefix("http:")) {
            result = self
                .0
                .host_request(HostCall::Fetch(format!("https:{rest}")))
                .await;
        }
        let Blob(json) = result.map_err(|error| match error {
            HostError::Other(_) => InvitationError::NotFetched(error),
            error => error.into(),
        })?;
        let preview: Preview = serde_json::from_slice(&json).map_err(|_| Denial::NotFound)?;
        let opened = link_keys::open(&short.secret.key(), &[], &preview.sealed.0).ok();
        let Some(long) = opened.and_then(|bytes| String::from_utf8(bytes).ok()) else {
            return Err(preview.denial.unwrap_or(Denial::NotFound).into());
        };
        Ok((Self::link_in(&long)?, preview.denial))
    }

    /// The short link in a text, unless that has a long one.
    pub(super) fn short_link_in(text: &str) -> Result<Option<ShortLink>> {
        match ShortLink::is_meant(text) && !Invitation::is_meant(text) {
            true => ShortLink::find(text)
                .map(Some)
                .ok_or(InvitationError::Damaged),
            false => Ok(None),
        }
    }

    /// The pairing code in the long form of a link that makes the user a mirror's operator.
    pub(super) fn operator_code(text: &str) -> Option<&str> {
        guest_code(text.split_once(operator::PREFIX)?.1)
    }

    /// The mirror of such a link, and whether the user is its operator already.
    pub fn operator_offer(self, text: &str) -> Result<Option<(MirrorOffer, bool)>> {
        let Some(code) = Self::operator_code(text) else {
            return Ok(None);
        };
        let code: PairingCode = code.parse().map_err(|_| InvitationError::Damaged)?;
        let mut hosts = client::hosts(&self.0.home().store().read()?)?.into_iter();
        let is_operator =
            hosts.any(|host| host.peer == code.peer && host.response.operator.is_some());
        Ok(Some((MirrorOffer::of(&code), is_operator)))
    }

    /// Makes the user the operator of the mirror of such a link, and one of its users.
    pub async fn claim_mirror(self, text: &str) -> Result<()> {
        offload!(self.0, [text], |node| node
            .invitations()
            .claim_mirror(&text));
        if self
            .operator_offer(text)?
            .is_some_and(|(_, is_operator)| is_operator)
        {
            return Ok(());
        }
        let code = Self::operator_code(text).ok_or(InvitationError::Damaged)?;
        match self.0.hosts().add_as_guest(code, false).await {
            Err(HostError::Refused(Refusal::Code) | HostError::AlreadyPaired) => {
                Err(InvitationError::Claimed)
            }
            result => Ok(result?),
        }
    }

    /// Accepts the invitation in a long form, and fails if its mirror refuses. With `takes_place`, a user without a
    /// mirror becomes a guest of that one. The browser app always does, because it reaches nobody else.
    pub async fn join(self, text: &str, takes_place: bool) -> Result<InvitationView> {
        offload!(self.0, [text], |node| node
            .invitations()
            .join(&text, takes_place));
        let view = self.show(text)?;
        let invitation = find(text)?;
        let code = own_code(&invitation, text);
        let is_new = view.state == InvitationState::Open;
        if invitation.is_community && is_new && (code.is_some() || !IN_BROWSER) {
            let takes_place = takes_place && view.place.is_some();
            Box::pin(self.join_community(&invitation, text, takes_place)).await?;
            return self.accepted(text);
        }
        if IN_BROWSER && !self.0.hosts().has_active()? && (code.is_none() || !is_new) {
            match guest_code(text) {
                _ if view.awaits_approval => {}
                Some(code) => self.0.hosts().add_as_guest(code, false).await?,
                None => return Err(InvitationError::NeedsMirror),
            }
        }
        let Some(code) = code.filter(|_| is_new) else {
            return self.accept(text);
        };
        self.check_group_limit(&invitation)?;
        let mut link = self.accepted_link(&invitation, text)?;
        link.takes_place = IN_BROWSER || takes_place && view.place.is_some();
        match self.enter(link.clone(), &code.peer).await {
            Err(InvitationError::Host(HostError::Unreachable | HostError::NotRunning))
            | Err(InvitationError::Denied(Denial::NotFound))
                if !IN_BROWSER || self.0.hosts().has_active()? =>
            {
                self.present(link, &invitation)?;
            }
            result => result?,
        }
        self.accepted(text)
    }

    /// Accepts the invitation in a long form without waiting for anyone. The running node does the rest.
    pub fn accept(self, text: &str) -> Result<InvitationView> {
        let view = self.show(text)?;
        if view.state != InvitationState::Open {
            return Ok(view);
        }
        let invitation = find(text)?;
        match invitation.is_community {
            true => self.accept_community(&invitation, text)?,
            false => self.present(self.accepted_link(&invitation, text)?, &invitation)?,
        }
        self.accepted(text)
    }

    fn accepted(self, text: &str) -> Result<InvitationView> {
        let own = self.0.account();
        if default_audience::should_become_friends(&self.0.home().store().read()?, own)? {
            self.write(|_, writer| Ok(default_audience::set(writer, DefaultAudience::Friends)?))?;
        }
        self.show(text)
    }

    /// Accepts the text if it is an invitation to be friends, and ignores any other.
    pub fn accept_friendship(self, text: &str) -> Result<()> {
        if Invitation::is_meant(text) && find(text)?.group.is_none() {
            self.accept(text)?;
        }
        Ok(())
    }

    /// A link's use must not be spent on someone who cannot join another group.
    fn check_group_limit(self, invitation: &Invitation) -> Result<()> {
        let reader = self.0.home().store().read()?;
        let check =
            |(id, _): &(_, _)| manage::check_group_limit(reader.private()?, self.0.account(), *id);
        Ok(invitation.group.as_ref().map_or(Ok(()), check)?)
    }

    pub(super) fn accepted_link(self, invitation: &Invitation, text: &str) -> Result<AcceptedLink> {
        let mut mirrors: BTreeMap<String, Vec<String>> = BTreeMap::new();
        match guest_code(text).and_then(|code| code.parse::<PairingCode>().ok()) {
            Some(code) => mirrors.extend([(code.peer, code.addresses)]),
            // Without a code, any of the link's peers may be its mirror.
            None => {
                for address in invitation.link.peers().iter().map(|one| one.as_str()) {
                    let peer = address.rsplit('/').next().unwrap_or_default();
                    mirrors
                        .entry(peer.to_owned())
                        .or_default()
                        .push(address.to_owned());
                }
            }
        }
        Ok(AcceptedLink {
            id: invitation.ticket.short_secret().id(),
            link: Self::link_in(text)?,
            inviter: invitation.link.account,
            group: invitation.group.as_ref().map(|(id, _)| *id),
            mirrors,
            takes_place: false,
            is_presented: false,
            awaits_approval: false,
            version: None,
            denial: None,
            ends: invitation.ticket.expires() + GRACE_PERIOD,
        })
    }

    /// Stores an accepted link in place of an earlier one to the same group or friend.
    fn store(self, link: &AcceptedLink, invitation: &Invitation) -> Result<()> {
        let now = self.0.now();
        self.write(|home, writer| {
            if let Some(group) = &invitation.group {
                let ticket = link.is_presented.then_some(invitation.ticket);
                joining::await_invitation(home, writer, now, link.inviter, group, ticket)?;
            }
            forget(writer.private(), link)?;
            Ok(writer.private().put_document(link)?)
        })
    }

    /// Sends a link's ticket to the inviter.
    fn present(self, mut link: AcceptedLink, invitation: &Invitation) -> Result<()> {
        link.is_presented = true;
        self.greet(invitation)?;
        self.store(&link, invitation)?;
        self.find_inviter(invitation)
    }

    /// For a friend's invitation, sends the friend request. For a group's, prepares the contacts.
    fn greet(self, invitation: &Invitation) -> Result<()> {
        let inviter = invitation.link.account;
        let now = self.0.now();
        self.0.writable(|node| match invitation.group {
            Some(_) => Ok(contacts::refresh(node.home(), node.account(), now).map(drop)?),
            None => Ok(friends::invitations::accept(
                node.home(),
                now,
                inviter,
                invitation.ticket,
            )?),
        })
    }

    fn find_inviter(self, invitation: &Invitation) -> Result<()> {
        let node = self.0;
        let link = &invitation.link;
        if !invitation.name.is_empty()
            && read::name(&node.home().store().read()?, link.account)?.is_empty()
        {
            self.write(|_, writer| {
                Ok(writer.tell_name(link.account, &invitation.name, node.now())?)
            })?;
        }
        node.friends().changed(Ok(()))?;
        node.dial_link(link.peers());
        let onion = link.onion().map(|onion| onion.url());
        node.daemon().find(link.account, Vec::from_iter(onion));
        Ok(())
    }

    /// Makes the user a guest of a link's mirror, unless they have one. False if the link does not admit them yet.
    pub(super) async fn take_place(self, link: &AcceptedLink) -> Result<bool> {
        let code = guest_code(&link.link).filter(|_| link.takes_place);
        let Some(code) = code.filter(|_| !self.0.hosts().has_active().unwrap_or(true)) else {
            return Ok(true);
        };
        match self.0.hosts().add_as_guest(code, false).await {
            Err(HostError::Refused(Refusal::Code)) => Ok(false),
            Err(HostError::Refused(Refusal::Allowance | Refusal::Full)) if IN_BROWSER => {
                Err(Denial::MirrorFull.into())
            }
            // A computer can do without a mirror.
            Err(HostError::Refused(Refusal::Allowance | Refusal::Full)) | Ok(()) => Ok(true),
            Err(error) => Err(error.into()),
        }
    }

    /// Asks a link's mirror for admission, and then joins or stores that the user has to wait for approval.
    async fn enter(self, mut link: AcceptedLink, peer: &str) -> Result<()> {
        let invitation = find(&link.link)?;
        let ticket = invitation.ticket;
        let own = self.0.account();
        let mirror = address_of(&link, peer);
        // Pairing comes first, because the mirror then gives the use and the place together, or neither.
        let has_place = self.take_place(&link).await?;
        let name = read::name(&self.0.home().store().read()?, own)?;
        let name = clean::line(&name, NOTE_NAME_BYTES).unwrap_or_default();
        let note = link_keys::seal(&ticket.log_key(), &own.0, name.as_bytes());
        let call = SignedCall::Enter {
            secret: ticket.short_secret().guest_secret(),
            note: Blob(note.map_err(FriendError::from)?),
        };
        let token = match self.0.call_as_user(&mirror, &call, CALL_TIMEOUT).await? {
            Reply::Admitted { token } => token,
            Reply::Denied(denial) => return Err(denial.into()),
            Reply::Pending(version) => {
                let is_known = std::mem::replace(&mut link.awaits_approval, true);
                link.version = Some(version);
                link.mirrors.retain(|other, _| other == peer);
                return match is_known {
                    true => self.write(|_, writer| Ok(writer.private().put_document(&link)?)),
                    false => self.store(&link, &invitation),
                };
            }
            _ => return Err(HostError::from(Refusal::Other).into()),
        };
        if !has_place && !self.take_place(&link).await? && IN_BROWSER {
            return Err(Denial::MirrorFull.into());
        }
        if invitation.group.is_some() || !link.is_presented {
            self.greet(&invitation)?;
        }
        if invitation.group.is_some() {
            self.join_group(&invitation, &link, &mirror, token).await?;
        } else {
            self.write(|_, writer| Ok(forget(writer.private(), &link)?))?;
        }
        self.find_inviter(&invitation)
    }

    /// Reads a link's log, signs the user's `join`, and appends that.
    async fn join_group(
        self,
        invitation: &Invitation,
        link: &AcceptedLink,
        mirror: &MirrorAddress,
        token: [u8; 32],
    ) -> Result<()> {
        let ticket = invitation.ticket;
        let mut sync = Sync {
            id: link.id,
            token,
            ..Sync::default()
        };
        let mut payloads = Vec::new();
        let mut version = None;
        for _ in 0..MAX_PAGES {
            let call = AnonymousCall::Sync(sync.clone());
            let Reply::Log(log) = self.0.call_mirror(mirror, &call, CALL_TIMEOUT).await? else {
                return Err(Denial::NotFound.into());
            };
            payloads.extend(link_client::payloads(&ticket.log_key(), &log.records));
            sync.from += u32::try_from(log.records.len()).unwrap_or_default();
            version = Some(log.version);
            if log.records.is_empty() || sync.from >= log.count.min(link_client::MAX_RECORDS) {
                break;
            }
        }
        // Its maker has yet to upload the log.
        payloads.first().ok_or(HostError::Unreachable)?;
        let key = joining::link_key(ticket)?.address();
        let now = self.0.safe_time();
        self.write(|home, writer| {
            let private = writer.private();
            let group = joining::group_of(private, link.group.unwrap_or_default())?;
            let (logged, joined) = manage::edit(home, writer, group, now, |editor| {
                Ok((
                    editor.receive_log(key, &payloads, true)?,
                    editor.join_by_link(ticket)?,
                ))
            })?;
            // A refusal undoes the transaction, so it leaves no list of members behind.
            joined?;
            forget(private, link)?;
            Ok(ManagedLink::update(private, &link.id, |link| {
                link.hosted = Default::default();
                link.hosted.logged.extend(logged);
                link.hosted.version = version;
                link.hosted.read = sync.from;
                link.hosted.count = sync.from;
            })?)
        })?;
        if let Err(error) = self.sync_link(link.id, false).await {
            tracing::debug!(%error, "could not announce the join yet");
        }
        Ok(())
    }

    /// Whether an accepted link has expired while its mirror has not decided. No watch reports that.
    pub(super) fn is_overdue(self, link: &AcceptedLink) -> bool {
        find(&link.link).is_ok_and(|one| one.ticket.expires() < self.0.now())
    }

    /// Asks a peer about an accepted link again, and stores a refusal.
    pub(super) async fn retry(self, link: AcceptedLink, peer: &str) -> Result<()> {
        let is_certain =
            link.version.is_some() || own_code(&find(&link.link)?, &link.link).is_some();
        let id = link.id;
        let is_overdue = self.is_overdue(&link);
        let denial = match self.enter(link, peer).await {
            Ok(()) if is_overdue => Some(Denial::Expired),
            Ok(()) => return Ok(()),
            Err(InvitationError::Denied(denial)) => Some(denial),
            Err(error) if is_certain && !is_overdue => return Err(error),
            Err(_) => None,
        };
        let own = self.0.account();
        let now = self.0.now();
        self.write(|_, writer| {
            let private = writer.private();
            let Some(mut link) = private.document::<AcceptedLink>(&id)? else {
                return Ok(());
            };
            // The inviter can still honor a ticket that the mirror does not know, or that was sent in time.
            let is_left_to_inviter = |one: &Denial| {
                link.is_presented && matches!(one, Denial::NotFound | Denial::Expired)
            };
            match denial.filter(|one| !is_left_to_inviter(one)) {
                Some(denial) => joining::deny(writer, own, now, link, denial)?,
                None if !link.is_presented => {
                    joining::deny(writer, own, now, link, Denial::Expired)?
                }
                None => {
                    link.mirrors.remove(peer);
                    private.put_document(&link)?;
                }
            }
            Ok(())
        })
    }
}

/// Deletes the accepted links to the same group or friend as `link`.
fn forget(
    private: ourspace_store::Private<'_>,
    link: &AcceptedLink,
) -> std::result::Result<(), ourspace_store::StoreError> {
    for old in private.documents::<AcceptedLink>()? {
        if old.group == link.group && (old.group.is_some() || old.inviter == link.inviter) {
            private.remove_document::<AcceptedLink>(&old.id)?;
        }
    }
    Ok(())
}
