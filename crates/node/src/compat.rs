//! Public paths of release 0.1.0 that have been renamed. They keep old programs compiling, and
//! nothing in this crate uses them.

pub(crate) mod root {
    pub use crate::{
        item_ref as which, orphaned_posts as aside, replication_status as reached,
        restore_guard as behind,
    };
}

pub(crate) mod follows {
    pub use crate::follows::{AccountOptions as Wish, options_of as wish_of};
}

pub(crate) mod webfeeds {
    pub use crate::webfeeds::{WebFeedOptions as WebWish, options_of as wish_of};
}

pub(crate) mod network {
    pub use crate::network::{
        Adapters as Parts, EventBus as Happenings, NodeEvent as Happened, ResolverKind as Way,
    };
}

pub(crate) mod notices {
    pub use crate::notices::NoticeService as Mailroom;
}
