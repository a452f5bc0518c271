//! Reads the password from a file, the environment or a terminal prompt.
//!
//! It is never taken from the command line, which other processes can read.

use std::{
    fs,
    path::{Path, PathBuf},
};

use clap::Args;
use ourspace_node::account::access::Channel;
use ourspace_wallet::strength::Strength;
use zeroize::Zeroizing;

use crate::{
    cli::{context::Context, prompt::without_mark},
    failure::Failure,
};

/// The environment variable that may hold the password.
const VARIABLE: &str = "OURSPACE_PASSWORD";

/// Maximum size of a password file, in bytes.
const MAX_FILE_BYTES: u64 = 64 * 1024;

/// Password options.
#[derive(Debug, Clone, Default, Args)]
pub(crate) struct PasswordArgs {
    /// Read the password from this file's first line [default: OURSPACE_PASSWORD, or prompt]
    #[arg(long, value_name = "FILE")]
    pub(crate) password_file: Option<PathBuf>,
}

impl PasswordArgs {
    /// The password in the first line of a file.
    pub(crate) fn file(path: &Path) -> Self {
        let password_file = Some(path.to_owned());
        Self { password_file }
    }

    /// Reads an existing password.
    pub(crate) fn existing(
        &self,
        context: &Context,
        question: &str,
    ) -> Result<Zeroizing<String>, Failure> {
        if let Some(password) = context.password() {
            return Ok(password);
        }
        match self.given()? {
            Some(password) => Ok(password),
            None if context.can_ask() => ask(question),
            None => Err(missing()),
        }
    }

    /// Asks a person at the terminal for the account password. Scripts are not asked, as in earlier releases:
    /// what keeps a thief's commands out is encryption at rest.
    pub(crate) fn confirm(&self, context: &Context) -> Result<(), Failure> {
        let node = context.read_only_node()?;
        if context.can_ask() && node.access().has_password() {
            node.access().unlock(
                &self.existing(context, "Account password: ")?,
                Channel::Loopback,
            )?;
        }
        Ok(())
    }

    /// Reads a new password, with confirmation if it is typed.
    pub(crate) fn new_password(
        &self,
        context: &Context,
        question: &str,
    ) -> Result<Zeroizing<String>, Failure> {
        if let Some(password) = self.given()? {
            return not_empty(password);
        }
        if !context.can_ask() {
            return Err(missing());
        }
        ask_twice(context, question)
    }

    pub(super) fn given(&self) -> Result<Option<Zeroizing<String>>, Failure> {
        if let Some(path) = &self.password_file {
            return read_file(path).map(Some);
        }
        match std::env::var(VARIABLE) {
            Ok(password) => Ok(Some(Zeroizing::new(password))),
            Err(std::env::VarError::NotPresent) => Ok(None),
            Err(std::env::VarError::NotUnicode(_)) => {
                Err(Failure::usage(format!("{VARIABLE} is not valid UTF-8")))
            }
        }
    }
}

/// Prompts for a new password until it is typed the same twice, and warns of a weak one.
pub(crate) fn ask_twice(context: &Context, question: &str) -> Result<Zeroizing<String>, Failure> {
    loop {
        let first = ask(question)?;
        if first.is_empty() {
            context.output.say("The password cannot be empty.");
            continue;
        }
        if Strength::of(&first) <= Strength::Weak {
            context
                .output
                .say("This password is easy to guess. Press Enter to choose another.");
        }
        match ask("Confirm password: ")? {
            second if second == first => return Ok(first),
            second if second.is_empty() => {}
            _ => context.output.say("Passwords don't match. Try again."),
        }
    }
}

fn read_file(path: &PathBuf) -> Result<Zeroizing<String>, Failure> {
    let failed = |what: String| {
        Failure::usage(format!(
            "could not read the password file {}: {what}",
            path.display()
        ))
    };
    let length = fs::metadata(path).map_err(|e| failed(e.to_string()))?.len();
    if length > MAX_FILE_BYTES {
        return Err(failed(format!("too large ({length} bytes)")));
    }
    let bytes = Zeroizing::new(fs::read(path).map_err(|e| failed(e.to_string()))?);
    let text = match bytes.strip_prefix(b"\xff\xfe") {
        // Windows PowerShell writes UTF-16.
        Some(rest) => {
            let units = rest
                .as_chunks()
                .0
                .iter()
                .map(|pair| u16::from_le_bytes(*pair));
            char::decode_utf16(units).map(Result::ok).collect()
        }
        None => str::from_utf8(&bytes).ok().map(str::to_owned),
    };
    let text = Zeroizing::new(text.ok_or_else(|| failed("it is not valid UTF-8".to_owned()))?);
    Ok(Zeroizing::new(
        without_mark(&text)
            .lines()
            .next()
            .unwrap_or_default()
            .to_owned(),
    ))
}

fn not_empty(password: Zeroizing<String>) -> Result<Zeroizing<String>, Failure> {
    if password.is_empty() {
        return Err(Failure::usage("the password cannot be empty"));
    }
    Ok(password)
}

fn missing() -> Failure {
    Failure::usage(format!(
        "cannot prompt for a password in non-interactive mode: use --password-file FILE or set \
         {VARIABLE}"
    ))
}

pub(super) fn ask(question: &str) -> Result<Zeroizing<String>, Failure> {
    Ok(Zeroizing::new(rpassword::prompt_password(question)?))
}
