//! Makes every form act once. A request with a known idempotency key gets the first one's response.
//!
//! `forms.js` makes the keys. Without scripts, a form that repeats the one before it counts as a double click.

use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use axum::{
    body::{Body, Bytes, to_bytes},
    extract::{Request, State},
    http::{
        HeaderMap, HeaderName, Method, StatusCode,
        header::{CONTENT_DISPOSITION, CONTENT_TYPE},
    },
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use ourspace_protocol::hash::sha256;

use super::{BODY, redirect::CHECK, redirect::MODE, request::broken};

const KEY: HeaderName = HeaderName::from_static("idempotency-key");
/// How many responses are kept, and for how long. Some show a secret.
const MAX_KEPT: usize = 256;
const LIFETIME: Duration = Duration::from_mins(10);
const DOUBLE_CLICK: Duration = Duration::from_secs(1);

type Key = [u8; 32];
/// The first response. It is locked while that is being made.
type Slot = Arc<tokio::sync::Mutex<Option<(StatusCode, HeaderMap, Bytes)>>>;

#[derive(Default)]
struct Recent {
    slots: VecDeque<(Key, Instant, Slot)>,
    /// The last form without a key, and whether a page has been opened since.
    keyless: Option<(Key, Instant, Slot, bool)>,
}

/// The responses to recent forms.
#[derive(Default)]
pub(super) struct Responses(Mutex<Recent>);

impl Responses {
    fn recent(&self) -> MutexGuard<'_, Recent> {
        let mut recent = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        recent.slots.retain(|(_, at, _)| at.elapsed() < LIFETIME);
        recent
            .keyless
            .take_if(|(_, at, ..)| at.elapsed() >= LIFETIME);
        recent
    }

    fn keyed(&self, key: Key) -> Slot {
        let slots = &mut self.recent().slots;
        if let Some((.., slot)) = slots.iter().find(|(known, ..)| *known == key) {
            return Arc::clone(slot);
        }
        let slot = Slot::default();
        slots.truncate(MAX_KEPT - 1);
        slots.push_front((key, Instant::now(), Arc::clone(&slot)));
        slot
    }

    fn keyless(&self, content: Key) -> Slot {
        let last = &mut self.recent().keyless;
        last.take_if(|(known, at, _, is_past)| {
            *known != content || *is_past && at.elapsed() > DOUBLE_CLICK
        });
        Arc::clone(
            &last
                .get_or_insert_with(|| (content, Instant::now(), Slot::default(), false))
                .2,
        )
    }
}

fn has_type(headers: &HeaderMap, start: &str) -> bool {
    (headers.get(CONTENT_TYPE)).is_some_and(|kind| kind.as_bytes().starts_with(start.as_bytes()))
}

pub(super) async fn guard(
    State(all): State<Arc<Responses>>,
    request: Request,
    next: Next,
) -> Response {
    let (parts, mut body) = request.into_parts();
    let navigates = parts
        .headers
        .get(MODE)
        .is_some_and(|mode| mode == "navigate");
    let mut query = parts.uri.query().unwrap_or_default().split('&');
    let in_query = query
        .find_map(|pair| pair.strip_prefix("once="))
        .map(str::as_bytes);
    let hash = |bytes: &[u8]| sha256(&[parts.uri.path().as_bytes(), b" ", bytes].concat());
    let slot = match parts
        .headers
        .get(KEY)
        .map(|key| key.as_bytes())
        .or(in_query)
    {
        _ if parts.method != Method::POST => {
            if navigates && let Some((.., is_past)) = &mut all.recent().keyless {
                *is_past = true;
            }
            None
        }
        Some(key) => Some(all.keyed(hash(key))),
        None if navigates && has_type(&parts.headers, "application/x-www-form-urlencoded") => {
            let Ok(bytes) = to_bytes(body, BODY).await else {
                return StatusCode::PAYLOAD_TOO_LARGE.into_response();
            };
            let slot = all.keyless(hash(&bytes));
            body = bytes.into();
            Some(slot)
        }
        None => None,
    };
    let is_checked = parts.headers.contains_key(CHECK);
    let request = Request::from_parts(parts, body);
    let Some(slot) = slot else {
        return next.run(request).await;
    };
    // It goes on when the connection breaks, so that the retry finds its response.
    let response = tokio::spawn(respond(slot, request, next, is_checked)).await;
    response.unwrap_or_else(|error| broken(&error))
}

async fn respond(slot: Slot, request: Request, next: Next, is_checked: bool) -> Response {
    let mut first = slot.lock().await;
    if let Some(first) = first.clone() {
        return first.into_response();
    }
    let (parts, body) = next.run(request).await.into_parts();
    // A refused form may be sent again, and a download is not held in memory.
    let is_page = is_checked && has_type(&parts.headers, "text/html");
    let is_refused = parts.status.is_client_error() || parts.status.is_server_error();
    if is_refused && !is_page || parts.headers.contains_key(CONTENT_DISPOSITION) {
        return Response::from_parts(parts, body);
    }
    let bytes = to_bytes(body, usize::MAX).await.unwrap_or_default();
    *first = Some((parts.status, parts.headers.clone(), bytes.clone()));
    Response::from_parts(parts, Body::from(bytes))
}
