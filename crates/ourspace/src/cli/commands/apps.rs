//! `ourspace apps`: the Mastodon API.

use clap::{Args, Subcommand};
use ourspace_node::account::apps::Consent;

use crate::{
    cli::{context::Context, format::harmless},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(
    after_help = "`ourspace token` lists and revokes the apps that have signed in.\n\nExamples:\n  ourspace apps\n  ourspace apps on"
)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Turn the Mastodon API on, now and for later runs
    #[command(
        after_help = "Examples:\n  ourspace apps on --external-url https://social.example.org"
    )]
    On {
        /// URL of an HTTPS proxy in front of it; empty for none
        #[arg(long, value_name = "URL")]
        external_url: Option<String>,
    },
    /// Turn it off
    #[command(after_help = "Examples:\n  ourspace apps off")]
    Off,
    /// Authorize an app that you are signing in to on another device
    #[command(after_help = "Examples:\n  ourspace apps approve BCDF-GHJK --friends")]
    Approve {
        /// The code that your device shows. Never enter one from someone else
        code: String,
        /// Include friends and friends-only posts
        #[arg(long)]
        friends: bool,
        /// Include messages and contacts
        #[arg(long)]
        messages: bool,
    },
}

pub(super) fn run(arguments: Arguments, context: &Context) -> Result<(), Failure> {
    let node = context.read_only_node()?;
    let switch = |on, url: Option<&str>| {
        node.apps().set_mastodon_api(Some(on), url)?;
        context.notify_daemon()?;
        Ok::<_, Failure>(node.apps().settled_mastodon_api()?)
    };
    let view = match arguments.action {
        None => node.apps().mastodon_api()?,
        Some(Action::On { external_url }) => switch(true, external_url.as_deref())?,
        Some(Action::Off) => switch(false, None)?,
        Some(Action::Approve {
            code,
            friends,
            messages,
        }) => {
            let app = node.apps().authorization(&code)?;
            let mut consent = Consent::default();
            (consent.approve, consent.friends, consent.messages) = (true, friends, messages);
            context.node()?.apps().authorize(&code, consent)?;
            return context.output.done(
                &consent,
                &harmless(&format!(
                    "authorized {} to {}{}{}",
                    app.name,
                    if app.writes() {
                        "read and post"
                    } else {
                        "read"
                    },
                    if friends {
                        ", with friends-only posts"
                    } else {
                        ""
                    },
                    if messages { ", with messages" } else { "" }
                )),
            );
        }
    };
    let mut text = match (
        &view.listener.url,
        &view.listener.problem,
        view.settings.enabled,
    ) {
        (Some(url), _, true) => format!("server for Mastodon apps: {url}"),
        (Some(url), _, false) => {
            format!("server for Mastodon apps: {url} (on because of --mastodon-port)")
        }
        (_, Some(problem), _) => problem.clone(),
        (.., true) => "the Mastodon API starts with your node".to_owned(),
        _ => "the Mastodon API is off; turn it on with `ourspace apps on`".to_owned(),
    };
    text.extend(
        view.settings
            .external_url
            .as_ref()
            .map(|url| format!("\nexternal URL: {url}")),
    );
    context.output.answer(&view, text)
}
