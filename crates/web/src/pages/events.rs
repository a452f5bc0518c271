//! The pages of events: the upcoming ones, the organizer's form and guest list, and calendar files.

use askama::Template;
use axum::{
    Form, Router,
    extract::{Path, Query},
    http::header::{CONTENT_DISPOSITION, CONTENT_TYPE},
    response::{IntoResponse as _, Response},
    routing::get,
};
use ourspace_node::{
    api::{EventError, Intent},
    communities,
    publishing::{
        compose::{Key, Relation, as_typed},
        events::{EventChange, EventFieldError},
        when::WhenError,
    },
};
use ourspace_protocol::{
    account::Account,
    event::{Attendance, Event, EventTime, InvalidEvent, ical},
    feed::model::ItemId,
    time::Millis,
    tox::Peer,
};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    held::next_page,
    request::{PageRequest, Shell, go, html},
};
use crate::{
    i18n::local_time,
    state::AppState,
    view::{Person, Post, answer_key},
};

/// The most events on the page.
const SHOWN: usize = 100;

pub(super) fn router() -> Router<std::sync::Arc<AppState>> {
    Router::new()
        .route("/events", get(Blocking(list)))
        .route("/events/new", get(Blocking(new)).post(create))
        .route("/events/calendar.ics", get(Blocking(calendar)))
        .route("/events/{id}", get(Blocking(edit)).post(save))
        .route("/events/{id}/guests", get(Blocking(guests)))
        .route("/at/{account}/{id}/event.ics", get(Blocking(file)))
}

impl From<EventError> for PageError {
    fn from(error: EventError) -> Self {
        Self::known(match error {
            EventError::NotFound => return Self::absent(),
            EventError::Read(error) => return error.into(),
            EventError::Publish(error) => return error.into(),
            EventError::Past => "event-past",
            EventError::Over => "event-over",
            EventError::Canceled => "event-canceled",
            EventError::Field(EventFieldError::NoTitle) => "event-no-title",
            EventError::Field(EventFieldError::Start(error)) => {
                return Self::from(error).at("start-time");
            }
            EventError::Field(EventFieldError::End(error)) => {
                return Self::from(error).at("end-time");
            }
            EventError::Field(EventFieldError::Invalid(InvalidEvent::EndsEarly)) => {
                "event-ends-early"
            }
            EventError::Field(EventFieldError::Invalid(InvalidEvent::MixedTimes)) => "event-mixed",
            error => return Self::refused(error),
        })
    }
}

impl From<WhenError> for PageError {
    fn from(error: WhenError) -> Self {
        match error {
            WhenError::Skipped(_) => Self::known("event-skipped"),
            WhenError::Ambiguous(_, one, other) => Self::known("ambiguous").with(vec![one, other]),
            error => Self::refused(error),
        }
    }
}

#[derive(Template)]
#[template(path = "events.html")]
struct ListPage {
    shell: Shell,
    posts: Vec<Post>,
}

fn list(request: &PageRequest) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let all = snapshot.upcoming_events()?;
    let posts = all
        .iter()
        .take(SHOWN)
        .map(|(organizer, item)| view.post(*organizer, item));
    html(&ListPage {
        posts: posts.collect::<Result<_, _>>()?,
        shell: request.shell(&view, "people", request.words.t("events"))?,
    })
}

/// The fields of the form.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
struct Fields {
    title: String,
    text: String,
    place: String,
    start_date: String,
    start_time: String,
    end_date: String,
    end_time: String,
    /// The browser's offsets from UTC at those times. Without JavaScript, the node's time zone applies.
    start_offset: String,
    end_offset: String,
    /// The end as the page has shown it. Without JavaScript, one that is unchanged moves with the start.
    end_before: Option<String>,
    counts: Option<String>,
    audience: Option<String>,
    /// Identifies the form of a new event, which is posted once.
    once: String,
    /// The version that is being edited.
    written: Option<Millis>,
    /// Sent alone, by the button that cancels an event or undoes that.
    canceled: Option<bool>,
}

impl Fields {
    fn change(&self) -> EventChange {
        // With seconds, an offset cannot be taken for an end.
        let join = |date: &str, time: &str, offset: &str| match time {
            "" => date.to_owned(),
            time if offset.is_empty() => format!("{date} {time}"),
            time => format!("{date} {time}:00{offset}"),
        };
        let has_same_end = self.end_before == Some(format!("{} {}", self.end_date, self.end_time));
        EventChange {
            title: Some(self.title.clone()),
            text: Some(self.text.replace("\r\n", "\n")),
            start: Some(join(&self.start_date, &self.start_time, &self.start_offset)),
            end: (!has_same_end).then(|| join(&self.end_date, &self.end_time, &self.end_offset)),
            place: Some(self.place.clone()),
            show_counts: Some(self.counts.is_some()),
            ..EventChange::default()
        }
    }
}

/// The inputs for the start or the end.
#[derive(Default)]
struct TimeInputs {
    date: String,
    time: String,
    /// The stored value, which `event.js` shows in the browser's time zone.
    stored: String,
}

impl TimeInputs {
    fn of(at: &EventTime) -> Self {
        let local = local_time(at.instant()).to_string();
        let (date, time) = match local.get(..16).and_then(|local| local.split_once('T')) {
            Some(local) if !at.is_date() => local,
            _ => (at.date(), ""),
        };
        Self {
            date: date.to_owned(),
            time: time.to_owned(),
            stored: at.as_str().to_owned(),
        }
    }
}

