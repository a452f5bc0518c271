//! The page of accounts that have moved to a successor.

use askama::Template;
use axum::Form;
use ourspace_node::recovery::moves::{MoveError, MoveState, MoveView};
use ourspace_protocol::account::Account;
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

pub(super) fn page(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut moves = Vec::new();
    for one in snapshot.moves()? {
        moves.push((view.person(one.account)?, one));
    }
    html(&Page {
        shell: request.shell(&view, "alerts", request.words.t("moves"))?,
        moves,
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
            node.recovery().import_old_account(until)?;
        }
        _ => return Err(PageError::absent()),
    }
    Ok(go("/moves"))
}
