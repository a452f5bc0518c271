//! Server processes and raw HTTP clients for tests.

use std::{
    collections::BTreeMap,
    io::{BufRead as _, BufReader, Read as _, Write as _},
    net::TcpStream,
    process::{Child, Command, Stdio},
    time::Duration,
};

use crate::support::Shell;

/// Sends a raw request and reads the whole response.
pub(crate) fn send(host: &str, request: &[u8]) -> Reply {
    let mut stream = TcpStream::connect(host).unwrap();
    let timeout = Some(Duration::from_secs(60));
    stream.set_read_timeout(timeout).unwrap();
    stream.write_all(request).unwrap();
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes).unwrap();
    Reply::read(&bytes)
}

/// A server process, killed on drop.
pub(crate) struct Server {
    pub(crate) child: Child,
    /// The host that serves the feed.
    pub(crate) host: String,
    /// The app's sign-in link.
    pub(crate) app: String,
    pub(crate) account: String,
}

impl Server {
    pub(crate) fn start(shell: &Shell, arguments: &[&str]) -> Self {
        let mut child = shell
            .command(&[arguments, &["--local", "--json"]].concat())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        let out = child.stdout.as_mut().unwrap();
        BufReader::new(out).read_line(&mut line).unwrap();
        let output: serde_json::Value = serde_json::from_str(&line).unwrap();
        // During setup there is neither a feed nor an account.
        let url = output["url"].as_str().unwrap_or("http://");
        Self {
            child,
            host: url
                .strip_prefix("http://")
                .unwrap()
                .trim_end_matches('/')
                .to_owned(),
            app: output["app"].as_str().unwrap().to_owned(),
            account: output["account"].as_str().unwrap_or_default().to_owned(),
        }
    }

    pub(crate) fn raw(&self, request: &str) -> Reply {
        send(&self.host, request.as_bytes())
    }

    pub(crate) fn ask(&self, method: &str, path: &str, headers: &[&str]) -> Reply {
        let mut request = format!("{method} {path} HTTP/1.1\r\nHost: {}\r\n", self.host);
        for header in headers {
            request.push_str(header);
            request.push_str("\r\n");
        }
        request.push_str("Connection: close\r\n\r\n");
        self.raw(&request)
    }

    pub(crate) fn get(&self, path: &str) -> Reply {
        self.ask("GET", path, &[])
    }

    /// Sends SIGINT and returns the exit code.
    pub(crate) fn stop(mut self) -> i32 {
        let pid = self.child.id().to_string();
        let sent = Command::new("kill").args(["-INT", &pid]).status().unwrap();
        assert!(sent.success());
        self.child.wait().unwrap().code().unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.child.kill().ok();
        self.child.wait().ok();
    }
}

pub(crate) struct Reply {
    pub(crate) status: u16,
    pub(crate) headers: BTreeMap<String, String>,
    pub(crate) body: Vec<u8>,
}

impl Reply {
    pub(crate) fn read(bytes: &[u8]) -> Self {
        let end = bytes
            .windows(4)
            .position(|part| part == b"\r\n\r\n")
            .unwrap();
        let head = std::str::from_utf8(&bytes[..end]).unwrap();
        let mut lines = head.split("\r\n");
        let status = lines
            .next()
            .unwrap()
            .split(' ')
            .nth(1)
            .unwrap()
            .parse()
            .unwrap();
        let headers = lines.map(|line| line.split_once(": ").unwrap());
        let headers: BTreeMap<String, String> = headers
            .map(|(name, value)| (name.to_ascii_lowercase(), value.to_owned()))
            .collect();
        assert_ne!(
            headers.get("transfer-encoding").map(String::as_str),
            Some("chunked")
        );
        Self {
            status,
            headers,
            body: bytes[end + 4..].to_vec(),
        }
    }

    pub(crate) fn ok(self) -> Self {
        assert_eq!(self.status, 200, "{}", String::from_utf8_lossy(&self.body));
        self
    }

    pub(crate) fn text(&self) -> String {
        String::from_utf8(self.body.clone()).unwrap()
    }
}

/// Twelve seconds of a tone, as a WAV file.
pub(crate) fn sound() -> Vec<u8> {
    let samples: Vec<u8> = (0..12 * 44_100_u32)
        .flat_map(|at| {
            let wave = (f64::from(at) * 0.06).sin() * 8_000.0;
            let sample = (wave as i16).to_le_bytes();
            [sample[0], sample[1], sample[0], sample[1]]
        })
        .collect();
    let length = u32::try_from(samples.len()).unwrap();
    let mut file = Vec::new();
    file.extend_from_slice(b"RIFF");
    file.extend_from_slice(&(36 + length).to_le_bytes());
    file.extend_from_slice(b"WAVEfmt \x10\0\0\0\x01\0\x02\0");
    file.extend_from_slice(&44_100_u32.to_le_bytes());
    file.extend_from_slice(&176_400_u32.to_le_bytes());
    file.extend_from_slice(b"\x04\0\x10\0data");
    file.extend_from_slice(&length.to_le_bytes());
    file.extend_from_slice(&samples);
    file
}

/// A browser that is signed in to the app.
pub(crate) struct Guest {
    pub(crate) host: String,
    pub(crate) cookie: String,
}

impl Guest {
    /// Opens a sign-in link.
    pub(crate) fn enter(link: &str) -> Self {
        let (host, path) = link
            .strip_prefix("http://")
            .and_then(|rest| rest.split_once('/'))
            .unwrap();
        let request = format!("GET /{path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n");
        let reply = send(host, request.as_bytes());
        assert_eq!(reply.status, 303, "{}", reply.text());
        let cookie = reply.headers["set-cookie"].split(';').next().unwrap();
        Self {
            host: host.to_owned(),
            cookie: cookie.to_owned(),
        }
    }

