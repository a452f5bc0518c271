//! Rows go ahead of their lookups: whoever stands near to one has it as soon as they are connected.
//!
//! A lookup ends when the last of the nearest nodes has answered or is given up, which takes ten
//! seconds where one has gone. Its author may have closed the laptop by then.

use libp2p::{PeerId, kad::RecordKey};
use ourspace_protocol::{account::Account, heads::Heads, machine::rows};
use tokio::sync::oneshot;

use super::{Finding, Putting, Queries};
use crate::{
    dht::{self, Guarded},
    handle::Stored,
};

impl Queries {
    /// Puts the newest records of an account where they belong.
    pub(in crate::task) fn put(
        &mut self,
        rows: &mut Guarded,
        (account, heads): (Account, &Heads),
        connected: Vec<PeerId>,
        tell: Option<oneshot::Sender<Stored>>,
    ) {
        let putting = Putting {
            row: rows::encode(heads),
            key: RecordKey::new(&rows::key_of(account)),
            tell,
            asked: 0,
        };
        if let Some((copy, peers)) = self.ahead(&putting, connected) {
            self.send_row(rows, copy, peers);
        }
        let query = rows.get_closest_peers(putting.key.to_vec());
        self.finding.insert(query, Finding::Put(putting));
    }

    /// A node of the DHT is connected from now on.
    pub(in crate::task) fn met(&mut self, rows: &mut Guarded, peer: PeerId) {
        let due = self.finding.values().filter_map(|finding| match finding {
            Finding::Put(putting) => self.ahead(putting, vec![peer]),
            Finding::Part(_) | Finding::Probe(_) => None,
        });
        for (copy, peers) in due.collect::<Vec<_>>() {
            self.send_row(rows, copy, peers);
        }
    }

    /// A copy of a row, and those of some nodes that get it, if any do.
    fn ahead(&self, putting: &Putting, peers: Vec<PeerId>) -> Option<(Putting, Vec<PeerId>)> {
        let mut peers = self.near(putting.key.as_ref(), peers);
        let place = dht::place_of_key(putting.key.as_ref());
        peers.sort_by_cached_key(|peer| rows::distance(&dht::place(peer), &place));
        peers.truncate(self.replicas);
        let copy = || Putting {
            row: putting.row.clone(),
            key: putting.key.clone(),
            tell: None,
            asked: 0,
        };
        (!peers.is_empty()).then(|| (copy(), peers))
    }
}
