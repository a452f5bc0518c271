//! Routes for events. `/events` is the stream of live updates, so they are under `/calendar`.

use ourspace_node::{
    api::EventError,
    publishing::{compose::Relation, events::EventChange},
};
use ourspace_protocol::event::Attendance;
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    ApiCall, Route,
    answer::{Answer, Problem},
    asking, heeding, read, route, taking,
};
use crate::responses::CalendarFile;

pub(super) const ROUTES: &[Route] = &[
    route(
        "GET",
        "/calendar/events",
        "List the upcoming events of yours, your friends and your follows, soonest first.",
        Some("event-list"),
        |call| Answer::of(&call.snapshot()?.upcoming_event_details()?),
    ),
    taking(
        heeding(
            asking(
                super::gated(route(
                    "POST",
                    "/calendar/events",
                    "Post an event.",
                    Some("item"),
                    create,
                )),
                &[(
                    "audience",
                    "`public`, `friends`, the name of a group, or `community:ID`. The default is that of `GET /settings`.",
                )],
            ),
            &[(
                "Idempotency-Key",
                "A retry with the same key posts nothing new.",
            )],
        ),
        "event_change",
    ),
    route(
        "GET",
        "/calendar/ics",
        "Get your events, and those that you may attend, as iCalendar.",
        Some("event-ics"),
        |call| {
            Answer::of(&CalendarFile {
                ics: call.snapshot()?.calendar()?,
            })
        },
    ),
    taking(
        super::gated(route(
            "PATCH",
            "/items/{account}/{id}/event",
            "Change or cancel one of your events. Those who have answered are notified.",
            Some("item"),
            edit,
        )),
        "event_change",
    ),
    taking(
        route(
            "PUT",
            "/items/{account}/{id}/answer",
            "Answer an event. Only its organizer sees that. Needs the friends scope.",
            Some("item"),
            answer,
        ),
        "event_answer",
    ),
    route(
        "GET",
        "/items/{account}/{id}/guests",
        "List who has answered one of your events. Needs the friends scope.",
        Some("event-guests"),
        |call| {
            call.needs_friends()?;
            let id = call.own_id()?;
            Answer::of(&call.snapshot()?.guests(id)?)
        },
    ),
    route(
        "GET",
        "/items/{account}/{id}/ics",
        "Get an event as iCalendar.",
        Some("event-ics"),
        |call| {
            let ics = call.snapshot()?.event_file((call.account()?, call.id()?))?;
            Answer::of(&CalendarFile { ics })
        },
    ),
];

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Rsvp {
    #[schemars(with = "String", extend("enum" = ["going", "maybe", "no"]))]
    answer: Attendance,
}

impl From<EventError> for Problem {
    fn from(error: EventError) -> Self {
        match error {
            EventError::NotFound => Self::new(axum::http::StatusCode::NOT_FOUND, error),
            EventError::Read(error) => error.into(),
            error => Self::refused(error),
        }
    }
}

fn create(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    let new: EventChange = call.object()?;
    let audience = call.query.get("audience").map(String::as_str);
    if audience.is_some_and(|audience| audience != "public") {
        call.needs_friends()?;
    }
    let composer = node.composer(audience, Relation::Post, node.now())?;
    if !composer.is_for_feed() {
        call.needs_friends()?;
    }
    let sent = composer.publish_event(new, call.key())?;
    Answer::sent(sent, |posted| call.posted(&posted).map(Answer::made))
}

fn edit(call: &ApiCall) -> Result<Answer, Problem> {
    let node = &call.app.node;
    let id = call.own_id()?;
    let change: EventChange = call.sent()?;
    Answer::sent(node.edit_event(id, change)?, |posted| call.posted(&posted))
}

fn answer(call: &ApiCall) -> Result<Answer, Problem> {
    call.needs_friends()?;
    let Rsvp { answer } = call.object()?;
    call.app
        .node
        .answer_event((call.account()?, call.id()?), answer)?;
    read::item(call)
}
