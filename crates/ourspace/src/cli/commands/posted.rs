//! Output shared by `ourspace post` and `ourspace edit`.

use ourspace_node::{foreign::CopyView, publishing::compose, reading::view::item_url};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::{ItemId, Target},
    time::Millis,
};
use schemars::JsonSchema;
use serde::Serialize;

/// A published item.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Posted {
    /// The account whose feed they were in (EIP-55).
    pub(crate) account: Account,
    /// The ID within the author's feed.
    pub(crate) id: ItemId,
    /// The item's link, valid in any feed.
    #[schemars(pattern("^ourspace:0x[0-9a-fA-F]{40}/[a-z2-7]{16}$"))]
    uri: String,
    /// The path of its page in the feed's tree.
    #[schemars(pattern("^posts/[a-z2-7]{16}/$"))]
    url: String,
    /// The feed's root after publishing.
    root: Cid,
    /// When that version of the feed was signed, in Unix milliseconds.
    timestamp: Millis,
    /// Whether anything changed; true for a new item.
    pub(crate) changed: bool,
    /// Why readers may not see a file as its author does, such as a codec that some browsers cannot
    /// play. Absent if there are none.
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
