//! Responses to requests for records, in both directions.

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    limits,
    machine::rows,
    message::{Message, Short},
    record::SignedRecord,
    seams::Candidate,
    time::Millis,
    verify::{Context, Verified, verify},
};

use super::{Action, Gossip, send};
use crate::dht::RowStore;

/// Maximum record bytes per response frame.
const RESPONSE_BYTES: usize = limits::FRAME_BYTES - 1024;

impl Gossip {
    /// Sends a head that a peer requested by hash. Its delta is no longer available.
    pub(super) fn recall(&self, peer: PeerId, account: Account, short: Short) -> Option<Action> {
        let mut heads = self.heads.get(&account)?.iter();
        let head = heads.find(|head| Short::of(&head.digest()) == short)?;
        let record = head.get().to_bytes();
        let delta = None;
        Some(send(peer, &Message::News { record, delta }))
    }

    /// Includes this record in future responses, if its account is followed publicly.
    pub(in crate::task) fn offer_older(
        &mut self,
        account: Account,
        record: Option<Verified<SignedRecord>>,
    ) {
        match record.filter(|_| self.heads.contains_key(&account)) {
            Some(record) => self.older.insert(account, record),
            None => self.older.remove(&account),
        };
    }

    pub(super) fn on_response(
        &mut self,
        peer: PeerId,
        id: u64,
        records: &[Vec<u8>],
        last: bool,
        now: Millis,
    ) -> Vec<Action> {
        let requested = self
            .questions
            .get(&id)
            .filter(|requested| requested.peer == peer);
        let Some(requested) = requested else {
            return vec![Action::Count("answers_unasked")];
        };
        let accounts = requested.accounts.clone();
        let found = requested.found.clone();
        if last {
            self.questions.remove(&id);
        }
        let mut out = Vec::new();
        for bytes in records {
            let context = Context {
                now,
                highest_epoch: 0,
            };
            let record = match verify(bytes, context, &mut self.known) {
                Ok(record) => record,
                Err(refusal) => {
                    let why = rows::RowRefusal::Record(refusal);
                    out.push(match why.is_fault() {
                        true => Action::Fault(peer, refusal.name()),
                        false => Action::Count(refusal.name()),
                    });
                    continue;
                }
            };
            if !accounts.contains(&record.record().account) {
                out.push(Action::Fault(peer, "answers_of_another_account"));
                continue;
            }
            if let Some(found) = &found {
                // A caller that has stopped reading needs no more results.
                drop(found.try_send(Candidate {
                    bytes: bytes.clone(),
                    from: peer.to_string(),
                }));
            }
            out.extend(self.learnt(&record, peer, now));
        }
        out
    }

    /// Responds from public follows and stored DHT entries.
    pub(super) fn answer(
        &self,
        peer: PeerId,
        id: u64,
        accounts: &[(Account, Short)],
        rows: &RowStore,
    ) -> Vec<Action> {
        let mut records = Vec::new();
        for (account, known) in accounts {
            match self.heads.get(account) {
                Some(heads) if Short::of_heads(heads) == *known => {}
                Some(heads) => {
                    let older = self.older.get(account);
                    let older = older.filter(|one| one.record().epoch == heads.epoch());
                    records.extend(heads.iter().chain(older).map(|one| one.get().to_bytes()));
                }
                None => {
                    let row = rows.row(&rows::key_of(*account)).map(rows::decode);
                    let all = row.and_then(Result::ok).unwrap_or_default();
                    records.extend(all.into_iter().map(<[u8]>::to_vec));
                }
            }
        }
        let mut out = Vec::new();
        let mut part = Vec::new();
        let mut size = 0;
        for record in records {
            if size + record.len() > RESPONSE_BYTES {
                let records = std::mem::take(&mut part);
                let last = false;
                out.push(send(peer, &Message::Told { id, records, last }));
                size = 0;
            }
            size += record.len() + 8;
            part.push(record);
        }
        let last = true;
        let records = part;
        out.push(send(peer, &Message::Told { id, records, last }));
        out
    }
}
