//! Stores that receive the same entries in different orders.

use std::collections::BTreeMap;

use ourspace_e2ee::chat::MessageId;
use ourspace_protocol::feed::model::{Item, ItemId};
use ourspace_store::Store;
use ourspace_testkit::{communities::Cast, random::Random, signing::NOW};
use tempfile::TempDir;

use super::*;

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
