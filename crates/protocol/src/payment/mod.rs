//! Payments: amounts, EIP-681 payment requests, tips, and handles of other payment services
//! (spec, chapter 9).

mod amount;
pub mod handle;
mod request;
mod tip;
mod transfer;

pub use amount::{AmountError, MAX_DECIMALS, Units, ascii_digit};
pub use request::{PaymentRequest, RequestError};
pub use tip::Tip;
pub use transfer::{Transfer, TxHash, TxHashError};
