//! What every format is read into before it becomes an item: a post as its source says
//! it, unmended.

use ourspace_protocol::{feed::model::Kind, time::Millis};

use super::{
    chapters::Chapter,
    links::{is_web, join},
};

/// A post as its source says it.
#[derive(Debug, Default)]
pub(super) struct Draft {
    /// What the source calls it, the same at every import: a GUID, an id, an address.
    pub(super) identity: Option<String>,
    /// What it is; nothing means a post, or a reply where it answers something.
    pub(super) kind: Option<Kind>,
    /// Its headline.
    pub(super) title: Option<Text>,
    /// Its text.
    pub(super) body: Option<Text>,
    /// Its address on the web.
    pub(super) url: Option<String>,
    /// What relative addresses in it start from.
    pub(super) base: Option<String>,
    /// When it was published.
    pub(super) published: Option<Millis>,
    /// Whether that was before 1970: then it is the beginning of 1970 instead.
    pub(super) early: bool,
    /// When it was last changed.
    pub(super) updated: Option<Millis>,
    /// Its language.
    pub(super) language: Option<String>,
    /// Its tags.
    pub(super) tags: Vec<String>,
    /// What to expect before opening it.
    pub(super) warning: Option<String>,
    /// What it answers or passes on.
    pub(super) about: Option<Reference>,
    /// Files and pages that belong to it.
    pub(super) media: Vec<Media>,
    /// The parts of its sound or film.
    pub(super) chapters: Vec<Chapter>,
    /// Why it must not be imported, if its source says so.
    pub(super) excluded: Option<Excluded>,
}

impl Draft {
    /// Resolves the addresses that are still relative against the URL of the feed.
    pub(super) fn resolve(&mut self, feed: &str) {
        if let Some(url) = self.url.as_mut().filter(|url| !is_web(url)) {
            // The id must not depend on where the feed is served.
            self.identity.get_or_insert_with(|| url.clone());
            *url = join(Some(feed), url);
        }
        self.base = Some(match &self.base {
            Some(base) => join(Some(feed), base),
            None => self.url.as_deref().unwrap_or(feed).to_owned(),
        });
    }
}

/// Why an entry of an export is skipped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Excluded {
    /// A draft, or a private, scheduled, password-protected or trashed post.
    Private,
    /// A setting, template, menu entry, attachment record or comment.
    NotAPost,
}

/// A text and what it is written in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Text {
    /// No markup: every character stands for itself.
    Plain(String),
    /// HTML, as strangers write it.
    Html(String),
    /// Markdown.
    Markdown(String),
}

impl Text {
    /// The text as it came.
    pub(super) fn source(&self) -> &str {
        match self {
            Self::Plain(text) | Self::Html(text) | Self::Markdown(text) => text,
        }
    }
}

/// Another post, by what its source calls it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Reference {
    /// Its identity.
    pub(super) identity: Option<String>,
    /// Its address on the web.
    pub(super) url: Option<String>,
}

/// A file that a post names.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Media {
    /// Its address.
    pub(super) url: String,
    /// Where it lies in the source's own files, if it may.
    pub(super) local: Option<String>,
    /// Its type, as far as the source says it.
    pub(super) mime: Option<String>,
    /// What it shows.
    pub(super) alt: String,
    /// Its title.
    pub(super) title: Option<String>,
    /// Milliseconds of sound or video.
    pub(super) duration: Option<u64>,
    /// Where a file with its chapters is.
    pub(super) chapters: Option<String>,
}
