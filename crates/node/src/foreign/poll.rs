//! Reads from a network into the cache. Functions return whether anything changed.

use std::collections::BTreeSet;

use ourspace_e2ee::post::PostId;
use ourspace_import::remote::Sanitizer;
use ourspace_protocol::{
    account::Account,
    foreign::{Network, PostRef, Role},
    seams::social::{Query, SocialError},
    time::Millis,
};
use ourspace_store::{ForeignFollow, ForeignPerson};

use super::{
    cache,
    connection::{Client, Connection},
    error::{ForeignError, Result},
    ingest::{self, Purpose},
    people,
};

/// The most pages that one poll reads back.
const MAX_PAGES: usize = 5;
/// The limits for reading a follow list.
const MAX_FOLLOWS: usize = 5_000;
const MAX_FOLLOW_PAGES: usize = 70;
/// How long Bluesky may take to list a new follow.
const INDEXING_DELAY: Millis = 60_000;

fn followed(client: &Client<'_>) -> Result<Vec<(Account, ForeignPerson)>> {
    let mut all = client
        .online
        .home
        .store()
        .read()?
        .private()?
        .foreign_follows()?;
    all.retain(|(account, person)| {
        Network::of(*account) == Some(client.network)
            && person.follow == Some(ForeignFollow::Connected)
    });
    Ok(all)
}

/// Reads the home timeline back to what is cached. `newest` is the date that earlier polls reached.
pub(crate) fn home(
    client: &mut Client<'_>,
    newest: &mut Millis,
    on_change: impl Fn(),
) -> Result<()> {
    let follows: Vec<_> = match client.network {
        Network::Nostr => followed(client)?
            .into_iter()
            .map(|(_, person)| person.reference)
            .collect(),
        _ => Vec::new(),
    };
    let since = *newest;
    let mut cursor = None;
    for _ in 0..MAX_PAGES {
        let mut page = client.read(Query::Home {
            follows: &follows,
            since,
            cursor: cursor.as_deref(),
        })?;
        cursor = page.cursor.take();
        let dates = page
            .posts
            .iter()
            .filter(|post| post.role == Role::Timeline)
            .map(|post| post.date);
        *newest = dates
            .filter(|date| *date <= client.online.now)
            .fold(*newest, Millis::max);
        let stored = ingest::store(client, page, Purpose::Home)?;
        if stored.changed {
            on_change();
        }
        if !stored.changed || stored.overlaps || cursor.is_none() {
            break;
        }
    }
    Ok(())
}

pub(crate) fn notifications(client: &mut Client<'_>) -> Result<bool> {
    let page = client.read(Query::Notifications)?;
    Ok(ingest::store(client, page, Purpose::Home)?.changed)
}

/// Copies the connected account's follow list.
pub(crate) fn follows(client: &mut Client<'_>) -> Result<()> {
    let known = followed(client)?;
    let before: BTreeSet<Account> = known.iter().map(|(account, _)| *account).collect();
    let home = client.online.home;
    let sanitizer = Sanitizer::default();
    let mut seen = BTreeSet::new();
    let mut cursor = None;
    for _ in 0..MAX_FOLLOW_PAGES {
        let page = client.read(Query::Follows(cursor.as_deref()))?;
        let count = seen.len();
        home.write(|writer| -> Result<()> {
            Connection::required(writer.private(), client.network)?;
            for person in &page.people {
                if let Some(account) = people::store(writer, &sanitizer, client.network, person)?
                    && seen.insert(account)
                    && !before.contains(&account)
                {
                    people::set_follow(writer, account, Some(ForeignFollow::Connected))?;
                }
            }
            Ok(())
        })?;
        cursor = page.cursor;
        if cursor.is_none() || seen.len() == count || seen.len() >= MAX_FOLLOWS {
            break;
        }
    }
    let recent = known.iter().filter(|(_, person)| {
        client.network == Network::Bluesky
            && client.online.now.abs_diff(person.followed_at) < INDEXING_DELAY
    });
    seen.extend(recent.map(|(account, _)| *account));
    home.write(|writer| {
        // Only a complete list shows who was unfollowed.
        before
            .difference(&seen)
            .filter(|_| cursor.is_none())
            .try_for_each(|gone| people::set_follow(writer, *gone, None))?;
        cache::trim(writer, client.network)
    })
}

pub(crate) fn author(
    client: &mut Client<'_>,
    person: &ForeignPerson,
    purpose: Purpose,
) -> Result<bool> {
    let page = client.read(Query::Author(&person.reference))?;
    Ok(ingest::store(client, page, purpose)?.changed)
}

/// Reads the thread around a post, and removes the post if its author has deleted it.
pub(crate) fn thread(client: &mut Client<'_>, key: PostId, post: &PostRef) -> Result<bool> {
    match client.read(Query::Thread(post)) {
        Err(ForeignError::Remote(_, SocialError::NotFound)) => client.online.home.write(|writer| {
            if !writer.private().has_copies(key)? && Network::of(key.0).is_some() {
                cache::remove(writer, key)?;
            }
            Ok(true)
        }),
        page => Ok(ingest::store(client, page?, Purpose::View)?.changed),
    }
}

/// Looks up a handle, and stores the person.
pub(crate) fn lookup(client: &mut Client<'_>, handle: &str) -> Result<Account> {
    let unknown = ForeignError::Remote(client.network, SocialError::NotFound);
    let Some(person) = client.read(Query::Lookup(handle))?.people.pop() else {
        return Err(unknown);
    };
    client.online.home.write(|writer| {
        if writer.denies_account(client.network.account(&person.reference.id))? {
            return Err(ForeignError::refused(
                "you have blocked this account; unblock it in Settings first",
            ));
        }
        people::store(writer, &Sanitizer::default(), client.network, &person)?.ok_or(unknown)
    })
}
