//! `ourspace backup` and `ourspace restore`: create and restore a backup file.

use std::{
    fs,
    path::{Path, PathBuf},
    process::ExitCode,
};

use clap::Args;
use ourspace_node::{
    Home, account,
    identity::{restore_guard, restore_guard::Behind},
    recovery::backup::{self, OldDevice, Options, for_phrase},
};
use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Outcome, restore_mirror::FromMirror};
use crate::{
    cli::{context::Context, password::PasswordArgs, prompt},
    failure::Failure,
};
use ourspace_node::home::disk::{self, Need};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace backup ourspace.backup
  ourspace backup --no-media --password-file password.txt small.backup

The backup contains your keys, posts and media, encrypted with your account password. If
your account key is in an external wallet, you choose a password for the backup instead.
Keep your recovery phrase too: it gives access to your account without any file.")]
pub(crate) struct Arguments {
    /// Backup file to create (must not exist)
    file: PathBuf,
    #[command(flatten)]
    password: PasswordArgs,
    /// Leave out images, audio, video and the files of messages
    #[arg(long)]
    no_media: bool,
    /// Encrypt it for your recovery phrase instead of a password, so that a phone can restore it
    #[arg(long)]
    for_phrase: bool,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace restore ourspace.backup
  ourspace restore --home /srv/ourspace ourspace.backup
  ourspace restore --mnemonic - phone.backup   # a file from a phone, or from `backup --for-phrase`
  ourspace restore --mnemonic -   # from your mirror, with the recovery phrase and a new password

The data directory must be new or empty. Once it has caught up, this computer revokes the device
that made the backup, unless you still have that and pass --keep-old-device. If your account key is in an external wallet, this
computer reuses the backup's device key: don't keep using the computer that made the backup.
To use two computers, link the second one with `ourspace device join`.")]
pub(crate) struct RestoreArguments {
    /// Backup file to restore
    #[arg(required_unless_present = "mnemonic")]
    file: Option<PathBuf>,
    /// You still have the device that made the backup, so do not revoke it
    #[arg(long)]
    keep_old_device: bool,
    #[command(flatten)]
    mirror: FromMirror,
    #[command(flatten)]
    password: PasswordArgs,
}

impl RestoreArguments {
    fn old_device(&self, context: &Context) -> Result<OldDevice, Failure> {
        let question = "Do you still use the device that made the backup? If not, it is revoked.";
        let is_kept = self.keep_old_device || context.can_ask() && prompt::yes(question)?;
        Ok(if is_kept {
            OldDevice::Kept
        } else {
            OldDevice::Lost
        })
    }
}

/// `spec/schemas/backup.json`.
#[derive(Serialize, JsonSchema)]
pub(super) struct BackupAnswer {
    /// The account that was backed up.
    account: Account,
    /// Path of the backup file.
    file: PathBuf,
    /// Size of the backup in bytes.
    size_in_bytes: u64,
    /// Whether the backup includes media.
    media: bool,
}

/// `spec/schemas/restore.json`.
#[derive(Serialize, JsonSchema)]
pub(super) struct RestoreAnswer {
    /// The restored account.
    account: Account,
    /// Path of the data directory.
    home: PathBuf,
    /// When the backup was created.
    #[schemars(extend("format" = "date-time"))]
    created: String,
    /// Whether the backup included media.
    media: bool,
    /// The device that made the backup, if this one revokes it once it has caught up.
    revokes: Option<Account>,
}

fn save_with_password(
    home: &Home,
    arguments: &Arguments,
    context: &Context,
) -> Result<(), Failure> {
    let password = match home.keystore_path().exists() {
        // The password is checked against the keystore, so it needs no confirmation.
        true => {
            let question = "Account password (used to encrypt the backup): ";
            arguments.password.existing(context, question)?
        }
        false => {
            let question = "Choose a password for the backup: ";
            arguments.password.new_password(context, question)?
        }
    };
    let options = Options {
        password: &password,
        media: !arguments.no_media,
        now: context.now()?,
    };
    let bar = context.output.progress(0, "encrypting");
    backup::backup(home, &arguments.file, options, &mut |done, total| {
        bar.set_length(total);
        bar.set_position(done);
    })?;
    bar.finish_and_clear();
    Ok(())
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    disk::make_room(&context.home, Need::Open);
    let home = match context.open() {
        Err(_) if disk::is_full(&context.home) => context.open_reader()?,
        opened => opened?,
    };
    let media = !arguments.no_media;
    match arguments.for_phrase {
        true => for_phrase::save(&home, &arguments.file, media, context.now()?)?,
        false => save_with_password(&home, arguments, context)?,
    }
    let size = fs::metadata(&arguments.file)?.len();
    let value = BackupAnswer {
        account: home.account()?,
        file: arguments.file.clone(),
        size_in_bytes: size,
        media,
    };
    let text = format!(
        "saved {}, a backup of {} ({size} bytes)",
        arguments.file.display(),
        value.account
    );
    context.output.done(&value, &text)?;
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn restore(arguments: &RestoreArguments, context: &Context) -> Outcome {
    let RestoreArguments {
        mirror, password, ..
    } = arguments;
    let file = mirror.file(arguments.file.as_deref())?;
    let old_device = arguments.old_device(context)?;
    let restored = match file {
        Some(file) if mirror.has_phrase() => {
            mirror.restore_file(file, password, old_device, context)?
        }
        Some(file) => restore_file(file, password, old_device, context)?,
        None => mirror.restore(password, old_device, context)?,
    };
    let home = context.open_reader()?;
    let grant = account::whoami(&home, context.now()?)?.grant;
    let text = format!(
        "restored to {}: account {}, as of {}\ndevice authorized until {}",
        context.home.display(),
        restored.account,
        restored.created,
        grant.expires
    );
    let value = RestoreAnswer {
        account: restored.account,
        home: context.home.clone(),
        created: restored.created,
        media: restored.media,
        revokes: restored.revokes,
    };
    let media = value.media;
    context.output.answer(&value, text)?;
    if !media && arguments.file.is_some() {
        context.output.say(
            "warning: this backup was made with --no-media, so your posts are missing their \
             images, audio and video. The files are still in any full backup or exported site.",
        );
    }
    let advice = match restore_guard::behind(&home)? == Some(Behind::Own) {
        true => {
            "If the computer that made this backup is still in use, use only one of the two: \
             they share a device key. Start the node (`ourspace`) to sync posts published after \
             the backup. Publishing is paused until then, so that none of them are lost."
        }
        false if value.revokes.is_some() => {
            "This computer is now a new device on your account. Start the node (`ourspace`) to \
             sync posts published after the backup. It then revokes the device that made the \
             backup; `ourspace held` shows that, and can discard it."
        }
        false => {
            "This computer is now a new device on your account. Start the node (`ourspace`) to \
             sync posts published after the backup."
        }
    };
    context.output.say(advice);
    if !context.read_only_node()?.tokens().all()?.is_empty() {
        context.output.say(
            "The API tokens in this backup are suspended, in case you have revoked them since. \
             Enable those that you still use in Settings > Advanced > Apps.",
        );
    }
    Ok(ExitCode::SUCCESS)
}

fn restore_file(
    file: &Path,
    password: &PasswordArgs,
    old_device: OldDevice,
    context: &Context,
) -> Result<backup::Restored, Failure> {
    // Reading from a pipe would consume its first bytes.
    if file.is_file()
        && fs::File::open(file)
            .and_then(|file| for_phrase::is_one(&file))
            .unwrap_or(false)
    {
        return Err(Failure::usage(
            "your recovery phrase opens this backup: add `--mnemonic -`",
        ));
    }
    let question = "Backup password: ";
    let password = password.existing(context, question)?;
    let size = fs::metadata(file).map_or(0, |file| file.len());
    let bar = context.output.progress(size, "restoring");
    let opening = (password.as_str(), context.now()?);
    let restored = backup::restore(&context.home, file, opening, old_device, &mut |read| {
        bar.inc(read);
    })?;
    bar.finish_and_clear();
    Ok(restored)
}
