//! `ourspace contacts`: finds people by email address or phone number, and lets them find you.

use std::{
    fs::File,
    io::{self, Read as _},
    path::{Path, PathBuf},
    process::ExitCode,
    thread::sleep,
    time::{Duration, Instant},
};

use clap::{Args, Subcommand};
use ourspace_node::{
    api::Node,
    people::contacts::{
        ContactError, ContactMatch, ContactStatus, FileError, Identifier, IdentifierError,
        ImportReport, MAX_FILE_BYTES, Region, SearchState,
    },
};
use ourspace_web::Explain;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{counted, harmless},
        prompt,
    },
    failure::Failure,
};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// How long a change waits for its entries to be stored by other nodes.
const PUBLISH_WAIT: Duration = Duration::from_secs(5);
/// How long a search waits for a first peer.
const OFFLINE_WAIT: Duration = Duration::from_secs(15);
/// The skipped values that are printed.
const PROBLEMS: usize = 10;

#[derive(Debug, Args)]
#[command(after_help = "\
Your address book stays on this computer. Two people find each other when each has run
`contacts me` and has the other in their address book. They need not be online together.

Examples:
  ourspace contacts me ada@example.org
  ourspace contacts me +12025550143
  ourspace contacts import contacts.vcf --region US
  ourspace contacts find
  ourspace contacts find grace@example.org
  ourspace contacts me ada@example.org --withdraw
  ourspace contacts delete")]
pub(crate) struct Arguments {
    /// Country of phone numbers without a country code, e.g. US [default: that of your own number]
    #[arg(long, global = true, value_name = "CC")]
    region: Option<Region>,
    #[command(subcommand)]
    action: Option<Action>,
}

/// An identifier may be several words, because phone numbers have spaces.
#[derive(Subcommand)]
enum Action {
    /// Let your contacts find you by an email address or phone number
    Me {
        /// Your email address or phone number [default: show the current ones]
        #[arg(value_name = "IDENTIFIER")]
        words: Vec<String>,
        /// Let anyone who knows or guesses it find you, not only people in your address book
        #[arg(long, requires = "words")]
        anyone: bool,
        /// Stop being findable by it
        #[arg(
            long,
            visible_alias = "remove",
            requires = "words",
            conflicts_with = "anyone"
        )]
        withdraw: bool,
        /// Don't ask for confirmation
        #[arg(long, short)]
        yes: bool,
    },
    /// Add the contacts of a vCard or CSV file to your address book
    Import {
        /// The file, or - for standard input
        file: PathBuf,
    },
    /// Search for your contacts, or for one email address or phone number
    Find {
        /// Search only for this, without adding it to your address book
        #[arg(value_name = "IDENTIFIER")]
        words: Vec<String>,
        /// Start the search in the background, and show the matches so far
        #[arg(long, conflicts_with = "words")]
        no_wait: bool,
    },
    /// List the matches that have been found, without searching
    Matches,
    /// List your address book
    List,
    /// Remove one email address or phone number from your address book
    Remove {
        /// The email address or phone number
        #[arg(value_name = "IDENTIFIER", required = true)]
        words: Vec<String>,
    },
    /// Delete your address book and its matches
    #[command(visible_alias = "clear")]
    Delete,
}

impl std::fmt::Debug for Action {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Action(..)")
    }
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let parse = |words: &[String]| identifier(&node, words, arguments.region);
    let done = match &arguments.action {
        Some(Action::Import { file }) => return import(context, &node, file, arguments.region),
        Some(Action::Find { words, no_wait }) if words.is_empty() => {
            return find(context, &node, !no_wait);
        }
        Some(Action::Find { words, .. }) => return find_one(context, &node, &parse(words)?),
        Some(Action::Matches) => {
            return print_matches(
                context,
                &node.snapshot()?.contact_matches()?,
                "no matches yet",
            );
        }
        Some(Action::List) => return list(context, &node),
        Some(Action::Me {
            words,
            withdraw: true,
            ..
        }) => node
            .address_book()
            .withdraw(&parse(words)?)
            .map(|()| "withdrawn")?,
        Some(Action::Me {
            words, anyone, yes, ..
        }) if !words.is_empty() => {
            let identifier = parse(words)?;
            if *anyone {
                context.output.say(format!(
                    "warning: {}",
                    Explain::english().findable_warning()
                ));
                if !yes && context.can_ask() && !prompt::yes("Let anyone find you by it?")? {
                    return Err(Failure::refused("canceled; nothing was changed"));
                }
            }
            node.address_book()
                .be_findable(&identifier, *anyone)
                .map(|()| "saved")?
        }
        Some(Action::Remove { words }) => node
            .address_book()
            .delete(Some(&parse(words)?))
            .map(|()| "removed")?,
        Some(Action::Delete) => node
            .address_book()
            .delete(None)
            .map(|()| "deleted your address book")?,
        Some(Action::Me { .. }) | None => return show(context, &node.address_book().status()?),
    };
    if !context.json {
        context.output.say(done);
    }
    show(context, &published(context, &node)?)
}

