//! `ourspace chat`: group chats.

use std::{io::Read as _, path::PathBuf, process::ExitCode};

use clap::{Args, Subcommand, ValueEnum};
use ourspace_node::{
    api::Node,
    messages::{ChatAccess, ChatChange, ChatError, ChatState, ChatView},
    publishing::attach,
};
use ourspace_protocol::{account::Account, tox::Peer};
use ourspace_web::responses::PackFollowed;

use super::{
    Outcome,
    message::{self, format::lines},
};
use crate::{
    cli::{
        context::Context,
        format::{counted, harmless},
        gate::Anyway,
    },
    failure::Failure,
};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
A group has up to 1,000 members, and is end-to-end encrypted. To write and read its messages, give
its ID to `ourspace message`. With no subcommand, lists your groups.

Examples:
  ourspace chat create Family example.org
  ourspace chat show Family")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum Access {
    /// All are put in it
    #[default]
    Everyone,
    /// Any can join
    Open,
    /// Those whom you invite
    Invitation,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a group and invite its members
    #[command(
        after_help = "Examples:\n  ourspace chat create Family example.org\n  ourspace chat create Altos --community Choir --access open"
    )]
    Create {
        /// Its name
        name: String,
        /// The people to invite
        who: Vec<String>,
        /// Create it inside this community, by ID or name
        #[arg(long, value_name = "ID")]
        community: Option<String>,
        /// Which of the community's members are in it
        #[arg(long, value_enum, default_value_t, requires = "community")]
        access: Access,
    },
    /// List your groups and invitations
    #[command(after_help = "Examples:\n  ourspace chat list --json")]
    List,
    /// Show a group's members
    #[command(after_help = "Examples:\n  ourspace chat show Family")]
    Show {
        /// The group's ID or name
        id: String,
    },
    /// Accept an invitation, or join an open chat of a community
    #[command(after_help = "Examples:\n  ourspace chat join Family")]
    Join {
        /// The group's ID or name
        id: String,
    },
    /// Leave a group, or decline an invitation
    #[command(after_help = "Examples:\n  ourspace chat leave Family")]
    Leave {
        /// The group's ID or name
        id: String,
    },
    /// Invite people (admins only)
    #[command(after_help = "Examples:\n  ourspace chat add Family example.org")]
    Add {
        /// The group's ID or name
        id: String,
        /// The people to invite
        #[arg(required = true)]
        who: Vec<String>,
    },
    /// Remove a member (admins only)
    #[command(after_help = "Examples:\n  ourspace chat remove Family example.org")]
    Remove {
        /// The group's ID or name
        id: String,
        /// The member
        who: String,
    },
    /// Make a member an admin (the owner only)
    #[command(after_help = "Examples:\n  ourspace chat admin Family example.org")]
    Admin {
        /// The group's ID or name
        id: String,
        /// The member
        who: String,
        /// Dismiss the admin instead
        #[arg(long)]
        undo: bool,
    },
    /// Hand a group over to a member (the owner only). You stay an admin
    #[command(after_help = "Examples:\n  ourspace chat owner Family example.org")]
    Owner {
        /// The group's ID or name
        id: String,
        /// The new owner
        who: String,
    },
    /// Rename a group (admins only)
    #[command(after_help = "Examples:\n  ourspace chat rename Family Cousins")]
    Rename {
        /// The group's ID or name
        id: String,
        /// The new name
        name: String,
    },
    /// Set a group's description, which newcomers see (admins only)
    #[command(after_help = "Examples:\n  ourspace chat describe Choir 'We rehearse on Tuesdays.'")]
    Describe {
        /// The group's ID or name
        id: String,
        /// The text; empty to remove it
        text: String,
    },
    /// Follow a group's members quietly, to see their public posts
    #[command(after_help = "Examples:\n  ourspace chat follow Choir")]
    Follow {
        /// The group's ID or name
        id: String,
    },
    /// Set or remove a group's picture (admins only)
    #[command(after_help = "Examples:\n  ourspace chat picture Family photo.jpg")]
    Picture {
        /// The group's ID or name
        id: String,
        /// An image
        #[arg(required_unless_present = "remove")]
        file: Option<PathBuf>,
        /// Remove the picture
        #[arg(long, conflicts_with = "file")]
        remove: bool,
    },
}

