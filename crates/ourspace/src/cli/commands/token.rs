//! `ourspace token`: API tokens, and the apps that have signed in.

use clap::{Args, Subcommand};
use ourspace_node::api::{Scope, Scopes, Token};

use super::interact::list;
use crate::{cli::context::Context, failure::Failure};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  ourspace token\n  ourspace token create bot --write")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a token, and print it once
    #[command(after_help = "Examples:\n  ourspace token create bot --write")]
    Create {
        /// A name to recognize it by
        name: String,
        /// Allow posting and other changes
        #[arg(long)]
        write: bool,
        /// Include friends and friends-only posts
        #[arg(long)]
        friends: bool,
        /// Include messages and contacts
        #[arg(long)]
        messages: bool,
        /// Include your address book
        #[arg(long)]
        address_book: bool,
        /// Include sign-ins, tokens and the password, which gives full access
        #[arg(long)]
        admin: bool,
    },
    /// List tokens and authorized apps
    #[command(after_help = "Examples:\n  ourspace token list --json")]
    List,
    /// Revoke a token or an app
    #[command(after_help = "Examples:\n  ourspace token revoke bot")]
    Revoke {
        /// Its ID, or a name to revoke all that have it
        name: String,
    },
}

pub(super) fn run(arguments: Arguments, context: &Context) -> Result<(), Failure> {
    match arguments.action {
        Some(Action::Create {
            name,
            write,
            friends,
            messages,
            address_book,
            admin,
        }) => {
            let created = context.node()?.tokens().create(
                &name,
                (
                    if write { Scope::Write } else { Scope::Read },
                    Scopes {
                        friends,
                        messages,
                        address_book,
                        admin,
                    },
                ),
            )?;
            return context
                .output
                .answer(&created, created.token.as_deref().unwrap_or_default());
        }
        Some(Action::Revoke { name }) => {
            let node = context.node()?;
            let mut named = node.tokens().all()?;
            named.retain(|one| one.name == name || one.view().id == name);
            if named.is_empty() {
                return Err(Failure::refused(
                    "no token has that ID or name; see `ourspace token list`",
                ));
            }
            named
                .iter()
                .try_for_each(|one| node.tokens().revoke(one.made))?;
        }
        Some(Action::List) | None => {}
    }
    let all = Vec::from_iter(
        context
            .read_only_node()?
            .tokens()
            .all()?
            .iter()
            .map(Token::view),
    );
    let lines = all.iter().map(|one| {
        format!(
            "{}  {}  ({})",
            one.id,
            one.name,
            if one.suspended {
                "suspended".to_owned()
            } else {
                one.scopes.join(", ")
            }
        )
    });
    context.output.answer(&all, list("tokens and apps", lines))
}
