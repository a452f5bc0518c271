//! Groups the commands in `ourspace --help`, which clap cannot do itself.

use std::ffi::OsString;

use clap::{Command, builder::StyledStr};

/// Each heading with its commands.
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
            "post", "reply", "like", "repost", "vote", "article", "drafts", "edit", "delete",
            "pin", "unpin", "profile", "website",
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
        &["friend", "audience", "message", "chat"],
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
    for (heading, names) in GROUPS {
        template.push_str(&format!("\n{header}{heading}:{header:#}\n"));
        for name in names {
            let about = program.find_subcommand(name).and_then(Command::get_about);
            let about = about.map_or("Show help for a command".to_owned(), ToString::to_string);
            template.push_str(&format!("  {literal}{name:<15}{literal:#}{about}\n"));
        }
    }
    template.push_str("\n{all-args}{after-help}");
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
        let text = help("--help").unwrap().to_string();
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
