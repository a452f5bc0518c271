//! `ourspace website`: sets up and publishes the user's blog.

use std::{io::Read as _, path::PathBuf, process::ExitCode};

use clap::{Args, Subcommand};
use ourspace_node::{
    blog::website::{Theme, WebsiteChange, WebsiteSettings},
    publishing::attach,
    reading::item_ref,
};

use super::Outcome;
use crate::{
    cli::{context::Context, format::counted, parse},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace website --title \"Workshop notes\" --theme magazine --url https://example.org/blog/
  ourspace website publish /var/www/blog --keep-updated")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
    /// Title of the website (empty for your name)
    #[arg(long, global = true)]
    title: Option<String>,
    /// Its public URL, for the sitemap and link previews
    #[arg(long, global = true)]
    url: Option<String>,
    /// Theme: paper, magazine or minimal
    #[arg(long, global = true)]
    theme: Option<Theme>,
    /// File with your own CSS (empty to remove)
    #[arg(long, global = true, value_name = "FILE")]
    css: Option<String>,
    /// Show a tip button (the default)
    #[arg(long, global = true)]
    tips: bool,
    /// Show no tip button
    #[arg(long, global = true, conflicts_with = "tips")]
    no_tips: bool,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Write the website to a folder, with your signed feed in feed/
    #[command(after_help = "Examples:\n  ourspace website publish blog")]
    Publish {
        /// A new or empty folder, or an earlier version of the website
        #[arg(value_name = "DIR")]
        folder: PathBuf,
        /// Update it after each change, while your node runs
        #[arg(long)]
        keep_updated: bool,
    },
    /// Stop updating the folder
    #[command(after_help = "Examples:\n  ourspace website stop")]
    Stop,
    /// Serve your feed and website to anyone who reaches this computer
    #[command(after_help = "Examples:\n  ourspace website server on")]
    Server {
        /// Turn it on or off, now and for later runs
        #[arg(value_parser = ["on", "off"])]
        state: Option<String>,
    },
    /// Show a reply below your post on the website
    #[command(after_help = "Examples:\n  ourspace website reply k3qx")]
    Reply {
        /// The reply's ID (at least the first 4 characters) or link
        reply: String,
        /// Remove it again
        #[arg(long)]
        remove: bool,
    },
}

fn read_css(path: &str) -> Result<String, Failure> {
    let mut css = String::new();
    if !path.is_empty() {
        attach::open(path.as_ref())?
            .take(1 << 20)
            .read_to_string(&mut css)
            .map_err(|error| Failure::refused(format!("could not read {path}: {error}")))?;
    }
    Ok(css)
}

pub(crate) fn run(arguments: Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let mut change = WebsiteChange::default();
    (change.title, change.url, change.theme) = (arguments.title, arguments.url, arguments.theme);
    change.css = arguments.css.as_deref().map(read_css).transpose()?;
    change.no_tips = parse::switch(arguments.no_tips, arguments.tips);
    if change != WebsiteChange::default() {
        node.website().change(change)?;
    }
    match arguments.action {
        Some(Action::Publish {
            folder,
            keep_updated,
        }) => {
            let report = node
                .website()
                .publish(&std::path::absolute(&folder)?, keep_updated)?;
            for warning in &report.warnings {
                context.output.say(format_args!("warning: {warning}"));
            }
            let articles = counted(report.articles as u64, "article");
            context.output.done(
                &report,
                &format!(
                    "published {articles} to {}; {} written, {} removed",
                    folder.display(),
                    report.written,
                    report.removed
                ),
            )?;
            return Ok(ExitCode::SUCCESS);
        }
        Some(Action::Server { state }) => {
            if let Some(state) = state {
                node.set_public_server(state == "on")?;
            }
            let view = node.public_server()?;
            let text = match (view.port, view.enabled) {
                (Some(port), _) => format!("the public web server listens on port {port}"),
                (None, true) => "the public web server starts with your node".to_owned(),
                (None, false) => "the public web server is off".to_owned(),
            };
            context.output.answer(&view, text)?;
            return Ok(ExitCode::SUCCESS);
        }
        Some(Action::Stop) => node.website().stop()?,
        Some(Action::Reply { reply, remove }) => node
            .website()
            .show(item_ref::item(node.home(), &reply)?, !remove)?,
        None => {}
    }
    let settings = node.snapshot()?.website()?.unwrap_or_default();
    context.output.answer(&settings, describe(&settings))?;
    Ok(ExitCode::SUCCESS)
}

fn describe(site: &WebsiteSettings) -> String {
    let folder = site.folder.as_ref().map_or_else(
        || "none; see `ourspace website publish --help`".to_owned(),
        |folder| folder.display().to_string(),
    );
    let rows = [
        ("title", site.title.as_str()),
        ("url", &site.url),
        ("theme", site.theme.name()),
        ("tips", if site.no_tips { "off" } else { "on" }),
        ("replies", &site.replies.len().to_string()),
        ("folder", &folder),
        ("problem", site.problem.as_deref().unwrap_or_default()),
    ];
    let lines: Vec<_> = rows
        .iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(name, value)| format!("{name:<9}{value}"))
        .collect();
    lines.join("\n")
}
