//! Stores the entries of a community that count, and judges them again when its state changes (spec 19.6).

mod causes;
mod links;
mod names;
mod restore;
mod state_cache;
mod unlock;

use std::{collections::BTreeSet, sync::Arc};

use ourspace_e2ee::{
    community::{Body, Community, Entry, Verdict},
    group::GroupId,
    post::PostId,
};
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    account::Account,
    host::{Blob, community::Rejection},
    limits::CLOCK_SKEW,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{
    CommunityRow, EntryKind, Private, Selection, StoreError, StoredEntry, Writer,
};

pub(crate) use self::{
    causes::shut_out_by, links::uses, restore::after_restore, state_cache::state,
};
use super::{
    items::{self, Reader},
    membership::Membership,
};

type Result<T> = std::result::Result<T, StoreError>;

/// The most bytes that a member's device stores of one community.
pub(crate) const MAX_BYTES: u64 = if IN_BROWSER {
    200_000_000
} else {
    4_000_000_000
};
/// The most entries of one author that are dated in one hour, in a community and in a group, and the most bytes of all.
const HOURLY_ENTRIES: usize = 300;
const HOURLY_GROUP_ENTRIES: usize = 3_600;
const AUTHOR_BYTES: u64 = 32_000_000;
/// The most entries that a member who is no moderator has in the state, in a public community and in a private one.
const MEMBER_STATE_ENTRIES: [usize; 2] = [50, 2_000];
/// The most requests to join that wait for approval.
const MAX_REQUESTS: usize = 200;
const HOUR: Millis = 3_600_000;
/// How long a refused entry is kept, in case a decision that arrives later lets it count again.
const REFUSED_LIFETIME: Millis = 30 * 24 * HOUR;
/// The entries that are read at a time when all are judged again.
const BATCH: usize = 1_000;

/// A verified entry with its payload.
pub(crate) struct Signed {
    pub(crate) entry: Entry,
    pub(crate) payload: Vec<u8>,
}

impl Signed {
    /// Verifies payloads, which takes too long for a transaction. Invalid ones are left out, and so are stored ones.
    pub(crate) fn verify_new(
        private: Private<'_>,
        row: &CommunityRow,
        payloads: Vec<Blob>,
    ) -> Result<(Vec<Self>, Option<Rejection>)> {
        let mut all = Vec::new();
        let mut rejection = None;
        for Blob(payload) in payloads {
            if let Ok(claimed) = Entry::of_stored(&payload)
                && private.count_community_entries(row, &Selection::Id(claimed.id.0))? > 0
            {
                continue;
            }
            match Entry::verify(&payload) {
                Ok(entry) if entry.content.community == row.id => all.push(Self { entry, payload }),
                _ => rejection = Some(Rejection::Refused),
            }
        }
        Ok((all, rejection))
    }
}

pub(crate) fn state_entries(private: Private<'_>, row: &CommunityRow) -> Result<Vec<Entry>> {
    let all = private.community_entries(row, &Selection::State, usize::MAX)?;
    Ok(all.into_iter().map(|one| one.entry).collect())
}

fn hour_of(author: Account, date: Millis) -> Selection {
    let start = date / HOUR * HOUR;
    Selection::Author(author, start..=start + HOUR - 1)
}

/// Whether a member has written all that a group takes in this hour.
pub(crate) fn has_used_hour(
    private: Private<'_>,
    id: GroupId,
    author: Account,
    now: Millis,
) -> Result<bool> {
    let count = |row| private.count_community_entries(&row, &hour_of(author, now));
    Ok(private.community(id)?.map_or(Ok(0), count)? >= HOURLY_GROUP_ENTRIES)
}

/// How far ahead of this device's clock a holder's is believed to be: 30 days.
const MAX_HOLDER_LEAD: Millis = 30 * 24 * HOUR;

/// One community within a transaction.
pub(crate) struct Ledger<'t, 'w> {
    pub(crate) writer: &'t Writer<'w>,
    pub(crate) row: CommunityRow,
    pub(crate) state: Option<Arc<Community>>,
    /// `None` on a mirror, and after the user has left.
    pub(crate) reader: Option<Reader>,
    pub(crate) now: Millis,
    /// The time at the holder that sent the entries, or 0. This device's clock may be behind.
    pub(crate) holder_time: Millis,
    /// Without space, only decisions and erasures are stored.
    pub(crate) has_space: bool,
    /// Whether this device signs the entries that are received.
    pub(crate) is_local: bool,
}

