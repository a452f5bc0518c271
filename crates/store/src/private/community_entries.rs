//! The entries of communities, with the checksums of those that are not refused.

use std::ops::RangeInclusive;

use ourspace_e2ee::{
    chat::MessageId,
    community::{Body, Entry, KeyId, MessageHeader, Verdict},
    post::PostId,
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    host::community::{EntryId, FILE_BYTES, Position, STATE_BUCKET, SUM_MASK, summand},
    time::Millis,
};
use rusqlite::{Row, params, params_from_iter, types::Value};

use super::{Private, communities::CommunityRow, uint};
use crate::{
    db::{blob_refs::int, writer::Writer},
    error::StoreError,
    social::notices::most,
};

type Result<T> = std::result::Result<T, StoreError>;

/// The groups of entries that queries tell apart. The numbers are stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryKind {
    State = 0,
    Post = 1,
    Reaction = 2,
    /// A `remove` or a `delete`.
    Erasure = 3,
    Member = 4,
    Use = 5,
    Unknown = 6,
    MemberKey = 7,
    Message = 8,
}

impl EntryKind {
    #[must_use]
    pub fn of(entry: &Entry) -> Self {
        match &entry.content.body {
            body if body.is_state() => Self::State,
            Body::Item { item } if item.kind.is_post() => Self::Post,
            Body::SealedItem(header) if header.kind.is_post() => Self::Post,
            Body::Item { .. } | Body::SealedItem(_) => Self::Reaction,
            Body::MemberKey { .. } => Self::MemberKey,
            Body::SealedMessage(_) => Self::Message,
            Body::Remove { .. } | Body::Delete { .. } => Self::Erasure,
            Body::Member { .. } => Self::Member,
            Body::Use { .. } => Self::Use,
            _ => Self::Unknown,
        }
    }
}

/// An entry in the store.
#[derive(Clone, Debug)]
pub struct StoredEntry {
    /// Its place in this node's log. It gets a new one if it is no longer refused.
    pub position: u64,
    pub entry: Entry,
    pub verdict: Verdict,
    pub payload: Vec<u8>,
}

/// The entries that a query returns. They include refused ones only where it says so.
#[derive(Clone, Debug)]
pub enum Selection {
    /// Also if it is refused.
    Id(EntryId),
    /// Those of the state, also the refused ones.
    State,
    /// The log after a position.
    Log(u64),
    StateLog(u64),
    /// The entries in the log after a position that this device has signed.
    Local(u64),
    /// The log after a position, also the refused ones.
    All(u64),
    /// The entries outside the state before a position, newest first.
    History(Position),
    /// The versions of the shown posts and replies, newest first.
    Posts,
    /// An author's entries in a range of dates, oldest first.
    Author(Account, RangeInclusive<Millis>),
    /// An author's entries of one kind.
    AuthorKind(Account, EntryKind),
    /// The versions of an item and its erasures, also the refused ones.
    Post(PostId),
    /// The uses of the link with a key, in the order of their arrival.
    Uses(Account),
    /// All `member` entries, and one shown post of each author.
    Members,
    /// The shown `member_key` entries of a private community.
    MemberKeys,
    /// The held ones, which ask to join.
    Requests,
    /// An author's `member_key` entries, also the refused ones.
    KeysOf(Account),
    /// The messages that are dated before a time, also the refused ones.
    MessagesBefore(Millis),
    /// The shown messages after a position whose entries name a key.
    MessagesWith(u64, KeyId),
    /// The held items.
    Held,
    /// The held and the refused ones.
    NotShown,
    /// Those that have been refused since before a time.
    RefusedBefore(Millis),
}

fn post_key((account, id): PostId) -> Vec<u8> {
    [&account.0[..], &id.0].concat()
}

