//! The user's networks: each chain's RPC endpoint and tokens.
//!
//! The USDC addresses are from Circle's list,
//! <https://developers.circle.com/stablecoins/usdc-contract-addresses>.

use std::fmt;

use ourspace_protocol::{
    account::{Account, AccountError},
    seams::{ChainError, Endpoint, Token},
};
use ourspace_store::{Reader, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    home::{Home, HomeError},
    sync::services::Online,
};

/// The chain that ENS is on.
pub(crate) const ETHEREUM: u64 = 1;
/// The decimals of every chain's native currency.
pub const NATIVE_DECIMALS: u8 = 18;
/// The most networks, and the most tokens of each.
const MAX_ENTRIES: usize = 16;

const CHAINS: &str = "payments.chains";
pub(crate) const USED: &str = "payments.used";

/// Name, chain ID, RPC endpoint, block explorer and USDC contract.
const BUILT_IN: [(&str, u64, &str, &str, &str); 4] = [
    (
        "Ethereum",
        ETHEREUM,
        "https://ethereum-rpc.publicnode.com",
        "https://etherscan.io",
        "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48",
    ),
    (
        "Base",
        8453,
        "https://mainnet.base.org",
        "https://basescan.org",
        "0x833589fCD6eDb6E08f4c7C32D4f71b54bdA02913",
    ),
    (
        "Optimism",
        10,
        "https://mainnet.optimism.io",
        "https://optimistic.etherscan.io",
        "0x0b2C639c533813f4Aa9D7837CAf62653d097Ff85",
    ),
    (
        "Arbitrum",
        42161,
        "https://arb1.arbitrum.io/rpc",
        "https://arbiscan.io",
        "0xaf88d065e77c8cC2239327C5EDb3A432268e5831",
    ),
];

/// A network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Chain {
    /// What the user calls it.
    pub name: String,
    /// Its RPC endpoint and chain ID.
    pub endpoint: Endpoint,
    /// The symbol of its native currency.
    pub currency: String,
    /// The tokens that the user trusts to be what their symbols say.
    pub tokens: Vec<Token>,
    /// An ENS registry that is used instead of Ethereum's.
    pub ens_registry: Option<Account>,
}

/// A network as JSON. It leaves out the endpoint's path, which may be an API key.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ChainView {
    /// What the user calls it.
    pub name: String,
    /// Its chain ID.
    pub chain_id: u64,
    /// The host of its RPC endpoint. The path is left out, because it may be an API key.
    pub rpc_host: String,
    /// The symbol of its native currency.
    pub currency: String,
    /// Its tokens.
    pub tokens: Vec<Token>,
    /// An ENS registry that is used instead of Ethereum's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ens_registry: Option<Account>,
}

/// A change to a network, which is added if it is new. What is `None` stays.
#[derive(Clone, Default)]
pub struct ChainEdit {
    /// The RPC endpoint. It is asked for its chain ID.
    pub rpc: Option<String>,
    /// The symbol of the native currency.
    pub currency: Option<String>,
    /// The contract of a token to add. Its symbol and decimals are read from the chain.
    pub add_token: Option<Account>,
    /// The symbol or contract of a token to remove.
    pub remove_token: Option<String>,
    /// The ENS registry; `Some(None)` removes it.
    pub ens_registry: Option<Option<Account>>,
    /// Make it the default network.
    pub default: bool,
}

impl fmt::Debug for ChainEdit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ChainEdit").finish_non_exhaustive()
    }
}

