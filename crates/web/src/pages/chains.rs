//! Settings for networks, RPC endpoints and tokens.

use std::sync::Arc;

use askama::Template;
use axum::Form;
use ourspace_node::payments::chains::{Chain, ChainEdit, ChainsError};
use serde::Deserialize;

use super::{
    error::PageResult,
    request::{PageRequest, Shell, go, html},
};

#[derive(Template)]
#[template(path = "chains.html")]
struct Page {
    shell: Shell,
    chains: Vec<Chain>,
}

pub(super) fn page(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    html(&Page {
        shell: request.shell(&view, "settings", request.words.t("chains"))?,
        chains: snapshot.chains()?,
    })
}

/// The fields of all forms on the page. Empty ones change nothing, except the ENS registry.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Change {
    /// `remove`, `reset`, `default`, or empty.
    change: String,
    name: String,
    rpc: String,
    currency: String,
    add_token: String,
    remove_token: String,
    ens_registry: Option<String>,
}

impl Change {
    fn edit(&self) -> Result<ChainEdit, ChainsError> {
        let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let address = |text: &str| given(text).map(|text| text.parse()).transpose();
        Ok(ChainEdit {
            rpc: given(&self.rpc),
            currency: given(&self.currency),
            add_token: address(&self.add_token)?,
            remove_token: given(&self.remove_token),
            ens_registry: self.ens_registry.as_deref().map(address).transpose()?,
            default: self.change == "default",
        })
    }
}

pub(super) async fn save(request: Arc<PageRequest>, Form(sent): Form<Change>) -> PageResult {
    let node = request.node();
    match sent.change.as_str() {
        "remove" => node.payments().remove_chain(&sent.name)?,
        "reset" => node.payments().reset_chains()?,
        _ => {
            node.payments()
                .edit_chain(&sent.name, &sent.edit()?)
                .await?
        }
    }
    Ok(go("/settings/chains"))
}
