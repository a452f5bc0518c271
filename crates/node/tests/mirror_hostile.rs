//! Malicious but validly signed feeds: each fails with a clear error and leaves the store usable.

use std::collections::HashMap;

use crate::{
    filled,
    filled::{filled, id, item},
    peer::{Line, all_blocks, fetch_one, pull_media, root, served},
    setup::Setup,
};
use ourspace_node::{
    reading::read,
    sync::{
        follows::{AccountOptions, follow},
        mirror::{Applied, Fetched, MirrorError, Quotas, apply, take, wanted},
    },
};
use ourspace_protocol::{
    account::Account,
    dag::{
        Block, Cid, Codec, Link, empty_directory,
        pb::{PbLink, PbNode},
        tsize_of, update_tree,
    },
    delta::Delta,
    feed::{model::Tombstone, set::Changes, tree::link_of},
    hash::sha256,
    record::{Record, SignedRecord},
    verify::{Context, KnownGrants, Verified, verify},
};
use ourspace_testkit::{
    random::Random,
    signing::{NOW, TestKey, record, sign_record},
};

/// The key of the account whose feed [`filled`] makes.
fn wallet() -> TestKey {
    TestKey::named("compose")
}

/// The author's `n`-th record, signed directly by the wallet.
fn signed(n: u64, root: Cid, delta: &[u8]) -> Verified<SignedRecord> {
    let draft = Record {
        timestamp: NOW + 1_000 + n,
        root,
        delta: if delta.is_empty() {
            [0; 32]
        } else {
            sha256(delta)
        },
        ..record(&wallet())
    };
    let context = Context {
        now: NOW + 1_000_000,
        highest_epoch: 0,
    };
    let bytes = sign_record(draft, None, &wallet()).to_bytes();
    verify(&bytes, context, &mut KnownGrants::new()).unwrap()
}

fn follower(of: Account) -> Setup {
    let setup = Setup::of("follower");
    follow(&setup.home, NOW, of, AccountOptions::default()).unwrap();
    setup
}

/// A copy of a feed's blocks to corrupt.
struct Spoilt {
    blocks: HashMap<Cid, Vec<u8>>,
    root: Link,
}

impl Spoilt {
    fn of(author: &Setup) -> Self {
        let root = author.home.store().read().unwrap().root(author.account());
        let root = root.unwrap().unwrap();
        Self {
            blocks: all_blocks(&served(&author.home), root.cid),
            root,
        }
    }

    /// Replaces or removes the file at `path`.
    fn put(&mut self, path: &str, bytes: Option<&[u8]>) {
        let link = bytes.map(|bytes| {
            struct Keep<'k>(&'k mut HashMap<Cid, Vec<u8>>);
            impl ourspace_protocol::dag::BlockSink for Keep<'_> {
                type Error = std::convert::Infallible;
                fn leaf(
                    &mut self,
                    leaf: ourspace_protocol::dag::Leaf<'_>,
                ) -> Result<(), Self::Error> {
                    self.0.insert(leaf.cid, leaf.bytes.to_vec());
                    Ok(())
                }
                fn node(&mut self, block: Block) -> Result<(), Self::Error> {
                    self.0.insert(block.cid(), block.into_bytes());
                    Ok(())
                }
            }
            let mut builder = ourspace_protocol::dag::FileBuilder::new();
            let mut keep = Keep(&mut self.blocks);
            let Ok(()) = builder.push(bytes, &mut keep);
            let Ok(_) = builder.finish(&mut keep);
            link_of(bytes)
        });
        self.link(path, link);
    }

    fn link(&mut self, path: &str, link: Option<Link>) {
        let mut announcements = Vec::new();
        let root = update_tree(
            &self.blocks,
            Some(&self.root),
            &[(path, link)],
            &mut |block| {
                announcements.push(block);
            },
        );
        self.root = root.unwrap();
        for block in announcements {
            self.blocks.insert(block.cid(), block.into_bytes());
        }
    }

    fn read(&self, path: &str) -> Vec<u8> {
        let link = ourspace_protocol::dag::entries::lookup(&self.blocks, self.root, path);
        let link = link.unwrap().unwrap();
        ourspace_protocol::dag::read::read_file(&self.blocks, link.cid, 1 << 25).unwrap()
    }

    /// Signs the tree and has `reader` fetch it.
    fn fetched(&self, reader: &Setup, n: u64) -> Result<Fetched, MirrorError> {
        let record = signed(n, self.root.cid, &[]);
        take(&reader.home, std::slice::from_ref(&record)).unwrap();
        fetch_one(&reader.home, &record, &mut Line::new(&self.blocks))
    }
}

