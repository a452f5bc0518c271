//! `ourspace backups`: shows, starts or stops automatic backups.

use std::{
    path::{self, PathBuf},
    process::ExitCode,
};

use clap::{Args, Subcommand};
use ourspace_node::recovery::backup::{BackupSchedule, ScheduleOptions};

use super::Outcome;
use crate::{
    cli::{context::Context, format::local_date, password::PasswordArgs},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
With no subcommand, shows the folder and the date of the last backup.

Examples:
  ourspace backups on /media/usb/ourspace
  ourspace backups")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Back up to a folder now, and once a day while the node runs
    #[command(after_help = "\
The backups open with your account password. Restore one with `ourspace restore FILE`.

Examples:
  ourspace backups on /media/usb/ourspace --keep 14 --no-media")]
    On {
        /// An existing folder, ideally on another disk [default: the one that `ourspace backups` suggests]
        folder: Option<PathBuf>,
        /// How many backups to keep
        #[arg(long, value_name = "N", default_value_t = 7)]
        keep: usize,
        /// Leave out images, audio, video and the files of messages
        #[arg(long)]
        no_media: bool,
        #[command(flatten)]
        password: PasswordArgs,
    },
    /// Stop automatic backups; the existing ones stay
    #[command(after_help = "Examples:\n  ourspace backups off")]
    Off,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    match &arguments.action {
        None => {}
        Some(Action::Off) => context.node()?.recovery().stop_backups()?,
        Some(Action::On {
            folder,
            keep,
            no_media,
            password,
        }) => {
            let folder = folder.clone().or_else(ScheduleOptions::suggested_folder);
            let folder = folder.ok_or_else(|| Failure::usage("name a folder for the backups"))?;
            let password = match context.read_only_node()?.access().has_password() {
                true => password
                    .existing(context, "Account password (used to encrypt the backups): ")?,
                false => password.new_password(context, "Choose a password for the backups: ")?,
            };
            let mut options = ScheduleOptions::new(path::absolute(folder)?);
            (options.keep, options.media) = (*keep, !no_media);
            context
                .node()?
                .recovery()
                .schedule_backups(options, &password)?;
        }
    }
    let state = context.read_only_node()?.snapshot()?.backups()?;
    context.output.answer(&state, describe(&state))?;
    Ok(ExitCode::SUCCESS)
}

/// The state of backups, in one line.
pub(super) fn describe(state: &BackupSchedule) -> String {
    let last = state
        .last
        .as_deref()
        .map_or("no backup yet".to_owned(), |date| {
            format!("last backup {}", local_date(date))
        });
    match (&state.automatic, &state.problem) {
        (None, _) if let Some(folder) = &state.suggested_folder => format!(
            "{last}; `ourspace backups on [FOLDER]` turns on automatic backups, by default to {}",
            folder.display()
        ),
        (None, _) => format!("{last}; turn on automatic backups with `ourspace backups on FOLDER`"),
        (Some(_), Some(problem)) => format!("{last}; the last automatic one failed: {problem}"),
        (Some(options), None) => format!(
            "{last}; daily to {}, keeping {}",
            options.folder.display(),
            options.keep
        ),
    }
}
