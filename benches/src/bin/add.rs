//! Benchmarks adding files durably, against raw SHA-256: one of 512 MiB, 10,000 of 4 KiB.
//!
//! Reports the median of three rounds. The files are read from the page cache.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    env, fs,
    hint::black_box,
    io::Write as _,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{Cost, Goal, TABLE, line, median, memory};
use ourspace_store::{Store, StoreError};
use ourspace_testkit::random::Random;

const LARGE: usize = 512 * 1024 * 1024;
const SMALL: usize = 4 * 1024;
const FILES: u64 = 10_000;
const ROUNDS: usize = 3;

/// Incompressible bytes.
fn noise(random: &mut Random, size: usize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(size + 8);
    while bytes.len() < size {
        bytes.extend_from_slice(&random.number().to_le_bytes());
    }
    bytes.truncate(size);
    bytes
}

/// Writes the input: one large file and a directory of small ones.
fn write_files(folder: &Path) -> Result<(PathBuf, PathBuf)> {
    let mut random = Random::new(1);
    let large = folder.join("large");
    let small = folder.join("small");
    let mut file = fs::File::create(&large)?;
    for _ in 0..LARGE / (1024 * 1024) {
        file.write_all(&noise(&mut random, 1024 * 1024))?;
    }
    file.sync_all()?;
    fs::create_dir(&small)?;
    for n in 0..FILES {
        fs::write(small.join(format!("{n:05}")), noise(&mut random, SMALL))?;
    }
    Ok((large, small))
}

/// Adds a file, or every file in a directory, to a new store.
fn ours(path: &Path) -> Result<Cost> {
    let home = tempfile::tempdir_in(path.parent().context("no folder")?)?;
    let store = Store::open(home.path())?;
    let mut paths = vec![path.to_owned()];
    if path.is_dir() {
        paths = fs::read_dir(path)?
            .flatten()
            .map(|entry| entry.path())
            .collect();
    }
    let (files, cost) = Cost::of(|| {
        let mut stage = store.stage()?;
        let mut files = Vec::with_capacity(paths.len());
        for path in &paths {
            files.push(stage.add(&mut fs::File::open(path)?)?.cid);
        }
        store.write(|writer| writer.keep(stage))?;
        anyhow::Ok(files)
    })?;
    let reader = store.read()?;
    let kept = |cid: &_| reader.file(*cid).map(|file| file.is_some());
    let all = files
        .iter()
        .map(kept)
        .collect::<Result<Vec<bool>, StoreError>>()?;
    ensure!(all.iter().all(|kept| *kept), "a file was not kept");
    Ok(cost)
}

fn sha256(path: &Path) -> Result<Cost> {
    let bytes = fs::read(path)?;
    let (_, cost) = Cost::of(|| anyhow::Ok(black_box(ourspace_protocol::hash::sha256(&bytes))))?;
    Ok(cost)
}

/// Peak memory of adding `path`, measured in a separate process.
fn peak(path: &Path) -> Result<f64> {
    let output = Command::new(env::current_exe()?)
        .arg("--peak")
        .arg(path)
        .output()?;
    let text = String::from_utf8(output.stdout)?;
    text.trim()
        .parse()
        .with_context(|| format!("no figure: {text}"))
}

/// Reports the throughput and the peak memory of adding `count` units.
fn measure(path: &Path, what: &str, count: f64, unit: &str) -> Result<Cost> {
    let cost = middle(
        &(0..ROUNDS)
            .map(|_| ours(path))
            .collect::<Result<Vec<_>>>()?,
    );
    line(what, count / cost.wall.as_secs_f64(), unit, None);
    line(
        &format!("{what}: peak memory"),
        peak(path)? / 1e6,
        "MB",
        Some(Goal::AtMost(100.0)),
    );
    Ok(cost)
}

fn middle(costs: &[Cost]) -> Cost {
    let of = |time: fn(&Cost) -> Duration| {
        Duration::from_secs_f64(median(
            costs.iter().map(|cost| time(cost).as_secs_f64()).collect(),
        ))
    };
    Cost {
        wall: of(|cost| cost.wall),
        cpu: of(|cost| cost.cpu),
    }
}

fn ratio(a: Duration, b: Duration) -> f64 {
    a.as_secs_f64() / b.as_secs_f64()
}

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().collect();
    if let [_, flag, path] = &arguments[..]
        && flag == "--peak"
    {
        ours(Path::new(path))?;
        println!("{}", memory().1);
        return Ok(());
    }
    let folder = tempfile::tempdir()?;
    let (large, small) = write_files(folder.path())?;
    println!("{TABLE}");
    let megabytes = LARGE as f64 / 1e6;
    let our = measure(&large, "one file of 512 MiB", megabytes, "MB/s")?;
    let raw = (0..ROUNDS)
        .map(|_| sha256(&large))
        .collect::<Result<Vec<_>>>()?;
    let raw = middle(&raw);
    line(
        "raw SHA-256 on one core",
        megabytes / raw.wall.as_secs_f64(),
        "MB/s",
        None,
    );
    let share = ratio(raw.wall, our.wall) * 100.0;
    line(
        "one file of 512 MiB: of raw SHA-256",
        share,
        "%",
        Some(Goal::AtLeast(45.0)),
    );
    measure(&small, "10,000 files of 4 KiB", FILES as f64, "files/s")?;
    Ok(())
}