/// The only page of the archive.
fn archived(spoilt: &Spoilt) -> String {
    let mut names = Vec::new();
    let link = ourspace_protocol::dag::entries::lookup(&spoilt.blocks, spoilt.root, "archive");
    ourspace_protocol::dag::entries::list(
        &spoilt.blocks,
        link.unwrap().unwrap().cid,
        &mut |name, _| {
            names.push(name.to_owned());
            std::ops::ControlFlow::Continue(())
        },
    )
    .unwrap();
    names.sort();
    let page = names.iter().find(|name| name.ends_with(".json")).unwrap();
    format!("archive/{page}")
}

/// An expected error substring and the corruption that causes it.
type Wrong = (&'static str, fn(&mut Spoilt));

const WRONG: &[Wrong] = &[
    ("missing", |feed| feed.put("feed.json", None)),
    ("missing", |feed| feed.put("profile.json", None)),
    ("not a valid feed file", |feed| {
        feed.put("feed.json", Some(b"{}"))
    }),
    ("missing or too large", |feed| {
        feed.put("follows.json", Some(&vec![b' '; 33 << 20]));
    }),
    ("another account", |feed| {
        let other = TestKey::named("bob").address().to_string();
        let text = String::from_utf8(feed.read("profile.json")).unwrap();
        let text = text.replace(&wallet().address().to_string(), &other);
        feed.put("profile.json", Some(text.as_bytes()));
    }),
    ("is dated later than its signed record", |feed| {
        let page = archived(feed);
        let text = String::from_utf8(feed.read(&page)).unwrap();
        let text = text.replacen("\"date_published\":\"2025", "\"date_published\":\"2095", 1);
        feed.put(&page, Some(text.as_bytes()));
    }),
    ("renderer 9", |feed| {
        let text = String::from_utf8(feed.read("feed.json")).unwrap();
        let text = text.replace("\"renderer\":1", "\"renderer\":9");
        feed.put("feed.json", Some(text.as_bytes()));
    }),
    ("too many top-level files", |feed| {
        for n in 0..80 {
            feed.put(&format!("file{n}"), Some(b"x"));
        }
    }),
    ("posts are not listed on any page", |feed| {
        let link = link_of(b"x");
        for n in 5_000..5_100 {
            feed.link(&format!("posts/{}/index.html", id(n)), Some(link));
        }
    }),
    // A directory that is a file, and a file that is a directory.
    ("archive", |feed| {
        feed.link("archive", None);
        feed.put("archive", Some(b"no directory"));
    }),
    ("feed.json", |feed| {
        let empty = empty_directory();
        let link = Link {
            cid: empty.cid(),
            tsize: 4,
        };
        feed.blocks.insert(empty.cid(), empty.into_bytes());
        feed.link("feed.json", None);
        feed.link("feed.json", Some(link));
    }),
    // Shards nested deeper than the hash length allows.
    ("", |feed| {
        let mut below = (link_of(b"x").cid, "00name");
        for _ in 0..20 {
            let data = [8, 5, 18, 1, 1, 40, 34, 48, 128, 2];
            let links = vec![PbLink {
                cid: below.0,
                name: below.1,
                tsize: 1,
            }];
            let bytes = PbNode { links, data: &data }.encode();
            let block = Block::new(Codec::DagPb, bytes);
            below = (block.cid(), "00");
            feed.blocks.insert(block.cid(), block.into_bytes());
        }
        let link = Link {
            cid: below.0,
            tsize: 1_000,
        };
        feed.link("archive", None);
        feed.link("archive", Some(link));
    }),
    // A declared size above the mirroring limit.
    ("too large to mirror", |feed| {
        let link = Link {
            cid: Cid::of(Codec::DagPb, b"endless"),
            tsize: tsize_of(1 << 40),
        };
        let page = archived(feed);
        feed.link(&page, Some(link));
    }),
];

#[test]
fn invalid_feed_is_rejected_and_not_refetched() {
    let author = filled();
    let account = author.account();
    for (n, (says, spoil)) in (0..).zip(WRONG) {
        let reader = follower(account);
        let mut feed = Spoilt::of(&author);
        spoil(&mut feed);
        let fetched = feed.fetched(&reader, n);
        let Err(error) = fetched else {
            panic!("{says}: {fetched:?}");
        };
        assert!(error.is_the_authors(), "{says}: {error}");
        assert!(error.to_string().contains(says), "{says}: {error}");
        // The tree is neither requested again nor adopted.
        assert!(wanted(&reader.home, account).unwrap().is_empty(), "{says}");
        let again = feed.fetched(&reader, n);
        assert!(again.is_err_and(|error| error.is_the_authors()), "{says}");
        assert_eq!(root(&reader.home, account), None);
        // The next valid version is accepted.
        let whole = Spoilt::of(&author);
        assert!(
            matches!(whole.fetched(&reader, 1_000).unwrap(), Fetched::Whole(_)),
            "{says}"
        );
        assert_eq!(root(&reader.home, account), Some(whole.root.cid));
        assert_eq!(
            read::home_timeline(&reader.home, None, 500)
                .unwrap()
                .0
                .len(),
            78
        );
    }
}

#[test]
fn corrupt_files_and_directories_never_panic() {
    let author = filled();
    let reader = follower(author.account());
    let mut random = Random::new(7);
    let whole = Spoilt::of(&author);
    let page = archived(&whole);
    let paths = ["feed.json", "profile.json", "follows.json", page.as_str()];
    let mut refused = 0;
    let mut taken = 0;
    for n in 0..400 {
        let mut feed = Spoilt {
            blocks: whole.blocks.clone(),
            root: whole.root,
        };
        if random.once_in(3) {
            // Mutate the root: any other directory would need its ancestors relinked.
            let mut bytes = feed.blocks[&feed.root.cid].clone();
            random.mutate(&mut bytes);
            let block = Block::new(Codec::DagPb, bytes);
            feed.root.cid = block.cid();
            feed.blocks.insert(block.cid(), block.into_bytes());
        } else {
            let path = *random.pick(&paths).unwrap();
            let mut bytes = feed.read(path);
            for _ in 0..=random.below(3) {
                random.mutate(&mut bytes);
            }
            feed.put(path, Some(&bytes));
        }
        match feed.fetched(&reader, n) {
            Ok(_) => taken += 1,
            Err(error) => {
                let blames = error.is_the_authors() || matches!(error, MirrorError::Missing(_));
                assert!(blames, "{error}");
                refused += 1;
            }
        }
    }
    assert!(refused > 100, "{refused} refused, {taken} taken");
    let reader = reader.home.store().read().unwrap();
    assert_eq!(reader.integrity().unwrap(), [""; 0]);
}

#[test]
fn revocation_removes_posts_from_revoked_device() {
    let author = filled();
    let account = author.account();
    let reader = follower(account);
    let kept = Spoilt::of(&author);
    let mut stolen = item(400);
    stolen.date = NOW;
    let changes = Changes {
        items: vec![stolen],
        ..Changes::default()
    };
    filled::publish(&author, NOW + 500, changes, &[]);
    Spoilt::of(&author).fetched(&reader, 0).unwrap();
    let source = served(&author.home);
    let came = || pull_media(&source, &reader.home, account, Quotas::default()).files;
    let files = came();
    assert!(files > 0);
    let posts = || {
        read::home_timeline(&reader.home, None, 500)
            .unwrap()
            .0
            .len()
    };
    assert_eq!(posts(), 79);
    // The owner's revocation rolls back to the previous version.
    let draft = Record {
        epoch: 1,
        timestamp: NOW + 2_000,
        root: kept.root.cid,
        ..record(&wallet())
    };
    let context = Context {
        now: NOW + 1_000_000,
        highest_epoch: 0,
    };
    let bytes = sign_record(draft, None, &wallet()).to_bytes();
    let revocation = verify(&bytes, context, &mut KnownGrants::new()).unwrap();
    take(&reader.home, std::slice::from_ref(&revocation)).unwrap();
    assert_eq!(posts(), 79, "until the kept version is here");
    let heads = wanted(&reader.home, account).unwrap();
    assert_eq!(heads.len(), 1);
    let mut nobody = Line::new(&kept.blocks);
    nobody.left = 0;
    let missing = fetch_one(&reader.home, &heads[0], &mut nobody);
    assert!(
        matches!(missing, Err(MirrorError::Missing(_))),
        "{missing:?}"
    );
    assert_eq!(posts(), 79);
    fetch_one(&reader.home, &heads[0], &mut Line::new(&kept.blocks)).unwrap();
    assert_eq!(root(&reader.home, account), Some(kept.root.cid));
    assert_eq!(posts(), 78);
    // Media is unchanged, so none is downloaded again.
    assert_eq!(came(), 0);
    let reader = reader.home.store().read().unwrap();
    assert_eq!(reader.media(account).unwrap().files_here, files);
}

mod slow {
    use super::*;

    #[test]
    fn corrupt_deltas_never_panic() {
        let author = filled();
        let account = author.account();
        let reader = follower(account);
        let whole = Spoilt::of(&author);
        whole.fetched(&reader, 0).unwrap();
        let base = root(&reader.home, account);
        let mut post = item(90);
        post.date = NOW;
        let delta = Delta {
            base,
            changes: Changes {
                items: vec![post],
                tombstones: vec![Tombstone {
                    date: NOW,
                    id: id(4),
                }],
                ..Changes::default()
            },
        };
        let delta = delta.to_bytes().unwrap();
        let mut random = Random::new(3);
        let mut early = 0;
        for n in 1..=10_000 {
            let mut bytes = delta.clone();
            for _ in 0..=random.below(3) {
                random.mutate(&mut bytes);
            }
            // Test only a sample of the mutants that do not parse.
            if Delta::from_bytes(&bytes, &sha256(&bytes)).is_err() && n % 10 > 0 {
                continue;
            }
            // Sign the mutant, as only the author could.
            let record = signed(n, whole.root.cid, &bytes);
            match apply(&reader.home, &record, &bytes) {
                Ok(Applied::Fetch { early: some }) => early += some.len(),
                Ok(Applied::Nothing(_) | Applied::Whole { .. }) => {}
                Err(MirrorError::NotTheDelta) => assert!(bytes.is_empty() || bytes.len() > 16_384),
                Err(error) => panic!("{error}"),
            }
        }
        assert!(early > 0, "no mutant was a delta");
        // Bytes that do not match the record's delta hash are rejected.
        let record = signed(20_000, whole.root.cid, &delta);
        let given = apply(&reader.home, &record, b"something else");
        assert!(matches!(given, Err(MirrorError::NotTheDelta)));
        // The full tree overrides all of those deltas.
        let record = signed(30_000, whole.root.cid, &[]);
        take(&reader.home, std::slice::from_ref(&record)).unwrap();
        assert_eq!(root(&reader.home, account), base);
    }
}
