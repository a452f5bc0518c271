//! The settings behind [`CatchUp`](super::CatchUp). `cargo xtask tidy` keeps their names in this file.

use ourspace_protocol::time::Millis;

/// Present from a restore until the search for newer posts has ended.
pub(super) const BEHIND: &str = "node.behind";
/// Present from the detection of a copy until it has caught up.
pub(super) const COPIED: &str = "node.copied";
/// The timestamp of the last fork of a copy that is in use beside this one.
pub(super) const RIVAL: &str = "node.rival";
/// Present from a restore or a copy until the feed has synced, with the devices that were known then.
pub(super) const UNSYNCED: &str = "node.unsynced";
/// Present while the friend list is stale, with the memberships that the user has confirmed since.
pub(super) const STALE: &str = "friends.stale";
/// The last epoch in which this device can decrypt all changes to the list; null if only the user can
/// confirm it.
pub(super) const COMPLETE: &str = "friends.complete";

/// A new fork within this time of a merged one means that both copies are in use.
pub(super) const RIVAL_WINDOW: Millis = 3_600_000;
