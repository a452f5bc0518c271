//! The keys of private communities: their vectors, and seeded property tests.

use ourspace_e2ee::{
    Key,
    community::{
        Body, Community, Entry, KeyGraph, Keyring, LinkAccess, NewKey, Recipient, Secret, Verdict,
        XWingKey, check_value, public_key,
    },
};
use ourspace_testkit::{
    communities::{Cast, Draft, PEOPLE, SALT},
    random::Random,
    vectors::Hex,
};
use serde_json::{Value, json};

use crate::{
    chat_vectors::vector,
    community_vectors::entry_vector,
    devices::{Device, PSK, Stage, link_secret},
};

fn secret(number: u8) -> Key {
    Key([number; 32])
}

fn cast() -> Cast {
    Cast::new(Some(check_value(&PSK)))
}

/// The vector of what someone reads who has the secret of a link and perhaps their own, with the expected texts.
fn gives(
    payloads: &[Vec<u8>],
    name: &str,
    link: usize,
    own: &[Secret],
    expected: &[&str],
) -> Value {
    let id = Entry::verify(&payloads[0]).unwrap().content.community;
    let secrets = [&[link_secret(link)], own].concat();
    let entries = Vec::from_iter(payloads.iter().map(|one| Entry::verify(one).unwrap()));
    let graph = Community::of(id, &entries).unwrap().keys.unwrap();
    let mut keyring = Keyring::default();
    keyring.learn(&graph, &graph.psk(&secrets[0].key).unwrap(), &secrets);
    let open = |one: Entry| {
        keyring
            .open(one.clone())
            .ok()
            .flatten()
            .map_or(one, |opened| opened.entry)
    };
    let entries = Vec::from_iter(entries.into_iter().map(open));
    let state = Community::of(id, &entries).unwrap();
    let items = state.items(&entries);
    let mut texts = Vec::from_iter(items.values().map(|(_, item, _)| item.text.as_str()));
    texts.sort_unstable();
    assert_eq!(texts, expected, "{name}");
    let decoded = json!({
        "name": state.name,
        "heads": graph.heads,
        "links": Vec::from_iter(state.links.values().map(|one| (one.key, one.approve))),
        "members": Vec::from_iter(state.members(&entries).into_keys()),
        "texts": texts,
    });
    let input = json!({
        "kind": "private community",
        "id": id,
        "secrets": Vec::from_iter(secrets.iter().map(|one| Hex(one.key.0.to_vec()))),
        "entries": Vec::from_iter(payloads.iter().cloned().map(Hex)),
    });
    vector(name, "valid", &input, Ok(decoded))
}

/// The founder, who has posted, and some who have joined since. Their entries have real signatures.
fn club<const N: usize>(has_history: bool) -> (Stage, [Device; N]) {
    let mut stage = Stage::new(1, has_history);
    stage.payloads = Some(Vec::new());
    let mut all = std::array::from_fn(|person| Device::new(person, 0));
    all[0] = Device::founder(&mut stage);
    all[0].make_link(&mut stage, 0);
    all[0].post(&mut stage, "1. Before anyone joined");
    for device in &mut all[1..] {
        let log = stage.all.clone();
        device.join(&mut stage, &log);
        device.key(&mut stage);
    }
    all.iter_mut()
        .for_each(|one| one.receive(&stage, &stage.all));
    (stage, all)
}

