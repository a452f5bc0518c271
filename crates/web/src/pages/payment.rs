//! One payment: its confirmation with the three ways to pay, and later its state.

use std::{sync::Arc, time::Duration};

use askama::Template;
use axum::{
    Form,
    extract::{Path, Query},
    response::Response,
};
use ourspace_media::Qr;
use ourspace_node::payments::{
    Approval, Asset, PayError, Payment, PaymentView, Replacement, Status, TipStatus, chains,
};
use ourspace_platform::task::block_on;
use ourspace_protocol::{
    payment::{Tip, TxHash, Units},
    time::Millis,
};
use serde::Deserialize;
use serde_json::json;
use zeroize::Zeroizing;

use super::{
    error::{PageError, PageResult},
    request::{PageRequest, Shell, go, html},
};
use crate::view::{Person, status_text, warning_text};

/// How long signing waits for the confirmation before the page shows the payment as pending.
const BRIEF_WAIT: Duration = Duration::from_secs(1);

#[derive(Debug, Deserialize)]
pub(super) struct Flags {
    /// The user asked for this payment again without having seen its outcome.
    resumed: Option<String>,
    /// The user has accepted the serious warnings.
    accepted: Option<String>,
}

#[derive(Template)]
#[template(path = "payment.html")]
struct Page {
    shell: Shell,
    person: Person,
    payment: Payment,
    view: PaymentView,
    warnings: Vec<String>,
    resumed: bool,
    is_unnotified: bool,
    /// Absent until the serious warnings are accepted, and after the payment is sent.
    methods: Option<Methods>,
}

/// The three ways to pay.
struct Methods {
    /// Whether the account key can sign on this device.
    has_key: bool,
    /// Why the account itself cannot afford it.
    shortfall: Option<String>,
    /// What `pay.js` needs, as JSON.
    wallet: String,
    uri: String,
    /// The same as an SVG image.
    qr: String,
}

impl Page {
    fn is(&self, status: Status) -> bool {
        self.view.status == status
    }

    fn status(&self) -> String {
        status_text(self.shell.words, self.view.status)
    }

    /// Whether the user may name the transaction of another wallet.
    fn takes_hash(&self) -> bool {
        let progress = &self.payment.progress;
        progress.fee.is_none() && (progress.signed.is_none() || self.is(Status::Replaced))
    }

    fn tip_note(&self) -> Option<String> {
        Some(self.shell.words.t(match self.view.parties.announcement? {
            TipStatus::Waiting => "tip-waiting",
            TipStatus::Published => "tip-published",
            TipStatus::Unproven => "tip-unproven",
        }))
    }
}

pub(super) async fn page(
    request: Arc<PageRequest>,
    Path(id): Path<String>,
    Query(flags): Query<Flags>,
) -> PageResult {
    let payment = request.node().payments().current(&id).await?;
    let is_prepared = payment.progress.status == Status::Prepared;
    let accepted = flags.accepted.is_some() || payment.serious_warning().is_none();
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let title = request.words.t(if is_prepared {
        "pay-confirm"
    } else {
        "payment"
    });
    let warnings = payment.quote.warnings.iter().filter(|_| is_prepared);
    let page = html(&Page {
        shell: request.shell(&view, "own", title)?,
        person: view.person(payment.recipient.account)?,
        view: PaymentView::sent(request.own(), &payment),
        warnings: warnings
            .map(|one| warning_text(request.words, one))
            .collect(),
        resumed: flags.resumed.is_some(),
        is_unnotified: request.node().payments().is_notice_withheld(&payment)?,
        methods: (is_prepared && accepted)
            .then(|| methods(&request, &payment))
            .transpose()?,
        payment: payment.clone(),
    })?;
    request.node().payments().acknowledge(&payment)?;
    Ok(page)
}

fn methods(request: &PageRequest, payment: &Payment) -> Result<Methods, PageError> {
    let chain = &payment.chain;
    let own = request.own();
    let forms = request
        .node()
        .payments()
        .wallet_request(chain.id(), payment.transfer())?;
    // The script puts in the real hash.
    let statement = Tip::statement(own, chain.id(), TxHash([0; 32]));
    let wallet = json!({
        "transaction": forms.transaction,
        "network": { "id": chain.id(), "name": chain.name, "currency": chain.currency, "rpc": chains::public_rpc(chain.id()) },
        "account": own,
        "statement": payment.tip.as_ref().map(|_| statement),
    });
    let shortfall = payment.check_funds().err();
    Ok(Methods {
        has_key: crate::ON_DESKTOP && request.home().keystore_path().exists(),
        shortfall: shortfall.map(|error| PageError::from(error).said(request.words).1),
        wallet: wallet.to_string(),
        qr: Qr::of(&payment.request().qr_text())
            .map_err(PageError::failed)?
            .svg(),
        uri: forms.uri,
    })
}