/// A network or token cannot be used or changed.
#[derive(Debug, thiserror::Error)]
pub enum ChainsError {
    /// No network has this name or ID.
    #[error("unknown blockchain {name:?}; the configured ones are: {known}")]
    UnknownChain {
        /// What was asked for.
        name: String,
        /// The names of all networks.
        known: String,
    },
    /// No token has this symbol, or there is no ERC-20 contract at this address.
    #[error(
        "unknown token {token:?} on {chain}: use a configured symbol or an ERC-20 contract address"
    )]
    UnknownToken {
        /// What was asked for.
        token: String,
        /// The network.
        chain: String,
    },
    /// A change is not allowed. The text says why.
    #[error("{0}")]
    Invalid(String),
    /// A malformed contract address.
    #[error(transparent)]
    Account(#[from] AccountError),
    /// The endpoint failed.
    #[error(transparent)]
    Rpc(#[from] ChainError),
    /// The data directory failed.
    #[error(transparent)]
    Home(#[from] HomeError),
}

impl From<StoreError> for ChainsError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

impl Chain {
    /// A chain that is not in the settings.
    pub(crate) fn unlisted(endpoint: Endpoint) -> Self {
        Self {
            name: format!("chain {}", endpoint.chain_id),
            endpoint,
            currency: "ETH".to_owned(),
            tokens: Vec::new(),
            ens_registry: None,
        }
    }

    /// Its chain ID.
    #[must_use]
    pub fn id(&self) -> u64 {
        self.endpoint.chain_id
    }

    /// Its JSON form.
    #[must_use]
    pub fn view(&self) -> ChainView {
        ChainView {
            name: self.name.clone(),
            chain_id: self.id(),
            rpc_host: Endpoint::host(&self.endpoint.url).to_owned(),
            currency: self.currency.clone(),
            tokens: self.tokens.clone(),
            ens_registry: self.ens_registry,
        }
    }

    /// The symbols of its native currency and its tokens.
    #[must_use]
    pub fn symbols(&self) -> Vec<&str> {
        let tokens = self.tokens.iter().map(|token| token.symbol.as_str());
        [self.currency.as_str()].into_iter().chain(tokens).collect()
    }

    /// The listed token with this symbol or contract address.
    #[must_use]
    pub fn token(&self, text: &str) -> Option<&Token> {
        let (text, address) = (text.trim(), text.parse().ok());
        self.tokens
            .iter()
            .find(|token| typed(&token.symbol) == typed(text) || Some(token.address) == address)
    }

    pub(crate) fn has_ens(&self) -> bool {
        self.ens_registry.is_some() || self.id() == ETHEREUM
    }

    pub(crate) fn is_called(&self, text: &str) -> bool {
        let text = text.trim();
        self.name.eq_ignore_ascii_case(text)
            || text.parse() == Ok(self.id())
            || self.id() == ETHEREUM && text.eq_ignore_ascii_case("mainnet")
    }

    pub(crate) fn unknown_token(&self, token: &str) -> ChainsError {
        ChainsError::UnknownToken {
            token: token.chars().take(64).collect(),
            chain: self.name.clone(),
        }
    }
}

/// A symbol as it can be typed on any keyboard.
fn typed(symbol: &str) -> String {
    symbol.replace('₮', "T").to_ascii_uppercase()
}

/// The block explorer of a built-in chain.
#[must_use]
pub fn explorer(chain_id: u64) -> Option<&'static str> {
    let chain = BUILT_IN.iter().find(|chain| chain.1 == chain_id);
    chain.map(|chain| chain.3)
}

/// The default RPC endpoint of a built-in chain. Unlike the user's, it may be given to others.
#[must_use]
pub fn public_rpc(chain_id: u64) -> Option<&'static str> {
    let chain = BUILT_IN.iter().find(|chain| chain.1 == chain_id);
    chain.map(|chain| chain.2)
}

/// The name and ID of each built-in chain. An account's key works on all of them.
pub(crate) fn built_in_ids() -> impl Iterator<Item = (&'static str, u64)> {
    BUILT_IN.iter().map(|chain| (chain.0, chain.1))
}

fn built_in() -> Vec<Chain> {
    let chains = BUILT_IN.iter().map(|(name, chain_id, url, _, usdc)| {
        let usdc = usdc.parse().ok().map(|address| Token {
            symbol: "USDC".to_owned(),
            address,
            decimals: 6,
        });
        let url = (*url).to_owned();
        let chain_id = *chain_id;
        Chain {
            name: (*name).to_owned(),
            tokens: usdc.into_iter().collect(),
            ..Chain::unlisted(Endpoint { url, chain_id })
        }
    });
    chains.collect()
}

