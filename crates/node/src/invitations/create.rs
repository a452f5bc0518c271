//! Making an invitation.

use ourspace_e2ee::{
    group::{LinkMirror, LinkTerms},
    invitation::{Invitation, Ticket},
    link_keys,
};
use ourspace_protocol::{
    host::{
        Blob, PairingCode,
        invitation::{LinkId, MAX_LIFETIME, MAX_USES},
    },
    link::Link,
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_wallet::SecretKey;
use schemars::JsonSchema;
use serde::Serialize;

use super::{InvitationError, Result, find, guest_code, with_code};
use crate::{
    handle::{Invitations, daemon::Wake, offload::offload},
    home::ticket_keys,
    hosting::client::{self, Host},
    identity::device_key_of,
    people::{
        friends::{FriendError, tickets},
        links::{Issued, ManagedLink},
    },
    publishing::attach,
    reading::read,
};

const MINUTE: Millis = 60_000;
/// The most addresses of its mirror that a link names.
const MIRROR_ADDRESSES: usize = 3;

/// The choices for a new invitation. By default it admits one friend, or anyone to a group, for 14 days.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LinkOptions {
    /// The group or community that it leads to.
    pub group: Option<Peer>,
    /// How many people it admits.
    pub uses: Option<u32>,
    /// For how long it is valid.
    pub lifetime: Option<Millis>,
    /// Whether each person has to be approved.
    pub approve: bool,
    /// Whether a new friend may read earlier friends-only posts.
    pub history: bool,
}

impl LinkOptions {
    /// The default for a group, or for one friend.
    #[must_use]
    pub fn to(group: Option<Peer>) -> Self {
        Self {
            group,
            ..Self::default()
        }
    }

    /// Fails if a choice is beyond its limit.
    pub fn check(&self) -> Result<()> {
        if self
            .uses
            .is_some_and(|uses| !(1..=MAX_USES).contains(&uses))
        {
            Err(InvitationError::Uses)
        } else if self
            .lifetime
            .is_some_and(|time| !(1..=MAX_LIFETIME).contains(&time))
        {
            Err(InvitationError::Lifetime)
        } else if self.history && self.group.is_some() {
            Err(InvitationError::GroupHistory)
        } else {
            Ok(())
        }
    }
}

/// A new invitation.
#[derive(Serialize, JsonSchema)]
pub struct NewInvitation {
    /// Its ID, for revoking it.
    pub id: String,
    /// The link to share, which works on every device. It is a secret: anyone who has it can accept it. It is
    /// short if your mirror has the invitation, and else the same as `link`.
    pub url: String,
    /// The long form, which also works without that mirror.
    pub link: String,
    /// When it expires (RFC 3339).
    pub expires: String,
    /// Whether your mirror has it, so that people can join while you are offline.
    pub on_mirror: bool,
    /// How many more people your mirror takes as your guests; null without a mirror that keeps invitations.
    pub places: Option<u32>,
}

ourspace_store::redacted_debug!(NewInvitation);

