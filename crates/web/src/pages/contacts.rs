//! The Contacts page, its settings page, and the search for one email address or phone number.

use std::{io::Read as _, sync::PoisonError};

use askama::Template;
use axum::{
    Form, Router,
    extract::{DefaultBodyLimit, Multipart},
    response::Response,
    routing::{get, post},
};
use ourspace_node::people::contacts::{
    ContactError, ContactMatch, ContactStatus, ContactView, FileError, IdentifierError,
    ImportReport, MAX_FILE_BYTES, Region,
};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    preview,
    request::{PageRequest, Shell, go, html},
    upload,
};
use crate::{
    explain::Explain,
    state::AppState,
    view::{Person, View},
};

/// The identifiers of the address book that the page lists.
const LISTED: usize = 300;

pub(super) fn router() -> Router<std::sync::Arc<AppState>> {
    Router::new()
        .route(
            "/contacts",
            get(Blocking(page))
                .post(import)
                .layer(DefaultBodyLimit::disable()),
        )
        .route("/contacts/find", post(Blocking(find)))
        .route("/contacts/delete", post(Blocking(delete)))
        .route("/contacts/result", get(Blocking(result)))
        .route(
            "/settings/contacts",
            get(Blocking(settings)).post(Blocking(change)),
        )
}

#[derive(Template)]
#[template(path = "contacts.html")]
struct Page {
    shell: Shell,
    status: ContactStatus,
    progress: Vec<String>,
    matches: Matches,
    book: Vec<ContactView>,
    /// The outcome of an import, in words.
    imported: Vec<String>,
}

#[derive(Template)]
#[template(path = "contact_result.html")]
struct ResultPage {
    shell: Shell,
    identifier: String,
    is_email: bool,
    matches: Matches,
}

#[derive(Template)]
#[template(path = "findable.html")]
struct SettingsPage {
    shell: Shell,
    status: ContactStatus,
    progress: Vec<String>,
}

struct Matches {
    all: Vec<(Person, ContactMatch)>,
    /// Whether names and avatars are still on their way.
    loading: bool,
}

impl Matches {
    fn new(
        request: &PageRequest,
        view: &View<'_>,
        found: Vec<ContactMatch>,
    ) -> Result<Self, PageError> {
        let mut all = Vec::new();
        for one in found {
            let following = view.snapshot.follow(one.account)?.is_some();
            all.push((view.person(one.account)?, ContactMatch { following, ..one }));
        }
        let unknown = all
            .iter()
            .filter(|(_, one)| !one.following)
            .map(|(_, one)| one.account);
        Ok(Self {
            loading: preview::fetch_profiles(request, unknown),
            all,
        })
    }
}

fn page(request: &PageRequest) -> PageResult {
    render(request, Vec::new())
}

fn render(request: &PageRequest, imported: Vec<String>) -> PageResult {
    let status = request.node().address_book().status()?;
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&Page {
        shell: request.shell(&view, "people", request.words.t("contacts"))?,
        progress: Explain(request.words).contact_progress(&status),
        status,
        matches: Matches::new(request, &view, snapshot.contact_matches()?)?,
        book: snapshot.address_book(LISTED)?,
        imported,
    })
}

fn region(code: &str) -> Result<Option<Region>, ContactError> {
    Ok(Some(code.trim())
        .filter(|code| !code.is_empty())
        .map(str::parse)
        .transpose()?)
}

async fn import(request: PageRequest, body: Multipart) -> Response {
    let form = upload::Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let mut form = form?;
            let mut lines = Vec::new();
            let region = region(form.text("region"))?;
            if form.files.is_empty() {
                return Err(PageError::known("contacts-not-a-book"));
            }
            let count = form.files.len();
            for (index, (file, _)) in form.files.drain(..).enumerate() {
                let mut bytes = Vec::new();
                file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)?;
                if count > 1 {
                    lines.push(format!("{} {}:", request.words.t("return-file"), index + 1));
                }
                match request.node().address_book().import(&bytes, region) {
                    Ok(report) => lines.extend(summary(request, &report)),
                    Err(error) if count > 1 => {
                        lines.push(PageError::from(error).said(request.words).1)
                    }
                    Err(error) => return Err(error.into()),
                }
            }
            render(request, lines)
        })
        .await
}