    /// A request without a body.
    pub(crate) fn head(&self, line: &str) -> String {
        let Self { host, cookie } = self;
        format!("{line} HTTP/1.1\r\nHost: {host}\r\nCookie: {cookie}\r\n\r\n")
    }

    /// Sends a request with the cookie and extra headers.
    pub(crate) fn ask(&self, line: &str, headers: &[&str], body: &[u8]) -> Reply {
        let mut request = self.head(line);
        request.truncate(request.len() - 2);
        let length = body.len();
        request.push_str(&format!(
            "Connection: close\r\nContent-Length: {length}\r\n"
        ));
        for header in headers {
            request.push_str(header);
            request.push_str("\r\n");
        }
        request.push_str("\r\n");
        send(&self.host, &[request.as_bytes(), body].concat())
    }

    pub(crate) fn get(&self, path: &str) -> Reply {
        self.ask(&format!("GET {path}"), &[], b"")
    }

    /// The text of a page, which must exist.
    pub(crate) fn page(&self, path: &str) -> String {
        self.get(path).ok().text()
    }

    /// The text of a page that the user has navigated to.
    pub(crate) fn visit(&self, path: &str) -> String {
        self.ask(&format!("GET {path}"), &["Sec-Fetch-Mode: navigate"], b"")
            .ok()
            .text()
    }

    /// Submits a same-origin form.
    pub(crate) fn send(&self, path: &str, fields: &[(&str, &str)]) -> Reply {
        let body = url::form_urlencoded::Serializer::new(String::new())
            .extend_pairs(fields)
            .finish();
        let headers = [
            "Sec-Fetch-Site: same-origin",
            "Content-Type: application/x-www-form-urlencoded",
        ];
        self.ask(&format!("POST {path}"), &headers, body.as_bytes())
    }

    /// Marks the posts on the catch-up page as read.
    pub(crate) fn catch_up(&self) {
        let page = self.page("/catch-up");
        let fields = page.split("<input type=\"hidden\"").skip(1);
        let fields = fields.map(|field| (after(field, "name=\""), after(field, "value=\"")));
        assert_eq!(
            self.send("/catch-up", &fields.collect::<Vec<_>>()).status,
            303
        );
    }

    /// Follows an author by their invite link.
    pub(crate) fn follow(&self, author: &Shell) {
        let who = author.json(&["whoami"]);
        let followed = self.send("/people", &[("whom", who["link"].as_str().unwrap())]);
        assert_eq!(followed.status, 303, "{}", followed.text());
    }

    /// Submits a multipart form of field names and contents.
    pub(crate) fn upload(&self, path: &str, fields: &[(&str, &[u8])]) -> Reply {
        let mut body = Vec::new();
        for (name, bytes) in fields {
            let file = if *name == "file" {
                "; filename=\"a\""
            } else {
                ""
            };
            let head =
                format!("--limit\r\nContent-Disposition: form-data; name=\"{name}\"{file}\r\n\r\n");
            body.extend([head.as_bytes(), bytes, b"\r\n"].concat());
        }
        body.extend(b"--limit--\r\n");
        let headers = [
            "Sec-Fetch-Site: same-origin",
            "Content-Type: multipart/form-data; boundary=limit",
        ];
        self.ask(&format!("POST {path}"), &headers, &body)
    }

    /// Passes the check that the phrases on the setup page were written down, which creates the account.
    pub(crate) fn confirm_phrases(&self) -> Reply {
        let page = self.page("/words");
        let words = page
            .split("<li>")
            .skip(1)
            .map(|rest| rest.split('<').next().unwrap());
        let names = ["recovery", "successor"]
            .map(|phrase| (1..=12).map(move |number| format!("{phrase}-{number}")));
        let names = Vec::from_iter(names.into_iter().flatten());
        let mut fields = Vec::from_iter(names.iter().map(String::as_str).zip(words));
        fields.push(("account", after(&page, "name=\"account\" value=\"")));
        self.send("/made", &fields)
    }
}

/// The text from the first occurrence of `text` to the next double quote.
pub(crate) fn after<'p>(page: &'p str, text: &str) -> &'p str {
    let rest = page.split(text).nth(1).unwrap_or_default();
    assert!(!rest.is_empty(), "no {text} in {page}");
    rest.split('"').next().unwrap()
}

/// An API client with a bearer token.
pub(crate) struct Program<'g> {
    pub(crate) host: &'g str,
    pub(crate) token: String,
}

impl<'g> Program<'g> {
    pub(crate) fn new(guest: &'g Guest, fields: &[(&str, &str)]) -> Self {
        let page = guest.send("/tokens", fields).ok().text();
        Self {
            host: &guest.host,
            token: after(&page, "data-copy=\"").to_owned(),
        }
    }

    /// Builds a raw HTTP request.
    pub(crate) fn request(&self, line: &str, headers: &str, body: &str) -> String {
        let Self { host, token } = self;
        let length = body.len();
        format!(
            "{line} HTTP/1.1\r\nHost: {host}\r\nAuthorization: Bearer {token}\r\n{headers}\
             Content-Length: {length}\r\nConnection: close\r\n\r\n{body}"
        )
    }

    pub(crate) fn call(&self, line: &str, headers: &str, body: &str) -> Reply {
        send(self.host, self.request(line, headers, body).as_bytes())
    }

    pub(crate) fn json(&self, line: &str, headers: &str, body: &str) -> serde_json::Value {
        serde_json::from_slice(&self.call(line, headers, body).body).unwrap()
    }
}
