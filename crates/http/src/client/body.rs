//! Streaming response bodies.

use std::time::Duration;

use http_body_util::BodyExt as _;
use hyper::body::{Bytes, Incoming};
use tokio::time::{self, Instant};

use super::{
    ask::Limits,
    decode::{DecodeError, Decoder},
    pool::Lease,
};
use crate::error::HttpError;

/// Window over which the minimum throughput is enforced.
const WINDOW: Duration = Duration::from_secs(20);
/// Bytes by which compressed input may exceed the body limit. Bounds a body that never decompresses
/// to anything.
const COMPRESSION_SLACK: u64 = 64 * 1024;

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
#[derive(Debug)]
pub struct Body {
    host: String,
    incoming: Incoming,
    /// What has arrived, and is not decoded yet.
    pending: Bytes,
    decoder: Decoder,
    limit: u64,
    packed_left: u64,
    pace: Pace,
    /// `None` once the body has ended.
    lease: Option<Lease>,
}

impl Body {
    pub(super) fn new(
        incoming: Incoming,
        encoding: &str,
        limits: &Limits,
        lease: Lease,
    ) -> Result<Self, HttpError> {
        let host = lease.origin.host.clone();
        let decoder = Decoder::new(encoding, limits.body);
        Ok(Self {
            decoder: decoder.map_err(|error| of_decoder(error, &host, limits.body))?,
            host,
            incoming,
            pending: Bytes::new(),
            limit: limits.body,
            packed_left: limits.body.saturating_add(COMPRESSION_SLACK),
            pace: Pace::new(limits),
            lease: Some(lease),
        })
    }

    /// The next decompressed chunk, or `None` at the end. Cancel-safe.
    ///
    /// # Errors
    /// [`HttpError`] if the body is too large, too slow, badly compressed or truncated. No data
    /// follows an error.
    pub async fn chunk(&mut self) -> Result<Option<Bytes>, HttpError> {
        loop {
            if self.lease.is_none() {
                return Ok(None);
            }
            if self.pending.is_empty() {
                self.pending = self.data().await?.unwrap_or_default();
            }
            let out = match self.pending.len().min(self.decoder.input_limit()) {
                size @ 1.. => self.decoder.push(self.pending.split_to(size)),
                0 => {
                    let end = self.decoder.finish();
                    if let Some(lease) = self.lease.take() {
                        lease.end();
                    }
                    end
                }
            };
            let out = out.map_err(|error| of_decoder(error, &self.host, self.limit))?;
            if !out.is_empty() {
                return Ok(Some(out));
            }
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

    async fn data(&mut self) -> Result<Option<Bytes>, HttpError> {
        loop {
            let begun = Instant::now();
            let came = time::timeout(self.pace.timeout(), self.incoming.frame()).await;
            let slow = || HttpError::Slow(self.host.clone());
            let frame = match came.map_err(|_| slow())? {
                None => return Ok(None),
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
            let left = self.packed_left.checked_sub(data.len() as u64);
            self.packed_left =
                left.ok_or_else(|| of_decoder(DecodeError::TooLarge, &self.host, self.limit))?;
            if !data.is_empty() {
                return Ok(Some(data));
            }
        }
    }
}

fn of_decoder(error: DecodeError, host: &str, limit: u64) -> HttpError {
    let host = host.to_owned();
    match error {
        DecodeError::TooLarge => HttpError::TooLarge { host, limit },
        DecodeError::Broken | DecodeError::Unknown => HttpError::Packed(host),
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
