//! Bearer authentication of the HTTP API.

use axum::http::{Method, StatusCode, header::UPGRADE, request::Parts};
use ourspace_node::{
    HomeError,
    api::{Scope, Token},
};

use super::answer::Problem;
use crate::state::AppState;

/// Creates a token and returns its secret, which cannot be shown again.
pub(crate) fn make(
    app: &AppState,
    name: &str,
    scope: (Scope, super::Access),
) -> Result<String, HomeError> {
    let secret = app.auth.token(app.node.now(), name);
    app.node.add_token(name, scope, &secret)?;
    Ok(secret)
}

/// The token in an `Authorization` header.
fn find(app: &AppState, header: &str) -> Result<Option<Token>, HomeError> {
    app.node
        .token(header.strip_prefix("Bearer ").unwrap_or_default())
}

/// Whether what a program shows was not taken back.
pub(super) fn is_known(app: &AppState, shown: &str) -> bool {
    matches!(find(app, shown), Ok(Some(_)))
}

/// Whether a program may do what it asks for. `shown` is the whole header.
pub(super) fn allows(
    app: &AppState,
    request: &Parts,
    shown: &str,
) -> Result<super::Access, Problem> {
    app.auth.called_rightly(request)?;
    let token = find(app, shown)?;
    let reads = matches!(request.method, Method::GET | Method::HEAD)
        && !request.headers.contains_key(UPGRADE);
    match token {
        Some(token) if reads || token.scope == Scope::Write => Ok(super::Access {
            friends: token.friends,
            messages: token.messages,
            address_book: token.address_book,
        }),
        Some(_) => Err(Problem::forbidden("this API token is read-only")),
        None => Err(Problem::new(
            StatusCode::UNAUTHORIZED,
            "this API token is unknown or has been revoked; create a new one in Settings",
        )),
    }
}
