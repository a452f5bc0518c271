//! A group on one mirror, whose members join by one link while its owner is off, beside a room on Synapse.
//!
//! Options: `--online N` (60) real nodes, `--members N` in all, of which the rest are only entries, and `--alone` without Synapse.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod club;
mod matrix;

use std::{
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, loopback_bytes, median,
    program::{self, option},
};
use serde_json::json;

use self::club::{Club, Member};

/// Longer than any summary or backup is postponed, and the period of the connections' keep-alive packets.
const AFTERMATH: Duration = Duration::from_secs(20);
const IDLE: Duration = Duration::from_mins(1);
const ROUNDS: usize = 5;

fn report(what: &str, figure: f64, unit: &str, limit: Option<f64>) {
    line(what, figure, unit, limit.map(Goal::AtMost));
}

/// The seconds that a job takes.
fn timed(job: impl FnOnce() -> Result<()>) -> Result<f64> {
    let start = Instant::now();
    job()?;
    Ok(start.elapsed().as_secs_f64())
}

/// Each member's kilobytes during a job and its aftermath.
fn traffic(club: &Club, job: impl FnOnce() -> Result<()>) -> Result<f64> {
    let before = loopback_bytes()?;
    job()?;
    sleep(AFTERMATH);
    Ok((loopback_bytes()? - before) / 1e3 / club.members.len() as f64)
}

fn joining(club: &Club) -> Result<()> {
    let before = club.cpu()?;
    let start = Instant::now();
    club.each(|number, member| {
        club.join(member)?;
        member.wait("/api/v1/chats", |chats| {
            chats.matches("\"joined\":true").count() == club.size
        })?;
        club.send(member, &format!("I am singer {number}"))
    })?;
    report(
        "all have joined and written",
        start.elapsed().as_secs_f64(),
        "s",
        None,
    );
    let messages = format!("{}?limit=100", club.messages());
    club.each(|_, member| {
        member.wait(&messages, |page| {
            page.matches("I am singer").count() == club.members.len()
        })
    })?;
    report(
        "all have read each other",
        start.elapsed().as_secs_f64(),
        "s",
        Some(60.0),
    );
    report("the same", club.cpu()? - before, "CPU s", None);
    Ok(())
}

/// The traffic at rest and for a message. Each sender has not written since the keys last changed.
fn costs(club: &Club, label: &str, limit: f64) -> Result<()> {
    sleep(IDLE);
    let (mut idle, mut busy) = (Vec::new(), Vec::new());
    for sender in club.members.iter().rev().take(ROUNDS) {
        idle.push(traffic(club, || Ok(()))?);
        busy.push(traffic(club, || club.send(sender, "See you on Sunday"))?);
    }
    report(
        &format!("a minute at rest, {label}"),
        idle.iter().sum::<f64>() / ROUNDS as f64 * IDLE.div_duration_f64(AFTERMATH),
        "kB per member",
        Some(0.5),
    );
    // Pings come in bursts, so only the keep-alive packets of the quietest period are subtracted.
    let floor = idle.into_iter().fold(f64::INFINITY, f64::min);
    report(
        &format!("a message, {label}"),
        median(busy) - floor,
        "kB per member",
        Some(limit),
    );
    Ok(())
}

/// The time until all have decrypted a message.
fn delivery(club: &Club) -> Result<()> {
    let newest = format!("{}?limit=1", club.messages());
    let mut times = Vec::new();
    for (round, sender) in club.members.iter().take(ROUNDS).enumerate() {
        let text = format!("Round {round}");
        times.push(timed(|| {
            club.send(sender, &text)?;
            club.members.iter().try_for_each(|member| {
                member.poll(&newest, Duration::from_millis(5), |page| {
                    page.contains(&text)
                })
            })
        })?);
        sleep(Duration::from_secs(3));
    }
    report("all have decrypted a message", median(times), "s", None);
    Ok(())
}

fn changes(club: &mut Club) -> Result<()> {
    let owner = club.start_owner()?;
    let has = |member: &Member, size| {
        member.wait("/api/v1/chats", |chats| {
            chats.matches("\"joined\":true").count() == size
        })
    };
    has(&owner, club.size)?;
    sleep(AFTERMATH);
    let removal = format!(
        "DELETE /api/v1/chats/{}/members/{}",
        club.id, club.members[0].account
    );
    let seconds = timed(|| owner.client.json(&removal, &json!({})).map(drop))?;
    report("removing a member", seconds, "s", Some(1.0));
    has(&club.members[1], club.size - 1)?;
    club.renew_link(&owner)?;
    let newcomer = club.start_member("newcomer")?;
    sleep(AFTERMATH);
    let seconds = timed(|| {
        club.join(&newcomer)
            .and_then(|()| has(&newcomer, club.size))
    })?;
    report(
        "joining, until the list of members",
        seconds,
        "s",
        Some(2.0),
    );
    Ok(())
}

fn main() -> Result<()> {
    let online = option("--online").map_or(Ok(60), |text| text.parse())?;
    let size = option("--members").map_or(Ok(online + 1), |text| text.parse())?;
    ensure!((ROUNDS..size).contains(&online), "too few members");
    let folder = tempfile::tempdir()?;
    println!("{size} members, {online} online\n\n{TABLE}");
    let mut club = Club::start(program::build()?, folder.path(), online, size)?;
    joining(&club)?;
    costs(&club, "with backups", 4.0)?;
    delivery(&club)?;
    club.each(|_, member| club.run(&member.home, &["host", "backup", "off"]).map(drop))?;
    costs(&club, "without", 2.0)?;
    report(
        "the mirror's memory",
        club.mirror.memory()?.0 / 1e6,
        "MB",
        None,
    );
    changes(&mut club)?;
    drop(club);
    if std::env::args().all(|flag| flag != "--alone") {
        matrix::measure(&folder.path().join("synapse"), online)?;
    }
    Ok(())
}
