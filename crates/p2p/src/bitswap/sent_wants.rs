//! Tracks the wants sent to one peer, to distinguish responses from unsolicited blocks.
//!
//! A block may legitimately arrive long after its want was canceled or its session ended, so the
//! most recently closed wants are retained.

use std::collections::{HashMap, VecDeque};

use ourspace_protocol::dag::Cid;

/// Maximum number of closed wants retained.
const MAX_CLOSED: usize = 8192;

#[derive(Debug)]
struct Want {
    /// Unanswered requests for this block, each of which may still produce a copy.
    times: u32,
    /// Whether a response is pending.
    open: bool,
    /// The session that requested the block.
    session: u64,
}

/// The wants sent to one peer.
#[derive(Debug, Default)]
pub(super) struct SentWants {
    wants: HashMap<Cid, Want>,
    over: VecDeque<Cid>,
}

impl SentWants {
    /// Whether a response is pending.
    pub(super) fn is_open(&self, cid: &Cid) -> bool {
        self.wants.get(cid).is_some_and(|want| want.open)
    }

    /// Records a sent want. Resending an open want allows another response, since the peer may
    /// already have sent the block.
    pub(super) fn ask(&mut self, cid: Cid, session: u64) {
        let want = self.wants.entry(cid).or_insert(Want {
            times: 0,
            open: false,
            session,
        });
        want.times += 1;
        want.open = true;
        want.session = session;
    }

    /// Closes a canceled or declined want. Its block may still arrive.
    pub(super) fn close(&mut self, cid: &Cid) {
        let Some(want) = self.wants.get_mut(cid) else {
            return;
        };
        if std::mem::take(&mut want.open) {
            self.remember(*cid);
        }
    }

    /// Retains a closed want for a while, in case its block arrives late.
    fn remember(&mut self, cid: Cid) {
        self.over.push_back(cid);
        while self.over.len() > MAX_CLOSED
            && let Some(oldest) = self.over.pop_front()
        {
            if !self.is_open(&oldest) {
                self.wants.remove(&oldest);
            }
        }
    }

    pub(super) fn close_all(&mut self) {
        let open = self.wants.iter().filter(|(_, want)| want.open);
        let open: Vec<Cid> = open.map(|(cid, _)| *cid).collect();
        open.iter().for_each(|cid| self.close(cid));
    }

    /// Records a received block and returns the session that requested it, if any.
    pub(super) fn got(&mut self, cid: &Cid) -> Option<u64> {
        let want = self.wants.get_mut(cid)?;
        let session = want.session;
        want.times -= 1;
        let was_open = std::mem::take(&mut want.open);
        if want.times == 0 {
            self.wants.remove(cid);
        } else if was_open {
            self.remember(*cid);
        }
        Some(session)
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::dag::Codec;

    use super::*;

    fn cid(n: usize) -> Cid {
        Cid::of(Codec::Raw, &n.to_le_bytes())
    }

    #[test]
    fn block_is_expected_once_per_request() {
        let mut wants = SentWants::default();
        assert_eq!(wants.got(&cid(1)), None);
        wants.ask(cid(1), 7);
        assert_eq!((wants.got(&cid(1)), wants.got(&cid(1))), (Some(7), None));
        // Resent at a higher priority: the first response may have been in flight.
        wants.ask(cid(1), 7);
        wants.ask(cid(1), 7);
        assert_eq!(wants.got(&cid(1)), Some(7));
        assert_eq!((wants.got(&cid(1)), wants.got(&cid(1))), (Some(7), None));
        // Canceled and resent: both responses may arrive.
        wants.ask(cid(2), 7);
        wants.close(&cid(2));
        assert!(!wants.is_open(&cid(2)));
        wants.ask(cid(2), 8);
        assert_eq!(wants.got(&cid(2)), Some(8));
        assert_eq!((wants.got(&cid(2)), wants.got(&cid(2))), (Some(8), None));
    }

    #[test]
    fn closed_wants_are_eventually_evicted() {
        let mut wants = SentWants::default();
        for n in 0..MAX_CLOSED * 3 {
            wants.ask(cid(n), 1);
            wants.close(&cid(n));
        }
        assert_eq!(wants.wants.len(), MAX_CLOSED);
        assert_eq!(wants.got(&cid(0)), None);
        assert_eq!(wants.got(&cid(MAX_CLOSED * 3 - 1)), Some(1));
        // Wants that were sent twice and answered once are evicted too.
        let mut wants = SentWants::default();
        for n in 0..MAX_CLOSED * 3 {
            wants.ask(cid(n), 1);
            wants.ask(cid(n), 1);
            assert_eq!(wants.got(&cid(n)), Some(1));
        }
        assert_eq!(wants.wants.len(), MAX_CLOSED);
    }
}
