//! Public block lists. A list is part of an ordinary feed: each entry is a post that names an
//! account or a post, with the reason as its text. Subscribers hide what it names, except
//! accounts that they follow or have exempted.

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::{Item, ItemId, Target},
};
use ourspace_store::{Reader, StoreError, Writer};

/// The key in an entry's `more` that names the subject: `ourspace:ACCOUNT` or `ourspace:ACCOUNT/ID`.
const HIDE: &str = "hide";
/// The settings with the subscribed lists' authors, and with the exempted accounts.
const SUBSCRIBED: &str = "web.subscribed";
const EXEMPT: &str = "web.exempt";
/// How many of a feed's newest posts are searched for entries.
const MAX_POSTS: usize = 5_000;
const PAGE: usize = 200;

/// What a block list entry names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Subject {
    /// All posts of an account.
    Account(Account),
    /// One post.
    Item(Account, ItemId),
}

impl Subject {
    /// Its `ourspace:` URI.
    #[must_use]
    pub fn uri(self) -> String {
        match self {
            Self::Account(account) => format!("ourspace:{account}"),
            Self::Item(account, id) => format!("ourspace:{account}/{id}"),
        }
    }

    /// The field of `more` that makes a post an entry for it.
    pub(crate) fn field(self) -> (String, String) {
        (HIDE.to_owned(), self.uri())
    }

    /// The account, or the post's author.
    pub(crate) fn account(self) -> Account {
        let (Self::Account(account) | Self::Item(account, _)) = self;
        account
    }

    fn of(item: &Item) -> Option<Self> {
        let what = item.more.get(HIDE)?;
        match what.parse() {
            Ok(Target::Item(account, id)) => Some(Self::Item(account, id)),
            _ => Some(Self::Account(what.strip_prefix("ourspace:")?.parse().ok()?)),
        }
    }
}

/// Whether a post is a block list entry.
pub(crate) fn is_entry(item: &Item) -> bool {
    item.more.contains_key(HIDE)
}

/// One account's block list: each subject with its reason.
#[derive(Debug)]
struct List {
    by: Account,
    entries: HashMap<Subject, String>,
}

/// Parsed lists, each valid for one root of its feed.
#[derive(Debug, Default)]
pub(crate) struct Cache(Mutex<HashMap<Account, (Cid, Arc<List>)>>);

/// The subscribed lists in one snapshot.
#[derive(Debug, Default)]
pub(crate) struct BlockLists {
    lists: Vec<Arc<List>>,
    exempt: BTreeSet<Account>,
}

/// Why a block list hides something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    /// The list's author.
    pub by: Account,
    /// The reason that they gave.
    pub reason: String,
}

impl Cache {
    fn read(&self) -> MutexGuard<'_, HashMap<Account, (Cid, Arc<List>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Loads the subscribed lists.
    pub(crate) fn load(&self, reader: &Reader<'_>) -> Result<BlockLists, StoreError> {
        let subscribed = subscribed(reader)?;
        if subscribed.is_empty() {
            return Ok(BlockLists::default());
        }
        let mut lists = Vec::new();
        for by in subscribed {
            let Some(root) = reader.root(by)? else {
                continue;
            };
            let known = self.read().get(&by).cloned();
            if let Some((_, list)) = known.filter(|(of, _)| *of == root.cid) {
                lists.push(list);
                continue;
            }
            let list = Arc::new(read(reader, by)?);
            self.read().insert(by, (root.cid, Arc::clone(&list)));
            lists.push(list);
        }
        let follows = reader.follows_and_web_feeds()?.into_iter();
        let mut exempt = exempted(reader)?;
        exempt.extend(follows.map(|follow| follow.account));
        Ok(BlockLists { lists, exempt })
    }
}

/// The entries of an account's list, newest first.
fn entries(reader: &Reader<'_>, by: Account) -> Result<Vec<(Subject, ItemId, String)>, StoreError> {
    let mut entries = Vec::new();
    let mut before = None;
    let mut searched = 0;
    while searched < MAX_POSTS {
        let items = reader.timeline(by, before, PAGE)?;
        let Some(last) = items.last() else {
            break;
        };
        before = Some(last.key());
        searched += items.len();
        for item in items {
            if let Some(subject) = Subject::of(&item) {
                entries.push((
                    subject,
                    item.id,
                    crate::publishing::compose::unescaped(&item.text),
                ));
            }
        }
    }
    Ok(entries)
}

fn read(reader: &Reader<'_>, by: Account) -> Result<List, StoreError> {
    let mut newest = HashMap::new();
    for (subject, _, reason) in entries(reader, by)? {
        newest.entry(subject).or_insert(reason);
    }
    Ok(List {
        by,
        entries: newest,
    })
}

/// The entries of a list that name an account.
pub(crate) fn entries_for(
    reader: &Reader<'_>,
    by: Account,
    account: Account,
) -> Result<Vec<ItemId>, StoreError> {
    let entries = entries(reader, by)?.into_iter();
    let about = entries.filter(|(subject, ..)| *subject == Subject::Account(account));
    Ok(about.map(|(_, id, _)| id).collect())
}

impl BlockLists {
    /// Whether there is no subscribed list.
    pub(crate) fn is_empty(&self) -> bool {
        self.lists.is_empty()
    }

    /// Everything that the lists hide, in order.
    pub(crate) fn all(&self) -> Vec<(Subject, Listing)> {
        let subjects = self.lists.iter().flat_map(|list| list.entries.keys());
        let subjects: BTreeSet<Subject> = subjects.copied().collect();
        let listed = |subject| Some((subject, self.first(&[subject])?));
        subjects.into_iter().filter_map(listed).collect()
    }

    /// The entry that hides a subject. An entry for an account also hides its posts.
    pub(crate) fn find(&self, subject: Subject) -> Option<Listing> {
        self.first(&[Subject::Account(subject.account()), subject])
    }

    /// The first entry for any of these subjects, which belong to one account.
    fn first(&self, subjects: &[Subject]) -> Option<Listing> {
        if self.exempt.contains(&subjects.first()?.account()) {
            return None;
        }
        self.lists.iter().find_map(|list| {
            let reason = subjects
                .iter()
                .find_map(|subject| list.entries.get(subject))?;
            let by = list.by;
            let reason = reason.clone();
            Some(Listing { by, reason })
        })
    }
}

/// The authors of the subscribed lists.
pub(crate) fn subscribed(reader: &Reader<'_>) -> Result<BTreeSet<Account>, StoreError> {
    Ok(reader.setting(SUBSCRIBED)?.unwrap_or_default())
}

/// Accounts that are shown even if a list names them.
pub(crate) fn exempted(reader: &Reader<'_>) -> Result<BTreeSet<Account>, StoreError> {
    Ok(reader.setting(EXEMPT)?.unwrap_or_default())
}

/// Subscribes to an account's list, or unsubscribes.
pub(crate) fn subscribe(writer: &Writer<'_>, by: Account, on: bool) -> Result<(), StoreError> {
    put(writer, SUBSCRIBED, by, on)
}

/// Adds or removes an exemption.
pub(crate) fn exempt(writer: &Writer<'_>, account: Account, on: bool) -> Result<(), StoreError> {
    put(writer, EXEMPT, account, on)
}

fn put(writer: &Writer<'_>, name: &str, who: Account, is_in: bool) -> Result<(), StoreError> {
    let mut all: BTreeSet<Account> = writer.setting(name)?.unwrap_or_default();
    match is_in {
        true => all.insert(who),
        false => all.remove(&who),
    };
    writer.put_setting(name, &all)
}
