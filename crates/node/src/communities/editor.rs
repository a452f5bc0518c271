//! Signs the user's entries in a community, and stores them like those of anyone else.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    Invalid, Rng,
    chat::MessageId,
    community::{
        Body, Community, Content, Entry, Hint, MAX_HINTS, MAX_LISTED, Opened, Posting, Presence,
        check_value, community_id, hint_key, member_tag, private_community_id,
    },
    file::encrypted_size,
    group::{GroupId, MAX_NAME, Pass},
    invitation::Ticket,
    post::{self, FileKeys},
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    eip712::TypedData as _,
    feed::{
        check::{self, forms::media_cid},
        clean,
        model::{Item, ItemId, Kind, Target},
        state::FeedState as _,
    },
    grant::{Grant, PUBLISH, SignedGrant},
    host::{Blob, community::FILE_BYTES},
    signature::Scheme,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{EntryKind, Selection, Stage, Writer};
use ourspace_wallet::SecretKey;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    CommunityError, items,
    keys::Rotation,
    ledger::{Ledger, Signed},
    membership::{Membership, NotificationLevel},
    view::{MemberState, standing},
};
use crate::{
    identity::Identity,
    publishing::{
        attach,
        compose::{self, Draft, Edit, EditOptions},
        publish::PublishError,
    },
};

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
}

pub(crate) fn name_of(text: &str) -> Result<String> {
    clean::line(text, usize::MAX)
        .filter(|name| name.len() <= MAX_NAME)
        .ok_or(CommunityError::Name)
}

/// Splits a list into those that entries can hold. An empty list gives one.
pub(super) fn lists<T: Clone>(all: &[T]) -> Vec<Vec<T>> {
    match all {
        [] => vec![Vec::new()],
        all => all.chunks(MAX_LISTED).map(<[T]>::to_vec).collect(),
    }
}

/// The CID and the size of each of an item's files, as holders store it.
fn stored_files<'i>(item: &'i Item, keys: &'i FileKeys) -> impl Iterator<Item = (Cid, u64)> + 'i {
    item.files().filter_map(|file| match keys.get(&file.path) {
        Some(key) => Some((key.cid, encrypted_size(file.size))),
        None => Some((media_cid(&file.path)?.parse().ok()?, file.size)),
    })
}

