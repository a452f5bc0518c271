//! Each limit of the specification admits its last value and refuses the next.

use ourspace_e2ee::{
    Invalid, Key, chat,
    community::ChatMessage,
    contact,
    device::{self, DeviceKey},
    envelope,
    group::{Entry, GroupId, LinkTerms},
    message::Message,
    pair, post, prekey, share, vault,
};
use ourspace_protocol::{account::Account, feed::model::Item, time::MAX_MILLIS};
use ourspace_testkit::signing::{NOW, TestKey};
use serde_json::{Value, json};

use crate::{
    chat_vectors::{sign, sign_json},
    samples::{ACCOUNT, ID, MESSAGE, audience_key, person, plain, reply, rng},
};

pub(crate) const CID: &str = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
const FOUR_WEEKS: u64 = 2_419_200;

pub(crate) fn text(bytes: u64) -> String {
    "a".repeat(bytes as usize)
}

pub(crate) fn base64(bytes: u64) -> String {
    data_encoding::BASE64_NOPAD.encode(&vec![0; bytes as usize])
}

#[track_caller]
pub(crate) fn assert_limit(limit: u64, is_valid: impl Fn(u64) -> bool) {
    assert!(is_valid(limit), "{limit} is refused");
    assert!(!is_valid(limit + 1), "more than {limit} is admitted");
}

/// Whether a reader accepts an envelope with this message.
fn is_accepted(json: Value) -> bool {
    let message: Message = serde_json::from_value(json).unwrap();
    let pairs = [Key([3; 32])];
    let device = TestKey::named("device");
    let sealed = envelope::seal(&message, &pairs, (ACCOUNT, ID), &device, &mut rng()).unwrap();
    match envelope::open(&sealed, &pairs, (ACCOUNT, ID)) {
        Err(Invalid::Content) => false,
        opened => opened.unwrap().unwrap().0 == message,
    }
}

fn direct(date: u64, text: &str, file: Option<u64>) -> Value {
    let file = file.map(shared_file);
    json!({ "id": MESSAGE, "from": ACCOUNT, "to": ACCOUNT, "date": date, "text": text, "file": file })
}

fn shared_file(size: u64) -> Value {
    json!({ "size": size, "cid": CID, "key": Key([4; 32]) })
}

#[test]
fn limits_of_a_message() {
    let member = |changed: u64, devices: u64| {
        is_accepted(json!({ "memberships": [{
            "audience": MESSAGE, "account": ACCOUNT, "active": true, "history": false,
            "since": 0, "changed": changed, "ended": 0, "devices": vec![ACCOUNT; devices as usize],
        }] }))
    };
    assert_limit(MAX_MILLIS, |time| member(time, 0));
    assert_limit(16, |devices| member(0, devices));
    assert_limit(2_200, |bytes| {
        is_accepted(json!({ "preferences": [{ "key": "a", "value": text(bytes), "version": 0 }] }))
    });
    assert_limit(160, |bytes| {
        let group = json!({ "id": MESSAGE, "name": text(bytes), "deleted": false, "changed": 0 });
        is_accepted(json!({ "groups": [group] }))
    });
    assert_limit(512, |bytes| is_accepted(json!({ "name": text(bytes) })));
}

#[test]
fn limits_of_a_batch() {
    let batch = |message: Value| is_accepted(json!({ "chat": { "messages": [message] } }));
    assert_limit(MAX_MILLIS, |date| batch(direct(date, "a", None)));
    assert_limit(8_000, |bytes| batch(direct(0, &text(bytes), None)));
    assert_limit(4_294_967_296, |size| batch(direct(0, "a", Some(size))));
    assert!(!batch(direct(0, "", None)) && !batch(direct(0, "a", Some(0))));
}

