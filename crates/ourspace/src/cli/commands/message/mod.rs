//! `ourspace message`: direct messages and contacts.

mod action;
pub(super) mod format;

use std::{env, io, path::Path, process::ExitCode};

use clap::Args;
use ourspace_node::{
    api::{
        Addressee, Among, ConversationChange, DisplayNameError, FileOptions, MessageChange, Node,
        settings::TOX_EXPLAINED,
    },
    messages::{ChatState, MAX_TEXT, MessageError, MessageId, MessageView, ToxState, ToxStatus},
    publishing::attach,
};
use ourspace_protocol::tox::Peer;
use ourspace_web::responses::CurrentCall;
use serde_json::json;

use super::Outcome;
use crate::{
    cli::{context::Context, format::harmless, person::is_display_name},
    failure::Failure,
};
use action::Action;
use format::{contact, lines, message};

const EXPLANATION: &str = match ourspace_platform::SYSTEM {
    ourspace_platform::System::Windows => {
        "note: without Tox, messages travel encrypted in your feed, and you cannot call Tox contacts"
    }
    _ => {
        "note: Tox connects you to your contacts directly, so you learn each other's \
                           IP address; `ourspace run --no-tox` turns it off"
    }
};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
Messages are end-to-end encrypted. They go over Tox when your contact is online, and otherwise
travel in your feed. WHO is an address, a name, an invite link, a Tox ID or a group's ID.
With no subcommand, lists your contacts.

Examples:
  ourspace message send example.org \"Are you coming tonight?\"
  ourspace message list example.org")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

