//! The rules that only a group has: its owners, its invited members, and its conversion.

use ourspace_e2ee::{
    chat::MessageId,
    community::{Admission, Body, CONVERTED, Community, Content, Entry, FOUNDER, Parent, Verdict},
    group::{GroupId, Operation},
};
use ourspace_protocol::account::Account;

use crate::{
    chat_vectors::{SALT, sign},
    devices::{Device, Stage, club, texts},
    samples::{Person, person},
};

fn state(stage: &Stage) -> Community {
    let state = Community::of(stage.cast.id, &stage.all).unwrap();
    let reversed = Vec::from_iter(stage.all.iter().rev().cloned());
    assert!(Community::of(stage.cast.id, &reversed).unwrap() == state);
    state
}

fn owner(stage: &Stage) -> Option<Account> {
    state(stage).owner().map(|term| term.account)
}

fn handover(stage: &Stage, person: usize) -> Body {
    Body::Handover {
        account: stage.cast.accounts[person],
        salt: None,
    }
}

fn claim(device: &Device, stage: &mut Stage, under: MessageId) -> Entry {
    let content = Content {
        under: Some(under),
        ..device.content(stage, Body::Claim {})
    };
    device.sign(stage, content)
}

#[test]
fn the_earlier_of_two_handovers_counts_and_the_other_makes_an_admin() {
    let (mut stage, [mut ada, ..]) = club::<3>(false);
    let stage = &mut stage;
    let mut laptop = Device {
        number: 1,
        skew: 1,
        ..ada.clone()
    };
    laptop.write(stage, handover(stage, 2));
    assert_eq!(owner(stage), Some(stage.cast.accounts[2]));
    ada.write(stage, handover(stage, 1));
    assert_eq!(owner(stage), Some(stage.cast.accounts[1]));
    assert!(
        stage.cast.accounts[..3]
            .iter()
            .all(|one| state(stage).is_moderator(*one))
    );
}

#[test]
fn a_new_owner_dismisses_the_old_one_who_can_then_hand_nothing_over() {
    let (mut stage, [mut ada, mut bea, _]) = club::<3>(false);
    let stage = &mut stage;
    ada.skew = 5;
    ada.write(stage, handover(stage, 1));
    bea.receive(stage, &stage.all);
    let keep = Vec::from_iter(ada.log.iter().map(|one| one.id));
    bea.write(
        stage,
        Body::Dismiss {
            appointment: FOUNDER,
            keep,
        },
    );
    let before = state(stage);
    assert!(
        !before.is_moderator(stage.cast.accounts[0]) && before.is_moderator(stage.cast.accounts[1])
    );
    ada.skew = 0;
    ada.write(stage, handover(stage, 2));
    assert!(before.bars(stage.all.last().unwrap()));
}

#[test]
fn only_an_owner_appoints() {
    let (mut stage, [mut ada, mut bea, _]) = club::<3>(false);
    let stage = &mut stage;
    ada.write(
        stage,
        Body::Appoint {
            account: stage.cast.accounts[1],
        },
    );
    bea.receive(stage, &stage.all);
    bea.write(
        stage,
        Body::Appoint {
            account: stage.cast.accounts[2],
        },
    );
    assert_eq!(
        [1, 2].map(|at| state(stage).is_moderator(stage.cast.accounts[at])),
        [true, false]
    );
}

#[test]
fn a_claim_counts_once_the_owner_is_gone_for_the_most_senior_member_who_is_not_banned() {
    let (mut stage, [mut ada, bea, mut cy, mut dan]) = club::<4>(false);
    let stage = &mut stage;
    cy.skew = 1;
    dan.skew = 2;
    for device in [&bea, &cy] {
        claim(device, stage, FOUNDER);
    }
    assert_eq!(owner(stage), Some(stage.cast.accounts[0]));
    ada.ban(stage, 1);
    ada.write(
        stage,
        Body::Appoint {
            account: stage.cast.accounts[3],
        },
    );
    ada.write(stage, Body::Leave {});
    assert_eq!(owner(stage), Some(stage.cast.accounts[2]));
    claim(&dan, stage, FOUNDER);
    assert_eq!(owner(stage), Some(stage.cast.accounts[3]));
}

#[test]
fn an_invited_member_and_a_later_device_get_the_keys_since_the_invitation() {
    let (mut stage, [mut ada]) = club::<1>(false);
    let stage = &mut stage;
    ada.post(stage, "before");
    ada.write(
        stage,
        Body::Add {
            accounts: vec![stage.cast.accounts[1]],
            salt: SALT,
        },
    );
    ada.post(stage, "since");
    for (person, number, expected) in [(1, 0, &["since"][..]), (1, 1, &["since"]), (2, 0, &[])] {
        let mut new = Device::new(person, number);
        new.join(stage, &stage.all.clone());
        assert_eq!(texts(&new.keyring, &stage.all), [""; 0]);
        ada.receive(stage, &stage.all);
        ada.key(stage);
        new.receive(stage, &stage.all);
        assert_eq!(texts(&new.keyring, &stage.all), expected);
    }
}