/// All networks. The first is the default.
pub(crate) fn all(reader: &Reader<'_>) -> Result<Vec<Chain>, StoreError> {
    Ok(reader.setting(CHAINS)?.unwrap_or_else(built_in))
}

/// The network that ENS names are resolved on.
pub(crate) fn with_ens(chains: &[Chain]) -> Option<&Chain> {
    let custom = chains.iter().find(|chain| chain.ens_registry.is_some());
    custom.or_else(|| chains.iter().find(|chain| chain.has_ens()))
}

/// Whether an address is a token's contract on any configured or built-in network.
pub(crate) fn is_token(reader: &Reader<'_>, address: Account) -> Result<bool, StoreError> {
    let mut tokens = all(reader)?
        .into_iter()
        .chain(built_in())
        .flat_map(|chain| chain.tokens);
    Ok(tokens.any(|token| token.address == address))
}

/// Whether the user has ever used a payment feature. Until then nothing calls an RPC endpoint in
/// the background.
pub(crate) fn in_use(reader: &Reader<'_>) -> Result<bool, StoreError> {
    Ok(reader.setting(USED)?.unwrap_or_default())
}

pub(crate) fn mark_in_use(home: &Home) -> Result<(), HomeError> {
    if in_use(&home.store().read()?)? {
        return Ok(());
    }
    home.write(|writer| Ok(writer.put_setting(USED, &true)?))
}

fn position(chains: &[Chain], name: &str) -> Result<usize, ChainsError> {
    let found = chains.iter().position(|chain| chain.is_called(name));
    found.ok_or_else(|| {
        let known: Vec<&str> = chains.iter().map(|chain| chain.name.as_str()).collect();
        ChainsError::UnknownChain {
            name: name.chars().take(64).collect(),
            known: known.join(", "),
        }
    })
}

/// The network with this name or ID, or the default one.
pub(crate) fn find(mut chains: Vec<Chain>, name: Option<&str>) -> Result<Chain, ChainsError> {
    let first = chains.first().map(|chain| chain.name.as_str());
    let at = position(&chains, name.or(first).unwrap_or_default())?;
    Ok(chains.swap_remove(at))
}

/// Like [`find`]. With `rpc` it is whatever chain that endpoint is on, which must then be the named
/// one.
pub(crate) async fn select(
    online: Online<'_>,
    name: Option<&str>,
    rpc: Option<&str>,
) -> Result<Chain, ChainsError> {
    let chains = all(&online.home.store().read()?)?;
    let Some(url) = rpc else {
        return find(chains, name);
    };
    let expected = match name {
        Some(name) => match position(&chains, name) {
            Ok(at) => chains.get(at).map(Chain::id),
            Err(error) => Some(name.parse().map_err(|_| error)?),
        },
        None => None,
    };
    let endpoint = probe(online, url, expected).await?;
    Ok(
        match chains
            .into_iter()
            .find(|chain| chain.id() == endpoint.chain_id)
        {
            Some(chain) => Chain { endpoint, ..chain },
            None => Chain::unlisted(endpoint),
        },
    )
}

/// Asks an endpoint for its chain.
async fn probe(
    online: Online<'_>,
    url: &str,
    expected: Option<u64>,
) -> Result<Endpoint, ChainError> {
    let url = url.trim().to_owned();
    let found = online.call(online.ethereum().chain_id(&url)).await?;
    match expected.filter(|expected| *expected != found) {
        Some(expected) => Err(ChainError::WrongChain {
            host: Endpoint::host(&url).to_owned(),
            found,
            expected,
        }),
        None => Ok(Endpoint {
            url,
            chain_id: found,
        }),
    }
}

