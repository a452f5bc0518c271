//! Benchmark helpers: CPU time, wall time, memory, and comparison with a baseline or a limit.
//!
//! Each benchmark is a separate binary (`src/bin`); `cargo xtask bench` builds them in release mode
//! and runs them in sequence. Each measures OurSpace and its baseline in the same run and prints
//! the ratio, which varies far less between machines than absolute figures do.

pub mod browser;
pub mod orders;
pub mod place;
pub mod program;

use std::{
    fmt, fs,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use rustix::time::{ClockId, clock_gettime};

/// In-process measurements use the same allocator as the binary.
#[cfg(all(feature = "jemalloc", target_os = "linux", target_env = "gnu"))]
#[global_allocator]
static MEMORY: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

/// CPU and wall time of an operation.
#[derive(Clone, Copy, Debug, Default)]
pub struct Cost {
    /// User and kernel CPU time of all threads in this process.
    pub cpu: Duration,
    /// Wall-clock time.
    pub wall: Duration,
}

impl Cost {
    /// Runs and times `work`.
    ///
    /// # Errors
    /// Any error from `work`.
    pub fn of<T, E>(work: impl FnOnce() -> Result<T, E>) -> Result<(T, Self), E> {
        let wall = Instant::now();
        let cpu = process_cpu();
        let value = work()?;
        let cost = Self {
            cpu: process_cpu().saturating_sub(cpu),
            wall: wall.elapsed(),
        };
        Ok((value, cost))
    }

    /// Throughput per CPU second for `count` operations.
    #[must_use]
    pub fn per_cpu_second(&self, count: u64) -> f64 {
        per(count, self.cpu)
    }

    /// Throughput per wall-clock second for `count` operations.
    #[must_use]
    pub fn per_second(&self, count: u64) -> f64 {
        per(count, self.wall)
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:.3} s wall, {:.3} s CPU",
            self.wall.as_secs_f64(),
            self.cpu.as_secs_f64()
        )
    }
}

#[expect(
    clippy::cast_precision_loss,
    reason = "figures for people, of three digits"
)]
fn per(count: u64, time: Duration) -> f64 {
    count as f64 / time.as_secs_f64().max(1e-9)
}

/// Total CPU time of this process, including exited threads.
#[must_use]
pub fn process_cpu() -> Duration {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    Duration::try_from(time).unwrap_or_default()
}

/// Current and peak resident memory of this process, in bytes.
#[must_use]
pub fn memory() -> (u64, u64) {
    let status = fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = |name: &str| {
        let line = status.lines().find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse::<u64>().ok()
    };
    let bytes = |name: &str| line(name).unwrap_or(0) * 1024;
    (bytes("VmRSS:"), bytes("VmHWM:"))
}

/// The bytes that have crossed the loopback interface.
///
/// # Errors
/// If the system does not count them.
pub fn loopback_bytes() -> anyhow::Result<f64> {
    let table = fs::read_to_string("/proc/net/dev")?;
    let row = table.lines().find_map(|row| row.trim().strip_prefix("lo:"));
    let received = row.and_then(|row| row.split_whitespace().next());
    Ok(received.context("no loopback interface")?.parse()?)
}

/// The median, or NaN if `values` is empty.
#[must_use]
pub fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(f64::NAN)
}

/// The `share` quantile (0 to 1) of `values`.
#[must_use]
pub fn share(mut values: Vec<f64>, share: f64) -> f64 {
    values.sort_by(f64::total_cmp);
    #[expect(
        clippy::cast_precision_loss,
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a place in a short list"
    )]
    let at = ((values.len() as f64 * share).ceil() as usize).max(1) - 1;
    values.get(at).copied().unwrap_or(f64::NAN)
}

/// A report line: a measurement, its goal, and whether the goal is met.
#[derive(Debug)]
pub struct Line<'a> {
    /// Name of the measurement.
    pub what: &'a str,
    /// Measured value.
    pub figure: f64,
    /// Unit of the value.
    pub unit: &'a str,
    /// The goal, if there is one.
    pub goal: Option<Goal>,
}

/// A target for a measurement.
#[derive(Clone, Copy, Debug)]
pub enum Goal {
    /// Upper bound.
    AtMost(f64),
    /// Lower bound.
    AtLeast(f64),
}

impl fmt::Display for Line<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "| {} | {} {} |",
            self.what,
            figure(self.figure),
            self.unit
        )?;
        match self.goal {
            None => write!(f, " | |"),
            Some(Goal::AtMost(goal)) => {
                write!(f, " ≤ {} | {} |", figure(goal), met(self.figure <= goal))
            }
            Some(Goal::AtLeast(goal)) => {
                write!(f, " ≥ {} | {} |", figure(goal), met(self.figure >= goal))
            }
        }
    }
}

fn met(met: bool) -> &'static str {
    if met { "met" } else { "**missed**" }
}

/// Formats a value with thousands separators, or with two decimals below 100.
fn figure(value: f64) -> String {
    if value.abs() < 100.0 {
        return format!("{value:.2}");
    }
    let digits = format!("{value:.0}");
    let mut out = String::new();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// Prints a line of the report.
#[expect(clippy::print_stdout, reason = "what a bench says is its purpose")]
pub fn line(what: &str, figure: f64, unit: &str, goal: Option<Goal>) {
    let line = Line {
        what,
        figure,
        unit,
        goal,
    };
    println!("{line}");
}

/// Header of the report table.
pub const TABLE: &str = "| what | figure | goal | |\n|---|---|---|---|";
