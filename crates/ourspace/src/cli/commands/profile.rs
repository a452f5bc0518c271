//! `ourspace profile`: shows or edits the user's profile.

use std::{
    ffi::{OsStr, OsString},
    path::Path,
    process::ExitCode,
};

use clap::Args;
use ourspace_node::{
    api::{Among, NamedProfile, Node},
    publishing::{
        attach::{self, AttachError, Attacher},
        compose::{self, ProfileEdit},
    },
    reading::read,
};
use ourspace_protocol::{
    feed::model::{Attachment, Link, Payment},
    limits,
    payment::handle::Service,
};

use super::Outcome;
use crate::{
    cli::{context::Context, format, format::push, media_args::named, parse},
    failure::Failure,
};

/// A `NAME=VALUE` argument; `None` if empty.
type Pair = Option<(String, String)>;

const EXAMPLES: &str = "\
Examples:
  ourspace profile
  ourspace profile --name Ada --bio \"Writes about *engines*.\" --avatar ada.jpg
  ourspace profile --link Site=https://example.org --link Code=https://example.org/code
  ourspace profile --pay bitcoin=bc1qw508d6qejxtdg4y5r3zarvary0c5xw7kv8f3t4
  ourspace profile --at https://example.org/ada/
  ourspace profile --follow 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266 --title Eve

Only the fields you specify are changed. An empty value clears a field, and a repeatable
option replaces the whole list. Your profile and following list are public. Payments go to
your account address; other payment addresses are shown as unverified.";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Display name
    #[arg(long, help_heading = "Profile options")]
    name: Option<String>,
    /// Short bio (Markdown)
    #[arg(long, value_name = "TEXT", help_heading = "Profile options")]
    bio: Option<String>,
    /// Profile picture (cropped to a square)
    #[arg(long, value_name = "FILE", value_parser = clap::builder::OsStringValueParser::new())]
    #[arg(help_heading = "Profile options")]
    avatar: Option<OsString>,
    /// Banner image
    #[arg(long, value_name = "FILE", value_parser = clap::builder::OsStringValueParser::new())]
    #[arg(help_heading = "Profile options")]
    banner: Option<OsString>,
    /// Link to show on your profile (repeatable)
    #[arg(long = "link", value_name = "LABEL=URL", value_parser = parse::link)]
    #[arg(help_heading = "Profile options")]
    links: Option<Vec<Pair>>,
    /// Website or peer that also hosts your feed; shown publicly (repeatable)
    #[arg(long = "at", value_name = "URL|MULTIADDR", value_parser = parse::location)]
    #[arg(help_heading = "Profile options")]
    places: Option<Vec<String>>,
    #[command(flatten)]
    contact: ContactArgs,
    #[command(flatten)]
    follow: FollowArgs,
}

#[derive(Debug, Args)]
struct ContactArgs {
    /// Tox ID, for calls and messages
    #[arg(long, value_name = "ID", value_parser = parse::tox, help_heading = "Contact options")]
    tox: Option<String>,
    /// Email address
    #[arg(long, value_name = "ADDRESS", value_parser = parse::email)]
    #[arg(help_heading = "Contact options")]
    email: Option<String>,
    /// Payment handle, e.g. venmo=NAME; cashapp, paypal and bitcoin also become links (repeatable)
    #[arg(long = "pay", value_name = "KIND=ADDRESS", value_parser = parse::pair)]
    #[arg(help_heading = "Contact options")]
    payments: Option<Vec<Pair>>,
    /// Domain or ENS name that points to this account (repeatable)
    #[arg(long = "claim-name", value_name = "NAME", value_parser = parse::name)]
    #[arg(help_heading = "Contact options")]
    names: Option<Vec<String>>,
    /// Default language of your posts
    #[arg(long, value_parser = parse::language, help_heading = "Profile options")]
    lang: Option<String>,
}

#[derive(Debug, Args)]
struct FollowArgs {
    /// Add an account or web feed to your public following list
    #[arg(long, value_name = "ADDRESS|NAME|URL")]
    #[arg(help_heading = "Following options")]
    follow: Option<String>,
    /// Nickname for the account or feed given to --follow
    #[arg(
        long,
        requires = "follow",
        value_name = "NAME",
        help_heading = "Following options"
    )]
    title: Option<String>,
    /// Remove an account or web feed from your public following list
    #[arg(long, value_name = "ADDRESS|NAME|URL")]
    #[arg(conflicts_with = "follow", help_heading = "Following options")]
    unfollow: Option<String>,
}

