//! The cost of a post, of a new audience key, of a revocation and of decryption, through the node's
//! API. All but decryption include rendering, signing and the commit to disk.

use std::{collections::BTreeMap, path::Path, sync::Arc};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{Cost, Goal, line, median, place};
use ourspace_e2ee::{
    Rng,
    device::{DeviceKey, public_key},
    message::Status,
    post,
};
use ourspace_node::{
    account::devices::{self, Consent},
    api::{Daemon as _, Node},
    publishing::compose::{Draft, Relation},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        model::ItemId,
        pages::List,
        state::{FeedState as _, Span},
    },
};
use ourspace_testkit::signing::{DAY, TestKey, sign_grant, sign_record};

use crate::{Clock, FRIENDS, TEXT, kilobytes, millis};

const POSTS: usize = 200;
const REMOVALS: usize = 21;

/// An account that has accepted the requests of `count` accounts with one device each.
fn with_friends(folder: &Path, count: usize) -> Result<(Node, Vec<Account>)> {
    let now = Clock.now();
    let mut rng = Rng::new([1; 32]);
    let mut friends = Vec::new();
    let (home, _) = place::make_at(&folder.join(format!("home-{count}")), now)?;
    let node = Node::new(Arc::new(home), Arc::new(Clock))?;
    for _ in 0..count {
        let key = DeviceKey {
            account: Account(rng.bytes()),
            device: Account(rng.bytes()),
            epoch: 0,
            expires: now + DAY,
            created: now,
            public: public_key(&rng.key())?,
        };
        let status = Status {
            account: key.account,
            since: now,
            ack: 0,
            active: true,
        };
        node.home().store().write(|writer| {
            writer.private().put_device_key(&key)?;
            writer.private().put_status(&status)
        })?;
        node.friends().add(&[key.account], false)?;
        friends.push(key.account);
    }
    publish(&node)?;
    Ok((node, friends))
}

fn publish(node: &Node) -> Result<ItemId> {
    let draft = Draft {
        text: TEXT.to_owned(),
        ..Draft::default()
    };
    let composer = node.composer(Some("friends"), Relation::Post, node.now())?;
    anyhow::Context::context(composer.publish(draft)?.id(), "the post has no ID")
}

/// The size of each carrier in the feed's JSON.
fn sizes(node: &Node) -> Result<BTreeMap<ItemId, u64>> {
    let reader = node.home().store().read()?;
    let mut sizes = BTreeMap::new();
    let all = Span {
        after: None,
        until: None,
    };
    for item in reader.feed(node.account())?.items(List::Reactions, all)? {
        sizes.insert(item.id, serde_json::to_vec(&item)?.len() as u64);
    }
    Ok(sizes)
}

/// The CPU time of a job in milliseconds, and the kilobytes that it adds to the feed.
fn cost<T>(node: &Node, job: impl FnOnce() -> Result<T>) -> Result<(f64, f64)> {
    let before: u64 = sizes(node)?.values().sum();
    let (_, cost) = Cost::of(job)?;
    let after: u64 = sizes(node)?.values().sum();
    Ok((millis(cost.cpu), kilobytes(after - before)))
}

fn report(what: &str, costs: Vec<(f64, f64)>, goals: Option<(f64, f64)>) {
    let (times, sizes) = costs.into_iter().unzip();
    line(
        what,
        median(times),
        "ms",
        goals.map(|goals| Goal::AtMost(goals.0)),
    );
    line(
        "its size",
        median(sizes),
        "KB",
        goals.map(|goals| Goal::AtMost(goals.1)),
    );
}

pub(crate) fn measure(folder: &Path) -> Result<()> {
    let (few, _) = with_friends(folder, 1)?;
    let (many, friends) = with_friends(folder, FRIENDS + REMOVALS)?;
    let mut removals = Vec::new();
    let mut epochs = Vec::new();
    for friend in &friends[..REMOVALS] {
        removals.push(cost(&many, || Ok(many.friends().remove(&[*friend])?))?);
        epochs.push(cost(&many, || publish(&many))?);
    }
    let mut posts = [Vec::new(), Vec::new()];
    for _ in 0..POSTS {
        for (node, posts) in [&few, &many].into_iter().zip(&mut posts) {
            let (id, cost) = Cost::of(|| publish(node))?;
            let carrier = node
                .home()
                .store()
                .read()?
                .private()?
                .carrier((node.account(), id))?;
            posts.push((
                millis(cost.cpu),
                kilobytes(serde_json::to_vec(&carrier)?.len() as u64),
            ));
        }
    }
    let [one, all] = posts;
    report("a post for one friend", one, None);
    report("a post for 1,000 friends", all, None);
    report("removing a friend", removals, None);
    report("a post with a new key", epochs, Some((10.0, 100.0)));
    let revocations = (1..=3).map(|number| cost(&many, || revoke(&many, Account([number; 20]))));
    report(
        "a revocation and a post",
        revocations.collect::<Result<_>>()?,
        Some((1e3, 2e3)),
    );
    line(
        "decrypting a post",
        decrypt(&many)?,
        "ms",
        Some(Goal::AtMost(1.0)),
    );
    Ok(())
}

/// Adds a device, revokes it, and posts.
fn revoke(node: &Node, device: Account) -> Result<ItemId> {
    let home = node.home();
    let wallet = TestKey::named("bench");
    let draft = devices::draft(home, device, false, node.now())?;
    let consent = [sign_grant(draft.clone(), &wallet).signature.to_string()];
    devices::grant(home, draft, Consent::Signatures(&consent))?;
    let plan = devices::draft_revocation(home, device, node.now())?;
    let mut consent = vec![
        sign_record(plan.record.clone(), None, &wallet)
            .signature
            .to_string(),
    ];
    for grant in &plan.grants {
        consent.push(sign_grant(grant.clone(), &wallet).signature.to_string());
    }
    devices::revoke(home, &plan, Consent::Signatures(&consent), node.now())?;
    publish(node)
}

/// The time to load the author's keys, find the right one, and decrypt and check a post.
fn decrypt(node: &Node) -> Result<f64> {
    let id = (node.account(), publish(node)?);
    let reader = node.home().store().read()?;
    let private = reader.private()?;
    let mut times = Vec::new();
    let carrier = private.carrier(id)?.context("no carrier")?;
    for _ in 0..POSTS {
        let (text, cost) = Cost::of(|| {
            let keys = private.audience_keys(id.0)?;
            anyhow::Ok(
                post::open(id.0, &carrier, &keys)?
                    .context("no key")?
                    .post
                    .item
                    .text,
            )
        })?;
        ensure!(text == TEXT, "another text");
        times.push(millis(cost.wall));
    }
    Ok(median(times))
}
