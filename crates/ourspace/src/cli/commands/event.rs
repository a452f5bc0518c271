//! `ourspace event`: posts, changes, answers and lists events.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Guest, Intent, Node},
    communities,
    publishing::{compose::Relation, events::EventChange},
    reading::item_ref,
};
use ourspace_protocol::{event::Attendance, limits::LINE_BYTES};
use ourspace_web::responses::CalendarFile;

use super::{Outcome, interact};
use crate::{
    cli::{context::Context, format, gate::Anyway, parse},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace event create Rehearsal --start \"2031-05-01 19:00-21:00\" --place \"Town hall\"
  ourspace event create \"Choir weekend\" --start 2031-06-07 --end 2031-06-08 --audience friends
  ourspace event answer k3qx going
  ourspace event ics k3qx > rehearsal.ics

Only the organizer sees who has answered. With no command, lists the upcoming events.")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Post an event
    #[command(mut_arg("start", |start| start.required(true)))]
    Create {
        /// Its title
        title: String,
        #[command(flatten)]
        fields: Fields,
        /// Audience: public, friends or a group of friends [default: see `ourspace settings`]
        #[arg(long, value_name = "NAME")]
        audience: Option<String>,
        /// Post it in the community with this ID or name
        #[arg(long, value_name = "ID", conflicts_with = "audience")]
        community: Option<String>,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// Change one of your events; those who have answered are notified
    Edit {
        /// Event ID, or at least its first 4 characters
        event: String,
        /// A new title
        #[arg(long)]
        title: Option<String>,
        #[command(flatten)]
        fields: Fields,
        /// Stop showing how many are going
        #[arg(long, conflicts_with = "show_counts")]
        hide_counts: bool,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// Cancel one of your events; those who have answered are notified
    Cancel {
        /// Event ID, or at least its first 4 characters
        event: String,
        /// Let it take place after all
        #[arg(long)]
        undo: bool,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// Tell an event's organizer whether you are going
    #[command(alias = "rsvp")]
    Answer {
        /// Event ID (at least the first 4 characters) or link
        event: String,
        /// going, maybe or no
        answer: Attendance,
    },
    /// List who has answered one of your events
    Guests {
        /// Event ID, or at least its first 4 characters
        event: String,
    },
    /// List the upcoming events of yours, your friends and your follows
    List,
    /// Print an event as iCalendar, or without an ID your own and those that you may attend
    Ics {
        /// Event ID (at least the first 4 characters) or link
        event: Option<String>,
    },
}

#[derive(Debug, Args)]
struct Fields {
    /// A time such as "2031-05-01 19:00" or "1 May 2031 7-9pm", or a date for a whole day
    #[arg(long, value_name = "TIME")]
    start: Option<String>,
    /// When it ends, or its last day (empty for none)
    #[arg(long, value_name = "TIME")]
    end: Option<String>,
    /// The time zone of those, such as Europe/Berlin [default: this computer's]
    #[arg(long)]
    zone: Option<String>,
    /// Where it is
    #[arg(long)]
    place: Option<String>,
    /// Its description
    #[arg(long)]
    text: Option<String>,
    /// Show its readers how many are going
    #[arg(long)]
    show_counts: bool,
}

impl Fields {
    fn into_change(self, title: Option<String>, hide_counts: bool) -> Result<EventChange, Failure> {
        parse::fits("place", self.place.as_ref(), LINE_BYTES)?;
        Ok(EventChange {
            title,
            text: self.text,
            start: self.start,
            end: self.end,
            zone: self.zone,
            place: self.place,
            canceled: None,
            show_counts: (self.show_counts || hide_counts).then_some(self.show_counts),
        })
    }
}

pub(crate) fn run(arguments: Arguments, context: &Context) -> Outcome {
    match arguments.command.unwrap_or(Command::List) {
        Command::Create {
            title,
            fields,
            audience,
            community,
            anyway,
        } => {
            let community =
                community.map(|name| super::community::find(&context.read_only_node()?, &name));
            let audience = community
                .transpose()?
                .map(communities::audience)
                .or(audience);
            create(
                fields.into_change(Some(title), false)?,
                audience.as_deref(),
                anyway,
                context,
            )?;
        }
        Command::Edit {
            event,
            title,
            fields,
            hide_counts,
            anyway,
        } => {
            edit(
                &event,
                fields.into_change(title, hide_counts)?,
                anyway,
                context,
            )?;
        }
        Command::Cancel {
            event,
            undo,
            anyway,
        } => {
            let change = EventChange {
                canceled: Some(!undo),
                ..EventChange::default()
            };
            edit(&event, change, anyway, context)?;
        }
        Command::Answer { event, answer } => {
            let node = context.signing_node()?;
            let (organizer, id) = item_ref::item(node.home(), &event)?;
            node.answer_event((organizer, id), answer)?;
            interact::show(&node, organizer, id, "answered", context)?;
        }
        Command::Guests { event } => guests(&context.read_only_node()?, &event, context)?,
        Command::List => list(&context.read_only_node()?, context)?,
        Command::Ics { event } => {
            let node = context.read_only_node()?;
            let post = event
                .map(|event| item_ref::item(node.home(), &event))
                .transpose()?;
            let ics = match post {
                Some(post) => node.snapshot()?.event_file(post)?,
                None => node.snapshot()?.calendar()?,
            };
            // The output ends with a line feed of its own.
            let text = ics.trim_end_matches('\n').to_owned();
            context.output.answer(&CalendarFile { ics }, text)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn create(
    new: EventChange,
    audience: Option<&str>,
    anyway: Anyway,
    context: &Context,
) -> Result<(), Failure> {
    let intent = Intent::Post(audience.map(str::to_owned), Relation::Post);
    let node = context.gated_node(intent, anyway)?;
    let composer = node.composer(audience, Relation::Post, node.now())?;
    context.report(composer.publish_event(new, None)?, |posted| {
        interact::show(&node, posted.account, posted.id, "published", context)
    })
}

fn edit(
    event: &str,
    change: EventChange,
    anyway: Anyway,
    context: &Context,
) -> Result<(), Failure> {
    let id = item_ref::own_item(context.read_only_node()?.home(), event)?;
    let own = context.read_only_node()?.account();
    let node = context.gated_node(Intent::Item((own, id)), anyway)?;
    context.report(node.edit_event(id, change)?, |posted| {
        let verb = match posted.published.changed {
            true => "changed",
            false => "unchanged",
        };
        interact::show(&node, own, id, verb, context)
    })
}

fn guests(node: &Node, event: &str, context: &Context) -> Result<(), Failure> {
    let id = item_ref::own_item(node.home(), event)?;
    let all = node.snapshot()?.guests(id)?;
    let part = |answer: Attendance| {
        let guests = Vec::from_iter(all.iter().filter(|one| one.answer == answer));
        let line = |one: &Guest| format!("{} {}", one.account, one.display_name);
        interact::list(answer.name(), guests.into_iter().map(line))
    };
    context
        .output
        .answer(&all, Attendance::ALL.map(part).join("\n"))
}

fn list(node: &Node, context: &Context) -> Result<(), Failure> {
    let snapshot = node.snapshot()?;
    let all = snapshot.upcoming_event_details()?;
    let named = all
        .iter()
        .map(|one| &one.author)
        .filter(|one| !one.display_name.is_empty());
    let names = named
        .map(|one| (one.account, one.display_name.clone()))
        .collect();
    let text = match all.is_empty() {
        true => "no upcoming events; post one with `ourspace event create`".to_owned(),
        false => format::timeline(&format::readable(&all), node.account(), &names),
    };
    context.output.answer(&all, text)
}
