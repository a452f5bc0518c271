//! The JSON forms of items and threads, with the audience of those that are encrypted.

use std::ops::Deref;

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::Snapshot;
use crate::{
    foreign::Network,
    reading::{read::ReadError, view::ItemView},
};

/// An item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PostView {
    /// The item. In JSON, one from another network also has that `network`.
    #[serde(flatten, serialize_with = "with_network")]
    #[schemars(with = "Labeled<'_>")]
    pub item: ItemView,
    /// Present if the item is end-to-end encrypted: `friends`, the name of one of your groups, or
    /// `group` for some of its author's friends. An item in a community has `community:ID`, and is
    /// encrypted only if that is private. Such an item has no page at `url`. Another
    /// network's post that is not public has `followers` or `mentioned`, and is not encrypted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// Present on your encrypted reply or like until the thread's author has passed it on to the
    /// rest of the audience.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_relay: bool,
}

#[derive(Serialize, JsonSchema)]
struct Labeled<'i> {
    #[serde(flatten)]
    item: &'i ItemView,
    /// Present if the item is from another network. Its account is then a placeholder, and its
    /// files have the size 0 and a nominal type.
    #[serde(skip_serializing_if = "Option::is_none")]
    network: Option<Network>,
}

fn with_network<S: serde::Serializer>(item: &ItemView, serializer: S) -> Result<S::Ok, S::Error> {
    Labeled {
        item,
        network: Network::of(item.account),
    }
    .serialize(serializer)
}

impl Deref for PostView {
    type Target = ItemView;

    fn deref(&self) -> &ItemView {
        &self.item
    }
}

/// A thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Thread {
    /// Its first post.
    pub root: Target,
    /// That post, if it is stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub item: Option<PostView>,
    /// The replies, each below its parent.
    pub replies: Vec<Reply>,
}

/// A reply in a thread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Reply {
    /// Its depth: 1 for a reply to the first post.
    pub depth: usize,
    /// Whether its author is in the network of the thread's author.
    pub near: bool,
    /// The reply.
    pub item: PostView,
}

impl Snapshot<'_> {
    /// The JSON form of an item, if it is stored.
    pub fn view(&self, account: Account, id: ItemId) -> Result<Option<PostView>, ReadError> {
        let item = self.item(account, id)?;
        item.map(|item| self.with_audience(ItemView::new(account, &item)))
            .transpose()
    }

    pub(super) fn with_audience(&self, item: ItemView) -> Result<PostView, ReadError> {
        let audience = self.audience(item.account, item.id)?;
        let mut audience = audience.map(|audience| audience.label().to_owned());
        if Network::of(item.account).is_some()
            && let Some(stored) = self.item(item.account, item.id)?
        {
            audience = Self::restriction(item.account, &stored).map(str::to_owned);
        }
        let awaits_relay = self.awaits_relay(item.account, item.id)?;
        Ok(PostView {
            item,
            audience,
            awaits_relay,
        })
    }
}
