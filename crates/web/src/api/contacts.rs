//! Routes for the address book and contact discovery.

use axum::http::StatusCode;
use data_encoding::BASE64;
use ourspace_node::{
    api::Node,
    people::contacts::{ContactError, Identifier, Region},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    route, taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/discovery",
        "Get the identifiers by which you can be found, the size of your address book, and the progress of the search.",
        Some("contact-status"),
        status,
    ),
    taking(
        route(
            "PUT",
            "/discovery/me/{identifier}",
            "Be findable by an email address or phone number: by mutual contacts, or by anyone, which amounts to publishing it.",
            Some("contact-status"),
            be_findable,
        ),
        "findable",
    ),
    route(
        "DELETE",
        "/discovery/me/{identifier}",
        "Stop being findable by an email address or phone number.",
        None,
        withdraw,
    ),
    route(
        "GET",
        "/discovery/book",
        "List your address book.",
        Some("address-book"),
        book,
    ),
    taking(
        route(
            "POST",
            "/discovery/book",
            "Add the contacts of a vCard or CSV file to your address book.",
            Some("contact-import"),
            import,
        ),
        "address_book_file",
    ),
    route(
        "DELETE",
        "/discovery/book",
        "Delete your address book and its matches.",
        None,
        delete,
    ),
    route(
        "DELETE",
        "/discovery/book/{identifier}",
        "Remove one email address or phone number from your address book.",
        None,
        remove,
    ),
    route(
        "POST",
        "/discovery/search",
        "Start the background search for all contacts, or start it over.",
        Some("contact-status"),
        search,
    ),
    route(
        "GET",
        "/discovery/matches",
        "List the accounts that claim to be your contacts.",
        Some("contact-matches"),
        matches,
    ),
    taking(
        route(
            "POST",
            "/discovery/lookup",
            "Search for one email address or phone number. This takes a few seconds, and stores nothing.",
            Some("contact-matches"),
            look_up,
        ),
        "contact_lookup",
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Findable {
    /// Let anyone who knows the identifier find you. Guessing it is cheap, so warn the user first.
    #[serde(default)]
    anyone: bool,
    /// The country of phone numbers without a country code, such as US; by default that of your own
    /// number.
    region: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct BookFile {
    /// A vCard or CSV file in Base64.
    data: String,
    /// The country of phone numbers without a country code, such as US; by default that of your own
    /// number.
    region: Option<String>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Lookup {
    /// An email address or phone number.
    identifier: String,
    /// The country of phone numbers without a country code, such as US; by default that of your own
    /// number.
    region: Option<String>,
}

impl From<ContactError> for Problem {
    fn from(error: ContactError) -> Self {
        match error {
            ContactError::Store(_) | ContactError::Read(_) | ContactError::Home(_) => {
                Self::failed(error)
            }
            ContactError::NotOwn | ContactError::NotInBook => {
                Self::new(StatusCode::NOT_FOUND, error)
            }
            error => Self::refused(error),
        }
    }
}

fn region(code: Option<&str>) -> Result<Option<Region>, Problem> {
    code.map(str::parse).transpose().map_err(Problem::refused)
}

/// The node, for a caller that may use the address book.
fn node(call: &ApiCall) -> Result<&Node, Problem> {
    let why = "this API token has no access to the address book; create one that has in Settings";
    call.access
        .address_book
        .then_some(&*call.app.node)
        .ok_or_else(|| Problem::forbidden(why))
}

fn identifier(call: &ApiCall, region: Option<Region>) -> Result<Identifier, Problem> {
    Ok(node(call)?.address_book().identifier(
        call.path.get("identifier").map_or("", String::as_str),
        region,
    )?)
}

fn status(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.address_book().status()?)
}

fn be_findable(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let sent: Findable = call.object()?;
    node.address_book().be_findable(
        &identifier(call, region(sent.region.as_deref())?)?,
        sent.anyone,
    )?;
    status(call)
}

fn withdraw(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .address_book()
        .withdraw(&identifier(call, None)?)?;
    Ok(Answer::done())
}

fn book(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.snapshot()?.address_book(usize::MAX)?)
}

fn import(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let sent: BookFile = call.object()?;
    let file = BASE64
        .decode(sent.data.as_bytes())
        .map_err(|_| Problem::unreadable("`data` is not Base64"))?;
    Answer::of(
        &node
            .address_book()
            .import(&file, region(sent.region.as_deref())?)?,
    )
}

fn delete(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.address_book().delete(None)?;
    Ok(Answer::done())
}

fn remove(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?
        .address_book()
        .delete(Some(&identifier(call, None)?))?;
    Ok(Answer::done())
}

fn search(call: &ApiCall) -> Result<Answer, Problem> {
    node(call)?.address_book().find_all()?;
    status(call)
}

fn matches(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&node(call)?.snapshot()?.contact_matches()?)
}

fn look_up(call: &ApiCall) -> Result<Answer, Problem> {
    let node = node(call)?;
    let sent: Lookup = call.object()?;
    Answer::of(
        &node.address_book().find(
            &node
                .address_book()
                .identifier(&sent.identifier, region(sent.region.as_deref())?)?,
        )?,
    )
}
