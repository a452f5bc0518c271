//! A holder's answers to the calls about a community (spec 19.7). Mirrors and members' nodes give the same.

mod admission;

use std::{
    collections::BTreeMap,
    io::{Read as _, Seek as _, SeekFrom},
    sync::{Mutex, PoisonError},
};

use ourspace_e2ee::{
    community::{Entry, Verdict},
    group::GroupId,
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::ItemId,
    host::{
        Blob,
        community::{Access, Action, FILE_BYTES, MAX_IDS, PAGE_BYTES, Rejection, Response},
    },
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{ChangeScope, CommunityRow, Reader, Selection, StoreError};

use super::{
    ledger::{self, Ledger, Signed},
    paging::{PAGE_ENTRIES, payloads, read_page},
    readers::Caller,
};
use crate::home::Home;

type Result<T> = std::result::Result<T, StoreError>;

/// The most missing files in a reply.
const MAX_FILES: usize = 200;
/// The most uploads in progress, and how long one may pause before another replaces it.
const MAX_UPLOADS: usize = 8;
const UPLOAD_TIMEOUT: Millis = 30_000;
/// An older item causes no alert: someone is refilling this holder.
const RECENT: Millis = 86_400_000;

/// A page of a file that was stored for a community. Any other file of this node's is not found.
pub(crate) fn read_file(
    reader: &Reader<'_>,
    row: &CommunityRow,
    cid: Cid,
    offset: u64,
) -> Result<Option<Vec<u8>>> {
    let private = reader.private()?;
    let is_stored =
        private.has_community_file(row, cid)? == Some(true) || private.has_large_file(row, cid)?;
    let Some(mut file) = reader
        .file(cid)?
        .filter(|file| is_stored && offset <= file.size())
    else {
        return Ok(None);
    };
    let mut bytes = Vec::new();
    let read = file
        .seek(SeekFrom::Start(offset))
        .and_then(|_| file.take(PAGE_BYTES as u64).read_to_end(&mut bytes));
    Ok(read.ok().map(|_| bytes))
}

/// Stores a file that an entry names. Returns false if the bytes are not that file, or it is no longer wanted.
pub(crate) fn store_file(home: &Home, id: GroupId, cid: Cid, bytes: &[u8]) -> Result<bool> {
    let mut stage = home.store().stage()?;
    if stage.add(&mut &*bytes)?.cid != cid {
        return Ok(false);
    }
    home.store().write(|writer| {
        let private = writer.private();
        let Some(row) = private.community(id)? else {
            return Ok(false);
        };
        if private.has_community_file(&row, cid)?.is_none() || writer.denies(&cid)? {
            return Ok(false);
        }
        writer.set_scope(ChangeScope::People);
        writer.keep(stage)?;
        private.note_community_file(&row, cid, bytes.len() as u64)?;
        Ok(true)
    })
}

#[derive(Debug)]
struct Upload {
    cid: Cid,
    bytes: Vec<u8>,
    /// When its last part came.
    at: Millis,
}

/// The files that peers are uploading, one for each.
#[derive(Debug, Default)]
pub(crate) struct Uploads(Mutex<BTreeMap<String, Upload>>);

/// One peer's call.
pub(crate) struct Call<'a> {
    pub(crate) home: &'a Home,
    pub(crate) own: Account,
    pub(crate) caller: &'a Caller,
    pub(crate) now: Millis,
    pub(crate) uploads: &'a Uploads,
    /// Tests whether the community may grow.
    pub(crate) has_space: &'a dyn Fn(&CommunityRow) -> Result<bool>,
    /// Tests whether a sender's large file of this size may be stored.
    pub(crate) fits_quota: &'a dyn Fn(Account, u64) -> Result<bool>,
    /// Gets the recent items that the peer has added, and that members will see.
    pub(crate) on_recent: &'a dyn Fn(&Ledger<'_, '_>, &[Entry]) -> Result<()>,
}

