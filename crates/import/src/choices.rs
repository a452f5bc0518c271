//! The preview of an import, and what the user decides about it.

use std::{collections::BTreeSet, fs::File, path::PathBuf, sync::Arc};

use ourspace_protocol::{
    feed::clean,
    time::{MAX_MILLIS, Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The number of posts that a summary quotes.
const EXCERPTS: usize = 5;

/// The user's decisions about an import.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Choices {
    /// Publish it. Without this, it is only previewed.
    pub confirmed: bool,
    /// Also publish the posts whose audience the archive does not state.
    pub include_held_back: bool,
    /// Link to the media that the archive lacks, instead of downloading it.
    pub no_download: bool,
    /// The address of a Ghost site, which its export leaves out.
    pub site: Option<String>,
    /// The keys or names of posts to publish although they are held back or skipped.
    pub include: BTreeSet<String>,
    /// The keys or names of posts to leave out.
    pub exclude: BTreeSet<String>,
    /// Import an export although a part of it is missing.
    pub allow_missing: bool,
    /// Whether the user can be asked. A Mastodon archive is then previewed too, and so is a feed that
    /// is not imported whole.
    #[serde(skip)]
    pub interactive: bool,
    /// The further parts of an export.
    #[serde(skip)]
    pub parts: Vec<Part>,
}

/// One of the archives or folders that an export consists of.
#[derive(Clone, Debug)]
pub enum Part {
    /// An archive or a folder.
    Path(PathBuf),
    /// An open archive.
    File(Arc<File>),
}

/// What a source holds.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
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
    /// Why the export seems to lack a part.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incomplete: Option<String>,
    /// Every post, newest first. After an import, only those that were held back or have notes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub posts: Vec<Entry>,
}

/// What an import does with a post.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    /// It is published as a new post.
    Publish,
    /// It becomes a new version of an imported post.
    Update,
    /// It might not have been public.
    HoldBack,
    /// It was not public, is imported already, or cannot be imported.
    Skip,
}

/// One post of a source.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Entry {
    /// What `include` and `exclude` take. Absent if the action cannot be changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// Its file, slug or URL; may be empty.
    pub name: String,
    /// Its date (RFC 3339); empty if it has none.
    pub date: String,
    /// Its title or first words; empty if it was private.
    pub text: String,
    /// What is done with it.
    pub action: Action,
    /// Why it is held back or skipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// What it loses in the conversion.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

impl Entry {
    /// Whether everyone can read the post after the import.
    #[must_use]
    pub fn is_published(&self) -> bool {
        matches!(self.action, Action::Publish | Action::Update)
    }

    pub fn skipped(name: &str, date: Option<Millis>, reason: &str) -> Self {
        Self {
            key: None,
            name: clean::line(name, 300).unwrap_or_default(),
            date: date
                .filter(|date| *date <= MAX_MILLIS)
                .map(rfc3339)
                .unwrap_or_default(),
            text: String::new(),
            action: Action::Skip,
            reason: Some(reason.to_owned()),
            notes: Vec::new(),
        }
    }
}

impl Choices {
    /// Records whether the user wants a post of the preview published.
    pub fn choose(&mut self, entry: &Entry, is_wanted: bool) {
        let Some(key) = &entry.key else { return };
        for list in [&mut self.include, &mut self.exclude] {
            list.remove(key);
            list.remove(&entry.name);
        }
        if is_wanted {
            &mut self.include
        } else {
            &mut self.exclude
        }
        .insert(key.clone());
    }

    /// Whether a post of the preview will be published, given the user's choices since the preview.
    #[must_use]
    pub fn publishes(&self, entry: &Entry) -> bool {
        entry.key.as_ref().map_or(entry.is_published(), |key| {
            !self.exclude.contains(key) && (entry.is_published() || self.include.contains(key))
        })
    }
}

/// The start of a post.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Excerpt {
    /// Its date (RFC 3339); empty if it has none.
    pub date: String,
    /// Its title or first words.
    pub text: String,
}

impl Review {
    /// Sets the list of posts, and the summaries of it.
    pub fn list(&mut self, mut posts: Vec<Entry>) {
        posts.sort_by(|a, b| b.date.cmp(&a.date));
        let excerpt = |entry: &Entry| Excerpt {
            date: entry.date.clone(),
            text: entry.text.clone(),
        };
        let held = posts
            .iter()
            .filter(|entry| entry.action == Action::HoldBack);
        self.held_back = held.clone().count() as u64;
        self.newest_held_back = held.take(EXCERPTS).map(excerpt).collect();
        self.newest = posts
            .iter()
            .filter(|entry| entry.is_published())
            .take(EXCERPTS)
            .map(excerpt)
            .collect();
        posts.retain(|entry| {
            self.pending || entry.action == Action::HoldBack || !entry.notes.is_empty()
        });
        posts.shrink_to_fit();
        self.posts = posts;
    }
}
