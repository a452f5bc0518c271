//! Items with all that a client needs to show them.

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind, Target},
};
use ourspace_store::Hit;
use schemars::JsonSchema;
use serde::Serialize;

use super::{EventView, Notification, PostView, Snapshot, Thread};
use crate::{
    blog::articles::Article,
    communities::InCommunity,
    publishing::{events, polls::PollView, reply_policy::ReplyPolicy},
    reading::{
        read::{self, ReadError},
        view::ItemView,
    },
};

/// An item with its extensions.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct PostDetails {
    /// The item.
    #[serde(flatten)]
    pub post: PostView,
    /// Its text, without the summary of its event or the options of its poll.
    #[serde(skip)]
    pub text: String,
    /// Its poll, with the votes that this node knows of.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub poll: Option<PollView>,
    /// The community that it is in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub community: Option<InCommunity>,
    /// Its time, place and state, if it is an event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<EventView>,
    /// Who may reply, unless everyone may.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replies: Option<ReplyPolicy>,
    /// Whether its author has pinned it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pinned: bool,
    /// Its fields as an article.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub article: Option<Article>,

    /// Its author. This and the next three fields are absent in previews.
    pub author: Author,
    /// The responses that this node knows of.
    pub counts: Counts,
    /// The user's own reactions.
    pub viewer: OwnReactions,
    /// The post that it reposts or quotes, if that is stored. It has no `original` itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub original: Option<Box<Self>>,
}

/// The author of an item.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct Author {
    /// The account.
    pub account: Account,
    /// Its display name; may be empty.
    pub display_name: String,
    /// Its verified name, or its handle on another network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub handle: Option<String>,
    /// The path of its avatar, like the `url` of an attachment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub avatar: Option<String>,
}

/// The numbers of responses to an item.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
pub struct Counts {
    /// Direct replies.
    pub replies: u64,
    /// Reposts and quotes.
    pub reposts: u64,
    /// Accounts that like it.
    pub likes: u64,
}

/// The user's reactions to an item.
#[derive(Clone, Copy, Debug, Serialize, JsonSchema)]
pub struct OwnReactions {
    /// The ID of their like. Delete that item to undo it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub like: Option<ItemId>,
    /// The ID of their repost.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repost: Option<ItemId>,
    /// Whether they have bookmarked it.
    pub bookmarked: bool,
}

/// A [`Thread`] with the details of its items.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ThreadDetails {
    /// The thread's first item.
    root: Target,
    /// That post, if it is stored.
    #[serde(skip_serializing_if = "Option::is_none")]
    item: Option<PostDetails>,
    /// Replies, each after its parent: accounts close to the thread's author first, then by date.
    replies: Vec<ReplyDetails>,
    /// Whether replies are left out, because there are more than 2,000. Strangers' are left out first.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    truncated: bool,
}

/// A reply in a thread.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ReplyDetails {
    /// Its depth: 1 for a reply to the first post.
    #[schemars(range(min = 1))]
    depth: usize,
    /// Whether its author is within two hops of the public follows of the thread's author.
    near: bool,
    /// The reply.
    item: PostDetails,
}

/// A [`Notification`] with the details of its item.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct NotificationDetails {
    #[serde(flatten)]
    notification: Notification,
    /// The other account's item; a follow has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    item: Option<PostDetails>,
}

impl Snapshot<'_> {
    /// The JSON form of an item, with its details.
    pub fn details(&self, account: Account, item: &Item) -> Result<PostDetails, ReadError> {
        let mut details = self.own_details(account, item)?;
        if let (Kind::Repost | Kind::Quote, Some(&Target::Item(author, id))) =
            (item.kind, item.about.as_ref().map(|about| &about.target))
            && let Some(original) = self.item(author, id)?
            && !self.hides(author, &original)?
        {
            details.original = Some(Box::new(self.own_details(author, &original)?));
        }
        Ok(details)
    }

    fn own_details(&self, account: Account, item: &Item) -> Result<PostDetails, ReadError> {
        let profile = self.profile(account)?;
        let reactions = self.reactions((account, item.id))?;
        let verified = self
            .verified_name(account, &profile)?
            .map(|name| name.to_string());
        Ok(PostDetails {
            post: self.with_audience(ItemView::new(account, item))?,
            text: events::own_text(item).to_owned(),
            community: self.community_of((account, item.id))?,
            event: self.event(account, item)?,
            poll: self.poll(account, item)?,
            replies: Some(ReplyPolicy::of(item)).filter(|policy| *policy != ReplyPolicy::Everyone),
            pinned: self.is_pinned(account, item.id)?,
            article: Article::of(item),
            author: Author {
                account,
                display_name: read::name(&self.reader, account)?,
                handle: self
                    .foreign_person(account)?
                    .map(|person| person.handle)
                    .or(verified),
                avatar: profile.avatar.value.map(|image| image.file.path),
            },
            counts: Counts {
                replies: reactions.replies,
                reposts: reactions.passed_on,
                likes: reactions.likes,
            },
            viewer: OwnReactions {
                like: reactions.own_like,
                repost: reactions.own_repost,
                bookmarked: self.is_bookmarked(account, item.id)?,
            },
            original: None,
        })
    }

    /// The details of an item, if it is stored.
    pub fn details_of(
        &self,
        account: Account,
        id: ItemId,
    ) -> Result<Option<PostDetails>, ReadError> {
        self.item(account, id)?
            .map(|item| self.details(account, &item))
            .transpose()
    }

    /// The details of each post on a page.
    pub fn page_details(&self, hits: &[Hit]) -> Result<Vec<PostDetails>, ReadError> {
        hits.iter()
            .map(|hit| self.details(hit.account, &hit.item))
            .collect()
    }

    /// The details of the [upcoming events](Self::upcoming_events).
    pub fn upcoming_event_details(&self) -> Result<Vec<PostDetails>, ReadError> {
        let all = self.upcoming_events()?;
        all.iter()
            .map(|(organizer, item)| self.details(*organizer, item))
            .collect()
    }

    /// The details of a thread's posts.
    pub fn thread_details(&self, thread: &Thread) -> Result<ThreadDetails, ReadError> {
        let mut replies = Vec::new();
        for reply in &thread.replies {
            replies.extend(
                self.details_of(reply.item.account, reply.item.id)?
                    .map(|item| ReplyDetails {
                        depth: reply.depth,
                        near: reply.near,
                        item,
                    }),
            );
        }
        let item = thread
            .item
            .as_ref()
            .map_or(Ok(None), |item| self.details_of(item.account, item.id))?;
        Ok(ThreadDetails {
            truncated: self.is_thread_truncated(&thread.root)?,
            root: thread.root.clone(),
            item,
            replies,
        })
    }

    /// The details of each notification.
    pub fn notification_details(
        &self,
        all: Vec<Notification>,
    ) -> Result<Vec<NotificationDetails>, ReadError> {
        all.into_iter()
            .map(|mut notification| {
                let item = notification
                    .item
                    .as_ref()
                    .map_or(Ok(None), |item| self.details_of(item.account, item.id))?;
                notification.item.take_if(|_| item.is_some());
                Ok(NotificationDetails { notification, item })
            })
            .collect()
    }
}