/// Two moderators ban at once, and each gives a key to the other's banned member. Later, a member leaves.
fn removals() -> Vec<Value> {
    let (mut stage, [mut ada, mut bob, cy, dee, mut eve]) = club(true);
    let stage = &mut stage;
    ada.seal(
        stage,
        Body::Name {
            name: "Choir".to_owned(),
        },
    );
    ada.write(
        stage,
        Body::Appoint {
            account: stage.cast.accounts[1],
        },
    );
    bob.receive(stage, &stage.all);
    ada.ban(stage, 2);
    ada.post(stage, "2. After the ban of Cy");
    bob.ban(stage, 3);
    bob.key(stage);
    eve.receive(stage, &stage.all);
    eve.post(stage, "3. After both bans");
    eve.write(stage, Body::Leave {});
    ada.receive(stage, &stage.all);
    ada.post(stage, "4. After Eve left");
    ada.make_link(stage, 1);
    let all = [
        "1. Before anyone joined",
        "2. After the ban of Cy",
        "3. After both bans",
        "4. After Eve left",
    ];
    let payloads = stage.payloads.as_ref().unwrap();
    vec![
        gives(payloads, "a member reads everything", 0, &bob.secrets, &all),
        gives(payloads, "a new link opens the history", 1, &[], &all),
        gives(
            payloads,
            "the first banned member",
            0,
            &cy.secrets,
            &all[..1],
        ),
        gives(
            payloads,
            "the second banned member",
            0,
            &dee.secrets,
            &all[..2],
        ),
        gives(
            payloads,
            "the member who has left",
            0,
            &eve.secrets,
            &all[..3],
        ),
    ]
}

/// Without history, two people join at once, each with a key of their own.
fn simultaneous_joins() -> Vec<Value> {
    let (mut stage, [mut ada]) = club(false);
    let stage = &mut stage;
    let log = stage.all.clone();
    let [mut bob, mut cy] = [1, 2].map(|person| Device::new(person, 0));
    bob.join(stage, &log);
    bob.post(stage, "2. Before Bob heard of Cy");
    cy.join(stage, &log);
    cy.key(stage);
    ada.receive(stage, &stage.all);
    ada.post(stage, "3. To all");
    let all = [
        "1. Before anyone joined",
        "2. Before Bob heard of Cy",
        "3. To all",
    ];
    let payloads = stage.payloads.as_ref().unwrap();
    vec![
        gives(
            payloads,
            "without history: the founder",
            0,
            &ada.secrets,
            &all,
        ),
        gives(
            payloads,
            "without history: a newcomer",
            0,
            &cy.secrets,
            &all[2..],
        ),
        gives(payloads, "without history: a link", 0, &[], &[]),
    ]
}

/// Entries as version 0.5 signed them: two bans at once, each with a key, and posts under both keys.
fn of_version_0_5() -> Vec<Value> {
    let lines = include_str!("community-0.5.hex").lines();
    let payloads =
        Vec::from_iter(lines.map(|line| data_encoding::HEXLOWER.decode(line.as_bytes()).unwrap()));
    let all = ["1. Before", "2. After one ban", "3. After both"];
    let own = |number| {
        [Secret {
            key: secret(number),
            serial: None,
        }]
    };
    vec![
        gives(&payloads, "version 0.5: a member", 0, &own(3), &all),
        gives(
            &payloads,
            "version 0.5: a banned member",
            0,
            &own(2),
            &all[..2],
        ),
    ]
}

pub(crate) fn vectors() -> Vec<Value> {
    let cast = cast();
    let slots = |length, xwing| {
        cast.draft(
            0,
            Body::Slots {
                key: SALT,
                slots: vec![0; length],
                xwing,
            },
        )
    };
    let key = |xwing| {
        let public = Recipient {
            key: public_key(&secret(1)),
            xwing,
        };
        cast.draft(
            0,
            Body::Key {
                readers: Vec::new(),
                timed: false,
                check: SALT,
                public,
                after: vec![SALT],
            },
        )
    };
    let with_key = |body| {
        let mut draft = cast.draft(0, body);
        draft.content.new_key = Some(NewKey {
            check: SALT,
            parents: vec![(SALT, None)],
        });
        draft
    };
    let cases = [
        ("creation of a private community", "valid", cast.creation()),
        (
            "private creation without its check value",
            "content",
            cast.draft(
                0,
                Body::Create {
                    salt: SALT,
                    psk: None,
                    no_history: false,
                },
            ),
        ),
        ("one slot", "valid", slots(88, false)),
        ("one X-Wing slot", "valid", slots(1_176, true)),
        (
            "an X25519 slot that claims to be X-Wing",
            "content",
            slots(88, true),
        ),
        ("a key", "valid", key(None)),
        (
            "a key with a short X-Wing key",
            "content",
            key(Some(XWingKey(vec![0; 1_215]))),
        ),
        ("part of a slot", "content", slots(87, false)),
        ("rotation", "valid", with_key(Body::Rotate {})),
        (
            "unban with a key",
            "content",
            with_key(Body::Unban {
                account: cast.accounts[1],
            }),
        ),
    ];
    cases
        .iter()
        .map(entry_vector)
        .chain(removals())
        .chain(simultaneous_joins())
        .chain(of_version_0_5())
        .collect()
}

