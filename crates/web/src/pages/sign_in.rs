//! The check before every page, and the three ways to sign in: the link, a pairing code and the
//! password. These pages show nothing about the account.

use std::{sync::Arc, time::Duration};

use askama::Template;
use axum::{
    body::{Body, to_bytes},
    extract::{Request, State},
    http::{Method, StatusCode, request::Parts},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    account::access::{AccessError, Channel},
    api::Node,
};
use ourspace_platform::task::spawn_blocking;
use tokio::{sync::Semaphore, time::timeout};
use zeroize::Zeroizing;

use super::{
    beginning::{Notice, page},
    connections::forward,
    enter,
    error::PageError,
    request::{PART_HEADER, broken, go},
};
use crate::{
    assets,
    auth::{Auth, OAUTH_RETURN, Refusal, Session, allow_any_origin, safe},
    i18n::Locale,
};

const CONSENT: &str = "/authorize";
/// Marks a request that was repeated from our own page, so that it has the cookie.
const FORWARDED: &str = "&forwarded";
/// The size and time limits of the sign-in form.
const FORM_BYTES: usize = 16 * 1024;
const FORM_TIMEOUT: Duration = Duration::from_secs(10);
/// Sign-ins that may hold a blocking thread at once.
static SIGN_INS: Semaphore = Semaphore::const_new(4);

#[derive(Template)]
#[template(path = "sign_in.html")]
struct SignIn {
    words: Locale,
    assets: String,
    error: Option<String>,
    /// The page to go to afterward.
    next: String,
    has_password: bool,
    is_local: bool,
    /// Whether another site linked here. The browser then holds back its cookie.
    is_linked: bool,
    /// Whether the browser may have a login at the secret name instead.
    is_shared: bool,
}

/// Asks before a code is used up, because QR scanners and messengers fetch links to preview them.
#[derive(Template)]
#[template(path = "pair.html")]
struct Pair {
    words: Locale,
    assets: String,
}

pub(super) async fn guard(State(auth): State<Auth>, request: Request, next: Next) -> Response {
    // A web client asks for consent in a popup, which has to keep its opener.
    let path = request.uri().path();
    let keeps_opener = matches!(path, CONSENT | "/sign-in") || path.starts_with(enter::PATH);
    let mut response = authenticate(auth, request, next).await;
    if keeps_opener {
        response.headers_mut().remove("cross-origin-opener-policy");
    }
    response
}

async fn authenticate(auth: Auth, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let session = auth.session(&parts);
    let words = Locale::wanted(&parts.headers);
    if parts.uri.path() == enter::PROBE && auth.called_rightly(&parts).is_ok() {
        return allow_any_origin(safe(StatusCode::NO_CONTENT.into_response()));
    }
    if let Err(refusal) = auth.check(&parts, true) {
        return safe(refuse(refusal, words));
    }
    let path = parts.uri.path().to_owned();
    let is_post = parts.method == Method::POST;
    let form = || SignIn::new(&auth, &parts, &session);
    let is_open =
        path.starts_with("/assets/") || path == "/manifest.webmanifest" || path == OAUTH_RETURN;
    let admit = |secret: &str, next: &str| enter::admit(&auth, &parts, &session, secret, next);
    let response = if let Some(code) = path.strip_prefix(enter::PATH) {
        let is_local = session.browser.channel == Channel::Loopback;
        let answer = is_local.then(|| enter::answer(&auth, &parts, &session, code));
        let Some(answer) = answer.flatten() else {
            return safe(
                SignIn {
                    is_shared: false,
                    ..form()
                }
                .locked(),
            );
        };
        answer
    } else if let (Some(code), Some(node)) = (path.strip_prefix("/pair/"), &auth.node) {
        pair(form(), node, &session, code.to_owned(), is_post, admit).await
    } else if let (true, "/sign-in", Some(node)) = (is_post, path.as_str(), &auth.node) {
        by_password(form(), node, &session, body, admit).await
    } else if is_open || session.is_valid() {
        parts.extensions.insert(session);
        next.run(Request::from_parts(parts, body)).await
    } else if path == CONSENT
        && form().is_linked
        && let Some(query) = parts
            .uri
            .query()
            .filter(|query| !query.ends_with(FORWARDED))
    {
        // Asking for the password here would teach users to type it into windows that apps open.
        forward(words, &format!("{CONSENT}?{query}{FORWARDED}"), false)
    } else if parts.headers.contains_key(PART_HEADER) {
        (StatusCode::UNAUTHORIZED, words.t("door-locked")).into_response()
    } else {
        let wanted = parts.uri.path_and_query().map(ToString::to_string);
        SignIn {
            next: wanted.unwrap_or_default(),
            ..form()
        }
        .locked()
    };
    safe(response)
}

