//! Makes and checks `spec/vectors/chats.json`.

use std::path::Path;

use ourspace_e2ee::{
    Invalid, Key,
    chat::MessageId,
    device,
    group::{Entry, GroupId, Operation, Roster},
    message::More,
    prekey,
};
use ourspace_protocol::{
    grant::Grant,
    signature::Scheme,
    succession::{Succession, claim, successor_hash},
};
use ourspace_testkit::{
    signing::{NOW, TestKey, sign_grant, sign_group_entry, sign_succession},
    vectors::Hex,
};
use serde_json::{Value, json};

use crate::{
    judge::hex,
    link_vectors,
    samples::{Person, person, rng},
};

pub(crate) const SALT: MessageId = MessageId([5; 16]);

pub(crate) fn vector(
    name: &str,
    verdict: &str,
    input: &Value,
    result: Result<Value, Invalid>,
) -> Value {
    assert_eq!(
        result
            .as_ref()
            .map_or_else(|error| error.name(), |_| "valid"),
        verdict,
        "{name}"
    );
    json!({ "name": name, "verdict": verdict, "input": input, "decoded": result.ok() })
}

/// Changes a bit of the signed content, which comes before the date and the signature.
fn tampered(mut payload: Vec<u8>) -> Vec<u8> {
    let at = payload.len() - 80;
    payload[at] ^= 1;
    payload
}

fn keys(all: &mut Vec<Value>) {
    let [ada, bea] = ["ada", "bea"].map(person);
    let signed = prekey::sign(&ada.secret, 3, (&ada.grant, &ada.device)).unwrap();
    let mut relabeled = device::DeviceKey::sign(&ada.secret, &ada.grant, &ada.device, 3).unwrap();
    relabeled[0] = prekey::TYPE;
    for ((name, verdict), payload) in [
        (("prekey", "valid"), signed.clone()),
        (("truncated prekey", "format"), signed[..99].to_vec()),
        (("changed prekey", "signature"), tampered(signed)),
        (("device key as a prekey", "signature"), relabeled),
    ] {
        let result = prekey::verify(&payload).map(|key| json!({ "account": key.account, "device": key.device, "serial": key.created, "public_key": Hex(key.public) }));
        all.push(vector(
            name,
            verdict,
            &json!({ "kind": "prekey", "bytes": Hex(payload) }),
            result,
        ));
    }
    let to = [(
        bea.account,
        device::public_key(&bea.secret).unwrap(),
        Key([9; 32]),
    )];
    let block = prekey::seal_pairs(ada.account, &to, &mut rng()).unwrap();
    for (name, author, count) in [
        ("chat pair keys", ada.account, 1),
        ("chat pair keys copied to another feed", bea.account, 0),
    ] {
        let opened: Vec<_> = prekey::open_pairs(&block, author, bea.account, &bea.secret)
            .unwrap()
            .iter()
            .map(hex)
            .collect();
        assert_eq!(opened.len(), count);
        let input = json!({ "kind": "chat_pair_keys", "bytes": Hex(block.clone()), "account": author, "reader": bea.account, "secret_key": hex(&bea.secret) });
        all.push(vector(
            name,
            "valid",
            &input,
            Ok(json!({ "pair_keys": opened })),
        ));
    }
}

fn extensions(all: &mut Vec<Value>) {
    for ((name, verdict), details) in [
        (
            ("reply with a timer", "valid"),
            json!({ "reply_to": SALT, "timer": 30 }),
        ),
        (
            ("unknown event", "valid"),
            json!({ "event": { "type": "pin" } }),
        ),
        (
            ("timer of a year", "content"),
            json!({ "timer": 31_536_000 }),
        ),
        (
            ("empty edit", "content"),
            json!({ "event": { "type": "edit", "target": SALT, "text": "" } }),
        ),
    ] {
        all.push(extension(
            name,
            verdict,
            &json!({ "details": [[SALT, details]] }),
        ));
    }
}

fn extension(name: &str, verdict: &str, more: &Value) -> Value {
    let parsed = serde_json::from_value(more.clone())
        .ok()
        .filter(More::is_valid);
    vector(
        name,
        verdict,
        &json!({ "kind": "extension", "more": more }),
        parsed.map(|_| json!({})).ok_or(Invalid::Content),
    )
}

