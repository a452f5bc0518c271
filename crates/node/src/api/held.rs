//! What waits to be sent: the queues of a restored data directory, and the posts for friends on a device that
//! has not caught up.

use ourspace_protocol::{
    feed::model::ItemId,
    time::{Millis, rfc3339},
};
use ourspace_store::{Reader, StoreError, Writer};
use schemars::JsonSchema;
use serde::Serialize;

use super::Wake;
use crate::{
    account::held::{self, Held},
    blog::articles::{ArticleError, drafts},
    foreign::connection::Connection,
    handle::HeldItems,
    home::held::{release_payment, waiting_posts},
    identity::{IdentityError, restore_guard},
    messages::{changes, groups::Group, view},
    payments::ledger,
    reading::read::ReadError,
};

/// What waits to be sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HeldView {
    /// Whether new posts or group messages wait until the node has caught up.
    pub paused: bool,
    /// The items that may have been sent or canceled since the data directory was saved, and the posts that wait
    /// until this device has heard from the user's others.
    pub items: Vec<HeldItem>,
}

/// Something that is not sent until the user says so.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HeldItem {
    /// Its ID in this list.
    pub id: String,
    /// `message`, `cross-post`, `article`, `payment` or `post`.
    pub kind: &'static str,
    /// The person, group or network that it is for; empty for an article.
    pub to: String,
    /// Its text, title or amount.
    pub text: String,
    /// When it was made, or is to be published (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
}

ourspace_store::redacted_debug!(HeldItem);

