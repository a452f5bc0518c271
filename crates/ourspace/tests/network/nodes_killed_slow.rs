//! Randomly kills and restarts nodes that post, follow and reply to each other. Every acknowledged
//! post must survive and reach the other nodes.
//!
//! `OURSPACE_SOAK_KILLS` sets the number of kills (default 6).

use std::{collections::BTreeSet, env, process::Stdio, thread, time::Duration};

use crate::nodes::{Node, until};
use ourspace_testkit::random::Random;

/// A node's acknowledged posts.
#[derive(Default)]
struct Acknowledged {
    posts: BTreeSet<String>,
    /// Replies to the first node's first post.
    answers: BTreeSet<String>,
}

/// Posts on a node and kills it after a short random delay.
fn post_and_kill(
    node: &mut Node,
    acks: &mut Acknowledged,
    round: u64,
    target: &str,
    random: &mut Random,
) {
    let text = format!("round {round}");
    let answers = random.once_in(2);
    let words = match answers {
        true => vec!["post", &text, "--reply-to", target],
        false => vec!["post", &text],
    };
    let mut posting = node.shell.command(&words);
    let mut posting = posting.stdout(Stdio::null()).spawn().unwrap();
    thread::sleep(Duration::from_micros(random.number() % 150_000));
    node.kill();
    // Sometimes kill the command too, possibly before it acknowledges.
    if random.once_in(2) {
        posting.kill().unwrap();
    }
    if posting.wait_with_output().unwrap().status.success() {
        acks.posts.insert(text.clone());
        if answers {
            acks.answers.insert(text);
        }
    }
    node.start();
}

/// Waits until every node has every acknowledged post.
fn all_is_there(nodes: &[Node], acks: &[Acknowledged], target: &str) {
    for at in nodes {
        for (of, acks) in nodes.iter().zip(acks) {
            until("all that was acknowledged", || {
                let all = ["timeline", "--limit", "1000", "--account", &of.account];
                let items = at.shell.json(&all);
                let items = items.as_array().unwrap().iter();
                let texts = items.map(|item| item["content_text"].as_str().unwrap().to_owned());
                acks.posts.is_subset(&texts.collect())
            });
        }
        until("all answers", || {
            let answers: BTreeSet<String> = at.answers(target).into_iter().collect();
            acks.iter().all(|acks| acks.answers.is_subset(&answers))
        });
        assert_eq!(at.shell.json(&["verify"])["valid"], true);
    }
}

#[test]
fn acknowledged_writes_survive_random_kills() {
    let kills = env::var("OURSPACE_SOAK_KILLS").map_or(6, |kills| kills.parse().unwrap());
    let mut random = Random::new(u64::from(std::process::id()));
    println!("seed {}", std::process::id());
    let mut nodes = [Node::new(), Node::new(), Node::new()];
    let mut acks: [Acknowledged; 3] = std::array::from_fn(|_| Acknowledged::default());
    let target = format!(
        "ourspace:{}/{}",
        nodes[0].account,
        nodes[0].post(&["who is there?"])
    );
    for one in &nodes {
        for other in nodes.iter().filter(|other| other.account != one.account) {
            one.follow(&other.account, other);
        }
    }
    for round in 1..=kills {
        let victim = random.below(3);
        post_and_kill(
            &mut nodes[victim],
            &mut acks[victim],
            round,
            &target,
            &mut random,
        );
        for other in [1, 2].map(|step| (victim + step) % 3) {
            nodes[victim].dial(&nodes[other]);
        }
        // Periodically wait for the nodes to converge.
        if round % 3 == 0 {
            all_is_there(&nodes, &acks, &target);
        }
    }
    all_is_there(&nodes, &acks, &target);
    let posts: usize = acks.iter().map(|acks| acks.posts.len()).sum();
    println!("{kills} kills, {posts} posts acknowledged");
}
