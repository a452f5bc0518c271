//! The intermediate form that every format is parsed into before conversion to an item.

use ourspace_protocol::{feed::model::Kind, time::Millis};

pub(super) use ourspace_protocol::foreign::Text;

use super::{
    audience::Restriction,
    chapters::Chapter,
    links::{is_web, join},
};

/// An unsanitized post from a source.
#[derive(Debug, Default)]
pub struct Draft {
    /// The source's stable identifier: a GUID, id or URL.
    pub identity: Option<String>,
    /// Defaults to a reply if `about` is set, else to a post.
    pub kind: Option<Kind>,
    pub title: Option<Text>,
    pub body: Option<Text>,
    /// The post's permalink.
    pub url: Option<String>,
    /// Base for relative URLs.
    pub base: Option<String>,
    pub published: Option<Millis>,
    /// Whether `published` was before 1970 and was clamped to the epoch.
    pub(super) early: bool,
    pub updated: Option<Millis>,
    pub language: Option<String>,
    pub tags: Vec<String>,
    /// Content warning.
    pub warning: Option<String>,
    /// The post it replies to or reposts.
    pub(crate) about: Option<Reference>,
    /// Attached files and pages.
    pub media: Vec<Media>,
    /// Audio or video chapters.
    pub chapters: Vec<Chapter>,
    /// Why it must not be imported, if its source says so.
    pub(super) excluded: Option<Excluded>,
    /// The folders of the source in which its inline images are looked for.
    pub(super) folders: Vec<String>,
    /// The reason for `excluded`, if there is more to say.
    pub reason: Option<String>,
    /// Its file or slug, by which the user knows it.
    pub name: Option<String>,
    pub(crate) file: Option<Box<SourceFile>>,
    /// The extension field with its slug.
    pub article: Option<String>,
    /// What its reader had to leave out.
    pub notes: Vec<String>,
}

/// What identifies a Markdown file.
#[derive(Debug)]
pub(super) struct SourceFile {
    pub name: String,
    /// Its path within its site.
    pub path: String,
    /// The date and the title as they are written.
    pub date: Millis,
    pub title: String,
    pub(super) is_in_site: bool,
    /// Whether another file of the site has its name, as a translation does.
    pub(super) has_namesake: bool,
    /// Whether the user has chosen it. `None` unless it is public, because the choice then has another reason.
    pub(super) is_chosen: Option<bool>,
}

impl Draft {
    /// Skips it or holds it back, unless it is skipped already.
    pub(super) fn restrict(&mut self, restriction: Option<Restriction>) {
        if let (Some(found), None | Some(Excluded::Uncertain(_))) = (restriction, self.excluded) {
            self.excluded = Some(if found.is_certain {
                Excluded::Private
            } else {
                Excluded::Uncertain("it may not have been public")
            });
            self.reason = Some(found.reason);
        }
    }

    /// Resolves the addresses that are still relative against the URL of the feed.
    pub fn resolve(&mut self, feed: &str) {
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
    /// It might not have been public, for this reason. The user can include it.
    Uncertain(&'static str),
}

/// Another post, as identified in the source.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Reference {
    pub identity: Option<String>,
    pub url: Option<String>,
}

/// A file that a post references.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Media {
    pub url: String,
    /// Its expected path within the source, or the URL to download it from.
    pub local: Option<String>,
    /// The MIME type that the source declares.
    pub mime: Option<String>,
    /// Alt text.
    pub alt: String,
    pub title: Option<String>,
    /// Duration in milliseconds.
    pub(super) duration: Option<u64>,
    /// URL of its chapters file.
    pub chapters: Option<String>,
}

impl Media {
    pub fn download(&self) -> Option<&str> {
        self.local.as_deref().filter(|name| name.contains("://"))
    }

    /// A file of the source.
    pub fn at(path: String, alt: &str) -> Self {
        Self {
            url: path.clone(),
            local: Some(path),
            alt: alt.to_owned(),
            ..Self::default()
        }
    }
}