impl Call<'_> {
    fn access(&self, id: GroupId) -> Result<Option<(CommunityRow, Access)>> {
        let reader = self.home.store().read()?;
        let private = reader.private()?;
        let Some(row) = private.community(id)? else {
            return Ok(None);
        };
        let access = self
            .caller
            .access(private, &row, ledger::state(private, &row)?.as_deref())?;
        Ok((access != Access::NotFound).then_some((row, access)))
    }

    /// Someone who may not read can still add entries, since those prove their own right.
    pub(crate) fn answer(&self, id: GroupId, action: &Action) -> Result<Response> {
        let store = self.home.store();
        let mut response = Response {
            access: Access::NotFound,
            time: self.now,
            ..Response::default()
        };
        let Some((row, mut access)) = self.access(id)? else {
            return Ok(response);
        };
        match (action, access) {
            (Action::Put(payloads), _) => {
                response.rejection = self.put(&row, payloads.clone(), access)?;
                access = self
                    .access(id)?
                    .map_or(Access::NotFound, |(_, access)| access);
            }
            (Action::Join(payload), _) => response.denial = self.join(&row, payload.0.clone())?,
            (Action::Ack(position), Access::Granted) if row.delivered < row.last => {
                self.edit(&row, |ledger| {
                    ledger.note_delivered(row.last.min(*position))
                })?;
            }
            (Action::Buckets {}, Access::Granted) => {
                self.edit(&row, |ledger| ledger.expire_messages())?
            }
            (
                Action::WriteLargeFile {
                    item,
                    offset,
                    bytes,
                },
                Access::Granted,
            ) => match self.write_large_file(&row, ItemId(*item), *offset, &bytes.0)? {
                Ok(received) => response.next = received,
                Err(rejection) => response.rejection = Some(rejection),
            },
            (Action::WriteFile { cid, offset, bytes }, Access::Granted) => {
                response.rejection = self.write_file(&row, *cid, *offset, &bytes.0)?;
            }
            _ => {}
        }
        response.access = access;
        let reader = store.read()?;
        if access == Access::Granted {
            return read(&reader, id, action, response);
        }
        // A newcomer's `use` comes before the key that says who they are now.
        if access == Access::Refused && !matches!(action, Action::Join(_)) {
            self.caller
                .explain(reader.private()?, &row, &mut response)?;
        }
        Ok(response)
    }

    pub(super) fn edit<T: Default>(
        &self,
        row: &CommunityRow,
        job: impl FnOnce(&mut Ledger<'_, '_>) -> Result<T>,
    ) -> Result<T> {
        let has_space = (self.has_space)(row)?;
        self.home.store().write(|writer| {
            let Some(mut ledger) = Ledger::open(writer, self.own, row.id, self.now)? else {
                return Ok(T::default());
            };
            writer.set_scope(ChangeScope::People);
            ledger.has_space = has_space;
            job(&mut ledger)
        })
    }

    pub(crate) fn put(
        &self,
        row: &CommunityRow,
        mut payloads: Vec<Blob>,
        access: Access,
    ) -> Result<Option<Rejection>> {
        payloads.truncate(PAGE_ENTRIES);
        let reader = self.home.store().read()?;
        let (mut batch, invalid) = Signed::verify_new(reader.private()?, row, payloads)?;
        drop(reader);
        if batch.is_empty() {
            return Ok(invalid);
        }
        let is_recent = |one: &&Entry| {
            one.content.body.is_item()
                && one.content.round == 0
                && one.date.abs_diff(self.now) < RECENT
        };
        let recent = Vec::from_iter(
            batch
                .iter()
                .map(|one| &one.entry)
                .filter(is_recent)
                .map(|one| one.id),
        );
        let rejection = self.edit(row, |ledger| {
            let is_cut = self.screen(ledger, &mut batch, access == Access::Granted)?;
            let rejection = ledger
                .receive(batch)?
                .or(is_cut.then_some(Rejection::Refused));
            let mut shown = Vec::new();
            for id in recent {
                let stored = ledger.select(&Selection::Id(id.0))?.pop();
                shown.extend(
                    stored
                        .filter(|one| one.verdict == Verdict::Shown)
                        .map(|one| one.entry),
                );
            }
            if !shown.is_empty() {
                (self.on_recent)(ledger, &shown)?;
            }
            Ok(rejection)
        })?;
        Ok(rejection.or(invalid))
    }

    fn write_file(
        &self,
        row: &CommunityRow,
        cid: Cid,
        offset: u64,
        part: &[u8],
    ) -> Result<Option<Rejection>> {
        let is_stored = self
            .home
            .store()
            .read()?
            .private()?
            .has_community_file(row, cid)?;
        if is_stored != Some(false) {
            return Ok(Some(Rejection::Refused));
        } else if offset == 0 && !(self.has_space)(row)? {
            return Ok(Some(Rejection::Full));
        }
        let mut all = self
            .uploads
            .0
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, one| one.at.abs_diff(self.now) < UPLOAD_TIMEOUT);
        let earlier = all
            .remove(&self.caller.peer)
            .filter(|one| one.cid == cid && offset > 0);
        let mut bytes = earlier.map(|one| one.bytes).unwrap_or_default();
        let is_last = part.len() < PAGE_BYTES;
        if bytes.len() as u64 != offset || offset + part.len() as u64 > FILE_BYTES {
            return Ok(Some(Rejection::Refused));
        }
        bytes.extend(part);
        let is_accepted = if is_last {
            drop(all);
            store_file(self.home, row.id, cid, &bytes)?
        } else {
            let at = self.now;
            all.len() < MAX_UPLOADS
                && all
                    .insert(self.caller.peer.clone(), Upload { cid, bytes, at })
                    .is_none()
        };
        Ok((!is_accepted).then_some(Rejection::Refused))
    }
}

