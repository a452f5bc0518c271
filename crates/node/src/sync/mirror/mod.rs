//! Mirrors followed feeds, storing them exactly as their authors signed them.
//!
//! ```text
//! take   adds records to a followed account's heads; reports which trees to fetch
//! apply  applies a record's delta: computes the new tree and compares roots, fetches nothing
//! fetch  downloads the new parts of a tree over any block session, newest items first
//! media  downloads the feed's images, audio and video, newest first, within the quota
//! merge  merges another device's feed of the user's account into the local one
//! ```
//!
//! Remote data is untrusted: records arrive verified, every block is checked against its CID and
//! every value against the format rules, and all sizes and counts are bounded. Progress is durable,
//! so an interrupted sync resumes. This module has no sockets, clock or tasks: the caller supplies
//! sessions and the time, and receives progress reports.
//!
//! Each batch of a fetch is one transaction. `reading::sources` parses the files, as it does for
//! import, verify and export. `large` downloads into a file that survives restarts
//! (`store::blobs::partial`, decision 0033), and `home::disk` decides how much of the disk may be
//! filled.
//!
//! When an account has several devices, followers show the union of their versions, store the files
//! that differ as signed (`signed`), and rebuild a merged tree from what they have (`rebuild`). A
//! revocation names the feed that survives. Followers keep the older feed until that one is
//! downloaded, and a remaining device reapplies its own changes on top (`rebase`).
//! `identity::orphaned_posts` saves the dropped posts to a folder.

mod apply;
mod batch;
mod disk_problem;
mod error;
mod fetch;
mod guarded;
mod index;
mod large;
pub(super) mod late;
mod lost;
mod media;
mod media_state;
mod own;
pub(crate) mod partial;
mod past;
mod pause;
mod peer_blocks;
mod pieces;
mod pool;
mod purge;
mod quotas;
mod rebase;
mod rebuild;
mod records;
mod reservation;
mod serve;
mod signed;
mod space;
pub(crate) mod text_limit;
mod view;

pub(crate) use apply::apply_changes;
pub use apply::{Applied, apply};
pub use batch::{Batch, commit};
pub use disk_problem::DiskProblem;
pub use error::MirrorError;
pub use fetch::{Fetched, Fetcher, Progress, fetch};
pub use index::index_pages;
pub use media::{MediaDone, media};
pub use media_state::{is_missing, names_no_media, wants_media};
pub use own::{Merged, merge};
pub(crate) use pause::is_paused;
pub use pause::pause;
pub use peer_blocks::PeerBlocks;
pub(crate) use pieces::{piece, pieces};
pub use purge::{Purge, purge, unpurge};
pub use quotas::Quotas;
pub use rebuild::rebuild;
pub use records::{Taken, take, wanted};
pub(crate) use records::{lacks_own_head, stored_heads};
pub(crate) use reservation::Reservation;
pub use serve::Served;
pub(crate) use serve::{feed_block, post_block};
pub(crate) use space::{Space, evict_to_quota};
pub use space::{evict, has_room_again, limit};
pub use view::{MediaView, MirrorView, MirrorsView, StateView, mirrors, mirrors_of};
