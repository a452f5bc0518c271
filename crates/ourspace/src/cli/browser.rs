//! Opens the sign-in link in the user's browser, without putting it on a command line.
//!
//! Other users can read process arguments, and sandboxed browsers cannot read a private file. So on
//! Linux and Windows the browser gets the URL of a temporary server, which redirects one request if it comes from
//! a socket of this user. On macOS the link goes to `osascript` on standard input.

use std::{
    io::{self, Write as _},
    net::Ipv4Addr,
    process::{Child, Command, Stdio},
    thread,
    time::Duration,
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use ourspace_daemon::{
    http::new_key,
    net::{Listener, Net},
};
use ourspace_platform::{
    SYSTEM, System,
    browser::{self, is_own},
    process::detach,
};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    sync::oneshot,
    time::timeout,
};

use crate::failure::Failure;

/// How long the browser may take to start.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// The most bytes of a request.
const REQUEST_BYTES: u64 = 64 * 1024;

/// Opens the link, and says whether a browser has taken it.
pub(crate) async fn open(link: String) -> bool {
    let opened = match &browser::command()[..] {
        _ if SYSTEM == System::MacOs => open_on_macos(&link).await,
        [program, arguments @ ..] => open_by_redirect(program, arguments, &link).await,
        [] => Ok(false),
    };
    opened.unwrap_or_else(|failure| {
        tracing::debug!(error = failure.text(), "could not open a browser");
        false
    })
}

async fn open_on_macos(link: &str) -> Result<bool, Failure> {
    let mut child = detached("osascript").stdin(Stdio::piped()).spawn()?;
    if let Some(mut input) = child.stdin.take() {
        writeln!(input, "open location \"{link}\"")?;
    }
    Ok(succeeds(child).await)
}

async fn open_by_redirect(
    program: &str,
    arguments: &[String],
    link: &str,
) -> Result<bool, Failure> {
    let listener = Net.listen((Ipv4Addr::LOCALHOST, 0).into()).await?;
    // Web pages use this user's sockets too, but cannot guess the path.
    let path = format!("/{}", new_key()?.code());
    let child = detached(program)
        .args(arguments)
        .arg(format!("http://{}{path}", listener.local_addr()?))
        .spawn()?;
    tokio::select! {
        biased;
        served = timeout(START_TIMEOUT, serve(&listener, &path, link)) => Ok(served?.is_ok()),
        false = succeeds(child) => Ok(false),
    }
}

fn detached(program: &str) -> Command {
    let mut command = Command::new(program);
    detach(&mut command)
        .env_remove("OURSPACE_PASSWORD")
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    command
}

/// Waits on a thread of its own, because a browser may outlive the runtime.
async fn succeeds(mut child: Child) -> bool {
    let (send, exited) = oneshot::channel();
    thread::spawn(move || send.send(child.wait().is_ok_and(|status| status.success())));
    exited.await.unwrap_or(false)
}

async fn serve(listener: &Listener, path: &str, link: &str) -> io::Result<()> {
    let server = listener.local_addr()?;
    let mut requests = FuturesUnordered::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => {
                let (stream, client) = accepted?;
                if is_own(client, server)? {
                    requests.push(redirect(stream, path, link));
                }
            }
            Some(done) = requests.next() => if done.is_ok() {
                return Ok(());
            },
        }
    }
}

async fn redirect(mut stream: TcpStream, path: &str, link: &str) -> io::Result<()> {
    let mut lines = BufReader::new((&mut stream).take(REQUEST_BYTES)).lines();
    if !lines
        .next_line()
        .await?
        .is_some_and(|line| line.starts_with(&format!("GET {path} ")))
    {
        return Err(io::ErrorKind::NotFound.into());
    }
    while lines
        .next_line()
        .await?
        .is_some_and(|line| !line.is_empty())
    {}
    let response =
        format!("HTTP/1.1 303 See Other\r\nLocation: {link}\r\nContent-Length: 0\r\n\r\n");
    stream.write_all(response.as_bytes()).await
}
