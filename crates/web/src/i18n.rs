//! Localization of the web app, with one Fluent file per language in `locales`.
//!
//! Missing translations fall back to English; a test detects them. In the browser app, `KEY-webapp` replaces `KEY`.

mod import_notes;

use std::{
    collections::BTreeMap,
    sync::{LazyLock, OnceLock},
};

use axum::http::{HeaderMap, header::ACCEPT_LANGUAGE};
use fluent_bundle::{FluentArgs, FluentResource, FluentValue, concurrent::FluentBundle};
use jiff::Timestamp;
use ourspace_protocol::time::Millis;
use unic_langid::LanguageIdentifier;

use crate::texts::{Text, text};

/// Each language's tag, native name, right-to-left flag and Fluent source. English is the fallback, and always embedded.
const LANGUAGES: [(&str, &str, bool, Text); 4] = [
    ("en", "English", false, || include_str!("../locales/en.ftl")),
    ("de", "Deutsch", false, text!("crates/web/locales/de.ftl")),
    ("es", "Español", false, text!("crates/web/locales/es.ftl")),
    ("ar", "العربية", true, text!("crates/web/locales/ar.ftl")),
];

struct Language {
    tag: &'static str,
    rtl: bool,
    source: Text,
    texts: OnceLock<FluentBundle<FluentResource>>,
}

impl Language {
    /// Parses the messages on first use.
    fn texts(&self) -> &FluentBundle<FluentResource> {
        self.texts.get_or_init(|| {
            let id: LanguageIdentifier = self.tag.parse().unwrap_or_default();
            let mut bundle = FluentBundle::new_concurrent(vec![id]);
            // Pages apply bidi isolation to names themselves.
            bundle.set_use_isolating(false);
            // Skip entries that fail to parse; a test checks that there are none.
            let texts = FluentResource::try_new((self.source)().to_owned());
            bundle.add_resource_overriding(texts.unwrap_or_else(|(texts, _)| texts));
            bundle
        })
    }
}

static ALL: LazyLock<Vec<Language>> = LazyLock::new(|| {
    LANGUAGES
        .map(|(tag, _, rtl, source)| Language {
            tag,
            rtl,
            source,
            texts: OnceLock::new(),
        })
        .into()
});

/// Message keys of the public web page, which verifies a feed in the visitor's browser. Its hosts
/// cannot negotiate a language, so it ships with all of them.
const READER: [&str; 30] = [
    "reader-no-post",
    "posts",
    "follows",
    "reader-reply",
    "follow",
    "reader-checking",
    "reader-genuine",
    "reader-altered",
    "reader-unchecked",
    "reader-file-altered",
    "reader-file-absent",
    "reader-not-shown",
    "reader-play",
    "reader-follow",
    "reader-pay-fee",
    "reader-pay-sent",
    "pay",
    "pay-address",
    "pay-amount",
    "pay-asset",
    "pay-chain",
    "pay-final",
    "pay-open-wallet",
    "pay-qr",
    "pay-qr-check",
    "pay-rejected",
    "pay-review",
    "pay-with-wallet",
    "pay-wrong-chain",
    "wallet-locked",
];

/// The `READER` messages as a JavaScript module, by language and key. `{x}` is a name placeholder.
pub(crate) fn of_reader() -> String {
    let languages = ALL.iter().map(|language| {
        let words = Locale(language, DateOrder::default(), None);
        let texts = READER.iter().map(|key| (*key, words.x(key, "{x}")));
        let direction = ("dir", words.direction().to_owned());
        let texts: BTreeMap<&str, String> = texts.chain([direction]).collect();
        (language.tag, texts)
    });
    let all: BTreeMap<_, _> = languages.collect();
    // Serializing string maps cannot fail.
    let all = serde_json::to_string(&all).unwrap_or_default();
    format!("export default {all};\n")
}

/// A count in a message. Templates pass numbers both by value and by reference.
pub(crate) trait Number {
    fn number(self) -> i64;
}

