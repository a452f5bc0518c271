//! The first step of a payment: recipient, amount, asset and network.

use std::sync::Arc;

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_node::payments::{PayError, PayRequest, Status, chains::Chain};
use ourspace_protocol::{feed::model::ItemId, payment::Units};
use serde::Deserialize;

use super::{
    error::PageResult,
    payments::Endpoints,
    request::{PageRequest, Shell, go, html},
};
use crate::view::Person;

#[derive(Debug, Deserialize)]
pub(super) struct Prefilled {
    #[serde(default)]
    to: String,
    post: Option<ItemId>,
}

#[derive(Template)]
#[template(path = "pay.html")]
struct Page {
    shell: Shell,
    to: String,
    /// The recipient, if it was given by address.
    person: Option<Person>,
    post: Option<ItemId>,
    chains: Vec<Chain>,
    /// The first words of that post.
    excerpt: Option<String>,
    endpoints: Endpoints,
}

impl Page {
    /// The assets of all networks, those of the default one first.
    fn symbols(&self) -> Vec<&str> {
        let mut symbols = Vec::new();
        for symbol in self.chains.iter().flat_map(Chain::symbols) {
            if !symbols.contains(&symbol) {
                symbols.push(symbol);
            }
        }
        symbols
    }
}

pub(super) fn page(
    request: &PageRequest,
    Query(Prefilled { to, post }): Query<Prefilled>,
) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let person = to
        .parse()
        .ok()
        .map(|account| view.person(account))
        .transpose()?;
    let post = post.filter(|_| person.is_some());
    let title = request.words.t(if post.is_some() { "tip" } else { "pay" });
    let tipped = person.as_ref().zip(post).map(|(person, id)| {
        snapshot
            .item(person.account, id)
            .map(|item| Some(view.line(person.account, &item?).excerpt))
    });
    html(&Page {
        excerpt: tipped.transpose()?.flatten(),
        shell: request.shell(&view, "own", title)?,
        to,
        person,
        post,
        chains: snapshot.chains()?,
        endpoints: Endpoints::of(request)?,
    })
}

#[derive(Debug, Deserialize)]
pub(super) struct Sent {
    to: String,
    amount: String,
    token: Option<String>,
    chain: Option<String>,
    /// Present if the author is to be told.
    post: Option<String>,
    #[serde(default)]
    note: String,
    notify: Option<String>,
}

pub(super) async fn prepare(request: Arc<PageRequest>, Form(sent): Form<Sent>) -> PageResult {
    if request.words.has_decimal_comma() {
        Units::check_with_decimal_comma(&sent.amount).map_err(PayError::from)?;
    }
    let typed = PayRequest {
        to: sent.to,
        amount: sent.amount,
        token: sent.token,
        chain: sent.chain,
        rpc: None,
        post: sent.post,
    };
    let typed = typed.preferring_link();
    let payment = request.node().payments().prepare(&typed).await?;
    if sent.notify.is_some() {
        request
            .node()
            .payments()
            .notify_recipient(&payment, &sent.note)?;
    }
    let query = match payment.progress.status {
        Status::Prepared => "",
        _ => "?resumed=1",
    };
    Ok(go(&format!("/payments/{}{query}", payment.id)))
}