#[test]
fn limits_of_the_extension() {
    let more = |more: Value| is_accepted(json!({ "more": more }));
    let event = |event: Value| more(json!({ "events": [event] }));
    assert_limit(MAX_MILLIS, |date| event(direct(date, "", None)));
    assert!(!event(direct(0, "a", None)) && !event(direct(0, "", Some(1))));
    let peer = GroupId::default().peer();
    let state = |state: Value| more(json!({ "conversations": [[peer, state]] }));
    assert_limit(MAX_MILLIS, |time| state(json!({ "read": time })));
    assert_limit(FOUR_WEEKS, |timer| state(json!({ "timer": [0, timer] })));
    assert_limit(16, |count| {
        more(json!({ "read": [[peer, vec![MESSAGE; count as usize]]] }))
    });
    let offer = |date: u64, bytes: u64| {
        let tracks = json!({ "audio": true, "video": false });
        json!({ "id": MESSAGE, "date": date, "type": "offer", "tracks": tracks, "sdp": text(bytes) })
    };
    let calls = |calls: Vec<Value>| more(json!({ "calls": calls }));
    assert_limit(MAX_MILLIS, |date| calls(vec![offer(date, 1)]));
    assert_limit(12_000, |bytes| calls(vec![offer(0, bytes)]));
    assert_limit(8, |count| calls(vec![offer(0, 1); count as usize]));
    assert!(!more(json!({ "peer": "no peer ID" })));
}

#[test]
fn limits_of_details() {
    let details =
        |details: Value| is_accepted(json!({ "more": { "details": [[MESSAGE, details]] } }));
    let event = |event: Value| details(json!({ "event": event }));
    assert_limit(FOUR_WEEKS, |timer| details(json!({ "timer": timer })));
    assert_limit(FOUR_WEEKS, |seconds| {
        event(json!({ "type": "timer", "seconds": seconds }))
    });
    assert_limit(64, |bytes| {
        event(json!({ "type": "react", "target": MESSAGE, "emoji": text(bytes) }))
    });
    assert_limit(8_000, |bytes| {
        event(json!({ "type": "edit", "target": MESSAGE, "text": text(bytes) }))
    });
}

fn is_operation(operation: &Value) -> bool {
    Entry::verify(&sign(&person("ada"), 0, None, operation)).is_ok()
}

#[test]
fn limits_of_a_group_operation() {
    assert_limit(50, |count| {
        let members = (0..count).map(|at| (Account([at as u8; 20]).to_string(), json!(0)));
        is_operation(&json!({ "type": "add", "members": Value::from_iter(members) }))
    });
    assert_limit(320, |bytes| {
        is_operation(&json!({ "type": "name", "name": text(bytes) }))
    });
    assert_limit(2_000, |bytes| {
        is_operation(&json!({ "type": "description", "text": text(bytes) }))
    });
    assert_limit(12_000, |bytes| {
        is_operation(&json!({ "type": "picture", "webp": base64(bytes) }))
    });
    assert_limit(FOUR_WEEKS, |seconds| {
        is_operation(&json!({ "type": "timer", "seconds": seconds }))
    });
}

#[test]
fn limits_of_a_group_message() {
    let message = |mut message: Value| {
        message["id"] = json!(MESSAGE);
        message["date"] = json!(NOW);
        serde_json::from_value::<ChatMessage>(message)
            .unwrap()
            .is_valid()
    };
    assert_limit(8_000, |bytes| message(json!({ "text": text(bytes) })));
    assert_limit(4_294_967_296, |size| {
        message(json!({ "text": "a", "file": shared_file(size) }))
    });
    let event = json!({ "event": { "type": "delete", "target": MESSAGE } });
    assert!(message(json!({ "text": "", "details": event })));
    assert!(!message(json!({ "text": "a", "details": event })));
    assert!(!message(
        json!({ "text": "", "details": event, "file": shared_file(1) })
    ));
    assert!(!message(json!({ "text": "a", "details": { "timer": 0 } })));
}

