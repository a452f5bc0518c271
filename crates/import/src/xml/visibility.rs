//! Whether an entry of a blog export was public.
//!
//! WordPress and Blogger exports use RSS and Atom, but hold the whole blog: drafts, private and
//! trashed posts, settings, menus and readers' comments. Any status that is not known to mean
//! "published" counts as private.

use super::super::draft::Excluded;

/// The `scheme` of the category in which Google's feeds name the kind of an entry.
pub(super) const KIND_SCHEME: &str = "http://schemas.google.com/g/2005#kind";
/// The start of Blogger's terms in that scheme.
const BLOGGER_KIND: &str = "http://schemas.google.com/blogger/2008/kind#";

/// An element that bears on visibility.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Marker {
    /// `wp:post_type`, `blogger:type`.
    Type,
    /// `wp:status`, `blogger:status`.
    Status,
    /// `wp:post_password`, `blogger:trashed`: any text makes the entry private.
    Restriction,
    /// `app:draft` (RFC 5023, 13.1.1).
    Draft,
}

/// The markers of one entry.
#[derive(Debug, Default)]
pub(super) struct Visibility {
    typed: bool,
    published: bool,
    private: bool,
    not_a_post: bool,
}

impl Visibility {
    /// Records a marker and its text.
    pub(super) fn mark(&mut self, marker: Marker, text: &str) {
        // A password may be a space; a line break is only the layout of an empty element.
        let blank = text.is_empty() || text.trim().is_empty() && text.contains('\n');
        let text = text.trim().to_ascii_lowercase();
        match marker {
            Marker::Type => {
                self.typed = true;
                self.not_a_post |= !is_post(&text);
            }
            Marker::Status if matches!(text.as_str(), "publish" | "live") => self.published = true,
            Marker::Status => self.private = true,
            Marker::Restriction => self.private |= !blank,
            Marker::Draft => self.private |= text != "no",
        }
    }

    /// Records the term of a category in [`KIND_SCHEME`].
    pub(super) fn kind(&mut self, term: &str) {
        if let Some(kind) = term.trim().strip_prefix(BLOGGER_KIND) {
            self.not_a_post |= !is_post(kind);
        }
    }

    /// Whether the entry is from an export, and not from a feed.
    pub(super) fn is_exported(&self) -> bool {
        self.typed
    }

    /// Why the entry must not be imported, if it must not.
    pub(super) fn excluded(&self) -> Option<Excluded> {
        if self.not_a_post {
            return Some(Excluded::NotAPost);
        }
        // WordPress itself imports a post without a status as a draft.
        (self.private || self.typed && !self.published).then_some(Excluded::Private)
    }
}

fn is_post(kind: &str) -> bool {
    matches!(kind, "post" | "page")
}
