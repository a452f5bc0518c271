//! The data of a preview.

use std::{collections::BTreeMap, sync::Arc};

use bytes::Bytes;
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Profile},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::reading::view::ItemView;

/// The part of a feed that is fetched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Depth {
    /// The name and avatar, for a list of accounts. Only peers are asked, never the feed's web hosts.
    Profile,
    /// The profile and the newest posts.
    Posts,
    /// The same, and this post.
    Post(ItemId),
}

/// A preview could not be fetched.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum PreviewError {
    /// No daemon runs.
    #[error("the node is not running; start it with `ourspace`")]
    NotRunning,
    /// The user has blocked the account.
    #[error("you have blocked this account")]
    Blocked,
    /// No record was found.
    #[error(
        "could not find this account: it has published nothing, or no node that knows it is online"
    )]
    NotFound,
    /// A record was found, but no node that has the feed.
    #[error(
        "neither this account nor any of its followers is online; try again later, or follow it to keep trying"
    )]
    Unreachable,
    /// The feed is malformed, or too large for a preview.
    #[error("could not read this account's feed: {0}")]
    Invalid(String),
}

/// A small version of an image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// Its media type, which is one that browsers cannot run.
    pub mime: &'static str,
    /// The file.
    pub bytes: Bytes,
}

/// A preview.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    /// The profile.
    pub profile: Profile,
    /// The newest posts, newest first, and the one that was asked for.
    pub posts: Vec<Item>,
    /// Images by the path of their attachment.
    #[serde(skip)]
    pub images: BTreeMap<String, Image>,
}

/// The cache's entry for an account.
#[derive(Clone, Debug, Default)]
pub struct PreviewStatus {
    /// The parts that have arrived.
    pub preview: Option<Arc<Preview>>,
    /// Whether the posts were asked for, and not just the profile.
    pub wants_posts: bool,
    /// Whether more is on its way.
    pub loading: bool,
    /// The reason why the last fetch failed.
    pub error: Option<PreviewError>,
}

/// The JSON form of a preview.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PreviewView {
    /// The account.
    pub account: Account,
    /// The name that it shows; a plain claim.
    pub display_name: String,
    /// Its bio, in Markdown.
    pub bio: String,
    /// Up to 20 posts, newest first.
    pub items: Vec<ItemView>,
}
