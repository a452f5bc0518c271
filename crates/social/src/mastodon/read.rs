//! Timelines, threads, notifications and profiles.

use ourspace_protocol::{
    foreign::{Person, PersonRef, Role, array, string},
    seams::social::{Page, Query, SocialError},
};
use serde_json::Value;

use super::{
    oauth::{api, is_home, read_limits, send},
    parse::Parser,
};
use crate::client::{Client, MAX_ENTRIES, Result, bearer, get, origin, server_url};

pub(crate) async fn read(client: &mut Client<'_>, query: Query<'_>) -> Result<Page> {
    let mut parser = Parser::new(client, client.server());
    match query {
        Query::Home { cursor, .. } => {
            let params = [("limit", "40"), ("max_id", cursor.unwrap_or_default())];
            parser.statuses(
                &send(client, get(&api(client, "v1/timelines/home"), &params)).await?,
                Role::Timeline,
            );
        }
        Query::Preferences => read_limits(client).await,
        Query::Notifications => {
            parser.context = "notifications";
            let list = send(
                client,
                get(&api(client, "v1/notifications"), &[("limit", "50")]),
            )
            .await?;
            for entry in array(&list).iter().take(MAX_ENTRIES) {
                parser.notification(entry);
            }
        }
        Query::Follows(cursor) => follows(client, cursor, &mut parser).await?,
        Query::Lookup(handle) => parser.page.people.push(lookup(client, handle).await?),
        Query::Author(person) => {
            let account = account_url(client, person).await?;
            parser = Parser::new(client, &account);
            parser.context = "account";
            let list = match send(
                client,
                get(&format!("{account}/statuses"), &[("limit", "40")]),
            )
            .await
            {
                Err(SocialError::Refused(_)) if !is_home(client, &account) => {
                    super::outbox::statuses(client, person).await?
                }
                list => list?,
            };
            parser.statuses(&list, Role::Timeline);
        }
        Query::Thread(post) => {
            parser = Parser::new(client, &post.id);
            parser.context = "thread";
            parser.status(&send(client, get(&post.id, &[])).await?, Role::Context);
            let context = send(client, get(&format!("{}/context", post.id), &[])).await?;
            parser.statuses(&context["ancestors"], Role::Context);
            parser.statuses(&context["descendants"], Role::Context);
        }
    }
    Ok(parser.page)
}

async fn follows(client: &Client<'_>, cursor: Option<&str>, parser: &mut Parser) -> Result<()> {
    let account = client
        .session
        .user
        .sources
        .first()
        .ok_or(SocialError::NotFound)?;
    let request = get(
        &format!("{account}/following"),
        &[("limit", "80"), ("max_id", cursor.unwrap_or_default())],
    );
    let (list, link) = client
        .send_for_link(bearer(request, &client.session.token))
        .await?;
    parser.page.people = array(&list)
        .iter()
        .take(MAX_ENTRIES)
        .map(|one| parser.person(one))
        .collect();
    let next = link
        .split_once("max_id=")
        .and_then(|(_, rest)| rest.split(['&', '>']).next());
    parser.page.cursor = next.map(str::to_owned);
    Ok(())
}

/// Has the user's server fetch an account or a status.
pub(super) async fn search(client: &Client<'_>, kind: &str, text: &str) -> Result<Vec<Value>> {
    let params = [
        ("q", text),
        ("type", kind),
        ("resolve", "true"),
        ("limit", "5"),
    ];
    Ok(array(&send(client, get(&api(client, "v2/search"), &params)).await?[kind]).to_vec())
}

async fn lookup(client: &Client<'_>, handle: &str) -> Result<Person> {
    let name = handle.trim_start_matches('@');
    let (user, domain) = name.split_once('@').ok_or(SocialError::NotFound)?;
    if client.is_signed_in() {
        let parser = Parser::new(client, client.server());
        let found = search(client, "accounts", handle).await?;
        let mut people = found.iter().map(|account| parser.person(account));
        if let Some(person) = people.find(|one| one.reference.handle.eq_ignore_ascii_case(handle)) {
            return Ok(person);
        }
    }
    // The server may have another host name than the handle (RFC 7033).
    let url = format!("{}/.well-known/webfinger", server_url(domain, "http")?);
    let finger = client
        .send(get(&url, &[("resource", &format!("acct:{name}"))]))
        .await?;
    let actor = array(&finger["links"])
        .iter()
        .find(|link| link["rel"] == "self")
        .ok_or(SocialError::NotFound)?;
    local_account(client, string(&actor["href"]), user).await
}

/// Looks up a user name on the server of a URL.
async fn local_account(client: &Client<'_>, url: &str, user: &str) -> Result<Person> {
    let request = get(
        &format!("{}/api/v1/accounts/lookup", origin(url)),
        &[("acct", user)],
    );
    Ok(Parser::new(client, url).person(&send(client, request).await?))
}

/// A person's URL in the API of the user's server or of their own.
async fn account_url(client: &Client<'_>, person: &PersonRef) -> Result<String> {
    if let Some(url) = person
        .sources
        .iter()
        .find(|url| is_home(client, url) || origin(url) == origin(&person.url))
    {
        return Ok(url.clone());
    }
    let user = person.handle.split('@').nth(1).unwrap_or_default();
    local_account(client, &person.url, user)
        .await?
        .reference
        .sources
        .pop()
        .ok_or(SocialError::NotFound)
}