fn identifier(
    node: &Node,
    words: &[String],
    region: Option<Region>,
) -> Result<Identifier, Failure> {
    if words
        .iter()
        .filter(|word| Identifier::is_meant(word))
        .count()
        > 1
    {
        return Err(Failure::usage(
            "give one email address or phone number at a time",
        ));
    }
    node.address_book()
        .identifier(&words.join(" "), region)
        .map_err(|error| match error {
            ContactError::Identifier(IdentifierError::NoRegion) => {
                Failure::usage(format!("{error} with --region"))
            }
            ContactError::Identifier(error) => Failure::usage(error.to_string()),
            error => error.into(),
        })
}

/// The status, once the daemon has published a small change.
fn published(context: &Context, node: &Node) -> Result<ContactStatus, Failure> {
    context.notify_daemon()?;
    let deadline = Instant::now() + PUBLISH_WAIT;
    loop {
        let status = node.address_book().status()?;
        let is_done =
            status.unpublished + status.withdrawing == 0 || status.state != SearchState::Running;
        if is_done || Instant::now() >= deadline {
            return Ok(status);
        }
        sleep(POLL_INTERVAL);
    }
}

fn show(context: &Context, status: &ContactStatus) -> Outcome {
    let audience = |anyone| {
        if anyone {
            "anyone who knows it"
        } else {
            "mutual contacts"
        }
    };
    let me = status.me.iter().map(|me| {
        format!(
            "{}: findable by {}",
            harmless(&me.identifier),
            audience(me.anyone)
        )
    });
    let mut lines: Vec<String> = me.collect();
    if lines.is_empty() {
        lines.push("nobody can find you by email address or phone number; see `ourspace contacts me --help`".to_owned());
    }
    lines.push(match status.contacts {
        0 => {
            "your address book is empty; add to it with `ourspace contacts import FILE`".to_owned()
        }
        contacts => format!("{} in your address book", counted(contacts, "contact")),
    });
    lines.extend(Explain::english().contact_progress(status));
    context.output.answer(status, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn read(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    match path.to_str() {
        Some("-") => io::stdin()
            .take(MAX_FILE_BYTES + 1)
            .read_to_end(&mut bytes)?,
        _ => File::open(path)?
            .take(MAX_FILE_BYTES + 1)
            .read_to_end(&mut bytes)?,
    };
    Ok(bytes)
}

fn import(context: &Context, node: &Node, path: &Path, region: Option<Region>) -> Outcome {
    let bytes = read(path)
        .map_err(|error| Failure::refused(format!("could not read {}: {error}", path.display())))?;
    let report = node
        .address_book()
        .import(&bytes, region)
        .map_err(|error| match error {
            ContactError::File(FileError::NothingValid(_, IdentifierError::NoRegion)) => {
                Failure::refused(format!("{error} with --region"))
            }
            error => error.into(),
        })?;
    warn(context, &report);
    let region = report
        .region
        .as_ref()
        .map(|region| format!(" (region {region})"));
    let text = format!(
        "imported {}{}; search for them with `ourspace contacts find`",
        counted(report.contacts as u64, "contact"),
        region.unwrap_or_default()
    );
    context.output.done(&report, &text)?;
    Ok(ExitCode::SUCCESS)
}

fn warn(context: &Context, report: &ImportReport) {
    let say = |text: String| context.output.say(format!("warning: {text}"));
    for problem in report.problems.iter().take(PROBLEMS) {
        let flag = if problem.reason == IdentifierError::NoRegion {
            " with --region"
        } else {
            ""
        };
        say(format!(
            "line {}: skipped \"{}\": {}{flag}",
            problem.line,
            harmless(&problem.value),
            problem.reason
        ));
    }
    if report.skipped > PROBLEMS {
        say(format!("skipped {} more", report.skipped - PROBLEMS));
    }
    if let Some(encoding) = report.guessed_encoding {
        say(format!(
            "the file is not UTF-8 and was read as {encoding}; if names look wrong, save it as UTF-8"
        ));
    }
}

fn list(context: &Context, node: &Node) -> Outcome {
    let book = node.snapshot()?.address_book(usize::MAX)?;
    let lines: Vec<String> = book
        .iter()
        .map(|one| format!("{}: {}", one.name, one.identifiers.join(", ")))
        .collect();
    let text = if lines.is_empty() {
        "your address book is empty".to_owned()
    } else {
        lines.join("\n")
    };
    context.output.answer(&book, harmless(&text))?;
    Ok(ExitCode::SUCCESS)
}

fn find(context: &Context, node: &Node, waits: bool) -> Outcome {
    let status = node.address_book().status()?;
    if waits || !status.searching {
        node.address_book().find_all()?;
        context.notify_daemon()?;
    }
    let status = if waits {
        wait(context, node)?
    } else {
        node.address_book().status()?
    };
    for line in Explain::english().contact_progress(&status) {
        context.output.say(line);
    }
    let nothing = match (status.contacts, status.me.is_empty()) {
        (0, _) => "your address book is empty; add to it with `ourspace contacts import FILE`",
        (_, true) => {
            "no matches; most people can be found only by mutual contacts, so run `ourspace contacts me` first"
        }
        (_, false) => "no matches yet; you will be notified when a contact joins",
    };
    print_matches(context, &node.snapshot()?.contact_matches()?, nothing)
}

fn wait(context: &Context, node: &Node) -> Result<ContactStatus, Failure> {
    let bar = context
        .output
        .progress(0, "searching (continues in the background after Ctrl-C)");
    let mut online = Instant::now();
    loop {
        let status = node.address_book().status()?;
        bar.set_length(status.total);
        bar.set_position(status.done);
        let problem = match status.state {
            _ if status.done == status.total => {
                bar.finish_and_clear();
                return Ok(status);
            }
            SearchState::Stopped => Some(ContactError::NotRunning),
            SearchState::LowMemory => Some(ContactError::LowMemory),
            SearchState::Offline => {
                (online.elapsed() > OFFLINE_WAIT).then_some(ContactError::Offline)
            }
            SearchState::Running => {
                online = Instant::now();
                None
            }
        };
        if let Some(problem) = problem {
            bar.finish_and_clear();
            return Err(Failure::refused(format!(
                "{problem}; the search continues then, and `ourspace contacts matches` shows the matches so far"
            )));
        }
        sleep(POLL_INTERVAL * (1 + u32::try_from(status.total / 200).unwrap_or(9).min(9)));
    }
}

fn find_one(context: &Context, node: &Node, identifier: &Identifier) -> Outcome {
    let nothing = "no match: they have no account, or have not made themselves findable to you";
    print_matches(context, &node.address_book().find(identifier)?, nothing)
}

fn print_matches(context: &Context, matches: &[ContactMatch], nothing: &str) -> Outcome {
    let line = |one: &ContactMatch| {
        let notes = [
            (one.mutual, ", has you in their address book"),
            (one.following, ", followed"),
            (
                one.conflict,
                "; CONFLICT: several accounts claim this, so trust none until you have asked",
            ),
        ];
        let notes: String = notes
            .iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, note)| *note)
            .collect();
        format!(
            "{} claims to be {} ({}){notes}",
            one.account,
            one.contact,
            one.identifiers.join(", ")
        )
    };
    let text = match matches {
        [] => nothing.to_owned(),
        _ => format!(
            "{}\n\n{}\nSee an account with `ourspace preview ADDRESS`, and follow it with `ourspace follow ADDRESS`.",
            matches.iter().map(line).collect::<Vec<_>>().join("\n"),
            Explain::english().match_caveat()
        ),
    };
    context.output.answer(&matches, harmless(&text))?;
    Ok(ExitCode::SUCCESS)
}
