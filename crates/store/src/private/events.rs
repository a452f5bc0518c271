//! Lists of events, and the answers to the user's own.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{account::Account, event::Attendance, feed::model::ItemId, time::Millis};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{error::StoreError, social::notices::most, tables::columns::instant};

type Result<T> = std::result::Result<T, StoreError>;

/// Someone's answer to one of the user's events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EventAnswer {
    pub event: ItemId,
    pub account: Account,
    pub answer: Attendance,
    /// Its version, as claimed by its sender.
    pub date: Millis,
    pub came: Millis,
}

fn answer_of(row: &Row<'_>) -> Result<EventAnswer> {
    let answer = row.get::<_, String>(2)?.parse();
    Ok(EventAnswer {
        event: ItemId(row.get(0)?),
        account: Account(row.get(1)?),
        answer: answer.map_err(|_| StoreError::damaged("answer to an event"))?,
        date: uint(row, 3)?,
        came: uint(row, 4)?,
    })
}

fn post_of(row: &Row<'_>) -> Result<PostId> {
    Ok((Account(row.get(0)?), ItemId(row.get(1)?)))
}

impl Private<'_> {
    /// The public events of followed accounts that are not over, soonest first.
    pub fn followed_events(&self, now: Millis, limit: usize) -> Result<Vec<PostId>> {
        let sql =
            "SELECT address, id FROM event_post CROSS JOIN account ON number = event_post.account
                   WHERE ends >= ? AND EXISTS (SELECT 1 FROM follow WHERE follow.account = number)
                     AND address NOT IN (SELECT address FROM internal_follow)
                   ORDER BY ends LIMIT ?";
        self.all(sql, params![instant(now)?, most(limit)], post_of)
    }

    /// The public events of an account, latest first.
    pub fn events_of(&self, account: Account, limit: usize) -> Result<Vec<PostId>> {
        let sql =
            "SELECT address, id FROM account CROSS JOIN event_post ON number = event_post.account
                   WHERE address = ? ORDER BY ends DESC LIMIT ?";
        self.all(sql, params![account.0, most(limit)], post_of)
    }

    /// The decrypted posts with an `event` field, the last one posted first.
    pub fn decrypted_events(&self, limit: usize) -> Result<Vec<PostId>> {
        let sql = r#"SELECT address, id FROM private_item WHERE instr(source, '"event":"')
                     ORDER BY date DESC LIMIT ?"#;
        self.all(sql, [most(limit)], post_of)
    }

    /// Stores an answer, unless a later one of its sender is stored.
    pub fn put_event_answer(&self, one: &EventAnswer) -> Result<()> {
        let sql = "INSERT INTO event_answer VALUES (?1, ?2, ?3, ?4, ?5, 1) ON CONFLICT DO UPDATE
                   SET answer = ?3, date = ?4, came = iif(answer = ?3, came, ?5), is_new = is_new OR answer <> ?3
                   WHERE (?4, ?3) > (date, answer)";
        let [date, came] = [instant(one.date)?, instant(one.came)?];
        let row = params![one.event.0, one.account.0, one.answer.name(), date, came];
        self.execute(sql, row).map(drop)
    }

    /// The answers to an event, in the order of their arrival.
    pub fn event_answers(&self, event: ItemId) -> Result<Vec<EventAnswer>> {
        let sql = "SELECT * FROM event_answer WHERE event = ? ORDER BY came, address";
        self.all(sql, [event.0], answer_of)
    }

    pub fn has_answered_event(&self, event: ItemId, account: Account) -> Result<bool> {
        let sql = "SELECT 1 FROM event_answer WHERE event = ? AND address = ?";
        self.exists(sql, params![event.0, account.0])
    }

    /// Whether an event has at least `count` answers.
    pub fn has_event_answers(&self, event: ItemId, count: usize) -> Result<bool> {
        let sql = "SELECT 1 FROM event_answer WHERE event = ? LIMIT 1 OFFSET ? - 1";
        self.exists(sql, params![event.0, most(count)])
    }

    /// The answers that the user has yet to be notified of.
    pub fn new_event_answers(&self) -> Result<Vec<EventAnswer>> {
        let sql = "SELECT * FROM event_answer WHERE is_new ORDER BY came";
        self.all(sql, [], answer_of)
    }

    /// Whether there are at least `count` of those.
    pub fn has_new_event_answers(&self, count: usize) -> Result<bool> {
        let sql = "SELECT 1 FROM event_answer WHERE is_new LIMIT 1 OFFSET ? - 1";
        self.exists(sql, [most(count)])
    }

    pub fn mark_event_answer_notified(&self, one: &EventAnswer) -> Result<()> {
        let sql = "UPDATE event_answer SET is_new = 0 WHERE event = ? AND address = ?";
        self.execute(sql, params![one.event.0, one.account.0])
            .map(drop)
    }

    /// Has an event's counts published, or else deleted, once the event says so too.
    pub fn request_recount(&self, event: ItemId, is_shown: bool) -> Result<()> {
        let sql =
            "INSERT INTO event_recount VALUES (?1, ?2) ON CONFLICT DO UPDATE SET is_shown = ?2";
        self.execute(sql, params![event.0, is_shown]).map(drop)
    }

    pub fn recounts(&self) -> Result<Vec<(ItemId, bool)>> {
        let recount = |row: &Row<'_>| Ok((ItemId(row.get(0)?), row.get(1)?));
        self.all("SELECT * FROM event_recount", [], recount)
    }

    pub fn finish_recount(&self, event: ItemId, is_shown: bool) -> Result<()> {
        let sql = "DELETE FROM event_recount WHERE event = ? AND is_shown = ?";
        self.execute(sql, params![event.0, is_shown]).map(drop)
    }

    /// The events that have answers.
    pub fn events_with_answers(&self) -> Result<Vec<ItemId>> {
        let sql = "SELECT DISTINCT event FROM event_answer";
        self.all(sql, [], |row| Ok(ItemId(row.get(0)?)))
    }

    pub fn remove_event_answers(&self, event: ItemId) -> Result<()> {
        let sql = "DELETE FROM event_answer WHERE event = ?";
        self.execute(sql, [event.0]).map(drop)
    }
}
