//! Communities (spec 19), and the logs of groups (spec 16). The rules are in `e2ee::community`, and the entry points in `api::communities`.
//!
//! ```text
//! membership   the user's part in one: their pass, and their choices
//! ledger       stores the entries that count, and judges them again when the state changes
//! items        shows a community's items beside the decrypted ones, so threads, polls and search work unchanged
//! editor       signs the user's entries
//! entering     founds one, or joins it
//! posting      the user's items
//! moderation   a moderator's decisions
//! revocations  ends links and revoked devices
//! succession   what a successor can inherit, and how it takes that
//! parents      whether a chat's member is in its community
//! keys         publishes, shares and replaces the keys of a private one
//! secrets      a device's prekeys and message keys in a group
//! groups       what a group's log adds: messages, its owner, invitations, and the conversion of old groups
//! large_files  a holder's part in their upload
//! transfers    the parts of large files that have arrived so far
//! holders      the peers that keep a community
//! progress     how far each of those is synced
//! paging       cuts entries into pages
//! readers      access control for reads
//! serve        a holder's answers
//! page         a mirror's web page of one
//! view         what the frontends show
//! ```

pub(crate) mod editor;
pub(crate) mod entering;
mod error;
pub(crate) mod groups;
pub(crate) mod holders;
pub(crate) mod items;
pub(crate) mod keys;
mod large_files;
pub(crate) mod ledger;
pub(crate) mod membership;
pub(crate) mod moderation;
pub mod page;
pub(crate) mod paging;
pub(crate) mod parents;
mod posting;
pub(crate) mod progress;
pub(crate) mod readers;
mod revocations;
pub(crate) mod secrets;
pub(crate) mod serve;
pub(crate) mod succession;
pub(crate) mod transfers;
pub(crate) mod view;

pub use editor::CommunityOptions;
pub use error::CommunityError;
pub use membership::{NotificationLevel, audience, of_audience};
pub use moderation::{CommunityChange, Decision};
pub use view::{
    ChatEntry, ChildChat, CommunityMember, CommunityView, InCommunity, MemberState, PostingMode,
};
