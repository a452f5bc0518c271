//! Numeric IDs, and timelines in their order, for the Mastodon API (decision 0055).

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Kind, canonical},
    time::Millis,
};
use ourspace_store::Hit;
use serde::{Deserialize, Serialize};

use super::Snapshot;
use crate::{handle::NumericIds, reading::read::ReadError};

/// Something that has a numeric ID.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Entity {
    /// A post.
    Post(Account, ItemId),
    /// An account, and the conversation with it.
    Account(Account),
    /// A notification, by its cursor.
    Notification(String),
    /// A message, by its conversation and its ID.
    Message(Account, String),
    /// A list of people.
    List(String),
    /// A custom feed.
    Feed(String),
    /// A muted word.
    Word(String),
    /// A group of muted words, by its title.
    Filter(String),
}

/// Entities that need an ID, each with its date and whether it has to sort above all others.
pub type Unnumbered = BTreeMap<Entity, (Millis, bool)>;

/// A page of IDs.
#[derive(Clone, Copy, Debug)]
pub struct IdRange {
    /// The exclusive lower bound.
    pub after: i64,
    /// The exclusive upper bound.
    pub before: i64,
    /// Whether the page starts at the lower bound.
    pub is_ascending: bool,
    /// The most entries.
    pub limit: usize,
}

/// Whose posts a timeline has.
#[derive(Clone, Copy, Debug)]
pub enum Authors<'a> {
    /// The user and their follows.
    Home,
    /// The members of a list.
    List(&'a [Account]),
    /// One account, even if it is muted.
    Profile(Account),
}

impl Entity {
    fn key(&self) -> (Vec<u8>, Vec<u8>) {
        match self {
            Self::Post(account, id) => (account.0.into(), id.0.into()),
            other => (Vec::new(), canonical(other).into_bytes()),
        }
    }
}

impl NumericIds<'_> {
    /// Numbers a batch of new posts, and returns whether there were any. It only reads otherwise.
    pub fn number_posts(self) -> Result<bool, ReadError> {
        let is_due = self.0.home().store().read()?.private()?.has_unnumbered()?;
        if is_due {
            self.assign_ids(&Unnumbered::new())?;
        }
        Ok(is_due)
    }

    /// Numbers a batch of the posts from before the API was turned on, and returns whether there were any.
    pub fn number_older_posts(self) -> Result<bool, ReadError> {
        let is_due = self.0.snapshot()?.lacks_ids_above(0)?;
        if is_due {
            self.0.home().store().write(|writer| {
                writer
                    .private()
                    .number_posts(self.0.account(), self.0.now())?;
                writer.private().backfill_ids(self.0.now())?;
                writer
                    .private()
                    .number_posts(self.0.account(), self.0.now())
            })?;
        }
        Ok(is_due)
    }

    pub fn assign_ids(self, entities: &Unnumbered) -> Result<(), ReadError> {
        let mut entities = Vec::from_iter(entities);
        let now = self.0.now();
        entities.sort_by_key(|(_, (date, is_live))| (*is_live, *date));
        Ok(self.0.home().store().write(|writer| {
            writer.private().number_posts(self.0.account(), now)?;
            entities.iter().try_for_each(|(one, (date, is_live))| {
                writer
                    .private()
                    .assign_id(&one.key(), now.min(*date), *is_live)
            })
        })?)
    }

    /// Keeps the ID of something that was renamed.
    pub fn reassign_id(self, id: i64, entity: &Entity) -> Result<(), ReadError> {
        Ok(self
            .0
            .home()
            .store()
            .write(|writer| writer.private().reassign_id(id, &entity.key()))?)
    }
}

impl Snapshot<'_> {
    pub fn numeric_id(&self, entity: &Entity) -> Result<Option<i64>, ReadError> {
        Ok(self.reader.private()?.numeric_id(&entity.key())?)
    }

    pub fn lacks_ids_above(&self, id: i64) -> Result<bool, ReadError> {
        Ok(self.reader.private()?.numbering_backlog()? > Some(id))
    }

    pub fn last_numeric_id(&self) -> Result<i64, ReadError> {
        Ok(self.reader.private()?.last_numeric_id(i64::MAX)?)
    }

    /// What an ID stands for. That may have been deleted, or be private.
    pub fn entity(&self, id: i64) -> Result<Option<Entity>, ReadError> {
        Ok(self
            .reader
            .private()?
            .numbered(id)?
            .and_then(|(address, item)| match address.try_into() {
                Ok(address) => Some(Entity::Post(
                    Account(address),
                    ItemId(item.try_into().ok()?),
                )),
                Err(_) => serde_json::from_slice(&item).ok(),
            }))
    }

    /// A page of posts, highest ID first. It is short only at the end, because clients stop there.
    pub fn numbered_timeline(
        &self,
        authors: Authors<'_>,
        mut range: IdRange,
        wanted: impl Fn(&Item) -> bool,
    ) -> Result<Vec<(i64, Hit)>, ReadError> {
        let mut page = Vec::new();
        let hidden_reposts = self.timeline_options()?.hidden_reposts;
        let is_hidden = |account, item: &Item| match authors {
            Authors::Profile(_) => self.filter.hides_on_profile(&self.reader, account, item),
            Authors::Home if self.is_left_out_of_home(account, item)? => Ok(true),
            _ => Ok(
                item.kind == Kind::Repost && hidden_reposts.contains(&account)
                    || self.hides(account, item)?,
            ),
        };
        let sources = match authors {
            Authors::Home => vec![(self.own, true)],
            Authors::Profile(account) => vec![(account, false)],
            Authors::List(all) => all.iter().map(|account| (*account, false)).collect(),
        };
        while page.len() < range.limit {
            let mut batch = Vec::new();
            for source in &sources {
                batch.extend(self.reader.private()?.numbered_posts(
                    *source,
                    (range.after, range.before),
                    range.is_ascending,
                    range.limit,
                )?);
            }
            batch.sort_by_key(|(number, _)| if range.is_ascending { *number } else { -number });
            batch.truncate(range.limit);
            let Some(&(last, _)) = batch.last() else {
                break;
            };
            *if range.is_ascending {
                &mut range.after
            } else {
                &mut range.before
            } = last;
            for (number, (account, id)) in batch {
                if page.len() < range.limit
                    && let Some(item) = self.item(account, id)?
                    && item.kind.is_post()
                    && wanted(&item)
                    && !is_hidden(account, &item)?
                {
                    page.push((number, Hit { account, item }));
                }
            }
        }
        page.sort_by_key(|(number, _)| -number);
        Ok(page)
    }
}
