//! The successor's side of a move: it announces its statement, and republishes the old account's
//! posts, follows and profile from a mirror.
//!
//! The statement goes into the profile, and the old account is followed in the same change. The notice
//! of that follow reaches its mirrors.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Follow as PublicFollow, Followee, Profile, Stamped},
        pages::List,
        set::Changes,
        state::{FeedState, Span, StateError},
    },
    limits::NOTICE_LIFE,
    time::Millis,
};
use ourspace_store::{Follow, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::MoveError;
use crate::{
    home::Home,
    identity::{
        recover,
        successors::{self, Claim, STATEMENT},
    },
    publishing::{
        import,
        publish::{PublishError, publish},
    },
};

/// The statement is announced again before mailboxes drop it.
const RESEND: Millis = NOTICE_LIFE / 3 * 2;
/// The setting with the last automatic import.
const IMPORTED: &str = "succession.imported";
/// How long after the first import a newer version of the old feed is imported too.
const CATCH_UP: Millis = 600_000;
/// A media quota that no feed reaches.
const UNLIMITED: u64 = 1 << 50;

#[derive(Debug, Serialize, Deserialize)]
struct LastImport {
    first: Millis,
    root: String,
}

/// What an import from the old account added (`spec/schemas/moves-import.json`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Inherited {
    /// The posts that were added.
    pub posts: usize,
    /// The follows that were added.
    pub follows: usize,
    /// The posts that were left out, because they are later than the cutoff.
    pub skipped: usize,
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
    let last = reader.setting::<LastImport>(IMPORTED)?;
    drop(reader);
    let Some(root) = root.map(|root| root.cid.to_string()) else {
        return Ok(false);
    };
    if last
        .as_ref()
        .is_some_and(|last| last.root == root || last.first.abs_diff(now) > CATCH_UP)
    {
        return Ok(false);
    }
    import(home, now, None)?;
    let last = LastImport {
        first: last.map_or(now, |last| last.first),
        root,
    };
    home.store()
        .write(|writer| writer.put_setting(IMPORTED, &last))?;
    Ok(true)
}

/// Republishes what the old account wrote until a time. Doing it twice adds nothing.
pub(crate) fn import(
    home: &Home,
    now: Millis,
    until: Option<Millis>,
) -> Result<Inherited, MoveError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let statement = recover::kept_in(&reader)?
        .ok_or(MoveError::NotRecovered)?
        .succession;
    let old = statement.account;
    reader.root(old)?.ok_or(MoveError::NoFeed(old))?;
    let until = match until {
        Some(until) => until,
        None => cutoff(&reader, old)?.min(statement.timestamp),
    };
    let source = reader.feed(old)?;
    let mut counts = Inherited::default();
    publish(home, now, |feed| {
        Ok(collect(
            &source,
            old,
            feed,
            own,
            until.min(now),
            now,
            &mut counts,
        )?)
    })?;
    Ok(counts)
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

fn collect(
    source: &impl FeedState,
    old: Account,
    feed: &impl FeedState,
    own: Account,
    until: Millis,
    now: Millis,
    counts: &mut Inherited,
) -> Result<Changes, StateError> {
    let mut changes = Changes::default();
    for item in source.items(
        List::Posts,
        Span {
            after: None,
            until: None,
        },
    )? {
        let versions = if item.written() <= until {
            vec![item]
        } else {
            source.versions(item.id)?
        };
        let Some(item) = versions.into_iter().find(|one| one.written() <= until) else {
            counts.skipped += 1;
            continue;
        };
        let item = import::as_own(item, own, old, now);
        if feed.versions(item.id)?.is_empty() && feed.tombstone(item.id)?.is_none() {
            changes.items.push(item);
        }
    }
    let listed = feed.follows()?;
    changes.follows = source.follows()?;
    changes.follows.retain(|who, row| {
        row.value.following
            && row.written <= until
            && !listed.contains_key(who)
            && *who != Followee::Account(own)
    });
    let before = feed.profile()?;
    changes.profile =
        Some(profile(before.clone(), source.profile()?, until)).filter(|new| *new != before);
    (counts.posts, counts.follows) = (changes.items.len(), changes.follows.len());
    Ok(changes)
}

/// Fills the unset fields. Payment addresses, names and contact details are left out, because a thief
/// could have changed them with an earlier date.
fn profile(mut new: Profile, old: Profile, until: Millis) -> Profile {
    fn fill<T>(new: &mut Stamped<T>, old: Stamped<T>, until: Millis) {
        if new.written == 0 && old.written <= until {
            *new = old;
        }
    }
    fill(&mut new.display_name, old.display_name, until);
    fill(&mut new.bio, old.bio, until);
    fill(&mut new.avatar, old.avatar, until);
    fill(&mut new.banner, old.banner, until);
    fill(&mut new.links, old.links, until);
    fill(&mut new.language, old.language, until);
    new
}
