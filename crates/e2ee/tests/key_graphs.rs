//! Which entries count in a graph of keys, and who is owed which key.

use ourspace_e2ee::{
    Key,
    community::{
        Body, Content, KeyId, Keyring, Plan, Recipient, Secret, check_value, public_key, share,
    },
};

use crate::{
    devices::{Device, PSK, Stage, club, link_secret, texts},
    samples::ACCOUNT,
};

fn recipient(device: &Device) -> Recipient {
    Recipient::of(&device.secrets.last().unwrap().key, false).unwrap()
}

/// Makes a key for some recipients, whatever the plan says.
fn make_key(device: &mut Device, stage: &mut Stage, recipients: &[Recipient]) -> KeyId {
    let key = stage.rng.key();
    let body = device
        .graph(stage)
        .new_key(&key, &device.roster(stage), recipients);
    let id = device.write(stage, body.unwrap());
    for body in share(id, &key, &stage.psk(), recipients, &mut stage.rng) {
        device.write(stage, body);
    }
    device.learn(stage, &[]);
    id
}

/// The `after` and the number of `readers` of a key.
fn named(body: &Body) -> (usize, usize) {
    match body {
        Body::Key { after, readers, .. } => (after.len(), readers.len() / 8),
        _ => unreachable!("not a key"),
    }
}

#[test]
fn a_key_is_incomplete_while_a_ban_behind_it_lacks_its_authors_appointment() {
    let (mut stage, [mut ada, mut bob, mut cy, _]) = club(true);
    let stage = &mut stage;
    let appointment = ada.write(
        stage,
        Body::Appoint {
            account: stage.cast.accounts[1],
        },
    );
    bob.receive(stage, &stage.all);
    bob.ban(stage, 3);
    let first = bob.key(stage);
    let own = recipient(&bob);
    let second = make_key(&mut bob, stage, &[own]);
    cy.log = stage.all.clone();
    assert!(
        [first, second]
            .iter()
            .all(|id| cy.graph(stage).is_complete(*id))
    );
    cy.log.retain(|entry| entry.id != appointment);
    assert!(
        [first, second]
            .iter()
            .all(|id| !cy.graph(stage).is_complete(*id))
    );
}

#[test]
fn many_rounds_of_simultaneous_keys_are_each_visited_once() {
    let (mut stage, [mut ada]) = club(true);
    let stage = &mut stage;
    for _ in 0..40 {
        let body = ada
            .graph(stage)
            .new_key(&PSK, &ada.roster(stage), &[])
            .unwrap();
        ada.write(stage, body.clone());
        ada.write(stage, body);
    }
    assert_eq!(ada.graph(stage).heads.len(), 2);
}

#[test]
fn a_departure_leaves_open_a_link_from_after_a_ban() {
    let (mut stage, [mut ada, mut bob, _]) = club(true);
    let stage = &mut stage;
    ada.ban(stage, 2);
    ada.make_link(stage, 1);
    bob.write(stage, Body::Leave {});
    ada.receive(stage, &stage.all);
    let state = ada.state(stage);
    let needs_approval = |link| state.links[&stage.cast.pass(0, link).link].approve;
    assert_eq!([0, 1].map(needs_approval), [true, false]);
}

#[test]
fn a_members_link_and_an_outsiders_wraps_count_for_nothing() {
    let (mut stage, [mut ada, mut bob]) = club(true);
    let stage = &mut stage;
    bob.make_link(stage, 1);
    assert_eq!(bob.graph(stage).links.len(), 1);

    let old = ada.key(stage);
    let own = recipient(&ada);
    let new = make_key(&mut ada, stage, &[own]);
    let wraps = ada
        .keyring
        .history(&ada.graph(stage), new)
        .unwrap()
        .remove(0);
    let mut outsider = Device {
        link: 2,
        log: ada.log.clone(),
        ..Device::new(4, 0)
    };
    let mut only_new = Keyring::default();
    only_new.insert(new, ada.keyring.get(new).unwrap().clone());
    outsider.write(stage, wraps.clone());
    assert!(only_new.learn(&outsider.graph(stage), &PSK, &[]).is_empty());
    ada.write(stage, wraps);
    assert_eq!(only_new.learn(&ada.graph(stage), &PSK, &[]), [old].into());
}

#[test]
fn a_key_names_up_to_100_removals_itself() {
    for (removals, expected) in [(100, 100), (101, 3)] {
        let (mut stage, [mut ada]) = club(true);
        let stage = &mut stage;
        for count in 1..=removals {
            ada.write(stage, Body::Revoke { link: ACCOUNT });
            if count == 99 {
                ada.key(stage);
            }
        }
        let body = ada.graph(stage).new_key(&PSK, &ada.roster(stage), &[]);
        assert_eq!(named(&body.unwrap()).0, expected);
    }
}

