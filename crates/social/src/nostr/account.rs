//! Signing in: the user's key and relays.

use data_encoding::HEXLOWER;
use ourspace_protocol::seams::social::{Login, SignIn};
use serde_json::json;

use super::{
    event::{self, Event, FOLLOWS, PROFILE, RELAY_LIST, tag},
    lists::{newest, replace},
    names, parse,
    relays::{self, MAX_RELAYS, Wait},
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
            Wait::Briefly,
        )
        .await?;
        replace(
            client,
            Event::new(FOLLOWS, Vec::new(), String::new()),
            Wait::Briefly,
        )
        .await?;
    }
    let profile = newest(client, PROFILE).await?;
    let list = relays::remembered(client, RELAY_LIST);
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
            Wait::Briefly,
        )
        .await?;
        for event in [profile.clone(), newest(client, FOLLOWS).await?]
            .iter()
            .flatten()
        {
            relays::publish(client, relays::all(client), event, Wait::Briefly).await?;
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
        client
            .session
            .skipped_relays
            .retain(|relay| !client.session.servers.contains(relay));
    } else if client.session.servers.is_empty() {
        client.session.servers = client.config.relays.clone();
        client.session.media_server = (!client.config.local).then(|| MEDIA_SERVER.to_owned());
    }
    if let Some(server) = &login.media_server {
        client.session.media_server = Some(client.choose(server, "http")?);
    }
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
