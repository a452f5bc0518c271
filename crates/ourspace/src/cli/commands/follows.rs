//! `ourspace follows`: lists followed accounts.

use std::process::ExitCode;

use clap::Args;
use ourspace_daemon::control::{self, Request};
use ourspace_node::{
    foreign::PersonView,
    sync::{
        connectivity::FollowStatus,
        follows,
        webfeeds::{self, WebFeedView},
    },
};
use ourspace_protocol::name::Name;
use ourspace_web::Explain;
use ourspace_web::responses::Follows;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{self, push},
        parse,
        person::Person,
    },
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace follows
  ourspace follows --json
  ourspace follows --retry 0x52908400098527886E0F7030069857D2E4169EE7")]
pub(crate) struct Arguments {
    /// Search for this account again now
    #[arg(long, value_name = "ADDRESS|NAME", value_parser = parse::who)]
    retry: Option<Person>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let home = context.open_reader()?;
    if let Some(account) = context.optional_account(arguments.retry.as_ref())? {
        if follows::options_of(&home, account)?.is_none() {
            return Err(Failure::refused(format!(
                "you don't follow {account}; run `ourspace follow {account}` first"
            )));
        }
        super::peers::node(context)?.one(&Request::Retry { account })?;
        context.output.say(format!("searching for {account} again"));
    }
    let connectivity = control::network(&context.home)?.connectivity;
    let now = context.now()?;
    let answer = Follows {
        accounts: connectivity.annotate(follows::list_all(&home)?),
        feeds: webfeeds::list_all(&home)?,
        elsewhere: context.read_only_node()?.snapshot()?.foreign_follows()?,
    };
    let node = context.read_only_node()?;
    let mut lines = Vec::new();
    let snapshot = node.snapshot()?;
    for status in &answer.accounts {
        let account = status.follow.account;
        lines.push(describe(status, snapshot.name_of(account)?, now));
        let warnings = snapshot.warnings(account)?.into_iter();
        lines.extend(warnings.map(|warning| format!("  warning: {warning}")));
    }
    lines.extend(answer.feeds.iter().map(describe_feed));
    lines.extend(answer.elsewhere.iter().map(describe_foreign));
    let text = match lines.is_empty() {
        true => "you don't follow anyone yet; use `ourspace follow ADDRESS`".to_owned(),
        false => lines.join("\n"),
    };
    context.output.answer(&answer, text)?;
    Ok(ExitCode::SUCCESS)
}

pub(super) fn describe_foreign(person: &PersonView) -> String {
    let mut text = format!(
        "{}  {}  on {}",
        person.handle, person.display_name, person.network
    );
    text.extend(person.quiet.then_some("  quiet"));
    text.extend(
        person
            .ourspace
            .map(|account| format!("\n  also on OurSpace: `ourspace follow {account}`")),
    );
    text.extend(
        person
            .error
            .iter()
            .map(|error| format!("\n  could not sync: {error}")),
    );
    format::harmless(&text)
}

fn describe_feed(feed: &WebFeedView) -> String {
    let mut text = format::harmless(&feed.url);
    if !feed.title.is_empty() {
        push(
            &mut text,
            format_args!("  {}", format::harmless(&feed.title)),
        );
    }
    push(
        &mut text,
        format_args!("  media {}", format::size(feed.media_bytes)),
    );
    if let Some(error) = &feed.error {
        push(
            &mut text,
            format_args!("\n  could not sync: {}", format::harmless(error)),
        );
    }
    text
}

fn describe(status: &FollowStatus, name: Option<Name>, now: u64) -> String {
    let followed = &status.follow;
    let mut text = followed.account.to_string();
    if let Some(name) = name {
        push(&mut text, format_args!("  @{}", name.display()));
    }
    if !followed.display_name.is_empty() {
        push(
            &mut text,
            format_args!("  {}", format::harmless(&followed.display_name)),
        );
    }
    if let Some(title) = &followed.title {
        push(
            &mut text,
            format_args!("  (nickname: {})", format::harmless(title)),
        );
    }
    push(
        &mut text,
        format_args!("  media {}", format::size(followed.media_bytes)),
    );
    let switches = [
        (followed.quiet, "quiet"),
        (followed.text_only, "text only"),
        (followed.pinned, "pinned"),
    ];
    for (_, name) in switches.iter().filter(|(on, _)| *on) {
        push(&mut text, format_args!("  {name}"));
    }
    let explain = Explain::english();
    if let Some(search) = status.search.as_ref().filter(|search| search.pending) {
        push(&mut text, format_args!("  pending"));
        for line in explain.search(search, now) {
            push(&mut text, format_args!("\n  {line}"));
        }
    }
    if status.media_waiting {
        push(&mut text, format_args!("\n  {}", explain.media_waiting()));
    }
    text
}
