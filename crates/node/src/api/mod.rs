//! The node's API: the one handle behind the CLI, the HTTP API and the web app.
//!
//! A [`Node`] makes changes and wakes the [`Daemon`] itself. Reads go through a [`Snapshot`],
//! which applies mutes and subscribed block lists to every timeline, thread, profile, search and
//! notification list, and adds the friends-only posts that were decrypted. [`FollowTarget`] parses what a user typed.
//!
//! Each feature has a handle, such as [`Node::friends`]. Plain methods block, so async callers use `spawn_blocking`.
//! An `async` method never blocks its caller.

mod access;
mod alert_subjects;
mod apps;
mod articles;
mod calls;
mod chats;
pub(crate) mod communities;
mod composer;
mod connections;
mod contacts;
mod conversation_events;
mod conversations;
mod delivery;
mod demo;
mod details;
mod directory;
mod display_names;
mod encryption;
mod events;
mod export;
mod feed_timelines;
mod feeds;
mod follows;
mod foreign_fetch;
pub(crate) mod foreign_people;
mod foreign_posts;
mod friends;
mod gate;
mod gittorrent;
mod group_obstacles;
mod held;
mod hosted_sites;
mod hosting;
mod hosts;
mod import;
mod messages;
mod mirror_calls;
mod mirror_restore;
mod moderation;
mod mute_rules;
mod names;
mod nostr;
mod notifications;
mod numeric_ids;
mod operator;
mod options;
mod own_feed;
mod payment_notices;
mod payment_steps;
mod payments;
mod people;
pub(crate) mod phone_alerts;
mod phone_link;
mod phrases;
mod pins;
mod podcast;
mod posts;
mod preferences;
mod private;
mod problems;
mod public;
mod public_server;
mod read_position;
mod recovery;
mod responses;
mod search_query;
pub mod settings;
mod starter_packs;
mod suggestions;
mod target;
mod timeline_options;
mod timelines;
mod tokens;
mod tor;
mod views;
pub(crate) mod website;
mod website_urls;

pub use self::{
    calls::CallRequest,
    hosted_sites::{HostedPage, HostedSites},
    mirror_restore::{MirrorRestore, NodeRunner},
    operator::Operator,
    phone_link::{PhoneLinkView, join_by_link},
};
pub use crate::people::events::EventError;
pub use crate::{
    handle::{
        Access, AddressBook, Alerts, Apps, Articles, Calls, Chats, Communities, CustomFeeds,
        Devices, Directory, Friends, Gate, HeldItems, Hosts, Invitations, Messages, Mirror,
        Moderation, Names, Node, NostrAccount, NumericIds, OtherNetworks, OwnFeed, Payments,
        PendingPhrases, PhoneLink, Recovery, Site, Tokens,
        daemon::{Daemon, NetworkView, PeerView, Wake},
        snapshot::Snapshot,
    },
    identity::vault::VaultState,
    invitations::{
        InvitationError, InvitationState, InvitationView, LinkOptions, LinkRequest, NewInvitation,
        OpenLink,
    },
    publishing::clearance::Clearance,
};
pub use composer::{Composer, PostOptions};
pub use conversation_events::{ConversationEvent, Occurrence};
pub use conversations::{ConversationChange, MessageChange};
pub use details::{
    Author, Counts, NotificationDetails, OwnReactions, PostDetails, ReplyDetails, ThreadDetails,
};
pub use display_names::{Among, DisplayNameError, NameQuery, may_imitate};
pub(crate) use events::CountRate;
pub use events::{EventView, Guest, GuestCounts};
pub use export::KeepError;
pub use follows::{FollowOptions, Followed, FollowsError};
pub use gate::{Intent, Sent};
pub use held::{HeldError, HeldItem, HeldView};
pub use import::{Imported, ReviewedImport};
pub use messages::{Addressee, FileOptions};
pub use moderation::ModerationError;
pub use mute_rules::{MuteKind, MuteRule};
pub use names::{ClaimError, NamedInvite, NamedProfile};
pub use notifications::Notification;
pub use numeric_ids::{Authors, Entity, IdRange, Unnumbered};
pub use options::{Preferences, PreferencesChange};
pub use ourspace_store::{
    Bookmark, Circle, Cursor, Follow, Hit, KeptFile, Muted, SearchCursor, StoreError, Suggestion,
    Timeline, WebFeed,
};
pub use payment_notices::NotedPayment;
pub use podcast::PodcastFiles;
pub use posts::{Reaction, ReactionError};
pub use private::EncryptedFile;
pub use problems::AccountProblem;
pub use public::{Content, FindError, Found, PublicFiles, Resource};
pub use public_server::PublicServerView;
pub use read_position::{ReadPosition, Visit};
pub use responses::{Reactor, Reactors, VoteError};
pub use starter_packs::{PackError, SharedPack};
pub use suggestions::{LookError, NamedAccount, SuggestedAccount, SuggestionGroup};
pub use target::{FollowTarget, TargetError, Who};
pub use timeline_options::TimelineOptions;
pub use timelines::AccountQuery;
pub use tokens::{Scope, Scopes, Token, TokenView};
pub use views::{PostView, Reply, Thread};
pub use website::{WebLinks, WebsiteFiles};

pub use crate::people::moderation::{
    block_lists::{Listing, Subject},
    lists::{LIST_MEMBERS, LIST_NAME_CHARS, LIST_NOT_RENAMED, Lists},
};
