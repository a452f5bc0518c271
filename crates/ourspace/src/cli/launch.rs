//! Running the node in the background: finding it, starting it, and describing it as a service.
//!
//! `platform::autostart` installs the service, and `cli::browser` hands over the sign-in link.
//! Until a data directory exists, `daemon::setup_lock` marks the running node. See decision 0047.

use std::{
    env, fs,
    path::{self, Path},
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use ourspace_daemon::{
    net::is_local_mode,
    setup_lock::{SetupLock, home_id},
};
use ourspace_node::home::{autostart::Autostart, running};
use ourspace_platform::{fs::runtime_dir, process::detach};

use crate::{cli::context::default_home, failure::Failure};

/// How long a node may take to start or stop.
const TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// The variables that a service inherits, in either letter case. Those in `PATHS` name files.
const VARIABLES: [&str; 13] = [
    "OURSPACE_DHT_NODES",
    "OURSPACE_DNS",
    "OURSPACE_DOH",
    "OURSPACE_KEYRING",
    "OURSPACE_ENCRYPTION",
    "OURSPACE_LOCAL",
    "OURSPACE_TOX_LIBRARY",
    "ALL_PROXY",
    "HTTP_PROXY",
    "HTTPS_PROXY",
    "NO_PROXY",
    "PATH",
    "TMPDIR",
];
const PATHS: [&str; 3] = ["OURSPACE_TOR_CONFIG", "SSL_CERT_FILE", "SSL_CERT_DIR"];

/// The sign-in link of the running node: empty while it starts, and `None` if none runs.
pub(crate) fn link(home: &Path) -> Option<String> {
    let in_setup = SetupLock::holder(home).map(|(_, link)| link);
    in_setup.or_else(|| running::address(home))
}

/// The service that runs this data directory's node with the lasting ones of `run`'s options.
pub(crate) fn service(
    home: &Path,
    options: impl IntoIterator<Item = String>,
) -> Result<Autostart, Failure> {
    let text = |path: &Path| {
        let text = path::absolute(path)?.into_os_string().into_string();
        text.map_err(|_| Failure::usage(format!("{} is not UTF-8", path.display())))
    };
    let mut command = vec![text(&env::current_exe()?)?];
    command.extend(["--home", &text(home)?, "run", "--background"].map(str::to_owned));
    let mut options = options.into_iter();
    while let Some(option) = options.next() {
        match option.as_str() {
            "--home" => drop(options.next()),
            "run" | "--json" | "--new-link" | "--no-browser" | "--background" => {}
            _ if option.starts_with("--home=") => {}
            _ => command.push(option),
        }
    }
    if is_local_mode() && !command.iter().any(|word| word == "--local") {
        command.push("--local".to_owned());
    }
    let names = VARIABLES
        .iter()
        .flat_map(|name| [(*name).to_owned(), name.to_lowercase()]);
    let mut environment: Vec<_> = names
        .filter_map(|name| env::var(&name).ok().map(|value| (name, value)))
        .collect();
    for name in PATHS {
        if let Some(path) = env::var_os(name).filter(|path| !path.is_empty()) {
            environment.push((name.to_owned(), text(path.as_ref())?));
        }
    }
    let name = match default_home().ok() == Some(path::absolute(home)?) {
        true => "ourspace".to_owned(),
        false => format!("ourspace-{}", home_id(home)?),
    };
    Ok(Autostart {
        name,
        command,
        environment,
    })
}

/// Starts the service's command in its own process group, and returns the sign-in link.
pub(crate) fn spawn(home: &Path, service: &Autostart) -> Result<String, Failure> {
    let log = runtime_dir()?.join(format!("{}.log", service.name));
    let mut child = detach(&mut Command::new(env::current_exe()?))
        .args(service.command.iter().skip(1))
        .envs(service.environment.iter().cloned())
        .env_remove("OURSPACE_PASSWORD")
        .current_dir("/")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(fs::File::create(&log)?)
        .spawn()?;
    let outcome = poll(|| match child.try_wait() {
        Ok(Some(status)) if !status.success() => Some(None),
        _ => link(home).filter(|link| !link.is_empty()).map(Some),
    });
    let outcome = outcome.ok_or_else(|| {
        Failure::refused(format!("the node is still starting; see {}", log.display()))
    })?;
    outcome.ok_or_else(|| {
        let text = fs::read_to_string(&log).unwrap_or_default();
        let cause = text.rsplit("error: ").next().unwrap_or_default().trim();
        Failure::refused(format!("the node could not start: {cause}"))
    })
}

/// Waits for the sign-in link of a node that is starting.
pub(crate) fn wait_for_link(home: &Path) -> Result<String, Failure> {
    let link = poll(|| link(home).filter(|link| !link.is_empty()));
    link.ok_or_else(|| Failure::refused("the node did not start; try `ourspace run` to see why"))
}

/// Calls `check` until it returns a value or the timeout has passed.
pub(crate) fn poll<T>(mut check: impl FnMut() -> Option<T>) -> Option<T> {
    let start = Instant::now();
    loop {
        let found = check();
        if found.is_some() || start.elapsed() > TIMEOUT {
            return found;
        }
        thread::sleep(POLL_INTERVAL);
    }
}
