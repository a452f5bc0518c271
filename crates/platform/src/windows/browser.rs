//! The user's browser.

use std::{env, io, net::SocketAddr};

/// The command that opens a URL given as its last argument. `BROWSER` is the path of a program.
#[must_use]
pub fn command() -> Vec<String> {
    match env::var("BROWSER")
        .ok()
        .filter(|program| !program.is_empty())
    {
        Some(program) => vec![program],
        None => ["rundll32", "url.dll,FileProtocolHandler"]
            .map(str::to_owned)
            .into(),
    }
}

/// Whether a loopback client may be this user's browser. Other users cannot read the URL on its
/// command line, so knowing the URL is the proof.
pub fn is_own(client: SocketAddr, server: SocketAddr) -> io::Result<bool> {
    Ok(client.ip() == server.ip())
}
