//! Encrypted posts on several devices, after a revocation, and in backups.

use ourspace_node::{
    account::devices::{self, Consent},
    home::Home,
    identity::{Identity, restore_guard},
    people::friends::{FriendState::Friends, GroupEdit},
    publishing::compose::Draft,
    recovery::backup::{self, Options},
};
use ourspace_protocol::{account::Account, feed::pages::List};
use ourspace_testkit::signing::{TestKey, sign_grant, sign_record};

use crate::{
    setup::Setup,
    user::{User, audio, befriend, sync, three_friends},
};

/// Another device of Ada's. The two have approved each other.
pub(crate) fn second_device(first: &User) -> User {
    let second = User::of(Setup::of("ada"));
    for (one, other) in [(first, &second), (&second, first)] {
        let grant = Identity::load(other.home()).unwrap().grant;
        one.home()
            .store()
            .write(|writer| writer.put_grant(&grant))
            .unwrap();
        one.devices().approve(device(other), true).unwrap();
    }
    second
}

fn device(user: &User) -> Account {
    Identity::load(user.home()).unwrap().device.address()
}

/// Revokes a device, on the only other device of the account `name`.
pub(crate) fn revoke(name: &str, owner: &User, lost: &User) {
    let home = owner.home();
    let now = owner.now();
    let wallet = TestKey::named(name);
    let plan = devices::draft_revocation(home, device(lost), now).unwrap();
    let record = sign_record(plan.record.clone(), None, &wallet).signature;
    let grants = plan.grants.iter();
    let grants = grants.map(|grant| sign_grant(grant.clone(), &wallet).signature);
    let consent: Vec<_> = [record]
        .into_iter()
        .chain(grants)
        .map(|one| one.to_string())
        .collect();
    devices::revoke(home, &plan, Consent::Signatures(&consent), now).unwrap();
}

/// Whether the keys of a device open a post, even if its node would no longer fetch the feed.
pub(crate) fn can_open(thief: &User, author: &User, (account, id): crate::user::PostId) -> bool {
    use ourspace_e2ee::{envelope, pair, post};
    use ourspace_protocol::{
        carrier::Carrier,
        feed::state::{FeedState as _, Span},
    };
    let stolen = thief.home().store().read();
    let published = author.home().store().read();
    let stolen = stolen.unwrap();
    let published = published.unwrap();
    let stolen = stolen.private().unwrap();
    let all = Span {
        after: None,
        until: None,
    };
    let items = published
        .feed(account)
        .unwrap()
        .items(List::Reactions, all)
        .unwrap();
    let payloads = || {
        items
            .iter()
            .map(|item| (item.id, Carrier::read(item).unwrap().payload))
    };
    // The pair keys that it received, those that it sent, and those in new blocks.
    let mut pairs = stolen.pair_keys(account).unwrap();
    let secrets = stolen.secret_keys().unwrap();
    pairs.extend(
        stolen
            .recipients()
            .unwrap()
            .into_iter()
            .filter_map(|one| one.pair),
    );
    for (_, payload) in payloads() {
        pairs.extend(pair::open(&payload, account, thief.account(), &secrets).unwrap_or_default());
    }
    let mut keys = stolen.all_audience_keys().unwrap();
    for (id, payload) in payloads() {
        if let Ok(Some((message, _))) = envelope::open(&payload, &pairs, (account, id)) {
            keys.extend(message.keys);
        }
    }
    let carrier = items.iter().find(|item| item.id == id).unwrap();
    post::open(account, carrier, &keys).unwrap().is_some()
}

#[test]
fn a_new_device_gets_friends_groups_and_earlier_posts() {
    let [ada, bea, cy] = three_friends();
    let edit = GroupEdit {
        add: vec![bea.account()],
        create: true,
        ..GroupEdit::default()
    };
    ada.friends().edit_group("family", &edit).unwrap();
    let sound = audio(10, 1);
    let old = ada.write("family", "old", &[&sound]);
    bea.write("friends", "from Bea", &[]);
    sync(&[&ada, &bea, &cy]);

    let laptop = second_device(&ada);
    laptop.fetch(&ada, ada.account());
    laptop.friends().sync().unwrap();
    assert!(laptop.snapshot().unwrap().lacks_friend_keys().unwrap());
    sync(&[&ada, &laptop]);
    assert!(!laptop.snapshot().unwrap().lacks_friend_keys().unwrap());
    assert!(laptop.reasons().is_empty());
    assert_eq!([laptop.state(&bea), laptop.state(&cy)], [Some(Friends); 2]);
    assert_eq!(laptop.attachment(old), Some(sound));
    sync(&[&laptop, &bea, &cy]);
    laptop.write("family", "from the laptop", &[]);
    laptop.rewrite(old, "old, edited");
    sync(&[&ada, &laptop, &bea, &cy]);
    for user in [&ada, &laptop, &bea] {
        assert_eq!(user.texts(), ["old, edited", "from Bea", "from the laptop"]);
    }
    assert!(cy.texts().is_empty());
}

