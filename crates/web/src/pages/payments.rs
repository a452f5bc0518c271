//! The wallet page: balances, the receive code and the history.

use askama::Template;
use axum::extract::Query;
use ourspace_media::Qr;
use ourspace_node::payments::ChainBalances;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, html},
};
use crate::{i18n::Locale, view::PaymentRow};

/// Payments that are listed.
const SHOWN: usize = 200;

#[derive(Debug, Deserialize)]
pub(super) struct Wanted {
    /// Ask the networks. The page appears without waiting for them, and then requests this.
    balances: Option<String>,
}

#[derive(Template)]
#[template(path = "payments.html")]
struct Page {
    shell: Shell,
    balances: Option<Balances>,
    /// The receive code as an SVG image, once the phrases are written down.
    qr: Option<String>,
    history: Vec<PaymentRow>,
}

#[derive(Template)]
#[template(path = "balances.html")]
struct Balances {
    words: Locale,
    chains: Vec<ChainBalances>,
}

pub(super) fn page(request: &PageRequest, Query(wanted): Query<Wanted>) -> PageResult {
    let node = request.node();
    let mut balances = None;
    if wanted.balances.is_some() {
        let words = request.words;
        let chains = node.wallet(None, None)?.chains;
        node.sync_payments(None)?;
        let part = Balances { words, chains };
        if request.swaps {
            return html(&part);
        }
        balances = Some(part);
    }
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let history = snapshot
        .payments(SHOWN)?
        .into_iter()
        .map(|one| view.payment(one));
    html(&Page {
        shell: request.shell(&view, "own", request.words.t("payments"))?,
        balances,
        qr: match node.has_pending_phrases()? {
            true => None,
            false => Some(
                Qr::of(&node.receive_uri())
                    .map_err(PageError::failed)?
                    .svg(),
            ),
        },
        history: history.collect::<Result<_, _>>()?,
    })
}
