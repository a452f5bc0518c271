//! Imports an existing account key from a recovery phrase or a keystore file.

use std::{
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use clap::Args;
use ourspace_node::account::InitError;
use ourspace_wallet::{
    KeystoreError, SecretKey, keystore,
    mnemonic::{Length, Mnemonic},
    pasted,
};

use super::phrase::{New, key_of, read_list};
use crate::{
    cli::{context::Context, password::PasswordArgs, prompt, secret_arg::SecretArg},
    failure::Failure,
};

/// Options for the source of the account key.
#[derive(Debug, Args)]
pub(super) struct Source {
    /// Read an existing recovery phrase from standard input (only `-` is accepted)
    #[arg(long, value_name = "-", conflicts_with_all = ["import_keystore", "wallet"])]
    #[arg(help_heading = "Existing key options")]
    mnemonic: Option<SecretArg>,
    /// Catches a phrase passed as arguments, so that it is never printed
    #[arg(hide = true)]
    rest: Vec<SecretArg>,
    /// Import the account key from a keystore file (Web3 Secret Storage v3)
    #[arg(long, value_name = "FILE", conflicts_with = "wallet")]
    #[arg(help_heading = "Existing key options")]
    import_keystore: Option<PathBuf>,
    /// Read the keystore password from this file's first line [default: the new password]
    #[arg(long, value_name = "FILE", requires = "import_keystore")]
    #[arg(help_heading = "Existing key options")]
    keystore_password_file: Option<PathBuf>,
    /// Number of words in each new phrase
    #[arg(long, value_name = "NUMBER", default_value = "12", value_parser = ["12", "24"])]
    #[arg(help_heading = "New phrase options")]
    words: String,
}

/// User-supplied keys.
#[derive(Default)]
pub(super) struct Lists {
    /// The account key.
    pub(super) wallet: Option<New>,
    pub(super) successor: Option<New>,
}

impl Source {
    /// Validates the arguments before anything is changed.
    pub(super) fn check(&self) -> Result<(), Failure> {
        SecretArg::check(self.mnemonic.as_ref(), &self.rest)
    }

    /// Length of generated phrases.
    pub(super) fn length(&self) -> Length {
        match self.words.as_str() {
            "24" => Length::TwentyFour,
            _ => Length::Twelve,
        }
    }

    /// Reads the user-supplied keys.
    pub(super) fn lists(
        &self,
        context: &Context,
        asks: bool,
        password: &PasswordArgs,
    ) -> Result<Lists, Failure> {
        if let Some(path) = &self.import_keystore {
            let password = match &self.keystore_password_file {
                Some(file) => PasswordArgs::file(file),
                None => password.clone(),
            };
            let password = password.existing(context, "Keystore password: ")?;
            let wallet = Some(New::given(open(path, &password)?));
            return Ok(Lists {
                wallet,
                successor: None,
            });
        }
        match &self.mnemonic {
            None => Ok(Lists::default()),
            Some(_) if asks => prompt_phrases(),
            Some(_) => piped(),
        }
    }
}

/// Decrypts the imported keystore, whose password may differ from the new one.
fn open(path: &Path, password: &str) -> Result<SecretKey, Failure> {
    match keystore::open(path, password) {
        Ok(key) => Ok(key),
        Err(KeystoreError::WrongPassword) => Err(Failure::refused(format!(
            "wrong password for {} (or the file was modified): provide its password with \
             --keystore-password-file FILE",
            path.display()
        ))),
        Err(error) => Err(error.into()),
    }
}

/// Prompts for both phrases.
fn prompt_phrases() -> Result<Lists, Failure> {
    let wallet = read_list("Recovery phrase (input hidden): ", false)?;
    let successor = loop {
        let successor = read_list(
            "Successor phrase (input hidden; Enter to create a new one): ",
            true,
        )?;
        match differ(wallet.as_ref(), successor.as_ref()) {
            Ok(()) => break successor,
            Err(error) => writeln!(io::stderr().lock(), "{error}")?,
        }
    };
    Ok(Lists { wallet, successor })
}

/// Rejects identical keys: a leaked recovery phrase must not also expose the successor.
fn differ(wallet: Option<&New>, successor: Option<&New>) -> Result<(), InitError> {
    match (wallet, successor) {
        (Some(wallet), Some(successor)) if wallet.key.address() == successor.key.address() => {
            Err(InitError::OwnSuccessor)
        }
        _ => Ok(()),
    }
}

/// Both phrases from standard input.
fn piped() -> Result<Lists, Failure> {
    let text = prompt::piped("a recovery phrase")?;
    if text.trim().is_empty() {
        return Err(Failure::usage("no recovery phrase on standard input"));
    }
    let (own, successor) = pasted::two_phrases(&text);
    if successor.is_some() && Mnemonic::parse(&text).is_ok() {
        writeln!(
            io::stderr().lock(),
            "warning: these words are read as a recovery phrase and a successor phrase, but are \
             also valid as one phrase; if they are one, start again with all of them on one line"
        )?;
    }
    let wallet = Some(key_of(own, "invalid recovery phrase")?);
    let successor = successor.map(|text| key_of(text, "invalid successor phrase"));
    let successor = successor.transpose()?;
    differ(wallet.as_ref(), successor.as_ref())?;
    Ok(Lists { wallet, successor })
}

/// The key of the recovery phrase, which is typed or piped.
pub(crate) fn account_key(context: &Context) -> Result<New, Failure> {
    let key = match context.can_ask() {
        true => read_list("Recovery phrase (input hidden): ", false)?,
        false => piped()?.wallet,
    };
    key.ok_or_else(|| Failure::usage("no recovery phrase"))
}
