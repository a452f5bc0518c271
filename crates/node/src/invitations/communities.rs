//! The links of communities and groups (spec 19.8). A holder of the log counts their uses.

use ourspace_e2ee::{
    community::Body,
    group::{GroupId, LinkTerms},
    invitation::{Invitation, Ticket},
};
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    account::Account,
    host::{PairingCode, invitation::MAX_LIFETIME},
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Private, Selection};
use ourspace_wallet::SecretKey;

use super::{InvitationError, InvitationState, LinkOptions, Progress, Result, guest_code};
use crate::{
    communities::{
        CommunityError, CommunityView, MemberState,
        entering::use_link,
        ledger,
        ledger::Ledger,
        membership::{self, Membership, id_of},
        progress::HolderState,
        view,
    },
    handle::{Invitations, offload::offload},
    home::held::Scope,
    messages::{ChatError, ChatState, groups, groups::Group},
    people::{friends::FriendError, links::ManagedLink},
    publishing::{
        attach,
        clearance::{Clearance, Heard},
    },
    waiting::{self, Action},
};

/// A link as its community's entries have it.
pub(super) struct CommunityLink {
    pub(super) name: String,
    pub(super) used: usize,
    /// Whether it needs approval, as it does after a ban.
    pub(super) approve: bool,
    /// Those who wait for that, since when, and the names that they give.
    pub(super) requests: Vec<(Account, Millis, Option<String>)>,
}

