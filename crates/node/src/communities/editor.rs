//! Signs the user's entries in a community, and stores them like those of anyone else.

use std::cell::Cell;

use ourspace_e2ee::{
    chat::MessageId,
    community::{
        Body, Community, Content, Entry, INHERITED, KeyId, Keyring, MAX_LISTED, Posting, Presence,
    },
    group::{GroupId, MAX_NAME, NAME_CHARS},
    post::{Avatar, FileKeys},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Kind, canonical},
        state::FeedState as _,
    },
    time::Millis,
};
use ourspace_store::{EntryKind, Selection, Writer};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    CommunityError,
    ledger::{Ledger, Signed},
    membership::{Membership, NotificationLevel},
    view::{MemberState, standing},
};
use crate::{
    home::held::Scope,
    identity::Identity,
    publishing::clearance::{Clearance, Heard},
};

/// An item below this size leaves room for an image in its entry.
const SHORT_ITEM_BYTES: usize = 16_000;

type Result<T> = std::result::Result<T, CommunityError>;

/// A member's own choices. Omitted fields are unchanged.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CommunityOptions {
    /// Whether its posts are in the home timeline.
    pub in_home: Option<bool>,
    /// What you are notified of.
    pub notifications: Option<NotificationLevel>,
    /// Whether you are in its list of members before you have posted.
    pub shown: Option<bool>,
}

/// The user's device as an author in one community, within a transaction.
pub(crate) struct Editor<'t, 'w> {
    pub(crate) ledger: Ledger<'t, 'w>,
    pub(crate) id: GroupId,
    pub(crate) own: Account,
    pub(super) identity: &'t Identity,
    pub(crate) clearance: Clearance,
    /// What the entries so far require. It is checked last, so that other errors come first.
    needed: Cell<Heard>,
    /// A key that the readers of the next message need as well.
    pub(super) second_key: Option<KeyId>,
}

pub(crate) fn name_of(text: &str) -> Result<String> {
    clean::line(text, usize::MAX)
        .filter(|name| name.chars().count() <= NAME_CHARS)
        .ok_or(CommunityError::Name)
}

/// Splits a list into those that entries can hold. An empty list gives one.
pub(super) fn lists<T: Clone>(all: &[T]) -> Vec<Vec<T>> {
    match all {
        [] => vec![Vec::new()],
        all => all.chunks(MAX_LISTED).map(<[T]>::to_vec).collect(),
    }
}

impl<'t, 'w> Editor<'t, 'w> {
    pub(crate) fn open(
        writer: &'t Writer<'w>,
        identity: &'t Identity,
        id: GroupId,
        now: Millis,
    ) -> Result<Self> {
        let own = identity.account;
        let ledger = Ledger::open(writer, own, id, now)?.filter(|one| one.reader.is_some());
        let mut ledger = ledger.ok_or(CommunityError::NotFound)?;
        ledger.is_local = true;
        // Another device of the user's may have shared a secret since the last entry came.
        ledger.unlock()?;
        Ok(Self {
            ledger,
            id,
            own,
            identity,
            clearance: Clearance::new(Scope::Community(id), Heard::Nothing),
            needed: Cell::new(Heard::Nothing),
            second_key: None,
        })
    }

    pub(super) fn need(&self, heard: Heard) {
        self.needed.set(self.needed.get().max(heard));
    }

    pub(crate) fn needed(&self) -> Heard {
        self.needed.get()
    }

    pub(crate) fn state(&self) -> Result<&Community> {
        self.ledger
            .state
            .as_deref()
            .ok_or(CommunityError::NotSynced)
    }

    pub(crate) fn membership(&self) -> Result<&Membership> {
        let reader = self.ledger.reader.as_ref();
        Ok(&reader.ok_or(CommunityError::NotFound)?.membership)
    }

