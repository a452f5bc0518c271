//! Posting, editing and deleting in a real data directory.

use crate::setup::Setup;
use ourspace_node::{
    Home,
    publishing::{
        compose::{
            Draft, Edit, Posted, ProfileEdit, Relation, delete, edit, edit_profile, follow, post,
            unfollow,
        },
        publish::{PublishError, Published},
    },
    reading::{item_ref, item_ref::WhichError, read},
    recovery::status,
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Followee, ItemId, Labels, Link, Target},
    limits,
    time::Millis,
};
use ourspace_testkit::signing::{DAY, NOW};

fn text(text: &str) -> Draft {
    Draft {
        text: text.to_owned(),
        ..Draft::default()
    }
}

fn about(relation: Relation, words: &str) -> Draft {
    Draft {
        relation,
        ..text(words)
    }
}

/// Publishes a post without attachments.
fn post_text(home: &Home, now: Millis, draft: Draft) -> Result<Posted, PublishError> {
    post(home, now, draft, None)
}

/// Edits the profile without adding images.
fn edit_words(home: &Home, now: Millis, edit: ProfileEdit) -> Result<Published, PublishError> {
    edit_profile(home, now, edit, None)
}

fn write(setup: &Setup, now: Millis, draft: Draft) -> ItemId {
    post_text(&setup.home, now, draft).unwrap().id
}

/// Returns a rejected change's error message, asserting that the state is unchanged.
fn refused<T: std::fmt::Debug>(
    setup: &Setup,
    change: impl FnOnce(&Setup) -> Result<T, PublishError>,
) -> String {
    let before = setup.state();
    let error = change(setup).unwrap_err().to_string();
    assert_eq!(setup.state(), before, "{error}");
    error
}

#[test]
fn post_appears_in_timeline_search_and_record() {
    let setup = Setup::new();
    let draft = Draft {
        title: Some(" A  title ".to_owned()),
        labels: Labels {
            tags: vec!["#garden".to_owned()],
            warning: Some("soil".to_owned()),
            ..Labels::default()
        },
        ..text("\r\nGrüße an #Garden und #Rust\r\n")
    };
    let posted = post_text(&setup.home, NOW, draft).unwrap();
    let view = setup.item(posted.id);
    assert_eq!(view.content.title.as_deref(), Some("A title"));
    assert_eq!(view.content.content_text, "Grüße an #Garden und #Rust");
    assert_eq!(view.content.tags, ["garden", "Rust"]);
    assert_eq!(view.url, format!("posts/{}/", posted.id));
    assert_eq!(
        view.uri,
        format!("ourspace:{}/{}", setup.account(), posted.id)
    );
    assert!(view.content.content_html.starts_with("<details>"));
    assert_eq!(setup.timeline(), std::slice::from_ref(&view));
    assert_eq!(setup.search("gruße gar"), std::slice::from_ref(&view));
    let (root, timestamp, outbox) = setup.state();
    assert_eq!(root, Some(posted.published.root.to_string()));
    assert_eq!((timestamp, outbox), (Some(NOW), 1));
}

#[test]
fn reply_references_parent_and_thread_root() {
    let setup = Setup::new();
    let own = |id| Target::Item(setup.account(), id);
    let first = write(&setup, NOW, text("first"));
    let second = write(
        &setup,
        NOW + 1,
        about(Relation::Reply(own(first)), "second"),
    );
    let third = write(
        &setup,
        NOW + 2,
        about(Relation::Reply(own(second)), "third"),
    );
    let fourth = write(
        &setup,
        NOW + 3,
        about(Relation::Reply(own(third)), "fourth"),
    );
    let thread = |id| {
        let about = setup.item(id).about.unwrap();
        (about.target, about.thread)
    };
    assert_eq!(thread(second), (own(first), None));
    assert_eq!(thread(third), (own(second), Some(own(first))));
    assert_eq!(thread(fourth), (own(third), Some(own(first))));
    let page = Target::Url("https://example.org/a".to_owned());
    let reply = write(&setup, NOW + 4, about(Relation::Reply(page.clone()), "hm"));
    assert_eq!(thread(reply), (page.clone(), None));
    let below = write(&setup, NOW + 5, about(Relation::Reply(own(reply)), "hm!"));
    assert_eq!(thread(below), (own(reply), Some(page)));
    // Another account's item need not be stored locally.
    let other = Target::Item(Account([7; 20]), first);
    let like = Relation::Like(other.clone(), Some("🎉".to_owned()));
    let like = write(&setup, NOW + 6, about(like, ""));
    let view = setup.item(like);
    assert_eq!(view.kind, "like");
    assert_eq!(view.about.unwrap().value.as_deref(), Some("🎉"));
    let repost = write(&setup, NOW + 7, about(Relation::Repost(other), ""));
    assert_eq!(setup.item(repost).kind, "repost");
    let gone = ItemId([9; 10]);
    let error = refused(&setup, |p| {
        post_text(&p.home, NOW + 8, about(Relation::Reply(own(gone)), "x"))
    });
    assert_eq!(error, format!("{gone} was not found in your feed"));
    let counts = status::status(&setup.home, NOW).unwrap().holdings;
    assert_eq!((counts.posts, counts.reactions), (7, 1));
}

