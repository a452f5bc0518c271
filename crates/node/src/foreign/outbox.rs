//! Queues cross-posts, and replies, likes and reposts that go only to another network.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::{
        check,
        model::{Item, ItemId, Kind},
        state::FeedState as _,
    },
    foreign::{Network, PostRef, RESTRICTED},
    time::Millis,
};
use ourspace_store::{CopyRow, ForeignPost, Private, Stage, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{
    cache,
    connection::{Connection, random},
    convert,
    error::{ForeignError, Result},
    ingest,
    plan::{Destination, Part},
};
use crate::publishing::{
    compose::{self, Draft},
    publish::PublishError,
};

/// The progress of one item on one network.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Progress {
    pub(crate) kind: Kind,
    /// The idempotency key and the date of the first part.
    pub(crate) key: u32,
    pub(crate) date: Millis,
    /// The post that it responds to, once that has been sent itself.
    pub(crate) target: Option<PostRef>,
    /// The URL of the user's website.
    pub(crate) site: Option<String>,
    pub(crate) parts: Vec<Part>,
    /// When the version that `parts` holds was written.
    pub(crate) version: Option<Millis>,
    /// Failed attempts in a row.
    pub(crate) failures: u32,
    pub(crate) error: Option<String>,
    /// What is left out.
    pub(crate) note: Option<String>,
    /// Whether it waits for the user's review after a restore.
    #[serde(default)]
    pub(crate) held: bool,
    #[serde(default)]
    pub(crate) no_card: bool,
}

/// How an item is copied.
#[derive(Clone, Debug, Default)]
pub(crate) struct CopyOptions {
    /// The URL of the user's website.
    pub(crate) site: Option<String>,
    /// Whether the user has removed the link card.
    pub(crate) no_card: bool,
}

pub(crate) type Outgoing = CopyRow<Progress>;

impl Progress {
    pub(crate) fn add_notes(&mut self, notes: Vec<String>) {
        for note in notes {
            match &mut self.note {
                Some(all) if all.contains(&note) => {}
                Some(all) => all.extend(["; ", &note]),
                None => self.note = Some(note),
            }
        }
    }

    pub(crate) fn new(kind: Kind, target: Option<PostRef>, date: Millis) -> Result<Self> {
        Ok(Self {
            kind,
            key: u32::from_le_bytes(random()?),
            date,
            target,
            site: None,
            parts: Vec::new(),
            version: None,
            failures: 0,
            error: None,
            note: None,
            held: false,
            no_card: false,
        })
    }
}

/// The item that another one responds to on the network. A quote starts a thread of its own.
pub(crate) fn parent(item: &Item) -> Option<PostId> {
    ingest::target(item).filter(|_| item.kind != Kind::Quote)
}

/// An item's reference on the sender's network; `None` while it waits to be sent.
pub(crate) fn reference(
    private: Private<'_>,
    sender: Account,
    item: PostId,
) -> Result<Option<PostRef>> {
    let copies: Vec<Outgoing> = private.copies_of(item)?;
    let found = match copies.into_iter().find(|copy| copy.sender == sender) {
        Some(copy) if copy.due.is_some() => return Ok(None),
        Some(mut copy) => copy.state.parts.pop().and_then(|part| part.sent),
        None => private.foreign_post(item)?.and_then(|post| post.reference),
    };
    found.map(Some).ok_or_else(|| {
        ForeignError::refused("the post that this responds to or quotes is not on that network")
    })
}

/// The URL of the copy of the post that an item quotes. Its OurSpace URI would reveal an address.
pub(crate) fn quoted_url(
    private: Private<'_>,
    sender: Account,
    item: &Item,
) -> Result<Option<String>> {
    match ingest::target(item).filter(|_| item.kind == Kind::Quote) {
        Some(quoted) => Ok(reference(private, sender, quoted)?.map(|post| post.url)),
        None => Ok(None),
    }
}

/// The post that an item responds to on a connected account's network, if that has been sent.
fn target(private: Private<'_>, connection: &Connection, item: &Item) -> Result<Option<PostRef>> {
    parent(item).map_or(Ok(None), |parent| {
        reference(private, connection.account(), parent)
    })
}

