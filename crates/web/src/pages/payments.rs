//! The wallet page: balances, the receive code and the history.

use std::sync::Arc;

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
    endpoints: Endpoints,
    /// The receive code as an SVG image, once the phrases are written down.
    qr: Option<String>,
    history: Vec<PaymentRow>,
}

/// The RPC endpoints, which are named before they are first asked.
pub(super) struct Endpoints {
    pub(super) hosts: String,
    /// Whether they have been asked before, so that balances may load by themselves.
    pub(super) are_in_use: bool,
}

impl Endpoints {
    pub(super) fn of(request: &PageRequest) -> Result<Self, PageError> {
        let chains = request.snapshot()?.chains()?;
        let hosts = Vec::from_iter(chains.iter().map(|chain| chain.view().rpc_host));
        Ok(Self {
            hosts: hosts.join(", "),
            are_in_use: request.node().payments().is_in_use()?,
        })
    }
}

#[derive(Template)]
#[template(path = "balances.html")]
struct Balances {
    words: Locale,
    chains: Vec<ChainBalances>,
}

pub(super) async fn page(request: Arc<PageRequest>, Query(wanted): Query<Wanted>) -> PageResult {
    let node = request.node();
    let mut balances = None;
    if wanted.balances.is_some() {
        let words = request.words;
        let chains = node.payments().wallet(None, None).await?.chains;
        node.payments().sync(None).await?;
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
        endpoints: Endpoints::of(&request)?,
        qr: match node.phrases().are_pending()? {
            true => None,
            false => Some(
                Qr::of(&node.payments().receive_uri())
                    .map_err(PageError::failed)?
                    .svg(),
            ),
        },
        history: history.collect::<Result<_, _>>()?,
    })
}
