//! Follows, mutes, blocks, bookmarks and notices.

pub(crate) mod circle;
pub(crate) mod deny;
pub(crate) mod expiry;
pub(crate) mod follows;
pub(crate) mod known_names;
pub(crate) mod marks;
pub(crate) mod notices;
pub(crate) mod senders;
pub(crate) mod suggestions;
pub(crate) mod thread_archive;
pub(crate) mod webfeed;
