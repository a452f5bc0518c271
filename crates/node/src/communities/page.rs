//! What a mirror shows of a community on the web. Only someone who has its ID finds that.

use std::{cmp::Reverse, collections::BTreeSet};

use ourspace_e2ee::{
    community::{Body, Community, Verdict},
    link_keys::ShortLink,
};
use ourspace_protocol::{
    account::Account,
    feed::{
        check::forms,
        model::{Item, Kind, Target},
    },
    time::Millis,
    tox::Peer,
};
use ourspace_store::{CommunityRow, KeptFile, Private, Reader, Selection, StoreError};

use super::{items, ledger, membership::id_of};
use crate::{home::Home, publishing::polls::Poll};

type Result<T> = std::result::Result<T, StoreError>;

/// The most posts on the page, and the most entries that are examined for them.
const POSTS: usize = 30;
const EXAMINED: usize = 1_000;

/// A post with its author.
#[derive(Debug)]
pub struct PagePost {
    pub author: Account,
    /// The name that they give themselves; may be empty.
    pub name: String,
    pub item: Item,
    /// Its author's own continuations, oldest first.
    pub thread: Vec<Self>,
}

impl PagePost {
    /// The options of its poll, if it has one.
    #[must_use]
    pub fn poll_options(&self) -> Vec<String> {
        Poll::of(&self.item)
            .map(|poll| poll.options)
            .unwrap_or_default()
    }
}

/// A community's web page.
#[derive(Debug)]
pub struct CommunityPage {
    pub name: String,
    pub rules: String,
    /// In WebP; empty without one.
    pub picture: Vec<u8>,
    /// The link of the Join button.
    pub join: Option<String>,
    pub pinned: Vec<PagePost>,
    /// The newest posts that start a thread.
    pub posts: Vec<PagePost>,
}

/// The link of the Join button, if that still admits people.
pub(crate) fn join_link(
    private: Private<'_>,
    row: &CommunityRow,
    state: &Community,
    now: Millis,
) -> Result<Option<String>> {
    let Some((key, url)) = &state.join_button else {
        return Ok(None);
    };
    let used = private.count_community_entries(row, &Selection::Uses(*key))?;
    let terms = state.links.get(key);
    let is_open = terms.is_some_and(|terms| now <= terms.expires && used < terms.limit() as usize);
    // Anything but an invitation could be a script.
    Ok(ShortLink::find(url)
        .filter(|_| is_open)
        .map(|link| link.encode()))
}

fn served(reader: &Reader<'_>, id: Peer) -> Result<Option<CommunityRow>> {
    let row = id_of(id).map_or(Ok(None), |id| reader.private()?.community(id))?;
    Ok(row.filter(|row| row.is_served))
}

/// The page of a public community that a mirror keeps. It leaves out the accounts that the operator has blocked.
pub fn page(home: &Home, id: Peer, now: Millis) -> Result<Option<CommunityPage>> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let Some(row) = served(&reader, id)? else {
        return Ok(None);
    };
    let Some(state) = ledger::state(private, &row)?.filter(|one| !one.is_private()) else {
        return Ok(None);
    };
    let load = |post| {
        let newest =
            items::newest(private, &row, post)?.filter(|one| one.verdict == Verdict::Shown);
        let is_blocked = reader.denies_account(post.0)?;
        let shown = newest.filter(|_| !is_blocked).map(|one| one.entry.content);
        Ok::<_, StoreError>(shown.and_then(|content| match content.body {
            Body::Item { item } => Some(PagePost {
                author: post.0,
                name: content.name.unwrap_or_default(),
                item: *item,
                thread: Vec::new(),
            }),
            _ => None,
        }))
    };
    let mut pinned = Vec::new();
    for post in &state.pins {
        pinned.extend(load(*post)?);
    }
    let mut recent = Vec::new();
    let mut continuations = BTreeSet::new();
    for one in private.community_entries(&row, &Selection::Posts, EXAMINED)? {
        let Body::Item { item } = &one.entry.content.body else {
            continue;
        };
        let author = one.entry.author;
        if item.kind != Kind::Reply {
            recent.push((Reverse(item.key()), author));
        } else if let Some(&Target::Item(to, parent)) =
            item.about.as_ref().map(|about| &about.target)
            && to == author
        {
            continuations.insert((item.key(), author, parent));
        }
    }
    recent.sort();
    recent.dedup();
    let mut posts = Vec::new();
    for (Reverse(key), author) in recent.into_iter().take(POSTS) {
        posts.extend(load((author, key.id))?);
    }
    for post in pinned.iter_mut().chain(&mut posts) {
        let mut parts = vec![post.item.id];
        for (key, author, parent) in &continuations {
            if *author == post.author && parts.contains(parent) {
                parts.push(key.id);
                post.thread.extend(load((*author, key.id))?);
            }
        }
    }
    Ok(Some(CommunityPage {
        join: join_link(private, &row, &state, now)?,
        name: state.name.clone(),
        rules: state.rules.clone(),
        picture: state.picture.clone(),
        pinned,
        posts,
    }))
}

/// The file at a path of one of its items.
pub fn file(home: &Home, id: Peer, path: &str) -> Result<Option<KeptFile>> {
    let reader = home.store().read()?;
    let cid = forms::media_cid(path).filter(|_| forms::media_path(path).is_ok());
    let Some((row, cid)) = served(&reader, id)?.zip(cid.and_then(|cid| cid.parse().ok())) else {
        return Ok(None);
    };
    match reader.private()?.has_community_file(&row, cid)? {
        Some(true) => reader.file(cid),
        _ => Ok(None),
    }
}
