//! The git remote helper for `gittorrent://` URLs (`gitremote-helpers(7)`).
//!
//! Git runs `git-remote-gittorrent`, which runs this program with [`ARGUMENT`].

mod search;

use std::{
    env,
    io::{self, Write as _},
    path::PathBuf,
    process::{Command, Stdio},
};

use ourspace_node::sync::gittorrent::{ClonedHistory, Offer};
use ourspace_protocol::gittorrent::object::{BRANCH, Id};
use tokio::runtime::{Builder, Runtime};

use self::search::{Remote, Search};
use crate::{
    cli::context::{Context, Global},
    failure::Failure,
};

/// The first argument that makes the program the helper. The remote's name and URL follow.
pub(crate) const ARGUMENT: &str = "--git-remote";

const RESTARTED: &str = "\
gittorrent: the account has started a new history, as it does after deleting a post.
gittorrent: `git pull` cannot merge it with the old one. To switch to it, run:
gittorrent:   git reset --hard @{upstream}";

struct Helper {
    context: Context,
    runtime: Runtime,
    remote: Remote,
    /// Absent for `git ls-remote` outside a repository.
    git_dir: Option<PathBuf>,
    /// What `list` has found.
    found: Option<(Search, Offer)>,
}

/// Answers git's commands on standard input.
pub(crate) fn run() -> Result<(), Failure> {
    let usage = "git runs this program; use `git clone gittorrent://ADDRESS`";
    let url = env::args_os().nth(3).ok_or_else(|| Failure::usage(usage))?;
    let mut helper = Helper {
        remote: Remote::parse(&url.to_string_lossy())?,
        context: Context::new(&Global {
            home: None,
            json: false,
        })?,
        runtime: Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()?,
        git_dir: env::var_os("GIT_DIR").map(PathBuf::from),
        found: None,
    };
    let answered = helper.converse();
    // A search may still be waiting for the running node.
    helper.runtime.shutdown_background();
    answered
}

impl Helper {
    fn converse(&mut self) -> Result<(), Failure> {
        let mut wanted = Vec::new();
        for line in io::stdin().lines() {
            let line = line?;
            let answer = match line.split(' ').collect::<Vec<_>>()[..] {
                // Without `push`, git would fail with no explanation.
                ["capabilities"] => "fetch\npush\n".to_owned(),
                ["list"] => format!("{} {BRANCH}\n@{BRANCH} HEAD\n", self.list()?),
                ["fetch", id, _] => {
                    wanted.push(id.parse::<Id>()?);
                    continue;
                }
                [""] if wanted.is_empty() => break,
                [""] => {
                    self.fetch(&std::mem::take(&mut wanted))?;
                    String::new()
                }
                _ => {
                    let why = "a feed's history is read-only; publish with `ourspace post`";
                    return Err(Failure::refused(why));
                }
            };
            writeln!(io::stdout(), "{answer}")?;
        }
        Ok(())
    }

    /// Finds the newest commit.
    fn list(&mut self) -> Result<Id, Failure> {
        let account = self.remote.account;
        let git_dir = self.git_dir.clone().unwrap_or_default();
        let search = Search::new(&self.context.home, ClonedHistory::quarantine(&git_dir))?;
        let offer = self.runtime.block_on(search.newest(&self.remote))?;
        let head = match ClonedHistory::exists(&git_dir) && self.git_dir.is_some() {
            true => ClonedHistory::open(&git_dir, account)?.head_after(&offer.manifest),
            false => offer.manifest.get().head,
        };
        self.found = Some((search, offer));
        Ok(head)
    }

    fn fetch(&self, wanted: &[Id]) -> Result<(), Failure> {
        let (Some((search, offer)), Some(git_dir)) = (&self.found, &self.git_dir) else {
            return Err(Failure::refused(
                "git asked to fetch before listing, or outside a repository",
            ));
        };
        let mut history = ClonedHistory::open(git_dir, self.remote.account)?;
        self.runtime
            .block_on(history.update(&search.client, offer))?;
        let is_missing = |previous| wanted.contains(&previous) || !has_commit(previous);
        let thin = !history.previous_head().is_none_or(is_missing);
        let mut git = Command::new("git");
        git.args(["index-pack", "--stdin", "--strict", "--fix-thin"]);
        let mut git = git.stdin(Stdio::piped()).stdout(Stdio::null()).spawn()?;
        let pack = history.pack(thin)?.zip(git.stdin.take());
        let written = pack.map(|(pack, mut input)| pack.write_to(&mut input));
        if !git.wait()?.success() {
            return Err(Failure::refused("`git index-pack` rejected the history"));
        }
        if history.was_restarted() {
            self.context.output.say(RESTARTED);
        }
        Ok(written.unwrap_or(Ok(()))?)
    }
}

fn has_commit(id: Id) -> bool {
    let mut git = Command::new("git");
    git.args(["cat-file", "-e", &id.to_string()]);
    git.stdin(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}
