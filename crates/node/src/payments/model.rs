//! A payment, as it is stored.

use std::fmt;

use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    name::Name,
    payment::{PaymentRequest, Transfer, TxHash, Units},
    seams::{Estimate, Fee, SignedTx, Token},
    time::Millis,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::error::PayError;
use crate::payments::{
    chains::{Chain, NATIVE_DECIMALS},
    warning::Warning,
};

/// A day. For so long an unseen outcome stops the same payment, a prepared payment is kept, and a
/// missing transaction is waited for.
pub(super) const DAY: Millis = 24 * 3_600_000;
/// Stands in for the estimate of an endpoint that has not answered. Its balances afford no payment.
pub(super) const NO_ESTIMATE: Estimate = Estimate {
    fee: Fee {
        gas: 0,
        max_price: Units(0),
        priority: None,
        data: Units(0),
    },
    native_balance: Units(0),
    balance: Units(0),
};

/// A payment as the user typed it.
#[derive(Clone, Default)]
pub struct PayRequest {
    /// An address, a name, an invite link, or an `ethereum:` link.
    pub to: String,
    /// A decimal number.
    pub amount: String,
    /// A symbol or a contract address; by default the native currency.
    pub token: Option<String>,
    /// A network's name or ID; by default the first network.
    pub chain: Option<String>,
    /// An RPC endpoint to use instead of the configured one.
    pub rpc: Option<String>,
    /// A post of the recipient. The payment is then announced publicly, as a tip for it.
    pub post: Option<String>,
}

impl fmt::Debug for PayRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PayRequest({} to {})", self.amount, self.to)
    }
}

/// An outgoing payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Payment {
    /// Its ID: 24 hexadecimal digits that sort by time.
    pub id: String,
    /// The recipient.
    pub recipient: Recipient,
    /// The network, as it was when the payment was prepared.
    pub chain: Chain,
    /// Whether the network's endpoint was given for this payment alone.
    pub own_endpoint: bool,
    /// The asset.
    pub asset: Asset,
    /// The amount.
    pub amount: Units,
    /// Set if it is a tip.
    pub tip: Option<TipPlan>,
    /// The fee and warnings shown for confirmation.
    pub quote: Quote,
    /// The status and the transaction.
    pub progress: Progress,
}

/// The recipient of a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipient {
    /// The address that gets the money.
    pub account: Account,
    /// The name that the user typed, or the account's verified one.
    pub name: Option<Name>,
    /// The display name in its profile; may be empty.
    pub display_name: String,
}

/// The native currency or a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Asset {
    /// Its symbol.
    pub symbol: String,
    /// The token's contract.
    pub token: Option<Account>,
    /// The decimals of an amount.
    pub decimals: u8,
}

/// The fee and the warnings of a payment at some time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quote {
    /// When it was made.
    pub at: Millis,
    /// The fee, and the account's balances.
    pub estimate: Estimate,
    /// Reasons to look twice.
    pub warnings: Vec<Warning>,
}

/// The state of a payment or of a received tip.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Status {
    /// Nothing was signed.
    #[default]
    Prepared,
    /// A browser wallet was asked, and has not reported a transaction.
    AwaitingWallet,
    /// A transaction exists, but is not in a block.
    Pending,
    /// The money has moved.
    Confirmed,
    /// The money has not moved.
    Failed,
    /// Another transaction with its nonce took its place, and may have paid the same.
    Replaced,
    /// A received tip has not been checked on chain.
    Unconfirmed,
    /// A received tip is forged, or was counted already.
    Invalid,
}

/// What became of a payment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Its state.
    pub status: Status,
    /// When it was prepared or, later, sent.
    pub since: Millis,
    /// Its transaction.
    pub tx_hash: Option<TxHash>,
    /// The transaction's bytes, if the account key signed it here.
    pub signed: Option<SignedTx>,
    /// Whether the user entered the hash, so that the transaction must be checked to be this payment.
    pub entered: bool,
    /// The address that the chain shows as the sender.
    pub payer: Option<Account>,
    /// The fee that was paid. Set once the transaction is in a block.
    pub fee: Option<Units>,
    /// Why it failed, or what is unusual about it.
    pub error: Option<String>,
    /// When the outcome became known, until the user has seen it.
    pub unseen: Option<Millis>,
    /// Set once it was canceled or sped up.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempts: Option<Attempts>,
}

/// All transactions that were signed with a payment's nonce. At most one of them is mined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempts {
    /// Their hashes, each with whether it cancels the payment.
    pub(super) hashes: Vec<(TxHash, bool)>,
    /// The highest fee among them.
    pub(super) fee: Fee,
}

impl Progress {
    /// Whether it is pending and was signed here, so that it can be canceled or sped up.
    #[must_use]
    pub fn is_replaceable(&self) -> bool {
        self.status == Status::Pending && self.signed.is_some()
    }

    /// Whether its current transaction cancels it.
    #[must_use]
    pub fn is_canceling(&self) -> bool {
        self.hashes()
            .any(|hash| Some(hash) == self.tx_hash && self.cancels(hash))
    }

    pub(super) fn cancels(&self, hash: TxHash) -> bool {
        self.attempts
            .as_ref()
            .is_some_and(|all| all.hashes.contains(&(hash, true)))
    }

