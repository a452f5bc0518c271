//! Timelines, threads, mentions and profiles.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    foreign::{Person, PersonRef, PostRef, Role, array, string},
    seams::social::{Page, Query, SocialError},
};
use serde_json::{Value, json};

use super::{
    event::{
        ARTICLE, COMMENT, DELETION, Event, FOLLOWS, GENERIC_REPOST, NOTE, PROFILE, REACTION,
        RELAY_LIST, REPOST,
    },
    exchange::Exchange,
    lists, mutes, names, parse,
    relays::{self, MAX_RELAYS, Wait},
};
use crate::client::{Client, MAX_ENTRIES, Result, get, refused, server_url};

const TIMELINE: [u32; 5] = [NOTE, REPOST, GENERIC_REPOST, ARTICLE, DELETION];
const RESPONSES: [u32; 4] = [NOTE, COMMENT, REPOST, REACTION];
/// Events per request.
const LIMIT: usize = 100;
/// Authors per request. Relays limit the size of a message.
const AUTHORS: usize = 500;
/// Rounds of relays that a poll tries for people whose relays have failed.
const ROUNDS: usize = 6;
/// Seconds by which polls overlap, because events reach relays late.
const OVERLAP: u64 = 1800;

pub(crate) async fn read(client: &mut Client<'_>, query: Query<'_>) -> Result<Page> {
    let user = client.session.user.id.clone();
    match query {
        Query::Home {
            follows,
            since,
            cursor,
        } => home(client, follows, since / 1000, cursor).await,
        Query::Notifications => {
            let filter = json!({"#p": [user], "kinds": RESPONSES, "limit": LIMIT});
            let events = relays::query(client, &[], &[filter]).await?;
            Ok(complete(client, &[], events, Role::Notification).await)
        }
        Query::Author(person) => {
            let filter = json!({"authors": [person.id], "kinds": TIMELINE, "limit": 40});
            let events = relays::query(client, &person.sources, &[filter]).await?;
            Ok(complete(client, &person.sources, events, Role::Timeline).await)
        }
        Query::Preferences => mutes::read(client).await.map(|()| Page::default()),
        Query::Thread(post) => thread(client, post).await,
        Query::Follows(cursor) => {
            follows(client, cursor.and_then(|at| at.parse().ok()).unwrap_or(0)).await
        }
        Query::Lookup(name) => Ok(Page {
            people: vec![lookup(client, name).await?],
            ..Page::default()
        }),
    }
}

/// The fewest relays that reach the people who write to none of the `live` ones (NIP-65).
fn outboxes(
    live: &BTreeSet<String>,
    failed: &BTreeSet<String>,
    people: &[PersonRef],
) -> Vec<String> {
    let mut chosen = Vec::new();
    while chosen.len() < MAX_RELAYS {
        let is_reached = |one: &&PersonRef| {
            one.sources
                .iter()
                .any(|relay| live.contains(relay) || chosen.contains(relay))
        };
        let mut users = BTreeMap::<&String, usize>::new();
        for relay in people
            .iter()
            .filter(|one| !is_reached(one))
            .flat_map(|one| &one.sources)
            .filter(|relay| !failed.contains(*relay))
        {
            *users.entry(relay).or_default() += 1;
        }
        let Some((best, _)) = users.into_iter().max_by_key(|(_, users)| *users) else {
            break;
        };
        chosen.push(best.clone());
    }
    chosen
}