macro_rules! numbers {
    ($($number:ty),*) => {$(
        impl Number for $number {
            fn number(self) -> i64 {
                i64::try_from(self).unwrap_or(i64::MAX)
            }
        }

        impl Number for &$number {
            fn number(self) -> i64 {
                (*self).number()
            }
        }
    )*};
}

numbers!(i32, u32, u64, usize);

/// The translated messages of one language, the order of dates, and the user's language, which may have no translation.
#[derive(Clone, Copy)]
pub(crate) struct Locale(&'static Language, DateOrder, Option<[u8; 2]>);

/// Whether the browser's region writes the month before the day.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum DateOrder {
    #[default]
    DayFirst,
    MonthFirst,
}

impl std::fmt::Debug for Locale {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.0.tag)
    }
}

impl Locale {
    /// The locale for a language tag, if supported.
    pub(crate) fn of(tag: &str) -> Option<Self> {
        ALL.iter()
            .find(|one| one.tag == tag)
            .map(|one| Self(one, DateOrder::default(), tag.as_bytes().try_into().ok()))
    }

    /// Chooses a locale from `Accept-Language`.
    pub(crate) fn wanted(headers: &HeaderMap) -> Self {
        let wanted = headers.get(ACCEPT_LANGUAGE);
        let wanted = wanted.and_then(|value| value.to_str().ok());
        // Ignore q-values: browsers list languages in order of preference.
        let mut tags = wanted.unwrap_or_default().split(',');
        let found = tags.find_map(|tag| {
            let tag = tag.trim().split([';', '-']).next().unwrap_or_default();
            Self::of(&tag.to_ascii_lowercase())
        });
        let mut tags = wanted.unwrap_or_default().split([',', ';']).map(str::trim);
        let order = match tags.find(|tag| tag.starts_with("en")) {
            Some("en" | "en-US" | "en-CA" | "en-PH") => DateOrder::MonthFirst,
            _ => DateOrder::DayFirst,
        };
        let first = wanted.unwrap_or_default().split([',', ';', '-']).next();
        let spoken = <[u8; 2]>::try_from(first.unwrap_or_default().as_bytes()).ok();
        let spoken = spoken.filter(|tag| tag.iter().all(u8::is_ascii_lowercase));
        Self(found.unwrap_or_else(Self::english).0, order, spoken)
    }

    /// Another language in the same region.
    pub(crate) fn switched_to(self, tag: &str) -> Option<Self> {
        Self::of(tag).map(|other| Self(other.0, self.1, other.2))
    }

    /// The tag of the language that the user has chosen for the app, or else for their browser.
    pub(crate) fn spoken(self) -> Option<String> {
        String::from_utf8(self.2?.into()).ok()
    }

    pub(crate) fn english() -> Self {
        let first: &'static [Language] = &ALL;
        #[expect(clippy::indexing_slicing, reason = "English is always there")]
        Self(&first[0], DateOrder::default(), None)
    }

