//! Errors and rendering limits for applying changes to a feed.

use super::{render::UnknownRenderer, state::StateError};
use crate::{dag::cid::CidError, limits};

/// Limits on the rendering work for one change.
#[derive(Debug, Clone, Copy)]
pub struct Budget {
    /// Maximum number of pages.
    pub pages: usize,
    /// Maximum size in bytes of one page in one format.
    pub page_bytes: usize,
}

impl Budget {
    /// Unlimited, for the local account's feed.
    pub const OWN: Self = Self {
        pages: usize::MAX,
        page_bytes: usize::MAX,
    };
    /// Limits for followed feeds. Larger changes are fetched instead of rendered.
    pub const FOLLOWED: Self = Self {
        pages: limits::PAGES_TOUCHED,
        page_bytes: limits::PAGE_BYTES,
    };
}

/// An error applying a change. The state may be partially modified and must be rolled back.
#[derive(Debug, thiserror::Error)]
pub enum TreeError {
    /// The feed's storage failed.
    #[error(transparent)]
    State(#[from] StateError),
    /// An item needs an unknown renderer. Fetch the tree instead.
    #[error(transparent)]
    Renderer(#[from] UnknownRenderer),
    /// The change exceeds the budget. Fetch the tree instead.
    #[error("the change touches more than {} pages of {} bytes", .0.pages, .0.page_bytes)]
    Budget(Budget),
    /// A media path does not contain a CID.
    #[error("the path {path} does not contain a CID")]
    Path {
        /// The path.
        path: String,
        /// The parse error.
        source: CidError,
    },
}
