//! `ourspace host`: uses an always-on mirror, or manages the users of one.

use std::{
    process::ExitCode,
    thread,
    time::{Duration, Instant},
};

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Invitations, Node},
    hosting::{BackupCause, HostBackup, HostError, HostState, HostView, HostingView, NewHost},
};
use ourspace_platform::task::block_on;
use ourspace_web::Explain;

use super::{
    Outcome,
    operator::{self, describe_mirror, show_code},
};
use crate::{
    cli::{context::Context, launch, prompt, secret_arg::SecretArg},
    failure::Failure,
};

/// `wait` gives up after this long without progress.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Default, Args)]
#[command(after_help = "\
A mirror keeps your feed, notifications and incoming messages while your computer is off.
It holds none of your keys.

Examples:
  ourspace run --mirror-only    # on a Raspberry Pi or a server
  ourspace host pair            # there, once for each user
  ourspace host add CODE        # on your own computer
  ourspace host")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Args)]
struct Pairing {
    /// Its pairing code, or `-` for standard input
    code: SecretArg,
    /// Don't tell it your friends and contacts; it then can't keep their messages
    #[arg(long)]
    no_contacts: bool,
    /// Don't send it your encrypted backup, which the recovery phrase opens
    #[arg(long)]
    no_backup: bool,
    /// Don't prompt
    #[arg(long)]
    yes: bool,
    /// The name of your website there: https://MIRROR/@HANDLE/
    #[arg(long)]
    handle: Option<String>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Show your mirrors or, on a mirror, its users (default)
    #[command(alias = "list")]
    Status,
    /// Use a mirror
    Add(Pairing),
    /// Use another mirror, and stop using your current ones once it has everything
    Move {
        #[command(flatten)]
        pairing: Pairing,
        /// Also end the use of the old mirrors by your other devices, which deletes their backups there
        #[arg(long)]
        all_devices: bool,
    },
    /// Change the handle of your website; links with the old one keep working
    Handle {
        /// The new handle
        handle: String,
        /// The mirror's ID, if you have several
        #[arg(long, value_name = "ID")]
        mirror: Option<String>,
    },
    /// Print a code that admits one guest to your mirror, within 7 days
    Invite {
        /// The mirror's ID, if you have several
        #[arg(long, value_name = "ID")]
        mirror: Option<String>,
    },
    /// Send your mirror a backup now and keep it current, or delete all your backups there
    Backup {
        /// Whether it keeps one
        #[arg(value_parser = ["on", "off"], default_value = "on")]
        switch: String,
        /// The mirror's ID, if you have several
        #[arg(long, value_name = "ID")]
        mirror: Option<String>,
    },
    /// Wait until it is safe to turn off this computer
    Wait,
    /// Choose whether a mirror is told your friends and contacts
    Contacts {
        /// The mirror's ID
        id: String,
        /// Whether it is told
        #[arg(value_parser = ["on", "off"])]
        switch: String,
    },
    /// Choose whether strangers reach this computer directly, and so learn its IP address
    Direct {
        /// Whether they do
        #[arg(value_parser = ["on", "off"])]
        switch: String,
    },
    /// Stop using a mirror or, as an operator, remove a user
    Remove {
        /// The mirror's ID, or the user's address or @handle
        id: String,
        /// Don't prompt
        #[arg(long)]
        yes: bool,
    },
    /// Choose whether your mirror lists you on its front page, and finds you by name
    Listed {
        /// Whether it does
        #[arg(value_parser = ["on", "off"])]
        switch: String,
        /// The mirror's ID, if you have several
        #[arg(long, value_name = "ID")]
        mirror: Option<String>,
    },
    #[command(flatten)]
    Operator(operator::Action),
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    match arguments.action.as_ref().unwrap_or(&Action::Status) {
        Action::Status => {}
        Action::Add(pairing) => add(&node, pairing, None, context)?,
        Action::Move {
            pairing,
            all_devices,
        } => {
            let all_devices = *all_devices || moves_all_devices(&node, pairing.yes, context)?;
            add(&node, pairing, Some(all_devices), context)?;
        }
        Action::Handle { handle, mirror } => {
            block_on(node.hosts().set_handle(mirror.as_deref(), handle))?
        }
        Action::Invite { mirror } => {
            return show_code(&block_on(node.hosts().invite(mirror.as_deref()))?, context);
        }
        Action::Backup { switch, mirror } => {
            launch::link(&context.home).ok_or(HostError::NotRunning)?;
            node.hosts().set_backup(mirror.as_deref(), switch == "on")?;
            let view = wait_for_backups(&node, context)?;
            for host in view.hosts.iter().filter(|host| {
                mirror
                    .as_ref()
                    .map_or(!host.moving, |id| id.trim() == host.id)
            }) {
                if host.backup.pending {
                    return Err(Failure::refused(Explain::english().host(host.state).text));
                } else if let Some(problem) = &host.backup.problem {
                    return Err(Failure::refused(problem.clone()));
                }
            }
        }
        Action::Wait => return show(&wait(&node, context)?, context),
        Action::Contacts { id, switch } => node.hosts().set_contacts(id, switch == "on")?,
        Action::Direct { switch } => node.hosts().set_direct(switch == "on")?,
        Action::Listed { switch, mirror } => block_on(
            node.directory()
                .set_listed(mirror.as_deref(), switch == "on"),
        )?,
        Action::Remove { id, yes } if context.is_mirror_only() || operator::is_user(&node, id) => {
            operator::remove_user(&node, id, *yes, context)?
        }
        Action::Remove { id, .. } => node.hosts().remove(id)?,
        Action::Operator(action) => {
            if let Some(code) = operator::run(action, &node, context)? {
                return Ok(code);
            }
        }
    }
    show(&node.hosts().status()?, context)
}

