//! Public paths of earlier releases that have been moved or renamed. They keep old programs
//! compiling, and nothing in the workspace uses them.

pub(crate) mod root {
    pub use crate::{
        account::{access, apps, devices, phrases},
        blog::{articles, website},
        foreign::plain_text,
        home::{autostart, changes, disk, health, running},
        identity::{
            orphaned_posts, orphaned_posts as aside, recover, restore_guard,
            restore_guard as behind,
        },
        payments::{chains, names, warning},
        people::{contacts, feeds, friends, preview, starter_pack},
        publishing::{attach, compose, import, polls, publish, reply_policy, site, verify},
        reading::{item_ref, item_ref as which, read, sources, view},
        recovery::{backup, guardians, moves, repair, status},
        sync::{
            addresses, connectivity, discovery, follows, gittorrent, mirror, network, notices,
            replication_status, replication_status as reached, services, tor, webfeeds,
        },
    };
}

pub(crate) mod api {
    pub use crate::background::BackgroundCheck;
}

pub(crate) mod follows {
    pub use crate::sync::follows::{AccountOptions as Wish, options_of as wish_of};
}

pub(crate) mod webfeeds {
    pub use crate::sync::webfeeds::{WebFeedOptions as WebWish, options_of as wish_of};
}

pub(crate) mod network {
    pub use crate::sync::network::{
        Adapters as Parts, EventBus as Happenings, NodeEvent as Happened, ResolverKind as Way,
    };
}

pub(crate) mod notices {
    pub use crate::sync::notices::NoticeService as Mailroom;
}
