//! The server's description, in both versions of the API.

use serde::Serialize;

use super::{EmptyList, Null};

/// The fields that both versions have.
#[derive(Serialize)]
pub(crate) struct InstanceBase {
    pub(crate) title: &'static str,
    pub(crate) description: &'static str,
    pub(crate) languages: [&'static str; 1],
    pub(crate) rules: EmptyList,
    pub(crate) version: String,
    pub(crate) configuration: Configuration,
}

#[derive(Serialize)]
pub(crate) struct InstanceV1<'a> {
    #[serde(flatten)]
    pub(crate) base: InstanceBase,
    pub(crate) uri: &'a str,
    pub(crate) short_description: &'static str,
    pub(crate) email: &'static str,
    pub(crate) contact_account: Null,
    pub(crate) urls: UrlsV1,
    pub(crate) thumbnail: String,
    pub(crate) stats: Stats,
    pub(crate) registrations: bool,
    pub(crate) approval_required: bool,
    pub(crate) invites_enabled: bool,
}

#[derive(Serialize)]
pub(crate) struct UrlsV1 {
    pub(crate) streaming_api: String,
}

#[derive(Serialize)]
pub(crate) struct Stats {
    pub(crate) user_count: u64,
    pub(crate) status_count: u64,
    pub(crate) domain_count: u64,
}

#[derive(Serialize)]
pub(crate) struct Instance<'a> {
    #[serde(flatten)]
    pub(crate) base: InstanceBase,
    pub(crate) domain: &'a str,
    pub(crate) source_url: &'static str,
    pub(crate) usage: Usage,
    pub(crate) thumbnail: Thumbnail,
    pub(crate) contact: Contact,
    pub(crate) registrations: Registrations,
}

#[derive(Serialize)]
pub(crate) struct Usage {
    pub(crate) users: ActiveUsers,
}

#[derive(Serialize)]
pub(crate) struct ActiveUsers {
    pub(crate) active_month: u64,
}

#[derive(Serialize)]
pub(crate) struct Thumbnail {
    pub(crate) url: String,
}

#[derive(Default, Serialize)]
pub(crate) struct Contact {
    email: &'static str,
    account: Null,
}

#[derive(Default, Serialize)]
pub(crate) struct Registrations {
    enabled: bool,
    approval_required: bool,
    message: Null,
}

#[derive(Serialize)]
pub(crate) struct Configuration {
    pub(crate) urls: Urls,
    pub(crate) translation: Translation,
    pub(crate) accounts: AccountLimits,
    pub(crate) statuses: StatusLimits,
    pub(crate) polls: PollLimits,
    pub(crate) media_attachments: MediaLimits,
}

#[derive(Serialize)]
pub(crate) struct Urls {
    pub(crate) streaming: String,
}

#[derive(Serialize)]
pub(crate) struct Translation {
    pub(crate) enabled: bool,
}

#[derive(Serialize)]
pub(crate) struct AccountLimits {
    pub(crate) max_featured_tags: usize,
    pub(crate) max_pinned_statuses: usize,
}

#[derive(Serialize)]
pub(crate) struct StatusLimits {
    pub(crate) max_characters: usize,
    pub(crate) max_media_attachments: usize,
    pub(crate) characters_reserved_per_url: usize,
}

/// Expirations are in seconds.
#[derive(Serialize)]
pub(crate) struct PollLimits {
    pub(crate) max_options: usize,
    pub(crate) max_characters_per_option: usize,
    pub(crate) min_expiration: u64,
    pub(crate) max_expiration: u64,
}

/// Sizes are in bytes, and matrix limits in pixels.
#[derive(Serialize)]
pub(crate) struct MediaLimits {
    pub(crate) supported_mime_types: &'static [&'static str],
    pub(crate) image_size_limit: u64,
    pub(crate) image_matrix_limit: u64,
    pub(crate) video_size_limit: u64,
    pub(crate) video_frame_rate_limit: u64,
    pub(crate) video_matrix_limit: u64,
}
