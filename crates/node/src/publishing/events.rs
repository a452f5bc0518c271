//! Turns what an organizer types into an [`Event`].

use jiff::{Timestamp, fmt::temporal::Pieces, tz::Offset};
use ourspace_protocol::{
    event::{Event, EventTime, InvalidEvent},
    feed::{clean, model::Item},
    time::Millis,
};
use schemars::JsonSchema;
use serde::Deserialize;

use super::{
    polls,
    when::{self, Moment, Reader, WhenError},
};

/// A new event, or a change to one. Absent fields stay as they are.
#[derive(Clone, Debug, Default, PartialEq, serde::Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct EventChange {
    /// A new event needs one.
    pub title: Option<String>,
    /// Its description, in Markdown.
    pub text: Option<String>,
    /// A new event needs one: RFC 3339, a local time such as `2027-05-01 19:00`, a span such as `2027-05-01 19:00-21:00`, or a date for an all-day event.
    /// The end moves with it, unless that is given too.
    pub start: Option<String>,
    /// Like `start`, or empty for none. A date is the last day, and a time alone is the next one after the start.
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
    #[error("the start has an end already; give only one")]
    TwoEnds,
    #[error(transparent)]
    Start(WhenError),
    #[error(transparent)]
    End(WhenError),
    #[error(transparent)]
    Invalid(#[from] InvalidEvent),
}

type Result<T> = std::result::Result<T, EventFieldError>;

/// A stored time. One that hides its offset is put on the reader's clock.
fn moment_of(time: &EventTime, zone: Option<&jiff::tz::TimeZone>) -> Option<Moment> {
    let pieces = Pieces::parse(time.as_str()).ok()?;
    let at = Timestamp::from_millisecond(time.instant().cast_signed()).ok()?;
    Some(match pieces.to_numeric_offset() {
        Some(offset) => Moment::At(at, zone.map_or(offset, |zone| zone.to_offset(at))),
        None => Moment::Day(pieces.date()),
    })
}

/// The form in which a moment is stored. The same instant, typed in another zone, is no change from `old`.
fn stored(
    moment: Moment,
    old: Option<&EventTime>,
    hides_offset: bool,
) -> std::result::Result<EventTime, WhenError> {
    let text = match moment {
        Moment::Day(date) => date.to_string(),
        Moment::At(at, offset) => {
            let shown = if hides_offset { Offset::UTC } else { offset };
            format!("{:.0}", at.display_with_offset(shown))
        }
    };
    let new = EventTime::try_from(text.clone()).map_err(|_| WhenError::Unreadable(text))?;
    let is_same =
        |old: &&EventTime| (old.instant(), old.is_date()) == (new.instant(), new.is_date());
    Ok(old.filter(is_same).cloned().unwrap_or(new))
}

/// The end that keeps an event's length on the clock when it gets a new start, even if daylight saving time begins in between.
fn moved_end(reader: &Reader, from: Moment, to: Moment, start: Moment) -> Option<Moment> {
    let length = to.local().duration_since(from.local()).abs();
    let end = start.local().checked_add(length).ok()?;
    match (from, start) {
        (Moment::Day(_), Moment::Day(_)) => Some(Moment::Day(end.date())),
        (Moment::At(..), Moment::At(start_at, _)) => {
            let zone = reader.zone_of(start);
            let at = zone.to_timestamp(end).ok()?.max(start_at);
            Some(Moment::At(at, zone.to_offset(at)))
        }
        _ => None,
    }
}

impl EventChange {
    /// The start and the end after this change.
    fn times(
        &self,
        old: Option<&Event>,
        hides_offset: bool,
        now: Millis,
    ) -> Result<(Moment, Option<Moment>)> {
        let zone = self
            .zone
            .as_deref()
            .map_or_else(|| Ok(when::system_zone()), when::zone);
        let zone = zone.map_err(EventFieldError::Start)?;
        let moment = |time| moment_of(time, hides_offset.then_some(&zone));
        let old_start = old.and_then(|old| moment(&old.start));
        let old_end = old.and_then(|old| moment(old.end.as_ref()?));
        let reader = Reader::new(zone.clone(), now);
        let day = old_start.map_or(reader.today(), |start| start.local().date());
        let (start, end) = match &self.start {
            Some(text) => reader.span(text, day).map_err(EventFieldError::Start)?,
            None => (old_start.ok_or(EventFieldError::NoStart)?, None),
        };
        let is_unmoved = match (old_start, start) {
            (Some(Moment::At(old, _)), Moment::At(new, _)) => old == new,
            (old, new) => old == Some(new),
        };
        let end = match (self.end.as_deref().map(str::trim), end) {
            (None | Some(""), Some(end)) => Some(end),
            (Some(_), Some(_)) => return Err(EventFieldError::TwoEnds),
            (Some(""), None) => None,
            (Some(text), None) => Some(reader.end(text, start).map_err(EventFieldError::End)?),
            (None, None) if is_unmoved => old_end,
            (None, None) => {
                (old_start.zip(old_end)).and_then(|(from, to)| moved_end(&reader, from, to, start))
            }
        };
        Ok((start, end))
    }

