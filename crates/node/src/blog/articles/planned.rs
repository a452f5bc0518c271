//! A scheduled post. It is stored as a draft, so it has the safeguards of a scheduled article.

use ourspace_protocol::feed::model::{Labels, Target};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    foreign::Network,
    publishing::{compose::Relation, polls::Poll},
};

/// What a scheduled post has besides the title, the text and the reply limit of its draft.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PlannedPost {
    /// `public`, `friends` or a group's name.
    pub audience: String,
    /// The group itself, since its name can pass to another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<String>")]
    pub(crate) audience_id: Option<ourspace_e2ee::message::AudienceId>,
    /// The texts of the further posts of its thread.
    pub thread: Vec<String>,
    /// The alt text of each file.
    pub alts: Vec<String>,
    pub(crate) quote: Option<Target>,
    /// The post that it answers. Only a draft that was stored by 0.5.0 can be a reply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) reply: Option<Target>,
    #[schemars(with = "serde_json::Value")]
    pub(crate) labels: Labels,
    /// Its `ends` counts from publication.
    #[schemars(with = "serde_json::Value")]
    pub(crate) poll: Option<Poll>,
    pub(crate) also: Vec<Network>,
    /// The link card, as in the item's `more`.
    pub(crate) card: Option<String>,
    pub(crate) no_card: bool,
}

ourspace_store::redacted_debug!(PlannedPost);

impl PlannedPost {
    /// The options of its poll, if it has one.
    #[must_use]
    pub fn poll_options(&self) -> &[String] {
        self.poll.as_ref().map_or(&[], |poll| &poll.options)
    }

    /// The post's audience and relation, as a composer takes them.
    pub(crate) fn destination(&self) -> (Option<&str>, Relation) {
        match (self.reply.clone(), self.quote.clone()) {
            (Some(parent), _) => (None, Relation::Reply(parent)),
            (None, quote) => (
                Some(&self.audience),
                quote.map_or(Relation::Post, Relation::Quote),
            ),
        }
    }
}
