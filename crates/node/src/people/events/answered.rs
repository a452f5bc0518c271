//! The events that the user has answered: sending each answer, and noticing changes.
//!
//! Changes arrive with the organizer's feed, which is followed internally until the event is over.

use ourspace_e2ee::{group::GroupId, post::PostId, request::Request};
use ourspace_protocol::{
    account::Account,
    event::{Attendance, Event},
    feed::model::{Item, ItemId, Target, canonical},
    hash::sha256,
    limits::NOTICE_LIFE,
    time::{MAX_MILLIS, Millis},
    tox::Peer,
};
use ourspace_store::{ContactState, Document, Private, PrivateNotice, Reader, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{CANCELED, CHANGED, EventError, REMOVED, guests::guests_of, is_deleted, stored};
use crate::{
    home::Home,
    people::friends::{requests, session},
    sync::{internal_follows, notices::EventDetail},
};

/// An answer is sent again before mailboxes drop it.
const RESEND: Millis = NOTICE_LIFE / 3 * 2;
/// How long an event that is over is still watched, because it may have been postponed.
const GRACE_PERIOD: Millis = 7 * 86_400_000;
/// The kind of the preference that tells the user's other devices of an answer.
pub(crate) const PREFERENCE: &str = "event-answer";

/// An answer as the user's devices share it. The greatest one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Given {
    date: Millis,
    answer: Attendance,
    /// When the event was to be over, for a device that does not have it yet.
    over_at: Millis,
}

/// The version of an event that the user knows of.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Seen {
    title: String,
    event: Event,
    /// Whether a moderator has removed it, which also cancels it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_removed: bool,
}

impl Seen {
    fn new(item: &Item, event: Event) -> Self {
        Self {
            title: item.title.clone().unwrap_or_default(),
            event: Event {
                counts: false,
                ..event
            },
            is_removed: false,
        }
    }

