//! `ourspace init`: creates an account, or uses an existing one from a wallet.

pub(super) mod answer;
mod elsewhere;
pub(super) mod mode;
pub(super) mod phrase;
pub(super) mod source;

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    Home,
    account::{
        self, InitError, Leftover, Place, encryption,
        returning::{self, EarlierDevices, Return},
    },
    sync::tor,
};
use ourspace_protocol::account::Account;
use ourspace_wallet::{KeystoreError, SecretKey, successor::Successor};
use zeroize::Zeroizing;

use super::Outcome;
use crate::{
    cli::{context::Context, password::PasswordArgs, prompt},
    failure::Failure,
};

use answer::{Answer, Shown};
use phrase::New;
use source::Lists;

const EXAMPLES: &str = "\
Examples:
  ourspace init
  ourspace init --tor-only
  ourspace init --mirror-only
  ourspace init --yes --password-file password.txt --json
  ourspace init --yes --mnemonic - < phrase.txt
  ourspace init --import-keystore UTC--2026-01-01--f39fd6e5
  ourspace init --wallet 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266

Phrases are never accepted as arguments, because other programs can read the command line.
--mnemonic - reads them from standard input: the recovery phrase and, if you already have
one, the successor phrase below it. Numbers and punctuation are ignored.
Once the node has found the account, it revokes the earlier devices, unless you still use one.
If you used a mirror, `ourspace restore --mnemonic -` also brings back your messages.";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    #[command(flatten)]
    password: PasswordArgs,
    #[command(flatten)]
    source: source::Source,
    #[command(flatten)]
    elsewhere: elsewhere::Elsewhere,
    /// Don't prompt; print new phrases once to standard output
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    mode: mode::Mode,
    /// You still use another device with this account, so revoke none
    #[arg(long, conflicts_with_all = ["wallet", "mirror_only"])]
    keep_old_device: bool,
    /// Set up an always-on mirror, with no account and no keys (see `ourspace host`)
    #[arg(long, conflicts_with_all = ["tor_only", "mnemonic", "import_keystore", "wallet"])]
    mirror_only: bool,
    /// Don't create a successor phrase (you can't recover the account if its key is lost)
    #[arg(long, help_heading = "New phrase options")]
    no_successor: bool,
}

impl Arguments {
    /// What the user says about the account of a key that they bring.
    fn returns(&self, lists: &Lists, asks: bool) -> Result<Option<Return>, Failure> {
        let Some(wallet) = &lists.wallet else {
            return Ok(None);
        };
        let question = "Do you still use another device with this account? If not, any earlier one is revoked.";
        let earlier = match asks {
            _ if self.keep_old_device || asks && prompt::yes(question)? => EarlierDevices::Kept,
            true => EarlierDevices::Lost,
            false => EarlierDevices::Unknown,
        };
        let is_known = wallet.tor_only.is_some() || lists.successor.is_some();
        Ok(Some(Return::new(earlier, is_known)))
    }
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    arguments.source.check()?;
    if arguments.mirror_only {
        ourspace_node::hosting::init(&context.home)?;
        return super::host::run(&Default::default(), context);
    }
    if context.is_mirror_only() {
        return Err(Failure::refused(
            "this data directory is a mirror: choose another for your account with --home",
        ));
    }
    if let Some(wallet) = arguments.elsewhere.wallet()? {
        return elsewhere::run(arguments, wallet, context);
    }
    let place = account::place(&context.home)?;
    let asks = asks(arguments.yes, context)?;
    // Collect and validate all input before creating the data directory.
    let mut password = match asks {
        true => None,
        false => Some(arguments.password.new_password(context, "")?),
    };
    let lists = arguments.source.lists(context, asks, &arguments.password)?;
    let tor_only = match &lists.wallet {
        Some(wallet) => arguments.mode.resolve(wallet.tor_only, asks)?,
        None => arguments.mode.tor_only,
    };
    let returns = arguments.returns(&lists, asks)?;
    if asks && place == Place::Free {
        context.output.say(WELCOME);
        password = Some(arguments.password.new_password(context, PASSWORD_PROMPT)?);
    }
    let made = Making {
        arguments,
        context,
        home: &begin(context, tor_only)?,
        asks,
    };
    let done = made.run(lists, password)?;
    returns.map_or(Ok(()), |state| returning::begin(made.home, state))?;
    if let Err(error) = ourspace_node::home::disk::keep_emergency_space(&context.home) {
        tracing::debug!(%error, "could not reserve disk space");
    }
    if encryption::state(&context.home).is_ok_and(|state| state.on && !state.keyring) {
        context.output.say(NO_KEYRING);
    }
    Ok(done)
}

/// Opens a home that has no account yet, and makes it Tor-only if that is wanted.
pub(super) fn begin(context: &Context, tor_only: bool) -> Result<Home, Failure> {
    let home = account::begin(&context.home)?;
    tor::restrict(&home, tor_only)?;
    if home.is_tor_only()? {
        context.output.say(TOR_ONLY);
    }
    Ok(home)
}

/// Whether to prompt the user. Non-interactive use requires `--yes`.
pub(super) fn asks(yes: bool, context: &Context) -> Result<bool, Failure> {
    if yes {
        return Ok(false);
    }
    if !context.can_ask() {
        return Err(Failure::usage(
            "cannot prompt in non-interactive mode: add --yes, and use --password-file FILE or \
             OURSPACE_PASSWORD (new phrases are then printed to standard output)",
        ));
    }
    Ok(true)
}

