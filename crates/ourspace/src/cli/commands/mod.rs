//! The subcommands, one module each, and their clap definitions.

use std::process::ExitCode;

use clap::{CommandFactory as _, Parser, Subcommand};
use ourspace_daemon::control;

use self::groups::{Personal, Recovery};
use crate::{
    cli::{
        context::{Context, Global},
        unlock::unlock,
    },
    failure::Failure,
};

mod apps;
mod article;
mod audience;
mod backup;
mod backups;
mod balance;
mod chain;
mod chat;
mod community;
mod completions;
mod connect;
mod contacts;
mod delete;
mod demo;
mod device;
mod doctor;
mod edit;
mod encryption;
mod event;
mod export;
mod feed;
mod follow;
mod follows;
mod friend;
mod gittorrent;
mod groups;
mod guardians;
mod held;
mod host;
mod import;
mod init;
mod interact;
mod invitation;
mod invite;
mod man;
mod message;
mod mirror;
mod moderation;
mod moves;
mod name;
mod notifications;
mod open;
mod operator;
mod organize;
mod pack;
mod password;
mod pay;
mod payments;
mod peers;
mod people;
mod phone;
mod phone_alerts;
mod phrases;
mod post;
mod posted;
mod profile;
mod publish;
mod purge;
mod recover;
mod repair;
mod resolve;
mod restore_mirror;
mod run;
#[cfg(test)]
mod schemas;
mod search;
mod service;
mod show;
mod status;
mod stop;
mod thread;
mod timeline;
mod token;
mod tor;
mod unfollow;
mod vault;
mod verify;
mod website;
mod whoami;

/// A command's result: an exit code or an error.
pub(crate) type Outcome = Result<ExitCode, Failure>;

const NOTES: &str = "\
Exit codes:
  0  Success
  1  The command failed or was refused, e.g. a bad file, post, code or signature
  2  Usage error: unknown option, malformed value, conflicting options or missing input

Set OURSPACE_LOG=debug for detailed logs on standard error, OURSPACE_DNS=IP:PORT for another
DNS server, or OURSPACE_LOCAL=1 to keep payments and name lookups on this computer.";

