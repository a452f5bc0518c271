//! A group of 50 real nodes on loopback, and a conversation of 100,000 messages.
//!
//! All are invited and get every message, but only four join and stay online. `chats --all` keeps all
//! of them, which needs a larger machine.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median, place,
    program::{self, ALONE, Running},
};
use ourspace_e2ee::chat::MessageId;
use ourspace_node::Home;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, canonical},
        pages::List,
        state::{FeedState as _, Span},
    },
    tox::Peer,
};
use ourspace_store::{Delivery, MessageBody, StoredMessage};
use ourspace_testkit::{client::Client, peers::ToxBootstrap};
use serde_json::json;

const MEMBERS: usize = 50;
/// The members that stay online, with the sender.
const FEW: usize = 4;
const HISTORY: u64 = 100_000;
const TIMEOUT: Duration = Duration::from_mins(10);

struct Member {
    node: Running,
    client: Client,
    home: Home,
}

fn wait(pause: Duration, mut is_done: impl FnMut() -> Result<bool>) -> Result<()> {
    let start = Instant::now();
    while !is_done()? {
        ensure!(start.elapsed() < TIMEOUT, "timed out");
        thread::sleep(pause);
    }
    Ok(())
}

impl Member {
    fn carriers(&self) -> Result<Vec<Item>> {
        Ok(self
            .home
            .store()
            .read()?
            .feed(self.home.account()?)?
            .items(
                List::Reactions,
                Span {
                    after: None,
                    until: None,
                },
            )?)
    }

    fn has_prekey_of(&self, account: Account) -> Result<bool> {
        let reader = self.home.store().read()?;
        let Some(device) = reader.heads(account)?.newest().map(|head| head.signer()) else {
            return Ok(false);
        };
        Ok(reader.private()?.prekey(account, device)?.is_some())
    }

    fn has(&self, group: Peer, text: &str) -> Result<bool> {
        Ok(self
            .home
            .store()
            .read()?
            .private()?
            .messages(group, None, 1)?
            .iter()
            .any(|one| one.text == text))
    }
}

fn start(program: &Path, homes: &[PathBuf], tox: &str) -> Result<Vec<Member>> {
    let mut all: Vec<Member> = Vec::new();
    for home in homes {
        let mut options = [&ALONE[..], &[tox]].concat();
        options.extend(
            all.first()
                .into_iter()
                .flat_map(|first| ["--peer", &first.node.listen[0]]),
        );
        let node = Running::start(Command::new(program), home, &options)?;
        all.push(Member {
            client: Client::sign_in(&node.app)?,
            node,
            home: Home::open_reader(home)?,
        });
    }
    Ok(all)
}

fn create(members: &mut Vec<Member>, online: usize) -> Result<Peer> {
    let start = Instant::now();
    let second = Duration::from_secs(1);
    let accounts: Vec<Account> = members[1..]
        .iter()
        .map(|one| one.home.account())
        .collect::<Result<_, _>>()?;
    let group = members[0].client.json(
        "POST /api/v1/chats",
        &json!({ "name": "Fifty", "members": accounts }),
    )?;
    let id = group["id"].as_str().context("no ID")?;
    for account in &accounts {
        wait(second, || members[0].has_prekey_of(*account))?;
    }
    line(
        "the sender has everyone's prekey",
        start.elapsed().as_secs_f64(),
        "s",
        None,
    );
    members.truncate(online);
    for one in &members[1..] {
        wait(second, || {
            Ok(one.client.get("/api/v1/chats")?.contains("invited"))
        })?;
        one.client
            .json(&format!("PUT /api/v1/chats/{id}/membership"), &json!({}))?;
    }
    for one in members {
        wait(second, || {
            Ok(one
                .client
                .get("/api/v1/chats")?
                .matches("\"joined\":true")
                .count()
                == online)
        })?;
    }
    line(
        "those online have joined and see that",
        start.elapsed().as_secs_f64(),
        "s",
        None,
    );
    Ok(id.parse()?)
}