impl<'t, 'w> Ledger<'t, 'w> {
    pub(crate) fn open(
        writer: &'t Writer<'w>,
        own: Account,
        id: GroupId,
        now: Millis,
    ) -> Result<Option<Self>> {
        let private = writer.private();
        let Some(row) = private.community(id)? else {
            return Ok(None);
        };
        Ok(Some(Self {
            writer,
            state: state(private, &row)?,
            reader: Membership::load(private, id)?
                .map(|membership| Reader::load(private, own, membership))
                .transpose()?,
            now,
            holder_time: 0,
            has_space: row.bytes < MAX_BYTES,
            is_local: false,
            row,
        }))
    }

    pub(crate) fn select(&self, selection: &Selection) -> Result<Vec<StoredEntry>> {
        let private = self.writer.private();
        private.community_entries(&self.row, selection, usize::MAX)
    }

    pub(crate) fn count(&self, selection: &Selection) -> Result<usize> {
        let private = self.writer.private();
        private.count_community_entries(&self.row, selection)
    }

    pub(crate) fn is_group(&self) -> bool {
        self.state.as_deref().is_some_and(Community::is_group)
    }

    /// Changes the user's membership, here and in the store.
    pub(crate) fn change_membership(&mut self, change: impl FnOnce(&mut Membership)) -> Result<()> {
        let Some(reader) = &mut self.reader else {
            return Ok(());
        };
        Membership::update(self.writer.private(), self.row.id, |one| {
            change(one);
            reader.membership.clone_from(one);
        })
    }

    /// Stores the entries that count. Returns why one of the others was not stored.
    pub(crate) fn receive(&mut self, batch: Vec<Signed>) -> Result<Option<Rejection>> {
        let has_only_messages = batch.iter().all(|one| one.entry.post().is_some());
        let (state, rest): (Vec<_>, Vec<_>) = batch
            .into_iter()
            .partition(|one| one.entry.content.body.is_state());
        let mut rejection = None;
        if !state.is_empty() {
            rejection = self.receive_state(&state)?;
        }
        for one in &rest {
            rejection = self.receive_one(one)?.or(rejection);
        }
        self.expire_messages()?;
        if !has_only_messages {
            self.describe_group()?;
        }
        Ok(rejection)
    }

    fn store(&self, one: &Signed, verdict: Verdict) -> Result<()> {
        let private = self.writer.private();
        private.add_community_entry(&self.row, &one.entry, &one.payload, verdict, self.is_local)
    }

    fn is_too_large(&self, one: &Signed) -> Result<bool> {
        let private = self.writer.private();
        let stored = private.community_author_bytes(&self.row, one.entry.author)?;
        Ok(stored + one.payload.len() as u64 > AUTHOR_BYTES)
    }

    /// Entries of the state are judged together, because one may authorize another.
    fn receive_state(&mut self, batch: &[Signed]) -> Result<Option<Rejection>> {
        let private = self.writer.private();
        // The state can have megabytes, so it is read once.
        let stored = self.select(&Selection::State)?.into_iter();
        let (mut all, mut verdicts): (Vec<_>, Vec<_>) =
            stored.map(|one| (one.entry, one.verdict)).unzip();
        let is_barred = |one: &&Signed| {
            self.state
                .as_ref()
                .is_some_and(|state| state.bars(&one.entry))
        };
        let (barred, batch): (Vec<_>, Vec<_>) = batch.iter().partition(is_barred);
        all.extend(batch.iter().map(|one| one.entry.clone()));
        let Some(trial) = Community::of(self.row.id, &all) else {
            return Ok(Some(Rejection::Refused));
        };
        all.truncate(verdicts.len());
        let mut rejection = barred.first().map(|_| Rejection::Refused);
        let mut has_changed = false;
        let mut has_slots = false;
        for one in batch {
            let entry = &one.entry;
            let own = Selection::AuthorKind(entry.author, EntryKind::State);
            if self.count(&Selection::Id(entry.id.0))? > 0 {
                continue;
            } else if trial.weigh(entry) == Verdict::Refused
                || causes::lacks_cause(private, &trial, entry)?
            {
                rejection = Some(Rejection::Refused);
            } else if self.is_too_large(one)? {
                rejection = Some(Rejection::Size);
            } else if !trial
                .appointments
                .values()
                .any(|one| one.account == entry.author)
                && (!self.has_space
                    || self.count(&own)? >= MEMBER_STATE_ENTRIES[usize::from(trial.is_private())])
            {
                rejection = Some(Rejection::Full);
            } else {
                self.store(one, Verdict::Shown)?;
                all.push(entry.clone());
                verdicts.push(Verdict::Shown);
                has_changed = true;
                has_slots |= matches!(entry.content.body, Body::Slots { .. });
            }
        }
        if has_slots {
            // Another device has given out keys. If all kept their waits, they would act at once on what it missed.
            self.change_membership(|membership| membership.keys.due = None)?;
        }
        if has_changed {
            let new = state_cache::state_from(private, &self.row, || Ok(all.clone()))?;
            let old = std::mem::replace(&mut self.state, new);
            for (entry, verdict) in all.iter().zip(verdicts) {
                self.judge(entry, verdict)?;
            }
            self.judge_again(old.as_deref())?;
            self.describe()?;
            self.name_successors()?;
            self.unlock()?;
            self.purge()?;
        }
        Ok(rejection)
    }

