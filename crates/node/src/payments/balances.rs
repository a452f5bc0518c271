//! The account's balances.

use futures::future::join_all;
use ourspace_protocol::{account::Account, payment::Units};
use schemars::JsonSchema;
use serde::Serialize;

use super::{error::PayError, model::Asset};
use crate::{payments::chains::Chain, sync::services::Online};

/// The account's balances, and how to pay it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Wallet {
    /// The account.
    pub account: Account,
    /// The link that other wallets pay it with.
    pub receive_uri: String,
    /// Its balances by network.
    pub chains: Vec<ChainBalances>,
}

/// The balances on one network.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ChainBalances {
    /// The network's name.
    pub chain: String,
    /// Its chain ID.
    pub chain_id: u64,
    /// The native currency, then the listed tokens. Empty if the endpoint failed.
    pub balances: Vec<Balance>,
    /// Why some or all balances are missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// The balance of one asset.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Balance {
    /// The asset's symbol.
    pub asset: String,
    /// The token's contract.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<Account>,
    /// A decimal number.
    #[schemars(pattern(r"^[0-9]+(\.[0-9]+)?$"))]
    pub amount: String,
    /// The same in the smallest unit.
    pub units: Units,
}

/// Asks all these networks at once.
pub(crate) async fn on(
    online: Online<'_>,
    chains: &[Chain],
) -> Result<Vec<ChainBalances>, PayError> {
    let own = online.home.account()?;
    let all = chains.iter().map(|chain| of_chain(online, chain, own));
    Ok(online.run(join_all(all)).await?)
}

async fn of_chain(online: Online<'_>, chain: &Chain, own: Account) -> ChainBalances {
    let tokens: Vec<Account> = chain.tokens.iter().map(|token| token.address).collect();
    let held = online
        .ethereum()
        .balances(&chain.endpoint, own, &tokens)
        .await;
    let mut error = held.as_ref().err().map(ToString::to_string);
    let tokens = chain.tokens.iter().cloned().map(Asset::from);
    let assets = [Asset::native(chain)].into_iter().chain(tokens);
    let mut balances = Vec::new();
    for (asset, units) in assets.zip(held.unwrap_or_default()) {
        match units {
            Some(units) => balances.push(Balance {
                amount: units.format(asset.decimals),
                asset: asset.symbol,
                token: asset.token,
                units,
            }),
            None => {
                error = Some(format!(
                    "{} has no working contract on this blockchain",
                    asset.symbol
                ))
            }
        }
    }
    ChainBalances {
        chain: chain.name.clone(),
        chain_id: chain.id(),
        balances,
        error,
    }
}
