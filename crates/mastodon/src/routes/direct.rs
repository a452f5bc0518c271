//! Direct statuses, which are messages and never posts.

use std::collections::BTreeSet;

use ourspace_node::{
    api::{MessageChange, Who, settings::MESSAGE_PARTS},
    messages::{ChatStatus, MAX_TEXT, MessageError, MessageView, parse_id},
    publishing::compose::opens_mark,
};
use ourspace_protocol::{account::Account, tox::Peer};

use super::{Route, media};
use crate::{
    call::{Call, Status},
    entities::{self, Context},
    error::{Error, Result},
    state::lock,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/conversations", "read:statuses", |call| {
        call.paged(call.render(|view| view.conversations(call.range(20)?))?)
    }),
    ("POST v1/conversations/#/read", "write:conversations", read),
    // In Mastodon this only hides it, so users do not expect to lose its messages.
    ("DELETE v1/conversations/#", "write:conversations", |_| {
        Err(Error::refused("Delete conversations in OurSpace itself"))
    }),
];

/// The messages on each side of one that is opened.
const CONTEXT: usize = 40;
const MAX_KEYS: usize = 256;
/// The newest statuses whose messages stay together. Older ones show as separate statuses.
const MAX_GROUPED: usize = 256;

fn needs_messages(call: &Call) -> Result<()> {
    call.token()?.messages.then_some(()).ok_or_else(|| {
        Error::forbidden("This app has no access to messages; sign in again to allow it")
    })
}

/// The text without the mention that it starts with, and after its content warning.
pub(super) fn text(call: &Call) -> String {
    let text = call.status_text().unwrap_or_default();
    let rest = text.trim().strip_prefix('@').map_or(&*text, |rest| {
        rest.trim_start_matches(is_in_handle)
            .trim_start_matches([',', ':'])
    });
    [
        call.params.get("spoiler_text").unwrap_or_default(),
        rest.trim(),
    ]
    .join("\n\n")
    .trim()
    .to_owned()
}

fn is_in_handle(c: char) -> bool {
    c.is_ascii_alphanumeric() || "@.-_".contains(c)
}

/// The one account that is mentioned or replied to. Names are not looked up, which would reveal them.
fn recipient(call: &Call) -> Result<Account> {
    let unclear = || {
        Error::refused(
            "A direct message must mention exactly one OurSpace account, as @0x…, and no other @name; use OurSpace for groups",
        )
    };
    let text = call.status_text().unwrap_or_default();
    let mut all = BTreeSet::new();
    for (at, _) in text
        .match_indices('@')
        .filter(|(at, _)| opens_mark(text[..*at].chars().next_back()))
    {
        let handle = text[at + 1..]
            .split(|c| !is_in_handle(c))
            .next()
            .unwrap_or_default()
            .trim_end_matches('.');
        // Apps show a mention as `@name`, so that is meant as a recipient too.
        if handle.starts_with("0x")
            || text[at + 1..].starts_with(char::is_alphabetic)
            || handle.contains('@')
            || handle.parse::<Who>().is_ok()
            || at == 0
        {
            all.insert(
                call.node
                    .names()
                    .searched_account(handle.trim_start_matches('@'), false)
                    .ok_or_else(unclear)?,
            );
        }
    }
    if let Some(Status::Message(with, _)) = call
        .params
        .get("in_reply_to_id")
        .map(|id| call.status(id))
        .transpose()?
    {
        all.insert(with);
    }
    all.remove(&call.node.account());
    all.pop_first()
        .filter(|_| all.is_empty())
        .ok_or_else(unclear)
}

pub(super) fn send(call: &Call) -> Result {
    needs_messages(call)?;
    let with = recipient(call)?;
    let key = call.key()?;
    let mut sent = lock(&call.sent);
    let id = match sent.iter().find(|(known, _)| Some(*known) == key) {
        Some((_, id)) => id.clone(),
        None => deliver(call, with)?,
    };
    sent.extend(key.map(|key| (key, id.clone())));
    if sent.len() > MAX_KEYS {
        sent.pop_front();
    }
    drop(sent);
    call.show_found(|view| {
        let message = view.snapshot.direct_message(with, &id)?;
        message
            .map(|message| view.message(with, &message))
            .transpose()
    })
}

