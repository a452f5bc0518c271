//! `ourspace audience`: lists and edits groups of friends.

use crate::cli::person::Person;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::people::friends::GroupEdit;

use super::{Outcome, friend::accounts};
use crate::cli::{
    context::Context,
    format::{counted, harmless},
    parse,
};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
An audience is `friends` or a named group of them. Only you see a group's name and member list. With
no subcommand, lists the audiences.

Examples:
  ourspace audience add family 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266
  ourspace post --audience family \"See you on Sunday\"")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the audiences and their members
    #[command(after_help = "Examples:\n  ourspace audience list --json")]
    List,
    /// Add friends to a group, and create it if it is new
    #[command(visible_alias = "create")]
    #[command(after_help = "Examples:\n  ourspace audience add family example.org --history")]
    Add {
        /// Name of the group
        name: String,
        /// The friends
        #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
        who: Vec<Person>,
        /// Let them read the group's earlier posts too
        #[arg(long)]
        history: bool,
    },
    /// Remove members from a group
    #[command(after_help = "Examples:\n  ourspace audience remove family example.org")]
    Remove {
        /// Name of the group
        name: String,
        /// The members
        #[arg(required = true, value_name = "ADDRESS|NAME", value_parser = parse::who)]
        who: Vec<Person>,
    },
    /// Delete a group; its members keep its posts
    #[command(after_help = "Examples:\n  ourspace audience delete family")]
    Delete {
        /// Name of the group
        name: String,
    },
}

/// Makes the change, and lists the audiences.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    match &arguments.action {
        None | Some(Action::List) => {}
        Some(Action::Add { name, who, history }) => {
            let edit = GroupEdit {
                add: accounts(context, who)?,
                history: *history,
                create: true,
                ..GroupEdit::default()
            };
            context.signing_node()?.friends().edit_group(name, &edit)?;
        }
        Some(Action::Remove { name, who }) => {
            let edit = GroupEdit {
                remove: accounts(context, who)?,
                ..GroupEdit::default()
            };
            context.signing_node()?.friends().edit_group(name, &edit)?;
        }
        Some(Action::Delete { name }) => context.signing_node()?.friends().delete_group(name)?,
    }
    let node = context.read_only_node()?;
    let snapshot = node.snapshot()?;
    let audiences = snapshot.audiences()?;
    let friends = snapshot.friends()?;
    let mut lines = Vec::new();
    for audience in &audiences {
        let count = counted(audience.members.len() as u64, "member");
        lines.push(format!("{} ({count})", harmless(&audience.name)));
        for friend in friends
            .iter()
            .filter(|one| audience.members.contains(&one.account))
        {
            let line = format!("  {}  {}", friend.account, harmless(&friend.display_name));
            lines.push(line.trim_end().to_owned());
        }
    }
    context.output.done(&audiences, &lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}
