//! Streaming response bodies.

use std::{fmt, io, time::Duration};

use async_compression::futures::bufread::GzipDecoder;
use futures::{
    AsyncReadExt as _, StreamExt as _, TryStreamExt as _,
    stream::{self, BoxStream},
};
use http_body_util::BodyExt as _;
use hyper::body::{Body as _, Bytes, Incoming};
use tokio::time::{self, Instant};

use super::{ask::Limits, pool::Lease};
use crate::error::HttpError;

/// Window over which the minimum throughput is enforced.
const WINDOW: Duration = Duration::from_secs(20);
/// Bytes by which compressed input may exceed the body limit. Bounds a body that never decompresses
/// to anything.
const COMPRESSION_SLACK: u64 = 64 * 1024;

/// The most bytes that are decompressed at once.
const CHUNK_BYTES: usize = 32 * 1024;

/// Tracks body throughput, counting only time spent waiting for data.
#[derive(Debug)]
struct Pace {
    slowest: u64,
    /// Time waited in the current window.
    waited: Duration,
    bytes: u64,
    /// Remainder of the total time limit.
    left: Duration,
}

impl Pace {
    const fn new(limits: &Limits) -> Self {
        Self {
            slowest: limits.slowest,
            waited: Duration::ZERO,
            bytes: 0,
            left: limits.total,
        }
    }

    /// Timeout for the next read.
    fn timeout(&self) -> Duration {
        WINDOW.saturating_sub(self.waited).min(self.left)
    }

    /// Records `bytes` received after `waited`. Returns false if the body is too slow.
    fn came(&mut self, bytes: usize, waited: Duration) -> bool {
        self.waited += waited;
        self.bytes = self.bytes.saturating_add(bytes as u64);
        self.left = self.left.saturating_sub(waited);
        if self.bytes >= self.slowest.saturating_mul(WINDOW.as_secs()) {
            self.waited = Duration::ZERO;
            self.bytes = 0;
        }
        self.waited < WINDOW && !self.left.is_zero()
    }
}

/// A response body. Dropping it early closes the connection.
pub struct Body {
    host: String,
    chunks: BoxStream<'static, io::Result<Bytes>>,
    limit: u64,
    received: u64,
}

impl fmt::Debug for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Body").field(&self.host).finish()
    }
}

/// The body as it arrives, before decompression.
struct Wire {
    host: String,
    incoming: Incoming,
    limit: u64,
    received: u64,
    pace: Pace,
    lease: Lease,
}

impl Body {
    pub(super) fn new(
        incoming: Incoming,
        encoding: &str,
        limits: &Limits,
        lease: Lease,
    ) -> Result<Self, HttpError> {
        let host = lease.origin.host.clone();
        let is_gzip = match encoding.trim().to_ascii_lowercase().as_str() {
            "" | "identity" => false,
            // A response such as 304 names the encoding, but has no body.
            "gzip" | "x-gzip" => !incoming.is_end_stream(),
            _ => return Err(HttpError::Packed(host)),
        };
        let wire = Wire {
            host: host.clone(),
            incoming,
            limit: limits.body,
            received: 0,
            pace: Pace::new(limits),
            lease,
        };
        let mut chunks = stream::try_unfold(wire, Wire::next)
            .map_err(io::Error::other)
            .boxed();
        if is_gzip {
            let mut decoder = GzipDecoder::new(chunks.into_async_read());
            decoder.multiple_members(true);
            chunks = stream::try_unfold(decoder, |mut decoder| async {
                let mut chunk = vec![0; CHUNK_BYTES];
                let length = decoder.read(&mut chunk).await?;
                chunk.truncate(length);
                Ok((length > 0).then(|| (chunk.into(), decoder)))
            })
            .boxed();
        }
        Ok(Self {
            host,
            chunks,
            limit: limits.body,
            received: 0,
        })
    }

    /// The next decompressed chunk, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    /// [`HttpError`] if the body is too large, too slow, badly compressed or truncated. No data
    /// follows an error.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>, HttpError> {
        let host = || self.host.clone();
        let chunk = self.chunks.try_next().await;
        let chunk = chunk.map_err(|error| {
            error
                .downcast()
                .unwrap_or_else(|_| HttpError::Packed(host()))
        })?;
        self.received += chunk.as_ref().map_or(0, |chunk| chunk.len() as u64);
        match self.received > self.limit {
            true => Err(HttpError::TooLarge {
                host: host(),
                limit: self.limit,
            }),
            false => Ok(chunk),
        }
    }

    /// Reads the whole body.
    ///
    /// # Errors
    /// As [`chunk`](Self::chunk).
    pub async fn whole(mut self) -> Result<Vec<u8>, HttpError> {
        let mut whole = Vec::new();
        while let Some(chunk) = self.chunk().await? {
            whole.extend_from_slice(&chunk);
        }
        Ok(whole)
    }
}

impl Wire {
    async fn next(mut self) -> Result<Option<(Bytes, Self)>, HttpError> {
        loop {
            let begun = Instant::now();
            let came = time::timeout(self.pace.timeout(), self.incoming.frame()).await;
            let slow = || HttpError::Slow(self.host.clone());
            let frame = match came.map_err(|_| slow())? {
                None => {
                    self.lease.end();
                    return Ok(None);
                }
                Some(Ok(frame)) => frame,
                Some(Err(source)) => {
                    return Err(HttpError::Http {
                        host: self.host.clone(),
                        source,
                    });
                }
            };
            let data = frame.into_data().unwrap_or_default();
            if !self.pace.came(data.len(), begun.elapsed()) {
                return Err(slow());
            }
            self.received += data.len() as u64;
            if self.received > self.limit.saturating_add(COMPRESSION_SLACK) {
                return Err(HttpError::TooLarge {
                    host: self.host,
                    limit: self.limit,
                });
            }
            if !data.is_empty() {
                return Ok(Some((data, self)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pace_enforces_minimum_rate_and_total_timeout() {
        let limits = Limits {
            slowest: 100,
            ..Limits::bytes(1 << 30)
        };
        let mut pace = Pace::new(&limits);
        // One byte per second passes 19 times, then fails when the window ends.
        let second = Duration::from_secs(1);
        assert!((0..19).all(|_| pace.came(1, second)));
        assert!(!pace.came(1, second));
        // A fast body may continue until the total time limit.
        let mut pace = Pace::new(&limits);
        assert!((0..299).all(|_| pace.came(10_000, second)));
        assert_eq!(pace.timeout(), second);
        assert!(!pace.came(10_000, second));
    }
}
