//! The contact DHT between real nodes.

use futures::future::join_all;
use ourspace_protocol::{
    contact::{DhtKey, Entry, PAYLOAD_BYTES},
    seams::ContactDht,
};
use ourspace_testkit::signing::TestKey;

use crate::support::{net, now, quiet, until};

fn entry(key: DhtKey, owner: usize) -> Vec<u8> {
    let owner = TestKey::named(&format!("owner {owner}"));
    Entry::sign(&key, now(), &[7; PAYLOAD_BYTES], &owner).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flood_is_dropped_and_other_peers_are_still_served() {
    let nodes = net(3, 20).await;
    let [target, flooder, honest] = &nodes[..] else {
        unreachable!()
    };
    until("the routes", || async {
        flooder.node.get([0; 32]).await.responses == 2
    })
    .await;
    let key = [1; 32];
    let flood = (0..15)
        .map(|owner| entry(key, owner))
        .chain([vec![1; 9_000]]);
    join_all(flood.map(|entry| ContactDht::put(&flooder.node, key, entry))).await;
    let counts = target.node.status().await.unwrap().counts;
    assert_eq!(
        (counts["contact_entries"], counts["contact_entries_dropped"]),
        (4, 12)
    );
    assert_eq!(ContactDht::put(&honest.node, key, entry(key, 99)).await, 2);
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn entries_go_to_the_closest_nodes_and_are_found_without_their_publishers() {
        let mut nodes = net(24, 20).await;
        let key = [1; 32];
        quiet(&nodes).await;
        let mut entries = [entry(key, 0), entry(key, 1)];
        for one in &entries {
            assert_eq!(
                ContactDht::put(&nodes.pop().unwrap().node, key, one.clone()).await,
                10
            );
        }
        entries.sort();
        for reader in nodes.iter().step_by(11) {
            let found = reader.node.get(key).await;
            let (found, holders): (Vec<_>, Vec<_>) = found.entries.into_iter().unzip();
            assert_eq!(found, entries);
            assert!(
                holders.iter().all(|holders| (5..=10).contains(holders)),
                "{holders:?}"
            );
        }
        let nothing = nodes[0].node.get([2; 32]).await;
        assert!(
            nothing.entries.is_empty() && nothing.responses >= 10,
            "{nothing:?}"
        );
    }
}
