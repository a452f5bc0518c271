//! Arguments that must not appear in logs or error messages.

use std::{convert::Infallible, fmt, str::FromStr};

use zeroize::Zeroizing;

use crate::{cli::prompt, failure::Failure};

/// An argument that may be a secret; never printed.
#[derive(Clone)]
pub(crate) struct SecretArg(pub(super) Zeroizing<String>);

impl FromStr for SecretArg {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        Ok(Self(Zeroizing::new(text.to_owned())))
    }
}

impl fmt::Debug for SecretArg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("…")
    }
}

impl SecretArg {
    /// The argument, or standard input for `-`.
    pub(crate) fn or_stdin(&self, what: &str) -> Result<Zeroizing<String>, Failure> {
        match self.0.as_str() {
            "-" => prompt::piped(what),
            _ => Ok(self.0.clone()),
        }
    }

    /// Accepts only `-` (standard input), with no further arguments.
    pub(crate) fn check(given: Option<&Self>, rest: &[Self]) -> Result<(), Failure> {
        match given {
            _ if !rest.is_empty() => {}
            Some(word) if word.0.as_str() != "-" => {}
            _ => return Ok(()),
        }
        Err(Failure::usage(
            "phrases are not accepted as arguments, because other programs can read the command \
             line: use `--mnemonic -` and standard input (if that was a real phrase, treat it \
             as compromised)",
        ))
    }
}
