//! Sessions, identities and authenticated calls.

use ourspace_protocol::{
    foreign::{array, string},
    seams::{
        api_client::Request,
        social::{Login, SignIn, SocialError},
    },
};
use serde_json::{Value, json};

use super::parse;
use crate::client::{
    Client, Config, Result, bearer, get, json, origin, refused, required, server_url,
};

/// The server that signs in by email address.
const ENTRYWAY: &str = "https://bsky.social";
/// Where a PDS forwards `app.bsky` calls.
const APPVIEW_SERVICE: &str = "did:web:api.bsky.app#bsky_appview";

pub(super) fn url(client: &Client<'_>, method: &str) -> String {
    let server = client
        .session
        .servers
        .first()
        .unwrap_or(&client.config.appview);
    format!("{server}/xrpc/{method}")
}

pub(super) async fn query(
    client: &mut Client<'_>,
    method: &str,
    query: &[(&str, &str)],
) -> Result<Value> {
    let mut request = get(&url(client, method), query);
    if !client.is_signed_in() || !method.starts_with("app.bsky.") || method.ends_with("Preferences")
    {
        return send(client, request).await;
    }
    // Off the public network, a PDS has an AppView of its own, unless it says otherwise.
    let is_public = !client.config.local && client.config.appview == Config::default().appview;
    if !is_public && *client.state("proxy") != true {
        match send(client, request.clone()).await {
            Err(SocialError::Unavailable(why, _)) if why.ends_with("(status 501)") => {
                client.set_state("proxy", true)
            }
            result => return result,
        }
    }
    request
        .headers
        .push(("atproto-proxy", APPVIEW_SERVICE.to_owned()));
    send(client, request).await
}

/// Sends a request, and renews an expired access token.
pub(super) async fn send(client: &mut Client<'_>, request: Request) -> Result<Value> {
    if !client.is_signed_in() {
        return client.send(request).await;
    }
    match client
        .send(bearer(request.clone(), &client.session.token))
        .await
    {
        Err(SocialError::SignedOut) => {}
        result => return result,
    }
    let tokens = with_refresh_token(client, "com.atproto.server.refreshSession").await?;
    keep_tokens(client, &tokens)?;
    client.send(bearer(request, &client.session.token)).await
}

pub(super) async fn with_refresh_token(client: &Client<'_>, method: &str) -> Result<Value> {
    let request = Request {
        method: "POST",
        ..get(&url(client, method), &[])
    };
    client
        .send(bearer(request, string(client.state("refresh"))))
        .await
}

fn keep_tokens(client: &mut Client<'_>, response: &Value) -> Result<()> {
    client.session.token = required(&response["accessJwt"])?;
    client.set_state("refresh", required(&response["refreshJwt"])?);
    Ok(())
}

pub(super) async fn resolve_handle(client: &Client<'_>, handle: &str) -> Result<String> {
    let request = get(
        &url(client, "com.atproto.identity.resolveHandle"),
        &[("handle", handle)],
    );
    required(&client.send(request).await?["did"])
}

/// The PDS in a DID's document.
async fn pds(client: &Client<'_>, did: &str) -> Result<String> {
    let url = match did.strip_prefix("did:web:") {
        Some(host) => format!("https://{host}/.well-known/did.json"),
        None => format!("{}/{did}", client.config.plc),
    };
    let document = client.send(get(&url, &[])).await?;
    let service = array(&document["service"])
        .iter()
        .find(|one| string(&one["id"]).ends_with("#atproto_pds"));
    server_url(
        string(&service.ok_or(SocialError::NotFound)?["serviceEndpoint"]),
        "http",
    )
}

pub(crate) async fn blob_url(client: &Client<'_>, did: &str, cid: &str) -> Result<String> {
    let url = format!("{}/xrpc/com.atproto.sync.getBlob", pds(client, did).await?);
    Ok(get(&url, &[("did", did), ("cid", cid)]).url)
}

/// Exchanges an app password for tokens. The password is not kept.
pub(crate) async fn sign_in(client: &mut Client<'_>, login: &Login) -> Result<SignIn> {
    let password = login.secret.trim();
    let mut name = login.name.to_lowercase();
    // The app's "copy handle" adds invisible direction marks.
    name.retain(|c| c.is_ascii_graphic());
    if !password.split('-').map(str::len).eq([4; 4]) {
        return Err(refused(
            "that is not an app password (xxxx-xxxx-xxxx-xxxx); create one in Bluesky under Settings > Privacy and security > App passwords",
        ));
    }
    let name = match name
        .trim_start_matches("https://bsky.app/profile/")
        .trim_matches(['@', '/'])
    {
        "" => return Err(refused("enter your Bluesky handle")),
        name if name.contains(['.', ':']) => name.to_owned(),
        name => format!("{name}.bsky.social"),
    };
    let server = match login.servers.first() {
        Some(server) => origin(&client.choose(server, "http")?),
        None if name.contains('@') => ENTRYWAY.to_owned(),
        None if name.starts_with("did:") => pds(client, &name).await?,
        None => pds(client, &resolve_handle(client, &name).await?).await?,
    };
    client.session.servers = vec![server];
    let body = json!({"identifier": name, "password": password});
    let response = client
        .send(json(
            "POST",
            &url(client, "com.atproto.server.createSession"),
            body,
        ))
        .await;
    let response = response.map_err(|error| match error {
        SocialError::SignedOut => refused("wrong handle or app password"),
        SocialError::NotFound => refused("that server is not a Bluesky server"),
        SocialError::Refused(why) => refused(why.replace(password, "…")),
        error => error,
    })?;
    keep_tokens(client, &response)?;
    client.session.max_chars = 300;
    let did = required(&response["did"])?;
    let profile = query(client, "app.bsky.actor.getProfile", &[("actor", &did)]).await;
    Ok(SignIn::Done(parse::person(&profile.unwrap_or(response))))
}