/// Adds what an action reads to its response, and the summary as of the same moment.
fn read(
    reader: &Reader<'_>,
    id: GroupId,
    action: &Action,
    mut response: Response,
) -> Result<Response> {
    let private = reader.private()?;
    let Some(row) = private.community(id)? else {
        return Ok(Response {
            access: Access::NotFound,
            ..response
        });
    };
    let select = |selection| read_page(private, &row, &selection);
    response.summary = private.community_summary(&row)?;
    match action {
        Action::Log { after, only_state } => {
            let (all, is_cut) = select(match only_state {
                true => Selection::StateLog(*after),
                false => Selection::Log(*after),
            })?;

            response.next = all
                .last()
                .filter(|_| is_cut)
                .map_or(row.last, |one| one.position);
            response.entries = payloads(all);
        }
        Action::History { before } => {
            let before = before.unwrap_or((MAX_MILLIS, [0xff; 16]));
            response.entries = payloads(select(Selection::History(before))?.0);
        }
        Action::Buckets {} => response.sums = private.community_sums(&row)?,
        Action::Ids(bucket) => {
            response.data = Some(Blob(
                private.community_ids(&row, *bucket, MAX_IDS)?.concat(),
            ));
        }
        Action::Get(ids) => {
            let mut size = 0;
            for id in ids.0.as_chunks().0.iter().take(PAGE_ENTRIES) {
                let mut found = select(Selection::Id(*id))?.0;
                found.retain(|one| one.verdict != Verdict::Refused);
                size += found.first().map_or(0, |one| one.payload.len());
                if size > PAGE_BYTES {
                    break;
                }
                response.entries.extend(payloads(found));
                response.next += 1;
            }
        }
        Action::MissingFiles {} => {
            response.files = private.missing_community_files(&row, MAX_FILES)?
        }
        Action::ReadFile { cid, offset } => {
            response.data = read_file(reader, &row, *cid, *offset)?.map(Blob)
        }
        Action::Put(_)
        | Action::Join(_)
        | Action::Ack(_)
        | Action::WriteFile { .. }
        | Action::WriteLargeFile { .. }
        | Action::Inheritance { .. } => {}
    }
    Ok(response)
}
