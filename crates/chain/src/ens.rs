//! ENS resolution: through the Universal Resolver (ENSIP-23) with off-chain lookups (EIP-3668), or
//! through a plain registry (EIP-137) on chains without one.

use alloy_ens::{ENS_ADDRESS, UNIVERSAL_RESOLVER_ADDRESS, namehash, try_dns_encode};
use alloy_primitives::{Address, Bytes, U256, hex};
use alloy_sol_types::{SolCall, SolError as _, SolValue as _, sol};
use ourspace_protocol::{
    account::Account,
    name::Name,
    seams::{ChainError, JsonRequest},
};
use serde::Deserialize;
use serde_json::json;

use crate::rpc::{Rpc, account, address, view};

/// The most off-chain lookups for one name, and the most gateways that are tried for each.
const MAX_LOOKUPS: usize = 4;
const MAX_GATEWAYS: usize = 3;
/// The largest revert data that is decoded. Decoding can take the square of it in memory.
const MAX_REVERT_BYTES: usize = 16 * 1024;

sol! {
    function resolver(bytes32 node) returns (address);
    function addr(bytes32 node) returns (address);
    function resolve(bytes name, bytes data) returns (bytes result, address resolver);
    error OffchainLookup(address sender, string[] urls, bytes callData, bytes4 callback, bytes extraData);
    error HttpError(uint16 status, string message);
    interface Multicoin {
        function addr(bytes32 node, uint256 coinType) returns (bytes);
    }
}

/// The coin type of a chain is this plus its ID (ENSIP-11). On its own it stands for all chains
/// (ENSIP-19).
const EVM_COIN_TYPE: u64 = 1 << 31;

/// The coin types whose records apply to a chain, the most specific first.
pub(crate) fn coin_types(chain_id: u64) -> impl Iterator<Item = u64> {
    let own = (chain_id < EVM_COIN_TYPE).then_some(EVM_COIN_TYPE | chain_id);
    own.into_iter().chain([EVM_COIN_TYPE])
}

/// `None` if the chain has no ENS contracts, `Some(None)` if the name has no address.
type Resolved = Result<Option<Option<Account>>, ChainError>;

/// Without a coin type, the name's address on Ethereum.
pub(crate) async fn resolve(
    rpc: &Rpc<'_>,
    registry: Option<Account>,
    name: &Name,
    coin_type: Option<u64>,
) -> Resolved {
    check_normalized(name)?;
    let node = namehash(name.as_str());
    let query = match coin_type.map(U256::from) {
        Some(coin_type) => Multicoin::addrCall::new((node, coin_type)).abi_encode(),
        None => addrCall { node }.abi_encode(),
    };
    let result = match registry {
        None => universal(rpc, name, query.clone()).await?,
        Some(_) => None,
    };
    let result = match result {
        Some(result) => result,
        None => {
            let registry = registry.map_or(ENS_ADDRESS, address);
            let [reply] = rpc
                .batch([view(registry, resolverCall { node }.abi_encode())])
                .await?;
            let Some(resolver) = rpc.returned::<resolverCall>(reply)? else {
                return Ok(None);
            };
            match rpc.batch([view(resolver, query)]).await? {
                [Err(fault)] if fault.revert().is_some() => Bytes::new(),
                [reply] => rpc.value(reply)?,
            }
        }
    };
    let found = match coin_type {
        Some(_) => Multicoin::addrCall::abi_decode_returns_validate(&result)
            .ok()
            .and_then(|bytes| Address::try_from(&bytes[..]).ok()),
        None => addrCall::abi_decode_returns_validate(&result).ok(),
    };
    Ok(Some(found.filter(|found| !found.is_zero()).map(account)))
}

/// Refuses names that ENSIP-15 forbids or spells differently, such as mixed scripts. Its tables
/// are loaded only for names that are not plain letters and digits.
fn check_normalized(name: &Name) -> Result<(), ChainError> {
    let text = name.as_str();
    if text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'.') {
        return Ok(());
    }
    check_with_tables(text)
}

