//! What waits to be sent: the queues of a restored data directory, and the actions at the gate.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId},
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{Reader, StoreError, Writer};
use ourspace_wallet::fingerprint::fingerprint;
use schemars::JsonSchema;
use serde::Serialize;

use super::Wake;
use crate::{
    account::held::{self, Held},
    blog::articles::{ArticleError, drafts},
    communities::{CommunityError, Decision},
    foreign::connection::Connection,
    handle::HeldItems,
    home::held::{Scope, release_payment},
    identity::{IdentityError, device_trust::OwnDevices, restore_guard},
    messages::{changes, groups::Group, view},
    payments::ledger,
    people::friends::{default_audience, posts::Readers},
    publishing::{
        compose::{self, Relation},
        polls,
    },
    reading::read::{self, ReadError},
    waiting::{self, Action, Queued},
};

const FOR_FRIENDS: &str = "this device has yet to hear from your mirror or another of your devices, \
    where you may have removed a friend";
const FOR_DEVICE: &str = "this device has yet to hear from your mirror, another of your devices or a follower, \
    who may have posts and changes from the revoked one";
const FOR_DEFAULT: &str = "this device has yet to learn your default audience from a follower or your mirror; \
    you can also set it with `ourspace settings --audience`";
const FOR_EARLIER_DEVICE: &str = "an earlier device of yours, which could read it, has yet to be revoked or approved; \
    see `ourspace device list`";
const FOR_COMMUNITY: &str = "this device has yet to hear from a mirror or a member that keeps the group or community, \
    where someone may have joined or been removed";

/// What waits to be sent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HeldView {
    /// Whether new posts wait until the node has caught up.
    pub paused: bool,
    /// The items that may have been sent or canceled since the data directory was saved, and those that wait
    /// until this device has heard from a source.
    pub items: Vec<HeldItem>,
}

/// Something that has not been sent yet.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct HeldItem {
    /// Its ID in this list. A new post keeps it.
    pub id: String,
    /// `message`, `cross-post`, `article`, `payment`, `post`, `like`, `vote`, `edit`, `relay` or `device` (its revocation); in a community also
    /// `settings`, `ban`, `dismissal`, `revocation` or `leave`.
    pub kind: &'static str,
    /// The person, audience, group, community or network that it is for; empty for an article.
    pub to: String,
    /// Its text, title or amount.
    pub text: String,
    /// When it was made, or is to be published (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
    /// Why it waits, if it goes by itself. Otherwise it waits for you.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waiting: Option<&'static str>,
    /// False while it waits behind a ban or a revocation, which `held send` cannot override.
    pub can_send: bool,
    /// Why the last attempt to send it has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
    /// The community that it is for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community: Option<Peer>,
}

ourspace_store::redacted_debug!(HeldItem);

impl HeldItem {
    /// Whether it waits until this device knows the default audience.
    #[must_use]
    pub fn awaits_default(&self) -> bool {
        self.waiting == Some(FOR_DEFAULT)
    }

    /// Whether it waits until an earlier device is revoked or approved.
    #[must_use]
    pub fn awaits_earlier_device(&self) -> bool {
        self.waiting == Some(FOR_EARLIER_DEVICE)
    }
}

/// A review failed, and changed nothing.
#[derive(Debug, thiserror::Error)]
pub enum HeldError {
    /// No held item has the ID.
    #[error("no such item is waiting; see `ourspace held`")]
    NotFound,
    /// It would be queued again at once.
    #[error("this cannot be discarded; it goes by itself, or you can send it now")]
    Automatic,
    #[error(transparent)]
    Gate(#[from] CommunityError),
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
        let mut items = Vec::new();
        for one in waiting::all(reader.private()?)? {
            items.push(describe_queued(&reader, self.0.account(), &one)?);
        }
        for one in &all {
            items.push(describe(&reader, one)?);
        }
        Ok(HeldView {
            paused: self.0.home().pause()?.is_some(),
            items,
        })
    }

    /// The action with an ID, if it waits at the gate.
    pub fn get(self, id: ItemId) -> Result<Option<HeldItem>, HeldError> {
        let reader = self.0.home().store().read()?;
        let one = waiting::get(reader.private()?, id)?;
        Ok(one
            .map(|one| describe_queued(&reader, self.0.account(), &one))
            .transpose()?)
    }

    /// A post that waits at the gate, without its files.
    pub fn post(self, id: ItemId) -> Result<Option<Item>, HeldError> {
        let one = waiting::get(self.0.home().store().read()?.private()?, id)?;
        let Some(Queued {
            action: Action::Post(mut post),
            date,
            ..
        }) = one
        else {
            return Ok(None);
        };
        let mut item = compose::new_item(date, std::mem::take(&mut post.draft), None)
            .map_err(CommunityError::from)?;
        item.attachments.clear();
        Ok(Some(Item { id, ..item }))
    }

    /// Sends the item with an ID, or all of them.
    pub fn send(self, id: Option<&str>) -> Result<(), HeldError> {
        let queued = self.queued(id)?;
        queued.iter().try_for_each(|one| self.0.gate().send(one))?;
        self.decide(id, !queued.is_empty(), |writer, one| {
            send(writer, one, self.0.now())
        })
    }

