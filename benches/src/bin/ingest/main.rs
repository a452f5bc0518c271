//! Benchmarks ingesting 100,000 posts by 1,000 accounts (verified, validated, indexed and durable),
//! then reading the timeline of 500 of them. The same posts go through nostr-sdk and ssb-db2 for
//! comparison; the argument `alone` runs OurSpace only, and `encrypted` turns on encryption at rest.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod peers;

use std::{
    collections::HashMap,
    fs::File,
    io::{BufWriter, Write as _},
    os::unix::fs::FileExt as _,
    path::Path,
    pin::pin,
    sync::Arc,
    task::{Context, Poll, Waker},
};

use anyhow::{Context as _, Result, bail, ensure};
use ourspace_bench::{
    Cost, Goal, TABLE, line, median, memory,
    place::{NOW, Posts, encrypt, make},
};
use ourspace_node::{
    Home,
    reading::read,
    sync::{
        follows::{AccountOptions, follow, unfollow},
        mirror::{Batch, Fetcher, MirrorError, commit, take},
    },
};
use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, update_tree},
    feed::{
        error::Budget, model::Item, read::rendered, set::Changes, state::MemoryState, tree::merge,
    },
    record::Record,
    seams::{Arrival, BoxFuture, Session, Want},
    verify::{Context as Reader, KnownGrants, Verified, verify},
};
use ourspace_testkit::signing::{TestKey, grant, record, sign_grant, sign_record};

const ACCOUNTS: usize = 1_000;
const POSTS_EACH: usize = 100;
/// Accounts included in the timeline query.
const FOLLOWS: usize = 500;
/// Feeds ingested per transaction.
const BATCH_SIZE: usize = 50;

/// The blocks of all feeds, stored in a file so that they do not count toward memory use.
struct Blocks {
    file: File,
    size: u64,
    places: HashMap<Cid, (u64, usize)>,
}

impl Blocks {
    fn put(&mut self, block: &Block) -> Result<()> {
        self.file.write_all_at(block.bytes(), self.size)?;
        let length = block.bytes().len();
        self.places.insert(block.cid(), (self.size, length));
        self.size += length as u64;
        Ok(())
    }

    fn get(&self, cid: Cid) -> Result<Block> {
        let (start, length) = *self.places.get(&cid).context("a block that nobody has")?;
        let mut bytes = vec![0; length];
        self.file.read_exact_at(&mut bytes, start)?;
        Ok(Block::check(cid, bytes)?)
    }

    /// Builds one account's feed and returns its record.
    fn feed(&mut self, name: &str, items: Vec<Item>) -> Result<Vec<u8>> {
        let wallet = TestKey::named(name);
        let device = TestKey::named("device");
        let account = wallet.address();
        let mut state = MemoryState::new();
        let changes = Changes {
            items,
            ..Changes::default()
        };
        let paths = merge(&mut state, account, &changes, Budget::OWN)?;
        for path in paths.keys() {
            let is_source = path.ends_with(".json");
            if is_source && let Some(bytes) = rendered(&state, account, path)? {
                self.put(&Block::new(ourspace_protocol::dag::Codec::Raw, bytes))?;
            }
        }
        let links: Vec<_> = paths
            .iter()
            .map(|(path, link)| (path.as_str(), *link))
            .collect();
        let mut directories = Vec::new();
        let root = update_tree(&HashMap::new(), None, &links, &mut |block| {
            directories.push(block);
        })?;
        directories.iter().try_for_each(|block| self.put(block))?;
        let draft = Record {
            root: root.cid,
            ..record(&wallet)
        };
        let granted = sign_grant(grant(&wallet, &device), &wallet);
        Ok(sign_record(draft, Some(granted), &device).to_bytes())
    }
}

/// A session that returns every block immediately.
struct LocalSession<'b> {
    blocks: &'b Blocks,
    waiting: Vec<Want>,
}

impl Session for LocalSession<'_> {
    fn want(&mut self, wants: Vec<Want>) {
        self.waiting.extend(wants);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.waiting.extend(wants);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        self.waiting.retain(|want| !cids.contains(&want.cid));
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        let want = self.waiting.pop();
        let blocks = self.blocks;
        Box::pin(async move {
            match want {
                Some(want) => blocks
                    .get(want.cid)
                    .map_or(Arrival::Missing(want.cid), Arrival::Block),
                None => std::future::pending().await,
            }
        })
    }
}

/// Runs a future that must be ready on the first poll.
fn run<T>(work: impl Future<Output = T>) -> Result<T> {
    let mut work = pin!(work);
    match work.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(value) => Ok(value),
        Poll::Pending => bail!("something was waited for that never comes"),
    }
}

fn take_in(home: &Home, records: &[Vec<u8>], blocks: &Blocks) -> Result<()> {
    let mut known = KnownGrants::new();
    for some in records.chunks(BATCH_SIZE) {
        let context = Reader {
            now: NOW,
            highest_epoch: 0,
        };
        let verified: Vec<Verified<_>> = some
            .iter()
            .map(|bytes| verify(bytes, context, &mut known))
            .collect::<Result<_, _>>()?;
        take(home, &verified)?;
        let mut fetchers = Vec::new();
        for record in &verified {
            fetchers.extend(Fetcher::begin(home, record)?);
        }
        while !fetchers.is_empty() {
            let mut batches = Vec::new();
            let mut going = Vec::new();
            for mut fetcher in fetchers {
                let waiting = Vec::new();
                let next = run(fetcher.next(&mut LocalSession { blocks, waiting }))?;
                let next: Result<Option<Batch>, MirrorError> = next;
                if let Some(batch) = next? {
                    batches.push(batch);
                    going.push(fetcher);
                }
            }
            commit(home, batches)?;
            going.iter_mut().for_each(Fetcher::committed);
            fetchers = going;
        }
    }
    Ok(())
}

