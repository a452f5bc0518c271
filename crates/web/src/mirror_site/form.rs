//! What the forms for a mirror's visitors share.

use std::{
    collections::VecDeque,
    hash::{BuildHasher as _, RandomState},
    net::IpAddr,
    sync::{Mutex, PoisonError},
    time::{Duration, Instant},
};

use axum::{
    body::{Bytes, to_bytes},
    extract::Request,
    http::Method,
};
use ourspace_protocol::hash::sha256;
use tokio::time::timeout;
use url::form_urlencoded;

/// The most submissions of one form in an hour, from one client and from all.
const PER_CLIENT: usize = 5;
const TOTAL: usize = 200;
const WINDOW: Duration = Duration::from_hours(1);
const BODY_BYTES: usize = 16 * 1024;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// Whether a request submits a form from one of the mirror's own pages.
pub(super) fn is_submission(request: &Request) -> bool {
    let site = request.headers().get("sec-fetch-site");
    request.method() == Method::POST && site.is_none_or(|site| site == "same-origin")
}

/// A submission's body; empty if it is too large or too slow.
pub(super) async fn body(request: Request) -> Bytes {
    let body = timeout(BODY_TIMEOUT, to_bytes(request.into_body(), BODY_BYTES)).await;
    body.ok().and_then(Result::ok).unwrap_or_default()
}

pub(super) fn field(fields: &[u8], name: &str) -> String {
    let found = form_urlencoded::parse(fields).find(|(key, _)| key == name);
    found.unwrap_or_default().1.into_owned()
}

/// The time and the client of recent submissions. Addresses are kept only in memory.
#[derive(Default)]
pub(super) struct RateLimit(Mutex<VecDeque<(Instant, IpAddr)>>);

impl RateLimit {
    /// Counts a submission, unless it is over the limits.
    pub(super) fn admit(&self, client: IpAddr) -> bool {
        let mut recent = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        recent.retain(|(at, _)| at.elapsed() < WINDOW);
        let has_room = recent.len() < TOTAL
            && recent.iter().filter(|(_, ip)| *ip == client).count() < PER_CLIENT;
        recent.extend(has_room.then(|| (Instant::now(), client)));
        has_room
    }
}

/// The results of recent submissions, so that a form that is sent twice acts once. Its hidden field `once` is random.
pub(super) struct Once<T>(tokio::sync::Mutex<VecDeque<([u8; 32], T)>>);

impl<T> Default for Once<T> {
    fn default() -> Self {
        Self(Default::default())
    }
}

impl<T: Clone> Once<T> {
    /// Runs `act`, unless the same fields have succeeded before.
    pub(super) async fn run<E>(
        &self,
        fields: &[u8],
        act: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let key = (!field(fields, "once").is_empty()).then(|| sha256(fields));
        let mut recent = self.0.lock().await;
        if let Some((_, result)) = recent.iter().find(|(known, _)| Some(*known) == key) {
            return Ok(result.clone());
        }
        let result = act.await?;
        if let Some(key) = key {
            recent.truncate(TOTAL - 1);
            recent.push_front((key, result.clone()));
        }
        Ok(result)
    }
}

/// A value for that field.
pub(super) fn once() -> u64 {
    RandomState::new().hash_one(())
}
