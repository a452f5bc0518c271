//! Ethereum adapter: transactions, ERC-20 tokens and ENS, encoded with alloy and sent as JSON-RPC
//! over an HTTP client that the caller supplies.
//!
//! This crate opens no sockets and holds no keys. Responses are untrusted: they are size-limited
//! and parsed strictly, but an endpoint is believed about the state of its chain.

mod ens;
mod erc20;
mod fees;
mod receipt;
mod rpc;
mod transaction;

use std::{fmt, sync::Arc};

use alloy_primitives::{U64, U256};
use ourspace_protocol::{
    account::Account,
    name::Name,
    payment::{Transfer, TxHash, Units},
    seams::{
        BoxFuture, ChainError, Endpoint, Estimate, Ethereum, JsonHttp, SignedTx, Signer, Token,
        TxState, UnsignedTx,
    },
};
use serde_json::{Value, json};

use crate::rpc::{Rpc, address, units};

type Call<'a, T> = BoxFuture<'a, Result<T, ChainError>>;

/// The start of the code of an account that delegates to a contract (EIP-7702).
const DELEGATION: [u8; 3] = [0xef, 0x01, 0x00];

/// The [`Ethereum`] implementation.
#[derive(Clone)]
pub struct Client {
    http: Arc<dyn JsonHttp>,
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Client")
    }
}

impl Client {
    /// A client that sends its requests through `http`.
    #[must_use]
    pub fn new(http: Arc<dyn JsonHttp>) -> Self {
        Self { http }
    }

    fn rpc<'a>(&'a self, at: &'a Endpoint) -> Rpc<'a> {
        Rpc::new(&*self.http, &at.url, Some(at.chain_id))
    }
}

impl Ethereum for Client {
    fn chain_id<'a>(&'a self, url: &'a str) -> Call<'a, u64> {
        Box::pin(async move { Rpc::new(&*self.http, url, None).chain_id().await })
    }

    fn balances<'a>(
        &'a self,
        at: &'a Endpoint,
        account: Account,
        tokens: &'a [Account],
    ) -> Call<'a, Vec<Option<Units>>> {
        Box::pin(async move {
            let rpc = self.rpc(at);
            let native = ("eth_getBalance", json!([address(account), "latest"]));
            let held = tokens
                .iter()
                .map(|token| erc20::balance_call(*token, account));
            let replies = rpc.batch_of([native].into_iter().chain(held).collect());
            let mut replies = replies.await?.into_iter();
            let native = replies
                .next()
                .map(|reply| Ok(Some(units(rpc.value::<U256>(reply)?))));
            let held = replies.map(|reply| erc20::balance(&rpc, reply));
            native.into_iter().chain(held).collect()
        })
    }

    fn token<'a>(&'a self, at: &'a Endpoint, address: Account) -> Call<'a, Option<Token>> {
        Box::pin(async move { erc20::describe(&self.rpc(at), address).await })
    }

    fn estimate<'a>(
        &'a self,
        at: &'a Endpoint,
        from: Account,
        what: Transfer,
    ) -> Call<'a, Estimate> {
        Box::pin(async move { fees::estimate(&self.rpc(at), from, what).await })
    }

    fn nonce<'a>(&'a self, at: &'a Endpoint, account: Account) -> Call<'a, u64> {
        Box::pin(async move {
            let rpc = self.rpc(at);
            let account = address(account);
            let [count] = rpc
                .batch([("eth_getTransactionCount", json!([account, "pending"]))])
                .await?;
            Ok(rpc.value::<U64>(count)?.to())
        })
    }

    fn broadcast<'a>(&'a self, at: &'a Endpoint, tx: &'a SignedTx) -> Call<'a, ()> {
        Box::pin(async move { transaction::broadcast(&self.rpc(at), tx).await })
    }

    fn transaction<'a>(&'a self, at: &'a Endpoint, hash: TxHash) -> Call<'a, TxState> {
        Box::pin(async move { receipt::state(&self.rpc(at), hash).await })
    }

    fn resolve_ens<'a>(
        &'a self,
        at: &'a Endpoint,
        registry: Option<Account>,
        name: &'a Name,
    ) -> Call<'a, Option<Account>> {
        Box::pin(async move {
            let found = ens::resolve(&self.rpc(at), registry, name, None).await?;
            found.ok_or(ChainError::NoEns(at.chain_id))
        })
    }

    fn resolve_ens_for<'a>(
        &'a self,
        at: &'a Endpoint,
        registry: Option<Account>,
        (name, chain_id): (&'a Name, u64),
    ) -> Call<'a, Option<Account>> {
        Box::pin(async move {
            for coin_type in ens::coin_types(chain_id) {
                let found = ens::resolve(&self.rpc(at), registry, name, Some(coin_type)).await?;
                if let Some(account) = found.flatten() {
                    return Ok(Some(account));
                }
            }
            Ok(None)
        })
    }

    fn is_contract<'a>(&'a self, at: &'a Endpoint, account: Account) -> Call<'a, bool> {
        Box::pin(async move {
            let code = self.rpc(at).code(address(account)).await?;
            Ok(!code.is_empty() && !code.starts_with(&DELEGATION))
        })
    }

    fn runs_code<'a>(&'a self, at: &'a Endpoint, hash: TxHash) -> Call<'a, bool> {
        Box::pin(async move { receipt::runs_code(&self.rpc(at), hash).await })
    }

    fn sign(&self, tx: &UnsignedTx, signer: &dyn Signer) -> Result<SignedTx, ChainError> {
        transaction::sign(tx, signer)
    }

    fn wallet_request(&self, chain_id: u64, what: Transfer) -> Value {
        let mut request = transaction::request(what);
        request["chainId"] = json!(U64::from(chain_id));
        request
    }
}
