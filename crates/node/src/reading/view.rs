//! Views of a feed for the command line, the web API and other programs.
//!
//! These structs are the stable JSON of `spec/schemas`: fields never change name or meaning. They
//! follow JSON Feed where it defines a field. `content_html` and paths match the `feed.json` of the
//! item's feed.

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        check::kind_name,
        model::{
            About, Attachment, File, Followee, Follows, Item, ItemId, Link, Payment, Profile,
            Target,
        },
        page::Entry,
        render,
        text::push_escaped,
    },
    time::{Millis, rfc3339},
};
use schemars::JsonSchema;
use serde::Serialize;

/// An item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ItemView {
    /// The account whose feed they were in (EIP-55).
    pub account: Account,
    /// The ID within the author's feed.
    pub id: ItemId,
    /// The global identifier: `ourspace:ACCOUNT/ID`.
    #[schemars(pattern("^ourspace:0x[0-9a-fA-F]{40}/[a-z2-7]{16}$"))]
    pub uri: String,
    /// The path of its page in the feed's tree.
    #[schemars(pattern("^posts/[a-z2-7]{16}/$"))]
    pub url: String,
    /// `post`, `reply`, `repost`, `quote`, `like`, `vote`.
    #[schemars(extend("enum" = ["post", "reply", "repost", "quote", "like", "vote"]))]
    pub kind: &'static str,
    /// When it was published (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
    /// The item's content.
    #[serde(flatten)]
    pub content: ContentView,
    /// The target of a reply, repost, quote, like or vote.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub about: Option<AboutView>,
    /// The original URL of an imported item.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub external_url: Option<String>,
}

/// An item's content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContentView {
    /// Time of the last edit (RFC 3339), if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub edited: Option<String>,
    /// A headline.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The source text, in Markdown; may be empty.
    pub content_text: String,
    /// The item as sanitized HTML, as in the feed's feed.json, including its content warning,
    /// target and attachments. Paths are relative to the tree's root.
    pub content_html: String,
    /// Language of the text (BCP 47).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// Tags in the author's order.
    #[schemars(length(max = 64))]
    pub tags: Vec<String>,
    /// Content warning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// Accounts mentioned in the item.
    #[schemars(length(max = 64))]
    pub mentions: Vec<Account>,
    /// Images, audio and video, in order.
    #[schemars(length(max = 32))]
    pub attachments: Vec<AttachmentView>,
}

/// An item's reference to another item or a web page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AboutView {
    /// The item or web page.
    pub target: Target,
    /// The thread's root, if different from the target.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub thread: Option<Target>,
    /// The emoji of a like, the choice of a vote.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
}

/// A file of a feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FileView {
    /// Its path in the feed's tree.
    #[schemars(pattern(r"^media/\d{4}/\d\d/[a-z2-7]+\.[a-z0-9]{1,5}$"))]
    pub url: String,
    /// Media type (RFC 6838), detected from the content.
    pub mime_type: String,
    /// File size.
    pub size_in_bytes: u64,
    /// Width in pixels.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub width: Option<u32>,
    /// Height in pixels.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub height: Option<u32>,
}

/// A media attachment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AttachmentView {
    /// The file that is shown or played.
    #[serde(flatten)]
    pub file: FileView,
    /// Alt text; may be empty.
    pub alt: String,
    /// A title, such as the name of a song.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Duration of audio or video in whole seconds, at least 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1))]
    pub duration_in_seconds: Option<u64>,
    /// A tiny placeholder image (ThumbHash, base64).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub thumbhash: Option<String>,
    /// Smaller sizes of an image, smallest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub variants: Vec<FileView>,
    /// The original image, with metadata removed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub original: Option<FileView>,
    /// A video's poster image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub poster: Option<FileView>,
}

/// A profile.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ProfileView {
    /// The profile's account (EIP-55).
    pub account: Account,
    /// The feed's root; absent before anything was published.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub root: Option<Cid>,
    /// Display name; may be empty.
    pub display_name: String,
    /// The biography (Markdown); may be empty.
    pub bio: String,
    /// Avatar and banner.
    #[serde(flatten)]
    pub pictures: PicturesView,
    /// Links to the user's other sites.
    #[schemars(length(max = 32))]
    pub links: Vec<Link>,
    /// Contact details.
    #[serde(flatten)]
    pub contact: ContactView,
    /// Other locations of the feed, according to its signed records; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 6))]
    pub places: Vec<String>,
    /// The account's public follows.
    pub follows: Vec<FollowView>,
}

/// A profile's images.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PicturesView {
    /// A small square image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub avatar: Option<AttachmentView>,
    /// A wide header image.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub banner: Option<AttachmentView>,
}

