//! Friendships, audiences and encrypted threads between accounts with one device each.

use std::ops::ControlFlow;

use ourspace_node::{
    api::{FollowOptions, FollowTarget, Reaction},
    people::friends::{
        FriendError,
        FriendState::{Friends, Incoming, Requested},
        GroupEdit,
    },
    publishing::{
        compose::{Draft, Relation},
        import, site,
    },
    sync::mirror::{self, Purge},
};
use ourspace_protocol::feed::state::FeedState as _;

use ourspace_protocol::dag::BlockSource as _;

use crate::{
    peer,
    setup::{Setup, picture},
    user::{User, audio, befriend, requests, sync, target, three_friends},
};

fn edit_group(owner: &User, add: &[&User], remove: &[&User], history: bool) {
    let accounts = |users: &[&User]| users.iter().map(|user| user.account()).collect();
    let edit = GroupEdit {
        add: accounts(add),
        remove: accounts(remove),
        history,
        create: true,
    };
    owner.friends().edit_group("Family", &edit).unwrap();
}

fn follower_of(author: &User) -> User {
    let follower = User::named("follower");
    let target = FollowTarget::Account(author.account());
    follower.follow(&target, &FollowOptions::default()).unwrap();
    follower
}

#[test]
fn a_friendship_is_requested_accepted_ended_and_renewed_without_a_public_follow() {
    let [ada, bea] = ["ada", "bea"].map(User::named);
    let states = || {
        sync(&[&ada, &bea]);
        (ada.state(&bea), bea.state(&ada))
    };
    ada.add(&bea, false);
    assert!(ada.snapshot().unwrap().friends().unwrap()[0].waiting);
    assert_eq!(states(), (Some(Requested), Some(Incoming)));
    assert_eq!(
        bea.snapshot().unwrap().friends().unwrap()[0].display_name,
        "ada"
    );
    assert_eq!(bea.reasons(), ["friend_request"]);
    let notice = requests(bea.home(), bea.account()).remove(0);
    let bytes = [notice.record, notice.delta].concat();
    let sender = ada.account();
    assert!(notice.key.0 != sender && !bytes.windows(20).any(|part| part == sender.0));

    // Cancelled, then declined: the sender does not learn of that.
    ada.remove(&bea);
    assert_eq!(states(), (None, None));
    ada.add(&bea, false);
    assert_eq!(states(), (Some(Requested), Some(Incoming)));
    bea.remove(&ada);
    assert_eq!(states(), (Some(Requested), None));
    assert!(bea.reasons().is_empty());

    bea.add(&ada, false);
    assert_eq!(states(), (Some(Friends), Some(Friends)));
    assert_eq!(ada.reasons(), ["friend_accept"]);
    for user in [&ada, &bea] {
        let reader = user.home().store().read().unwrap();
        assert!(
            reader
                .feed(user.account())
                .unwrap()
                .follows()
                .unwrap()
                .is_empty()
        );
    }
    bea.remove(&ada);
    assert_eq!(states(), (None, None));
    ada.add(&bea, false);
    assert_eq!(states(), (Some(Requested), Some(Incoming)));
    bea.add(&ada, false);
    assert_eq!(states(), (Some(Friends), Some(Friends)));
    bea.write("friends", "again", &[]);
    sync(&[&ada, &bea]);
    assert_eq!(ada.texts(), ["again"]);
}

#[test]
fn two_requests_that_cross_make_a_friendship() {
    let [ada, bea] = ["ada", "bea"].map(User::named);
    ada.add(&bea, false);
    bea.add(&ada, false);
    ada.write("friends", "after my request", &[]);
    sync(&[&ada, &bea]);
    assert_eq!([ada.state(&bea), bea.state(&ada)], [Some(Friends); 2]);
    assert_eq!(bea.texts(), ["after my request"]);
}