fn size(folder: &Path) -> Result<u64> {
    let names = ["store.db", "store.db-wal"].into_iter();
    let sizes = names.map(|name| std::fs::metadata(folder.join(name)).map_or(0, |file| file.len()));
    Ok(sizes.sum())
}

/// OurSpace's results.
#[derive(Clone, Copy, Debug)]
struct Figures {
    /// Posts per CPU second.
    speed: f64,
    /// Disk bytes per post.
    disk: f64,
    /// Peak memory in bytes, including the benchmark's own.
    memory: f64,
    /// CPU seconds per timeline query.
    home: f64,
}

/// Generates posts, grouped by author. Also writes them to `file`, if given, for the peers.
fn posts(file: Option<&Path>) -> Result<Vec<Vec<Item>>> {
    let mut posts = Posts::new()?;
    let mut feeds: Vec<Vec<Item>> = vec![Vec::new(); ACCOUNTS];
    let mut out = file.map(File::create).transpose()?.map(BufWriter::new);
    for n in 0..ACCOUNTS * POSTS_EACH {
        let author = n % ACCOUNTS;
        let item = posts.next_post();
        if let Some(out) = &mut out {
            let post = serde_json::json!([author, item.date, item.text]);
            writeln!(out, "{post}")?;
        }
        feeds[author].push(item);
    }
    if let Some(mut out) = out {
        out.flush()?;
    }
    Ok(feeds)
}

fn main() -> Result<()> {
    let alone = std::env::args().any(|argument| argument == "alone");
    let folder = tempfile::tempdir()?;
    let mut blocks = Blocks {
        file: tempfile::tempfile()?,
        size: 0,
        places: HashMap::new(),
    };
    let file = folder.path().join("posts");
    let mut records = Vec::new();
    let feeds = posts((!alone).then_some(&file))?;
    for (n, items) in feeds.into_iter().enumerate() {
        records.push(blocks.feed(&format!("author {n}"), items)?);
    }
    let path = folder.path().join("home");
    let home = Arc::new(make(&path)?.0);
    if std::env::args().any(|argument| argument == "encrypted") {
        encrypt(&home)?;
    }
    let accounts = (0..ACCOUNTS).map(|n| TestKey::named(&format!("author {n}")).address());
    let accounts: Vec<Account> = accounts.collect();
    for account in &accounts {
        let quiet = AccountOptions {
            quiet: true,
            ..AccountOptions::default()
        };
        follow(&home, NOW, *account, quiet)?;
    }
    println!(
        "{ACCOUNTS} feeds of {POSTS_EACH} posts, {} MB to be fetched",
        blocks.size / 1_000_000
    );
    println!("{TABLE}");
    let mut ours = ours(&home, &path, &records, &blocks)?;
    for account in &accounts[FOLLOWS..] {
        unfollow(&home, NOW, *account)?;
    }
    ours.home = timeline(&home)?;
    drop((home, records, blocks));
    match alone {
        true => Ok(()),
        false => peers::compare(&file, FOLLOWS, &ours),
    }
}

fn ours(home: &Home, path: &Path, records: &[Vec<u8>], blocks: &Blocks) -> Result<Figures> {
    let before = (size(path)?, memory().0);
    let ((), cost) = Cost::of(|| take_in(home, records, blocks))?;
    let count = (ACCOUNTS * POSTS_EACH) as u64;
    let speed = cost.per_cpu_second(count);
    let disk = (size(path)? - before.0) as f64 / count as f64;
    let most = memory().1 as f64;
    let say = |what: &str, figure: f64, unit: &str, goal| line(what, figure, unit, goal);
    let per = "posts per CPU-second";
    say("taken in", speed, per, Some(Goal::AtLeast(20_000.0)));
    say("taken in", cost.wall.as_secs_f64(), "s wall", None);
    say(
        "on the disk",
        disk,
        "bytes a post",
        Some(Goal::AtMost(400.0)),
    );
    say(
        "memory, at most",
        most / 1e6,
        "MB",
        Some(Goal::AtMost(100.0)),
    );
    say("of it before", before.1 as f64 / 1e6, "MB", None);
    Ok(Figures {
        speed,
        disk,
        memory: most,
        home: f64::NAN,
    })
}

fn timeline(home: &Home) -> Result<f64> {
    let mut views = Vec::new();
    let mut items = Vec::new();
    for _ in 0..50 {
        let ((shown, _), cost) = Cost::of(|| read::home_timeline(home, None, 50))?;
        ensure!(shown.len() == 50, "{} posts", shown.len());
        views.push(cost.cpu.as_secs_f64() * 1e3);
        let own = home.account()?;
        let (found, cost) = Cost::of(|| home.store().read()?.home_timeline(own, None, 50))?;
        let found: ourspace_store::Timeline = found;
        ensure!(found.hits.len() == 50, "{} posts", found.hits.len());
        items.push(cost.cpu.as_secs_f64() * 1e3);
    }
    let items = median(items);
    let views = median(views);
    let goal = Some(Goal::AtMost(2.0));
    line("the 50 newest", items, "ms CPU", goal);
    line("the 50 newest, as HTML", views, "ms CPU", goal);
    Ok(items / 1e3)
}
