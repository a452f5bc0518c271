//! The page of accounts that have moved to a successor.

use std::collections::BTreeSet;

use askama::Template;
use axum::{Form, extract::Query};
use ourspace_node::recovery::moves::{MoveError, MoveState, MoveView, Review, Unreviewed};
use ourspace_protocol::{account::Account, time::Millis};
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::view::Person;

#[derive(Template)]
#[template(path = "moves.html")]
struct Page {
    shell: Shell,
    moves: Vec<(Person, MoveView)>,
    /// What a thief could have added to the user's old account, up to a time that the user has chosen.
    unreviewed: Vec<Unreviewed>,
    until: Option<Millis>,
}

#[derive(Deserialize)]
pub(super) struct Cutoff {
    until: Option<Millis>,
}

impl From<MoveError> for PageError {
    fn from(error: MoveError) -> Self {
        match error {
            MoveError::Unknown(_) => Self::absent(),
            MoveError::Choose(_) => Self::known("move-wrong-address"),
            MoveError::NoFeed(_) => Self::known("move-own-waiting"),
            MoveError::Friend(error) => error.into(),
            MoveError::Publish(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

pub(super) fn page(request: &PageRequest, Query(Cutoff { until }): Query<Cutoff>) -> PageResult {
    let unreviewed = match request.node().recovery().unreviewed(until) {
        Err(MoveError::NotRecovered | MoveError::NoFeed(_)) => Vec::new(),
        all => all?,
    };
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut moves = Vec::new();
    for one in snapshot.moves()? {
        moves.push((view.person(one.account)?, one));
    }
    html(&Page {
        shell: request.shell(&view, "alerts", request.words.t("moves"))?,
        moves,
        unreviewed,
        until,
    })
}

#[derive(Debug, Deserialize)]
pub(super) struct Decision {
    account: Account,
    action: String,
    /// The new address as the user has typed it, if the move is not verified.
    to: Option<String>,
    until: Option<String>,
}

pub(super) fn decide(request: &PageRequest, Form(sent): Form<Decision>) -> PageResult {
    let node = request.node();
    match sent.action.as_str() {
        "accept" => {
            let to = sent.to.map(|text| text.trim().parse()).transpose();
            node.recovery().accept_move(
                sent.account,
                to.map_err(|_| MoveError::Choose(sent.account))?,
            )?;
        }
        "undo" | "trust" => node
            .recovery()
            .undo_move(sent.account, sent.action == "trust")?,
        "import" => {
            let until = sent.until.and_then(|day| {
                ourspace_node::publishing::import::parse_date(&format!("{day}T23:59:59Z"))
            });
            let review = Review::default();
            let added = node.recovery().import_old_account(until, review)?;
            if let Some(until) = until.filter(|_| added.held > 0) {
                return Ok(go(&format!("/moves?until={until}")));
            }
        }
        _ => return Err(PageError::absent()),
    }
    Ok(go("/moves"))
}

/// Imports the checked entries of the review, and rejects the others that it showed.
pub(super) fn review(
    request: &PageRequest,
    Form(fields): Form<Vec<(String, String)>>,
) -> PageResult {
    let values = |name: &'static str| {
        fields
            .iter()
            .filter(move |(key, _)| key == name)
            .map(|(_, value)| value)
    };
    let ids = |name| {
        BTreeSet::from_iter(
            values(name)
                .flat_map(|ids| ids.split(' '))
                .filter_map(|id| id.parse().ok()),
        )
    };
    let accept = ids("accept");
    let reject = &ids("shown") - &accept;
    let until = values("until").find_map(|time| time.parse().ok());
    request
        .node()
        .recovery()
        .import_old_account(until, Review { accept, reject })?;
    Ok(go("/moves"))
}
