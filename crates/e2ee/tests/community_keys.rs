//! Single rules of a private community's keys, each in a short history.

use ourspace_e2ee::{
    Key,
    community::{
        Body, Entry, Hint, KeyGraph, KeyId, Keyring, NewKey, Presence, PublicKey, Sealed,
        Verdict::{Refused, Shown},
        check_value, hint_key, public_key,
    },
    group::GroupId,
    post::FileKeys,
};
use ourspace_protocol::feed::model::Kind;
use ourspace_testkit::signing::NOW;

use crate::{
    community_rules::{Log, item},
    samples::{ACCOUNT, ID, MESSAGE, rng},
};

const PSK: [u8; 32] = [7; 32];

fn private() -> Log {
    Log::new(Some(check_value(&Key(PSK))))
}

fn graph(log: &Log) -> KeyGraph {
    log.state().keys.unwrap()
}

/// Has the founder bring a key that replaces others.
fn rotate(log: &mut Log, keyring: &mut Keyring, parents: &[KeyId]) -> KeyId {
    let key = Key([log.entries.len() as u8; 32]);
    let new_key = keyring.successor(&key, parents).ok();
    let id = log
        .add_with(0, Body::Rotate {}, |entry| entry.content.new_key = new_key)
        .id;
    keyring.insert(id, key);
    id
}

fn share(log: &mut Log, keyring: &Keyring, id: KeyId, secret: &Key) -> Entry {
    let mut slots = keyring.share(id, &Key(PSK), &[public_key(secret)], &mut rng());
    log.add(0, slots.remove(0))
}

#[test]
fn each_type_has_keys_exactly_where_it_must() {
    let sealed = Sealed {
        keys: vec![MESSAGE],
        salt: MESSAGE,
        data: Vec::new(),
    };
    let name = "Choir".to_owned();
    let presence = Presence::Shown;
    let key = MESSAGE;
    let slots = Vec::new();
    // Without and with keys, in a public community and in a private one.
    for (body, expected) in [
        (Body::Setting {}, [false, false, false, true]),
        (Body::Slots { key, slots }, [false, false, true, true]),
        (
            Body::Member {
                name: name.clone(),
                presence,
            },
            [true, true, false, false],
        ),
        (item(Kind::Post, NOW), [true, false, false, true]),
        (Body::Name { name }, [true, false, false, true]),
        (Body::Unban { account: ACCOUNT }, [true, false, true, true]),
    ] {
        let fits = [Log::new(None), private()].map(|log| {
            [None, Some(sealed.clone())].map(|sealed| {
                let mut entry = log.next(0, body.clone());
                entry.content.sealed = sealed;
                log.state().weigh(&entry) == Shown
            })
        });
        assert_eq!(fits.as_flattened(), expected, "{}", serde_json::json!(body));
    }
}

#[test]
fn a_missing_ancestor_makes_the_graph_incomplete() {
    let (mut log, mut keyring) = (private(), Keyring::default());
    let first = rotate(&mut log, &mut keyring, &[]);
    let second = rotate(&mut log, &mut keyring, &[first]);
    let whole = graph(&log);
    assert!(whole.is_complete && whole.is_replaced(first) && !whole.is_replaced(second));
    assert!(!whole.is_dangling(second) && !whole.is_dangling(MESSAGE));
    log.entries.retain(|entry| entry.id != first);
    let broken = graph(&log);
    assert!(!broken.is_complete && broken.is_dangling(second) && !broken.contains(first));
}

