//! Bearer authentication of the HTTP API.

use axum::http::{
    HeaderMap, Method, StatusCode,
    header::{AUTHORIZATION, UPGRADE},
    request::Parts,
};
use ourspace_node::{
    HomeError,
    account::access::Channel,
    api::{Scope, Token},
};

use super::answer::Problem;
use crate::{auth::Session, state::AppState};

/// The token in an `Authorization` header.
fn find(app: &AppState, header: &str) -> Result<Option<Token>, HomeError> {
    app.node
        .tokens()
        .find(header.strip_prefix("Bearer ").unwrap_or_default())
}

/// Whether the token of an open stream, or without one its browser's login, is still valid.
pub(super) fn is_valid(app: &AppState, headers: &HeaderMap, session: &Session) -> bool {
    match headers
        .get(AUTHORIZATION)
        .and_then(|value| value.to_str().ok())
    {
        Some(header) => matches!(find(app, header), Ok(Some(_))),
        None => session.is_valid(),
    }
}

/// Authorizes a request by its token. `shown` is the whole `Authorization` header value.
pub(super) fn allows(
    app: &AppState,
    request: &Parts,
    shown: &str,
) -> Result<super::Access, Problem> {
    app.auth.called_rightly(request)?;
    if app.auth.session(request).browser.channel != Channel::Loopback {
        return Err(Problem::forbidden(
            "API tokens work only on the computer that runs the node",
        ));
    }
    let token = find(app, shown)?;
    let reads = matches!(request.method, Method::GET | Method::HEAD)
        && !request.headers.contains_key(UPGRADE);
    match token {
        Some(token)
            if token.app_scopes().is_some()
                && !(token.allows(if reads { "read" } else { "write" })
                    && super::operations::is_open_to_apps(request.uri.path())) =>
        {
            Err(Problem::forbidden(
                "this is outside of what the app was authorized for",
            ))
        }
        Some(token) if reads || token.scope == Scope::Write => Ok(super::Access {
            friends: token.friends,
            messages: token.messages,
            address_book: token.address_book,
            admin: token.admin,
        }),
        Some(_) => Err(Problem::forbidden("this API token is read-only")),
        None => Err(Problem::new(
            StatusCode::UNAUTHORIZED,
            "this API token is unknown or has been revoked, or a restore has suspended it; see Settings",
        )),
    }
}
