//! `ourspace post`: publishes a new item.

pub(super) mod respond;

use std::process::ExitCode;

use clap::{ArgGroup, Args};
use ourspace_node::{
    api::{Intent, Node, PostOptions},
    communities,
    foreign::Network,
    people::friends::AudienceView,
    publishing::{
        compose::{Draft, Relation},
        polls::Poll,
        reply_policy::ReplyPolicy,
    },
    reading::item_ref,
};
use ourspace_protocol::{
    feed::model::Labels,
    limits,
    time::{Millis, rfc3339},
};

use super::{Outcome, posted::Posted};
use crate::{
    cli::{
        context::Context,
        gate::Anyway,
        media_args::{MediaArgs, Ready},
        parse,
        person::Person,
        post_text,
        post_text::Words,
    },
    failure::Failure,
};

const EXAMPLES: &str = "\
Examples:
  ourspace post Hello world
  ourspace post --title \"Three days in Ghent\" < ghent.md
  ourspace post \"At the sea\" --media sea.jpg --alt \"Waves under a grey sky\"
  ourspace post --audience friends \"Only my friends can read this\"
  ourspace post --also bluesky,mastodon \"Hello everywhere\"
  ourspace post --reply-to k3qxw2pl \"I think so too\"
  ourspace post --repost ourspace:0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266/k3qxw2plmna4tz7c
  ourspace post --like k3qx 🎉
  ourspace post \"Lunch?\" --poll Pizza --poll Sushi --poll-duration 2h
  ourspace post --date 2019-05-01 \"Found in an old notebook\"

Posts are written in Markdown. Text comes from the arguments, standard input, or $VISUAL or
$EDITOR. #words become tags and @0x... or @example.org become mentions. To refer to a post, use its
ID (at least the first 4 characters), its ourspace:ADDRESS/ID link, or the URL of its page.";

#[derive(Debug, Default, Args)]
#[command(after_help = EXAMPLES)]
#[command(group = ArgGroup::new("relation").args(["reply_to", "quote", "repost", "like"]))]
pub(crate) struct Arguments {
    /// Post text (`-` for standard input), or an emoji with --like
    #[arg(value_name = "TEXT")]
    text: Vec<String>,
    /// Who can read it: public, friends, or a group [default: see `ourspace settings`; for a reply or like, that of the post]
    #[arg(long, value_name = "public|friends|NAME")]
    audience: Option<String>,
    /// Post it in the community with this ID or name, instead of your feed
    #[arg(long, value_name = "ID", conflicts_with_all = ["audience", "also", "repost"])]
    community: Option<String>,
    /// Also post it from your connected accounts, e.g. bluesky,mastodon,nostr
    #[arg(long, value_name = "NETWORKS", value_delimiter = ',')]
    also: Vec<Network>,
    /// Show each network's copy, without publishing anything
    #[arg(long, requires = "also")]
    preview: bool,
    /// Give the copy on Bluesky no link card, so that the linked page is not fetched
    #[arg(long, requires = "also")]
    no_card: bool,
    #[command(flatten)]
    media: MediaArgs,
    /// Also include the original images, with metadata removed
    #[arg(long, requires = "media", help_heading = "Media options")]
    original: bool,
    /// Title of the post
    #[arg(long, help_heading = "Metadata options")]
    title: Option<String>,
    #[command(flatten)]
    relation: RelationArgs,
    #[command(flatten)]
    labels: LabelArgs,
    #[command(flatten)]
    thread: ThreadArgs,
    /// Backdate the post, e.g. 2026-11-24 or an RFC 3339 timestamp (UTC in Tor-only mode)
    #[arg(long, value_parser = parse::public_date, help_heading = "Metadata options")]
    date: Option<parse::PublicDate>,
    /// Publish it later, e.g. "2027-05-01 09:00"; `ourspace drafts` lists and cancels it
    #[arg(long, alias = "schedule", value_name = "TIME", value_parser = parse::public_date, conflicts_with_all = ["date", "preview", "original"])]
    at: Option<parse::PublicDate>,
    #[command(flatten)]
    anyway: Anyway,
}

