//! The grammar of a typed time or span.
//!
//! ```text
//! span  = days | point [ ("-" | "to") point ]
//! point = [ date ] [ clock [ zone ] ] [ date ]
//! ```

mod dates;

use jiff::{
    civil::{Date, Time},
    tz::{Offset, TimeZone},
};
use ourspace_text::fold::plain_forms;

use super::{Result, WhenError, unreadable};

pub(super) const MAX_CHARS: usize = 160;
const UNTIL: [&str; 7] = ["to", "until", "till", "bis", "hasta", "–", "~"];
const BEFORE_CLOCK: [&str; 8] = ["t", "at", "from", "um", "von", "a las", "a la", "@"];

#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    pub(super) time: Time,
    /// Whether it is the midnight at the end of its date.
    pub(super) is_end_of_day: bool,
    /// Whether it may also be in the afternoon.
    pub(super) is_open: bool,
    /// Whether it may also be a duration, like `2h`.
    pub(super) has_unit: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Point {
    pub(super) date: Option<Date>,
    pub(super) clock: Option<Clock>,
    pub(super) zone: Option<TimeZone>,
}

/// A time of day as it is written.
#[derive(Clone, Copy, Debug, Default)]
struct Written {
    hour: i8,
    minute: i8,
    /// With its nanoseconds.
    second: Option<(i8, i32)>,
    is_pm: Option<bool>,
    /// Whether its hour has a leading zero, as only a 24-hour clock has.
    is_padded: bool,
    /// Whether it follows the `T` of ISO 8601.
    is_iso: bool,
    has_unit: bool,
}

impl Written {
    fn is_open(self) -> bool {
        self.is_pm.is_none() && !self.is_padded && (1..=12).contains(&self.hour)
    }

    fn clock(self) -> Option<Clock> {
        let hour = match self.is_pm {
            Some(is_pm) if (1..=12).contains(&self.hour) => self.hour % 12 + 12 * i8::from(is_pm),
            Some(is_pm) if is_pm != (self.hour > 12) => return None,
            _ => self.hour,
        };
        let (second, nanosecond) = self.second.unwrap_or_default();
        let is_end_of_day = (hour, self.minute, second) == (24, 0, 0);
        // A leap second is clamped.
        let second = if second == 60 { 59 } else { second };
        let time = Time::new(
            if is_end_of_day { 0 } else { hour },
            self.minute,
            second,
            nanosecond,
        );
        Some(Clock {
            time: time.ok()?,
            is_end_of_day,
            is_open: self.is_open() && !self.is_iso && self.second.is_none(),
            has_unit: self.has_unit,
        })
    }

    fn minutes(self) -> i32 {
        self.clock().map_or(0, |clock| {
            let hour = i32::from(clock.time.hour()) + 24 * i32::from(clock.is_end_of_day);
            hour * 60 + i32::from(clock.time.minute())
        })
    }
}

#[derive(Default)]
struct Parts {
    date: Option<Date>,
    written: Option<Written>,
    zone: Option<TimeZone>,
}

impl Parts {
    fn day(date: Date) -> Self {
        Self {
            date: Some(date),
            ..Self::default()
        }
    }
}

/// The rest of a text in lower case. A method that finds nothing leaves it as it is.
#[derive(Clone, Copy)]
struct Scanner<'t> {
    whole: &'t str,
    rest: &'t str,
    today: Date,
}

/// A start, and an end if the text has one.
pub(super) fn span(text: &str, today: Date) -> Result<(Point, Option<Point>)> {
    let whole = text.trim();
    if whole.chars().count() > MAX_CHARS {
        return Err(unreadable(text));
    }
    let plain = plain_forms(whole)
        .to_lowercase()
        .replace(['—', '−'], "–")
        .replace('〜', "~");
    let mut scanner = Scanner {
        whole,
        rest: &plain,
        today,
    };
    let (mut start, mut end) = match scanner.attempt(Scanner::days) {
        Some([first, last]) => (Parts::day(first), Some(Parts::day(last))),
        None => {
            let start = scanner.point()?;
            (start, scanner.until().then(|| scanner.point()).transpose()?)
        }
    };
    if !scanner.rest.trim_matches([' ', '.']).is_empty() {
        return Err(unreadable(text));
    }
    if let Some(end) = &mut end
        && (start.date.is_none() || end.date.is_none())
        && let (Some(from), Some(to)) = (&mut start.written, &mut end.written)
    {
        share_half_of_day(whole, from, to)?;
    }
    let point = |Parts {
                     date,
                     written,
                     zone,
                 }| {
        let clock = written.map(|one: Written| one.clock().ok_or_else(|| unreadable(text)));
        Ok(Point {
            date,
            clock: clock.transpose()?,
            zone,
        })
    };
    Ok((point(start)?, end.map(point).transpose()?))
}

