//! The vectors of `spec/vectors/chats.json` that are about invitation links (spec 16.10, 16.11).

use ourspace_e2ee::{
    Invalid, Key,
    group::{GroupId, LinkMirror, LinkTerms, Operation, Pass},
    invitation::{Invitation, Ticket},
    link_keys::{self, ShortLink},
};
use ourspace_protocol::link::Link;
use ourspace_testkit::{
    signing::{NOW, TestKey},
    vectors::Hex,
};
use serde_json::{Value, json};

use crate::{
    chat_vectors::{History, SALT, entry, sign, vector},
    judge::hex,
    samples::{Person, person},
};

pub(crate) fn add(all: &mut Vec<Value>) {
    invitations(all);
    keys(all);
    operations(all);
    uses(History(Vec::new(), all));
    bans(History(Vec::new(), all));
}

fn invitations(all: &mut Vec<Value>) {
    let key = [2; 32];
    let peer = format!("/ip4/192.0.2.1/tcp/4011/p2p/{}", "a".repeat(52));
    let invitation = |key, group| Invitation {
        is_community: false,
        is_private: false,
        link: Link::new(person("ada").account, [peer.as_str()]),
        name: "Zoë".to_owned(),
        ticket: Ticket::new(&key, NOW, [4; 6]),
        group,
    };
    let link = |key, group| invitation(key, group).encode();
    let choir = Some((GroupId([3; 32]), "Choir".to_owned()));
    let community = |is_private| {
        Invitation {
            is_community: true,
            is_private,
            ..invitation(key, choir.clone())
        }
        .encode()
    };
    for (name, verdict, text) in [
        ("invitation", "valid", link(key, None)),
        ("group link", "valid", link(key, choir.clone())),
        ("community link", "valid", community(false)),
        ("private community link", "valid", community(true)),
        ("invitation by another device", "valid", link([3; 32], None)),
        (
            "invitation without its end",
            "format",
            link(key, None).split_once('&').unwrap().0.to_owned(),
        ),
    ] {
        let found = Invitation::find(&text).map(|one| {
            let mut decoded = json!({
                "name": one.name,
                "expires": one.ticket.expires(),
                "own": one.ticket.is_issued_with(&key),
                "group": one.group.map(|(id, name)| json!([Hex(id.0.to_vec()), name])),
            });
            if one.is_community {
                decoded["community"] = json!(if one.is_private { "private" } else { "public" });
            }
            decoded
        });
        let input = json!({ "kind": "invitation", "text": text, "key": Hex(key.to_vec()) });
        all.push(vector(name, verdict, &input, found.ok_or(Invalid::Format)));
    }
}

fn keys(all: &mut Vec<Value>) {
    let ticket = Ticket::new(&[2; 32], NOW, [4; 6]);
    let secret = ticket.short_secret();
    let origin = "https://club.example".to_owned();
    let url = ShortLink { origin, secret };
    let bytes: String = serde_json::from_value(json!(ticket)).unwrap();
    let bytes = data_encoding::BASE64_NOPAD
        .decode(bytes.as_bytes())
        .unwrap();
    let link_key = ourspace_wallet::SecretKey::from_bytes(&ticket.link_key().0).unwrap();
    for (name, verdict, key) in [
        ("keys of a link", "valid", secret.key()),
        (
            "long form under another key",
            "authentication",
            Key([1; 32]),
        ),
    ] {
        let sealed = link_keys::seal(&key, &[], b"the long form").unwrap();
        let opened = link_keys::open(&secret.key(), &[], &sealed).map(|long_form| {
            json!({
                "url": url.encode(),
                "guest_secret": Hex(secret.guest_secret().to_vec()),
                "id": Hex(secret.id().to_vec()),
                "key": link_key.address(),
                "log_key": hex(&ticket.log_key()),
                "long_form": String::from_utf8(long_form).unwrap(),
            })
        });
        let input = json!({ "kind": "link_keys", "ticket": Hex(bytes.clone()), "origin": url.origin, "sealed": Hex(sealed) });
        all.push(vector(name, verdict, &input, opened));
    }
}

/// The terms of the link whose key has this name.
fn terms(link: &str, uses: Option<u32>) -> LinkTerms {
    LinkTerms {
        key: TestKey::named(link).address(),
        id: [6; 32],
        uses,
        expires: NOW,
        approve: false,
        mirror: None,
    }
}

fn pass(link: &str, holder: &Person, round: u32) -> Option<Pass> {
    let group = GroupId::new(person("ada").account, SALT);
    Some(Pass::new(&TestKey::named(link), group, holder.account, round).unwrap())
}

fn revocation(link: &str) -> Operation {
    let link = TestKey::named(link).address();
    Operation::Revoke { link }
}