#[test]
fn likes_and_reposts_are_idempotent() {
    let setup = Setup::new();
    let own = write(&setup, NOW, text("one"));
    let targets = [
        Target::Item(setup.account(), own),
        Target::Url("https://example.org/".to_owned()),
    ];
    let mut now = NOW;
    for target in targets {
        let like = |emoji: Option<&str>| Relation::Like(target.clone(), emoji.map(str::to_owned));
        let mut seen = Vec::new();
        for relation in [
            Relation::Repost(target.clone()),
            like(None),
            like(Some("\u{1f389}")),
        ] {
            now += 10;
            let first = post_text(&setup.home, now, about(relation.clone(), "")).unwrap();
            assert!(first.published.changed && !seen.contains(&first.id));
            // Add more than a page of other likes in between.
            for n in 0..80 {
                now += 1;
                let url = Target::Url(format!("https://example.org/{now}/{n}"));
                write(&setup, now, about(Relation::Like(url, None), ""));
            }
            let before = setup.state();
            let again = post_text(&setup.home, now + 5, about(relation, "")).unwrap();
            assert_eq!((again.id, again.published.changed), (first.id, false));
            assert_eq!(setup.state(), before);
            seen.push(first.id);
        }
    }
    // A deleted like can be made again.
    let url = Target::Url("https://example.org/once".to_owned());
    let like = || about(Relation::Like(url.clone(), None), "");
    let old = write(&setup, now + 10, like());
    delete(&setup.home, now + 20, &[old]).unwrap();
    assert_ne!(write(&setup, now + 30, like()), old);
}

#[test]
fn invalid_posts_are_rejected_without_side_effects() {
    let setup = Setup::new();
    write(&setup, NOW, text("there is something"));
    let try_post = |draft| refused(&setup, |p| post_text(&p.home, NOW + 1, draft));
    assert!(try_post(text(" \n ")).contains("the post is empty"));
    let page = Target::Url("https://example.org/".to_owned());
    let quote = about(Relation::Quote(page.clone()), "");
    assert!(try_post(quote).contains("repost"));
    let repost = about(Relation::Repost(page), "words");
    assert!(try_post(repost).contains("a repost must have no text"));
    let long = "ä".repeat(limits::TEXT_BYTES / 2 + 1);
    assert!(try_post(text(&long)).contains("131072"));
    let title = Draft {
        title: Some("t".repeat(limits::LINE_BYTES + 1)),
        ..text("x")
    };
    assert!(try_post(title).contains("title"));
    let language = Draft {
        labels: Labels {
            language: Some("not a language".to_owned()),
            ..Labels::default()
        },
        ..text("x")
    };
    assert!(try_post(language).contains("language tag"));
    let ahead = Draft {
        date: Some(NOW + DAY),
        ..text("x")
    };
    assert!(try_post(ahead).contains("future"));
    let tags: Vec<String> = (0..65).map(|n| format!("#t{n}")).collect();
    assert!(try_post(text(&tags.join(" "))).contains("65 tags"));
    let url = about(Relation::Reply(Target::Url("http://a b".to_owned())), "x");
    assert!(try_post(url).contains("not a valid URL"));
}

