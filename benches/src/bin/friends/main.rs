//! Encrypted posts with 1,000 friends beside `age` with as many recipients, encrypted media beside
//! `age`, and the time until an online friend sees a post.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod age;
mod keys;
mod latency;
mod media;

use std::time::Duration;

use anyhow::Result;
use ourspace_bench::TABLE;
use ourspace_bench::place::Clock;

const FRIENDS: usize = 1_000;
const TEXT: &str = "See you all on Sunday at the lake. Bring something to eat, and a towel!";

fn millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1e3
}

#[expect(clippy::cast_precision_loss, reason = "figures of three digits")]
fn kilobytes(bytes: u64) -> f64 {
    bytes as f64 / 1e3
}

fn main() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let age = age::Age::new(folder.path())?;
    println!("{TABLE}");
    media::measure(folder.path(), &age)?;
    keys::measure(folder.path())?;
    age.measure_posts()?;
    latency::measure(folder.path())
}
