//! `ourspace recover`: continues a lost account under its successor key.

use std::{
    fs,
    io::Read as _,
    path::{Path, PathBuf},
    process::ExitCode,
};

use clap::Args;
use ourspace_node::{
    Home,
    account::{self, InitError, Leftover, Place, retire},
    identity::recover,
    recovery::guardians::{self, GuardianError},
};
use ourspace_protocol::{
    account::Account,
    limits,
    succession::SignedSuccession,
    time::{Millis, rfc3339},
};
use ourspace_wallet::{fingerprint::fingerprint, mnemonic::Length, successor::Successor};
use schemars::JsonSchema;
use serde::Serialize;
use zeroize::Zeroizing;

use super::{
    Outcome, init,
    init::{phrase, phrase::New},
};
use crate::{
    cli::{
        context::Context, output_file, parse, password::PasswordArgs, prompt, secret_arg::SecretArg,
    },
    failure::Failure,
};

const EXAMPLES: &str = "\
Examples:
  ourspace recover --account 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266
  ourspace recover --account 0xf39F… --record record.cbor --yes --mnemonic - < successor.txt

Use this if your recovery phrase is lost or stolen. It asks for your SUCCESSOR phrase, or for your
guardians' codes, and sets up a new account in a new data directory (or with --replace, in place
of the old one). Then start the node: your followers move to the new account, and your old posts and follows come back from their mirrors.
Friends confirm the new account and send you a request.

It also writes a succession statement: public proof that the new account continues the old one.
Funds and other on-chain assets at the old address are not recovered.";

const NEXT: &str = "\
Start your node (`ourspace`), so that your followers move and your posts come back. What a thief
could have added waits in `ourspace moves review`. If you have recovered with this phrase
before, keep the successor phrase from then too: only the first that followers saw counts.";

const FROM_CODES: &str = "\
Your guardians together know the new account's recovery phrase. Before you keep money in it, recover
once more with its new successor phrase.";

const UNCHECKED: &str = "\
The successor phrase was not checked against the lost account. That check needs its signed
record (--record FILE), which is at .well-known/ourspace/record.cbor in any copy of its site.";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Address of the lost account (not needed with guardians' codes)
    #[arg(long, value_name = "ADDRESS")]
    account: Option<String>,
    /// Leave out what the old account published from this date on, such as a thief's posts
    #[arg(long, value_name = "DATE", value_parser = parse::date)]
    until: Option<Millis>,
    #[command(flatten)]
    password: PasswordArgs,
    /// Read the successor phrase or guardians' codes from standard input (only `-` is accepted)
    #[arg(long, value_name = "-")]
    mnemonic: Option<SecretArg>,
    /// Catches a phrase passed as arguments, so that it is never printed
    #[arg(hide = true)]
    rest: Vec<SecretArg>,
    /// Check the phrase against the lost account's signed record (record.cbor on its site)
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// Where to save the succession statement
    #[arg(long, value_name = "FILE", default_value = "succession.cbor")]
    statement: PathBuf,
    /// If the data directory has the lost account, rename it and keep it, and use its path for the new one
    #[arg(long)]
    replace: bool,
    #[command(flatten)]
    mode: init::mode::Mode,
    /// Don't prompt; print the new successor phrase once to standard output
    #[arg(long)]
    yes: bool,
}

/// `spec/schemas/recover.json`.
#[derive(Serialize, JsonSchema)]
pub(super) struct Answer {
    /// The successor account, now in this data directory.
    account: Account,
    /// Six verification words derived from the address, for reading aloud.
    fingerprint: String,
    /// This computer's device key.
    device: Account,
    /// When the device authorization expires.
    #[schemars(extend("format" = "date-time"))]
    expires: String,
    /// The lost account.
    continues: Account,
    /// Whether a record of the lost account commits to this successor.
    checked: bool,
    /// Path of the succession statement file.
    statement: PathBuf,
    /// The next successor phrase, shown only once; null if it was confirmed interactively.
    successor_words: Option<Words>,
    /// The recovery phrase that guardians' codes gave, shown this once.
    #[serde(skip_serializing_if = "Option::is_none")]
    words: Option<Words>,
}

