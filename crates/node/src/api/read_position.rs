//! What the user has read: the position in the timeline, and what is new since the last visit.

use std::collections::HashMap;

use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};
use serde::{Deserialize, Serialize};

use super::{node::Node, snapshot::Snapshot};
use crate::{
    reading::read::ReadError,
    sync::{follows::mark_read, notices},
};

/// The setting with the [`ReadPosition`].
const POSITION: &str = "web.read";
/// The setting with the date of each account's newest post at the last visit. One date for all
/// would miss posts that sync late.
const SEEN: &str = "web.here";
/// The setting with the current [`Visit`].
const VISIT: &str = "web.visit";
/// A visit ends after this long without activity.
const VISIT_TIMEOUT: Millis = 30 * 60 * 1000;

/// What had been read before the current visit. It outlasts the page loads of that visit.
#[derive(Debug, Serialize, Deserialize)]
pub struct Visit {
    /// When the user last left the timeline.
    left: Millis,
    /// The date of the newest post.
    pub newest: Option<Millis>,
    /// The date of each account's newest post.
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
        let left = self.now;
        Ok(match self.reader.setting::<Visit>(VISIT)? {
            Some(visit) if left.abs_diff(visit.left) < VISIT_TIMEOUT => Visit { left, ..visit },
            _ => Visit {
                left,
                newest: self.read_position()?.map(|position| position.newest),
                seen: self.reader.setting(SEEN)?.unwrap_or_default(),
            },
        })
    }

    fn newest_dates(&self) -> Result<HashMap<Account, Millis>, ReadError> {
        let mut dates = HashMap::new();
        for follow in self.reader.follows_and_web_feeds()? {
            let newest = self.reader.timeline(follow.account, None, 1)?;
            let private = self.private_posts(follow.account, None, 1)?;
            let newest = newest.iter().chain(private.iter().map(|hit| &hit.item));
            dates.extend(newest.map(|item| (follow.account, item.date)).max());
        }
        Ok(dates)
    }
}

impl Node {
    /// Saves the position when the user leaves the timeline: the first post of the page, and the
    /// one on screen.
    ///
    /// # Errors
    /// [`ReadError`].
    pub fn save_read_position(
        &self,
        first: (Account, ItemId),
        at: Option<(Account, ItemId)>,
    ) -> Result<(), ReadError> {
        let snapshot = self.snapshot()?;
        let newest = snapshot.item(first.0, first.1)?;
        let newest = newest.map_or(0, |item| item.date);
        let seen = snapshot.newest_dates()?;
        let visit = snapshot.visit()?;
        drop(snapshot);
        Ok(self.home().store().write(|writer| {
            writer.put_setting(VISIT, &visit)?;
            let before: ReadPosition = writer.setting(POSITION)?.unwrap_or_default();
            // A page that starts further down did not show the newest posts.
            if newest >= before.newest {
                writer.put_setting(SEEN, &seen)?;
                mark_read(writer, &seen)?;
            }
            let newest = newest.max(before.newest);
            writer.put_setting(POSITION, &ReadPosition { newest, at })
        })?)
    }

    /// Marks the posts of each account as read up to a date.
    ///
    /// # Errors
    /// [`ReadError`].
    pub fn mark_caught_up(&self, until: &HashMap<Account, Millis>) -> Result<(), ReadError> {
        let mut visit = self.snapshot()?.visit()?;
        Ok(self.home().store().write(|writer| {
            let mut seen: HashMap<Account, Millis> = writer.setting(SEEN)?.unwrap_or_default();
            for dates in [&mut seen, &mut visit.seen] {
                for (account, until) in until {
                    let date = dates.entry(*account).or_default();
                    *date = (*date).max(*until);
                }
            }
            mark_read(writer, until)?;
            writer.put_setting(SEEN, &seen)?;
            writer.put_setting(VISIT, &visit)
        })?)
    }

    /// Marks notifications as read: those that arrived up to a time, or all. Call
    /// [`refresh_clients`](Self::refresh_clients) if other open pages should update their count.
    ///
    /// # Errors
    /// [`ReadError`].
    pub fn mark_notifications_read(&self, until: Option<Millis>) -> Result<(), ReadError> {
        notices::mark_read(self.home(), until)
    }
}