#[derive(Debug, Default, Args)]
struct RelationArgs {
    /// Reply to a post or web page
    #[arg(long, value_name = "POST|URL", help_heading = "Interaction options")]
    reply_to: Option<String>,
    /// Quote a post or web page
    #[arg(long, value_name = "POST|URL", help_heading = "Interaction options")]
    quote: Option<String>,
    /// Repost a post or web page
    #[arg(long, value_name = "POST|URL", help_heading = "Interaction options")]
    repost: Option<String>,
    /// Like a post or web page
    #[arg(long, value_name = "POST|URL", help_heading = "Interaction options")]
    like: Option<String>,
}

#[derive(Debug, Default, Args)]
struct ThreadArgs {
    /// Continue the thread with another post (repeatable)
    #[arg(long, value_name = "TEXT")]
    then: Vec<String>,
    /// Add an option of a poll (give 2 to 8)
    #[arg(long, value_name = "OPTION", help_heading = "Interaction options")]
    poll: Vec<String>,
    /// How long the poll lasts, e.g. 30m, 6h or 7d [default: 1d]
    #[arg(long, value_name = "TIME", value_parser = parse::seconds, requires = "poll")]
    #[arg(help_heading = "Interaction options")]
    poll_duration: Option<u64>,
    /// Who can reply: everyone, following, mentioned or nobody
    #[arg(long, value_name = "WHO", help_heading = "Interaction options")]
    replies: Option<ReplyPolicy>,
}

impl ThreadArgs {
    fn poll(&self, now: Millis) -> Result<Option<Poll>, Failure> {
        let poll = (!self.poll.is_empty()).then(|| Poll::new(&self.poll, self.poll_duration, now));
        poll.transpose()
            .map_err(|error| Failure::usage(error.to_string()))
    }
}

#[derive(Debug, Default, Args)]
struct LabelArgs {
    /// Add a tag, with or without # (repeatable)
    #[arg(long = "tag", value_parser = parse::tag)]
    #[arg(value_name = "TAG", help_heading = "Metadata options")]
    tags: Vec<String>,
    /// Language of the post, e.g. en or pt-BR [default: your profile's language]
    #[arg(long, value_parser = parse::language, help_heading = "Metadata options")]
    lang: Option<String>,
    /// Content warning, shown before the text
    #[arg(long, value_name = "TEXT", help_heading = "Metadata options")]
    warning: Option<String>,
    /// Mention an account (repeatable)
    #[arg(long = "mention", value_name = "ADDRESS|NAME", value_parser = parse::who)]
    #[arg(help_heading = "Metadata options")]
    mentions: Vec<Person>,
}

impl LabelArgs {
    fn resolve(self, context: &Context) -> Result<Labels, Failure> {
        let mentions = self.mentions.iter().map(|who| context.account_of(who));
        Ok(Labels {
            language: self.lang.filter(|lang| !lang.is_empty()),
            tags: self.tags,
            warning: self.warning,
            mentions: mentions.collect::<Result<_, _>>()?,
        })
    }
}

impl Arguments {
    /// Rejects conflicting options before any other work.
    fn check(&self) -> Result<(), Failure> {
        self.media.check()?;
        self.thread.poll(0)?;
        parse::fits("title", self.title.as_ref(), limits::LINE_BYTES)?;
        let warning = self.labels.warning.as_ref();
        parse::fits("warning", warning, limits::LINE_BYTES)?;
        let (kind, instead) = match &self.relation {
            RelationArgs {
                repost: Some(_), ..
            } => ("repost", "--quote"),
            RelationArgs { like: Some(_), .. } => ("like", "--reply-to"),
            _ => return Ok(()),
        };
        let labels = &self.labels;
        let given = [
            (kind == "repost" && !self.text.is_empty(), "text"),
            (!self.media.is_empty(), "--media"),
            (self.title.is_some(), "--title"),
            (labels.warning.is_some(), "--warning"),
            (!labels.tags.is_empty(), "--tag"),
            (labels.lang.is_some(), "--lang"),
            (!labels.mentions.is_empty(), "--mention"),
        ];
        match given.iter().find(|(given, _)| *given) {
            Some((_, what)) => Err(Failure::usage(format!(
                "a {kind} cannot include {what}: use {instead} to add your own content"
            ))),
            None => Ok(()),
        }
    }
}

