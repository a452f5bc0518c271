//! Statuses and their parts.

use serde::Serialize;

use super::{Account, EmptyList, Null};

#[derive(Default, Serialize)]
pub(crate) struct Status {
    pub(crate) id: String,
    pub(crate) uri: String,
    pub(crate) url: String,
    pub(crate) account: Account,
    pub(crate) created_at: String,
    pub(crate) edited_at: Option<String>,
    pub(crate) visibility: Visibility,
    /// HTML.
    pub(crate) content: String,
    /// The source, only in the response to a deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) text: Option<String>,
    pub(crate) spoiler_text: String,
    pub(crate) sensitive: bool,
    pub(crate) language: Option<String>,
    pub(crate) in_reply_to_id: Option<String>,
    pub(crate) in_reply_to_account_id: Option<String>,
    pub(crate) reblog: Option<Box<Self>>,
    pub(crate) poll: Option<Poll>,
    pub(crate) card: Option<PreviewCard>,
    pub(crate) media_attachments: Vec<MediaAttachment>,
    pub(crate) mentions: Vec<Mention>,
    pub(crate) tags: Vec<StatusTag>,
    pub(crate) emojis: EmptyList,
    pub(crate) filtered: EmptyList,
    pub(crate) replies_count: u64,
    pub(crate) reblogs_count: u64,
    pub(crate) favourites_count: u64,
    pub(crate) favourited: bool,
    pub(crate) reblogged: bool,
    pub(crate) bookmarked: bool,
    pub(crate) muted: bool,
    pub(crate) pinned: bool,
}

/// Who can read a status. `Private` means friends.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Visibility {
    #[default]
    Public,
    Private,
    Direct,
}

/// A status as its author would type it.
#[derive(Serialize)]
pub(crate) struct StatusSource {
    pub(crate) id: String,
    pub(crate) text: String,
    pub(crate) spoiler_text: String,
}

/// The statuses above and below one in its thread.
#[derive(Serialize)]
pub(crate) struct Context {
    pub(crate) ancestors: Vec<Status>,
    pub(crate) descendants: Vec<Status>,
}

#[derive(Serialize)]
pub(crate) struct Mention {
    pub(crate) id: String,
    pub(crate) username: String,
    pub(crate) acct: String,
    pub(crate) url: String,
}

#[derive(Serialize)]
pub(crate) struct StatusTag {
    pub(crate) name: String,
    pub(crate) url: String,
}

#[derive(Serialize)]
pub(crate) struct Tag {
    #[serde(flatten)]
    pub(crate) tag: StatusTag,
    pub(crate) history: EmptyList,
    pub(crate) following: bool,
}

#[derive(Default, Serialize)]
pub(crate) struct Search {
    pub(crate) accounts: Vec<Account>,
    pub(crate) statuses: Vec<Status>,
    pub(crate) hashtags: Vec<Tag>,
}

#[derive(Serialize)]
pub(crate) struct Poll {
    pub(crate) id: String,
    pub(crate) expires_at: String,
    pub(crate) expired: bool,
    pub(crate) multiple: bool,
    pub(crate) votes_count: u64,
    pub(crate) voters_count: u64,
    pub(crate) voted: bool,
    /// Indices into `options`.
    pub(crate) own_votes: Vec<usize>,
    pub(crate) options: Vec<PollOption>,
    pub(crate) emojis: EmptyList,
}

#[derive(Serialize)]
pub(crate) struct PollOption {
    pub(crate) title: String,
    pub(crate) votes_count: u64,
}

#[derive(Default, Serialize)]
pub(crate) struct PreviewCard {
    #[serde(rename = "type")]
    pub(crate) kind: &'static str,
    pub(crate) url: String,
    pub(crate) title: String,
    pub(crate) description: String,
    pub(crate) image: Option<String>,
    pub(crate) width: u32,
    pub(crate) height: u32,
    pub(crate) author_name: &'static str,
    pub(crate) author_url: &'static str,
    pub(crate) provider_name: &'static str,
    pub(crate) provider_url: &'static str,
    pub(crate) html: &'static str,
    pub(crate) embed_url: &'static str,
    pub(crate) blurhash: Null,
}

#[derive(Serialize)]
pub(crate) struct MediaAttachment {
    pub(crate) id: String,
    #[serde(rename = "type")]
    pub(crate) kind: MediaKind,
    pub(crate) url: String,
    /// Always an image.
    pub(crate) preview_url: Option<String>,
    pub(crate) remote_url: Null,
    pub(crate) blurhash: Null,
    pub(crate) meta: MediaMeta,
    pub(crate) description: Option<String>,
}

impl MediaAttachment {
    /// A file whose size is not known. An image is its own preview.
    pub(crate) fn new(id: String, mime: &str, url: String, description: &str) -> Self {
        Self {
            id,
            kind: match mime.split('/').next() {
                Some("image") => MediaKind::Image,
                Some("video") => MediaKind::Video,
                Some("audio") => MediaKind::Audio,
                _ => MediaKind::Unknown,
            },
            preview_url: mime.starts_with("image/").then(|| url.clone()),
            url,
            remote_url: (),
            blurhash: (),
            meta: MediaMeta::default(),
            description: (!description.is_empty()).then(|| description.to_owned()),
        }
    }
}

#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum MediaKind {
    Image,
    Video,
    Audio,
    Unknown,
}

#[derive(Default, Serialize)]
pub(crate) struct MediaMeta {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) original: Option<Rendition>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) small: Option<Rendition>,
}

/// What is known of one version of an attachment.
#[derive(Serialize)]
pub(crate) struct Rendition {
    #[serde(flatten)]
    pub(crate) dimensions: Option<Dimensions>,
    /// In seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) duration: Option<f64>,
}

#[derive(Serialize)]
pub(crate) struct Dimensions {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// `WIDTHxHEIGHT`.
    pub(crate) size: String,
    pub(crate) aspect: f64,
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_an_image_is_its_own_preview() {
        let preview = |mime| {
            super::MediaAttachment::new(String::new(), mime, "url".to_owned(), "").preview_url
        };
        assert_eq!(
            ["image/webp", "video/mp4"].map(preview),
            [Some("url".to_owned()), None]
        );
    }
}
