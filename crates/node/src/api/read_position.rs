//! What the user has read: the position in the timeline, and what is new since the last visit.

use std::collections::{HashMap, hash_map::Entry};

use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};
use serde::{Deserialize, Serialize};

use crate::{
    handle::{Node, snapshot::Snapshot},
    reading::read::ReadError,
    sync::{follows::mark_read, notices},
};

/// The setting with the [`ReadPosition`].
const POSITION: &str = "web.read";
/// The posts that a visit takes into account.
const RECENT_POSTS: usize = 500;
/// The setting with the current [`Visit`].
const VISIT: &str = "web.visit";
/// A visit ends after this long without activity.
const VISIT_TIMEOUT: Millis = 30 * 60 * 1000;
/// On the first visit, posts up to this age are new.
const FIRST_VISIT: Millis = 24 * 60 * 60 * 1000;

/// What had been read before the current visit. It outlasts the page loads of that visit.
#[derive(Debug, Serialize, Deserialize)]
pub struct Visit {
    /// When the user last left the timeline.
    left: Millis,
    /// The date of the newest post.
    pub newest: Option<Millis>,
    /// The date of each recent author's newest post. One date for all would miss posts that sync late.
    #[serde(rename = "here")]
    pub seen: HashMap<Account, Millis>,
}

/// Where the user left the timeline.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadPosition {
    /// The date of the newest post.
    pub newest: Millis,
    /// The post on screen, unless it was the first.
    pub at: Option<(Account, ItemId)>,
}

impl Snapshot<'_> {
    /// Where the user left the timeline.
    pub fn read_position(&self) -> Result<Option<ReadPosition>, ReadError> {
        Ok(self.reader.setting(POSITION)?)
    }

    /// The current visit, or one that starts now.
    pub fn visit(&self) -> Result<Visit, ReadError> {
        self.visit_among(&self.newest_dates()?)
    }

    fn visit_among(&self, authors: &HashMap<Account, Millis>) -> Result<Visit, ReadError> {
        let left = self.now;
        let mut visit = match self.reader.setting::<Visit>(VISIT)? {
            Some(visit) if left.abs_diff(visit.left) < VISIT_TIMEOUT => Visit { left, ..visit },
            _ => Visit {
                left,
                newest: self.read_position()?.map(|position| position.newest),
                seen: HashMap::new(),
            },
        };
        for account in authors.keys() {
            if let Entry::Vacant(entry) = visit.seen.entry(*account) {
                let read = self
                    .reader
                    .follow(*account)?
                    .map(|follow| follow.read)
                    .filter(|read| *read > 0);
                entry.insert(
                    read.or(visit.newest)
                        .unwrap_or(left.saturating_sub(FIRST_VISIT)),
                );
            }
        }
        Ok(visit)
    }

    fn newest_dates(&self) -> Result<HashMap<Account, Millis>, ReadError> {
        let hits = self.home_timeline(None, RECENT_POSTS)?.hits.into_iter();
        Ok(hits.rev().map(|hit| (hit.account, hit.item.date)).collect())
    }
}

impl Node {
    /// Saves the position when the user leaves the timeline: the first post of the page, and the
    /// one on screen.
    pub fn save_read_position(
        &self,
        first: (Account, ItemId),
        at: Option<(Account, ItemId)>,
    ) -> Result<(), ReadError> {
        let snapshot = self.snapshot()?;
        let newest = snapshot.item(first.0, first.1)?;
        let newest = newest.map_or(0, |item| item.date);
        let seen = snapshot.newest_dates()?;
        let visit = snapshot.visit_among(&seen)?;
        drop(snapshot);
        Ok(self.home().store().write(|writer| {
            writer.put_setting(VISIT, &visit)?;
            let before: ReadPosition = writer.setting(POSITION)?.unwrap_or_default();
            // A page that starts further down did not show the newest posts.
            if newest >= before.newest {
                mark_read(writer, &seen)?;
            }
            let newest = newest.max(before.newest);
            writer.put_setting(POSITION, &ReadPosition { newest, at })
        })?)
    }

    /// Marks the posts of each account as read up to a date.
    pub fn mark_caught_up(&self, until: &HashMap<Account, Millis>) -> Result<(), ReadError> {
        let mut visit = self.snapshot()?.visit()?;
        Ok(self.home().store().write(|writer| {
            for (account, until) in until {
                let date = visit.seen.entry(*account).or_default();
                *date = (*date).max(*until);
            }
            mark_read(writer, until)?;

            writer.put_setting(VISIT, &visit)
        })?)
    }

    /// Marks notifications as read: those that arrived up to a time, or all. Call
    /// [`refresh_clients`](Self::refresh_clients) if other open pages should update their count.
    pub fn mark_notifications_read(&self, until: Option<Millis>) -> Result<(), ReadError> {
        notices::mark_read(self.home(), until)
    }
}