/// A peer-to-peer social network with no servers.
///
/// With no command, starts your node and prints a link to the web app.
#[derive(Debug, Parser)]
#[command(
    name = "ourspace",
    version,
    about,
    long_about,
    propagate_version = true,
    after_help = NOTES
)]
pub(crate) struct Arguments {
    #[command(flatten)]
    pub(crate) global: Global,
    #[command(flatten)]
    pub(crate) run: run::Arguments,
    #[command(subcommand)]
    pub(crate) command: Option<Command>,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Create an account, or use an existing one
    Init(init::Arguments),
    /// Show your account address and device
    Whoami(whoami::Arguments),
    /// Show your invite link and QR code
    Invite(invite::Arguments),
    /// Publish a post, reply, quote, repost or like
    Post(Box<post::Arguments>),
    #[command(flatten)]
    Interact(interact::Command),
    #[command(flatten)]
    Articles(article::Command),
    /// Post, answer and list events
    #[command(aliases = ["events"])]
    Event(Box<event::Arguments>),
    /// Found, show and moderate communities
    #[command(aliases = ["communities"])]
    Community(Box<community::Arguments>),
    /// Edit a post
    Edit(edit::Arguments),
    /// Delete posts
    Delete(delete::Arguments),
    /// Show or edit your profile
    Profile(Box<profile::Arguments>),
    /// Show your timeline, newest first
    #[command(aliases = ["home"])]
    Timeline(timeline::Arguments),
    /// Show your notifications
    Notifications(notifications::Arguments),
    /// Show a post and its replies
    Thread(thread::Arguments),
    /// Show posts by ID or link
    Show(show::Arguments),
    /// Search posts
    Search(search::Arguments),
    /// Start the node and the web app (default command)
    #[command(mut_args(run::with_environment))]
    Run(run::Arguments),
    /// Open the app in your browser, starting the node if needed
    Open(open::Arguments),
    /// Stop the running node
    Stop(stop::Arguments),
    /// Start the node at login
    Service(service::Arguments),
    /// Pair a phone, and list or revoke signed-in browsers
    Phone(phone::Arguments),
    /// Stay online through an always-on mirror, or manage one
    Host(host::Arguments),
    #[command(flatten)]
    Connections(connect::Command),
    /// Change your password
    Password(password::Arguments),
    /// Follow an account or a web feed
    Follow(follow::Arguments),
    /// Unfollow an account or a web feed
    Unfollow(unfollow::Arguments),
    /// List the accounts and web feeds you follow
    #[command(aliases = ["following"])]
    Follows(follows::Arguments),
    /// Find people by email address or phone number
    Contacts(contacts::Arguments),
    /// Suggest accounts to follow
    People(people::Arguments),
    /// Show an account's newest posts without following it
    Preview(people::PreviewArguments),
    /// List, share or follow starter packs
    Pack(pack::Arguments),
    /// List, add or remove friends
    #[command(aliases = ["friends"])]
    Friend(friend::Arguments),
    /// List or edit groups of friends to post to
    Audience(audience::Arguments),
    /// Send and read direct messages
    #[command(aliases = ["dm", "msg", "messages"])]
    Message(message::Arguments),
    /// Create, join and manage group chats
    #[command(aliases = ["group", "groups"])]
    Chat(chat::Arguments),
    /// Send money to an account, or tip a post
    Pay(pay::Arguments),
    /// Show your balances, and how to receive money
    Balance(balance::Arguments),
    /// List your payments and the tips you received
    Payments(payments::Arguments),
    /// List or edit networks, RPC endpoints and tokens
    Chain(chain::Arguments),
    /// Check or claim a domain or ENS name
    Name(name::Arguments),
    /// Look up an account's latest signed record
    Resolve(resolve::Arguments),
    /// Announce your feed to the network again
    Publish(publish::Arguments),
    /// List connected peers, or connect to one
    Peers(peers::Arguments),
    /// Show Tor's status, or turn it on or off
    Tor(tor::Arguments),
    /// Show GitTorrent's status, turn it on or off, or get magnet links
    Gittorrent(gittorrent::Arguments),
    /// Show or change storage for mirrored feeds
    Mirror(mirror::Arguments),
    /// Block an account or file and delete its data
    Purge(purge::Arguments),
    /// Try OurSpace with five local demo accounts
    Demo(demo::Arguments),
    /// Check for problems and suggest fixes
    Doctor(doctor::Arguments),
    /// Show account, storage and network status
    Status(status::Arguments),
    /// Import posts from a feed or an archive
    Import(import::Arguments),
    /// Set up and publish your blog
    Website(website::Arguments),
    /// Export your signed feed as static files
    Export(export::Arguments),
    /// Verify your data or an exported feed, offline
    Verify(verify::Arguments),
    /// List, link, renew and revoke devices
    #[command(aliases = ["devices"])]
    Device(device::Arguments),
    /// Restore from a backup
    Restore(backup::RestoreArguments),
    #[command(flatten)]
    Recovery(Recovery),
    #[command(flatten)]
    Personal(Personal),
    /// Generate shell completions
    Completions(completions::Arguments),
    /// Generate man pages
    Man(man::Arguments),
}

/// Selects the command, defaulting to `run`. Only `run` accepts its options before the command
/// name.
fn chosen(arguments: Arguments) -> Result<Command, Failure> {
    let nothing = run::Arguments::default();
    match arguments.command {
        None => Ok(Command::Run(arguments.run)),
        Some(Command::Run(after)) if after == nothing => Ok(Command::Run(arguments.run)),
        Some(command) if arguments.run == nothing => Ok(command),
        Some(_) => Err(Failure::usage(
            "options for `run` were given before the command: move them after `run`, or remove \
             them",
        )),
    }
}

