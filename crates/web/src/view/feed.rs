//! A custom feed's title and rule in words, and the button that adds a shared one.

use askama::Template;
use ourspace_node::{
    people::feeds::{BUILT_IN, Feed, MediaKind, Order, Rule},
    reading::read::ReadError,
};
use ourspace_protocol::{account::Account, feed::model::Item};

use super::View;
use crate::i18n::Locale;

pub(crate) struct FeedCard {
    pub(crate) feed: Feed,
    pub(crate) title: String,
    pub(crate) summary: String,
}

#[derive(Template)]
#[template(path = "shared_feed.html")]
struct Shared {
    words: Locale,
    summary: String,
    post: String,
}

impl FeedCard {
    /// Each choice with its value in forms, and the key of its label.
    pub(crate) const ORDERS: [(Order, &str, &str); 3] = [
        (Order::Newest, "newest", "feeds-newest"),
        (Order::Popular, "popular", "feeds-by-popularity"),
        (Order::Quiet, "quiet", "feeds-by-rarity"),
    ];
    pub(crate) const MEDIA: [(Option<MediaKind>, &str, &str); 6] = [
        (None, "", "feeds-all-posts"),
        (Some(MediaKind::Any), "any", "feeds-any-media"),
        (Some(MediaKind::Photo), "photo", "feeds-photos"),
        (Some(MediaKind::Video), "video", "feeds-videos"),
        (Some(MediaKind::Audio), "audio", "feeds-audio"),
        (Some(MediaKind::None), "none", "feeds-no-media"),
    ];

    pub(crate) fn title_of(words: Locale, name: &str) -> String {
        let mut keys = BUILT_IN
            .into_iter()
            .zip(["feeds-popular", "feeds-quiet", "feeds-photos"]);
        keys.find(|(known, _)| *known == name)
            .map_or_else(|| name.to_owned(), |(_, key)| words.t(key))
    }

    pub(crate) fn query(name: &str) -> String {
        String::from_iter(
            ["?feed="]
                .into_iter()
                .chain(url::form_urlencoded::byte_serialize(name.as_bytes())),
        )
    }
}

impl View<'_> {
    pub(crate) fn feed_card(&self, feed: Feed) -> Result<FeedCard, ReadError> {
        let summary = feed.rule.as_ref().map_or_else(
            || Ok(self.words.t("feeds-script")),
            |rule| self.rule_summary(rule),
        )?;
        Ok(FeedCard {
            title: FeedCard::title_of(self.words, &feed.name),
            summary,
            feed,
        })
    }

    pub(crate) fn feed_source(&self, source: &str) -> Result<String, ReadError> {
        Ok(match (source.parse(), source.strip_prefix("list:")) {
            (Ok(account), _) => self.person(account)?.name,
            (_, Some(list)) => list.to_owned(),
            _ => self.words.t(source),
        })
    }

    fn rule_summary(&self, rule: &Rule) -> Result<String, ReadError> {
        let mut parts = rule
            .sources
            .iter()
            .map(|source| self.feed_source(source))
            .collect::<Result<Vec<_>, _>>()?;
        for (prefix, terms) in [
            ("", &rule.words),
            ("#", &rule.tags),
            ("−", &rule.without),
            ("", &rule.languages),
        ] {
            parts.extend(terms.iter().map(|term| format!("{prefix}{term}")));
        }
        parts.extend(
            FeedCard::MEDIA[1..]
                .iter()
                .filter(|one| one.0 == rule.media)
                .map(|one| self.words.t(one.2)),
        );
        parts.extend(
            FeedCard::ORDERS
                .iter()
                .filter(|one| one.0 == rule.order)
                .map(|one| self.words.t(one.2)),
        );
        parts.extend(
            (rule.per_author > 0)
                .then(|| format!("{}: {}", self.words.t("feeds-cap"), rule.per_author)),
        );
        Ok(parts.join(" · "))
    }

    /// The HTML below the text of a post that shares a feed.
    pub(super) fn shared_feed(&self, account: Account, item: &Item) -> Result<String, ReadError> {
        let Some(feed) = Feed::shared_in(item) else {
            return Ok(String::new());
        };
        Ok(Shared {
            words: self.words,
            summary: self.feed_card(feed)?.summary,
            post: format!("{account}/{}", item.id),
        }
        .render()
        .unwrap_or_default())
    }
}
