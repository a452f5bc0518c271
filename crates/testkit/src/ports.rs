//! Ports for servers whose address has to be known before they start.

use std::{
    net::{Ipv4Addr, TcpListener, UdpSocket},
    ops::Range,
};

/// Below the range from which the system picks, so no other socket gets one by chance.
const PORTS: Range<u16> = 21_000..22_000;
/// A test claims a port by holding the UDP port so much higher.
const CLAIM_OFFSET: u16 = 1_000;

/// A port that is free, and that no other test gets until this process ends.
///
/// # Panics
/// If all are taken.
#[must_use]
#[expect(clippy::expect_used, reason = "test helpers fail by panicking")]
pub fn free_port() -> u16 {
    let claim = |port: u16| {
        let claim = UdpSocket::bind((Ipv4Addr::LOCALHOST, port + CLAIM_OFFSET)).ok()?;
        TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
        Box::leak(Box::new(claim));
        Some(port)
    };
    PORTS.into_iter().find_map(claim).expect("a free port")
}