/// Sends messages from the first member, and prints the medians.
fn measure(name: &str, members: &[Member], group: Peer) -> Result<()> {
    let sender = &members[0];
    let mut figures = [const { Vec::new() }; 3];
    for round in 0..9 {
        let text = format!("{name} {round}: see you all on Sunday at the lake");
        let before = sender.carriers()?;
        let cpu = sender.node.cpu()?;
        let start = Instant::now();
        sender.client.json(
            &format!("POST /api/v1/contacts/{group}/messages"),
            &json!({ "text": text }),
        )?;
        for one in &members[1..] {
            wait(Duration::from_millis(2), || one.has(group, &text))?;
        }
        figures[0].push(start.elapsed().as_secs_f64() * 1e3);
        thread::sleep(Duration::from_secs(2));
        figures[1].push((sender.node.cpu()? - cpu) * 1e3);
        let bytes: usize = sender
            .carriers()?
            .iter()
            .filter(|item| !before.contains(item))
            .map(|item| canonical(item).len())
            .sum();
        figures[2].push(bytes as f64 / 1e3);
    }
    let rows = [
        ("the last member has it", "ms", 100.0),
        ("sender's CPU", "ms", 10.0),
        ("changed in the feed", "kB", 8.0),
    ];
    for ((what, unit, goal), values) in rows.into_iter().zip(figures) {
        line(
            &format!("{name}: {what}"),
            median(values),
            unit,
            Some(Goal::AtMost(goal)),
        );
    }
    Ok(())
}

fn long_conversation(member: &Member, peer: Peer) -> Result<()> {
    Home::open(member.home.path())?.store().write(|writer| {
        (0..HISTORY).try_for_each(|at| {
            let message = StoredMessage {
                number: 0,
                peer,
                id: MessageId(u128::from(at).to_be_bytes()),
                outgoing: at % 2 == 0,
                date: at,
                via_tox: true,
                status: Delivery::Delivered,
                text: format!("Message {at}"),
                body: MessageBody::Text,
            };
            writer.private().put_message(&message).map(drop)
        })
    })?;
    member
        .client
        .json(&format!("POST /api/v1/contacts/{peer}/read"), &json!({}))?;
    for (name, path) in [
        ("API", format!("/api/v1/contacts/{peer}/messages")),
        ("page", format!("/messages/{peer}")),
    ] {
        line(
            &format!("opening {HISTORY} messages, {name}"),
            median(member.client.time(&path, 41)?),
            "ms",
            Some(Goal::AtMost(10.0)),
        );
    }
    Ok(())
}

fn main() -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let tox = ToxBootstrap::start()?;
    let homes: Vec<_> = (0..MEMBERS)
        .map(|at| folder.path().join(at.to_string()))
        .collect();
    for (at, home) in homes.iter().enumerate() {
        place::make_as(
            home,
            &format!("member {at}"),
            SystemTime::UNIX_EPOCH.elapsed()?.as_millis().try_into()?,
        )?;
    }
    println!("{TABLE}");
    let mut members = start(&program, &homes, "--no-tox")?;
    let online = if std::env::args().any(|flag| flag == "--all") {
        MEMBERS
    } else {
        FEW
    };
    let group = create(&mut members, online)?;
    thread::sleep(Duration::from_secs(20));
    measure("feeds", &members, group)?;
    for round in 0..200 {
        members[0].client.json(
            &format!("POST /api/v1/contacts/{group}/messages"),
            &json!({ "text": format!("Waiting {round}") }),
        )?;
    }
    wait(Duration::from_secs(1), || {
        members[1].has(group, "Waiting 199")
    })?;
    measure("feeds, 200 more waiting", &members, group)?;
    members.into_iter().try_for_each(|one| one.node.stop())?;
    let members = start(
        &program,
        &homes[..online],
        &format!("--tox-node={}", tox.address()),
    )?;
    thread::sleep(Duration::from_secs(45));
    measure("Tox", &members, group)?;
    for one in &members[1..] {
        ensure!(
            one.home
                .store()
                .read()?
                .private()?
                .messages(group, None, 9)?
                .iter()
                .any(|last| last.via_tox),
            "Tox has not connected"
        );
    }
    long_conversation(&members[0], group)
}
