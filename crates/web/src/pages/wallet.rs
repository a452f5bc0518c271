//! Account setup with a browser wallet, which signs one grant that lasts a year. The account key
//! never leaves the wallet.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form as Fields,
    extract::{Multipart, State},
    http::HeaderMap,
    response::Response,
};
use ourspace_node::account::{self, InitError};
use ourspace_node::sync::tor;
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{account::Account, eip712::TypedData as _};
use ourspace_wallet::{
    Mnemonic, elsewhere::ElsewhereError, mnemonic::Length, successor::Successor,
};
use serde::Deserialize;
use serde_json::json;

use super::{
    beginning::{Beginning, Newcomer, PendingSetup, error_text, page, refused},
    returning::Returning,
    upload::Form,
};
use crate::{assets, i18n::Locale};

#[derive(Template)]
#[template(path = "wallet.html")]
struct Connect {
    words: Locale,
    assets: String,
    error: Option<String>,
    name: String,
    returning: Returning,
}

impl Connect {
    fn new(headers: &HeaderMap, error: Option<String>, name: String) -> Self {
        Self {
            words: Locale::wanted(headers),
            assets: assets::folder(),
            error,
            name,
            returning: Returning::default(),
        }
    }
}

#[derive(Template)]
#[template(path = "sign.html")]
struct Sign {
    words: Locale,
    assets: String,
    account: Account,
    /// The EIP-712 typed data that the wallet shows and signs, as a one-element JSON array.
    request: String,
    /// The same as text, for wallets that refuse the typed data.
    texts: String,
    successor: Vec<&'static str>,
}

#[derive(Deserialize)]
pub(super) struct Signed {
    signature: String,
}

pub(super) async fn connect(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
) -> Response {
    page(&Connect {
        returning: Returning {
            tor_only: beginning.chose_tor_only().then_some(true),
            ..Returning::default()
        },
        ..Connect::new(&headers, None, String::new())
    })
}

/// Drafts a grant for the account that the wallet reported, and previews the signing request.
pub(super) async fn choose(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    body: Multipart,
) -> Response {
    let words = Locale::wanted(&headers);
    let form = beginning.read(body).await;
    let returning = form.as_ref().map(Returning::of).unwrap_or_default();
    let wrong = |why, name| {
        refused(&Connect {
            returning,
            ..Connect::new(&headers, Some(why), name)
        })
    };
    let form = match form {
        Ok(form) => form,
        Err(error) => return wrong(error_text(error, words), String::new()),
    };
    let name = form.text("name").to_owned();
    let drafting = Arc::clone(&beginning);
    let drafted = spawn_blocking(move || draft(&drafting, form, words));
    match drafted.await {
        Ok(Ok((asked, successor))) => {
            let sign = Sign {
                words,
                assets: assets::folder(),
                account: asked.grant.account,
                request: json!([asked.grant.typed_data()]).to_string(),
                texts: json!([asked.grant.personal_text()]).to_string(),
                successor,
            };
            *beginning.asked() = Some(asked);
            page(&sign)
        }
        Ok(Err(why)) => wrong(why, name),
        Err(error) => wrong(error.to_string(), name),
    }
}

fn draft(
    beginning: &Beginning,
    mut form: Form,
    words: Locale,
) -> Result<(PendingSetup, Vec<&'static str>), String> {
    let named = form.text("account");
    let wallet: Account = named.parse().map_err(|_| named.to_owned())?;
    let tor_only = Returning::of(&form).mode(None);
    let tor_only = tor_only.map_err(|error| error_text(error, words))?;
    let list =
        Mnemonic::generate(Length::default(), tor_only).map_err(|error| error.to_string())?;
    let key = list.account_key().map_err(|error| error.to_string())?;
    let successor = Successor::of(&key);
    let person = Newcomer::of(&mut form).map_err(|error| error_text(error, words))?;
    let pending = || -> Result<PendingSetup, InitError> {
        let home = beginning.begin()?;
        tor::restrict(&home, person.tor_only)?;
        account::set_aside(&home)?;
        let grant = account::draft_elsewhere(&home, wallet, Some(successor), beginning.now())?;
        Ok(PendingSetup {
            home,
            person,
            grant,
            successor,
        })
    };
    let pending = pending().map_err(|error| error.to_string())?;
    Ok((pending, list.words()))
}

/// Creates the account from the wallet's signature. If another account signed, the user can retry.
pub(super) async fn sign(
    State(beginning): State<Arc<Beginning>>,
    headers: HeaderMap,
    Fields(signed): Fields<Signed>,
) -> Response {
    let words = Locale::wanted(&headers);
    let making = Arc::clone(&beginning);
    let step = move || {
        let mut waiting = making.asked();
        let Some(asked) = waiting.as_ref() else {
            return Err(words.t("wallet-again"));
        };
        finish(&making, asked, &signed.signature).map_err(|error| match error {
            // These details would not help the user.
            InitError::Elsewhere(
                ElsewhereError::NotHex
                | ElsewhereError::RecoveryByte { .. }
                | ElsewhereError::OutOfRange,
            ) => words.t("wallet-wrong"),
            error => error.to_string(),
        })?;
        // Release the data directory to the node.
        drop(waiting.take());
        Ok(())
    };
    let name = beginning
        .asked()
        .as_ref()
        .map(|asked| asked.person.name.clone());
    let again = |why| Connect::new(&headers, Some(why), name.unwrap_or_default());
    beginning.end(step, again).await
}

fn finish(beginning: &Beginning, pending: &PendingSetup, signature: &str) -> Result<(), InitError> {
    account::wait_elsewhere(&pending.home, &pending.grant, Some(pending.successor))?;
    let finished = account::finish_elsewhere(&pending.home, signature, beginning.now());
    if finished.is_err() {
        // Only this process knows the pending request, so the next one must start over.
        account::wait_no_more(&pending.home)?;
    }
    finished?;
    pending.person.introduce(&pending.home, beginning.now());
    Ok(())
}
