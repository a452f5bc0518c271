//! The sets of followed accounts, which are updated from the log of changes.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use ourspace_protocol::account::Account;
use rusqlite::{Connection, Params};

use crate::error::StoreError;

/// The followed accounts, without web feeds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FollowModes {
    pub public: BTreeSet<Account>,
    pub quiet: BTreeSet<Account>,
    /// The quiet follows whose mailboxes are kept.
    pub shared: BTreeSet<Account>,
    /// The quiet follows that every peer is served.
    pub open: BTreeSet<Account>,
    /// The accounts by row ID. The log has no addresses, so that it does not reveal an ended follow.
    accounts: BTreeMap<i64, Account>,
    revision: i64,
}

pub(crate) fn revision(conn: &Connection) -> Result<i64, StoreError> {
    let mut find = conn.prepare_cached("SELECT coalesce(max(revision), 0) FROM follow_change")?;
    Ok(find.query_row([], |row| row.get(0))?)
}

impl FollowModes {
    /// Reads only the changes since `known`, if the log still has them.
    pub(crate) fn load(
        conn: &Connection,
        known: Option<Arc<Self>>,
    ) -> Result<Arc<Self>, StoreError> {
        let revision = revision(conn)?;
        if let Some(mut known) = known {
            if known.revision == revision {
                return Ok(known);
            }
            let mut log =
                conn.prepare_cached("SELECT account FROM follow_change WHERE revision > ?")?;
            let changed: Vec<i64> = log
                .query_map([known.revision], |row| row.get(0))?
                .collect::<Result<_, _>>()?;
            if usize::try_from(revision - known.revision) == Ok(changed.len()) {
                let modes = Arc::make_mut(&mut known);
                // An account may have moved to a row ID that another has freed.
                changed.iter().for_each(|number| modes.remove(*number));
                for number in changed {
                    modes.add(conn, "AND follow.account = ?", [number])?;
                }
                modes.revision = revision;
                return Ok(known);
            }
        }
        let mut modes = Self {
            revision,
            ..Self::default()
        };
        modes.add(conn, "", [])?;
        Ok(Arc::new(modes))
    }

    fn remove(&mut self, number: i64) {
        if let Some(account) = self.accounts.remove(&number) {
            for set in [
                &mut self.public,
                &mut self.quiet,
                &mut self.shared,
                &mut self.open,
            ] {
                set.remove(&account);
            }
        }
    }

    fn add(
        &mut self,
        conn: &Connection,
        condition: &str,
        params: impl Params,
    ) -> Result<(), StoreError> {
        let mut find = conn.prepare_cached(&format!(
            "SELECT number, address, quiet, number IN shared_feed, number IN open_feed FROM follow CROSS JOIN account ON number = account
             WHERE NOT EXISTS (SELECT 1 FROM web_feed WHERE web_feed.account = number) {condition}"
        ))?;
        let mut rows = find.query(params)?;
        while let Some(row) = rows.next()? {
            let account = Account(row.get(1)?);
            self.accounts.insert(row.get(0)?, account);
            if row.get(2)? {
                self.quiet.insert(account);
                self.shared
                    .extend(row.get::<_, bool>(3)?.then_some(account));
                self.open.extend(row.get::<_, bool>(4)?.then_some(account));
            } else {
                self.public.insert(account);
            }
        }
        Ok(())
    }
}
