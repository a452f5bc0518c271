//! Stores that receive the same entries in different orders.

use std::collections::BTreeMap;

use ourspace_e2ee::{chat::MessageId, group::Operation};
use ourspace_protocol::{
    feed::model::{Item, ItemId},
    host::community::Response,
};
use ourspace_store::Store;
use ourspace_testkit::{
    communities::{Cast, SALT, wallet},
    random::Random,
    signing::{NOW, TestKey, grant, sign_grant, sign_group_entry},
};
use serde_json::json;
use tempfile::TempDir;

use super::*;
use crate::communities::readers::Caller;

/// A store that keeps one community, as a mirror does.
struct Holder {
    store: Store,
    id: GroupId,
    _folder: TempDir,
}

impl Holder {
    fn new(cast: &Cast) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(folder.path()).unwrap();
        store
            .write(|writer| writer.private().add_community(cast.id))
            .unwrap();
        Self {
            store,
            id: cast.id,
            _folder: folder,
        }
    }

    fn with<T>(&self, job: impl FnOnce(&mut Ledger<'_, '_>) -> Result<T>) -> T {
        let open = |writer: &Writer<'_>| {
            job(&mut Ledger::open(writer, Account([0; 20]), self.id, NOW)?.unwrap())
        };
        self.store.write(open).unwrap()
    }

    /// The verdicts on the entries that count, and their checksum.
    fn contents(&self) -> (BTreeMap<MessageId, Verdict>, u64) {
        self.with(|ledger| {
            let all = ledger.select(&Selection::Log(0))?;
            let summary = ledger.writer.private().community_summary(&ledger.row)?;
            Ok((
                all.iter().map(|one| (one.entry.id, one.verdict)).collect(),
                summary.sum,
            ))
        })
    }
}

/// The entries have been verified when they were made.
fn receive(ledger: &mut Ledger<'_, '_>, payloads: &[Vec<u8>]) -> Result<Option<Rejection>> {
    let signed = |payload: &Vec<u8>| Signed {
        entry: Entry::of_stored(payload).unwrap(),
        payload: payload.clone(),
    };
    ledger.receive(payloads.iter().map(signed).collect())
}

#[test]
fn any_order_of_arrival_gives_every_store_the_same_community() {
    let cast = Cast::default();
    let mut shown = 0;
    for seed in 0..25 {
        let random = &mut Random::new(seed);
        let mut payloads = Vec::new();
        let log = cast.history(random, 80, |draft, _| {
            payloads.push(draft.sign());
            Entry::verify(&payloads[payloads.len() - 1]).unwrap()
        });
        let state = Community::of(cast.id, &log).unwrap();
        let items = state.items(&log);
        let expected = BTreeMap::from_iter(
            items
                .iter()
                .map(|(post, (one, _, verdict))| (*post, (one.id, *verdict))),
        );
        shown += expected.len();
        let mut first = None;
        for _ in 0..3 {
            let holder = Holder::new(&cast);
            // An entry that is refused because it came early is offered again when the checksums are compared.
            for size in [1, 1 + random.below(10), payloads.len()] {
                random.shuffle(&mut payloads);
                holder.with(|ledger| {
                    payloads
                        .chunks(size)
                        .try_for_each(|some| receive(ledger, some).map(drop))
                });
            }
            let actual = holder.with(|ledger| {
                let mut all = BTreeMap::new();
                for post in log.iter().filter_map(Entry::post) {
                    all.extend(
                        ledger
                            .newest(post)?
                            .map(|one| (post, (one.entry.id, one.verdict))),
                    );
                }
                Ok(all)
            });
            assert_eq!(actual, expected, "seed {seed}");
            let contents = holder.contents();
            assert_eq!(
                first.get_or_insert_with(|| contents.clone()),
                &contents,
                "seed {seed}"
            );
        }
    }
    assert!(shown > 50, "{shown}");
}

#[test]
fn a_member_stores_32_mb_and_more_after_deleting() {
    let cast = Cast::default();
    let holder = Holder::new(&cast);
    let id_of = |number: u16| ItemId(*u128::from(number).to_le_bytes().first_chunk().unwrap());
    let post = |number: u16| {
        let date = NOW - 60_000 * u64::from(number);
        let item = Box::new(Item::new(id_of(number), date, "x".repeat(39_000)));
        let mut draft = cast.draft(0, Body::Item { item });
        draft.date = date;
        draft.sign()
    };
    holder.with(|ledger| {
        receive(ledger, &[cast.creation().sign()])?;
        let mut count = 0;
        while count < 1_000 && receive(ledger, &[post(count)])?.is_none() {
            count += 1;
        }
        assert_eq!(usize::from(count), 32_000_000 / post(0).len());
        assert_eq!(receive(ledger, &[post(count)])?, Some(Rejection::Size));
        let deletions = [0, 1].map(|number| {
            cast.draft(
                0,
                Body::Delete {
                    item: id_of(number),
                },
            )
            .sign()
        });
        assert_eq!(receive(ledger, &deletions)?, None);
        assert_eq!(receive(ledger, &[post(count)])?, None);
        Ok(())
    });
}

#[test]
fn a_member_whom_version_0_5_has_removed_is_shown_the_removal_and_nothing_later() {
    let mut cast = Cast::default();
    let [ada, bea, cy, dan] = [0, 1, 2, 3].map(|person| cast.accounts[person]);
    cast.id = GroupId::new(ada, SALT);
    let device = TestKey::named("device");
    let sign = |person, seq: u64, under: Option<&Vec<u8>>, operation: Operation| {
        let under = under.map(|payload| Entry::verify(payload).unwrap().id);
        let json = json!({ "group": cast.id, "seq": seq, "under": under, "body": { "operation": operation } });
        let grant = sign_grant(grant(&wallet(person), &device), &wallet(person));
        sign_group_entry(&json, NOW + seq, &grant, &device)
    };
    let add = |account| Operation::Add {
        members: [(account, 1)].into(),
        link: None,
    };
    let appointment = sign(0, 3, None, Operation::Appoint { account: bea });
    let removal = sign(
        1,
        4,
        Some(&appointment),
        Operation::Remove {
            account: cy,
            round: 1,
        },
    );
    let log = [
        sign(0, 0, None, Operation::Create { salt: SALT }),
        sign(0, 1, None, add(bea)),
        sign(0, 2, None, add(cy)),
        appointment.clone(),
        removal.clone(),
        sign(0, 5, None, add(dan)),
    ];
    let caller = Caller {
        peer: String::new(),
        grant: Some(grant(&wallet(2), &device)),
    };
    let mut response = Response::default();
    Holder::new(&cast).with(|ledger| {
        assert_eq!(receive(ledger, &log)?, None);
        caller.explain(ledger.writer.private(), &ledger.row, &mut response)
    });
    assert_eq!(response.entries, [Blob(appointment), Blob(removal)]);
}
