//! An export never overwrites content that this node lacks.

use std::{ops::ControlFlow, path::Path};

use crate::filled::{files, id, item};
use crate::setup::Setup;
use ourspace_node::publishing::{
    import::{ImportError, Options, Source, SourceError, import},
    publish::publish,
    site::{ExportError, Exported, export},
};
use ourspace_protocol::{
    feed::{
        model::{Follow, Followee, Item, Profile, Stamped, Tombstone},
        set::Changes,
    },
    time::Millis,
};
use ourspace_testkit::signing::NOW;
use tempfile::TempDir;

fn post(setup: &Setup, now: Millis, n: u32) {
    let changes = Changes {
        items: vec![item(n)],
        ..Changes::default()
    };
    publish(&setup.home, now, |_| Ok(changes)).unwrap();
}

fn to(setup: &Setup, site: &Path) -> Result<Exported, ExportError> {
    export(&setup.home, site, None, &mut |_| ControlFlow::Continue(()))
}

#[test]
fn export_does_not_overwrite_posts_from_another_device() {
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("site");
    let phone = Setup::new();
    let laptop = Setup::new();
    post(&laptop, NOW + 1, 1);
    post(&phone, NOW + 2, 2);
    to(&phone, &site).unwrap();
    let before = files(&site);

    // The laptop's record is older than the site's.
    let refused = to(&laptop, &site).unwrap_err();
    assert!(
        matches!(refused, ExportError::Newer { there, own, .. } if (there, own) == (NOW + 2, NOW + 1)),
        "{refused}"
    );
    // Now it is newer, but lacks the site's post.
    post(&laptop, NOW + 3, 3);
    let refused = to(&laptop, &site).unwrap_err();
    assert!(
        matches!(refused, ExportError::Unknown { what, .. } if what.items == 1),
        "{refused}"
    );
    assert!(refused.to_string().contains("ourspace import"), "{refused}");
    assert!(files(&site) == before, "the site was touched");

    // Imported and deleted posts both count as known.
    let source = Source::Path(&site);
    let options = Options::default();
    import(&laptop.home, NOW + 4, source, options, &mut |_| {}).unwrap();
    to(&laptop, &site).unwrap();
    assert!(site.join(format!("posts/{}", id(2))).exists());
    for n in [2, 3] {
        let changes = Changes {
            tombstones: vec![Tombstone {
                date: NOW + 5,
                id: id(n),
            }],
            ..Changes::default()
        };
        publish(&laptop.home, NOW + 5 + u64::from(n), |_| Ok(changes)).unwrap();
    }
    assert!(to(&laptop, &site).unwrap().removed > 0);
    assert!(!site.join(format!("posts/{}", id(2))).exists());
}

fn bring(setup: &Setup, now: Millis, site: &Path) {
    let source = Source::Path(site);
    import(&setup.home, now, source, Options::default(), &mut |_| {}).unwrap();
}

fn change(setup: &Setup, now: Millis, changes: Changes) {
    publish(&setup.home, now, |_| Ok(changes)).unwrap();
}

/// An edit, a deletion, a profile and a follow.
fn everything(now: Millis) -> Changes {
    let edited = Item {
        text: "other words".to_owned(),
        written: Some(now),
        edits: 1,
        ..item(1)
    };
    let name = Stamped {
        value: "Eve".to_owned(),
        written: now,
    };
    let follow = Stamped {
        value: Follow {
            following: true,
            title: None,
        },
        written: now,
    };
    Changes {
        items: vec![edited],
        tombstones: vec![Tombstone {
            date: now,
            id: id(2),
        }],
        profile: Some(Profile {
            display_name: name,
            ..Profile::default()
        }),
        follows: [(
            Followee::Feed("https://a.example/feed.xml".to_owned()),
            follow,
        )]
        .into(),
    }
}

#[test]
fn export_protects_unmerged_edits_deletions_profile_and_follows() {
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("site");
    let phone = Setup::new();
    let laptop = Setup::new();
    for n in [1, 2] {
        post(&phone, NOW + u64::from(n), n);
    }
    to(&phone, &site).unwrap();
    bring(&laptop, NOW + 3, &site);
    // The laptop now has the same content and the newer record.
    to(&laptop, &site).unwrap();
    change(&phone, NOW + 10, everything(NOW + 10));
    // The phone imports the laptop's export, which adds nothing.
    bring(&phone, NOW + 11, &site);
    to(&phone, &site).unwrap();

    post(&laptop, NOW + 20, 3);
    let refused = to(&laptop, &site).unwrap_err();
    let ExportError::Unknown { what, .. } = &refused else {
        panic!("{refused}");
    };
    assert_eq!((what.items, what.edits, what.deletions), (0, 1, 1));
    assert!(what.profile && what.follows);
    assert!(
        refused.to_string().contains("1 edit, 1 deletion"),
        "{refused}"
    );

    bring(&laptop, NOW + 21, &site);
    to(&laptop, &site).unwrap();
    // In the other direction only the last post is new, and neither device gets stuck.
    bring(&phone, NOW + 22, &site);
    to(&phone, &site).unwrap();
    bring(&laptop, NOW + 23, &site);
    to(&laptop, &site).unwrap();
    let roots = [&phone, &laptop].map(|setup| setup.state().0);
    assert_eq!(roots[0], roots[1]);
    let profile = std::fs::read_to_string(site.join("profile.json")).unwrap();
    assert!(profile.contains("Eve"));
    let follows = std::fs::read_to_string(site.join("follows.json")).unwrap();
    assert!(follows.contains("https://a.example/feed.xml"));
}

#[test]
fn importing_single_file_of_own_export_is_rejected() {
    let folder = TempDir::new().unwrap();
    let site = folder.path().join("site");
    let setup = Setup::new();
    post(&setup, NOW + 1, 1);
    to(&setup, &site).unwrap();
    let before = setup.state();
    for name in ["feed.json", "feed.xml"] {
        let path = site.join(name);
        let source = Source::Path(&path);
        let options = Options::default();
        let refused = import(&setup.home, NOW + 2, source, options, &mut |_| {}).unwrap_err();
        assert!(
            matches!(refused, ImportError::Source(SourceError::OwnPart)),
            "{name}: {refused}"
        );
    }
    assert_eq!(setup.state(), before);
}
