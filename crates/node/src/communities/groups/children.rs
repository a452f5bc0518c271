//! The chats inside a community (spec 16.9).

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{
    chat::MessageId,
    community::{Admission, Body, Listing, MAX_CHATS, Parent},
    group::GroupId,
};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, Selection, Writer};

use super::{Result, admins::refuse};
use crate::{
    communities::{
        CommunityError,
        editor::Editor,
        ledger::{self, Ledger},
        membership::{self, Membership},
        parents,
        view::{MemberState, standing},
    },
    messages::{ChatError, ChatState, groups::Group},
    publishing::attach,
};

/// The user's membership of a community, as a chat's entries cite it. It outlasts their departure.
pub(super) fn citation(private: Private<'_>, id: GroupId) -> Result<Option<Parent>> {
    Ok(private
        .document::<Membership>(&id.0)?
        .map(|membership| Parent {
            id,
            admission: Admission::default(),
            pass: membership.shared.pass,
            salt: membership.shared.salt,
        }))
}

/// Fails unless the user is a member of a community.
pub(super) fn check_parent(private: Private<'_>, own: Account, id: GroupId) -> Result<()> {
    match Membership::load(private, id)?.zip(parents::load(private, id)?) {
        Some((membership, (_, state)))
            if matches!(
                standing(Some(&state), &membership, own),
                MemberState::Member | MemberState::Moderator
            ) =>
        {
            Ok(())
        }
        _ => refuse(ChatError::NotInCommunity(own)),
    }
}

/// What the `create` of a new chat says of its community.
pub(crate) fn new_parent(
    private: Private<'_>,
    own: Account,
    id: GroupId,
    admission: Admission,
) -> Result<Parent> {
    check_parent(private, own, id)?;
    let (_, state) = parents::load(private, id)?.ok_or(CommunityError::NotFound)?;
    if admission != Admission::Invitation {
        let mut offered = BTreeSet::from_iter(state.listed.keys().copied());
        offered.extend(
            listings(private, own, id)?
                .into_iter()
                .filter_map(|(id, listing)| listing.map(|_| id)),
        );
        offered.retain(|id| !state.unlisted.contains(id));
        if !state.is_moderator(own) {
            return refuse(ChatError::NotModerator);
        } else if offered.len() >= MAX_CHATS {
            return refuse(ChatError::TooManyChats);
        }
    }
    let cited = citation(private, id)?.ok_or(CommunityError::NotFound)?;
    Ok(Parent { admission, ..cited })
}

/// How a community should list the open chats that the user owns; `None` for one that its last member has left.
fn listings(
    private: Private<'_>,
    own: Account,
    parent: GroupId,
) -> Result<BTreeMap<GroupId, Option<Listing>>> {
    let mut all = BTreeMap::new();
    for group in Group::all(private)? {
        if group.parent != Some(parent) || group.admission == Admission::Invitation {
            continue;
        }
        let listing = Listing {
            everyone: group.admission == Admission::Everyone,
            name: group.name,
        };
        match group.state {
            ChatState::Joined if group.owner == Some(own) => {
                all.extend([(group.id, Some(listing))])
            }
            ChatState::Left if group.members.is_empty() => all.extend([(group.id, None)]),
            _ => {}
        }
    }
    Ok(all)
}

/// The user's community that lists a chat, with the chat's name.
pub(crate) fn find_listed(private: Private<'_>, id: GroupId) -> Result<Option<(GroupId, String)>> {
    for membership in Membership::all(private)?
        .iter()
        .filter(|membership| !membership.shared.is_group)
    {
        if let Some((_, state)) = parents::load(private, membership.id)?
            && let Some(listing) = state.listed.get(&id)
        {
            return Ok(Some((membership.id, listing.name.clone())));
        }
    }
    Ok(None)
}

