//! `ourspace people` and `ourspace preview`: accounts to follow, and a look at one before following.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::api::{PostView, SuggestedAccount, SuggestionGroup};
use ourspace_platform::task::block_on;
use ourspace_protocol::host::call::ListedUser;
use ourspace_web::Explain;

use super::{Outcome, message::format::lines};
use crate::cli::{context::Context, format, format::harmless, parse};

#[derive(Debug, Args)]
#[command(after_help = "\
Suggestions come from the public follows of the accounts that you follow.

Examples:
  ourspace people
  ourspace people --listed Tom
  ourspace people --limit 20 --json")]
pub(crate) struct Arguments {
    /// Maximum number of accounts in each group
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = parse::limit)]
    limit: usize,
    /// Show the users of your mirror who have asked to be listed, or those with this name
    #[arg(long, value_name = "NAME", num_args = 0..=1, default_missing_value = "")]
    listed: Option<String>,
}

#[derive(Debug, Args)]
#[command(after_help = "\
Nothing is stored or published. The peers that your node asks can see which account it looks up.

Examples:
  ourspace preview 0x52908400098527886E0F7030069857D2E4169EE7
  ourspace preview example.org")]
pub(crate) struct PreviewArguments {
    /// Account address, name or invite link
    #[arg(value_name = "ADDRESS|NAME|LINK")]
    whom: String,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if let Some(name) = &arguments.listed {
        let all = block_on(context.read_only_node()?.directory().search(name))?;
        let line = |one: &ListedUser| {
            let handle = one.handle.as_ref().map(|handle| format!(" @{handle}"));
            format!(
                "{}{} {}",
                one.account,
                handle.unwrap_or_default(),
                harmless(&one.display_name)
            )
        };
        let text = lines(
            &all,
            line,
            "nobody found; people are listed after `ourspace host listed on`",
        );
        context.output.answer(&all, text)?;
        return Ok(ExitCode::SUCCESS);
    }
    let all = context
        .read_only_node()?
        .suggested_accounts(arguments.limit)?;
    let line = |one: &SuggestedAccount| {
        let name = format!("{} {}", one.account, one.display_name);
        format!(
            "\n  {}: {}",
            name.trim_end(),
            Explain::english().suggestion(one)
        )
    };
    let groups = all.chunk_by(|a, b| a.group == b.group).map(|group| {
        let heading = if group[0].group == SuggestionGroup::Mutual {
            "Mutual friends"
        } else {
            "Popular"
        };
        format!("{heading}:{}", group.iter().map(line).collect::<String>())
    });
    let elsewhere = context.read_only_node()?.snapshot()?.also_here()?;
    let groups = elsewhere
        .iter()
        .map(super::follows::describe_foreign)
        .chain(groups);
    let text = match all.is_empty() && elsewhere.is_empty() {
        true => "no suggestions yet; follow a few accounts, or try `ourspace contacts`".to_owned(),
        false => groups.collect::<Vec<_>>().join("\n"),
    };
    context.output.answer(&all, harmless(&text))?;
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn preview(arguments: &PreviewArguments, context: &Context) -> Outcome {
    let target = context.anyone(&arguments.whom)?;
    let node = context.read_only_node()?;
    let account = node.locate(&target)?;
    context.notify_daemon()?;
    let preview = node.preview(account)?;
    let public = |item| PostView {
        item,
        audience: None,
        awaits_relay: false,
    };
    let items: Vec<PostView> = preview.items.iter().cloned().map(public).collect();
    let heading = harmless(
        format!(
            "{account} {}\n{}",
            preview.display_name,
            ourspace_node::publishing::compose::unescaped(&preview.bio)
        )
        .trim_end(),
    );
    let posts = if items.is_empty() {
        "no posts".to_owned()
    } else {
        format::items(&items)
    };
    context
        .output
        .answer(&preview, format!("{heading}\n\n{posts}"))?;
    Ok(ExitCode::SUCCESS)
}
