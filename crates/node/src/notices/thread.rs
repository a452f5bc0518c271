//! Threads: answers put together from the feeds that are here, and from notices.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Kind, Target},
    machine::mailbox::Key as Named,
    notice::Reason,
    time::Millis,
};
use ourspace_store::Reader;
use serde::Serialize;

use crate::{home::Home, mailbox::Desk, read::ReadError, view::ItemView};

/// Answers of a thread that are shown.
const THREAD: usize = 1_000;

/// A thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ThreadView {
    /// Its first item.
    pub root: Target,
    /// That item, where it is here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub item: Option<ItemView>,
    /// Answers, each below what it answers: people near its author first, then by date.
    pub replies: Vec<ThreadEntry>,
}

/// An answer in a thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ThreadEntry {
    /// How deep it stands: 1 for what answers the first item.
    pub depth: usize,
    /// Whether its author is within two hops of the public follows of the thread's author.
    pub near: bool,
    /// The answer.
    pub item: ItemView,
}

/// Which items a thread has, without what is in them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outline {
    /// Its first item.
    pub root: Named,
    /// Answers by date, each below what it answers.
    pub replies: Vec<Branch>,
}

/// Where an answer stands in a thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Branch {
    /// How deep it stands: 1 for what answers the first item.
    pub depth: usize,
    /// Whose answer, and which.
    pub key: Named,
}

/// Why there is no thread to show.
#[derive(Debug, thiserror::Error)]
pub enum ThreadError {
    /// See [`ReadError`].
    #[error(transparent)]
    Read(ReadError),
    /// Nothing is known of the item.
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

/// The thread in which an item stands, as far as it is known here.
///
/// # Errors
/// [`ThreadError`].
pub fn thread(home: &Home, account: Account, id: ItemId) -> Result<ThreadView, ThreadError> {
    filtered_thread(&home.store().read()?, (account, id), |_, _| true)
}

/// A thread with only the replies that are `shown`.
pub(crate) fn filtered_thread(
    reader: &Reader<'_>,
    (account, id): Named,
    shown: impl Fn(Account, &ourspace_protocol::feed::model::Item) -> bool,
) -> Result<ThreadView, ThreadError> {
    let root = first_of_thread(reader, account, id)?;
    let mut desk = Desk::new(reader);
    let mut view = |(account, id)| {
        let item = desk.find(account, id)?;
        let item = item.filter(|item| (account, id) == root || shown(account, item));
        Ok::<_, ReadError>(item.map(|item| ItemView::new(account, &item)))
    };
    let item = view(root)?;
    let answers = answers(reader, root)?;
    let circle = reader.circle(&[root.0])?;
    let mut near = HashMap::from([(root.0, true)]);
    for (whose, _) in answers.keys() {
        if !near.contains_key(whose) {
            near.insert(*whose, reader.is_in(&circle, *whose)?);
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

/// The order of the thread in which an item stands, as far as it is known here.
///
/// # Errors
/// [`ReadError`].
pub fn outline(reader: &Reader<'_>, account: Account, id: ItemId) -> Result<Outline, ReadError> {
    let root = first_of_thread(reader, account, id)?;
    let replies = in_order(root, answers(reader, root)?, |_| false);
    Ok(Outline { root, replies })
}

/// The first item of the thread in which an item stands. A quote begins one of its own.
///
/// # Errors
/// [`ReadError`].
pub fn first_of_thread(
    reader: &Reader<'_>,
    account: Account,
    id: ItemId,
) -> Result<Named, ReadError> {
    let item = Desk::new(reader).find(account, id)?;
    let about = item.filter(|item| item.kind != Kind::Quote);
    let about = about.and_then(|item| item.about);
    Ok(
        match about.map(|about| about.thread.unwrap_or(about.target)) {
            Some(Target::Item(account, id)) => (account, id),
            Some(Target::Url(_)) | None => (account, id),
        },
    )
}

/// Answers, each with what it answers and its date.
type Answers = HashMap<Named, (Named, Millis)>;

/// All answers below an item. One that answers something that is not here stands below the first item.
fn answers(reader: &Reader<'_>, root: Named) -> Result<Answers, ReadError> {
    let mut found = Answers::new();
    let mut placed = HashSet::new();
    for (parent, answer) in reader.answers_below(root, 2 * THREAD)? {
        if answer.by == root {
            continue;
        }
        let known = found.entry(answer.by).or_insert((root, answer.date));
        if answer.reason == Reason::Reply {
            known.0 = parent;
            placed.insert(answer.by);
        }
    }
    // Of what strangers say to each other a notice tells only in which thread it stands.
    let loose = found.keys().filter(|key| !placed.contains(*key));
    let loose: Vec<Named> = loose.copied().collect();
    let mut desk = Desk::new(reader);
    for key in loose {
        let about = desk.find(key.0, key.1)?.and_then(|item| item.about);
        if let Some(Target::Item(account, id)) = about.map(|about| about.target)
            && (account, id) != key
            && found.contains_key(&(account, id))
            && let Some(known) = found.get_mut(&key)
        {
            known.0 = (account, id);
        }
    }
    Ok(found)
}

/// Each answer below what it answers; of several those that are not `late` first, then by date.
pub(crate) fn in_order(root: Named, found: Answers, late: impl Fn(Named) -> bool) -> Vec<Branch> {
    let mut below: HashMap<Named, Vec<(bool, Millis, Named)>> = HashMap::new();
    for (key, (parent, date)) in found {
        below
            .entry(parent)
            .or_default()
            .push((late(key), date, key));
    }
    for answers in below.values_mut() {
        // The last one is taken first.
        answers.sort_by_key(|(late, date, (whose, id))| {
            std::cmp::Reverse((*late, *date, *id, *whose))
        });
    }
    let mut out = Vec::new();
    let mut path = vec![root];
    while let Some(parent) = path.last() {
        let Some((.., key)) = below.get_mut(parent).and_then(Vec::pop) else {
            path.pop();
            continue;
        };
        let depth = path.len();
        out.push(Branch { depth, key });
        path.push(key);
    }
    out
}
