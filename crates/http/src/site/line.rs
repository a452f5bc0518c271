//! Streams a file from an offset and extracts the wanted chunks.
//!
//! Chunks wanted during the download are taken from the same response if they are still ahead. A
//! large file therefore takes one request, even from hosts without range support.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_protocol::{
    dag::{Block, Cid},
    limits::{BLOCK_BYTES, CHUNK_BYTES, TSIZE},
};
use tokio::{sync::Notify, time};
use url::Url;

use super::{gate::Gate, plan::Outcome};
use crate::{
    HttpError,
    client::{Answer, Body, Limits},
};

/// How long a response stays open for further wants.
const LINGER: Duration = Duration::from_secs(2);
/// Timeout for a whole file. The minimum throughput also applies.
const FILE_TIMEOUT: Duration = Duration::from_secs(24 * 3600);

/// The result of fetching a chunk.
pub(super) type ChunkResult = Result<Block, Outcome>;

#[derive(Debug)]
struct State {
    /// File offset up to which the stream is consumed.
    at: u64,
    wanted: BTreeMap<u64, Cid>,
    over: bool,
}

/// A file download in progress.
#[derive(Debug)]
pub(super) struct Line {
    state: Mutex<State>,
    more: Notify,
}

impl Line {
    /// Starts at the first wanted chunk.
    pub(super) fn new(offset: u64, cid: Cid) -> Self {
        Self {
            state: Mutex::new(State {
                at: offset,
                wanted: BTreeMap::from([(offset, cid)]),
                over: false,
            }),
            more: Notify::new(),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a wanted chunk. Returns false if it is no longer ahead of the stream.
    pub(super) fn add(&self, offset: u64, cid: Cid) -> bool {
        let mut state = self.state();
        if state.over || offset < state.at || state.wanted.contains_key(&offset) {
            return false;
        }
        state.wanted.insert(offset, cid);
        self.more.notify_one();
        true
    }

    /// Cancels a wanted chunk.
    pub(super) fn forget(&self, offset: u64) {
        self.state().wanted.remove(&offset);
    }

    pub(super) fn is_over(&self) -> bool {
        self.state().over
    }

    /// The next wanted chunk's offset and maximum end, or `None` to stop reading. If nothing is
    /// wanted and the file has more data (`on`), waits briefly.
    async fn next(&self, on: bool) -> Option<(u64, u64)> {
        let timeout = if on { LINGER } else { Duration::ZERO };
        loop {
            if let Some(piece) = self.first() {
                return Some(piece);
            }
            let waited = time::timeout(timeout, self.more.notified()).await;
            let mut state = self.state();
            if waited.is_err() && state.wanted.is_empty() {
                state.over = true;
                return None;
            }
        }
    }

    /// Commits the stream to the first wanted chunk. Earlier offsets can no longer be added.
    fn first(&self) -> Option<(u64, u64)> {
        let mut state = self.state();
        let first = *state.wanted.keys().next()?;
        state.at = state.at.max(first);
        let mut ahead = state.wanted.keys().skip(1);
        // The UnixFS profile uses this chunk size. A smaller chunk ends where the next begins.
        let end = first.saturating_add(CHUNK_BYTES as u64);
        Some((first, ahead.next().map_or(end, |next| end.min(*next))))
    }

    /// Removes the want at `offset` and advances to `end`.
    fn take(&self, offset: u64, end: u64) -> Option<Cid> {
        let mut state = self.state();
        state.at = end;
        state.wanted.remove(&offset)
    }

    /// Ends the download and returns the outstanding wants.
    fn end(&self) -> Vec<Cid> {
        let mut state = self.state();
        state.over = true;
        std::mem::take(&mut state.wanted).into_values().collect()
    }
}

/// Reads a file while chunks of it are wanted, calling `tell` for each.
pub(super) async fn read(gate: &Gate, url: &Url, line: &Line, tell: impl Fn(Cid, ChunkResult)) {
    let rest = match read_chunks(gate, url, line, &tell).await {
        Ok(fate) => fate,
        Err(error) => {
            tracing::debug!(%url, %error, "could not read a complete file");
            fate_of(&error)
        }
    };
    for cid in line.end() {
        tell(cid, Err(rest));
    }
}

/// Delivers chunks as they arrive. Returns the outcome for the remaining ones.
async fn read_chunks(
    gate: &Gate,
    url: &Url,
    line: &Line,
    tell: &impl Fn(Cid, ChunkResult),
) -> Result<Outcome, HttpError> {
    let begin = line.state().at;
    let mut ask = gate.ask(url, file_limits());
    ask.range = (begin > 0).then_some((begin, None));
    let answer = gate.client.get(ask).await?;
    let at = match start(&answer, begin) {
        Ok(at) => at,
        Err(fate) => return Ok(fate),
    };
    let length = answer.head.length.map(|length| at.saturating_add(length));
    let mut stream = Bytes::new(answer.body, at);
    let goes_on = |stream: &Bytes| !stream.ended && length.is_none_or(|end| stream.at < end);
    while let Some((offset, end)) = line.next(goes_on(&stream)).await {
        if !stream.skip_to(offset).await? {
            // The file is shorter than the signed one.
            return Ok(Outcome::Wrong);
        }
        let bytes = stream.take_to(end).await?;
        let Some(cid) = line.take(offset, offset + bytes.len() as u64) else {
            continue;
        };
        tell(cid, Block::check(cid, bytes).map_err(|_| Outcome::Wrong));
    }
    Ok(Outcome::Failed)
}

/// The file offset at which a response starts.
fn start(answer: &Answer, begin: u64) -> Result<u64, Outcome> {
    match (answer.head.status, answer.head.range) {
        (206, Some((first, ..))) if first <= begin => Ok(first),
        (200, _) => Ok(0),
        (206, _) => Err(Outcome::Wrong),
        // The file is shorter than the signed one.
        (416, _) => Err(Outcome::Wrong),
        (status, _) => Err(fate_of_status(status)),
    }
}

const fn file_limits() -> Limits {
    Limits {
        total: FILE_TIMEOUT,
        ..Limits::bytes(TSIZE)
    }
}

/// Fetches a block by CID.
pub(super) async fn block(gate: &Gate, url: &Url, accept: &str, cid: Cid) -> ChunkResult {
    let mut ask = gate.ask(url, Limits::bytes(BLOCK_BYTES as u64));
    ask.accept = accept;
    let whole = async {
        let answer = gate.client.get(ask).await?;
        match answer.head.status {
            200 => answer.body.whole().await.map(Ok),
            status => Ok(Err(fate_of_status(status))),
        }
    };
    match whole.await {
        Ok(Ok(bytes)) => Block::check(cid, bytes).map_err(|_| Outcome::Wrong),
        Ok(Err(fate)) => Err(fate),
        Err(error) => {
            tracing::debug!(%url, %error, "could not download a block");
            Err(fate_of(&error))
        }
    }
}

const fn fate_of_status(status: u16) -> Outcome {
    match status {
        429 => Outcome::Refused,
        // Gateways return 504 for content that they did not find in time.
        400..=499 | 504 => Outcome::Absent,
        500..=599 => Outcome::Failed,
        _ => Outcome::Absent,
    }
}

const fn fate_of(error: &HttpError) -> Outcome {
    match error {
        HttpError::Later { .. } | HttpError::Private(_) => Outcome::Refused,
        HttpError::TooLarge { .. } | HttpError::Packed(_) => Outcome::Wrong,
        HttpError::Url { .. } | HttpError::Redirect { .. } => Outcome::Absent,
        _ => Outcome::Failed,
    }
}

/// A body reader that tracks the file offset.
struct Bytes {
    body: Body,
    ended: bool,
    /// Buffered bytes, starting at offset `at`.
    ahead: Vec<u8>,
    at: u64,
}

impl Bytes {
    const fn new(body: Body, at: u64) -> Self {
        Self {
            body,
            ended: false,
            ahead: Vec::new(),
            at,
        }
    }

    /// Skips to `offset`. Returns false if the body ends first.
    async fn skip_to(&mut self, offset: u64) -> Result<bool, HttpError> {
        while self.at < offset {
            let more = usize::try_from(offset - self.at).unwrap_or(usize::MAX);
            let gone = more.min(self.ahead.len());
            self.ahead.drain(..gone);
            self.at += gone as u64;
            if self.at < offset {
                self.more().await?;
                if self.ended && self.ahead.is_empty() {
                    return Ok(false);
                }
            }
        }
        Ok(self.at == offset)
    }

    async fn more(&mut self) -> Result<(), HttpError> {
        match self.body.chunk().await? {
            Some(chunk) => self.ahead.extend_from_slice(&chunk),
            None => self.ended = true,
        }
        Ok(())
    }

    /// Reads up to `end` or the end of the body.
    async fn take_to(&mut self, end: u64) -> Result<Vec<u8>, HttpError> {
        let length = usize::try_from(end.saturating_sub(self.at)).unwrap_or(usize::MAX);
        while self.ahead.len() < length && !self.ended {
            self.more().await?;
        }
        let rest = self.ahead.split_off(length.min(self.ahead.len()));
        let taken = std::mem::replace(&mut self.ahead, rest);
        self.at += taken.len() as u64;
        Ok(taken)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ourspace_protocol::dag::Codec;

    fn cid(n: u8) -> Cid {
        Cid::of(Codec::Raw, &[n])
    }

    #[tokio::test(start_paused = true)]
    async fn stream_accepts_only_later_offsets_then_closes() {
        const MIB: u64 = 1 << 20;
        let line = Line::new(MIB, cid(1));
        assert!(line.add(3 * MIB, cid(3)));
        assert!(line.add(3 * MIB / 2, cid(2)));
        assert!(!line.add(0, cid(0)), "that lies behind");
        assert!(!line.add(3 * MIB, cid(4)), "that is taken");
        assert_eq!(line.next(true).await, Some((MIB, 3 * MIB / 2)));
        assert_eq!(line.take(MIB, 3 * MIB / 2), Some(cid(1)));
        assert_eq!(line.next(true).await, Some((3 * MIB / 2, 5 * MIB / 2)));
        assert_eq!(line.take(3 * MIB / 2, 5 * MIB / 2), Some(cid(2)));
        line.forget(3 * MIB);
        let late = async {
            time::sleep(LINGER / 2).await;
            assert!(line.add(9 * MIB, cid(9)));
        };
        let (next, ()) = tokio::join!(line.next(true), late);
        assert_eq!(next, Some((9 * MIB, 10 * MIB)));
        assert!(!line.add(8 * MIB, cid(8)), "that is being passed over");
        assert_eq!(line.take(9 * MIB, 10 * MIB), Some(cid(9)));
        assert_eq!(line.next(true).await, None);
        assert!(line.is_over() && !line.add(99 * MIB, cid(1)));
    }
}
