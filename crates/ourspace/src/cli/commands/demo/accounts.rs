//! Runs one demo account: a node on loopback, and its web app.

use std::path::Path;

use ourspace_daemon::{Handle, Options};
use ourspace_node::api::settings::DEMO_ACCOUNTS;
use ourspace_protocol::feed::model::Target;

use super::samples::{Person, welcome};
use crate::failure::Failure;

/// A running demo account.
pub(super) struct DemoAccount {
    pub(super) person: Person,
    pub(super) listen: Vec<String>,
    pub(super) daemon: Handle,
}

impl DemoAccount {
    /// Starts the account's node with `peers` as bootstrap peers.
    pub(super) fn start(
        person: Person,
        peers: Vec<String>,
        program: &Path,
    ) -> Result<Self, Failure> {
        let mut options = Options::local();
        (options.peers, options.mainline, options.program) = (peers, false, program.to_owned());
        let daemon = ourspace_daemon::start(&person.home, options)?;
        Ok(Self {
            person,
            listen: daemon.listen_addresses(),
            daemon,
        })
    }

    /// Replies to the user's first post.
    pub(super) fn welcome(&self, post: Target) -> Result<(), Failure> {
        let node = self.daemon.node();
        // No notice then goes to the user's followers.
        if let Target::Item(user, _) = post {
            DEMO_ACCOUNTS.set(node.home(), &vec![user])?;
        }
        node.post(welcome(post), None)?;
        Ok(())
    }
}
