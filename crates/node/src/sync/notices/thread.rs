//! Assembles threads from stored feeds and notices.

use std::collections::HashMap;

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{ItemId, Kind, Target},
        thread::depth_first,
    },
    machine::mailbox::Key as Named,
    notice::Reason,
    time::Millis,
};
use ourspace_store::{Answer, Reader};
use serde::Serialize;

use crate::{
    home::Home,
    publishing::mailbox::find_item,
    reading::{read::ReadError, view::ItemView},
};

/// The most replies of a thread that is read at once, and of its outline. A nested reply from a stored feed counts twice.
const MAX_REPLIES: usize = 2_000;
const MAX_OUTLINED: usize = 12_000;

/// A thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ThreadView {
    /// The thread's root.
    pub root: Target,
    /// The root item, if it is stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub item: Option<ItemView>,
    /// Replies, each after its parent: accounts near the thread's author first, then by date.
    pub replies: Vec<ThreadEntry>,
}

/// A reply in a thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ThreadEntry {
    /// Nesting depth: 1 for a direct reply to the root.
    pub depth: usize,
    /// Whether its author is within two hops of the public follows of the thread's author.
    pub near: bool,
    /// The reply.
    pub item: ItemView,
}

/// A thread's structure, without item contents.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outline {
    /// The thread's root.
    pub root: Named,
    /// Replies by date, each after its parent.
    pub replies: Vec<Branch>,
}

/// A reply's position in a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Branch {
    /// Nesting depth: 1 for a direct reply to the root.
    pub depth: usize,
    /// The reply's author and ID.
    pub key: Named,
}

/// An error loading a thread.
#[derive(Debug, thiserror::Error)]
pub enum ThreadError {
    #[error(transparent)]
    Read(ReadError),
    /// The item is unknown.
    #[error(
        "post {1} by {0} was not found here, nor any replies to it; run `ourspace follow {0}` to sync them"
    )]
    Unknown(Account, ItemId),
}

impl<E: Into<ReadError>> From<E> for ThreadError {
    fn from(error: E) -> Self {
        Self::Read(error.into())
    }
}

/// Returns the locally known part of the thread that contains an item.
pub fn thread(home: &Home, account: Account, id: ItemId) -> Result<ThreadView, ThreadError> {
    filtered_thread(
        &home.store().read()?,
        (account, id),
        |_, _| true,
        |_| Ok(false),
    )
}

/// A thread with only the replies that are `shown`. The reader's friends count as near.
pub(crate) fn filtered_thread(
    reader: &Reader<'_>,
    (account, id): Named,
    shown: impl Fn(Account, &ourspace_protocol::feed::model::Item) -> bool,
    is_friend: impl Fn(Account) -> Result<bool, ReadError>,
) -> Result<ThreadView, ThreadError> {
    let root = first_of_thread(reader, account, id)?;
    let view = |(account, id)| {
        let item = find_item(reader, account, id)?;
        let item = item.filter(|item| (account, id) == root || shown(account, item));
        Ok::<_, ReadError>(item.map(|item| ItemView::new(account, &item)))
    };
    let item = view(root)?;
    let answers = answers(reader, root, MAX_REPLIES)?;
    let circle = reader.circle(&[root.0])?;
    let mut near = HashMap::from([(root.0, true)]);
    for ((whose, _), _) in &answers {
        if !near.contains_key(whose) {
            near.insert(*whose, reader.is_in(&circle, *whose)? || is_friend(*whose)?);
        }
    }
    let near = |whose: Account| near.get(&whose).copied().unwrap_or(false);
    let mut replies = Vec::new();
    for Branch { depth, key } in in_order(root, answers, |(whose, _)| !near(whose)) {
        if let Some(item) = view(key)? {
            let near = near(key.0);
            replies.push(ThreadEntry { depth, near, item });
        }
    }
    if item.is_none() && replies.is_empty() {
        return Err(ThreadError::Unknown(root.0, root.1));
    }
    Ok(ThreadView {
        root: Target::Item(root.0, root.1),
        item,
        replies,
    })
}

/// Whether a thread has more replies than are read at once.
pub(crate) fn is_truncated(reader: &Reader<'_>, root: Named) -> Result<bool, ReadError> {
    Ok(reader.answers_below(root, MAX_REPLIES + 1)?.len() > MAX_REPLIES)
}

/// Returns the locally known structure of the thread that contains an item.
pub fn outline(reader: &Reader<'_>, account: Account, id: ItemId) -> Result<Outline, ReadError> {
    let root = first_of_thread(reader, account, id)?;
    let replies = in_order(root, answers(reader, root, MAX_OUTLINED)?, |_| false);
    Ok(Outline { root, replies })
}

/// Returns the root of an item's thread. A quote starts a new thread.
pub fn first_of_thread(
    reader: &Reader<'_>,
    account: Account,
    id: ItemId,
) -> Result<Named, ReadError> {
    let item = find_item(reader, account, id)?;
    let about = item.filter(|item| item.kind != Kind::Quote);
    let about = about.and_then(|item| item.about);
    Ok(
        match about.map(|about| about.thread.unwrap_or(about.target)) {
            Some(Target::Item(account, id)) => (account, id),
            Some(Target::Url(_)) | None => (account, id),
        },
    )
}

/// Each reply, with its parent and date.
type Answers = Vec<(Named, (Named, Millis))>;

/// Collects all replies below `root`. Those with a missing parent are attached to the root.
fn answers(reader: &Reader<'_>, root: Named, limit: usize) -> Result<Answers, ReadError> {
    let rows = reader.replies_below(root, limit)?;
    let is_reply = |key| rows.binary_search_by_key(&key, |(_, one)| one.by).is_ok();
    let mut answers = Answers::with_capacity(rows.len());
    for &(mut parent, Answer { by, reason, date }) in &rows {
        // For replies between strangers, a notice gives only the thread, not the parent.
        if reason != Reason::Reply {
            let about = find_item(reader, by.0, by.1)?.and_then(|item| item.about);
            parent = match about.map(|about| about.target) {
                Some(Target::Item(account, id))
                    if (account, id) != by && is_reply((account, id)) =>
                {
                    (account, id)
                }
                _ => root,
            };
        }
        answers.push((by, (parent, date)));
    }
    Ok(answers)
}

/// Orders replies depth-first. Siblings sort by date, with the `late` ones last.
pub(crate) fn in_order(root: Named, found: Answers, late: impl Fn(Named) -> bool) -> Vec<Branch> {
    let ordered = depth_first(root, found, &late).into_iter();
    ordered.map(|(depth, key)| Branch { depth, key }).collect()
}
