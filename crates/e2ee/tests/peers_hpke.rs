//! The HPKE suite against the IETF's published vectors (draft-ietf-hpke-pq), which PyPI's
//! `cryptography-vectors` distributes, and the independent Python reader against our vectors.

use std::{
    path::{Path, PathBuf},
    process::Command,
};

use data_encoding::HEXLOWER;
use ourspace_e2ee::{Key, device::public_key, pair::hpke_open};
use serde_json::Value;

fn python(arguments: &[&str]) -> String {
    let peers = PathBuf::from(std::env::var_os("OURSPACE_PEERS").unwrap());
    let mut python = Command::new(peers.join("venv/bin/python"));
    let spec = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec");
    let output = python
        .arg("-B")
        .args(arguments)
        .current_dir(spec)
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_suite_opens_the_published_vector() {
    let script = "import cryptography_vectors as v; print(v.open_vector_file('HPKE/hpke-pq-test-vectors.json', 'r').read())";
    let all: Vec<Value> = serde_json::from_str(&python(&["-c", script])).unwrap();
    let is_ours = |one: &&Value| {
        one["mode"] == 0 && one["kem_id"] == 0x647a && one["kdf_id"] == 1 && one["aead_id"] == 3
    };
    let vector = all.iter().find(is_ours).unwrap();
    let bytes = |value: &Value| HEXLOWER.decode(value.as_str().unwrap().as_bytes()).unwrap();
    let secret = Key(bytes(&vector["skRm"]).try_into().unwrap());
    assert_eq!(public_key(&secret).unwrap(), bytes(&vector["pkRm"]));
    let first = &vector["encryptions"][0];
    let message = [bytes(&vector["enc"]), bytes(&first["ct"])].concat();
    let opened = hpke_open(
        &secret,
        &bytes(&vector["info"]),
        &bytes(&first["aad"]),
        &[message],
    );
    assert_eq!(opened.unwrap(), [bytes(&first["pt"])]);
}

#[test]
fn the_python_reader_agrees_with_every_vector() {
    let vectors: Vec<Value> =
        serde_json::from_str(include_str!("../../../spec/vectors/encryption.json")).unwrap();
    let report = python(&["reader/encryption.py", "vectors/encryption.json"]);
    assert_eq!(report.trim(), format!("{} vectors agree", vectors.len()));
}

#[test]
fn the_python_reader_agrees_on_prekeys_entries_and_rosters() {
    let report = python(&["reader/chats.py", "vectors/chats.json"]);
    assert_eq!(report.trim(), "56 vectors agree");
}

#[test]
fn the_python_reader_agrees_on_communities() {
    let report = python(&["reader/communities.py", "vectors/communities.json"]);
    assert_eq!(report.trim(), "63 vectors agree");

    let cast = ourspace_testkit::communities::Cast::default();
    let histories = (2..42).map(|seed| crate::community_vectors::random_history(&cast, seed));
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("community-histories.json");
    std::fs::write(&path, Value::from_iter(histories).to_string()).unwrap();
    let report = python(&["reader/communities.py", path.to_str().unwrap()]);
    assert_eq!(report.trim(), "40 vectors agree");
}

mod slow {
    use super::*;

    #[test]
    fn the_python_reader_derives_the_same_contact_keys() {
        let report = python(&["reader/contacts.py", "vectors/contacts.json"]);
        assert_eq!(report.trim(), "7 vectors agree");
    }
}