/// Joins a chat that a community lists. The device then lets itself in at a holder.
pub(crate) fn enter(
    writer: &Writer<'_>,
    own: Account,
    parent: GroupId,
    id: GroupId,
    name: &str,
    now: Millis,
) -> Result<()> {
    let private = writer.private();
    check_parent(private, own, parent)?;
    // A moderator chooses the ID, so it must not take over another conversation.
    if Group::is_taken(private, id)?
        || Group::load(private, id.peer())?.is_some_and(|group| group.parent != Some(parent))
        || Membership::load(private, id)?.is_some_and(|known| known.shared.parent != Some(parent))
    {
        return refuse(ChatError::Unknown);
    }
    membership::forget(writer, id)?;
    let mut new = Membership::of_group(id, name, now);
    new.shared.parent = Some(parent);
    new.shared.salt = Some(MessageId(attach::rng()?.bytes()));
    new.keys.owes_key = true;
    new.begin(private)?;
    Ok(Ledger::open(writer, own, id, now)?.map_or(Ok(()), |mut ledger| ledger.describe_group())?)
}

impl Editor<'_, '_> {
    /// In a community: joins each chat for everyone once.
    pub(crate) fn enter_chats(&mut self) -> Result<()> {
        let Some(state) = self.ledger.state.clone() else {
            return Ok(());
        };
        if !self.is_member()? {
            return Ok(());
        }
        let writer = self.ledger.writer;
        let old = self.membership()?.shared.entered.clone();
        let mut entered = Vec::new();
        for (id, listing) in state
            .listed
            .iter()
            .filter(|(_, listing)| listing.everyone)
            .take(MAX_CHATS)
        {
            let mark = u16::from_be_bytes([id.0[0], id.0[1]]);
            if !old.contains(&mark) && Membership::load(writer.private(), *id)?.is_none() {
                match enter(
                    writer,
                    self.own,
                    self.id,
                    *id,
                    &listing.name,
                    self.ledger.now,
                ) {
                    Err(CommunityError::Chat(ChatError::Unknown | ChatError::TooManyGroups)) => {
                        continue;
                    }
                    result => result?,
                }
            }
            entered.push(mark);
        }
        // A device that cannot read the list yet must not drop the marks.
        if entered.iter().any(|mark| !old.contains(mark)) {
            self.ledger
                .change_membership(|membership| membership.shared.entered = entered)?;
        }
        Ok(())
    }

    /// In a community: a moderator lists the open chats that they own, under their current names.
    pub(crate) fn list_chats(&mut self) -> Result<()> {
        if self.ledger.is_group() || !self.state()?.is_moderator(self.own) {
            return Ok(());
        }
        for (id, listing) in listings(self.ledger.writer.private(), self.own, self.id)? {
            let state = self.state()?;
            // A rename that crossed a moderator's unlisting must not keep the chat listed.
            let listing = listing.filter(|_| !state.unlisted.contains(&id));
            if state.listed.get(&id) != listing.as_ref() {
                let (name, everyone) = listing
                    .map(|listing| (listing.name, listing.everyone))
                    .unwrap_or_default();
                self.decide(Body::Chat { id, name, everyone })?;
            }
        }
        Ok(())
    }

    /// In a community: ends a chat's listing for good. Its members keep the chat.
    pub(crate) fn unlist_chat(&mut self, id: GroupId) -> Result<()> {
        let state = self.state()?;
        match state.listed.contains_key(&id) {
            true => self.decide(Body::Chat {
                id,
                name: String::new(),
                everyone: false,
            }),
            false if state.unlisted.contains(&id) => Ok(()),
            false => Err(CommunityError::NotListed),
        }
    }

