//! Moderation lists: ordinary feeds whose posts say of whom, or of what, one need not see anything, and why.
//! A person subscribes to those whose judgement they trust; whom they follow is exempt, and so is whom they
//! want to see all the same.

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

/// The name under which a post says what it advises to hide: `ourspace:ACCOUNT`, with `/ID` where it is a post.
const HIDE: &str = "hide";
/// The settings that hold whose lists one has subscribed to, and whom one wants to see all the same.
const SUBSCRIBED: &str = "web.subscribed";
const EXEMPT: &str = "web.exempt";
/// Posts of a list that are read, the newest first.
const MOST: usize = 5_000;
const PAGE: usize = 200;

/// What a list advises to hide.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Subject {
    Account(Account),
    Item(Account, ItemId),
}

impl Subject {
    /// As a post says it.
    pub(crate) fn written(self) -> (String, String) {
        let what = match self {
            Self::Account(account) => format!("ourspace:{account}"),
            Self::Item(account, id) => format!("ourspace:{account}/{id}"),
        };
        (HIDE.to_owned(), what)
    }

    fn of(item: &Item) -> Option<Self> {
        let what = item.more.get(HIDE)?;
        match what.parse() {
            Ok(Target::Item(account, id)) => Some(Self::Item(account, id)),
            _ => Some(Self::Account(what.strip_prefix("ourspace:")?.parse().ok()?)),
        }
    }
}

/// Whether a post is a row of a list, and nothing to read.
pub(crate) fn is_row(item: &Item) -> bool {
    item.more.contains_key(HIDE)
}

/// The list of somebody: what is hidden, each with the reason.
#[derive(Debug)]
struct List {
    by: Account,
    rows: HashMap<Subject, String>,
}

/// Lists that were read, each for the root of its feed.
#[derive(Debug, Default)]
pub(crate) struct Lists(Mutex<HashMap<Account, (Cid, Arc<List>)>>);

/// What counts for one look at the store.
#[derive(Debug, Default)]
pub(crate) struct Advice {
    lists: Vec<Arc<List>>,
    exempt: BTreeSet<Account>,
}

/// Why something is hidden.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Advised {
    pub(crate) by: Account,
    pub(crate) reason: String,
}

impl Lists {
    fn read(&self) -> MutexGuard<'_, HashMap<Account, (Cid, Arc<List>)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// What those advise whom the home has subscribed to.
    pub(crate) fn of(&self, reader: &Reader<'_>) -> Result<Advice, StoreError> {
        let subscribed = subscribed(reader)?;
        if subscribed.is_empty() {
            return Ok(Advice::default());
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
        Ok(Advice { lists, exempt })
    }
}

/// The rows of somebody's list with their reasons, the newest first.
fn rows(reader: &Reader<'_>, by: Account) -> Result<Vec<(Subject, ItemId, String)>, StoreError> {
    let (mut rows, mut before, mut looked) = (Vec::new(), None, 0);
    while looked < MOST {
        let items = reader.timeline(by, before, PAGE)?;
        let Some(last) = items.last() else {
            break;
        };
        before = Some(last.key());
        looked += items.len();
        for item in items {
            if let Some(subject) = Subject::of(&item) {
                rows.push((subject, item.id, item.text));
            }
        }
    }
    Ok(rows)
}

fn read(reader: &Reader<'_>, by: Account) -> Result<List, StoreError> {
    let mut newest = HashMap::new();
    for (subject, _, reason) in rows(reader, by)? {
        newest.entry(subject).or_insert(reason);
    }
    Ok(List { by, rows: newest })
}

/// The rows in which somebody advises to hide an account.
pub(crate) fn about(
    reader: &Reader<'_>,
    by: Account,
    account: Account,
) -> Result<Vec<ItemId>, StoreError> {
    let rows = rows(reader, by)?.into_iter();
    let about = rows.filter(|(subject, ..)| *subject == Subject::Account(account));
    Ok(about.map(|(_, id, _)| id).collect())
}

impl Advice {
    /// Whether nobody advises anything.
    pub(crate) fn is_empty(&self) -> bool {
        self.lists.is_empty()
    }

    /// Who advises to hide a post, and why; none where nobody does.
    pub(crate) fn on(&self, account: Account, id: ItemId) -> Option<Advised> {
        self.find(
            account,
            &[Subject::Account(account), Subject::Item(account, id)],
        )
    }

    /// All that is hidden by advice, in order, each with who advises it and why.
    pub(crate) fn all(&self) -> Vec<(Subject, Advised)> {
        let subjects = self.lists.iter().flat_map(|list| list.rows.keys());
        let subjects: BTreeSet<Subject> = subjects.copied().collect();
        let advised = |subject| {
            let (Subject::Account(whose) | Subject::Item(whose, _)) = subject;
            Some((subject, self.find(whose, &[subject])?))
        };
        subjects.into_iter().filter_map(advised).collect()
    }

    /// Who advises to hide all that somebody posts, and why.
    pub(crate) fn on_person(&self, account: Account) -> Option<Advised> {
        self.find(account, &[Subject::Account(account)])
    }

    fn find(&self, account: Account, subjects: &[Subject]) -> Option<Advised> {
        if self.exempt.contains(&account) {
            return None;
        }
        self.lists.iter().find_map(|list| {
            let reason = subjects.iter().find_map(|subject| list.rows.get(subject))?;
            let (by, reason) = (list.by, reason.clone());
            Some(Advised { by, reason })
        })
    }
}

/// Whose lists the home has subscribed to.
pub(crate) fn subscribed(reader: &Reader<'_>) -> Result<BTreeSet<Account>, StoreError> {
    Ok(reader.setting(SUBSCRIBED)?.unwrap_or_default())
}

/// Whom the home wants to see whatever lists say.
pub(crate) fn exempted(reader: &Reader<'_>) -> Result<BTreeSet<Account>, StoreError> {
    Ok(reader.setting(EXEMPT)?.unwrap_or_default())
}

/// Subscribes to somebody's list, or no longer.
pub(crate) fn subscribe(writer: &Writer<'_>, by: Account, begins: bool) -> Result<(), StoreError> {
    put(writer, SUBSCRIBED, (by, begins))
}

/// Shows somebody whatever lists say, or no longer.
pub(crate) fn exempt(
    writer: &Writer<'_>,
    account: Account,
    begins: bool,
) -> Result<(), StoreError> {
    put(writer, EXEMPT, (account, begins))
}

fn put(writer: &Writer<'_>, name: &str, (who, is_in): (Account, bool)) -> Result<(), StoreError> {
    let mut all: BTreeSet<Account> = writer.setting(name)?.unwrap_or_default();
    match is_in {
        true => all.insert(who),
        false => all.remove(&who),
    };
    writer.put_setting(name, &all)
}