fn summary(request: &PageRequest, report: &ImportReport) -> Vec<String> {
    let words = request.words;
    let mut lines = vec![words.n("contacts-imported", report.contacts)];
    lines.extend(
        report
            .region
            .iter()
            .map(|region| words.x("contacts-region-used", region)),
    );
    lines.extend(
        report
            .guessed_encoding
            .map(|encoding| words.x("contacts-encoding-guessed", encoding)),
    );
    lines.extend((report.skipped > 0).then(|| words.n("contacts-skipped", report.skipped)));
    lines.extend(report.problems.iter().take(10).map(|one| {
        let line = words.x("contacts-line", &one.line.to_string());
        format!(
            "{line}: \u{2068}{}\u{2069} · {}",
            one.value,
            words.t(identifier_key(one.reason))
        )
    }));
    lines
}

fn find(request: &PageRequest) -> PageResult {
    request.node().address_book().find_all()?;
    Ok(go("/contacts"))
}

#[derive(Deserialize)]
struct Deletion {
    /// Absent for the whole address book.
    identifier: Option<String>,
}

fn delete(request: &PageRequest, Form(sent): Form<Deletion>) -> PageResult {
    let identifier = sent
        .identifier
        .map(|text| request.node().address_book().identifier(&text, None));
    request
        .node()
        .address_book()
        .delete(identifier.transpose()?.as_ref())?;
    *request
        .app
        .contact_search
        .lock()
        .unwrap_or_else(PoisonError::into_inner) = None;
    Ok(go("/contacts"))
}

/// Searches for one identifier, and leads to the result.
pub(super) fn search(request: &PageRequest, text: &str) -> PageResult {
    let identifier = request.node().address_book().identifier(text, None)?;
    let found = request.node().address_book().find(&identifier)?;
    *request
        .app
        .contact_search
        .lock()
        .unwrap_or_else(PoisonError::into_inner) = Some((identifier, found));
    Ok(go("/contacts/result"))
}

fn result(request: &PageRequest) -> PageResult {
    let last = request
        .app
        .contact_search
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .clone();
    let Some((identifier, found)) = last else {
        return Ok(go("/people"));
    };
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&ResultPage {
        shell: request.shell(&view, "people", request.words.t("people-find"))?,
        identifier: identifier.to_string(),
        is_email: identifier.is_email(),
        matches: Matches::new(request, &view, found)?,
    })
}

fn settings(request: &PageRequest) -> PageResult {
    let status = request.node().address_book().status()?;
    let snapshot = request.snapshot()?;
    html(&SettingsPage {
        shell: request.shell(
            &request.view(&snapshot)?,
            "settings",
            request.words.t("findable"),
        )?,
        progress: Explain(request.words).contact_progress(&status),
        status,
    })
}

#[derive(Deserialize)]
struct Change {
    identifier: String,
    anyone: Option<String>,
    withdraw: Option<String>,
}

fn change(request: &PageRequest, Form(sent): Form<Change>) -> PageResult {
    let identifier = request
        .node()
        .address_book()
        .identifier(&sent.identifier, None)?;
    match sent.withdraw {
        Some(_) => request.node().address_book().withdraw(&identifier)?,
        None => request
            .node()
            .address_book()
            .be_findable(&identifier, sent.anyone.is_some())?,
    }
    Ok(go("/settings/contacts"))
}

fn identifier_key(error: IdentifierError) -> &'static str {
    match error {
        IdentifierError::Unrecognized | IdentifierError::Email | IdentifierError::Number => {
            "contacts-invalid"
        }
        IdentifierError::NoRegion | IdentifierError::Ambiguous => "contacts-no-region",
        IdentifierError::Rounded => "contacts-rounded",
        IdentifierError::Region => "contacts-bad-region",
    }
}

impl From<ContactError> for PageError {
    fn from(error: ContactError) -> Self {
        Self::known(match error {
            ContactError::Identifier(error) => identifier_key(error),
            ContactError::File(FileError::NothingValid(_, IdentifierError::NoRegion)) => {
                "contacts-needs-region"
            }
            ContactError::File(FileError::NothingValid(line, error)) => {
                return Self::known(identifier_key(error)).because(&format_args!("line {line}"));
            }
            ContactError::File(FileError::Archive) => "contacts-spreadsheet",
            ContactError::File(FileError::TooMany) => "contacts-too-many",
            ContactError::File(FileError::Encoding(name)) => {
                return Self::known("contacts-encoding").because(&name);
            }
            ContactError::File(FileError::NotAnAddressBook | FileError::Empty) => {
                "contacts-not-a-book"
            }
            ContactError::TooManyOwn => "findable-too-many",
            ContactError::Offline => "contacts-offline",
            ContactError::LowMemory => "contacts-low-memory",
            ContactError::Store(_) | ContactError::Read(_) => return Self::failed(error),
            error => return Self::refused(error),
        })
    }
}