struct Making<'m> {
    arguments: &'m Arguments,
    context: &'m Context,
    home: &'m Home,
    asks: bool,
}

impl Making<'_> {
    fn run(&self, lists: Lists, given: Option<Zeroizing<String>>) -> Outcome {
        let source = &self.arguments.source;
        if let Leftover::Key(account) = account::leftover(self.home)?
            && self.goes_on(account, lists.wallet.as_ref().map(|one| &one.key))?
        {
            return self.resume(account, given);
        }
        if let Some(aside) = account::set_aside(self.home)? {
            self.context.output.say(format!(
                "moved the keys from an earlier attempt to {}",
                aside.display()
            ));
        }
        let password = match given {
            Some(password) => password,
            None => {
                self.context.output.say(WELCOME);
                let password = &self.arguments.password;
                password.new_password(self.context, PASSWORD_PROMPT)?
            }
        };
        if lists.wallet.is_some() {
            account::note_existing(self.home, lists.successor.is_some())?;
            if lists.successor.is_none() && !self.arguments.no_successor && !self.context.json {
                self.context.output.say(KEEP_SUCCESSOR);
            }
        }
        let tor_only = self.home.is_tor_only()?;
        let wallet = match lists.wallet {
            Some(given) => given,
            None => New::wallet(source.length(), tor_only)?,
        };
        let successor = match lists.successor {
            _ if self.arguments.no_successor => None,
            Some(given) => Some(given),
            None => Some(New::successor(source.length(), tor_only)?),
        };
        self.make(&wallet, successor.as_ref(), &password)
    }

    fn make(&self, wallet: &New, successor: Option<&New>, password: &str) -> Outcome {
        let now = self.context.signing_time()?;
        let named = successor.map(|list| Successor::of(&list.key));
        let prepared = account::prepare(self.home, &wallet.key, named, now)?;
        let grant = &prepared.identity.grant.get().grant;
        let answer = Answer::of(grant).here().with_words(wallet, successor);
        if self.asks {
            phrase::show(wallet)?;
            if let Some(successor) = successor {
                phrase::show(successor)?;
            }
            account::finish(self.home, &prepared, &wallet.key, password, now)?;
            answer.give(self.context, Shown::Already)
        } else {
            // Print the phrases first, so that no account exists whose phrases were never shown.
            answer.give(self.context, Shown::Now)?;
            let made = account::finish(self.home, &prepared, &wallet.key, password, now);
            made.map(|_| ExitCode::SUCCESS)
                .map_err(|error| unfinished(error.into()))
        }
    }

    /// Whether to resume an interrupted `init`.
    fn goes_on(&self, account: Account, wanted: Option<&SecretKey>) -> Result<bool, Failure> {
        match wanted {
            Some(key) if key.address() == account => return Ok(true),
            None if !self.asks => return Ok(true),
            Some(_) if !self.asks => {
                return Err(Failure::refused(format!(
                    "{} contains the key of {account} from an interrupted setup: run `ourspace \
                     init` to finish it, or move that directory away",
                    self.home.path().join("keys").display()
                )));
            }
            _ => {}
        }
        self.context.output.say(format!(
            "Setup of account {account} was interrupted after its recovery phrase was shown."
        ));
        prompt::yes("Finish setting it up?")
    }

    fn resume(&self, account: Account, given: Option<Zeroizing<String>>) -> Outcome {
        let password = match given {
            Some(password) => password,
            None => self
                .arguments
                .password
                .existing(self.context, "Account password: ")?,
        };
        let now = self.context.signing_time()?;
        match account::resume(self.home, &password, now) {
            Ok(_) => {}
            Err(InitError::Keystore(KeystoreError::WrongPassword)) => {
                return Err(Failure::refused(format!(
                    "wrong password: {} contains the key of {account} from an interrupted \
                     setup; enter its password, or move that directory away to start over",
                    self.home.path().join("keys").display()
                )));
            }
            Err(error) => return Err(error.into()),
        }
        let grant = ourspace_node::identity::Identity::load(self.home)?.grant;
        let answer = Answer::of(&grant.get().grant).here();
        answer.give(self.context, Shown::Already)
    }
}

/// Adds a note to an error that occurred after the phrases were printed.
fn unfinished(failure: Failure) -> Failure {
    match failure {
        Failure::Refused(error) => Failure::Refused(error.context(
            "the account was not created; the phrases printed above are only useful if you \
             finish setup with `ourspace init`",
        )),
        other => other,
    }
}

const PASSWORD_PROMPT: &str = "Choose a password to encrypt your account key: ";

const TOR_ONLY: &str = "\
This data directory is Tor-only: it will never connect outside Tor.
";

const KEEP_SUCCESSOR: &str = "\
If this account already has a successor phrase, keep it: only the first one can recover the account.
";

const NO_KEYRING: &str = "\
Your data is encrypted, and there is no system keyring to keep its key. The node asks for your
password when it starts. While it is not running, commands ask too, or read OURSPACE_PASSWORD.";

const WELCOME: &str = "\
This creates your account, an Ethereum address that only you control. You will see two
phrases. Write both down on paper.
  1. Recovery phrase: anyone who has it controls your account. It cannot be reset.
  2. Successor phrase: store it somewhere else. If your recovery phrase is lost or stolen,
     it lets you prove that a new account continues this one.
";
