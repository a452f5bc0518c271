//! The state of the composer.

use ourspace_node::{communities::InCommunity, foreign::Network};

/// What was typed into the composer, and the choices that it offers.
#[derive(Clone, Debug, Default)]
pub(super) struct Typed {
    pub(super) text: String,
    pub(super) warning: String,
    /// The selected audience.
    pub(super) audience: String,
    /// The user's groups.
    pub(super) groups: Vec<String>,
    /// The audience of the encrypted thread that is replied to.
    pub(super) thread: Option<String>,
    /// The community that the post or reply is for.
    pub(super) community: Option<InCommunity>,
    /// The number of friends that the user has yet to confirm.
    pub(super) unconfirmed: usize,
    /// Whether the timeline warns that a friends-only post would have no readers.
    pub(super) has_no_friends: bool,
    /// The connected networks.
    pub(super) networks: Vec<Network>,
    /// The options of the poll.
    pub(super) poll: Vec<String>,
    /// Who may reply; empty for the default.
    pub(super) replies: String,
}

impl Typed {
    /// The option of the poll with this number, from 1.
    pub(super) fn option(&self, number: &usize) -> &str {
        self.poll.get(number - 1).map_or("", String::as_str)
    }
}
