//! ERC-20 tokens.

use alloy_primitives::B256;
use alloy_sol_types::{SolCall as _, sol};
use ourspace_protocol::{
    account::Account,
    payment::{MAX_DECIMALS, Units},
    seams::{ChainError, Token},
};

use crate::rpc::{Reply, Request, Rpc, address, units, view};

/// The longest symbol that is shown, as in MetaMask.
const MAX_SYMBOL: usize = 11;

sol! {
    function balanceOf(address owner) returns (uint256);
    function decimals() returns (uint8);
    function symbol() returns (string);
    function transfer(address to, uint256 value) returns (bool);
    event Transfer(address indexed from, address indexed to, uint256 value);
}

pub(crate) fn balance_call(token: Account, owner: Account) -> Request {
    let owner = address(owner);
    view(address(token), balanceOfCall { owner }.abi_encode())
}

pub(crate) fn balance(rpc: &Rpc<'_>, reply: Reply) -> Result<Option<Units>, ChainError> {
    Ok(rpc.returned::<balanceOfCall>(reply)?.map(units))
}

/// Reads a token's decimals and symbol. One without a usable symbol is named by its address.
pub(crate) async fn describe(rpc: &Rpc<'_>, token: Account) -> Result<Option<Token>, ChainError> {
    let [decimals, symbol] = rpc
        .batch([
            view(address(token), decimalsCall {}.abi_encode()),
            view(address(token), symbolCall {}.abi_encode()),
        ])
        .await?;
    let decimals = rpc.returned::<decimalsCall>(decimals)?;
    // Older tokens, such as MKR, return a zero-padded `bytes32`.
    let padded = symbol
        .as_ref()
        .ok()
        .and_then(|hex| hex.as_str()?.parse::<B256>().ok());
    let symbol = match padded {
        Some(bytes) => String::from_utf8(bytes.to_vec()).ok(),
        None => rpc.returned::<symbolCall>(symbol)?,
    };
    // Tether writes its T as a tugrik sign. Other look-alike letters stay refused.
    let symbol = symbol.map(|symbol| symbol.trim_end_matches('\0').to_owned());
    let symbol = symbol.filter(|symbol| {
        let plain = |c: char| c.is_ascii_alphanumeric() || ".-+₮".contains(c);
        (1..=MAX_SYMBOL).contains(&symbol.chars().count()) && symbol.chars().all(plain)
    });
    let decimals = decimals.filter(|decimals| *decimals <= MAX_DECIMALS);
    Ok(decimals.map(|decimals| Token {
        symbol: symbol.unwrap_or_else(|| token.short()),
        address: token,
        decimals,
    }))
}
