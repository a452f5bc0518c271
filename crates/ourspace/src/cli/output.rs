//! Command output: results on standard output as text or JSON, and progress on the terminal.

use std::{
    fmt::Display,
    io::{self, IsTerminal as _, Write as _},
};

use indicatif::{ProgressBar, ProgressStyle};
use serde::Serialize;

use crate::failure::Failure;

/// Writes a command's results and messages.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Output {
    json: bool,
}

impl Output {
    pub(crate) fn new(json: bool) -> Self {
        Self { json }
    }

    /// Prints a result: `value` as one JSON document, or else `text`.
    pub(crate) fn answer<T: Serialize>(
        &self,
        value: &T,
        text: impl Display,
    ) -> Result<(), Failure> {
        let mut document = if self.json {
            serde_json::to_string_pretty(value)?
        } else {
            text.to_string()
        };
        document.push('\n');
        self.raw(&document)
    }

    /// Like [`answer`](Self::answer), for a change that is already committed. If printing fails,
    /// the error says that the command succeeded.
    pub(crate) fn done<T: Serialize>(&self, value: &T, text: &str) -> Result<(), Failure> {
        match self.answer(value, text) {
            Err(Failure::Refused(error)) => Err(Failure::refused(format!(
                "the command succeeded ({text}), but {error}"
            ))),
            other => other,
        }
    }

    /// Writes `text` verbatim to standard output.
    pub(crate) fn raw(&self, text: &str) -> Result<(), Failure> {
        let mut out = io::stdout().lock();
        let written = out.write_all(text.as_bytes()).and_then(|()| out.flush());
        written.map_err(|error| match error.kind() {
            io::ErrorKind::BrokenPipe => Failure::Hangup,
            _ => Failure::refused(format!("could not write to standard output: {error}")),
        })
    }

    /// Writes essential text to standard error, propagating write errors.
    pub(crate) fn tell(&self, text: &str) -> Result<(), Failure> {
        let mut err = io::stderr().lock();
        err.write_all(text.as_bytes())?;
        err.flush()?;
        Ok(())
    }

    /// Prints a hint, warning or prompt to standard error.
    pub(crate) fn say(&self, text: impl Display) {
        // If standard error is closed, there is nowhere to report that.
        writeln!(io::stderr().lock(), "{text}").ok();
    }

    /// A counter for work of unknown length; drawn only in interactive use.
    pub(crate) fn counter(&self, what: &'static str) -> ProgressBar {
        if self.json || !io::stderr().is_terminal() {
            return ProgressBar::hidden();
        }
        let bar = ProgressBar::new_spinner().with_message(what);
        match ProgressStyle::with_template("{pos} {msg} {elapsed}") {
            Ok(style) => bar.with_style(style),
            Err(_) => bar,
        }
    }

    /// A progress bar; drawn only in interactive use.
    pub(crate) fn progress(&self, total: u64, what: &'static str) -> ProgressBar {
        if self.json || !io::stderr().is_terminal() {
            return ProgressBar::hidden();
        }
        let bar = ProgressBar::new(total).with_message(what);
        let style = ProgressStyle::with_template("{msg} {bar:30} {pos}/{len} {eta}");
        match style {
            Ok(style) => bar.with_style(style),
            Err(_) => bar,
        }
    }
}
