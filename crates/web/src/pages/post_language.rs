//! The language of the user's posts, which custom timelines, screen readers and their website go by.

use super::{error::PageError, request::PageRequest};

/// The languages that the profile's form offers, by their own names. Commands and the API take any.
pub(super) const CHOICES: [(&str, &str); 32] = [
    ("id", "Bahasa Indonesia"),
    ("ca", "Català"),
    ("cs", "Čeština"),
    ("da", "Dansk"),
    ("de", "Deutsch"),
    ("en", "English"),
    ("es", "Español"),
    ("fr", "Français"),
    ("it", "Italiano"),
    ("sw", "Kiswahili"),
    ("hu", "Magyar"),
    ("nl", "Nederlands"),
    ("no", "Norsk"),
    ("pl", "Polski"),
    ("pt", "Português"),
    ("ro", "Română"),
    ("fi", "Suomi"),
    ("sv", "Svenska"),
    ("vi", "Tiếng Việt"),
    ("tr", "Türkçe"),
    ("el", "Ελληνικά"),
    ("ru", "Русский"),
    ("uk", "Українська"),
    ("he", "עברית"),
    ("ar", "العربية"),
    ("fa", "فارسی"),
    ("hi", "हिन्दी"),
    ("bn", "বাংলা"),
    ("th", "ไทย"),
    ("ko", "한국어"),
    ("ja", "日本語"),
    ("zh", "中文"),
];

/// Whether a profile has a language that is not among those.
pub(super) fn is_other(tag: &str) -> bool {
    !tag.is_empty() && CHOICES.iter().all(|(known, _)| *known != tag)
}

impl PageRequest {
    /// The language of a new post while the profile has none: that of the app. With Tor only, it could help to
    /// identify the user.
    pub(super) fn post_language(&self) -> Result<Option<String>, PageError> {
        let snapshot = self.snapshot()?;
        let is_open =
            snapshot.profile(self.own())?.language.value.is_none() && !snapshot.is_tor_only()?;
        Ok(self.words.spoken().filter(|_| is_open))
    }
}
