//! Commands for lists of people, bookmarks and preferences.

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Hit, PreferencesChange},
    people::friends::DefaultAudience,
    reading::item_ref,
};
use ourspace_web::responses::PeopleLists;

use super::{
    interact::list,
    timeline::{self, Paging},
};
use crate::{
    cli::{context::Context, parse, person::Person},
    failure::Failure,
};
use ourspace_node::api::LIST_NOT_RENAMED;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Read or edit lists of people
    #[command(alias = "lists")]
    #[command(
        after_help = "Examples:\n  ourspace list\n  ourspace list Family --add Ada\n  ourspace list Family"
    )]
    List(ListArguments),
    /// List, add or remove bookmarks
    #[command(after_help = "Examples:\n  ourspace bookmarks\n  ourspace bookmarks --add k3qx")]
    Bookmarks {
        /// Bookmark this post
        #[arg(long, value_name = "POST")]
        add: Option<String>,
        /// Remove this post's bookmark
        #[arg(long, value_name = "POST", conflicts_with = "add")]
        remove: Option<String>,
        /// Maximum number of posts to show
        #[arg(long, value_name = "N", default_value_t = 20, value_parser = parse::limit)]
        limit: usize,
    },
    /// Show or change the default audience, language, theme and notifications
    #[command(
        after_help = "Examples:\n  ourspace settings --theme dark --hide-notifications like,repost"
    )]
    Settings {
        /// Default audience of posts and events, on all your devices
        #[arg(long, value_name = "public|friends", value_parser = super::community::choice::<DefaultAudience>)]
        audience: Option<DefaultAudience>,
        /// ar, de, en or es; empty for the browser's
        #[arg(long)]
        language: Option<String>,
        /// light or dark; empty for the system's
        #[arg(long)]
        theme: Option<String>,
        /// All reasons to hide, separated by commas; empty for none
        #[arg(long, value_name = "REASONS")]
        hide_notifications: Option<String>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    /// The list to read or edit [default: show all lists]
    name: Option<String>,
    /// Add this account, and create the list if needed (repeatable)
    #[arg(long, value_name = "WHO", value_parser = parse::who, requires = "name")]
    add: Vec<Person>,
    /// Remove this account (repeatable)
    #[arg(long, value_name = "WHO", value_parser = parse::who, requires = "name")]
    remove: Vec<Person>,
    /// Give the list another name
    #[arg(long, value_name = "NEW", requires = "name", conflicts_with_all = ["add", "remove", "delete"])]
    rename: Option<String>,
    /// Delete the list
    #[arg(long, requires = "name", conflicts_with = "add")]
    delete: bool,
    #[command(flatten)]
    paging: Paging,
}

pub(super) fn run(command: Command, context: &Context) -> Result<(), Failure> {
    let node = context.read_only_node()?;
    match command {
        Command::List(arguments) => lists(&arguments, context),
        Command::Bookmarks { add, remove, limit } => {
            if let Some(post) = add.as_ref().or(remove.as_ref()) {
                context
                    .node()?
                    .bookmark(item_ref::item(node.home(), post)?, add.is_some())?;
            }
            let snapshot = node.snapshot()?;
            let mut hits = Vec::new();
            for mark in snapshot.bookmarks(None, limit)? {
                hits.extend(snapshot.item(mark.account, mark.id)?.map(|item| Hit {
                    account: mark.account,
                    item,
                }));
            }
            timeline::print(context, &node, &hits)
        }
        Command::Settings {
            audience,
            language,
            theme,
            hide_notifications,
        } => {
            let change = PreferencesChange {
                audience,
                language,
                theme,
                hidden_notifications: hide_notifications.map(|all| {
                    all.split_terminator(',')
                        .map(|one| one.trim().to_owned())
                        .collect()
                }),
            };
            context.node()?.change_preferences(&change)?;
            let all = node.snapshot()?.preferences()?;
            context.output.answer(
                &all,
                format!(
                    "audience: {}\nlanguage: {}\ntheme: {}\nhidden notifications: {}",
                    all.audience.name(),
                    all.language,
                    all.theme,
                    all.hidden_notifications.join(", ")
                ),
            )
        }
    }
}

fn lists(arguments: &ListArguments, context: &Context) -> Result<(), Failure> {
    let accounts = |people: &[Person]| {
        people
            .iter()
            .map(|who| context.account_of(who))
            .collect::<Result<Vec<_>, _>>()
    };
    let node = context.read_only_node()?;
    let added = accounts(&arguments.add)?;
    let removed = accounts(&arguments.remove)?;
    if let Some((old, new)) = arguments.name.as_ref().zip(arguments.rename.as_ref()) {
        if !context.node()?.moderation().rename_list(old, new)? {
            return Err(Failure::refused(LIST_NOT_RENAMED));
        }
    } else if let Some(name) = arguments.name.as_deref().map(str::trim) {
        match node.snapshot()?.list_timeline(
            name,
            arguments.paging.cursor(&node)?,
            arguments.paging.limit,
        )? {
            _ if !added.is_empty() => {}
            None => {
                return Err(Failure::refused(
                    "you have no list with that name; create it with --add",
                ));
            }
            Some(page) if removed.is_empty() && !arguments.delete => {
                return timeline::print(context, &node, &page.hits);
            }
            Some(_) => {}
        }
        let fits = context.node()?.moderation().change_lists(|lists| {
            let members = lists.entry(name.to_owned()).or_default();
            members.extend(added);
            members.retain(|one| !arguments.delete && !removed.contains(one));
        })?;
        if !fits {
            return Err(Failure::refused(
                "you can have 32 lists of up to 100 accounts, with names of 1 to 40 characters",
            ));
        }
    }
    let all = node.snapshot()?.lists()?;
    context.output.answer(
        &PeopleLists::from(all.clone()),
        list(
            "lists",
            all.iter()
                .map(|(name, members)| format!("{name} ({})", members.len())),
        ),
    )
}
