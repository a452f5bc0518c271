//! The protocol's size, count and time limits.
//!
//! These are normative: the chapters in `spec/` cite them, and test vectors cover both sides of
//! each.

use crate::time::Millis;

/// Maximum encoded size of a record with its grant. Fits a BEP 44 item (1,000 bytes bencoded) and
/// any datagram.
pub const RECORD_BYTES: usize = 996;
/// Maximum parents per record.
pub const PARENTS: usize = 4;
/// Maximum locations per record.
pub const LOCATIONS: usize = 6;
/// Maximum size of a location.
pub const LOCATION_BYTES: usize = 128;
/// Maximum size of a grant's scope.
pub const SCOPE_BYTES: usize = 64;
/// Maximum grant lifetime: two years of 366 days.
pub const GRANT_LIFE: Millis = 2 * 366 * 24 * 60 * 60 * 1000;
/// How far ahead of the reader's clock a record may be: five minutes.
pub const CLOCK_SKEW: Millis = 5 * 60 * 1000;
/// Maximum signers that a resolver tracks per account.
pub const SIGNERS: usize = 8;
/// Maximum size of a delta. Larger changes are distributed only as a tree.
pub const DELTA_BYTES: usize = 16 * 1024;
/// Maximum size of a page that a follower renders instead of fetching.
pub const PAGE_BYTES: usize = 512 * 1024;
/// Maximum pages per delta that a follower renders instead of fetching.
pub const PAGES_TOUCHED: usize = 64;

/// Maximum size of an item's Markdown text.
pub const TEXT_BYTES: usize = 128 * 1024;
/// Maximum size of a title, content warning, name or label.
pub const LINE_BYTES: usize = 512;
/// Maximum size of an attachment's alt text.
pub const ALT_BYTES: usize = 4 * 1024;
/// Maximum size of a URL.
pub const URL_BYTES: usize = 2 * 1024;
/// Maximum tags per item.
pub const TAGS: usize = 64;
/// Maximum size of a tag.
pub const TAG_BYTES: usize = 128;
/// Maximum mentions per item.
pub const MENTIONS: usize = 64;
/// Maximum attachments per item.
pub const ATTACHMENTS: usize = 32;
/// Maximum size variants per attachment.
pub const VARIANTS: usize = 8;
/// Maximum older versions retained per item.
pub const OLDER_VERSIONS: usize = 7;
/// Maximum public follows (accounts and web feeds). The most recently written entries are kept.
pub const FOLLOWS: usize = 10_000;
/// Maximum entries in each profile list (links, payments, names).
pub const PROFILE_LIST: usize = 32;
/// Maximum extension fields per item or profile.
pub const MORE_ENTRIES: usize = 16;
/// Maximum size of an extension field's name.
pub const MORE_NAME_BYTES: usize = 64;
/// Maximum size of an extension field's value.
pub const MORE_BYTES: usize = 4 * 1024;
/// Maximum size of a profile's Markdown bio.
pub const BIO_BYTES: usize = 8 * 1024;
/// Minimum items in `feed.json`, if the feed has that many.
pub const LIVE_ITEMS: usize = 50;
/// Maximum items per page. A full page closes even without a content-defined boundary.
pub const PAGE_ITEMS: usize = 256;
/// Maximum page weight; a page closes before an item that would exceed it. An item weighs 256 plus
/// the bytes of its text, title, warning, tags and extension fields. Each attachment adds 256 plus
/// the bytes of its alt text and title.
pub const PAGE_WEIGHT: usize = 192 * 1024;

/// Maximum block size, as supported by Bitswap and gateways.
pub const BLOCK_BYTES: usize = 2 * 1024 * 1024;
/// Maximum links per block.
pub const BLOCK_LINKS: usize = 16_384;
/// Maximum cumulative size in a link: 2^53 - 1, JavaScript's largest safe integer.
pub const TSIZE: u64 = (1 << 53) - 1;
/// File chunk size (profile `unixfs-v1-2025`).
pub const CHUNK_BYTES: usize = 1024 * 1024;
/// Maximum links per inner file node (profile `unixfs-v1-2025`).
pub const FILE_LINKS: usize = 1024;
/// Block size above which a directory is sharded (profile `unixfs-v1-2025`).
pub const DIRECTORY_BYTES: usize = 256 * 1024;
/// Maximum size of a directory entry's name.
pub const NAME_BYTES: usize = 255;
/// Maximum components per path.
pub const PATH_DEPTH: usize = 16;
/// Maximum entries per directory.
pub const DIRECTORY_ENTRIES: usize = 8_000_000;

/// Maximum size of a like's emoji or a vote's choice.
pub const VALUE_BYTES: usize = 256;
/// Maximum width or height of an image or video.
pub const PIXELS: u32 = 1_000_000;
/// The largest integer that every JSON parser represents exactly: 2^53 - 1.
pub const EXACT_NUMBER: u64 = (1 << 53) - 1;
/// Maximum size of a feed's JSON file, checked before parsing. Files within the other limits are
/// smaller.
pub const JSON_BYTES: usize = 32 * 1024 * 1024;

/// Maximum size of a `/ourspace/peer/1` message: a record, a delta and headroom.
pub const FRAME_BYTES: usize = 32 * 1024;
/// Maximum topics per message.
pub const TOPICS_AT_ONCE: usize = 1024;
/// Maximum accounts per request.
pub const ACCOUNTS_AT_ONCE: usize = 256;
/// Maximum size of a node's agent string (program name and version).
pub const AGENT_BYTES: usize = 64;
/// Maximum size of an account's DHT entry, which has one record per signer.
pub const ROW_BYTES: usize = SIGNERS * (RECORD_BYTES + 8) + 8;

/// Maximum notices per mailbox.
pub const MAILBOX: usize = 2_000;
/// Mailbox capacity shared by senders outside the account's network: one eighth.
pub const MAILBOX_STRANGERS: usize = MAILBOX / 8;
/// Number of a node's own notices per mailbox that other senders cannot evict.
pub const MAILBOX_OWN: usize = 256;
/// Maximum total size of the notices that a node holds for other accounts.
pub const MAILBOXES_BYTES: u64 = 256 * 1024 * 1024;
/// Lifetime of a notice from signing: 30 days.
pub const NOTICE_LIFE: Millis = 30 * 24 * 60 * 60 * 1000;
/// Number of hash buckets for mailbox reconciliation.
pub const MAILBOX_PARTS: usize = 16;
/// Maximum mailboxes per message.
pub const MAILBOXES_AT_ONCE: usize = 512;
