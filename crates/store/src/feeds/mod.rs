//! Feeds: records, trees, mirrors, timelines and threads.

pub(crate) mod authored;
mod guarded;
pub(crate) mod late_versions;
pub(crate) mod lost_versions;
pub(crate) mod media;
pub(crate) mod mirror;
pub(crate) mod records;
pub(crate) mod renewal;
pub(crate) mod served;
pub(crate) mod thread;
pub(crate) mod timeline;
pub(crate) mod tree;
