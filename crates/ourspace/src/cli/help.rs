//! The short `ourspace --help` and the full `ourspace help --all`. clap cannot group commands itself.

use std::ffi::OsString;

use clap::{Command, builder::StyledStr};

/// The commands of the short help.
const COMMON: [(&str, &[&str]); 5] = [
    ("Getting started", &["open", "init", "demo", "invite"]),
    (
        "Posting and reading",
        &[
            "post",
            "reply",
            "event",
            "timeline",
            "notifications",
            "search",
            "profile",
        ],
    ),
    (
        "People",
        &["follow", "friend", "message", "chat", "community", "pay"],
    ),
    ("Your data", &["backup", "restore", "import"]),
    ("Running", &["run", "stop", "status", "doctor"]),
];

const MORE: &str = "
Every command takes --json to print JSON, and --home DIR for another data directory.

Run `ourspace help COMMAND` for its options and examples.
Run `ourspace help --all` for all commands, options and exit codes.";

/// Each heading of the full help, with its commands.
const GROUPS: [(&str, &[&str]); 15] = [
    (
        "Getting started",
        &["open", "init", "demo", "whoami", "invite"],
    ),
    (
        "Running",
        &["run", "stop", "service", "phone", "host", "settings"],
    ),
    (
        "Posting",
        &[
            "post", "reply", "like", "repost", "vote", "event", "article", "drafts", "edit",
            "delete", "pin", "unpin", "profile", "website",
        ],
    ),
    (
        "Reading",
        &[
            "timeline",
            "notifications",
            "thread",
            "show",
            "reactions",
            "search",
            "hashtags",
            "reposts",
            "feed",
            "list",
            "bookmarks",
        ],
    ),
    (
        "Following",
        &["follow", "unfollow", "follows", "mirror", "purge"],
    ),
    ("Moderation", &["mute", "unmute", "blocklist"]),
    ("Finding people", &["contacts", "people", "preview", "pack"]),
    (
        "Bluesky, Mastodon and Nostr",
        &["connect", "connections", "disconnect"],
    ),
    (
        "Friends and messages",
        &["friend", "audience", "message", "chat", "community"],
    ),
    (
        "Payments and names",
        &["pay", "balance", "payments", "chain", "name"],
    ),
    (
        "Network",
        &[
            "status",
            "doctor",
            "peers",
            "tor",
            "gittorrent",
            "resolve",
            "publish",
        ],
    ),
    (
        "Account and data",
        &["password", "device", "import", "export", "verify", "repair"],
    ),
    (
        "Backup and recovery",
        &[
            "phrases",
            "backup",
            "backups",
            "restore",
            "held",
            "vault",
            "encryption",
            "guardians",
            "recover",
            "moves",
        ],
    ),
    ("Other apps", &["apps", "token"]),
    ("Other", &["completions", "man", "help"]),
];

/// The program's help, unless the arguments ask for that of a command.
pub(crate) fn of_program(program: Command, arguments: &[OsString]) -> Option<StyledStr> {
    if arguments
        .iter()
        .any(|word| program.find_subcommand(word).is_some())
    {
        return None;
    }
    let styles = program.get_styles();
    let header = *styles.get_header();
    let literal = *styles.get_literal();
    let mut template = "{about-with-newline}\n{usage-heading} {usage} [COMMAND]\n".to_owned();
    let is_full = arguments.iter().any(|word| word == "--all");
    for &(heading, names) in if is_full { &GROUPS[..] } else { &COMMON } {
        template.push_str(&format!("\n{header}{heading}:{header:#}\n"));
        for name in names {
            let about = program.find_subcommand(name).and_then(Command::get_about);
            let about = about.map_or("Show help for a command".to_owned(), ToString::to_string);
            template.push_str(&format!("  {literal}{name:<15}{literal:#}{about}\n"));
        }
    }
    template.push_str(if is_full {
        "\n{all-args}{after-help}"
    } else {
        MORE
    });
    // With its commands hidden, clap lists only the options.
    let program = program
        .help_template(template)
        .disable_help_subcommand(true);
    let mut program = program.mut_subcommands(|command| command.hide(true));
    Some(match arguments.iter().any(|word| word == "-h") {
        true => program.render_help(),
        false => program.render_long_help(),
    })
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::cli::commands::Arguments;

    #[test]
    fn every_command_is_listed_once_under_a_heading() {
        let help = |word: &str| of_program(Arguments::command(), &[word.into()]);
        let text = help("--all").unwrap().to_string();
        for command in Arguments::command().get_subcommands() {
            let line = format!(
                "\n  {:<15}{}\n",
                command.get_name(),
                command.get_about().unwrap()
            );
            assert_eq!(text.matches(&line).count(), 1, "{line} in {text}");
        }
        assert!(text.contains("\nPosting:\n  post "), "{text}");
        assert!(
            text.contains("--json") && !text.contains("Commands:"),
            "{text}"
        );
        assert!(help("post").is_none());
    }
}
