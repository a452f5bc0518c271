//! Single rules of a private community's keys, each in a short history.

use ourspace_e2ee::{
    Key,
    community::{
        Body, Entry, Hint, Keyring, Plan, Prekey, Presence, PublicKey, Recipient, Sealed,
        Verdict::{Held, Refused, Shown},
        Wrapped, XWingKey, check_value, hint_key, member_tag, share,
    },
    group::GroupId,
};
use ourspace_protocol::{account::Account, feed::model::Kind};
use ourspace_testkit::signing::NOW;

use crate::{
    community_rules::{Log, item},
    devices::{Device, PSK, Stage, club, link_secret, texts},
    samples::{ACCOUNT, ID, MESSAGE},
};

fn private() -> Log {
    Log::new(Some(check_value(&PSK)))
}

fn last(stage: &Stage, is_wanted: fn(&Body) -> bool) -> Entry {
    stage
        .all
        .iter()
        .rfind(|one| is_wanted(&one.content.body))
        .unwrap()
        .clone()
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
        (
            Body::Slots {
                key,
                slots,
                xwing: false,
            },
            [false, false, true, true],
        ),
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
fn a_newcomer_with_the_links_key_gives_herself_a_slot_and_makes_no_key() {
    let (stage, [ada, bob]) = club(true);
    assert_eq!(ada.plan(&stage), bob.plan(&stage));
    assert_eq!(bob.keyring.ids().count(), 1);
    let mut own = Keyring::default();
    assert!(
        own.learn(&ada.graph(&stage), &Key([0; 32]), &bob.secrets)
            .is_empty()
    );
    assert_eq!(own.learn(&ada.graph(&stage), &PSK, &bob.secrets).len(), 1);
    assert!(own.learn(&ada.graph(&stage), &PSK, &bob.secrets).is_empty());
}

#[test]
fn after_a_departure_a_newcomer_talks_at_once_and_gets_the_rest_from_the_next_member() {
    let (mut stage, [mut ada, mut bob]) = club(true);
    let stage = &mut stage;
    ada.post(stage, "Before");
    bob.write(stage, Body::Leave {});
    ada.receive(stage, &stage.all);
    ada.post(stage, "After");
    let mut cy = Device::new(2, 0);
    cy.join(stage, &stage.all.clone());
    // One slot for the earlier key reaches all members, and one is her own.
    assert!(matches!(cy.plan(stage), Plan::Replace(recipients) if recipients.len() == 2));
    cy.post(stage, "Hello");
    assert_eq!(texts(&cy.keyring, &stage.all), ["Before", "Hello"]);
    ada.receive(stage, &stage.all);
    ada.key(stage);
    cy.receive(stage, &stage.all);
    for device in [&ada, &cy] {
        assert_eq!(
            texts(&device.keyring, &stage.all),
            ["Before", "After", "Hello"]
        );
    }
}

#[test]
fn holders_keep_the_slots_of_a_spent_key_until_a_current_one_wraps_it_and_an_open_links_longer() {
    let (mut stage, [mut ada, mut bob]) = club(true);
    let stage = &mut stage;
    let slots = Vec::from_iter(
        stage
            .all
            .iter()
            .filter(|one| matches!(one.content.body, Body::Slots { .. }))
            .cloned(),
    );
    let verdicts = |ada: &Device, stage: &Stage| {
        Vec::from_iter(slots.iter().map(|one| ada.state(stage).weigh(one)))
    };
    bob.write(stage, Body::Leave {});
    ada.receive(stage, &stage.all);
    assert_eq!(verdicts(&ada, stage), [Shown; 3]);
    ada.key(stage);
    assert_eq!(verdicts(&ada, stage), [Refused, Shown, Refused]);
    ada.write(
        stage,
        Body::Revoke {
            link: stage.cast.pass(0, 0).link,
        },
    );
    ada.key(stage);
    assert_eq!(verdicts(&ada, stage), [Refused; 3]);
}

#[test]
fn a_key_whose_ban_is_withheld_is_read_but_neither_used_nor_handed_on() {
    let (mut stage, [mut ada, mut bob, eve]) = club(true);
    let stage = &mut stage;
    ada.ban(stage, 2);
    ada.post(stage, "Not for Eve");
    let mut served = stage.all.clone();
    served.retain(|one| !one.content.body.is_removal());
    bob.receive(stage, &served);
    bob.post(stage, "From Bob");
    assert_eq!(texts(&bob.keyring, &stage.all), ["Not for Eve", "From Bob"]);
    assert_eq!(stage.decrypt(eve.keyring, &eve.secrets), ["From Bob"]);
}

#[test]
fn nobody_writes_with_the_key_of_someone_who_has_left_whatever_it_claims() {
    let (mut stage, [mut ada, mut eve]) = club(true);
    let stage = &mut stage;
    eve.write(stage, Body::Leave {});
    let key = stage.rng.key();
    let roster = eve.roster(stage);
    let id = eve.write(stage, eve.graph(stage).new_key(&key, &roster, &[]).unwrap());
    let all = [&ada, &eve].map(|one| Recipient::of(&one.secrets[0].key, false).unwrap());
    for body in share(id, &key, &PSK, &all, &mut stage.rng) {
        eve.write(stage, body);
    }
    ada.receive(stage, &stage.all);
    assert!(ada.keyring.contains(id));
    ada.post(stage, "Not for Eve");
    assert_eq!(stage.decrypt(eve.keyring, &eve.secrets), [""; 0]);
}

#[test]
fn the_maker_of_a_current_key_is_listed_even_without_a_member_key() {
    let (mut stage, [mut ada]) = club(true);
    let stage = &mut stage;
    let mut eve = Device::new(1, 0);
    eve.join(stage, &stage.all.clone());
    stage.all.pop();
    eve.write(
        stage,
        eve.graph(stage)
            .new_key(&Key([1; 32]), &eve.roster(stage), &[])
            .unwrap(),
    );
    ada.receive(stage, &stage.all);
    assert!(
        ada.state(stage)
            .members(&ada.log)
            .contains_key(&stage.cast.accounts[1])
    );
}

#[test]
fn a_device_with_a_bad_slot_replaces_the_key_for_everyone() {
    let (mut stage, [mut ada, mut bob, mut cy, mut dee]) = club(false);
    let stage = &mut stage;
    dee.write(stage, Body::Leave {});
    cy.receive(stage, &stage.all);
    stage.spoils_slot = true;
    let bad = cy.key(stage);
    ada.receive(stage, &stage.all);
    bob.receive(stage, &stage.all);
    let (victim, other) = if ada.keyring.contains(bad) {
        (&mut bob, &mut ada)
    } else {
        (&mut ada, &mut bob)
    };
    assert!(!victim.keyring.contains(bad));
    assert!(matches!(victim.plan(stage), Plan::Replace(recipients) if recipients.len() == 3));
    let good = victim.key(stage);
    other.receive(stage, &stage.all);
    assert_eq!(other.plan(stage), Plan::Use(good));
}

#[test]
fn a_false_wrap_withholds_no_history() {
    let (mut stage, [mut ada, mut bob, mut eve]) = club(true);
    let stage = &mut stage;
    let old = ada.key(stage);
    bob.write(stage, Body::Leave {});
    eve.receive(stage, &stage.all);
    let key = eve.key(stage);
    stage.all.pop();
    eve.write(
        stage,
        Body::Wraps {
            key,
            wraps: vec![(old, Wrapped([0; 48]))],
        },
    );
    ada.receive(stage, &stage.all);
    let wraps = ada.keyring.history(&ada.graph(stage), key).unwrap();
    assert!(
        matches!(&wraps[..], [Body::Wraps { wraps, .. }] if wraps.len() == 1 && wraps[0].0 == old)
    );
}

#[test]
fn a_key_lasts_until_a_recipient_has_replaced_its_prekey_twice() {
    let (mut stage, [mut ada, mut bob]) = club(false);
    let stage = &mut stage;
    let key = ada.key(stage);
    let mut plans = Vec::new();
    for _ in 0..2 {
        bob.publish(stage);
        ada.receive(stage, &stage.all);
        plans.push(ada.plan(stage));
    }
    let is_direct = |all: &[Recipient]| all.len() == 2 && all.iter().all(|one| one.xwing.is_some());
    assert!(
        matches!(&plans[..], [Plan::Use(same), Plan::Replace(all)] if *same == key && is_direct(all))
    );
    bob.keyring.erase_before(1);
    assert!(bob.keyring.contains(key));
    bob.keyring.erase_before(2);
    assert_eq!(bob.keyring, Keyring::default());
}

#[test]
fn slots_are_x_wing_up_to_250_devices() {
    let (stage, [ada]) = club(false);
    let state = ada.state(&stage);
    let own = Recipient::of(&ada.secrets[0].key, true).unwrap();
    let device = |number: u8| {
        let prekey = Some(Prekey {
            serial: 0,
            xwing: XWingKey(vec![0; 1_216]),
            first: true,
        });
        let mut entry = last(&stage, |body| matches!(body, Body::MemberKey { .. }));
        entry.author = Account([number; 20]);
        entry.content.pass = Some(stage.cast.pass(1, 0));
        entry.content.body = Body::MemberKey {
            key: PublicKey([number; 32]),
            withdrawn: false,
            prekey,
        };
        entry
    };
    for (others, has_xwing) in [(249, true), (250, false)] {
        let roster = state.roster(&Vec::from_iter((0..others).map(device)), &own, false);
        let plan = ada.keyring.plan(state.keys.as_ref().unwrap(), &roster);
        assert!(
            matches!(plan, Plan::Replace(all) if all.iter().all(|one| one.xwing.is_some() == has_xwing))
        );
    }
}

#[test]
fn a_key_after_a_thousand_removals_names_them_in_several_steps() {
    let (mut stage, [mut ada]) = club(true);
    let stage = &mut stage;
    let content = ada.content(stage, Body::Revoke { link: ACCOUNT });
    for _ in 0..1_000 {
        let entry = ada.sign(stage, content.clone());
        ada.log.push(entry);
    }
    ada.post(stage, "Still here");
    assert!(ada.log.iter().all(|one| one.content.body.is_valid()));
}

#[test]
fn after_a_ban_an_earlier_link_needs_approval_and_a_later_one_does_not() {
    let (mut stage, [mut ada, _]) = club(true);
    let stage = &mut stage;
    ada.ban(stage, 1);
    ada.make_link(stage, 1);
    let [mut cy, mut dee, mut eve] = [2, 3, 4].map(|person| Device::new(person, 0));
    eve.link = 1;
    let requests = [&mut cy, &mut dee, &mut eve].map(|one| {
        one.join(stage, &stage.all.clone());
        last(stage, |body| matches!(body, Body::MemberKey { .. }))
    });
    ada.receive(stage, &stage.all);
    assert_eq!(
        requests.each_ref().map(|one| ada.state(stage).weigh(one)),
        [Held, Held, Shown]
    );
    ada.post(stage, "For members");
    assert_eq!(
        stage.decrypt(Keyring::default(), &[link_secret(0), cy.secrets[0].clone()]),
        [""; 0]
    );
    let tags =
        [2, 3].map(|person| vec![member_tag(stage.cast.id, stage.cast.accounts[person], None)]);
    let [members, declined] = tags;
    ada.write(stage, Body::Admit { members });
    ada.write(stage, Body::Decline { members: declined });
    assert_eq!(
        requests.each_ref().map(|one| ada.state(stage).weigh(one)),
        [Shown, Refused, Shown]
    );
    ada.key(stage);
    assert_eq!(
        stage.decrypt(Keyring::default(), &cy.secrets),
        ["For members"]
    );
}

#[test]
fn a_ban_that_erases_drops_the_members_keys_unless_a_later_one_needs_them() {
    let (mut stage, [mut ada, mut bob, mut eve]) = club(true);
    let stage = &mut stage;
    bob.write(stage, Body::Leave {});
    eve.receive(stage, &stage.all);
    eve.key(stage);
    let key = last(stage, |body| matches!(body, Body::Key { .. }));
    ada.receive(stage, &stage.all);
    ada.write(
        stage,
        Body::Ban {
            ends: Vec::new(),
            account: stage.cast.accounts[2],
            keep: Vec::new(),
        },
    );
    assert_eq!(ada.state(stage).weigh(&key), Refused);
    ada.key(stage);
    assert_eq!(ada.state(stage).weigh(&key), Shown);
}

#[test]
fn a_stored_keyring_of_version_0_5_opens() {
    let stored = serde_json::json!({ "AQEBAQEBAQEBAQEBAQEBAQ": PSK });
    let keyring: Keyring = serde_json::from_value(stored.clone()).unwrap();
    assert_eq!(
        keyring.get(ourspace_e2ee::chat::MessageId([1; 16])),
        Some(&PSK)
    );
    assert_eq!(serde_json::json!(keyring), stored);
}

#[test]
fn a_member_has_the_16_latest_keys_of_their_newest_epoch() {
    let mut log = private();
    let mut publish = |person, epoch, number: u8, withdrawn| {
        let key = PublicKey([number; 32]);
        log.add_with(
            person,
            Body::MemberKey {
                key,
                withdrawn,
                prekey: None,
            },
            |entry| {
                (entry.epoch, entry.date) = (epoch, number.into());
            },
        );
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
    let key = hint_key(community, Some(&PSK), ACCOUNT);
    assert_eq!(key, derive(PSK));
    assert_ne!(Hint::new(&key, ACCOUNT, ID), Hint::new(&PSK, ACCOUNT, ID));
}
