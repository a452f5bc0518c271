//! The subcommands of `ourspace invite`: invitations to be friends, and the links of groups.

use std::{path::PathBuf, process::ExitCode};

use clap::{Args, Subcommand};
use ourspace_daemon::{control, invite_link};
use ourspace_node::{
    api::{InvitationState, InvitationView, LinkOptions, Node, OpenLink},
    hosting::{HostError, HostState},
    sync::connectivity::Invite,
};
use ourspace_platform::task::block_on;
use ourspace_protocol::{account::Account, tox::Peer};
use ourspace_web::{Explain, responses::Revoked};

use super::{Outcome, chat, community, message::format::lines};
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date},
        launch, parse, prompt, qr,
        secret_arg::SecretArg,
    },
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(super) enum Action {
    /// Make an invitation to be friends, or a link to a group or a community
    #[command(
        after_help = "Examples:\n  ourspace invite create\n  ourspace invite create --group Choir --uses 30 --expires 30d --qr poster.png"
    )]
    Create(Create),
    /// List the open links, their uses, and who waits for approval
    #[command(after_help = "Examples:\n  ourspace invite list --group Choir")]
    List {
        /// Only the links of the group with this ID or name
        #[arg(long)]
        group: Option<String>,
        /// Only those of the community with this ID or name
        #[arg(long, value_name = "ID", conflicts_with = "group")]
        community: Option<String>,
    },
    /// Accept an invitation, or the link for a mirror's operator
    #[command(after_help = "Examples:\n  ourspace invite accept < invitation.txt")]
    Accept {
        /// The link or the whole message; `-` for standard input, which other programs cannot read
        #[arg(default_value = "-")]
        invitation: SecretArg,
        /// Also move to the inviter's mirror, if yours does not respond; `invite show` names it
        #[arg(long)]
        replace_mirror: bool,
        /// Don't become a guest of the inviter's mirror, although you have none
        #[arg(long, conflicts_with = "replace_mirror")]
        no_mirror: bool,
    },
    /// Show who sent an invitation, and its state
    #[command(after_help = "Examples:\n  ourspace invite show < invitation.txt")]
    Show {
        /// The link or the whole message; `-` for standard input
        #[arg(default_value = "-")]
        invitation: SecretArg,
    },
    /// Let in someone who has used a link that needs approval
    #[command(
        after_help = "Examples:\n  ourspace invite approve 0x52908400098527886E0F7030069857D2E4169EE7"
    )]
    Approve(Decision),
    /// Refuse someone who has used a link that needs approval
    #[command(after_help = "Examples:\n  ourspace invite decline --all")]
    Decline(Decision),
    /// End one link, all links of a group, or all invitations to be friends
    #[command(
        after_help = "Examples:\n  ourspace invite revoke 3fa9c21e\n  ourspace invite revoke --group Choir"
    )]
    Revoke {
        /// The link's ID, from `ourspace invite list`
        id: Option<String>,
        /// The group's ID or name
        #[arg(long)]
        group: Option<String>,
        /// The community's ID or name
        #[arg(long, value_name = "ID", conflicts_with = "group")]
        community: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(super) struct Create {
    /// The ID or name of a group of which you are an admin
    #[arg(long)]
    group: Option<String>,
    /// The ID or name of a community that you moderate
    #[arg(long, value_name = "ID", conflicts_with_all = ["group", "history"])]
    community: Option<String>,
    /// How many people it admits, up to 1000 [default: 1 for a friend, 1000 for a group]
    #[arg(long, value_name = "N")]
    uses: Option<u32>,
    /// After how long it expires, such as 6h or 30d, or on which date; at most 180 days [default: 14d]
    #[arg(long, value_name = "DURATION|DATE")]
    expires: Option<String>,
    /// Each person waits until you or another admin approve them
    #[arg(long)]
    approve: bool,
    /// Let each new friend read your earlier friends-only posts
    #[arg(long, conflicts_with = "group")]
    history: bool,
    /// Don't ask if your mirror has fewer places than the link has uses
    #[arg(long)]
    yes: bool,
    /// Save it as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(super) struct Decision {
    /// Their address, from `ourspace invite list`
    #[arg(value_parser = parse::account, required_unless_present = "all")]
    address: Option<Account>,
    /// Everyone who is waiting
    #[arg(long, conflicts_with = "address")]
    all: bool,
    /// Only for the link with this ID
    #[arg(long, value_name = "ID")]
    link: Option<String>,
}

pub(super) fn run(action: &Action, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let invitations = node.invitations();
    let find = |group: &Option<String>, community: &Option<String>| {
        let group = group.as_ref().map(|name| chat::find(&node, name));
        let community = community.as_ref().map(|name| community::find(&node, name));
        group.or(community).transpose()
    };
    match action {
        Action::Create(arguments) => create(
            &node,
            arguments,
            find(&arguments.group, &arguments.community)?,
            context,
        )?,
        Action::List { group, community } => {
            let all = invitations.list(find(group, community)?)?;
            let text = lines(
                &all,
                describe,
                "no open links; see `ourspace invite create`",
            );
            context.output.answer(&all, text)?;
        }
        Action::Accept {
            invitation,
            replace_mirror,
            no_mirror,
        } => {
            let link = block_on(invitations.resolve(&invitation.or_stdin("the invitation")?))?;
            if invitations.operator_offer(&link)?.is_some() {
                block_on(invitations.claim_mirror(&link))?;
                let text = "you are this mirror's operator; see `ourspace host users`";
                context.output.done(&node.hosts().status()?, text)?;
                return Ok(ExitCode::SUCCESS);
            }
            if *replace_mirror {
                block_on(invitations.replace_mirror(&link))?;
            }
            accept(&node, &link, !no_mirror, context)?;
        }
        Action::Show { invitation } => {
            let link = block_on(invitations.preview(&invitation.or_stdin("the invitation")?))?;
            if let Some((mirror, _)) = invitations.operator_offer(&link)? {
                return Err(Failure::refused(format!(
                    "this is no invitation: `ourspace invite accept` makes you the operator of {}",
                    harmless(&mirror.name)
                )));
            }
            show(context, &invitations.show(&link)?)?;
        }
        Action::Approve(who) | Action::Decline(who) => {
            decide(&node, who, matches!(action, Action::Approve(_)), context)?;
        }
        Action::Revoke {
            id,
            group,
            community,
        } => {
            let group = find(group, community)?;
            let (is_closed, text) = match id {
                Some(id) => (block_on(invitations.revoke_one(id))?, "revoked the link"),
                None if group.is_some() => (
                    block_on(invitations.revoke_all(group))?,
                    if community.is_some() {
                        "revoked the community's links"
                    } else {
                        "revoked the group's links"
                    },
                ),
                None => (
                    block_on(invitations.revoke_all(None))?,
                    "revoked your invitations to be friends; for a group's links, add --group",
                ),
            };
            context.output.done(
                &Revoked {
                    pending: !is_closed,
                },
                text,
            )?;
            if !is_closed {
                context.output.say(
                    "warning: a link's mirror has not been told yet, and lets people in until it is. Keep your node running.",
                );
            }
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn decide(
    node: &Node,
    who: &Decision,
    is_approved: bool,
    context: &Context,
) -> Result<(), Failure> {
    let invitations = node.invitations();
    context.signing_time()?;
    let waiting = || {
        Ok::<usize, Failure>(
            invitations
                .list(None)?
                .iter()
                .map(|link| link.requests.len())
                .sum(),
        )
    };
    let before = waiting()?;
    let places = block_on(invitations.places())?;
    block_on(invitations.decide(who.link.as_deref(), who.address, is_approved))?;
    let decided = before.saturating_sub(waiting()?);
    if let Some(places) = places.filter(|places| is_approved && (*places as usize) < decided) {
        let warning = Explain::english().invite_places(places);
        context.output.say(format_args!("warning: {warning}"));
    }
    let text = if is_approved { "approved" } else { "declined" };
    context.output.done(&invitations.list(None)?, text)?;
    Ok(())
}

/// The milliseconds until a date, or of a duration.
fn lifetime(text: &str, context: &Context) -> Result<u64, Failure> {
    match (parse::seconds(text), parse::date(text)) {
        (Ok(seconds), _) => Ok(seconds.saturating_mul(1_000)),
        (_, Ok(date)) => Ok(date.saturating_sub(context.now()?)),
        (_, Err(why)) => Err(Failure::usage(format!(
            "--expires needs a duration such as 6h or 30d, or a date: {why}"
        ))),
    }
}

fn create(
    node: &Node,
    arguments: &Create,
    group: Option<Peer>,
    context: &Context,
) -> Result<(), Failure> {
    let invitations = node.invitations();
    arguments.qr.as_deref().map(qr::check).transpose()?;
    let options = LinkOptions {
        group,
        uses: arguments.uses,
        lifetime: arguments
            .expires
            .as_deref()
            .map(|text| lifetime(text, context))
            .transpose()?,
        approve: arguments.approve,
        history: arguments.history,
    };
    options
        .check()
        .map_err(|error| Failure::usage(error.to_string()))?;
    // This refuses someone who is not an admin, before any warning.
    invitations.list(group)?;
    let wanted = options.uses.unwrap_or(group.map_or(1, |_| u32::MAX));
    let places = block_on(invitations.places())?;
    if let Some(places) =
        places.filter(|places| *places < wanted.min(USUAL_NEWCOMERS).max(options.uses.unwrap_or(0)))
    {
        context.output.say(format_args!(
            "warning: {}",
            Explain::english().invite_places(places)
        ));
        if options.uses.is_some()
            && !arguments.yes
            && context.can_ask()
            && !prompt::yes("Make the link anyway?")?
        {
            return Err(Failure::refused("no link was made"));
        }
    }
    let network = control::network(&context.home)?;
    let link = invite_link::of(node.account(), &network).to_string();
    let new = block_on(invitations.create(&link, options))?;
    let picture = qr::show(&new.url, arguments.qr.as_deref())?;
    let text = match group {
        Some(_) => new.url.clone(),
        None => Explain::english().invitation(node, &new.url)?,
    };
    // A long link's code does not fit a terminal.
    let picture = if new.url == new.link { "" } else { &picture };
    context.output.answer(&new, format!("{picture}{text}"))?;
    let who = match options.uses {
        None if group.is_some() => "Anyone who has it can join".to_owned(),
        None | Some(1) => "One person can accept it".to_owned(),
        Some(uses) if group.is_none() => {
            format!("{uses} people can accept it, and you confirm each as a friend")
        }
        Some(uses) => format!("{uses} people can accept it"),
    };
    let invite = Invite::new(link, network.connectivity.reach).with_mirrors(&network.mirrors);
    let scope = match new.on_mirror {
        true => "Your mirror keeps it, so it also works while you are offline.".to_owned(),
        false => Explain::english().invite(&invite),
    };
    context.output.say(format!(
        "{who}, until {}. {scope}",
        local_date(&new.expires)
    ));
    if options.approve {
        context.output.say(
            "Each person waits for approval: see `ourspace invite list` and `ourspace invite approve`.",
        );
    }
    let hosts = node.hosts().status()?.hosts;
    if !new.on_mirror && hosts.iter().any(|host| host.state == HostState::Outdated) {
        context
            .output
            .say(format_args!("warning: {}", HostError::Outdated));
    } else if !new.on_mirror && places.is_some() {
        context.output.say(
            "warning: your mirror does not have it yet, so this is the long form. Keep your node running; `ourspace invite list` then shows the short one.",
        );
    }
    Ok(())
}

/// How many people a group's link without a limit is expected to bring.
const USUAL_NEWCOMERS: u32 = 49;

fn describe(link: &OpenLink) -> String {
    let purpose = link
        .group_name
        .as_deref()
        .map_or("friends".into(), harmless);
    let uses = link
        .uses
        .map_or(String::new(), |uses| format!(" of {uses}"));
    let mut lines = vec![format!(
        "{}  {purpose}: {}{uses} used, until {}{}{}",
        link.id,
        link.used,
        local_date(&link.expires),
        if link.approve { ", needs approval" } else { "" },
        if link.history {
            ", with earlier posts"
        } else {
            ""
        },
    )];
    lines.push(match &link.url {
        Some(url) => format!("  {url}"),
        None => format!(
            "  made by {}; only the device that made it has its URL",
            link.made_by
        ),
    });
    let requests = link.requests.iter();
    lines.extend(
        requests.map(|one| format!("  waiting: {} {}", one.account, harmless(&one.display_name))),
    );
    lines.join("\n")
}

fn accept(node: &Node, link: &str, may_use_mirror: bool, context: &Context) -> Result<(), Failure> {
    let place = node
        .invitations()
        .show(link)?
        .place
        .filter(|_| may_use_mirror);
    let mut takes_place = false;
    if let Some(mirror) = &place {
        if !context.json {
            context.output.say(format_args!(
                "You have no mirror, and {} a guest of {}. {} {}",
                if context.can_ask() {
                    "can become"
                } else {
                    "become"
                },
                harmless(&mirror.name),
                Explain::english().host_disclosure(),
                Explain::english().host_backup_disclosure()
            ));
        }
        takes_place = !context.can_ask() || prompt::yes("Use this mirror?")?;
    }
    context.signing_time()?;
    let view = block_on(node.invitations().join(link, takes_place))?;
    show(context, &view)?;
    if takes_place
        && view.state == InvitationState::Accepted
        && node.hosts().status()?.hosts.is_empty()
    {
        context.output.say(
            "warning: the mirror has no room for another guest, so your messages arrive only while your node runs.",
        );
    }
    Ok(())
}

fn show(context: &Context, view: &InvitationView) -> Result<(), Failure> {
    let purpose = view
        .group_name
        .as_ref()
        .map_or("be friends".to_owned(), |name| {
            format!("join {}", harmless(name))
        });
    let state = match view.state {
        InvitationState::Open => &view.refusal.map_or_else(
            || "accept it with `ourspace invite accept`".to_owned(),
            |one| one.to_string(),
        ),
        InvitationState::Waiting if view.awaits_approval => "your request is waiting for approval",
        InvitationState::Waiting if launch::link(&context.home).is_none() => {
            "your answer is saved, and is sent once your node runs: start it with `ourspace run`"
        }
        InvitationState::Waiting if view.unsent => {
            "your answer is saved, but has not left yet; keep your node running until theirs has answered"
        }
        InvitationState::Waiting => "accepted; keep your node running until theirs has answered",
        InvitationState::Used => {
            "it was already used or arrived too late, so they have to accept your friend request"
        }
        InvitationState::Accepted if view.group_name.is_some() => "you are a member",
        InvitationState::Accepted => "you are friends",
    };
    let text = format!(
        "{} {} invites you to {purpose}\n{state}",
        harmless(&view.display_name),
        view.account
    );
    context.output.answer(view, text.trim_start())?;
    if let Some(mirror) = &view.mirror {
        context.output.say(format!(
            "Your mirror does not respond. `ourspace invite accept --replace-mirror` moves you to {}. {}",
            harmless(&mirror.name),
            Explain::english().host_disclosure()
        ));
    }
    Ok(())
}