/// Gives a membership a link's pass, and the `use` entry that a holder has to accept. That is signed by a one-time
/// account, so someone who only reads stays unnamed.
pub(crate) fn use_link(
    membership: &mut Membership,
    own: Account,
    ticket: Ticket,
    rng: &mut Rng,
    now: Millis,
) -> std::result::Result<(), Invalid> {
    let key = |bytes| SecretKey::from_bytes(bytes).map_err(|_| Invalid::Format);
    let id = membership.id;
    let [link_key, account, device] = [ticket.link_key(), rng.key(), rng.key()];
    let [link_key, account, device] = [key(&link_key.0)?, key(&account.0)?, key(&device.0)?];
    let salt = *membership.shared.salt.get_or_insert(MessageId(rng.bytes()));
    let grant = Grant {
        account: account.address(),
        device: device.address(),
        encryption_key_hash: [0; 32],
        successor_hash: [0; 32],
        scope: PUBLISH.to_owned(),
        issued_at: 0,
        expires_at: 1,
        epoch: 0,
    };
    let scheme = Scheme::TypedData;
    let grant = SignedGrant {
        signature: account.sign_digest(&grant.signing_hash(scheme)),
        scheme,
        grant,
    };
    let tag = member_tag(id, own, Some(salt));
    let content = Content {
        pass: Some(Pass::new(&link_key, id, account.address(), 0)?),
        ..Content::new(id, Body::Use { tag })
    };
    membership.joining = Some(Blob(content.sign(now, &grant, &device)?));
    membership.shared.pass = Some(Pass::new(&link_key, id, own, 0)?);
    membership.shared.link_secret = Some(ticket.community_secret());
    membership.keys.owes_key = true;
    membership.denial = None;
    Ok(())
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
        })
    }

    /// Founds a community.
    pub(crate) fn create(
        writer: &'t Writer<'w>,
        identity: &'t Identity,
        name: &str,
        is_private: bool,
        now: Millis,
    ) -> Result<Self> {
        let name = name_of(name)?;
        let mut rng = attach::rng()?;
        let salt = MessageId(rng.bytes());
        let secret = is_private.then(|| rng.key());
        let psk = secret.as_ref().map(check_value);
        let id = match psk {
            Some(psk) => private_community_id(identity.account, salt, psk),
            None => community_id(identity.account, salt),
        };
        let mut membership = Membership::new(id, &name, now);
        membership.backfill = None;
        membership.shared.psk = secret;
        membership.begin(writer.private())?;
        let mut editor = Self::open(writer, identity, id, now)?;
        editor.sign(vec![Content::new(id, Body::Create { salt, psk })])?;
        if is_private {
            editor.rotate()?;
            editor.publish_key()?;
            editor.share_keys(Rotation::Never)?;
        }
        editor.decide(Body::Name { name })?;
        Ok(editor)
    }

    pub(crate) fn state(&self) -> Result<&Community> {
        self.ledger.state.as_ref().ok_or(CommunityError::NotSynced)
    }

    pub(crate) fn membership(&self) -> Result<&Membership> {
        let reader = self.ledger.reader.as_ref();
        Ok(&reader.ok_or(CommunityError::NotFound)?.membership)
    }

    /// Signs an entry with the user's name, and in a private community encrypts it. `files` are the keys of an item's.
    pub(super) fn signed(&self, mut content: Content, files: &FileKeys) -> Result<Signed> {
        let profile = self.ledger.writer.feed(self.own)?.profile()?;
        content.name = clean::line(&profile.display_name.value, MAX_NAME);
        let content = self.seal(content, files)?;
        let grant = self.identity.grant.get();
        let payload = content.sign(self.ledger.now, grant, &self.identity.device)?;
        let entry = Entry::verify(&payload).map_err(|_| CommunityError::TooLong)?;
        Ok(Signed { entry, payload })
    }

    /// Signs and stores entries.
    pub(super) fn sign(&mut self, all: Vec<Content>) -> Result<()> {
        let batch = all
            .into_iter()
            .map(|one| self.signed(one, &FileKeys::new()));
        self.store(batch.collect::<Result<_>>()?)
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

    fn content(&self, body: Body, last_round: Option<u32>) -> Result<Content> {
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

    /// Publishes a new item. Like a public one, it is published once for each idempotency key, and a like once.
    pub(crate) fn post(
        &mut self,
        draft: Draft,
        stage: Option<Stage<'_>>,
        keys: &FileKeys,
    ) -> Result<(ItemId, bool)> {
        let writer = self.ledger.writer;
        let private = writer.private();
        let key = draft.key;
        let parent = match draft.relation.target() {
            Some(&Target::Item(account, id)) => private.item((account, id))?,
            _ => None,
        };
        let parent = parent.filter(|row| row.community().is_some());
        let thread = parent
            .as_ref()
            .map(|row| Target::Item(row.root.0, row.root.1));
        let mut item = compose::new_item(self.ledger.now, draft, thread)?;
        if let Some(id) = compose::published_in(writer, key)? {
            return Ok((id, false));
        }
        if let Some(parent) = parent.filter(|_| item.kind == Kind::Like) {
            for (like, _) in private.reactions((parent.author, parent.item.id))? {
                let is_same = |old: &Item| old.about == item.about && old.more == item.more;
                if like.0 == self.own
                    && private
                        .item(like)?
                        .is_some_and(|old| is_same(&old.item) && old.item.kind == Kind::Like)
                {
                    return Ok((like.1, false));
                }
            }
        }
        let feed = writer.feed(self.own)?;
        item.id = compose::fresh_id(&feed)?;
        if item.kind.is_post() && item.labels.language.is_none() {
            item.labels.language = feed.profile()?.language.value;
        }
        self.write_item(&item, keys, None)?;
        if item.kind.is_post() && self.presence()?.0 == Presence::Left {
            self.set_presence(Presence::Quiet)?;
        }
        stage.map_or(Ok(()), |stage| writer.keep(stage))?;
        for (cid, size) in stored_files(&item, keys) {
            private.note_community_file(&self.ledger.row, cid, size)?;
        }
        compose::remember(writer, key, item.id)?;
        Ok((item.id, true))
    }

    fn write_item(&mut self, item: &Item, keys: &FileKeys, last_round: Option<u32>) -> Result<()> {
        check::item(item).map_err(PublishError::from)?;
        let is_private = self.state()?.is_private();
        if stored_files(item, keys).any(|(_, size)| size > FILE_BYTES) {
            return Err(CommunityError::FileSize);
        } else if item
            .files()
            .any(|file| keys.contains_key(&file.path) != is_private)
        {
            // The files were staged when only the link had said whether the community is private.
            return Err(CommunityError::NotSynced);
        }
        let mut keys = keys.clone();
        keys.retain(|path, _| item.files().any(|file| file.path == *path));
        let mut content = self.content(
            Body::Item {
                item: Box::new(item.clone()),
            },
            last_round,
        )?;
        if last_round.is_none() {
            content.hints = self.hints(item)?;
        }
        self.store(vec![self.signed(content, &keys)?])
    }

    /// The hints for the authors of an item's target and thread, and for those whom it mentions.
    fn hints(&self, item: &Item) -> Result<Vec<Hint>> {
        let mut members = Vec::new();
        if let Some(&Target::Item(account, _)) = item.about.as_ref().map(|about| &about.target) {
            members.push(account);
        }
        members.extend(
            post::root(self.own, item)
                .filter(|_| item.kind == Kind::Reply)
                .map(|(account, _)| account),
        );
        members.extend(&item.labels.mentions);
        members.retain(|one| *one != self.own);
        let psk = self.membership()?.shared.psk.as_ref();
        let hint =
            |member: &Account| Hint::new(&hint_key(self.id, psk, *member), self.own, item.id);
        Ok(Vec::from_iter(BTreeSet::from_iter(
            members.iter().take(MAX_HINTS).map(hint),
        )))
    }

    /// Publishes a new version of an item. Returns whether it differs.
    pub(crate) fn edit(&mut self, id: ItemId, edit: Edit, options: &EditOptions) -> Result<bool> {
        let keyring = &self.membership()?.keys.keyring;
        let old = items::readable(
            self.ledger.writer.private(),
            &self.ledger.row,
            keyring,
            (self.own, id),
        )?;
        let (Opened { entry, files }, _) = old.ok_or(CommunityError::NoPost)?;
        let Body::Item { item } = &entry.content.body else {
            return Err(CommunityError::NoPost);
        };
        let new = compose::edited(item, edit, options, self.ledger.now)?;
        new.map_or(Ok(false), |new| {
            self.write_item(&new, &files, Some(entry.content.round))
                .map(|()| true)
        })
    }

    /// The presence that the user has stated last, with the round of that entry.
    fn presence(&self) -> Result<(Presence, Option<u32>)> {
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
        let profile = self.ledger.writer.feed(self.own)?.profile()?;
        let name = clean::line(&profile.display_name.value, MAX_NAME).unwrap_or_default();
        self.write(Body::Member { name, presence }, round)
    }

    /// Whether this device may sign what the user has not asked for: it has the history, and reveals no membership.
    pub(crate) fn may_act_unasked(&self) -> Result<bool> {
        let standing = standing(self.ledger.state.as_ref(), self.membership()?, self.own);
        Ok(
            matches!(standing, MemberState::Member | MemberState::Moderator)
                && self.membership()?.backfill.is_none()
                && self.is_named()?,
        )
    }

    /// Whether the user has appeared as a member, so that another entry reveals nothing new.
    pub(crate) fn is_named(&self) -> Result<bool> {
        let has = |kind| self.ledger.count(&Selection::AuthorKind(self.own, kind));
        Ok(self.state()?.is_moderator(self.own)
            || self.state()?.is_private()
            || has(EntryKind::Member)? + has(EntryKind::Post)? > 0)
    }

    /// Voids what the user's revoked devices sign from now on, unless that is done.
    pub(crate) fn revoke_devices(&mut self) -> Result<()> {
        let epoch = self.identity.grant.get().grant.epoch;
        let grants = self.ledger.writer.private().grants(self.own)?;
        let old = grants
            .iter()
            .map(|one| &one.get().grant)
            .filter(|one| one.epoch < epoch);
        let mut devices = BTreeSet::from_iter(old.map(|one| one.device));
        for one in self
            .ledger
            .select(&Selection::AuthorKind(self.own, EntryKind::State))?
        {
            if let Body::RevokeDevices { devices: done, .. } = &one.entry.content.body {
                let revokes =
                    |grant: &Grant| done.contains(&grant.device) && grant.epoch < one.entry.epoch;
                for grant in grants
                    .iter()
                    .map(|one| &one.get().grant)
                    .filter(|one| revokes(one))
                {
                    devices.remove(&grant.device);
                }
            }
        }
        if devices.is_empty() {
            return Ok(());
        }
        let mut kept = self
            .ledger
            .select(&Selection::Author(self.own, 0..=MAX_MILLIS))?;
        kept.retain(|one| devices.contains(&one.entry.device));
        let membership = self.membership()?;
        let content = |keep| {
            let devices = devices.iter().copied().collect();
            membership.content(Body::RevokeDevices { devices, keep })
        };
        let keep = lists(&Vec::from_iter(kept.iter().map(|one| one.entry.id)));
        self.sign(keep.into_iter().map(content).collect())
    }
}
