//! What a node's store holds of a community, and what a modified program could read with its secrets.

use ourspace_e2ee::{
    Key,
    community::{Body, Community, Entry, Keyring, Secret},
    group::GroupId,
};
use ourspace_node::Home;
use ourspace_protocol::tox::Peer;
use ourspace_store::{Document, Selection};
use serde::{Deserialize, Serialize};
use serde_json::{Value, from_value};

use crate::support::Shell;

#[derive(Serialize, Deserialize)]
struct Membership(Value);

impl Document for Membership {
    const TABLE: &'static str = "community_membership";

    fn id(&self) -> [u8; 32] {
        group_id(self.0["id"].as_str().unwrap()).0
    }
}

pub(crate) fn group_id(id: &str) -> GroupId {
    GroupId(id.parse::<Peer>().unwrap().as_bytes().try_into().unwrap())
}

/// The entries that count, in the order of the node's log.
pub(crate) fn entries(shell: &Shell, id: &str) -> Vec<Entry> {
    let home = Home::open_reader(&shell.home()).unwrap();
    let reader = home.store().read().unwrap();
    let private = reader.private().unwrap();
    let row = private.community(group_id(id)).unwrap();
    let all = row.map(|row| {
        private
            .community_entries(&row, &Selection::Log(0), usize::MAX)
            .unwrap()
    });
    all.into_iter().flatten().map(|one| one.entry).collect()
}

/// The posts in a writer's log that the secrets in another data directory decrypt. An honest holder would not serve them.
pub(crate) fn decryptable(secrets: &Shell, writer: &Shell, id: &str) -> Vec<String> {
    let home = Home::open_reader(&secrets.home()).unwrap();
    let reader = home.store().read().unwrap();
    let Membership(stored) = reader
        .private()
        .unwrap()
        .document(&group_id(id).0)
        .unwrap()
        .unwrap();
    let shared = &stored["shared"];
    let mut keyring: Keyring = from_value(stored["keys"]["keyring"].clone()).unwrap();
    let mut secrets: Vec<Key> = from_value(shared["secrets"].clone()).unwrap();
    secrets.extend(from_value::<Option<Key>>(shared["link_secret"].clone()).unwrap());
    secrets.extend(from_value::<Option<Key>>(stored["keys"]["own"][1].clone()).unwrap());
    let secrets = Vec::from_iter(secrets.into_iter().map(|key| Secret { key, serial: None }));
    let log = entries(writer, id);
    let graph = Community::of(group_id(id), &log).unwrap().keys.unwrap();
    keyring.learn(
        &graph,
        &from_value(shared["psk"].clone()).unwrap(),
        &secrets,
    );
    let text = |entry| match keyring.open(entry).ok()??.entry.content.body {
        Body::Item { item } => Some(item.text),
        _ => None,
    };
    log.into_iter().filter_map(text).collect()
}
