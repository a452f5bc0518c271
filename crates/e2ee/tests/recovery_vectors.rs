//! Makes `spec/vectors/recovery.json` and `messages.json`. The expected verdicts are written out here.

use std::path::Path;

use ourspace_e2ee::{
    Invalid, Key,
    chat::{self, Batch, DirectMessage, MessageId},
    device::{ToxDevice, public_key},
    envelope,
    message::{Message, Packet},
    share::{self, Share},
    vault,
};
use ourspace_protocol::{
    eip712::TypedData as _,
    grant::Grant,
    signature::Scheme,
    succession::{self, SignedSuccession, Succession},
    tox::ToxId,
};
use ourspace_testkit::{
    signing::{NOW, TestKey, sign_grant},
    vectors::Hex,
};
use ourspace_wallet::{Mnemonic, SecretKey, successor::Successor};
use serde_json::{Value, json};

use crate::samples::{ID, person, rng};

const PHRASE: &str = "legal winner thank year wave sausage worth useful legal winner thank yellow";

#[derive(Default)]
struct Vectors(Vec<Value>);

fn hex(bytes: &[u8]) -> Hex {
    Hex(bytes.to_vec())
}

impl Vectors {
    fn add(&mut self, name: &str, verdict: &str, input: &Value, judged: Result<Value, Invalid>) {
        let found = judged.as_ref().map_or_else(
            |error| format!("{error:?}").to_lowercase(),
            |_| "valid".to_owned(),
        );
        assert_eq!(found, verdict, "{name}");
        self.0.push(
            json!({ "name": name, "verdict": verdict, "input": input, "decoded": judged.ok() }),
        );
    }

    fn compare(self, name: &str) {
        let lines: Vec<String> = self.0.iter().map(Value::to_string).collect();
        let made = format!("[\n{}\n]\n", lines.join(",\n"));
        let path = Path::new(env!("CARGO_MANIFEST_DIR"))
            .join("../../spec/vectors")
            .join(name);
        if std::env::var_os("UPDATE").is_some() {
            std::fs::write(&path, &made).unwrap();
        }
        assert!(
            std::fs::read_to_string(path).unwrap() == made,
            "run with UPDATE=1"
        );
    }

    fn claims(&mut self, key: &SecretKey) {
        let ada = person("ada");
        let successor = Successor::of(key);
        let grant = sign_grant(
            Grant {
                successor_hash: successor.hash(),
                ..ada.grant.grant
            },
            &TestKey::named("ada"),
        );
        let succession = Succession {
            account: ada.account,
            successor: key.address(),
            salt: successor.salt,
            timestamp: NOW,
        };
        let scheme = Scheme::TypedData;
        let signature = key.sign_digest(&succession.signing_hash(Scheme::TypedData));
        let statement = SignedSuccession {
            succession,
            scheme,
            signature,
        };
        let full = succession::claim(&statement, Some(&grant));
        for ((name, verdict), bytes) in [
            (("claim", "valid"), full.clone()),
            (
                ("claim without a grant", "valid"),
                succession::claim(&statement, None),
            ),
            (
                ("claim with a trailing byte", "format"),
                [&full[..], &[0]].concat(),
            ),
        ] {
            let read = succession::read_claim(&bytes).map_err(|_| Invalid::Format).map(|(statement, grant)| {
                json!({ "statement": hex(&statement.to_bytes()), "grant": grant.map(|one| hex(&one.to_bytes())), "list": hex(&succession::pack(std::slice::from_ref(&bytes))) })
            });
            self.add(
                name,
                verdict,
                &json!({ "kind": "claim", "bytes": hex(&bytes) }),
                read,
            );
        }
    }

    fn vault(&mut self, key: &SecretKey) {
        let root = Key(*key.derive(vault::ROOT_LABEL));
        let account = key.address();
        for epoch in [0, 1] {
            let secret = vault::secret(&root, epoch);
            let decoded = json!({ "root": hex(&root.0), "secret_key": hex(&secret.0), "public_key": hex(&public_key(&secret).unwrap()) });
            self.add(
                &format!("vault key of epoch {epoch}"),
                "valid",
                &json!({ "kind": "vault_key", "phrase": PHRASE, "epoch": epoch }),
                Ok(decoded),
            );
        }
        let on = vault::sign(&vault::secret(&root, 1), 1, key).unwrap();
        for ((name, verdict), account, payload) in [
            (("vault that is on", "valid"), account, &on[..]),
            (("vault that is off", "valid"), account, &[vault::TYPE]),
            (
                ("vault in another feed", "signature"),
                person("ada").account,
                &on,
            ),
            (("truncated vault", "format"), account, &on[..on.len() - 1]),
        ] {
            let read = vault::verify(account, payload)
                .map(|key| json!({ "epoch": key.map(|key| key.epoch) }));
            self.add(
                name,
                verdict,
                &json!({ "kind": "vault", "account": account, "payload": hex(payload) }),
                read,
            );
        }
    }

