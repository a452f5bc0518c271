//! The user's lists, filters and preferences.

use serde::Serialize;

use super::EmptyList;

#[derive(Serialize)]
pub(crate) struct List {
    pub(crate) id: String,
    pub(crate) title: String,
    pub(crate) replies_policy: &'static str,
    pub(crate) exclusive: bool,
}

#[derive(Serialize)]
pub(crate) struct Filter {
    pub(crate) id: String,
    pub(crate) title: String,
    pub(crate) context: &'static [&'static str],
    pub(crate) expires_at: Option<String>,
    pub(crate) filter_action: &'static str,
    pub(crate) keywords: Vec<FilterKeyword>,
    pub(crate) statuses: EmptyList,
}

/// A keyword of version 2, with the fields of a filter of version 1.
#[derive(Serialize)]
pub(crate) struct FilterKeyword {
    pub(crate) id: String,
    pub(crate) keyword: String,
    pub(crate) whole_word: bool,
    pub(crate) phrase: String,
    pub(crate) context: &'static [&'static str],
    pub(crate) expires_at: Option<String>,
    pub(crate) irreversible: bool,
}

#[derive(Serialize)]
pub(crate) struct Preferences {
    #[serde(rename = "posting:default:visibility")]
    pub(crate) visibility: &'static str,
    #[serde(rename = "posting:default:sensitive")]
    pub(crate) sensitive: bool,
    #[serde(rename = "posting:default:language")]
    pub(crate) language: Option<String>,
    #[serde(rename = "reading:expand:media")]
    pub(crate) expand_media: &'static str,
    #[serde(rename = "reading:expand:spoilers")]
    pub(crate) expand_spoilers: bool,
}