pub(crate) fn run(mut arguments: Arguments, context: &Context) -> Outcome {
    if context.can_ask() {
        arguments.media.take_from(&mut arguments.text)?;
    }
    arguments.check()?;
    let now = context.now()?;
    if let Some(date) = date(arguments.date, context)?.filter(|date| *date > now) {
        return Err(Failure::usage(format!(
            "the date {} is in the future; to schedule a post, use --at",
            rfc3339(date)
        )));
    }
    // Fail early, before the user writes the text.
    drop(context.open_reader()?);
    if let Some(name) = &arguments.community {
        let id = super::community::find(&context.read_only_node()?, name)?;
        arguments.audience = Some(communities::audience(id));
    }
    let media = arguments.media.open(context)?;
    let words = text(&arguments, context)?;
    words.publish(context, |text| publish(arguments, text, media, context))
}

/// The date that `--date` stands for in this home.
fn date(given: Option<parse::PublicDate>, context: &Context) -> Result<Option<Millis>, Failure> {
    Ok(match given {
        Some(date) if context.open_reader()?.is_tor_only()? => Some(date.utc),
        given => given.map(|date| date.local),
    })
}

/// Reads the text, which attachments, reposts and likes do not require.
fn text(arguments: &Arguments, context: &Context) -> Result<Words, Failure> {
    if let Some(words) = post_text::given(&arguments.text)? {
        return Ok(words);
    }
    let relation = &arguments.relation;
    if relation.repost.is_some() || relation.like.is_some() {
        return Ok(Words::none());
    }
    if post_text::is_piped() {
        return post_text::piped();
    }
    if !arguments.media.is_empty() {
        return Ok(Words::none());
    }
    if arguments.preview {
        return Err(Failure::usage(
            "--preview needs the text as an argument or on standard input",
        ));
    }
    let words = post_text::written(context, "")?;
    if words.text.trim().is_empty() && arguments.title.is_none() {
        return Err(Failure::refused("the text is empty; nothing was published"));
    }
    Ok(words)
}

fn publish(arguments: Arguments, text: String, media: Vec<Ready>, context: &Context) -> Outcome {
    let empty = text.trim().is_empty() && media.is_empty() && arguments.title.is_none();
    let relation = &arguments.relation;
    if empty && relation.repost.is_none() && relation.like.is_none() {
        return Err(Failure::usage(
            "nothing to publish: provide text, --title or --media FILE",
        ));
    }
    let labels = arguments.labels.resolve(context)?;
    let reader = context.read_only_node()?;
    let (related, text) = relate(&reader, relation, text)?;
    drop(reader);
    let node = match arguments.at {
        Some(_) => context.signing_node()?,
        None => {
            let intent = Intent::Post(arguments.audience.clone(), related.clone());
            context.gated_node(intent, arguments.anyway)?
        }
    };
    let now = node.now();
    let there = match (&relation.like, &relation.repost) {
        (Some(_), _) => "already liked:",
        (_, Some(_)) => "already reposted:",
        _ => "already published:",
    };
    let date = date(arguments.date, context)?;
    let options = PostOptions {
        also: arguments.also,
        no_card: arguments.no_card,
        poll: arguments.thread.poll(now)?,
        replies: arguments.thread.replies.unwrap_or_default(),
        thread: arguments.thread.then,
    };
    let mut composer = node
        .composer(arguments.audience.as_deref(), related, date.unwrap_or(now))?
        .with_options::<Failure>(options)?;
    let mut draft = Draft {
        date,
        title: arguments.title,
        text,
        labels,
        ..Draft::default()
    };
    if let Some(at) = arguments.at {
        let scheduled = composer.schedule(
            draft,
            media.into_iter().map(Ready::into_parts).collect(),
            at.local,
        )?;
        context.output.done(
            &scheduled,
            &format!(
                "{}\nyour node publishes it if it runs then, or when it next starts",
                super::article::describe(&scheduled)
            ),
        )?;
        return Ok(ExitCode::SUCCESS);
    }
    let attach = |ready: Ready| ready.attach(composer.attacher(), arguments.original, context);
    let warnings: Vec<Option<String>>;
    (draft.attachments, warnings) = media.into_iter().map(attach).collect::<Result<_, _>>()?;
    if arguments.preview {
        let copies = composer.preview_copies(draft)?;
        let text: Vec<_> = copies
            .iter()
            .map(super::connect::describe_preview)
            .collect();
        context.output.answer(&copies, text.join("\n\n"))?;
        return Ok(ExitCode::SUCCESS);
    }
    let is_private = composer.is_private();
    context.report(composer.publish(draft)?, |posted| {
        let mut posted = Posted::new(posted);
        posted.warnings = warnings.into_iter().flatten().collect();
        let within = node.snapshot()?.community_of((posted.account, posted.id))?;
        let text = match posted.changed {
            true if within.is_some_and(|one| one.held) => {
                format!("posted {}; it waits for a moderator's approval", posted.id)
            }
            true if is_private => format!(
                "published {} ({})",
                posted.id,
                encryption(&node, arguments.audience.as_deref())?
            ),
            true => format!("published {}", posted.id),
            false => format!("{there} {}", posted.id),
        };
        report(&node, posted, text, context)
    })?;
    Ok(ExitCode::SUCCESS)
}

