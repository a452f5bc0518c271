//! The context passed to every command: data directory, output format and current time.

use std::{
    env,
    io::{self, IsTerminal as _},
    path::PathBuf,
    sync::{Arc, OnceLock},
    time::{SystemTime, UNIX_EPOCH},
};

use clap::Args;
use ourspace_daemon::{adapters::doh_servers, control::Remote, net};
use ourspace_node::{Home, HomeError, account, api::Node};
use ourspace_platform::fs::data_dir;
use ourspace_protocol::time::{Millis, rfc3339};
use zeroize::Zeroizing;

use crate::{
    cli::{output::Output, secret_arg::SecretArg},
    failure::Failure,
};

/// Environment variable for the data directory.
const VARIABLE: &str = "OURSPACE_HOME";

/// The start of 2024, which predates this program. An earlier time means that the clock was reset,
/// for example by a dead battery. A clock that is *ahead* cannot be detected here.
const EARLIEST: Millis = 1_704_067_200_000;

/// Options shared by all commands.
#[derive(Debug, Args)]
pub(crate) struct Global {
    /// Data directory [default: OURSPACE_HOME, or the platform's data directory]
    // Not clap's `env`: it would show the option in every usage line as if it were required.
    #[arg(
        long,
        global = true,
        value_name = "DIR",
        help_heading = "Global options"
    )]
    pub(crate) home: Option<PathBuf>,
    /// Print output as JSON
    #[arg(long, global = true, help_heading = "Global options")]
    pub(crate) json: bool,
}

/// State passed to every command.
#[derive(Debug)]
pub(crate) struct Context {
    /// The data directory, which may not exist yet.
    pub(crate) home: PathBuf,
    /// Whether output is JSON.
    pub(crate) json: bool,
    pub(crate) output: Output,
    /// This program. It is read at startup, because an upgrade unlinks the running one.
    pub(crate) program: PathBuf,
    daemon: Arc<Remote>,
    /// What unlocked the data directory, so that a command asks only once.
    password: OnceLock<SecretArg>,
}

impl Context {
    /// Builds the context from the global options and the environment.
    pub(crate) fn new(global: &Global) -> Result<Self, Failure> {
        let named = env::var_os(VARIABLE).filter(|name| !name.is_empty());
        let home = match (&global.home, named) {
            (Some(home), _) => home.clone(),
            (None, Some(home)) => PathBuf::from(home),
            (None, None) => default_home()?,
        };
        net::name_server().map_err(|error| Failure::usage(error.to_string()))?;
        doh_servers().map_err(|error| Failure::usage(error.to_string()))?;
        let program = env::current_exe().unwrap_or_else(|_| "ourspace".into());
        Ok(Self {
            daemon: Arc::new(Remote::new(home.clone(), program.clone())),
            program,
            home,
            json: global.json,
            password: OnceLock::new(),
            output: Output::new(global.json),
        })
    }

    /// The system time.
    pub(crate) fn now(&self) -> Result<Millis, Failure> {
        let since = SystemTime::now().duration_since(UNIX_EPOCH).map_err(|_| {
            Failure::refused("this computer's clock is set before 1970: correct it and try again")
        })?;
        Ok(Millis::try_from(since.as_millis()).unwrap_or(Millis::MAX))
    }

    /// The system time, checked to be plausible for signing.
    pub(crate) fn signing_time(&self) -> Result<Millis, Failure> {
        plausible(self.now()?)
    }

    pub(crate) fn remember_password(&self, secret: &Zeroizing<String>) {
        self.password.get_or_init(|| SecretArg(secret.clone()));
    }

    pub(crate) fn password(&self) -> Option<Zeroizing<String>> {
        self.password.get().map(|secret| secret.0.clone())
    }

    /// Whether interactive prompts are possible.
    pub(crate) fn can_ask(&self) -> bool {
        !self.json && io::stdin().is_terminal() && io::stderr().is_terminal()
    }

    /// The node's API, for changes that are not signed. It holds the write lock until it is dropped.
    pub(crate) fn node(&self) -> Result<Node, Failure> {
        Ok(Node::new(Arc::new(self.open()?), self.daemon.clone())?)
    }

    /// The node's API, for changes that are signed with the current time.
    pub(crate) fn signing_node(&self) -> Result<Node, Failure> {
        let node = self.node()?;
        self.signing_time()?;
        Ok(node)
    }

    /// The node's API, for reading, and for calls that take the write lock only briefly themselves.
    pub(crate) fn read_only_node(&self) -> Result<Node, Failure> {
        Ok(Node::new(
            Arc::new(self.open_reader()?),
            self.daemon.clone(),
        )?)
    }

    /// Tells a running daemon what the API has changed. Drop the [`Node`] first.
    pub(crate) fn notify_daemon(&self) -> Result<(), Failure> {
        Ok(self.daemon.flush()?)
    }

    /// Opens the data directory for writing.
    pub(crate) fn open(&self) -> Result<Home, Failure> {
        Home::open(&self.home).map_err(|error| self.unopened(error))
    }

    /// Explains a failure to open the data directory, mentioning any unfinished setup.
    fn unopened(&self, error: HomeError) -> Failure {
        if self.home.is_file() {
            let home = self.home.display();
            return Failure::refused(format!(
                "{home} is a file, not a directory: set --home to your data directory"
            ));
        }
        let waits = match error {
            HomeError::NoAccount(_) => account::unfinished(&self.home).ok().flatten(),
            _ => None,
        };
        match waits {
            Some(waits) => Failure::refused(format!(
                "there is no account in {} yet: {waits}",
                self.home.display()
            )),
            None => error.into(),
        }
    }

    /// Whether the data directory is that of an always-on mirror.
    pub(crate) fn is_mirror_only(&self) -> bool {
        // A mirror has no device key, so other nodes need not open their store for this.
        !self.home.join("keys").join("device.json").exists()
            && Home::open_reader(&self.home)
                .is_ok_and(|home| home.is_mirror_only().unwrap_or(false))
    }

    /// Opens the data directory read-only.
    pub(crate) fn open_reader(&self) -> Result<Home, Failure> {
        Home::open_reader(&self.home).map_err(|error| self.unopened(error))
    }
}

/// Rejects a reset clock: signed timestamps are permanent, and a grant expires a year after its
/// own.
fn plausible(now: Millis) -> Result<Millis, Failure> {
    match now < EARLIEST {
        true => Err(Failure::refused(format!(
            "this computer's clock says {}, which is in the past: correct it and try again, \
             because everything you sign is timestamped (nothing was changed)",
            rfc3339(now)
        ))),
        false => Ok(now),
    }
}

/// The default data directory, under the platform's application data.
pub(crate) fn default_home() -> Result<PathBuf, Failure> {
    data_dir().ok_or_else(|| {
        Failure::usage(
            "could not determine the data directory: use --home DIR or set OURSPACE_HOME",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reset_clock_is_rejected_for_signing() {
        for reset in [0, 946_684_800_000, EARLIEST - 1] {
            let Err(Failure::Refused(error)) = plausible(reset) else {
                panic!("{reset}");
            };
            assert!(error.to_string().contains("correct it"), "{error}");
        }
        assert_eq!(plausible(EARLIEST).unwrap(), EARLIEST);
    }
}
