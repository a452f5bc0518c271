//! arti's configuration: the user's file, with the settings that OurSpace fixes.

use std::{
    env,
    fs::File,
    io::{self, Read as _},
    net::SocketAddr,
    path::{Path, PathBuf},
};

use arti_client::{TorClientConfig, config::TorClientConfigBuilder};
use ourspace_protocol::seams::{TorProblem, TorStatus};
use toml::{Table, Value};

use crate::wire::Launch;

/// The environment variable that overrides the path of the user's file.
const VARIABLE: &str = "OURSPACE_TOR_CONFIG";
/// The largest file.
const FILE_BYTES: u64 = 1 << 20;
/// The memory that queued cells may use before circuits are closed, unless the file sets it.
const QUEUE_MEMORY: &str = "128 MiB";
/// Settings of the `arti` program, which are ignored so that its file can be used unchanged.
const PROGRAM_ONLY: [&str; 7] = [
    "application",
    "logging",
    "metrics",
    "onion_services",
    "proxy",
    "rpc",
    "system.max_files",
];

pub(super) fn load(launch: &Launch) -> Result<TorClientConfig, TorStatus> {
    let path = locate(&launch.config);
    let path = path.as_deref();
    let invalid = |why: String| {
        let file = path.map_or("its configuration".into(), Path::to_string_lossy);
        TorStatus::failed(TorProblem::Config, format!("{file}: {why}"))
    };
    let text = path.map(read).transpose();
    let text = text.map_err(|error| invalid(error.to_string()))?;
    let table = parse(&text.unwrap_or_default()).map_err(invalid)?;
    let is_local = is_local(&table);
    let config = build(table, &launch.state).map_err(invalid)?;
    if launch.local && !is_local {
        let why = format!("in local mode, {VARIABLE} must name a Tor network on this computer");
        return Err(TorStatus::failed(TorProblem::Local, why));
    }
    Ok(config)
}

/// Only a missing default file means "no configuration". An unreadable one or a dangling link
/// must fail, because it may list bridges.
fn locate(default: &Path) -> Option<PathBuf> {
    if let Some(path) = env::var_os(VARIABLE).filter(|path| !path.is_empty()) {
        return Some(path.into());
    }
    match default.symlink_metadata() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        _ => Some(default.to_owned()),
    }
}

fn read(path: &Path) -> io::Result<String> {
    let mut text = String::new();
    File::open(path)?
        .take(FILE_BYTES + 1)
        .read_to_string(&mut text)?;
    match text.len() as u64 > FILE_BYTES {
        true => Err(io::Error::other("it is larger than 1 MiB")),
        false => Ok(text),
    }
}

/// The error gives the line's number but not its text, which may hold a secret bridge.
fn parse(text: &str) -> Result<Table, String> {
    let text = text.trim_start_matches('\u{feff}');
    text.parse().map_err(|error: toml::de::Error| {
        let before = error.span().and_then(|span| text.get(..span.start));
        let line = before.unwrap_or_default().split('\n').count();
        format!("line {line}: {}", error.message())
    })
}

/// Whether the client would start from relays on this computer, and from nothing else.
fn is_local(table: &Table) -> bool {
    let is_loopback = |port: &Value| {
        let address = port.as_str().and_then(|text| text.parse().ok());
        address.is_some_and(|address: SocketAddr| address.ip().is_loopback())
    };
    let is_here = |relay: &Value| {
        let ports = relay.get("orports").and_then(Value::as_array);
        ports.is_some_and(|ports| ports.iter().all(is_loopback))
    };
    let network = table.get("tor_network");
    let relays = network.and_then(|network| network.get("fallback_caches")?.as_array());
    network.is_some_and(|network| network.get("authorities").is_some())
        && relays.is_some_and(|relays| relays.iter().all(is_here))
        && !table.contains_key("bridges")
}

/// Whether arti keeps its keys in memory, because its folder is in an encrypted data directory.
pub(super) fn has_ephemeral_keys(state: &Path) -> bool {
    state
        .ancestors()
        .take(3)
        .any(ourspace_platform::at_rest::is_encrypted)
}