/// The posts that a connected account would send for an item, and the notes on them.
pub(crate) fn plan(
    private: Private<'_>,
    connection: &Connection,
    item: &Item,
    options: &CopyOptions,
) -> Result<(Vec<Part>, Vec<String>)> {
    Destination {
        network: connection.network,
        session: &connection.session,
        target: target(private, connection, item)?.as_ref(),
        site: options.site.as_deref(),
        quoted: quoted_url(private, connection.account(), item)?.as_deref(),
        no_card: options.no_card,
    }
    .plan(item)
}

/// Queues a stored item, if the network can take it.
pub(crate) fn queue(
    private: Private<'_>,
    network: Network,
    author: Account,
    item: &Item,
    options: &CopyOptions,
    now: Millis,
) -> Result<()> {
    let connection = Connection::required(private, network)?;
    let mut progress = Progress {
        site: options.site.clone(),
        no_card: options.no_card,
        ..Progress::new(item.kind, target(private, &connection, item)?, now)?
    };
    progress.add_notes(plan(private, &connection, item, options)?.1);
    Ok(private.queue_copy(connection.account(), (author, item.id), &progress)?)
}

/// Stores and queues a reply, like or repost under the connected account. Returns whether it is new.
pub(crate) fn respond(
    writer: &Writer<'_>,
    network: Network,
    parent: &Item,
    draft: Draft,
    stage: Option<Stage<'_>>,
    options: &CopyOptions,
    now: Millis,
) -> Result<(PostId, bool)> {
    let sender = Connection::required(writer.private(), network)?.account();
    let key = draft.key;
    if let Some(id) = compose::published_in(writer, key)? {
        return Ok(((sender, id), false));
    }
    let thread =
        ingest::thread_of(parent).filter(|_| matches!(draft.relation, compose::Relation::Reply(_)));
    let mut item = compose::new_item(
        now,
        Draft {
            date: None,
            ..draft
        },
        thread,
    )?;
    let mut feed = writer.feed(sender)?;
    item.id = match ingest::target(&item).filter(|_| item.kind != Kind::Reply) {
        Some(target) => convert::reaction_id(sender, item.kind, target),
        None => compose::fresh_id(&feed)?,
    };
    if !feed.versions(item.id)?.is_empty() {
        return Ok(((sender, item.id), false));
    }
    if let Some(audience) = parent.more.get(RESTRICTED) {
        if item.kind == Kind::Repost {
            return Err(ForeignError::refused(
                "this post is not public, so it cannot be reposted",
            ));
        }
        item.more.insert(RESTRICTED.to_owned(), audience.clone());
    }
    check::item(&item).map_err(PublishError::from)?;
    queue(writer.private(), network, sender, &item, options, now)?;
    if let Some(stage) = stage {
        writer.keep(stage)?;
    }
    for file in item.files() {
        feed.count_file(&file.path, file.size, 1)?;
    }
    feed.put_versions(item.id, std::slice::from_ref(&item))?;
    writer.private().put_foreign_post(
        (sender, item.id),
        &ForeignPost {
            home: item.kind == Kind::Reply,
            ..ForeignPost::default()
        },
    )?;
    compose::remember(writer, key, item.id)?;
    Ok(((sender, item.id), true))
}

/// The user's account on another network that has an item with this ID.
pub(crate) fn author(private: Private<'_>, id: ItemId) -> Result<Option<Account>, StoreError> {
    for (account, _) in private.foreign_ids((id, id))? {
        if private.is_connection(account)? {
            return Ok(Some(account));
        }
    }
    Ok(None)
}

/// Deletes an item of the connected account, and queues that. It may have been made in another app.
pub(crate) fn delete(writer: &Writer<'_>, (sender, id): PostId, now: Millis) -> Result<()> {
    let private = writer.private();
    let sent = private
        .foreign_post((sender, id))?
        .and_then(|post| post.reference);
    if let Some(item) = writer
        .feed(sender)?
        .versions(id)?
        .first()
        .filter(|_| sent.is_some())
    {
        let target = parent(item).and_then(|parent| reference(private, sender, parent).ok()?);
        let progress = Progress {
            parts: vec![Part {
                sent,
                ..Part::default()
            }],
            ..Progress::new(item.kind, target, now)?
        };
        private.queue_copy(sender, (sender, id), &progress)?;
    }
    cache::delete(writer, (sender, id), now)
}
