//! Interactive terminal prompts.
//!
//! They are written to standard error, so that standard output contains only results.

use std::io::{self, BufRead as _, Read as _, Write as _};

use zeroize::Zeroizing;

use crate::failure::Failure;

/// What a person types or pastes at once is shorter than this.
const LONGEST: u64 = 64 * 1024;

/// Asks for a line that is shown as it is typed.
pub(crate) fn line(question: &str) -> Result<Zeroizing<String>, Failure> {
    let mut err = io::stderr().lock();
    write!(err, "{question}")?;
    err.flush()?;
    let mut line = Zeroizing::new(String::new());
    let read = io::stdin().lock().take(LONGEST).read_line(&mut line)?;
    if read == 0 {
        return Err(Failure::usage("input ended before the prompt was answered"));
    }
    Ok(Zeroizing::new(line.trim().to_owned()))
}

/// Asks for a line that is not shown.
pub(crate) fn hidden(question: &str) -> Result<Zeroizing<String>, Failure> {
    Ok(Zeroizing::new(rpassword::prompt_password(question)?))
}

/// Asks a question that is answered by yes or no; an empty answer is no.
pub(crate) fn yes(question: &str) -> Result<bool, Failure> {
    loop {
        match line(&format!("{question} [y/N] "))?.to_lowercase().as_str() {
            "y" | "yes" => return Ok(true),
            "" | "n" | "no" => return Ok(false),
            _ => writeln!(io::stderr().lock(), "Please answer y or n.")?,
        }
    }
}

/// All of standard input, where nobody sits at it; `what` is expected there.
pub(crate) fn piped(what: &str) -> Result<Zeroizing<String>, Failure> {
    let mut bytes = Zeroizing::new(Vec::new());
    io::stdin().lock().take(LONGEST).read_to_end(&mut bytes)?;
    ourspace_wallet::pasted::text(&bytes).ok_or_else(|| {
        Failure::refused(format!(
            "could not read {what} from standard input: it is not valid UTF-8"
        ))
    })
}

/// A text without the byte order mark that some editors put before it.
pub(crate) fn without_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}