#[test]
fn holders_keep_the_ancestors_of_a_key_and_the_slots_of_the_heads() {
    let (mut log, mut keyring) = (private(), Keyring::default());
    let secret = Key([1; 32]);
    let new_key = Some(NewKey {
        check: MESSAGE,
        parents: Vec::new(),
    });
    let [ancestor, stray] = [1, 2].map(|person| {
        log.add_with(person, Body::Rotate {}, |entry| {
            entry.content.new_key.clone_from(&new_key)
        })
    });
    let first = rotate(&mut log, &mut keyring, &[ancestor.id]);
    let slots = share(&mut log, &keyring, first, &secret);
    let verdicts = |log: &Log| [&ancestor, &stray, &slots].map(|one| log.state().weigh(one));
    assert_eq!(verdicts(&log), [Shown, Refused, Shown]);
    assert_eq!(
        graph(&log).recipients(first),
        [public_key(&secret).tag()].into()
    );
    rotate(&mut log, &mut keyring, &[first]);
    assert_eq!(verdicts(&log), [Shown, Refused, Refused]);
    assert!(graph(&log).recipients(first).is_empty());
}

#[test]
fn a_newcomer_learns_the_keys_that_their_successors_wrap() {
    let (mut log, mut keyring) = (private(), Keyring::default());
    let secret = Key([1; 32]);
    let lost = rotate(&mut log, &mut keyring, &[]);
    let mut other = Keyring::default();
    let second = rotate(&mut log, &mut other, &[lost]);
    let third = rotate(&mut log, &mut other, &[second]);
    share(&mut log, &other, third, &secret);
    let graph = graph(&log);
    let secrets = [secret];
    let mut newcomer = Keyring::default();
    assert!(newcomer.learn(&graph, &Key([0; 32]), &secrets).is_empty());
    assert_eq!(
        newcomer.learn(&graph, &Key(PSK), &secrets),
        [second, third].into()
    );
    assert!(newcomer.learn(&graph, &Key(PSK), &secrets).is_empty());
    assert!(newcomer.unreachable(&graph).is_empty());
    assert_eq!(keyring.unreachable(&graph), [lost]);
}

#[test]
fn writing_and_reading_need_all_heads() {
    let (mut log, mut keyring) = (private(), Keyring::default());
    assert!(!keyring.has_heads(&graph(&log)));
    rotate(&mut log, &mut keyring, &[]);
    let behind = keyring.clone();
    rotate(&mut log, &mut keyring, &[]);
    let graph = graph(&log);
    assert!(keyring.has_heads(&graph) && !behind.has_heads(&graph));
    let mut entry = log.next(1, item(Kind::Post, NOW));
    let files = FileKeys::new();
    let sealed = keyring.seal(&graph, entry.author, entry.content, &files, &mut rng());
    entry.content = sealed.unwrap();
    assert!(keyring.can_open(&entry) && !behind.can_open(&entry));
}

#[test]
fn a_member_has_the_16_latest_keys_of_their_newest_epoch() {
    let mut log = private();
    let mut publish = |person, epoch, number: u8, withdrawn| {
        let key = PublicKey([number; 32]);
        log.add_with(person, Body::MemberKey { key, withdrawn }, |entry| {
            (entry.epoch, entry.date) = (epoch, number.into());
        });
    };
    publish(1, 0, 99, false);
    (0..18).for_each(|number| publish(1, 1, number, false));
    publish(1, 1, 17, true);
    publish(2, 0, 1, true);
    publish(4, 0, 1, false);
    let expected = (1..17).map(|number| PublicKey([number; 32])).collect();
    assert_eq!(
        log.state().member_keys(&log.entries),
        [(log.account(1), expected)].into()
    );
}

#[test]
fn a_hint_depends_on_the_pre_shared_key_and_the_member() {
    let community = GroupId([1; 32]);
    let derive = |base: Key| Key(base.derive(&[b"ourspace/community-hint/1", &ACCOUNT.0]));
    assert_eq!(hint_key(community, None, ACCOUNT), derive(Key(community.0)));
    let key = hint_key(community, Some(&Key(PSK)), ACCOUNT);
    assert_eq!(key, derive(Key(PSK)));
    assert_ne!(
        Hint::new(&key, ACCOUNT, ID),
        Hint::new(&Key(PSK), ACCOUNT, ID)
    );
}
