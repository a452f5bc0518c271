//! `ourspace restore --mnemonic -`: restores the backup on the user's mirror.

use std::{fs::File, path::Path};

use clap::Args;
use ourspace_daemon::{Options, net::is_local_mode};
use ourspace_node::{
    api::MirrorRestore,
    recovery::backup::{OldDevice, Restored, for_phrase},
    sync::tor,
};
use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;

use super::init::{mode::Mode, source};
use crate::{
    cli::{context::Context, parse, password::PasswordArgs, secret_arg::SecretArg},
    failure::Failure,
};

const PASSWORD_PROMPT: &str = "Choose a password for this computer: ";

#[derive(Debug, Args)]
pub(super) struct FromMirror {
    /// Restore from your mirror or a phone's backup file: read the recovery phrase from standard input (only `-` is accepted)
    #[arg(long, value_name = "-")]
    mnemonic: Option<SecretArg>,
    /// Catches a phrase passed as arguments, so that it is never printed
    #[arg(hide = true)]
    rest: Vec<SecretArg>,
    /// The mirror's domain name, or any of its pairing codes [default: search for it]
    #[arg(long, value_name = "NAME|CODE", requires = "mnemonic")]
    mirror: Option<String>,
    /// The device whose backup to take [default: the newest]
    #[arg(long, value_name = "ADDRESS", value_parser = parse::account, requires = "mnemonic")]
    device: Option<Account>,
    /// Start the search at this peer (repeatable)
    #[arg(long = "peer", value_name = "MULTIADDR", value_parser = parse::peer, requires = "mnemonic")]
    peers: Vec<String>,
    /// Only search this computer
    #[arg(long, requires = "mnemonic")]
    local: bool,
    #[command(flatten)]
    mode: Mode,
}

impl FromMirror {
    /// Checks that the user has named either a file or the mirror.
    pub(super) fn file<'p>(&self, file: Option<&'p Path>) -> Result<Option<&'p Path>, Failure> {
        SecretArg::check(self.mnemonic.as_ref(), &self.rest)?;
        match file {
            Some(_) if self.mirror.is_some() || self.device.is_some() || !self.peers.is_empty() => {
                Err(Failure::usage("give either a backup file or a mirror"))
            }
            Some(_) if self.mode.tor_only && !self.has_phrase() => Err(Failure::usage(
                "--tor-only needs --mnemonic; a backup file keeps its mode",
            )),
            // The argument is not repeated, because it may be the phrase.
            Some(path) if self.has_phrase() && !path.is_file() => Err(Failure::usage(
                "there is no such backup file; the phrase is read from standard input",
            )),
            _ => Ok(file),
        }
    }

    pub(super) fn has_phrase(&self) -> bool {
        self.mnemonic.is_some()
    }

    /// Restores a backup file that is encrypted for the recovery phrase.
    pub(super) fn restore_file(
        &self,
        path: &Path,
        password: &PasswordArgs,
        old_device: OldDevice,
        context: &Context,
    ) -> Result<Restored, Failure> {
        // A wrong file is refused before the phrase is asked for.
        for_phrase::read_header(File::open(path)?)?;
        let key = source::account_key(context)?.key;
        let password = password.new_password(context, PASSWORD_PROMPT)?;
        let restored = for_phrase::restore(
            &context.home,
            File::open(path)?,
            key,
            &password,
            context.now()?,
            old_device,
        )?;
        tor::restrict(&context.open()?, self.mode.tor_only)?;
        Ok(restored)
    }

    pub(super) fn restore(
        &self,
        password: &PasswordArgs,
        old_device: OldDevice,
        context: &Context,
    ) -> Result<Restored, Failure> {
        let phrase = source::account_key(context)?;
        let restore = MirrorRestore {
            tor_only: self.mode.resolve(phrase.tor_only, context.can_ask())?,
            key: phrase.key,
            password: password.new_password(context, PASSWORD_PROMPT)?,
            mirror: self.mirror.clone(),
            device: self.device,
            old_device,
        };
        let mut options = Options::default();
        options.program.clone_from(&context.program);
        options.local = self.local || is_local_mode();
        options.peers.clone_from(&self.peers);
        options.well_known_hosts = self.mirror.is_none() && self.peers.is_empty();
        if self.mirror.is_none() && !context.json {
            context
                .output
                .say("Searching for your mirror, for up to a minute.");
        }
        let bar = context.output.progress(0, "downloading");
        let shown = bar.clone();
        let (restored, others) = block_on(restore.run(
            &context.home,
            ourspace_daemon::runner(&options),
            context.now()?,
            move |done, total| {
                shown.set_length(total);
                shown.set_position(done);
            },
        ))?;
        bar.finish_and_clear();
        for other in others {
            context.output.say(format!(
                "Another device has a backup too, which --device chooses: {other}"
            ));
        }
        Ok(restored)
    }
}
