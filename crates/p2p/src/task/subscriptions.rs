//! Starts the gossip, DHT upkeep and provider records of a followed account.

use ourspace_protocol::{account::Account, machine::rows, time::Millis};

use super::Task;
use crate::handle::Join;

impl Task {
    pub(super) fn join(
        &mut self,
        account: Account,
        Join {
            heads,
            own,
            provide,
            is_guarded,
        }: Join,
        now: Millis,
    ) {
        let key = rows::key_of(account);
        self.rows().store.set_followed(key, true);
        self.swarms.set(account, provide);
        if own {
            self.gossip.set_own(account);
        }
        if !provide {
            self.gossip.unlisted.insert(account);
        }
        if is_guarded {
            self.gossip.access.guarded.insert(account);
        }
        self.start_upkeep(account, now);
        let mut out = self.gossip.join(account, heads, now);
        if own {
            out.extend(self.gossip.announce_own(now));
        }
        self.execute(out);
        self.note_newest(account, now);
        self.poll_outsiders(account);
    }

    /// Whether this node answers for an account in the DHTs: the user's own, or on a mirror a user's.
    pub(super) fn represents(&self, account: Account) -> bool {
        let gossip = &self.gossip;
        gossip.own() == Some(account)
            || gossip.access.privacy.is_mirror && !gossip.unlisted.contains(&account)
    }

    pub(super) fn start_upkeep(&mut self, account: Account, now: Millis) {
        let own = self.represents(account);
        self.upkeep.join(account, own, now);
        if !self.is_hidden() && !self.gossip.unlisted.contains(&account) {
            self.ipfs.join(account, own);
        }
    }
}
