//! Makes `spec/vectors/contacts.json`. The expected verdicts are written out here.

use std::path::Path;

use data_encoding::HEXLOWER;
use ourspace_e2ee::{
    Key,
    contact::{Hasher, Topic},
};
use ourspace_protocol::contact::{Entry, PAYLOAD_BYTES};
use ourspace_testkit::signing::{NOW, TestKey};
use serde_json::{Value, json};

use crate::samples::{Person, person, rng};

const ADA: &str = "mailto:ada@example.org";
const BEA: &str = "tel:+12025550143";

fn payload(topic: Topic<'_>, key: &Key, by: &Person) -> [u8; PAYLOAD_BYTES] {
    let owner = (TestKey::named("owner").address(), NOW);
    topic
        .seal(key, owner, (&by.grant, &by.device), &mut rng())
        .unwrap()
}

/// The vector of a reader that looks for `ADA`.
fn vector(
    name: &str,
    topic: Topic<'_>,
    key: &Key,
    owner: &str,
    issued: u64,
    payload: [u8; PAYLOAD_BYTES],
) -> Value {
    let location = topic.location(key);
    let bytes = Entry::sign(&location, issued, &payload, &TestKey::named(owner)).unwrap();
    let entry = Entry::verify(&location, &bytes, NOW).unwrap();
    json!({
        "name": name,
        "claimed": ADA,
        "reader": matches!(topic, Topic::Pair(..)).then_some(BEA),
        "key": HEXLOWER.encode(&key.0),
        "location": HEXLOWER.encode(&location),
        "entry": HEXLOWER.encode(&bytes),
        "owner": entry.owner,
        "account": topic.open(key, &entry).ok(),
    })
}

#[test]
fn only_the_claim_of_the_right_side_owner_and_device_opens() {
    let mut hasher = Hasher::new().unwrap();
    let ada = person("Ada");
    let pair = Topic::Pair(ADA, BEA);
    let public = Topic::Public(ADA);
    let pair_key = hasher.key(Topic::Pair(BEA, ADA)).unwrap();
    let public_key = hasher.key(public).unwrap();
    let valid = payload(pair, &pair_key, &ada);
    let impostor = Person {
        device: person("Mallory").device,
        ..person("Ada")
    };
    let all = [
        vector("a pair's entry", pair, &pair_key, "owner", NOW, valid),
        vector(
            "a public entry",
            public,
            &public_key,
            "owner",
            NOW,
            payload(public, &public_key, &ada),
        ),
        vector(
            "the reader's own side",
            pair,
            &pair_key,
            "owner",
            NOW,
            payload(Topic::Pair(BEA, ADA), &pair_key, &ada),
        ),
        vector(
            "copied by another owner",
            pair,
            &pair_key,
            "thief",
            NOW,
            valid,
        ),
        vector(
            "copied to another date",
            pair,
            &pair_key,
            "owner",
            NOW + 1,
            valid,
        ),
        vector(
            "a device without the grant",
            pair,
            &pair_key,
            "owner",
            NOW,
            payload(pair, &pair_key, &impostor),
        ),
        vector(
            "a withdrawal",
            pair,
            &pair_key,
            "owner",
            NOW + 1,
            rng().bytes(),
        ),
    ];
    for (at, one) in all.iter().enumerate() {
        assert_eq!(
            one["account"],
            json!((at < 2).then_some(ada.account)),
            "{}",
            one["name"]
        );
    }
    let made = format!("[\n{}\n]\n", all.map(|one| one.to_string()).join(",\n"));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/vectors/contacts.json");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &made).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == made,
        "run with UPDATE=1"
    );
}
