//! The round trips that asking the mirror adds to a post: its time over a slow link, less that over a fast one.

use std::{
    path::Path,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result};
use ourspace_bench::{
    Goal, TABLE, line, median,
    program::{self, NAMED_PEERS_ONLY, Running},
};
use ourspace_testkit::lab::{Lab, Nat, Weather};

const ROUND_TRIP: Duration = Duration::from_millis(400);
const POSTS: usize = 9;
/// An account that never answers the friend request, which is enough to make the device ask.
const FRIEND: &str = "0x000000000000000000000000000000000000dEaD";

pub(super) fn run() -> Result<()> {
    println!("{TABLE}");
    for (label, program) in program::with_released()? {
        measure(label, &program)?;
    }
    Ok(())
}

fn measure(label: &str, program: &Path) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [mirror, user, other] = ["mirror", "user", "other"].map(|name| folder.path().join(name));
    let run = |home: &Path, arguments: &[&str]| program::json(program, home, arguments);
    let field = |home: &Path, arguments: &[&str], name: &str| -> Result<String> {
        Ok(run(home, arguments)?[name]
            .as_str()
            .context("a field is missing")?
            .to_owned())
    };
    run(&mirror, &["init", "--mirror-only"])?;
    program::init(program, &user)?;
    let code = field(&other, &["device", "join"], "code")?;
    run(&user, &["device", "add", &code, "--yes"])?;

    let mut lab = Lab::new(Weather::FINE)?;
    let mut nodes = Vec::new();
    for home in [&mirror, &user] {
        let host = lab.host(Nat::Open)?;
        let mut command = host.command(program);
        command.env("OURSPACE_PASSWORD", ourspace_wallet::TEST_PASSWORD);
        let options = [&NAMED_PEERS_ONLY[..], &["--no-tox"]].concat();
        nodes.push((Running::start(command, home, &options)?, host));
    }
    run(
        &user,
        &["host", "add", &field(&mirror, &["host", "pair"], "code")?],
    )?;
    run(&user, &["friend", "add", FRIEND])?;
    let community = field(&user, &["community", "create", "Choir", "--private"], "id")?;

    for (name, audience) in [
        ("friends", ["--audience", "friends"]),
        ("a private community", ["--community", &community]),
    ] {
        let time = |delay| -> Result<f64> {
            lab.set_weather(Weather {
                delay,
                ..Weather::FINE
            });
            let mut times = Vec::new();
            for _ in 0..POSTS {
                // The mirror fetches the last post meanwhile.
                std::thread::sleep(4 * delay + ROUND_TRIP);
                let start = Instant::now();
                run(&user, &[&["post", "Hello"], &audience[..]].concat())?;
                times.push(start.elapsed().as_secs_f64());
            }
            Ok(median(times))
        };
        let (near, far) = (time(Duration::ZERO)?, time(ROUND_TRIP / 2)?);
        line(
            &format!("{label}: a post to {name}"),
            near * 1000.0,
            "ms",
            None,
        );
        let round_trips = (far - near) / ROUND_TRIP.as_secs_f64();
        line(
            &format!("{label}: its round trips"),
            round_trips,
            "",
            Some(Goal::AtMost(1.1)),
        );
    }
    Ok(())
}