/// A review failed, and changed nothing.
#[derive(Debug, thiserror::Error)]
pub enum HeldError {
    /// No held item has the ID.
    #[error("no such item is waiting; see `ourspace held`")]
    NotFound,
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Article(#[from] ArticleError),
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

/// Methods fail with a [`HeldError`].
impl HeldItems<'_> {
    /// Lists the held items.
    pub fn list(self) -> Result<HeldView, HeldError> {
        let reader = self.0.home().store().read()?;
        let all = held::all(reader.private()?)?;
        let posts = waiting_posts(reader.private()?)?;
        Ok(HeldView {
            paused: self.0.home().pause()?.is_some(),
            items: (posts
                .iter()
                .map(|(id, due)| describe_post(&reader, *id, *due)))
            .chain(all.iter().map(|one| describe(&reader, one)))
            .collect::<Result<_, _>>()?,
        })
    }

    /// Sends the item with an ID, or all of them.
    pub fn send(self, id: Option<&str>) -> Result<(), HeldError> {
        let posts = self.posts(id)?;
        for post in &posts {
            self.0.articles().publish_draft(*post)?;
        }
        self.decide(id, !posts.is_empty(), |writer, one| {
            send(writer, one, self.0.now())
        })
    }

    /// Discards the item with an ID, or all of them. A message or a post is deleted; an article stays a draft.
    pub fn discard(self, id: Option<&str>) -> Result<(), HeldError> {
        let posts = self.posts(id)?;
        for post in &posts {
            self.0.articles().delete_draft(*post)?;
        }
        self.decide(id, !posts.is_empty(), |writer, one| {
            discard(writer, one, self.0.now())
        })
    }

    /// The waiting post with an ID, or all of them.
    fn posts(self, id: Option<&str>) -> Result<Vec<ItemId>, HeldError> {
        let all = waiting_posts(self.0.home().store().read()?.private()?)?;
        let all = all.into_iter().map(|(post, _)| post);
        Ok(all
            .filter(|post| id.is_none_or(|id| id == post.to_string()))
            .collect())
    }

    /// Stops waiting for newer posts and changes to groups. Friends stay unconfirmed, and items held.
    pub fn resume(self) -> Result<(), HeldError> {
        self.0.publish_with(|home, _| restore_guard::resume(home))?;
        self.0.refresh_clients();
        Ok(())
    }

    fn decide(
        self,
        id: Option<&str>,
        is_post: bool,
        apply: impl Fn(&Writer<'_>, Held) -> Result<(), HeldError>,
    ) -> Result<(), HeldError> {
        self.0.home().store().write(|writer| {
            let mut all = held::all(writer.private())?;
            all.retain(|one| id.is_none_or(|id| id == id_of(one)));
            if all.is_empty() && id.is_some() && !is_post {
                return Err(HeldError::NotFound);
            }
            // This makes the message service plan its outbox again.
            writer.private().recipients_changed()?;
            all.into_iter().try_for_each(|one| apply(writer, one))
        })?;
        self.0.daemon().wake(Wake::Changed);
        self.0.refresh_clients();
        Ok(())
    }
}

fn id_of(one: &Held) -> String {
    match one {
        Held::Message(message) => view::id_text(message.id),
        Held::CrossPost(copy) => format!("{}-{:08x}", copy.item.1, copy.state.key),
        Held::Article(id, _) => id.to_string(),
        Held::Payment(payment) => payment.id.clone(),
    }
}

fn describe_post(reader: &Reader<'_>, id: ItemId, due: Millis) -> Result<HeldItem, HeldError> {
    let draft = drafts::get(reader.private()?, id)?.ok_or(HeldError::NotFound)?;
    let audience = draft.post.as_ref().and_then(|post| post.destination().0);
    Ok(HeldItem {
        id: id.to_string(),
        kind: "post",
        to: audience.unwrap_or_default().to_owned(),
        text: draft.content.text,
        date: rfc3339(due),
    })
}

fn describe(reader: &Reader<'_>, one: &Held) -> Result<HeldItem, HeldError> {
    let private = reader.private()?;
    let item = |kind, to, text, date| HeldItem {
        id: id_of(one),
        kind,
        to,
        text,
        date: rfc3339(date),
    };
    Ok(match one {
        Held::Message(message) => {
            let name = match Group::load(private, message.peer)? {
                Some(group) => group.name().to_owned(),
                None => view::name(reader, message.peer)?,
            };
            let to = if name.is_empty() {
                message.peer.to_string()
            } else {
                name
            };
            item(
                "message",
                to,
                message.text.clone(),
                private.message_time(message)?,
            )
        }
        Held::CrossPost(copy) => {
            let to = Connection::all(private)?
                .into_iter()
                .find(|one| one.account() == copy.sender);
            let to = to.map(|one| one.network.to_string()).unwrap_or_default();
            let text = reader
                .item(copy.item.0, copy.item.1)?
                .map(|item| crate::publishing::compose::unescaped(&item.text));
            item("cross-post", to, text.unwrap_or_default(), copy.state.date)
        }
        Held::Article(id, at) => {
            let title = drafts::get(private, *id)?.map(|draft| draft.label());
            item("article", String::new(), title.unwrap_or_default(), *at)
        }
        Held::Payment(payment) => item(
            "payment",
            payment.recipient.account.to_string(),
            payment.asset.format(payment.amount),
            payment.progress.since,
        ),
    })
}

fn send(writer: &Writer<'_>, one: Held, now: Millis) -> Result<(), HeldError> {
    match one {
        Held::Message(message) => {
            writer.private().release_message(&message)?;
            // A group's queue may have dropped the message meanwhile.
            writer.private().queue_entry(message.id, None, now)?;
        }
        Held::CrossPost(mut copy) => {
            copy.state.held = false;
            copy.due = Some(0);
            writer.private().save_copy(&copy)?;
        }
        Held::Article(id, at) => drop(drafts::set_schedule(writer, id, Some(at), now)?),
        Held::Payment(payment) => release_payment(writer, &payment.id)?,
    }
    Ok(())
}

fn discard(writer: &Writer<'_>, one: Held, now: Millis) -> Result<(), HeldError> {
    let private = writer.private();
    match one {
        Held::Message(message) => changes::erase(writer, &[message.number])?,
        // The copy records the parts that have been sent, so that deleting the post deletes them.
        Held::CrossPost(mut copy) => {
            copy.due = None;
            private.save_copy(&copy)?;
            if copy.state.parts.iter().all(|part| part.sent.is_none()) {
                private.delete_copy(&copy)?;
            }
        }
        Held::Article(id, _) => drop(drafts::reschedule(writer, id, None, None)?),
        Held::Payment(payment) => ledger::abandon(writer, *payment, now)?,
    }
    Ok(())
}
