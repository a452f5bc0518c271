//! Output shared by `ourspace post` and `ourspace edit`.

use ourspace_node::{compose, foreign::CopyView, view::item_url};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::{ItemId, Target},
    time::Millis,
};
use serde::Serialize;

/// A published item.
#[derive(Debug, Serialize)]
pub(crate) struct Posted {
    /// The author.
    pub(crate) account: Account,
    /// The ID within the author's feed.
    pub(crate) id: ItemId,
    /// The global identifier.
    uri: String,
    /// The path of its page in the feed's tree.
    url: String,
    /// The feed's root after publishing.
    root: Cid,
    /// Timestamp of that root's record.
    timestamp: Millis,
    /// Whether the feed changed.
    pub(crate) changed: bool,
    /// Warnings about its files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) warnings: Vec<String>,
    /// Its copies on other networks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) copies: Vec<CopyView>,
}

impl Posted {
    pub(crate) fn new(posted: compose::Posted) -> Self {
        let compose::Posted {
            account,
            id,
            published,
        } = posted;
        Self {
            account,
            id,
            uri: Target::Item(account, id).to_string(),
            url: item_url(id),
            warnings: Vec::new(),
            copies: Vec::new(),
            root: published.root,
            timestamp: published.timestamp,
            changed: published.changed,
        }
    }
}
