//! The user's key, profile, relay list and follow list.

use data_encoding::HEXLOWER;
use ourspace_protocol::seams::social::{Login, SignIn, SocialError};
use serde::Deserialize as _;
use serde_json::json;

use super::{
    event::{self, Event, FOLLOWS, PROFILE, RELAY_LIST, tag},
    names, parse,
    relays::{self, MAX_RELAYS},
};
use crate::client::{Client, Result, refused};

/// The Blossom server that goes with the default relays.
const MEDIA_SERVER: &str = "https://blossom.primal.net";

/// Uses the given key, or else the session's, or else a new one.
pub(crate) async fn sign_in(client: &mut Client<'_>, login: &Login) -> Result<SignIn> {
    let is_new = login.secret.is_empty() && !client.is_signed_in();
    choose_key(client, login)?;
    client.session.max_chars = 10_000;
    choose_servers(client, login)?;
    if is_new {
        client.set_state("generated", true);
        replace(
            client,
            Event::new(PROFILE, Vec::new(), json!({"name": login.name}).to_string()),
        )
        .await?;
        replace(client, Event::new(FOLLOWS, Vec::new(), String::new())).await?;
    }
    let list = newest(client, RELAY_LIST).await?;
    let profile = newest(client, PROFILE).await?;
    // The relay list of an imported key belongs to the user's other apps.
    if *client.state("generated") == true && (is_new || !login.servers.is_empty()) {
        let tags = client
            .session
            .servers
            .iter()
            .map(|url| tag(&["r", url]))
            .collect();
        replace(
            client,
            Event {
                kind: RELAY_LIST,
                tags,
                ..list.unwrap_or_default()
            },
        )
        .await?;
        for event in [profile.clone(), newest(client, FOLLOWS).await?]
            .iter()
            .flatten()
        {
            relays::publish(client, &[], event).await?;
        }
    } else if let Some(list) = list.filter(|_| login.servers.is_empty()) {
        for relay in [
            relays::listed(&list, "write"),
            relays::listed(&list, "read"),
        ]
        .concat()
        {
            if !client.session.servers.contains(&relay) && client.session.servers.len() < MAX_RELAYS
            {
                client.session.servers.push(relay);
            }
        }
    }
    Ok(SignIn::Done(parse::person(
        &client.session.user.id,
        profile.as_slice(),
    )))
}

fn choose_servers(client: &mut Client<'_>, login: &Login) -> Result<()> {
    if login.servers.len() > MAX_RELAYS {
        return Err(refused(format!("use at most {MAX_RELAYS} relays")));
    }
    if !login.servers.is_empty() {
        client.session.servers = login
            .servers
            .iter()
            .map(|url| client.choose(url, "ws"))
            .collect::<Result<_>>()?;
    } else if client.session.servers.is_empty() {
        client.session.servers = client.config.relays.clone();
        client.session.media_server = (!client.config.local).then(|| MEDIA_SERVER.to_owned());
    }
    if let Some(server) = &login.media_server {
        client.session.media_server = Some(client.choose(server, "http")?);
    }
    Ok(())
}

/// The user's newest replaceable event of a kind, also on their write relays. The session remembers
/// it, so that a relay with an older copy cannot roll it back.
pub(super) async fn newest(client: &mut Client<'_>, kind: u32) -> Result<Option<Event>> {
    let filter = json!({"authors": [client.session.user.id], "kinds": [kind]});
    let found = relays::query(client, &write_relays(client), &[filter]).await?;
    let newest = found
        .into_iter()
        .chain(remembered(client, kind))
        .max_by_key(|event| event.created_at);
    client.set_state(&kind.to_string(), json!(newest));
    Ok(newest)
}

fn remembered(client: &Client<'_>, kind: u32) -> Option<Event> {
    Event::deserialize(client.state(&kind.to_string())).ok()
}

fn write_relays(client: &Client<'_>) -> Vec<String> {
    remembered(client, RELAY_LIST)
        .map(|list| relays::listed(&list, "write"))
        .unwrap_or_default()
}

/// The event to edit. Starting from an empty one would erase what other relays have.
pub(super) async fn existing(client: &mut Client<'_>, kind: u32) -> Result<Event> {
    newest(client, kind).await?.ok_or(SocialError::NotFound)
}

/// Publishes the next version of a replaceable event.
pub(super) async fn replace(client: &mut Client<'_>, event: Event) -> Result<()> {
    let seconds = (client.now / 1000).max(event.created_at.saturating_add(1));
    let event = event.signed(&client.session.token, seconds)?;
    relays::publish(client, &write_relays(client), &event).await?;
    client.set_state(&event.kind.to_string(), json!(event));
    Ok(())
}

fn choose_key(client: &mut Client<'_>, login: &Login) -> Result<()> {
    let key = match login.secret.as_str() {
        "" if !client.is_signed_in() => HEXLOWER.encode(&login.entropy),
        "" => client.session.token.clone(),
        given => given.trim().trim_start_matches("nostr:").to_owned(),
    };
    let key = event::keypair(&key)
        .ok_or_else(|| refused("that is not a Nostr secret key; it starts with nsec1"))?;
    client.session.token = names::encode("nsec", &HEXLOWER.encode(&key.to_secret_bytes()));
    client.session.user.id = key.x_only_public_key().0.to_string();
    Ok(())
}