#[test]
fn a_new_friend_reads_earlier_posts_only_with_history() {
    let [ada, bea, cy] = ["ada", "bea", "cy"].map(User::named);
    let old = ada.write("friends", "old", &[]);
    befriend(&ada, &bea, true);
    befriend(&ada, &cy, false);
    ada.write("friends", "new", &[]);
    ada.rewrite(old, "old, edited");
    bea.reply(old, "a reply to the old one", &[]);
    sync(&[&ada, &bea, &cy]);
    assert_eq!(
        bea.texts(),
        ["old, edited", "new", "a reply to the old one"]
    );
    assert_eq!(cy.texts(), ["new"]);
    assert!(cy.replies(old).is_empty());

    ada.add(&cy, true);
    sync(&[&ada, &cy]);
    assert_eq!(cy.texts(), ["old, edited", "new"]);
    assert_eq!(cy.replies(old), ["a reply to the old one"]);
}

#[test]
fn a_removed_friend_keeps_old_posts_and_reads_nothing_newer() {
    let [ada, bea, cy] = three_friends();
    let old = ada.write("friends", "old", &[]);
    sync(&[&ada, &bea, &cy]);
    ada.remove(&cy);
    let lost = cy.reply(old, "from the removed friend", &[]);
    ada.write("friends", "new", &[]);
    ada.rewrite(old, "old, edited");
    ada.reply(old, "from the author", &[]);
    let reply = bea.reply(old, "from a friend", &[]);
    sync(&[&ada, &bea, &cy]);
    assert_eq!(cy.texts(), ["old", "from the removed friend"]);
    assert_eq!(cy.replies(old), ["from the removed friend"]);
    assert!(cy.snapshot().unwrap().awaits_relay(lost.0, lost.1).unwrap());
    assert!(
        !bea.snapshot()
            .unwrap()
            .awaits_relay(reply.0, reply.1)
            .unwrap()
    );
    assert_eq!(cy.snapshot().unwrap().friend_stats().unwrap().invalid, 0);
    assert_eq!(bea.replies(old), ["from the author", "from a friend"]);
    let late = cy.try_write(None, Relation::Reply(target(old)), "late", &[]);
    assert!(matches!(late, Err(FriendError::NotAFriend(_))), "{late:?}");

    // Adding the friend again does not open the posts in between.
    befriend(&ada, &cy, false);
    ada.write("friends", "welcome back", &[]);
    sync(&[&ada, &cy]);
    assert_eq!(
        cy.texts(),
        ["old", "from the removed friend", "welcome back"]
    );
}

#[test]
fn a_friends_feed_is_served_only_by_name_and_its_posts_stay_afterwards() {
    let [ada, bea, cy] = three_friends();
    bea.write("friends", "from Bea", &[]);
    sync(&[&ada, &bea, &cy]);
    let root = peer::root(ada.home(), bea.account()).unwrap();
    let served = peer::served(ada.home());
    let serves_as = |user: &User| {
        served
            .get_guarded(&root, &[user.account()].into())
            .unwrap()
            .is_some()
    };
    assert_eq!(served.get(&root).unwrap(), None);
    assert!(serves_as(&bea) && !serves_as(&cy));
    ada.remove(&bea);
    assert_eq!(ada.texts(), ["from Bea"]);
}

#[test]
fn blocking_a_friend_removes_them() {
    let [ada, bea, cy] = three_friends();
    ada.write("friends", "old", &[]);
    sync(&[&ada, &bea, &cy]);
    ada.moderation()
        .block(Purge::Account(cy.account()))
        .unwrap();
    ada.write("friends", "new", &[]);
    sync(&[&ada, &bea, &cy]);
    assert_eq!(bea.texts(), ["old", "new"]);
    assert_eq!((cy.texts(), cy.state(&ada)), (vec!["old".to_owned()], None));
}