    fn receive_one(&self, one: &Signed) -> Result<Option<Rejection>> {
        let entry = &one.entry;
        let verdict = self.state.as_ref().map(|state| state.weigh(entry));
        let Some(verdict @ (Verdict::Shown | Verdict::Held)) = verdict else {
            return Ok(Some(Rejection::Refused));
        };
        if self.count(&Selection::Id(entry.id.0))? > 0 {
            return Ok(None);
        }
        let related = match entry.post() {
            Some(post) => self.select(&Selection::Post(post))?,
            None => Vec::new(),
        };
        let is_erased = related.iter().any(is_erasure);
        let rejection = match EntryKind::of(entry) {
            // Erasing a stored item is always possible, and frees space.
            EntryKind::Erasure if !related.is_empty() && !is_erased => None,
            // The erasure is on its way to the sender.
            EntryKind::Post | EntryKind::Reaction | EntryKind::Message if is_erased => {
                return Ok(None);
            }
            EntryKind::MemberKey
                if verdict == Verdict::Held
                    && self.count(&Selection::Requests)? >= MAX_REQUESTS =>
            {
                Some(Rejection::Full)
            }
            _ => self.check_limits(one)?,
        };
        if rejection.is_none() {
            self.store(one, verdict)?;
            self.apply(entry, verdict)?;
        }
        Ok(rejection)
    }

    fn check_limits(&self, one: &Signed) -> Result<Option<Rejection>> {
        let entry = &one.entry;
        let latest = match &entry.content.body {
            body if let Some(item) = body.header() => entry.date.max(item.date).max(item.written),
            // A joiner's clock must not keep them out.
            Body::Use { .. } | Body::MemberKey { .. } => 0,
            _ => entry.date,
        };
        // A group's members read each other whatever their clocks say, so there the holder's is believed.
        let limit = match self.is_group() {
            true => Millis::MAX,
            false => self.now.saturating_add(MAX_HOLDER_LEAD),
        };
        let now = self.holder_time.clamp(self.now, limit);
        Ok(if latest > now.saturating_add(CLOCK_SKEW) {
            Some(Rejection::Future)
        } else if !self.has_space {
            Some(Rejection::Full)
        } else if self.is_too_large(one)? {
            Some(Rejection::Size)
        } else if let (Body::Use { .. }, Some(pass)) = (&entry.content.body, entry.content.pass) {
            // Several holders may each have given out the last uses.
            let link = self
                .state
                .as_ref()
                .and_then(|state| state.links.get(&pass.link));
            let limit = 2 * link.map_or(0, |link| link.limit() as usize);
            (self.count(&Selection::Uses(pass.link))? >= limit).then_some(Rejection::Refused)
        } else {
            (!self.make_place(entry)?).then_some(Rejection::Rate)
        })
    }

