//! Invitations to be friends, and the links of groups (spec 16.10, 16.11).
//!
//! ```text
//! create        makes a link
//! manage        lists and revokes links, and approves those who use them
//! join          accepts a link
//! sync          keeps links in step with their mirrors
//! communities   what differs for the link of a community or a group
//! ```

mod communities;
mod create;
mod join;
mod manage;
pub(crate) mod sync;

use ourspace_e2ee::{invitation::Invitation, link_keys::ShortLink};
use ourspace_protocol::{
    account::Account,
    host::{
        PairingCode,
        invitation::{Denial, LinkId},
    },
    link::LinkError,
    tox::Peer,
};
use ourspace_store::Writer;
use schemars::JsonSchema;
use serde::Serialize;

pub use self::{
    create::{LinkOptions, NewInvitation},
    manage::{LinkRequest, OpenLink},
};
use crate::{
    communities::CommunityError,
    handle::{Invitations, daemon::Wake, offload::offload},
    home::Home,
    hosting::{HostError, MirrorOffer, server::operator},
    messages::{ChatError, MessageError},
    people::{
        friends::{FriendError, FriendState, roster, tickets},
        links::{AcceptedLink, ManagedLink},
    },
    reading::read,
};

type Result<T> = std::result::Result<T, InvitationError>;

/// An invitation could not be made or accepted.
#[derive(Debug, thiserror::Error)]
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
    /// The browser app has no mirror, so an acceptance could not leave it.
    #[error(
        "this invitation comes without a mirror, which the browser app needs; ask for a new one"
    )]
    NeedsMirror,
    /// The link does not admit the user.
    #[error(transparent)]
    Denied(Denial),
    /// The link for a mirror's operator no longer works.
    #[error(
        "this link was used or has expired; `ourspace host operator` on the mirror prints a new one"
    )]
    Claimed,
    /// The number of uses is out of range.
    #[error("a link can admit 1 to 1,000 people")]
    Uses,
    /// The lifetime is.
    #[error("a link can be valid for 1 second to 180 days")]
    Lifetime,
    /// Earlier posts were to be included in a group's link.
    #[error("only an invitation to be friends can include earlier posts")]
    GroupHistory,
    /// A community's link was to need approval.
    #[error(
        "anyone with a community's link can read it, so the link cannot ask for approval; to hold a newcomer's first post, run `ourspace community edit ID --posting approved`"
    )]
    CommunityApproval,
    /// A Join button needs a short link.
    #[error("a Join button needs a mirror of yours that is within reach and has a web server")]
    NoShortLink,
    #[error(transparent)]
    Community(CommunityError),
    /// No link has that ID.
    #[error("no such link; `ourspace invite list` shows their IDs")]
    NoLink,
    /// Nobody, or not that account, waits for approval.
    #[error("no such request; `ourspace invite list` shows who is waiting")]
    NoRequest,
    /// The applicant was removed from the group, or is blocked.
    #[error(
        "no link admits someone who was removed or is blocked; add them by their address instead"
    )]
    Banned,
    /// The node's own link is invalid.
    #[error(transparent)]
    Link(LinkError),
    #[error(transparent)]
    Chat(ChatError),
    /// A mirror has failed or refused.
    #[error(transparent)]
    Host(HostError),
    /// The mirror of a short link has not answered.
    #[error(transparent)]
    NotFetched(HostError),
}

impl<E: Into<ChatError>> From<E> for InvitationError {
    fn from(error: E) -> Self {
        Self::Chat(error.into())
    }
}

impl InvitationError {
    /// An error of a community's or a group's log.
    fn of_log(error: CommunityError) -> Self {
        match error {
            CommunityError::Chat(error) => Self::Chat(error),
            error => Self::Community(error),
        }
    }
}

impl From<HostError> for InvitationError {
    fn from(error: HostError) -> Self {
        Self::Host(error)
    }
}

impl From<Denial> for InvitationError {
    fn from(denial: Denial) -> Self {
        Self::Denied(denial)
    }
}