/// Runs the subcommand.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let reader = context.read_only_node()?;
    let output = &context.output;
    let addressee = |who: &str| addressee(context, &reader, who);
    let peer = |who: &str| addressee(who).map(|to| to.peer);
    match &arguments.action {
        Some(Action::Send {
            who,
            text,
            reply_to,
        }) => send(context, addressee(who)?, Some((text, *reply_to)))?,
        Some(Action::Add { who }) => send(context, addressee(who)?, None)?,
        Some(Action::SendFile(options)) => send_file(context, addressee(&options.who)?, options)?,
        Some(Action::Forward { who, id, to }) => {
            let from = peer(who)?;
            let to = addressee(to)?;
            let node = context.signing_node()?;
            queued(context, &node.messages().forward(from, *id, to)?)?;
            explain(context, &node, to.peer)?;
        }
        Some(Action::React { who, id, emoji }) => {
            let reaction = MessageChange::React(emoji.clone().unwrap_or_default());
            change(context, peer(who)?, *id, reaction)?;
        }
        Some(Action::Edit { who, id, text }) => {
            change(context, peer(who)?, *id, MessageChange::Edit(text.clone()))?
        }
        Some(Action::Settings(options)) => settings(context, peer(&options.who)?, options)?,
        Some(Action::Download { who, id, cancel }) => {
            let changed = context
                .node()?
                .messages()
                .download_file(peer(who)?, *id, !cancel)?;
            output.done(&changed, &message(&changed))?;
        }
        Some(Action::Save { who, id, path }) => save(context, peer(who)?, *id, path)?,
        Some(Action::Call { hang_up }) => call(context, &reader, *hang_up)?,
        Some(Action::List(options)) => list(context, &reader, peer(&options.who)?, options)?,
        Some(Action::Events { who }) => {
            let peer = peer(who)?;
            let events = reader.snapshot()?.conversation_events(peer, 0)?;
            output.answer(&events, lines(&events, format::event, "no events"))?;
        }
        Some(Action::Search { words }) => {
            let messages = reader.snapshot()?.search_messages(&words.join(" "), 100)?;
            output.answer(&messages, lines(&messages, message, "no results"))?;
        }
        Some(Action::Remove { who }) => {
            context.node()?.messages().remove_contact(peer(who)?)?;
            changed(context, peer(who)?, "removed")?;
        }
        Some(Action::Delete {
            who,
            id: Some(id),
            everyone: true,
            ..
        }) => change(context, peer(who)?, *id, MessageChange::Delete)?,
        Some(Action::Delete { who, id, .. }) => {
            context.node()?.messages().delete(peer(who)?, *id)?;
            changed(context, peer(who)?, "deleted from this device")?;
        }
        Some(Action::Status) => {
            let (status, text) = tox_status(context)?;
            output.answer(&status, text)?;
        }
        None | Some(Action::Contacts) => contacts(context, &reader)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn contacts(context: &Context, node: &Node) -> Result<(), Failure> {
    let contacts = node.snapshot()?.contacts(&node.daemon().chat_status())?;
    let empty = "no contacts yet; people who follow each other become contacts by themselves";
    context
        .output
        .answer(&contacts, lines(&contacts, contact, empty))?;
    Ok(())
}

fn list(context: &Context, node: &Node, peer: Peer, options: &action::List) -> Result<(), Failure> {
    let snapshot = node.snapshot()?;
    let status = node.daemon().chat_status();
    let before = match options.around {
        Some(id) => snapshot.message_after(peer, id, options.limit.div_ceil(2))?,
        None => options.before,
    };
    let messages = match options.files {
        true => snapshot.shared_files(peer, before, options.limit)?,
        false => snapshot.messages(peer, before, options.limit, &status)?,
    };
    let text = format::conversation(&snapshot.contact(peer, &status)?, &messages);
    drop(snapshot);
    if options.mark_read && !messages.is_empty() {
        context.node()?.messages().mark_read(peer)?;
    }
    context.output.answer(&messages, text)?;
    Ok(())
}

fn change(
    context: &Context,
    peer: Peer,
    id: MessageId,
    change: MessageChange,
) -> Result<(), Failure> {
    let Some(one) = context
        .signing_node()?
        .messages()
        .change(peer, id, change)?
    else {
        return changed(context, peer, "deleted for everyone");
    };
    context.output.done(&one, &message(&one))?;
    Ok(())
}

fn settings(context: &Context, peer: Peer, options: &action::Settings) -> Result<(), Failure> {
    let node = context.node()?;
    let mut change = ConversationChange {
        muted: (options.mute || options.unmute).then_some(options.mute),
        ..ConversationChange::default()
    };
    (change.timer, change.draft) = (options.timer, options.draft.clone());
    change.pinned = options.pin;
    change.archived = options.archive;
    node.messages().change_conversation(peer, &change)?;
    let one = node.snapshot()?.contact(peer, &Default::default())?;
    let muted = if one.details.muted {
        "muted"
    } else {
        "not muted"
    };
    context
        .output
        .answer(&one, muted.to_owned() + &format::notes(&one))?;
    Ok(())
}

fn changed(context: &Context, peer: Peer, text: &str) -> Result<(), Failure> {
    let contact = context
        .read_only_node()?
        .snapshot()?
        .contact(peer, &Default::default())?;
    context.output.done(&contact, text)?;
    Ok(())
}

/// Sends a text, or only adds the contact.
fn send(
    context: &Context,
    to: Addressee,
    text: Option<(&str, Option<MessageId>)>,
) -> Result<(), Failure> {
    let node = context.signing_node()?;
    match text {
        Some((text, reply_to)) => {
            let sent = node.messages().send_text(to, text, reply_to, None)?;
            queued(context, &sent)?;
        }
        None => {
            node.messages().add_contact(to)?;
            context.output.done(
                &node.snapshot()?.contact(to.peer, &Default::default())?,
                "added",
            )?;
        }
    }
    explain(context, &node, to.peer)
}

fn queued(context: &Context, sent: &MessageView) -> Result<(), Failure> {
    context.output.done(
        sent,
        &format!("queued {}; your node delivers it while it runs", sent.id),
    )
}

/// Prints the last message of an album.
fn send_file(context: &Context, to: Addressee, given: &action::SendFile) -> Result<(), Failure> {
    let files: Vec<_> = given
        .file
        .iter()
        .map(|path| attach::open(path))
        .collect::<Result<_, _>>()?;
    let caption = given
        .caption
        .as_ref()
        .filter(|text| !text.trim().is_empty());
    crate::cli::parse::fits("caption", caption, MAX_TEXT)?;
    let node = context.signing_node()?;
    let options = FileOptions {
        original: given.original,
        voice: given.voice,
        reply_to: given.reply_to,
        album: u32::try_from(node.now() % (1 << 32))
            .ok()
            .filter(|_| files.len() > 1 || caption.is_some()),
        ..FileOptions::default()
    };
    let mut last = None;
    for (path, file) in given.file.iter().zip(files) {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let sent = node.messages().send_file(to, &name, file, options);
        if sent.is_err() && last.is_some() {
            context.output.say(format!(
                "only the files before {} were queued",
                harmless(&name)
            ));
        }
        let sent = sent?;
        if let Some(codec) = sent.extras.display.unplayable_codec {
            let warning = attach::MediaWarning::Codec(codec);
            context
                .output
                .say(format!("warning: {}: {warning}", harmless(&name)));
        }
        last = Some(sent);
    }
    if let Some(text) = caption {
        last = Some(
            node.messages()
                .send_text(to, text, given.reply_to, options.album)?,
        );
    }
    last.iter().try_for_each(|sent| queued(context, sent))?;
    explain(context, &node, to.peer)
}

/// Never overwrites a file, and leaves none behind if it fails.
fn save(context: &Context, peer: Peer, id: MessageId, path: &Path) -> Result<(), Failure> {
    let file = context
        .read_only_node()?
        .snapshot()?
        .message_file(peer, id)?;
    let path = if path.is_dir() {
        path.join(&*ourspace_platform::names::local(&file.name))
    } else {
        path.to_owned()
    };
    let write = || {
        let mut copy = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(Path::new(".")))?;
        io::copy(&mut file.reader(0), &mut copy)?;
        ourspace_platform::fs::persist(copy, &path, tempfile::NamedTempFile::persist_noclobber)
    };
    let shown = harmless(&path.display().to_string());
    write().map_err(|error| io::Error::other(format!("could not save {shown}: {error}")))?;
    context.output.done(
        &json!({ "path": path.to_string_lossy() }),
        &format!("saved {shown}"),
    )?;
    Ok(())
}

