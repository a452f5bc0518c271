//! Makes and checks `spec/vectors/communities.json`.

use std::path::Path;

use ourspace_e2ee::{
    chat::MessageId,
    community::{
        Body, ChatLink, Community, Entry, FOUNDER, MAX_LISTED, Posting, Presence, Verdict,
        member_tag,
    },
};
use ourspace_protocol::feed::model::{Item, ItemId};
use ourspace_testkit::{
    communities::{Cast, Draft, SALT},
    random::Random,
    signing::NOW,
    vectors::Hex,
};
use serde_json::{Value, json};

use crate::chat_vectors::vector;

fn post(number: u8, date: u64) -> Body {
    let item = Box::new(Item::new(ItemId([number; 10]), date, "Grüße!"));
    Body::Item { item }
}

/// A vector's name, its verdict and its entry.
pub(crate) type Case = (&'static str, &'static str, Draft);

fn contents(cast: &Cast) -> Vec<Case> {
    let with_pass = |holder| {
        let mut draft = cast.draft(1, post(1, NOW));
        draft.content.pass = Some(cast.pass(holder, 0));
        draft
    };
    let admit = |count| {
        cast.draft(
            0,
            Body::Admit {
                members: vec![SALT; count],
            },
        )
    };
    let rules = |length| {
        cast.draft(
            0,
            Body::Rules {
                text: "x".repeat(length),
            },
        )
    };
    let chats = |name: &str| {
        let chat = ChatLink {
            name: name.to_owned(),
            link: "https://club.example/join#a".to_owned(),
        };
        cast.draft(0, Body::Chats { chats: vec![chat] })
    };
    let pins = |count| {
        cast.draft(
            0,
            Body::Pins {
                items: vec![(cast.accounts[1], ItemId([1; 10])); count],
            },
        )
    };
    vec![
        ("creation", "valid", cast.creation()),
        (
            "creation of another's community",
            "content",
            cast.draft(
                1,
                Body::Create {
                    no_history: false,
                    salt: SALT,
                    psk: None,
                },
            ),
        ),
        ("post with a pass", "valid", with_pass(1)),
        ("post with another's pass", "content", with_pass(2)),
        (
            "post with an impossible date",
            "content",
            cast.draft(1, post(1, 1 << 52)),
        ),
        ("800 admissions", "valid", admit(MAX_LISTED)),
        ("801 admissions", "content", admit(MAX_LISTED + 1)),
        ("rules of 8,001 bytes", "content", rules(8_001)),
        ("entry of more than 40,000 bytes", "format", rules(40_000)),
        ("chats", "valid", chats("Altos")),
        ("chat without a name", "content", chats("")),
        ("10 pins", "valid", pins(10)),
        ("11 pins", "content", pins(11)),
    ]
}

/// The entries that lead to a community: its holders, the uses of its links and its Join button.
fn entrances(cast: &Cast) -> Vec<Case> {
    let peer = "a".repeat(52);
    let holder = |end: &str| {
        let addresses = vec![format!("/dns4/club.example/tcp/443/wss/p2p/{end}")];
        cast.draft(
            1,
            Body::Holder {
                peer: peer.clone(),
                addresses,
            },
        )
    };
    let button = |url: &str| {
        let link = cast.pass(0, 0).link;
        let url = url.to_owned();
        cast.draft(0, Body::JoinButton { link, url })
    };
    let mut taken = cast.draft(2, Body::Use { tag: SALT });
    taken.content.pass = Some(cast.pass(2, 0));
    let signed_as = |name: &str| {
        let mut draft = cast.draft(1, post(1, NOW));
        draft.content.name = Some(name.to_owned());
        draft
    };
    vec![
        ("holder", "valid", holder(&peer)),
        (
            "holder with another's address",
            "content",
            holder(&"b".repeat(52)),
        ),
        ("use of a link", "valid", taken),
        (
            "join button",
            "valid",
            button("https://club.example/join#a"),
        ),
        (
            "join button of two lines",
            "content",
            button("https://club.example/\njoin"),
        ),
        ("post with its author's name", "valid", signed_as("Bea")),
        (
            "author's name of 321 bytes",
            "content",
            signed_as(&"x".repeat(321)),
        ),
    ]
}

pub(crate) fn entry_vector(case: &Case) -> Value {
    let (name, verdict, draft) = case;
    let payload = draft.sign();
    let result = Entry::verify(&payload)
        .map(|one| json!({ "id": one.id, "author": one.author, "epoch": one.epoch }));
    vector(
        name,
        verdict,
        &json!({ "kind": "entry", "bytes": Hex(payload) }),
        result,
    )
}