type Words = Vec<&'static str>;

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    SecretArg::check(arguments.mnemonic.as_ref(), &arguments.rest)?;
    let named = arguments
        .account
        .as_deref()
        .map(str::parse::<Account>)
        .transpose();
    let named = named.map_err(|error| Failure::usage(format!("--account: {error}")))?;
    let asks = init::asks(arguments.yes, context)?;
    if !asks && arguments.mnemonic.is_none() {
        return Err(Failure::usage(
            "the successor phrase is required: use --mnemonic - and provide it on standard input",
        ));
    }
    let given = match asks {
        true => None,
        false => Some(arguments.password.new_password(context, "")?),
    };
    let occupant = match account::place(&context.home) {
        Err(InitError::Exists { account, .. }) if arguments.replace => Some(account),
        Err(InitError::Exists { account, home }) => {
            return Err(Failure::refused(format!(
                "{} already contains the account {account}; add --replace to recover it here and keep its data \
                 in a folder beside it, or use --home DIR to choose another data directory",
                home.display()
            )));
        }
        _ => None,
    };
    if occupant.is_some() || account::place(&context.home)? == Place::Free {
        // Only for a fresh start: an interrupted recovery may have written the statement.
        arguments.check_statement()?;
    }
    let (lost, wallet) = read_key(asks, named.or(occupant))?;
    if let Some(other) = occupant.filter(|one| *one != lost) {
        return Err(Failure::refused(format!(
            "--replace: the data directory contains {other}, which is not the lost account"
        )));
    }
    let now = context.signing_time()?;
    let statement = recover::statement(&wallet.key, lost, now)?;
    if let Some(path) = &arguments.record {
        recover::check(&statement, &read_record(path)?, now)?;
    }
    let password = match given {
        Some(password) => password,
        None => arguments.password.new_password(
            context,
            "Choose a password to encrypt the new account key: ",
        )?,
    };
    let old = occupant
        .map(|_| Home::open_reader(&context.home))
        .transpose()?;
    let known = old.as_ref().map(Home::is_tor_only).transpose()?;
    let tor_only = arguments.mode.resolve(known.or(wallet.tor_only), asks)?;
    if let Some(old) = old {
        retire::check_successor(&old, &statement, now)?;
        let kept = retire::retire(old)?;
        context.output.say(format!(
            "The old account's data, with its messages, is now in {}.",
            kept.display()
        ));
    }
    let recovering = Recovering {
        arguments,
        context,
        home: &init::begin(context, tor_only)?,
        asks,
        now,
    };
    if let Some(until) = arguments.until {
        recover::set_cutoff(recovering.home, until)?;
    }
    recovering.run(&wallet, &statement, &password)
}

impl Arguments {
    /// Checks up front that the statement can be written without overwriting a file.
    fn check_statement(&self) -> Result<(), Failure> {
        output_file::check_new(&self.statement).map_err(|error| match error {
            Failure::Refused(error) => Failure::refused(format!("--statement: {error}")),
            other => other,
        })
    }
}

/// The lost account, and the key of its successor.
fn read_key(asks: bool, named: Option<Account>) -> Result<(Account, New), Failure> {
    let mut text = match asks {
        true => prompt::hidden("Successor phrase, or a guardian's code (input hidden): ")?,
        false => prompt::piped("a successor phrase")?,
    };
    loop {
        if text.trim().is_empty() {
            return Err(Failure::usage("the successor phrase is empty"));
        }
        if !guardians::has_codes(&text) {
            let lost = named.ok_or_else(|| {
                Failure::usage("give the address of the lost account with --account")
            })?;
            match phrase::key_of(&text, "invalid successor phrase") {
                Err(failure) if asks => {
                    text = prompt::hidden(&format!(
                        "{}\nSuccessor phrase (input hidden): ",
                        failure.text()
                    ))?
                }
                key => return Ok((lost, key?)),
            }
            continue;
        }
        match guardians::combine(&text) {
            Ok((lost, _)) if named.is_some_and(|named| named != lost) => {
                return Err(Failure::refused(format!(
                    "these codes are for the account {lost}"
                )));
            }
            Ok((lost, phrase)) => return Ok((lost, New::rebuilt(phrase)?)),
            Err(GuardianError::TooFew { .. } | GuardianError::WrongCode) if asks => {
                let next = prompt::hidden("The code of another guardian (input hidden): ")?;
                if !guardians::has_codes(&next) {
                    return Err(Failure::refused(
                        "that is not a guardian's code; nothing was changed",
                    ));
                }
                text.extend(["\n", &next]);
            }
            Err(error) => return Err(error.into()),
        }
    }
}

