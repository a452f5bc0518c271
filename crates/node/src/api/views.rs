//! The JSON forms of items and threads, with the audience of those that are encrypted.

use std::ops::Deref;

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Target},
};
use ourspace_store::Hit;
use serde::Serialize;

use super::Snapshot;
use crate::{
    articles::Article,
    foreign::Network,
    polls::{self, PollView},
    read::ReadError,
    reply_policy::ReplyPolicy,
    view::ItemView,
};

/// An item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PostView {
    /// The item. In JSON, one from another network also has that `network`.
    #[serde(flatten, serialize_with = "with_network")]
    pub item: ItemView,
    /// The [label](crate::friends::Audience::label) of its audience, unless it is public.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audience: Option<String>,
    /// See [`Snapshot::awaits_relay`].
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaits_relay: bool,
}

fn with_network<S: serde::Serializer>(item: &ItemView, serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Labeled<'i> {
        #[serde(flatten)]
        item: &'i ItemView,
        #[serde(skip_serializing_if = "Option::is_none")]
        network: Option<Network>,
    }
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

/// An item with its extensions.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct PostDetails {
    /// The item.
    #[serde(flatten)]
    pub post: PostView,
    /// Its text, without the options of its poll.
    #[serde(skip)]
    pub text: String,
    /// Its poll.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub poll: Option<PollView>,
    /// Who may reply, unless everyone may.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replies: Option<ReplyPolicy>,
    /// Whether its author has pinned it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pinned: bool,
    /// Its fields as an article.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub article: Option<Article>,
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

    /// The JSON form of the posts of a page.
    pub fn views(&self, hits: &[Hit]) -> Result<Vec<PostView>, ReadError> {
        let view = |hit: &Hit| self.with_audience(ItemView::new(hit.account, &hit.item));
        hits.iter().map(view).collect()
    }

    /// The JSON form of an item, with its extensions.
    pub fn details(&self, account: Account, item: &Item) -> Result<PostDetails, ReadError> {
        Ok(PostDetails {
            post: self.with_audience(ItemView::new(account, item))?,
            text: polls::question(item).to_owned(),
            poll: self.poll(account, item)?,
            replies: Some(ReplyPolicy::of(item)).filter(|policy| *policy != ReplyPolicy::Everyone),
            pinned: self.is_pinned(account, item.id)?,
            article: Article::of(item),
        })
    }

    /// The same for the posts of a page.
    pub fn page_details(&self, hits: &[Hit]) -> Result<Vec<PostDetails>, ReadError> {
        hits.iter()
            .map(|hit| self.details(hit.account, &hit.item))
            .collect()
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
