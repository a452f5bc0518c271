//! The website's settings. They stay on this device and in its backups.

use std::{collections::BTreeMap, path::PathBuf, str::FromStr};

use ourspace_protocol::{
    feed::{clean, model::Target},
    limits,
    time::Millis,
};
use ourspace_store::{Reader, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    home::{Home, HomeError},
    publishing::site::{BaseUrl, ExportError, folder::FileError},
    reading::read::ReadError,
};

const SETTING: &str = "website";
const MAX_CSS_BYTES: usize = 64 * 1024;

/// The website was not changed or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum WebsiteError {
    /// Something that the user can correct.
    #[error("{0}")]
    Invalid(String),
    /// See [`ExportError`].
    #[error(transparent)]
    Export(#[from] ExportError),
    /// See [`FileError`].
    #[error(transparent)]
    File(#[from] FileError),
    /// See [`ReadError`].
    #[error(transparent)]
    Read(ReadError),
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
#[non_exhaustive]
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
#[non_exhaustive]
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
#[non_exhaustive]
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

impl WebsiteSettings {
    /// `None` until the user sets up a website.
    pub(crate) fn get(reader: &Reader<'_>) -> Result<Option<Self>, StoreError> {
        reader.setting(SETTING)
    }

    pub(crate) fn update(
        home: &Home,
        change: impl FnOnce(&mut Self) -> Result<(), WebsiteError>,
    ) -> Result<(), WebsiteError> {
        home.write(|writer| {
            let mut settings = writer.setting(SETTING)?.unwrap_or_default();
            change(&mut settings)?;
            Ok(writer.put_setting(SETTING, &settings)?)
        })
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
