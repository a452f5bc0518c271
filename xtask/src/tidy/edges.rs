//! Allowed dependencies between workspace crates.

use cargo_metadata::{DependencyKind, Metadata};

use super::Complaints;

/// Each crate and the workspace crates that it may depend on. Unlisted crates are rejected, so that
/// adding one is a deliberate decision.
const ALLOWED: &[(&str, &[&str])] = &[
    ("ourspace-protocol", &[]),
    ("ourspace-platform", &[]),
    ("ourspace-media", &[]),
    ("ourspace-e2ee", &["ourspace-protocol"]),
    ("ourspace-text", &["ourspace-protocol"]),
    ("ourspace-import", &["ourspace-protocol", "ourspace-text"]),
    ("ourspace-sqlite", &[]),
    (
        "ourspace-store",
        &[
            "ourspace-sqlite",
            "ourspace-protocol",
            "ourspace-e2ee",
            "ourspace-text",
        ],
    ),
    ("ourspace-wallet", &["ourspace-protocol"]),
    ("ourspace-noise", &[]),
    ("ourspace-p2p", &["ourspace-protocol", "ourspace-noise"]),
    ("ourspace-http", &["ourspace-protocol"]),
    ("ourspace-chain", &["ourspace-protocol"]),
    ("ourspace-social", &["ourspace-protocol"]),
    ("ourspace-dns", &["ourspace-protocol"]),
    ("ourspace-torrent", &["ourspace-protocol"]),
    ("ourspace-tor", &["ourspace-sqlite", "ourspace-protocol"]),
    ("ourspace-tox", &["ourspace-protocol"]),
    (
        "ourspace-node",
        &[
            "ourspace-protocol",
            "ourspace-e2ee",
            "ourspace-store",
            "ourspace-wallet",
            "ourspace-media",
            "ourspace-text",
            "ourspace-import",
        ],
    ),
    (
        "ourspace-web",
        &[
            "ourspace-protocol",
            "ourspace-wallet",
            "ourspace-media",
            "ourspace-text",
            "ourspace-node",
        ],
    ),
    (
        "ourspace-mastodon",
        &[
            "ourspace-protocol",
            "ourspace-media",
            "ourspace-node",
            "ourspace-web",
        ],
    ),
    (
        "ourspace-services",
        &[
            "ourspace-protocol",
            "ourspace-store",
            "ourspace-node",
            "ourspace-p2p",
        ],
    ),
    (
        "ourspace-webapp",
        &[
            "ourspace-protocol",
            "ourspace-store",
            "ourspace-node",
            "ourspace-p2p",
            "ourspace-services",
            "ourspace-web",
            "ourspace-chain",
            "ourspace-dns",
        ],
    ),
    ("ourspace-testkit", &["ourspace-protocol", "ourspace-e2ee"]),
];

/// Crates that may depend on any workspace crate: the daemon, the binary, and those never shipped.
const FREE: [&str; 6] = [
    "ourspace-daemon",
    "ourspace",
    "ourspace-fuzz",
    "ourspace-bench",
    "ourspace-sim",
    "xtask",
];

/// Only for tests.
const TESTKIT: &str = "ourspace-testkit";

/// Crates that are never shipped, so they may use test-only crates.
const NOT_SHIPPED: [&str; 4] = ["ourspace-fuzz", "ourspace-bench", "ourspace-sim", "xtask"];

/// An edge between two of our crates.
#[derive(Clone, Copy)]
struct Edge<'a> {
    from: &'a str,
    to: &'a str,
    for_tests: bool,
}

pub(super) fn check(metadata: &Metadata) -> Complaints {
    let packages = metadata.workspace_packages();
    let names: Vec<&str> = packages
        .iter()
        .map(|package| package.name.as_str())
        .collect();
    let mut complaints = Complaints::new();
    for package in &packages {
        complaints.extend(unknown(&package.name));
        for dependency in &package.dependencies {
            if !names.contains(&dependency.name.as_str()) {
                continue;
            }
            complaints.extend(wrong(Edge {
                from: &package.name,
                to: &dependency.name,
                for_tests: dependency.kind == DependencyKind::Development,
            }));
        }
    }
    complaints
}

fn allowed(name: &str) -> Option<&'static [&'static str]> {
    let found = ALLOWED.iter().find(|(from, _)| *from == name);
    found.map(|(_, to)| *to)
}

fn unknown(name: &str) -> Option<String> {
    (allowed(name).is_none() && !FREE.contains(&name))
        .then(|| format!("{name}: say in xtask/src/tidy/edges.rs which crates it may know"))
}

fn wrong(edge: Edge<'_>) -> Option<String> {
    let Edge {
        from,
        to,
        for_tests,
    } = edge;
    if to == TESTKIT {
        let fine = for_tests || NOT_SHIPPED.contains(&from);
        return (!fine).then(|| format!("{from} must not depend on {to} but for its tests"));
    }
    if to == "ourspace-platform" && !["ourspace-protocol", "ourspace-e2ee"].contains(&from) {
        return None;
    }
    // The test vectors of friend requests need the wallet's ECDH.
    if for_tests && (from, to) == ("ourspace-e2ee", "ourspace-wallet") {
        return None;
    }
    let fine = FREE.contains(&from) || allowed(from).is_some_and(|all| all.contains(&to));
    (!fine).then(|| format!("{from} must not depend on {to}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn edge(from: &'static str, to: &'static str, for_tests: bool) -> Edge<'static> {
        Edge {
            from,
            to,
            for_tests,
        }
    }

    #[test]
    fn dependencies_that_violate_layering_are_rejected() {
        for (from, to) in [
            ("ourspace-protocol", "ourspace-store"),
            ("ourspace-store", "ourspace-wallet"),
            ("ourspace-wallet", "ourspace-store"),
            ("ourspace-p2p", "ourspace-store"),
            ("ourspace-node", "ourspace-p2p"),
            ("ourspace-http", "ourspace-p2p"),
            ("ourspace-media", "ourspace-protocol"),
            ("ourspace-node", "ourspace-web"),
            ("ourspace-store", "ourspace-node"),
            ("ourspace-web", "ourspace"),
            ("ourspace-web", "ourspace-store"),
        ] {
            let expected = Some(format!("{from} must not depend on {to}"));
            assert_eq!(wrong(edge(from, to, false)), expected);
            assert_eq!(wrong(edge(from, to, true)), expected);
        }
        for (from, to) in [
            ("ourspace-store", "ourspace-protocol"),
            ("ourspace-web", "ourspace-node"),
            ("ourspace", "ourspace-media"),
            ("xtask", "ourspace-node"),
        ] {
            assert_eq!(wrong(edge(from, to, false)), None);
        }
    }

    #[test]
    fn testkit_is_allowed_only_in_test_code() {
        assert!(wrong(edge("ourspace-store", TESTKIT, false)).is_some());
        assert!(wrong(edge("ourspace", TESTKIT, false)).is_some());
        assert!(wrong(edge("ourspace-store", TESTKIT, true)).is_none());
        assert!(wrong(edge("ourspace-fuzz", TESTKIT, false)).is_none());
    }

    #[test]
    fn unknown_crate_is_reported() {
        assert!(unknown("ourspace-surprise").is_some());
        assert!(unknown("ourspace-store").is_none());
        assert!(unknown("ourspace").is_none());
    }
}
