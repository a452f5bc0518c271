//! `ourspace search`: full-text search of posts.

use std::process::ExitCode;

use clap::Args;

use super::Outcome;
use crate::{
    cli::{context::Context, format, parse},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace search green tea
  ourspace search '\"green tea\"' --limit 5
  ourspace search '#garden'
  ourspace search from:Ada tea

Shows posts that contain all the words, newest first. The last word also matches as a prefix.
A query like @example.org also shows the account with that name.")]
pub(crate) struct Arguments {
    /// Words, "quoted phrases", #tags or from:WHO
    #[arg(required = true, value_name = "QUERY")]
    words: Vec<String>,
    /// Maximum number of posts to show
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = parse::limit)]
    limit: usize,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if arguments.words.iter().all(|words| words.trim().is_empty()) {
        return Err(Failure::usage(
            "the search query is empty: enter a word or a #tag",
        ));
    }
    let node = context.read_only_node()?;
    let query = arguments.words.join(" ");
    let (hits, _) = node.snapshot()?.search(&query, None, arguments.limit)?;
    let details = node.snapshot()?.page_details(&hits)?;
    let items = format::readable(&details);
    if let Err(error) = node.snapshot()?.parse_query(&query) {
        context.output.say(format_args!("from: {error}"));
    }
    let account = node.names().searched_account(&query, false).map(|account| {
        format!("account {account}; see their posts with `ourspace timeline --account {account}`")
    });
    let posts = format::timeline(
        &items,
        node.account(),
        &node.snapshot()?.author_labels(&items)?,
    );
    let text = match (account, items.as_slice()) {
        (None, []) => "no results".to_owned(),
        (None, _) => posts,
        (Some(account), _) => format!("{account}\n\n{posts}").trim_end().to_owned(),
    };
    context.output.answer(&details, text)?;
    Ok(ExitCode::SUCCESS)
}