#[test]
fn posts_can_be_backdated_but_records_stay_monotonic() {
    let setup = Setup::new();
    let now = write(&setup, NOW, text("now"));
    let old = Draft {
        date: Some(NOW - 5_000 * DAY),
        ..text("then")
    };
    let old = write(&setup, NOW + 1, old);
    let order: Vec<ItemId> = setup.timeline().iter().map(|view| view.id).collect();
    assert_eq!(order, [now, old]);
    assert_eq!(setup.item(old).content.edited, None);
    // A small step back is drift, and records stay ordered. A large one is a clock error.
    let drift = post_text(&setup.home, NOW - 60_000, text("drift")).unwrap();
    assert_eq!(drift.published.timestamp, NOW + 2);
    let error = refused(&setup, |p| post_text(&p.home, NOW - DAY, text("wrong")));
    assert!(error.contains("correct the clock"), "{error}");
    let report = status::status(&setup.home, NOW - DAY).unwrap();
    assert!(report.warnings[0].contains("clock"), "{report:?}");
    let late = refused(&setup, |p| {
        post_text(&p.home, NOW + 301 * DAY, text("late"))
    });
    assert!(late.contains("device renew"), "{late}");
    let state = status::status(&setup.home, NOW + 280 * DAY)
        .unwrap()
        .grant
        .state;
    assert_eq!(state, status::GrantState::Ending);
}

#[test]
fn edit_preserves_unspecified_fields() {
    let setup = Setup::new();
    let draft = Draft {
        title: Some("Title".to_owned()),
        labels: Labels {
            tags: vec!["kept".to_owned()],
            ..Labels::default()
        },
        ..text("one #gone")
    };
    let id = write(&setup, NOW, draft);
    let new_text = Edit {
        text: Some("two #come".to_owned()),
        ..Edit::default()
    };
    edit(
        &setup.home,
        NOW - 1_000,
        id,
        new_text.clone(),
        &Default::default(),
    )
    .unwrap();
    let view = setup.item(id);
    assert_eq!(view.content.title.as_deref(), Some("Title"));
    assert_eq!(view.content.content_text, "two #come");
    assert_eq!(view.content.tags, ["kept", "come"]);
    // An edit is dated after the version it replaces, regardless of the clock.
    assert_eq!(
        view.content.edited,
        Some("2025-11-24T16:00:00.001Z".to_owned())
    );
    let again = edit(&setup.home, NOW + 9, id, new_text, &Default::default()).unwrap();
    assert!(!again.published.changed);
    let clear = Edit {
        title: Some(String::new()),
        tags: Some(Vec::new()),
        ..Edit::default()
    };
    edit(&setup.home, NOW + 10, id, clear, &Default::default()).unwrap();
    let view = setup.item(id);
    assert_eq!(
        (view.content.title, view.content.tags),
        (None, vec!["come".to_owned()])
    );
    let empty = Edit {
        text: Some(String::new()),
        ..Edit::default()
    };
    assert!(
        refused(&setup, |p| edit(
            &p.home,
            NOW + 11,
            id,
            empty,
            &Default::default()
        ))
        .contains("the post is empty")
    );
    let alt = Edit {
        alts: vec![(1, "x".to_owned())],
        ..Edit::default()
    };
    assert!(
        refused(&setup, |p| edit(
            &p.home,
            NOW + 11,
            id,
            alt,
            &Default::default()
        ))
        .contains("no attachment")
    );
}

#[test]
fn deleted_posts_stay_deleted() {
    let setup = Setup::new();
    let one = write(&setup, NOW, text("one"));
    let two = write(&setup, NOW, text("two"));
    let error = refused(&setup, |p| {
        delete(&p.home, NOW + 1, &[one, ItemId([3; 10])])
    });
    assert!(error.contains("was not found in your feed"), "{error}");
    delete(&setup.home, NOW + 1, &[one, two, one]).unwrap();
    assert_eq!(setup.timeline(), []);
    let error = refused(&setup, |p| {
        edit(&p.home, NOW + 2, one, Edit::default(), &Default::default())
    });
    assert!(error.contains("was deleted on 2025-11-24"), "{error}");
    assert!(matches!(
        item_ref::own_item(&setup.home, &one.to_string()),
        Err(WhichError::Deleted { .. })
    ));
    assert_eq!(
        status::status(&setup.home, NOW)
            .unwrap()
            .holdings
            .tombstones,
        2
    );
}

