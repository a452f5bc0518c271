//! Account creation pages. A new account is created at once, and its phrases are kept for later.
//! A successor is created only after its phrases were shown and checked.

use std::{collections::BTreeMap, sync::Arc};

use askama::Template;
use axum::{
    Form, Router,
    extract::{Multipart, State},
    http::HeaderMap,
    middleware,
    response::Response,
    routing::{get, post},
};
use ourspace_node::account::Unfinished;
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::account::Account;
use ourspace_wallet::{Mnemonic, MnemonicError, mnemonic::Length, successor::Successor};
use serde::Deserialize;
use zeroize::Zeroizing;

use super::{
    beginning::{Beginning, Draft, Newcomer, Notice, error_text, page, refused, wants_tor_only},
    files, first_link, open, password,
    phrase_check::Check,
    request::go,
    restore, sign_in, wallet,
};
use crate::{assets, auth::Auth, i18n::Locale};

#[derive(Template)]
#[template(path = "welcome.html")]
struct Welcome {
    words: Locale,
    assets: String,
    /// The validation error.
    error: Option<String>,
    name: String,
    /// The user has started linking this device to an account.
    joining: bool,
    tor_only: bool,
}

#[derive(Template)]
#[template(path = "list.html")]
struct Lists {
    words: Locale,
    assets: String,
    own: Vec<&'static str>,
    successor: Vec<&'static str>,
    /// The phrase's account, so that this page cannot complete another concurrent setup.
    account: Account,
    tor_only: bool,
}

impl Welcome {
    fn new(headers: &HeaderMap) -> Self {
        Self {
            words: Locale::wanted(headers),
            assets: assets::folder(),
            error: None,
            name: String::new(),
            joining: false,
            tor_only: false,
        }
    }
}

/// The account whose phrases were shown, and the answers to the check.
#[derive(Deserialize)]
struct Seen {
    account: Account,
    #[serde(flatten)]
    answers: BTreeMap<String, String>,
}

/// Routes of the setup pages.
pub(crate) fn router(beginning: Arc<Beginning>, auth: Auth) -> Router {
    let mut router = Router::new();
    if crate::ON_DESKTOP {
        router = router
            .route("/password-strength", post(password::rate))
            .route("/wallet", get(wallet::connect).post(wallet::choose))
            .route("/signed", post(wallet::sign));
    } else {
        router = router.route(
            "/invited",
            get(first_link::paste).post(first_link::scan).layer(files()),
        );
    }
    router
        .route("/", get(first))
        .route("/new", get(welcome))
        .route("/words", get(show_words).post(make_words).layer(files()))
        .route("/check", get(check))
        .route("/made", post(make))
        .merge(restore::router())
        .merge(open())
        .fallback(|| async { go("/") })
        .layer(middleware::from_fn_with_state(auth, sign_in::guard))
        .with_state(beginning)
}

/// Resumes an unfinished setup. Device linking is not resumed automatically, since the user may
/// only have looked at it.
async fn first(State(beginning): State<Arc<Beginning>>, headers: HeaderMap) -> Response {
    if beginning.draft().is_some() {
        return go("/words");
    }
    let reading = Arc::clone(&beginning);
    let unfinished = spawn_blocking(move || reading.unfinished());
    match unfinished.await.ok().flatten() {
        Some(Unfinished::Key) => go("/finish"),
        begun => page(&Welcome {
            joining: matches!(begun, Some(Unfinished::Joining)),
            ..Welcome::new(&headers)
        }),
    }
}

async fn welcome(State(beginning): State<Arc<Beginning>>, headers: HeaderMap) -> Response {
    page(&Welcome {
        tor_only: beginning.chose_tor_only(),
        ..Welcome::new(&headers)
    })
}