fn signals(all: &mut Vec<Value>) {
    let tracks = json!({ "audio": true, "video": false });
    let offer = |sdp: &str| json!({ "id": SALT, "date": NOW, "type": "offer", "tracks": tracks, "sdp": sdp });
    let device = person("bea").account;
    let active = json!({ "id": SALT, "date": NOW, "type": "active", "device": device, "tracks": tracks, "round": 1, "sdp": null });
    let end = json!({ "id": SALT, "date": NOW, "type": "end", "reason": "bored" });
    let unknown = json!({ "id": SALT, "date": NOW, "type": "hold" });
    for (name, verdict, calls) in [
        ("call offer", "valid", vec![offer("v=0\r\n")]),
        (
            "call offer without a description",
            "content",
            vec![offer("")],
        ),
        ("active call", "valid", vec![active]),
        ("call that ends for an unknown reason", "valid", vec![end]),
        (
            "eight unknown call signals",
            "valid",
            vec![unknown.clone(); 8],
        ),
        ("nine call signals", "content", vec![unknown; 9]),
    ] {
        all.push(extension(name, verdict, &json!({ "calls": calls })));
    }
}

pub(crate) fn sign_json(by: &Person, date: u64, json: &Value) -> Vec<u8> {
    sign_group_entry(json, date, &by.grant, &by.device)
}

pub(crate) fn sign(
    by: &Person,
    seq: u32,
    under: Option<MessageId>,
    operation: impl serde::Serialize,
) -> Vec<u8> {
    let group = GroupId::new(person("ada").account, SALT);
    let mut json = json!({ "group": group, "seq": seq, "body": { "operation": operation } });
    if under.is_some() {
        json["under"] = json!(under);
    }
    sign_json(by, NOW + u64::from(seq), &json)
}

fn entries(all: &mut Vec<Value>) {
    let [ada, bea] = ["ada", "bea"].map(person);
    let create = Operation::Create { salt: SALT };
    let forger = Person {
        grant: ada.grant.clone(),
        ..person("bea")
    };
    let two_lines = Operation::Name {
        name: "a\nb".to_owned(),
    };
    for (name, verdict, by, operation) in [
        ("creation", "valid", &ada, &create),
        ("creation of another's group", "content", &bea, &create),
        (
            "creation with another's grant",
            "signature",
            &forger,
            &create,
        ),
        ("name of two lines", "content", &ada, &two_lines),
    ] {
        all.push(entry(name, verdict, sign(by, 0, None, operation)));
    }
}

pub(crate) fn entry(name: &str, verdict: &str, payload: Vec<u8>) -> Value {
    let result = Entry::verify(&payload).map(|one| json!({ "id": one.signed.id, "author": one.signed.author, "device": one.device, "date": one.signed.date, "operation": one.signed.operation }));
    vector(
        name,
        verdict,
        &json!({ "kind": "entry", "bytes": Hex(payload) }),
        result,
    )
}

/// Retires an account whose grant commits to the key named "heir".
fn retirement(name: &str, successor: &str) -> Operation {
    let old = person(name);
    let salt = [7; 32];
    let grant = Grant {
        successor_hash: successor_hash(&TestKey::named("heir").address(), &salt),
        ..old.grant.grant
    };
    let key = TestKey::named(successor);
    let statement = Succession {
        account: old.account,
        successor: key.address(),
        salt,
        timestamp: NOW,
    };
    Operation::Retire {
        account: old.account,
        round: 1,
        proof: claim(
            &sign_succession(statement, Scheme::TypedData, &key),
            Some(&sign_grant(grant, &TestKey::named(name))),
        ),
    }
}

/// A history, with a vector after some of its steps.
pub(crate) struct History<'a>(pub(crate) Vec<Vec<u8>>, pub(crate) &'a mut Vec<Value>);

impl History<'_> {
    pub(crate) fn act(
        &mut self,
        by: &Person,
        under: Option<MessageId>,
        operation: Operation,
    ) -> MessageId {
        self.0
            .insert(0, sign(by, self.0.len() as u32, under, operation));
        Entry::verify(&self.0[0]).unwrap().signed.id
    }

    /// The roster, which must have these members. The owner comes first.
    pub(crate) fn roster(&self, name: &str, expected: &[&Person]) -> Roster {
        let roster = Roster::of(&Vec::from_iter(
            self.0.iter().map(|one| Entry::verify(one).unwrap().signed),
        ));
        assert!(
            roster.members.len() == expected.len()
                && expected
                    .iter()
                    .all(|one| roster.members.contains_key(&one.account)),
            "{name}"
        );
        assert_eq!(roster.owner, Some(expected[0].account), "{name}");
        roster
    }

    fn gives(&mut self, name: &str, expected: &[&Person]) {
        let roster = self.roster(name, expected);
        let members = roster.members.iter().map(|(account, one)| json!({ "account": account, "admin": roster.is_admin(*account), "joined": one.joined, "round": one.round, "date": one.date }));
        let decoded = json!({ "owner": roster.owner, "members": Vec::from_iter(members), "name": roster.name.map(|one| one.1) });
        let input =
            json!({ "kind": "roster", "entries": Vec::from_iter(self.0.iter().cloned().map(Hex)) });
        self.1.push(vector(name, "valid", &input, Ok(decoded)));
    }
}