/// Runs the subcommand.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let reader = context.read_only_node()?;
    let account = |who: &String| {
        let account = message::addressee(context, &reader, who)?.peer.account();
        account.ok_or_else(|| Failure::refused("only OurSpace accounts can be in a group"))
    };
    let accounts = |who: &[String]| who.iter().map(account).collect::<Result<Vec<Account>, _>>();
    let (id, change) = match &arguments.action {
        None | Some(Action::List) => {
            let all = reader.snapshot()?.chats()?;
            context.output.answer(
                &all,
                lines(&all, summary, "no groups yet; see `ourspace chat create`"),
            )?;
            return Ok(ExitCode::SUCCESS);
        }
        Some(Action::Create {
            name,
            who,
            community,
            access,
        }) => {
            let community = community
                .as_ref()
                .map(|text| super::community::find(&reader, text))
                .transpose()?;
            let access = match access {
                Access::Everyone => ChatAccess::Everyone,
                Access::Open => ChatAccess::Open,
                Access::Invitation => ChatAccess::Invitation,
            };
            let members = accounts(who)?;
            let node = context.signing_node()?;
            let chat = node.chats().create_in(community, access, name, &members)?;
            return show(context, &chat);
        }
        Some(Action::Show { id }) => {
            return show(context, &reader.snapshot()?.chat(find(&reader, id)?)?);
        }
        Some(Action::Follow { id }) => {
            let chat = reader.snapshot()?.chat(find(&reader, id)?)?;
            let followed = reader.chats().follow_members(&chat)?;
            let text = format!(
                "following {} quietly",
                counted(followed.len() as u64, "more member")
            );
            context.output.done(
                &PackFollowed {
                    followed: &followed,
                },
                &text,
            )?;
            return Ok(ExitCode::SUCCESS);
        }
        Some(Action::Describe { id, text }) => (id, ChatChange::Describe(text.clone())),
        Some(Action::Join { id }) => (id, ChatChange::Join),
        Some(Action::Leave { id }) => (id, ChatChange::Leave),
        Some(Action::Add { id, who }) => (id, add(context, find(&reader, id)?, accounts(who)?)?),
        Some(Action::Remove { id, who }) => (id, ChatChange::Remove(account(who)?)),
        Some(Action::Admin { id, who, undo }) => (id, ChatChange::Admin(account(who)?, !undo)),
        Some(Action::Owner { id, who }) => (id, ChatChange::Owner(account(who)?)),
        Some(Action::Rename { id, name }) => (id, ChatChange::Rename(name.clone())),
        Some(Action::Picture { id, file, .. }) => {
            let mut image = Vec::new();
            if let Some(file) = file
                && attach::open(file)?
                    .take(ourspace_media::PICTURE_BYTES + 1)
                    .read_to_end(&mut image)?
                    == 0
            {
                return Err(Failure::refused("the file is empty"));
            }
            (id, ChatChange::Picture(image))
        }
    };
    let id = find(&reader, id)?;
    drop(reader);
    let node = match change.intent(id) {
        Some(intent) => context.gated_node(intent, Anyway::default())?,
        None => context.signing_node()?,
    };
    let chat = node.chats().change(id, vec![change])?;
    show(context, &chat)
}

fn add(context: &Context, id: Peer, accounts: Vec<Account>) -> Result<ChatChange, Failure> {
    for one in context.read_only_node()?.snapshot()?.chat(id)?.members {
        if !one.joined && accounts.contains(&one.account) {
            context.output.say(format!(
                "note: {} is already invited; to ask again, remove them first",
                one.account
            ));
        }
    }
    Ok(ChatChange::Add(accounts))
}

pub(super) fn find(node: &Node, text: &str) -> Result<Peer, Failure> {
    let snapshot = node.snapshot()?;
    let own = snapshot
        .chats()?
        .into_iter()
        .map(|chat| (chat.id, chat.name));
    let inside = snapshot
        .communities()?
        .into_iter()
        .flat_map(|community| community.child_chats);
    let mut named = Vec::from_iter(own.chain(inside.map(|chat| (chat.id, chat.name))));
    named.retain(|(_, name)| ourspace_node::api::NameQuery::new(text).is(name));
    named.dedup_by_key(|(id, _)| *id);
    match (text.parse(), &named[..]) {
        (Ok(id), _) => Ok(id),
        (_, [(id, _)]) => Ok(*id),
        (_, []) => Err(ChatError::Unknown.into()),
        _ => Err(Failure::usage(
            "several groups have that name; use an ID from `ourspace chat list`",
        )),
    }
}

fn summary(chat: &ChatView) -> String {
    let state = match (chat.state, chat.invited_by) {
        (ChatState::Invited, Some(by)) => {
            &format!("invited by {by}; accept with `ourspace chat join`")
        }
        (ChatState::Left, _) if let Some(refusal) = chat.refusal => &refusal.to_string(),
        _ if chat.awaits_approval => "your request is waiting for approval",
        (ChatState::Left, _) => "you have left",
        (ChatState::Removed, _) => "you were removed",
        _ if chat.members.is_empty() => "waiting for the list of members",
        _ => &format!("members: {}", chat.members.len()),
    };
    format!("{}  {}\n  {state}", chat.id, harmless(&chat.name))
}

fn show(context: &Context, chat: &ChatView) -> Outcome {
    let members = chat.members.iter().map(|one| {
        let role = match one.joined {
            true if one.needs_update => {
                "member, but has yet to be online with this version of OurSpace"
            }
            false if one.needs_update => "invited, but has to update OurSpace",
            false => "invited",
            true if chat.owner == Some(one.account) => "owner",
            true if one.admin => "admin",
            true => "member",
        };
        format!(
            "\n  {}  {role:7}  {}",
            one.account,
            harmless(&one.display_name)
        )
        .trim_end()
        .to_owned()
    });
    let description = chat
        .description
        .lines()
        .map(|line| format!("\n  {}", harmless(line)));
    let details = String::from_iter(description.chain(members));
    context.output.answer(chat, summary(chat) + &details)?;
    for one in &chat.moved {
        context.output.say(match one.successor {
Some(new) => format!("warning: {} has moved to {new}. Once they have confirmed that, an admin can invite the new account with `ourspace chat add`", one.account),
None => format!("warning: the key of {} was reported lost or stolen, so it gets no messages; see `ourspace moves`", one.account),
});
    }
    if let Some(other) = chat.other_handover {
        context.output.say(format!("note: the group was handed over twice. The earlier handover counts, and {other} is an admin"));
    }
    Ok(ExitCode::SUCCESS)
}
