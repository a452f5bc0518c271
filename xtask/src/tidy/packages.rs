//! Rules for which crates may use which third-party packages.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use cargo_metadata::{DependencyKind, Metadata};

use super::Complaints;
use crate::run;

/// Encapsulated packages, and the workspace crates that may depend on them directly.
const OWNERS: &[(&[&str], &[&str])] = &[
    (&["linkify"], &["ourspace-protocol"]),
    (
        &["comrak", "entities"],
        &[
            "ourspace-protocol",
            "ourspace-text",
            "ourspace-import",
            "ourspace-node",
        ],
    ),
    (
        &["caseless", "finl_unicode", "unicode-normalization"],
        &["ourspace-protocol", "ourspace-text", "ourspace-store"],
    ),
    (&["hpke", "hkdf", "argon2"], &["ourspace-e2ee"]),
    (&["chacha20"], &["ourspace-e2ee", "ourspace-social"]),
    (&["rusqlite", "zstd"], &["ourspace-store"]),
    (
        &[
            "coins-bip32",
            "coins-bip39",
            "scrypt",
            "pbkdf2",
            "aes",
            "ctr",
        ],
        &["ourspace-wallet"],
    ),
    (
        &["chacha20poly1305"],
        &["ourspace-wallet", "ourspace-platform"],
    ),
    (&["secret-service", "keyring-core"], &["ourspace-platform"]),
    (
        &[
            "fast_image_resize",
            "webp",
            "thumbhash",
            "infer",
            "lofty",
            "img-parts",
        ],
        &["ourspace-media"],
    ),
    (&["image"], &["ourspace-media", "ourspace"]),
    (
        &["feed-rs", "htmd", "zip", "tar", "csv", "rlibphonenumber"],
        &["ourspace-import", "ourspace-node"],
    ),
    (
        &["flate2"],
        &[
            "ourspace-import",
            "ourspace-node",
            "ourspace-media",
            "ourspace-http",
            "ourspace-web",
        ],
    ),
    (
        &["axum"],
        &[
            "ourspace-webapp",
            "ourspace-web",
            "ourspace-mastodon",
            "ourspace-daemon",
        ],
    ),
    (
        &["tokio"],
        &[
            "ourspace-noise",
            "ourspace-services",
            "ourspace-webapp",
            "ourspace-platform",
            "ourspace-mastodon",
            "ourspace-web",
            "ourspace-daemon",
            "ourspace",
            "ourspace-node",
            "ourspace-p2p",
            "ourspace-http",
            "ourspace-social",
            "ourspace-tor",
            "ourspace-torrent",
            "ourspace-testkit",
        ],
    ),
    (
        &[
            "arti-client",
            "tor-cell",
            "tor-chanmgr",
            "tor-guardmgr",
            "tor-hsservice",
            "tor-llcrypto",
            "tor-proto",
            "tor-rtcompat",
        ],
        &["ourspace-tor"],
    ),
    (
        &["quick-xml"],
        &[
            "ourspace-text",
            "ourspace-import",
            "ourspace-node",
            "ourspace-platform",
        ],
    ),
    (
        &["rustix", "windows-sys"],
        &["ourspace-platform", "ourspace-testkit"],
    ),
    (&["libloading"], &["ourspace-tox"]),
    (&["tokio-tun"], &["ourspace-testkit"]),
    (&["libp2p"], &["ourspace-p2p", "ourspace-noise"]),
    (&["prost"], &["ourspace-p2p"]),
    (&["hickory-resolver"], &["ourspace-p2p", "ourspace-dns"]),
    (
        &[
            "alloy-consensus",
            "alloy-eips",
            "alloy-ens",
            "alloy-primitives",
            "alloy-sol-types",
            "ens-normalize-rs",
        ],
        &["ourspace-chain"],
    ),
    (&["instant-acme", "x509-parser"], &["ourspace-daemon"]),
    (&["webpki-roots"], &["ourspace-http"]),
    (&["tokio-rustls"], &["ourspace-http", "ourspace-daemon"]),
    (&["mainline"], &["ourspace-torrent", "ourspace-testkit"]),
    (
        &["clap", "clap_complete", "rpassword", "indicatif"],
        &["ourspace"],
    ),
    (&["tracing-subscriber"], &["ourspace", "ourspace-webapp"]),
    (&["librqbit", "librqbit-core"], &["ourspace-torrent"]),
    // librqbit's storage trait returns anyhow's errors.
    (
        &["anyhow"],
        &[
            "ourspace-services",
            "ourspace-webapp",
            "ourspace",
            "ourspace-daemon",
            "ourspace-testkit",
            "ourspace-torrent",
        ],
    ),
    (
        &["getrandom"],
        &[
            "ourspace-webapp",
            "ourspace-platform",
            "ourspace-wallet",
            "ourspace-p2p",
            "ourspace-node",
            "ourspace-daemon",
            "ourspace",
        ],
    ),
];

