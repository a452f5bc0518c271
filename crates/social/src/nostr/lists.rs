//! The user's follow list and profile. Each version replaces all earlier ones in every Nostr app, so
//! one is signed only after all of the user's relays have answered (decision 0061).

use std::collections::BTreeSet;

use ourspace_protocol::{
    seams::social::{SocialError, Version},
    time::MAX_MILLIS,
};
use serde_json::{Map, Value, json};

use super::{
    event::{Event, FOLLOWS, PROFILE, RELAY_LIST},
    exchange::Exchange,
    relays::{self, MAX_LISTED, Wait},
};
use crate::client::{Client, Result, refused};

/// Another app's version needs the user's confirmation if it drops this many entries, or half of them.
const MANY_ENTRIES: usize = 10;
/// The store keeps more than this many of the newest versions.
const RECENT: usize = 16;
const HOW_TO_RESTORE: &str = "put back the right version, which may be the current one, under Settings > Account > Connected accounts, or with `ourspace connections versions`";

fn name(kind: u32) -> &'static str {
    if kind == FOLLOWS {
        "follow list"
    } else {
        "profile"
    }
}

/// The follows of a list, or the fields of a profile.
fn entries(event: &Event) -> BTreeSet<String> {
    match event.kind {
        FOLLOWS => event.values("p").map(str::to_owned).collect(),
        _ => serde_json::from_str::<Map<String, Value>>(&event.content)
            .unwrap_or_default()
            .into_iter()
            .filter(|(_, value)| value != "" && !value.is_null())
            .map(|(key, _)| key)
            .collect(),
    }
}

fn event_of(version: &Version) -> Result<Event> {
    serde_json::from_str(&version.event)
        .map_err(|_| refused("a saved version is damaged; nothing was changed"))
}

fn keep(client: &mut Client<'_>, event: &Event, is_own: bool) -> Result<()> {
    if event.kind == RELAY_LIST {
        if relays::remembered(client, RELAY_LIST)
            .is_none_or(|old| old.created_at < event.created_at)
        {
            client.set_state(&RELAY_LIST.to_string(), json!(event));
        }
        return Ok(());
    }
    let version = Version {
        id: event.id.clone(),
        kind: event.kind,
        date: event.created_at.saturating_mul(1000).min(MAX_MILLIS),
        entries: entries(event).len() as u32,
        is_own,
        event: json!(event).to_string(),
    };
    client.history.keep(&client.session.user.id, &version)
}

/// The key in the session for a version that this device replaced without having seen it.
fn missed_key(kind: u32) -> String {
    format!("missed {kind}")
}

/// Keeps the versions that are not `known`, and notes one that a skipped or unknown relay had while
/// this device edited an older one.
fn keep_new(
    client: &mut Client<'_>,
    kind: u32,
    known: &[Version],
    answers: &[Exchange],
) -> Result<()> {
    let events = answers.iter().flat_map(|one| &one.events);
    for event in events.filter(|event| known.iter().all(|old| old.id != event.id)) {
        keep(client, event, false)?;
        let base = known
            .iter()
            .take(RECENT)
            .position(|old| old.date / 1000 < event.created_at);
        if event.kind == kind
            && base.is_some_and(|base| known[..base].iter().any(|later| later.is_own))
        {
            let lost = (&entries(event) - &entries(&event_of(&known[0])?)).len();
            if lost > 0 {
                client.set_state(&missed_key(kind), lost);
            }
        }
    }
    Ok(())
}

/// The relays that older apps name in the follow list, if there is no relay list. Many are gone, so
/// they need not answer.
fn legacy_relays(client: &Client<'_>) -> Result<BTreeSet<String>> {
    let versions = client.history.versions(&client.session.user.id, FOLLOWS)?;
    let list = versions
        .first()
        .filter(|_| relays::remembered(client, RELAY_LIST).is_none())
        .map(event_of)
        .transpose()?
        .unwrap_or_default();
    let named: Map<String, Value> = serde_json::from_str(&list.content).unwrap_or_default();
    Ok(relays::with(
        client,
        &relays::valid(named.keys().map(String::as_str)),
    ))
}

/// The relays' versions of one kind of event.
struct Survey {
    /// The IDs of the versions that the relays have served.
    served: BTreeSet<String>,
    /// All kept versions, newest first.
    versions: Vec<Version>,
}