#[test]
fn a_later_device_gets_a_key_whose_predecessor_is_lost() {
    let (mut stage, [mut ada]) = club::<1>(false);
    let stage = &mut stage;
    ada.post(stage, "before");
    let mut bea = Device::new(1, 0);
    bea.join(stage, &stage.all.clone());
    bea.post(stage, "since");
    let mut restored = Device::new(0, 1);
    restored.join(stage, &stage.all.clone());
    bea.receive(stage, &stage.all);
    bea.key(stage);
    restored.receive(stage, &stage.all);
    assert_eq!(texts(&restored.keyring, &stage.all), ["since"]);
}

#[test]
fn in_a_communitys_chat_a_newcomer_reads_the_history_also_after_its_prekeys_are_erased() {
    let stage = &mut Stage::new(0, false);
    let parent = Parent {
        id: GroupId([1; 32]),
        admission: Admission::Open,
        pass: None,
        salt: None,
    };
    let mut ada = Device::new(0, 0);
    let create = Content {
        parent: Some(Box::new(parent)),
        ..stage.cast.creation().content
    };
    let create = ada.sign(stage, create);
    ada.log.push(create);
    for week in 0..5 {
        ada.publish(stage);
        ada.post(stage, &format!("week {week}"));
        let oldest = ada.serial.saturating_sub(2);
        ada.secrets.retain(|secret| secret.serial >= Some(oldest));
        ada.keyring.erase_before(oldest);
        ada.learn(stage, &[]);
    }
    let [mut bea, mut cy] = [1, 2].map(|person| Device::new(person, 0));
    for device in [&mut bea, &mut cy] {
        device.join(stage, &stage.all.clone());
    }
    ada.receive(stage, &stage.all);
    ada.key(stage);
    cy.receive(stage, &stage.all);
    ada.ban(stage, 2);
    ada.post(stage, "without Cy");
    for (device, count) in [(&mut bea, 6), (&mut cy, 5)] {
        device.receive(stage, &stage.all);
        assert_eq!(texts(&device.keyring, &stage.all).len(), count);
    }
}

#[test]
fn an_unban_does_not_bring_back_a_membership_that_the_ban_has_ended() {
    let (mut stage, [mut ada]) = club::<1>(false);
    let stage = &mut stage;
    let account = stage.cast.accounts[1];
    ada.write(
        stage,
        Body::Add {
            accounts: vec![account],
            salt: SALT,
        },
    );
    ada.write(
        stage,
        Body::Ban {
            account,
            keep: Vec::new(),
            ends: vec![SALT],
        },
    );
    let unban = Content {
        round: 1,
        ..ada.content(stage, Body::Unban { account })
    };
    ada.sign(stage, unban);
    assert!(state(stage).bans.is_empty() && state(stage).invited().is_empty());
    ada.write(
        stage,
        Body::Add {
            accounts: vec![account],
            salt: FOUNDER,
        },
    );
    assert_eq!(state(stage).invited()[&account].0, FOUNDER);
}

fn old(by: &Person, seq: u32, under: Option<MessageId>, operation: Operation) -> Entry {
    Entry::verify(&sign(by, seq, under, operation)).unwrap()
}

#[test]
fn conversions_with_different_rosters_merge_so_that_removals_win_and_the_owner_stays() {
    let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(person);
    let id = GroupId::new(ada.account, SALT);
    let add = |all: &[&Person]| Operation::Add {
        members: all.iter().map(|one| (one.account, 1)).collect(),
        link: None,
    };
    let appointment = old(
        &ada,
        2,
        None,
        Operation::Appoint {
            account: bea.account,
        },
    );
    let under = Some(appointment.id);
    let common = [
        old(&ada, 0, None, Operation::Create { salt: SALT }),
        old(&ada, 1, None, add(&[&bea, &cy])),
        old(&ada, 3, None, Operation::Timer { seconds: 60 }),
        appointment,
    ];
    let removal = old(
        &ada,
        4,
        None,
        Operation::Remove {
            account: cy.account,
            round: 1,
        },
    );
    let addition = old(&bea, 5, under, add(&[&cy, &dan]));
    let with = |more: &[&Entry]| {
        let all = Vec::from_iter(common.iter().chain(more.iter().copied()).cloned());
        Community::of(id, &all).unwrap()
    };
    assert!(with(&[&addition]).invited().contains_key(&cy.account));
    assert!(!with(&[&addition]).bars(&removal) && !with(&[&removal]).bars(&addition));
    let merged = with(&[&removal, &addition]);
    let mut expected = [ada.account, bea.account, dan.account];
    expected.sort();
    assert_eq!(Vec::from_iter(merged.invited().into_keys()), expected);
    assert!(
        merged
            .invited()
            .values()
            .all(|(salt, _)| *salt == CONVERTED)
    );
    assert_eq!(
        (merged.owner().unwrap().account, merged.timer),
        (ada.account, 60)
    );
    assert!(
        merged.is_group()
            && merged.is_moderator(bea.account)
            && merged.bans.contains_key(&cy.account)
    );

    // Anyone who has the ID can sign an operation.
    let stranger = old(&person("eve"), 6, None, add(&[&cy]));
    assert_eq!(with(&[&stranger]).weigh(&stranger), Verdict::Refused);
    let name = Operation::Name {
        name: "Choir".to_owned(),
    };
    assert!(Entry::verify(&sign(&ada, 7, None, name)).is_err());
}