#[test]
fn a_group_is_read_by_its_members_alone() {
    let [ada, bea, cy] = three_friends();
    edit_group(&ada, &[&bea], &[], false);
    let first = ada.write("family", "one", &[]);
    sync(&[&ada, &bea, &cy]);
    bea.reply(first, "within the group", &[]);
    sync(&[&ada, &bea, &cy]);
    assert!(cy.texts().is_empty() && cy.replies(first).is_empty());
    let label = |user: &User| user.snapshot().unwrap().view(first.0, first.1).unwrap();
    assert_eq!(label(&ada).unwrap().audience.unwrap(), "Family");
    assert_eq!(label(&bea).unwrap().audience.unwrap(), "group");

    edit_group(&ada, &[&cy], &[&bea], false);
    ada.write("Family", "two", &[]);
    ada.write("friends", "for all", &[]);
    sync(&[&ada, &bea, &cy]);
    assert_eq!(bea.texts(), ["one", "within the group", "for all"]);
    assert_eq!(cy.texts(), ["two", "for all"]);

    // A membership ends with the friendship, and does not come back with it.
    ada.remove(&cy);
    sync(&[&ada, &cy]);
    befriend(&ada, &cy, false);
    ada.write("Family", "three", &[]);
    sync(&[&ada, &cy]);
    assert_eq!(cy.texts(), ["two", "for all"]);
    edit_group(&ada, &[&cy], &[], true);
    sync(&[&ada, &cy]);
    assert_eq!(cy.texts(), ["one", "two", "for all", "three"]);
}

#[test]
fn replies_and_likes_reach_the_whole_audience_with_files_edits_and_deletions() {
    let [ada, bea, cy] = three_friends();
    let all = [&ada, &bea, &cy];
    let post = ada.write("friends", "a post", &[]);
    sync(&all);
    let sound = audio(3_000, 1);
    let reply = bea.reply(post, "from Bea", &[&sound]);
    bea.react(Reaction::Like, target(post)).unwrap();
    sync(&all);
    cy.reply(reply, "from Cy", &[]);
    sync(&all);
    for user in all {
        assert_eq!(user.replies(post), ["from Bea", "from Cy"]);
        assert_eq!(user.snapshot().unwrap().reactions(post).unwrap().likes, 1);
        assert_eq!(user.attachment(reply).as_ref(), Some(&sound));
    }
    assert_eq!(ada.reasons()[2..], ["reply", "like", "thread"]);
    assert_eq!(bea.reasons().last(), Some(&"reply"));

    bea.rewrite(reply, "edited");
    bea.undo_reaction(Reaction::Like, post).unwrap();
    sync(&all);
    assert_eq!(cy.replies(post), ["edited", "from Cy"]);
    assert_eq!(cy.attachment(reply), Some(sound));
    assert_eq!(cy.snapshot().unwrap().reactions(post).unwrap().likes, 0);
    bea.delete(&[reply.1]).unwrap();
    sync(&all);
    for user in all {
        assert_eq!(user.replies(post), ["from Cy"]);
        assert_eq!(user.snapshot().unwrap().friend_stats().unwrap().invalid, 0);
    }
    ada.delete(&[post.1]).unwrap();
    sync(&all);
    assert!(bea.texts().is_empty());
    assert!(
        bea.snapshot()
            .unwrap()
            .search("post", None, 9)
            .unwrap()
            .0
            .is_empty()
    );
}

