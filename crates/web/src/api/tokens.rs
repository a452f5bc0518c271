//! Tokens: what lets other programs use the API. Only their hashes are kept.

use axum::http::{Method, StatusCode, request::Parts};
use ourspace_protocol::{hash::sha256, time::Millis};
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use super::answer::Problem;
use crate::place::Place;

/// The setting that holds them.
const TOKENS: &str = "web.tokens";

/// What a program may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Scope {
    /// Read all that the app shows.
    Read,
    /// Publish and change, too.
    Write,
}

/// A program that may use the API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Token {
    /// What its person calls it.
    pub(crate) name: String,
    pub(crate) scope: Scope,
    pub(crate) made: Millis,
    hash: [u8; 32],
}

/// All of them.
pub(crate) fn all(reader: &Reader<'_>) -> Result<Vec<Token>, StoreError> {
    Ok(reader.setting(TOKENS)?.unwrap_or_default())
}

/// Makes one, and gives what the program has to show. That is told only now.
pub(crate) fn make(place: &Place, name: &str, scope: Scope) -> Result<String, StoreError> {
    let made = place.around.now();
    let text = place.door.token(made, name);
    let token = Token {
        name: name.to_owned(),
        scope,
        made,
        hash: sha256(text.as_bytes()),
    };
    place.home().store().write(|writer| {
        let mut tokens: Vec<Token> = writer.setting(TOKENS)?.unwrap_or_default();
        tokens.push(token);
        writer.put_setting(TOKENS, &tokens)
    })?;
    Ok(text)
}

/// Takes one back by when it was made.
pub(crate) fn revoke(place: &Place, made: Millis) -> Result<(), StoreError> {
    place.home().store().write(|writer| {
        let mut tokens: Vec<Token> = writer.setting(TOKENS)?.unwrap_or_default();
        tokens.retain(|token| token.made != made);
        writer.put_setting(TOKENS, &tokens)
    })
}

/// The token that a program shows; `shown` is the whole header.
fn find(place: &Place, shown: &str) -> Result<Option<Token>, Problem> {
    let hash = sha256(shown.strip_prefix("Bearer ").unwrap_or_default().as_bytes());
    let tokens = all(&place.home().store().read()?)?;
    Ok(tokens.into_iter().find(|token| token.hash == hash))
}

/// Whether what a program shows was not taken back.
pub(super) fn is_known(place: &Place, shown: &str) -> bool {
    matches!(find(place, shown), Ok(Some(_)))
}

/// Whether a program may do what it asks for. `shown` is the whole header.
pub(super) fn allows(place: &Place, request: &Parts, shown: &str) -> Result<(), Problem> {
    place.door.called_rightly(request)?;
    let token = find(place, shown)?;
    let reads = matches!(request.method, Method::GET | Method::HEAD);
    match token {
        Some(token) if reads || token.scope == Scope::Write => Ok(()),
        Some(_) => Err(Problem::forbidden("this API token is read-only")),
        None => Err(Problem::new(
            StatusCode::UNAUTHORIZED,
            "this API token is unknown or has been revoked; create a new one in Settings",
        )),
    }
}
