//! Unlocks an encrypted data directory whose key the system's keyring does not give.

use std::{env, path::PathBuf, time::Duration};

use clap::ArgMatches;
use ourspace_daemon::control;
use ourspace_node::account::{
    access::{AccessError, Channel},
    encryption::{self, KeyringError},
    returning,
};
use ourspace_wallet::{KeystoreError, Mnemonic};

use crate::{
    cli::{
        context::Context,
        password::{self, PasswordArgs},
    },
    failure::Failure,
};

/// The most attempts at typing the password.
const ATTEMPTS: usize = 3;
/// How long a command that can go on without the key waits for the keyring's prompt to be answered.
const SHORT_WAIT: Duration = Duration::from_secs(3);

/// Takes the key from the running node, or else from the password or a keyring that asks first. Without a way to ask, this fails
/// only if the key is `required`.
pub(crate) fn unlock(
    context: &Context,
    program: fn() -> clap::Command,
    required: bool,
) -> Result<(), Failure> {
    let home = &context.home;
    let Some(cause) = encryption::locked(home).filter(|_| !control::borrow_key(home)) else {
        return Ok(());
    };
    let may_prompt = cause == KeyringError::Locked;
    let cause = format!("{} is encrypted, and {cause}", home.display());
    let now = context.now()?;
    let attempt = |secret: &str| match encryption::unlock(home, secret, Channel::Loopback, now) {
        Err(AccessError::Keystore(KeystoreError::WrongPassword)) => Ok(false),
        result => result.map(|()| true),
    };
    let wrong = || Failure::refused(format!("wrong password or recovery phrase: {cause}"));
    let matches = program().try_get_matches_from(env::args_os()).ok();
    let password_file = matches.as_ref().and_then(password_file);
    let given = PasswordArgs { password_file }.given()?;
    if let Some(secret) = given {
        // A pipe can be read only once.
        context.remember_password(&secret);
        return attempt(&secret)?.then_some(()).ok_or_else(wrong);
    }
    let patience = match required || context.can_ask() {
        true => Duration::MAX,
        false => SHORT_WAIT,
    };
    if may_prompt && encryption::ask_keyring(home, patience) {
        return Ok(());
    }
    if context.can_ask() {
        context.output.say(format!("{cause}."));
        for _ in 0..ATTEMPTS {
            let secret = password::ask("Password or recovery phrase: ")?;
            if attempt(&secret)? {
                if Mnemonic::parse(&secret).is_err() {
                    context.remember_password(&secret);
                }
                return Ok(());
            }
            context.output.say("That is neither.");
        }
        return Err(wrong());
    }
    match required {
        true => Err(Failure::refused(format!(
            "{cause}: set OURSPACE_PASSWORD, run this in a terminal, or unlock the node first (`ourspace open`)"
        ))),
        false => Ok(()),
    }
}

/// Gives the node the account key while a return by phrase needs it. Without the key, the app asks the user.
pub(crate) fn unlock_for_return(context: &Context) -> Result<(), Failure> {
    if !returning::needs_key(&context.home, context.now()?) {
        return Ok(());
    }
    let question = "Account password, to finish setting up this device (Enter to skip): ";
    match PasswordArgs::default().existing(context, question) {
        Ok(secret) if !secret.is_empty() => {
            if let Err(error) = returning::unlock(&context.home, &secret) {
                context
                    .output
                    .say(format!("the account key stays locked: {error}"));
            }
        }
        _ => {}
    }
    Ok(())
}

/// The `--password-file` of whichever subcommand has one.
fn password_file(matches: &ArgMatches) -> Option<PathBuf> {
    let own = matches.try_get_one("password_file").ok().flatten().cloned();
    own.or_else(|| password_file(matches.subcommand()?.1))
}
