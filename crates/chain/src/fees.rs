//! Fee estimation (EIP-1559).

use alloy_primitives::{Address, U64, U256, address};
use alloy_sol_types::{SolCall as _, sol};
use ourspace_protocol::{
    account::Account,
    payment::{Transfer, Units},
    seams::{ChainError, Estimate, Fee},
};
use serde::Deserialize;
use serde_json::json;

use crate::{
    erc20,
    rpc::{Reply, Rpc, address, units, view},
    transaction,
};

/// The gas of a plain transfer, and of a typical token transfer.
const TRANSFER_GAS: u64 = 21_000;
const TOKEN_GAS: u64 = 65_000;
/// The gas price oracle of OP Stack chains, such as Base and Optimism. Other chains have no
/// contract at this address.
const ORACLE: Address = address!("0x420000000000000000000000000000000000000F");
/// The most bytes of an unsigned transfer.
const TRANSACTION_BYTES: u64 = 128;

sol! {
    function getL1FeeUpperBound(uint256 size) returns (uint256);
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Block {
    base_fee_per_gas: Option<U256>,
}

pub(crate) async fn estimate(
    rpc: &Rpc<'_>,
    from: Account,
    transfer: Transfer,
) -> Result<Estimate, ChainError> {
    let mut call = transaction::request(transfer);
    call["from"] = json!(address(from));
    let size = U256::from(TRANSACTION_BYTES);
    let native = ("eth_getBalance", json!([address(from), "latest"]));
    let held = transfer.token.map(|token| erc20::balance_call(token, from));
    let [held, native, gas, block, price, priority, data] = rpc
        .batch([
            held.unwrap_or_else(|| native.clone()),
            native,
            ("eth_estimateGas", json!([call])),
            ("eth_getBlockByNumber", json!(["latest", false])),
            ("eth_gasPrice", json!([])),
            ("eth_maxPriorityFeePerGas", json!([])),
            view(ORACLE, getL1FeeUpperBoundCall { size }.abi_encode()),
        ])
        .await?;
    let native_balance = units(rpc.value(native)?);
    let (balance, typical) = match transfer.token {
        Some(token) => {
            let absent = || ChainError::Other(format!("{token} is not a token on this blockchain"));
            (erc20::balance(rpc, held)?.ok_or_else(absent)?, TOKEN_GAS)
        }
        None => (native_balance, TRANSFER_GAS),
    };
    let gas = gas_limit(rpc, gas, balance >= transfer.amount)?.unwrap_or(typical);
    let price = units(rpc.value(price)?);
    let base = rpc.value::<Block>(block)?.base_fee_per_gas.map(units);
    let priority = base.map(|base| {
        let implied = Units(price.0.saturating_sub(base.0));
        rpc.value(priority).map_or(implied, units)
    });
    // Twice the base fee outlasts six full blocks. What is not needed is not charged.
    let max_price = base.zip(priority).map_or(price, |(base, priority)| {
        base.saturating_add(base).saturating_add(priority)
    });
    let data = rpc.returned::<getL1FeeUpperBoundCall>(data)?;
    let fee = Fee {
        gas,
        max_price,
        priority,
        data: data.map(units).unwrap_or_default(),
    };
    Ok(Estimate {
        fee,
        native_balance,
        balance,
    })
}

/// The estimate with a margin of a fifth. `None` if it failed for lack of funds.
fn gas_limit(rpc: &Rpc<'_>, estimate: Reply, affordable: bool) -> Result<Option<u64>, ChainError> {
    match estimate {
        Err(fault) if !affordable || fault.mentions(&["funds", "allowance"]) => Ok(None),
        Err(fault) if fault.revert().is_some() => Err(ChainError::Rejected(fault.text())),
        estimate => Ok(Some(match rpc.value::<U64>(estimate)?.to::<u64>() {
            TRANSFER_GAS => TRANSFER_GAS,
            gas => gas.saturating_add(gas / 5),
        })),
    }
}
