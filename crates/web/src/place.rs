//! What the app and the API work with.

use std::sync::Arc;

use ourspace_node::{
    Home,
    connectivity::Invite,
    network::{Happened, Happenings},
};
use ourspace_protocol::account::Account;

use crate::{advice::Lists, around::Around, door::Door, moving::Moving, site::Site};

/// A home, the program around it, and the door in front of it.
pub(crate) struct Place {
    pub(crate) site: Arc<Site>,
    pub(crate) around: Arc<dyn Around>,
    pub(crate) door: Door,
    /// Moderation lists that were read.
    pub(crate) lists: Lists,
    /// What is packed or taken in.
    pub(crate) moving: Moving,
}

impl Place {
    pub(crate) fn home(&self) -> &Arc<Home> {
        self.site.home()
    }

    /// All that has changed in the node until now.
    pub(crate) fn mark(&self) -> String {
        let mark = self.around.happened().map(Happenings::mark);
        mark.unwrap_or_default()
    }

    /// Tells pages that are open to look anew, after something that is nobody's news: what was read or muted.
    pub(crate) fn looks_different(&self) {
        if let Some(happened) = self.around.happened() {
            happened.tell(Happened::Notices(self.own()));
        }
    }

    /// The link to this account by its node's current addresses.
    pub(crate) async fn invite(&self) -> Invite {
        // Reachability first: the link then has at least the addresses that it promises.
        let reach = self.around.connectivity().await.reach;
        let link = self.around.network().await.map(|network| network.link);
        Invite::new(
            link.unwrap_or_else(|| format!("ourspace:{}", self.own())),
            reach,
        )
    }

    pub(crate) fn own(&self) -> Account {
        self.site.account()
    }
}
