//! Events: changing, answering and listing them. [`Composer`](super::Composer) publishes a new one.

use std::{
    collections::BTreeSet,
    sync::atomic::{AtomicU64, Ordering},
};

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    event::{Attendance, Event, ical::Calendar},
    feed::model::{Item, ItemId, Target},
    notice::Reason,
    time::{Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Intent, Node, Sent, Snapshot, Wake};
use crate::{
    communities::{CommunityError, MemberState},
    people::events::{
        EventError,
        answered::{self, AnsweredEvent},
        guests,
    },
    publishing::publish::PublishError,
    publishing::{
        clearance::Heard,
        compose::{Edit, EditOptions, Posted},
        events::EventChange,
        polls,
    },
    reading::read::{self, ReadError},
    waiting::Action,
};

/// The most events that a list takes from each of its sources.
const MAX_LISTED: usize = 1_000;
/// The shortest time between two publications of an event's counts.
const COUNT_PAUSE: Millis = 3_000;
/// Each publication leaves a tombstone in the feed, so after a burst of this many they come at this interval.
const COUNT_BURST: Millis = 200;
const COUNT_INTERVAL: Millis = 5 * 60_000;
/// The pause while encrypted counts wait for a source.
const RETRY: Millis = 60_000;

/// Limits the publications of counts for all events, by the generic cell rate algorithm.
#[derive(Debug, Default)]
pub(crate) struct CountRate(AtomicU64);

impl CountRate {
    /// The earliest time of the next publication.
    fn next(&self) -> Millis {
        (self.0.load(Ordering::Relaxed)).saturating_sub(COUNT_BURST * COUNT_INTERVAL)
    }

    fn take(&self, now: Millis) {
        self.0.fetch_max(now, Ordering::Relaxed);
        self.0.fetch_add(COUNT_INTERVAL, Ordering::Relaxed);
    }
}

/// The time, place and state of an event.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct EventView {
    /// RFC 3339 with the organizer's offset, or a date if it lasts all day.
    pub start: String,
    /// Like `start`. A date is the last day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<String>,
    /// Whether it has dates instead of times.
    pub all_day: bool,
    /// Its time on the organizer's clock, as one line of text.
    pub when: String,
    /// Where it is; may be empty.
    pub place: String,
    /// Whether it is canceled.
    pub canceled: bool,
    /// Whether it is over.
    pub over: bool,
    /// The numbers that its organizer has published.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub counts: Option<GuestCounts>,
    /// The user's answer: `going`, `maybe` or `no`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub own_answer: Option<Attendance>,
}

/// The numbers of answers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct GuestCounts {
    /// Those who are going.
    pub going: u32,
    /// Those who may go.
    pub maybe: u32,
}

impl GuestCounts {
    fn parse(vote: &Item) -> Option<Self> {
        let (going, maybe) = polls::value_of(vote)?.split_once('/')?;
        Some(Self {
            going: going.parse().ok()?,
            maybe: maybe.parse().ok()?,
        })
    }
}

/// Someone who has answered one of the user's events.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Guest {
    /// Their account.
    pub account: Account,
    /// Their name, which may be empty.
    pub display_name: String,
    /// `going`, `maybe` or `no`.
    #[schemars(with = "String")]
    pub answer: Attendance,
    /// When the answer arrived (RFC 3339).
    pub date: String,
}

impl Node {
    /// Changes one of the user's events.
    pub fn edit_event(&self, id: ItemId, change: EventChange) -> Result<Sent<Posted>, EventError> {
        let (edit, options) = self.event_edit(id, change.clone())?;
        let Some(scope) = self.gate().scope_of((self.account(), id))? else {
            return Ok(Sent::Done(self.edit_public(id, edit, options)?));
        };
        let action = Action::EditEvent(id, Box::new(change));
        Ok(self.gate().submit_item(scope, action, None)?)
    }

    /// The edit that applies a change to an event as it is now.
    pub(super) fn event_edit(
        &self,
        id: ItemId,
        change: EventChange,
    ) -> Result<(Edit, EditOptions), EventError> {
        let old = self.snapshot()?.item(self.account(), id)?;
        let old = old
            .as_ref()
            .and_then(Event::of)
            .ok_or(EventError::NotFound)?;
        let event = change.apply(Some(&old), self.home().is_tor_only()?, self.now())?;
        if event.over_at() != old.over_at() && event.over_at() < self.now() {
            return Err(EventError::Past);
        }
        if event.counts != old.counts {
            let store = self.home().store();
            store.write(|writer| writer.private().request_recount(id, event.counts))?;
        }
        let edit = Edit {
            title: change.title,
            text: change.text,
            ..Edit::default()
        };
        let options = EditOptions {
            event: Some(event),
            ..EditOptions::default()
        };
        Ok((edit, options))
    }