    /// Discards the item with an ID, or all of them. A message or a post is deleted; an article stays a draft.
    pub fn discard(self, id: Option<&str>) -> Result<(), HeldError> {
        let mut queued = self.queued(id)?;
        if id.is_some() && queued.iter().any(|one| one.action.is_automatic()) {
            return Err(HeldError::Automatic);
        }
        queued.retain(|one| !one.action.is_automatic());
        self.0.home().store().write(|writer| {
            for one in &queued {
                let thread = waiting::with_replies(writer.private(), one.id)?;
                thread
                    .iter()
                    .try_for_each(|one| waiting::remove(writer, one))?;
                waiting::hide_erased(writer, self.0.account(), one.scope, self.0.now())?;
            }
            Ok::<_, StoreError>(())
        })?;
        self.decide(id, !queued.is_empty(), |writer, one| {
            discard(writer, one, self.0.now())
        })
    }

    /// The action at the gate with an ID, or all but a device's revocation, which takes a decision of its own.
    fn queued(self, id: Option<&str>) -> Result<Vec<Queued>, HeldError> {
        let mut all = waiting::all(self.0.home().store().read()?.private()?)?;
        all.retain(|one| id.map_or(!one.action.revokes_device(), |id| id == one.id.to_string()));
        Ok(all)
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
        is_queued: bool,
        apply: impl Fn(&Writer<'_>, Held) -> Result<(), HeldError>,
    ) -> Result<(), HeldError> {
        self.0.home().store().write(|writer| {
            let mut all = held::all(writer.private())?;
            all.retain(|one| id.is_none_or(|id| id == id_of(one)));
            if all.is_empty() && id.is_some() && !is_queued {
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

pub(super) fn describe_queued(
    reader: &Reader<'_>,
    own: Account,
    one: &Queued,
) -> Result<HeldItem, ReadError> {
    let private = reader.private()?;
    let name = |account| {
        let name = read::name(reader, account)?;
        Ok::<_, ReadError>(if name.is_empty() {
            account.to_string()
        } else {
            name
        })
    };
    let (kind, text) = match &one.action {
        Action::Post(post) => match &post.draft.relation {
            Relation::Like(..) if post.draft.more.contains_key(polls::VOTE) => {
                ("vote", String::new())
            }
            Relation::Like(_, emoji) => ("like", emoji.clone().unwrap_or_default()),
            _ => (
                "post",
                summary(
                    post.draft.title.as_ref(),
                    Some(&compose::unescaped(&post.draft.text)),
                ),
            ),
        },
        Action::Edit(_, edit) => ("edit", summary(edit.title.as_ref(), edit.text.as_ref())),
        Action::EditEvent(_, edit) => ("edit", summary(edit.title.as_ref(), edit.text.as_ref())),
        Action::Relay => ("relay", String::new()),
        Action::Change(change) => (
            "settings",
            summary(change.name.as_ref(), change.rules.as_ref()),
        ),
        Action::Decide(Decision::Ban { account, .. }) => ("ban", name(*account)?),
        Action::Decide(Decision::Dismiss(account)) => ("dismissal", name(*account)?),
        Action::Picture(_) | Action::Decide(_) => ("settings", String::new()),
        Action::Leave => ("leave", String::new()),
        Action::Revoke => ("revocation", String::new()),
        Action::RevokeDevice(revocation) => (
            "device",
            Vec::from_iter(revocation.devices.iter().map(fingerprint)).join("\n"),
        ),
    };
    let (to, why, community) = match (one.scope, &one.action) {
        (Scope::Community(id), _) => {
            let name = private.community(id)?.map(|row| row.name);
            (name.unwrap_or_default(), FOR_COMMUNITY, Some(id.peer()))
        }
        (Scope::Friends, Action::Post(post)) => {
            let mut groups = private.groups()?.into_iter();
            let group = groups.find(|group| post.readers == Some(Readers::Audience(group.id)));
            (
                group.map_or("friends".to_owned(), |group| group.name),
                FOR_FRIENDS,
                None,
            )
        }
        (Scope::Friends, Action::RevokeDevice(_)) => (String::new(), FOR_DEVICE, None),
        (Scope::Friends, _) => ("friends".to_owned(), FOR_FRIENDS, None),
    };
    let has_lost_device = !OwnDevices::load(private, own)?.presumed_lost.is_empty();
    let why = match () {
        () if one.action.is_for_default() && default_audience::is_awaited(private)? => FOR_DEFAULT,
        () if !one.action.shuts_out() && has_lost_device => FOR_EARLIER_DEVICE,
        () => why,
    };
    Ok(HeldItem {
        id: one.id.to_string(),
        kind,
        to,
        text,
        date: rfc3339(one.date),
        waiting: (!one.is_held).then_some(why),
        can_send: one.is_held
            || one.action.shuts_out()
            || !waiting::due(private, one.scope)?
                .iter()
                .any(|other| other.action.shuts_out()),
        problem: one.problem.clone(),
        community,
    })
}

fn summary(title: Option<&String>, text: Option<&String>) -> String {
    let parts = [title, text]
        .into_iter()
        .flatten()
        .filter(|one| !one.is_empty());
    Vec::from_iter(parts.map(String::as_str)).join("\n")
}

fn describe(reader: &Reader<'_>, one: &Held) -> Result<HeldItem, HeldError> {
    let private = reader.private()?;
    let item = |kind, to, text, date| HeldItem {
        id: id_of(one),
        kind,
        to,
        text,
        date: rfc3339(date),
        waiting: None,
        can_send: true,
        problem: None,
        community: None,
    };
    Ok(match one {
        Held::Message(message) => {
            let name = match Group::load(private, message.peer)? {
                Some(group) => group.name,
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
                .map(|item| compose::unescaped(&item.text));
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
        Held::Message(message) => writer.private().release_message(&message)?,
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
