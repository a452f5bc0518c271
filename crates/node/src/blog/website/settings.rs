//! The website's settings. All but its folder are public, and travel in the feed to other devices and mirrors.

use std::{collections::BTreeMap, path::PathBuf, str::FromStr};

use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::Target,
        set::Changes,
        state::{FeedState as _, StateError},
    },
    limits,
    time::Millis,
};
use ourspace_store::{Feed, Reader, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::in_feed;
use crate::{
    home::{Home, HomeError},
    identity::Identity,
    publishing::publish::{PublishError, When, publish_as},
    publishing::site::{BaseUrl, ExportError, folder::FileError},
    reading::read::ReadError,
};

/// The name of the local setting, and of the profile's field.
const SETTING: &str = "website";
pub(crate) const MAX_REPLIES: usize = 1_000;
const MAX_CSS_BYTES: usize = 64 * 1024;

/// The website was not changed or written.
#[derive(Debug, thiserror::Error)]
pub enum WebsiteError {
    /// Invalid input, which the user can correct.
    #[error("{0}")]
    Invalid(String),
    /// The node may run in any working directory.
    #[error("the folder must be an absolute path")]
    Relative,
    #[error(transparent)]
    Export(#[from] ExportError),
    #[error(transparent)]
    File(#[from] FileError),
    #[error(transparent)]
    Read(ReadError),
    #[error(transparent)]
    Publish(Box<PublishError>),
}

impl From<ReadError> for WebsiteError {
    fn from(error: ReadError) -> Self {
        Self::Read(error)
    }
}

impl From<HomeError> for WebsiteError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}

impl From<StoreError> for WebsiteError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

/// A website's look. Each has a light and a dark form.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Theme {
    /// Serif type on warm paper.
    #[default]
    Paper,
    /// A grid of large covers.
    Magazine,
    /// Monospace headings, and a plain list.
    Minimal,
}

impl Theme {
    /// Its name in JSON.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Paper => "paper",
            Self::Magazine => "magazine",
            Self::Minimal => "minimal",
        }
    }
}

impl FromStr for Theme {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        [Self::Paper, Self::Magazine, Self::Minimal]
            .into_iter()
            .find(|theme| name.eq_ignore_ascii_case(theme.name()))
            .ok_or("choose paper, magazine or minimal")
    }
}

/// How the website looks, and where it is published.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct WebsiteSettings {
    /// Its title; empty for the display name.
    pub title: String,
    /// Its public URL, with a final slash; may be empty.
    pub url: String,
    /// Its theme.
    pub theme: Theme,
    /// The user's own CSS, which follows the theme's.
    pub css: String,
    /// Whether it has no tip button.
    pub no_tips: bool,
    /// The replies that it shows: for each `ourspace:` link, when the chosen version was written.
    pub replies: BTreeMap<Target, Millis>,
    /// The folder that the node keeps up to date.
    pub folder: Option<PathBuf>,
    /// Why the last update of that folder failed.
    pub problem: Option<String>,
}

/// Changes to [`WebsiteSettings`]. `None` leaves a field as it is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WebsiteChange {
    /// Empty for the display name.
    pub title: Option<String>,
    /// Its public URL; may be empty.
    pub url: Option<String>,
    /// Its look.
    pub theme: Option<Theme>,
    /// Custom CSS.
    pub css: Option<String>,
    /// Whether it has no tip button.
    pub no_tips: Option<bool>,
}

/// The settings in the profile.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct Summary {
    title: String,
    /// `None` from a Tor-only device, because a web host could identify its user.
    url: Option<String>,
    theme: String,
    no_tips: bool,
}

/// The settings in carriers, which are too large for the profile.
#[derive(Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Document {
    css: String,
    replies: BTreeMap<Target, Millis>,
}

