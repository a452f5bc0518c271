//! Parses feed dates: variants of RFC 3339, RFC 822 and `asctime`, including localized ones.
//!
//! Ambiguous dates and unknown words are rejected. A date without a time zone is taken as UTC, as
//! in other feed readers.

mod names;
mod words;

use jiff::{Timestamp, civil::DateTime, tz::TimeZone};
use ourspace_protocol::time::{MAX_MILLIS, Millis, parse_rfc3339};

/// Maximum length of a date, in bytes.
const MAX_BYTES: usize = 160;

/// Earlier dates are clamped to the Unix epoch, because feeds cannot represent them.
const EPOCH: i64 = 0;

/// The month, from 1, that a lower-case word names in any language.
pub fn month_named(word: &str) -> Option<i8> {
    only(names::months(word)).map(|index| index + 1)
}

/// The same for a weekday.
pub fn weekday_named(word: &str) -> Option<jiff::civil::Weekday> {
    jiff::civil::Weekday::from_sunday_zero_offset(only(names::weekdays(word))?).ok()
}

fn only(set: u16) -> Option<i8> {
    set.is_power_of_two().then(|| set.trailing_zeros() as i8)
}

/// Parses a date. Returns `None` if it is invalid or past the protocol's maximum.
pub fn parse(text: &str) -> Option<Millis> {
    let at = Millis::try_from(signed(text)?.max(EPOCH)).ok()?;
    (at <= MAX_MILLIS).then_some(at)
}

/// Like [`parse`], but an ISO date with a time and no offset is in this zone.
pub(crate) fn parse_in(text: &str, zone: &TimeZone) -> Option<Millis> {
    let utc = parse(text)?;
    let is_local = text
        .trim()
        .split_once(['T', ' '])
        .is_some_and(|(_, time)| time.chars().all(|c| c.is_ascii_digit() || ":.".contains(c)));
    let local = || {
        let civil =
            TimeZone::UTC.to_datetime(Timestamp::from_millisecond(utc.try_into().ok()?).ok()?);
        zone.to_timestamp(civil)
            .ok()?
            .as_millisecond()
            .try_into()
            .ok()
    };
    is_local.then(local).flatten().or(Some(utc))
}

/// Whether a date is before 1970, so that [`parse`] clamps it to the epoch.
pub(super) fn is_early(text: &str) -> bool {
    signed(text).is_some_and(|at| at < 0)
}

/// Parses a date as signed milliseconds since the Unix epoch.
fn signed(text: &str) -> Option<i64> {
    let text = text.trim();
    if text.len() > MAX_BYTES {
        return None;
    }
    let ours = parse_rfc3339(text).and_then(|at| i64::try_from(at).ok());
    ours.or_else(|| iso(text)).or_else(|| words::parse(text))
}

/// The components of a date.
#[derive(Clone, Copy, Default)]
struct Parts {
    year: Option<i64>,
    month: Option<i64>,
    day: Option<i64>,
    time: (i64, i64, i64, i64),
    /// UTC offset in seconds.
    offset: i64,
}

impl Parts {
    fn millis(&self) -> Option<i64> {
        let (hour, minute, second, milli) = self.time;
        // A leap second is clamped to :59; 24:00 is the next midnight.
        let (hour, next) = if hour == 24 {
            (0, 86_400_000)
        } else {
            (hour, 0)
        };
        let date = DateTime::new(
            self.year?.try_into().ok()?,
            self.month?.try_into().ok()?,
            self.day?.try_into().ok()?,
            hour.try_into().ok()?,
            minute.try_into().ok()?,
            second.min(59).try_into().ok()?,
            i32::try_from(milli).ok()? * 1_000_000,
        )
        .ok()?;
        let zone = jiff::tz::Offset::UTC.to_timestamp(date).ok()?;
        Some(zone.as_millisecond() + next - self.offset * 1000)
    }
}

/// Parses `2003-12-31T10:14:55.5+01:00` (trailing components are optional) or `20031231`.
fn iso(text: &str) -> Option<i64> {
    let (date, rest) = match text.find(['T', 't', ' ']) {
        Some(at) => (text.get(..at)?, text.get(at + 1..)?),
        None => (text, ""),
    };
    let mut parts = Parts {
        month: Some(1),
        day: Some(1),
        ..Parts::default()
    };
    if date.len() == 8 && date.bytes().all(|b| b.is_ascii_digit()) {
        parts.year = number(date.get(..4)?);
        parts.month = number(date.get(4..6)?);
        parts.day = number(date.get(6..)?);
    } else {
        let mut fields = date.split('-');
        let year = fields.next()?;
        parts.year = number(year).filter(|_| year.len() == 4);
        for field in [&mut parts.month, &mut parts.day] {
            if let Some(text) = fields.next() {
                *field = Some(number(text).filter(|_| text.len() <= 2)?);
            }
        }
        if fields.next().is_some() {
            return None;
        }
    }
    if !rest.is_empty() {
        let end = rest
            .find(|c: char| !(c.is_ascii_digit() || c == ':' || c == '.' || c == ','))
            .unwrap_or(rest.len());
        parts.time = time(rest.get(..end)?)?;
        parts.offset = zone(rest.get(end..)?.trim())?;
    }
    parts.millis()
}

