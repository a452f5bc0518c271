//! Reads what a transaction did.
//!
//! Only the fields that all chains share are parsed, because rollups have transaction types of
//! their own.

use alloy_primitives::{Address, B256, Bytes, U64, U256};
use alloy_sol_types::SolEvent as _;
use ourspace_protocol::{
    account::Account,
    payment::{Transfer, TxHash},
    seams::{ChainError, Mined, TxState},
};
use serde::Deserialize;
use serde_json::json;

use crate::{
    erc20,
    rpc::{Rpc, account, units},
};

#[derive(Deserialize)]
struct Transaction {
    from: Address,
    to: Option<Address>,
    value: U256,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Receipt {
    status: U64,
    gas_used: U256,
    effective_gas_price: Option<U256>,
    l1_fee: Option<U256>,
    logs: Vec<Log>,
}

#[derive(Deserialize)]
struct Log {
    address: Address,
    topics: Vec<B256>,
    data: Bytes,
}

pub(crate) async fn state(rpc: &Rpc<'_>, hash: TxHash) -> Result<TxState, ChainError> {
    let [transaction, receipt] = rpc
        .batch([
            ("eth_getTransactionByHash", json!([hash])),
            ("eth_getTransactionReceipt", json!([hash])),
        ])
        .await?;
    Ok(match (rpc.value(transaction)?, rpc.value(receipt)?) {
        (None, None) => TxState::Unknown,
        (Some(transaction), Some(receipt)) => TxState::Mined(mined(&transaction, &receipt)),
        _ => TxState::Pending,
    })
}

pub(crate) async fn runs_code(rpc: &Rpc<'_>, hash: TxHash) -> Result<bool, ChainError> {
    let [transaction] = rpc
        .batch([("eth_getTransactionByHash", json!([hash]))])
        .await?;
    match rpc
        .value::<Option<Transaction>>(transaction)?
        .and_then(|found| found.to)
    {
        Some(to) => Ok(!rpc.code(to).await?.is_empty()),
        None => Ok(false),
    }
}

fn mined(transaction: &Transaction, receipt: &Receipt) -> Mined {
    let success = receipt.status == U64::ONE;
    let to = transaction.to.filter(|_| !transaction.value.is_zero());
    let native = to.map(|to| transfer(transaction.from, to, None, transaction.value));
    let tokens = receipt.logs.iter().filter_map(|log| {
        // ERC-721 has the same event signature, with one more topic.
        let topics = Some(&log.topics).filter(|topics| topics.len() == 3)?;
        let event = erc20::Transfer::decode_raw_log_validate(topics, &log.data).ok()?;
        Some(transfer(
            event.from,
            event.to,
            Some(log.address),
            event.value,
        ))
    });
    let price = receipt.effective_gas_price.unwrap_or_default();
    let fee = receipt.gas_used.saturating_mul(price);
    Mined {
        success,
        fee: units(fee.saturating_add(receipt.l1_fee.unwrap_or_default())),
        transfers: native
            .into_iter()
            .chain(tokens)
            .filter(|_| success)
            .collect(),
    }
}

fn transfer(
    from: Address,
    to: Address,
    token: Option<Address>,
    value: U256,
) -> (Account, Transfer) {
    let transfer = Transfer {
        to: account(to),
        token: token.map(account),
        amount: units(value),
    };
    (account(from), transfer)
}
