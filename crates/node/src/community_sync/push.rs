//! A holder's subscribers, and the updates that are due to each (spec 19.7).

use std::{
    collections::{BTreeMap, btree_map},
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_e2ee::{community::Community, group::GroupId};
use ourspace_protocol::{
    host::{
        Blob,
        community::{self, Access, Delivery, PAGE_BYTES, Response, Subscription, Summary, Update},
        invitation::{LinkId, Version},
    },
    time::Millis,
};
use ourspace_store::{CommunityRow, Private, Selection, StoreError, StoredEntry};
use tokio::sync::mpsc;

use crate::{
    communities::{ledger, paging::read_page, readers::Caller},
    hosting::server::calls,
};

type Result<T> = std::result::Result<T, StoreError>;

/// How long changes are collected for a subscriber that gets only summaries.
pub(super) const SUMMARY_DELAY: Duration = Duration::from_secs(5);
/// The wait for a subscriber that has not read its frames.
const SLOW_READER_DELAY: Duration = Duration::from_millis(100);

/// The most logs in a subscription. Two mirrors can share more than one user has.
const MAX_LOGS: usize = 500;

/// A peer ID, its encoded subscription, and its stream.
pub(crate) type NewSubscriber = (String, Vec<u8>, mpsc::Sender<Vec<u8>>);

/// What decides who may read a log: whether it is served, the hash of its state, and the numbers of members' keys and of requests.
type Roster = (bool, [u8; 32], usize, usize);

/// A log, as of its last change.
struct Log {
    row: CommunityRow,
    state: Option<Arc<Community>>,
    roster: Roster,
    summary: Summary,
}

/// One subscriber's place in one log.
struct Cursor {
    delivery: Delivery,
    /// Its access, and the roster for which that was decided.
    access: Option<(Roster, Access)>,
    /// What it was told last.
    sent: Option<(Access, Summary)>,
    /// When the next summary is due.
    due: Option<Instant>,
}

struct Subscriber {
    caller: Caller,
    frames: mpsc::Sender<Vec<u8>>,
    cursors: BTreeMap<GroupId, Cursor>,
}

/// A peer that manages some invitation links, or waits for approval on them.
struct LinkSubscriber {
    ids: Vec<LinkId>,
    frames: mpsc::Sender<Vec<u8>>,
    sent: Option<Vec<Version>>,
}

/// The subscribers by peer ID, so the limit of connections bounds them.
#[derive(Default)]
pub(crate) struct Subscribers {
    all: BTreeMap<String, Subscriber>,
    links: BTreeMap<String, LinkSubscriber>,
    logs: BTreeMap<GroupId, Log>,
    /// When an update is due, if nothing changes before.
    pub(crate) wake: Option<Instant>,
}

/// One pass over the subscribers. Each log, and each end of one, is read once.
struct Round<'r> {
    private: Private<'r>,
    time: Millis,
    now: Instant,
    logs: &'r BTreeMap<GroupId, Log>,
    /// The entries after a number; `None` if they exceed a page.
    ends: BTreeMap<(GroupId, u64), Option<Vec<StoredEntry>>>,
    wake: Option<Instant>,
}

impl Subscribers {
    pub(crate) fn is_empty(&self) -> bool {
        self.all.is_empty() && self.links.is_empty()
    }

    /// `own` is this node's peer ID. An invalid subscription ends its stream.
    pub(crate) fn add(&mut self, own: &str, (peer, request, frames): NewSubscriber) {
        let (proof, logs) = match community::decode(&request) {
            Some(Subscription::Logs { proof, logs }) => (proof, logs),
            Some(Subscription::Links(ids)) => {
                return drop(self.links.insert(
                    peer,
                    LinkSubscriber {
                        ids,
                        frames,
                        sent: None,
                    },
                ));
            }
            None => return,
        };
        let cursor = |(id, delivery)| {
            (
                GroupId(id),
                Cursor {
                    delivery,
                    access: None,
                    sent: None,
                    due: None,
                },
            )
        };
        let subscriber = Subscriber {
            caller: Caller::new((&peer, own), proof.as_ref()),
            frames,
            cursors: logs.into_iter().take(MAX_LOGS).map(cursor).collect(),
        };
        self.all.insert(peer, subscriber);
    }

    /// Sends each subscriber one frame with what is due.
    pub(crate) fn push(&mut self, private: Private<'_>, time: Millis) -> Result<()> {
        self.all.retain(|_, one| !one.frames.is_closed());
        self.read_logs(private)?;
        let mut round = Round {
            private,
            time,
            now: Instant::now(),
            logs: &self.logs,
            ends: BTreeMap::new(),
            wake: None,
        };
        self.all.values_mut().try_for_each(|one| round.push(one))?;
        self.links.retain(|_, one| !one.frames.is_closed());
        for one in self.links.values_mut() {
            let versions = calls::versions(private, &one.ids)?;
            if one.sent.as_ref() != Some(&versions) {
                match one.frames.try_send(community::encode(&versions)) {
                    Ok(()) => one.sent = Some(versions),
                    Err(_) => round.wake_at(round.now + SLOW_READER_DELAY),
                }
            }
        }
        self.wake = round.wake;
        Ok(())
    }

