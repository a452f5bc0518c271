//! View models for payments, tips and warnings.

use ourspace_node::{
    payments::{PaymentView, Status, warning::Warning},
    reading::read::ReadError,
};
use ourspace_protocol::{
    feed::model::Target,
    payment::{AmountError, Units},
    time::parse_rfc3339,
};

use super::{View, person::Person};
use crate::i18n::Locale;

/// A payment or a received tip in a list.
#[derive(Clone, Debug)]
pub(crate) struct PaymentRow {
    pub(crate) note: String,
    /// The other party.
    pub(crate) person: Person,
    /// The amount with its symbol.
    pub(crate) amount: String,
    pub(crate) status: String,
    pub(crate) ago: String,
    /// The page of the post that is tipped.
    pub(crate) post: Option<String>,
    pub(crate) warnings: Vec<String>,
    pub(crate) payment: PaymentView,
}

impl PaymentRow {
    pub(crate) fn is_sent(&self) -> bool {
        self.payment.direction == "sent"
    }

    pub(crate) fn is_confirmed(&self) -> bool {
        self.payment.status == Status::Confirmed
    }
}

impl View<'_> {
    pub(crate) fn payment(&self, payment: PaymentView) -> Result<PaymentRow, ReadError> {
        let parties = &payment.parties;
        let is_sent = payment.direction == "sent";
        let warnings = payment.warnings.iter().filter(|_| !is_sent);
        Ok(PaymentRow {
            note: self.snapshot.with_note(payment.clone())?.note,
            person: self.person(if is_sent { parties.to } else { parties.from })?,
            amount: format!("{} {}", payment.value.amount, payment.value.asset),
            status: status_text(self.words, payment.status),
            ago: self
                .words
                .ago(parse_rfc3339(&payment.date).unwrap_or(self.now), self.now),
            post: match parties.post {
                Some(Target::Item(account, id)) => Some(format!("/at/{account}/{id}")),
                _ => None,
            },
            warnings: warnings
                .map(|warning| warning_text(self.words, warning))
                .collect(),
            payment,
        })
    }
}

/// The key of the message for a bad amount, and the readings of an ambiguous one.
pub(crate) fn amount_error(error: AmountError) -> (&'static str, Vec<String>) {
    let key = match error {
        AmountError::Form | AmountError::TooLarge => "amount-wrong",
        AmountError::NotPositive => "amount-zero",
        AmountError::Ambiguous(large) => {
            return (
                "ambiguous",
                vec![large.to_string(), Units(large.into()).format(3)],
            );
        }
        AmountError::Currency => "amount-currency",
        AmountError::Decimals(_) => "amount-decimals",
    };
    (key, Vec::new())
}

pub(crate) fn status_text(words: Locale, status: Status) -> String {
    words.t(match status {
        Status::Prepared => "status-prepared",
        Status::AwaitingWallet => "status-awaiting-wallet",
        Status::Pending => "status-pending",
        Status::Confirmed => "status-confirmed",
        Status::Failed => "status-failed",
        Status::Replaced => "status-replaced",
        Status::Unconfirmed => "status-unconfirmed",
        Status::Invalid => "status-invalid",
    })
}

pub(crate) fn warning_text(words: Locale, warning: &Warning) -> String {
    let (key, subject) = match warning {
        Warning::Successor { account } => ("warn-successor", account.to_string()),
        Warning::LookAlike { name, .. } => ("warn-look-alike", name.display()),
        Warning::NameMoved { name, .. } => ("warn-name-moved", name.display()),
        Warning::MaybePaid => ("warn-maybe-paid", String::new()),
        Warning::NoAddressOnChain { name } => ("warn-no-address-on-chain", name.display()),
        Warning::ContractElsewhere => ("warn-contract-elsewhere", String::new()),
        Warning::HighFee => ("warn-high-fee", String::new()),
        Warning::UnverifiedName { name } => ("warn-unverified", name.display()),
        Warning::UnlistedToken { token } => ("warn-unlisted-token", token.to_string()),
    };
    words.x(key, &subject)
}
