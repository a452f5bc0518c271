//! Streams between the processes of one user, addressed by a path in a private directory.
//!
//! The file at that path holds the random name of a pipe. Any user can take a name that is free, so
//! clients trust the file only while the listener has it locked.

use std::{
    fs::File,
    io::{self, Read, Write},
    mem,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use tokio::{
    net::windows::named_pipe::{ClientOptions, NamedPipeClient, NamedPipeServer},
    sync::Mutex,
};
use tokio_util::either::Either;
use windows_sys::Win32::Foundation::ERROR_PIPE_BUSY;

use super::{ffi, lock};

/// The longest path of a listener.
pub const MAX_PATH: usize = 32_000;
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// How long an async client waits for the listener to accept the client before it.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);

/// A connection. It cannot be half-closed.
pub type Stream = Either<NamedPipeServer, NamedPipeClient>;

/// A named pipe.
#[derive(Debug)]
pub struct Listener {
    _lock: File,
    name: String,
    /// The instance that the next client gets.
    next: Mutex<NamedPipeServer>,
}

impl Listener {
    /// Listens at a path, replacing what a killed process has left there.
    pub fn bind(path: &Path) -> io::Result<Self> {
        let id = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
        let name = pipe_name(id);
        let mut file = File::create(path)?;
        let next = Mutex::new(ffi::private_pipe(&name, true)?);
        file.write_all(&id.to_le_bytes())?;
        lock::wait(&file)?;
        Ok(Self {
            _lock: file,
            name,
            next,
        })
    }

    /// Waits for a connection. It is cancel safe.
    pub async fn accept(&self) -> io::Result<Stream> {
        let mut next = self.next.lock().await;
        let connected = next.connect().await;
        let stream = mem::replace(&mut *next, ffi::private_pipe(&self.name, false)?);
        connected.map(|()| Either::Left(stream))
    }
}

fn pipe_name(id: u64) -> String {
    format!(r"\\.\pipe\ourspace-{id:016x}")
}

fn resolve(path: &Path) -> io::Result<String> {
    let mut file = File::open(path)?;
    let mut id = [0; 8];
    match lock::is_held(&file) {
        true => file
            .read_exact(&mut id)
            .map(|()| pipe_name(u64::from_le_bytes(id))),
        false => Err(io::ErrorKind::ConnectionRefused.into()),
    }
}

/// Connects. Without a listener, the error is `NotFound` or `ConnectionRefused`.
pub async fn connect(path: &Path) -> io::Result<Stream> {
    let deadline = Instant::now() + CONNECT_TIMEOUT;
    loop {
        match ClientOptions::new().open(resolve(path)?) {
            Err(error) if ffi::is(&error, &[ERROR_PIPE_BUSY]) => {
                tokio::time::sleep(pause(deadline)?).await
            }
            opened => return opened.map(Either::Right),
        }
    }
}

/// Like [`connect`], with a timeout for each read. Writes of up to 64 KiB do not block.
pub fn connect_blocking(path: &Path, timeout: Duration) -> io::Result<BlockingStream> {
    let deadline = Instant::now() + timeout;
    loop {
        match File::options().read(true).write(true).open(resolve(path)?) {
            Err(error) if ffi::is(&error, &[ERROR_PIPE_BUSY]) => thread::sleep(pause(deadline)?),
            opened => return opened.map(|pipe| BlockingStream { pipe, timeout }),
        }
    }
}

/// Windows has no job control that suspends a process.
#[must_use]
pub fn is_peer_suspended(_stream: &BlockingStream) -> bool {
    false
}

fn pause(deadline: Instant) -> io::Result<Duration> {
    (Instant::now() < deadline)
        .then_some(POLL_INTERVAL)
        .ok_or(io::ErrorKind::TimedOut.into())
}

/// A connection for code without an async runtime.
#[derive(Debug)]
pub struct BlockingStream {
    pipe: File,
    timeout: Duration,
}

impl Read for BlockingStream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let deadline = Instant::now() + self.timeout;
        while ffi::is_empty(&self.pipe) {
            thread::sleep(pause(deadline)?);
        }
        self.pipe.read(buffer)
    }
}

impl Write for BlockingStream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.pipe.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
