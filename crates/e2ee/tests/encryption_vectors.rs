//! Makes `spec/vectors/encryption.json`. The expected verdicts are written out here.

use std::{io::Read, path::Path};

use ourspace_e2ee::{
    Key, Rng,
    device::{DeviceKey, public_key},
    envelope,
    file::Encryptor,
    file::FileKey,
    message::{AudienceId, Group, Membership, Message, Status},
    pair,
    post::{Post, relay_id},
};
use ourspace_protocol::{
    carrier::{Carrier, REQUEST},
    dag::{Cid, Codec},
    feed::model::{Attachment, File, Item, ItemId, Kind},
    hash::keccak256,
};
use ourspace_testkit::{signing::NOW, vectors::Hex};
use ourspace_wallet::SecretKey;
use serde_json::{Value, json};

use crate::{
    judge::{Input, Reading, hex},
    samples::{ID, Person, audience_key, person, plain, reply, rng},
};

const PAIR: Key = Key([2; 32]);
const OLD: Key = Key([3; 32]);
const NEW: Key = Key([4; 32]);

/// Ada's feed, as Bea reads it.
struct Vectors {
    ada: Person,
    bea: Person,
    rng: Rng,
    all: Vec<Value>,
}

fn carrier(payload: Vec<u8>) -> Item {
    Carrier::new(payload).to_item(ID, NOW, NOW).unwrap()
}

fn changed(item: &Item, change: impl FnOnce(&mut Vec<u8>)) -> Item {
    let mut carrier = Carrier::read(item).unwrap();
    change(&mut carrier.payload);
    carrier.to_item(item.id, item.date, item.written()).unwrap()
}

fn flipped(item: &Item, from_end: usize) -> Item {
    changed(item, |payload| {
        *payload.iter_mut().rev().nth(from_end).unwrap() ^= 1
    })
}

impl Vectors {
    fn add(&mut self, name: &str, verdict: &str, input: &Input) {
        let (found, decoded) = input.judge();
        assert_eq!(found, verdict, "{name}");
        self.all
            .push(json!({ "name": name, "verdict": verdict, "input": input, "decoded": decoded }));
    }

    fn read_with(
        &mut self,
        name: &str,
        verdict: &str,
        item: &Item,
        change: impl FnOnce(&mut Reading),
    ) {
        let mut reading = Reading {
            account: self.ada.account,
            item: item.clone(),
            reader: self.bea.account,
            secret_keys: vec![hex(&self.bea.secret)],
            pair_keys: vec![hex(&PAIR)],
            audience_keys: vec![hex(&NEW), hex(&OLD)],
        };
        change(&mut reading);
        self.add(name, verdict, &Input::Carrier(reading));
    }

    fn read(&mut self, name: &str, verdict: &str, item: &Item) {
        self.read_with(name, verdict, item, |_| {});
    }

    fn in_another_feed(&mut self, name: &str, verdict: &str, item: &Item) {
        self.read_with(name, verdict, item, |reading| {
            reading.account = person("cy").account
        });
    }

    fn device_keys(&mut self) {
        let sign = |by: &Person| {
            carrier(DeviceKey::sign(&self.ada.secret, &self.ada.grant, &by.device, NOW).unwrap())
        };
        let key = sign(&self.ada);
        let forged = sign(&self.bea);
        self.read("device key", "valid", &key);
        self.read("device key signed by another device", "signature", &forged);
        self.read(
            "device key with a changed X25519 key",
            "signature",
            &flipped(&key, 80),
        );
        self.read(
            "device key with a trailing byte",
            "format",
            &changed(&key, |payload| payload.push(0)),
        );
        self.in_another_feed("device key in another feed", "signature", &key);
        let mut broken = key;
        broken.more.insert("p0".to_owned(), "not Base64".to_owned());
        self.read("carrier that is not Base64", "format", &broken);
    }

    fn pair_keys(&mut self) {
        let to = [(self.bea.account, public_key(&self.bea.secret).unwrap())];
        let block = carrier(pair::seal(self.ada.account, &to, &mut self.rng).unwrap().1);
        self.read("pair keys", "valid", &block);
        self.in_another_feed("pair keys in another feed open nothing", "valid", &block);
        self.read(
            "truncated pair keys",
            "format",
            &changed(&block, |payload| payload.truncate(1200)),
        );
    }