    /// The tag and native name of every language.
    pub(crate) fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
        LANGUAGES.iter().map(|(tag, name, ..)| (*tag, *name))
    }

    /// Whether it writes a thousand as `1.000`.
    pub(crate) fn has_decimal_comma(self) -> bool {
        matches!(self.tag(), "de" | "es")
    }

    /// The BCP 47 language tag.
    pub(crate) fn tag(self) -> &'static str {
        self.0.tag
    }

    /// The value of HTML's `dir` attribute.
    pub(crate) fn direction(self) -> &'static str {
        if self.0.rtl { "rtl" } else { "ltr" }
    }

    /// Formats a message without arguments.
    pub(crate) fn t(self, key: &str) -> String {
        self.say(key, None)
    }

    /// Formats a message with a number, `$n`.
    pub(crate) fn n(self, key: &str, number: impl Number) -> String {
        let number = number.number();
        let mut args = FluentArgs::new();
        args.set("n", FluentValue::from(number));
        self.say(key, Some(&args))
    }

    /// Formats a message with a name, `$x`.
    pub(crate) fn x(self, key: &str, name: &str) -> String {
        let mut args = FluentArgs::new();
        args.set("x", FluentValue::from(name));
        self.say(key, Some(&args))
    }

    /// Formats a message with up to two texts, `$x` and `$y`.
    pub(crate) fn with(self, key: &str, texts: &[String]) -> String {
        self.say(
            key,
            Some(&FluentArgs::from_iter(
                ["x", "y"].into_iter().zip(texts.iter().cloned()),
            )),
        )
    }

    fn say(self, key: &str, args: Option<&FluentArgs<'_>>) -> String {
        for language in [self, Self::english()] {
            let texts = language.0.texts();
            let variant = (!crate::ON_DESKTOP).then(|| texts.get_message(&format!("{key}-webapp")));
            let pattern = variant
                .flatten()
                .or_else(|| texts.get_message(key))
                .and_then(|message| message.value());
            if let Some(pattern) = pattern {
                return texts
                    .format_pattern(pattern, args, &mut Vec::new())
                    .into_owned();
            }
        }
        key.to_owned()
    }

    /// Formats a relative time, such as `5 min`, `yesterday` or `27 Nov 2026`.
    pub(crate) fn ago(self, at: Millis, now: Millis) -> String {
        const MINUTE: Millis = 60_000;
        const HOUR: Millis = 60 * MINUTE;
        const DAY: Millis = 24 * HOUR;
        match now.saturating_sub(at) {
            0..MINUTE => self.t("time-now"),
            past @ MINUTE..HOUR => self.n("time-minutes", past / MINUTE),
            past @ HOUR..DAY => self.n("time-hours", past / HOUR),
            past if past < 7 * DAY => self.n("time-days", past / DAY),
            _ => self.day(at),
        }
    }

    /// A number of minutes, rounded to the largest unit that fits.
    pub(crate) fn duration(self, minutes: u64) -> String {
        match minutes {
            0..60 => self.n("duration-minutes", minutes),
            60..1_440 => self.n("duration-hours", (minutes + 30) / 60),
            _ => self.n("duration-days", (minutes + 720) / 1_440),
        }
    }

    /// Formats a date in this computer's time zone. `dates.js` corrects it for a browser in another.
    pub(crate) fn day(self, at: Millis) -> String {
        let date = local_time(at).to_string();
        let part = |from: usize, to: usize| date.get(from..to).unwrap_or_default();
        let mut args = FluentArgs::new();
        args.set("day", part(8, 10).trim_start_matches('0').to_owned());
        args.set("month", self.t(&format!("month-{}", part(5, 7))));
        args.set("year", part(0, 4).to_owned());
        let is_month_first = self.tag() == "en" && self.1 == DateOrder::MonthFirst;
        self.say(
            if is_month_first {
                "time-day-month-first"
            } else {
                "time-day"
            },
            Some(&args),
        )
    }

    /// A size in the largest unit that fits.
    pub(crate) fn size(self, bytes: &u64) -> String {
        const UNITS: [&str; 4] = ["kB", "MB", "GB", "TB"];
        let mut size = bytes.div_ceil(1_000);
        let mut unit = 0;
        while size >= 1_000 && unit + 1 < UNITS.len() {
            size = size.div_ceil(1_000);
            unit += 1;
        }
        let size = format!("{size}\u{a0}{}", UNITS.get(unit).unwrap_or(&""));
        match self.0.rtl {
            // Keep the number before its unit in right-to-left text.
            true => format!("\u{2066}{size}\u{2069}"),
            false => size,
        }
    }
}

/// An instant on this computer's clock. The browser app has no access to a time zone, and uses UTC.
pub(crate) fn local_time(at: Millis) -> jiff::civil::DateTime {
    ourspace_node::publishing::when::system_zone()
        .to_datetime(Timestamp::from_millisecond(at.cast_signed()).unwrap_or_default())
}