fn report(
    node: &Node,
    mut posted: Posted,
    mut text: String,
    context: &Context,
) -> Result<(), Failure> {
    posted.copies = node.snapshot()?.copies(posted.account, posted.id)?;
    if posted.changed && !posted.copies.is_empty() {
        let own = (posted.account == node.account()).then_some(text);
        let lines: Vec<_> = own
            .into_iter()
            .chain(posted.copies.iter().map(super::connect::describe_copy))
            .collect();
        text = lines.join("\n") + "\nyour node sends it while it runs; see `ourspace connections`";
    }
    for warning in &posted.warnings {
        context.output.say(format_args!("warning: {warning}"));
    }
    context.output.done(&posted, &text)
}

/// The remark on an encrypted post.
fn encryption(node: &Node, audience: Option<&str>) -> Result<&'static str, Failure> {
    let name = audience.unwrap_or_default().trim().to_lowercase();
    let is_empty = |one: &AudienceView| one.name.to_lowercase() == name && one.members.is_empty();
    Ok(match node.snapshot()?.audiences()?.iter().any(is_empty) {
        true => "end-to-end encrypted; its audience has no members yet",
        false => "end-to-end encrypted",
    })
}

/// Returns the relation and the remaining text. A like consumes the text as its emoji.
fn relate(
    node: &Node,
    relation: &RelationArgs,
    text: String,
) -> Result<(Relation, String), Failure> {
    let target =
        |name: &str| Ok::<_, Failure>(item_ref::target(node.home(), &node.complete_url(name)?)?);
    let related = if let Some(name) = &relation.reply_to {
        Relation::Reply(target(name)?)
    } else if let Some(name) = &relation.quote {
        Relation::Quote(target(name)?)
    } else if let Some(name) = &relation.repost {
        Relation::Repost(target(name)?)
    } else if let Some(name) = &relation.like {
        return Ok((Relation::Like(target(name)?, emoji(&text)?), String::new()));
    } else {
        Relation::Post
    };
    Ok((related, text))
}

/// Parses a like's optional emoji, rejecting text.
fn emoji(text: &str) -> Result<Option<String>, Failure> {
    let text = text.trim();
    // Unicode classifies some emoji outside the BMP as alphabetic.
    let word = |c: char| c.is_whitespace() || (c.is_alphabetic() && c < '\u{1f000}');
    match text {
        "" => Ok(None),
        text if text.chars().any(word) => Err(Failure::usage(
            "a like can include an emoji, but not text: use --reply-to to reply",
        )),
        text => Ok(Some(text.to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_like_takes_an_emoji() {
        assert_eq!(emoji("").unwrap(), None);
        for one in ["❤️", "🎉", "👩‍👩‍👧", "🇧🇪", "1️⃣"] {
            assert_eq!(emoji(one).unwrap().as_deref(), Some(one));
        }
        for words in ["lovely", "🎉 yes", "très"] {
            assert!(matches!(emoji(words), Err(Failure::Usage(_))), "{words}");
        }
    }
}
