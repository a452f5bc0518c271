//! What is updated for each follow equals what is computed from all of them.

use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{self, Followee, Follows, Stamped},
        state::{FeedState, MemoryState},
    },
};
use ourspace_store::{Follow, Store, StoreError};
use ourspace_testkit::random::Random;

fn account(random: &mut Random) -> Account {
    Account([(random.number() % 60) as u8; 20])
}

#[test]
fn the_sets_of_follows_match_a_fresh_read_after_any_changes() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(folder.path()).unwrap();
    let mut random = Random::new(1);
    for changes in [1, 3, 20, 200].repeat(10) {
        let earlier = store.read().unwrap();
        let before = earlier.follow_modes().unwrap();
        store
            .write(|writer| {
                (0..changes).try_for_each(|_| {
                    let account = account(&mut random);
                    match random.number() % 4 {
                        0 => writer.forget(account),
                        1 => writer.share_feeds(&BTreeSet::from([account])),
                        kind => writer.put_follow(&Follow {
                            quiet: kind == 2,
                            ..Follow::new(account, 1)
                        }),
                    }
                })
            })
            .unwrap();
        let fresh = Store::open_reader(folder.path()).unwrap();
        let modes = |store: &Store| store.read().unwrap().follow_modes().unwrap();
        assert_eq!(modes(&store), modes(&fresh));
        assert_eq!(earlier.follow_modes().unwrap(), before);
    }
}

#[test]
fn a_follow_list_that_changes_entry_by_entry_matches_the_model() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(folder.path()).unwrap();
    let mut expected = MemoryState::new();
    let mut random = Random::new(1);
    store
        .write(|writer| {
            let mut feed = writer.feed(Account([255; 20]))?;
            for step in 0..500 {
                let account = account(&mut random);
                let who = Followee::Account(account);
                let value = model::Follow {
                    following: random.number().is_multiple_of(2),
                    title: None,
                };
                let changes = Follows::from([(
                    who.clone(),
                    Stamped {
                        value,
                        written: step + random.number() % 200,
                    },
                )]);
                feed.merge_follows(&changes).unwrap();
                expected.merge_follows(&changes).unwrap();
                let all = expected.follows().unwrap();
                assert_eq!(feed.follows().unwrap(), all);
                assert_eq!(feed.is_following(account)?, all[&who].value.following);
            }
            Ok::<_, StoreError>(())
        })
        .unwrap();
}