#[test]
fn an_operation_has_at_most_17_000_bytes_of_json() {
    let padded = |padding: u64| json!({ "group": GroupId::default(), "body": { "operation": { "type": text(padding) } } });
    let base = padded(0).to_string().len() as u64;
    assert_limit(17_000, |bytes| {
        Entry::verify(&sign_json(&person("ada"), NOW, &padded(bytes - base))).is_ok()
    });
}

#[test]
fn limits_of_a_link() {
    let peer = "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA";
    let terms = |uses: u64, expires: u64, mirror: Value| {
        let json = json!({ "key": ACCOUNT, "id": base64(32), "uses": uses, "expires": expires, "mirror": mirror });
        serde_json::from_value::<LinkTerms>(json)
            .unwrap()
            .is_valid()
    };
    let mirror = |peer: &str, addresses: Vec<String>| {
        let key = Key([0; 32]);
        let mirror = json!({ "peer": peer, "addresses": addresses, "token": key, "log_key": key });
        terms(1, 0, mirror)
    };
    let address = |port: u64| format!("/ip4/192.0.2.1/tcp/{port}/p2p/{peer}");
    let most = ourspace_protocol::host::invitation::MAX_USES.into();
    assert_limit(most, |uses| terms(uses, 0, Value::Null));
    assert_limit(MAX_MILLIS, |expires| terms(1, expires, Value::Null));
    let most = ourspace_protocol::host::MAX_ADDRESSES as u64;
    assert_limit(most, |count| {
        mirror(peer, (1..=count).map(address).collect())
    });
    assert!(!mirror("no peer ID", Vec::new()));
    assert!(!mirror(peer, vec!["no address".to_owned()]));
}

#[test]
fn limits_of_key_statements() {
    let ada = person("ada");
    assert_limit(MAX_MILLIS, |created| {
        DeviceKey::verify(&DeviceKey::sign(&ada.secret, &ada.grant, &ada.device, created).unwrap())
            .is_ok()
    });
    let wallet = TestKey::named("ada");
    assert_limit(MAX_MILLIS, |epoch| {
        vault::verify(
            ada.account,
            &vault::sign(&ada.secret, epoch, &wallet).unwrap(),
        )
        .is_ok()
    });
}

/// Whether a block is well-formed.
type Read = fn(&[u8]) -> bool;

#[test]
fn a_block_has_1_to_32_whole_entries() {
    let public = device::public_key(&Key([1; 32])).unwrap();
    assert_limit(32, |count| {
        let to = vec![(ACCOUNT, public.clone()); count as usize];
        pair::seal(ACCOUNT, &to, &mut rng()).is_ok()
    });
    let shares = share::split((ACCOUNT, &[0; 32]), &[1; 32], (2, 2), &mut rng()).unwrap();
    assert_limit(32, |count| {
        let to = vec![(&shares[0], ACCOUNT, public.clone()); count as usize];
        share::seal(&to, &mut rng()).is_ok()
    });
    let readers: [(u8, u64, Read); 3] = [
        (2, 1_168, |block| {
            pair::open(block, ACCOUNT, ACCOUNT, &[]).is_ok()
        }),
        (8, 1_168, |block| {
            prekey::open_pairs(block, ACCOUNT, ACCOUNT, &Key([1; 32])).is_ok()
        }),
        (10, 1_199, |block| {
            share::open(block, (ACCOUNT, ACCOUNT), &[]).is_ok()
        }),
    ];
    for (kind, entry, read) in readers {
        // The entries descend, so the block counts as ordered for its readers.
        let is_read = |bytes: u64| {
            let entries = (0..bytes).map(|at| 255 - (at / entry) as u8);
            read(&Vec::from_iter([kind].into_iter().chain(entries)))
        };
        assert!(is_read(entry) && is_read(32 * entry), "{kind}");
        assert!(
            ![0, entry + 1, 33 * entry].into_iter().any(is_read),
            "{kind}"
        );
    }
}

