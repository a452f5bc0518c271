//! App registration and OAuth. The user's consent is given in the web app.

use axum::{
    http::{StatusCode, header::AUTHORIZATION},
    response::{IntoResponse as _, Redirect},
};
use data_encoding::BASE64;
use ourspace_node::account::apps::{AppError, OAuthParams};
use ourspace_web::frontend;
use serde_json::Value;

use super::{OPEN, Route};
use crate::{
    call::{Call, done, ok},
    entities::{Application, CredentialApplication, OAuthMetadata, Token},
    error::{Error, Result},
};

pub(super) const ROUTES: &[Route] = &[
    ("POST v1/apps", OPEN, register),
    ("GET v1/apps/verify_credentials", OPEN, verify),
    ("GET oauth/authorize", OPEN, authorize),
    ("GET oauth/wait/*", OPEN, |call| {
        Ok(frontend::waiting_page(
            &call.node,
            &call.headers,
            &call.origins.app,
            &call.id,
        ))
    }),
    ("POST oauth/token", OPEN, token),
    ("POST oauth/revoke", OPEN, revoke),
    ("GET .well-known/oauth-authorization-server", OPEN, metadata),
];

/// An app's own token gives no access, so all apps get the same one.
const APP_TOKEN: &str = "no-access";

fn basic_credentials(call: &Call) -> Option<String> {
    let encoded = call
        .headers
        .get(AUTHORIZATION)?
        .as_bytes()
        .strip_prefix(b"Basic ")?;
    String::from_utf8(BASE64.decode(encoded).ok()?).ok()
}

fn params(call: &Call) -> Result<OAuthParams> {
    let basic = basic_credentials(call).unwrap_or_default();
    let basic = ["client_id", "client_secret"]
        .into_iter()
        .zip(basic.split(':'));
    serde_json::from_value(Value::from_iter(basic.chain(call.params.pairs())))
        .map_err(Error::malformed)
}

fn register(call: &Call) -> Result {
    let name = call.params.get("client_name").unwrap_or_default();
    let scopes = call.params.all("scopes").join(" ");
    let redirects = Vec::from_iter(
        call.params
            .all("redirect_uris")
            .into_iter()
            .flat_map(str::split_whitespace)
            .map(str::to_owned),
    );
    let (id, secret) = call
        .node
        .apps()
        .register(name, &redirects, &scopes)
        .map_err(|error| match error {
            AppError::Refused(_, why) => Error::refused(why),
            error => error.into(),
        })?;
    ok(CredentialApplication {
        id: call.node.now().to_string(),
        application: Application {
            name,
            website: call.params.get("website"),
            vapid_key: "",
        },
        client_id: id,
        client_secret: secret,
        client_secret_expires_at: 0,
        redirect_uri: redirects.join("\n"),
        redirect_uris: redirects,
        scopes: scopes.split_whitespace().collect(),
    })
}

fn verify(call: &Call) -> Result {
    let is_app = call
        .headers
        .get(AUTHORIZATION)
        .is_some_and(|value| *value == format!("Bearer {APP_TOKEN}"));
    ok(Application {
        name: if is_app { "" } else { &call.token()?.name },
        website: None,
        vapid_key: "",
    })
}

fn authorize(call: &Call) -> Result {
    if call.params.get("response_type") != Some("code") {
        return Err(AppError::Refused(
            "unsupported_response_type",
            "the response type must be code",
        )
        .into());
    }
    let ticket = call.node.apps().request_authorization(params(call)?)?;
    // A browser behind the proxy may not reach the web app.
    let next = match call.origins.external.as_ref() == Some(&call.base) {
        true => format!("{}/oauth/wait/{ticket}", call.base),
        false => format!("{}/authorize?request={ticket}", call.origins.app),
    };
    Ok((StatusCode::FOUND, Redirect::to(&next)).into_response())
}

fn token(call: &Call) -> Result {
    let (scope, secret) = match call.params.get("grant_type") {
        Some("authorization_code") => call
            .node
            .apps()
            .redeem_code(&params(call)?)
            .map(|(token, secret)| (token.app_scopes().unwrap_or_default().to_owned(), secret)),
        Some("client_credentials") => call
            .node
            .apps()
            .check(&params(call)?)
            .map(|()| ("read".to_owned(), APP_TOKEN.to_owned())),
        _ => Err(AppError::Refused(
            "unsupported_grant_type",
            "sign in through the browser; apps never get the password",
        )),
    }?;
    ok(Token {
        access_token: secret,
        token_type: "Bearer",
        scope,
        created_at: call.node.now() / 1000,
        ourspace_api: format!("{}/api/v1", call.origins.app),
    })
}

/// Having a token is enough to give it up.
fn revoke(call: &Call) -> Result {
    if let Some(token) = call
        .node
        .tokens()
        .find(call.params.get("token").unwrap_or_default())?
    {
        call.node.tokens().revoke(token.made)?;
    }
    done()
}

fn metadata(call: &Call) -> Result {
    let url = |path| format!("{}/{path}", call.base);
    ok(OAuthMetadata {
        issuer: url(""),
        authorization_endpoint: url("oauth/authorize"),
        token_endpoint: url("oauth/token"),
        revocation_endpoint: url("oauth/revoke"),
        app_registration_endpoint: url("api/v1/apps"),
        scopes_supported: &["read", "write", "follow", "push", "profile"],
        code_challenge_methods_supported: &["S256"],
        response_types_supported: &["code"],
        response_modes_supported: &["query"],
        grant_types_supported: &["authorization_code", "client_credentials"],
        token_endpoint_auth_methods_supported: &["client_secret_basic", "client_secret_post"],
    })
}
