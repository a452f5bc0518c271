//! The same transfer between two full nodes: one posts an audio file and the other follows it. The
//! sender verifies what it reads from disk, and timing stops once the receiver's copy is durable.

use std::{
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    place::make_as,
    program::{self, ALONE, Running, verb},
};
use ourspace_node::{Home, mirror::mirrors};
use ourspace_protocol::account::Account;

use crate::Fetch;

/// Timeout for any step.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The node that posted the file.
pub(crate) struct Author {
    program: PathBuf,
    running: Running,
    account: Account,
}

impl Author {
    pub(crate) fn new(home: &Path, recording: &Path) -> Result<Self> {
        let (program, account) = (program::build()?, make(home, "author")?);
        let recording = recording.to_str().context("a path that is no text")?;
        verb(&program, home, &["post", "Noise", "--media", recording])?;
        Ok(Self {
            running: Running::start(Command::new(&program), home, &ALONE)?,
            program,
            account,
        })
    }

    /// Measures the fetch by a new follower over `tcp` or `quic`.
    pub(crate) fn followed(&self, by: &str) -> Result<Fetch> {
        let folder = tempfile::tempdir()?;
        let home = folder.path().join("home");
        make(&home, "follower")?;
        let taker = Running::start(Command::new(&self.program), &home, &ALONE)?;
        let mut addresses = self.running.listen.iter();
        let address = addresses.find(|one| one.contains(&format!("/{by}")));
        let address = address.context("it does not listen so")?;
        let (kept, account) = (Home::open_reader(&home)?, self.account.to_string());
        let before = (taker.cpu()?, self.running.cpu()?);
        let start = Instant::now();
        verb(
            &self.program,
            &home,
            &["follow", &account, "--peer", address],
        )?;
        while mirrors(&kept)?.media_bytes == 0 {
            ensure!(start.elapsed() < TIMEOUT, "the file does not come");
            thread::sleep(Duration::from_millis(10));
        }
        Ok(Fetch {
            wall: start.elapsed().as_secs_f64(),
            taker_cpu: taker.cpu()? - before.0,
            giver_cpu: self.running.cpu()? - before.1,
            peak: taker.memory()?.2 / 1e6,
            ..Fetch::default()
        })
    }
}

fn make(home: &Path, name: &str) -> Result<Account> {
    let now = u64::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_millis())?;
    Ok(make_as(home, name, now - 1_000)?.1)
}

/// The WAV header for `bytes` bytes of 16-bit stereo audio at 44.1 kHz.
pub(crate) fn wav_head(bytes: u32) -> Vec<u8> {
    let format = b"WAVEfmt \x10\0\0\0\x01\0\x02\0\x44\xac\0\0\x10\xb1\x02\0\x04\0\x10\0data";
    [
        b"RIFF",
        &(36 + bytes).to_le_bytes()[..],
        format,
        &bytes.to_le_bytes(),
    ]
    .concat()
}