pub(super) fn publish(
    home: &Home,
    writer: &Writer<'_>,
    now: Millis,
    change: impl FnOnce(&Feed<'_>) -> Result<Changes, StateError>,
) -> Result<(), WebsiteError> {
    let identity = Identity::load(home).map_err(PublishError::from);
    let published = identity.and_then(|identity| {
        publish_as(writer, &identity, When::at(now), None, |feed| {
            Ok(change(feed)?)
        })
    });
    published
        .map(drop)
        .map_err(|error| WebsiteError::Publish(error.into()))
}

impl WebsiteSettings {
    /// The user's settings; `None` until they set up a website.
    pub(crate) fn get(reader: &Reader<'_>, own: Account) -> Result<Option<Self>, ReadError> {
        Self::of_feed(&reader.feed(own)?, reader.setting(SETTING)?)
    }

    /// The settings in a feed, with the folder from `local`. If the feed has none, this returns `local`.
    pub(super) fn of_feed(feed: &Feed<'_>, local: Option<Self>) -> Result<Option<Self>, ReadError> {
        let Some(summary) = in_feed::field::<Summary>(&feed.profile()?, SETTING) else {
            return Ok(local);
        };
        let Document { css, replies } = in_feed::document(feed)?.unwrap_or_default();
        let local = local.unwrap_or_default();
        Ok(Some(Self {
            title: clean::line(&summary.title, limits::LINE_BYTES).unwrap_or_default(),
            url: BaseUrl::new(summary.url.as_ref().unwrap_or(&local.url))
                .map(|url| url.as_str().to_owned())
                .unwrap_or_default(),
            theme: summary.theme.parse().unwrap_or_default(),
            no_tips: summary.no_tips,
            css,
            replies: replies.into_iter().take(MAX_REPLIES).collect(),
            ..local
        }))
    }

    fn into_changes(
        self,
        feed: &Feed<'_>,
        written: Millis,
        with_url: bool,
    ) -> Result<Changes, StateError> {
        let summary = Summary {
            title: self.title,
            url: with_url.then_some(self.url),
            theme: self.theme.name().to_owned(),
            no_tips: self.no_tips,
        };
        let mut changes = in_feed::set_field(feed, SETTING, &summary, written)?;
        let document = Document {
            css: self.css,
            replies: self.replies,
        };
        if in_feed::document::<Document>(feed)?.unwrap_or_default() != document {
            in_feed::set_document(feed, &document, written, &mut changes)?;
        }
        Ok(changes)
    }

    /// Changes and publishes the public settings.
    pub(crate) fn update(
        home: &Home,
        now: Millis,
        change: impl FnOnce(&mut Self) -> Result<(), WebsiteError>,
    ) -> Result<(), WebsiteError> {
        let own = home.account()?;
        let is_tor_only = home.is_tor_only()?;
        home.write(|writer| {
            let mut settings =
                Self::of_feed(&writer.feed(own)?, writer.setting(SETTING)?)?.unwrap_or_default();
            change(&mut settings)?;
            if is_tor_only {
                writer.put_setting(SETTING, &settings)?;
            }
            publish(home, writer, now, |feed| {
                settings.into_changes(feed, now, !is_tor_only)
            })
        })
    }

    /// Changes the folder or its problem.
    pub(crate) fn update_local(
        home: &Home,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), WebsiteError> {
        home.write(|writer| {
            let mut settings = writer.setting(SETTING)?.unwrap_or_default();
            change(&mut settings);
            Ok(writer.put_setting(SETTING, &settings)?)
        })
    }

    /// This device's settings, if the feed has none.
    pub(crate) fn unpublished(
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<Option<Self>, ReadError> {
        let is_published = reader.feed(own)?.profile()?.more.contains_key(SETTING);
        Ok(reader.setting(SETTING)?.filter(|_| !is_published))
    }

    /// Publishes the settings with the earliest time, so that any from another device win.
    pub(crate) fn publish_as_oldest(self, home: &Home, now: Millis) -> Result<(), WebsiteError> {
        home.write(|writer| publish(home, writer, now, |feed| self.into_changes(feed, 1, true)))
    }

    pub(crate) fn apply(&mut self, change: WebsiteChange) -> Result<(), WebsiteError> {
        if let Some(title) = change.title {
            self.title = clean::line(&title, limits::LINE_BYTES).unwrap_or_default();
        }
        if let Some(url) = change.url {
            self.url = match url.trim() {
                "" => String::new(),
                url => BaseUrl::new(url)
                    .map_err(|error| WebsiteError::Invalid(error.to_string()))?
                    .as_str()
                    .to_owned(),
            };
        }
        if let Some(css) = change.css {
            if css.len() > MAX_CSS_BYTES {
                return Err(WebsiteError::Invalid(format!(
                    "the CSS is too long (limit {MAX_CSS_BYTES} bytes)"
                )));
            }
            self.css = clean::text(css.trim_start_matches('\u{feff}'));
        }
        self.theme = change.theme.unwrap_or(self.theme);
        self.no_tips = change.no_tips.unwrap_or(self.no_tips);
        Ok(())
    }
}
