//! The app's preferences as one document, for the CLI and the HTTP API.

use ourspace_protocol::account::Account;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{
    Node, Snapshot,
    settings::{HIDDEN_NOTIFICATIONS, LANGUAGE, NOTIFICATION_REASONS, THEME},
};
use crate::{
    identity::IdentityError,
    people::friends::{DefaultAudience, default_audience},
    publishing::publish::PublishError,
    reading::read::ReadError,
};

/// The preferences of this device.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Preferences {
    /// The default audience of posts and events. All your devices share it.
    pub audience: DefaultAudience,
    /// The language of the app; empty for the browser's.
    pub language: String,
    /// `light` or `dark`; empty for the system's.
    pub theme: String,
    /// The reasons for which there are no notifications.
    pub hidden_notifications: Vec<String>,
}

/// New [`Preferences`]. Omitted ones are unchanged.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PreferencesChange {
    /// The default audience of posts and events.
    pub audience: Option<DefaultAudience>,
    /// `ar`, `de`, `en` or `es`; empty for the browser's.
    pub language: Option<String>,
    /// `light` or `dark`; empty for the system's.
    pub theme: Option<String>,
    /// The reasons for which there are no notifications.
    pub hidden_notifications: Option<Vec<String>>,
}

impl Node {
    /// Changes preferences. An unknown value is refused, and nothing is changed then.
    pub fn change_preferences(&self, change: &PreferencesChange) -> Result<(), PublishError> {
        let checks: [(&[String], &[&str]); 3] = [
            (change.language.as_slice(), &["", "ar", "de", "en", "es"]),
            (change.theme.as_slice(), &["", "light", "dark"]),
            (
                change.hidden_notifications.as_deref().unwrap_or_default(),
                &NOTIFICATION_REASONS,
            ),
        ];
        for (values, known) in checks {
            if values.len() > known.len()
                || values.iter().any(|value| !known.contains(&value.as_str()))
            {
                return Err(PublishError::refused(format!(
                    "unknown value; choose from {known:?}"
                )));
            }
        }
        if let Some(audience) = change.audience {
            let store = self.home().store();
            store.write(|writer| default_audience::set(writer, audience))?;
        }
        let save = || {
            change
                .language
                .iter()
                .try_for_each(|value| LANGUAGE.set(self.home(), value))?;
            change
                .theme
                .iter()
                .try_for_each(|value| THEME.set(self.home(), value))?;
            change
                .hidden_notifications
                .iter()
                .try_for_each(|value| HIDDEN_NOTIFICATIONS.set(self.home(), value))
        };
        Ok(save().map_err(IdentityError::from)?)
    }
}

impl Snapshot<'_> {
    /// The default audience of posts and events.
    pub fn default_audience(&self) -> Result<DefaultAudience, ReadError> {
        Ok(default_audience::get(self.reader.private()?)?)
    }

    /// The audience that a composer starts with: Friends until a new device has heard of the account's default.
    pub fn preselected_audience(&self, own: Account) -> Result<DefaultAudience, ReadError> {
        Ok(
            match default_audience::is_unknown(self.reader.private()?, own)? {
                true => DefaultAudience::Friends,
                false => self.default_audience()?,
            },
        )
    }

    /// The preferences.
    pub fn preferences(&self) -> Result<Preferences, ReadError> {
        Ok(Preferences {
            audience: self.default_audience()?,
            language: self.setting(&LANGUAGE)?,
            theme: self.setting(&THEME)?,
            hidden_notifications: self.setting(&HIDDEN_NOTIFICATIONS)?,
        })
    }
}
