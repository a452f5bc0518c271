//! The baseline: Debian's `age`, with X25519 recipients.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::Instant,
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{line, median};

use crate::{FRIENDS, TEXT, kilobytes, millis};

/// A folder with the recipients `all`, the last of them as `one`, and its `identity`.
pub(crate) struct Age(PathBuf);

impl Age {
    pub(crate) fn new(folder: &Path) -> Result<Self> {
        let mut all = String::new();
        for _ in 0..FRIENDS {
            let made = Command::new("age-keygen").output();
            let identity =
                String::from_utf8(made.context("install the Debian package `age`")?.stdout)?;
            let recipient = identity
                .lines()
                .find_map(|line| line.strip_prefix("# public key: "));
            let recipient = format!("{}\n", recipient.context("no public key")?);
            all.push_str(&recipient);
            fs::write(folder.join("one"), recipient)?;
            fs::write(folder.join("identity"), identity)?;
        }
        fs::write(folder.join("all"), all)?;
        Ok(Self(folder.to_owned()))
    }

    /// The median wall time of a command in milliseconds. Its output is discarded.
    pub(crate) fn time(&self, rounds: usize, arguments: &[&str]) -> Result<f64> {
        let mut times = Vec::new();
        for _ in 0..rounds {
            let mut age = Command::new("age");
            let start = Instant::now();
            age.args(arguments)
                .current_dir(&self.0)
                .stdout(Stdio::null());
            ensure!(age.status()?.success(), "age failed");
            times.push(millis(start.elapsed()));
        }
        Ok(median(times))
    }

    pub(crate) fn measure_posts(&self) -> Result<()> {
        fs::write(self.0.join("post"), TEXT)?;
        for recipients in ["one", "all"] {
            let time = self.time(11, &["-R", recipients, "-o", "post.age", "post"])?;
            let size = kilobytes(fs::metadata(self.0.join("post.age"))?.len());
            line(&format!("age, a post for {recipients}"), time, "ms", None);
            line("its size", size, "KB", None);
            let time = self.time(11, &["-d", "-i", "identity", "post.age"])?;
            line("decrypting it as the last recipient", time, "ms", None);
        }
        Ok(())
    }
}
