//! Stores a page of posts and notifications. A page with nothing new writes nothing.

use std::collections::HashMap;

use ourspace_e2ee::post::PostId;
use ourspace_import::remote::Sanitizer;
use ourspace_protocol::{
    account::Account,
    feed::{
        check, clean,
        model::{About, Item, ItemId, Kind, Target, canonical},
        state::FeedState as _,
    },
    foreign::{Network, Post, Relation, Role},
    seams::social::Page,
    time::Millis,
};
use ourspace_store::{ForeignPost, PrivateNotice, Writer};

use super::{
    cache,
    connection::{Client, Connection},
    convert::{self, Files},
    error::Result,
    mutes, people,
};

/// The most posts of a page, and the largest remote reference in bytes.
const MAX_POSTS: usize = 600;
const REFERENCE_BYTES: usize = 4096;
/// The most notifications in a page, and the most of them from one person.
const MAX_NOTIFICATIONS: usize = 50;
const MAX_PER_SENDER: usize = 10;

/// Why a page was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// The connected account's timeline or notifications.
    Home,
    /// A followed person's posts.
    Follow,
    /// The user opened a thread or a profile.
    View,
}

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stored {
    pub(crate) changed: bool,
    /// Whether the page overlaps what the home timeline had.
    pub(crate) overlaps: bool,
}

pub(crate) fn store(client: &Client<'_>, mut page: Page, purpose: Purpose) -> Result<Stored> {
    page.posts.truncate(MAX_POSTS);
    page.posts
        .retain(|post| canonical(&post.reference).len() <= REFERENCE_BYTES);
    limit_notifications(&mut page.posts);
    let sanitizer = &Sanitizer::default();
    let own = client.online.home.account()?;
    let posts: Vec<_> = in_order(&page.posts)
        .into_iter()
        .map(|(post, rank)| (post, rank, convert::item(sanitizer, post)))
        .collect();
    client.online.home.write(|writer| {
        let connection = Connection::of(writer.private(), client.network)?;
        let signed_in = connection
            .as_ref()
            .filter(|one| one.account() == client.account());
        if client.is_signed_in() && signed_in.is_none() {
            return Ok(Stored::default());
        }
        let since = signed_in.map_or(0, |one| one.since);
        let mut ingest = Ingest {
            writer,
            client,
            sanitizer,
            purpose,
            own,
            since,
            stored: Stored::default(),
        };
        for (post, rank, content) in posts {
            let author = client.network.account(&post.author.reference.id);
            if let Some(connection) = &connection
                && mutes::hide(
                    writer,
                    connection,
                    author,
                    &content.0,
                    &post.reference,
                    client.online.now,
                )?
            {
                continue;
            }
            ingest.post(post, rank, content)?;
        }
        ingest.events(&page)?;
        if ingest.stored.changed {
            cache::trim(writer, client.network)?;
        }
        Ok(ingest.stored)
    })
}

/// Drops the oldest notifications of a flood.
fn limit_notifications(posts: &mut Vec<Post>) {
    let mut all: Vec<Post> = posts
        .extract_if(.., |post| post.role == Role::Notification)
        .collect();
    all.sort_by_key(|post| std::cmp::Reverse(post.date));
    let mut counts = HashMap::<String, usize>::new();
    all.retain(|post| {
        *counts
            .entry(post.author.reference.id.clone())
            .and_modify(|count| *count += 1)
            .or_default()
            < MAX_PER_SENDER
    });
    posts.extend(all.into_iter().take(MAX_NOTIFICATIONS));
}

/// Puts each post after its target, with the date of the newest post that needs it.
fn in_order(posts: &[Post]) -> Vec<(&Post, Millis)> {
    let by_id: HashMap<&str, &Post> = posts
        .iter()
        .map(|post| (post.reference.id.as_str(), post))
        .collect();
    let mut ranks = HashMap::<&str, Millis>::new();
    let mut sorted = Vec::new();
    for post in posts {
        let chain = std::iter::successors(Some(post), |one| {
            by_id.get(one.relation.as_ref()?.id.as_str()).copied()
        });
        let chain: Vec<_> = chain.take(64).collect();
        for one in &chain {
            let rank = ranks.entry(&one.reference.id).or_default();
            *rank = post.date.max(*rank);
        }
        sorted.push((chain.len(), post));
    }
    sorted.sort_by_key(|(depth, post)| (*depth, post.relation.is_some()));
    sorted
        .into_iter()
        .map(|(_, post)| {
            (
                post,
                ranks.get(post.reference.id.as_str()).copied().unwrap_or(0),
            )
        })
        .collect()
}