/// On a mirror-only node, refuses the commands that need an account.
fn check_mirror(command: Command, context: &Context) -> Result<Command, Failure> {
    use Command::{
        Completions, Doctor, Follows, Host, Init, Man, Mirror, Open, Peers, Purge,
        Recovery as Other, Resolve, Run, Service, Status, Stop, Timeline, Tor, Verify,
    };
    match command {
        Completions(_)
        | Doctor(_)
        | Follows(_)
        | Host(_)
        | Init(_)
        | Man(_)
        | Mirror(_)
        | Open(_)
        | Peers(_)
        | Purge(_)
        | Resolve(_)
        | Run(_)
        | Service(_)
        | Stop(_)
        | Timeline(_)
        | Tor(_)
        | Other(Recovery::Repair(_)) => Ok(command),
        Verify(ref arguments) if arguments.has_target() => Ok(command),
        _ if !context.is_mirror_only() => Ok(command),
        Status(_) => Ok(Host(host::Arguments::default())),
        _ => Err(ourspace_node::hosting::HostError::MirrorOnly.into()),
    }
}

/// Unlocks the data directory if the command uses it.
fn unlock_for(command: &Command, context: &Context) -> Result<(), Failure> {
    use Command::{
        Completions, Demo, Doctor, Man, Open, Recovery as Other, Restore, Run, Service, Stop,
        Verify,
    };
    let required = match command {
        Completions(_) | Demo(_) | Man(_) | Open(_) | Restore(_) | Service(_) | Stop(_) => {
            return Ok(());
        }
        // A node asks in the browser, and the others work without the key or explain its lack.
        Run(_) | Doctor(_) | Verify(_) | Other(Recovery::Encryption(_)) => false,
        _ => true,
    };
    unlock(context, Arguments::command, required)
}

/// Runs a command.
pub(crate) fn run(arguments: Arguments, context: &Context) -> Outcome {
    let command = chosen(arguments)?;
    unlock_for(&command, context)?;
    let command = check_mirror(command, context)?;
    let told = match &command {
        // It may run for weeks, so print warnings first.
        Command::Run(_) => {
            warn(context);
            true
        }
        // The user should know before they post.
        Command::Post(_)
            if context
                .open_reader()
                .is_ok_and(|home| home.is_copy().unwrap_or(false)) =>
        {
            warn(context);
            true
        }
        // Its output already includes the warnings.
        Command::Status(_) | Command::Recovery(Recovery::Held(_)) => true,
        // Local warnings would be mistaken for part of the other feed's report.
        Command::Verify(arguments) => arguments.has_target(),
        _ => false,
    };
    // It changes nothing, and must not wait for a node that it found unresponsive.
    let is_diagnosis = matches!(command, Command::Doctor(_));
    let done = dispatch(command, context)?;
    // The change is made, and the daemon also detects it by itself, so this is not a failure.
    if let Err(failure) = context.notify_daemon() {
        tracing::debug!(error = failure.text(), "could not notify the node");
    }
    // For jobs on the whole data directory, such as an import.
    if !is_diagnosis {
        control::changed(&context.home);
    }
    if !told {
        warn(context);
    }
    Ok(done)
}

/// Prints account warnings. Failing to read them does not affect the command.
fn warn(context: &Context) {
    let warnings = context.open_reader().ok().and_then(|home| {
        let now = context.now().ok()?;
        ourspace_node::account::warnings(&home, now).ok()
    });
    for warning in warnings.unwrap_or_default() {
        context.output.say(format!("warning: {warning}"));
    }
}

