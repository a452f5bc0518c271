//! The grammar of a typed date: year first, year last, or with the month's name.

use jiff::{Span, civil::Date};
use ourspace_import::dates::{month_named, weekday_named};

use super::{Result, Scanner, WhenError, unreadable};

impl Scanner<'_> {
    pub(super) fn date(&mut self) -> Result<Option<Date>> {
        if let Some(date) = self.attempt(Self::bare_date) {
            return date.map(Some);
        }
        let named = self.attempt(|s| {
            s.skip(" ");
            let weekday = weekday_named(s.take(char::is_alphabetic))?;
            s.skip(".,");
            Some((weekday, s.bare_date()?))
        });
        match named {
            Some((weekday, Ok(date))) if date.weekday() != weekday => Err(WhenError::Weekday(date)),
            named => named.map(|(_, date)| date).transpose(),
        }
    }

    /// Days of one month: `1-3 May 2031` or `May 1-3, 2031`.
    pub(super) fn days(&mut self) -> Option<[Date; 2]> {
        let month = |s: &mut Self| {
            s.word(&["de"]);
            s.skip(" .");
            month_named(s.take(char::is_alphabetic))
        };
        let day = |s: &mut Self| {
            s.skip(" .");
            let day = s.number::<i8>(1..=2)?;
            s.word(&["st", "nd", "rd", "th", "."]);
            Some(day)
        };
        let before = self.attempt(month);
        let first = day(self).filter(|_| self.until())?;
        let last = day(self).filter(|last| *last > first)?;
        let month = before.or_else(|| month(self))?;
        self.word(&["de"]);
        self.skip(" ,.");
        let year = self.number(4..=4)?;
        Some([
            Date::new(year, month, first).ok()?,
            Date::new(year, month, last).ok()?,
        ])
    }

    fn bare_date(&mut self) -> Option<Result<Date>> {
        self.skip(" ");
        for (word, days) in [("today", 0), ("tomorrow", 1)] {
            if self.word(&[word]) {
                return Some(Ok(self.today.saturating_add(Span::new().days(days))));
            }
        }
        let parts = (self.attempt(Self::year_first).map(Ok))
            .or_else(|| self.attempt(Self::year_last))
            .or_else(|| self.attempt(Self::month_by_name))?;
        let whole = self.whole;
        Some(parts.and_then(|(year, month, day)| {
            Date::new(year, month, day).map_err(|_| unreadable(whole))
        }))
    }

    fn year_first(&mut self) -> Option<(i16, i8, i8)> {
        if let Some(all) = self.number::<i32>(8..=8) {
            return Some((
                (all / 10_000) as i16,
                (all / 100 % 100) as i8,
                (all % 100) as i8,
            ));
        }
        let year = self.number(4..=4)?;
        self.mark(&['-', '/', '.', '年'])?;
        let month = self.number(1..=2)?;
        self.mark(&['-', '/', '.', '月'])?;
        let day = self.number(1..=2)?;
        self.skip("日");
        Some((year, month, day))
    }

    /// With points the day comes first everywhere. With slashes or hyphens that depends on the country.
    fn year_last(&mut self) -> Option<Result<(i16, i8, i8)>> {
        let first: i8 = self.number(1..=2)?;
        let mark = self.mark(&['.', '/', '-'])?;
        let second: i8 = self.number(1..=2)?;
        let year = self.attempt(|s| s.mark(&[mark]).and_then(|_| s.number::<i16>(4..=4)));
        if year.is_none() && mark != '/' && !self.rest.starts_with(mark) {
            // It is a time, or a span of hours.
            return None;
        }
        let reading = |month, day| {
            let date = Date::new(year.unwrap_or(2000), month, day).ok()?;
            Some(
                date.strftime(if year.is_some() {
                    "%-d %B %Y"
                } else {
                    "%-d %B"
                })
                .to_string(),
            )
        };
        let whole = self.whole.to_owned();
        Some(
            match (
                reading(second, first),
                reading(first, second).filter(|_| mark != '.'),
                year,
            ) {
                (Some(one), Some(other), _) if one != other => {
                    Err(WhenError::Ambiguous(whole, one, other))
                }
                (_, _, None) => Err(WhenError::NoYear(whole)),
                (None, Some(_), Some(year)) => Ok((year, first, second)),
                (_, _, Some(year)) => Ok((year, second, first)),
            },
        )
    }

    fn month_by_name(&mut self) -> Option<Result<(i16, i8, i8)>> {
        let day_of = |s: &mut Self| {
            let day = s.number::<i8>(1..=2).filter(|_| !s.rest.starts_with(':'))?;
            s.word(&["st", "nd", "rd", "th"]);
            Some(day)
        };
        let before = self.attempt(day_of);
        self.word(&["of", "de"]);
        self.skip(" .-");
        let month = month_named(self.take(char::is_alphabetic))?;
        self.skip(" .-");
        let day = before.or_else(|| day_of(self))?;
        self.word(&["de"]);
        self.skip(" ,");
        let year = self.number(4..=4);
        Some(
            year.map(|year| (year, month, day))
                .ok_or_else(|| WhenError::NoYear(self.whole.to_owned())),
        )
    }
}