fn read_record(path: &Path) -> Result<Vec<u8>, Failure> {
    let failed = |error| Failure::refused(format!("could not read {}: {error}", path.display()));
    let mut bytes = Vec::new();
    // Read one extra byte to detect an oversized file.
    fs::File::open(path)
        .map_err(failed)?
        .take(limits::RECORD_BYTES as u64 + 1)
        .read_to_end(&mut bytes)
        .map_err(failed)?;
    Ok(bytes)
}

struct Recovering<'r> {
    arguments: &'r Arguments,
    context: &'r Context,
    home: &'r Home,
    asks: bool,
    now: Millis,
}

impl Recovering<'_> {
    fn run(
        &self,
        wallet: &New,
        statement: &SignedSuccession,
        password: &Zeroizing<String>,
    ) -> Outcome {
        match account::leftover(self.home)? {
            Leftover::Key(account) if account == wallet.key.address() => {
                account::resume(self.home, password, self.now)?;
                return self.done(statement);
            }
            Leftover::Key(account) => {
                return Err(Failure::refused(format!(
                    "{} contains the key of {account} from an interrupted setup: move that \
                     directory away, or use another data directory (--home DIR)",
                    self.home.path().join("keys").display()
                )));
            }
            _ => {}
        }
        self.arguments.check_statement()?;
        account::set_aside(self.home)?;

        let next = New::successor(Length::Twelve, self.home.is_tor_only()?)?;
        let named = Some(Successor::of(&next.key));
        let prepared = account::prepare(self.home, &wallet.key, named, self.now)?;
        if self.asks {
            self.context.output.say(
                "Your successor phrase is now the new account's recovery phrase. Next, write \
                 down its new successor phrase.",
            );
            phrase::show(wallet)?;
            phrase::show(&next)?;
        } else {
            // Print the phrases first, so that no account exists whose phrases were never shown.
            let grant = &prepared.identity.grant.get().grant;
            self.answer(
                statement,
                grant.device,
                grant.expires_at,
                wallet.words(),
                next.words(),
            )?;
        }
        retire::continue_in(self.home, statement)?;
        account::finish(self.home, &prepared, &wallet.key, password, self.now)?;
        self.write(statement)?;
        if wallet.words().is_some() {
            self.context.output.say(FROM_CODES);
        }
        match self.asks {
            true => self.done(statement),
            false => Ok(ExitCode::SUCCESS),
        }
    }

    /// Finishes without printing phrases, after an interruption or once they are confirmed.
    fn done(&self, statement: &SignedSuccession) -> Outcome {
        let identity = ourspace_node::identity::Identity::load(self.home)?;
        let grant = &identity.grant.get().grant;
        if !self.arguments.statement.exists() {
            retire::continue_in(self.home, statement)?;
            self.write(statement)?;
        }
        self.answer(statement, grant.device, grant.expires_at, None, None)?;
        Ok(ExitCode::SUCCESS)
    }

    fn write(&self, statement: &SignedSuccession) -> Result<(), Failure> {
        let written = output_file::write_new(&self.arguments.statement, &statement.to_bytes());
        written.map_err(|error| match error {
            Failure::Refused(error) => Failure::refused(format!(
                "the account was created and has its succession statement, but {error}; save a \
                 copy with `ourspace whoami --statement FILE`"
            )),
            other => other,
        })
    }

    fn answer(
        &self,
        statement: &SignedSuccession,
        device: Account,
        expires: Millis,
        words: Option<Words>,
        successor_words: Option<Words>,
    ) -> Result<(), Failure> {
        let successor = statement.succession.successor;
        let value = Answer {
            account: successor,
            fingerprint: fingerprint(&successor),
            device,
            expires: rfc3339(expires),
            continues: statement.succession.account,
            checked: self.arguments.record.is_some(),
            statement: self.arguments.statement.clone(),
            words,
            successor_words,
        };
        let mut text = format!(
            "account      {}\nfingerprint  {}\ncontinues    {}\nstatement    {}\nauthorized   until {}",
            value.account,
            value.fingerprint,
            value.continues,
            value.statement.display(),
            value.expires
        );
        if let Some(words) = &value.successor_words {
            text = format!(
                "new successor phrase (shown only once; store it on paper):\n{}\n\n{text}",
                words.join(" ")
            );
        }
        if let Some(words) = &value.words {
            text = format!(
                "new recovery phrase (shown only once; store it on paper):\n{}\n\n{text}",
                words.join(" ")
            );
        }
        self.context.output.answer(&value, text)?;
        self.context.output.say(NEXT);
        if !value.checked && value.words.is_none() {
            self.context.output.say(UNCHECKED);
        }
        Ok(())
    }
}
