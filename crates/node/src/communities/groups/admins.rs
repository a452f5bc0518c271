//! What a group's admins decide (spec 16.4).

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    community::Body,
    group::{MAX_DESCRIPTION, MAX_MEMBERS},
};
use ourspace_protocol::{account::Account, feed::clean};
use ourspace_store::{EntryKind, Selection};

use super::Result;
use crate::{
    communities::{
        CommunityError, Decision,
        editor::{Editor, lists, name_of},
    },
    identity::successors,
    messages::{ChatChange, ChatError, MessageError, groups::Group},
    publishing::attach,
};

/// The most links of a group that have not expired.
const MAX_LINKS: usize = 50;

pub(super) fn refuse<T>(error: impl Into<ChatError>) -> Result<T> {
    Err(CommunityError::Chat(error.into()))
}

impl Editor<'_, '_> {
    pub(super) fn group(&self) -> Result<Group> {
        Group::load(self.ledger.writer.private(), self.id.peer())?.ok_or(CommunityError::NotFound)
    }

    /// Fails unless the user is an admin. An heir first claims an ownerless group, and so becomes one.
    pub(crate) fn check_admin(&mut self) -> Result<()> {
        self.claim()?;
        self.appointment().map(drop)
    }

    pub(super) fn check_owner(&self, about: Account) -> Result<()> {
        match self
            .state()?
            .owner()
            .is_some_and(|term| term.account == self.own)
            && about != self.own
        {
            true => Ok(()),
            false => refuse(ChatError::NotOwner),
        }
    }

    pub(super) fn check_member(&self, account: Account) -> Result<()> {
        match self.group()?.members.contains_key(&account) {
            true => Ok(()),
            false => refuse(ChatError::NotAMember(account)),
        }
    }

    pub(crate) fn check_new_link(&mut self) -> Result<()> {
        self.check_admin()?;
        if self.state()?.parent.is_some() {
            return refuse(ChatError::HasCommunity);
        }
        let open = self
            .state()?
            .links
            .values()
            .filter(|terms| terms.expires >= self.ledger.now);
        if open.count() < MAX_LINKS {
            Ok(())
        } else {
            refuse(ChatError::TooManyLinks)
        }
    }

    /// Fails unless the group has room for more members.
    pub(in crate::communities) fn check_room(&self, more: usize) -> Result<()> {
        match self.group()?.members.len() + more <= MAX_MEMBERS {
            true => Ok(()),
            false => refuse(ChatError::Full),
        }
    }

    /// Applies a change that shuts nobody out. A picture has to be shrunk first.
    pub(crate) fn change_group(&mut self, change: ChatChange) -> Result<()> {
        self.check_admin()?;
        let group = self.group()?;
        match change {
            ChatChange::Add(accounts) => self.add(&accounts),
            ChatChange::Admin(account, true) => self.apply_in_group(Decision::Appoint(account)),
            ChatChange::Owner(account) => self.hand_over(account),
            ChatChange::Rename(name) => match name_of(&name) {
                Ok(name) if name == group.name && !self.state()?.name.is_empty() => Ok(()),
                Ok(name) => self.set(Body::Name { name }),
                Err(_) => refuse(ChatError::Name),
            },
            ChatChange::Picture(webp) => self.set(Body::Picture { webp }),
            ChatChange::Describe(text) => match clean::text(&text).trim() {
                text if text.len() > MAX_DESCRIPTION => refuse(ChatError::Description),
                text if text == group.description => Ok(()),
                text => self.set(Body::Rules {
                    text: text.to_owned(),
                }),
            },
            ChatChange::Join
            | ChatChange::Leave
            | ChatChange::Remove(_)
            | ChatChange::Admin(_, false) => Ok(()),
        }
    }

    pub(crate) fn set_timer(&mut self, seconds: u32) -> Result<()> {
        self.check_admin()?;
        self.decide(Body::Timer { seconds })
    }

    pub(super) fn add(&mut self, accounts: &[Account]) -> Result<()> {
        let writer = self.ledger.writer;
        let members = self.group()?.members;
        let new = Vec::from_iter(BTreeSet::from_iter(
            accounts
                .iter()
                .copied()
                .filter(|one| !members.contains_key(one)),
        ));
        self.check_room(new.len())?;
        for &account in &new {
            self.check_in_parent(account)?;
            if writer.denies_account(account)? {
                return refuse(MessageError::Blocked(account));
            } else if let Some(moved) = successors::suspension(writer.private(), account)? {
                return refuse(MessageError::Target(moved.refusal("nobody was invited")));
            } else if self.state()?.bans.contains_key(&account) {
                self.decide(Body::Unban { account })?;
            }
        }
        let salt = MessageId(attach::rng()?.bytes());
        let additions = lists(&new)
            .into_iter()
            .filter(|accounts| !accounts.is_empty());
        self.decide_all(
            additions
                .map(|accounts| Body::Add { accounts, salt })
                .collect(),
        )
    }

    /// Appoints, dismisses or removes a member. Only the owner can do that to an admin.
    pub(in crate::communities) fn apply_in_group(&mut self, decision: Decision) -> Result<()> {
        self.check_admin()?;
        let (Decision::Appoint(account)
        | Decision::Dismiss(account)
        | Decision::Ban { account, .. }) = decision
        else {
            return Err(CommunityError::NotFound);
        };
        self.check_member(account)?;
        let is_admin = self.state()?.is_moderator(account);
        if is_admin != matches!(decision, Decision::Appoint(_)) {
            self.check_owner(account)?;
            match is_admin {
                true => self.dismiss_admin(account)?,
                false => self.decide(Body::Appoint { account })?,
            }
        }
        match decision {
            Decision::Ban { .. } => self.ban(account, false),
            _ => Ok(()),
        }
    }

    /// Dismisses an admin, and ends their links.
    pub(super) fn dismiss_admin(&mut self, account: Account) -> Result<()> {
        let state = self.state()?;
        let written = self
            .ledger
            .select(&Selection::AuthorKind(account, EntryKind::State))?;
        let links = written
            .iter()
            .filter_map(|one| match &one.entry.content.body {
                Body::Link(terms) => Some(terms.key),
                _ => None,
            });
        let old = state
            .converted
            .iter()
            .flat_map(|roster| &roster.links)
            .filter(|(_, link)| link.by == account);
        let links = Vec::from_iter(
            links
                .chain(old.map(|(key, _)| *key))
                .filter(|key| state.links.contains_key(key)),
        );
        links
            .into_iter()
            .try_for_each(|link| self.close_link(link))?;
        self.dismiss(account)
    }

    /// The salts of an account's memberships of a group. A community's ban ends none for good.
    pub(in crate::communities) fn salts_of(&self, account: Account) -> Result<Vec<MessageId>> {
        let state = self.state()?;
        let keys = self
            .ledger
            .select(&Selection::AuthorKind(account, EntryKind::MemberKey))?;
        let salts = keys.iter().filter_map(|one| one.entry.content.salt);
        let salts = salts.chain(state.invited().get(&account).map(|(salt, _)| *salt));
        Ok(Vec::from_iter(BTreeSet::from_iter(
            salts.filter(|_| state.is_group()),
        )))
    }
}
