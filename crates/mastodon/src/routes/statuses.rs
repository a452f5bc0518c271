//! Reading a status, and reacting to it.

use std::{collections::BTreeSet, time::Duration};

use ourspace_node::api::{MessageChange, Muted, Reaction, Sent};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind, Target},
    time::rfc3339,
};

use super::{Route, accounts, direct};
use crate::{
    call::{Call, Status},
    entities::{self, Context, Visibility},
    error::{Error, Result},
    view::STAR,
};

pub(super) const ROUTES: &[Route] = &[
    ("GET v1/statuses/#", "read:statuses", show),
    ("GET v1/statuses", "read:statuses", several),
    ("GET v1/statuses/#/context", "read:statuses", context),
    ("GET v1/statuses/#/history", "read:statuses", history),
    (
        "GET v1/statuses/#/favourited_by|reblogged_by",
        "read:accounts",
        reactors,
    ),
    (
        "POST v1/statuses/#/favourite|unfavourite",
        "write:favourites",
        favourite,
    ),
    (
        "POST v1/statuses/#/reblog|unreblog",
        "write:statuses",
        reblog,
    ),
    (
        "POST v1/statuses/#/bookmark|unbookmark",
        "write:bookmarks",
        |call| change(call, |post| Ok(call.node.bookmark(post, call.is_on())?)),
    ),
    ("POST v1/statuses/#/pin|unpin", "write:accounts", pin),
    ("POST v1/statuses/#/mute|unmute", "write:mutes", mute),
    ("GET v1/polls/#", "read:statuses", poll),
    ("POST v1/polls/#/votes", "write:statuses", vote),
];

const MAX_ANCESTORS: usize = 200;

type PostId = (Account, ItemId);

pub(super) fn show(call: &Call) -> Result {
    let status = call.status(&call.id)?;
    call.show(|view| view.status(&status))
}

fn several(call: &Call) -> Result {
    let all = Vec::from_iter(
        call.params
            .all("id")
            .into_iter()
            .filter_map(|id| call.status(id).ok()),
    );
    call.show_all(|view| all.iter().map(|status| view.status(status)).collect())
}

fn parent(item: &Item) -> Option<PostId> {
    match (item.kind, &item.about.as_ref()?.target) {
        (Kind::Reply, Target::Item(account, id)) => Some((*account, *id)),
        _ => None,
    }
}

fn context(call: &Call) -> Result {
    if let Status::Message(with, message) = call.status(&call.id)? {
        return direct::context(call, with, &message);
    }
    let (account, item) = call.post(&call.id)?;
    call.node
        .connections()
        .fetch_replies(account, item.id, Duration::from_secs(1));
    call.show(|view| {
        let mut ancestors = Vec::new();
        let mut next = parent(&item);
        let mut seen = BTreeSet::from([(account, item.id)]);
        while let Some((author, id)) =
            next.filter(|post| seen.len() <= MAX_ANCESTORS && seen.insert(*post))
            && let Some(above) = view.snapshot.item(author, id)?
        {
            ancestors.insert(0, view.post(author, &above)?);
            next = parent(&above);
        }
        let thread = view.snapshot.thread(account, item.id)?;
        let own = thread
            .replies
            .iter()
            .position(|reply| (reply.item.account, reply.item.id) == (account, item.id));
        let (start, depth) = own.map_or((0, 0), |at| (at + 1, thread.replies[at].depth));
        let below = thread.replies[start..]
            .iter()
            .take_while(|reply| reply.depth > depth);
        let descendants = below
            .filter_map(|reply| view.stored(reply.item.account, reply.item.id).transpose())
            .collect::<Result<_>>()?;
        Ok(Context {
            ancestors,
            descendants,
        })
    })
}

fn history(call: &Call) -> Result {
    let status = call.status(&call.id)?;
    call.show_all(|view| match &status {
        Status::Post(account, item)
            if let all @ [_, ..] = &view.snapshot.versions(*account, item.id)?[..] =>
        {
            all.iter()
                .rev()
                .map(|one| {
                    Ok(entities::Status {
                        created_at: rfc3339(one.written()),
                        ..view.post(*account, one)?
                    })
                })
                .collect()
        }
        other => Ok(vec![view.status(other)?]),
    })
}

fn reactors(call: &Call) -> Result {
    let (account, item) = call.post(&call.id)?;
    accounts::page(call, |view| {
        let all = view.snapshot.reactors((account, item.id))?;
        Ok(if call.path.contains("reblogged") {
            all.reposts
        } else {
            all.likes
        }
        .iter()
        .map(|one| one.account)
        .collect())
    })
}

/// Applies an action to the post in the path, and responds with that post.
fn change(call: &Call, action: impl FnOnce(PostId) -> Result<()>) -> Result {
    let (account, item) = call.post(&call.id)?;
    action((account, item.id))?;
    call.show_found(|view| view.stored(account, item.id))
}

/// Tells the user of an edit, a like or a vote that waits, since the status does not show it yet.
pub(super) fn done<T>(sent: Sent<T>) -> Result<()> {
    match sent {
        Sent::Done(_) => Ok(()),
        Sent::Waiting(item) => Err(Error::refused(format!(
            "Saved, and waiting to be sent: {}",
            item.waiting.unwrap_or_default()
        ))),
    }
}

fn react(call: &Call, reaction: Reaction, post: PostId) -> Result<()> {
    match call.is_on() {
        true => done(call.node.react(reaction, Target::Item(post.0, post.1))?),
        false => Ok(call.node.undo_reaction(reaction, post)?),
    }
}

fn favourite(call: &Call) -> Result {
    let Status::Message(_, message) = call.status(&call.id)? else {
        return change(call, |post| react(call, Reaction::Like, post));
    };
    direct::change(
        call,
        &message,
        MessageChange::React(if call.is_on() { STAR } else { "" }.to_owned()),
    )?;
    show(call)
}

fn reblog(call: &Call) -> Result {
    if call.is_on()
        && call
            .visibility()?
            .is_some_and(|visibility| visibility != Visibility::Public)
    {
        return Err(Error::refused("Reposts are always public in OurSpace"));
    }
    let (account, item) = call.post(&call.id)?;
    react(call, Reaction::Repost, (account, item.id))?;
    call.show(
        |view| match view.snapshot.reactions((account, item.id))?.own_repost {
            Some(id) if let Some(repost) = view.stored(view.snapshot.author_of(id)?, id)? => {
                Ok(repost)
            }
            _ => view.post(account, &item),
        },
    )
}

fn pin(call: &Call) -> Result {
    change(call, |(account, id)| match account == call.node.account() {
        true => Ok(call.node.pin(id, call.is_on())?),
        false => Err(Error::refused("Only your own posts can be pinned")),
    })
}

fn mute(call: &Call) -> Result {
    change(call, |(account, id)| {
        let (account, id) = call.snapshot()?.thread_root(account, id)?;
        super::relationships::set_mute(call, &Muted::Thread(account, id))
    })
}

fn poll(call: &Call) -> Result {
    let (account, item) = call.post(&call.id)?;
    call.show_found(|view| view.poll(account, &item))
}

fn vote(call: &Call) -> Result {
    let (account, item) = call.post(&call.id)?;
    let choice = call
        .number::<u16>("choices")?
        .filter(|_| call.params.all("choices").len() == 1);
    done(call.node.vote(
        (account, item.id),
        usize::from(choice.ok_or_else(|| Error::refused("Choose exactly one option"))?) + 1,
    )?)?;
    poll(call)
}