/// Without the tables, only hyphens can be judged as well: ENSIP-15 forbids them in a label's third and fourth place.
#[cfg(target_os = "wasi")]
fn check_with_tables(text: &str) -> Result<(), ChainError> {
    let is_plain = |label: &str| {
        label
            .bytes()
            .all(|b| b.is_ascii_alphanumeric() || b == b'-')
            && label.get(2..4) != Some("--")
    };
    match text.split('.').all(is_plain) {
        true => Ok(()),
        false => Err(ChainError::Other(
            "a phone can check only ENS names of Latin letters, digits and hyphens".to_owned(),
        )),
    }
}

#[cfg(not(target_os = "wasi"))]
fn check_with_tables(text: &str) -> Result<(), ChainError> {
    match ens_normalize_rs::normalize(text) {
        Ok(normalized) if normalized == text => Ok(()),
        _ => Err(ChainError::Other(
            "it is not a valid ENS name: it has forbidden or confusable characters".to_owned(),
        )),
    }
}

/// The resolver's answer to a query, which is empty if the name has no resolver or no such record.
/// `None` if the chain has no Universal Resolver.
async fn universal(
    rpc: &Rpc<'_>,
    name: &Name,
    query: Vec<u8>,
) -> Result<Option<Bytes>, ChainError> {
    let name =
        try_dns_encode(name.as_str()).map_err(|error| ChainError::Other(error.to_string()))?;
    let name = name.into();
    let data = query.into();
    let mut input = resolveCall { name, data }.abi_encode();
    for _ in 0..=MAX_LOOKUPS {
        let [reply] = rpc.batch([view(UNIVERSAL_RESOLVER_ADDRESS, input)]).await?;
        let Some(revert) = reply.as_ref().err().and_then(|fault| fault.revert()) else {
            return Ok(rpc
                .returned::<resolveCall>(reply)?
                .map(|returned| returned.result));
        };
        if revert.starts_with(&HttpError::SELECTOR) {
            return Err(gateway_down());
        }
        let revert = Some(revert).filter(|revert| revert.len() <= MAX_REVERT_BYTES);
        let Some(lookup) = revert.and_then(|revert| OffchainLookup::abi_decode(&revert).ok())
        else {
            return Ok(Some(Bytes::new()));
        };
        if lookup.sender != UNIVERSAL_RESOLVER_ADDRESS {
            return Err(rpc.malformed());
        }
        let arguments = (gateway(rpc, &lookup).await?, lookup.extraData).abi_encode_params();
        input = [lookup.callback.as_slice(), &arguments].concat();
    }
    Err(ChainError::Other(
        "its ENS resolver redirects too often".to_owned(),
    ))
}

#[derive(Deserialize)]
struct GatewayResponse {
    data: Bytes,
}

/// The first answer of the gateways. The contract verifies it in the callback.
async fn gateway(rpc: &Rpc<'_>, lookup: &OffchainLookup) -> Result<Bytes, ChainError> {
    let sender = hex::encode_prefixed(lookup.sender);
    let data = lookup.callData.to_string();
    let body = json!({ "sender": sender, "data": data }).to_string();
    let urls = lookup.urls.iter().filter(|url| url.starts_with("http"));
    for template in urls.take(MAX_GATEWAYS) {
        let url = template
            .replacen("{sender}", &sender, 1)
            .replacen("{data}", &data, 1);
        let request = JsonRequest {
            url: &url,
            body: (!template.contains("{data}")).then_some(body.as_bytes()),
            private: false,
        };
        if let Ok((200, bytes)) = rpc.http.send(request).await
            && let Ok(GatewayResponse { data }) = serde_json::from_slice(&bytes)
        {
            return Ok(data);
        }
    }
    Err(gateway_down())
}

fn gateway_down() -> ChainError {
    ChainError::Other("its ENS gateway did not answer".to_owned())
}
