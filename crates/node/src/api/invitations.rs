//! Invitations to be friends, and the links of groups.

use ourspace_e2ee::invitation::{Invitation, Ticket};
use ourspace_protocol::{
    account::Account,
    link::LinkError,
    time::{Millis, rfc3339},
    tox::Peer,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Node, Wake};
use crate::{
    home::ticket_keys,
    hosting::{HostError, MirrorOffer, guests::CODE_LIFETIME},
    identity::device_key_of,
    messages::{
        ChatError, ChatState, MessageError, contacts,
        groups::{Group, links},
    },
    people::friends::{FriendError, FriendState, invitations, roster, tickets},
    publishing::attach,
    reading::read,
};

/// An invitation could not be made or accepted.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum InvitationError {
    /// The invitation's checksum is wrong.
    #[error("this invitation is incomplete or damaged; copy the whole link, or ask for it again")]
    Damaged,
    /// The invitation has expired.
    #[error("this invitation has expired, or this computer's clock is wrong; ask for a new one")]
    Expired,
    /// The invitation is the user's own.
    #[error("this is your own invitation; send it to someone else")]
    Own,
    /// There is no [`MirrorOffer`] to take.
    #[error(
        "this invitation has no guest code for another mirror, or your own mirror still responds"
    )]
    NoOffer,
    /// The node's own link is invalid.
    #[error(transparent)]
    Link(LinkError),
    /// See [`ChatError`].
    #[error(transparent)]
    Chat(ChatError),
    /// The mirror has not made or accepted a guest code.
    #[error(transparent)]
    Host(HostError),
}

impl<E: Into<ChatError>> From<E> for InvitationError {
    fn from(error: E) -> Self {
        Self::Chat(error.into())
    }
}

/// A new invitation.
#[derive(Serialize, JsonSchema)]
#[non_exhaustive]
pub struct NewInvitation {
    /// The link. It is a secret: anyone who has it can accept it.
    pub link: String,
    /// When it expires (RFC 3339).
    pub expires: String,
}

ourspace_store::redacted_debug!(NewInvitation);

/// An invitation that the user has received.
#[derive(Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct InvitationView {
    /// The inviter.
    pub account: Account,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// The group's ID, unless it is an invitation to be friends.
    pub group: Option<Peer>,
    /// The group's name.
    pub group_name: Option<String>,
    /// How far it has come.
    pub state: InvitationState,
    /// The inviter's mirror, if the invitation has a guest code and none of this device's mirrors works.
    pub mirror: Option<MirrorOffer>,
}

/// The state of a received invitation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum InvitationState {
    /// The user has not accepted it.
    Open,
    /// The inviter's node has yet to answer.
    Waiting,
    /// It was used before, or arrived too late. The inviter has an ordinary friend request.
    Used,
    /// The user is their friend, or in the group.
    Accepted,
}

/// The handle from [`Node::invitations`]. Methods fail with an [`InvitationError`].
#[derive(Clone, Copy, Debug)]
pub struct Invitations<'n>(&'n Node);

impl Node {
    /// Makes and accepts invitations.
    #[doc(hidden)]
    #[must_use]
    pub fn invitations(&self) -> Invitations<'_> {
        Invitations(self)
    }
}