/// Applies any changes and shows the profile.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let target = |text: &Option<String>| {
        text.as_ref()
            .map(|text| context.target_of(text, Among::Follows))
            .transpose()
    };
    let follow = target(&arguments.follow.follow)?;
    let unfollow = target(&arguments.follow.unfollow)?;
    if !arguments.names_something() {
        let profile = own_profile(&context.read_only_node()?)?;
        context.output.answer(&profile, describe(&profile))?;
        return Ok(ExitCode::SUCCESS);
    }
    parse::fits("name", arguments.name.as_ref(), limits::LINE_BYTES)?;
    parse::fits("bio", arguments.bio.as_ref(), limits::BIO_BYTES)?;
    drop(context.open_reader()?);
    let node = context.signing_node()?;
    let home = node.home();
    let now = node.now();
    if arguments.edits() {
        change(&node, arguments)?;
    }
    if let Some(places) = &arguments.places {
        let places = places.iter().filter(|place| !place.is_empty());
        let places: Vec<String> = places.cloned().collect();
        compose::lies_at(home, now, &places)?;
    }
    if let Some(who) = &follow {
        compose::follow(
            home,
            now,
            &node.followee(who)?,
            arguments.follow.title.as_deref(),
        )?;
    }
    if let Some(who) = &unfollow {
        compose::unfollow(home, now, &node.followee(who)?)?;
    }
    let profile = own_profile(&node)?;
    context.output.done(&profile, &describe(&profile))?;
    Ok(ExitCode::SUCCESS)
}

impl Arguments {
    fn names_something(&self) -> bool {
        self.edits()
            || self.places.is_some()
            || self.follow.follow.is_some()
            || self.follow.unfollow.is_some()
    }

    fn edits(&self) -> bool {
        let contact = &self.contact;
        self.name.is_some()
            || self.bio.is_some()
            || self.avatar.is_some()
            || self.banner.is_some()
            || self.links.is_some()
            || contact.tox.is_some()
            || contact.email.is_some()
            || contact.payments.is_some()
            || contact.names.is_some()
            || contact.lang.is_some()
    }
}

fn change(node: &Node, arguments: &Arguments) -> Result<(), Failure> {
    let mut attacher = Attacher::new(node.home(), node.now())?;
    let avatar = picture(arguments.avatar.as_deref(), |file| {
        attacher.add_avatar(file)
    })?;
    let banner = picture(arguments.banner.as_deref(), |file| {
        attacher.add_banner(file)
    })?;
    let contact = &arguments.contact;
    let edit = ProfileEdit {
        syntax: Default::default(),
        display_name: arguments.name.clone(),
        bio: arguments.bio.clone(),
        avatar,
        banner,
        links: pairs(arguments.links.as_deref(), |label, url| Link { label, url }),
        tox: contact.tox.clone(),
        email: contact.email.clone(),
        payments: pairs(contact.payments.as_deref(), |kind, address| Payment {
            kind: kind.to_lowercase(),
            address,
        }),
        names: contact.names.as_ref().map(|names| {
            let given = names.iter().filter(|name| !name.is_empty());
            given.cloned().collect()
        }),
        language: contact.lang.clone(),
    };
    node.edit_profile(edit, Some(attacher.finish()))?;
    Ok(())
}

/// Loads a profile image; an empty path clears it.
fn picture(
    path: Option<&OsStr>,
    mut add: impl FnMut(std::fs::File) -> Result<Attachment, AttachError>,
) -> Result<Option<Option<Attachment>>, Failure> {
    match path {
        None => Ok(None),
        Some(path) if path.is_empty() => Ok(Some(None)),
        Some(path) => {
            let path = Path::new(path);
            let added = attach::open(path).and_then(&mut add);
            Ok(Some(Some(added.map_err(|error| named(path, error))?)))
        }
    }
}

fn pairs<T>(given: Option<&[Pair]>, make: impl Fn(String, String) -> T) -> Option<Vec<T>> {
    given.map(|pairs| {
        let pairs = pairs.iter().flatten().cloned();
        pairs.map(|(name, value)| make(name, value)).collect()
    })
}

fn own_profile(node: &Node) -> Result<NamedProfile, Failure> {
    Ok(node.names().named_profile(read::profile(node.home())?)?)
}

fn describe(named: &NamedProfile) -> String {
    let profile = &named.profile;
    let mut text = format!("account   {}", profile.account);
    let mut line = |name: &str, value: &str| {
        if !value.is_empty() {
            push(
                &mut text,
                format_args!("\n{name:<9} {}", format::harmless(value)),
            );
        }
    };
    line("name", &profile.display_name);
    line(
        "bio",
        &compose::unescaped(&profile.bio).replace('\n', "\n          "),
    );
    for (name, picture) in [
        ("avatar", &profile.pictures.avatar),
        ("banner", &profile.pictures.banner),
    ] {
        if let Some(picture) = picture {
            line(name, &picture.file.url);
        }
    }
    for link in &profile.links {
        line("link", &format!("{} {}", link.label, link.url));
    }
    let contact = &profile.contact;
    line("tox", contact.tox.as_deref().unwrap_or_default());
    line("email", contact.email.as_deref().unwrap_or_default());
    for payment in &contact.payments {
        let link = Service::of(&payment.kind).and_then(|service| service.link(&payment.address));
        line(
            "pay",
            &format!(
                "{} {}",
                payment.kind,
                link.as_ref().unwrap_or(&payment.address)
            ),
        );
    }
    for name in &contact.names {
        let is_verified = named.verified_name.is_some() && name.parse().ok() == named.verified_name;
        line(if is_verified { "verified" } else { "claims" }, name);
    }
    line("language", contact.language.as_deref().unwrap_or_default());
    for place in &profile.places {
        line("hosted at", place);
    }
    for follow in &profile.follows {
        let title = follow.title.as_deref().unwrap_or_default();
        line("follows", format!("{} {title}", follow.who).trim_end());
    }
    text
}