fn operations(all: &mut Vec<Value>) {
    let [ada, bea] = ["ada", "bea"].map(person);
    let peer = "a".repeat(52);
    let kept_at = |target: &str| {
        Operation::Link(LinkTerms {
            mirror: Some(LinkMirror {
                peer: peer.clone(),
                addresses: vec![format!("/dns/club.example/tcp/4011/p2p/{target}")],
                token: Key([7; 32]),
                log_key: Key([8; 32]),
            }),
            ..terms("poster", Some(250))
        })
    };
    let join = |pass| Operation::Join { round: 1, pass };
    let description = |length| Operation::Description {
        text: "x".repeat(length),
    };
    for (name, verdict, operation) in [
        ("link with a mirror", "valid", kept_at(&peer)),
        (
            "link with another peer's address",
            "content",
            kept_at(&"b".repeat(52)),
        ),
        (
            "link with 1001 uses",
            "content",
            Operation::Link(terms("poster", Some(1_001))),
        ),
        ("revocation", "valid", revocation("poster")),
        ("join with a pass", "valid", join(pass("poster", &bea, 1))),
        (
            "join with another's pass",
            "content",
            join(pass("poster", &ada, 1)),
        ),
        (
            "join with the pass of another round",
            "content",
            join(pass("poster", &bea, 2)),
        ),
        ("description of 2,000 bytes", "valid", description(2_000)),
        ("description of 2,001 bytes", "content", description(2_001)),
    ] {
        let payload = sign(&bea, 0, None, operation);
        all.push(entry(name, verdict, payload));
    }
}

impl History<'_> {
    fn join(&mut self, by: &Person, link: &str, round: u32) {
        let pass = pass(link, by, round);
        self.act(by, None, Operation::Join { round, pass });
    }

    fn confirm(&mut self, one: &Person, link: Option<&str>, round: u32) {
        let operation = Operation::Add {
            members: [(one.account, round)].into(),
            link: link.map(|name| TestKey::named(name).address()),
        };
        self.act(&person("ada"), None, operation);
    }

    fn gives_with_links(&mut self, name: &str, expected: &[&Person]) {
        let roster = self.roster(name, expected);
        let members = roster.members.iter().map(|(account, one)| json!({ "account": account, "admin": roster.is_admin(*account), "joined": one.joined, "round": one.round, "date": one.date, "link": one.link }));
        let links = roster.links.iter();
        let links = links.map(|(key, link)| (key.to_string(), json!(link.users)));
        let decoded = json!({
            "owner": roster.owner,
            "members": Vec::from_iter(members),
            "name": roster.name.as_ref().map(|one| &one.1),
            "description": roster.description.as_ref().map(|one| &one.1),
            "links": serde_json::Map::from_iter(links),
            "banned": roster.banned,
        });
        let entries = Vec::from_iter(self.0.iter().cloned().map(Hex));
        let input = json!({ "kind": "link_roster", "entries": entries });
        self.1.push(vector(name, "valid", &input, Ok(decoded)));
    }
}

fn uses(mut history: History<'_>) {
    let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(person);
    let text = "Tuesdays at 7".to_owned();
    history.act(&ada, None, Operation::Create { salt: SALT });
    history.act(&ada, None, Operation::Description { text });
    history.act(&ada, None, Operation::Link(terms("poster", Some(2))));
    for one in [&bea, &cy, &dan] {
        history.join(one, "poster", 1);
    }
    history.gives_with_links("a link admits as many as its uses", &[&ada, &bea, &cy]);
    history.confirm(&dan, Some("poster"), 1);
    history.gives_with_links("a confirmed user comes first", &[&ada, &bea, &dan]);
    history.act(&bea, None, revocation("poster"));
    history.act(&bea, None, Operation::Link(terms("own", None)));
    history.join(&cy, "own", 1);
    history.gives_with_links("only admins make and revoke links", &[&ada, &bea, &dan]);
    history.act(&ada, None, revocation("poster"));
    history.gives_with_links("a revocation voids provisional joins", &[&ada, &dan]);
    let guarded = LinkTerms {
        approve: true,
        ..terms("guarded", None)
    };
    history.act(&ada, None, Operation::Link(guarded));
    history.join(&bea, "guarded", 1);
    history.join(&cy, "guarded", 1);
    history.confirm(&cy, Some("guarded"), 1);
    history.gives_with_links("a pass waits for approval", &[&ada, &cy, &dan]);
}

fn bans(mut history: History<'_>) {
    let [ada, bea, cy, dan] = ["ada", "bea", "cy", "dan"].map(person);
    let remove = |one: &Person, round| Operation::Remove {
        account: one.account,
        round,
    };
    history.act(&ada, None, Operation::Create { salt: SALT });
    history.act(&ada, None, Operation::Link(terms("poster", None)));
    for (one, remover) in [(&bea, &ada), (&cy, &cy)] {
        history.join(one, "poster", 1);
        history.act(remover, None, remove(one, 1));
        history.join(one, "poster", 2);
    }
    history.gives_with_links("a link readmits only those who left", &[&ada, &cy]);
    history.confirm(&bea, None, 2);
    history.gives_with_links("an addition lifts a ban", &[&ada, &bea, &cy]);
    let account = bea.account;
    let appointment = history.act(&ada, None, Operation::Appoint { account });
    let under = Some(appointment);
    history.act(&bea, under, Operation::Link(terms("flyer", None)));
    history.act(&bea, under, revocation("poster"));
    history.join(&dan, "flyer", 1);
    history.gives_with_links("an admin revokes another's link", &[&ada, &bea, &dan]);
    let keep = Vec::new();
    history.act(&ada, None, Operation::Dismiss { appointment, keep });
    history.gives_with_links("a dismissal ends links, but no revocation", &[&ada, &bea]);
}