/// Sends each file and then the text as a message, and returns the ID of the last one.
fn deliver(call: &Call, with: Account) -> Result<String> {
    let to = call.node.messages().addressee(&with.to_string())?;
    let text = text(call);
    let uploads = media::attached(call)?;
    let mut ids = Vec::new();
    if call.params.get("poll.options").is_some() {
        return Err(Error::refused("A direct message cannot have a poll"));
    }
    if text.len() > MAX_TEXT {
        return Err(MessageError::TooLong(text.len()).into());
    }
    for upload in &uploads {
        let mut sent = lock(&upload.sent);
        let name = format!("{}.{}", upload.kind, upload.extension);
        let id = match &*sent {
            Some((recipient, id)) if *recipient == with => id.clone(),
            _ => {
                upload
                    .read(|file| {
                        call.node
                            .messages()
                            .send_file(to, &name, file, Default::default())
                    })??
                    .id
            }
        };
        *sent = Some((with, id.clone()));
        ids.push(id);
    }
    if ids.is_empty() || !text.is_empty() {
        ids.push(call.node.messages().send_text(to, &text, None, None)?.id);
    }
    lock(&call.uploads).remove(&uploads);
    if ids.len() > 1 {
        let mut all = MESSAGE_PARTS.get(call.node.home())?;
        all.insert(0, ids.clone());
        all.truncate(MAX_GROUPED);
        MESSAGE_PARTS.set(call.node.home(), &all)?;
    }
    ids.pop().ok_or_else(Error::not_found)
}

/// Deletes a status for everyone. Its files go first, so that a failure leaves it in view.
pub(super) fn delete(call: &Call, with: Account, message: &MessageView) -> Result<()> {
    call.render(|view| view.earlier_parts(with, message))?
        .iter()
        .chain([message])
        .try_for_each(|one| change(call, one, MessageChange::Delete))
}

pub(super) fn change(call: &Call, message: &MessageView, change: MessageChange) -> Result<()> {
    Ok(call
        .node
        .messages()
        .change(
            message.contact,
            parse_id(&message.id).ok_or_else(Error::not_found)?,
            change,
        )
        .map(drop)?)
}

/// The messages around one, as a chain of replies.
pub(super) fn context(call: &Call, with: Account, message: &MessageView) -> Result {
    call.show(|view| {
        let end = view.snapshot.message_after(
            message.contact,
            parse_id(&message.id).ok_or_else(Error::not_found)?,
            CONTEXT,
        )?;
        let mut messages =
            view.snapshot
                .messages(message.contact, end, 2 * CONTEXT, &ChatStatus::default())?;
        let mut all = Vec::<entities::Status>::new();
        let parts = messages
            .iter()
            .map(|one| view.earlier_parts(with, one))
            .collect::<Result<Vec<_>>>()?;
        messages.retain(|one| {
            one.id == message.id || parts.iter().flatten().all(|part| part.id != one.id)
        });
        for one in &messages {
            let mut status = view.message(with, one)?;
            if let Some(previous) = all.last() {
                status.in_reply_to_id = Some(previous.id.clone());
                status.in_reply_to_account_id = Some(previous.account.id.clone());
            }
            all.push(status);
        }
        let at = messages
            .iter()
            .position(|one| one.id == message.id)
            .ok_or_else(Error::not_found)?;
        let descendants = all.split_off(at + 1);
        all.truncate(at);
        Ok(Context {
            ancestors: all,
            descendants,
        })
    })
}

fn read(call: &Call) -> Result {
    needs_messages(call)?;
    let account = call.account(&call.id)?;
    call.node.messages().mark_read(Peer::Account(account))?;
    call.show(|view| {
        view.conversation(
            account,
            &view
                .snapshot
                .contact(Peer::Account(account), &ChatStatus::default())?,
        )
    })
}