/// Names the other devices that use the old mirrors, and asks whether they leave too.
fn moves_all_devices(node: &Node, yes: bool, context: &Context) -> Result<bool, Failure> {
    let hosts = node.hosts().status()?.hosts;
    let texts = Vec::from_iter(
        hosts
            .iter()
            .filter_map(|host| Explain::english().host_other_devices(host)),
    );
    if texts.is_empty() {
        return Ok(false);
    }
    let text = texts.join("\n");
    if yes || !context.can_ask() {
        context.output.say(format_args!(
            "warning: {text} To move the whole account, use `ourspace host move --all-devices`."
        ));
        return Ok(false);
    }
    context.output.say(text);
    prompt::yes("Move the whole account, and delete their backups there?")
}

/// `moving` says whether the other devices leave the old mirrors too; without it, those stay in use.
fn add(
    node: &Node,
    pairing: &Pairing,
    moving: Option<bool>,
    context: &Context,
) -> Result<(), Failure> {
    if !pairing.yes && node.home().is_tor_only()? {
        let warning = Explain::english().host_tor_warning();
        return Err(Failure::refused(format!(
            "this account is Tor-only. {warning} Add --yes to continue"
        )));
    }
    let mut code = pairing.code.or_stdin("the pairing code")?;
    if Invitations::is_short(&code) {
        code = block_on(node.invitations().resolve(&code))?.into();
    }
    let contacts = !pairing.no_contacts && shares_contacts(pairing.yes, context)?;
    let offers_backup = !pairing.no_backup && node.hosts().suggests_backup()?;
    if offers_backup && !context.json {
        context
            .output
            .say(Explain::english().host_backup_disclosure());
    }
    let backup = offers_backup
        && (pairing.yes || !context.can_ask() || prompt::yes("Let this mirror keep your backup?")?);
    Ok(block_on(node.hosts().add(
        &code,
        NewHost {
            contacts,
            backup,
            handle: pairing.handle.clone(),
            replace: moving.is_some(),
        },
        moving == Some(true),
    ))?)
}

