//! Payment requests: `ethereum:` links and QR codes (EIP-681).

use std::{fmt, str::FromStr};

use super::{amount::Units, transfer::Transfer};
use crate::account::{Account, AccountError};

const SCHEME: &str = "ethereum:";
/// The longest request in bytes.
const MAX_BYTES: usize = 1_024;

/// A request for the native currency or an ERC-20 token. Other contract calls are not payments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PaymentRequest {
    /// The recipient. In a token request this is not the address that follows the scheme.
    pub to: Account,
    /// The chain; `None` leaves it to the wallet.
    pub chain_id: Option<u64>,
    /// The token's contract.
    pub token: Option<Account>,
    /// The amount; `None` leaves it to the payer.
    pub amount: Option<Units>,
}

/// A text is not a payment request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// A malformed chain, amount or parameter list.
    #[error("that ethereum: link is malformed")]
    Form,
    /// A call of another function than `transfer`.
    #[error("that ethereum: link calls a contract; it is not an account or a payment")]
    Call,
    /// A malformed address.
    #[error(transparent)]
    Account(#[from] AccountError),
}

impl PaymentRequest {
    /// The text of its QR code. A token's link starts with the contract, which some scanners take for
    /// the recipient, so that code has only the recipient's address.
    #[must_use]
    pub fn qr_text(&self) -> String {
        match self.token {
            Some(_) => self.to.to_string(),
            None => self.to_string(),
        }
    }

    /// The request for a transfer on a chain.
    #[must_use]
    pub fn new(chain_id: u64, transfer: Transfer) -> Self {
        Self {
            to: transfer.to,
            chain_id: Some(chain_id),
            token: transfer.token,
            amount: Some(transfer.amount),
        }
    }

    /// Whether a text has the scheme of a request, in any letter case.
    #[must_use]
    pub fn is_meant(text: &str) -> bool {
        let scheme = text.trim_start().get(..SCHEME.len());
        scheme.is_some_and(|scheme| scheme.eq_ignore_ascii_case(SCHEME))
    }
}

impl FromStr for PaymentRequest {
    type Err = RequestError;

    fn from_str(text: &str) -> Result<Self, RequestError> {
        if !Self::is_meant(text) || text.len() > MAX_BYTES {
            return Err(RequestError::Form);
        }
        let rest = text.trim().get(SCHEME.len()..).unwrap_or_default();
        let rest = rest.strip_prefix("pay-").unwrap_or(rest);
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (target, function) = path.split_once('/').unwrap_or((path, ""));
        let (address, chain_id) = match target.split_once('@') {
            Some((address, id)) => (address, Some(chain(id).ok_or(RequestError::Form)?)),
            None => (target, None),
        };
        let address: Account = address.parse()?;
        let (to, token, amount) = match function {
            "" if parameter(query, "data")?.is_none() => (address, None, "value"),
            "transfer" => {
                let to = parameter(query, "address")?.ok_or(RequestError::Form)?;
                (to.parse()?, Some(address), "uint256")
            }
            _ => return Err(RequestError::Call),
        };
        let amount = parameter(query, amount)?.map(|text| number(text).ok_or(RequestError::Form));
        Ok(Self {
            to,
            chain_id,
            token,
            amount: amount.transpose()?,
        })
    }
}

/// A chain ID. EIP-681 has it in decimal; MetaMask writes it in hexadecimal.
fn chain(id: &str) -> Option<u64> {
    match id.strip_prefix("0x") {
        Some(digits) => u64::from_str_radix(digits, 16).ok(),
        None => id.parse().ok(),
    }
}

/// A repeated parameter is an error, because wallets disagree on which one counts.
fn parameter<'q>(query: &'q str, name: &str) -> Result<Option<&'q str>, RequestError> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let mut values = pairs.filter(|(key, _)| *key == name);
    match (values.next(), values.next()) {
        (value, None) => Ok(value.map(|(_, value)| value)),
        _ => Err(RequestError::Form),
    }
}

/// An integer, possibly in scientific notation: `2.014e18`.
fn number(text: &str) -> Option<Units> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    match mantissa {
        "0" => Some(Units(0)),
        _ if mantissa.contains(',') => None,
        _ if !mantissa
            .replacen('.', "", 1)
            .bytes()
            .all(|byte| byte.is_ascii_digit()) =>
        {
            None
        }
        _ => Units::parse(mantissa, exponent.parse().ok()?).ok(),
    }
}

impl fmt::Display for PaymentRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{SCHEME}{}", self.token.unwrap_or(self.to))?;
        if let Some(id) = self.chain_id {
            write!(f, "@{id}")?;
        }
        if self.token.is_some() {
            write!(f, "/transfer?address={}", self.to)?;
        }
        match (self.amount, self.token) {
            (Some(amount), Some(_)) => write!(f, "&uint256={amount}"),
            (Some(amount), None) => write!(f, "?value={amount}"),
            (None, _) => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADA: &str = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359";
    const TOKEN: &str = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";

    fn expand(text: &str) -> String {
        text.replace("ADA", ADA).replace("TOKEN", TOKEN)
    }

    #[test]
    fn requests_are_read_and_written() {
        for (text, written) in [
            ("ethereum:ADA", "ethereum:ADA"),
            (" Ethereum:pay-ADA@10/?gas=1\n", "ethereum:ADA@10"),
            ("ethereum:ADA?value=2.014e6", "ethereum:ADA?value=2014000"),
            (
                "ethereum:TOKEN@1/transfer?uint256=1e3&address=ADA",
                "ethereum:TOKEN@1/transfer?address=ADA&uint256=1000",
            ),
        ] {
            let request: PaymentRequest = expand(text).parse().unwrap();
            assert_eq!(request.to.to_string(), ADA, "{text}");
            assert_eq!(request.to_string(), expand(written));
        }
    }

    #[test]
    fn other_calls_and_malformed_links_are_refused() {
        let wrong = |text| expand(text).parse::<PaymentRequest>().unwrap_err();
        assert_eq!(
            wrong("ethereum:TOKEN/approve?address=ADA"),
            RequestError::Call
        );
        assert_eq!(wrong("ethereum:TOKEN?data=0xa9059cbb"), RequestError::Call);
        for text in [
            "ADA",
            "ethereum:ADA@base",
            "ethereum:ADA?value=1.5",
            "ethereum:ADA?value=1e99",
            "ethereum:ADA?value=-1",
            "ethereum:TOKEN/transfer?uint256=1",
            "ethereum:TOKEN/transfer?address=ADA&address=TOKEN",
        ] {
            assert_eq!(wrong(text), RequestError::Form, "{text}");
        }
    }
}