fn dispatch(command: Command, context: &Context) -> Outcome {
    match command {
        Command::Init(arguments) => init::run(&arguments, context),
        Command::Whoami(arguments) => whoami::run(&arguments, context),
        Command::Invite(arguments) => invite::run(&arguments, context),
        Command::Post(arguments) => post::run(*arguments, context),
        Command::Interact(command) => interact::run(command, context),
        Command::Articles(command) => article::run(command, context),
        Command::Event(arguments) => event::run(*arguments, context),
        Command::Community(arguments) => community::run(*arguments, context),
        Command::Edit(arguments) => edit::run(arguments, context),
        Command::Delete(arguments) => delete::run(&arguments, context),
        Command::Profile(arguments) => profile::run(&arguments, context),
        Command::Timeline(arguments) => timeline::run(&arguments, context),
        Command::Notifications(arguments) => notifications::run(&arguments, context),
        Command::Thread(arguments) => thread::run(&arguments, context),
        Command::Show(arguments) => show::run(&arguments, context),
        Command::Search(arguments) => search::run(&arguments, context),
        Command::Run(arguments) => run::run(&arguments, context),
        Command::Open(arguments) => open::run(&arguments, context),
        Command::Service(arguments) => service::run(&arguments, context),
        Command::Phone(arguments) => phone::run(&arguments, context),
        Command::Host(arguments) => host::run(&arguments, context),
        Command::Connections(command) => connect::run(command, context),
        Command::Password(arguments) => password::run(&arguments, context),
        Command::Man(arguments) => man::run(&arguments, context),
        Command::Stop(stop::Arguments {}) => stop::run(context),
        Command::Follow(arguments) => follow::run(&arguments, context),
        Command::Unfollow(arguments) => unfollow::run(&arguments, context),
        Command::Follows(arguments) => follows::run(&arguments, context),
        Command::Contacts(arguments) => contacts::run(&arguments, context),
        Command::People(arguments) => people::run(&arguments, context),
        Command::Preview(arguments) => people::preview(&arguments, context),
        Command::Pack(arguments) => pack::run(&arguments, context),
        Command::Friend(arguments) => friend::run(&arguments, context),
        Command::Audience(arguments) => audience::run(&arguments, context),
        Command::Message(arguments) => message::run(&arguments, context),
        Command::Chat(arguments) => chat::run(&arguments, context),
        Command::Pay(arguments) => pay::run(&arguments, context),
        Command::Balance(arguments) => balance::run(&arguments, context),
        Command::Payments(arguments) => payments::run(&arguments, context),
        Command::Chain(arguments) => chain::run(&arguments, context),
        Command::Name(arguments) => name::run(&arguments, context),
        Command::Resolve(arguments) => resolve::run(&arguments, context),
        Command::Publish(arguments) => publish::run(&arguments, context),
        Command::Peers(arguments) => peers::run(&arguments, context),
        Command::Tor(arguments) => tor::run(&arguments, context),
        Command::Gittorrent(arguments) => gittorrent::run(&arguments, context),
        Command::Mirror(arguments) => mirror::run(&arguments, context),
        Command::Purge(arguments) => purge::run(&arguments, context),
        Command::Demo(arguments) => demo::run(&arguments, context),
        Command::Doctor(doctor::Arguments {}) => doctor::run(context),
        Command::Status(status::Arguments {}) => status::run(context),
        Command::Import(arguments) => import::run(&arguments, context),
        Command::Website(arguments) => website::run(arguments, context),
        Command::Export(arguments) => export::run(&arguments, context),
        Command::Verify(arguments) => verify::run(&arguments, context),
        Command::Device(arguments) => device::run(&arguments, context),
        Command::Restore(arguments) => backup::restore(&arguments, context),
        Command::Recovery(command) => command.run(context),
        Command::Personal(command) => command.run(context),
        Command::Completions(arguments) => completions::run(&arguments, context),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn run_options_are_accepted_only_with_run_command() {
        let chosen = |words: &str| {
            let words = words.split(' ');
            chosen(Arguments::try_parse_from(words).unwrap())
        };
        for words in [
            "ourspace --local --port 5",
            "ourspace --local --port 5 run",
            "ourspace run --local --port 5",
        ] {
            let Ok(Command::Run(run)) = chosen(words) else {
                panic!("{words}");
            };
            assert_ne!(run, run::Arguments::default(), "{words}");
        }
        assert!(matches!(
            chosen("ourspace --json whoami"),
            Ok(Command::Whoami(_))
        ));
        for words in ["ourspace --local whoami", "ourspace --local run --port 5"] {
            assert!(matches!(chosen(words), Err(Failure::Usage(_))), "{words}");
        }
    }
}
