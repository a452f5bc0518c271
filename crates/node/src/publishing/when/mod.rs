//! Dates, times and spans as people write them, for events, scheduled posts and every other field that takes one.
//!
//! Nothing is guessed: a text with two readings is refused, and the error names both.

mod syntax;
#[cfg(test)]
mod tests;

use jiff::{
    SignedDuration, Timestamp,
    civil::{Date, DateTime, Time},
    tz::{AmbiguousOffset, Offset, TimeZone},
};
use ourspace_protocol::time::{MAX_MILLIS, Millis};

use self::syntax::{Clock, Point};

/// Why a text names no time.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WhenError {
    #[error("{0:?} is not a date or a time: write it like 2031-05-01 19:00, or 1 May 2031 7pm")]
    Unreadable(String),
    /// The text, and its two readings in a form that can be entered.
    #[error("{0:?} can mean {1:?} or {2:?}: write one of those")]
    Ambiguous(String, String, String),
    #[error("{0:?} needs a year, with four digits")]
    NoYear(String),
    #[error("{0} is a {day}", day = .0.strftime("%A"))]
    Weekday(Date),
    #[error("{0} does not exist in this time zone, because daylight saving time skips it")]
    Skipped(String),
    #[error(
        "{0:?} names no single time zone: use a name such as America/New_York, or an offset such as UTC+2"
    )]
    Zone(String),
    #[error("{0:?} has a start and an end: give one time")]
    Span(String),
    #[error("dates before 1970 are not supported")]
    Before1970,
}

type Result<T> = std::result::Result<T, WhenError>;

/// A whole day, or an instant with the offset of its writer's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    Day(Date),
    At(Timestamp, Offset),
}

impl Moment {
    /// Its date and time on that clock. A day begins at midnight.
    #[must_use]
    pub fn local(self) -> DateTime {
        match self {
            Self::Day(date) => date.into(),
            Self::At(at, offset) => offset.to_datetime(at),
        }
    }
}

/// The zone of this computer. The browser app has none, so its forms send offsets.
#[must_use]
pub fn system_zone() -> TimeZone {
    match ourspace_platform::IN_BROWSER {
        true => TimeZone::UTC,
        false => TimeZone::system(),
    }
}

/// The zone with a name or an offset. An abbreviation stands for its region in summer and winter alike.
///
/// # Errors
/// [`WhenError::Zone`], also for an abbreviation of several zones.
pub fn zone(name: &str) -> Result<TimeZone> {
    let lower = name.trim().to_lowercase();
    let region = match lower.as_str() {
        "z" | "utc" | "gmt" => return Ok(TimeZone::UTC),
        text if let Some(offset) = syntax::offset(text) => return Ok(offset.to_time_zone()),
        "et" | "est" | "edt" => "America/New_York",
        "ct" | "cdt" => "America/Chicago",
        "mt" | "mdt" => "America/Denver",
        "pt" | "pst" | "pdt" => "America/Los_Angeles",
        "cet" | "cest" | "mez" | "mesz" => "Europe/Berlin",
        "jst" => "Asia/Tokyo",
        // Arizona or Colorado.
        "mst" => "",
        name => name,
    };
    (TimeZone::get(region).ok())
        .or_else(|| city(region))
        .ok_or_else(|| WhenError::Zone(name.trim().to_owned()))
}

/// The zone that is named after a city.
fn city(name: &str) -> Option<TimeZone> {
    let name = name.replace(' ', "_");
    [
        "Africa",
        "America",
        "Asia",
        "Australia",
        "Europe",
        "Pacific",
    ]
    .into_iter()
    .find_map(|area| TimeZone::get(&format!("{area}/{name}")).ok())
}

/// An instant on a zone's clock, in a form that [`Reader::instant`] reads back.
#[must_use]
pub fn print(at: Timestamp, zone: &TimeZone) -> String {
    let local = zone.to_datetime(at);
    let text = local.strftime("%-d %b %Y %H:%M").to_string();
    match zone.to_ambiguous_timestamp(local).is_ambiguous() {
        true => format!("{text} {}", utc_offset(zone.to_offset(at))),
        false => text,
    }
}

fn utc_offset(offset: Offset) -> String {
    let text = Timestamp::UNIX_EPOCH
        .display_with_offset(offset)
        .to_string();
    format!(
        "UTC{}",
        text.get("1970-01-01T00:00:00".len()..).unwrap_or_default()
    )
}

/// Reads texts on the clock of one zone.
#[derive(Clone, Debug)]
pub struct Reader {
    zone: TimeZone,
    today: Date,
}

impl Reader {
    #[must_use]
    pub fn new(zone: TimeZone, now: Millis) -> Self {
        let now = Timestamp::from_millisecond(now.cast_signed()).unwrap_or_default();
        let today = zone.to_datetime(now).date();
        Self { zone, today }
    }

    /// One instant. A date is its midnight, and a time of day is today's.
    ///
    /// # Errors
    /// [`WhenError`].
    pub fn instant(&self, text: &str) -> Result<Millis> {
        let at = match self.span(text, self.today)? {
            (_, Some(_)) => return Err(WhenError::Span(text.trim().to_owned())),
            (Moment::At(at, _), None) => at,
            (Moment::Day(date), None) => {
                (self.zone.to_timestamp(date.into())).map_err(|_| unreadable(text))?
            }
        };
        let at = Millis::try_from(at.as_millisecond()).map_err(|_| WhenError::Before1970)?;
        (at <= MAX_MILLIS)
            .then_some(at)
            .ok_or_else(|| unreadable(text))
    }

