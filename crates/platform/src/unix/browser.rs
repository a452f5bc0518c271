//! The user's browser.

use std::{
    env, fs, io,
    net::{Ipv4Addr, SocketAddr},
};

/// The command that opens a URL given as its last argument; empty without a desktop.
#[must_use]
pub fn command() -> Vec<String> {
    let variable = |name| env::var(name).ok().filter(|value| !value.is_empty());
    let desktop = variable("DISPLAY").or_else(|| variable("WAYLAND_DISPLAY"));
    // `BROWSER` holds commands between colons, of which the first is used.
    let all = variable("BROWSER")
        .or(desktop.map(|_| "xdg-open".to_owned()))
        .unwrap_or_default();
    let words = all.split(':').take(1).flat_map(str::split_whitespace);
    words
        .filter(|word| *word != "%s")
        .map(str::to_owned)
        .collect()
}

/// Whether the client's end of an established loopback connection belongs to this user (proc_net(5)).
pub fn is_own(client: SocketAddr, server: SocketAddr) -> io::Result<bool> {
    let loopback = u32::from_ne_bytes(Ipv4Addr::LOCALHOST.octets());
    let [local, remote] = [client, server].map(|end| format!("{loopback:08X}:{:04X}", end.port()));
    let user = rustix::process::geteuid().as_raw().to_string();
    let matches = |line: &str| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        matches!(fields[..], [_, from, to, "01", _, _, _, owner, ..] if from == local && to == remote && owner == user)
    };
    Ok(client.ip() == server.ip() && fs::read_to_string("/proc/net/tcp")?.lines().any(matches))
}
