//! Timers and periodic maintenance: DHT republishing and expiry, reachability checks, and
//! connection pruning.

use std::sync::Arc;

use ourspace_protocol::{
    announcement::Announcement,
    machine::{dht::Effort, rows, upkeep},
    time::Millis,
};

use super::{Task, queries::Purpose};
use crate::handle::Event;

/// Interval between maintenance ticks.
const TICK_INTERVAL: Millis = 10_000;
/// Lifetime of a DHT entry that is not republished.
const ENTRY_TTL: Millis = 7 * 24 * 60 * 60 * 1000;
/// How long DHT maintenance waits for the first peer in the routing table to connect.
const BOOTSTRAP_DELAY: Millis = 250;
/// DHT maintenance also waits while more queries run, so that their dials stay within the limit.
const MAX_QUERIES: usize = 32;
/// Maximum sessions tracked.
const SESSIONS: usize = 1_024;

impl Task {
    pub(super) fn awake(&mut self) {
        let now = self.now();
        if self.gossip.wake().is_some_and(|at| at <= now) {
            let out = self.gossip.awake(now);
            self.execute(out);
        }
        self.cancel_unwanted_lookups();
        self.rows().client.awake(now);
        // A mirror may be the only DHT server of its users, and then stores their entries itself.
        let has_clients = self.gossip.access.privacy.is_mirror && self.peers.speaking() > 0;
        let is_alone = self.rows().client.table().nodes().len() == 0 && !has_clients;
        self.upkeep_paused = is_alone;
        if is_alone || self.rows().client.open_queries() > MAX_QUERIES {
            self.upkeep.wait(now + BOOTSTRAP_DELAY);
        }
        let gossip = &self.gossip;
        let tasks = self
            .upkeep
            .awake(now, |account| gossip.members(account).len());
        for task in tasks {
            self.upkeep_task(task);
        }
        self.tick_ipfs(now);
        self.tick_upnp(now);
        self.end_stalled_contact_queries(now);
        if self.reconnect.wake().is_some_and(|at| at <= now) {
            self.redial_due(now);
        }
        self.rows().store.load_more();
        if self.next_maintenance <= now {
            self.next_maintenance = now + TICK_INTERVAL;
            self.run_maintenance(now);
        }
        if self.crowded().is_some_and(|at| at <= now) {
            self.keep_connections(now);
        }
    }

    pub(super) fn resume_upkeep(&mut self) {
        if std::mem::take(&mut self.upkeep_paused) {
            self.upkeep.wait(self.now() + BOOTSTRAP_DELAY);
        }
    }

    fn upkeep_task(&mut self, task: upkeep::Task) {
        let what = match task {
            upkeep::Task::Put(_) => "upkeep_puts",
            upkeep::Task::Look(_) => "upkeep_looks",
            upkeep::Task::Search(_) => "upkeep_searches",
            upkeep::Task::Provide(_) => "upkeep_announced",
        };
        self.count(what, 1);
        match task {
            upkeep::Task::Put(_) if self.is_hidden() => {}
            upkeep::Task::Put(account) => {
                if self
                    .gossip
                    .heads(account)
                    .is_some_and(|heads| !heads.is_empty())
                {
                    self.put_row(account, None);
                }
            }
            upkeep::Task::Look(account) if self.is_left_to_mirror(account) => {}
            upkeep::Task::Look(account) => self.look_up(account, Purpose::Check(account)),
            upkeep::Task::Search(account) => {
                if self.peers.speaking() == 0 {
                    self.searched_offline.insert(account);
                }
                self.seek_feed(account);
            }
            upkeep::Task::Provide(account) => {
                if self.gossip.own() == Some(account) {
                    self.provide_token();
                }
                let effort = match self.represents(account) {
                    true => Effort::Thorough,
                    false => Effort::Routine,
                };
                if !self.is_hidden() && !self.gossip.unlisted.contains(&account) {
                    self.provide(rows::key_of(account), effort);
                }
            }
        }
    }

    fn run_maintenance(&mut self, now: Millis) {
        self.rows().forget_addresses();
        self.forget_unasked(now);
        let before = now.saturating_sub(ENTRY_TTL);
        self.rows().store.expire(before);
        self.contact_dht().store_mut().expire(now);
        self.end_overdue_pairing(now);
        self.check_mirrors(now);
        self.keep_reach(now);
        self.request_peers(now);
        self.check_public_address(now, false);
        let gossip = &self.gossip;
        self.upkeep
            .mind(now, |account| gossip.members(account).len());
        self.catch_up();
        while let Some(&session) = self.narrow_sessions.keys().next() {
            self.widen(session);
        }
        // Bound the tracked sessions by evicting the oldest.
        while self.sessions.len() > SESSIONS {
            self.sessions.pop_first();
        }
        while self.early_sessions.len() > SESSIONS {
            self.early_sessions.pop_first();
        }
        self.tidy_ipfs(now);
        self.keep_connections(now);
    }

    /// Emits announcements that were deferred because the event channel was full.
    fn catch_up(&mut self) {
        for account in std::mem::take(&mut self.deferred) {
            let newest = self
                .gossip
                .heads(account)
                .and_then(|heads| heads.newest())
                .cloned();
            if let Some(announcement) =
                newest.and_then(|record| Announcement::of(record, None).ok())
            {
                let announcement = Arc::new(announcement);
                let from = "here".to_owned();
                self.tell(Event::News {
                    news: announcement,
                    from,
                });
            }
        }
    }
}
