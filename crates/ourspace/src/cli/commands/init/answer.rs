//! Text and JSON output of `ourspace init`.

use std::{fmt::Write as _, process::ExitCode};

use ourspace_node::account::WalletPlace;
use ourspace_protocol::{account::Account, eip712::TypedData as _, grant::Grant, time::rfc3339};
use ourspace_wallet::fingerprint::fingerprint;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{super::Outcome, phrase::New};
use crate::{cli::context::Context, failure::Failure};

/// Whether the text output includes new phrases.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shown {
    /// They were shown and confirmed.
    Already,
    /// They are shown now, for the only time.
    Now,
}

/// The JSON output of `init`: `spec/schemas/init.json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Answer {
    /// The account address (EIP-55).
    account: Account,
    /// Six verification words derived from the address, for reading aloud.
    fingerprint: String,
    /// This computer's device key.
    device: Account,
    /// Where the account's key is: in the data directory's keystore, or in an external wallet.
    wallet: WalletPlace,
    /// Whether the account exists when the command exits with code 0. If false, the wallet's
    /// signature is still needed.
    complete: bool,
    /// When the device authorization expires.
    #[schemars(extend("format" = "date-time"))]
    expires: String,
    /// The new recovery phrase, shown only once; null if it was supplied or there is none.
    words: Option<Vec<&'static str>>,
    /// The new successor phrase, shown only once.
    successor_words: Option<Vec<&'static str>>,
    /// The request for the external wallet to sign: EIP-712 typed data for eth_signTypedData_v4.
    /// Null if no signature is needed.
    #[schemars(with = "Option<serde_json::Map<String, Value>>")]
    typed_data: Option<Value>,
    /// The request as text, for wallets without typed data support.
    personal_text: Option<String>,
}

impl Answer {
    /// Builds the output from a grant, assuming an external wallet.
    pub(crate) fn of(grant: &Grant) -> Self {
        Self {
            account: grant.account,
            fingerprint: fingerprint(&grant.account),
            device: grant.device,
            wallet: WalletPlace::Elsewhere,
            complete: true,
            expires: rfc3339(grant.expires_at),
            words: None,
            successor_words: None,
            typed_data: None,
            personal_text: None,
        }
    }

    /// Marks the wallet as local.
    pub(crate) fn here(self) -> Self {
        Self {
            wallet: WalletPlace::Here,
            ..self
        }
    }

    /// Adds any newly generated phrases.
    pub(crate) fn with_words(self, wallet: &New, successor: Option<&New>) -> Self {
        Self {
            words: wallet.words(),
            successor_words: successor.and_then(New::words),
            ..self
        }
    }

    /// Adds a newly generated successor phrase.
    pub(crate) fn with_successor(self, successor: Option<&New>) -> Self {
        Self {
            successor_words: successor.and_then(New::words),
            ..self
        }
    }

    /// Marks `grant` as awaiting the wallet's signature.
    pub(crate) fn waiting_for(self, grant: &Grant) -> Self {
        Self {
            complete: false,
            typed_data: Some(grant.typed_data()),
            personal_text: Some(grant.personal_text()),
            ..self
        }
    }

    /// Prints the output.
    pub(crate) fn give(&self, context: &Context, shown: Shown) -> Outcome {
        context.output.answer(self, self.text(shown))?;
        Ok(ExitCode::SUCCESS)
    }

    /// Prints the output, using `text` as its text form.
    pub(crate) fn give_as(&self, context: &Context, text: &str) -> Result<(), Failure> {
        context.output.answer(self, text)
    }

    pub(super) fn text(&self, shown: Shown) -> String {
        let mut text = String::new();
        if shown == Shown::Now {
            text.push_str(&self.words_text());
        }
        // Writing to a `String` cannot fail.
        write!(
            text,
            "account      {}\nfingerprint  {}\ndevice       {}\nauthorized   until {}",
            self.account, self.fingerprint, self.device, self.expires
        )
        .unwrap_or(());
        text
    }

    /// New phrases, one per line. They are not shown anywhere else.
    pub(super) fn words_text(&self) -> String {
        let mut text = String::new();
        let lists = [
            ("recovery phrase", &self.words),
            ("successor phrase", &self.successor_words),
        ];
        for (what, list) in lists {
            if let Some(words) = list {
                let words = words.join(" ");
                write!(
                    text,
                    "{what} (shown only once; store each phrase separately, on paper):\n\
                     {words}\n\n"
                )
                .unwrap_or(());
            }
        }
        text
    }
}
