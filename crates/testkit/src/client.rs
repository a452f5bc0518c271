//! A minimal HTTP client for a node on loopback, which adds little to what it times.

use std::{
    io::{Read as _, Write as _},
    net::TcpStream,
    time::Instant,
};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

/// A signed-in client. Its methods fail unless the response is a success or a redirect.
#[derive(Debug)]
pub struct Client {
    /// The host and port.
    pub host: String,
    /// Header lines with the credentials.
    pub headers: String,
}

impl Client {
    /// Opens the app's sign-in link.
    pub fn sign_in(link: &str) -> Result<Self> {
        let (host, path) = link
            .trim_start_matches("http://")
            .split_once('/')
            .context("not a link")?;
        let mut client = Self {
            host: host.to_owned(),
            headers: String::new(),
        };
        let (head, _) = client.send(&format!("GET /{path}"), "")?;
        let cookie = head
            .split("set-cookie: ")
            .nth(1)
            .and_then(|rest| rest.split(';').next())
            .context("no cookie")?;
        client.headers = format!("Cookie: {cookie}\r\nSec-Fetch-Site: same-origin\r\n");
        Ok(client)
    }

    /// Sends a request, and leaves the response unread.
    pub fn open(&self, line: &str, body: &str) -> Result<TcpStream> {
        self.open_as(line, "application/json", body)
    }

    /// The same for a body of any media type.
    pub fn open_as(&self, line: &str, media_type: &str, body: &str) -> Result<TcpStream> {
        let Self { host, headers } = self;
        let length = body.len();
        let mut stream = TcpStream::connect(host)?;
        stream.write_all(format!("{line} HTTP/1.1\r\nHost: {host}\r\n{headers}Content-Type: {media_type}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{body}").as_bytes())?;
        Ok(stream)
    }

    fn send(&self, line: &str, body: &str) -> Result<(String, String)> {
        let mut response = String::new();
        self.open(line, body)?.read_to_string(&mut response)?;
        ensure!(
            matches!(response.get(9..10), Some("2" | "3")),
            "{line}: {response}"
        );
        let (head, body) = response.split_once("\r\n\r\n").context("no body")?;
        Ok((head.to_owned(), body.to_owned()))
    }

    /// The body of a page.
    pub fn get(&self, path: &str) -> Result<String> {
        Ok(self.send(&format!("GET {path}"), "")?.1)
    }

    /// Calls the API. An empty response is null.
    pub fn json(&self, line: &str, body: &Value) -> Result<Value> {
        Ok(serde_json::from_str(&self.send(line, &body.to_string())?.1).unwrap_or_default())
    }

    /// The milliseconds of each of several requests.
    pub fn time(&self, path: &str, rounds: usize) -> Result<Vec<f64>> {
        (0..rounds)
            .map(|_| {
                let start = Instant::now();
                self.get(path).map(|_| start.elapsed().as_secs_f64() * 1e3)
            })
            .collect()
    }
}