#[test]
fn nothing_about_an_encrypted_post_is_published_in_the_clear() {
    let [ada, bea, _] = three_friends();
    let post = ada.write("friends", "a", &[]);
    let gone = ada.write("friends", "b", &[]);
    let public = ada.write("public", "c", &[]);
    sync(&[&ada, &bea]);
    ada.delete(&[gone.1]).unwrap();
    sync(&[&ada, &bea]);
    let root = peer::root(bea.home(), bea.account());
    let reply = |to| Relation::Reply(target(to));
    let long = "\"".repeat(21_000);
    for (audience, relation, text, error) in [
        (
            None,
            Relation::Repost(target(post)),
            "",
            "cannot be reposted",
        ),
        (
            Some("friends"),
            Relation::Quote(target(post)),
            "x",
            "cannot be reposted",
        ),
        (Some("public"), reply(post), "x", "audience of the original"),
        (
            Some("friends"),
            reply(public),
            "x",
            "audience of the original",
        ),
        (None, reply(gone), "x", "was deleted"),
        (Some("freinds"), Relation::Post, "x", "no group"),
        (Some(""), Relation::Post, "x", "no group"),
        (
            Some("friends"),
            Relation::Post,
            &long,
            "too long to encrypt",
        ),
    ] {
        let refused = bea.try_write(audience, relation, text, &[]).unwrap_err();
        assert!(refused.to_string().contains(error), "{refused}");
    }
    // Programs written before audiences call this.
    let draft = Draft {
        text: "x".to_owned(),
        relation: reply(post),
        ..Draft::default()
    };
    let refused = bea.post(draft, None).unwrap_err();
    assert!(refused.to_string().contains("friends-only"), "{refused}");
    assert_eq!(peer::root(bea.home(), bea.account()), root);
}

#[test]
fn a_public_snapshot_has_no_encrypted_posts() {
    let [ada, bea, _] = three_friends();
    ada.write("public", "lemon cake", &[]);
    let text = format!("lemon pie, @{}", bea.account());
    let (account, id) = ada.write("friends", &text, &[&picture(1)]);
    sync(&[&ada, &bea]);
    let all = bea.snapshot().unwrap();
    assert_eq!(all.search("lemon", None, 9).unwrap().0.len(), 2);
    assert_eq!(bea.reasons().last(), Some(&"mention"));
    let item = all.item(account, id).unwrap().unwrap();
    let public = all.public_only();
    assert_eq!(public.search("lemon", None, 9).unwrap().0.len(), 1);
    assert_eq!(public.home_timeline(None, 9).unwrap().hits.len(), 1);
    assert!(public.notifications(None, 9).unwrap().is_empty());
    assert!(public.item(account, id).unwrap().is_none());
    assert!(public.versions(account, id).unwrap().is_empty());
    assert!(public.thread(account, id).is_err());
    let path = &item.files().next().unwrap().path;
    assert!(public.encrypted_file(account, path).unwrap().is_none());
}

#[test]
fn a_follower_mirrors_serves_and_drops_encrypted_files() {
    let [ada, bea, _] = three_friends();
    let follower = follower_of(&ada);
    let sounds = [audio(10, 1), audio(6_000, 2)];
    let posts = sounds
        .each_ref()
        .map(|sound| ada.write("friends", "", &[sound]));
    sync(&[&ada, &follower]);
    assert!(follower.texts().is_empty());
    bea.fetch(&follower, ada.account());
    bea.friends().sync().unwrap();
    assert_eq!(posts.map(|post| bea.attachment(post)), sounds.map(Some));

    let stored = |user: &User| user.home().store().read().unwrap().kept().unwrap().bytes;
    assert!(stored(&follower) > 2_500_000);
    mirror::limit(bea.home(), 0).unwrap();
    assert_eq!((stored(&bea), bea.texts().len()), (0, 2));
    ada.delete(&[posts[1].1]).unwrap();
    sync(&[&ada, &follower]);
    assert!(stored(&follower) < 10_000 && stored(&ada) < 10_000);
}

#[test]
fn an_export_carries_the_encrypted_files() {
    let ada = User::named("ada");
    ada.write("friends", "", &[&audio(10, 1), &audio(6_000, 2)]);
    let folder = ada.folder.path().join("site");
    site::export(
        ada.home(),
        &folder,
        None,
        &mut |_| ControlFlow::Continue(()),
    )
    .unwrap();
    let other = Setup::of("ada");
    let options = import::Options::default();
    let source = import::Source::Path(&folder);
    import::import(&other.home, ada.now(), source, options, &mut |_| {}).unwrap();
    let stored =
        |home: &ourspace_node::home::Home| home.store().read().unwrap().kept().unwrap().bytes;
    assert!(stored(&other.home) > 2_500_000);
    assert_eq!(stored(&other.home), stored(ada.home()));
}
