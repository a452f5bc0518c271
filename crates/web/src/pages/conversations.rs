//! Groups the posts of one timeline page by thread.

use ourspace_node::api::Hit;
use ourspace_protocol::feed::model::{About, Kind, Target};

use crate::view::Joint;

/// Reorders posts that come newest first: each thread takes the place of its newest post, and reads
/// from its oldest.
pub(super) fn grouped(hits: &[Hit]) -> Vec<(&Hit, Joint)> {
    let mut threads: Vec<(Target, Vec<&Hit>)> = Vec::new();
    for hit in hits {
        let root = reply(hit).map(|about| about.thread.as_ref().unwrap_or(&about.target));
        let root = root.cloned().unwrap_or_else(|| target(hit));
        match threads.iter_mut().find(|(known, _)| *known == root) {
            Some((_, posts)) => posts.push(hit),
            None => threads.push((root, vec![hit])),
        }
    }
    let mut all = Vec::with_capacity(hits.len());
    for (_, mut posts) in threads {
        // A reply from a computer whose clock is behind still follows the first post.
        posts.sort_by_key(|hit| reply(hit).is_none());
        let mut above = None;
        for hit in posts.into_iter().rev() {
            all.push((
                hit,
                match above.replace(target(hit)) {
                    None => Joint::None,
                    Some(above) if reply(hit).is_some_and(|about| about.target == above) => {
                        Joint::Reply
                    }
                    Some(_) => Joint::Thread,
                },
            ));
        }
    }
    all
}

fn reply(hit: &Hit) -> Option<&About> {
    hit.item
        .about
        .as_ref()
        .filter(|_| hit.item.kind == Kind::Reply)
}

fn target(hit: &Hit) -> Target {
    Target::Item(hit.account, hit.item.id)
}
