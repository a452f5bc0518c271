//! Choosing and changing the account password.

use axum::{
    Extension, Form as Fields,
    http::header::SET_COOKIE,
    response::{IntoResponse as _, Response},
};
use ourspace_platform::task::spawn_blocking;
use ourspace_wallet::strength::Strength;
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, broken, go},
    upload::Form,
};
use crate::auth::Session;

#[derive(Deserialize)]
pub(super) struct Change {
    current: Zeroizing<String>,
    password: Zeroizing<String>,
    again: Zeroizing<String>,
}

/// Checks that a new account's password was typed twice, and is strong enough. The browser app has no password.
pub(super) fn check_new(form: &Form) -> Result<(), PageError> {
    let password = form.text("password");
    if !crate::ON_DESKTOP {
        Ok(())
    } else if form.text("again") != password {
        Err(PageError::known("password-differs"))
    } else if Strength::of(password) == Strength::TooWeak {
        Err(PageError::known("password-too-weak"))
    } else {
        Ok(())
    }
}

/// Rates the password in the request body from 0 to 3.
pub(super) async fn rate(password: String) -> Response {
    let rated = spawn_blocking(move || Strength::of(&Zeroizing::new(password)) as u8);
    rated.await.map_or_else(
        |error| broken(&error),
        |level| level.to_string().into_response(),
    )
}

pub(super) fn change(
    request: &PageRequest,
    Extension(session): Extension<Session>,
    Fields(sent): Fields<Change>,
) -> PageResult {
    if sent.password != sent.again {
        return Err(PageError::known("password-differs"));
    }
    let node = request.node();
    let browser = &session.browser;
    let explain = |error| PageError::of_access(error, request.words);
    node.access()
        .change_password(&sent.current, &sent.password, browser.channel)
        .map_err(explain)?;
    // This browser stays signed in, even if it used the old password.
    let secret = (!session.is_valid()).then(|| node.access().sign_in(&sent.password, browser));
    let cookie = secret
        .transpose()
        .map_err(explain)?
        .map(|secret| [(SET_COOKIE, session.cookie(&secret))]);
    Ok((cookie, go("/settings?tab=account")).into_response())
}