impl Selection {
    /// The condition, the order and the parameters after the community's number.
    fn sql(&self) -> (&'static str, &'static str, Vec<Value>) {
        let blob = |bytes: &[u8]| Value::Blob(bytes.to_vec());
        let number = |number: &u64| Value::Integer(int(*number));
        match self {
            Self::Id(id) => ("id = ?2", "NULL", vec![blob(id)]),
            Self::State => ("kind = 0", "+position", vec![]),
            Self::Log(after) => (
                "position > ?2 AND +verdict < 2",
                "position",
                vec![number(after)],
            ),
            Self::StateLog(after) => (
                "kind = 0 AND +position > ?2 AND +verdict < 2",
                "+position",
                vec![number(after)],
            ),
            Self::Local(after) => (
                "is_local AND position > ?2 AND +verdict < 2",
                "position",
                vec![number(after)],
            ),
            Self::All(after) => ("position > ?2", "position", vec![number(after)]),
            Self::History((date, id)) => (
                "(date, id) < (?2, ?3) AND +kind > 0 AND +verdict < 2",
                "date DESC, id DESC",
                vec![number(date), blob(id)],
            ),
            Self::Posts => ("+kind = 1 AND +verdict = 0", "date DESC, id DESC", vec![]),
            Self::Author(author, dates) => (
                "author = ?2 AND date BETWEEN ?3 AND ?4 AND +verdict < 2",
                "+date, +id",
                vec![blob(&author.0), number(dates.start()), number(dates.end())],
            ),
            Self::AuthorKind(author, kind) => (
                "kind = ?3 AND author = ?2 AND verdict < 2",
                "NULL",
                vec![blob(&author.0), Value::Integer(*kind as i64)],
            ),
            Self::Post(post) => ("target = ?2", "NULL", vec![blob(&post_key(*post))]),
            Self::Uses(link) => (
                "target = ?2 AND +verdict < 2",
                "number",
                vec![blob(&link.0)],
            ),
            Self::Members => (
                "number IN (SELECT number FROM community_entry WHERE community = ?1 AND kind = 4
                   UNION ALL SELECT max(number) FROM community_entry
                   WHERE community = ?1 AND kind = 1 AND +verdict = 0 GROUP BY author)",
                "NULL",
                vec![],
            ),
            Self::MemberKeys => ("kind = 7 AND +verdict = 0", "NULL", vec![]),
            Self::Requests => ("verdict > 0 AND verdict = 1 AND +kind = 7", "+date", vec![]),
            Self::KeysOf(author) => ("kind = 7 AND author = ?2", "NULL", vec![blob(&author.0)]),
            Self::Held => (
                "verdict > 0 AND verdict = 1 AND +kind <> 7",
                "+date",
                vec![],
            ),
            Self::MessagesBefore(time) => ("kind = 8 AND date < ?2", "NULL", vec![number(time)]),
            Self::MessagesWith(after, key) => (
                "position > ?2 AND +kind = 8 AND +verdict = 0 AND instr(payload, ?3)",
                "position",
                vec![
                    number(after),
                    blob(&serde_json::to_vec(key).unwrap_or_default()),
                ],
            ),
            Self::NotShown => ("verdict > 0", "NULL", vec![]),
            Self::RefusedBefore(time) => (
                "verdict > 0 AND verdict = 2 AND judged < ?2",
                "NULL",
                vec![number(time)],
            ),
        }
    }
}

const VERDICTS: [Verdict; 3] = [Verdict::Shown, Verdict::Held, Verdict::Refused];

fn entry_of(row: &Row<'_>) -> Result<StoredEntry> {
    let payload: Vec<u8> = row.get(2)?;
    let damaged = || StoreError::damaged("entry of a community");
    Ok(StoredEntry {
        position: uint(row, 0)?,
        verdict: *VERDICTS
            .get(usize::from(row.get::<_, u8>(1)?))
            .ok_or_else(damaged)?,
        entry: Entry::of_stored_with_id(&payload, MessageId(row.get(3)?)).map_err(|_| damaged())?,
        payload,
    })
}

fn files(entry: &Entry) -> Vec<Cid> {
    if let Body::SealedMessage(header) = entry.content.body {
        return Vec::from_iter(
            header
                .file
                .filter(|(_, size)| *size <= FILE_BYTES)
                .map(|(cid, _)| cid),
        );
    }
    let header = entry.content.body.header();
    header.map(|header| header.files).unwrap_or_default()
}