fn number(text: &str) -> Option<i64> {
    let digits = !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    (digits && text.len() <= 6).then(|| text.parse().ok())?
}

/// `10:14:55.5`, `10:14`, `101455`: hours, minutes, seconds, milliseconds.
fn time(text: &str) -> Option<(i64, i64, i64, i64)> {
    let (clock, fraction) = match text.find(['.', ',']) {
        Some(at) => (text.get(..at)?, text.get(at + 1..)?),
        None => (text, ""),
    };
    let fields: Vec<i64> = if clock.contains(':') {
        clock
            .split(':')
            .map(|field| number(field).filter(|_| field.len() <= 2))
            .collect::<Option<_>>()?
    } else {
        let pairs = clock.as_bytes().chunks(2);
        pairs
            .map(|pair| std::str::from_utf8(pair).ok().and_then(number))
            .collect::<Option<_>>()?
    };
    let millis: String = fraction.chars().chain("000".chars()).take(3).collect();
    let millis = number(&millis)?;
    match fields[..] {
        [hour] if fraction.is_empty() => Some((hour, 0, 0, 0)),
        // `3.30pm`
        [hour] if fraction.len() == 2 => Some((hour, number(fraction)?, 0, 0)),
        [hour, minute] => Some((hour, minute, 0, 0)),
        [hour, minute, second] => Some((hour, minute, second, millis)),
        _ => None,
    }
}