    pub(super) fn keyring(&self) -> Result<&Keyring> {
        Ok(self
            .ledger
            .reader
            .as_ref()
            .ok_or(CommunityError::NotFound)?
            .keyring())
    }

    pub(super) fn own_name(&self) -> Result<Option<String>> {
        let profile = self.ledger.writer.feed(self.own)?.profile()?;
        Ok(clean::line(&profile.display_name.value, MAX_NAME))
    }

    /// Signs an entry with the user's name, and in a private community encrypts it. `files` are the keys of an item's.
    pub(super) fn signed(&mut self, mut content: Content, files: &FileKeys) -> Result<Signed> {
        content.name = self.own_name()?;
        content.avatar = self.avatar_for(&content.body)?;
        let content = self.seal(content, files)?;
        let grant = self.identity.grant.get();
        let payload = content.sign(self.ledger.now, grant, &self.identity.device)?;
        let entry = Entry::verify(&payload).map_err(|_| CommunityError::TooLong)?;
        Ok(Signed { entry, payload })
    }

    /// The user's image, for an entry that joins, and for their first short item after it has changed.
    pub(super) fn avatar_for(&self, body: &Body) -> Result<Option<Avatar>> {
        let private = self.ledger.writer.private();
        let Some((webp, written)) = private.avatar(self.own)? else {
            return Ok(None);
        };
        match body {
            Body::MemberKey {
                prekey: Some(prekey),
                ..
            } if prekey.serial > 0 => return Ok(None),
            Body::Member { .. } | Body::MemberKey { .. } => {}
            Body::Message(_) if self.membership()?.sent_avatar != written => {
                Membership::update(private, self.ledger.row.id, |one| one.sent_avatar = written)?;
            }
            Body::Item { item }
                if item.kind.is_post()
                    && canonical(item).len() < SHORT_ITEM_BYTES
                    && self.membership()?.sent_avatar != written =>
            {
                Membership::update(private, self.ledger.row.id, |one| one.sent_avatar = written)?;
            }
            _ => return Ok(None),
        }
        Ok(Some(Avatar(webp)))
    }

    /// Signs and stores entries.
    pub(super) fn sign(&mut self, all: Vec<Content>) -> Result<()> {
        let batch = all
            .into_iter()
            .map(|one| self.signed(one, &FileKeys::new()));
        let batch: Vec<_> = batch.collect::<Result<_>>()?;
        if batch.is_empty() {
            Ok(())
        } else {
            self.store(batch)
        }
    }

    /// Stores signed entries, or fails with the reason why one would not count.
    pub(super) fn store(&mut self, batch: Vec<Signed>) -> Result<()> {
        let is_erasure = batch
            .first()
            .is_some_and(|one| EntryKind::of(&one.entry) == EntryKind::Erasure);
        match self.check_standing() {
            Err(CommunityError::Banned) if is_erasure => {}
            checked => checked?,
        }
        self.ledger
            .receive(batch)?
            .map_or(Ok(()), |why| Err(why.into()))
    }

    /// Fails unless the user may write. Before the `create`, only its author gets here.
    fn check_standing(&self) -> Result<()> {
        let Some(state) = &self.ledger.state else {
            return Ok(());
        };
        match standing(Some(state), self.membership()?, self.own) {
            MemberState::Member | MemberState::Moderator => Ok(()),
            MemberState::Banned => Err(CommunityError::Banned),
            MemberState::Joining => Err(CommunityError::NotSynced),
            MemberState::NotAdmitted | MemberState::Refused => Err(CommunityError::NotAdmitted),
        }
    }

    /// Signs one of a member's entries, after those with the given rounds.
    pub(crate) fn write(&mut self, body: Body, last_round: Option<u32>) -> Result<()> {
        self.sign(vec![self.content(body, last_round)?])
    }