    fn message(&self) -> Message {
        let own = self.ada.account;
        let account = self.bea.account;
        let id = AudienceId([9; 16]);
        let mut message = Message {
            keys: vec![audience_key(own, 3)],
            statuses: vec![Status {
                account: own,
                since: NOW,
                ack: NOW - 1,
                active: true,
            }],
            groups: vec![Group {
                id,
                name: "Família".to_owned(),
                deleted: false,
                changed: NOW,
            }],
            ..Message::default()
        };
        let devices = vec![self.ada.device.address()];
        message.memberships.push(Membership {
            audience: id,
            account,
            active: true,
            history: false,
            since: NOW,
            changed: NOW,
            ended: 0,
            devices,
        });
        message
    }

    fn envelopes(&mut self) {
        let own = self.ada.account;
        let mut message = self.message();
        let mut seal = |message: &Message| {
            carrier(
                envelope::seal(
                    message,
                    &[OLD, PAIR],
                    (own, ID),
                    &self.ada.device,
                    &mut self.rng,
                )
                .unwrap(),
            )
        };
        let sealed = seal(&message);
        message.groups[0].name = "two\nlines".to_owned();
        let invalid = seal(&message);
        self.read("envelope", "valid", &sealed);
        self.read_with(
            "envelope without a slot for the reader",
            "locked",
            &sealed,
            |reading| reading.pair_keys = vec![hex(&NEW)],
        );
        self.read(
            "envelope with a changed body",
            "authentication",
            &flipped(&sealed, 100),
        );
        self.read(
            "envelope under another ID",
            "authentication",
            &Item {
                id: ItemId([1; 10]),
                ..sealed.clone()
            },
        );
        self.read(
            "envelope with 17 slots",
            "format",
            &changed(&sealed, |payload| payload[18] = 17),
        );
        self.read(
            "envelope without a body",
            "format",
            &changed(&sealed, |payload| payload.truncate(19 + 16 * 56)),
        );
        self.read("envelope with an invalid group name", "content", &invalid);
    }

    fn seal(&mut self, post: &Post, id: ItemId, keys: [&Key; 2]) -> Item {
        post.seal(
            (self.ada.account, id),
            (NOW, post.item.written()),
            keys,
            &mut self.rng,
        )
        .unwrap()
    }

    fn post_with_a_file() -> Post {
        let mut post = plain(Item::new(ID, NOW, "Only for friends 🔒"));
        let path = format!("media/2025/11/{}.png", Cid::of(Codec::Raw, b"a name"));
        let file = File {
            path: path.clone(),
            size: 70_000,
            mime: "image/png".to_owned(),
            pixels: Some((4, 3)),
        };
        post.item.attachments.push(Attachment::new(file, "A cat"));
        post.files.insert(
            path,
            FileKey {
                cid: Cid::of(Codec::Raw, b"a ciphertext"),
                key: PAIR,
            },
        );
        post
    }

    fn posts(&mut self) {
        let post = Self::post_with_a_file();
        let sealed = self.seal(&post, ID, [&OLD, &OLD]);
        self.read("post with a file", "valid", &sealed);
        self.read_with("post for another audience", "locked", &sealed, |reading| {
            reading.audience_keys.truncate(1)
        });
        self.read(
            "post with a changed body",
            "authentication",
            &flipped(&sealed, 0),
        );
        self.read(
            "truncated post",
            "authentication",
            &changed(&sealed, |payload| payload.truncate(500)),
        );
        self.read(
            "post without a body",
            "format",
            &changed(&sealed, |payload| payload.truncate(40)),
        );
        self.read(
            "oversized post",
            "format",
            &changed(&sealed, |payload| payload.resize(33 + 40_977, 0)),
        );
        self.read(
            "post under another ID",
            "authentication",
            &Item {
                id: ItemId([1; 10]),
                ..sealed.clone()
            },
        );
        self.read(
            "post replayed as a newer version",
            "authentication",
            &Item {
                written: Some(NOW + 1),
                ..sealed.clone()
            },
        );
        self.in_another_feed("post in another feed", "authentication", &sealed);
        let mut unlisted = sealed;
        unlisted.more.remove("f0");
        self.read("post whose file is not listed", "content", &unlisted);
        let misplaced = self.seal(&post, ItemId([1; 10]), [&OLD, &OLD]);
        self.read(
            "post with another ID than its carrier",
            "content",
            &misplaced,
        );
        self.edits(post);
    }

    fn edits(&mut self, mut post: Post) {
        (post.item.edits, post.item.written) = (1, Some(NOW + 5));
        let edit = self.seal(&post, ID, [&NEW, &OLD]);
        self.read("edit", "valid", &edit);
        self.read_with("edit, for a removed friend", "locked", &edit, |reading| {
            drop(reading.audience_keys.remove(0))
        });
        self.read_with(
            "edit, for a friend without history",
            "locked",
            &edit,
            |reading| reading.audience_keys.truncate(1),
        );
    }