impl Invitations<'_> {
    /// Whether a text contains an invitation, even a truncated one.
    #[must_use]
    pub fn is_meant(text: &str) -> bool {
        Invitation::is_meant(text)
    }

    /// The link in a pasted message.
    pub fn link_in(text: &str) -> Result<String, InvitationError> {
        let link = find(text)?.encode();
        Ok(match guest_code(text) {
            Some(code) => format!("{link}~{code}"),
            None => link,
        })
    }

    /// Turns the node's invite link into an invitation for one friend, or for anyone to join a group.
    pub fn create(self, link: &str, group: Option<Peer>) -> Result<NewInvitation, InvitationError> {
        self.create_with_lifetime(link, group, tickets::LIFETIME)
    }

    fn create_with_lifetime(
        self,
        link: &str,
        group: Option<Peer>,
        lifetime: Millis,
    ) -> Result<NewInvitation, InvitationError> {
        let own = self.0.account();
        let device = device_key_of(self.0.home()).map_err(FriendError::from)?;
        let chat = group.map(|id| self.0.snapshot()?.chat(id)).transpose()?;
        if chat.is_some_and(|chat| {
            !chat
                .members
                .iter()
                .any(|one| one.account == own && one.admin)
        }) {
            return Err(ChatError::NotAdmin.into());
        }
        let expires = self.0.safe_time() + lifetime;
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let ticket = Ticket::new(
            &*ticket_keys::key(private, &device, group)?,
            expires,
            attach::rng()?.bytes(),
        );
        let group = group.map_or(Ok(None), |id| Group::load(private, id))?;
        let invitation = Invitation {
            link: link.parse().map_err(InvitationError::Link)?,
            name: read::name(&reader, own)?,
            ticket,
            group: group.map(|group| (group.id, group.name().to_owned())),
        };
        Ok(NewInvitation {
            link: self
                .0
                .snapshot()?
                .web_links(own)?
                .invite(&invitation.encode()),
            expires: rfc3339(ticket.expires()),
        })
    }

    /// Creates an invitation that opens the browser app, and admits one guest to the user's mirror.
    ///
    /// It blocks its thread, although it is `async`.
    pub async fn create_for_phone(
        self,
        group: Option<Peer>,
    ) -> Result<NewInvitation, InvitationError> {
        // The mirror has the user's feed, so the link needs no peers.
        let mut new = self.create_with_lifetime(
            &format!("ourspace:{}", self.0.account()),
            group,
            CODE_LIFETIME,
        )?;
        let (app, code) = self
            .0
            .hosts()
            .invite_browser(group)
            .await
            .map_err(InvitationError::Host)?;
        new.link = format!("{app}#{}~{code}", Self::link_in(&new.link)?);
        Ok(new)
    }

    /// Pairs with the mirror that an invitation to the browser app names, unless the device has a mirror.
    ///
    /// It blocks its thread, although it is `async`.
    pub async fn join_mirror(self, text: &str) -> Result<(), InvitationError> {
        self.show(text)?;
        match guest_code(text) {
            Some(code) => self
                .0
                .hosts()
                .add_first(code)
                .await
                .map_err(InvitationError::Host),
            None => Ok(()),
        }
    }

    /// Moves to the mirror that an invitation [offers](InvitationView::mirror).
    ///
    /// It blocks its thread, although it is `async`.
    pub async fn replace_mirror(self, text: &str) -> Result<(), InvitationError> {
        let code = self.show(text)?.mirror.and(guest_code(text));
        let code = code.ok_or(InvitationError::NoOffer)?;
        let paired = self.0.hosts().add_as_guest(code, true).await;
        paired.map_err(InvitationError::Host)
    }

    /// Revokes the unused invitations to be friends, or the links of a group, that this device has made.
    pub fn revoke(self, group: Option<Peer>) -> Result<(), InvitationError> {
        group.map(|id| self.0.snapshot()?.chat(id)).transpose()?;
        self.0
            .hosts()
            .revoke_guest_codes(group)
            .map_err(InvitationError::Host)?;
        Ok(self
            .0
            .home()
            .store()
            .write(|writer| ticket_keys::revoke(writer, group))?)
    }

    /// The invitation in a text. Nobody is contacted.
    pub fn show(self, text: &str) -> Result<InvitationView, InvitationError> {
        let invitation = find(text)?;
        let account = invitation.link.account;
        if account == self.0.account() {
            return Err(InvitationError::Own);
        }
        let state = self.state(&invitation)?;
        if state == InvitationState::Open && invitation.ticket.expires() < self.0.safe_time() {
            return Err(InvitationError::Expired);
        }
        let reader = self.0.home().store().read()?;
        if reader.denies_account(account)? {
            return Err(MessageError::Blocked(account).into());
        }
        if reader.is_placeholder(account)? {
            return Err(FriendError::NotAPerson.into());
        }
        let known = Some(read::name(&reader, account)?).filter(|name| !name.is_empty());
        let (group, group_name) = invitation.group.map(|(id, name)| (id.peer(), name)).unzip();
        Ok(InvitationView {
            account,
            display_name: known.unwrap_or(invitation.name),
            group,
            group_name,
            state,
            mirror: guest_code(text)
                .map_or(Ok(None), |code| self.0.hosts().offer(code))
                .map_err(InvitationError::Host)?,
        })
    }

    fn state(self, invitation: &Invitation) -> Result<InvitationState, InvitationError> {
        let own = self.0.account();
        let inviter = invitation.link.account;
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        if let Some((id, _)) = invitation.group {
            let group = Group::load(private, id.peer())?.unwrap_or_default();
            if links::was_removed(&group, own) {
                return Err(ChatError::NotInGroup.into());
            }
            return Ok(if group.has(own) && group.state(own) == ChatState::Joined {
                InvitationState::Accepted
            } else if links::unanswered(private, own, &group)? == Some((inviter, invitation.ticket))
            {
                InvitationState::Waiting
            } else {
                InvitationState::Open
            });
        }
        let is_refused = tickets::is_refused(private, inviter, invitation.ticket)?;
        Ok(match (roster::state_of(private, inviter)?, is_refused) {
            (Some(FriendState::Friends), _) => InvitationState::Accepted,
            (Some(FriendState::Requested), Some(true)) => InvitationState::Used,
            (Some(FriendState::Requested), Some(false)) => InvitationState::Waiting,
            _ => InvitationState::Open,
        })
    }

    /// Accepts the invitation in a text.
    pub fn accept(self, text: &str) -> Result<InvitationView, InvitationError> {
        let node = self.0;
        let view = self.show(text)?;
        if view.state != InvitationState::Open {
            return Ok(view);
        }
        let Invitation {
            link,
            ticket,
            group,
            ..
        } = find(text)?;
        let home = node.home();
        let now = node.now();
        if let Some((id, name)) = group {
            contacts::refresh(home, node.account(), now)?;
            node.change_messages(|writer| {
                links::join(home, writer, now, link.account, id, &name, ticket)
            })?;
        } else {
            invitations::accept(home, now, link.account, ticket)?;
        }
        if !view.display_name.is_empty() {
            home.store()
                .write(|writer| writer.tell_name(link.account, &view.display_name, now))?;
        }
        node.changed(Ok(()))?;
        node.dial_link(link.peers());
        node.daemon().find(
            link.account,
            Vec::from_iter(link.onion().map(|onion| onion.url())),
        );
        self.show(text)
    }

    /// Accepts the text if it is an invitation to be friends, and ignores any other.
    pub fn accept_friendship(self, text: &str) -> Result<(), InvitationError> {
        if Self::is_meant(text) && find(text)?.group.is_none() {
            self.accept(text)?;
        }
        Ok(())
    }

    /// Processes the friend requests and the requests to join a group that came with the user's tickets.
    pub(super) fn answer(self) -> Result<(), ChatError> {
        let node = self.0;
        if let Some(friends) = invitations::answer(node.home(), || node.safe_time())? {
            node.changed(Ok(()))?;
            friends
                .into_iter()
                .for_each(|account| node.daemon().find(account, Vec::new()));
        }
        if links::has_applicants(node.home().store().read()?.private()?)? {
            let now = node.safe_time();
            node.change_messages(|writer| links::admit(node.home(), writer, now))?;
            node.daemon().wake(Wake::Changed);
        }
        Ok(())
    }
}

fn find(text: &str) -> Result<Invitation, InvitationError> {
    Invitation::find(text).ok_or(InvitationError::Damaged)
}

fn guest_code(text: &str) -> Option<&str> {
    let start = text.find("~ourspace-mirror:")? + 1;
    text.get(start..)?.split_whitespace().next()
}
