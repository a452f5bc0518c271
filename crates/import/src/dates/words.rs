//! Dates with names of months, twelve-hour clocks, or numbers in a local order.

use super::{Parts, names, number, time, zone};

const DAY: i64 = 86_400_000;
/// Words between the fields of a date.
const FILLERS: [&str; 17] = [
    "-", "–", "|", "@", "at", "of", "um", "uhr", "à", "de", "del", "a", "las", "às", "alle", "г",
    "в",
];
/// Spellings that are normalised before a date is split into words.
const SPELLINGS: [(&str, &str); 19] = [
    ("a.m.", " am "),
    ("p.m.", " pm "),
    ("a. m.", " am "),
    ("p. m.", " pm "),
    ("上午", " am "),
    ("下午", " pm "),
    ("午前", " am "),
    ("午後", " pm "),
    ("오전", " am "),
    ("오후", " pm "),
    ("年", "/"),
    ("月", "/"),
    ("日", " "),
    ("년 ", "/"),
    ("월 ", "/"),
    ("일", " "),
    ("-feira", ""),
    ("gmt", " gmt "),
    ("utc", " utc "),
];

/// The words of a date, classified.
#[derive(Default)]
struct Fields<'t> {
    /// Values, with their number of digits.
    numbers: Vec<(i64, usize)>,
    /// Year, month and day, if they were written as one word.
    numeric: Option<[i64; 3]>,
    /// The month, and the weekday before it.
    names: Vec<&'t str>,
    time: Option<(i64, i64, i64, i64)>,
    afternoon: Option<bool>,
    offset: Option<i64>,
    named_zone: Option<i64>,
}

/// Milliseconds since 1970.
pub(super) fn parse(text: &str) -> Option<i64> {
    let mut text = text.to_lowercase();
    // A comment (RFC 5322) is only ignored where it cannot be the time zone.
    let comment = text.find('(').zip(text.rfind(')')).filter(|(a, b)| a < b);
    let comment: Option<String> = comment.map(|(open, close)| text.drain(open..=close).collect());
    for (written, meant) in SPELLINGS {
        if text.contains(written) {
            text = text.replace(written, meant);
        }
    }
    let mut fields = Fields::default();
    for word in text.split(|c: char| c.is_whitespace() || matches!(c, ',' | '،')) {
        fields.add(word.trim_end_matches('.'))?;
    }
    if let Some(comment) = comment.filter(|_| fields.offset.or(fields.named_zone).is_none()) {
        fields.named_zone = Some(zone(comment.trim_matches(['(', ')']))?);
    }
    fields.millis()
}

impl<'t> Fields<'t> {
    fn add(&mut self, word: &'t str) -> Option<()> {
        let is_numeric = word.starts_with(|c: char| c.is_ascii_digit());
        let half = word.strip_suffix("am").or_else(|| word.strip_suffix("pm"));
        if word.is_empty() || FILLERS.contains(&word) {
            return Some(());
        }
        if let Some(clock) = half.filter(|clock| is_numeric || clock.is_empty()) {
            once(&mut self.afternoon, word.ends_with("pm"))?;
            if is_numeric {
                once(&mut self.time, time(clock)?)?;
            }
        } else if word.starts_with(['+', '-']) {
            once(&mut self.offset, zone(word)?)?;
        } else if is_numeric && word.contains(':') {
            let end = word.find(|c: char| !c.is_ascii_digit() && !matches!(c, ':' | '.'));
            let (clock, rest) = word.split_at(end.unwrap_or(word.len()));
            once(&mut self.time, time(clock)?)?;
            self.add(rest)?;
        } else if is_numeric && word.contains(['-', '/', '.']) {
            self.add_joined(word)?;
        } else if is_numeric {
            let ordinal = ["st", "nd", "rd", "th", "er", "º"];
            let digits = ordinal.iter().find_map(|end| word.strip_suffix(end));
            let digits = digits.unwrap_or(word);
            self.numbers.push((number(digits)?, digits.len()));
        } else if let Some(offset) = zone(word).filter(|_| self.time.is_some()) {
            once(&mut self.named_zone, offset)?;
        } else if self.time.is_none() || names::months(word) != 0 {
            self.names.push(word);
        } else {
            // An unknown zone is ignored only after its offset.
            self.offset?;
        }
        Some(())
    }

