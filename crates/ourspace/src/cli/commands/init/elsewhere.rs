//! `ourspace init --wallet`: sets up an account whose key is in an external wallet.
//!
//! The wallet signs this device's grant once.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    Home,
    account::{self, InitError, Leftover, Place},
};
use ourspace_protocol::{account::Account, eip712::TypedData as _, grant::Grant};
use ourspace_wallet::successor::Successor;

use super::{
    super::Outcome,
    Arguments,
    answer::{Answer, Shown},
    phrase,
    phrase::New,
};
use crate::{
    cli::{context::Context, prompt},
    failure::Failure,
};

/// External wallet options.
#[derive(Debug, Args)]
pub(super) struct Elsewhere {
    /// Use an account in an external wallet, and print a request for it to sign
    #[arg(long, value_name = "ADDRESS", help_heading = "External wallet options")]
    wallet: Option<String>,
    /// The wallet's signature of that request (`-` for standard input)
    #[arg(
        long,
        value_name = "0x…",
        requires = "wallet",
        help_heading = "External wallet options"
    )]
    signature: Option<String>,
    /// Print the request as `personal_sign` text instead of typed data
    #[arg(long, requires = "wallet", help_heading = "External wallet options")]
    personal_text: bool,
}

impl Elsewhere {
    /// The account given with `--wallet`, if any.
    pub(super) fn wallet(&self) -> Result<Option<Account>, Failure> {
        let parse = |text: &String| {
            text.parse()
                .map_err(|error| Failure::usage(format!("--wallet: {error}")))
        };
        self.wallet.as_ref().map(parse).transpose()
    }
}

/// Creates the signing request, or accepts its signature.
pub(super) fn run(arguments: &Arguments, wallet: Account, context: &Context) -> Outcome {
    let tells = arguments.yes || arguments.elsewhere.signature.is_some();
    if !tells && !context.can_ask() {
        return Err(Failure::usage(
            "cannot prompt in non-interactive mode: add --yes (the successor phrase is then \
             printed once, to standard error or in the JSON output)",
        ));
    }
    let asks = !tells;
    let place = account::place(&context.home)?;
    let signature = match &arguments.elsewhere.signature {
        Some(_) if place == Place::Free => return Err(InitError::NothingPending.into()),
        Some(text) => Some(signature(text)?),
        None => None,
    };
    // A setup that has begun has its mode already.
    let known = (place != Place::Free).then_some(false);
    let home = super::begin(context, arguments.mode.resolve(known, asks)?)?;
    let asking = SigningFlow {
        arguments,
        context,
        home: &home,
        asks,
    };
    match (account::leftover(&home)?, signature) {
        (Leftover::Key(account), _) => Err(Failure::refused(format!(
            "{} contains the key of {account} from an interrupted setup: run `ourspace init` to \
             finish it, or move that directory away",
            home.path().join("keys").display()
        ))),
        (Leftover::Waiting(grant), Some(text)) if grant.account == wallet => {
            finish(&home, &text, context)
        }
        (_, Some(_)) => Err(InitError::NothingPending.into()),
        (Leftover::Waiting(grant), None) if grant.account == wallet => asking.again(&grant),
        (_, None) => asking.begin(wallet),
    }
}

/// Returns the signature argument, reading standard input for `-`.
pub(crate) fn signature(text: &str) -> Result<String, Failure> {
    match text {
        "-" => Ok(prompt::piped("a signature")?.to_string()),
        text => Ok(text.to_owned()),
    }
}

/// The signing flow for an external wallet.
struct SigningFlow<'a> {
    arguments: &'a Arguments,
    context: &'a Context,
    home: &'a Home,
    asks: bool,
}

impl SigningFlow<'_> {
    /// Creates and shows the grant and successor, then saves the pending grant.
    fn begin(&self, wallet: Account) -> Outcome {
        account::set_aside(self.home)?;
        account::note_existing(self.home, false)?;
        let successor = match self.arguments.no_successor {
            true => None,
            false => Some(New::successor(
                self.arguments.source.length(),
                self.home.is_tor_only()?,
            )?),
        };
        let named = successor.as_ref().map(|list| Successor::of(&list.key));
        let grant =
            account::draft_elsewhere(self.home, wallet, named, self.context.signing_time()?)?;
        if self.asks {
            if let Some(successor) = &successor {
                phrase::show(successor)?;
            }
            account::wait_elsewhere(self.home, &grant, named)?;
            return self.wait(&grant);
        }
        // Print the phrase first, so that no grant is pending for a phrase that was never shown.
        self.print(&grant, successor.as_ref())?;
        account::wait_elsewhere(self.home, &grant, named)?;
        Ok(ExitCode::SUCCESS)
    }

    /// Repeats the request for a pending grant.
    fn again(&self, grant: &Grant) -> Outcome {
        if self.asks {
            return self.wait(grant);
        }
        self.print(grant, None)?;
        Ok(ExitCode::SUCCESS)
    }

    /// The signing request, in the selected format.
    fn request(&self, grant: &Grant) -> Result<String, Failure> {
        match self.arguments.elsewhere.personal_text {
            true => Ok(grant.personal_text()),
            false => Ok(serde_json::to_string_pretty(&grant.typed_data())?),
        }
    }

    fn print(&self, grant: &Grant, successor: Option<&New>) -> Result<(), Failure> {
        let answer = Answer::of(grant)
            .waiting_for(grant)
            .with_successor(successor);
        if !self.context.json {
            // Standard output is reserved for the signing request.
            self.context.output.tell(&answer.words_text())?;
        }
        answer.give_as(self.context, &self.request(grant)?)?;
        self.context.output.say(format!(
            "Sign this with {account} ({}), then run: ourspace init --wallet {account} \
             --signature 0x…",
            method(self.arguments),
            account = grant.account
        ));
        Ok(())
    }

    /// Waits for the signature to be pasted.
    fn wait(&self, grant: &Grant) -> Outcome {
        let output = &self.context.output;
        output.raw(&format!("{}\n", self.request(grant)?))?;
        loop {
            let typed = prompt::line(&format!(
                "Sign this with {} ({}) and paste the signature (Enter to finish later with \
                 --signature): ",
                grant.account,
                method(self.arguments)
            ))?;
            if typed.is_empty() {
                return Ok(ExitCode::SUCCESS);
            }
            match finish(self.home, &typed, self.context) {
                Err(Failure::Refused(error)) => output.say(error),
                done => return done,
            }
        }
    }
}

fn method(arguments: &Arguments) -> &'static str {
    match arguments.elsewhere.personal_text {
        true => "personal_sign",
        false => "eth_signTypedData_v4",
    }
}

fn finish(home: &Home, signature: &str, context: &Context) -> Outcome {
    account::finish_elsewhere(home, signature, context.signing_time()?)?;
    let identity = ourspace_node::identity::Identity::load(home)?;
    let answer = Answer::of(&identity.grant.get().grant);
    answer.give(context, Shown::Already)
}
