//! Damaged and forged carriers, and floods of friend requests.

use ourspace_node::{people::friends::FriendState::Incoming, publishing::publish::publish};
use ourspace_protocol::{
    carrier::{Carrier, MAX_PAYLOAD},
    feed::{
        model::{Item, ItemId},
        pages::List,
        set::Changes,
        state::{FeedState as _, Span},
    },
};

use crate::user::{User, deliver, requests, sync, three_friends};

fn carriers(user: &User) -> Vec<Item> {
    let reader = user.home().store().read().unwrap();
    let all = Span {
        after: None,
        until: None,
    };
    let feed = reader.feed(user.account()).unwrap();
    feed.items(List::Reactions, all).unwrap()
}

fn payload(user: &User, matches: impl Fn(&Item, &[u8]) -> bool) -> Vec<u8> {
    let all = carriers(user).into_iter().rev();
    let mut all = all.map(|item| (Carrier::read(&item).unwrap().payload, item));
    all.find(|(payload, item)| matches(item, payload))
        .unwrap()
        .0
}

fn put(user: &User, items: Vec<Item>) {
    let changes = Changes {
        items,
        ..Changes::default()
    };
    publish(user.home(), user.now(), |_| Ok(changes)).unwrap();
}

#[test]
fn invalid_carriers_are_counted_and_leave_the_feed_intact() {
    let [ada, bea, cy] = three_friends();
    let (_, first) = ada.write("friends", "first", &[]);
    let (_, second) = ada.write("friends", "second", &[]);
    sync(&[&ada, &bea]);
    let before = bea.snapshot().unwrap().friend_stats().unwrap();
    let post = payload(&ada, |item, _| item.id == first);
    let of_type = |user, kind| payload(user, |_, payload| payload[0] == kind);
    let mut flipped = post.clone();
    flipped[100] ^= 1;
    let invalid = [
        post.clone(),                  // replayed under another ID
        post[..post.len() - 1].into(), // truncated
        post[..20].into(),
        flipped,
        [post.clone(), vec![0; MAX_PAYLOAD - post.len()]].concat(), // oversized
        of_type(&ada, 3),                                           // a replayed envelope
        of_type(&ada, 2)[..2_000].into(),
        of_type(&cy, 1), // another account's device key
    ];
    let count = invalid.len() as u64;
    let now = ada.now();
    let item =
        |(payload, id): (Vec<u8>, u8)| Carrier::new(payload).to_item(ItemId([id; 10]), now, now);
    let mut items: Vec<Item> = invalid.into_iter().zip(1..).filter_map(item).collect();
    // A block and an envelope without a slot for the reader, and a type of a later version.
    let foreign = [of_type(&cy, 2), of_type(&cy, 3), vec![9; 50]];
    items.extend(foreign.into_iter().zip(20..).filter_map(item));
    // The first post's ciphertext as a new version of the second.
    let date = carriers(&ada)
        .iter()
        .find(|item| item.id == second)
        .unwrap()
        .date;
    items.extend(Carrier::new(post).to_item(second, date, now));
    put(&ada, items);
    ada.write("public", "third", &[]);
    ada.write("friends", "fourth", &[]);
    sync(&[&ada, &bea]);

    assert_eq!(bea.texts(), ["first", "second", "third", "fourth"]);
    let after = bea.snapshot().unwrap().friend_stats().unwrap();
    assert_eq!(
        (after.invalid, after.locked),
        (count + 1, before.locked + 2)
    );
}

mod slow {
    use super::*;

    #[test]
    fn a_flood_of_requests_is_bounded_and_does_not_displace_known_accounts() {
        let [ada, bea] = ["ada", "bea"].map(User::named);
        let request = |from: &User| {
            from.add(&ada, false);
            from.fetch(&ada, ada.account());
            from.friends().sync().unwrap();
            requests(from.home(), ada.account())
        };
        for number in 0..103 {
            deliver(&ada, request(&User::named(&format!("stranger {number}"))));
        }
        let mut damaged = request(&User::named("damaged"));
        damaged[0].delta[200] ^= 1;
        deliver(&ada, damaged);
        let target = ourspace_node::api::FollowTarget::Account(bea.account());
        ada.follow(&target, &Default::default()).unwrap();
        deliver(&ada, request(&bea));
        ada.friends().sync().unwrap();

        let snapshot = ada.snapshot().unwrap();
        assert_eq!(snapshot.friends().unwrap().len(), 101);
        assert_eq!(snapshot.friend_stats().unwrap().dropped_requests, 4);
        assert_eq!(ada.state(&bea), Some(Incoming));
        assert!(carriers(&ada).is_empty(), "requests alone publish nothing");
    }
}