    /// `24-Nov-2025`, `2025/11/24`, `24.11.2025`.
    fn add_joined(&mut self, word: &'t str) -> Option<()> {
        let parts: Vec<&str> = word.split(['-', '/', '.']).collect();
        let [first, second, third] = parts[..] else {
            return None;
        };
        let Some(b) = number(second) else {
            return parts.into_iter().try_for_each(|part| self.add(part));
        };
        let a = number(first)?;
        let c = number(third)?;
        let date = match (first.len(), third.len()) {
            (4, 1..=2) => [a, b, c],
            // Only with dots does the day always come first.
            (1..=2, 4) if word.contains('.') || a > 12 || a == b => [c, b, a],
            (1..=2, 4) if b > 12 => [c, a, b],
            _ => return None,
        };
        once(&mut self.numeric, date)
    }

    fn millis(&self) -> Option<i64> {
        let (year, day, months, weekday) = match (self.numeric, &self.numbers[..], &self.names[..])
        {
            (Some([year, month, day]), [], weekday @ ([] | [_])) => {
                let month = u32::try_from(month - 1).ok()?;
                (year, day, 1_u16.checked_shl(month)?, weekday.first())
            }
            (None, numbers, [weekday @ .., month]) if weekday.len() <= 1 => {
                let (year, day) = year_and_day(numbers)?;
                (year, day, names::months(month), weekday.first())
            }
            _ => return None,
        };
        let date = |month: i64| Parts {
            year: Some(year),
            month: Some(month + 1),
            day: Some(day),
            ..Parts::default()
        };
        let mut dates: Vec<Parts> = (0..12)
            .filter(|at| months >> at & 1 == 1)
            .map(date)
            .collect();
        // A word in front may be a weekday of any language, but not a second month.
        let weekdays = weekday.map_or(0, |word| names::weekdays(word));
        if weekdays == 0 && weekday.is_some_and(|word| names::months(word) != 0) {
            return None;
        }
        if dates.len() > 1 {
            let weekday = |at: i64| (at.div_euclid(DAY) + 4).rem_euclid(7);
            dates.retain(|date| {
                date.millis()
                    .is_some_and(|at| weekdays >> weekday(at) & 1 == 1)
            });
        }
        let [mut date] = dates[..] else { return None };
        (date.time, date.offset) = (self.clock()?, self.offset.or(self.named_zone).unwrap_or(0));
        date.millis()
    }

    /// The time on a 24-hour clock.
    fn clock(&self) -> Option<(i64, i64, i64, i64)> {
        let Some(mut time) = self.time else {
            return self.afternoon.is_none().then_some((0, 0, 0, 0));
        };
        time.0 = match (self.afternoon, time.0) {
            (None, hour) | (Some(true), hour @ 12..=23) | (Some(false), hour @ 0..=11) => hour,
            (Some(true), hour @ 0..=11) => hour + 12,
            (Some(false), 12) => 0,
            _ => return None,
        };
        Some(time)
    }
}

/// Sets a field that must not occur twice.
fn once<T>(field: &mut Option<T>, value: T) -> Option<()> {
    field.replace(value).is_none().then_some(())
}

fn year_and_day(numbers: &[(i64, usize)]) -> Option<(i64, i64)> {
    match *numbers {
        [(day, 1..=2), (year, 4)] | [(year, 4), (day, 1..=2)] => Some((year, day)),
        // RFC 2822: two digits below 50 are of this century.
        [(day, 1..=2), (year, 2)] => Some((year + if year < 50 { 2000 } else { 1900 }, day)),
        _ => None,
    }
}
