//! Messages, contacts and calls as text.

use ourspace_node::{
    api::{ConversationEvent, Occurrence},
    messages::{CallState, CallView, ContactState, ContactView, Delivery, Download, MessageView},
};
use ourspace_protocol::{time::rfc3339, tox::Peer};

use crate::cli::format::{harmless, local_date, size};

pub(crate) fn lines<T>(all: &[T], line: impl Fn(&T) -> String, empty: &str) -> String {
    match all {
        [] => empty.to_owned(),
        all => all.iter().map(line).collect::<Vec<_>>().join("\n"),
    }
}

/// Messages, with the names of their authors in a group.
pub(super) fn conversation(contact: &ContactView, all: &[MessageView]) -> String {
    let named = |one: &MessageView| {
        let mut members = contact.details.chat.iter().flat_map(|chat| &chat.members);
        match members.find(|member| {
            one.from.account() == Some(member.account) && !member.display_name.is_empty()
        }) {
            Some(author) if !one.extras.outgoing => {
                message(one).replacen('\n', &format!(" ({})\n", harmless(&author.display_name)), 1)
            }
            _ => message(one),
        }
    };
    lines(all, named, "no messages") + &notes(contact)
}

pub(super) fn message(one: &MessageView) -> String {
    let status = match one.status {
        _ if !one.extras.outgoing => format!("from {}", one.from),
        _ if one.call.is_some() => format!("to {}", one.contact),
        Delivery::Declined => format!("to {} (declined)", one.contact),
        Delivery::Waiting if one.waiting == Some("removed") => format!(
            "to {} (not sent: you were no longer in the group)",
            one.contact
        ),
        Delivery::Waiting => {
            let why = match one.waiting {
                Some("moved") => ": the account has moved, see `ourspace moves`",
                Some("outdated") => ": they have to upgrade OurSpace",
                Some("expired") => ": they have to renew their device",
                Some("mirror_outdated") => ": your mirror's operator has to upgrade it",
                Some("full") => ": the group's mirror is full, tell its operator",
                Some("quota") => {
                    ": the file exceeds your quota on your mirror, see `ourspace host`"
                }
                Some("rate") => ": a member can send 3,600 messages an hour",
                Some(_) => ": this device cannot publish, see `ourspace status`",
                None => "",
            };
            format!("to {} (waiting{why})", one.contact)
        }
        Delivery::Sent => format!("to {} (sent)", one.contact),
        Delivery::Delivered => format!("to {} (delivered)", one.contact),
    };
    let text: String = one
        .text
        .lines()
        .map(|line| format!("\n  {}", harmless(line)))
        .collect();
    format!(
        "{}  {}  {status}{text}{}{}",
        one.id,
        local_date(&one.date),
        details(one),
        extras(one)
    )
}

pub(super) fn event(one: &ConversationEvent) -> String {
    let change = match one.change {
        Occurrence::Invited => "was invited",
        Occurrence::Joined => "joined",
        Occurrence::Left => "left",
        Occurrence::Removed => "was removed",
        Occurrence::Moved => "moved to a new account",
        Occurrence::Deleted => "deleted a message",
        Occurrence::Timer(0) => "turned off disappearing messages",
        Occurrence::Timer(seconds) => &format!("set messages to disappear after {seconds} seconds"),
    };
    format!(
        "{}  {} {change}",
        local_date(&rfc3339(one.date)),
        one.account
    )
}

fn details(one: &MessageView) -> String {
    let Some(file) = one.file else {
        let seconds = one
            .call
            .map(|call| call.seconds)
            .filter(|seconds| *seconds > 0);
        return seconds.map_or_else(String::new, |all| {
            format!(" ({}:{:02})", all / 60, all % 60)
        });
    };
    let state = match (file.transferred, file.state) {
        (Some(bytes), _) => &format!(", {}% transferred", bytes * 100 / file.size),
        (_, Download::Offered) => "; get it with `ourspace message download`",
        (_, Download::Downloading) if matches!(one.contact, Peer::Group(_)) => ", downloading",
        (_, Download::Downloading) => ", waiting for the sender",
        (_, Download::Failed) => "; the download was cancelled or damaged, or the disk is full",
        (_, Download::Complete) => "",
    };
    format!(" (file, {}{state})", size(file.size))
}

pub(super) fn call(call: Option<&CallView>) -> String {
    let Some(call) = call else {
        return "no call".to_owned();
    };
    let state = match call.state {
        CallState::Calling => "calling",
        CallState::Ringing => "answer in the web app: incoming call from",
        CallState::Active => "in a call with",
        CallState::Ended => "no call; the last one was with",
    };
    format!("{state} {} {}", call.contact, harmless(&call.display_name))
}

pub(super) fn contact(one: &ContactView) -> String {
    let state = match one.state {
        ContactState::Incoming => "request: accept it with `ourspace message add`",
        ContactState::Inactive | ContactState::Removed => "not a contact",
        _ if one.details.requested => "waiting for them to accept",
        _ if one.online => "online",
        _ => "offline",
    };
    let unread = Some(format!(", {} unread", one.unread)).filter(|_| one.unread > 0);
    let line = format!(
        "{}  {state}{}  {}",
        one.id,
        unread.unwrap_or_default(),
        harmless(&one.display_name)
    );
    match one
        .last
        .as_ref()
        .filter(|_| one.note.is_empty())
        .map_or(&one.note, |last| &last.text)
    {
        note if note.is_empty() || one.state != ContactState::Incoming => {
            line.trim_end().to_owned()
        }
        note => format!("{}\n  {}", line.trim_end(), harmless(note)),
    }
}

fn extras(MessageView { extras, .. }: &MessageView) -> String {
    let mut all = Vec::from_iter(
        extras
            .reply_to
            .as_ref()
            .map(|quote| format!("reply to {}", quote.id)),
    );
    for (is_set, word) in [
        (extras.voice, "voice note"),
        (extras.edited, "edited"),
        (extras.display.forwarded, "forwarded"),
        (extras.timer.is_some(), "disappears"),
    ] {
        all.extend(is_set.then(|| word.to_owned()));
    }
    all.extend(
        extras
            .reactions
            .iter()
            .map(|one| format!("{} {}", one.emoji, one.from.len())),
    );
    if all.is_empty() {
        String::new()
    } else {
        format!("\n  [{}]", all.join(", "))
    }
}

/// What the user should know about a conversation, each on a new line.
pub(super) fn notes(ContactView { details, .. }: &ContactView) -> String {
    let mut text = String::from_iter(
        details
            .requested
            .then_some("\nwaiting for them to accept your request"),
    );
    text.extend(details.placement.pinned.then_some("\npinned"));
    text.extend(details.placement.archived.then_some("\narchived"));
    text.extend(
        details
            .placement
            .mentioned
            .then_some("\nyou were mentioned"),
    );
    text.extend(
        details.timer.map(|seconds| {
            format!("\nnew messages disappear {seconds} seconds after they are read")
        }),
    );
    text.extend(
        details
            .draft
            .lines()
            .map(|line| format!("\ndraft: {}", harmless(line))),
    );
    text
}
