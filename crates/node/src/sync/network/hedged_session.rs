//! Hedged block requests across several transports. The transport that delivered the last block is
//! tried first; the others are tried if it lacks a block or stalls while nothing else arrives.

use std::{collections::HashMap, time::Duration};

use ourspace_protocol::{
    dag::Cid,
    seams::{Arrival, BoxFuture, Session, Want},
};

/// Idle time before the next transport is also tried. A provider lookup in two DHTs takes seconds
/// if there is no provider, while a web host may have the feed.
const HEDGE_DELAY: Duration = Duration::from_millis(750);

/// A block session that hedges requests across several transports.
pub(crate) struct HedgedSession {
    sessions: Vec<Box<dyn Session>>,
    /// Index of the session that delivered the last block.
    best: usize,
    wanted: HashMap<Cid, Wanted>,
}

/// A wanted block and the sessions it was requested from.
struct Wanted {
    want: Want,
    asked: Vec<usize>,
    /// How many of them reported it missing.
    missing: usize,
}

impl HedgedSession {
    pub(crate) fn new(sessions: Vec<Box<dyn Session>>) -> Self {
        Self {
            sessions,
            best: 0,
            wanted: HashMap::new(),
        }
    }

    fn ask(&mut self, wants: Vec<Want>, hurry: bool) {
        let new: Vec<Want> = wants
            .into_iter()
            .filter(|want| !self.wanted.contains_key(&want.cid))
            .collect();
        for want in &new {
            let wanted = Wanted {
                want: want.clone(),
                asked: vec![self.best],
                missing: 0,
            };
            self.wanted.insert(want.cid, wanted);
        }
        if let Some(best) = self.sessions.get_mut(self.best) {
            match hurry {
                true => best.hurry(new),
                false => best.want(new),
            }
        }
    }

    /// Cancels a received block in the other sessions.
    fn came(&mut self, cid: Cid, from: usize) -> bool {
        let Some(wanted) = self.wanted.remove(&cid) else {
            return false;
        };
        self.best = from;
        for other in wanted.asked.into_iter().filter(|other| *other != from) {
            if let Some(session) = self.sessions.get_mut(other) {
                session.cancel(&[cid]);
            }
        }
        true
    }

    /// Records that a session lacks a block. Returns whether all sessions do.
    fn missing(&mut self, cid: Cid) -> bool {
        let Some(wanted) = self.wanted.get_mut(&cid) else {
            return false;
        };
        wanted.missing += 1;
        if wanted.missing < wanted.asked.len() || self.ask_next(cid) {
            return false;
        }
        self.wanted.remove(&cid);
        true
    }

    /// Requests a block from the next untried session, if any.
    fn ask_next(&mut self, cid: Cid) -> bool {
        let Some(wanted) = self.wanted.get_mut(&cid) else {
            return false;
        };
        let all = self.sessions.iter_mut().enumerate();
        let mut others = all.filter(|(at, _)| !wanted.asked.contains(at));
        let Some((at, next)) = others.next() else {
            return false;
        };
        wanted.asked.push(at);
        next.want(vec![wanted.want.clone()]);
        true
    }

    /// Hedges all outstanding requests after a stall.
    fn silence(&mut self) {
        let all: Vec<Cid> = self.wanted.keys().copied().collect();
        for cid in all {
            self.ask_next(cid);
        }
    }

    /// Whether any block has an untried session.
    fn can_ask(&self) -> bool {
        let all = self.sessions.len();
        self.wanted.values().any(|one| one.asked.len() < all)
    }

    /// Returns the next arrival and its session's index, or `None` on a stall.
    async fn arrival(&mut self) -> Option<(Arrival, usize)> {
        let patient = !self.can_ask();
        let next = self.sessions.iter_mut().map(|session| session.next());
        let next = futures::future::select_all(next);
        if patient {
            let (arrival, from, _) = next.await;
            return Some((arrival, from));
        }
        let first = tokio::time::timeout(HEDGE_DELAY, next).await.ok();
        first.map(|(arrival, from, _)| (arrival, from))
    }
}

impl Session for HedgedSession {
    fn want(&mut self, wants: Vec<Want>) {
        self.ask(wants, false);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.ask(wants, true);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        for cid in cids {
            self.wanted.remove(cid);
        }
        for session in &mut self.sessions {
            session.cancel(cids);
        }
    }

