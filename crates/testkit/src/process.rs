//! Measures another process through `/proc`.

use std::{collections::HashMap, ffi::OsString, fs};

/// Counts the wake-ups of a process: the voluntary context switches of all its threads.
#[derive(Debug)]
pub struct Wakeups {
    pid: u32,
    threads: HashMap<OsString, u64>,
}

impl Wakeups {
    /// A counter for a process.
    #[must_use]
    pub fn of(pid: u32) -> Self {
        Self {
            pid,
            threads: HashMap::new(),
        }
    }

    /// The wake-ups so far. A thread that has ended counts as it was last seen, so call this often.
    pub fn total(&mut self) -> u64 {
        let threads = fs::read_dir(format!("/proc/{}/task", self.pid));
        for thread in threads.into_iter().flatten().flatten() {
            let status = fs::read_to_string(thread.path().join("status")).unwrap_or_default();
            let count = field(&status, "voluntary_ctxt_switches:");
            self.threads
                .extend(count.map(|count| (thread.file_name(), count)));
        }
        self.threads.values().sum()
    }
}

/// The bytes that a process has written to disk.
#[must_use]
pub fn bytes_written(pid: u32) -> Option<u64> {
    field(
        &fs::read_to_string(format!("/proc/{pid}/io")).ok()?,
        "write_bytes:",
    )
}

fn field(text: &str, name: &str) -> Option<u64> {
    text.lines()
        .find_map(|line| line.strip_prefix(name))?
        .trim()
        .parse()
        .ok()
}
