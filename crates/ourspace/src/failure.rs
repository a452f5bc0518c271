//! Command failures: an actionable message on standard error, and an exit code.

use std::{
    io::{self, Write as _},
    process::ExitCode,
};

use clap::error::ErrorKind;
use ourspace_daemon::error::Describe as _;
use ourspace_node::{
    api::FollowsError, reading::item_ref::WhichError, sync::webfeeds::WebFeedError,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::json;

/// Exit code for a usage error.
pub(crate) const USAGE: u8 = 2;
/// Exit code for a rejected or failed command.
pub(crate) const REFUSED: u8 = 1;

/// A command's error.
#[derive(Debug)]
pub(crate) enum Failure {
    /// Exit code 2: conflicting arguments or missing user input.
    Usage(String),
    /// Exit code 1: it was refused or failed.
    Refused(anyhow::Error),
    /// The output pipe was closed, which is not an error.
    Hangup,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct ErrorOutput {
    /// What went wrong and what to do.
    error: String,
    /// The exit code: 1 if refused or failed, 2 for a usage error.
    #[schemars(extend("enum" = [1, 2]))]
    code: u8,
}

impl Failure {
    /// A usage error (exit code 2).
    pub(crate) fn usage(text: impl Into<String>) -> Self {
        Self::Usage(text.into())
    }

    /// Condenses a clap error to one line, without the usage text.
    pub(crate) fn arguments(error: &clap::Error) -> Self {
        if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
            return Self::usage("missing command: use --help to list the commands");
        }
        let text = error.to_string();
        let said = text.split("\n\nUsage:").next().unwrap_or_default();
        let said = said
            .split("\n\nFor more information")
            .next()
            .unwrap_or_default();
        let words: Vec<&str> = said
            .trim_start_matches("error:")
            .split_whitespace()
            .collect();
        Self::Usage(words.join(" "))
    }

    /// A failure with a custom message (exit code 1).
    pub(crate) fn refused(text: impl Into<String>) -> Self {
        Self::Refused(anyhow::Error::msg(text.into()))
    }

    /// The one-line error message.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Usage(text) => text.clone(),
            Self::Refused(error) => error.describe(),
            Self::Hangup => String::new(),
        }
    }

    /// Prints the error to standard error, as one line or one JSON object.
    pub(crate) fn report(&self, as_json: bool) -> ExitCode {
        let (text, code) = match self {
            Self::Usage(_) => (self.text(), USAGE),
            Self::Refused(_) => (self.text(), REFUSED),
            Self::Hangup => return ExitCode::SUCCESS,
        };
        let line = if as_json {
            json!(ErrorOutput { error: text, code }).to_string()
        } else {
            format!("error: {text}")
        };
        // If standard error is closed, there is nowhere to report that.
        writeln!(io::stderr().lock(), "{line}").ok();
        ExitCode::from(code)
    }
}

impl<E: Into<anyhow::Error>> From<E> for Failure {
    fn from(error: E) -> Self {
        let error = match error.into().downcast::<FollowsError>() {
            Ok(FollowsError::Web(error)) => error.into(),
            Ok(error) => error.into(),
            Err(error) => error,
        };
        // A malformed value is a usage error for any option.
        if let Some(form @ WhichError::Form(_)) = error.downcast_ref() {
            return Self::Usage(form.to_string());
        }
        if let Some(
            address @ (WebFeedError::Address(_)
            | WebFeedError::Private(_)
            | WebFeedError::Secret(_)),
        ) = error.downcast_ref()
        {
            return Self::Usage(address.to_string());
        }
        match error.downcast_ref::<io::Error>() {
            Some(pipe) if pipe.kind() == io::ErrorKind::BrokenPipe => Self::Hangup,
            _ => Self::Refused(error),
        }
    }
}
