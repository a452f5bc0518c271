//! The preview of another service's archive, and what the user decides about it.

use ourspace_protocol::{
    feed::{markdown, model::Item},
    time::{Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The posts that a preview shows of each group.
const EXCERPTS: usize = 5;

/// The user's decisions about an archive of X, Bluesky, Instagram, Facebook, Substack, Ghost or
/// Markdown files.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
#[non_exhaustive]
pub struct Choices {
    /// Publish it. Without this, it is only previewed.
    pub confirmed: bool,
    /// Also publish the posts whose audience the archive does not state.
    pub include_held_back: bool,
    /// Link to the media that the archive lacks, instead of downloading it.
    pub no_download: bool,
    /// The address of a Ghost site, which its export leaves out.
    pub site: Option<String>,
}

/// What such an archive holds.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Review {
    /// The service or format.
    pub source: &'static str,
    /// Whether this is only a preview.
    pub pending: bool,
    /// The newest of the posts that are imported.
    pub newest: Vec<Excerpt>,
    /// The number of posts that are held back because they might not have been public.
    pub held_back: u64,
    /// The newest of those.
    pub newest_held_back: Vec<Excerpt>,
    /// The number of files to download.
    pub downloads: u64,
}

/// The start of a post.
#[derive(Clone, Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Excerpt {
    /// Its date (RFC 3339); empty if it has none.
    pub date: String,
    /// Its title or first words.
    pub text: String,
    #[serde(skip)]
    order: Millis,
}

impl Excerpt {
    /// Adds an item to a list of the newest.
    pub(super) fn add(list: &mut Vec<Self>, item: &Item) {
        let date = Some(item.date).filter(|date| *date != Millis::MAX);
        let order = date.unwrap_or(0);
        let at = list.partition_point(|one| one.order >= order);
        if at < EXCERPTS {
            let text = markdown::excerpt(item.title.as_ref().unwrap_or(&item.text), 80);
            list.insert(
                at,
                Self {
                    date: date.map(rfc3339).unwrap_or_default(),
                    text,
                    order,
                },
            );
            list.truncate(EXCERPTS);
        }
    }
}