/// An invitation that the user has received.
#[derive(Debug, Serialize, JsonSchema)]
pub struct InvitationView {
    /// The inviter.
    pub account: Account,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// The group's ID, if it is an invitation to one.
    pub group: Option<Peer>,
    /// The community's ID, if it is an invitation to one. `group` is then null.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community: Option<Peer>,
    /// Present if the link says that its community is end-to-end encrypted.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub private: bool,
    /// The name of the group or community.
    pub group_name: Option<String>,
    /// How far it has come.
    pub state: InvitationState,
    /// Why it was refused. It is then `open` again.
    pub refusal: Option<Denial>,
    /// Whether it is `waiting` for the inviter or an admin to approve the user.
    pub awaits_approval: bool,
    /// Whether the user's acceptance has yet to leave this device.
    pub unsent: bool,
    /// The inviter's mirror, if the invitation has a guest code and none of this device's mirrors works.
    pub mirror: Option<MirrorOffer>,
    /// The inviter's mirror, if the user has none and can become its guest by accepting.
    pub place: Option<MirrorOffer>,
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

/// An [`InvitationState`] with the fields of the view that qualify it.
struct Progress {
    state: InvitationState,
    refusal: Option<Denial>,
    awaits_approval: bool,
}

impl Progress {
    fn of(state: InvitationState) -> Self {
        Self {
            state,
            refusal: None,
            awaits_approval: false,
        }
    }

    fn refused(refusal: Option<Denial>) -> Self {
        Self {
            refusal,
            ..Self::of(InvitationState::Open)
        }
    }
}

/// Methods fail with an [`InvitationError`].
/// Those that change something take the write lock only briefly,
/// so the data directory may be open for reading only.
impl Invitations<'_> {
    /// Whether a text contains an invitation or an operator's link, even a truncated one.
    #[must_use]
    pub fn is_meant(text: &str) -> bool {
        Invitation::is_meant(text) || ShortLink::is_meant(text) || text.contains(operator::PREFIX)
    }

    /// Whether the link in a text has to be [resolved](Self::resolve) first.
    #[must_use]
    pub fn is_short(text: &str) -> bool {
        Self::short_link_in(text).is_ok_and(|short| short.is_some())
    }

    /// The link in a pasted message, in the form that it has there.
    pub fn link_in(text: &str) -> Result<String> {
        if let Some(short) = Self::short_link_in(text)? {
            return Ok(short.encode());
        }
        let text = &Invitation::unwrapped(text).unwrap_or_else(|| text.to_owned());
        let link = match Self::operator_code(text) {
            Some(_) => operator::PREFIX.to_owned(),
            None => find(text)?.encode(),
        };
        Ok(with_code(link, guest_code(text)))
    }

    /// Moves to the mirror that an invitation [offers](InvitationView::mirror).
    pub async fn replace_mirror(self, text: &str) -> Result<()> {
        offload!(self.0, [text], |node| node
            .invitations()
            .replace_mirror(&text));
        let code = self.show(text)?.mirror.and(guest_code(text));
        let code = code.ok_or(InvitationError::NoOffer)?;
        Ok(self.0.hosts().add_as_guest(code, true).await?)
    }

