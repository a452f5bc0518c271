//! Payments and tips (spec, chapter 9).
//!
//! A payment is quoted, confirmed by the user, and then signed with the account key or handed to a
//! wallet. Signed bytes are stored before they are broadcast, and only ever rebroadcast. Until the
//! user has seen the outcome, asking for the same payment again resumes it. So a crash neither
//! loses a payment nor repeats it.
//!
//! Money goes to the account's own address. No part of a feed can name another recipient.
//!
//! `quote` resolves the recipient and estimates the fee, `send` signs, and `track` broadcasts the
//! transaction and follows it. `replace` cancels it or speeds it up, `networks` has the checks
//! across chains, and `external` records what another wallet paid. `tips` collects claims from
//! notices and checks them on chain.
//!
//! A command does this work, and that of `names`, with the data directory open for reading, and
//! takes the write lock only for each change. `background::payments` and `background::names` repeat
//! the work in the daemon. The former also tells the recipients of confirmed payments
//! (`api::payment_notices`), in the format of a friend request.

pub(crate) mod balances;
pub mod chains;
pub(crate) mod claim;
mod error;
pub(crate) mod external;
pub(crate) mod ledger;
mod model;
pub mod names;
mod networks;
pub(crate) mod quote;
pub(crate) mod replace;
pub(crate) mod send;
pub(crate) mod tips;
pub(crate) mod track;
pub(crate) mod view;
pub mod warning;

pub use balances::{Balance, ChainBalances, Wallet};
pub use error::PayError;
pub use model::{
    Asset, Attempts, PayRequest, Payment, Progress, Quote, Recipient, Status, TipPlan, TipStatus,
};
pub use replace::Replacement;
pub use send::Approval;
pub use view::{AmountView, PartiesView, PaymentView, RequestView, TransactionView};
