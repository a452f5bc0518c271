//! The keys of private communities: their vectors, and seeded property tests.

use ourspace_e2ee::{
    Key, Rng,
    chat::MessageId,
    community::{
        Body, Community, Content, Entry, FOUNDER, KeyGraph, KeyId, Keyring, LinkAccess, NewKey,
        Verdict, check_value, member_tag, public_key,
    },
    post::FileKeys,
};
use ourspace_protocol::feed::model::{Item, ItemId};
use ourspace_testkit::{
    communities::{Cast, Draft, PEOPLE, SALT},
    random::Random,
    signing::NOW,
    vectors::Hex,
};
use serde_json::{Value, json};

use crate::{chat_vectors::vector, community_vectors::entry_vector};

const PSK: [u8; 32] = [7; 32];
/// The secrets of the two links. A person's is their number.
const LINKS: [u8; 2] = [100, 101];

fn secret(number: u8) -> Key {
    Key([number; 32])
}

fn cast() -> Cast {
    Cast::new(Some(check_value(&Key(PSK))))
}

/// A history in which the founder decides, and has all keys.
struct Story {
    cast: Cast,
    payloads: Vec<Vec<u8>>,
    keyring: Keyring,
    rng: Rng,
}

impl Story {
    fn entries(&self) -> Vec<Entry> {
        Vec::from_iter(self.payloads.iter().map(|one| Entry::verify(one).unwrap()))
    }

    fn graph(&self) -> KeyGraph {
        Community::of(self.cast.id, &self.entries())
            .unwrap()
            .keys
            .unwrap()
    }

    /// Signs an entry as the founder's decision, or with the pass of the first link.
    fn add(
        &mut self,
        person: usize,
        body: Body,
        change: impl FnOnce(&mut Self, Content) -> Content,
    ) -> MessageId {
        let mut draft = self.cast.draft(person, body);
        draft.content.under = (person == 0).then_some(FOUNDER);
        draft.content.pass = (person > 0).then(|| self.cast.pass(person, 0));
        draft.content = change(self, draft.content);
        self.payloads.push(draft.sign());
        Entry::verify(&draft.sign()).unwrap().id
    }

    fn seal(&mut self, person: usize, body: Body) {
        self.add(person, body, |story, mut content| {
            content.name = Some(format!("Person {person}"));
            let author = story.cast.accounts[person];
            let graph = story.graph();
            story
                .keyring
                .seal(&graph, author, content, &FileKeys::new(), &mut story.rng)
                .unwrap()
        });
    }

    fn post(&mut self, person: usize, text: &str) {
        let item = Box::new(Item::new(
            ItemId([self.payloads.len() as u8; 10]),
            NOW,
            text,
        ));
        self.seal(person, Body::Item { item });
    }

    fn share(&mut self, id: KeyId, secrets: &[u8]) {
        let recipients = Vec::from_iter(secrets.iter().map(|one| public_key(&secret(*one))));
        for body in self
            .keyring
            .share(id, &Key(PSK), &recipients, &mut self.rng)
        {
            self.add(0, body, |_, content| content);
        }
    }

    fn new_key(&mut self, body: Body, parents: &[KeyId], secrets: &[u8]) -> KeyId {
        let key = self.rng.key();
        let new_key = Some(self.keyring.successor(&key, parents).unwrap());
        let id = self.add(0, body, |_, content| Content { new_key, ..content });
        self.keyring.insert(id, key);
        self.share(id, secrets);
        id
    }

    fn link(&mut self, link: usize) {
        let graph = self.graph();
        let access = Some(graph.access(&secret(LINKS[link]), &Key(PSK)).unwrap());
        self.add(0, self.cast.link(link, false), |_, content| Content {
            access,
            ..content
        });
        graph
            .heads
            .keys()
            .for_each(|head| self.share(*head, &[LINKS[link]]));
    }

    /// The vector of what someone reads who has the secret of a link and perhaps their own, with the expected texts.
    fn gives(&self, name: &str, secrets: &[u8], expected: &[&str]) -> Value {
        let secrets = Vec::from_iter(secrets.iter().map(|one| secret(*one)));
        let graph = self.graph();
        let mut keyring = Keyring::default();
        keyring.learn(&graph, &graph.psk(&secrets[0]).unwrap(), &secrets);
        let open = |one: Entry| {
            keyring
                .open(one.clone())
                .ok()
                .flatten()
                .map_or(one, |opened| opened.entry)
        };
        let entries = Vec::from_iter(self.entries().into_iter().map(open));
        let state = Community::of(self.cast.id, &entries).unwrap();
        let items = state.items(&entries);
        let mut texts = Vec::from_iter(items.values().map(|(_, item, _)| item.text.as_str()));
        texts.sort_unstable();
        assert_eq!(texts, expected, "{name}");
        let decoded = json!({
            "name": state.name,
            "heads": Vec::from_iter(graph.heads.keys()),
            "links": Vec::from_iter(state.links.keys()),
            "members": Vec::from_iter(state.members(&entries).into_keys()),
            "texts": texts,
        });
        let input = json!({
            "kind": "private community",
            "id": self.cast.id,
            "secrets": Vec::from_iter(secrets.iter().map(|one| Hex(one.0.to_vec()))),
            "entries": Vec::from_iter(self.payloads.iter().cloned().map(Hex)),
        });
        vector(name, "valid", &input, Ok(decoded))
    }
}

