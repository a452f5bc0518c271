//! The cache of recent announcements that serves GRAFTs, and the state of missing ones.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use crate::{
    announcement::Announcement,
    message::{Short, Topic},
    time::Millis,
};

/// Cache capacity in bytes.
const MAX_BYTES: usize = 1024 * 1024;

/// A cache of recent announcements.
#[derive(Debug, Default)]
pub(super) struct Recent {
    by_short: HashMap<Short, Arc<Announcement>>,
    order: VecDeque<(Short, usize)>,
    size: usize,
}

impl Recent {
    pub(super) fn put(&mut self, announcement: &Arc<Announcement>) {
        let short = Short::of(&announcement.record().digest());
        if self
            .by_short
            .insert(short, Arc::clone(announcement))
            .is_some()
        {
            return;
        }
        let size = announcement.size();
        self.order.push_back((short, size));
        self.size += size;
        while self.size > MAX_BYTES
            && let Some((oldest, size)) = self.order.pop_front()
        {
            self.by_short.remove(&oldest);
            self.size -= size;
        }
    }

    pub(super) fn get(&self, short: Short) -> Option<Arc<Announcement>> {
        self.by_short.get(&short).cloned()
    }
}

/// An announcement that peers have advertised but this node lacks.
#[derive(Debug)]
pub(super) struct Wait<P> {
    pub(super) topic: Topic,
    /// The peers that advertised it. The first is asked next.
    pub(super) peers: Vec<P>,
    pub(super) at: Millis,
    pub(super) tries: usize,
}
