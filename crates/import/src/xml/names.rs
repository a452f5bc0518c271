//! Maps XML namespaces and element names to post fields.

use super::visibility::Marker;

/// Recognized namespaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Space {
    /// Any version of RSS or Atom, or no namespace.
    Core,
    /// RDF, which wraps RSS 1.0.
    Rdf,
    /// `content:encoded`.
    Content,
    /// Dublin Core.
    Dublin,
    /// Dublin Core terms.
    Terms,
    /// Media RSS.
    Media,
    /// iTunes podcast tags.
    Itunes,
    /// Podcasting 2.0.
    Podcast,
    /// Podlove Simple Chapters.
    Chapters,
    /// Atom threading extensions (RFC 4685).
    Thread,
    /// `source:markdown`.
    Source,
    Xhtml,
    /// WordPress exports (WXR), every version.
    WordPress,
    /// Blogger exports from Google Takeout.
    Blogger,
    /// The Atom Publishing Protocol (RFC 5023) and its draft, which Blogger uses.
    Publishing,
    Other,
}

impl Space {
    /// Looks up a namespace by URI.
    pub(super) fn of_uri(uri: &str) -> Self {
        let uri = uri.trim().to_ascii_lowercase();
        match uri.as_str() {
            ""
            | "http://www.w3.org/2005/atom"
            | "http://purl.org/atom/ns#"
            | "http://example.com/newformat#"
            | "http://example.com/necho"
            | "http://purl.org/echo/"
            | "uri/of/echo/namespace#"
            | "http://purl.org/pie/"
            | "http://purl.org/rss/1.0/"
            | "http://purl.org/net/rss1.1#"
            | "http://channel.netscape.com/rdf/simple/0.9/"
            | "http://my.netscape.com/rdf/simple/0.9/"
            | "http://blogs.law.harvard.edu/tech/rss"
            | "http://hacks.benhammersley.com/rss/streaming/" => Self::Core,
            "http://www.w3.org/1999/02/22-rdf-syntax-ns#" => Self::Rdf,
            "http://purl.org/rss/1.0/modules/content/" => Self::Content,
            "http://purl.org/dc/elements/1.1/" | "http://purl.org/dc/elements/1.0/" => Self::Dublin,
            "http://purl.org/dc/terms/" => Self::Terms,
            "http://search.yahoo.com/mrss/" | "http://search.yahoo.com/mrss" => Self::Media,
            "http://www.itunes.com/dtds/podcast-1.0.dtd"
            | "http://example.com/dtds/podcast-1.0.dtd" => Self::Itunes,
            "https://podcastindex.org/namespace/1.0"
            | "https://github.com/podcastindex-org/podcast-namespace/blob/main/docs/1.0.md" => {
                Self::Podcast
            }
            "http://podlove.org/simple-chapters" | "http://podlove.org/simple-chapters/" => {
                Self::Chapters
            }
            "http://purl.org/syndication/thread/1.0" => Self::Thread,
            "http://source.scripting.com/" | "https://source.scripting.com/" => Self::Source,
            "http://www.w3.org/1999/xhtml" => Self::Xhtml,
            "http://www.w3.org/2007/app" | "http://purl.org/atom/app#" => Self::Publishing,
            "http://schemas.google.com/blogger/2018" => Self::Blogger,
            uri if uri.contains("wordpress.org/export/") => Self::WordPress,
            uri if uri.starts_with("http://backend.userland.com/") => Self::Core,
            _ => Self::Other,
        }
    }

    /// The conventional namespace of an undeclared prefix.
    pub(super) fn of_prefix(prefix: &str) -> Self {
        match prefix {
            "" | "rss" | "atom" => Self::Core,
            "rdf" => Self::Rdf,
            "content" => Self::Content,
            "dc" => Self::Dublin,
            "dcterms" => Self::Terms,
            "media" => Self::Media,
            "itunes" => Self::Itunes,
            "podcast" => Self::Podcast,
            "psc" => Self::Chapters,
            "thr" => Self::Thread,
            "source" => Self::Source,
            "xhtml" => Self::Xhtml,
            "wp" => Self::WordPress,
            "blogger" => Self::Blogger,
            "app" => Self::Publishing,
            _ => Self::Other,
        }
    }
}

