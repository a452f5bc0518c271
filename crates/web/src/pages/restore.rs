//! Pages for restoring an existing account or linking this device to it.
//!
//! An account can be restored from its recovery phrase, a backup or a keystore file, or be recovered
//! with its successor phrase.

use std::{io::Read as _, sync::Arc};

use askama::Template;
use axum::{
    Form as Fields, Router,
    extract::{Multipart, Query, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_media::Qr;
use ourspace_node::{
    account::{
        self,
        devices::{self, DevicesError},
    },
    identity::recover,
    publishing::import::parse_date,
    recovery::{
        backup::{self, for_phrase},
        guardians,
    },
};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::account::Account;
use ourspace_protocol::{host::link, time::Millis};
use ourspace_wallet::{Mnemonic, SecretKey, fingerprint::fingerprint, keystore, mnemonic::Length};
use serde::Deserialize;

use super::{
    beginning::{Beginning, Draft, Newcomer, error_text, note_return, page, refused},
    error::PageError,
    files, phone_link,
    request::{PART_HEADER, broken, go, lead},
    restore_mirror,
    returning::{Returning, come_back},
    scan,
    upload::Form,
};
use crate::{assets, i18n::Locale};

/// Maximum keystore size in bytes, more than any program writes.
const KEY_BYTES: u64 = 64 * 1024;

#[derive(Template)]
#[template(path = "return.html")]
struct Return {
    words: Locale,
    assets: String,
    error: Option<String>,
    /// The restore method whose section is expanded.
    way: &'static str,
    /// The phrase as typed, so that the user can correct it.
    list: String,
    /// The address of a lost account, as it was typed.
    account: String,
    returning: Returning,
}

#[derive(Template)]
#[template(path = "join.html")]
struct Join {
    words: Locale,
    assets: String,
    error: Option<String>,
    code: String,
    /// The link code as a QR code.
    qr: String,
    /// Six verification words, which must match on the other device.
    fingerprint: String,
    /// The other device's confirmation code, if already scanned.
    answer: String,
}

#[derive(Template)]
#[template(path = "finish.html")]
struct Finish {
    words: Locale,
    assets: String,
    error: Option<String>,
}

pub(super) fn router() -> Router<Arc<Beginning>> {
    let mut router = Router::new();
    // Their passwords take more memory to check than a phone has to spare.
    if crate::ON_DESKTOP {
        router = router
            .route("/return/backup", post(take_backup).layer(files()))
            .route("/return/key", post(take_key).layer(files()));
    }
    router
        .route("/return", get(options_page))
        .route("/return/words", post(take_words).layer(files()))
        .route(
            "/return/mirror",
            get(restore_mirror::form)
                .post(restore_mirror::restore)
                .layer(files()),
        )
        .route("/return/file", post(take_phrase_backup).layer(files()))
        .route("/return/recover", post(take_successor).layer(files()))
        .route("/join", get(join).post(take_answer))
        .route("/join/link", get(phone_link::form).post(phone_link::join))
        .route("/join/scan", post(scan_answer).layer(files()))
        .route("/finish", get(unfinished).post(finish))
}

impl Return {
    fn new(headers: &HeaderMap, way: &'static str, error: Option<String>) -> Self {
        Self {
            words: Locale::wanted(headers),
            assets: assets::folder(),
            error,
            way,
            list: String::new(),
            account: String::new(),
            returning: Returning::default(),
        }
    }
}

/// The account whose recovery was started in its settings.
#[derive(Deserialize)]
struct Lost {
    account: Option<Account>,
    tor_only: Option<bool>,
}

async fn options_page(headers: HeaderMap, Query(lost): Query<Lost>) -> Response {
    page(&match lost.account {
        Some(account) => Return {
            account: account.to_string(),
            returning: Returning {
                tor_only: lost.tor_only,
                asks_mode: lost.tor_only.is_some(),
                has_old_device: false,
            },
            ..Return::new(&headers, "recover", None)
        },
        None => Return::new(&headers, "words", None),
    })
}

/// Reads a restore form and runs the final setup step with it.
async fn take(
    beginning: Arc<Beginning>,
    headers: HeaderMap,
    body: Multipart,
    way: &'static str,
    step: fn(&Beginning, Form) -> Result<(), PageError>,
) -> Response {
    let words = Locale::wanted(&headers);
    let mut list = String::new();
    let form = beginning.read(body).await;
    if let Ok(form) = &form {
        form.text("list").clone_into(&mut list);
    }
    let returning = form.as_ref().map(Returning::of).unwrap_or_default();
    let again = |why| Return {
        returning,
        list,
        ..Return::new(&headers, way, Some(why))
    };
    let form = match form {
        Ok(form) if form.text("password").is_empty() => {
            return refused(&again(words.t("start-no-password")));
        }
        Ok(form) => form,
        Err(error) => return refused(&again(error_text(error, words))),
    };
    let making = Arc::clone(&beginning);
    let step = move || step(&making, form).map_err(|error| error_text(error, words));
    beginning.end(step, again).await
}

fn no_file() -> PageError {
    PageError::known("return-no-file")
}

/// A form's recovery phrase and its key, once its new password is accepted too.
fn account_key(form: &Form) -> Result<(SecretKey, Mnemonic), PageError> {
    let list = Mnemonic::parse(form.text("list"));
    let list = list.map_err(|error| PageError::known("return-words-wrong").because(&error))?;
    super::password::check_new(form)?;
    Ok((list.account_key().map_err(PageError::refused)?, list))
}

async fn take_words(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let step = |beginning: &Beginning, form: Form| {
        let (key, phrase) = account_key(&form)?;
        come_back(beginning, form, key, Some(&phrase))
    };
    take(beginning, headers, body, "words", step).await
}

/// Starts a recovery. It goes on like a new account, by showing both phrases.
async fn take_successor(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let mut page = Return::new(&headers, "recover", None);
    let draft = beginning.read(body).await.and_then(|mut form| {
        (page.list, page.account, page.returning) = (
            form.text("list").to_owned(),
            form.text("account").to_owned(),
            Returning::of(&form),
        );
        recovery_draft(&mut form, beginning.now())
    });
    match draft {
        Ok(draft) => {
            *beginning.draft() = Some(draft);
            go("/words")
        }
        Err(error) => refused(&Return {
            error: Some(error_text(error, page.words)),
            ..page
        }),
    }
}

fn recovery_draft(form: &mut Form, now: Millis) -> Result<Draft, PageError> {
    let text = form.text("list");
    let named = form.text("account").trim();
    let (lost, own) = match guardians::has_codes(text) {
        true => guardians::combine(text)?,
        false => (
            named
                .parse()
                .map_err(|_| PageError::known("recover-no-address"))?,
            Mnemonic::parse(text)
                .map_err(|error| PageError::known("recover-phrase-wrong").because(&error))?,
        ),
    };
    if !named.is_empty() && named.parse() != Ok(lost) {
        return Err(PageError::known("recover-codes-wrong"));
    }
    if form.text("password").is_empty() {
        return Err(PageError::known("start-no-password"));
    }
    super::password::check_new(form)?;
    let key = own.account_key().map_err(PageError::refused)?;
    let statement =
        recover::statement(&key, lost, now).map_err(|_| PageError::known("recover-not-lost"))?;
    let until = parse_date(form.text("until"));
    let password = form.text("password").to_owned().into();
    if until.is_none() && !form.text("until").is_empty() {
        return Err(PageError::known("date-invalid"));
    }
    let mut person = Newcomer::of(form)?;
    person.continues = Some((statement, until));
    person.tor_only = Returning::of(form).mode(Some(&own))?;
    let successor =
        Mnemonic::generate(Length::default(), person.tor_only).map_err(PageError::failed)?;
    Ok(Draft {
        person,
        password,
        account: key.address(),
        own,
        successor,
    })
}

async fn take_backup(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let step = |beginning: &Beginning, mut form: Form| {
        let (file, _) = form.files.pop().ok_or_else(no_file)?;
        if for_phrase::is_one(&file)? {
            return Err(PageError::known("return-needs-phrase"));
        }
        beginning.cancel_pending()?;
        let password = form.text("password");
        let opening = (password, beginning.now());
        let old_device = Returning::of(&form).old_device();
        let restored =
            backup::restore_from(beginning.home(), file, opening, old_device, &mut |_| {});
        Ok(restored.map(drop)?)
    };
    take(beginning, headers, body, "backup", step).await
}

async fn take_phrase_backup(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let step = |beginning: &Beginning, mut form: Form| {
        let (file, _) = form.files.pop().ok_or_else(no_file)?;
        let (key, _) = account_key(&form)?;
        let old_device = Returning::of(&form).old_device();
        beginning.cancel_pending()?;
        let password = form.text("password");
        for_phrase::restore(
            beginning.home(),
            file,
            key,
            password,
            beginning.now(),
            old_device,
        )?;
        Ok(())
    };
    take(beginning, headers, body, "file", step).await
}

async fn take_key(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let step = |beginning: &Beginning, mut form: Form| {
        let (file, _) = form.files.pop().ok_or_else(no_file)?;
        let mut json = Vec::new();
        file.take(KEY_BYTES).read_to_end(&mut json)?;
        let key = keystore::decrypt(&json, form.text("password"))?;
        come_back(beginning, form, key, None)
    };
    take(beginning, headers, body, "key", step).await
}

/// The confirmation code from the first device.
#[derive(Debug, Deserialize)]
struct Answer {
    answer: String,
}

impl Join {
    /// Builds the page with this device's link code, which stays the same until it is linked.
    async fn new(
        beginning: &Arc<Beginning>,
        words: Locale,
        error: Option<String>,
    ) -> Result<Self, String> {
        let asking = Arc::clone(beginning);
        let requested = spawn_blocking(move || {
            let home = asking.begin().map_err(|error| error.to_string())?;
            devices::ask_to_join(&home).map_err(|error| error.to_string())
        });
        let request = requested.await.map_err(|error| error.to_string())??;
        let code = request.encode();
        // The code is case-insensitive, and uppercase allows a denser QR mode.
        let qr = Qr::of(&code.to_ascii_uppercase()).map_err(|error| error.to_string())?;
        Ok(Self {
            words,
            assets: assets::folder(),
            error,
            qr: qr.svg(),
            fingerprint: fingerprint(&request.device()),
            code,
            answer: String::new(),
        })
    }
}

/// A scanned confirmation code.
#[derive(Debug, Deserialize)]
struct Read {
    #[serde(default)]
    answer: String,
}

async fn join(
    State(beginning): State<Arc<Beginning>>,
    Query(Read { answer }): Query<Read>,
    headers: HeaderMap,
) -> Response {
    if answer.contains(link::PREFIX) {
        return open_link(&answer);
    }
    match Join::new(&beginning, Locale::wanted(&headers), None).await {
        Ok(shown) => page(&Join { answer, ..shown }),
        Err(why) => refused(&Return::new(&headers, "device", Some(why))),
    }
}

fn open_link(link: &str) -> Response {
    go(&format!(
        "/join/link?link={}",
        String::from_iter(url::form_urlencoded::byte_serialize(link.as_bytes()))
    ))
}

/// Scans the confirmation code from a photo of the other device's screen. Live camera frames
/// without a code get a 204.
async fn scan_answer(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let words = Locale::wanted(&headers);
    let script = headers.contains_key(PART_HEADER);
    let form = beginning.read(body).await;
    let found = spawn_blocking(move || scan::code(form?));
    let why = match found.await {
        Ok(Ok(Some(text))) => {
            let text: String = url::form_urlencoded::byte_serialize(text.as_bytes()).collect();
            return lead(&format!("/join?answer={text}"), script);
        }
        Ok(Ok(None)) if script => return StatusCode::NO_CONTENT.into_response(),
        Ok(Ok(None)) => words.t("scan-nothing"),
        Ok(Err(error)) => error_text(error, words),
        Err(error) => return broken(&error),
    };
    if script {
        return (StatusCode::UNPROCESSABLE_ENTITY, why).into_response();
    }
    match Join::new(&beginning, words, Some(why)).await {
        Ok(shown) => refused(&shown),
        Err(why) => refused(&Return::new(&headers, "device", Some(why))),
    }
}

async fn take_answer(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Fields(sent): Fields<Answer>,
) -> Response {
    if sent.answer.contains(link::PREFIX) {
        return open_link(&sent.answer);
    }
    let joining = Arc::clone(&beginning);
    let words = Locale::wanted(&headers);
    let why = move |error| match error {
        DevicesError::Join(_) => words.t("join-answer-wrong"),
        error => error_text(error.into(), words),
    };
    let step = move || {
        let home = joining.begin().map_err(|error| error.to_string())?;
        let joined = devices::join(&home, sent.answer.trim(), None, joining.now());
        joined.map_err(why)?;
        note_return(&home).map_err(|error| error.to_string())
    };
    let Err(why) = Arc::clone(&beginning).done(async move { step() }).await else {
        return go("/");
    };
    match Join::new(&beginning, words, Some(why)).await {
        Ok(shown) => refused(&shown),
        Err(why) => refused(&Return::new(&headers, "device", Some(why))),
    }
}

/// The keystore password for an unfinished account.
#[derive(Deserialize)]
struct Password {
    password: String,
}

async fn unfinished(headers: HeaderMap) -> Response {
    page(&Finish {
        words: Locale::wanted(&headers),
        assets: assets::folder(),
        error: None,
    })
}

/// Resumes an interrupted account setup.
async fn finish(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Fields(sent): Fields<Password>,
) -> Response {
    let making = Arc::clone(&beginning);
    let step = move || {
        let home = making.begin().map_err(|error| error.to_string())?;
        let made = account::resume(&home, &sent.password, making.now());
        made.map(drop).map_err(|error| error.to_string())
    };
    let again = |why| Finish {
        words: Locale::wanted(&headers),
        assets: assets::folder(),
        error: Some(why),
    };
    beginning.end(step, again).await
}