    fn shares(&mut self, phrase: &Mnemonic) {
        let ada = person("ada");
        let bea = person("bea");
        let mut rng = rng();
        let commitment = Successor::of(&phrase.account_key().unwrap()).hash();
        let shares = share::split(
            (ada.account, &commitment),
            phrase.entropy(),
            (2, 3),
            &mut rng,
        )
        .unwrap();
        let codes: Vec<String> = shares.iter().map(Share::code).collect();
        for ((name, verdict), codes) in [
            (
                ("the first two codes", "valid"),
                [codes[0].clone(), codes[1].clone()],
            ),
            (
                ("codes in capitals and with spaces", "valid"),
                [codes[2].to_uppercase(), codes[0].replace('-', " ")],
            ),
            (
                ("a truncated code", "format"),
                [codes[0].clone(), codes[1][..90].to_owned()],
            ),
        ] {
            let parsed: Result<Vec<Share>, _> = codes.iter().map(|code| code.parse()).collect();
            let combined = parsed.map(|all| {
                assert_eq!(*share::combine(&[&all[0], &all[1]]).unwrap(), phrase.entropy());
                json!({ "account": all[0].account, "threshold": all[0].threshold, "commitment": hex(&commitment), "phrase": PHRASE })
            });
            self.add(
                name,
                verdict,
                &json!({ "kind": "codes", "codes": codes }),
                combined,
            );
        }
        let sealed = share::seal(
            &[(&shares[0], bea.account, public_key(&bea.secret).unwrap())],
            &mut rng,
        )
        .unwrap();
        for (name, account, count) in [
            ("sealed share", ada.account, 1),
            ("sealed share in another feed opens nothing", bea.account, 0),
        ] {
            let opened = share::open(
                &sealed,
                (account, bea.account),
                std::slice::from_ref(&bea.secret),
            )
            .unwrap();
            assert_eq!(opened.len(), count);
            let input = json!({ "kind": "shares", "account": account, "reader": bea.account, "secret_key": hex(&bea.secret.0), "payload": hex(&sealed) });
            self.add(name, "valid", &input, Ok(json!({ "codes": opened })));
        }
    }

    fn tox_ids(&mut self) {
        let ada = person("ada");
        let mut bytes = [7; 38];
        bytes[36..].fill(0);
        let sign = |by: &TestKey| {
            ToxDevice::sign(ToxId::from_bytes(&bytes).unwrap(), &ada.grant, by, NOW).unwrap()
        };
        for ((name, verdict), payload) in [
            (("Tox ID", "valid"), sign(&ada.device)),
            (
                ("Tox ID signed by another device", "signature"),
                sign(&person("bea").device),
            ),
        ] {
            let read = ToxDevice::verify(&payload).map(|one| json!({ "account": one.account, "device": one.device, "created": one.created, "id": one.id }));
            self.add(
                name,
                verdict,
                &json!({ "kind": "tox_id", "payload": hex(&payload) }),
                read,
            );
        }
    }

    fn outboxes(&mut self, batch: &Batch) {
        let ada = person("ada");
        let pair = [Key([2; 32])];
        let mut rng = rng();
        // Feeds still hold outboxes that are padded to 4 KiB.
        let padded = |envelopes: &[Vec<u8>]| {
            let mut payload = chat::pack(envelopes);
            payload.resize(payload.len().next_multiple_of(4_096), 0);
            payload
        };
        let mut pack = |batch: Batch| {
            let message = Message {
                chat: Some(batch),
                ..Message::default()
            };
            padded(&[
                envelope::seal(&message, &pair, (ada.account, ID), &ada.device, &mut rng).unwrap(),
            ])
        };
        let full = pack(batch.clone());
        let mut empty = batch.clone();
        empty.messages[0].text.clear();
        for ((name, verdict), payload) in [
            (("outbox", "valid"), full.clone()),
            (("empty outbox", "valid"), padded(&[])),
            (("truncated outbox", "format"), full[..100].to_vec()),
            (("outbox with an empty message", "content"), pack(empty)),
        ] {
            let open = |one| {
                Ok(envelope::open(one, &pair, (ada.account, ID))?.map(|(message, _)| message.chat))
            };
            let read = chat::unpack(&payload).and_then(|all| {
                all.into_iter()
                    .map(open)
                    .collect::<Result<Vec<_>, Invalid>>()
            });
            let input = json!({ "kind": "outbox", "account": ada.account, "id": ID, "pair_key": hex(&pair[0].0), "payload": hex(&payload) });
            self.add(
                name,
                verdict,
                &input,
                read.map(|batches| json!({ "batches": batches })),
            );
        }
    }
}

#[test]
fn the_recovery_vectors_are_current() {
    let mut vectors = Vectors::default();
    let phrase = Mnemonic::parse(PHRASE).unwrap();
    let key = phrase.account_key().unwrap();
    vectors.claims(&key);
    vectors.vault(&key);
    vectors.shares(&phrase);
    vectors.compare("recovery.json");
}

#[test]
fn the_message_vectors_are_current() {
    let mut vectors = Vectors::default();
    let from = person("ada").account;
    let to = person("bea").account;
    let message = |id, date, text: &str| DirectMessage {
        id: MessageId([id; 16]),
        from,
        to,
        date,
        text: text.to_owned(),
        file: None,
    };
    let messages = vec![
        message(1, NOW + 86_400_001, "third"),
        message(9, NOW, "second"),
        message(2, NOW, "first 👋"),
    ];
    let batch = Batch {
        messages,
        acks: vec![MessageId([3; 16])],
    };
    vectors.tox_ids();
    vectors.outboxes(&batch);
    let packet = serde_json::to_string(&Packet {
        chat: batch.clone(),
        ..Packet::new(from)
    })
    .unwrap();
    for ((name, verdict), text) in [
        (("packet", "valid"), packet.clone()),
        (
            ("packet with an unknown field", "valid"),
            packet.replacen('{', r#"{"later":1,"#, 1),
        ),
        (("packet without an account", "format"), "{}".to_owned()),
    ] {
        let read = serde_json::from_str::<Packet>(&text)
            .map(|one| json!(one))
            .map_err(|_| Invalid::Format);
        vectors.add(
            name,
            verdict,
            &json!({ "kind": "packet", "text": text }),
            read,
        );
    }
    let order = json!({ "texts": ["first 👋", "second", "third"] });
    vectors.add(
        "a date in the future keeps its place",
        "valid",
        &json!({ "kind": "order", "now": NOW, "messages": batch.messages }),
        Ok(order),
    );
    vectors.compare("messages.json");
}
