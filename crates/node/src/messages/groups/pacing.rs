//! Keeps a change to a large group from making every member publish (decision 0062).
//!
//! Every member mirrors every other's outbox, so anything that all of them send in reply to a change
//! costs the square of the group's size. A small group can afford that, and repairs gaps sooner.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{
    chat::MessageId,
    group::{Audience, Roster},
};
use ourspace_protocol::{account::Account, time::Millis};
use serde::{Deserialize, Serialize};

/// The most members of a small group.
pub(super) const SMALL: usize = 5;
/// How long a request waits for entries that are on their way: at least, after the last operation, and at most.
const MIN_REQUEST_DELAY: Millis = 2_000;
const QUIET_PERIOD: Millis = 10_000;
const MAX_REQUEST_DELAY: Millis = 120_000;
/// How long a message may be on its way in its author's feed, and is neither requested nor supplied.
/// Otherwise the members who lag behind a burst would all ask, and the responses would make more of them lag.
pub(super) const IN_TRANSIT: Millis = 90_000;
/// How long a new member waits for the inviter to relay its join, and how long the inviter collects joins.
const INTRODUCTION_TIMEOUT: Millis = 45_000;
pub(crate) const JOIN_BATCH: Millis = 2_000;
/// While many members are still invited, the pause after which their joins count as having ended.
const CROWD_PAUSE: Millis = 15_000;
/// The longest that a removal waits to be relayed with something else.
const MAX_RELAY_DELAY: Millis = 24 * 3_600_000;
/// How long a new member's first envelopes wait for the group's operations, and the vault for the outbox.
const JOIN_DELAY: Millis = 1_000;
const VAULT_DELAY: Millis = 6_000;
/// The most members who all connect over Tox, which searches for and pings each friend all the time.
pub(super) const TOX_MESH: usize = 10;
/// For how long the members of a larger group connect to the sender of a large file.
const FILE_TIME: Millis = 30 * 24 * 3_600_000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Pacing {
    /// The entry number of each operation that has added a member.
    pub(crate) additions: BTreeMap<MessageId, i64>,
    /// The members at the time of the last request, which is not encrypted again for those added later.
    pub(crate) asked: Audience,
    /// When the user accepted the invitation, while the other members' feeds are not read yet.
    pub(super) accepted: Option<Millis>,
    /// Whether the user's join, and whether requests, go only to the inviter and the owner.
    pub(crate) has_narrow_join: bool,
    pub(crate) has_narrow_request: bool,
    /// Whether the join has come back from another member.
    pub(super) is_introduced: bool,
    /// When an operation was last stored.
    pub(super) last_operation: Millis,
    /// The device and number of entries that are missing, and since when. Envelopes are read in any order.
    pub(super) gaps: Vec<(Account, u32, Millis)>,
    /// Since when a request is owed.
    pub(super) owes_request: Option<Millis>,
    /// The removals and dismissals that go out with this device's next entry, with their arrival times.
    pub(super) relays: Vec<(MessageId, Millis)>,
    /// The accounts that someone else has just invited. Their feeds are read once they join, or after a timeout.
    pub(super) awaited: BTreeSet<Account>,
    pub(super) awaited_since: Option<Millis>,
    /// When each member's latest large file arrived.
    pub(super) file_senders: BTreeMap<Account, Millis>,
}

impl Pacing {
    pub(super) fn request_time(&self, now: Millis) -> Option<Millis> {
        let since = self
            .owes_request
            .or(self.gaps.iter().map(|(.., since)| *since).min())?;
        if since > now + MAX_REQUEST_DELAY {
            // The clock was set back.
            return Some(now);
        }
        Some(
            (self.last_operation + QUIET_PERIOD)
                .clamp(since + MIN_REQUEST_DELAY, since + MAX_REQUEST_DELAY),
        )
    }

    pub(super) fn accept(&mut self, now: Millis) {
        self.accepted = Some(now);
        self.owes_request = None;
        self.has_narrow_join = true;
        self.has_narrow_request = true;
        self.is_introduced = false;
    }

    /// Lets a member who has joined by a link read all feeds at once. The link's log introduces them.
    pub(super) fn skip_introduction(&mut self) {
        self.accepted = None;
        self.has_narrow_join = false;
        self.has_narrow_request = true;
        self.gaps.clear();
        self.stop_awaiting();
    }

    /// When a new member starts reading the other members' feeds. Until the joins have ceased, those change
    /// faster than they can be fetched.
    pub(super) fn entry_time(&self, roster: &Roster, now: Millis) -> Option<Millis> {
        let invited = roster.members.values().filter(|one| !one.joined).count();
        let pause = if invited > SMALL {
            CROWD_PAUSE
        } else {
            2 * JOIN_BATCH
        };
        let since = self.accepted?;
        Some(match self.is_introduced {
            _ if since > now + MAX_REQUEST_DELAY => now,
            true => (self.last_operation + pause).min(since + MAX_REQUEST_DELAY),
            false => since + INTRODUCTION_TIMEOUT,
        })
    }

    pub(super) fn awaited_until(&self, now: Millis) -> Option<Millis> {
        Some(after(self.awaited_since?, INTRODUCTION_TIMEOUT, now))
    }

    pub(super) fn stop_awaiting(&mut self) {
        self.awaited.clear();
        self.awaited_since = None;
    }

    /// When a member who has just accepted may publish, if that is not yet.
    pub(crate) fn silent_until(&self, now: Millis) -> Option<Millis> {
        Some(after(self.accepted?, JOIN_DELAY, now)).filter(|at| *at > now)
    }

    pub(super) fn vault_time(&self, now: Millis) -> Millis {
        after(self.last_operation, VAULT_DELAY, now)
    }

    pub(super) fn offers_file(&self, account: Account, now: Millis) -> bool {
        self.file_senders
            .get(&account)
            .is_some_and(|at| now < at + FILE_TIME)
    }

    pub(super) fn must_relay(&self, now: Millis) -> bool {
        self.relays
            .first()
            .is_some_and(|(_, since)| since.abs_diff(now) >= MAX_RELAY_DELAY)
    }
}

/// The end of a delay, or `now` if the clock has been set back since it began.
pub(super) fn after(since: Millis, delay: Millis, now: Millis) -> Millis {
    if since > now + delay {
        now
    } else {
        since + delay
    }
}