    /// The event after this change. With `hides_offset`, times are stored in UTC, so they reveal no time zone.
    pub(crate) fn apply(
        &self,
        old: Option<&Event>,
        hides_offset: bool,
        now: Millis,
    ) -> Result<Event> {
        let has_title = |title: &String| clean::line(title, usize::MAX).is_some();
        if !self.title.as_ref().map_or(old.is_some(), has_title) {
            return Err(EventFieldError::NoTitle);
        }
        let (start, end) = self.times(old, hides_offset, now)?;
        let start = stored(start, old.map(|old| &old.start), hides_offset)
            .map_err(EventFieldError::Start)?;
        let end = end.map(|end| stored(end, old.and_then(|old| old.end.as_ref()), hides_offset));
        let end = end.transpose().map_err(EventFieldError::End)?;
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
        change.apply(old, false, 0)
    }

    #[test]
    fn local_times_get_the_offset_of_their_day() {
        for (typed, stored) in [
            ("2027-01-10 19:00", "2027-01-10T19:00:00+01:00"),
            (" 2027-05-01t19:00:00.5 ", "2027-05-01T19:00:00+02:00"),
            ("2027-05-01T19:00Z", "2027-05-01T19:00:00+00:00"),
            ("2027-05-01T19:00:00-09:30", "2027-05-01T19:00:00-09:30"),
            ("2027-05-01T19:00[Asia/Tokyo]", "2027-05-01T19:00:00+09:00"),
            ("2027-03-28", "2027-03-28"),
        ] {
            assert_eq!(in_berlin(typed, None, None).unwrap().start.as_str(), stored);
        }
        let skipped = in_berlin("2027-03-28T02:30", None, None);
        assert!(matches!(
            skipped,
            Err(EventFieldError::Start(WhenError::Skipped(_)))
        ));
    }

    #[test]
    fn an_end_without_a_date_is_the_next_such_time() {
        for (start, end, stored) in [
            ("2031-05-01 19:00", "21:00", "2031-05-01T21:00:00+02:00"),
            ("2031-05-01 21:00", "02:00", "2031-05-02T02:00:00+02:00"),
            ("2031-05-01 21:00", "00:00", "2031-05-02T00:00:00+02:00"),
            ("2031-05-01 21:00", "24:00", "2031-05-02T00:00:00+02:00"),
            ("2031-03-29 21:00", "4:00", "2031-03-30T04:00:00+02:00"),
            (
                "2031-03-29T21:00:00+01:00",
                "04:00:00+02:00",
                "2031-03-30T04:00:00+02:00",
            ),
            ("2031-05-01 19:00 EST", "9pm", "2031-05-01T21:00:00-04:00"),
        ] {
            assert_eq!(
                in_berlin(start, Some(end), None)
                    .unwrap()
                    .end
                    .unwrap()
                    .as_str(),
                stored
            );
        }
        let both = in_berlin("2031-05-01 19-21", Some("22:00"), None);
        assert_eq!(both, Err(EventFieldError::TwoEnds));
    }

    #[test]
    fn a_moved_end_keeps_its_time_when_the_clocks_change() {
        for (hides_offset, stored) in [
            (false, "2031-03-30T14:00:00+02:00"),
            (true, "2031-03-30T12:00:00+00:00"),
        ] {
            let change = |start: &str| EventChange {
                title: Some("Weekend".to_owned()),
                start: Some(start.to_owned()),
                zone: Some("Europe/Berlin".to_owned()),
                ..EventChange::default()
            };
            let old = change("2031-03-21 18:00 to 2031-03-23 14:00")
                .apply(None, hides_offset, 0)
                .unwrap();
            let new = change("2031-03-28 18:00")
                .apply(Some(&old), hides_offset, 0)
                .unwrap();
            assert_eq!(new.end.unwrap().as_str(), stored);
        }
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
