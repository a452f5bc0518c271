//! The subcommands of `ourspace host` for a mirror's operator. They work on the mirror, and on the operator's own
//! devices.

use std::{net::IpAddr, num::NonZeroU16, process::ExitCode};

use clap::Subcommand;
use ourspace_node::{
    api::Node,
    hosting::{
        FrontPageChange, HostPairing, JoinAnswer, MirrorStatus, OperatorCommand, OperatorLink,
        TurnOptions, TurnView,
    },
};
use ourspace_platform::task::block_on;
use ourspace_web::Explain;

use super::{Outcome, chat};
use crate::{
    cli::{
        context::Context,
        format::{counted, harmless, local_date, size},
        parse, prompt, qr,
    },
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(super) enum Action {
    /// On a mirror: print the link that makes one account its operator, within a day
    Operator {
        /// Make the current operator an ordinary user
        #[arg(long)]
        replace: bool,
    },
    /// On a mirror: write the configuration for coturn, which relays your users' calls
    Turn {
        /// The TURN server's domain name or IPv4 address [default: the running mirror's domain]
        #[arg(long)]
        name: Option<String>,
        /// Its UDP and TCP port [default: 3478]
        #[arg(long)]
        port: Option<NonZeroU16>,
        /// Its public address, if this computer is behind NAT
        #[arg(long, value_name = "ADDRESS")]
        external_ip: Option<IpAddr>,
        /// The private address that the NAT forwards to [default: the mirror's own]
        #[arg(long, value_name = "ADDRESS", requires = "external_ip")]
        internal_ip: Option<IpAddr>,
        /// Delete the configuration, and give out no more credentials
        #[arg(long, conflicts_with_all = ["name", "port", "external_ip"])]
        off: bool,
    },
    /// As an operator: show the users, reports and requests to join
    Users,
    /// As an operator: print a code that admits one account, within 7 days
    Pair {
        /// Storage for that user [default: 5GB]
        #[arg(long, value_name = "SIZE", value_parser = parse::size)]
        quota: Option<u64>,
    },
    /// As an operator: change a user's quota
    Quota {
        /// The user's address or @handle
        address: String,
        /// Their storage, e.g. 20GB
        #[arg(value_parser = parse::size)]
        size: u64,
    },
    /// As an operator: set how many guests each user may invite
    Allowance {
        /// Including those whom the guests invite; 5 at first
        guests: u8,
    },
    /// As an operator: delete and block a user's file in all its sizes, or a community by its page or ID
    RemoveFile {
        /// Its URL, or that of a post for all its files
        url: String,
    },
    /// As an operator: dismiss a visitor's report
    Dismiss {
        /// Its number
        #[arg(required_unless_present = "all")]
        report: Option<u32>,
        /// Dismiss all reports
        #[arg(long, conflicts_with = "report")]
        all: bool,
    },
    /// As an operator: limit the storage for all media
    Total {
        /// The limit, e.g. 200GB
        #[arg(value_parser = parse::size)]
        size: u64,
    },
    /// As an operator: change the mirror's front page
    Page {
        /// The mirror's name
        #[arg(long)]
        name: Option<String>,
        /// Its rules, as plain text
        #[arg(long, value_name = "TEXT")]
        rules: Option<String>,
        /// How to reach you
        #[arg(long, value_name = "TEXT")]
        contact: Option<String>,
        /// Whether visitors can ask to join; off at first
        #[arg(long, value_name = "SWITCH", value_parser = ["on", "off"])]
        ask_to_join: Option<String>,
    },
    /// As an operator: let in a visitor who has asked to join
    Admit {
        /// The request's ID
        request: String,
        /// From your own device: invite them to this group, instead of as your friend
        #[arg(long)]
        group: Option<String>,
    },
    /// As an operator: decline a visitor's request to join
    Decline {
        /// Its ID
        #[arg(required_unless_present = "all")]
        request: Option<String>,
        /// Decline all requests
        #[arg(long, conflicts_with = "request")]
        all: bool,
    },
}

/// Runs a subcommand. Returns `None` if the caller is to show the status that `ourspace host` does.
pub(super) fn run(
    action: &Action,
    node: &Node,
    context: &Context,
) -> Result<Option<ExitCode>, Failure> {
    let operator = node.operator()?;
    let command = match action {
        Action::Operator { replace } => {
            let link = operator.create_link(*replace)?;
            context.output.answer(&link, describe_link(&link)?)?;
            return Ok(Some(ExitCode::SUCCESS));
        }
        Action::Turn { off: true, .. } => return Ok(operator.remove_turn().map(|()| None)?),
        Action::Turn {
            name,
            port,
            external_ip,
            internal_ip,
            ..
        } => {
            let server = operator.set_up_turn(&TurnOptions {
                name: name.clone(),
                port: *port,
                external_ip: *external_ip,
                internal_ip: *internal_ip,
            })?;
            context.output.answer(&server, describe_turn(&server))?;
            return Ok(Some(ExitCode::SUCCESS));
        }
        Action::Users => return show_users(node, context).map(Some),
        Action::Pair { quota } => {
            return show_code(&block_on(operator.pair(*quota))?, context).map(Some);
        }
        Action::Admit { request, group } => {
            let group = group
                .as_ref()
                .map(|name| match node.snapshot()?.find_community(name) {
                    Ok(id) => Ok(id),
                    Err(_) => chat::find(node, name),
                })
                .transpose()?;
            block_on(operator.admit(request, group))?;
            return show_users(node, context).map(Some);
        }
        Action::Quota { address, size } => OperatorCommand::Quota(user(address)?, *size),
        Action::Allowance { guests } => OperatorCommand::Allowance(*guests),
        Action::Total { size } => OperatorCommand::Total(*size),
        Action::RemoveFile { url } => OperatorCommand::RemoveFile(url.clone()),
        Action::Dismiss { report, .. } => OperatorCommand::Dismiss(*report),
        Action::Decline { request, .. } => {
            OperatorCommand::Answer(request.clone(), JoinAnswer::Declined)
        }
        Action::Page {
            name,
            rules,
            contact,
            ask_to_join,
        } => OperatorCommand::FrontPage(FrontPageChange {
            name: name.clone(),
            rules: rules.clone(),
            contact: contact.clone(),
            ask_to_join: ask_to_join.as_ref().map(|switch| switch == "on"),
        }),
    };
    block_on(operator.run(command))?;
    if matches!(action, Action::RemoveFile { .. }) && !context.json {
        context.output.say("Deleted and blocked.");
    }
    match context.is_mirror_only() {
        true => Ok(None),
        false => show_users(node, context).map(Some),
    }
}

fn show_users(node: &Node, context: &Context) -> Outcome {
    let status = block_on(node.operator()?.status())?;
    let text = describe_mirror(&status, context.is_mirror_only()).join("\n");
    context.output.answer(&status, text)?;
    Ok(ExitCode::SUCCESS)
}

/// The operator's link with its instructions, and in a terminal its QR code.
pub(super) fn describe_link(link: &OperatorLink) -> Result<String, Failure> {
    Ok(format!(
        "{}Open this link on your phone, or paste it into OurSpace, to become this mirror's operator.\n\
         It works once, until {}. Keep it private:\n{}",
        qr::show(&link.url, None)?,
        local_date(&link.expires),
        link.url
    ))
}

/// A user's address or `@handle`, as the mirror takes it.
fn user(text: &str) -> Result<String, Failure> {
    match parse::account(text) {
        Err(_) if text.starts_with('@') => Ok(text.to_owned()),
        parsed => parsed
            .map(|account| account.to_string())
            .map_err(Failure::usage),
    }
}

/// Whether an argument names a user of the mirror that this account operates, and not a mirror.
pub(super) fn is_user(node: &Node, text: &str) -> bool {
    user(text).is_ok() && node.operator().is_ok()
}

pub(super) fn remove_user(
    node: &Node,
    id: &str,
    yes: bool,
    context: &Context,
) -> Result<(), Failure> {
    let operator = node.operator()?;
    let id = user(id)?;
    let mut users = block_on(operator.status())?.users.into_iter();
    let handle = id.trim_start_matches('@').to_ascii_lowercase();
    let found =
        users.find(|one| one.account.to_string() == id || one.handle.as_ref() == Some(&handle));
    if !yes && context.can_ask() {
        let name = found
            .as_ref()
            .map(|one| format!("{} {}", harmless(&one.display_name), one.account));
        context.output.say(Explain::english().host_removal());
        if !prompt::yes(&format!(
            "Remove {}?",
            name.as_deref().unwrap_or(&id).trim()
        ))? {
            return Err(Failure::refused("nobody was removed"));
        }
    }
    block_on(operator.run(OperatorCommand::Remove(id)))?;
    if !context.json && found.is_some_and(|one| one.usage.backups > 0) {
        context
            .output
            .say("Removed. Their backup can be restored for 30 days, and is then deleted.");
    }
    Ok(())
}

pub(super) fn show_code(pairing: &HostPairing, context: &Context) -> Outcome {
    let text = format!(
        "{}\n\nourspace host add {}",
        Explain::english().host_pairing(pairing),
        pairing.code
    );
    context.output.answer(pairing, text)?;
    Ok(ExitCode::SUCCESS)
}

pub(super) fn describe_mirror(mirror: &MirrorStatus, is_local: bool) -> Vec<String> {
    let mut lines = vec![format!(
        "{}: {} of {} users, {}, {} of {}.",
        if is_local {
            "This node is a mirror"
        } else {
            "Your mirror"
        },
        mirror.users.len(),
        mirror.max_users,
        counted(mirror.feeds as u64, "feed"),
        size(mirror.used),
        size(mirror.limit),
    )];
    lines.extend(mirror.https.iter().map(|https| match &https.problem {
        Some(problem) => format!("{} has a problem: {problem}", https.origin),
        None => format!("Its websites are at {}.", https.origin),
    }));
    lines.push(Explain::english().mirror_calls(mirror));
    lines = lines
        .iter()
        .map(|line| harmless(line).to_string())
        .collect();
    lines.push(format!(
        "Each user may invite {}.",
        counted(mirror.allowance.into(), "guest")
    ));
    for user in &mirror.users {
        let seen = match user.online {
            true => "online".to_owned(),
            false => format!("last seen {}", local_date(&user.last_seen)),
        };
        let handle = user
            .handle
            .as_ref()
            .map(|handle| format!(" @{handle}"))
            .unwrap_or_default();
        lines.push(format!(
            "{}{handle} {}",
            user.account,
            harmless(&user.display_name)
        ));
        lines.extend(user.operator.then(|| "  operator".to_owned()));
        lines.extend(user.sponsor.map(|sponsor| format!("  guest of {sponsor}")));
        lines.push(format!(
            "  {}{}, {}, {seen}",
            Explain::english().quota(user.used, user.quota, user.usage),
            if user.over_quota { " (over quota)" } else { "" },
            counted(user.accounts as u64, "other feed"),
        ));
    }
    for report in &mirror.reports {
        lines.push(format!(
            "Report {}, {}: {}\n  {}",
            report.id,
            local_date(&report.date),
            harmless(&report.page),
            harmless(&report.reason)
        ));
    }
    for one in &mirror.requests {
        lines.push(format!(
            "Request {}, {}: {}\n  {}",
            one.id,
            local_date(&one.date),
            harmless(&one.name),
            harmless(&one.message)
        ));
    }
    lines.extend(
        Explain::english()
            .mirror_full(mirror)
            .map(|finding| finding.text),
    );
    lines.extend((!mirror.running).then(|| "Start it with `ourspace run`.".to_owned()));
    lines.extend(
        mirror
            .users
            .is_empty()
            .then(|| "Add a user with `ourspace host pair`.".to_owned()),
    );
    lines
}

fn describe_turn(
    TurnView {
        name, port, config, ..
    }: &TurnView,
) -> String {
    format!(
        "Your users now get credentials for {name}:{port}. To start coturn there, on Debian or Ubuntu:\n\n  \
         sudo apt install coturn\n  \
         sudo install -m 640 -g turnserver '{}' /etc/turnserver.conf\n  \
         sudo systemctl restart coturn\n\n\
         Open port {port} for UDP and TCP, and the UDP ports 49152 to 65535. Then run `ourspace doctor`.",
        config.display()
    )
}