/// Generates the phrases for a new account.
async fn make_words(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let words = Locale::wanted(&headers);
    let form = beginning.read(body).await;
    let tor_only = form.as_ref().is_ok_and(wants_tor_only);
    let wrong = |name: &str, why| {
        refused(&Welcome {
            error: Some(why),
            name: name.to_owned(),
            tor_only,
            ..Welcome::new(&headers)
        })
    };
    let mut form = match form {
        Ok(form) => form,
        Err(error) => return wrong("", error_text(error, words)),
    };
    let password = Zeroizing::new(form.text("password").to_owned());
    let name = form.text("name").to_owned();
    let person = match Newcomer::of(&mut form) {
        Ok(person) => person,
        Err(error) => return wrong(&name, error_text(error, words)),
    };
    if password.is_empty() {
        return wrong(&person.name, words.t("start-no-password"));
    }
    if let Err(error) = password::check_new(&form) {
        return wrong(&person.name, error_text(error, words));
    }
    match generate(person, password) {
        Err(error) => wrong(&name, error.to_string()),
        Ok(draft) if form.given("later").is_some() => {
            create(beginning, &headers, draft, true).await
        }
        Ok(draft) => {
            *beginning.draft() = Some(draft);
            go("/words")
        }
    }
}

fn generate(person: Newcomer, password: Zeroizing<String>) -> Result<Draft, MnemonicError> {
    let own = Mnemonic::generate(Length::default(), person.tor_only)?;
    let successor = Mnemonic::generate(Length::default(), person.tor_only)?;
    Ok(Draft {
        person,
        password,
        account: own.account_key()?.address(),
        own,
        successor,
    })
}

/// Shows the phrases, which stay the same across reloads.
async fn show_words(State(beginning): State<Arc<Beginning>>, headers: HeaderMap) -> Response {
    match &*beginning.draft() {
        Some(draft) => page(&Lists {
            words: Locale::wanted(&headers),
            assets: assets::folder(),
            own: draft.own.words(),
            successor: draft.successor.words(),
            account: draft.account,
            tor_only: draft.person.tor_only,
        }),
        None => go("/"),
    }
}

/// Asks for some words of both phrases.
async fn check(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Form(seen): Form<Seen>,
) -> Response {
    let words = Locale::wanted(&headers);
    match beginning
        .draft()
        .as_ref()
        .filter(|draft| draft.account == seen.account)
    {
        Some(draft) => page(&Check::new(
            draft.account,
            [&draft.own, &draft.successor],
            words,
            None,
        )),
        None => outdated(words),
    }
}

fn outdated(words: Locale) -> Response {
    refused(&Notice {
        again: Some("/words".to_owned()),
        ..Notice::new(words, "list-old", "list-old-text")
    })
}

/// Creates the account whose phrase was shown.
async fn make(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Form(seen): Form<Seen>,
) -> Response {
    let words = Locale::wanted(&headers);
    let check = beginning
        .draft()
        .as_ref()
        .filter(|draft| draft.account == seen.account)
        .map(|draft| {
            Check::new(
                draft.account,
                [&draft.own, &draft.successor],
                words,
                Some(&seen.answers),
            )
        });
    if let Some(check) = check.filter(Check::has_mistake) {
        return refused(&check);
    }
    let Some(draft) = beginning.take(seen.account) else {
        // The form was submitted twice.
        if *beginning.ending() == Some(seen.account) {
            beginning.opened().await;
            return go("/");
        }
        return outdated(words);
    };
    create(beginning, &headers, draft, false).await
}

async fn create(
    beginning: Arc<Beginning>,
    headers: &HeaderMap,
    draft: Draft,
    keep_phrases: bool,
) -> Response {
    let making = Arc::clone(&beginning);
    let tor_only = draft.person.tor_only;
    let step = move || {
        let key = draft.own.account_key().map_err(|error| error.to_string())?;
        let successor = draft.successor.account_key();
        let successor = successor.map_err(|error| error.to_string())?;
        let successor = Some(Successor::of(&successor));
        let made = making.make(
            &key,
            successor,
            &draft.person,
            &draft.password,
            keep_phrases.then_some([&draft.own, &draft.successor]),
        );
        made.map_err(|error| error.to_string())
    };
    let again = |why| Welcome {
        tor_only,
        error: Some(why),
        ..Welcome::new(headers)
    };
    beginning.end(step, again).await
}
