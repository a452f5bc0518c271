//! The names of all known accounts in one query, for searching them.

use std::{collections::BTreeMap, sync::PoisonError};

use ourspace_protocol::{account::Account, foreign::Network};
use ourspace_text::fold::fold;
use rusqlite::params;

use crate::{db::reader::Reader, error::StoreError, social::notices::most};

/// The names of an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownName {
    /// The account.
    pub account: Account,
    /// The display name in its profile, or else in its notices. May be empty.
    pub name: String,
    folded_name: String,
    /// The domain and ENS names that it claims, as a JSON array, and a web feed's URL, folded.
    aliases: String,
}

impl KnownName {
    /// Whether a [folded](fold) text may be part of a label of this account: its name, a claimed name,
    /// or the host, handle or short address that replaces a missing name. Has false positives.
    #[must_use]
    pub fn may_contain(&self, text: &str) -> bool {
        let aliases = &self.aliases;
        self.folded_name.contains(text)
            || aliases.contains(text.trim_start_matches('@'))
            // Punycode is shown decoded.
            || aliases.contains("xn--")
            || self.name.trim().is_empty()
                && (Network::of(self.account).is_some()
                    || text.chars().all(|c| c.is_ascii_hexdigit() || "x.".contains(c)))
    }
}

/// Names by account, for follows, then for the user, then for strangers.
type Names = BTreeMap<(u8, Account), KnownName>;

/// The names as they were after a row of `name_change`.
struct NameCache {
    change: [i64; 2],
    own: Account,
    strangers: usize,
    names: Names,
}

impl Reader<'_> {
    /// The names of all follows, then of `own`, then of up to `strangers` senders of notices.
    /// Each account is listed once.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn known_names(
        &self,
        own: Account,
        strangers: usize,
    ) -> Result<Vec<KnownName>, StoreError> {
        self.known_names_where(own, strangers, |_| true)
    }

    /// The entries of [`known_names`](Self::known_names) that match a predicate.
    pub fn known_names_where(
        &self,
        own: Account,
        strangers: usize,
        matches: impl Fn(&KnownName) -> bool,
    ) -> Result<Vec<KnownName>, StoreError> {
        let mut cache = self
            .shared
            .names
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let old = cache
            .take()
            .and_then(|old| old.downcast::<NameCache>().ok())
            .filter(|old| (old.own, old.strangers) == (own, strangers));
        let names = match old
            .map(|old| self.updated_names(*old))
            .transpose()?
            .flatten()
        {
            Some(names) => names,
            None => self.read_names(own, strangers, None)?,
        };
        let found = names.values().filter(|one| matches(one)).cloned().collect();
        if self.shared.is_migrated() {
            let sql = "SELECT number, tag FROM name_change ORDER BY number DESC LIMIT 1";
            let change = self
                .conn()?
                .prepare_cached(sql)?
                .query_row([], |row| Ok([row.get(0)?, row.get(1)?]))?;
            *cache = Some(Box::new(NameCache {
                change,
                own,
                strangers,
                names,
            }));
        }
        Ok(found)
    }

    /// Applies the changes since the cache was filled, if all are known.
    fn updated_names(&self, cache: NameCache) -> Result<Option<Names>, StoreError> {
        let NameCache {
            change,
            own,
            strangers,
            mut names,
        } = cache;
        let conn = self.conn()?;
        if !conn
            .prepare_cached("SELECT 1 FROM name_change WHERE number = ? AND tag = ?")?
            .exists(change)?
        {
            return Ok(None);
        }
        let mut changed =
            conn.prepare_cached("SELECT DISTINCT address FROM name_change WHERE number > ?")?;
        for account in changed.query_map([change[0]], |row| row.get(0).map(Account))? {
            let account = account?;
            for tier in 0..3 {
                names.remove(&(tier, account));
            }
            names.extend(self.read_names(own, strangers, Some(account))?);
        }
        // With too many strangers, a change of one decides about another.
        let count = names.range((2, Account([0; 20]))..).count();
        Ok((count < strangers.max(1)).then_some(names))
    }

    /// Whether another account has a display name, apart from spaces, ASCII case and ASCII characters that look
    /// alike. The names in notices and entries count only `with_strangers`.
    pub fn is_name_taken(
        &self,
        name: &str,
        by_other_than: Account,
        with_strangers: bool,
    ) -> Result<bool, StoreError> {
        let is_turkish = name.contains('ı');
        let folded = |name: &str| {
            // The index does not fold the dotless i, so only a name with one costs a scan.
            let name = match is_turkish {
                true => format!("replace({name}, 'ı', 'i')"),
                false => name.to_owned(),
            };
            format!(
                "replace(replace(replace(replace(replace(replace(replace(
                 lower({name}),
                 ' ', ''), 'i', 'l'), '1', 'l'), '|', 'l'), '0', 'o'), 'rn', 'm'), 'vv', 'w')"
            )
        };
        let profile = folded("iif(json_valid(source), source ->> '$.display_name.value', '')");
        let told = folded("name");
        let wanted = folded("?1");
        let sql = format!(
            "SELECT 1 FROM about WHERE what = 'profile' AND {profile} = {wanted}
               AND account IS NOT (SELECT number FROM account WHERE address = ?2)
             UNION ALL SELECT 1 FROM stranger WHERE ?3 AND {told} = {wanted} AND address <> ?2"
        );
        let mut find = self.conn()?.prepare_cached(&sql)?;
        Ok(find.exists(params![name, by_other_than.0, with_strangers])?)
    }

    fn read_names(
        &self,
        own: Account,
        strangers: usize,
        only: Option<Account>,
    ) -> Result<Names, StoreError> {
        let (follows, is_wanted) = match only {
            Some(_) => ("account CROSS JOIN follow", "= ?3"),
            None => ("follow CROSS JOIN account", "IS NOT ?3"),
        };
        let mut find = self.conn()?.prepare_cached(&format!(
            "WITH known (tier, address, number) AS (
               SELECT 0, address, number FROM {follows} ON number = account
               WHERE address != ?1 AND address {is_wanted}
               UNION ALL
               SELECT 1, ?1, (SELECT number FROM account WHERE address = ?1)
               UNION ALL
               SELECT * FROM (
                 SELECT 2, address, number FROM stranger LEFT JOIN account USING (address)
                 WHERE address != ?1 AND address {is_wanted} AND NOT EXISTS (SELECT 1 FROM follow WHERE account = number)
                 ORDER BY address LIMIT ?2))
             SELECT address,
               coalesce(nullif(source ->> '$.display_name.value', ''),
                 (SELECT name FROM stranger WHERE stranger.address = known.address), ''),
               concat(source -> '$.names.value', url), tier
             FROM known
             LEFT JOIN about ON about.account = number AND what = 'profile'
             LEFT JOIN web_feed ON web_feed.account = number"
        ))?;
        let rows = find.query_map(
            params![own.0, most(strangers), only.map(|one| one.0)],
            |row| {
                let name = KnownName {
                    account: Account(row.get(0)?),
                    name: row.get(1)?,
                    folded_name: fold(&row.get::<_, String>(1)?),
                    aliases: fold(&row.get::<_, String>(2)?),
                };
                Ok(((row.get(3)?, name.account), name))
            },
        )?;
        Ok(rows.collect::<Result<_, _>>()?)
    }
}