fn state_vector(name: &str, cast: &Cast, payloads: &[Vec<u8>]) -> Value {
    let entries = Vec::from_iter(payloads.iter().map(|one| Entry::verify(one).unwrap()));
    let state = Community::of(cast.id, &entries).unwrap();
    let mut appointments =
        Vec::from_iter(state.appointments.values().filter(|one| one.is_active()));
    appointments.sort_by_key(|one| one.rank);
    let items = state.items(&entries);
    let with = |wanted| {
        Vec::from_iter(
            items
                .values()
                .filter(|(.., verdict)| *verdict == wanted)
                .map(|(entry, ..)| entry.id),
        )
    };
    let decoded = json!({
        "name": state.name,
        "moderators": Vec::from_iter(appointments.iter().map(|one| one.account)),
        "links": Vec::from_iter(state.links.keys()),
        "banned": Vec::from_iter(state.bans.keys()),
        "members": Vec::from_iter(state.members(&entries)),
        "shown": with(Verdict::Shown),
        "held": with(Verdict::Held),
    });
    let input = json!({ "kind": "community", "id": cast.id, "entries": Vec::from_iter(payloads.iter().rev().cloned().map(Hex)) });
    vector(name, "valid", &input, Ok(decoded))
}

#[derive(Clone, Copy)]
struct Moderator {
    person: usize,
    appointment: MessageId,
}

const FIRST: Moderator = Moderator {
    person: 0,
    appointment: FOUNDER,
};

/// A history whose outcome is written out.
struct Story<'a> {
    cast: &'a Cast,
    payloads: Vec<Vec<u8>>,
}

impl<'a> Story<'a> {
    fn new(cast: &'a Cast) -> Self {
        let payloads = vec![cast.creation().sign()];
        Self { cast, payloads }
    }

    fn add(&mut self, person: usize, body: Body, change: impl FnOnce(&mut Draft)) -> MessageId {
        let mut draft = self.cast.draft(person, body);
        draft.date += self.payloads.len() as u64;
        change(&mut draft);
        let payload = draft.sign();
        let id = Entry::verify(&payload).unwrap().id;
        self.payloads.push(payload);
        id
    }

    fn decide(&mut self, by: Moderator, body: Body) -> MessageId {
        self.add(by.person, body, |draft| {
            draft.content.under = Some(by.appointment)
        })
    }

    fn appoint(&mut self, by: Moderator, person: usize) -> Moderator {
        let account = self.cast.accounts[person];
        Moderator {
            person,
            appointment: self.decide(by, Body::Appoint { account }),
        }
    }

    /// Signs an entry with the pass of a link.
    fn write(&mut self, person: usize, link: usize, body: Body) -> MessageId {
        let pass = Some(self.cast.pass(person, link));
        self.add(person, body, |draft| {
            (draft.content.pass, draft.content.salt) = (pass, Some(SALT))
        })
    }

    /// The vector of the state, which must have these moderators in order of seniority, and show these entries.
    fn gives(&self, name: &str, moderators: &[usize], shown: &[MessageId]) -> Value {
        let vector = state_vector(name, self.cast, &self.payloads);
        let moderators = Vec::from_iter(moderators.iter().map(|one| self.cast.accounts[*one]));
        assert_eq!(vector["decoded"]["moderators"], json!(moderators), "{name}");
        let mut actual: Vec<MessageId> =
            serde_json::from_value(vector["decoded"]["shown"].clone()).unwrap();
        let mut expected = shown.to_vec();
        actual.sort();
        expected.sort();
        assert_eq!(actual, expected, "{name}");
        vector
    }
}

