//! Translates the errors of payments and names. Details that come from an endpoint stay in English.

use ourspace_node::{
    api::ClaimError,
    payments::{PayError, chains::ChainsError, names::LookupError},
};
use ourspace_protocol::{name::NameError, seams::ChainError};

use super::error::PageError;
use crate::view::amount_error;

impl From<PayError> for PageError {
    fn from(error: PayError) -> Self {
        match error {
            PayError::Read(error) => error.into(),
            PayError::Name(error) => error.into(),
            PayError::Chain(error) => error.into(),
            PayError::Unknown => Self::absent(),
            PayError::Amount(error) => {
                let (key, readings) = amount_error(error);
                Self::known(key).with(readings).at("amount")
            }
            PayError::Recipient(why) | PayError::Moved(why) => {
                Self::known("pay-recipient").because(&why)
            }
            PayError::Funds { have, need, .. } => {
                Self::known("pay-funds").because(&format!("{have} < {need}"))
            }
            PayError::FeeFunds { have, need, .. } => {
                Self::known("pay-fee-funds").because(&format!("{have} < {need}"))
            }
            PayError::Unaccepted(warning) => Self::known("pay-unaccepted").because(&warning),
            PayError::Stale => Self::known("pay-stale"),
            PayError::Sent => Self::known("pay-sent"),
            PayError::NotReplaceable => Self::known("pay-not-replaceable"),
            PayError::Hash(_) | PayError::Mismatch => Self::known("pay-hash-wrong"),
            PayError::NotMined => Self::known("pay-hash-unknown"),
            PayError::OtherKey(_) | PayError::Proof(_) | PayError::Post(_) => Self::refused(error),
        }
    }
}

impl From<ChainsError> for PageError {
    fn from(error: ChainsError) -> Self {
        match &error {
            ChainsError::Home(_) => Self::failed(error),
            ChainsError::UnknownToken { chain, .. } => Self::known("token-unknown").because(chain),
            ChainsError::Account(_) => Self::known("address-typo"),
            ChainsError::Rpc(ChainError::Unavailable { host, reason }) => {
                Self::known("rpc-down").because(&format!("{host}: {reason}"))
            }
            ChainsError::Rpc(ChainError::WrongChain {
                host,
                found,
                expected,
            }) => Self::known("rpc-wrong-chain").because(&format!("{host}: {found} ≠ {expected}")),
            _ => Self::refused(error),
        }
    }
}

impl From<LookupError> for PageError {
    fn from(error: LookupError) -> Self {
        match error {
            LookupError::Read(error) => error.into(),
            LookupError::NotFound(name) if !crate::ON_DESKTOP && !name.is_ens() => {
                Self::known("name-not-found-phone").because(&name)
            }
            LookupError::NotFound(name) => Self::known("name-not-found").because(&name),
            LookupError::Invalid(_, why) => Self::known("name-not-found").because(&why),
            LookupError::Unreachable(_, why) => Self::known("name-unreachable").because(&why),
            LookupError::Offline(why) => Self::known("name-unreachable").because(&why),
            LookupError::Conflict(_, one, other) => {
                Self::known("name-conflict").because(&format!("{one}, {other}"))
            }
        }
    }
}

impl From<NameError> for PageError {
    fn from(_: NameError) -> Self {
        Self::known("name-wrong")
    }
}

impl From<ClaimError> for PageError {
    fn from(error: ClaimError) -> Self {
        match error {
            ClaimError::Lookup(error) => error.into(),
            ClaimError::Chain(error) => error.into(),
            ClaimError::Publish(error) => error.into(),
            ClaimError::NotClaimed(_) => Self::absent(),
        }
    }
}