async fn home(
    client: &mut Client<'_>,
    follows: &[PersonRef],
    since: u64,
    cursor: Option<&str>,
) -> Result<Page> {
    let user = client.session.user.id.clone();
    let authors: Vec<_> = follows.iter().map(|one| &one.id).chain([&user]).collect();
    let request = |authors: &[&String]| {
        let mut filter = json!({"authors": authors, "kinds": TIMELINE, "since": since.saturating_sub(OVERLAP), "limit": LIMIT});
        if let Some(until) = cursor.and_then(|until| until.parse::<u64>().ok()) {
            filter["until"] = json!(until);
        }
        relays::request(&[filter])
    };
    let mut failed = client.session.skipped_relays.clone();
    let mut next = relays::with(client, &[]);
    next.extend(outboxes(&next, &failed, follows));
    let mut live = BTreeSet::new();
    let mut answers = Vec::new();
    for _ in 0..ROUNDS {
        for authors in authors.chunks(AUTHORS) {
            let mut round =
                relays::send(client, next.clone(), &request(authors), Wait::Briefly).await;
            failed.extend(
                round
                    .iter()
                    .filter(|one| one.result.is_err() && one.events.is_empty())
                    .map(|one| one.relay.clone()),
            );
            answers.append(&mut round);
            keep_newest(&mut answers);
        }
        live.extend(&next - &failed);
        if next.is_disjoint(&failed) {
            break;
        }
        next = outboxes(&live, &failed, follows).into_iter().collect();
    }
    let unreached = follows
        .iter()
        .filter(|one| {
            !one.sources.is_empty() && one.sources.iter().all(|relay| !live.contains(relay))
        })
        .count();
    client.warn("follows", (unreached > 0).then(|| format!("no relay of {unreached} of the people you follow was reached, so their posts may be missing")));
    let others = Vec::from_iter(live);
    let mut events = relays::events(answers)?;
    events.truncate(LIMIT);
    let cursor = events
        .get(LIMIT - 1)
        .map(|last| last.created_at.to_string());
    Ok(Page {
        cursor,
        ..complete(client, &others, events, Role::Timeline).await
    })
}

/// Drops all but the newest events of some answers.
fn keep_newest(answers: &mut [Exchange]) {
    let key = |event: &Event| (event.created_at, event.id.clone());
    let all: BTreeSet<_> = answers
        .iter()
        .flat_map(|one| &one.events)
        .map(key)
        .collect();
    let mut newest: BTreeSet<_> = all.into_iter().rev().take(LIMIT).collect();
    answers
        .iter_mut()
        .for_each(|one| one.events.retain(|event| newest.remove(&key(event))));
}

async fn thread(client: &mut Client<'_>, post: &PostRef) -> Result<Page> {
    let ids: BTreeSet<_> = post.data["root"]
        .as_str()
        .into_iter()
        .chain([post.id.as_str()])
        .collect();
    let filters = [
        json!({"ids": ids}),
        json!({"#e": ids, "kinds": [NOTE, COMMENT, DELETION], "limit": LIMIT}),
        json!({"#E": ids, "kinds": [COMMENT], "limit": LIMIT}),
        json!({"#e": [post.id], "kinds": [REPOST, REACTION], "limit": 50}),
    ];
    let others = inboxes(client, post).await;
    let events = relays::query(client, &others, &filters).await?;
    Ok(complete(client, &others, events, Role::Context).await)
}

/// The relays on which a post's author reads replies.
pub(super) async fn inboxes(client: &mut Client<'_>, post: &PostRef) -> Vec<String> {
    if post.data["author"] == client.session.user.id {
        return Vec::new();
    }
    let filter = json!({"authors": [post.data["author"]], "kinds": [RELAY_LIST]});
    let lists = relays::query(client, &[], &[filter])
        .await
        .unwrap_or_default();
    lists
        .first()
        .map(|list| relays::listed(list, "read"))
        .unwrap_or_default()
}

async fn metadata(
    client: &mut Client<'_>,
    others: &[String],
    keys: &[String],
) -> Result<Vec<Event>> {
    if keys.is_empty() {
        return Ok(Vec::new());
    }
    relays::query(
        client,
        others,
        &[json!({"authors": keys, "kinds": [PROFILE, RELAY_LIST]})],
    )
    .await
}

