//! Data for the payment form of the public page: the networks on offer, and the amount and QR code
//! of a visitor's payment. The page takes the recipient from the record that it has verified.

use ourspace_protocol::payment::Units;
use std::collections::BTreeMap;

use axum::body::Bytes;
use ourspace_media::Qr;
use ourspace_node::{
    api::PublicFiles,
    payments::{
        PayError, PayRequest,
        chains::{self, Chain, ChainsError},
    },
};
use serde_json::{Value, json};

use crate::{
    i18n::Locale,
    view::{amount_error, warning_text},
};

/// Its name in the reader's folder.
pub(super) const FILE: &str = "pay.json";

/// The networks; or, if the query has an `amount`, that payment. An error is `{ "error": text }`.
pub(super) fn answer(files: &PublicFiles, query: &str, words: Locale) -> Bytes {
    let mut fields: BTreeMap<String, String> = url::form_urlencoded::parse(query.as_bytes())
        .into_owned()
        .collect();
    let answer = match fields.remove("amount") {
        Some(amount)
            if words.has_decimal_comma()
                && let Err(error) = Units::check_with_decimal_comma(&amount) =>
        {
            Err(error.into())
        }
        Some(amount) => payment(
            files,
            &PayRequest {
                to: fields.remove("to").unwrap_or_default(),
                amount,
                token: fields.remove("token"),
                chain: fields.remove("chain"),
                ..PayRequest::default()
            },
        ),
        None => files.chains().map(|all| all.iter().map(network).collect()),
    };
    let answer = answer.unwrap_or_else(|error| json!({ "error": explain(&error, words) }));
    answer.to_string().into()
}

/// Visitors are told nothing about the host's own problems.
fn explain(error: &PayError, words: Locale) -> String {
    match error {
        PayError::Amount(error) => {
            let (key, readings) = amount_error(*error);
            words.with(key, &readings)
        }
        PayError::Unaccepted(warning) => warning_text(words, warning),
        PayError::Chain(ChainsError::UnknownToken { .. }) => words.t("token-unknown"),
        _ => words.t("pay-recipient"),
    }
}

fn network(chain: &Chain) -> Value {
    json!({
        "id": chain.id(),
        "name": chain.name,
        "currency": chain.currency,
        "rpc": chains::public_rpc(chain.id()),
        "assets": chain.symbols(),
    })
}

fn payment(files: &PublicFiles, request: &PayRequest) -> Result<Value, PayError> {
    let (payment, amount) = files.payment_request(request)?;
    Ok(json!({
        "amount": amount,
        "units": payment.amount,
        "token": payment.token,
        "qr": Qr::of(&payment.qr_text()).ok().map(|code| code.svg()),
        "uri": payment.to_string(),
    }))
}