    /// Keeps the earliest entries of an author's hour, so that all nodes keep the same ones of a flood.
    fn make_place(&self, entry: &Entry) -> Result<bool> {
        let limit = if self.is_group() {
            HOURLY_GROUP_ENTRIES
        } else {
            HOURLY_ENTRIES
        };
        let hour = hour_of(entry.author, entry.date);
        if EntryKind::of(entry) == EntryKind::Erasure || self.count(&hour)? < limit {
            return Ok(true);
        }
        let mut all = self.select(&hour)?;
        all.retain(|one| {
            !matches!(
                EntryKind::of(&one.entry),
                EntryKind::State | EntryKind::Erasure
            )
        });
        let Some(StoredEntry { entry: last, .. }) = all.get(limit - 1) else {
            return Ok(true);
        };
        let is_earlier = !self.is_local && (entry.date, entry.id) < (last.date, last.id);
        if is_earlier {
            self.remove(last)?;
        }
        Ok(is_earlier)
    }

    fn remove(&self, entry: &Entry) -> Result<()> {
        self.writer.remove_community_entry(&self.row, entry)?;
        entry.post().map_or(Ok(()), |post| self.refresh(post))
    }

    fn refresh(&self, post: PostId) -> Result<()> {
        self.reader.as_ref().map_or(Ok(()), |reader| {
            reader.refresh(self.writer, &self.row, post, self.now)
        })
    }

    /// Carries out what follows from an entry that is new, or has a new verdict.
    fn apply(&self, entry: &Entry, verdict: Verdict) -> Result<()> {
        let Some(post) = entry.post() else {
            self.note_if_locked(entry)?;
            return self.note_author(entry);
        };
        if EntryKind::of(entry) == EntryKind::Erasure && verdict == Verdict::Shown {
            for one in self.select(&Selection::Post(post))? {
                if EntryKind::of(&one.entry) != EntryKind::Erasure {
                    self.writer.remove_community_entry(&self.row, &one.entry)?;
                }
            }
            self.writer.outdate_backups()?;
        }
        self.note_if_locked(entry)?;
        if verdict == Verdict::Shown {
            self.show_message(entry)?;
        }
        self.refresh(post)
    }

    /// Judges the other entries again whose verdict may differ from that in an older state.
    fn judge_again(&self, old: Option<&Community>) -> Result<()> {
        let Some(state) = &self.state else {
            return Ok(());
        };
        let judge = |all: Vec<StoredEntry>| {
            all.iter()
                .try_for_each(|one| self.judge(&one.entry, one.verdict))
        };
        judge(self.select(&Selection::NotShown)?)?;
        if let Some(authors) = old.map_or(Some(BTreeSet::new()), |old| state.affected_since(old)) {
            return authors.into_iter().try_for_each(|author| {
                judge(self.select(&Selection::Author(author, 0..=MAX_MILLIS))?)
            });
        }
        let mut after = 0;
        loop {
            let private = self.writer.private();
            let some = private.community_entries(&self.row, &Selection::All(after), BATCH)?;
            let Some(last) = some.last() else {
                return Ok(());
            };
            after = last.position;
            judge(some)?;
        }
    }

    fn judge(&self, entry: &Entry, old: Verdict) -> Result<()> {
        let Some(state) = &self.state else {
            return Ok(());
        };
        let verdict = state.weigh(entry);
        // A ban that keeps nothing is meant to erase.
        let is_erased = !entry.content.body.is_state()
            && state
                .bans
                .get(&entry.author)
                .is_some_and(BTreeSet::is_empty);
        // Slots are large, and a member signs them again if they are needed.
        let is_slots = matches!(entry.content.body, Body::Slots { .. });
        if verdict == Verdict::Refused && (is_erased || is_slots) {
            self.remove(entry)
        } else if verdict != old {
            let private = self.writer.private();
            private.set_verdict(&self.row, entry, verdict, self.now)?;
            self.apply(entry, verdict)
        } else {
            Ok(())
        }
    }

    /// Deletes the entries that have long been refused, except the user's own.
    fn purge(&self) -> Result<()> {
        let own = self.reader.as_ref().map(|reader| reader.own);
        let old = Selection::RefusedBefore(self.now.saturating_sub(REFUSED_LIFETIME));
        for one in self.select(&old)? {
            if Some(one.entry.author) != own {
                self.writer.remove_community_entry(&self.row, &one.entry)?;
            }
        }
        Ok(())
    }

    /// The version of an item that counts.
    pub(crate) fn newest(&self, post: PostId) -> Result<Option<StoredEntry>> {
        items::newest(self.writer.private(), &self.row, post)
    }
}

fn is_erasure(one: &StoredEntry) -> bool {
    one.verdict == Verdict::Shown && EntryKind::of(&one.entry) == EntryKind::Erasure
}

#[cfg(test)]
mod tests;
