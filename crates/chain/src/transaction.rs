//! Encodes, signs and submits transfers.

use alloy_consensus::{SignableTransaction, TxEip1559, TxEnvelope, TxLegacy};
use alloy_eips::Encodable2718 as _;
use alloy_primitives::{Address, Bytes, Signature, U256, hex};
use alloy_sol_types::SolCall as _;
use ourspace_protocol::{
    payment::{Transfer, TxHash},
    seams::{ChainError, SignedTx, Signer, UnsignedTx},
};
use serde_json::{Value, json};

use crate::{
    erc20::transferCall,
    rpc::{Rpc, address},
};

/// Errors that mean that the endpoint already has the transaction.
const KNOWN: [&str; 4] = [
    "already known",
    "already imported",
    "alreadyknown",
    "known transaction",
];
/// Errors that mean that another transaction has taken its place.
const NONCE_USED: [&str; 2] = ["nonce too low", "replacement"];
/// Errors that are about the transaction itself. After any other one, such as a rate limit, it may
/// still have been accepted.
const INVALID: [&str; 8] = [
    "insufficient funds",
    "underpriced",
    "less than block base fee",
    "exceeds the configured cap",
    "intrinsic gas",
    "exceeds block gas limit",
    "invalid sender",
    "invalid chain",
];

/// The target, value and input of a transfer's transaction.
fn call(transfer: Transfer) -> (Address, U256, Bytes) {
    let to = address(transfer.to);
    let value = U256::from(transfer.amount.0);
    match transfer.token {
        Some(token) => {
            let input = transferCall { to, value }.abi_encode();
            (address(token), U256::ZERO, input.into())
        }
        None => (to, value, Bytes::new()),
    }
}

/// A transfer as the transaction object of JSON-RPC, without its sender.
pub(crate) fn request(transfer: Transfer) -> Value {
    let (to, value, data) = call(transfer);
    json!({ "to": to, "value": value, "data": data })
}

pub(crate) fn sign(tx: &UnsignedTx, signer: &dyn Signer) -> Result<SignedTx, ChainError> {
    let (to, value, input) = call(tx.transfer);
    let nonce = tx.nonce;
    let gas_limit = tx.fee.gas;
    let to = to.into();
    let signature = |unsigned: &dyn SignableTransaction<Signature>| {
        let compact = signer.sign(&unsigned.signature_hash().0);
        let compact = compact.map_err(|error| ChainError::Other(error.to_string()))?;
        Ok(Signature::from_erc2098(&compact.0))
    };
    let signed: TxEnvelope = if let Some(priority) = tx.fee.priority {
        let unsigned = TxEip1559 {
            chain_id: tx.chain_id,
            nonce,
            gas_limit,
            max_fee_per_gas: tx.fee.max_price.0,
            max_priority_fee_per_gas: priority.0,
            to,
            value,
            input,
            ..TxEip1559::default()
        };
        let signature = signature(&unsigned)?;
        unsigned.into_signed(signature).into()
    } else {
        let unsigned = TxLegacy {
            chain_id: Some(tx.chain_id),
            nonce,
            gas_price: tx.fee.max_price.0,
            gas_limit,
            to,
            value,
            input,
        };
        let signature = signature(&unsigned)?;
        unsigned.into_signed(signature).into()
    };
    Ok(SignedTx {
        hash: TxHash(signed.tx_hash().0),
        nonce,
        raw: hex::encode_prefixed(signed.encoded_2718()),
    })
}

/// The chain is not checked: the signature is valid on one chain only (EIP-155).
pub(crate) async fn broadcast(rpc: &Rpc<'_>, tx: &SignedTx) -> Result<(), ChainError> {
    match rpc
        .single(&("eth_sendRawTransaction", json!([tx.raw])))
        .await?
    {
        Ok(_) => Ok(()),
        Err(fault) if fault.mentions(&NONCE_USED) => Err(ChainError::NonceUsed(fault.text())),
        Err(fault) if fault.mentions(&INVALID) => Err(ChainError::Rejected(fault.text())),
        Err(fault) if fault.mentions(&KNOWN) => Ok(()),
        Err(fault) => Err(rpc.unavailable(fault.text())),
    }
}