/// Changes or adds a network.
pub(crate) async fn edit(
    online: Online<'_>,
    name: &str,
    edit: &ChainEdit,
) -> Result<(), ChainsError> {
    let mut chains = all(&online.home.store().read()?)?;
    let (at, mut chain) = match (position(&chains, name), &edit.rpc) {
        (Ok(at), rpc) => {
            let mut chain = chains.remove(at);
            if let Some(url) = rpc.as_ref().filter(|url| **url != chain.endpoint.url) {
                chain.endpoint = probe(online, url, Some(chain.id())).await?;
            }
            (at, chain)
        }
        (Err(_), Some(url)) => (chains.len(), new_chain(online, &chains, name, url).await?),
        (Err(error), None) => return Err(error),
    };
    if let Some(currency) = &edit.currency {
        chain.currency = label("currency symbol", currency)?;
    }
    if let Some(token) = &edit.remove_token {
        let address = chain
            .token(token)
            .ok_or_else(|| chain.unknown_token(token))?
            .address;
        chain.tokens.retain(|token| token.address != address);
    }
    if let Some(address) = edit.add_token {
        add_token(online, &mut chain, address).await?;
    }
    chain.ens_registry = edit.ens_registry.unwrap_or(chain.ens_registry);
    chains.insert(if edit.default { 0 } else { at }, chain);
    mark_in_use(online.home)?;
    online
        .home
        .write(|writer| Ok(writer.put_setting(CHAINS, &chains)?))
}

async fn new_chain(
    online: Online<'_>,
    others: &[Chain],
    name: &str,
    url: &str,
) -> Result<Chain, ChainsError> {
    let name = label("blockchain name", name)?;
    let chain = Chain::unlisted(probe(online, url, None).await?);
    if let Some(other) = others.iter().find(|other| other.id() == chain.id()) {
        let other = &other.name;
        return Err(invalid(format!(
            "that endpoint is on {other}; edit that blockchain instead"
        )));
    }
    if others.len() >= MAX_ENTRIES {
        return Err(invalid(format!(
            "there can be at most {MAX_ENTRIES} blockchains"
        )));
    }
    Ok(Chain { name, ..chain })
}

async fn add_token(
    online: Online<'_>,
    chain: &mut Chain,
    address: Account,
) -> Result<(), ChainsError> {
    let token = online
        .call(online.ethereum().token(&chain.endpoint, address))
        .await?;
    let token = token.ok_or_else(|| chain.unknown_token(&address.to_string()))?;
    chain.tokens.retain(|other| other.address != address);
    let symbol = &token.symbol;
    if chain.token(symbol).is_some() || chain.currency.eq_ignore_ascii_case(symbol) {
        return Err(invalid(format!(
            "{} already has another asset called {symbol}",
            chain.name
        )));
    }
    if chain.tokens.len() >= MAX_ENTRIES {
        return Err(invalid(format!(
            "a blockchain can have at most {MAX_ENTRIES} tokens"
        )));
    }
    chain.tokens.push(token);
    Ok(())
}

fn label(what: &str, text: &str) -> Result<String, ChainsError> {
    let text = text.trim();
    let plain = |c: char| c.is_ascii_alphanumeric() || " -.".contains(c);
    let starts_well = text.starts_with(|c: char| c.is_ascii_alphabetic());
    match starts_well && text.len() <= 32 && text.chars().all(plain) {
        true => Ok(text.to_owned()),
        false => Err(invalid(format!(
            "a {what} has up to 32 Latin letters, digits, spaces or hyphens, and starts with a letter"
        ))),
    }
}

fn invalid(text: String) -> ChainsError {
    ChainsError::Invalid(text)
}

/// Removes a network, unless it is the last one.
pub(crate) fn remove(home: &Home, name: &str) -> Result<(), ChainsError> {
    let mut chains = all(&home.store().read()?)?;
    chains.remove(position(&chains, name)?);
    if chains.is_empty() {
        return Err(invalid("the last blockchain cannot be removed".to_owned()));
    }
    home.write(|writer| Ok(writer.put_setting(CHAINS, &chains)?))
}

/// Restores the built-in networks.
pub(crate) fn reset(home: &Home) -> Result<(), ChainsError> {
    home.write(|writer| Ok(writer.remove_setting(CHAINS)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_built_in_chain_has_usdc_with_a_valid_checksum() {
        for (chain, row) in built_in().iter().zip(BUILT_IN) {
            assert_eq!(chain.token("usdc").unwrap().address.to_string(), row.4);
            assert!(chain.is_called(&row.0.to_lowercase()) && chain.is_called(&row.1.to_string()));
        }
    }
}