/// Asks the user's relays, and those that a newer relay list adds. Every version is kept.
async fn survey(client: &mut Client<'_>, kind: u32, wait: Wait) -> Result<Survey> {
    // Release 0.3.0 has the last version in the session.
    if let Some(old) = relays::remembered(client, kind) {
        keep(client, &old, false)?;
        client.session.state.remove(&kind.to_string());
    }
    let user = client.session.user.id.clone();
    let request = relays::request(&[json!({"authors": [user], "kinds": [kind, RELAY_LIST]})]);
    let known = client.history.versions(&user, kind)?;
    let mut asked = BTreeSet::new();
    let mut answers = Vec::new();
    while let next = &relays::all(client) - &asked
        && !next.is_empty()
        && asked.len() <= MAX_LISTED
    {
        asked.extend(next.clone());
        let round = relays::send(client, next, &request, wait).await;
        keep_new(client, kind, &known, &round)?;
        answers.extend(round);
    }
    let mut failures: Vec<_> = answers
        .iter()
        .filter_map(|one| Some(one.result.as_ref().err()?.to_string()))
        .collect();
    failures.extend(
        (asked.len() > MAX_LISTED).then(|| format!("you have more than {MAX_LISTED} relays")),
    );
    if wait == Wait::ForAll && !failures.is_empty() {
        return Err(refused(format!(
            "your {} was not changed, because a relay that did not answer may have a newer one ({}); try again later, or if that relay is gone for good, skip it under Settings > Account > Connected accounts, or with `ourspace connections skip-relay URL`",
            name(kind),
            failures.join("; ")
        )));
    }
    if wait == Wait::ForAll {
        let others = &legacy_relays(client)? - &asked;
        let round = relays::send(client, others, &request, wait).await;
        keep_new(client, kind, &known, &round)?;
        answers.extend(round);
    }
    let served = relays::events(answers)?
        .into_iter()
        .map(|event| event.id)
        .collect();
    Ok(Survey {
        served,
        versions: client.history.versions(&user, kind)?,
    })
}

/// A warning, if entries were lost since the user last confirmed a version.
fn loss(client: &Client<'_>, versions: &[Version]) -> Result<Option<String>> {
    let Some(newest) = versions.first() else {
        return Ok(None);
    };
    if let Some(lost) = client.state(&missed_key(newest.kind)).as_u64() {
        return Ok(Some(format!(
            "a relay has a version of your {} that this device had not seen, and the current one lacks {lost} of its entries; {HOW_TO_RESTORE}",
            name(newest.kind)
        )));
    }
    let current = entries(&event_of(newest)?);
    for pair in versions.windows(2).take_while(|pair| !pair[0].is_own) {
        let before = entries(&event_of(&pair[1])?);
        let dropped = (&before - &entries(&event_of(&pair[0])?))
            .difference(&current)
            .count();
        if dropped >= MANY_ENTRIES || dropped >= 2 && 2 * dropped >= before.len() {
            return Ok(Some(format!(
                "another app has dropped {dropped} of the {} entries of your {}; {HOW_TO_RESTORE}",
                before.len(),
                name(newest.kind)
            )));
        }
    }
    Ok(None)
}

/// The newest version that this device knows of, for reading.
pub(super) async fn newest(client: &mut Client<'_>, kind: u32) -> Result<Option<Event>> {
    let versions = survey(client, kind, Wait::Briefly).await?.versions;
    client.warn(name(kind), loss(client, &versions)?);
    versions.first().map(event_of).transpose()
}

/// The version to edit. Fails if there is none, because a new list might erase what unknown relays have.
pub(super) async fn to_edit(client: &mut Client<'_>, kind: u32) -> Result<Event> {
    let Survey { served, versions } = survey(client, kind, Wait::ForAll).await?;
    if kind == FOLLOWS {
        client.warn("no list", versions.is_empty().then(|| "none of your relays has your follow list, so follows stay quiet; connect again with a relay that has it".to_owned()));
    }
    let newest = versions.first().ok_or(SocialError::NotFound)?;
    let stale = || {
        format!(
            "your relays have only an older {} than this device has seen, or none; {HOW_TO_RESTORE}",
            name(kind)
        )
    };
    let problem = loss(client, &versions)?.or_else(|| (!served.contains(&newest.id)).then(stale));
    client.warn(name(kind), problem.clone());
    problem.map_or_else(
        || event_of(newest),
        |why| Err(refused(format!("nothing was changed: {why}"))),
    )
}

/// Publishes the next version of a replaceable event.
pub(super) async fn replace(client: &mut Client<'_>, event: Event, wait: Wait) -> Result<()> {
    let seconds = (client.now / 1000).max(event.created_at.saturating_add(1));
    let event = event.signed(&client.session.token, seconds)?;
    relays::publish(client, relays::all(client), &event, wait).await?;
    keep(client, &event, true)
}

/// Publishes a kept version again. The one that it replaces is kept too.
pub(super) async fn restore(client: &mut Client<'_>, id: &str) -> Result<()> {
    for kind in [FOLLOWS, PROFILE] {
        let kept = client.history.versions(&client.session.user.id, kind)?;
        if let Some(chosen) = kept.iter().find(|version| version.id == id) {
            let versions = survey(client, kind, Wait::ForAll).await?.versions;
            let newest = versions.first().unwrap_or(chosen);
            if kept.iter().all(|known| known.id != newest.id) {
                return Err(refused(format!(
                    "nothing was changed: your relays have a newer {} than was listed; choose again",
                    name(kind)
                )));
            }
            let created_at = event_of(newest)?.created_at;
            replace(
                client,
                Event {
                    created_at,
                    ..event_of(chosen)?
                },
                Wait::ForAll,
            )
            .await?;
            client.session.state.remove(&missed_key(kind));
            client.warn(name(kind), None);
            return Ok(());
        }
    }
    Err(SocialError::NotFound)
}
