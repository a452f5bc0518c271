//! Payments and received tips as JSON (`spec/schemas/payment.json`).

use ourspace_protocol::{
    account::Account,
    feed::model::Target,
    name::Name,
    payment::{TxHash, Units},
    seams::Endpoint,
    time::rfc3339,
};
use ourspace_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    ledger,
    model::{Asset, Payment, Status, TipStatus},
    tips::{self, Received},
};
use crate::{
    payments::{
        chains::{self, Chain, NATIVE_DECIMALS},
        warning::Warning,
    },
    reading::read::{self, ReadError},
};

/// A payment or a received tip.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PaymentView {
    /// A payment's ID, or the ID of the like that claims a tip.
    pub id: String,
    /// Whether you paid or were tipped.
    #[schemars(extend("enum" = ["sent", "received"]))]
    pub direction: &'static str,
    /// Its state.
    pub status: Status,
    /// When it was prepared, sent or received (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
    /// The payer and the recipient.
    #[serde(flatten)]
    pub parties: PartiesView,
    /// The amount, asset and network.
    #[serde(flatten)]
    pub value: AmountView,
    /// What happened on chain.
    #[serde(flatten)]
    pub transaction: TransactionView,
    /// What the user was warned of.
    pub warnings: Vec<Warning>,
}

/// The parties of a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PartiesView {
    /// The address that paid, or the account that tipped.
    pub from: Account,
    /// The address that is paid.
    pub to: Account,
    /// The recipient's domain or ENS name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<Name>,
    /// The other party's display name; may be empty.
    pub display_name: String,
    /// The link of the post that is tipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub post: Option<Target>,
    /// Whether the user's tip was announced to the author.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub announcement: Option<TipStatus>,
}

/// An amount of an asset on a network.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AmountView {
    /// The amount as a decimal number.
    #[schemars(pattern(r"^[0-9]+(\.[0-9]+)?$"))]
    pub amount: String,
    /// The amount in the asset's smallest unit.
    pub units: Units,
    /// The asset's symbol. For a received token that is not in your settings, its short address.
    pub asset: String,
    /// The token's contract; absent for the native currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<Account>,
    /// The network's name.
    pub chain: String,
    /// Its chain ID.
    pub chain_id: u64,
    /// The symbol of the native currency, which fees are paid in.
    pub currency: String,
}

/// The transaction of a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TransactionView {
    /// Its hash, once there is one.
    pub tx_hash: Option<TxHash>,
    /// Its nonce, if it was signed here. Another wallet needs it to speed it up or cancel it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nonce: Option<u64>,
    /// Its page in a block explorer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub explorer_url: Option<String>,
    /// The highest fee that was quoted, in the native currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern(r"^[0-9]+(\.[0-9]+)?$"))]
    pub max_fee: Option<String>,
    /// The fee that was paid.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern(r"^[0-9]+(\.[0-9]+)?$"))]
    pub fee: Option<String>,
    /// Why it failed, or is not confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// A transfer in the two forms that wallets take.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RequestView {
    /// The EIP-681 link.
    pub uri: String,
    /// The argument of `eth_sendTransaction`, without `from`.
    #[schemars(with = "serde_json::Map<String, serde_json::Value>")]
    pub transaction: serde_json::Value,
}

impl AmountView {
    fn new(chain: &Chain, asset: Asset, units: Units) -> Self {
        Self {
            amount: units.format(asset.decimals),
            units,
            asset: asset.symbol,
            token: asset.token,
            chain: chain.name.clone(),
            chain_id: chain.id(),
            currency: chain.currency.clone(),
        }
    }
}

impl TransactionView {
    fn new(chain_id: u64, tx_hash: Option<TxHash>, error: Option<String>) -> Self {
        let explorer = chains::explorer(chain_id).zip(tx_hash);
        Self {
            tx_hash,
            explorer_url: explorer.map(|(explorer, hash)| format!("{explorer}/tx/{hash}")),
            nonce: None,
            max_fee: None,
            fee: None,
            error,
        }
    }
}

impl PaymentView {
    /// A payment of the account `own`.
    #[must_use]
    pub fn sent(own: Account, payment: &Payment) -> Self {
        let progress = &payment.progress;
        let recipient = &payment.recipient;
        let tip = payment.tip.as_ref();
        let canceling = progress.is_replaceable() && progress.is_canceling();
        let canceling = canceling.then(|| "the cancellation is not confirmed yet".to_owned());
        let error = progress.error.clone().or(canceling);
        Self {
            id: payment.id.clone(),
            direction: "sent",
            status: progress.status,
            date: rfc3339(progress.since),
            parties: PartiesView {
                from: progress.payer.unwrap_or(own),
                to: recipient.account,
                name: recipient.name.clone(),
                display_name: recipient.display_name.clone(),
                post: tip.map(|tip| Target::Item(recipient.account, tip.post)),
                announcement: tip.map(|tip| tip.status),
            },
            value: AmountView::new(&payment.chain, payment.asset.clone(), payment.amount),
            transaction: TransactionView {
                nonce: progress.signed.as_ref().map(|signed| signed.nonce),
                max_fee: Some(payment.quote.estimate.fee.max().format(NATIVE_DECIMALS)),
                fee: progress.fee.map(|fee| fee.format(NATIVE_DECIMALS)),
                ..TransactionView::new(payment.chain.id(), progress.tx_hash, error)
            },
            warnings: payment.quote.warnings.clone(),
        }
    }

    pub(crate) fn received(
        reader: &Reader<'_>,
        own: Account,
        received: &Received,
    ) -> Result<Self, ReadError> {
        let chain_id = received.tip.chain_id;
        let tip = &received.tip;
        let listed = chains::all(reader)?
            .into_iter()
            .find(|chain| chain.id() == chain_id);
        let unchecked = listed.is_none() && received.status == Status::Unconfirmed;
        let error = unchecked.then(|| format!("chain {chain_id} is not among your blockchains"));
        let url = String::new();
        let chain = listed.unwrap_or_else(|| Chain::unlisted(Endpoint { url, chain_id }));
        let unlisted = tip
            .token
            .filter(|token| chain.token(&token.to_string()).is_none());
        Ok(Self {
            id: received.like.to_string(),
            direction: "received",
            status: received.status,
            date: rfc3339(received.date),
            parties: PartiesView {
                from: received.from,
                to: own,
                name: None,
                display_name: read::name(reader, received.from)?,
                post: received.post.map(|post| Target::Item(own, post)),
                announcement: None,
            },
            value: AmountView::new(&chain, received.asset(&chain), tip.amount),
            transaction: TransactionView::new(
                chain_id,
                Some(tip.tx_hash),
                received.error.clone().or(error),
            ),
            warnings: Vec::from_iter(unlisted.map(|token| Warning::UnlistedToken { token })),
        })
    }
}

/// The newest payments and received tips, newest first.
pub(crate) fn history(
    reader: &Reader<'_>,
    own: Account,
    limit: usize,
) -> Result<Vec<PaymentView>, ReadError> {
    let mut received = tips::all(reader)?;
    received.sort_by_key(|tip| tip.date);
    let received = received.iter().rev().take(limit);
    let mut all = received
        .map(|tip| PaymentView::received(reader, own, tip))
        .collect::<Result<Vec<_>, _>>()?;
    let sent = ledger::all(reader)?;
    all.extend(
        sent.iter()
            .rev()
            .take(limit)
            .map(|payment| PaymentView::sent(own, payment)),
    );
    all.sort_by(|a, b| b.date.cmp(&a.date));
    all.truncate(limit);
    Ok(all)
}
