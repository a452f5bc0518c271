//! The successor's side of a move: it announces its statement, and republishes the old account's
//! posts, follows and profile from a mirror.
//!
//! The statement goes into the profile, and the old account is followed in the same change. The notice
//! of that follow reaches its mirrors. A thief can backdate anything, so what the owner's devices are not known to
//! have signed waits for review.

use std::collections::{BTreeMap, BTreeSet};

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Follow as PublicFollow, Followee, ItemId, Profile, Stamped, canonical},
        pages::List,
        set::Changes,
        state::{FeedState, Span, StateError},
    },
    limits::NOTICE_LIFE,
    time::{Millis, rfc3339},
};
use ourspace_store::{Follow, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::MoveError;
use crate::{
    home::Home,
    identity::{
        provenance::{Progress, digest},
        recover,
        successors::{self, Claim, STATEMENT},
    },
    publishing::{
        compose::unescaped,
        import,
        publish::{PublishError, publish},
    },
};

/// The statement is announced again before mailboxes drop it.
const RESEND: Millis = NOTICE_LIFE / 3 * 2;
/// How long after the first import a newer version of the old feed is imported too.
const CATCH_UP: Millis = 600_000;
/// A media quota that no feed reaches.
const UNLIMITED: u64 = 1 << 50;

/// What an import from the old account added (`spec/schemas/moves-import.json`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Inherited {
    /// The posts that were added.
    pub posts: usize,
    /// The follows that were added.
    pub follows: usize,
    /// The posts that were left out, because they are later than the cutoff.
    pub skipped: usize,
    /// The posts, follows and profile fields that wait for review.
    pub held: usize,
}

/// Something in the old feed that a thief could have signed (`spec/schemas/moves-review.json`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Unreviewed {
    /// A hash of its content.
    pub id: ItemId,
    /// `post`, `follow` or `profile`.
    pub kind: &'static str,
    /// The date that it claims (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
    /// Its text, or whom it follows.
    pub text: String,
}

/// The user's decisions about entries of the review.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Review {
    /// The IDs of those that are the user's own.
    pub accept: BTreeSet<ItemId>,
    /// The IDs of those that are not.
    pub reject: BTreeSet<ItemId>,
}

/// Announces the statement of a recovered account if that is due, and returns the old account if so.
pub(crate) fn announce(home: &Home, now: Millis) -> Result<Option<Account>, MoveError> {
    let Some(statement) = recover::kept(home)? else {
        return Ok(None);
    };
    let own = home.account()?;
    let old = statement.succession.account;
    let known = successors::get(home.store().read()?.private()?, old)?;
    if !known.is_some_and(|one| one.is_own && one.is_proven())
        && let Some(claim) = Claim::new(&statement, None)
    {
        successors::learn(home, &claim, now)?;
    }
    let reader = home.store().read()?;
    let mut profile = reader.feed(own)?.profile().map_err(PublishError::from)?;
    let row = reader
        .feed(own)?
        .follows()
        .map_err(PublishError::from)?
        .remove(&Followee::Account(old));
    let last = profile.more.get(STATEMENT).map(|one| one.written);
    let follow = reader.follow(old)?;
    drop(reader);
    // The user has ended the announcements by unfollowing.
    if last.is_some_and(|last| last + RESEND > now || follow.is_none()) {
        return Ok(None);
    }
    let written = row.as_ref().map_or(now, |row| now.max(row.written + 1));
    profile.more.insert(
        STATEMENT.to_owned(),
        Stamped {
            value: HEXLOWER.encode(&statement.to_bytes()),
            written,
        },
    );
    let value = PublicFollow {
        following: true,
        title: row.and_then(|row| row.value.title),
    };
    let follows = BTreeMap::from([(Followee::Account(old), Stamped { value, written })]);
    publish(home, now, |_| {
        Ok(Changes {
            profile: Some(profile),
            follows,
            ..Changes::default()
        })
    })?;
    if last.is_none() {
        let follow = Follow {
            pinned: true,
            quota: Some(UNLIMITED),
            ..Follow::new(old, now)
        };
        home.store().write(|writer| writer.put_follow(&follow))?;
    }
    Ok(Some(old))
}

