//! Requests to a node's app, as from a signed-in browser on a lab host.

use std::{
    io::{BufRead as _, BufReader, Write as _},
    net::TcpStream,
};

use anyhow::{Context as _, Result};
use ourspace_testkit::lab::Host;

use crate::program::Running;

/// A signed-in browser.
#[derive(Debug)]
pub struct Browser<'h> {
    host: &'h Host,
    app: String,
    cookie: String,
}

impl<'h> Browser<'h> {
    /// Signs in with the node's link.
    ///
    /// # Errors
    /// If the node does not set a cookie.
    pub fn enter(host: &'h Host, node: &Running) -> Result<Self> {
        let link = node.app.trim_start_matches("http://");
        let (app, enter) = link.split_once('/').context("no link")?;
        let mut browser = Self {
            host,
            app: app.to_owned(),
            cookie: String::new(),
        };
        let mut headers = browser
            .send(&format!("GET /{enter}"), "")?
            .lines()
            .map_while(Result::ok);
        let cookie = |line: String| {
            Some(
                line.strip_prefix("set-cookie: ")?
                    .split(';')
                    .next()?
                    .to_owned(),
            )
        };
        browser.cookie = headers.find_map(cookie).context("no cookie")?;
        Ok(browser)
    }

    /// Sends a request, such as `POST /api/v1/items` with a JSON body, and returns the response.
    ///
    /// # Errors
    /// If the node cannot be reached.
    pub fn send(&self, line: &str, body: &str) -> Result<BufReader<TcpStream>> {
        let Self { host, app, cookie } = self;
        let mut stream = host.connect(app)?;
        let request = format!(
            "{line} HTTP/1.1\r\nHost: {app}\r\nCookie: {cookie}\r\nSec-Fetch-Site: same-origin\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        stream.write_all(request.as_bytes())?;
        Ok(BufReader::new(stream))
    }
}