fn build(mut table: Table, state: &Path) -> Result<TorClientConfig, String> {
    let text = |path: &Path| {
        let text = path.to_str().map(Value::from);
        text.ok_or("the path of the data directory is not UTF-8")
    };
    let storage = section(&mut table, "storage")?;
    for (key, folder) in [("state_dir", "state"), ("cache_dir", "cache")] {
        let literal = Table::from_iter([("literal".to_owned(), text(&state.join(folder))?)]);
        storage.insert(key.to_owned(), literal.into());
    }
    if has_ephemeral_keys(state) {
        section(section(storage, "keystore")?, "primary")?
            .insert("kind".to_owned(), "ephemeral".into());
    }
    // The data directory holds the same key, so stricter rules for what is above it gain nothing.
    let above = state.parent().and_then(|home| home.canonicalize().ok());
    if let Some(above) = above {
        let permissions = section(storage, "permissions")?;
        permissions.insert("ignore_prefix".to_owned(), text(&above)?);
    }
    // arti's default is `lite`, which is not enough for a service that runs for weeks.
    section(&mut table, "vanguards")?.insert("mode".to_owned(), "full".into());
    let memory = section(section(&mut table, "system")?, "memory")?;
    memory.entry("max").or_insert(QUEUE_MEMORY.into());

    // A misspelled `[bridges]` must not lead to a connection without them.
    let mut unknown = Vec::new();
    let note = |path: serde_ignored::Path<'_>| unknown.push(path.to_string().replace(".?", ""));
    let builder: TorClientConfigBuilder = serde_ignored::deserialize(Value::Table(table), note)
        .map_err(|error| error.to_string().trim().replace('\n', " "))?;
    match unknown
        .iter()
        .find(|key| !PROGRAM_ONLY.contains(&key.as_str()))
    {
        Some(key) => Err(format!("unknown setting `{key}`")),
        None => builder.build().map_err(|error| error.to_string()),
    }
}

fn section<'t>(table: &'t mut Table, name: &str) -> Result<&'t mut Table, String> {
    let value = table.entry(name).or_insert_with(|| Table::new().into());
    value
        .as_table_mut()
        .ok_or_else(|| format!("`{name}` must be a table"))
}

#[cfg(test)]
mod tests {
    use tor_guardmgr::{VanguardConfig, VanguardMode};

    use super::*;

    const BRIDGE: &str = "192.0.2.83:80 0BAC39417268B96B9F514E7F63FA6FBA1A788955";

    fn config(text: &str) -> Result<TorClientConfig, String> {
        build(parse(text)?, &env::temp_dir().join("$tor"))
    }

    #[test]
    fn vanguards_are_full_whatever_the_file_says() {
        for text in ["", "[vanguards]\nmode = 'lite'"] {
            let config = config(text).unwrap();
            let vanguards: &VanguardConfig = config.as_ref();
            assert_eq!(vanguards.mode(), VanguardMode::Full);
        }
    }

    #[test]
    fn an_arti_file_from_any_editor_is_accepted() {
        let clean = format!("[bridges]\nbridges = ['{BRIDGE}']\n");
        let saved = format!("\u{feff}{clean}[proxy]\nsocks_listen = 9150\n").replace('\n', "\r\n");
        assert_eq!(config(&saved), config(&clean));
        assert_ne!(config(&clean).unwrap(), config("").unwrap());
    }

    #[test]
    fn mistakes_are_named() {
        for (text, expected) in [
            (
                format!("[bridge]\nbridges = ['{BRIDGE}']"),
                "unknown setting `bridge`",
            ),
            (
                format!("[bridges]\nbridge = ['{BRIDGE}']"),
                "unknown setting `bridges.bridge`",
            ),
            (format!("[bridges]\nbridges = {BRIDGE}"), "line 2: "),
            ("storage = 1".to_owned(), "`storage` must be a table"),
        ] {
            let error = config(&text).unwrap_err();
            assert!(
                error.starts_with(expected) && !error.contains(BRIDGE),
                "{error}"
            );
        }
    }

    #[test]
    fn only_a_network_on_loopback_is_local() {
        let network = |relay: &str| {
            format!(
                "[tor_network]\nauthorities = {{}}\nfallback_caches = [{{ orports = ['{relay}'] }}]\n"
            )
        };
        let is_local = |text: &str| is_local(&parse(text).unwrap());
        assert!(is_local(&network("127.1.0.1:9001")));
        assert!(!is_local(&network("192.0.2.1:9001")));
        assert!(!is_local(&(network("127.1.0.1:9001") + "[bridges]")));
        assert!(!is_local(""));
    }
}