#[test]
fn items_resolve_by_id_prefix_uri_or_url() {
    let setup = Setup::new();
    let id = write(&setup, NOW, text("find me"));
    let full = id.to_string();
    let account = setup.account();
    for name in [
        full.clone(),
        full.to_uppercase(),
        full[..4].to_owned(),
        full[..15].to_owned(),
        format!("ourspace:{account}/{full}"),
        format!("ourspace:{}/{full}", account.to_string().to_lowercase()),
        format!("http://127.0.0.1:8080/posts/{full}/"),
        format!("posts/{full}/index.html"),
    ] {
        assert_eq!(
            item_ref::own_item(&setup.home, &name).unwrap(),
            id,
            "{name}"
        );
        let target = item_ref::target(&setup.home, &name).unwrap();
        assert_eq!(target, Target::Item(account, id), "{name}");
    }
    for name in ["", "abc", "0189abcdefgh", "posts/x/", "\u{1b}[31m"] {
        let error = item_ref::own_item(&setup.home, name).unwrap_err();
        assert!(matches!(error, WhichError::Form(_)), "{name}: {error}");
        assert!(!error.to_string().contains('\u{1b}'));
    }
    let foreign = format!("ourspace:{}/{full}", Account([1; 20]));
    assert!(matches!(
        item_ref::own_item(&setup.home, &foreign),
        Err(WhichError::NotOwn(_))
    ));
    let elsewhere = "https://example.org/posts/abcdefgh23456722/ü";
    assert_eq!(
        item_ref::target(&setup.home, elsewhere)
            .unwrap()
            .to_string(),
        "https://example.org/posts/abcdefgh23456722/%C3%BC"
    );
    // Enough posts that two IDs share their first character.
    let many: Vec<ItemId> = (0..40)
        .map(|n| write(&setup, NOW + n, text("more")))
        .collect();
    let first = ItemId([0; 10]);
    let last = ItemId([255; 10]);
    let reader = setup.home.store().read().unwrap();
    assert_eq!(reader.ids(account, (first, last), 100).unwrap().len(), 41);
    assert_eq!(
        reader.ids(account, (many[3], many[3]), 9).unwrap(),
        [many[3]]
    );
}

#[test]
fn profile_edit_applies_only_changed_fields() {
    let setup = Setup::new();
    let change = ProfileEdit {
        display_name: Some("Ada".to_owned()),
        bio: Some("I write.\r\n".to_owned()),
        links: Some(vec![Link {
            label: "Site".to_owned(),
            url: "https://example.org/".to_owned(),
        }]),
        email: Some("ada@proton.me".to_owned()),
        language: Some("de".to_owned()),
        names: Some(vec!["Ada.ETH".to_owned()]),
        ..ProfileEdit::default()
    };
    assert!(
        edit_words(&setup.home, NOW, change.clone())
            .unwrap()
            .changed
    );
    assert!(!edit_words(&setup.home, NOW + 1, change).unwrap().changed);
    let id = write(&setup, NOW + 2, text("Hallo"));
    assert_eq!(setup.item(id).content.language.as_deref(), Some("de"));
    let clear = ProfileEdit {
        email: Some(String::new()),
        ..ProfileEdit::default()
    };
    edit_words(&setup.home, NOW + 3, clear).unwrap();
    let view = read::profile(&setup.home).unwrap();
    assert_eq!(
        (view.display_name.as_str(), view.bio.as_str()),
        ("Ada", "I write.")
    );
    assert_eq!(
        (view.contact.email, view.contact.names),
        (None, vec!["ada.eth".to_owned()])
    );
    for wrong in [
        ProfileEdit {
            email: Some("nobody".to_owned()),
            ..ProfileEdit::default()
        },
        ProfileEdit {
            tox: Some("00".to_owned()),
            ..ProfileEdit::default()
        },
        ProfileEdit {
            bio: Some("x".repeat(limits::BIO_BYTES + 1)),
            ..ProfileEdit::default()
        },
    ] {
        refused(&setup, |p| edit_words(&p.home, NOW + 4, wrong));
    }
}

#[test]
fn follow_and_unfollow_update_follow_list() {
    let setup = Setup::new();
    let who = Followee::Account(Account([5; 20]));
    follow(&setup.home, NOW, &who, Some("Eve")).unwrap();
    assert!(!follow(&setup.home, NOW + 1, &who, None).unwrap().changed);
    let follows = read::profile(&setup.home).unwrap().follows;
    assert_eq!(
        (follows.len(), follows[0].title.as_deref()),
        (1, Some("Eve"))
    );
    unfollow(&setup.home, NOW + 2, &who).unwrap();
    assert_eq!(read::profile(&setup.home).unwrap().follows, []);
    let error = refused(&setup, |p| unfollow(&p.home, NOW + 3, &who));
    assert!(error.contains("do not follow"), "{error}");
    let own = Followee::Account(setup.account());
    let error = refused(&setup, |p| follow(&p.home, NOW + 3, &own, None));
    assert!(error.contains("your own"), "{error}");
}