    /// Every transaction that may decide it, the current one first.
    pub(super) fn hashes(&self) -> impl Iterator<Item = TxHash> {
        let all = self
            .attempts
            .iter()
            .flat_map(|all| &all.hashes)
            .map(|(hash, _)| *hash);
        self.tx_hash
            .into_iter()
            .chain(all.filter(|hash| Some(*hash) != self.tx_hash))
    }
}

/// The tip that a payment is announced as.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TipPlan {
    /// The recipient's post.
    pub post: ItemId,
    /// Whether it was announced.
    pub status: TipStatus,
    /// The paying wallet's signature, if that is not the account.
    pub proof: Option<String>,
}

/// Whether a tip was announced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum TipStatus {
    /// It will be once the payment is confirmed.
    Waiting,
    /// It was.
    Published,
    /// It cannot be: another wallet paid, and has not signed a proof.
    Unproven,
}

impl Asset {
    /// A chain's native currency.
    #[must_use]
    pub fn native(chain: &Chain) -> Self {
        Self {
            symbol: chain.currency.clone(),
            token: None,
            decimals: NATIVE_DECIMALS,
        }
    }

    /// The native currency or a listed token, by symbol or contract address. An empty text means the
    /// native currency.
    #[must_use]
    pub fn listed(chain: &Chain, text: &str) -> Option<Self> {
        let text = text.trim();
        match text.is_empty() || text.eq_ignore_ascii_case(&chain.currency) {
            true => Some(Self::native(chain)),
            false => chain.token(text).cloned().map(Self::from),
        }
    }

    /// An amount with the symbol: `0.5 ETH`.
    #[must_use]
    pub fn format(&self, amount: Units) -> String {
        format!("{} {}", amount.format(self.decimals), self.symbol)
    }
}

impl From<Token> for Asset {
    fn from(token: Token) -> Self {
        Self {
            symbol: token.symbol,
            token: Some(token.address),
            decimals: token.decimals,
        }
    }
}

impl Payment {
    /// Whether the endpoint has answered when the payment was quoted.
    #[must_use]
    pub fn has_estimate(&self) -> bool {
        self.quote.estimate != NO_ESTIMATE
    }

    /// What it moves.
    #[must_use]
    pub fn transfer(&self) -> Transfer {
        Transfer {
            to: self.recipient.account,
            token: self.asset.token,
            amount: self.amount,
        }
    }

    /// The EIP-681 request with which a phone wallet can pay it.
    #[must_use]
    pub fn request(&self) -> PaymentRequest {
        PaymentRequest::new(self.chain.id(), self.transfer())
    }

    /// The amount with its symbol.
    #[must_use]
    pub fn amount_text(&self) -> String {
        self.asset.format(self.amount)
    }

    /// The highest possible fee, rounded up to three digits, with its symbol.
    #[must_use]
    pub fn fee_text(&self) -> String {
        Asset::native(&self.chain).format(self.shown_fee())
    }

    /// The amount plus the highest possible fee.
    #[must_use]
    pub fn total_text(&self) -> String {
        match self.asset.token {
            Some(_) => format!("{} + {}", self.amount_text(), self.fee_text()),
            None => self
                .asset
                .format(self.amount.saturating_add(self.shown_fee())),
        }
    }

    fn shown_fee(&self) -> Units {
        self.quote.estimate.fee.max().rounded_up()
    }

    fn native_total(&self) -> Units {
        let sent = self.asset.token.map_or(self.amount, |_| Units(0));
        sent.saturating_add(self.quote.estimate.fee.max())
    }

    /// Checks that the account itself could afford it when it was quoted.
    ///
    /// # Errors
    /// [`PayError::Funds`], [`PayError::FeeFunds`].
    pub fn check_funds(&self) -> Result<(), PayError> {
        let estimate = &self.quote.estimate;
        let chain = self.chain.name.clone();
        if estimate.balance < self.amount {
            let have = self.asset.format(estimate.balance);
            let need = self.amount_text();
            return Err(PayError::Funds { have, need, chain });
        }
        if estimate.native_balance < self.native_total() {
            let native = Asset::native(&self.chain);
            let have = native.format(estimate.native_balance);
            let need = native.format(self.native_total());
            return Err(PayError::FeeFunds { have, need, chain });
        }
        Ok(())
    }

    /// The first warning that must be accepted before it is sent.
    #[must_use]
    pub fn serious_warning(&self) -> Option<&Warning> {
        self.quote
            .warnings
            .iter()
            .find(|warning| warning.is_serious())
    }

    /// Whether it was sent and may yet change: it is pending, its tip is unannounced, or it was
    /// given up on so recently that it could still be mined.
    pub(super) fn is_open(&self, now: Millis) -> bool {
        let Progress {
            status, since, fee, ..
        } = self.progress;
        match status {
            Status::Pending => true,
            Status::Failed | Status::Replaced => {
                self.progress.tx_hash.is_some() && fee.is_none() && now < since + DAY
            }
            Status::Confirmed => self
                .tip
                .as_ref()
                .is_some_and(|tip| tip.status == TipStatus::Waiting),
            _ => false,
        }
    }

    /// Whether asking for the same payment again is a retry, because the user does not know the
    /// outcome of this one.
    pub(super) fn is_unsettled(&self, now: Millis) -> bool {
        match self.progress.status {
            Status::Pending | Status::AwaitingWallet => true,
            Status::Confirmed => self.progress.unseen.is_some_and(|known| now < known + DAY),
            _ => false,
        }
    }
}
