//! The subcommands of `ourspace invite`: invitations to be friends, and the links of groups.

use std::{path::PathBuf, process::ExitCode};

use clap::Subcommand;
use ourspace_daemon::{control, invite_link};
use ourspace_node::{
    api::{InvitationState, InvitationView},
    sync::connectivity::Invite,
};
use ourspace_platform::task::block_on;
use ourspace_web::Explain;

use super::{Outcome, chat};
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date},
        qr,
        secret_arg::SecretArg,
    },
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(super) enum Action {
    /// Make an invitation for one friend, or a link to a group
    #[command(
        after_help = "Examples:\n  ourspace invite create\n  ourspace invite create --group Family"
    )]
    Create {
        /// The ID or name of a group of which you are an admin
        #[arg(long)]
        group: Option<String>,
        /// For someone who has only a phone: it opens the browser app, and uses a guest code of your mirror
        #[arg(long)]
        phone: bool,
        /// Save it as a QR code (.svg or .png)
        #[arg(long, value_name = "FILE")]
        qr: Option<PathBuf>,
    },
    /// Accept an invitation
    #[command(after_help = "Examples:\n  ourspace invite accept < invitation.txt")]
    Accept {
        /// The link or the whole message; `-` for standard input, which other programs cannot read
        #[arg(default_value = "-")]
        invitation: SecretArg,
        /// Also move to the inviter's mirror, if yours does not respond; `invite show` names it
        #[arg(long)]
        replace_mirror: bool,
    },
    /// Show who sent an invitation, and its state
    #[command(after_help = "Examples:\n  ourspace invite show < invitation.txt")]
    Show {
        /// The link or the whole message; `-` for standard input
        #[arg(default_value = "-")]
        invitation: SecretArg,
    },
    /// End this device's unused invitations, or its links to a group
    #[command(after_help = "Examples:\n  ourspace invite revoke --group Family")]
    Revoke {
        /// The group's ID or name
        #[arg(long)]
        group: Option<String>,
    },
}

pub(super) fn run(action: &Action, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let find = |group: &Option<String>| {
        group
            .as_ref()
            .map(|name| chat::find(&node, name))
            .transpose()
    };
    match action {
        Action::Create {
            group,
            qr,
            phone: true,
        } => {
            let new = block_on(node.invitations().create_for_phone(find(group)?))?;
            let picture = qr::show(&new.link, qr.as_deref())?;
            context
                .output
                .answer(&new, format!("{picture}{}", new.link))?;
            context
                .output
                .say("One person can open it on their phone, within seven days.");
        }
        Action::Create { group, qr, .. } => {
            let network = control::network(&context.home)?;
            let link = invite_link::of(node.account(), &network).to_string();
            let new = node.invitations().create(&link, find(group)?)?;
            qr::show(&new.link, qr.as_deref())?;
            let (text, who) = match group {
                Some(_) => (new.link.clone(), "Anyone who has it can join"),
                None => (
                    Explain::english().invitation(&node, &new.link)?,
                    "One person can accept it",
                ),
            };
            context.output.answer(&new, text)?;
            let invite =
                Invite::new(link, network.connectivity.reach).with_mirrors(&network.mirrors);
            context.output.say(format!(
                "{who}, until {}. {}",
                local_date(&new.expires),
                Explain::english().invite(&invite)
            ));
        }
        Action::Accept {
            invitation,
            replace_mirror,
        } => {
            let text = invitation.or_stdin("the invitation")?;
            if *replace_mirror {
                block_on(context.node()?.invitations().replace_mirror(&text))?;
            }
            show(
                context,
                &context.signing_node()?.invitations().accept(&text)?,
            )?;
        }
        Action::Show { invitation } => show(
            context,
            &node
                .invitations()
                .show(&invitation.or_stdin("the invitation")?)?,
        )?,
        Action::Revoke { group } => {
            context.node()?.invitations().revoke(find(group)?)?;
            context.output.done(&serde_json::json!({}), match group { Some(_) => "revoked this device's links to the group", None => "revoked this device's invitations to be friends; for a group's links, add --group" })?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn show(context: &Context, view: &InvitationView) -> Result<(), Failure> {
    let purpose = view
        .group_name
        .as_ref()
        .map_or("be friends".to_owned(), |name| {
            format!("join {}", harmless(name))
        });
    let state = match view.state {
        InvitationState::Open => "accept it with `ourspace invite accept`",
        InvitationState::Waiting => "accepted; keep your node running until theirs has answered",
        InvitationState::Used => {
            "it was already used or arrived too late, so they have to accept your friend request"
        }
        InvitationState::Accepted if view.group.is_some() => "you are a member",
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