fn succession(cast: &Cast) -> Value {
    let mut story = Story::new(cast);
    let dismiss = |whom: Moderator, keep: &[MessageId]| Body::Dismiss {
        appointment: whom.appointment,
        keep: keep.to_vec(),
    };
    let [bea, cy] = [1, 2].map(|person| story.appoint(FIRST, person));
    // The founder is gone from here on.
    let dan = story.appoint(cy, 3);
    let link = story.decide(cy, cast.link(0, false));
    let first = story.write(4, 0, post(1, NOW));
    story.decide(bea, dismiss(cy, &[dan.appointment, link]));
    for body in [
        dismiss(bea, &[]),
        Body::Appoint {
            account: cast.accounts[5],
        },
        cast.link(1, false),
    ] {
        story.add(2, body, |draft| {
            (draft.date, draft.content.under) = (0, Some(cy.appointment))
        });
    }
    story.decide(dan, dismiss(bea, &[]));
    story.decide(
        dan,
        Body::Ban {
            ends: Vec::new(),
            account: cast.accounts[1],
            keep: Vec::new(),
        },
    );
    story.write(5, 1, post(1, NOW));
    let second = story.add(1, post(1, NOW), |_| {});
    story.gives(
        "moderators carry on without the founder, and no date reverses a dismissal",
        &[0, 1, 3],
        &[first, second],
    )
}

fn membership(cast: &Cast) -> Value {
    let mut story = Story::new(cast);
    story.decide(FIRST, cast.link(0, false));
    story.decide(FIRST, cast.link(1, true));
    let [first, _, kept] = [1, 2, 3].map(|person| story.write(person, 0, post(1, NOW)));
    let members = [1, 3]
        .map(|person| member_tag(cast.id, cast.accounts[person], Some(SALT)))
        .to_vec();
    story.decide(FIRST, Body::Admit { members });
    story.decide(
        FIRST,
        Body::Revoke {
            link: cast.pass(0, 0).link,
        },
    );
    story.write(4, 1, post(1, NOW));
    let account = cast.accounts[3];
    story.decide(
        FIRST,
        Body::Ban {
            ends: Vec::new(),
            account,
            keep: vec![kept],
        },
    );
    story.decide(FIRST, Body::Unban { account });
    story.write(3, 0, post(2, 0));
    story.write(1, 0, post(2, NOW));
    story.decide(
        FIRST,
        Body::Remove {
            account: cast.accounts[1],
            item: ItemId([2; 10]),
        },
    );
    story.write(
        1,
        0,
        Body::Member {
            name: "Bea".to_owned(),
            presence: Presence::Quiet,
        },
    );
    story.gives(
        "a revoked link keeps those admitted, and a ban hides a backdated post",
        &[0],
        &[first, kept],
    )
}

fn theft(cast: &Cast) -> Value {
    let mut story = Story::new(cast);
    let link = story.decide(FIRST, cast.link(0, false));
    let mode = story.decide(
        FIRST,
        Body::Posting {
            mode: Posting::Moderators,
            from: NOW + 1,
        },
    );
    let early = story.write(1, 0, post(1, NOW));
    story.write(1, 0, post(2, NOW + 1));
    let news = story.decide(FIRST, post(1, NOW + 1));
    // The thief's entries.
    story.appoint(FIRST, 5);
    story.decide(
        FIRST,
        Body::Dismiss {
            appointment: FOUNDER,
            keep: Vec::new(),
        },
    );
    story.add(
        0,
        Body::Delete {
            item: ItemId([1; 10]),
        },
        |_| {},
    );
    let revocation = Body::RevokeDevices {
        devices: vec![cast.device(0, 0)],
        keep: vec![link, mode, news],
    };
    story.add(0, revocation, |draft| (draft.device, draft.epoch) = (1, 1));
    story.gives(
        "a revoked device's entries are void unless they are kept",
        &[0],
        &[early, news],
    )
}

#[test]
fn the_published_vectors_are_current() {
    let cast = &Cast::default();
    let cases = [
        contents(cast),
        entrances(cast),
        crate::group_vectors::cases(cast),
    ]
    .concat();
    let mut all = Vec::from_iter(cases.iter().map(entry_vector));
    all.extend([succession(cast), membership(cast), theft(cast)]);
    all.extend((0..2).map(|seed| random_history(cast, seed)));
    all.extend(crate::private_communities::vectors());
    let lines = Vec::from_iter(all.iter().map(Value::to_string));
    let made = format!("[\n{}\n]\n", lines.join(",\n"));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../spec/vectors/communities.json");
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, &made).unwrap();
    }
    assert!(
        std::fs::read_to_string(path).unwrap() == made,
        "run with UPDATE=1"
    );
}

pub(crate) fn random_history(cast: &Cast, seed: u64) -> Value {
    let mut payloads = Vec::new();
    cast.history(&mut Random::new(seed), 60, |draft, _| {
        let payload = draft.sign();
        let entry = Entry::verify(&payload).unwrap();
        payloads.push(payload);
        entry
    });
    state_vector(&format!("random history {seed}"), cast, &payloads)
}
