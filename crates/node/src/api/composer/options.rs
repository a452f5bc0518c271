//! The choices beside a post's text, which every front end offers.

use super::{Composer, ForeignError, FriendError, Network, Poll, PublishError, ReplyPolicy};

#[derive(Clone, Debug, Default)]
pub struct PostOptions {
    /// The networks to cross-post to.
    pub also: Vec<Network>,
    /// Whether its copy on Bluesky has no link card.
    pub no_card: bool,
    pub poll: Option<Poll>,
    pub replies: ReplyPolicy,
    /// The texts of further posts, each a reply to the one before.
    pub thread: Vec<String>,
}

impl Composer<'_> {
    /// Checks and applies the options.
    pub fn with_options<E>(mut self, options: PostOptions) -> Result<Self, E>
    where
        E: From<ForeignError> + From<PublishError> + From<FriendError>,
    {
        self.also(&options.also)?;
        self.copying.no_card = options.no_card;
        self.configure(options.poll, options.replies)?;
        self.continue_with(options.thread)?;
        Ok(self)
    }
}
