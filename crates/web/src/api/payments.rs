//! Routes for payments.
//!
//! No route signs, takes a password or changes a network: a program prepares a payment, and the user
//! confirms it in the app or in a wallet. A program that could edit tokens or endpoints could make
//! that confirmation misleading.

use ourspace_node::payments::{
    PayError, PayRequest, Payment, PaymentView, RequestView, Status, chains::Chain,
};
use ourspace_platform::task::block_on;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    asking, route,
    social::LIMIT,
    taking,
};

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/chains",
        "List the blockchains and their tokens. The first is the default.",
        Some("chain"),
        chains,
    ),
    asking(
        route(
            "GET",
            "/balance",
            "Get your balances from each blockchain's RPC endpoint.",
            Some("balance"),
            balance,
        ),
        &[("chain", "Only this blockchain, by name or chain ID.")],
    ),
    asking(
        route(
            "GET",
            "/payments",
            "List your payments and received tips, newest first, after checking open ones on chain.",
            Some("payments"),
            list,
        ),
        LIMIT,
    ),
    taking(
        route(
            "POST",
            "/payments",
            "Prepare a payment. Nothing is signed: send the user to `confirm_path` in the app, or \
             give `request` to a wallet. If the same payment is already under way, that is returned.",
            Some("payment"),
            prepare,
        ),
        "payment_draft",
    ),
    route(
        "GET",
        "/payments/{payment_id}",
        "Get a payment with its current fee or status. The user can cancel or speed up a pending one at `cancel_path` or `speed_up_path` in the app.",
        Some("payment"),
        get,
    ),
    route(
        "DELETE",
        "/payments/{payment_id}",
        "Delete a payment that was not sent, or note that another wallet canceled it.",
        None,
        discard,
    ),
    taking(
        route(
            "PUT",
            "/payments/{payment_id}/transaction",
            "Record the transaction with which another wallet made a prepared payment.",
            Some("payment"),
            attach,
        ),
        "payment_transaction",
    ),
];

#[derive(Serialize, JsonSchema)]
pub(super) struct PaymentActions {
    #[serde(flatten)]
    payment: PaymentView,
    /// True if the same payment was already under way, so that nothing new was sent or prepared.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    resumed: bool,
    /// In the HTTP API: the app's page that cancels this pending payment.
    #[serde(skip_serializing_if = "Option::is_none")]
    cancel_path: Option<String>,
    /// In the HTTP API: the app's page that sends it again with a higher fee.
    #[serde(skip_serializing_if = "Option::is_none")]
    speed_up_path: Option<String>,
    /// In the API, while it is prepared: the page of the app on which the user confirms it.
    #[serde(skip_serializing_if = "Option::is_none")]
    confirm_path: Option<String>,
    /// In the API, while it is prepared: what a wallet needs to pay it.
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<RequestView>,
}

impl From<PayError> for Problem {
    fn from(error: PayError) -> Self {
        match error {
            PayError::Read(error) => error.into(),
            PayError::Unknown => Self::absent(),
            error => Self::refused(error),
        }
    }
}

fn chains(call: &ApiCall) -> Result<Answer, Problem> {
    let all = call.snapshot()?.chains()?;
    Answer::of(&all.iter().map(Chain::view).collect::<Vec<_>>())
}

fn balance(call: &ApiCall) -> Result<Answer, Problem> {
    let chain = call.query.get("chain").map(String::as_str);
    Answer::of(&block_on(call.app.node.payments().wallet(chain, None))?)
}

fn list(call: &ApiCall) -> Result<Answer, Problem> {
    let limit = call.limit()?;
    block_on(call.app.node.payments().sync(None))?;
    Answer::of(&call.snapshot()?.noted_payments(limit)?)
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Draft {
    /// An address, a name or an invite link.
    to: String,
    /// A decimal number, as a string so that it stays exact.
    amount: String,
    /// A symbol or contract address. Defaults to the native currency.
    token: Option<String>,
    /// A network's name or chain ID. Defaults to the first network.
    chain: Option<String>,
    /// A post of the recipient. The payment is announced publicly as a tip for it.
    post: Option<String>,
    /// A private note for the recipient.
    note: Option<String>,
    /// Whether the recipient is notified; true by default.
    notify: Option<bool>,
}

fn prepare(call: &ApiCall) -> Result<Answer, Problem> {
    let Draft {
        to,
        amount,
        token,
        chain,
        post,
        note,
        notify,
    } = call.sent()?;
    let request = PayRequest {
        to,
        amount,
        token,
        chain,
        rpc: None,
        post,
    };
    let payment = block_on(call.app.node.payments().prepare(&request))?;
    if notify != Some(false) {
        call.app
            .node
            .payments()
            .notify_recipient(&payment, &note.unwrap_or_default())?;
    }
    let resumed = payment.progress.status != Status::Prepared;
    let answer = Answer::of(&PaymentActions {
        resumed,
        ..describe(call, &payment)?
    })?;
    Ok(if resumed { answer } else { answer.made() })
}

fn id(call: &ApiCall) -> &str {
    call.path.get("payment_id").map_or("", String::as_str)
}

fn get(call: &ApiCall) -> Result<Answer, Problem> {
    Answer::of(&describe(
        call,
        &block_on(call.app.node.payments().current(id(call)))?,
    )?)
}

fn discard(call: &ApiCall) -> Result<Answer, Problem> {
    call.app.node.payments().discard(id(call))?;
    Ok(Answer::done())
}

#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Transaction {
    #[schemars(pattern("^0x[0-9a-fA-F]{64}$"))]
    tx_hash: String,
    /// For a tip from another address: its signature of the tip statement (spec 9.3).
    proof: Option<String>,
}

fn attach(call: &ApiCall) -> Result<Answer, Problem> {
    let Transaction { tx_hash, proof } = call.sent()?;
    let hash = tx_hash.parse().map_err(Problem::unreadable)?;
    block_on(
        call.app
            .node
            .payments()
            .attach(id(call), hash, false, proof.as_deref()),
    )?;
    get(call)
}

fn describe(call: &ApiCall, payment: &Payment) -> Result<PaymentActions, Problem> {
    let node = &call.app.node;
    // A payment that is signed here is the user's to see, in the app or in the terminal.
    if payment.progress.signed.is_none() {
        node.payments().acknowledge(payment)?;
    }
    let is_replaceable = payment.progress.is_replaceable();
    let is_prepared = !is_replaceable && payment.progress.status == Status::Prepared;
    let path = |rest| format!("/payments/{}{rest}", payment.id);
    Ok(PaymentActions {
        payment: PaymentView::sent(node.account(), payment),
        resumed: false,
        cancel_path: is_replaceable.then(|| path("/replace/cancel")),
        speed_up_path: is_replaceable.then(|| path("/replace/speed-up")),
        confirm_path: is_prepared.then(|| path("")),
        request: is_prepared
            .then(|| {
                node.payments()
                    .wallet_request(payment.chain.id(), payment.transfer())
            })
            .transpose()?,
    })
}