    pub(super) fn content(&self, body: Body, last_round: Option<u32>) -> Result<Content> {
        let state = self.state()?;
        if body.is_item() {
            self.check_standing()?;
        }
        let mut content = self.membership()?.content(body);
        content.round = last_round.map_or(0, |round| round.saturating_add(1));
        if let Body::Item { item } = &content.body
            && matches!(item.kind, Kind::Post | Kind::Quote)
            && state.posting(item.date) == Posting::Moderators
        {
            let appointment = state.appointment_of(self.own);
            content.under = Some(appointment.ok_or(CommunityError::OnlyModerators)?.0);
        }
        Ok(content)
    }

    /// The appointment under which the user decides.
    pub(super) fn appointment(&self) -> Result<MessageId> {
        let appointment = self.state()?.appointment_of(self.own);
        Ok(appointment.ok_or(CommunityError::NotModerator)?.0)
    }

    pub(crate) fn decide(&mut self, body: Body) -> Result<()> {
        self.decide_all(vec![body])
    }

    pub(super) fn decide_all(&mut self, all: Vec<Body>) -> Result<()> {
        self.sign(self.decisions(all)?)
    }

    /// Puts decisions in one round, which follows that of the decisions they may replace.
    pub(super) fn decisions(&self, all: Vec<Body>) -> Result<Vec<Content>> {
        let under = Some(self.appointment()?);
        let replaces = |old: &Body| match (old, all.first()) {
            (
                Body::Ban { account: old, .. } | Body::Unban { account: old },
                Some(Body::Ban { account, .. } | Body::Unban { account }),
            ) => old == account,
            (Body::Setting {}, Some(new)) => new.is_setting(),
            (old, new) => new.map(std::mem::discriminant) == Some(std::mem::discriminant(old)),
        };
        let stored = self.ledger.select(&Selection::StateLog(0))?;
        let replaced = stored
            .iter()
            .filter(|one| replaces(&one.entry.content.body));
        let round = replaced
            .map(|one| one.entry.content.round.saturating_add(1))
            .max();
        let content = |body| Content {
            under,
            round: round.unwrap_or(0),
            ..Content::new(self.id, body)
        };
        Ok(all.into_iter().map(content).collect())
    }

    /// The presence that the user has stated last, with the round of that entry.
    pub(super) fn presence(&self) -> Result<(Presence, Option<u32>)> {
        let stated = self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::Member))?;
        let last = stated
            .iter()
            .map(|one| &one.entry)
            .max_by_key(|one| one.version());
        let current = match last.map(|one| &one.content.body) {
            Some(Body::Member { presence, .. }) => *presence,
            _ => Presence::Quiet,
        };
        Ok((current, last.map(|one| one.content.round)))
    }

    pub(crate) fn set_presence(&mut self, presence: Presence) -> Result<()> {
        let (current, round) = self.presence()?;
        // A private community lists those who have a member key.
        if current == presence || self.state()?.is_private() {
            return Ok(());
        }
        let name = self.own_name()?.unwrap_or_default();
        self.write(Body::Member { name, presence }, round)
    }

    /// Whether this device may sign what the user has not asked for: it has the history, and reveals no membership.
    pub(crate) fn may_act_unasked(&self) -> Result<bool> {
        Ok(self.is_member()? && self.membership()?.backfill.is_none() && self.is_named()?)
    }

    pub(crate) fn is_member(&self) -> Result<bool> {
        let standing = standing(self.ledger.state.as_deref(), self.membership()?, self.own);
        Ok(matches!(
            standing,
            MemberState::Member | MemberState::Moderator
        ))
    }

    /// Whether the user has appeared as a member, so that another entry reveals nothing new.
    pub(crate) fn is_named(&self) -> Result<bool> {
        let has = |kind| self.ledger.count(&Selection::AuthorKind(self.own, kind));
        Ok(self.state()?.is_moderator(self.own)
            || self.state()?.is_private()
            || self.membership()?.shared.salt == Some(INHERITED)
            || has(EntryKind::Member)? + has(EntryKind::Post)? > 0)
    }
}