#[derive(Template)]
#[template(path = "event_form.html")]
struct FormPage {
    shell: Shell,
    /// `None` for a new one.
    event: Option<Event>,
    fields: Fields,
    start: TimeInputs,
    end: TimeInputs,
    groups: Vec<String>,
    /// The audience and the name of each community that the user may post in.
    communities: Vec<(String, String)>,
}

#[derive(Deserialize)]
struct Chosen {
    community: Option<Peer>,
}

fn new(request: &PageRequest, Query(chosen): Query<Chosen>) -> PageResult {
    let snapshot = request.snapshot()?;
    let open = snapshot
        .communities()?
        .into_iter()
        .filter(|one| one.may_post());
    html(&FormPage {
        shell: request.shell(
            &request.view(&snapshot)?,
            "people",
            request.words.t("event-new"),
        )?,
        event: None,
        fields: Fields {
            audience: chosen.community.map(communities::audience),
            ..Fields::default()
        },
        start: TimeInputs::default(),
        end: TimeInputs::default(),
        groups: snapshot.group_names()?,
        communities: open
            .map(|one| (communities::audience(one.id), one.name))
            .collect(),
    })
}

fn edit(request: &PageRequest, Path(id): Path<ItemId>) -> PageResult {
    let snapshot = request.snapshot()?;
    let item = snapshot
        .item(request.own(), id)?
        .ok_or_else(PageError::absent)?;
    let event = Event::of(&item).ok_or_else(PageError::absent)?;
    let view = request.view(&snapshot)?;
    super::edit::require_member(request, &view, id)?;
    html(&FormPage {
        shell: request.shell(&view, "people", request.words.t("event-edit"))?,
        start: TimeInputs::of(&event.start),
        end: event.end.as_ref().map(TimeInputs::of).unwrap_or_default(),
        fields: Fields {
            text: as_typed(event.strip(&item.text)),
            place: event.place.clone(),
            written: Some(item.written()),
            title: item.title.unwrap_or_default(),
            ..Fields::default()
        },
        event: Some(event),
        groups: Vec::new(),
        communities: Vec::new(),
    })
}

async fn create(request: PageRequest, Form(fields): Form<Fields>) -> Response {
    // A form without its audience must not become public.
    let audience = fields.audience.as_deref().unwrap_or("friends").to_owned();
    let intent = Intent::Post(Some(audience.clone()), Relation::Post);
    let create = move |request: &PageRequest| {
        let node = request.node();
        let composer = node.composer(Some(&audience), Relation::Post, node.now())?;
        let change = fields.change();
        let key = Key::new(
            format!("{}{audience}{change:?}", fields.once).as_bytes(),
            &[],
        );
        let sent = composer.publish_event(change, Some(key))?;
        Ok(go(&next_page(sent, |posted| {
            format!("/at/{}/{}", posted.account, posted.id)
        })))
    };
    request.ask(Some(intent)).await.answer(create).await
}

async fn save(
    request: PageRequest,
    Path(id): Path<ItemId>,
    Form(fields): Form<Fields>,
) -> Response {
    let intent = Intent::Item((request.own(), id));
    let save = move |request: &PageRequest| {
        let item = request.snapshot()?.item(request.own(), id)?;
        let item = item.ok_or_else(|| PageError::known("edit-gone"))?;
        let change = match fields.canceled {
            Some(canceled) => EventChange {
                canceled: Some(canceled),
                ..EventChange::default()
            },
            None if fields.written != Some(item.written()) => {
                return Err(PageError::known("edit-changed"));
            }
            None => fields.change(),
        };
        let sent = request.node().edit_event(id, change)?;
        Ok(go(&next_page(sent, |posted| {
            format!("/at/{}/{id}", posted.account)
        })))
    };
    request.ask(Some(intent)).await.answer(save).await
}

#[derive(Template)]
#[template(path = "event_guests.html")]
struct GuestsPage {
    shell: Shell,
    id: ItemId,
    /// The message key of each answer, and those who gave it.
    groups: Vec<(&'static str, Vec<Person>)>,
}

fn guests(request: &PageRequest, Path(id): Path<ItemId>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let all = snapshot.guests(id)?;
    let mut groups = Vec::new();
    for answer in Attendance::ALL {
        let guests = all.iter().filter(|one| one.answer == answer);
        let people = guests
            .map(|one| view.person(one.account))
            .collect::<Result<Vec<_>, _>>()?;
        groups.extend((!people.is_empty()).then(|| (answer_key(answer), people)));
    }
    let title = snapshot
        .item(request.own(), id)?
        .and_then(|item| item.title);
    html(&GuestsPage {
        shell: request.shell(&view, "people", title.unwrap_or_default())?,
        id,
        groups,
    })
}

fn download(name: &str, ics: String) -> Response {
    let disposition = format!("attachment; filename=\"{name}.ics\"");
    let headers = [
        (CONTENT_TYPE, ical::MEDIA_TYPE),
        (CONTENT_DISPOSITION, &disposition),
    ];
    (headers, ics).into_response()
}

fn file(request: &PageRequest, Path(post): Path<(Account, ItemId)>) -> PageResult {
    Ok(download("event", request.snapshot()?.event_file(post)?))
}

fn calendar(request: &PageRequest) -> PageResult {
    Ok(download("calendar", request.snapshot()?.calendar()?))
}
