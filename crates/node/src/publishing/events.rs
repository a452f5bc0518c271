//! Turns what an organizer types into an [`Event`].

use jiff::{
    fmt::temporal::Pieces,
    tz::{AmbiguousOffset, Offset, TimeZone},
};
use ourspace_protocol::{
    event::{Event, EventTime, InvalidEvent},
    feed::{clean, model::Item},
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::polls;

/// A new event, or a change to one. Absent fields stay as they are.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EventChange {
    /// A new event needs one.
    pub title: Option<String>,
    /// Its description, in Markdown.
    pub text: Option<String>,
    /// A new event needs one: RFC 3339, a local time such as `2027-05-01T19:00`, or a date for an all-day event.
    /// The end moves with it, unless that is given too.
    pub start: Option<String>,
    /// Like `start`, or empty for none. A date is the last day.
    pub end: Option<String>,
    /// The time zone of local times, such as `Europe/Berlin`. By default, that of the node.
    pub zone: Option<String>,
    /// One line of at most 512 bytes.
    pub place: Option<String>,
    /// Whether it is canceled.
    pub canceled: Option<bool>,
    /// Whether its readers see how many are going.
    pub show_counts: Option<bool>,
}

/// What is wrong with an event's fields.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EventFieldError {
    #[error("an event needs a title")]
    NoTitle,
    #[error("an event needs a start")]
    NoStart,
    #[error(
        "{0:?} is not a time after 1970: expected 2027-05-01T19:00, 2027-05-01 for a whole day, or RFC 3339"
    )]
    Time(String),
    #[error("{0} does not exist in this time zone, because daylight saving time skips it")]
    Skipped(String),
    #[error("there is no time zone {0:?}: expected a name such as Europe/Berlin")]
    Zone(String),
    #[error(transparent)]
    Invalid(#[from] InvalidEvent),
}

type Result<T> = std::result::Result<T, EventFieldError>;

/// Reads a time in a zone. One that occurs twice, because the clocks go back, is the earlier.
fn parse_time(text: &str, zone: &TimeZone, hides_offset: bool) -> Result<EventTime> {
    let invalid = || EventFieldError::Time(text.to_owned());
    let pieces = Pieces::parse(text.trim()).map_err(|_| invalid())?;
    let Some(time) = pieces.time() else {
        return pieces.date().to_string().try_into().map_err(|_| invalid());
    };
    let local = pieces.date().to_datetime(time);
    let named = pieces.to_time_zone().map_err(|_| invalid())?;
    let in_zone = named.as_ref().unwrap_or(zone).to_ambiguous_timestamp(local);
    let offset = match (pieces.to_numeric_offset(), in_zone.offset()) {
        (Some(offset), _)
        | (None, AmbiguousOffset::Unambiguous { offset })
        | (None, AmbiguousOffset::Fold { before: offset, .. }) => offset,
        (None, AmbiguousOffset::Gap { .. }) => {
            return Err(EventFieldError::Skipped(text.trim().to_owned()));
        }
    };
    let at = offset.to_timestamp(local).map_err(|_| invalid())?;
    let shown = if hides_offset { Offset::UTC } else { offset };
    at_offset(at.as_millisecond(), shown, false).ok_or_else(invalid)
}

fn at_offset(millis: i64, offset: Offset, is_date: bool) -> Option<EventTime> {
    let at = jiff::Timestamp::from_second(millis.div_euclid(1_000)).ok()?;
    let text = match is_date {
        true => offset.to_datetime(at).date().to_string(),
        false => at.display_with_offset(offset).to_string(),
    };
    text.try_into().ok()
}

/// The end that keeps an event's length when it gets a new start.
fn moved_end(old: &Event, start: &EventTime) -> Option<EventTime> {
    let length = old
        .end
        .as_ref()?
        .instant()
        .checked_sub(old.start.instant())?;
    let offset = Pieces::parse(start.as_str()).ok()?.to_numeric_offset();
    let end = i64::try_from(start.instant() + length).ok()?;
    at_offset(end, offset.unwrap_or(Offset::UTC), start.is_date())
        .filter(|_| old.start.is_date() == start.is_date())
}