/// Imports the old feed once it has arrived and a grant proves that it is the user's.
pub(crate) fn import_due(home: &Home, now: Millis) -> Result<bool, MoveError> {
    let reader = home.store().read()?;
    let Some(old) = recover::kept_in(&reader)?.map(|one| one.succession.account) else {
        return Ok(false);
    };
    let known = successors::get(reader.private()?, old)?;
    let is_proven = known.is_some_and(|one| one.is_own && one.is_proven());
    let root = reader.root(old)?.filter(|_| is_proven);
    let last = Progress::load(&reader)?;
    drop(reader);
    let Some(root) = root.map(|root| root.cid.to_string()) else {
        return Ok(false);
    };
    if (last.first).is_some_and(|first| last.root == root || first.abs_diff(now) > CATCH_UP) {
        return Ok(false);
    }
    import(home, now, None, Review::default())?;
    Progress::update(home, |progress| {
        progress.first.get_or_insert(now);
        progress.root = root;
    })?;
    Ok(true)
}

/// Republishes what the owner is known to have written until a time, with the decisions of a `review`. Doing it
/// twice adds nothing.
pub(crate) fn import(
    home: &Home,
    now: Millis,
    until: Option<Millis>,
    review: Review,
) -> Result<Inherited, MoveError> {
    let reader = home.store().read()?;
    let mut selection = Selection::new(home, &reader, until, now)?;
    selection.progress.signed.extend(&review.accept);
    selection.progress.rejected.extend(&review.reject);
    let source = reader.feed(selection.old)?;
    publish(home, now, |feed| Ok(selection.collect(&source, feed)?))?;
    let held = selection.held.len();
    Progress::update(home, |progress| {
        progress.rejected.extend(review.reject);
        progress.held = held;
    })?;
    Ok(Inherited {
        held,
        ..selection.counts
    })
}

/// What waits for review, newest first.
pub(crate) fn unreviewed(
    home: &Home,
    now: Millis,
    until: Option<Millis>,
) -> Result<Vec<Unreviewed>, MoveError> {
    let reader = home.store().read()?;
    let mut selection = Selection::new(home, &reader, until, now)?;
    let source = reader.feed(selection.old)?;
    let feed = reader.feed(selection.own)?;
    selection
        .collect(&source, &feed)
        .map_err(PublishError::from)?;
    selection.held.sort_by(|a, b| b.date.cmp(&a.date));
    Ok(selection.held)
}

/// The time that the user gave, or the first grant with another commitment than the user's.
fn cutoff(reader: &Reader<'_>, old: Account) -> Result<Millis, MoveError> {
    let claims = successors::get(reader.private()?, old)?
        .map(|one| one.claims)
        .unwrap_or_default();
    let heads = reader.heads(old)?;
    let own = claims.first().map(|claim| claim.commitment);
    let grants = heads
        .iter()
        .filter_map(|head| head.get().grant.as_ref().map(|one| &one.grant));
    let foreign =
        grants.filter(|grant| grant.successor_hash != [0; 32] && Some(grant.successor_hash) != own);
    let rivals = claims.iter().skip(1).filter_map(|claim| claim.granted);
    let guessed = foreign.map(|grant| grant.issued_at).chain(rivals).min();
    Ok(reader
        .setting(recover::UNTIL)?
        .or(guessed)
        .unwrap_or(Millis::MAX))
}

/// Decides what of the old feed is imported.
struct Selection {
    old: Account,
    own: Account,
    until: Millis,
    now: Millis,
    /// Whether one device has signed all of it. A thief with the phrase would have needed a second.
    has_one_signer: bool,
    progress: Progress,
    held: Vec<Unreviewed>,
    counts: Inherited,
}