/// A language's messages by key, for the test that compares languages.
#[cfg(test)]
fn keys(texts: &str) -> BTreeMap<String, String> {
    let lines = texts.lines();
    let messages = lines.filter(|line| !line.starts_with([' ', '#', '}']) && line.contains('='));
    messages
        .filter_map(|line| line.split_once('='))
        .map(|(key, value)| (key.trim().to_owned(), value.trim().to_owned()))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, fs, path::Path};

    use super::*;

    #[test]
    fn every_locale_has_every_message() {
        for owner in ["web", "node", "webapp"] {
            let read = |tag| {
                let path = format!(
                    "{}/../{owner}/locales/{tag}.ftl",
                    env!("CARGO_MANIFEST_DIR")
                );
                let texts = fs::read_to_string(path).unwrap();
                let parsed = FluentResource::try_new(texts.clone());
                assert!(
                    parsed.is_ok(),
                    "{owner}, {tag}: {:?}",
                    parsed.unwrap_err().1
                );
                BTreeSet::from_iter(keys(&texts).into_keys())
            };
            let english = read("en");
            for (tag, ..) in LANGUAGES {
                let own = read(tag);
                let different = Vec::from_iter(english.symmetric_difference(&own));
                assert!(
                    different.is_empty(),
                    "{owner}: only en or {tag} has {different:?}"
                );
            }
        }
    }

    /// Every referenced message exists, and none is unused.
    #[test]
    fn message_keys_used_by_pages_exist() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut named = BTreeSet::new();
        let mut all = String::new();
        for folder in [
            "templates",
            "src",
            "src/i18n",
            "src/pages",
            "src/view",
            "src/auth",
            "src/mirror_site",
        ] {
            for file in fs::read_dir(root.join(folder)).unwrap() {
                let path = file.unwrap().path();
                let Ok(text) = fs::read_to_string(&path) else {
                    continue;
                };
                for call in [".t(\"", ".n(\"", ".x(\"", "say(\""] {
                    let calls = text.split(call).skip(1);
                    named
                        .extend(calls.filter_map(|rest| rest.split('"').next().map(str::to_owned)));
                }
                all.push_str(&text);
            }
        }
        let (_, _, _, english) = LANGUAGES[0];
        let there: BTreeSet<String> = keys(english()).into_keys().collect();
        let missing: Vec<_> = named.difference(&there).collect();
        assert!(missing.is_empty(), "named and not there: {missing:?}");
        let made = |key: &&String| {
            !["month-", "reason-", "import-why-"]
                .iter()
                .any(|start| key.starts_with(start))
        };
        // Some keys reach the formatter through a variable.
        let unnamed = |key: &&String| !all.contains(&format!("\"{key}\""));
        let is_variant = |key: &str| {
            key.strip_suffix("-webapp")
                .is_some_and(|base| there.contains(base))
        };
        let unused: Vec<_> = there
            .iter()
            .filter(|key| !is_variant(key))
            .filter(made)
            .filter(unnamed)
            .collect();
        assert!(unused.is_empty(), "there and never named: {unused:?}");
    }

    #[test]
    fn locale_follows_the_browser_accept_language_header() {
        let wanted = |text: &str| {
            let mut headers = HeaderMap::new();
            headers.insert(ACCEPT_LANGUAGE, text.parse().unwrap());
            Locale::wanted(&headers).tag()
        };
        assert_eq!(wanted("de-AT,de;q=0.9,en;q=0.8"), "de");
        assert_eq!(wanted("fr,ar-EG;q=0.7,en;q=0.5"), "ar");
        assert_eq!(wanted("fr"), "en");
        assert_eq!(Locale::wanted(&HeaderMap::new()).tag(), "en");
        assert_eq!(Locale::of("ar").unwrap().direction(), "rtl");
    }

    #[test]
    fn times_and_sizes_are_short() {
        let english = Locale::of("en").unwrap();
        let now = 1_796_000_000_000;
        assert_eq!(english.ago(now + 5_000, now), "now");
        assert_eq!(english.ago(now - 5 * 60_000, now), "5 min");
        assert_eq!(english.ago(now - 30 * 24 * 3_600_000, now), "31 Oct 2026");
        assert_eq!(english.size(&0), "0\u{a0}kB");
        assert_eq!(english.size(&1_500_000), "2\u{a0}MB");
        let arabic = Locale::of("ar").unwrap();
        assert_eq!(arabic.size(&0), "\u{2066}0\u{a0}kB\u{2069}");
    }
}