#[test]
fn a_key_lists_only_the_readers_that_no_key_among_its_recipients_has() {
    let (mut stage, [mut ada, _]) = club(false);
    let stage = &mut stage;
    Device::new(2, 0).join(stage, &stage.all.clone());
    ada.receive(stage, &stage.all);
    let Plan::Replace(recipients) = ada.plan(stage) else {
        unreachable!("the newcomer has no key")
    };
    let readers = |recipients| {
        named(
            &ada.graph(stage)
                .new_key(&PSK, &ada.roster(stage), recipients)
                .unwrap(),
        )
        .1
    };
    assert_eq!([readers(&recipients), readers(&recipients[1..])], [1, 3]);
}

#[test]
fn a_timed_key_is_opened_by_no_lasting_one_and_stays_out_of_history_and_backups() {
    let (mut stage, [mut ada, _]) = club(true);
    let stage = &mut stage;
    let lasting = ada.key(stage);
    ada.post(stage, "Lasting");
    assert!(ada.graph(stage).inherits(&ada.roster(stage)));
    stage.is_timed = true;
    assert!(!ada.graph(stage).inherits(&ada.roster(stage)));
    ada.post(stage, "Fleeting");
    let timed = ada.key(stage);
    assert!(ada.graph(stage).is_timed(timed) && ada.graph(stage).inherits(&ada.roster(stage)));

    let mut cy = Device::new(2, 0);
    cy.join(stage, &stage.all.clone());
    for is_timed in [true, false] {
        stage.is_timed = is_timed;
        ada.receive(stage, &stage.all);
        let key = ada.key(stage);
        assert_eq!(ada.graph(stage).is_timed(key), is_timed);
    }
    cy.receive(stage, &stage.all);
    assert_eq!(texts(&cy.keyring, &stage.all), ["Lasting"]);
    let mut backup = Keyring::default();
    backup.add_lasting(&ada.graph(stage), &ada.keyring);
    assert!(backup.contains(lasting) && !backup.contains(timed));
}

#[test]
fn a_groups_newcomer_and_backup_get_its_name_and_no_earlier_message() {
    let (mut stage, [mut ada]) = club(false);
    let stage = &mut stage;
    ada.post(stage, "Before");
    let key = stage.rng.key();
    let name = Body::Name {
        name: "Choir".to_owned(),
    };
    let content = ada.content(stage, name.clone());
    let sealed = content.seal_setting(&key, stage.cast.accounts[0], &mut stage.rng);
    let setting = ada.sign(stage, sealed.unwrap());
    ada.keyring.insert(setting.id, key);
    let mut bob = Device::new(1, 0);
    assert!(!bob.keyring.can_open(&setting) && ada.keyring.can_open(&setting));
    bob.join(stage, &stage.all.clone());
    ada.receive(stage, &stage.all);
    // A device computes the state from the settings that it has decrypted.
    let stored = ada
        .log
        .iter_mut()
        .find(|entry| entry.id == setting.id)
        .unwrap();
    *stored = ada.keyring.open(setting.clone()).unwrap().unwrap().entry;
    ada.key(stage);
    bob.receive(stage, &stage.all);
    let mut backup = Keyring::default();
    backup.add_lasting(&ada.graph(stage), &ada.keyring);
    for keyring in [&bob.keyring, &backup] {
        assert_eq!(
            keyring
                .open(setting.clone())
                .unwrap()
                .unwrap()
                .entry
                .content
                .body,
            name
        );
        assert_eq!(texts(keyring, &stage.all), [""; 0]);
    }
}

#[test]
fn a_secret_is_tried_on_eight_slots_of_a_key() {
    for (bad, opens) in [(7, true), (8, false)] {
        let (mut stage, [mut ada, mut bob]) = club(true);
        let stage = &mut stage;
        let own = recipient(&ada);
        let id = make_key(&mut ada, stage, &[own]);
        let tag = recipient(&bob).key.tag();
        assert!(!ada.graph(stage).has_slot(id, tag));
        let good = ada.keyring.get(id).unwrap().clone();
        for (key, round) in std::iter::repeat_n(Key([9; 32]), bad)
            .chain([good])
            .zip(0..)
        {
            let slots = share(id, &key, &PSK, &[recipient(&bob)], &mut stage.rng).remove(0);
            let entry = ada.sign(
                stage,
                Content {
                    round,
                    ..ada.content(stage, slots)
                },
            );
            ada.log.push(entry);
        }
        bob.receive(stage, &stage.all);
        assert!(ada.graph(stage).has_slot(id, tag));
        assert_eq!(bob.keyring.contains(id), opens);
    }
}