fn call(context: &Context, node: &Node, hang_up: bool) -> Result<(), Failure> {
    if hang_up {
        node.daemon().hang_up()?;
    }
    let call = node.daemon().chat_status().call;
    let text = format::call(call.as_ref());
    context.output.answer(&CurrentCall { call }, text)?;
    Ok(())
}

/// Says once what Tox reveals. Groups do not use it.
fn explain(context: &Context, node: &Node, to: Peer) -> Result<(), Failure> {
    let is_group = matches!(to, Peer::Group(_));
    if !is_group && !TOX_EXPLAINED.get(node.home())? && !node.home().is_tor_only()? {
        context.output.say(EXPLANATION);
        TOX_EXPLAINED.set(node.home(), &true)?;
    }
    Ok(())
}

/// The state of Tox, and its description. Without a running client, the library is probed.
pub(super) fn tox_status(context: &Context) -> Result<(ToxStatus, String), Failure> {
    let node = context.read_only_node()?;
    let mut status = node.daemon().chat_status().tox;
    if node.home().is_tor_only()? {
        let text =
            "Tox is off in Tor-only mode, so messages travel in feeds and there are no calls";
        return Ok((status, text.to_owned()));
    }
    if status.state == ToxState::Off {
        match ourspace_tox::probe(&env::current_exe()?) {
            Some(version) => status.set_version(version),
            None => status.state = ToxState::Missing,
        }
    }
    let mut text = match status.state {
        ToxState::Missing if ToxStatus::INSTALL.is_empty() => {
            "OurSpace for Windows does not include Tox, so messages travel in feeds only".to_owned()
        }
        ToxState::Missing => format!(
            "the Tox library is not installed, so messages travel in feeds only; install it with `{}`",
            ToxStatus::INSTALL
        ),
        ToxState::Off => "Tox is not running".to_owned(),
        ToxState::Connecting => "connecting to the Tox network".to_owned(),
        ToxState::Online => "connected to the Tox network".to_owned(),
    };
    text.extend(status.tox_id.map(|id| format!(" as {id}")));
    let outdated = status.version.as_ref().filter(|_| status.outdated);
    text.extend(
        outdated.map(|version| format!("; libtoxcore {version} lacks later security fixes")),
    );
    Ok((status, text))
}

/// The contact that an argument names, also by display name.
pub(super) fn addressee(context: &Context, node: &Node, who: &str) -> Result<Addressee, Failure> {
    match node.messages().addressee(who) {
        Err(error @ MessageError::Target(_)) if is_display_name(who) => {
            // An admin chooses a group's name, so it never wins over a person's.
            let snapshot = node.snapshot()?;
            let mut groups = snapshot.chats()?;
            groups.retain(|group| {
                group.state != ChatState::Invited
                    && ourspace_node::api::NameQuery::new(who).is(&group.name)
            });
            if groups.iter().any(|group| group.state == ChatState::Joined) {
                groups.retain(|group| group.state == ChatState::Joined);
            }
            if let ([group], Err(DisplayNameError::Unknown)) =
                (&groups[..], snapshot.account_named(who, Among::Follows))
            {
                return Ok(group.id.into());
            }
            let account = context.account_named(who, Among::Follows, &error)?;
            Ok(node.messages().addressee(&account.to_string())?)
        }
        found => Ok(found?),
    }
}
