//! A DNS server on loopback, with fixed records and no upstream.

use std::{
    net::{Ipv4Addr, SocketAddr, TcpListener},
    process::Command,
};

use std::{net::UdpSocket, time::Duration};

use anyhow::Result;

use crate::lab::dns::Server;

/// dnsmasq on a port of 127.0.0.1. It ends when dropped.
#[derive(Debug)]
pub struct Dnsmasq {
    server: Option<Server>,
    /// Where it listens.
    pub address: SocketAddr,
}

impl Dnsmasq {
    /// Starts it. `records` are lines of dnsmasq's configuration, such as `txt-record=NAME,TEXT`.
    ///
    /// # Errors
    /// If dnsmasq is missing or does not start.
    pub fn start(records: &[String]) -> Result<Self> {
        let address = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?.local_addr()?;
        let mut dns = Self {
            server: None,
            address,
        };
        dns.replace(records)?;
        Ok(dns)
    }

    /// Restarts it on the same port, with other records.
    ///
    /// # Errors
    /// As [`start`](Self::start).
    pub fn replace(&mut self, records: &[String]) -> Result<()> {
        self.stop();
        let mut command = Command::new("dnsmasq");
        command.args(["--listen-address=127.0.0.1", "--bind-interfaces"]);
        command.arg(format!("--port={}", self.address.port()));
        self.server = Some(Server::start(command, records)?);
        Ok(())
    }

    /// Stops it, so that lookups fail.
    pub fn stop(&mut self) {
        self.server = None;
    }

    /// One bare round trip: sends a TXT query (RFC 1035, 4.1) and waits for the response.
    ///
    /// # Errors
    /// If none comes within five seconds.
    pub fn ask_txt(&self, host: &str) -> Result<()> {
        let mut query = vec![0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
        for label in host.split('.') {
            query.push(label.len().try_into()?);
            query.extend(label.bytes());
        }
        query.extend([0, 0, 16, 0, 1]);
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        socket.set_read_timeout(Some(Duration::from_secs(5)))?;
        socket.send_to(&query, self.address)?;
        socket.recv(&mut [0; 512])?;
        Ok(())
    }

    /// The number of queries since it last started.
    ///
    /// # Errors
    /// If its log cannot be read.
    pub fn queries(&self) -> Result<usize> {
        let log = self.server.as_ref().map(Server::log).transpose()?;
        Ok(log.unwrap_or_default().matches("query[").count())
    }
}
