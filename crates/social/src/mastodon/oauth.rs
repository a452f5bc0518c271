//! The OAuth authorization code flow, with PKCE.

use data_encoding::BASE64URL_NOPAD;
use ourspace_protocol::{
    hash::sha256,
    seams::{
        api_client::Request,
        social::{Limits, Login, SignIn, SocialError},
    },
};
use serde_json::{Value, json};

use super::parse::Parser;
use crate::{
    client::{Client, Result, bearer, get, json, origin, refused, required},
    text::number,
};

const SCOPES: &str =
    "read write:statuses write:media write:favourites write:follows write:accounts";
const DEFAULT_CHARS: usize = 500;
/// The redirect URI for which the server shows the code.
const OUT_OF_BAND: &str = "urn:ietf:wg:oauth:2.0:oob";

/// The URL of a path of the API on the user's server.
pub(super) fn api(client: &Client<'_>, path: &str) -> String {
    format!("{}/api/{path}", client.server())
}

pub(super) fn is_home(client: &Client<'_>, url: &str) -> bool {
    client.is_signed_in() && url.starts_with(&api(client, ""))
}

/// Sends a request, with the token only if it goes to the user's server.
pub(super) async fn send(client: &Client<'_>, request: Request) -> Result<Value> {
    match is_home(client, &request.url) {
        true => client.send(bearer(request, &client.session.token)).await,
        false => client.send(request).await,
    }
}

pub(crate) async fn sign_in(client: &mut Client<'_>, login: &Login) -> Result<SignIn> {
    if client.session.servers.is_empty() {
        return register(client, login).await.map(SignIn::Authorize);
    }
    let mut body = Value::Object(client.session.state.clone());
    body["grant_type"] = json!("authorization_code");
    body["code"] = json!(login.secret.trim());
    let token = client
        .send(json(
            "POST",
            &format!("{}/oauth/token", client.server()),
            body,
        ))
        .await;
    let rejected = |error| match error {
        SocialError::Unavailable(..) => error,
        _ => refused("the server did not accept the authorization code; try connecting again"),
    };
    client.session.token = required(&token.map_err(rejected)?["access_token"])?;
    let account = send(
        client,
        get(&api(client, "v1/accounts/verify_credentials"), &[]),
    )
    .await
    .map_err(rejected)?;
    client.session.max_chars = DEFAULT_CHARS;
    read_limits(client).await;
    Ok(SignIn::Done(
        Parser::new(client, client.server()).person(&account),
    ))
}

/// Asks the server for its limits, once.
pub(super) async fn read_limits(client: &mut Client<'_>) {
    if client.session.limits.is_some() {
        return;
    }
    let Ok(instance) = send(client, get(&api(client, "v1/instance"), &[])).await else {
        return;
    };
    let given = |value: &Value| Some(number(value) as usize).filter(|limit| *limit > 0);
    let [statuses, media] =
        ["statuses", "media_attachments"].map(|name| &instance["configuration"][name]);
    // Akkoma and Pleroma have theirs at the top.
    let max_chars = given(&statuses["max_characters"]).or(given(&instance["max_toot_chars"]));
    client.session.max_chars = max_chars.unwrap_or(DEFAULT_CHARS).clamp(140, 10_000);
    client.session.limits = Some(Limits {
        // GoToSocial says 25, but counts whole links.
        link_chars: given(&statuses["characters_reserved_per_url"]).filter(|chars| *chars == 23),
        alt_chars: given(&media["description_limit"]).or(given(&instance["description_limit"])),
        video_bytes: media["video_size_limit"]
            .as_u64()
            .or(instance["upload_limit"].as_u64())
            .filter(|bytes| *bytes > 0),
    });
}

/// Registers the app, and returns the authorization URL.
async fn register(client: &mut Client<'_>, login: &Login) -> Result<String> {
    let typed = login.servers.first().unwrap_or(&login.name).trim();
    let server = match typed.rsplit_once('@').filter(|_| !typed.contains('/')) {
        Some((_, domain)) => client.choose(domain, "http")?,
        None => client.choose(typed, "http")?,
    };
    client.session.servers = vec![origin(&server)];
    let (redirect, state) = login
        .redirect
        .clone()
        .unwrap_or((OUT_OF_BAND.to_owned(), String::new()));
    let body = json!({"client_name": "OurSpace", "redirect_uris": redirect, "scopes": SCOPES});
    let app = match client
        .send(json("POST", &api(client, "v1/apps"), body))
        .await
    {
        Err(error @ SocialError::Unavailable(..)) => return Err(error),
        app => app.unwrap_or_default(),
    };
    let id = required(&app["client_id"]).map_err(|_| {
        refused(format!(
            "{server} is not a Mastodon server; enter the address at which you sign in"
        ))
    })?;
    let verifier = BASE64URL_NOPAD.encode(&login.entropy);
    let params = [
        ("response_type", "code"),
        ("client_id", &id),
        ("redirect_uri", &redirect),
        ("scope", SCOPES),
        ("state", &state),
        (
            "code_challenge",
            &BASE64URL_NOPAD.encode(&sha256(verifier.as_bytes())),
        ),
        ("code_challenge_method", "S256"),
    ];
    let url = get(&format!("{}/oauth/authorize", client.server()), &params).url;
    client.set_state("client_id", id);
    client.set_state("client_secret", required(&app["client_secret"])?);
    client.set_state("redirect_uri", redirect);
    client.set_state("code_verifier", verifier);
    Ok(url)
}

pub(super) async fn revoke(client: &Client<'_>) -> Result<Value> {
    let mut body = Value::Object(client.session.state.clone());
    body["token"] = json!(client.session.token);
    client
        .send(json(
            "POST",
            &format!("{}/oauth/revoke", client.server()),
            body,
        ))
        .await
}