impl EventChange {
    /// The event after this change. With `hides_offset`, times are stored in UTC, so they reveal no time zone.
    pub(crate) fn apply(&self, old: Option<&Event>, hides_offset: bool) -> Result<Event> {
        let has_title = |title: &String| clean::line(title, usize::MAX).is_some();
        if !self.title.as_ref().map_or(old.is_some(), has_title) {
            return Err(EventFieldError::NoTitle);
        }
        let zone = match self.zone.as_deref() {
            Some(name) => {
                TimeZone::get(name.trim()).map_err(|_| EventFieldError::Zone(name.to_owned()))?
            }
            None if ourspace_platform::IN_BROWSER => TimeZone::UTC,
            None => TimeZone::system(),
        };
        // The same instant, typed in another zone, is no change.
        let parse = |text: &str, old: Option<&EventTime>| {
            let new = parse_time(text, &zone, hides_offset)?;
            let is_same =
                |old: &&EventTime| (old.instant(), old.is_date()) == (new.instant(), new.is_date());
            Ok::<_, EventFieldError>(old.filter(is_same).cloned().unwrap_or(new))
        };
        let start = match (&self.start, old) {
            (Some(text), _) => parse(text, old.map(|old| &old.start))?,
            (None, Some(old)) => old.start.clone(),
            (None, None) => return Err(EventFieldError::NoStart),
        };
        let end = match (self.end.as_deref().map(str::trim), old) {
            (Some(""), _) | (None, None) => None,
            (Some(text), _) => Some(parse(text, old.and_then(|old| old.end.as_ref()))?),
            (None, Some(old)) if old.start == start => old.end.clone(),
            (None, Some(old)) => moved_end(old, &start),
        };
        let place = self.place.as_ref().or(old.map(|old| &old.place));
        let event = Event {
            start,
            end,
            place: place
                .and_then(|place| clean::line(place, usize::MAX))
                .unwrap_or_default(),
            canceled: self.canceled.unwrap_or(old.is_some_and(|old| old.canceled)),
            counts: self
                .show_counts
                .unwrap_or(old.is_some_and(|old| old.counts)),
        };
        event.check()?;
        Ok(event)
    }
}

/// An item's text, without the summary of its event or the options of its poll.
#[must_use]
pub fn own_text(item: &Item) -> &str {
    Event::of(item).map_or_else(|| polls::question(item), |event| event.strip(&item.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn in_berlin(start: &str, end: Option<&str>, old: Option<&Event>) -> Result<Event> {
        let change = EventChange {
            title: Some("Rehearsal".to_owned()),
            start: Some(start.to_owned()),
            end: end.map(str::to_owned),
            zone: Some("europe/berlin".to_owned()),
            ..EventChange::default()
        };
        change.apply(old, false)
    }

    #[test]
    fn local_times_get_the_offset_of_their_day() {
        for (typed, stored) in [
            ("2027-01-10 19:00", "2027-01-10T19:00:00+01:00"),
            (" 2027-05-01t19:00:00.5 ", "2027-05-01T19:00:00+02:00"),
            ("2027-10-31T02:30", "2027-10-31T02:30:00+02:00"),
            ("2027-05-01T19:00Z", "2027-05-01T19:00:00+00:00"),
            ("2027-05-01T19:00-09:30", "2027-05-01T19:00:00-09:30"),
            ("2027-05-01T19:00[Asia/Tokyo]", "2027-05-01T19:00:00+09:00"),
            ("2027-03-28", "2027-03-28"),
        ] {
            assert_eq!(in_berlin(typed, None, None).unwrap().start.as_str(), stored);
        }
        let skipped = in_berlin("2027-03-28T02:30", None, None);
        assert!(matches!(skipped, Err(EventFieldError::Skipped(_))));
        let berlin = TimeZone::get("Europe/Berlin").unwrap();
        let hidden = parse_time("2027-05-01T19:00", &berlin, true).unwrap();
        assert_eq!(hidden.as_str(), "2027-05-01T17:00:00+00:00");
    }

    #[test]
    fn a_new_start_keeps_the_length() {
        let end = |event: Result<Event>| event.unwrap().end.map(String::from);
        let old = in_berlin("2027-01-10T19:00", Some("2027-01-10T21:00"), None).unwrap();
        let moved = in_berlin("2027-05-01T18:00", None, Some(&old));
        assert_eq!(end(moved).unwrap(), "2027-05-01T20:00:00+02:00");
        assert_eq!(end(in_berlin("2027-05-01", None, Some(&old))), None);
        assert_eq!(
            in_berlin("2027-01-10T18:00Z", None, Some(&old)).unwrap(),
            old
        );
        let old = in_berlin("2027-01-10", Some("2027-01-12"), None).unwrap();
        assert_eq!(
            end(in_berlin("2027-02-27", None, Some(&old))).unwrap(),
            "2027-03-01"
        );
    }
}
