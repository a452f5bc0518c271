//! The names that a search for accounts compares.

use ourspace_protocol::{
    account::Account,
    feed::{model::Profile, state::FeedState as _},
};
use ourspace_store::{Follow, Store, StoreError};
use ourspace_testkit::signing::NOW;

use crate::web_feeds;

const OWN: u8 = 1;

fn account(n: u8) -> Account {
    Account([n; 20])
}

/// Follows 3 to 7, of which 7 is a web feed. 8 and 9 have sent notices, and 2 is merely stored.
fn fill(store: &Store) {
    let done: Result<(), StoreError> = store.write(|writer| {
        for (n, name, claim) in [
            (OWN, "Me", None),
            (2, "Unfollowed", None),
            (3, "Zoë \"Z\" ÅNGSTRÖM", Some("zoe.test")),
            (4, "", None),
            (5, "Books", Some("xn--bcher-kva.test")),
        ] {
            let mut profile = Profile::default();
            profile.display_name.value = name.to_owned();
            profile.names.value.extend(claim.map(str::to_owned));
            writer.feed(account(n))?.put_profile(&profile).unwrap();
        }
        for n in 3..=6 {
            writer.put_follow(&Follow::new(account(n), NOW))?;
        }
        for (n, name) in [(3, "Outdated"), (4, "Dora"), (8, "Hal"), (9, "Ida")] {
            writer.tell_name(account(n), name, NOW)?;
        }
        Ok(())
    });
    done.unwrap();
    web_feeds::follow(store, &web_feeds::feed(7, 0));
}

#[test]
fn follows_the_user_and_strangers_are_listed_once() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    fill(&store);
    let names = |strangers| {
        let known = store.read().unwrap().known_names(account(OWN), strangers);
        Vec::from_iter(known.unwrap().into_iter().map(|one| one.name))
    };
    let all = [
        "Zoë \"Z\" ÅNGSTRÖM",
        "Dora",
        "Books",
        "",
        "",
        "Me",
        "Hal",
        "Ida",
    ];
    assert_eq!(names(9), all);
    assert_eq!(names(1), all[..7]);
    assert_eq!(names(0), all[..6]);
}

#[test]
fn every_label_makes_an_account_a_candidate() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    fill(&store);
    let known = store.read().unwrap().known_names(account(OWN), 9).unwrap();
    let candidates = |text| {
        let matching = known
            .iter()
            .filter(|one| one.may_contain(&ourspace_text::fold::fold(text)));
        Vec::from_iter(matching.map(|one| one.account.0[0]))
    };
    // A Punycode name is always a candidate.
    assert_eq!(candidates("bücher"), [5]);
    assert_eq!(candidates("ångström"), [3, 5]);
    assert_eq!(candidates("@zoe.te"), [3, 5]);
    assert_eq!(candidates("7.example"), [5, 7]);
    assert_eq!(candidates("0x0606…"), [5, 6, 7]);
}
