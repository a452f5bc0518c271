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
        call::{Reply, SignedCall},
        invitation::{Denial, GRACE_PERIOD, Preview},
    },
};

use super::{InvitationError, InvitationState, InvitationView, Result, find, guest_code};
use crate::{
    handle::{Invitations, offload::offload},
    hosting::{
        HostCall, HostError, MirrorAddress, MirrorOffer,
        client::{
            self,
            link_client::{CALL_TIMEOUT, NOTE_NAME_BYTES},
        },
        server::operator,
    },
    people::{
        friends::{self, DefaultAudience, FriendError, default_audience},
        links::AcceptedLink,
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
        if invitation.group.is_some() && is_new && (code.is_some() || !IN_BROWSER) {
            let takes_place = takes_place && view.place.is_some();
            let join = Box::pin(self.join_community(&invitation, text, takes_place));
            match takes_place {
                true => self.0.hosts().while_hidden(join).await?,
                false => join.await?,
            }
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
        match invitation.group.is_some() {
            true => self
                .accept_community(&invitation, text)
                .and_then(|()| self.ask_maker(&invitation))?,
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

    /// Stores an accepted link in place of an earlier one to the same friend.
    fn store(self, link: &AcceptedLink) -> Result<()> {
        self.write(|_, writer| {
            forget(writer.private(), link)?;
            Ok(writer.private().put_document(link)?)
        })
    }

    /// Sends a link's ticket to the inviter.
    fn present(self, mut link: AcceptedLink, invitation: &Invitation) -> Result<()> {
        link.is_presented = true;
        self.greet(invitation)?;
        self.store(&link)?;
        self.find_inviter(invitation)
    }

    /// Sends the friend request.
    fn greet(self, invitation: &Invitation) -> Result<()> {
        let now = self.0.now();
        self.0.writable(|node| {
            Ok(friends::invitations::accept(
                node.home(),
                now,
                invitation.link.account,
                invitation.ticket,
            )?)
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
        match self.0.call_as_user(&mirror, &call, CALL_TIMEOUT).await? {
            Reply::Admitted => {}
            Reply::Denied(denial) => return Err(denial.into()),
            Reply::Pending(version) => {
                let is_known = std::mem::replace(&mut link.awaits_approval, true);
                link.version = Some(version);
                link.mirrors.retain(|other, _| other == peer);
                return match is_known {
                    true => self.write(|_, writer| Ok(writer.private().put_document(&link)?)),
                    false => self.store(&link),
                };
            }
            _ => return Err(HostError::from(Refusal::Other).into()),
        }
        if !has_place && !self.take_place(&link).await? && IN_BROWSER {
            return Err(Denial::MirrorFull.into());
        }
        if !link.is_presented {
            self.greet(&invitation)?;
        }
        self.write(|_, writer| Ok(forget(writer.private(), &link)?))?;
        self.find_inviter(&invitation)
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
                Some(denial) => link.deny(denial, now),
                None if !link.is_presented => link.deny(Denial::Expired, now),
                None => drop(link.mirrors.remove(peer)),
            }
            Ok(private.put_document(&link)?)
        })
    }
}

/// Deletes the accepted links to the same friend as `link`.
fn forget(
    private: ourspace_store::Private<'_>,
    link: &AcceptedLink,
) -> std::result::Result<(), ourspace_store::StoreError> {
    for old in private.documents::<AcceptedLink>()? {
        if old.group.is_none() && old.inviter == link.inviter {
            private.remove_document::<AcceptedLink>(&old.id)?;
        }
    }
    Ok(())
}