    fn trouble(&self) -> Option<String> {
        self.sessions.iter().find_map(|session| session.trouble())
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        Box::pin(async {
            loop {
                if self.sessions.is_empty()
                    && let Some(cid) = self.wanted.keys().next().copied()
                {
                    self.wanted.remove(&cid);
                    return Arrival::Missing(cid);
                }
                if self.wanted.is_empty() {
                    return std::future::pending().await;
                }
                match self.arrival().await {
                    Some((Arrival::Block(block), from)) => {
                        if self.came(block.cid(), from) {
                            return Arrival::Block(block);
                        }
                    }
                    Some((Arrival::Missing(cid), _)) => {
                        if self.missing(cid) {
                            return Arrival::Missing(cid);
                        }
                    }
                    None => self.silence(),
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use std::{
        collections::VecDeque,
        sync::{Arc, Mutex},
    };

    use ourspace_protocol::{
        dag::{Block, Codec},
        hash::sha256,
    };

    use super::*;

    /// The blocks requested from a session.
    type Requested = Arc<Mutex<Vec<Cid>>>;

    /// A mock session that returns its blocks and reports others missing, or stays silent.
    struct Scripted {
        has: Vec<Block>,
        silent: bool,
        asked: Requested,
        waiting: VecDeque<Cid>,
    }

    impl Session for Scripted {
        fn want(&mut self, wants: Vec<Want>) {
            let cids: Vec<Cid> = wants.iter().map(|want| want.cid).collect();
            self.asked.lock().unwrap().extend(&cids);
            self.waiting.extend(cids);
        }

        fn hurry(&mut self, wants: Vec<Want>) {
            self.want(wants);
        }

        fn cancel(&mut self, cids: &[Cid]) {
            self.waiting.retain(|cid| !cids.contains(cid));
        }

        fn next(&mut self) -> BoxFuture<'_, Arrival> {
            if self.silent {
                return Box::pin(std::future::pending());
            }
            let Some(cid) = self.waiting.pop_front() else {
                return Box::pin(std::future::pending());
            };
            let block = self.has.iter().find(|block| block.cid() == cid);
            let arrival = block.cloned().map_or(Arrival::Missing(cid), Arrival::Block);
            Box::pin(async { arrival })
        }
    }

    fn block(number: u8) -> Block {
        let bytes = vec![number; 9];
        let cid = Cid::from_digest(Codec::Raw, sha256(&bytes));
        Block::check(cid, bytes).unwrap()
    }

    fn session(has: &[Block], silent: bool) -> (Box<dyn Session>, Requested) {
        let asked = Requested::default();
        let session = Scripted {
            has: has.to_vec(),
            silent,
            asked: Arc::clone(&asked),
            waiting: VecDeque::new(),
        };
        (Box::new(session), asked)
    }

    async fn fetch(chain: &mut HedgedSession, block: &Block) -> bool {
        chain.want(vec![Want::block(block.cid())]);
        matches!(chain.next().await, Arrival::Block(came) if came.cid() == block.cid())
    }

    #[tokio::test]
    async fn stalled_source_fails_over_and_loses_priority() {
        let one = block(1);
        let two = block(2);
        let nowhere = block(3);
        let (silent, of_silent) = session(&[], true);
        let (other, of_other) = session(&[one.clone(), two.clone()], false);
        let mut chain = HedgedSession::new(vec![silent, other]);
        assert!(fetch(&mut chain, &one).await);
        assert!(fetch(&mut chain, &two).await);
        assert_eq!(*of_silent.lock().unwrap(), [one.cid()]);
        assert_eq!(*of_other.lock().unwrap(), [one.cid(), two.cid()]);
        // A block it lacks falls back to the first session, which never responds.
        chain.want(vec![Want::block(nowhere.cid())]);
        let next = tokio::time::timeout(HEDGE_DELAY * 2, chain.next()).await;
        assert!(next.is_err());
        assert_eq!(of_silent.lock().unwrap().last(), Some(&nowhere.cid()));
    }

    #[tokio::test]
    async fn block_absent_from_all_sources_is_missing() {
        let (first, of_first) = session(&[block(1)], false);
        let (second, of_second) = session(&[], false);
        let mut chain = HedgedSession::new(vec![first, second]);
        let nowhere = block(3);
        chain.want(vec![Want::block(nowhere.cid())]);
        let next = chain.next().await;
        assert!(matches!(next, Arrival::Missing(cid) if cid == nowhere.cid()));
        for asked in [of_first, of_second] {
            assert_eq!(*asked.lock().unwrap(), [nowhere.cid()]);
        }
        assert!(fetch(&mut chain, &block(1)).await);
    }
}