/// A profile's contact details and claimed names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContactView {
    /// Tox ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(pattern("^[0-9A-F]{76}$"))]
    pub tox: Option<String>,
    /// E-mail address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// Payment addresses other than the account address; not verified.
    #[schemars(length(max = 32))]
    pub payments: Vec<Payment>,
    /// Domain and ENS names that the feed claims.
    #[schemars(length(max = 32))]
    pub names: Vec<String>,
    /// The main language of the posts (BCP 47).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
}

/// A public follow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FollowView {
    /// An account address (EIP-55) or a web feed's URL.
    pub who: Followee,
    /// The follower's name for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Time of the follow or its last rename (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
}

impl ItemView {
    /// Creates the view of an item.
    #[must_use]
    pub fn new(account: Account, item: &Item) -> Self {
        Self {
            account,
            id: item.id,
            uri: Target::Item(account, item.id).to_string(),
            url: item_url(item.id),
            kind: kind_name(item.kind),
            date: rfc3339(item.date),
            content: ContentView::new(account, item),
            about: item.about.as_ref().map(AboutView::new),
            external_url: item.origin.clone(),
        }
    }
}

impl ContentView {
    fn new(account: Account, item: &Item) -> Self {
        Self {
            edited: (item.edits > 0).then(|| rfc3339(item.written())),
            title: item.title.clone(),
            content_text: item.text.clone(),
            content_html: content_html(account, item),
            language: item.labels.language.clone(),
            tags: item.labels.tags.clone(),
            warning: item.labels.warning.clone(),
            mentions: item.labels.mentions.clone(),
            attachments: item.attachments.iter().map(AttachmentView::new).collect(),
        }
    }
}

impl AboutView {
    fn new(about: &About) -> Self {
        Self {
            target: about.target.clone(),
            thread: about.thread.clone(),
            value: about.value.clone(),
        }
    }
}

impl FileView {
    fn new(file: &File) -> Self {
        Self {
            url: file.path.clone(),
            mime_type: file.mime.clone(),
            size_in_bytes: file.size,
            width: file.pixels.map(|(width, _)| width),
            height: file.pixels.map(|(_, height)| height),
        }
    }
}

impl AttachmentView {
    /// Creates the view of an attachment.
    #[must_use]
    pub fn new(attachment: &Attachment) -> Self {
        Self {
            file: FileView::new(&attachment.file),
            alt: attachment.alt.clone(),
            title: attachment.title.clone(),
            duration_in_seconds: attachment.duration.map(seconds),
            thumbhash: attachment.thumbhash.clone(),
            variants: attachment.variants.iter().map(FileView::new).collect(),
            original: attachment.original.as_ref().map(FileView::new),
            poster: attachment.poster.as_ref().map(FileView::new),
        }
    }
}

impl ProfileView {
    /// Creates the view of a profile and its active public follows.
    #[must_use]
    pub fn new(account: Account, root: Option<Cid>, profile: Profile, follows: &Follows) -> Self {
        let picture = |picture: &Option<Attachment>| picture.as_ref().map(AttachmentView::new);
        Self {
            account,
            root,
            display_name: profile.display_name.value,
            bio: profile.bio.value,
            pictures: PicturesView {
                avatar: picture(&profile.avatar.value),
                banner: picture(&profile.banner.value),
            },
            links: profile.links.value,
            contact: ContactView {
                tox: profile.tox.value,
                email: profile.email.value,
                payments: profile.payments.value,
                names: profile.names.value,
                language: profile.language.value,
            },
            places: Vec::new(),
            follows: follow_views(follows),
        }
    }
}

fn follow_views(follows: &Follows) -> Vec<FollowView> {
    follows
        .iter()
        .filter(|(_, row)| row.value.following)
        .map(|(who, row)| FollowView {
            who: who.clone(),
            title: row.value.title.clone(),
            date: date(row.written),
        })
        .collect()
}

fn date(at: Millis) -> String {
    rfc3339(at)
}

/// The path of an item's page in its feed's tree.
#[must_use]
pub fn item_url(id: ItemId) -> String {
    format!("posts/{id}/")
}

/// Rounds to whole seconds, at least 1, as feeds do.
fn seconds(ms: u64) -> u64 {
    (ms / 1_000 + u64::from(ms % 1_000 >= 500)).max(1)
}

/// Renders the item as HTML, falling back to escaped source text for an unknown renderer.
fn content_html(account: Account, item: &Item) -> String {
    let html = render::entry(item.renderer, item)
        .and_then(|entry: Entry<'_>| render::content_html(item.renderer, &account, &entry, ""));
    html.unwrap_or_else(|_| {
        let mut out = "<pre>".to_owned();
        push_escaped(&mut out, &item.text);
        out.push_str("</pre>");
        out
    })
}
