//! The limits and forms of a community's entries.

use ourspace_e2ee::{
    Key,
    community::{Body, Content, Entry, ItemHeader, parse_plaintext},
    group::GroupId,
};
use ourspace_protocol::{
    dag::{Cid, Codec},
    feed::model::{Attachment, File, Item, Kind},
    host::MAX_ADDRESSES,
    time::MAX_MILLIS,
};
use ourspace_testkit::{communities::Cast, signing::NOW};
use serde_json::{Value, json};

use crate::{
    limits::{CID, assert_limit, base64, text},
    samples::{ACCOUNT, ID, MESSAGE},
};

/// Whether an entry with this body and these other keys is valid.
fn is_entry(body: &Value, mut keys: Value) -> bool {
    keys["community"] = json!(GroupId::default());
    keys["body"] = body.clone();
    serde_json::from_value::<Content>(keys.clone()).unwrap();
    Content::parse(keys.to_string().as_bytes(), ACCOUNT).is_ok()
}

fn is_body(body: &Value) -> bool {
    is_entry(body, json!({}))
}

fn list(count: u64, value: impl serde::Serialize) -> Value {
    vec![json!(value); count as usize].into()
}

fn sealed_item(kind: &str, date: u64, files: u64) -> Value {
    json!({ "type": "sealed_item", "item": ID, "kind": kind, "date": 0, "written": date, "files": list(files, CID) })
}

#[test]
fn limits_of_a_body() {
    let peer = "a".repeat(52);
    let address = |port| format!("/ip4/192.0.2.1/tcp/{port}/p2p/{peer}");
    let chat = |bytes| json!({ "name": "a", "link": text(bytes) });
    let limits: [(u64, &dyn Fn(u64) -> Value); 13] = [
        (
            800,
            &|n| json!({ "type": "ban", "account": ACCOUNT, "keep": list(n, MESSAGE) }),
        ),
        (
            800,
            &|n| json!({ "type": "approve", "accounts": list(n, ACCOUNT) }),
        ),
        (
            800,
            &|n| json!({ "type": "revoke_devices", "devices": [], "keep": list(n, MESSAGE) }),
        ),
        (320, &|n| json!({ "type": "name", "name": text(n) })),
        (
            320,
            &|n| json!({ "type": "member", "name": text(n), "presence": "shown" }),
        ),
        (8_000, &|n| json!({ "type": "rules", "text": text(n) })),
        (12_000, &|n| json!({ "type": "picture", "webp": base64(n) })),
        (
            20,
            &|n| json!({ "type": "chats", "chats": list(n, chat(1)) }),
        ),
        (1_500, &|n| json!({ "type": "chats", "chats": [chat(n)] })),
        (
            MAX_MILLIS,
            &|n| json!({ "type": "posting", "mode": "members", "from": n }),
        ),
        (MAX_MILLIS, &|n| sealed_item("post", n, 0)),
        (104, &|n| sealed_item("post", 0, n)),
        (
            MAX_ADDRESSES as u64,
            &|n| json!({ "type": "holder", "peer": peer, "addresses": Vec::from_iter((1..=n).map(address)) }),
        ),
    ];
    for (limit, body) in limits {
        assert_limit(limit, |count| is_body(&body(count)));
    }
    let slots =
        |bytes| is_body(&json!({ "type": "slots", "key": MESSAGE, "slots": base64(bytes) }));
    assert_limit(300, |count| slots(count * 88));
    assert!(!slots(89));
    assert!(is_body(
        &json!({ "type": "member", "name": "", "presence": "quiet" })
    ));
    assert!(!is_body(&sealed_item("repost", 0, 0)));
    assert!(!is_body(
        &json!({ "type": "holder", "peer": "?", "addresses": [] })
    ));
    let link = json!({ "type": "link", "key": ACCOUNT, "id": base64(32), "uses": 0, "expires": 0 });
    assert!(!is_body(&link));
}