    fn changes_since(&self, old: &Self) -> Vec<EventDetail> {
        let new_event = &self.event;
        let old_event = &old.event;
        let all = [
            (EventDetail::Restored, old_event.canceled),
            (
                EventDetail::Time,
                (&new_event.start, &new_event.end) != (&old_event.start, &old_event.end),
            ),
            (EventDetail::Place, new_event.place != old_event.place),
            (EventDetail::Title, self.title != old.title),
        ];
        all.into_iter()
            .filter_map(|(detail, has_changed)| has_changed.then_some(detail))
            .collect()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Sent {
    at: Millis,
    /// The organizer's devices that it was encrypted to. `None` if another of the user's devices has sent it.
    devices: Option<Vec<Account>>,
    /// The one-time sender of the first notice with this answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    sender: Option<Account>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AnsweredEvent {
    organizer: Account,
    event: ItemId,
    given: Given,
    seen: Option<Seen>,
    sent: Option<Sent>,
    /// Whether the organizer is followed only for this.
    has_follow: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    community: Option<GroupId>,
    /// What its last edit has changed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) changed: Vec<EventDetail>,
}

fn id_of((organizer, event): PostId) -> [u8; 32] {
    sha256(&[&organizer.0[..], &event.0].concat())
}

impl Document for AnsweredEvent {
    const TABLE: &'static str = "answered_event";

    fn id(&self) -> [u8; 32] {
        id_of(self.post())
    }
}

impl AnsweredEvent {
    pub(crate) fn load(private: Private<'_>, post: PostId) -> Result<Option<Self>, StoreError> {
        private.document(&id_of(post))
    }

    pub(crate) fn post(&self) -> PostId {
        (self.organizer, self.event)
    }

    pub(crate) fn answer(&self) -> Attendance {
        self.given.answer
    }

    /// The title, which outlasts a deletion.
    pub(crate) fn title(&self) -> Option<&str> {
        self.seen.as_ref().map(|seen| seen.title.as_str())
    }

    pub(crate) fn is_known_as_removed(&self) -> bool {
        self.seen.as_ref().is_some_and(|seen| seen.is_removed)
    }

    /// The last known title and time of an event that is canceled, deleted or removed.
    pub(crate) fn canceled(&self) -> Option<(&str, &Event)> {
        let seen = self.seen.as_ref().filter(|seen| seen.event.canceled)?;
        Some((&seen.title, &seen.event))
    }

    /// The date of the answer, if no mailbox has acknowledged it.
    pub(crate) fn undelivered_since(
        &self,
        reader: &Reader<'_>,
    ) -> Result<Option<Millis>, StoreError> {
        let is_undelivered = match &self.sent {
            Some(sent) => sent
                .sender
                .map_or(Ok(false), |one| reader.has_unsent_notice(one))?,
            None => true,
        };
        Ok(is_undelivered.then_some(self.given.date))
    }

    /// Whether a moderator has removed the event, or banned its organizer and erased their posts.
    fn is_removed(&self, private: Private<'_>) -> Result<bool, StoreError> {
        let guests = self
            .community
            .map_or(Ok(None), |id| guests_of(private, id))?;
        Ok(private.is_removed_by_moderator(self.post())?
            || guests.is_some_and(|is_member| !is_member(self.organizer)))
    }

    fn over_at(&self) -> Millis {
        self.seen
            .as_ref()
            .map_or(self.given.over_at, |seen| seen.event.over_at())
    }

    fn is_open(&self, now: Millis) -> bool {
        now <= self.over_at() && self.seen.as_ref().is_none_or(|seen| !seen.event.canceled)
    }

    fn is_watched(&self, now: Millis) -> bool {
        now <= self.over_at().saturating_add(GRACE_PERIOD)
    }

    /// Whether the organizer has a known device that has not been sent the answer lately.
    fn is_due(&self, private: Private<'_>, now: Millis) -> Result<bool, StoreError> {
        if !self.is_open(now) {
            return Ok(false);
        }
        let sent = self
            .sent
            .as_ref()
            .filter(|sent| sent.at.abs_diff(now) < RESEND);
        let lacks = |device| {
            sent.is_none_or(|sent| {
                sent.devices
                    .as_ref()
                    .is_some_and(|all| !all.contains(&device))
            })
        };
        Ok(requests::devices(&private.heads(self.organizer)?).any(|head| lacks(head.signer())))
    }

    /// The event's current version, if it is not the one seen. A deletion cancels it.
    fn change(&self, reader: &Reader<'_>) -> Result<Option<Seen>, EventError> {
        let current = match stored(reader, self.organizer, self.event)? {
            Some((item, event)) => Some(Seen::new(&item, event)),
            None => {
                let is_removed = self.is_removed(reader.private()?)?;
                let is_gone = is_removed || is_deleted(reader, self.organizer, self.event)?;
                self.seen.clone().filter(|_| is_gone).map(|mut seen| {
                    (seen.event.canceled, seen.is_removed) = (true, is_removed);
                    seen
                })
            }
        };
        Ok(current.filter(|current| self.seen.as_ref() != Some(current)))
    }
}

fn put(
    private: Private<'_>,
    post: PostId,
    given: Given,
    seen: Option<Seen>,
    sent: Option<Sent>,
) -> Result<(), StoreError> {
    let old = AnsweredEvent::load(private, post)?;
    if old.as_ref().is_some_and(|old| old.given >= given) {
        return Ok(());
    }
    private.put_document(&AnsweredEvent {
        organizer: post.0,
        event: post.1,
        given,
        sent,
        has_follow: old.as_ref().is_some_and(|old| old.has_follow),
        community: private.item(post)?.and_then(|row| row.community()),
        changed: old.iter().flat_map(|old| old.changed.clone()).collect(),
        seen: seen.or(old.and_then(|old| old.seen)),
    })
}

/// Stores the user's answer. Its date exceeds that of their earlier one, whatever the clock says.
pub(crate) fn answer(
    private: Private<'_>,
    organizer: Account,
    item: &Item,
    answer: Attendance,
    now: Millis,
) -> Result<(), EventError> {
    let event = Event::of(item).ok_or(EventError::NotFound)?;
    let post = (organizer, item.id);
    let old = AnsweredEvent::load(private, post)?.map(|old| old.given);
    match old {
        _ if event.canceled => Err(EventError::Canceled),
        _ if event.over_at() < now => Err(EventError::Over),
        Some(old) if old.answer == answer => Ok(()),
        _ => {
            let given = Given {
                date: now.max(old.map_or(0, |old| old.date + 1)).min(MAX_MILLIS),
                answer,
                over_at: event.over_at(),
            };
            Ok(put(
                private,
                post,
                given,
                Some(Seen::new(item, event)),
                None,
            )?)
        }
    }
}

pub(crate) fn preferences(private: Private<'_>) -> Result<Vec<(String, String)>, StoreError> {
    let preference = |one: AnsweredEvent| {
        let key = format!("{PREFERENCE}/{}", Target::Item(one.organizer, one.event));
        (key, canonical(&one.given))
    };
    Ok(private.documents()?.into_iter().map(preference).collect())
}

/// Applies such a preference from another of the user's devices.
pub(crate) fn apply_shared(
    private: Private<'_>,
    subject: &str,
    value: &str,
    now: Millis,
) -> Result<(), StoreError> {
    let given = serde_json::from_str::<Given>(value)
        .ok()
        .filter(|one| one.date <= MAX_MILLIS);
    let (Ok(Target::Item(organizer, id)), Some(given)) = (subject.parse(), given) else {
        return Ok(());
    };
    let sent = Sent {
        at: given.date.min(now),
        devices: None,
        sender: None,
    };
    put(private, (organizer, id), given, None, Some(sent))
}

/// Whether an answer has yet to be sent, as it has until the organizer's feed is here.
pub(crate) fn has_unsent(private: Private<'_>, now: Millis) -> Result<bool, StoreError> {
    let all = private.documents::<AnsweredEvent>()?;
    Ok(all.iter().any(|one| one.sent.is_none() && one.is_open(now)))
}

/// Sends the answers that are due. Returns whether there were any.
pub(crate) fn send(home: &Home, now: Millis) -> Result<bool, EventError> {
    let due = |private: Private<'_>| {
        let mut due = Vec::new();
        for one in private.documents::<AnsweredEvent>()? {
            due.extend(one.is_due(private, now)?.then_some(one));
        }
        Ok::<_, StoreError>(due)
    };
    if due(home.store().read()?.private()?)?.is_empty() {
        return Ok(false);
    }
    session::run(home, now, None, |session| {
        session.publish_device_key()?;
        for mut one in due(session.private)? {
            let request = Request::Rsvp {
                event: one.event,
                answer: one.given.answer,
                date: one.given.date,
            };
            let (sender, devices) = session.send_request(one.organizer, request)?;
            one.sent = Some(Sent {
                at: now,
                devices: Some(devices),
                sender: one.sent.as_ref().map_or(Some(sender), |first| first.sender),
            });
            session.private.put_document(&one)?;
        }
        Ok(())
    })?;
    Ok(true)
}

/// What [`watch`] has changed.
#[derive(Default)]
pub(crate) struct Watched {
    pub(crate) has_changed: bool,
    /// The organizers who are newly followed.
    pub(crate) followed: Vec<Account>,
}

fn lacks_follow(reader: &Reader<'_>, organizer: Account) -> Result<bool, StoreError> {
    let contact = reader.private()?.contact(Peer::Account(organizer))?;
    Ok(reader.follow(organizer)?.is_none()
        && !reader.denies_account(organizer)?
        && contact.is_none_or(|one| one.state != ContactState::Removed))
}

fn note_change(
    private: Private<'_>,
    own: Account,
    one: &mut AnsweredEvent,
    current: Seen,
    now: Millis,
) -> Result<(), StoreError> {
    let reason = match (current.is_removed, current.event.canceled) {
        (true, _) => REMOVED,
        (_, true) => CANCELED,
        _ => CHANGED,
    };
    one.changed = Vec::from_iter(one.seen.iter().flat_map(|old| current.changes_since(old)));
    let was_canceled =
        current.event.canceled && one.seen.as_ref().is_some_and(|seen| seen.event.canceled);
    if one.seen.replace(current).is_none() || was_canceled {
        return Ok(());
    }
    let notice = PrivateNotice {
        key: one.post(),
        reason: reason.to_owned(),
        about: None,
        date: now,
        came: now,
    };
    private.delete_notice(notice.key)?;
    private.put_notice(own, &notice)
}

/// Ends the follow that was made for an event, unless a conversation needs it by now.
fn release(writer: &Writer<'_>, organizer: Account) -> Result<(), StoreError> {
    let private = writer.private();
    if private.is_marked_internal(organizer)?
        && !private.is_chat_member(organizer)?
        && !private.added_friends()?.contains(&organizer)
    {
        internal_follows::end(writer, organizer)?;
    }
    Ok(())
}

/// Follows the organizers of answered events, notifies the user of changes, and ends those follows afterward.
pub(crate) fn watch(home: &Home, own: Account, now: Millis) -> Result<Watched, EventError> {
    let all = home
        .store()
        .read()?
        .private()?
        .documents::<AnsweredEvent>()?;
    let mut watched = Watched::default();
    for one in all
        .iter()
        .filter(|one| one.has_follow || one.is_watched(now))
    {
        let reader = home.store().read()?;
        let change = one.change(&reader)?;
        let follows = one.is_watched(now) && lacks_follow(&reader, one.organizer)?;
        let releases = change.is_none()
            && !all
                .iter()
                .any(|other| other.organizer == one.organizer && other.is_watched(now));
        drop(reader);
        if change.is_none() && !follows && !releases {
            continue;
        }
        home.store().write(|writer| {
            let Some(mut one) = AnsweredEvent::load(writer.private(), one.post())? else {
                return Ok(());
            };
            if let Some(current) = change {
                note_change(writer.private(), own, &mut one, current, now)?;
            }
            if follows {
                internal_follows::add(writer, one.organizer, now)?;
            } else if releases {
                release(writer, one.organizer)?;
            }
            one.has_follow = follows || one.has_follow && !releases;
            writer.private().put_document(&one)
        })?;
        watched.has_changed = true;
        watched.followed.extend(follows.then_some(one.organizer));
    }
    Ok(watched)
}
