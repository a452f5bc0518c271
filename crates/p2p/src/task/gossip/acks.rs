//! Acknowledgments: a follower tells an author which versions of their feed it stores.

use std::collections::BTreeMap;

use libp2p::PeerId;
use ourspace_protocol::{
    account::Account,
    message::{
        Short, Topic,
        ack::{Ack, MAX_RECORDS},
    },
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};

use super::{Action, Gossip};
use crate::handle::Event;

/// Acknowledgments of the same records within this time are reported once, since every follower sends one.
const REPORT_INTERVAL: Millis = 1_000;

#[derive(Debug, Default)]
pub(super) struct Acks {
    /// For each joined account, the records whose trees this node has.
    pub(super) stored: BTreeMap<Account, Vec<Short>>,
    /// The user's records that were last reported, and when.
    reported: (Vec<Short>, Millis),
}

impl Gossip {
    /// Notes which of an account's records are stored, and tells its nodes if that has changed.
    pub(in crate::task) fn acknowledge(
        &mut self,
        account: Account,
        records: &[Verified<SignedRecord>],
    ) -> Vec<Action> {
        let shorts = records.iter().map(|one| Short::of(&one.digest()));
        let shorts = Vec::from_iter(shorts.take(MAX_RECORDS));
        if !self.heads.contains_key(&account)
            || self.acks.stored.insert(account, shorts.clone()) == Some(shorts)
        {
            return Vec::new();
        }
        let authors = self.authors(account).into_iter();
        authors.filter_map(|peer| self.ack(peer, account)).collect()
    }

    /// The acknowledgment for one of an account's nodes, if anything is stored.
    pub(super) fn ack(&self, peer: PeerId, account: Account) -> Option<Action> {
        let records = self.acks.stored.get(&account)?.clone();
        let topic = Topic::of(account);
        (!records.is_empty()).then(|| Action::Send(peer, Ack { topic, records }.to_bytes().into()))
    }

    pub(super) fn on_ack(&mut self, peer: PeerId, frame: &[u8], now: Millis) -> Vec<Action> {
        let Ok(ack) = Ack::from_bytes(frame) else {
            return vec![Action::Fault(peer, "messages_malformed")];
        };
        let own = self.own();
        let own = own.filter(|own| Topic::of(*own) == ack.topic && self.is_visible(peer, *own));
        let Some(heads) = own.and_then(|own| self.heads.get(&own)) else {
            return Vec::new();
        };
        let (reported, since) = &mut self.acks.reported;
        if since.abs_diff(now) >= REPORT_INTERVAL {
            (*reported, *since) = (Vec::new(), now);
        }
        let mut out = Vec::new();
        for head in heads.iter() {
            let short = Short::of(&head.digest());
            if ack.records.contains(&short) && !reported.contains(&short) {
                reported.push(short);
                out.push(Action::Tell(Event::Acknowledged(Box::new(head.clone()))));
            }
        }
        out
    }
}
