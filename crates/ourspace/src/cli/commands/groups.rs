//! Groups of subcommands that dispatch themselves.

use std::process::ExitCode;

use clap::Subcommand;

use super::{
    Outcome, apps, backup, backups, encryption, feed, guardians, held, moderation, moves, organize,
    phrases, recover, repair, token, vault,
};
use crate::cli::context::Context;

/// The commands that guard against loss, theft and damage.
#[derive(Debug, Subcommand)]
pub(crate) enum Recovery {
    /// Create an encrypted backup
    Backup(backup::Arguments),

    /// Write down the recovery phrase of an account made in the app
    Phrases(phrases::Arguments),
    /// Show or set up automatic backups
    Backups(backups::Arguments),
    /// List, send or discard what is waiting to be sent
    Held(held::Arguments),
    /// Encrypt your data on this computer
    Encryption(encryption::Arguments),
    /// Check your data and repair damage
    Repair(repair::Arguments),
    /// Choose whether your recovery phrase brings back your friends
    Vault(vault::Arguments),
    /// Split your successor phrase among friends
    Guardians(guardians::Arguments),
    /// Recover a lost account with its successor phrase or guardians' codes
    Recover(recover::Arguments),
    /// List, confirm or undo the moves of recovered accounts
    Moves(moves::Arguments),
}

impl Recovery {
    pub(super) fn run(&self, context: &Context) -> Outcome {
        match self {
            Self::Phrases(arguments) => phrases::run(arguments, context),
            Self::Backup(arguments) => backup::run(arguments, context),
            Self::Backups(arguments) => backups::run(arguments, context),
            Self::Held(arguments) => held::run(arguments, context),
            Self::Encryption(arguments) => encryption::run(arguments, context),
            Self::Repair(arguments) => repair::run(arguments, context),
            Self::Vault(arguments) => vault::run(arguments, context),
            Self::Guardians(arguments) => guardians::run(arguments, context),
            Self::Recover(arguments) => recover::run(arguments, context),
            Self::Moves(arguments) => moves::run(arguments, context),
        }
    }
}

/// The commands that choose what the user sees, and in which app.
#[derive(Debug, Subcommand)]
pub(crate) enum Personal {
    /// Read, build and share custom feeds
    Feed(feed::Arguments),
    #[command(flatten)]
    Organize(organize::Command),
    #[command(flatten)]
    Moderation(moderation::Command),
    /// Let Mastodon apps sign in
    Apps(apps::Arguments),
    /// Create, list or revoke API tokens and apps
    Token(token::Arguments),
}

impl Personal {
    pub(super) fn run(self, context: &Context) -> Outcome {
        match self {
            Self::Feed(arguments) => feed::run(arguments, context),
            Self::Organize(command) => organize::run(command, context),
            Self::Moderation(command) => moderation::run(command, context),
            Self::Apps(arguments) => apps::run(arguments, context),
            Self::Token(arguments) => token::run(arguments, context),
        }
        .map(|()| ExitCode::SUCCESS)
    }
}