/// Gives a random entry of a public history the form of a private community's. A key names random keys and most removals.
fn make_private(draft: &mut Draft, log: &[Entry], access: &LinkAccess, random: &mut Random) {
    let keys = log
        .iter()
        .filter(|one| matches!(one.content.body, Body::Key { .. }));
    let keys = Vec::from_iter(keys.map(|one| one.id));
    let some = Vec::from_iter(
        keys.iter()
            .rev()
            .take(4)
            .filter(|_| random.once_in(3))
            .copied(),
    );
    let state = Community::of(draft.content.community, log);
    let is_removal = |one: &&Entry| {
        one.content.body.is_removal()
            && state
                .as_ref()
                .is_some_and(|state| state.weigh(one) == Verdict::Shown)
    };
    let removals = log
        .iter()
        .filter(is_removal)
        .filter(|_| !random.once_in(30))
        .map(|one| one.id);
    let after = Vec::from_iter(removals.chain(some.clone()));
    let public = public_key(&secret(random.below(PEOPLE) as u8));
    let key = *random.pick(&keys).unwrap_or(&SALT);
    let content = &mut draft.content;
    content.body = match content.body.clone() {
        Body::Name { .. } | Body::Approve { .. } | Body::Posting { .. } | Body::Delete { .. } => {
            Body::Key {
                readers: Vec::new(),
                timed: false,
                check: SALT,
                public: Recipient {
                    key: public,
                    xwing: None,
                },
                after,
            }
        }
        Body::Remove { .. } => Body::Slots {
            key,
            slots: [&public.tag()[..], &[1; 80]].concat(),
            xwing: false,
        },
        Body::Member { .. } => Body::Leave {},
        Body::Item { .. } => Body::MemberKey {
            key: public,
            withdrawn: random.once_in(5),
            prekey: None,
        },
        body => body,
    };
    if matches!(content.body, Body::Link(_)) {
        content.access = Some(LinkAccess {
            after: some,
            ..access.clone()
        });
    }
}

#[test]
fn any_order_and_any_holder_give_the_same_keys_and_recipients() {
    let cast = cast();
    let access = KeyGraph::access(&secret(1), &PSK, SALT).unwrap();
    let outcome = |log: &[Entry]| {
        let state = Community::of(cast.id, log).unwrap();
        let graph = state.keys.as_ref().unwrap();
        let heads = Vec::from_iter(graph.heads.iter().map(|id| (*id, graph.audience(*id))));
        (heads, state.member_keys(log), state.links, state.bans)
    };
    let mut with_several_heads = 0;
    for seed in 0..300 {
        let random = &mut Random::new(seed);
        let mut seen = Vec::new();
        let mut log = cast.history(random, 80, |draft, random| {
            let mut draft = draft.clone();
            make_private(&mut draft, &seen, &access, random);
            let entry = cast.unsigned(&draft, random);
            seen.push(entry.clone());
            entry
        });
        let expected = outcome(&log);
        with_several_heads += usize::from(expected.0.len() > 1);
        random.shuffle(&mut log);
        assert_eq!(outcome(&log), expected, "seed {seed}");
        let state = Community::of(cast.id, &log).unwrap();
        log.retain(|one| state.weigh(one) != Verdict::Refused);
        assert_eq!(outcome(&log), expected, "seed {seed}");
    }
    assert!(with_several_heads > 10, "{with_several_heads}");
}
