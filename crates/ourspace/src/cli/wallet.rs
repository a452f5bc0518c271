//! Authorization by the account's wallet.
//!
//! Uses either the password-protected key in the data directory or signatures from an external
//! wallet.

use clap::Args;
use ourspace_node::{
    Home,
    account::{self, Origin, devices::Consent},
};
use ourspace_protocol::eip712::TypedData;
use ourspace_wallet::{KeystoreError, SecretKey, keystore};
use serde_json::Value;

use crate::{
    cli::{context::Context, password::PasswordArgs, prompt},
    failure::Failure,
};

/// Options for authorization by the wallet.
#[derive(Debug, Default, Args)]
pub(crate) struct WalletArgs {
    #[command(flatten)]
    pub(crate) password: PasswordArgs,
    /// The external wallet's signature of the printed request (`-` for standard input, one per
    /// line)
    #[arg(long, value_name = "0x…", help_heading = "External wallet options")]
    signature: Vec<String>,
    /// Print requests as `personal_sign` text instead of typed data
    #[arg(long, help_heading = "External wallet options")]
    personal_text: bool,
}

/// The source of the wallet's signatures.
pub(crate) enum Wallet {
    /// A local key.
    Here(SecretKey),
    /// Signatures from an external wallet.
    Signed(Vec<String>),
    /// An external wallet that has yet to sign.
    Ask,
}

impl Wallet {
    /// The key or signatures, if available.
    pub(crate) fn consent(&self) -> Option<Consent<'_>> {
        match self {
            Self::Here(key) => Some(Consent::Key(key)),
            Self::Signed(texts) => Some(Consent::Signatures(texts)),
            Self::Ask => None,
        }
    }
}

impl WalletArgs {
    /// Uses the given signatures, or else unlocks the local wallet if there is one.
    pub(crate) fn open(&self, home: &Home, context: &Context) -> Result<Wallet, Failure> {
        if !self.signature.is_empty() {
            return self.signatures().map(Wallet::Signed);
        }
        match home.keystore_path().exists() {
            true => account_key(home, &self.password, context).map(Wallet::Here),
            false => Ok(Wallet::Ask),
        }
    }

    fn signatures(&self) -> Result<Vec<String>, Failure> {
        let mut signatures = Vec::new();
        for text in &self.signature {
            match text.as_str() {
                "-" => signatures.extend(
                    prompt::piped("a signature")?
                        .lines()
                        .filter(|line| !line.trim().is_empty())
                        .map(str::to_owned),
                ),
                text => signatures.push(text.to_owned()),
            }
        }
        Ok(signatures)
    }

    /// Whether signatures were given.
    pub(crate) fn signed(&self) -> bool {
        !self.signature.is_empty()
    }

    /// The signing request, in the selected format.
    pub(crate) fn request(&self, value: &impl TypedData) -> Result<String, Failure> {
        match self.personal_text {
            true => Ok(value.personal_text()),
            false => Ok(serde_json::to_string_pretty(&value.typed_data())?),
        }
    }

    /// The wallet's RPC method for that format.
    pub(crate) fn method(&self) -> &'static str {
        match self.personal_text {
            true => "personal_sign",
            false => "eth_signTypedData_v4",
        }
    }
}

/// Decrypts the account key in the data directory.
pub(crate) fn account_key(
    home: &Home,
    password: &PasswordArgs,
    context: &Context,
) -> Result<SecretKey, Failure> {
    let path = home.keystore_path();
    let password = password.existing(context, "Account password: ")?;
    keystore::open(&path, &password).map_err(|error| match error {
        KeystoreError::WrongPassword => Failure::refused(format!(
            "wrong password for {} (or the file was modified)",
            path.display()
        )),
        error => error.into(),
    })
}

/// A hint on avoiding manual signing when the key is, or may be, held by an OurSpace device.
/// `command` is the command that needs the signature.
pub(crate) fn elsewhere(home: &Home, command: &str) -> Result<Option<String>, Failure> {
    Ok(match account::origin(home)? {
        Some(Origin::Joined) => {
            // A revocation arrives with the feed, but a grant must be copied manually.
            let then = match command.starts_with("device revoke") {
                true => "",
                false => {
                    ", then run `ourspace device join --answer CODE` on the device being \
                     authorized"
                }
            };
            Some(format!(
                "This is a linked device, so it doesn't have the account key. If the key is on \
                 another OurSpace device, don't sign anything here: run `ourspace {command}` \
                 there{then}. If the key is in an external wallet:"
            ))
        }
        Some(Origin::Here) => Some(format!(
            "The account key, {}, is missing. Restore it to a new data directory from a backup \
             (`ourspace restore`) or your recovery phrase (`ourspace init --mnemonic -`). Or \
             import the phrase into a wallet that can sign typed data:",
            home.keystore_path().display()
        )),
        Some(Origin::Elsewhere) | None => None,
    })
}

/// A signing request in both formats, for JSON output.
#[derive(serde::Serialize, schemars::JsonSchema)]
pub(crate) struct Request {
    /// EIP-712 typed data for eth_signTypedData_v4: domain, types, primaryType, message.
    #[schemars(with = "serde_json::Map<String, Value>")]
    typed_data: Value,
    /// The same fields as text, for personal_sign.
    personal_text: String,
}

impl Request {
    pub(crate) fn of(value: &impl TypedData) -> Self {
        Self {
            typed_data: value.typed_data(),
            personal_text: value.personal_text(),
        }
    }
}