    fn replies(&mut self) {
        let cy = person("cy");
        let root = (self.ada.account, ID);
        let mut post = reply(&cy, root);
        let id = relay_id(&OLD, (cy.account, post.item.id));
        let mut check = |name: &str, verdict: &str, post: &Post, id: ItemId| {
            let sealed = self.seal(post, id, [&NEW, &OLD]);
            self.read(name, verdict, &sealed);
        };
        check("relayed reply", "valid", &post, id);
        check("relay under another ID", "content", &post, ID);
        check(
            "relay of a reply in another account's thread",
            "content",
            &reply(&cy, (person("bea").account, ID)),
            id,
        );
        let mut own = reply(&person("ada"), (person("bea").account, ID));
        check("reply to the reader's post", "valid", &own, own.item.id);
        own.proof = None;
        check(
            "reply to the reader's post without a proof",
            "content",
            &own,
            own.item.id,
        );
        (own.item.kind, own.item.text) = (Kind::Repost, String::new());
        check("repost", "content", &own, own.item.id);
        post.item.text = "Words that were never written".to_owned();
        check("relay with a changed text", "signature", &post, id);
    }

    fn files(&mut self) {
        let plaintext: Vec<u8> = (0..66_000_u32).map(|at| (at % 251) as u8).collect();
        let encrypt = |size: usize| {
            let mut ciphertext = Vec::new();
            Encryptor::new(&plaintext[..size], PAIR)
                .read_to_end(&mut ciphertext)
                .unwrap();
            ciphertext
        };
        let mut add = |name: &str, verdict: &str, size: u64, ciphertext: Vec<u8>| {
            self.add(
                name,
                verdict,
                &Input::File {
                    key: hex(&PAIR),
                    size,
                    ciphertext: Hex(ciphertext),
                },
            );
        };
        add("file of two chunks", "valid", 66_000, encrypt(66_000));
        let mut small = encrypt(5);
        add("file of five bytes", "valid", 5, small.clone());
        add("truncated file", "format", 5, small[1..].to_vec());
        small[4_000] ^= 1;
        add("file with changed padding", "authentication", 5, small);
    }

    fn request(&mut self) {
        let secret = keccak256(b"ourspace test key: bea's device");
        let device = SecretKey::from_bytes(&secret).unwrap();
        let sender = SecretKey::from_bytes(&[5; 32]).unwrap();
        let public = |key: &SecretKey| key.sign_digest(&[1; 32]).public_key(&[1; 32]).unwrap();
        let key = envelope::request_key(
            &sender.agree(&public(&device)).unwrap(),
            sender.address(),
            device.address(),
        );
        let message = Message {
            statuses: vec![Status {
                account: self.ada.account,
                since: NOW,
                ack: 0,
                active: true,
            }],
            device_key: DeviceKey::sign(&self.ada.secret, &self.ada.grant, &self.ada.device, NOW)
                .unwrap(),
            name: "Ada".to_owned(),
            ..Message::default()
        };
        let place = (self.bea.account, REQUEST);
        let payload =
            envelope::seal(&message, &[key], place, &self.ada.device, &mut self.rng).unwrap();
        let mut item = Item::new(
            REQUEST,
            NOW,
            "Someone sent you a friend request. Update OurSpace to see it.",
        );
        item.labels.mentions.push(self.bea.account);
        item.more = Carrier::new(payload).to_more().unwrap();
        for (name, verdict, reader, secret) in [
            ("friend request", "valid", self.bea.account, secret),
            (
                "friend request for another device",
                "locked",
                self.bea.account,
                [6; 32],
            ),
            (
                "friend request moved to another account",
                "authentication",
                self.ada.account,
                secret,
            ),
        ] {
            let device_secret = Hex(secret.to_vec());
            let sender_key = Hex(public(&sender).to_vec());
            self.add(
                name,
                verdict,
                &Input::Request {
                    item: item.clone(),
                    reader,
                    device_secret,
                    sender_key,
                },
            );
        }
    }
}

#[test]
fn the_published_vectors_are_current() {
    let mut vectors = Vectors {
        ada: person("ada"),
        bea: person("bea"),
        rng: rng(),
        all: Vec::new(),
    };
    vectors.device_keys();
    vectors.pair_keys();
    vectors.envelopes();
    vectors.posts();
    vectors.replies();
    vectors.files();
    vectors.request();
    let lines: Vec<String> = vectors.all.iter().map(Value::to_string).collect();
    let made = format!("[\n{}\n]\n", lines.join(",\n"));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/vectors/encryption.json");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &made).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == made,
        "run with UPDATE=1"
    );
    assert_eq!(REQUEST.to_string(), "mzzgszlomqwxezlr");
}