impl Invitations<'_> {
    /// The user's community or group with the ID that a link has as its group.
    pub(super) fn community(self, id: Option<Peer>) -> Result<Option<CommunityView>> {
        match id.map(|id| self.0.snapshot()?.log(id)) {
            None | Some(Err(CommunityError::NotFound)) => Ok(None),
            Some(view) => view.map(Some).map_err(InvitationError::Community),
        }
    }

    pub(super) fn community_state(self, id: GroupId) -> Result<Progress> {
        let Some(view) = self.community(Some(id.peer()))? else {
            let group = Group::load(self.0.home().store().read()?.private()?, id.peer())?;
            return match group.is_some_and(|group| group.state == ChatState::Removed) {
                true => Err(ChatError::NotInGroup.into()),
                false => Ok(Progress::of(InvitationState::Open)),
            };
        };
        Ok(match view.state {
            MemberState::Joining => Progress {
                awaits_approval: view.awaits_approval,
                ..Progress::of(InvitationState::Waiting)
            },
            MemberState::Refused => Progress::refused(view.refusal),
            MemberState::NotAdmitted => Progress::of(InvitationState::Open),
            MemberState::Member | MemberState::Moderator => Progress::of(InvitationState::Accepted),
            MemberState::Banned => return Err(InvitationError::Community(CommunityError::Banned)),
        })
    }

    /// The user's membership that waits for an answer, if they have asked with another link than this.
    pub(super) fn other_request(self, id: GroupId, ticket: Ticket) -> Result<Option<Membership>> {
        let link =
            SecretKey::from_bytes(&ticket.link_key().0).map_err(|_| InvitationError::Damaged)?;
        let known = Membership::load(self.0.home().store().read()?.private()?, id)?;
        Ok(known.filter(|known| {
            (known.awaits_approval || known.joining.is_some() && known.denial.is_none())
                && known
                    .shared
                    .pass
                    .is_some_and(|pass| pass.link != link.address())
        }))
    }

    /// Stores a membership that a holder has yet to accept.
    pub(super) fn accept_community(self, invitation: &Invitation, text: &str) -> Result<()> {
        let (id, name) = invitation.group.as_ref().ok_or(InvitationError::Damaged)?;
        let now = self.0.safe_time();
        let mut rng = attach::rng()?;
        let code = guest_code(text).and_then(|code| code.parse::<PairingCode>().ok());
        let counter = code.as_ref().map(|code| code.peer.clone());
        let peers = invitation
            .link
            .peers()
            .iter()
            .map(|one| one.as_str().to_owned());
        let addresses = code
            .into_iter()
            .flat_map(|code| code.addresses)
            .chain(peers);
        let begun = self.0.communities().write(|writer| {
            let known = Membership::load(writer.private(), *id)?;
            if Group::is_taken(writer.private(), *id)? {
                return Err(CommunityError::Chat(ChatError::Unknown));
            }
            if known.is_none() {
                membership::forget(writer, *id)?;
            }
            let mut new = known.unwrap_or_else(|| match invitation.is_community {
                true => Membership::new(*id, name, now),
                false => Membership::of_group(*id, name, now),
            });
            new.shared.is_private |= invitation.is_private;
            // A moderator's answer to the earlier request must not end this membership.
            new.shared.salt.take_if(|_| new.awaits_approval);
            new.counter = counter;
            new.set_addresses(addresses.collect());
            use_link(&mut new, self.0.account(), invitation.ticket, &mut rng, now)
                .map_err(FriendError::from)?;
            new.begin(writer.private())?;
            let ledger = Ledger::open(writer, self.0.account(), *id, now)?;
            Ok(ledger.map_or(Ok(()), |mut ledger| ledger.describe_group())?)
        });
        begun.map_err(InvitationError::of_log)
    }

    /// Has a group's link tell its maker that none of its holders has answered.
    pub(super) fn ask_maker(self, invitation: &Invitation) -> Result<()> {
        let from = invitation.link.account;
        self.write(|_, writer| {
            let private = writer.private();
            let id = invitation.group.as_ref().ok_or(InvitationError::Damaged)?.0;
            let Some(Membership { shared, .. }) = Membership::load(private, id)? else {
                return Ok(());
            };
            if let Some((mut group, salt)) = Group::load(private, id.peer())?.zip(shared.salt) {
                Membership::update(private, id, |one| one.has_asked_maker = true)?;
                group.invitation = Some(groups::Invitation { from, salt });
                group.pass = shared.pass;
                group.save(private, self.0.account(), self.0.now())?;
            }
            Ok(())
        })
    }

    /// Joins a community, and waits for a holder's answer and the first page. If none is within reach, the running node goes on.
    pub(super) async fn join_community(
        self,
        invitation: &Invitation,
        text: &str,
        takes_place: bool,
    ) -> Result<()> {
        let id = invitation.group.as_ref().ok_or(InvitationError::Damaged)?.0;
        let is_new = self.community(Some(id.peer()))?.is_none();
        let earlier = Group::load(self.0.home().store().read()?.private()?, id.peer())?;
        let request = self.other_request(id, invitation.ticket)?;
        self.accept_community(invitation, text)?;
        let update = |change: &dyn Fn(&mut Membership)| {
            self.write(|_, writer| Ok(Membership::update(writer.private(), id, change)?))
        };
        if takes_place && guest_code(text).is_some() {
            update(&|membership| membership.begin_pairing(self.0.now()))?;
        }
        let is_answered = || {
            self.0.snapshot().is_ok_and(|snapshot| {
                let has_posts = || {
                    snapshot
                        .community_timeline(id.peer(), None, 1)
                        .is_ok_and(|page| !page.hits.is_empty())
                };
                snapshot.log(id.peer()).is_ok_and(|view| match view.state {
                    MemberState::Joining => view.awaits_approval,
                    MemberState::Refused => true,
                    _ => view.has_history || has_posts(),
                })
            })
        };
        if !Box::pin(self.0.communities().sync_now(id, is_answered)).await {
            self.ask_maker(invitation)?;
        }
        if let Some(denial) = self.community_state(id)?.refusal {
            if is_new || request.is_some() {
                self.write(|_, writer| {
                    match &earlier {
                        Some(group) => {
                            group.save(writer.private(), self.0.account(), self.0.now())?
                        }
                        None => Group::forget(writer.private(), id)?,
                    }
                    match &request {
                        Some(request) => writer.private().put_document(request)?,
                        None => membership::forget(writer, id)?,
                    }
                    Ok(())
                })?;
            }
            return Err(denial.into());
        }
        let mut link = self.accepted_link(invitation, text)?;
        link.takes_place = takes_place || IN_BROWSER;
        // A computer needs no place while it waits for approval.
        if !IN_BROWSER && self.community_state(id)?.awaits_approval {
            let code = guest_code(text).filter(|_| takes_place).map(str::to_owned);
            return update(&|membership| membership.guest_code.clone_from(&code));
        }
        // A member can read and post without a mirror of their own.
        if let Err(error) = self.take_place(&link).await {
            tracing::debug!(%error, "could not become a guest of the link's mirror");
        }
        update(&|membership| membership.pairs_until = 0)
    }

    /// What a community says about one of its links, if the user is a moderator and it is open.
    pub(super) fn community_link(
        self,
        private: Private<'_>,
        link: &ManagedLink,
    ) -> Result<Option<CommunityLink>> {
        let Some(row) = link.group.map_or(Ok(None), |id| private.community(id))? else {
            return Ok(None);
        };
        let state = Membership::load(private, row.id)?.and(ledger::state(private, &row)?);
        let Some(state) = state.filter(|state| state.is_moderator(self.0.account())) else {
            return Ok(None);
        };
        let key = link.terms.key;
        let requests = view::requests(private, &row, &state)?
            .into_iter()
            .filter(|one| one.content.pass.is_some_and(|pass| pass.link == key));
        // In the state, a converted link has only the uses that were left.
        let left = state
            .links
            .get(&key)
            .map_or(link.terms.limit(), LinkTerms::limit);
        Ok(Some(CommunityLink {
            used: ledger::uses(private, &row, &state, key)?
                + link.terms.limit().saturating_sub(left) as usize,
            approve: state.links.get(&key).is_some_and(|terms| terms.approve),
            requests: requests
                .map(|one| (one.author, one.date.min(self.0.now()), one.content.name))
                .collect(),
            name: Group::load(private, row.id.peer())?.map_or(row.name, |group| group.name),
        }))
    }

    /// Revokes in their community the links that are marked as revoked, and returns whether that is done.
    ///
    /// A revocation keeps only the members whom this device has seen join, so it first asks the holders. If none
    /// answers, it waits at the gate.
    pub(super) async fn close_community_links(
        self,
        id: GroupId,
        links: &[ManagedLink],
    ) -> Result<bool> {
        let communities = self.0.communities();
        let is_done = || {
            let check = || {
                let reader = self.0.home().store().read()?;
                let private = reader.private()?;
                let row = private.community(id)?.ok_or(InvitationError::NoLink)?;
                let state = ledger::state(private, &row)?.ok_or(InvitationError::NoLink)?;
                // A link's mirror admits people until it has the revocation.
                let mut sent = row.delivered;
                for mirror in links.iter().filter_map(|link| link.terms.mirror.as_ref()) {
                    let progress = HolderState::load(private, &mirror.peer)?.progress;
                    sent = sent.min(progress.get(&id).map_or(0, |one| one.sent));
                }
                let unsent = private.count_community_entries(&row, &Selection::Local(sent))?;
                let is_closed = |link: &ManagedLink| !state.links.contains_key(&link.terms.key);
                Ok::<_, InvitationError>(unsent == 0 && links.iter().all(is_closed))
            };
            check().unwrap_or(false)
        };
        // Nobody can use such a link without reaching this node.
        let is_only_here =
            |link: &ManagedLink| link.issued.is_some() && link.terms.mirror.is_none();
        let has_mirrors = !communities
            .mirror_addresses(id)
            .map_err(InvitationError::Community)?
            .is_empty();
        if links.iter().all(is_only_here) && !has_mirrors {
            let clearance = Clearance::new(Scope::Community(id), Heard::Everything);
            let closed = communities.edit_with(clearance, |editor| editor.close_links(None));
            return closed.map(|()| true).map_err(InvitationError::Community);
        }
        let close = async {
            communities.edit(id, |editor| waiting::track_revocations(editor, None))?;
            self.0.gate().flush(self.0.gate().ask_holders(id).await?)
        };
        Box::pin(close).await.map_err(InvitationError::Community)?;
        let queue = waiting::due(
            self.0.home().store().read()?.private()?,
            Scope::Community(id),
        )?;
        let is_signed = queue.iter().all(|one| one.action != Action::Revoke);
        Ok(is_signed && Box::pin(communities.sync_now(id, is_done)).await)
    }

    /// Makes a link for the Join button of a community's web pages, or revokes it. `link` is the node's invite link.
    pub async fn set_join_button(self, id: Peer, link: &str, is_on: bool) -> Result<()> {
        offload!(self.0, [link], |node| node
            .invitations()
            .set_join_button(id, &link, is_on));
        let not_found = InvitationError::Community(CommunityError::NotFound);
        self.0
            .snapshot()?
            .community(id)
            .map_err(InvitationError::Community)?;
        let (community, _) = self.moderated(Some(id))?.ok_or(not_found)?;
        if !is_on {
            return match self.join_button(community)? {
                Some(link) => self.revoke_one(&link.short_id()).await.map(drop),
                None => Ok(()),
            };
        }
        match self.community(Some(id))? {
            Some(view) if view.private => {
                return Err(InvitationError::Community(CommunityError::NoPage));
            }
            Some(view) if view.join_button => return Ok(()),
            _ => {}
        }
        let options = LinkOptions {
            lifetime: Some(MAX_LIFETIME),
            ..LinkOptions::to(Some(id))
        };
        let new = Box::pin(self.create(link, options)).await?;
        if new.url == new.link {
            self.revoke_one(&new.id).await?;
            return Err(InvitationError::NoShortLink);
        }
        let body = Body::JoinButton {
            link: self.find(&new.id)?.terms.key,
            url: new.url,
        };
        let decided = self
            .0
            .communities()
            .edit(community, |editor| editor.decide(body));
        decided.map_err(InvitationError::Community)
    }

    /// The link that a community has put on its web pages last.
    fn join_button(self, id: GroupId) -> Result<Option<ManagedLink>> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let state = private
            .community(id)?
            .map_or(Ok(None), |row| ledger::state(private, &row))?;
        let key = state
            .and_then(|state| state.join_button.clone())
            .map(|(key, _)| key);
        let mut all = private.documents::<ManagedLink>()?.into_iter();
        Ok(all.find(|link| link.group == Some(id) && Some(link.terms.key) == key))
    }

    /// The ID and the name of a community or a group that the user moderates, if that is what a new link is for.
    pub(super) fn moderated(self, id: Option<Peer>) -> Result<Option<(GroupId, String)>> {
        if let Some(group) = id.map_or(Ok(None), |id| {
            Group::load(self.0.home().store().read()?.private()?, id)
        })? {
            let own = self.0.account();
            let is_admin = group.state(own) == ChatState::Joined
                && group.members.get(&own).is_some_and(|one| one.is_admin);
            return if is_admin {
                Ok(Some((group.id, group.name)))
            } else {
                Err(ChatError::NotAdmin.into())
            };
        }
        let check = |view: CommunityView| match view.state {
            MemberState::Moderator => Ok((id_of(view.id)?, view.name)),
            _ => Err(CommunityError::NotModerator),
        };
        self.community(id)?
            .map(check)
            .transpose()
            .map_err(InvitationError::Community)
    }
}