#[derive(Deserialize)]
pub(super) struct Confirmation {
    password: Zeroizing<String>,
    quoted_at: Millis,
    accepted: Option<String>,
}

/// Pays with the account key. The key is decrypted for this request only.
pub(super) fn sign(
    request: &PageRequest,
    Path(id): Path<String>,
    Form(sent): Form<Confirmation>,
) -> PageResult {
    let node = request.node();
    let key = request.unlock(&sent.password)?;
    let approval = Approval {
        key: &key,
        quoted_at: sent.quoted_at,
        accepts_warnings: sent.accepted.is_some(),
    };
    let payment = node
        .payments()
        .send(&node.payments().stored(&id)?, approval)?;
    drop(key);
    Ok(show(&block_on(
        node.payments().await_outcome(payment, BRIEF_WAIT),
    )))
}

#[derive(Debug, Deserialize)]
pub(super) struct WalletStep {
    /// True before a wallet is asked, false after it has declined.
    awaiting: bool,
}

pub(super) fn wallet(
    request: &PageRequest,
    Path(id): Path<String>,
    Form(step): Form<WalletStep>,
) -> PageResult {
    let payment = request
        .node()
        .payments()
        .set_awaiting_wallet(&id, step.awaiting)?;
    Ok(request.lead(&format!("/payments/{}", payment.id)))
}

#[derive(Debug, Deserialize)]
pub(super) struct Reported {
    hash: String,
    /// The script reports it, not the user.
    #[serde(default)]
    from_wallet: bool,
    proof: Option<String>,
}

pub(super) async fn transaction(
    request: Arc<PageRequest>,
    Path(id): Path<String>,
    Form(sent): Form<Reported>,
) -> PageResult {
    let hash = TxHash::pasted(&sent.hash).map_err(PayError::from)?;
    let payments = request.node().payments();
    let payment = payments
        .attach(&id, hash, sent.from_wallet, sent.proof.as_deref())
        .await?;
    Ok(match sent.from_wallet {
        true => request.lead(&format!("/payments/{}", payment.id)),
        false => show(&payment),
    })
}

#[derive(Template)]
#[template(path = "payment_replace.html")]
struct ReplacePage {
    shell: Shell,
    payment: Payment,
    cancels: bool,
    limit: Units,
}

/// Shows the fee for canceling or speeding up a payment.
pub(super) fn ask_replace(
    request: &PageRequest,
    Path((id, kind)): Path<(String, Replacement)>,
) -> PageResult {
    let limit = request.node().payments().quote_replacement(&id, kind)?;
    let cancels = kind == Replacement::Cancel;
    let snapshot = request.snapshot()?;
    let title = request.words.t(if cancels {
        "pay-cancel-pending"
    } else {
        "pay-speed-up"
    });
    html(&ReplacePage {
        shell: request.shell(&request.view(&snapshot)?, "own", title)?,
        payment: request.node().payments().stored(&id)?,
        cancels,
        limit,
    })
}

#[derive(Deserialize)]
pub(super) struct Replacing {
    password: Zeroizing<String>,
    limit: Units,
}

pub(super) fn replace(
    request: &PageRequest,
    Path((id, kind)): Path<(String, Replacement)>,
    Form(sent): Form<Replacing>,
) -> PageResult {
    let node = request.node();
    let key = request.unlock(&sent.password)?;
    let payment = node.payments().replace(&id, (kind, sent.limit), &key)?;
    Ok(show(&block_on(
        node.payments().await_outcome(payment, BRIEF_WAIT),
    )))
}

pub(super) fn discard(request: &PageRequest, Path(id): Path<String>) -> PageResult {
    request.node().payments().discard(&id)?;
    Ok(go("/payments"))
}

fn show(payment: &Payment) -> Response {
    go(&format!("/payments/{}", payment.id))
}