    /// In a chat: ends the membership of a user who is banned from its community. Returns whether it has.
    pub(crate) fn end_with_parent(&mut self) -> Result<bool> {
        let writer = self.ledger.writer;
        let parent = self.membership()?.shared.parent;
        let parent = parent.map_or(Ok(None), |id| parents::load(writer.private(), id))?;
        let banning = parent.filter(|(_, state)| state.bans.contains_key(&self.own));
        if let Some((row, _)) = &banning {
            // After an unban, the user is put in the chats for everyone again.
            Membership::update(writer.private(), row.id, |membership| {
                membership.shared.entered.clear()
            })?;
            membership::end(
                writer,
                self.own,
                self.id,
                ChatState::Removed,
                self.ledger.now,
            )?;
        }
        Ok(banning.is_some())
    }

    /// In a chat: fails unless an account can be a member of its community. A public one does not list them all.
    pub(super) fn check_in_parent(&self, account: Account) -> Result<()> {
        let private = self.ledger.writer.private();
        let parent = self.membership()?.shared.parent;
        match parent.map_or(Ok(None), |id| parents::load(private, id))? {
            Some((row, state))
                if state.bans.contains_key(&account)
                    || state.is_private()
                        && !parents::is_listed(private, &row, &state, account)? =>
            {
                refuse(ChatError::NotInCommunity(account))
            }
            _ => Ok(()),
        }
    }

    /// In a chat: the entries that end the memberships of those who have left its community, or are banned there.
    pub(in crate::communities) fn expulsions(&self) -> Result<Vec<Body>> {
        let private = self.ledger.writer.private();
        let chat = self.state()?;
        let Some((row, parent)) = chat
            .parent
            .map_or(Ok(None), |parent| parents::load(private, parent.id))?
        else {
            return Ok(Vec::new());
        };
        let mut ended: BTreeMap<Account, BTreeSet<MessageId>> = BTreeMap::new();
        for key in self.member_key_entries()? {
            let has_left = parents::cited(&key).is_some_and(|cited| parent.has_left(&cited));
            if let Some(salt) = key.content.salt.filter(|_| !chat.has_left(&key))
                && (has_left || parent.is_ousted(key.author))
            {
                ended.entry(key.author).or_default().insert(salt);
            }
        }
        for (account, (salt, _)) in chat.invited() {
            if parent.is_ousted(account) {
                ended.entry(account).or_default().insert(salt);
            }
        }
        ended.remove(&self.own);
        if ended.is_empty() {
            return Ok(Vec::new());
        }
        let causes = private.community_entries(&row, &Selection::StateLog(0), usize::MAX)?;
        let causes = BTreeMap::from_iter(
            causes
                .iter()
                .filter_map(|stored| Some((ledger::shut_out_by(&stored.entry)?, stored.entry.id))),
        );
        let expel = |(account, ends): (Account, BTreeSet<MessageId>)| {
            Some(Body::Expel {
                account,
                ends: ends.into_iter().collect(),
                cause: *causes.get(&account)?,
            })
        };
        Ok(ended.into_iter().filter_map(expel).collect())
    }

    /// In an open chat: its owner keeps the admins in step with the community's moderators.
    pub(super) fn follow_moderators(&mut self) -> Result<()> {
        let chat = self.state()?;
        let parent = chat.parent.filter(|_| chat.is_open());
        let Some((_, parent)) = parent.map_or(Ok(None), |parent| {
            parents::load(self.ledger.writer.private(), parent.id)
        })?
        else {
            return Ok(());
        };
        let mut members = self.group()?.members;
        members.retain(|account, member| *account != self.own && member.has_joined);
        for (&account, member) in &members {
            if parent.is_moderator(account) && !member.is_admin {
                self.decide(Body::Appoint { account })?;
            } else if parent.was_dismissed(account) && member.is_admin {
                self.dismiss_admin(account)?;
            }
        }
        let senior = members
            .keys()
            .filter_map(|account| Some((parent.appointment_of(*account)?.1.rank, *account)))
            .min();
        match senior.filter(|_| parent.was_dismissed(self.own)) {
            Some((_, account)) => self.hand_over(account),
            None => Ok(()),
        }
    }
}
