//! `ourspace pack`: lists, shares and follows starter packs.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::{api::Node, people::starter_pack::StarterPack, reading::item_ref};
use ourspace_protocol::{account::Account, feed::model::Target};
use ourspace_web::responses::PackFollowed;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{counted, harmless},
        parse,
        person::Person,
    },
    failure::Failure,
};

const LISTED: usize = 50;

#[derive(Debug, Args)]
#[command(after_help = "\
A starter pack is a public post that lists up to 100 accounts. Without a command, this lists
your packs and those of the accounts that you follow. Remove one with `ourspace delete`.

Examples:
  ourspace pack share Gardeners 0x52908400098527886E0F7030069857D2E4169EE7 example.org
  ourspace pack share 'My list' --description 'People I learn from'
  ourspace pack show ourspace:0x52908400098527886E0F7030069857D2E4169EE7/k3qxw2plmna4tz7c
  ourspace pack follow k3qx")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Publish a starter pack
    Share {
        /// Its name
        name: String,
        /// Its members [default: those of your list with that name, without quiet follows]
        #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
        members: Vec<Person>,
        /// A few words about it
        #[arg(
            long,
            value_name = "TEXT",
            default_value = "",
            hide_default_value = true
        )]
        description: String,
    },
    /// Show a starter pack's members
    Show {
        /// Its link, or its post's ID
        pack: String,
    },
    /// Follow everyone in a starter pack
    Follow {
        /// Its link, or its post's ID
        pack: String,
    },
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    match &arguments.action {
        Some(Action::Share {
            name,
            members,
            description,
        }) => share(context, name, description, members)?,
        Some(Action::Show { pack }) => {
            let pack = find(&context.read_only_node()?, pack)?;
            let members = pack
                .members
                .iter()
                .map(|one| format!("\n  {} {}", one.account, one.name));
            let text = format!("{}\n{}", summary(&pack), pack.description);
            context.output.answer(
                &pack,
                harmless(&(text.trim_end().to_owned() + &members.collect::<String>())),
            )?;
        }
        Some(Action::Follow { pack }) => {
            let node = context.read_only_node()?;
            let members: Vec<Account> = find(&node, pack)?
                .members
                .iter()
                .map(|one| one.account)
                .collect();
            context.signing_time()?;
            let followed = node.follow_all(&members)?;
            let text = format!(
                "followed {} of {}",
                counted(followed.len() as u64, "new account"),
                members.len()
            );
            context.output.done(
                &PackFollowed {
                    followed: &followed,
                },
                &text,
            )?;
        }
        None => {
            let packs = context
                .read_only_node()?
                .snapshot()?
                .starter_packs(LISTED)?;
            let lines: Vec<String> = packs.iter().map(summary).collect();
            let text = if lines.is_empty() {
                "no starter packs yet".to_owned()
            } else {
                lines.join("\n")
            };
            context.output.answer(&packs, text)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn share(
    context: &Context,
    name: &str,
    description: &str,
    members: &[Person],
) -> Result<(), Failure> {
    let members = members
        .iter()
        .map(|who| context.account_of(who))
        .collect::<Result<Vec<Account>, _>>()?;
    let given = (!members.is_empty()).then_some(&members[..]);
    let shared = context
        .signing_node()?
        .share_starter_pack(name, description, given)?;
    if shared.left_out > 0 {
        context.output.say(format!(
            "note: left out {} (quiet follows and web feeds)",
            counted(shared.left_out as u64, "member")
        ));
    }
    context.output.done(&shared, &summary(&shared.pack))
}

fn find(node: &Node, text: &str) -> Result<StarterPack, Failure> {
    let post = match text.trim().parse() {
        Ok(Target::Item(account, id)) => (account, id),
        _ => item_ref::item(node.home(), text)?,
    };
    Ok(node.starter_pack(post)?)
}

fn summary(pack: &StarterPack) -> String {
    format!(
        "{} ({}) {}",
        harmless(&pack.title),
        counted(pack.members.len() as u64, "account"),
        pack.uri
    )
}
