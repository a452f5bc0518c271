//! A moderator's decisions (spec 19.3, 19.4).

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    community::{
        Body, ChatLink, Content, KeyGraph, MAX_PINS, MAX_RULES, Posting, Recipient, member_tag,
    },
    group::LinkTerms,
    invitation::{Invitation, Ticket},
    link_keys::ShortLink,
    post::PostId,
};
use ourspace_protocol::{account::Account, time::MAX_MILLIS, tox::Peer};
use ourspace_store::{EntryKind, Selection};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    CommunityError,
    editor::{Editor, lists, name_of},
    membership::id_of,
    view::{ChatEntry, PostingMode},
};
use crate::publishing::clearance::Heard;

type Result<T> = std::result::Result<T, CommunityError>;

/// A change to a community. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CommunityChange {
    /// Its name.
    pub name: Option<String>,
    /// Whether a new community is end-to-end encrypted, as it is by default. That cannot be changed.
    pub private: Option<bool>,
    /// Its description and rules, as plain text.
    pub rules: Option<String>,
    /// The posting mode from now on.
    pub posting: Option<PostingMode>,
    /// The group chats that it lists. Every reader sees their links.
    pub chats: Option<Vec<ChatEntry>>,
    /// A chat inside it to stop listing, for good. Its members keep it, and newcomers are no longer put in it.
    pub unlist_chat: Option<Peer>,
}

/// A moderator's decision about an account or a post.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    Appoint(Account),
    Dismiss(Account),
    /// Shows the account's held posts, and its later ones.
    Approve(Account),
    /// With `erase`, the account's earlier posts are deleted too.
    Ban {
        account: Account,
        erase: bool,
    },
    Unban(Account),
    Remove(PostId),
    Pin(PostId),
    Unpin(PostId),
}

impl Editor<'_, '_> {
    pub(crate) fn change(&mut self, change: CommunityChange) -> Result<()> {
        if change.private == Some(!self.state()?.is_private()) {
            return Err(CommunityError::Privacy);
        }
        if let Some(name) = change.name.as_deref().map(name_of).transpose()?
            && name != self.state()?.name
        {
            self.decide(Body::Name { name })?;
        }
        if let Some(text) = change.rules {
            let text = text
                .trim_start_matches('\u{feff}')
                .trim()
                .replace("\r\n", "\n");
            if text.len() > MAX_RULES {
                return Err(CommunityError::Rules);
            } else if text != self.state()?.rules {
                self.decide(Body::Rules { text })?;
            }
        }
        if let Some(mode) = change.posting.map(Posting::from)
            && mode != self.state()?.posting(MAX_MILLIS)
        {
            self.set_posting(mode)?;
        }
        if let Some(chat) = change.unlist_chat {
            self.unlist_chat(id_of(chat)?)?;
        }
        change.chats.map_or(Ok(()), |all| self.set_chats(all))
    }

    /// Sets the posting mode. Earlier authors count as approved: the mode begins after the newest post, whatever the clocks say.
    fn set_posting(&mut self, mode: Posting) -> Result<()> {
        if mode == Posting::Approved {
            self.require_history()?;
        }
        let mut posts = self.ledger.select(&Selection::Members)?;
        posts.retain(|one| EntryKind::of(&one.entry) == EntryKind::Post);
        let last = posts.iter().map(|one| one.entry.date + 1).max();
        let from = self.ledger.now.max(last.unwrap_or(0));
        if mode == Posting::Approved && !posts.is_empty() {
            let authors = lists(&Vec::from_iter(posts.iter().map(|one| one.entry.author)));
            self.decide_all(
                authors
                    .into_iter()
                    .map(|accounts| Body::Approve { accounts })
                    .collect(),
            )?;
        }
        self.decide(Body::Posting { mode, from })
    }

    /// A decision that lists what to keep would void the entries that this device has yet to fetch.
    pub(super) fn require_history(&self) -> Result<()> {
        self.need(Heard::Everything);
        match self.membership()?.backfill {
            Some(_) => Err(CommunityError::NoHistory),
            None => Ok(()),
        }
    }

    fn set_chats(&mut self, all: Vec<ChatEntry>) -> Result<()> {
        let link_of = |one: ChatEntry| {
            let link = one.link.trim().to_owned();
            let is_link = ShortLink::find(&link).is_some()
                || Invitation::find(&link).is_some_and(|one| one.group.is_some());
            let name = name_of(&one.name).ok().filter(|_| is_link)?;
            Some(ChatLink { name, link })
        };
        let chats = all.into_iter().map(link_of).collect::<Option<_>>();
        let body = chats
            .map(|chats| Body::Chats { chats })
            .filter(Body::is_valid);
        self.decide(body.ok_or(CommunityError::Chats)?)
    }