/// Converts events. For new ones it fetches what they refer to, and their authors' profiles.
async fn complete(
    client: &mut Client<'_>,
    others: &[String],
    mut events: Vec<Event>,
    role: Role,
) -> Page {
    events.truncate(MAX_ENTRIES);
    let mut page = Page::default();
    let is_cached = client.is_cached;
    for deletion in events.extract_if(.., |event| event.kind == DELETION) {
        page.deleted.extend(
            deletion
                .values("e")
                .take(LIMIT)
                .map(|id| (deletion.pubkey.clone(), id.to_owned())),
        );
    }
    let fresh: Vec<&Event> = events
        .iter()
        .filter(|event| !is_cached(&event.id))
        .collect();
    let context = targets(client, others, &fresh, &events).await;
    let mut keys = BTreeSet::new();
    if !fresh.is_empty() {
        keys.extend(
            fresh
                .into_iter()
                .chain(&context)
                .map(|event| event.pubkey.clone()),
        );
        let mentioned = events
            .iter()
            .flat_map(|event| parse::linked_names(&event.content))
            .filter_map(names::decode);
        keys.extend(
            mentioned
                .filter(|entity| entity.is_person)
                .map(|entity| entity.hex)
                .take(LIMIT),
        );
    }
    let metadata = metadata(client, others, &Vec::from_iter(keys))
        .await
        .unwrap_or_default();
    // Oldest first, so that the last version of an article wins.
    page.posts.extend(
        context
            .iter()
            .rev()
            .filter_map(|event| parse::post(event, Role::Context, &metadata)),
    );
    page.posts.extend(
        events
            .iter()
            .rev()
            .filter_map(|event| parse::post(event, role, &metadata)),
    );
    page
}

async fn follows(client: &mut Client<'_>, start: usize) -> Result<Page> {
    let list = lists::newest(client, FOLLOWS).await?.unwrap_or_default();
    let keys: Vec<_> = list
        .values("p")
        .filter(|key| names::is_hex(key))
        .skip(start)
        .take(MAX_ENTRIES)
        .map(str::to_owned)
        .collect();
    let metadata = metadata(client, &[], &keys).await?;
    Ok(Page {
        people: keys
            .iter()
            .map(|key| parse::person(key, &metadata))
            .collect(),
        cursor: (keys.len() == MAX_ENTRIES).then(|| (start + MAX_ENTRIES).to_string()),
        ..Page::default()
    })
}

/// Resolves an `npub`, an `nprofile` or a NIP-05 name.
async fn lookup(client: &mut Client<'_>, name: &str) -> Result<Person> {
    let (key, hints) = match name.split_once('@') {
        Some((user, domain)) => {
            let mut request = get(
                &format!("{}/.well-known/nostr.json", server_url(domain, "http")?),
                &[("name", user)],
            );
            // NIP-05 forbids redirects, and a request with headers follows none.
            request
                .headers
                .push(("cache-control", "no-cache".to_owned()));
            let response = client.send(request).await.map_err(|error| match error {
                SocialError::Unavailable(..) => error,
                _ => SocialError::NotFound,
            })?;
            let key = Some(string(&response["names"][user]))
                .filter(|key| names::is_hex(key))
                .ok_or(SocialError::NotFound)?;
            (
                key.to_owned(),
                relays::valid(
                    array(&response["relays"][key])
                        .iter()
                        .filter_map(Value::as_str),
                ),
            )
        }
        None => {
            let entity = names::decode(name).filter(|entity| entity.is_person);
            let entity =
                entity.ok_or_else(|| refused("that is not a valid npub; copy it again"))?;
            (
                entity.hex,
                relays::valid(entity.relays.iter().map(String::as_str)),
            )
        }
    };
    // A key can be followed while its relays are unreachable.
    let found = metadata(client, &hints, std::slice::from_ref(&key))
        .await
        .unwrap_or_default();
    let mut person = parse::person(&key, &found);
    person.reference.sources.extend(hints);
    Ok(person)
}

/// The events that new ones refer to, unless they are cached or among `events`.
async fn targets(
    client: &mut Client<'_>,
    others: &[String],
    fresh: &[&Event],
    events: &[Event],
) -> Vec<Event> {
    let is_cached = client.is_cached;
    // A repost may carry its target.
    let embedded = fresh
        .iter()
        .filter(|event| event.kind == REPOST)
        .filter_map(|event| serde_json::from_str(&event.content).ok());
    let mut context: Vec<Event> = embedded.filter(Event::is_valid).collect();
    let mut ids: BTreeSet<_> = fresh
        .iter()
        .filter_map(|event| Some(parse::relation(event)?.id))
        .collect();
    ids.retain(|id| !is_cached(id) && events.iter().chain(&context).all(|event| event.id != *id));
    if !ids.is_empty() {
        context.extend(
            relays::query(client, others, &[json!({"ids": ids})])
                .await
                .unwrap_or_default(),
        );
    }
    context
}
