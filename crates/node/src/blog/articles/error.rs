//! Why an article was not saved or published.

use ourspace_protocol::feed::{model::ItemId, state::StateError};
use ourspace_store::StoreError;

use crate::{
    publishing::{attach::AttachError, publish::PublishError},
    reading::read::ReadError,
};

pub(crate) type Result<T> = std::result::Result<T, ArticleError>;

/// An article was not saved or published. Its draft is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum ArticleError {
    /// There is neither a draft nor an article with this ID.
    #[error("there is no such draft or article")]
    NotFound,
    /// It has no title.
    #[error("an article needs a title")]
    Untitled,
    /// Another article has this slug.
    #[error("the slug \"{0}\" is already used by article {1}; choose another slug")]
    SlugTaken(String, ItemId),
    /// The published article has changed since the draft was started.
    #[error(
        "this article was changed elsewhere after you started editing; publish again to replace that version, which stays in the edit history"
    )]
    Conflict,
    /// The scheduled time is not in the future.
    #[error("the scheduled time has passed; choose a later one, or publish now")]
    Past,
    /// The text names an image that the draft lacks.
    #[error("the image {0:?} is missing; add it again, or remove it from the text")]
    MissingImage(String),
    /// Anything else that the user can correct.
    #[error("{0}")]
    Invalid(String),
    #[error(transparent)]
    Attach(#[from] AttachError),
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl From<StoreError> for ArticleError {
    fn from(error: StoreError) -> Self {
        Self::Publish(error.into())
    }
}

impl From<StateError> for ArticleError {
    fn from(error: StateError) -> Self {
        Self::Read(error.into())
    }
}

impl From<crate::people::friends::FriendError> for ArticleError {
    fn from(error: crate::people::friends::FriendError) -> Self {
        Self::Publish(error.into())
    }
}