#[test]
fn a_key_with_a_bad_slot_gets_a_successor_even_beside_a_good_one() {
    let (mut stage, [mut ada, mut bob, mut cy, mut dee]) = club(false);
    let stage = &mut stage;
    dee.write(stage, Body::Leave {});
    for device in [&mut ada, &mut bob, &mut cy] {
        device.receive(stage, &stage.all);
    }
    ada.key(stage);
    stage.spoils_slot = true;
    let bad = cy.key(stage);
    for device in [&mut ada, &mut bob] {
        device.receive(stage, &stage.all);
    }
    let has_key = [&ada, &bob].map(|device| device.keyring.contains(bad));
    let uses_key = [&ada, &bob].map(|device| matches!(device.plan(stage), Plan::Use(_)));
    assert!(has_key[0] != has_key[1] && uses_key == has_key);
}

#[test]
fn a_new_device_is_owed_its_accounts_keys_and_a_newcomer_none() {
    let (mut stage, [mut ada]) = club(false);
    let stage = &mut stage;
    ada.post(stage, "Before Bob");
    let mut bob = Device::new(1, 0);
    bob.join(stage, &stage.all.clone());
    ada.receive(stage, &stage.all);
    ada.post(stage, "With Bob");
    assert_eq!(ada.keyring.owed(&ada.graph(stage), &ada.roster(stage)), []);

    let mut laptop = Device::new(0, 1);
    laptop.join(stage, &stage.all.clone());
    bob.receive(stage, &stage.all);
    // Bob lacks the first key, which would open his. So he owes that one, although it lists only him.
    let owed = bob.keyring.owed(&bob.graph(stage), &bob.roster(stage));
    assert!(matches!(&owed[..], [(_, to)] if to.len() == 1 && to[0].key == recipient(&laptop).key));
    ada.receive(stage, &stage.all);
    assert_eq!(
        ada.keyring
            .owed(&ada.graph(stage), &ada.roster(stage))
            .len(),
        1
    );
    ada.key(stage);
    assert_eq!(
        stage.decrypt(Keyring::default(), &laptop.secrets),
        ["Before Bob", "With Bob"]
    );
    bob.receive(stage, &stage.all);
    assert_eq!(bob.keyring.owed(&bob.graph(stage), &bob.roster(stage)), []);
    assert_eq!(texts(&bob.keyring, &stage.all), ["With Bob"]);
}

#[test]
fn a_links_secret_and_a_successors_open_the_pre_shared_key() {
    let (mut stage, [mut ada]) = club(true);
    let stage = &mut stage;
    let Secret { key: secret, .. } = link_secret(2);
    let mask = Key([3; 32]);
    let to = Recipient {
        key: public_key(&secret),
        xwing: None,
    };
    let check = check_value(&PSK);
    let graph = ada.graph(stage);
    assert_eq!(
        [0, 1].map(|link| graph.psk(&link_secret(link).key)),
        [Some(PSK), None]
    );
    for (key, expected) in [(Key([9; 32]), None), (PSK, Some(PSK))] {
        let slots = share(
            check,
            &key,
            &mask,
            std::slice::from_ref(&to),
            &mut stage.rng,
        )
        .remove(0);
        ada.write(stage, slots);
        assert_eq!(ada.graph(stage).inherited_psk(&secret, &mask), expected);
    }
}

#[test]
fn a_device_is_owed_nothing_once_its_first_prekey_is_due_to_be_erased() {
    for (later_prekeys, owed) in [(2, 1), (3, 0), (4, 0)] {
        let (mut stage, [mut ada]) = club(false);
        let stage = &mut stage;
        let mut laptop = Device {
            serial: 10,
            ..Device::new(0, 1)
        };
        laptop.join(stage, &stage.all.clone());
        (0..later_prekeys).for_each(|_| laptop.publish(stage));
        ada.receive(stage, &stage.all);
        let roster = ada.roster(stage);
        assert_eq!([roster.device_count(), roster.recipients().len()], [2, 2]);
        assert_eq!(ada.keyring.owed(&ada.graph(stage), &roster).len(), owed);
    }
}

#[test]
fn slots_are_split_into_entries_of_300() {
    let (mut stage, [mut ada]) = club(true);
    let id = ada.key(&mut stage);
    let all = share(id, &PSK, &PSK, &vec![recipient(&ada); 301], &mut stage.rng);
    assert!(all.len() == 2 && all.iter().all(Body::is_valid));
}
