//! Hints for commands that people expect from other programs.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};

/// The commands that people try, separated by commas, and the one that does it.
const HINTS: [(&str, &str); 19] = [
    (
        "send,chat send,chat post,group send,groups send",
        "message send WHO TEXT",
    ),
    ("chat read,group read,groups read", "message list WHO"),
    ("schedule", "post --at TIME TEXT"),
    ("forward", "message forward WHO ID TO"),
    ("chat invite,chat link", "invite create --group GROUP"),
    (
        "message archive,chat archive",
        "message settings WHO --archive",
    ),
    ("message pin,chat pin", "message settings WHO --pin"),
    ("inbox", "message"),
    ("mirror add", "host add CODE"),
    ("mirror remove", "host remove"),
    ("mirror pair", "host pair"),
    ("block", "purge ADDRESS"),
    ("unblock", "purge ADDRESS --undo"),
    ("signup,register", "init"),
    ("login,start", "open"),
    ("tweet,toot,write", "post TEXT"),
    ("boost,retweet", "repost POST"),
    ("wallet", "balance"),
    ("version", "--version"),
];

/// The arguments that are not options.
fn words(arguments: &[OsString]) -> Vec<&str> {
    let mut words = Vec::new();
    let mut rest = arguments.iter();
    while let Some(word) = rest.next() {
        if word == "--home" {
            rest.next();
        }
        words.extend(word.to_str().filter(|word| !word.starts_with('-')));
    }
    words
}

/// A better message than clap's for arguments that it has refused.
pub(crate) fn for_refused(arguments: &[OsString]) -> Option<String> {
    let words = words(arguments);
    HINTS.iter().find_map(|(tried, command)| {
        let tried = tried
            .split(',')
            .find(|one| words.starts_with(&Vec::from_iter(one.split(' '))))?;
        Some(format!(
            "there is no command `{tried}`; use `ourspace {command}`"
        ))
    })
}

/// Whether clap has refused `help --all`, because its own `help` takes only commands.
pub(crate) fn is_full_help(error: &clap::Error) -> bool {
    error.kind() == ErrorKind::InvalidSubcommand
        && matches!(error.get(ContextKind::InvalidSubcommand), Some(ContextValue::String(word)) if word == "--all")
}