/// Two concurrent bans. Each banned member gets the key of the other ban.
fn concurrent_bans() -> Vec<Value> {
    let cast = cast();
    let accounts = cast.accounts.clone();
    let tags = Vec::from_iter(
        accounts
            .iter()
            .map(|account| member_tag(cast.id, *account, None)),
    );
    let mut story = Story {
        payloads: vec![cast.creation().sign()],
        cast,
        keyring: Keyring::default(),
        rng: Rng::new([1; 32]),
    };
    let first = story.new_key(Body::Rotate {}, &[], &[0]);
    story.seal(
        0,
        Body::Name {
            name: "Choir".to_owned(),
        },
    );
    story.link(0);
    for person in 0..4 {
        let key = public_key(&secret(person as u8));
        story.seal(
            person,
            Body::MemberKey {
                key,
                withdrawn: false,
            },
        );
    }
    story.post(3, "1. Before");
    story.add(0, Body::Admit { members: tags }, |_, content| content);
    let ban = |person: usize| Body::Ban {
        account: accounts[person],
        keep: Vec::new(),
    };
    story.new_key(ban(1), &[first], &[0, 2, 3]);
    story.post(3, "2. After one ban");
    story.new_key(ban(2), &[first], &[0, 1, 3]);
    story.post(3, "3. After both");
    story.link(1);
    // A private community refuses plaintext.
    let item = Box::new(Item::new(ItemId([1; 10]), NOW, "Plain"));
    story.add(3, Body::Item { item }, |_, content| content);
    let all = ["1. Before", "2. After one ban", "3. After both"];
    vec![
        story.gives("a member reads everything", &[LINKS[0], 3], &all),
        story.gives("a new link opens the history", &[LINKS[1]], &all),
        story.gives("the first banned member", &[LINKS[0], 1], &all[..1]),
        story.gives("the second banned member", &[LINKS[0], 2], &all[..2]),
    ]
}

pub(crate) fn vectors() -> Vec<Value> {
    let cast = cast();
    let slots = |length| {
        cast.draft(
            0,
            Body::Slots {
                key: SALT,
                slots: vec![0; length],
            },
        )
    };
    let with_key = |body| {
        let mut draft = cast.draft(0, body);
        draft.content.new_key = Some(NewKey {
            check: SALT,
            parents: vec![(SALT, None)],
        });
        draft
    };
    let cases = [
        ("creation of a private community", "valid", cast.creation()),
        (
            "private creation without its check value",
            "content",
            cast.draft(
                0,
                Body::Create {
                    salt: SALT,
                    psk: None,
                },
            ),
        ),
        ("one slot", "valid", slots(88)),
        ("part of a slot", "content", slots(87)),
        ("rotation", "valid", with_key(Body::Rotate {})),
        (
            "unban with a key",
            "content",
            with_key(Body::Unban {
                account: cast.accounts[1],
            }),
        ),
    ];
    cases
        .iter()
        .map(entry_vector)
        .chain(concurrent_bans())
        .collect()
}

/// Gives a random entry of a public history the form of a private community's, with random keys as its parents.
fn make_private(draft: &mut Draft, log: &[Entry], access: &LinkAccess, random: &mut Random) {
    let keys = Vec::from_iter(
        log.iter()
            .filter(|one| one.content.new_key.is_some())
            .map(|one| one.id),
    );
    let some = Vec::from_iter(
        keys.iter()
            .rev()
            .take(4)
            .filter(|_| !random.once_in(3))
            .copied(),
    );
    let content = &mut draft.content;
    content.body = match content.body.clone() {
        Body::Name { .. } | Body::Approve { .. } => Body::Rotate {},
        Body::Remove { .. } => Body::Slots {
            key: *random.pick(&keys).unwrap_or(&SALT),
            slots: vec![1; 88],
        },
        Body::Member { .. } | Body::Item { .. } => Body::MemberKey {
            key: public_key(&secret(random.below(PEOPLE) as u8)),
            withdrawn: random.once_in(5),
        },
        body => body,
    };
    match content.body {
        Body::Ban { .. } | Body::Dismiss { .. } | Body::Rotate {} => {
            let parents = some.into_iter().map(|id| (id, None)).collect();
            content.new_key = Some(NewKey {
                check: SALT,
                parents,
            });
        }
        Body::Link(_) => {
            content.access = Some(LinkAccess {
                after: some,
                ..access.clone()
            })
        }
        _ => {}
    }
}

#[test]
fn any_order_and_any_holder_give_the_same_keys_and_recipients() {
    let cast = cast();
    let access = KeyGraph::default().access(&secret(1), &Key(PSK)).unwrap();
    let outcome = |log: &[Entry]| {
        let state = Community::of(cast.id, log).unwrap();
        let graph = state.keys.as_ref().unwrap();
        let heads = Vec::from_iter(graph.heads.keys().map(|id| (*id, graph.recipients(*id))));
        assert!(graph.is_complete);
        (heads, state.member_keys(log), state.links, state.bans)
    };
    let mut with_several_heads = 0;
    for seed in 0..300 {
        let random = &mut Random::new(seed);
        let mut seen = Vec::new();
        let mut log = cast.history(random, 80, |draft, random| {
            let mut draft = draft.clone();
            make_private(&mut draft, &seen, &access, random);
            let entry = cast.unsigned(&draft, random);
            seen.push(entry.clone());
            entry
        });
        let expected = outcome(&log);
        with_several_heads += usize::from(expected.0.len() > 1);
        random.shuffle(&mut log);
        assert_eq!(outcome(&log), expected, "seed {seed}");
        let state = Community::of(cast.id, &log).unwrap();
        log.retain(|one| state.weigh(one) != Verdict::Refused);
        assert_eq!(outcome(&log), expected, "seed {seed}");
    }
    assert!(with_several_heads > 30, "{with_several_heads}");
}
