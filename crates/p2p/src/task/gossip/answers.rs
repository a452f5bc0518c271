//! Responses to requests for records, in both directions.

use std::sync::Arc;

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    limits,
    machine::rows,
    message::{Message, Short, Topic},
    record::SignedRecord,
    seams::Candidate,
    time::Millis,
    verify::{Context, Verified, verify},
};

use super::{Action, Gossip, send};
use crate::{dht::RowStore, handle::Event};

/// Maximum record bytes per response frame.
const RESPONSE_BYTES: usize = limits::FRAME_BYTES - 1024;

fn offer(peer: PeerId, record: &Verified<SignedRecord>) -> Action {
    let record = record.get().to_bytes();
    send(
        peer,
        &Message::News {
            record,
            delta: None,
        },
    )
}

impl Gossip {
    /// Sends a head that a peer requested by hash. Its delta is no longer available.
    pub(super) fn recall(&self, peer: PeerId, account: Account, short: Short) -> Option<Action> {
        let mut heads = self.heads.get(&account)?.iter();
        let head = heads.find(|head| Short::of(&head.digest()) == short)?;
        let record = head.get().to_bytes();
        let delta = None;
        Some(send(peer, &Message::News { record, delta }))
    }

    /// Includes this record in future responses, if its account is followed. A new one also goes to the
    /// connected peers that say they are the author, who may have lost that version.
    pub(in crate::task) fn offer_older(
        &mut self,
        account: Account,
        record: Option<Verified<SignedRecord>>,
    ) -> Vec<Action> {
        let Some(record) = record.filter(|_| self.heads.contains_key(&account)) else {
            self.older.remove(&account);
            return Vec::new();
        };
        if self.older.insert(account, record.clone()).as_ref() == Some(&record) {
            return Vec::new();
        }
        let peers = match self.is_revoked(&record) {
            true => self.members(account),
            false => self.authors(account),
        };
        peers.into_iter().map(|peer| offer(peer, &record)).collect()
    }

    fn is_revoked(&self, record: &Verified<SignedRecord>) -> bool {
        let heads = self.heads.get(&record.record().account);
        heads.is_some_and(|heads| record.record().epoch < heads.epoch())
    }

    /// Offers a new subscriber the versions that revocations have dropped. It may be the author's mirror.
    pub(super) fn offer_revoked(&self, peer: PeerId, topics: &[Topic]) -> Vec<Action> {
        let older = topics
            .iter()
            .filter_map(|topic| self.older.get(self.watched.get(topic)?));
        older
            .filter(|one| self.is_revoked(one))
            .map(|one| offer(peer, one))
            .collect()
    }

    /// Tells a device of an earlier epoch of the current one. It cannot subscribe, and may have asked before it sent its pass.
    pub(super) fn offer_later_epoch(
        &self,
        peer: PeerId,
        account: Account,
        epoch: u64,
    ) -> Vec<Action> {
        let heads = self.heads.get(&account);
        let heads = heads.filter(|heads| heads.epoch() > epoch && self.may_answer(peer, account));
        let records = heads.into_iter().flat_map(|heads| heads.iter());
        records.map(|record| offer(peer, record)).collect()
    }

    /// Passes on a superseded record that may be a fork of the user's (spec 2.8), or a revoked device's late work (2.9).
    pub(super) fn report_superseded(
        &self,
        record: &Verified<SignedRecord>,
        from: PeerId,
    ) -> Option<Action> {
        let account = record.record().account;
        let is_own = self.own() == Some(account);
        let is_hosted = self.access.privacy.is_mirror && !self.unlisted.contains(&account);
        let mut heads = self.heads.get(&account)?.iter();
        let is_fork = is_own
            && heads.any(|head| head.signer() == record.signer() && head.order() > record.order());
        (is_fork || (is_own || is_hosted) && self.is_revoked(record)).then_some(())?;
        Some(Action::Tell(Event::News {
            news: Arc::new(Announcement::of(record.clone(), None).ok()?),
            from: from.to_string(),
        }))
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
            out.extend(self.report_superseded(&record, peer));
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
            match self
                .heads
                .get(account)
                .filter(|_| self.may_answer(peer, *account))
            {
                Some(heads) => {
                    let is_known = Short::of_heads(heads) == *known;
                    let older = self.older.get(account);
                    let older = older.filter(|one| one.record().epoch == heads.epoch());
                    let unknown = heads.iter().filter(|_| !is_known);
                    records.extend(unknown.chain(older).map(|one| one.get().to_bytes()));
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

#[cfg(test)]
mod tests {
    use ourspace_protocol::{
        heads::Heads,
        host::pass,
        machine::{rng::Rng, rows::Room},
        message::proof::Proof,
        record::Record,
        verify::KnownGrants,
    };
    use ourspace_testkit::signing::{NOW, TestKey, grant, record, sign_grant, sign_record};

    use super::*;

    #[test]
    fn a_device_of_an_earlier_epoch_gets_the_records_although_it_asks_before_its_pass_arrives() {
        let [wallet, device] = ["wallet", "device"].map(TestKey::named);
        let account = wallet.address();
        let current = sign_record(
            Record {
                epoch: 1,
                ..record(&wallet)
            },
            None,
            &wallet,
        )
        .to_bytes();
        let context = Context {
            now: NOW,
            highest_epoch: 0,
        };
        let mut heads = Heads::new();
        heads.insert(verify(&current, context, &mut KnownGrants::new()).unwrap());
        let [node, peer] = [(); 2].map(|()| PeerId::random());
        let mut friend = Gossip::new(node, Rng::new(1));
        friend.access.guarded.insert(account);
        friend.join(account, heads, NOW);
        friend.opened(peer, NOW);
        let rows = RowStore::new(node, Room::default(), None, Arc::new(|| NOW));
        let mut gets_record = |frame: Vec<u8>| {
            let has_record = |action: &Action| matches!(action, Action::Send(_, frame) if frame.windows(current.len()).any(|part| part == current));
            friend
                .frame(peer, &frame, &rows, NOW)
                .iter()
                .any(has_record)
        };
        let accounts = vec![(account, Short([0; 8]))];
        assert!(!gets_record(Message::Ask { id: 1, accounts }.to_bytes()));
        let grant = sign_grant(grant(&wallet, &device), &wallet);
        let pass = pass::sign(&grant, &peer.to_string(), |digest| device.sign(digest));
        assert!(gets_record(
            Proof::new(pass, &[], &peer.to_bytes(), &node.to_bytes()).to_bytes()
        ));
    }
}