    /// Answers someone's event, or changes the answer. Only the organizer can read it.
    pub fn answer_event(
        &self,
        (organizer, id): PostId,
        answer: Attendance,
    ) -> Result<(), EventError> {
        if organizer == self.account() {
            return Err(EventError::Own);
        }
        let snapshot = self.snapshot()?;
        let is_account = !snapshot.reader.is_placeholder(organizer)?;
        let item = snapshot
            .item(organizer, id)?
            .filter(|_| is_account)
            .ok_or(EventError::NotFound)?;
        let within = snapshot.community_of((organizer, id))?;
        let community = within.and_then(|one| snapshot.community(one.id).ok());
        if community.is_some_and(|one| one.state == MemberState::Banned) {
            return Err(PublishError::from(CommunityError::Banned).into());
        }
        drop(snapshot);
        let now = self.safe_time();
        let store = self.home().store();
        store.write(|writer| answered::answer(writer.private(), organizer, &item, answer, now))?;
        self.sync_answered_events()
    }

    fn sync_answered_events(&self) -> Result<(), EventError> {
        let watched = answered::watch(self.home(), self.account(), self.now())?;
        if answered::send(self.home(), self.safe_time())? || watched.has_changed {
            self.daemon().wake(Wake::Changed);
            self.refresh_clients();
        }
        for organizer in watched.followed {
            self.daemon().find(organizer, Vec::new());
        }
        Ok(())
    }

    /// Does all that is due about events. Returns when to run again, if nothing changes before.
    pub(crate) async fn sync_events(&self, rate: &CountRate) -> Result<Option<Millis>, EventError> {
        if guests::announce(self.home(), self.account())? {
            self.refresh_clients();
        }
        if !self.home().may_sign_unasked().map_err(ReadError::from)? {
            return Ok(None);
        }
        self.sync_answered_events()?;
        let due = self.home().store().read()?.private()?.recounts()?;
        let mut times = Vec::new();
        for (id, is_shown) in due {
            times.extend(self.recount(id, is_shown, rate).await?);
        }
        Ok(times.into_iter().min())
    }

    /// Replaces the published counts of an event, or deletes them. Returns when to try again, if not now.
    ///
    /// They are an item of their own. As an edit by a device that lags behind, they could undo a cancellation.
    async fn recount(
        &self,
        id: ItemId,
        is_shown: bool,
        rate: &CountRate,
    ) -> Result<Option<Millis>, EventError> {
        let post = (self.account(), id);
        let now = self.now();
        let store = self.home().store();
        let (event, old, counts) = {
            let snapshot = self.snapshot()?;
            let event = snapshot.item(post.0, id)?.as_ref().and_then(Event::of);
            (
                event,
                snapshot.published_counts(post)?,
                snapshot.guest_counts(id)?,
            )
        };
        let shows_counts = event.as_ref().is_some_and(|event| event.counts);
        if event.is_some() && shows_counts != is_shown {
            // The edit is yet to be published, or another has undone it.
            return Ok(None);
        }
        let last = old.last().map(|(vote, counts)| (vote.date, *counts));
        if !shows_counts || last.map(|(_, last)| last).unwrap_or_default() != counts {
            if shows_counts {
                let recent = last.filter(|(date, _)| date.abs_diff(now) < COUNT_PAUSE);
                let next = recent
                    .map_or(0, |(date, _)| date + COUNT_PAUSE)
                    .max(rate.next());
                if next > now {
                    return Ok(Some(next));
                }
                let clearance = self.gate().ask(Intent::Item(post)).await;
                if clearance.is_some_and(|one| one.heard == Heard::Nothing) {
                    return Ok(Some(now + RETRY));
                }
                let node = self.clone().with_clearance(clearance);
                node.publish_vote(post, format!("{}/{}", counts.going, counts.maybe))?;
                rate.take(now);
            }
            if !old.is_empty() {
                self.delete(&Vec::from_iter(old.iter().map(|(vote, _)| vote.id)))?;
            }
        }
        store.write(|writer| writer.private().finish_recount(id, is_shown))?;
        Ok(None)
    }
}