/// In `7-9pm` and `7pm-9`, both times are in the evening.
fn share_half_of_day(text: &str, from: &mut Written, to: &mut Written) -> Result<()> {
    let crosses = (from.hour % 12, from.minute) > (to.hour % 12, to.minute);
    match (from.is_pm, to.is_pm) {
        (None, Some(is_pm)) if from.is_open() => from.is_pm = Some(is_pm != crosses),
        (Some(is_pm), None) if to.is_open() => to.is_pm = Some(is_pm != crosses),
        (None, None)
            if (from.hour <= 12 || to.hour < 10)
                && to.is_open()
                && (1..720).contains(&(from.minutes() - to.minutes())) =>
        {
            let reading = |hour: i8| {
                format!(
                    "{:02}:{:02} to {hour:02}:{:02}",
                    from.hour, from.minute, to.minute
                )
            };
            return Err(WhenError::Ambiguous(
                text.to_owned(),
                reading(to.hour + 12),
                reading(to.hour) + morning(to.hour),
            ));
        }
        _ => {}
    }
    Ok(())
}

/// What keeps an hour with two digits from being read as one in the afternoon.
pub(super) fn morning(hour: i8) -> &'static str {
    match hour {
        10 | 11 => " am",
        12 => " pm",
        _ => "",
    }
}

/// The offset in a whole text such as `+02:00`, `-0500` or `utc+2`.
pub(super) fn offset(text: &str) -> Option<Offset> {
    let mut scanner = Scanner {
        whole: text,
        rest: text,
        today: Date::ZERO,
    };
    scanner.word(&["utc", "gmt"]);
    scanner.offset().filter(|_| scanner.rest.is_empty())
}

