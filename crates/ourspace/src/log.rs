//! Logging to standard error. Unless `OURSPACE_LOG` sets a level, it shows warnings and errors, but
//! only errors from libp2p, because remote peers' problems do not concern the user.

use std::{env, io};

use tracing_subscriber::{
    filter::{LevelFilter, Targets},
    layer::SubscriberExt as _,
    util::SubscriberInitExt as _,
};

/// Environment variable for the log level: off, error, warn, info, debug or trace.
const VARIABLE: &str = "OURSPACE_LOG";

/// Begins it only if `OURSPACE_LOG` is set: the Tor helper reports its problems as a status.
pub(crate) fn begin_if_requested() {
    if env::var_os(VARIABLE).is_some() {
        begin();
    }
}

/// Initializes logging. Nothing is written to a file, and secrets are never logged.
pub(crate) fn begin() {
    let level = env::var(VARIABLE).ok().and_then(|name| name.parse().ok());
    let own = level.unwrap_or(LevelFilter::WARN);
    let filter = Targets::new()
        .with_default(own)
        .with_target("libp2p", level.unwrap_or(LevelFilter::ERROR))
        // It logs every minute that no node responds, which `doctor` explains better.
        .with_target("mainline", level.unwrap_or(LevelFilter::OFF))
        // It reports peers' faults as errors. The prefix covers all of its crates.
        .with_target("librqbit", level.unwrap_or(LevelFilter::OFF))
        // It logs the phone numbers that it parses.
        .with_target("rlibphonenumber", LevelFilter::OFF);
    let log = tracing_subscriber::fmt()
        .with_max_level(own)
        .with_writer(io::stderr)
        .with_ansi(false)
        .with_target(false)
        .without_time()
        .finish()
        .with(filter);
    // Fails only if a subscriber is already set.
    log.try_init().unwrap_or(());
}