    /// A start, and an end if the text has one. A start without a date is on `day`.
    pub(crate) fn span(&self, text: &str, day: Date) -> Result<(Moment, Option<Moment>)> {
        let (mut start, end) = syntax::span(text, self.today)?;
        let Some(mut end) = end else {
            return Ok((self.resolve(&start, day)?, None));
        };
        // Times that have one date between them also share a zone.
        if start.date.is_none() || end.date.is_none() {
            start.zone = start.zone.or_else(|| end.zone.clone());
            end.zone = end.zone.or_else(|| start.zone.clone());
        } else if start.zone.is_none() && !self.agrees_with(&end) {
            start.zone.clone_from(&end.zone);
        } else if end.zone.is_none() && !self.agrees_with(&start) {
            end.zone.clone_from(&start.zone);
        }
        if start.date.is_none() {
            start.date = end.date.take();
        }
        let start = self.resolve(&start, day)?;
        Ok((start, Some(self.resolve_end(&end, start)?)))
    }

    /// The end of what begins at `start`.
    pub(crate) fn end(&self, text: &str, start: Moment) -> Result<Moment> {
        match syntax::span(text, self.today)? {
            (end, None) => match other_end(&end, start) {
                Some((one, other)) => Err(WhenError::Ambiguous(text.trim().to_owned(), one, other)),
                None => self.resolve_end(&end, start),
            },
            _ => Err(WhenError::Span(text.trim().to_owned())),
        }
    }

    /// The zone that a moment was written in: this one, unless its offset says otherwise.
    pub(crate) fn zone_of(&self, moment: Moment) -> TimeZone {
        match moment {
            Moment::At(at, offset) if self.zone.to_offset(at) != offset => offset.to_time_zone(),
            _ => self.zone.clone(),
        }
    }

    /// Whether a point that names a zone is on this one's clock anyway.
    fn agrees_with(&self, point: &Point) -> bool {
        let moment = self.resolve(point, self.today);
        moment.is_ok_and(|moment| self.zone_of(moment) == self.zone)
    }

    pub(crate) fn today(&self) -> Date {
        self.today
    }

    /// A lone time is on the start's clock and day, or on the next day if it would be before the start.
    fn resolve_end(&self, end: &Point, start: Moment) -> Result<Moment> {
        let local = start.local();
        let (None, Some(clock)) = (end.date, end.clock) else {
            return self.resolve(end, local.date());
        };
        let end = Point {
            zone: end.zone.clone().or_else(|| Some(self.zone_of(start))),
            ..end.clone()
        };
        let is_overnight = !clock.is_end_of_day && clock.time < local.time();
        match (self.resolve(&end, local.date()), start) {
            (Ok(Moment::At(end, offset)), Moment::At(start, _)) if end >= start => {
                Ok(Moment::At(end, offset))
            }
            _ if is_overnight => {
                self.resolve(&end, local.date().saturating_add(jiff::Span::new().days(1)))
            }
            (result, _) => result,
        }
    }

    fn resolve(&self, point: &Point, day: Date) -> Result<Moment> {
        let date = point.date.unwrap_or(day);
        if date.year() < 1970 {
            return Err(WhenError::Before1970);
        }
        let Some(Clock {
            time,
            is_end_of_day,
            ..
        }) = point.clock
        else {
            return Ok(Moment::Day(date));
        };
        let local = (date.to_datetime(time))
            .saturating_add(jiff::Span::new().days(i32::from(is_end_of_day)));
        let text = local.strftime("%Y-%m-%d %H:%M").to_string();
        let zone = point.zone.as_ref().unwrap_or(&self.zone);
        let offset = match zone.to_ambiguous_timestamp(local).offset() {
            AmbiguousOffset::Unambiguous { offset } => offset,
            AmbiguousOffset::Gap { .. } => return Err(WhenError::Skipped(text)),
            AmbiguousOffset::Fold { before, after } => {
                let [first, second] =
                    [before, after].map(|offset| format!("{text} {}", utc_offset(offset)));
                return Err(WhenError::Ambiguous(text, first, second));
            }
        };
        let at = offset.to_timestamp(local).map_err(|_| unreadable(&text))?;
        Ok(Moment::At(at, offset))
    }
}

/// Both readings of an end that is on the next day, unless it is a duration or in the afternoon.
fn other_end(end: &Point, start: Moment) -> Option<(String, String)> {
    let start = start.local().time();
    let clock = end
        .clock
        .filter(|one| end.date.is_none() && one.time < start)?;
    let other = match clock {
        Clock { has_unit: true, .. } => start + clock.time.duration_since(Time::midnight()),
        Clock { is_open: true, .. } => {
            Some(clock.time + SignedDuration::from_hours(12)).filter(|time| *time > start)?
        }
        _ => return None,
    };
    let print = |time: Time| format!("{}{}", time.strftime("%H:%M"), syntax::morning(time.hour()));
    Some((print(other), print(clock.time)))
}

fn unreadable(text: &str) -> WhenError {
    WhenError::Unreadable(text.trim().chars().take(syntax::MAX_CHARS).collect())
}