#[test]
fn two_devices_post_relay_and_change_friends_while_apart() {
    let [phone, bea, cy] = three_friends();
    let laptop = second_device(&phone);
    let dan = User::named("dan");
    let first = phone.write("friends", "first", &[]);
    sync(&[&phone, &laptop, &bea, &cy]);

    bea.reply(first, "a reply", &[]);
    befriend(&laptop, &dan, false);
    phone.remove(&cy);
    phone.write("friends", "from the phone", &[]);
    laptop.write("friends", "from the laptop", &[]);
    for device in [&phone, &laptop] {
        device.fetch(&bea, bea.account());
        device.friends().sync().unwrap();
    }
    let all = [&phone, &laptop, &bea, &cy, &dan];
    sync(&all);
    let last = laptop.write("friends", "after the merge", &[]);
    sync(&all);

    let newer = ["from the phone", "from the laptop", "after the merge"];
    for user in [&phone, &laptop, &bea] {
        assert_eq!(user.texts()[2..], newer);
        assert_eq!(user.replies(first), ["a reply"]);
    }
    assert_eq!(dan.texts(), newer);
    // The laptop had not heard of the removal.
    assert_eq!(cy.texts(), ["first", "from the laptop"]);
    assert!(!can_open(&cy, &laptop, last) && can_open(&bea, &laptop, last));
}

#[test]
fn a_revoked_device_opens_nothing_newer_of_its_account_or_of_friends() {
    let [ada, bea, _] = three_friends();
    let lost = second_device(&ada);
    sync(&[&ada, &lost, &bea]);
    let before = [&ada, &bea].map(|user| user.write("friends", "before", &[]));
    sync(&[&ada, &lost, &bea]);
    assert!(can_open(&lost, &ada, before[0]) && can_open(&lost, &bea, before[1]));

    revoke("ada", &ada, &lost);
    let own = ada.write("friends", "Ada, afterwards", &[]);
    // The revocation alone must do: Bea has its record, but not the feed with the new keys.
    crate::peer::tell(ada.home(), bea.home(), ada.account());
    let friends = bea.write("friends", "Bea, afterwards", &[]);
    sync(&[&ada, &bea]);
    let reply = bea.reply(before[0], "a reply", &[]);
    ada.rewrite(before[0], "edited");
    sync(&[&ada, &bea]);
    for (author, post) in [
        (&ada, own),
        (&ada, before[0]),
        (&bea, friends),
        (&bea, reply),
    ] {
        assert!(!can_open(&lost, author, post));
    }
    let texts = [
        "edited",
        "before",
        "Ada, afterwards",
        "Bea, afterwards",
        "a reply",
    ];
    assert_eq!([ada.texts(), bea.texts()], [texts; 2]);
}

#[test]
fn a_friend_that_a_revoked_device_added_waits_for_confirmation() {
    let [ada, bea, _] = three_friends();
    let lost = second_device(&ada);
    let thief = User::named("thief");
    sync(&[&ada, &lost]);
    befriend(&lost, &thief, true);
    sync(&[&ada, &lost, &thief]);
    revoke("ada", &ada, &lost);
    let post = ada.write("friends", "afterwards", &[]);
    sync(&[&ada, &bea, &thief]);
    assert_eq!(ada.snapshot().unwrap().unconfirmed_friends().unwrap(), 1);
    assert_eq!(bea.texts(), ["afterwards"]);
    assert!(!can_open(&thief, &ada, post));

    ada.friends().confirm(None).unwrap();
    sync(&[&ada, &thief]);
    assert_eq!(thief.texts(), ["afterwards"]);
}

#[test]
fn a_restored_backup_reads_old_posts_and_learns_of_later_removals() {
    let [ada, bea, cy] = three_friends();
    let sound = audio(10, 1);
    let old = ada.write("friends", "old", &[&sound]);
    bea.write("friends", "from Bea", &[]);
    sync(&[&ada, &bea, &cy]);
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("backup");
    let path = folder.path().join("home");
    let password = ourspace_wallet::TEST_PASSWORD;
    let now = ada.now();
    let options = Options {
        password,
        media: true,
        now,
    };
    backup::backup(ada.home(), &file, options, &mut |_, _| {}).unwrap();
    ada.remove(&cy);
    ada.write("friends", "after the backup", &[]);

    backup::restore(
        &path,
        &file,
        (password, now),
        backup::OldDevice::Kept,
        &mut |_| {},
    )
    .unwrap();
    let home = Home::open(&path).unwrap();
    let restored = User::of(Setup { folder, home });
    assert_eq!(restored.texts(), ["old", "from Bea"]);
    assert_eq!(restored.attachment(old), Some(sound));
    let composer = restored.composer(Some("friends"), Default::default(), restored.now());
    let draft = Draft {
        text: "too early".to_owned(),
        ..Draft::default()
    };
    assert!(composer.unwrap().publish(draft).unwrap().done().is_none());
    restored.held().discard(None).unwrap();

    restored.fetch(&ada, ada.account());
    restore_guard::is_up_to_date(restored.home()).unwrap();
    restore_guard::note_synced(restored.home()).unwrap();
    // It has the lost device's key, which may have signed a removal that no peer has.
    restored.friends().confirm(None).unwrap();
    restored.write("friends", "after the restore", &[]);
    sync(&[&restored, &bea, &cy]);
    let texts = ["old", "from Bea", "after the backup", "after the restore"];
    assert_eq!([restored.texts(), bea.texts()], [texts; 2]);
    assert_eq!(cy.texts(), ["old"]);
}