async fn pair(
    form: SignIn,
    node: &Arc<Node>,
    session: &Session,
    code: String,
    confirmed: bool,
    admit: impl FnOnce(&str, &str) -> Response,
) -> Response {
    match node.access().check_pairing(&code, &session.browser) {
        Err(_) if session.is_valid() => go("/"),
        Err(error) => form.failed(error),
        Ok(()) if !confirmed => page(&Pair {
            words: form.words,
            assets: form.assets,
        }),
        Ok(()) => {
            let node = Arc::clone(node);
            let browser = session.browser.clone();
            form.attempt(admit, move || node.access().pair(&code, &browser))
                .await
        }
    }
}

async fn by_password(
    mut form: SignIn,
    node: &Arc<Node>,
    session: &Session,
    body: Body,
    admit: impl FnOnce(&str, &str) -> Response,
) -> Response {
    let Ok(Ok(body)) = timeout(FORM_TIMEOUT, to_bytes(body, FORM_BYTES)).await else {
        return form.locked();
    };
    let field = |name| {
        let found = url::form_urlencoded::parse(&body).find(|(key, _)| key == name);
        found.unwrap_or_default().1.into_owned()
    };
    form.next = field("next");
    let password = Zeroizing::new(field("password"));
    let node = Arc::clone(node);
    let browser = session.browser.clone();
    form.attempt(admit, move || node.access().sign_in(&password, &browser))
        .await
}

impl SignIn {
    fn new(auth: &Auth, request: &Parts, session: &Session) -> Self {
        Self {
            words: Locale::wanted(&request.headers),
            assets: assets::folder(),
            error: None,
            next: String::new(),
            has_password: auth
                .node
                .as_deref()
                .is_some_and(|node| node.access().has_password()),
            is_local: session.browser.channel == Channel::Loopback,
            is_shared: auth.is_at_shared_name(request),
            is_linked: request
                .headers
                .get("sec-fetch-site")
                .is_some_and(|site| site == "cross-site"),
        }
    }

    fn locked(&self) -> Response {
        (StatusCode::UNAUTHORIZED, page(self)).into_response()
    }

    fn failed(mut self, error: AccessError) -> Response {
        let (status, text) = PageError::of_access(error, self.words).said(self.words);
        self.error = Some(text);
        match status {
            StatusCode::UNPROCESSABLE_ENTITY => self.locked(),
            status => (status, page(&self)).into_response(),
        }
    }

    /// Admits the browser with the login that `sign_in` creates, or shows the form again.
    async fn attempt(
        self,
        admit: impl FnOnce(&str, &str) -> Response,
        sign_in: impl FnOnce() -> Result<String, AccessError> + Send + 'static,
    ) -> Response {
        let permit = SIGN_INS.acquire().await;
        match spawn_blocking(move || (sign_in(), permit).0).await {
            Ok(Ok(secret)) => admit(&secret, &self.next),
            Ok(Err(error)) => self.failed(error),
            Err(error) => broken(&error),
        }
    }
}

pub(super) fn refuse(refusal: Refusal, words: Locale) -> Response {
    let (status, title, text) = match refusal {
        Refusal::Misdirected => (
            StatusCode::MISDIRECTED_REQUEST,
            "door-misdirected",
            "door-misdirected-text",
        ),
        Refusal::Foreign | Refusal::Locked => {
            (StatusCode::FORBIDDEN, "door-foreign", "door-foreign-text")
        }
    };
    (status, page(&Notice::new(words, title, text))).into_response()
}