impl Invitations<'_> {
    /// The mirror that keeps new links. A Tor-only account names none, because its address could identify the user.
    fn mirror(self) -> Result<Option<Host>> {
        if self.0.home().is_tor_only()? {
            return Ok(None);
        }
        let mut all = client::for_links(&self.0.home().store().read()?)?;
        all.retain(Host::is_usable);
        Ok(all
            .into_iter()
            .min_by_key(|host| (host.successor.is_some(), host.app().is_none())))
    }

    /// How many more people the user's mirror takes as their guests; `None` without one that keeps links.
    pub async fn places(self) -> Result<Option<u32>> {
        offload!(self.0, [], |node| node.invitations().places());
        let Some(host) = self.mirror()? else {
            return Ok(None);
        };
        if !host.is_unreachable()
            && let Err(error) = self.0.hosts().refresh(&host.peer).await
        {
            tracing::debug!(%error, "could not ask the mirror for its free places");
        }
        self.known_places()
    }

    /// The free guest places that the mirror last reported.
    pub fn known_places(self) -> Result<Option<u32>> {
        Ok(self.mirror()?.and_then(|host| host.response.guests))
    }

    /// Turns the node's invite link into an invitation, and has the user's mirror keep that.
    pub async fn create(self, link: &str, options: LinkOptions) -> Result<NewInvitation> {
        offload!(self.0, [link], |node| node
            .invitations()
            .create(&link, options));
        let id = self.issue(options, link)?;
        self.publish(id).await
    }

    /// The link for the Invite page, which stays the same until it is used or [handed out](Self::hand_out). A group
    /// gets only its first link this way, so that none appears unasked after a revocation.
    pub async fn spare(self, link: &str, group: Option<Peer>) -> Result<Option<NewInvitation>> {
        offload!(self.0, [link], |node| node
            .invitations()
            .spare(&link, group));
        self.check_admin(group)?;
        if let Some(id) = self.find_spare(group)? {
            return self.describe(&id, Some(link)).map(Some);
        }
        let all = self
            .0
            .home()
            .store()
            .read()?
            .private()?
            .documents::<ManagedLink>()?;
        if all
            .iter()
            .any(|one| one.group.is_some_and(|id| Some(id.peer()) == group))
        {
            return Ok(None);
        }
        let id = self.issue(LinkOptions::to(group), link)?;
        self.update(&id, |link| {
            link.issued.iter_mut().for_each(|one| one.is_spare = true);
        })?;
        self.publish(id).await.map(Some)
    }

    fn find_spare(self, group: Option<Peer>) -> Result<Option<LinkId>> {
        let mirror = self.mirror()?.map(|host| host.peer);
        let now = self.0.now();
        let mut all = self.open_links(group)?;
        all.retain(|(link, view)| {
            let is_free = |one: &Issued| match group {
                // A group's link is meant for many people, so the newest one will do, even if it was shared.
                Some(_) => view.uses.is_none_or(|uses| uses > 1 && view.used < uses),
                None => {
                    one.is_spare
                        && link.group.is_none()
                        && link.created.abs_diff(now) < tickets::LIFETIME / 2
                }
            };
            link.issued.as_ref().is_some_and(is_free)
                && link.terms.mirror.as_ref().map(|one| &one.peer) == mirror.as_ref()
        });
        Ok(all.pop().map(|(link, _)| link.terms.id))
    }

    /// Notes that the user has copied or shared a link, so that the Invite page makes another.
    pub fn hand_out(self, id: &str) -> Result<()> {
        self.update(&self.find(id)?.terms.id, |link| {
            link.issued.iter_mut().for_each(|one| one.is_spare = false);
        })
    }

    /// A link that this device has made, with the peers that the node's invite link has now.
    pub fn made(self, id: &str, link: &str) -> Result<NewInvitation> {
        self.describe(&self.find(id)?.terms.id, Some(link))
    }

    /// Makes and stores a new link with the peers of the node's `invite` link.
    fn issue(self, options: LinkOptions, invite: &str) -> Result<LinkId> {
        options.check()?;
        self.check_admin(options.group)?;
        let group = self.moderated(options.group)?;
        let community = options
            .group
            .and_then(|id| self.0.snapshot().ok()?.community(id).ok());
        let is_community = community.is_some();
        let is_private = community.is_some_and(|view| view.private);
        if is_community && options.approve {
            return Err(InvitationError::CommunityApproval);
        }
        let node = self.0;
        let own = self.0.account();
        let now = node.safe_time();
        let mut rng = attach::rng()?;
        let reader = node.home().store().read()?;
        let private = reader.private()?;
        // A log has the link key. A friend's ticket counts only on the device that can check its tag.
        let key = match group {
            Some(_) => rng.key().0.into(),
            None => {
                let device = device_key_of(node.home()).map_err(FriendError::from)?;
                ticket_keys::key(private, &device, None)?
            }
        };
        let expires = match options.lifetime {
            Some(lifetime) => now + lifetime,
            None => (now + tickets::LIFETIME) / MINUTE * MINUTE,
        };
        let ticket = Ticket::new(&key, expires.next_multiple_of(MINUTE), rng.bytes());
        let secret = ticket.short_secret();
        let invitation = Invitation {
            link: Link::new(own, [""; 0]),
            name: read::name(&reader, own)?,
            ticket,
            group: group.clone(),
            is_community,
            is_private,
        };
        drop(reader);

        let code = self.mirror()?.map(|host| {
            let mut addresses = host.response.addresses;
            // A phone needs the WebSocket address, and a DNS name outlasts the others.
            addresses.sort_by_key(|one| (!one.contains("/tls/ws"), !one.starts_with("/dns")));
            addresses.truncate(MIRROR_ADDRESSES);
            PairingCode::new(secret.guest_secret(), host.peer, addresses)
        });
        let (link, kept) = self.encode(invitation, invite, code.as_ref())?;
        let sealed = link_keys::seal(&secret.key(), &[], kept.as_bytes());
        let terms = LinkTerms {
            key: SecretKey::from_bytes(&ticket.link_key().0)
                .map_err(|_| InvitationError::Damaged)?
                .address(),
            id: secret.id(),
            uses: options.uses.or(group.is_none().then_some(1)),
            expires,
            approve: options.approve,
            mirror: code.map(|code| LinkMirror {
                peer: code.peer,
                addresses: code.addresses,
                token: rng.key(),
                log_key: ticket.log_key(),
            }),
        };
        let mut row = ManagedLink::new(terms, group.map(|(id, _)| id), own, now);
        row.is_community = is_community;
        row.history = options.history;
        row.issued = Some(Issued {
            ticket,
            link,
            sealed: Blob(sealed.map_err(FriendError::from)?),
            is_registered: false,
            url: None,
            is_spare: false,
        });
        self.store_new(&row, ticket).map(|()| row.terms.id)
    }

    /// The long form of a new link, and the form that its mirror keeps.
    fn encode(
        self,
        mut invitation: Invitation,
        invite: &str,
        code: Option<&PairingCode>,
    ) -> Result<(String, String)> {
        let node = self.0;
        let own = node.account();
        // A link to a log also works through its other mirrors.
        let mut mirrors = Vec::new();
        if let Some((id, _)) = &invitation.group {
            mirrors = node
                .communities()
                .mirror_addresses(*id)
                .map_err(InvitationError::Community)?;
            invitation.link = Link::new(own, mirrors.iter().map(String::as_str));
        }
        // The mirror has the user's feed, so the form that it keeps needs no peers.
        let bare = invitation.encode();
        invitation.link = invite.parse().map_err(InvitationError::Link)?;
        if !mirrors.is_empty() {
            let own_peers = invitation.link.peers().iter().map(|one| one.as_str());
            invitation.link = Link::new(
                own,
                mirrors.iter().map(String::as_str).take(2).chain(own_peers),
            );
        }
        let link = node
            .snapshot()?
            .web_links(own)?
            .invite(&invitation.encode());
        Ok((with_code(link, code), with_code(bare, code)))
    }

    /// Stores a new link, and for a group or a community signs its authorization.
    fn store_new(self, row: &ManagedLink, ticket: Ticket) -> Result<()> {
        let Some(id) = row.group else {
            return self.write(|_, writer| Ok(writer.private().put_document(row)?));
        };
        let created = self.0.communities().edit(id, |editor| {
            if !row.is_community {
                editor.check_new_link()?;
            }
            editor.create_link(&row.terms, ticket)?;
            Ok(editor.ledger.writer.private().put_document(row)?)
        });
        created.map_err(InvitationError::of_log)
    }

    /// Gives a new link to its mirror. If that fails, the running node tries again.
    async fn publish(self, id: LinkId) -> Result<NewInvitation> {
        if self.mirror()?.is_some_and(|host| !host.is_unreachable())
            && let Err(error) = self.sync_link(id, false).await
        {
            tracing::debug!(%error, "could not give a new link to the mirror");
        }
        self.0.daemon().wake(Wake::Changed);
        let link = self.load(&id)?;
        if let Some(community) = link.group.filter(|_| link.terms.mirror.is_some()) {
            self.0.communities().deliver(community).await;
        }
        self.describe(&id, None)
    }

    /// A link of this device's. With the node's invite link, its long form gets the current peers.
    fn describe(self, id: &LinkId, current: Option<&str>) -> Result<NewInvitation> {
        let link = self.load(id)?;
        let mut issued = link.issued.clone().ok_or(InvitationError::NoLink)?;
        if let Some(current) = current
            .filter(|_| link.group.is_none() || !link.is_community && link.terms.mirror.is_none())
        {
            let invitation = Invitation {
                link: current.parse().map_err(InvitationError::Link)?,
                ..find(&issued.link)?
            };
            let web_links = self.0.snapshot()?.web_links(self.0.account())?;
            issued.link = with_code(
                web_links.invite(&invitation.encode()),
                guest_code(&issued.link),
            );
        }
        Ok(NewInvitation {
            id: link.short_id(),
            url: issued.url.unwrap_or_else(|| issued.link.clone()),
            link: issued.link,
            expires: rfc3339(link.terms.expires),
            on_mirror: issued.is_registered,
            places: self.known_places()?,
        })
    }
}
