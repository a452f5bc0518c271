//! ERC-20 tokens.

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
    let symbol = rpc.returned::<symbolCall>(symbol)?.filter(|symbol| {
        let plain = |b: u8| b.is_ascii_alphanumeric() || b".-+".contains(&b);
        (1..=MAX_SYMBOL).contains(&symbol.len()) && symbol.bytes().all(plain)
    });
    let decimals = decimals.filter(|decimals| *decimals <= MAX_DECIMALS);
    Ok(decimals.map(|decimals| Token {
        symbol: symbol.unwrap_or_else(|| token.short()),
        address: token,
        decimals,
    }))
}