impl Snapshot<'_> {
    /// Whether a moderator has removed an event that the user has answered.
    pub fn is_event_removed(&self, post: PostId) -> Result<bool, ReadError> {
        Ok(AnsweredEvent::load(self.reader.private()?, post)?
            .is_some_and(|one| one.is_known_as_removed()))
    }

    /// The event of a post.
    pub fn event(&self, organizer: Account, item: &Item) -> Result<Option<EventView>, ReadError> {
        let Some(event) = Event::of(item) else {
            return Ok(None);
        };
        let post = (organizer, item.id);
        let counts = match event.counts {
            true => Some(
                self.published_counts(post)?
                    .pop()
                    .map(|(_, counts)| counts)
                    .unwrap_or_default(),
            ),
            false => None,
        };
        Ok(Some(EventView {
            all_day: event.start.is_date(),
            when: event.when(),
            over: event.over_at() < self.now,
            counts,
            own_answer: self.answered(post)?.map(|one| one.answer()),
            canceled: event.canceled,
            start: event.start.into(),
            end: event.end.map(String::from),
            place: event.place,
        }))
    }

    fn answered(&self, post: PostId) -> Result<Option<AnsweredEvent>, ReadError> {
        Ok(AnsweredEvent::load(self.reader.private()?, post)?.filter(|_| self.shows_private))
    }

    /// The title of an event that the user has answered, even after its deletion.
    pub fn answered_title(&self, post: PostId) -> Result<Option<String>, ReadError> {
        Ok(self
            .answered(post)?
            .and_then(|one| one.title().map(str::to_owned)))
    }

    /// The organizer's own votes on an event, which hold its counts, oldest first.
    fn published_counts(&self, post: PostId) -> Result<Vec<(Item, GuestCounts)>, ReadError> {
        let mut all = Vec::new();
        for ((author, id), reason) in self.responses(post)? {
            if author == post.0
                && reason == Reason::Vote
                && let Some(vote) = self.item(author, id)?
            {
                all.extend(GuestCounts::parse(&vote).map(|counts| (vote, counts)));
            }
        }
        Ok(all)
    }

    /// The current numbers of answers to one of the user's events.
    pub fn guest_counts(&self, id: ItemId) -> Result<GuestCounts, ReadError> {
        let mut counts = GuestCounts::default();
        for one in guests::list(&self.reader, self.own, id)? {
            counts.going += u32::from(one.answer == Attendance::Going);
            counts.maybe += u32::from(one.answer == Attendance::Maybe);
        }
        Ok(counts)
    }

    /// The answers to one of the user's events, by answer and then by date.
    pub fn guests(&self, id: ItemId) -> Result<Vec<Guest>, EventError> {
        let item = self.item(self.own, id)?.filter(|_| self.shows_private);
        item.as_ref()
            .and_then(Event::of)
            .ok_or(EventError::NotFound)?;
        let mut all = Vec::new();
        for one in guests::list(&self.reader, self.own, id)? {
            all.push(Guest {
                account: one.account,
                display_name: read::name(&self.reader, one.account)?,
                answer: one.answer,
                date: rfc3339(one.came),
            });
        }
        all.sort_by_key(|one| one.answer);
        Ok(all)
    }

    /// The user's own events, and those that they have answered with anything but `except`.
    fn own_and_answered(&self, except: Option<Attendance>) -> Result<BTreeSet<PostId>, ReadError> {
        let private = self.reader.private()?;
        let mut all = BTreeSet::from_iter(private.events_of(self.own, MAX_LISTED)?);
        if self.shows_private {
            let decrypted = private.decrypted_events(MAX_LISTED)?;
            all.extend(
                decrypted
                    .into_iter()
                    .filter(|(organizer, _)| *organizer == self.own),
            );
            let mut answered = private.documents::<AnsweredEvent>()?;
            answered.retain(|one| Some(one.answer()) != except);
            all.extend(answered.iter().map(AnsweredEvent::post));
        }
        Ok(all)
    }

    /// The stored and visible events among some posts, by their start.
    fn load_events(
        &self,
        posts: BTreeSet<PostId>,
    ) -> Result<Vec<(Account, Item, Event)>, ReadError> {
        let mut all = Vec::new();
        for (organizer, id) in posts {
            if let Some(item) = self.item(organizer, id)?
                && let Some(event) = Event::of(&item)
                && !self.hides(organizer, &item)?
            {
                all.push((organizer, item, event));
            }
        }
        all.sort_by_key(|(.., event)| event.start.instant());
        Ok(all)
    }

    /// The events that are not over, soonest first: the user's own, those that they have answered, and those of
    /// their friends and follows.
    pub fn upcoming_events(&self) -> Result<Vec<(Account, Item)>, ReadError> {
        let private = self.reader.private()?;
        let mut posts = self.own_and_answered(None)?;
        posts.extend(private.followed_events(self.now, MAX_LISTED)?);
        posts.extend(private.decrypted_events(MAX_LISTED)?);
        let mut all = self.load_events(posts)?;
        all.retain(|(.., event)| event.over_at() >= self.now);
        Ok(all
            .into_iter()
            .map(|(organizer, item, _)| (organizer, item))
            .collect())
    }

    /// One event as iCalendar.
    pub fn event_file(&self, (organizer, id): PostId) -> Result<String, EventError> {
        let item = self
            .item(organizer, id)?
            .filter(|item| Event::of(item).is_some());
        let mut calendar = Calendar::new(None);
        let is_private = self.audience(organizer, id)?.is_some();
        calendar.add(organizer, &item.ok_or(EventError::NotFound)?, is_private);
        Ok(calendar.finish())
    }

    /// The user's own events, and those that they may attend, as iCalendar.
    pub fn calendar(&self) -> Result<String, ReadError> {
        let mut calendar = Calendar::new(Some("OurSpace"));
        let posts = self.own_and_answered(Some(Attendance::No))?;
        for &(organizer, id) in &posts {
            if let Some(answered) = self.answered((organizer, id))?
                && let Some((title, event)) = answered.canceled()
                && self.item(organizer, id)?.is_none()
            {
                calendar.add_deleted(&Target::Item(organizer, id), title, event, self.now);
            }
        }
        for (organizer, item, _) in self.load_events(posts)? {
            calendar.add(
                organizer,
                &item,
                self.audience(organizer, item.id)?.is_some(),
            );
        }
        Ok(calendar.finish())
    }
}