/// Parses a time zone as a UTC offset in seconds. Rejects ambiguous abbreviations.
fn zone(text: &str) -> Option<i64> {
    const HOUR: i64 = 3600;
    if let Some(digits) = text.strip_prefix(['+', '-']) {
        let plain: String = digits.chars().filter(|c| *c != ':').collect();
        let value = number(&plain)?;
        let seconds = match plain.len() {
            1 | 2 => value * HOUR,
            3 | 4 => value / 100 * HOUR + value % 100 * 60,
            _ => return None,
        };
        let sane = (seconds <= 24 * HOUR).then_some(seconds)?;
        return Some(if text.starts_with('-') { -sane } else { sane });
    }
    let hours = match text.to_ascii_uppercase().as_str() {
        "" | "Z" | "UT" | "UTC" | "GMT" | "WET" => 0,
        "EST" => -5,
        "EDT" => -4,
        "CST" => -6,
        "CDT" => -5,
        "MST" => -7,
        "MDT" => -6,
        "PST" => -8,
        "PDT" => -7,
        "BST" | "CET" | "MET" | "MEZ" | "WEST" | "WAT" => 1,
        "CEST" | "MEST" | "MESZ" | "EET" | "SAST" => 2,
        "EEST" | "MSK" | "EAT" => 3,
        "HST" => -10,
        "AKST" => -9,
        "AKDT" => -8,
        "ADT" | "BRT" | "ART" => -3,
        "PKT" => 5,
        "ICT" | "WIB" => 7,
        "HKT" | "SGT" | "AWST" => 8,
        "AEST" => 10,
        "AEDT" => 11,
        "NZST" => 12,
        "NZDT" => 13,
        "ACST" => return Some(19 * HOUR / 2),
        "ACDT" => return Some(21 * HOUR / 2),
        "JST" | "KST" => 9,
        _ => return None,
    };
    Some(hours * HOUR)
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::time::rfc3339;
    use proptest::prelude::*;

    use super::{is_early, parse};

    #[test]
    fn common_feed_date_formats_parse() {
        for (written, meant) in [
            ("2003-12-31T10:14:55Z", "2003-12-31T10:14:55.000Z"),
            ("2003-12-31T10:14:55.25+01:00", "2003-12-31T09:14:55.250Z"),
            ("2003-12-31T10:14:55-0800", "2003-12-31T18:14:55.000Z"),
            ("2003-12-31 10:14", "2003-12-31T10:14:00.000Z"),
            ("2003-12-31", "2003-12-31T00:00:00.000Z"),
            ("2003-12", "2003-12-01T00:00:00.000Z"),
            ("2003", "2003-01-01T00:00:00.000Z"),
            ("20031231", "2003-12-31T00:00:00.000Z"),
            ("Wed, 31 Dec 2003 10:14:55 GMT", "2003-12-31T10:14:55.000Z"),
            ("31 Dec 03 10:14 EST", "2003-12-31T15:14:00.000Z"),
            (
                "Wed, 31 December 2003 24:00:00 +0000",
                "2004-01-01T00:00:00.000Z",
            ),
            ("Wed Dec 31 10:14:55 2003", "2003-12-31T10:14:55.000Z"),
            ("Dec 31, 2003", "2003-12-31T00:00:00.000Z"),
            ("31-Dec-2003 10:14:55 -0130", "2003-12-31T11:44:55.000Z"),
            ("Thu, 01 Jan 1960 00:00:00 GMT", "1970-01-01T00:00:00.000Z"),
        ] {
            assert_eq!(
                parse(written).map(rfc3339).as_deref(),
                Some(meant),
                "{written}"
            );
        }
        for no_date in [
            "",
            "yesterday",
            "03/04/2003",
            "03/04/05",
            "Mon, 13 Nov 2023 15:00:00 IST",
            "Mon, 13 Nov 2023 15:00:00 Europe/Paris",
            "Mon, 13 Nov 2023 13:00:00 AM",
            "13 Nov 2023 10:00 11:00",
            "13 Nov 2023 noonish",
            "5 lis 2023",
            "5 jui 2023",
            "12:00",
            "Wed, 31 Foo 2003",
            "99999-01-01",
            "Fri, 32 Jan 2004 10:00:00 GMT",
        ] {
            assert_eq!(parse(no_date), None, "{no_date}");
        }
    }

    #[test]
    fn twelve_hour_clocks_offsets_and_other_languages() {
        for (written, meant) in [
            ("Fri, Jun 07 2019 08:05:00 PM", "2019-06-07T20:05"),
            ("7 Jun 2019 12:30:00 AM GMT", "2019-06-07T00:30"),
            (
                "June 7th, 2019 at 12:30\u{202f}p.m. EDT",
                "2019-06-07T16:30",
            ),
            ("2019-06-07 8:05pm", "2019-06-07T20:05"),
            ("7 Jun 2019 8pm", "2019-06-07T20:00"),
            ("Fri, 07 Jun 2019 15:00:00 GMT-3", "2019-06-07T18:00"),
            ("7 Jun 2019 15:00 UTC +05:30", "2019-06-07T09:30"),
            (
                "Fri Jun 07 2019 16:00:00 GMT+0900 (日本標準時)",
                "2019-06-07T07:00",
            ),
            ("2019-06-07 10:00:00 +0530 IST", "2019-06-07T04:30"),
            ("Fri Jun  7 10:00:00 AEST 2019", "2019-06-07T00:00"),
            ("mar, 04 jun 2019 10:00:00 +0200", "2019-06-04T08:00"),
            ("mar, 05 mar 2019 10:00:00 +0100", "2019-03-05T09:00"),
            ("Mar 05, 2019", "2019-03-05T00:00"),
            ("Di, 01 Okt 2019 10:00:00 +0200", "2019-10-01T08:00"),
            ("Dienstag, 5. März 2019 um 10:00 Uhr", "2019-03-05T10:00"),
            ("mer., 07 août 2019 10:00:00 +0200", "2019-08-07T08:00"),
            ("terça-feira, 1 de outubro de 2019", "2019-10-01T00:00"),
            ("Пт, 07 июня 2019 10:00:00 +0300", "2019-06-07T07:00"),
            ("wto, 05 lis 2019 10:00:00 +0000", "2019-11-05T10:00"),
            ("2019/06/07 10:00:00", "2019-06-07T10:00"),
            ("07.06.2019 10:00", "2019-06-07T10:00"),
            ("25/06/2019", "2019-06-25T00:00"),
            ("March 5, 2024 3.30pm", "2024-03-05T15:30"),
            ("6/25/2019 1:00 PM", "2019-06-25T13:00"),
            ("2019年6月7日 下午3:00", "2019-06-07T15:00"),
            ("2019년 6월 7일 오전 9:00", "2019-06-07T09:00"),
        ] {
            let meant = format!("{meant}:00.000Z");
            assert_eq!(parse(written).map(rfc3339), Some(meant), "{written}");
        }
    }

    #[test]
    fn dates_before_1970_are_detected() {
        for early in ["Thu, 01 Jan 1931 00:00:00 GMT", "1969-12-31T23:59:59.999Z"] {
            assert!(is_early(early) && parse(early) == Some(0), "{early}");
        }
        for not in ["1970-01-01", "1970-01-01T00:00:00Z", "yesterday", "2003"] {
            assert!(!is_early(not), "{not}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_input_never_panics(text in "\\PC{0,90}", close in "[0-9TZ:., +-]{0,40}") {
            let _ = (parse(&text), parse(&close));
        }
    }
}