struct Ingest<'a> {
    writer: &'a Writer<'a>,
    client: &'a Client<'a>,
    sanitizer: &'a Sanitizer,
    purpose: Purpose,
    own: Account,
    /// When the account was connected. Older notifications count as read.
    since: Millis,
    stored: Stored,
}

impl Ingest<'_> {
    fn item(&self, (account, id): PostId) -> Result<Option<Item>> {
        Ok(self.writer.feed(account)?.versions(id)?.into_iter().next())
    }

    fn is_user(&self, account: Account) -> bool {
        account == self.own || account == self.client.account()
    }

    fn post(&mut self, post: &Post, rank: Millis, (mut item, files): (Item, Files)) -> Result<()> {
        let private = self.writer.private();
        let remote = &post.reference.id;
        // What the user sent from here is shown as they wrote it.
        if let Some(key) = private.item_of_remote_id(remote)?
            && (key.0 == self.own || private.has_copies(key)?)
        {
            return Ok(private.put_remote_id(remote, key, post.counts)?);
        }
        let Some(author) = people::store(
            self.writer,
            self.sanitizer,
            self.client.network,
            &post.author,
        )?
        else {
            return Ok(());
        };
        item.about = post
            .relation
            .as_ref()
            .map(|relation| self.about(relation))
            .transpose()?
            .flatten();
        let Some(id) = item_id(author, post, &item) else {
            return Ok(());
        };
        item.id = id;
        let key = (author, item.id);
        let old = self.item(key)?;
        // A date in the future would pin the post to the top.
        item.date = old
            .as_ref()
            .map_or(post.date.min(self.client.online.now), |old| old.date);
        let mut feed = self.writer.feed(author)?;
        if check::item(&item).is_err()
            || feed.tombstone(item.id)?.is_some()
            || private.has_copies(key)?
        {
            return Ok(());
        }
        // Nostr notes cannot change, and the first version has the names of mentioned people.
        if let Some(old) = old
            .as_ref()
            .filter(|_| self.client.network == Network::Nostr && post.uri.is_none())
        {
            item.text.clone_from(&old.text);
        }
        if old.as_ref() != Some(&item) {
            feed.put_versions(item.id, std::slice::from_ref(&item))?;
            private.put_foreign_media(key, &files)?;
            self.stored.changed = true;
        }
        private.put_remote_id(remote, key, post.counts)?;
        let size = canonical(&(&item, &files, &post.reference)).len() as u64;
        self.index(post, author, &item, rank, size)?;
        if post.role == Role::Notification {
            self.notify_of(author, &item)?;
        }
        Ok(())
    }

    fn about(&self, relation: &Relation) -> Result<Option<About>> {
        let find = |remote: &str| self.writer.private().item_of_remote_id(remote);
        let as_target = |(account, id)| Target::Item(account, id);
        let parent = find(&relation.id)?;
        let Some(target) = parent
            .map(as_target)
            .or_else(|| clean::url(&relation.url).map(Target::Url))
        else {
            return Ok(None);
        };
        let root = match parent
            .map(|parent| self.item(parent))
            .transpose()?
            .flatten()
        {
            _ if relation.kind != Kind::Reply => None,
            Some(parent) => thread_of(&parent),
            None => relation
                .root
                .as_deref()
                .map(find)
                .transpose()?
                .flatten()
                .map(as_target),
        };
        Ok(Some(About {
            thread: root.filter(|root| *root != target),
            target,
            value: None,
        }))
    }

    fn index(
        &mut self,
        post: &Post,
        author: Account,
        item: &Item,
        rank: Millis,
        size: u64,
    ) -> Result<()> {
        let private = self.writer.private();
        let now = self.client.online.now;
        let old = private.foreign_post((author, item.id))?.unwrap_or_default();
        let is_timeline = post.role == Role::Timeline;
        let rank = if self.purpose == Purpose::View {
            now
        } else if rank > now {
            item.date
        } else {
            rank
        };
        let new = ForeignPost {
            home: old.home || is_timeline && self.belongs_in_home(author, item)?,
            rank: old.rank.max(rank),
            size,
            reference: Some(post.reference.clone()),
        };
        self.stored.overlaps |= is_timeline && old.home;
        self.stored.changed |= new.home != old.home;
        if new != old {
            private.put_foreign_post((author, item.id), &new)?;
        }
        Ok(())
    }

    /// Replies are shown only if they are to someone whom the user follows. Mastodon servers have
    /// already applied that rule.
    fn belongs_in_home(&self, author: Account, item: &Item) -> Result<bool> {
        let is_home = self.purpose == Purpose::Home;
        if !is_home && !people::is_followed(self.writer, author)? {
            return Ok(false);
        }
        if item.kind != Kind::Reply || is_home && self.client.network == Network::Mastodon {
            return Ok(true);
        }
        let Some((parent, _)) = target(item) else {
            return Ok(false);
        };
        Ok(parent == author || self.is_user(parent) || people::is_followed(self.writer, parent)?)
    }

    fn events(&mut self, page: &Page) -> Result<()> {
        let private = self.writer.private();
        let network = self.client.network;
        let now = self.client.online.now;
        for remote in &page.notified {
            if let Some(key) = private.item_of_remote_id(remote)?
                && let Some(item) = self.item(key)?
            {
                self.notify_of(key.0, &item)?;
            }
        }
        for (person, date) in &page.followers {
            if let Some(account) = people::store(self.writer, self.sanitizer, network, person)? {
                self.notify((account, people::PROFILE), "follow", now.min(*date))?;
            }
        }
        for remote in &page.hidden {
            if let Some(key) = private.item_of_remote_id(remote)?
                && let Some(post) = private.foreign_post(key)?.filter(|post| post.home)
            {
                private.put_foreign_post(
                    key,
                    &ForeignPost {
                        home: false,
                        ..post
                    },
                )?;
                self.stored.changed = true;
            }
        }
        for (person, remote) in &page.deleted {
            if let Some(key) = private
                .item_of_remote_id(remote)?
                .filter(|key| key.0 == network.account(person))
            {
                cache::delete(self.writer, key, now)?;
                self.stored.changed = true;
            }
        }
        Ok(())
    }

    fn notify_of(&mut self, author: Account, item: &Item) -> Result<()> {
        let reason = match item.kind {
            kind if target(item).is_some_and(|(account, _)| self.is_user(account)) => {
                check::kind_name(kind)
            }
            Kind::Like | Kind::Repost => return Ok(()),
            _ => "mention",
        };
        self.notify((author, item.id), reason, item.date)
    }

    fn notify(&mut self, key: PostId, reason: &str, date: Millis) -> Result<()> {
        let private = self.writer.private();
        if self.is_user(key.0) || private.has_notice(key)? {
            return Ok(());
        }
        self.stored.changed = true;
        let notice = PrivateNotice {
            key,
            reason: reason.to_owned(),
            about: None,
            date,
            came: self.client.online.now,
        };
        Ok(match date / 1000 < self.since / 1000 {
            true => private.put_read_notice(&notice),
            false => private.put_notice(self.own, &notice),
        }?)
    }
}

/// The item that an item refers to.
pub(crate) fn target(item: &Item) -> Option<PostId> {
    match item.about.as_ref()?.target {
        Target::Item(account, id) => Some((account, id)),
        Target::Url(_) => None,
    }
}

/// The first known post of the thread above a reply.
pub(crate) fn thread_of(parent: &Item) -> Option<Target> {
    let about = parent
        .about
        .clone()
        .filter(|_| parent.kind == Kind::Reply)?;
    Some(about.thread.unwrap_or(about.target)).filter(|root| matches!(root, Target::Item(..)))
}

/// `None` for a like or repost of a post that is not cached.
fn item_id(author: Account, post: &Post, item: &Item) -> Option<ItemId> {
    let name = post.uri.as_ref().unwrap_or(&post.reference.id);
    Some(match item.kind {
        Kind::Like | Kind::Repost => convert::reaction_id(author, item.kind, target(item)?),
        _ => ItemId::of_import(&format!("{author} post {name}")),
    })
}