impl Private<'_> {
    pub fn community_entries(
        &self,
        of: &CommunityRow,
        selection: &Selection,
        limit: usize,
    ) -> Result<Vec<StoredEntry>> {
        Ok(self.community_page(of, selection, limit, usize::MAX)?.0)
    }

    /// The first of those that fit in some bytes, and whether there may be more. The rest are not read.
    pub fn community_page(
        &self,
        of: &CommunityRow,
        selection: &Selection,
        limit: usize,
        mut bytes: usize,
    ) -> Result<(Vec<StoredEntry>, bool)> {
        let (condition, order, values) = selection.sql();
        let sql = format!(
            "SELECT position, verdict, payload, id FROM community_entry WHERE community = ?1 AND {condition} ORDER BY {order} LIMIT ?"
        );
        let values = [of.number.into()].into_iter().chain(values);
        let mut find = self.view.conn.prepare_cached(&sql)?;
        let mut all = Vec::new();
        for stored in find.query_and_then(
            params_from_iter(values.chain([most(limit).into()])),
            entry_of,
        )? {
            let stored = stored?;
            let Some(left) = bytes.checked_sub(stored.payload.len()) else {
                return Ok((all, true));
            };
            bytes = left;
            all.push(stored);
        }
        let is_cut = all.len() == limit;
        Ok((all, is_cut))
    }

    pub fn count_community_entries(
        &self,
        of: &CommunityRow,
        selection: &Selection,
    ) -> Result<usize> {
        let (condition, _, values) = selection.sql();
        let sql =
            format!("SELECT count(*) FROM community_entry WHERE community = ?1 AND {condition}");
        let values = params_from_iter([of.number.into()].into_iter().chain(values));
        let count = self.one(&sql, values, |row| Ok(row.get::<_, u32>(0)?))?;
        Ok(count.unwrap_or(0) as usize)
    }

    /// Whether an item was deleted or removed in any community.
    pub fn is_erased_in_community(&self, post: PostId) -> Result<bool> {
        let sql = "SELECT 1 FROM community_entry WHERE community IN (SELECT number FROM community)
                   AND target = ? AND +kind = ? AND +verdict = 0";
        Ok(self
            .one(
                sql,
                params![post_key(post), EntryKind::Erasure as u8],
                |_| Ok(()),
            )?
            .is_some())
    }

    /// Whether someone other than its author has erased an item in a community.
    pub fn is_removed_by_moderator(&self, post: PostId) -> Result<bool> {
        let sql = "SELECT 1 FROM community_entry WHERE community IN (SELECT number FROM community)
                   AND target = ? AND +kind = ? AND +verdict = 0 AND +author <> ?";
        let values = params![post_key(post), EntryKind::Erasure as u8, post.0.0];
        Ok(self.one(sql, values, |_| Ok(()))?.is_some())
    }

    /// The checksum of each bucket.
    pub fn community_sums(&self, of: &CommunityRow) -> Result<Vec<u64>> {
        let sql = "SELECT bucket, sum FROM community_sum WHERE community = ?";
        let mut sums = vec![0; usize::from(STATE_BUCKET) + 1];
        for (bucket, sum) in self.all(sql, [of.number], |row| {
            Ok((row.get::<_, u16>(0)?, uint(row, 1)?))
        })? {
            if let Some(one) = sums.get_mut(usize::from(bucket)) {
                *one = sum;
            }
        }
        Ok(sums)
    }

    /// The IDs in a bucket. Those of the state are in the order of the log.
    pub fn community_ids(
        &self,
        of: &CommunityRow,
        bucket: u16,
        limit: usize,
    ) -> Result<Vec<EntryId>> {
        let id = |row: &Row<'_>| Ok(row.get(0)?);
        let Ok(first) = u8::try_from(bucket) else {
            let sql =
                "SELECT id FROM community_entry WHERE community = ? AND kind = 0 AND +verdict < 2
                       ORDER BY +position LIMIT ?";
            return self.all(sql, [of.number, most(limit)], id);
        };
        let sql = "SELECT id FROM community_entry WHERE community = ? AND id BETWEEN ? AND ?
                   AND +kind > 0 AND +verdict < 2 LIMIT ?";
        let last = [&[first][..], &[0xff; 15]].concat();
        self.all(sql, params![of.number, [first], last, most(limit)], id)
    }

    /// A hash of the IDs of all state entries. Unlike a checksum, no author can make two states share it.
    pub fn community_state_hash(&self, of: &CommunityRow) -> Result<[u8; 32]> {
        let sql = "SELECT id FROM community_entry WHERE community = ? AND kind = 0";
        let ids: Vec<EntryId> = self.all(sql, [of.number], |row| Ok(row.get(0)?))?;
        Ok(ourspace_protocol::hash::sha256(ids.as_flattened()))
    }

    /// The size of an author's entries.
    pub fn community_author_bytes(&self, of: &CommunityRow, author: Account) -> Result<u64> {
        let sql = "SELECT bytes FROM community_author WHERE community = ? AND author = ?";
        let bytes = self.one(sql, params![of.number, author.0], |row| uint(row, 0))?;
        Ok(bytes.unwrap_or(0))
    }

    /// Stores a new entry, which is not refused.
    pub fn add_community_entry(
        &self,
        to: &CommunityRow,
        entry: &Entry,
        payload: &[u8],
        verdict: Verdict,
        is_local: bool,
    ) -> Result<()> {
        let kind = EntryKind::of(entry);
        let link = entry.content.pass.filter(|_| kind == EntryKind::Use);
        let target = entry.post().map(post_key);
        self.execute(
            "INSERT INTO community_entry VALUES (NULL, ?, ?, ?, ?, ?, ?, ?, ?, 0, ?, ?)",
            params![
                to.number,
                entry.id.0,
                self.next_position(to)?,
                kind as u8,
                entry.author.0,
                int(entry.date),
                target.or(link.map(|pass| pass.link.0.to_vec())),
                verdict as u8,
                is_local,
                payload
            ],
        )?;
        self.add_to_sums(to, entry, 1)?;
        self.add_to_sizes(to, entry.author, int(payload.len() as u64))?;
        files(entry)
            .into_iter()
            .try_for_each(|cid| self.use_community_file(to, cid))
    }

    /// Changes the verdict on an entry, if that is still stored.
    pub fn set_verdict(
        &self,
        of: &CommunityRow,
        entry: &Entry,
        new: Verdict,
        now: Millis,
    ) -> Result<()> {
        let Some(old) = self
            .community_entries(of, &Selection::Id(entry.id.0), 1)?
            .pop()
        else {
            return Ok(());
        };
        let change =
            i64::from(new != Verdict::Refused) - i64::from(old.verdict != Verdict::Refused);
        let position = match change {
            1 => self.next_position(of)?,
            _ => int(old.position),
        };
        self.execute(
            "UPDATE community_entry SET verdict = ?, judged = ?, position = ? WHERE community = ? AND id = ?",
            params![new as u8, int(now), position, of.number, entry.id.0],
        )?;
        self.add_to_sums(of, entry, change)
    }

    fn next_position(&self, of: &CommunityRow) -> Result<i64> {
        let sql = "UPDATE community SET last = last + 1 WHERE number = ? RETURNING last";
        let mut last = self.all(sql, [of.number], |row| Ok(row.get(0)?))?;
        last.pop().ok_or_else(|| StoreError::damaged("community"))
    }

    fn add_to_sums(&self, of: &CommunityRow, entry: &Entry, times: i64) -> Result<()> {
        let [first, ..] = entry.id.0;
        let bucket = match entry.content.body.is_state() {
            true => STATE_BUCKET,
            false => first.into(),
        };
        let change = int(summand(&entry.id.0)) * times;
        let mask = int(SUM_MASK);
        self.execute(
            "INSERT INTO community_sum VALUES (?1, ?4, ?2 & ?3) ON CONFLICT DO UPDATE SET sum = (sum + ?2) & ?3",
            params![of.number, change, mask, bucket],
        )?;
        let sql = "UPDATE community SET sum = (sum + ?2) & ?3 WHERE number = ?1";
        self.execute(sql, [of.number, change, mask]).map(drop)
    }

    fn add_to_sizes(&self, of: &CommunityRow, author: Account, bytes: i64) -> Result<()> {
        self.execute(
            "INSERT INTO community_author VALUES (?1, ?2, ?3) ON CONFLICT DO UPDATE SET bytes = bytes + ?3",
            params![of.number, author.0, bytes],
        )?;
        let sql = "UPDATE community SET bytes = bytes + ? WHERE number = ?";
        self.execute(sql, [bytes, of.number]).map(drop)
    }
}

impl Writer<'_> {
    /// Deletes an entry, if it is still stored, with the files that only it names.
    pub fn remove_community_entry(&self, of: &CommunityRow, entry: &Entry) -> Result<()> {
        let private = self.private();
        let sql = "DELETE FROM community_entry WHERE community = ? AND id = ?
                   RETURNING verdict < 2, length(payload)";
        for (is_summed, bytes) in private.all(sql, params![of.number, entry.id.0], |row| {
            Ok((row.get::<_, i64>(0)?, row.get::<_, i64>(1)?))
        })? {
            private.add_to_sums(of, entry, -is_summed)?;
            private.add_to_sizes(of, entry.author, -bytes)?;
            for cid in files(entry) {
                self.release_community_file(of, cid)?;
            }
            if let Body::SealedMessage(MessageHeader {
                file: Some((cid, _)),
                ..
            }) = entry.content.body
            {
                self.release_large_files(of, Some((cid, entry.author)))?;
            }
        }
        Ok(())
    }
}
