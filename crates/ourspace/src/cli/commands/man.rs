//! `ourspace man DIR`: writes a man page for the program and for each command.

use std::{fs, path::PathBuf, process::ExitCode};

use anyhow::Context as _;
use clap::{Args, CommandFactory as _};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::cli::context::Context;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  ourspace man ~/.local/share/man/man1")]
pub(crate) struct Arguments {
    /// Directory to write the pages to
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Answer {
    /// Their directory.
    folder: String,
}

pub(crate) fn run(Arguments { folder }: &Arguments, context: &Context) -> Outcome {
    let name = folder.display().to_string();
    fs::create_dir_all(folder)
        .and_then(|()| clap_mangen::generate_to(super::Arguments::command(), folder))
        .with_context(|| format!("could not write to {name}"))?;
    context.output.done(
        &Answer {
            folder: name.to_string(),
        },
        &format!("wrote the man pages to {name}"),
    )?;
    Ok(ExitCode::SUCCESS)
}