#[test]
fn limits_of_an_envelope() {
    let device = TestKey::named("device");
    let seal = |message: &Message, pairs: u64| {
        let pairs = vec![Key([3; 32]); pairs as usize];
        envelope::seal(message, &pairs, (ACCOUNT, ID), &device, &mut rng())
    };
    assert_limit(512, |pairs| seal(&Message::default(), pairs).is_ok());
    let named = |bytes: u64| Message {
        name: text(bytes),
        ..Message::default()
    };
    assert_eq!(seal(&named(50_000), 1), Err(Invalid::Format));
    // The body is padded to whole KiB up to 8 KiB, and then to 4 KiB.
    let body = |bytes: u64| seal(&named(bytes - 75), 1).unwrap().len() - 19 - 16 * 56 - 16;
    assert_eq!(
        [100, 1_025, 7_100, 8_192, 8_193].map(body),
        [1_024, 2_048, 7_168, 8_192, 12_288]
    );
    let locked = |body: usize| {
        let payload = [&[3][..], &[0; 16], &[0, 16], &vec![0; 16 * 56 + body]].concat();
        envelope::open(&payload, &[], (ACCOUNT, ID))
    };
    assert_eq!((locked(79), locked(80)), (Err(Invalid::Format), Ok(None)));
}

#[test]
fn a_post_has_at_most_40_kib() {
    let keys = [audience_key(ACCOUNT, 1)];
    let post = |bytes: u64| {
        let mut post = plain(Item::new(ID, NOW, "\"".repeat(15_000)));
        let missing = bytes - post.size() as u64;
        post = plain(Item::new(ID, NOW, "\"".repeat(15_000) + &text(missing)));
        assert_eq!(serde_json::to_vec(&post).unwrap().len() as u64, bytes);
        post
    };
    assert_limit(40_960, |bytes| {
        let sealed = post(bytes).seal((ACCOUNT, ID), (NOW, NOW), [&keys[0].key; 2], &mut rng());
        sealed.is_ok_and(|item| post::open(ACCOUNT, &item, &keys).is_ok())
    });
}

#[test]
fn a_reply_is_signed_until_its_grant_expires() {
    let bea = person("Bea");
    let keys = [audience_key(ACCOUNT, 1)];
    assert_limit(bea.grant.grant.expires_at, |date| {
        let mut item = reply(&bea, (ACCOUNT, ID)).item;
        item.date = date;
        let proof = post::Proof::sign(&item, String::new(), None, &bea.grant, &bea.device).unwrap();
        let carrier = (bea.account, item.id);
        let mut signed = plain(item);
        signed.proof = Some(proof);
        let sealed = signed.seal(carrier, (date, date), [&keys[0].key; 2], &mut rng());
        post::open(bea.account, &sealed.unwrap(), &keys).is_ok()
    });
}

#[test]
fn a_reader_tries_at_most_four_entries_of_a_reordered_block() {
    let people = Vec::from_iter((0..8).map(|at| person(&at.to_string())));
    let to = Vec::from_iter(people.iter().map(|one| {
        let public = device::public_key(&one.secret).unwrap();
        (one.account, public, Key([3; 32]))
    }));
    let mut block = prekey::seal_pairs(ACCOUNT, &to, &mut rng()).unwrap();
    let entry_bytes = (block.len() - 1) / people.len();
    let reader = &people[0];
    let mut found = 0;
    for _ in &people {
        let keys = prekey::open_pairs(&block, ACCOUNT, reader.account, &reader.secret);
        found += keys.unwrap().len();
        block[1..].rotate_left(entry_bytes);
    }
    assert!((1..=4).contains(&found), "{found}");
}

#[test]
fn limits_that_the_node_applies() {
    assert_eq!(chat::SMALL_FILE, 16_777_216);
    assert_eq!(contact::MEMORY_KIB, 262_144);
}