impl Selection {
    fn new(
        home: &Home,
        reader: &Reader<'_>,
        until: Option<Millis>,
        now: Millis,
    ) -> Result<Self, MoveError> {
        let statement = recover::kept_in(reader)?
            .ok_or(MoveError::NotRecovered)?
            .succession;
        let old = statement.account;
        reader.root(old)?.ok_or(MoveError::NoFeed(old))?;
        let until = match until {
            Some(until) => until,
            None => cutoff(reader, old)?.min(statement.timestamp),
        };
        let heads = reader.heads(old)?;
        Ok(Self {
            old,
            own: home.account()?,
            until: until.min(now),
            now,
            has_one_signer: heads.epoch() == 0
                && heads.iter().count() == 1
                && heads.iter().all(|head| head.record().parents.len() <= 1),
            progress: Progress::load(reader)?,
            held: Vec::new(),
            counts: Inherited::default(),
        })
    }

    fn is_signed(&self, id: ItemId) -> bool {
        self.has_one_signer || self.progress.signed.contains(&id)
    }

    /// Whether an entry is the owner's. Otherwise it is held, unless the user has rejected it.
    fn admits(&mut self, id: ItemId, kind: &'static str, written: Millis, text: String) -> bool {
        let is_signed = self.is_signed(id);
        if !is_signed && !self.progress.rejected.contains(&id) {
            let date = rfc3339(written);
            self.held.push(Unreviewed {
                id,
                kind,
                date,
                text,
            });
        }
        is_signed
    }

    fn collect(
        &mut self,
        source: &impl FeedState,
        feed: &impl FeedState,
    ) -> Result<Changes, StateError> {
        let mut changes = Changes::default();
        let everything = Span {
            after: None,
            until: None,
        };
        for item in source.items(List::Posts, everything)? {
            let mut versions = match item.written() <= self.until && self.is_signed(digest(&item)) {
                true => vec![item],
                false => source.versions(item.id)?,
            };
            versions.retain(|one| one.written() <= self.until);
            let signed = versions.iter().position(|one| self.is_signed(digest(one)));
            let Some(item) = versions.into_iter().nth(signed.unwrap_or(0)) else {
                self.counts.skipped += 1;
                continue;
            };
            let id = digest(&item);
            let written = item.written();
            let text = unescaped(&item.text);
            let item = import::as_own(item, self.own, self.old, self.now);
            if feed.versions(item.id)?.is_empty()
                && feed.tombstone(item.id)?.is_none()
                && self.admits(id, "post", written, text)
            {
                changes.items.push(item);
            }
        }
        let listed = feed.follows()?;
        changes.follows = source.follows()?;
        changes.follows.retain(|who, row| {
            row.value.following
                && row.written <= self.until
                && !listed.contains_key(who)
                && *who != Followee::Account(self.own)
                && self.admits(
                    digest(&(who, &*row)),
                    "follow",
                    row.written,
                    who.to_string(),
                )
        });
        let before = feed.profile()?;
        changes.profile =
            Some(self.profile(before.clone(), source.profile()?)).filter(|new| *new != before);
        (self.counts.posts, self.counts.follows) = (changes.items.len(), changes.follows.len());
        Ok(changes)
    }

    /// Fills the unset fields. Payment addresses, names and contact details are left out, because a thief
    /// with one of the owner's devices could have changed them.
    fn profile(&mut self, mut new: Profile, old: Profile) -> Profile {
        self.fill(&mut new.display_name, old.display_name);
        self.fill(&mut new.bio, old.bio);
        self.fill(&mut new.avatar, old.avatar);
        self.fill(&mut new.banner, old.banner);
        self.fill(&mut new.links, old.links);
        self.fill(&mut new.language, old.language);
        new
    }

    fn fill<T: Serialize>(&mut self, new: &mut Stamped<T>, old: Stamped<T>) {
        if new.written == 0
            && (1..=self.until).contains(&old.written)
            && self.admits(digest(&old), "profile", old.written, canonical(&old.value))
        {
            *new = old;
        }
    }
}
