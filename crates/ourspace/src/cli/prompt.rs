//! Interactive terminal prompts.
//!
//! They are written to standard error, so that standard output contains only results.

use std::io::{self, BufRead as _, Read as _, Write as _};

use zeroize::Zeroizing;

use crate::failure::Failure;

/// Maximum input length, in bytes.
const MAX_INPUT_BYTES: u64 = 64 * 1024;

/// Prompts for a line, with echo.
pub(crate) fn line(question: &str) -> Result<Zeroizing<String>, Failure> {
    let mut err = io::stderr().lock();
    write!(err, "{question}")?;
    err.flush()?;
    let mut line = Zeroizing::new(String::new());
    let read = io::stdin()
        .lock()
        .take(MAX_INPUT_BYTES)
        .read_line(&mut line)?;
    if read == 0 {
        return Err(Failure::usage("input ended before the prompt was answered"));
    }
    Ok(Zeroizing::new(line.trim().to_owned()))
}

/// Prompts for a line, without echo.
pub(crate) fn hidden(question: &str) -> Result<Zeroizing<String>, Failure> {
    Ok(Zeroizing::new(rpassword::prompt_password(question)?))
}

/// Asks a yes/no question; the default is no.
pub(crate) fn yes(question: &str) -> Result<bool, Failure> {
    choose(&format!("{question} [y/N]"), Some(false))
}

/// Asks until the answer is yes or no, or is empty and has a default.
pub(crate) fn choose(question: &str, default: Option<bool>) -> Result<bool, Failure> {
    loop {
        match line(&format!("{question} "))?.to_lowercase().as_str() {
            "y" | "yes" => return Ok(true),
            "n" | "no" => return Ok(false),
            "" if let Some(default) = default => return Ok(default),
            _ => writeln!(io::stderr().lock(), "Please answer y or n.")?,
        }
    }
}

/// Reads all of piped standard input; `what` describes it in errors.
pub(crate) fn piped(what: &str) -> Result<Zeroizing<String>, Failure> {
    let mut bytes = Zeroizing::new(Vec::new());
    io::stdin()
        .lock()
        .take(MAX_INPUT_BYTES)
        .read_to_end(&mut bytes)?;
    ourspace_wallet::pasted::text(&bytes).ok_or_else(|| {
        Failure::refused(format!(
            "could not read {what} from standard input: it is not valid UTF-8"
        ))
    })
}

/// Strips the byte order mark that some editors add.
pub(crate) fn without_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}
