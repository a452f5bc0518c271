//! Tells a lost account's followers about its successor, and remembers what they were told
//! (spec 6.4).
//!
//! The successor puts the statement in its profile and follows the lost account in the same
//! change. The notice of that follow reaches every mirror of the lost account.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    account::Account,
    delta::Delta,
    feed::{
        model::{Follow, Followee, Profile, Stamped},
        set::Changes,
        state::FeedState as _,
    },
    limits::DELTA_BYTES,
    notice::FOLLOW,
    record::SignedRecord,
    time::Millis,
    verify::verify_succession,
};
use ourspace_store::Reader;

use crate::{
    home::Home,
    publish::{PublishError, publish},
    read::ReadError,
    recover,
};

/// The key in a profile's `more`.
const STATEMENT: &str = "succession";
/// The most notices, and the most followers, that are searched.
const MAX_SEARCHED: usize = 10_000;

fn key(account: Account) -> String {
    format!("successor/{account}")
}

/// Publishes the statement of a recovered account, unless that was done. True if it did.
pub(crate) fn announce(home: &Home, own: Account, now: Millis) -> Result<bool, PublishError> {
    let Some(statement) = recover::kept(home)? else {
        return Ok(false);
    };
    if home
        .store()
        .read()?
        .feed(own)?
        .profile()?
        .more
        .contains_key(STATEMENT)
    {
        return Ok(false);
    }
    let lost = Followee::Account(statement.succession.account);
    publish(home, now, |feed| {
        let mut profile = feed.profile()?;
        let value = HEXLOWER.encode(&statement.to_bytes());
        profile.more.insert(
            STATEMENT.to_owned(),
            Stamped {
                value,
                written: now,
            },
        );
        let old = feed.follows()?.remove(&lost);
        let written = old.as_ref().map_or(now, |old| now.max(old.written + 1));
        let value = Follow {
            following: true,
            title: old.and_then(|old| old.value.title),
        };
        Ok(Changes {
            profile: Some(profile),
            follows: BTreeMap::from([(lost, Stamped { value, written })]),
            ..Changes::default()
        })
    })?;
    Ok(true)
}

/// The successor that [`learn`] has stored.
pub(crate) fn known(reader: &Reader<'_>, account: Account) -> Result<Option<Account>, ReadError> {
    Ok(reader.setting(&key(account))?)
}

/// Searches an account's mailbox and its stored followers' profiles for its successor.
pub(crate) fn search(home: &Home, account: Account, now: Millis) -> Result<(), ReadError> {
    let reader = home.store().read()?;
    let mut mailbox = reader.notices(account, MAX_SEARCHED)?;
    mailbox.retain(|notice| notice.key.1 == FOLLOW);
    let mut statements: Vec<Vec<u8>> = mailbox
        .iter()
        .filter_map(|notice| in_notice(&notice.record, &notice.delta))
        .collect();
    for follower in reader.followers(account, MAX_SEARCHED)? {
        statements.extend(in_profile(&reader.feed(follower)?.profile()?));
    }
    drop(reader);
    statements
        .iter()
        .try_for_each(|statement| learn(home, account, statement, now))
}

/// Stores the successor, if the statement opens the commitment in one of the account's own grants.
/// The first one stays.
pub(crate) fn learn(
    home: &Home,
    account: Account,
    statement: &[u8],
    now: Millis,
) -> Result<(), ReadError> {
    let reader = home.store().read()?;
    if known(&reader, account)?.is_some() {
        return Ok(());
    }
    let heads = reader.heads(account)?;
    drop(reader);
    let grants = heads.iter().filter_map(|head| head.get().grant.as_ref());
    let mut commitments = grants.map(|grant| grant.grant.successor_hash);
    match commitments.find_map(|hash| verify_succession(statement, &account, &hash, now).ok()) {
        Some(valid) => {
            let successor = valid.get().succession.successor;
            home.write(|writer| Ok(writer.put_setting(&key(account), &successor)?))
        }
        None => Ok(()),
    }
}

/// The statement in a notice. The notice need not be verified: a statement proves itself.
pub(crate) fn in_notice(record: &[u8], delta: &[u8]) -> Option<Vec<u8>> {
    let key = STATEMENT.as_bytes();
    if delta.len() > DELTA_BYTES || !delta.windows(key.len()).any(|window| window == key) {
        return None;
    }
    let record = SignedRecord::from_bytes(record).ok()?.record;
    in_profile(
        &Delta::from_bytes(delta, &record.delta)
            .ok()?
            .changes
            .profile?,
    )
}

fn in_profile(profile: &Profile) -> Option<Vec<u8>> {
    HEXLOWER
        .decode(profile.more.get(STATEMENT)?.value.as_bytes())
        .ok()
}