    /// The invitation in a text with its long form. Nobody is contacted.
    pub fn show(self, text: &str) -> Result<InvitationView> {
        let invitation = find(text)?;
        let account = invitation.link.account;
        if account == self.0.account() {
            return Err(InvitationError::Own);
        }
        let Progress {
            state,
            refusal,
            awaits_approval,
        } = self.progress(&invitation)?;
        if state == InvitationState::Open
            && refusal.is_none()
            && invitation.ticket.expires() < self.0.safe_time()
        {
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
        // A request is encrypted to the inviter's devices, which only their record names.
        let unsent = state == InvitationState::Waiting
            && !awaits_approval
            && (invitation.group.is_some()
                || reader.heads(account)?.newest().is_none()
                || reader.notice_recipients()?.contains(&(account, true)));
        let hosts = self.0.hosts();
        let is_answered = state != InvitationState::Open && !awaits_approval;
        let code = guest_code(text).and_then(|code| code.parse::<PairingCode>().ok());
        let place = join::own_code(&invitation, text).filter(|_| !is_answered);
        let (group, group_name) = invitation.group.map(|(id, name)| (id.peer(), name)).unzip();
        Ok(InvitationView {
            account,
            display_name: known.unwrap_or(invitation.name),
            group: group.filter(|_| !invitation.is_community),
            community: group.filter(|_| invitation.is_community),
            private: invitation.is_private,
            group_name,
            state,
            refusal,
            awaits_approval,
            unsent,
            mirror: code.map_or(Ok(None), |code| hosts.offer(&code, is_answered))?,
            place: place.map_or(Ok(None), |code| hosts.place(&code))?,
        })
    }

    /// The links that the user has accepted, and that wait for approval or were refused lately. Each comes with its
    /// long form.
    pub fn undecided(self) -> Result<Vec<(String, InvitationView)>> {
        let all = self
            .0
            .home()
            .store()
            .read()?
            .private()?
            .documents::<AcceptedLink>()?;
        let shown = all.into_iter().filter_map(|one| {
            let view = self.show(&one.link).ok()?;
            (view.awaits_approval || view.refusal.is_some()).then_some((one.link, view))
        });
        Ok(shown.collect())
    }

    fn progress(self, invitation: &Invitation) -> Result<Progress> {
        use InvitationState::{Accepted, Open, Used, Waiting};
        if let Some((id, _)) = &invitation.group {
            return match self.other_request(*id, invitation.ticket)? {
                Some(_) => Ok(Progress::of(Open)),
                None => self.community_state(*id),
            };
        }
        let inviter = invitation.link.account;
        let ticket = invitation.ticket;
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let link = private.document::<AcceptedLink>(&ticket.short_secret().id())?;
        let denial = link.as_ref().and_then(|link| link.denial);
        let awaits_approval = link.is_some_and(|link| link.awaits_approval);
        let is_refused = tickets::is_refused(private, inviter, ticket)?;
        let state = match (roster::state_of(private, inviter)?, is_refused) {
            (Some(FriendState::Friends), _) => Accepted,
            (Some(FriendState::Requested), Some(true)) => Used,
            (Some(FriendState::Requested), Some(false)) if denial == Some(Denial::UsedUp) => Used,
            (Some(FriendState::Requested), Some(false)) => Waiting,
            _ => Open,
        };
        Ok(match state {
            Open | Waiting if denial.is_some() => Progress::refused(denial),
            Open | Waiting if awaits_approval => Progress {
                awaits_approval,
                ..Progress::of(Waiting)
            },
            state => Progress::of(state),
        })
    }

    fn check_admin(self, group: Option<Peer>) -> Result<()> {
        match self.moderated(group)?.is_some() == group.is_some() {
            true => Ok(()),
            false => Err(ChatError::Unknown.into()),
        }
    }

    fn load(self, id: &LinkId) -> Result<ManagedLink> {
        let link = self.0.home().store().read()?.private()?.document(id)?;
        link.ok_or(InvitationError::NoLink)
    }

    fn update(self, id: &LinkId, change: impl FnOnce(&mut ManagedLink)) -> Result<()> {
        self.write(|_, writer| Ok(ManagedLink::update(writer.private(), id, change)?))
    }

    /// Runs a transaction, and tells the running node and its clients.
    fn write<T>(self, job: impl FnOnce(&Home, &Writer<'_>) -> Result<T>) -> Result<T> {
        let value = self
            .0
            .writable(|node| node.messages().write(|writer| job(node.home(), writer)))?;
        self.0.daemon().wake(Wake::Changed);
        self.0.refresh_clients();
        Ok(value)
    }
}

fn find(text: &str) -> Result<Invitation> {
    Invitation::find(text).ok_or(InvitationError::Damaged)
}

fn with_code(link: String, code: Option<impl std::fmt::Display>) -> String {
    match code {
        Some(code) => format!("{link}~{code}"),
        None => link,
    }
}

fn guest_code(text: &str) -> Option<&str> {
    let start = text.find("~ourspace-mirror:")? + 1;
    text.get(start..)?.split_whitespace().next()
}
