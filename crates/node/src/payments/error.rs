//! Why a payment was not made.

use ourspace_protocol::{
    account::Account,
    payment::{AmountError, TxHashError},
    seams::ChainError,
};
use ourspace_store::StoreError;
use ourspace_wallet::elsewhere::ElsewhereError;

use crate::{
    home::HomeError,
    payments::{chains::ChainsError, names::LookupError, warning::Warning},
    reading::{item_ref::WhichError, read::ReadError},
    sync::services::Offline,
};

/// A payment cannot be prepared, sent or changed. No money has moved because of the failed call.
#[derive(Debug, thiserror::Error)]
pub enum PayError {
    /// The recipient is malformed, or is nothing that can receive money. The text says which.
    #[error("{0}")]
    Recipient(String),
    /// The recipient has moved to a successor, so a thief may have its key.
    #[error("{0}")]
    Moved(String),
    #[error(transparent)]
    Amount(#[from] AmountError),
    /// The account has less of the asset than the amount.
    #[error("insufficient funds: you have {have} on {chain}, and the payment needs {need}")]
    Funds {
        /// The balance, with its symbol.
        have: String,
        /// The amount.
        need: String,
        /// The network.
        chain: String,
    },
    /// The account cannot pay the fee as well.
    #[error(
        "not enough for the transaction fee: you have {have} on {chain}, and need {need} including the fee"
    )]
    FeeFunds {
        /// The native balance, with its symbol.
        have: String,
        /// The fee and, for the native currency, the amount.
        need: String,
        /// The network.
        chain: String,
    },
    /// A serious warning was not accepted.
    #[error("payment not sent: {0}")]
    Unaccepted(Warning),
    /// The fee that the user saw is out of date.
    #[error("the fee estimate has expired; review the payment again")]
    Stale,
    /// The key is not the account's.
    #[error("this key belongs to {0}, not to your account")]
    OtherKey(Account),
    /// There is no payment with this ID.
    #[error("there is no such payment")]
    Unknown,
    /// The payment is past the step that was asked for.
    #[error("this payment was already sent")]
    Sent,
    /// The payment is not pending, or was signed elsewhere.
    #[error("only a pending payment that was signed on this device can be canceled or sped up")]
    NotReplaceable,
    /// A transaction that the user named is not this payment.
    #[error("that transaction does not match this payment, or belongs to another one")]
    Mismatch,
    /// A transaction that the user named is not in a block.
    #[error(
        "that transaction is not confirmed on this blockchain yet; check the hash, or try again shortly"
    )]
    NotMined,
    #[error(transparent)]
    Hash(#[from] TxHashError),
    /// A malformed signature.
    #[error(transparent)]
    Proof(#[from] ElsewhereError),
    /// The post of a tip.
    #[error(transparent)]
    Post(#[from] WhichError),
    #[error(transparent)]
    Name(#[from] LookupError),
    #[error(transparent)]
    Chain(#[from] ChainsError),
    /// The data directory failed.
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl From<ChainError> for PayError {
    fn from(error: ChainError) -> Self {
        Self::Chain(error.into())
    }
}

impl From<Offline> for PayError {
    fn from(error: Offline) -> Self {
        ChainError::from(error).into()
    }
}

impl From<HomeError> for PayError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}

impl From<StoreError> for PayError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}
