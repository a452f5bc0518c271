//! The processes: a mirror, a group's owner, and its members.

use std::{
    path::{Path, PathBuf},
    process::Command,
    sync::Arc,
    thread::{self, sleep},
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    place::Clock,
    program::{self, Running},
};
use ourspace_e2ee::invitation::Invitation;
use ourspace_node::{Home, api::Node};
use ourspace_protocol::host::{
    Blob,
    community::{Action, Call},
};
use ourspace_testkit::{client::Client, crowd::Crowd};
use ourspace_wallet::SecretKey;
use serde_json::{Value, json};

const TIMEOUT: Duration = Duration::from_mins(10);
/// The mirror has to be at the same address after a restart.
const MIRROR_PORT: u16 = 18447;
const OPTIONS: [&str; 4] = ["--local", "--no-tox", "--feed-port", "0"];

pub(super) struct Member {
    node: Running,
    pub(super) home: PathBuf,
    pub(super) client: Client,
    pub(super) account: String,
}

impl Member {
    pub(super) fn wait(&self, path: &str, is_done: impl Fn(&str) -> bool) -> Result<()> {
        self.poll(path, Duration::from_secs(1), is_done)
    }

    pub(super) fn poll(
        &self,
        path: &str,
        pause: Duration,
        is_done: impl Fn(&str) -> bool,
    ) -> Result<()> {
        let start = Instant::now();
        while !is_done(&self.client.get(path)?) {
            ensure!(start.elapsed() < TIMEOUT, "timed out waiting for {path}");
            sleep(pause.min(start.elapsed() / 4 + Duration::from_millis(5)));
        }
        Ok(())
    }
}

pub(super) struct Club {
    program: PathBuf,
    folder: PathBuf,
    pub(super) mirror: Running,
    /// Those who are online. The owner is not among them.
    pub(super) members: Vec<Member>,
    /// The number of all members.
    pub(super) size: usize,
    pub(super) id: String,
    link: String,
}

fn text(value: &Value) -> Result<String> {
    Ok(value.as_str().context("no text")?.to_owned())
}

fn start_node(program: &Path, home: &Path, port: u16) -> Result<Running> {
    let port = port.to_string();
    Running::start(
        Command::new(program),
        home,
        &[&OPTIONS[..], &["--node-port", &port]].concat(),
    )
}

/// Stores the keys of members who are not online, on a mirror that is stopped.
fn fill(mirror: &Path, link: &str, count: usize) -> Result<()> {
    let invitation = Invitation::find(link).context("no link")?;
    let id = invitation.group.as_ref().context("no group")?.0;
    let node = Node::new(Arc::new(Home::open(mirror)?), Arc::new(Clock))?;
    let link_key = SecretKey::from_bytes(&invitation.ticket.link_key().0)?;
    let crowd = Crowd::without_keys(&invitation, &link_key, count);
    let proof = Some(crowd.proof());
    let all = Vec::from_iter(crowd.prekeys(node.now()).map(Blob));
    let (first, rest) = all.split_at(1);
    for page in [first].into_iter().chain(rest.chunks(200)) {
        let call = Call {
            id: id.0,
            proof: proof.clone(),
            action: Action::Put(page.to_vec()),
        };
        let response = node
            .communities()
            .serve(("", ""), &call)
            .context("no response")?;
        ensure!(response.rejection.is_none(), "{response:?}");
    }
    Ok(())
}

impl Club {
    /// Leaves the members' nodes running, before they have used the link.
    pub(super) fn start(
        program: PathBuf,
        folder: &Path,
        online: usize,
        size: usize,
    ) -> Result<Self> {
        let home = folder.join("mirror");
        program::json(&program, &home, &["init", "--mirror-only"])?;

        let mut club = Self {
            mirror: start_node(&program, &home, MIRROR_PORT)?,
            program,
            folder: folder.to_owned(),
            members: Vec::new(),
            size,
            id: String::new(),
            link: String::new(),
        };
        club.run(&home, &["host", "allowance", "100"])?;
        let code = text(&club.run(&home, &["host", "pair"])?["code"])?;
        let owner = club.start_member("owner")?;
        club.run(&owner.home, &["host", "add", &code])?;
        club.id = text(&club.run(&owner.home, &["chat", "create", "Choir"])?["id"])?;
        let long_form = club.renew_link(&owner)?;
        owner.node.stop()?;
        if size > online + 1 {
            club.mirror.stop()?;
            fill(&home, &long_form, size - online - 1)?;
            club.mirror = start_node(&club.program, &home, MIRROR_PORT)?;
        }
        for number in 0..online {
            let member = club.start_member(&number.to_string())?;
            club.members.push(member);
        }
        // A node that has just started signs nothing by itself.
        sleep(Duration::from_secs(15));
        Ok(club)
    }

    pub(super) fn run(&self, home: &Path, arguments: &[&str]) -> Result<Value> {
        program::json(&self.program, home, arguments)
    }

    /// Makes the link that the next members join by, and returns its long form.
    pub(super) fn renew_link(&mut self, owner: &Member) -> Result<String> {
        let link = self.run(&owner.home, &["invite", "create", "--group", &self.id])?;
        self.run(&owner.home, &["host", "wait"])?;
        self.link = text(&link["link"])?;
        Ok(self.link.clone())
    }

    fn resume(&self, home: PathBuf) -> Result<Member> {
        let account = text(&self.run(&home, &["whoami"])?["account"])?;
        let node = start_node(&self.program, &home, 0)?;
        Ok(Member {
            client: Client::sign_in(&node.app)?,
            node,
            home,
            account,
        })
    }

    pub(super) fn start_member(&self, name: &str) -> Result<Member> {
        let home = self.folder.join(name);
        program::init(&self.program, &home)?;
        self.run(&home, &["profile", "--name", &format!("Singer {name}")])?;
        self.resume(home)
    }

    pub(super) fn start_owner(&self) -> Result<Member> {
        self.resume(self.folder.join("owner"))
    }

    /// Runs a job for all members at once.
    pub(super) fn each(&self, job: impl Fn(usize, &Member) -> Result<()> + Sync) -> Result<()> {
        thread::scope(|scope| {
            let job = &job;
            let start = |(number, member)| scope.spawn(move || job(number, member));
            let threads = Vec::from_iter(self.members.iter().enumerate().map(start));
            threads
                .into_iter()
                .try_for_each(|thread| thread.join().ok().context("a job panicked")?)
        })
    }

    /// The CPU seconds of the mirror and the members.
    pub(super) fn cpu(&self) -> Result<f64> {
        let members = self.members.iter().map(|member| member.node.pid());
        program::total_cpu(&Vec::from_iter(members.chain([self.mirror.pid()])))
    }

    pub(super) fn messages(&self) -> String {
        format!("/api/v1/contacts/{}/messages", self.id)
    }

    pub(super) fn join(&self, member: &Member) -> Result<()> {
        let body = json!({ "invitation": self.link, "use_mirror": true });
        member
            .client
            .json("POST /api/v1/invitations/acceptance", &body)
            .map(drop)
    }

    pub(super) fn send(&self, member: &Member, text: &str) -> Result<()> {
        member
            .client
            .json(
                &format!("POST {}", self.messages()),
                &json!({ "text": text }),
            )
            .map(drop)
    }
}