    fn read_logs(&mut self, private: Private<'_>) -> Result<()> {
        let mut old = std::mem::take(&mut self.logs);
        for &id in self.all.values().flat_map(|one| one.cursors.keys()) {
            if let btree_map::Entry::Vacant(place) = self.logs.entry(id)
                && let Some(row) = private.community(id)?
            {
                place.insert(match old.remove(&id).filter(|old| old.row == row) {
                    Some(unchanged) => unchanged,
                    None => Log {
                        state: ledger::state(private, &row)?,
                        roster: (
                            row.is_served,
                            private.community_state_hash(&row)?,
                            private.count_community_entries(&row, &Selection::MemberKeys)?,
                            private.count_community_entries(&row, &Selection::Requests)?,
                        ),
                        summary: private.community_summary(&row)?,
                        row,
                    },
                });
            }
        }
        Ok(())
    }
}

impl Round<'_> {
    fn wake_at(&mut self, time: Instant) {
        self.wake = Some(self.wake.map_or(time, |other| other.min(time)));
    }

    fn push(&mut self, subscriber: &mut Subscriber) -> Result<()> {
        let Ok(place) = subscriber.frames.try_reserve() else {
            self.wake_at(self.now + SLOW_READER_DELAY);
            return Ok(());
        };
        let mut updates = Vec::new();
        let mut size = 0;
        for (&id, cursor) in &mut subscriber.cursors {
            let Some(update) = self.update(&subscriber.caller, id, cursor)? else {
                continue;
            };
            size += update
                .response
                .entries
                .iter()
                .map(|one| one.0.len())
                .sum::<usize>();
            if size > PAGE_BYTES {
                self.wake_at(self.now);
                break;
            }
            cursor.sent = Some((update.response.access, update.response.summary));
            cursor.due = None;
            updates.push(update);
        }
        if !updates.is_empty() {
            place.send(community::encode(&updates));
        }
        Ok(())
    }

    /// The update about one log, if one is due.
    fn update(
        &mut self,
        caller: &Caller,
        id: GroupId,
        cursor: &mut Cursor,
    ) -> Result<Option<Update>> {
        let mut response = Response {
            access: Access::NotFound,
            time: self.time,
            ..Response::default()
        };
        let log = self.logs.get(&id);
        if let Some(log) = log {
            // The user's devices are not in the roster.
            response.access = match cursor
                .access
                .filter(|(roster, _)| *roster == log.roster && log.row.is_served)
            {
                Some((_, access)) => access,
                None => caller.access(self.private, &log.row, log.state.as_deref())?,
            };
            cursor.access = Some((log.roster, response.access));
            if response.access == Access::Granted {
                response.summary = log.summary;
            }
        }
        let mut after = None;
        match (cursor.sent.filter(|(old, _)| *old == response.access), log) {
            (Some((_, old)), _)
                if Summary {
                    wants_ack: old.wants_ack,
                    ..response.summary
                } == old =>
            {
                return Ok(None);
            }
            (Some(_), _) if cursor.delivery == Delivery::Summaries => {
                let due = *cursor.due.get_or_insert(self.now + SUMMARY_DELAY);
                if due > self.now {
                    self.wake_at(due);
                    return Ok(None);
                }
            }
            (Some((_, old)), Some(log)) => {
                if let Some(end) = self.end(&log.row, old.last)? {
                    let own = caller.grant.as_ref().map(|grant| grant.device);
                    let others = end.iter().filter(|one| Some(one.entry.device) != own);
                    response.entries = others.map(|one| Blob(one.payload.clone())).collect();
                    after = Some(old.last);
                }
            }
            (None, Some(log)) if response.access == Access::Refused => {
                caller.explain(self.private, &log.row, &mut response)?
            }
            _ => {}
        }
        Ok(Some(Update {
            id: id.0,
            after,
            response,
        }))
    }

    fn end(&mut self, row: &CommunityRow, after: u64) -> Result<Option<&Vec<StoredEntry>>> {
        Ok(match self.ends.entry((row.id, after)) {
            btree_map::Entry::Occupied(known) => known.into_mut().as_ref(),
            btree_map::Entry::Vacant(place) => {
                let (all, is_cut) = read_page(self.private, row, &Selection::Log(after))?;
                let whole = (!is_cut).then_some(all);
                place.insert(whole).as_ref()
            }
        })
    }
}