fn show(view: &HostingView, context: &Context) -> Outcome {
    let mut lines = match &view.mirror {
        Some(mirror) => describe_mirror(mirror, true),
        None if view.hosts.is_empty() => vec![NO_MIRROR.to_owned()],
        None => view.hosts.iter().flat_map(describe_host).collect(),
    };
    if view.hidden {
        lines.push("Strangers find only your mirror, not this computer.".to_owned());
    } else if !view.hosts.is_empty() {
        lines.push(
            "This computer does not hide behind it: see `ourspace host direct --help`.".to_owned(),
        );
    }
    if !view.hosts.is_empty() && launch::link(&context.home).is_none() {
        lines.push("Your node is not running, so nothing is being sent.".to_owned());
    }
    context.output.answer(view, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

const NO_MIRROR: &str = "You don't use a mirror: see `ourspace host --help`.";

fn shares_contacts(yes: bool, context: &Context) -> Result<bool, Failure> {
    if !context.json {
        context.output.say(Explain::english().host_disclosure());
    }
    Ok(yes || !context.can_ask() || prompt::yes("Let this mirror keep your messages?")?)
}

/// Waits until no mirror that responds has a requested backup to come.
fn wait_for_backups(node: &Node, context: &Context) -> Result<HostingView, Failure> {
    context.notify_daemon()?;
    loop {
        let view = node.hosts().status()?;
        if !view
            .hosts
            .iter()
            .any(|host| host.state < HostState::Unreachable && host.backup.pending)
        {
            return Ok(view);
        }
        launch::link(&context.home).ok_or(HostError::NotRunning)?;
        thread::sleep(POLL_INTERVAL);
    }
}

/// Returns the status that ended the wait. A second read could differ, because the node also
/// publishes in the background.
fn wait(node: &Node, context: &Context) -> Result<HostingView, Failure> {
    if launch::link(&context.home).is_some() {
        node.hosts().recheck()?;
        node.hosts().refresh_backups()?;
        wait_for_backups(node, context)?;
    }
    let mut progress = 0;
    let mut since = Instant::now();
    loop {
        let view = node.hosts().status()?;
        if view.safe_to_close {
            return Ok(view);
        }
        let best = view.best().ok_or_else(|| Failure::refused(NO_MIRROR))?;
        let finding = Explain::english().safety(best);
        if failed_backup(best).is_some_and(|one| one.cause != Some(BackupCause::Interrupted)) {
            let backup = Explain::english().host_backup(best);
            return Err(Failure::refused(backup.unwrap_or(finding).text));
        }
        launch::link(&context.home).ok_or(HostError::NotRunning)?;
        if std::mem::replace(&mut progress, best.used) != best.used {
            since = Instant::now();
        }
        if since.elapsed() > WAIT_TIMEOUT || best.state > HostState::Unreachable {
            return Err(Failure::refused(finding.text));
        }
        thread::sleep(POLL_INTERVAL);
    }
}

fn failed_backup(host: &HostView) -> Option<&HostBackup> {
    Some(&host.backup).filter(|backup| backup.enabled && backup.problem.is_some())
}

fn describe_host(host: &HostView) -> Vec<String> {
    let explain = Explain::english();
    let mut details = vec![explain.safety(host).text];
    details.extend(explain.host_details(host));
    let backup = explain.host_backup(host).map(|backup| backup.text);
    details.extend(backup.filter(|text| !details[0].contains(text)));
    match &host.website {
        Some(url) => details.push(format!("Website: {url}")),
        None => details.extend(
            host.page
                .iter()
                .map(|url| format!("Public page: {url} (this mirror serves no websites)")),
        ),
    }
    let details = details.into_iter().map(|line| format!("  {line}"));
    [format!("Mirror {}", host.id)]
        .into_iter()
        .chain(details)
        .collect()
}