fn rosters(mut history: History<'_>) {
    let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(person);
    let add = |one: &Person, round| Operation::Add {
        link: None,
        members: [(one.account, round)].into(),
    };
    let remove = |one: &Person, round| Operation::Remove {
        account: one.account,
        round,
    };
    history.act(&ada, None, Operation::Create { salt: SALT });
    history.act(&ada, None, add(&bea, 1));
    history.act(
        &bea,
        None,
        Operation::Join {
            round: 1,
            pass: None,
        },
    );
    history.act(&bea, None, add(&dan, 1));
    history.gives("only admins add", &[&ada, &bea]);
    let appointment = history.act(
        &ada,
        None,
        Operation::Appoint {
            account: bea.account,
        },
    );
    let under = Some(appointment);
    history.act(&ada, None, remove(&cy, 1));
    history.act(&bea, under, add(&cy, 1));
    history.act(&bea, under, remove(&ada, 0));
    history.gives(
        "a removal beats an addition, and the owner stays",
        &[&ada, &bea],
    );
    let keep = vec![history.act(&bea, under, add(&cy, 2))];
    history.act(&bea, under, add(&dan, 1));
    history.act(
        &bea,
        under,
        Operation::Name {
            name: "Family".to_owned(),
        },
    );
    history.gives("the next round adds back", &[&ada, &bea, &cy, &dan]);
    history.act(&ada, None, Operation::Dismiss { appointment, keep });
    history.act(&bea, None, remove(&bea, 1));
    history.gives("a dismissal voids what it does not keep", &[&ada, &cy]);
}

fn owners(mut history: History<'_>) {
    let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(person);
    let transfer = |to: &Person| Operation::Transfer {
        term: 0,
        account: to.account,
        keep: Vec::new(),
    };
    let claim = Operation::Claim {
        term: 1,
        keep: Vec::new(),
    };
    history.act(&ada, None, Operation::Create { salt: SALT });
    for one in [&bea, &cy, &dan] {
        history.act(
            &ada,
            None,
            Operation::Add {
                link: None,
                members: [(one.account, 1)].into(),
            },
        );
        history.act(
            one,
            None,
            Operation::Join {
                round: 1,
                pass: None,
            },
        );
    }
    history.act(&ada, None, transfer(&bea));
    history.act(&ada, None, transfer(&dan));
    history.act(
        &ada,
        None,
        Operation::Appoint {
            account: dan.account,
        },
    );
    history.gives(
        "the earlier of two transfers wins",
        &[&bea, &ada, &cy, &dan],
    );
    history.act(&dan, None, claim.clone());
    history.gives(
        "a claim waits while the owner is there",
        &[&bea, &ada, &cy, &dan],
    );
    history.act(&dan, None, retirement("bea", "heir"));
    history.gives(
        "a claim counts once the owner is retired",
        &[&dan, &ada, &cy],
    );
    history.act(&cy, None, claim);
    history.gives("the senior claimant wins", &[&cy, &ada, &dan]);
    for (name, verdict, successor) in [
        ("retirement", "valid", "heir"),
        ("retirement to a stranger", "content", "thief"),
    ] {
        history.1.push(entry(
            name,
            verdict,
            sign(&dan, 0, None, retirement("bea", successor)),
        ));
    }
}

#[test]
fn the_published_vectors_are_current() {
    let mut all = Vec::new();
    keys(&mut all);
    extensions(&mut all);
    signals(&mut all);
    entries(&mut all);
    rosters(History(Vec::new(), &mut all));

    owners(History(Vec::new(), &mut all));
    link_vectors::add(&mut all);
    let made = format!(
        "[\n{}\n]\n",
        Vec::from_iter(all.iter().map(Value::to_string)).join(",\n")
    );
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/vectors/chats.json");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &made).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == made,
        "run with UPDATE=1"
    );
}