impl<'t> Scanner<'t> {
    fn attempt<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let mut ahead = *self;
        read(&mut ahead).inspect(|_| *self = ahead)
    }

    fn mark(&mut self, marks: &[char]) -> Option<char> {
        let mark = self.rest.chars().next()?;
        self.rest = self.rest.strip_prefix(marks)?;
        Some(mark)
    }

    /// Skips spaces and one of these words, unless more letters follow it.
    fn word(&mut self, words: &[&str]) -> bool {
        let after = words.iter().find_map(|word| {
            let after = self.rest.trim_start().strip_prefix(word)?;
            let is_letter = |c: char| c.is_ascii_alphabetic();
            (!word.ends_with(is_letter) || !after.starts_with(is_letter)).then_some(after)
        });
        after.inspect(|after| self.rest = after).is_some()
    }

    fn until(&mut self) -> bool {
        self.word(&UNTIL) || self.word(&["-"])
    }

    fn take(&mut self, matches: impl Fn(char) -> bool) -> &'t str {
        let after = self.rest.trim_start_matches(matches);
        let (taken, _) = self.rest.split_at(self.rest.len() - after.len());
        self.rest = after;
        taken
    }

    fn skip(&mut self, marks: &str) {
        self.take(|c| marks.contains(c));
    }

    /// A number with so many digits.
    fn number<T: std::str::FromStr>(
        &mut self,
        digits: std::ops::RangeInclusive<usize>,
    ) -> Option<T> {
        self.attempt(|s| {
            Some(s.take(|c| c.is_ascii_digit()))
                .filter(|all| digits.contains(&all.len()))?
                .parse()
                .ok()
        })
    }

    fn point(&mut self) -> Result<Parts> {
        let mut parts = Parts {
            date: self.date()?,
            ..Parts::default()
        };
        parts.written = self.attempt(|s| {
            s.skip(" ,");
            let is_iso = s.rest.starts_with('t');
            s.word(&BEFORE_CLOCK);
            s.clock().map(|one| Written { is_iso, ..one })
        });
        if let Some(written) = parts.written {
            parts.zone = self.zone(written)?;
            if parts.date.is_none() {
                self.word(&[",", "on"]);
                parts.date = self.date()?;
            }
        }
        match parts.date.is_some() || parts.written.is_some() {
            true => Ok(parts),
            false => Err(unreadable(self.whole)),
        }
    }

    fn clock(&mut self) -> Option<Written> {
        self.skip(" ");
        for (word, hour) in [("noon", 12), ("midnight", 24)] {
            if self.word(&[word]) {
                return Some(Written {
                    hour,
                    is_pm: Some(true),
                    ..Written::default()
                });
            }
        }
        let mut one = Written {
            is_padded: self.rest.starts_with('0'),
            ..Written::default()
        };
        let part = |s: &mut Self, marks: &[char]| {
            s.attempt(|s| s.mark(marks).and_then(|_| s.number::<i8>(2..=2)))
        };
        if let Some(all) = self.number::<i32>(6..=6) {
            (one.hour, one.minute, one.second) = (
                (all / 10_000) as i8,
                (all / 100 % 100) as i8,
                Some(((all % 100) as i8, 0)),
            );
        } else if let Some(all) = self.number::<i16>(4..=4) {
            (one.hour, one.minute) = ((all / 100) as i8, (all % 100) as i8);
        } else {
            one.hour = self.number(1..=2)?;
            one.has_unit = self.rest.trim_start().starts_with('h');
            one.minute = part(self, &[':', '.', 'h', '時']).unwrap_or(0);
            one.second = part(self, &[':']).map(|second| {
                let fraction = self.attempt(|s| {
                    s.mark(&['.', ','])
                        .map(|_| s.take(|c| c.is_ascii_digit()))
                        .filter(|all| !all.is_empty())
                });
                (
                    second,
                    format!("{:0<9.9}", fraction.unwrap_or_default())
                        .parse()
                        .unwrap_or(0),
                )
            });
        }
        if self.word(&["pm", "p.m.", "p. m.", "p.m"]) {
            one.is_pm = Some(true);
        } else if self.word(&["am", "a.m.", "a. m.", "a.m"]) {
            one.is_pm = Some(false);
        } else {
            self.word(&["uhr", "h", "時", "分"]);
        }
        Some(one)
    }

    /// An offset that some place has.
    fn offset(&mut self) -> Option<Offset> {
        self.attempt(|s| {
            let sign = if s.mark(&['+', '-', '–'])? == '+' {
                1
            } else {
                -1
            };
            let (hours, minutes): (i32, i32) = match s.number::<i32>(4..=4) {
                Some(all) => (all / 100, all % 100),
                None => (
                    s.number(1..=2)?,
                    s.attempt(|s| s.mark(&[':']).and_then(|_| s.number(2..=2)))
                        .unwrap_or(0),
                ),
            };
            let is_real = (-12..=14).contains(&(sign * hours)) && minutes < 60;
            Offset::from_seconds(sign * (hours * 3_600 + minutes * 60))
                .ok()
                .filter(|_| is_real)
        })
    }

    fn zone(&mut self, clock: Written) -> Result<Option<TimeZone>> {
        if self.rest.trim_start().starts_with('-') {
            return self.offset_or_end(clock);
        }
        let mut ahead = *self;
        ahead.skip(" ([");
        let has_sign = ahead.rest.starts_with('+');
        if !has_sign && (!ahead.rest.starts_with(char::is_alphabetic) || ahead.clone().word(&UNTIL))
        {
            return Ok(None);
        }
        let start = ahead.rest;
        let letters = ahead.take(|c| c.is_ascii_alphabetic());
        if ahead.rest.starts_with('/') {
            ahead.take(|c| c.is_ascii_alphanumeric() || "/_+-".contains(c));
        } else if ["", "utc", "gmt"].contains(&letters) {
            ahead.offset();
        }
        let name = &start[..start.len() - ahead.rest.len()];
        match super::zone(name) {
            Ok(zone) => {
                *self = ahead;
                self.skip(")]");
                self.skip_annotation();
                Ok(Some(zone))
            }
            Err(error) if ahead.rest.trim_matches([')', ']']).is_empty() => Err(error),
            Err(_) => Ok(None),
        }
    }

    /// Skips the name of a zone after its offset (RFC 9557).
    fn skip_annotation(&mut self) {
        if let Some((_, after)) = self
            .rest
            .strip_prefix('[')
            .and_then(|rest| rest.split_once(']'))
        {
            self.rest = after;
        }
    }

    /// A hyphen after a time starts an offset west of UTC, or else an end, which is left unread.
    fn offset_or_end(&mut self, clock: Written) -> Result<Option<TimeZone>> {
        let mut ahead = *self;
        let is_apart = !ahead.take(|c| c == ' ').is_empty();
        let Some(offset) = ahead.offset() else {
            return Ok(None);
        };
        let digits = self.rest[..self.rest.len() - ahead.rest.len()].trim_start_matches([' ', '-']);
        let is_alone = ahead.rest.is_empty() || ahead.rest.starts_with('[');
        let has_end = ahead.clone().word(&UNTIL);
        let is_offset_form =
            digits.len() >= 4 || digits.len() == 2 && (clock.is_iso || clock.second.is_some());
        if !is_offset_form || !is_alone && !has_end {
            return Ok(None);
        }
        let is_later = -offset.seconds() / 60 > clock.minutes();
        let is_offset = match () {
            () if clock.second.is_some() || has_end || !ahead.rest.is_empty() => true,
            () if clock.is_pm.is_some() && !is_apart
                || digits.len() == 4 && digits.contains(':') =>
            {
                false
            }
            () if is_later && !is_apart && !clock.is_iso => false,
            () if !is_later && (is_apart || clock.is_iso) => true,
            () => {
                let start = self
                    .whole
                    .rsplit_once('-')
                    .map_or("", |(start, _)| start.trim_end());
                let [span, zoned] = ["to ", "UTC-"].map(|link| format!("{start} {link}{digits}"));
                return Err(WhenError::Ambiguous(self.whole.to_owned(), span, zoned));
            }
        };
        if is_offset {
            *self = ahead;
            self.skip_annotation();
        }
        Ok(is_offset.then(|| offset.to_time_zone()))
    }
}
