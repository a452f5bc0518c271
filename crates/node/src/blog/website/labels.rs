//! The website's own words, in the language of the author's profile.

use std::sync::LazyLock;

use ourspace_protocol::time::{Millis, rfc3339, year_month};

macro_rules! labels {
    ($($name:ident)*) => {
        #[derive(Debug)]
        pub(super) struct Labels {
            $(pub(super) $name: &'static str,)*
        }

        impl Labels {
            fn parse(source: &'static str) -> Self {
                let message = |name: &str| source.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(" = "));
                Self {
                    $($name: message(stringify!($name)).unwrap_or_default(),)*
                }
            }
        }
    };
}

labels! {
    notes archive search tip tags follow newer older replies minutes empty tip_text open_wallet
    follow_text signed_feed about open_app open_phone_app install ask_installer invites verify
    report in_reply file canceled calendar add_to_calendar months direction date
}

static LANGUAGES: LazyLock<[(&str, Labels); 4]> = LazyLock::new(|| {
    [
        ("en", include_str!("../../../locales/en.ftl")),
        ("de", include_str!("../../../locales/de.ftl")),
        ("es", include_str!("../../../locales/es.ftl")),
        ("ar", include_str!("../../../locales/ar.ftl")),
    ]
    .map(|(tag, source)| (tag, Labels::parse(source)))
});

impl Labels {
    pub(super) fn of(language: &str) -> &'static Self {
        let found = LANGUAGES
            .iter()
            .find(|(tag, _)| language.split('-').next() == Some(tag));
        &found.unwrap_or(&LANGUAGES[0]).1
    }

    /// A date in UTC. `dates.js` corrects it for the reader's time zone.
    pub(super) fn day(&self, at: Millis) -> String {
        let date = rfc3339(at);
        let month = self.months.split(' ').nth(year_month(at).1 as usize - 1);
        self.date
            .replace("%d", date[8..10].trim_start_matches('0'))
            .replace("%m", month.unwrap_or_default())
            .replace("%y", &date[..4])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_language_has_every_label() {
        for (tag, labels) in LANGUAGES.iter() {
            assert!(
                !format!("{labels:?}").contains(": \"\""),
                "{tag}: {labels:?}"
            );
        }
        assert_eq!(Labels::of("de-AT").day(0), "1. Januar 1970");
        assert_eq!(Labels::of("fr").notes, "Notes");
    }
}
