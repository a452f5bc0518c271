//! Contact discovery among ten nodes on loopback, and the cost of guessing an identifier.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::{Instant, SystemTime},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, place,
    program::{self, ALONE, Running},
};
use ourspace_e2ee::contact::{Hasher, MEMORY_KIB, PASSES, Topic};
use ourspace_protocol::{contact::Entry, seams::DhtStore as _};
use ourspace_store::{ContactEntryStore, NetworkStore};
use serde_json::Value;

const CONTACTS: usize = 500;
/// The index of the number that is guessed.
const GUESSES: usize = 40;
/// The phone numbers of a large country, and the rent of a core for an hour in US dollars.
const NUMBERS: f64 = 5e8;
const CORE_HOUR: f64 = 0.04;
/// The memory bandwidth of an H100 in bytes per second, and its rent for an hour.
const GPU_BANDWIDTH: f64 = 3.35e12;
const GPU_HOUR: f64 = 3.0;

struct User {
    node: Running,
    program: PathBuf,
    home: PathBuf,
}

fn number(index: usize) -> String {
    format!("+1202555{index:04}")
}

fn now() -> Result<u64> {
    Ok(SystemTime::UNIX_EPOCH.elapsed()?.as_millis().try_into()?)
}

impl User {
    fn start(program: &Path, home: PathBuf, hub: Option<&Self>) -> Result<Self> {
        place::make_as(&home, &home.display().to_string(), now()?)?;
        let mut options = [&ALONE[..], &["--no-tox"]].concat();
        options.extend(hub.iter().flat_map(|hub| ["--peer", &hub.node.listen[0]]));
        let node = Running::start(Command::new(program), &home, &options)?;
        Ok(Self {
            node,
            program: program.to_owned(),
            home,
        })
    }

    fn contacts(&self, words: &[&str]) -> Result<Value> {
        let mut command = Command::new(&self.program);
        let done = command
            .env("OURSPACE_HOME", &self.home)
            .args(["--json", "contacts"])
            .args(words)
            .output()?;
        ensure!(
            done.status.success(),
            "{}",
            String::from_utf8_lossy(&done.stderr)
        );
        Ok(serde_json::from_slice(&done.stdout)?)
    }

    fn import(&self, indexes: impl Iterator<Item = usize>) -> Result<()> {
        let path = self.home.with_extension("csv");
        let rows: String = indexes
            .map(|index| format!("Person {index},{}\n", number(index)))
            .collect();
        fs::write(&path, format!("Name,Phone\n{rows}"))?;
        self.contacts(&["import", &path.display().to_string()])
            .map(drop)
    }

    /// The seconds that a search takes to find so many accounts.
    fn finds(&self, words: &[&str], expected: usize) -> Result<f64> {
        let began = Instant::now();
        let found = self.contacts(&[&["find"], words].concat())?;
        ensure!(
            found.as_array().map(Vec::len) == Some(expected),
            "found {found}"
        );
        Ok(began.elapsed().as_secs_f64())
    }
}

/// Tries numbers in turn against all entries that a node stores. Returns the guesses per second.
fn guess(holder: &Path) -> Result<f64> {
    let stored = ContactEntryStore(NetworkStore::open(holder)?.into()).load();
    let mut hasher = Hasher::new()?;
    let now = now()?;
    let began = Instant::now();
    for index in 0..=GUESSES {
        let uri = format!("tel:{}", number(index));
        let topic = Topic::Public(&uri);
        let key = hasher.key(topic)?;
        let location = topic.location(&key);
        let bucket = stored.iter().filter(|(_, row)| row.starts_with(&location));
        let mut entries = bucket
            .filter_map(|(_, row)| Entry::verify(&location, row.last_chunk::<512>()?, now).ok());
        if entries.any(|entry| topic.open(&key, &entry).is_ok()) {
            ensure!(index == GUESSES, "a wrong guess has opened an entry");
            return Ok((index + 1) as f64 / began.elapsed().as_secs_f64());
        }
    }
    anyhow::bail!("no guess has opened an entry")
}

fn address_book(user: &User) -> Result<()> {
    let goal = |most| Some(Goal::AtMost(most));
    let cpu = user.node.cpu()?;
    let began = Instant::now();
    user.import(2..2 + CONTACTS)?;
    user.finds(&[], 2)?;
    line(
        "500 contacts: wall time",
        began.elapsed().as_secs_f64(),
        "s",
        None,
    );
    line(
        "500 contacts: CPU",
        user.node.cpu()? - cpu,
        "s",
        goal(600.0),
    );
    line(
        "500 contacts: peak memory",
        user.node.memory()?.2 / 1e6,
        "MB",
        goal(350.0),
    );
    line("the same search again", user.finds(&[], 2)?, "s", None);
    line("memory afterwards", user.node.memory()?.0 / 1e6, "MB", None);
    Ok(())
}

fn enumeration(holder: &Path) -> Result<()> {
    let rate = guess(holder)?;
    line("guesses on one core", rate, "/s", None);
    line(
        "one country on CPUs",
        NUMBERS / rate / 3_600.0 * CORE_HOUR,
        "US$",
        None,
    );
    let traffic = f64::from(MEMORY_KIB) * 1_024.0 * f64::from(3 * PASSES - 1);
    line(
        "one country on GPUs (computed)",
        NUMBERS * traffic / GPU_BANDWIDTH / 3_600.0 * GPU_HOUR,
        "US$",
        None,
    );
    Ok(())
}

fn main() -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let mut users = vec![User::start(&program, folder.path().join("0"), None)?];
    for index in 1..10 {
        users.push(User::start(
            &program,
            folder.path().join(index.to_string()),
            users.first(),
        )?);
    }
    let mutual = 1;
    let public = GUESSES;
    let own = 9_999;
    users[1].import([own].into_iter())?;
    users[1].contacts(&["me", &number(mutual)])?;
    users[2].contacts(&["me", &number(public), "--anyone"])?;
    let user = users.pop().context("no user")?;
    user.contacts(&["me", &number(own)])?;

    println!("{TABLE}");
    let goal = |most| Some(Goal::AtMost(most));
    line(
        "one typed number",
        user.finds(&[&number(public)], 1)?,
        "s",
        goal(3.0),
    );
    let began = Instant::now();
    user.import([mutual].into_iter())?;
    user.finds(&[], 1)?;
    line(
        "one new contact: import and find",
        began.elapsed().as_secs_f64(),
        "s",
        goal(3.0),
    );

    address_book(&user)?;
    drop(users.pop());
    line(
        "one typed number, with a node killed",
        user.finds(&[&number(9_998)], 0)?,
        "s",
        goal(3.0),
    );

    enumeration(&users[0].home)
}
