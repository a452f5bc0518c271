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
        }: Join,
        now: Millis,
    ) {
        let key = rows::key_of(account);
        self.rows().store.set_followed(key, true);
        self.upkeep.join(account, own, now);
        self.swarms.set(account, provide);
        match provide {
            true => self.ipfs.join(account, own),
            false => drop(self.gossip.unlisted.insert(account)),
        }
        let mut out = self.gossip.join(account, heads, now);
        if own {
            out.extend(self.gossip.set_own(account, now));
        }
        self.execute(out);
        self.note_newest(account, now);
    }
}