#[test]
fn only_some_types_have_keys_and_each_names_at_most_64() {
    let sealed =
        |count| json!({ "sealed": { "keys": list(count, MESSAGE), "salt": MESSAGE, "data": "" } });
    let new_key = |count| json!({ "new_key": { "check": MESSAGE, "parents": list(count, json!([MESSAGE, null])) } });
    let access = |count| json!({ "access": { "key": base64(32), "psk": base64(48), "after": list(count, MESSAGE) } });
    let [setting, rotate] = ["setting", "rotate"].map(|kind| json!({ "type": kind }));
    let link = json!({ "type": "link", "key": ACCOUNT, "id": base64(32), "expires": 0 });
    assert_limit(64, |count| is_entry(&setting, sealed(count)));
    assert_limit(64, |count| is_entry(&rotate, new_key(count)));
    assert_limit(64, |count| is_entry(&link, access(count)));
    assert!(!is_entry(&setting, sealed(0)));
    assert!(!is_entry(&rotate, sealed(1)));
    assert!(is_entry(&setting, new_key(0)) && !is_entry(&link, new_key(0)));
    assert!(!is_entry(&setting, access(1)));
    assert_limit(10, |count| {
        is_entry(&rotate, json!({ "hints": list(count, base64(8)) }))
    });
}

#[test]
fn an_entry_has_at_most_40_000_bytes_and_reads_the_same_once_stored() {
    let cast = Cast::default();
    let rules = |letters| {
        let text = "\u{1}".repeat(6_500) + &text(letters);
        cast.draft(0, Body::Rules { text })
    };
    let base = serde_json::to_vec(&rules(0).content).unwrap().len() as u64;
    assert_limit(40_000, |bytes| {
        Entry::verify(&rules(bytes - base).sign()).is_ok()
    });
    let payload = rules(0).sign();
    assert_eq!(Entry::of_stored(&payload), Entry::verify(&payload));
}

#[test]
fn a_plaintext_must_be_what_its_outer_body_says() {
    let is_valid = |plaintext: Value, outer: &Body| {
        parse_plaintext(plaintext.to_string().as_bytes(), outer).is_ok()
    };
    let name = |name: &str| json!({ "type": "name", "name": name });
    let setting = Body::Setting {};
    assert!(is_valid(json!({ "body": name("Choir") }), &setting));
    assert!(!is_valid(json!({ "body": name("") }), &setting));
    assert!(!is_valid(
        json!({ "body": name("Choir"), "name": "" }),
        &setting
    ));
    assert!(!is_valid(json!({ "body": { "type": "rotate" } }), &setting));
    assert!(!is_valid(json!({}), &setting));
    let item = Box::new(Item::new(ID, NOW, "Text"));
    let body = Body::Item { item };
    let header = body.header().unwrap();
    let reply = ItemHeader {
        kind: Kind::Reply,
        ..header.clone()
    };
    assert!(is_valid(json!({ "body": body }), &Body::SealedItem(header)));
    assert!(!is_valid(json!({ "body": body }), &Body::SealedItem(reply)));
}

#[test]
fn the_outer_body_names_the_ciphertexts_of_files_and_not_their_plaintexts() {
    let path = format!("media/2025/11/{}.png", Cid::of(Codec::Raw, b"plaintext"));
    let file = File {
        path: path.clone(),
        size: 9,
        mime: "image/png".to_owned(),
        pixels: Some((4, 3)),
    };
    let mut item = Box::new(Item::new(ID, NOW, "Text"));
    item.attachments.push(Attachment::new(file, "A cat"));
    let body = Body::Item { item };
    let public = body.header().unwrap();
    let sealed = ItemHeader {
        files: vec![CID.parse().unwrap()],
        ..public.clone()
    };
    let plaintext = json!({ "body": body, "files": { path: { "cid": CID, "key": Key([4; 32]) } } });
    let is_valid = [sealed, public].map(|header| {
        parse_plaintext(plaintext.to_string().as_bytes(), &Body::SealedItem(header)).is_ok()
    });
    assert_eq!(is_valid, [true, false]);
}

#[test]
fn only_its_founder_creates_a_private_community() {
    let cast = Cast::new(Some(MESSAGE));
    let json = serde_json::to_vec(&cast.creation().content).unwrap();
    let is_valid = [0, 1].map(|person| Content::parse(&json, cast.accounts[person]).is_ok());
    assert_eq!(is_valid, [true, false]);
}