/// The role of an element.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Post,
    /// A container: the feed, a channel or a media group.
    Around,
    /// Ignored, along with its children.
    Skip,
    Title,
    /// A URL, either as text or in `href` with its relation in `rel`.
    Link,
    /// The post's identifier.
    Identity,
    /// The text, ranked by quality: 4 full content, 3 XHTML, 2 description, 1 summary.
    Body(u8),
    /// The text in Markdown.
    Markdown,
    /// The publication date, ranked by reliability.
    Published(u8),
    /// The modification date.
    Updated,
    Tag,
    /// Comma-separated tags.
    Tags,
    /// A file described by attributes.
    File,
    /// Alt text of the preceding file.
    FileAlt,
    /// Title of the preceding file.
    FileTitle,
    /// Whether the media is for adults.
    Rating,
    /// Audio or video duration.
    Duration,
    /// An inline chapter.
    Chapter,
    /// A link to a chapters file.
    Chapters,
    /// The reply target.
    Reply,
    Language,
    /// The feed's cache lifetime in minutes.
    Ttl,
    /// Whether the post was public.
    Visibility(Marker),
    /// A custom field of WordPress.
    MetaKey,
    MetaValue,
    Slug,
}

/// Classifies an element. Ignores case, which many feeds get wrong.
pub(super) fn field(space: Space, name: &str, in_post: bool) -> Field {
    let lower = name.to_ascii_lowercase();
    match space {
        Space::Core => core(&lower, in_post),
        Space::Rdf => Field::Around,
        Space::Content if lower == "encoded" => Field::Body(4),
        Space::Dublin | Space::Terms => dublin(&lower),
        Space::Media => match lower.as_str() {
            "group" => Field::Around,
            "content" => Field::File,
            "description" | "text" => Field::FileAlt,
            "title" => Field::FileTitle,
            "rating" => Field::Rating,
            _ => Field::Skip,
        },
        Space::Itunes => match lower.as_str() {
            "duration" => Field::Duration,
            "summary" | "subtitle" => Field::Body(1),
            "keywords" => Field::Tags,
            _ => Field::Skip,
        },
        Space::Podcast if lower == "chapters" => Field::Chapters,
        Space::Chapters => match lower.as_str() {
            "chapters" => Field::Around,
            "chapter" => Field::Chapter,
            _ => Field::Skip,
        },
        Space::Thread if lower == "in-reply-to" => Field::Reply,
        Space::Source if lower == "markdown" => Field::Markdown,
        Space::Xhtml if in_post => Field::Body(3),
        Space::WordPress | Space::Blogger | Space::Publishing if in_post => export(space, &lower),
        _ => Field::Skip,
    }
}

fn export(space: Space, name: &str) -> Field {
    Field::Visibility(match (space, name) {
        (Space::WordPress, "post_type") | (Space::Blogger, "type") => Marker::Type,
        (Space::WordPress | Space::Blogger, "status") => Marker::Status,
        (Space::WordPress, "post_password") | (Space::Blogger, "trashed") => Marker::Restriction,
        (Space::Publishing, "draft") => Marker::Draft,
        (Space::WordPress, "meta_key") => return Field::MetaKey,
        (Space::WordPress, "meta_value") => return Field::MetaValue,
        (Space::WordPress, "post_name") => return Field::Slug,
        (Space::Publishing, "control") | (Space::WordPress, "postmeta") => return Field::Around,
        _ => return Field::Skip,
    })
}

fn core(name: &str, in_post: bool) -> Field {
    match name {
        "item" | "entry" if !in_post => Field::Post,
        "rss" | "rdf" | "feed" | "channel" | "items" if !in_post => Field::Around,
        "title" => Field::Title,
        "link" => Field::Link,
        "guid" | "id" => Field::Identity,
        "content" | "fullitem" => Field::Body(4),
        "body" => Field::Body(3),
        "description" => Field::Body(2),
        "summary" => Field::Body(1),
        "pubdate" | "published" | "issued" => Field::Published(2),
        "created" | "date" => Field::Published(1),
        "updated" | "modified" => Field::Updated,
        "category" => Field::Tag,
        "enclosure" => Field::File,
        "language" => Field::Language,
        "ttl" if !in_post => Field::Ttl,
        _ => Field::Skip,
    }
}

fn dublin(name: &str) -> Field {
    match name {
        "title" => Field::Title,
        "description" => Field::Body(2),
        "date" | "issued" | "created" => Field::Published(1),
        "modified" => Field::Updated,
        "subject" => Field::Tag,
        "language" => Field::Language,
        _ => Field::Skip,
    }
}