    pub(crate) fn apply(&mut self, decision: Decision) -> Result<()> {
        if self.membership()?.shared.is_group {
            return self.apply_in_group(decision);
        }
        self.appointment()?;
        let state = self.state()?;
        match decision {
            Decision::Appoint(account) if state.is_moderator(account) => Ok(()),
            Decision::Appoint(account) => self.decide(Body::Appoint { account }),
            Decision::Dismiss(account) => self.dismiss(account),
            Decision::Approve(account) => self.decide(Body::Approve {
                accounts: vec![account],
            }),
            Decision::Ban { account, .. } if state.is_moderator(account) => {
                Err(CommunityError::IsModerator)
            }
            Decision::Ban { account, erase } => self.ban(account, erase),
            Decision::Unban(account) if state.retired.contains(&account) => {
                Err(CommunityError::Moved)
            }
            Decision::Unban(account) => {
                self.decide(Body::Unban { account })?;
                self.renew_key()
            }
            Decision::Remove(post) | Decision::Pin(post) if self.ledger.newest(post)?.is_none() => {
                Err(CommunityError::NoPost)
            }
            Decision::Remove((account, item)) => self.decide(Body::Remove { account, item }),
            Decision::Pin(post) | Decision::Unpin(post) => {
                let mut items = Vec::from_iter((decision == Decision::Pin(post)).then_some(post));
                for old in &state.pins {
                    items.extend(
                        (*old != post && self.ledger.newest(*old)?.is_some()).then_some(*old),
                    );
                }
                match items.len() <= MAX_PINS {
                    true => self.decide(Body::Pins { items }),
                    false => Err(CommunityError::Pins),
                }
            }
        }
    }

    /// In a private community, a ban makes every link need approval, since the banned member may have one.
    pub(super) fn ban(&mut self, account: Account, erase: bool) -> Result<()> {
        self.require_history()?;
        let is_private = self.state()?.is_private();
        let links = Vec::from_iter(self.state()?.links.keys().copied());
        for link in links.into_iter().filter(|_| is_private) {
            self.admit_users(link)?;
        }
        let mut kept = self
            .ledger
            .select(&Selection::Author(account, 0..=MAX_MILLIS))?;
        kept.retain(|one| one.entry.content.body.is_item());
        if erase {
            // The ban alone would hide them only while it lasts.
            let posts = BTreeSet::from_iter(kept.drain(..).filter_map(|one| one.entry.post()));
            let remove = |(account, item)| Body::Remove { account, item };
            self.decide_all(posts.into_iter().map(remove).collect())?;
        }
        let mut keep = Vec::from_iter(kept.iter().map(|one| one.entry.id));
        // A ban that keeps nothing also erases the member's keys, with which others may have written.
        keep.extend((is_private && !erase && keep.is_empty()).then_some(MessageId([0; 16])));
        let keep = lists(&keep);
        let ends = self.salts_of(account)?;
        let bans = keep.into_iter().map(|keep| Body::Ban {
            account,
            keep,
            ends: ends.clone(),
        });
        self.decide_all(bans.collect())?;
        self.renew_key()
    }

    /// Ends an account's appointments, and keeps what it has decided so far. For the user, that is a resignation.
    pub(super) fn dismiss(&mut self, account: Account) -> Result<()> {
        let state = self.state()?;
        let own_rank = state.appointment_of(self.own).map(|(_, one)| one.rank);
        let active = state.appointments.iter().filter(|(_, one)| one.is_active());
        let (ended, others): (Vec<_>, Vec<_>) = active.partition(|(_, one)| one.account == account);
        if ended.is_empty() {
            return Err(CommunityError::NoAppointment);
        } else if others.is_empty() {
            return Err(CommunityError::LastModerator);
        } else if ended.iter().any(|(_, one)| Some(one.rank) < own_rank) {
            return Err(CommunityError::NotSenior);
        }
        self.require_history()?;
        let own = self.appointment()?;
        let written = self
            .ledger
            .select(&Selection::Author(account, 0..=MAX_MILLIS))?;
        let mut all = Vec::new();
        for (&appointment, _) in ended {
            let kept = written
                .iter()
                .filter(|one| one.entry.content.under == Some(appointment));
            for keep in lists(&Vec::from_iter(kept.map(|one| one.entry.id))) {
                all.push(Content {
                    under: Some(if account == self.own {
                        appointment
                    } else {
                        own
                    }),
                    ..Content::new(state.id, Body::Dismiss { appointment, keep })
                });
            }
        }
        self.sign(all)?;
        if account == self.own {
            Ok(())
        } else {
            self.renew_key()
        }
    }

    /// Lets in, or turns down, someone who has used a link that needs approval.
    pub(crate) fn answer_request(&mut self, account: Account, is_approved: bool) -> Result<()> {
        if is_approved && self.ledger.is_group() {
            self.check_room(1)?;
        }
        let mut all = self.ledger.select(&Selection::Requests)?;
        all.retain(|one| one.entry.author == account);
        let tags = all
            .iter()
            .map(|one| member_tag(self.id, account, one.entry.content.salt));
        let members = Vec::from_iter(BTreeSet::from_iter(tags));
        match is_approved {
            true => self
                .decide(Body::Admit { members })
                .and_then(|()| self.renew_key()),
            false => self.decide(Body::Decline { members }),
        }
    }

    /// Authorizes a link. What its mirror needs stays out of the entry, which anyone can read.
    pub(crate) fn create_link(&mut self, terms: &LinkTerms, ticket: Ticket) -> Result<()> {
        let mut link = self.decisions(vec![Body::Link(LinkTerms {
            mirror: None,
            ..terms.clone()
        })])?;
        if self.graph().is_none() {
            return self.sign(link);
        }
        let key = self.current_key()?;
        let access = KeyGraph::access(&ticket.community_secret(), self.psk()?, key)?;
        link.iter_mut()
            .for_each(|one| one.access = Some(access.clone()));
        self.sign(link)?;
        if self.ledger.is_group() {
            return self.share_settings();
        }
        self.grant(
            key,
            &[Recipient {
                key: access.key,
                xwing: None,
            }],
        )
    }
}