/// Never shipped: these may use anything.
const FREE: [&str; 4] = ["xtask", "ourspace-bench", "ourspace-fuzz", "ourspace-sim"];

/// I/O and randomness packages that `protocol` must not depend on, even transitively.
const NOT_IN_PROTOCOL: [&str; 9] = [
    "tokio",
    "mio",
    "socket2",
    "rusqlite",
    "libsqlite3-sys",
    "getrandom",
    "rand",
    "rand_core",
    "rustix",
];

/// Packages banned from the shipped binary: TLS other than rustls, and those that need build tools
/// beyond Rust and a C compiler.
///
/// `cmake` is allowed: it comes with `aws-lc-sys`, which libp2p's QUIC needs, and is unused where a
/// C compiler is enough (decision 0011).
const NOT_SHIPPED: [&str; 4] = ["openssl-sys", "native-tls", "bindgen", "protobuf-src"];

/// `prost-build` runs `protoc`. These packages give it the output of `protox` instead, which is
/// written in Rust.
const USES_PROTOX: [&str; 1] = ["rlibphonenumber"];

pub(super) fn check(metadata: &Metadata) -> Result<Complaints> {
    let mut complaints = Complaints::new();
    for package in metadata.workspace_packages() {
        let named = package
            .dependencies
            .iter()
            .filter(|dependency| dependency.kind != DependencyKind::Development)
            .filter_map(|dependency| not_owner(&package.name, &dependency.name));
        complaints.extend(named);
    }
    let protocol = built_from("ourspace-protocol")?;
    complaints.extend(banned(
        &protocol,
        &NOT_IN_PROTOCOL,
        "the protocol must not reach",
    ));
    let program = built_from("ourspace")?;
    complaints.extend(banned(
        &program,
        &NOT_SHIPPED,
        "the program must not be built from",
    ));
    for package in &metadata.packages {
        let name = package.name.as_str();
        let builds_protobuf = package.dependencies.iter().any(|dependency| {
            dependency.name == "prost-build" && dependency.kind != DependencyKind::Development
        });
        let is_built = program.contains(name) && program.contains("prost-build");
        if builds_protobuf
            && is_built
            && !(USES_PROTOX.contains(&name) && program.contains("protox"))
        {
            complaints.push(format!("{name} would need protoc to build"));
        }
    }
    Ok(complaints)
}

fn not_owner(from: &str, package: &str) -> Option<String> {
    let (_, owners) = OWNERS
        .iter()
        .find(|(packages, _)| packages.contains(&package))?;
    let fine = owners.contains(&from) || FREE.contains(&from);
    (!fine).then(|| format!("{from} must not name {package}: {} does", owners.join(", ")))
}

fn banned(found: &BTreeSet<String>, banned: &[&str], what: &str) -> Complaints {
    let found = banned.iter().filter(|name| found.contains(**name));
    found.map(|name| format!("{what} {name}")).collect()
}

/// A crate's transitive dependencies when it is built alone on this platform,
/// excluding dev-dependencies.
fn built_from(name: &str) -> Result<BTreeSet<String>> {
    let mut tree = run::cargo();
    tree.args(["tree", "--package", name, "--edges", "normal,build"])
        .args(["--prefix", "none"]);
    let listed = run::output(&mut tree)?;
    let names = listed.lines().filter_map(|line| line.split(' ').next());
    let found: BTreeSet<_> = names.map(str::to_owned).collect();
    ensure!(found.contains(name), "cargo tree does not tell of {name}");
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dependency_in_the_wrong_crate_is_reported() {
        assert_eq!(
            not_owner("ourspace-node", "rusqlite"),
            Some("ourspace-node must not name rusqlite: ourspace-store does".to_owned())
        );
        assert!(not_owner("ourspace-protocol", "tokio").is_some());
        assert!(not_owner("ourspace-store", "axum").is_some());
        assert!(not_owner("ourspace-store", "rusqlite").is_none());
        assert!(not_owner("ourspace-protocol", "serde").is_none());
    }

    #[test]
    fn banned_transitive_dependencies_are_detected() {
        let store = built_from("ourspace-store").unwrap();
        assert!(store.contains("libsqlite3-sys") && !store.contains("proptest"));
        let said = banned(&store, &NOT_IN_PROTOCOL, "it reaches");
        assert!(
            said.contains(&"it reaches libsqlite3-sys".to_owned()),
            "{said:?}"
        );
        assert!(built_from("nothing").is_err());
    }
}
