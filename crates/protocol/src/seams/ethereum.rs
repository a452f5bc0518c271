//! Ethereum and compatible chains, through JSON-RPC endpoints.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{BoxFuture, Signer};
use crate::{
    account::Account,
    name::Name,
    payment::{Transfer, TxHash, Units},
};

type Call<'a, T> = BoxFuture<'a, Result<T, ChainError>>;

/// Access to chains. Every call fails with a [`ChainError`] if the endpoint is down, gives a
/// malformed answer, or is on another chain than it should be.
pub trait Ethereum: Send + Sync {
    /// The chain that an endpoint is on.
    fn chain_id<'a>(&'a self, url: &'a str) -> Call<'a, u64>;

    /// An account's balance of the native currency, followed by those of `tokens`. A token without
    /// a working contract has none.
    fn balances<'a>(
        &'a self,
        at: &'a Endpoint,
        account: Account,
        tokens: &'a [Account],
    ) -> Call<'a, Vec<Option<Units>>>;

    /// What an ERC-20 contract says about itself; `None` if there is none at this address.
    fn token<'a>(&'a self, at: &'a Endpoint, address: Account) -> Call<'a, Option<Token>>;

    /// The fee of a transfer, and the sender's balances.
    fn estimate<'a>(
        &'a self,
        at: &'a Endpoint,
        from: Account,
        what: Transfer,
    ) -> Call<'a, Estimate>;

    /// An account's next nonce, counting pending transactions.
    fn nonce<'a>(&'a self, at: &'a Endpoint, account: Account) -> Call<'a, u64>;

    /// Submits a signed transaction. Submitting the same bytes again is harmless.
    fn broadcast<'a>(&'a self, at: &'a Endpoint, tx: &'a SignedTx) -> Call<'a, ()>;

    /// What became of a transaction.
    fn transaction<'a>(&'a self, at: &'a Endpoint, hash: TxHash) -> Call<'a, TxState>;

    /// The address of an ENS name. `registry` replaces the well-known ENS contracts.
    fn resolve_ens<'a>(
        &'a self,
        at: &'a Endpoint,
        registry: Option<Account>,
        name: &'a Name,
    ) -> Call<'a, Option<Account>>;

    /// The address that an ENS name has for another chain (ENSIP-11), or for all of them (ENSIP-19).
    fn resolve_ens_for<'a>(
        &'a self,
        _at: &'a Endpoint,
        _registry: Option<Account>,
        (_name, _chain_id): (&'a Name, u64),
    ) -> Call<'a, Option<Account>> {
        Box::pin(async { Ok(None) })
    }

    /// Whether an address is a contract. An account that delegates to one (EIP-7702) is not.
    fn is_contract<'a>(&'a self, _at: &'a Endpoint, _address: Account) -> Call<'a, bool> {
        Box::pin(async { Ok(false) })
    }

    /// Whether a transaction runs code, which can move the native currency without an event.
    fn runs_code<'a>(&'a self, _at: &'a Endpoint, _hash: TxHash) -> Call<'a, bool> {
        Box::pin(async { Ok(false) })
    }

    /// Encodes and signs a transaction, offline.
    ///
    /// # Errors
    /// [`ChainError::Other`] if the signer fails.
    fn sign(&self, tx: &UnsignedTx, signer: &dyn Signer) -> Result<SignedTx, ChainError>;

    /// The `to`, `value`, `data` and `chainId` of a transfer, for a wallet's `eth_sendTransaction`.
    fn wallet_request(&self, chain_id: u64, what: Transfer) -> serde_json::Value;
}

/// An RPC endpoint and the chain that it must be on.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoint {
    /// Its URL, which may contain an API key.
    pub url: String,
    /// The chain ID (EIP-155).
    pub chain_id: u64,
}

impl Endpoint {
    /// The part of a URL that may be shown and logged: its host and port.
    #[must_use]
    pub fn host(url: &str) -> &str {
        let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
        let authority = rest.split(['/', '?', '#']).next().unwrap_or_default();
        authority.rsplit('@').next().unwrap_or_default()
    }
}

impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Endpoint({}, chain {})",
            Self::host(&self.url),
            self.chain_id
        )
    }
}

/// An ERC-20 token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Token {
    /// Its ticker symbol. Any contract can use any symbol.
    pub symbol: String,
    /// Its contract.
    pub address: Account,
    /// The decimals of an amount.
    pub decimals: u8,
}

/// The gas limit and prices of a transaction. Prices are in wei per gas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fee {
    /// The gas limit.
    pub gas: u64,
    /// The highest price that is paid.
    pub max_price: Units,
    /// The priority fee (EIP-1559); `None` on a chain with legacy transactions.
    pub priority: Option<Units>,
    /// The estimated charge in wei for publishing a rollup's transaction on Ethereum.
    pub data: Units,
}

impl Fee {
    /// The most that the transaction costs, in wei.
    #[must_use]
    pub fn max(&self) -> Units {
        Units(self.max_price.0.saturating_mul(self.gas.into())).saturating_add(self.data)
    }
}

/// What a transfer would cost, and what the sender has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// The fee. It is a typical one if the sender cannot afford the transfer.
    pub fee: Fee,
    /// The sender's native currency.
    pub native_balance: Units,
    /// The sender's balance of the asset that is transferred.
    pub balance: Units,
}

/// A transaction to sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnsignedTx {
    /// The chain.
    pub chain_id: u64,
    /// The sender's nonce.
    pub nonce: u64,
    /// What it does.
    pub transfer: Transfer,
    /// What it may cost.
    pub fee: Fee,
}

/// A signed transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignedTx {
    /// Its hash.
    pub hash: TxHash,
    /// Its nonce.
    pub nonce: u64,
    /// Its encoding (EIP-2718) in hex, with `0x`.
    pub raw: String,
}

/// What an endpoint knows about a transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TxState {
    /// The endpoint does not know the transaction.
    Unknown,
    /// It waits to be included in a block.
    Pending,
    /// It is in a block.
    Mined(Mined),
}

/// A transaction in a block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mined {
    /// Whether it succeeded. A reverted transaction costs its fee and moves nothing.
    pub success: bool,
    /// The fee that was paid, in wei.
    pub fee: Units,
    /// Its own value and its ERC-20 `Transfer` events, each with the sender. Native currency that
    /// a contract forwards is not visible.
    pub transfers: Vec<(Account, Transfer)>,
}

/// A call to a chain failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChainError {
    /// No usable answer came. A broadcast may have arrived all the same.
    #[error("the RPC endpoint {host} is not working: {reason}")]
    Unavailable {
        /// The endpoint's host.
        host: String,
        /// The cause.
        reason: String,
    },
    /// The endpoint is on another chain.
    #[error("the RPC endpoint {host} is on chain {found}, not on chain {expected}")]
    WrongChain {
        /// The endpoint's host.
        host: String,
        /// The chain that it reports.
        found: u64,
        /// The chain that was asked for.
        expected: u64,
    },
    /// The transaction is invalid as it stands, or would revert.
    #[error("the network rejected the transaction: {0}")]
    Rejected(String),
    /// Another transaction of the account has the same nonce.
    #[error("the network rejected the transaction: {0}")]
    NonceUsed(String),
    /// The chain has no ENS contracts.
    #[error("there is no ENS registry on chain {0}")]
    NoEns(u64),
    /// Anything else. The text is for users.
    #[error("{0}")]
    Other(String),
}
