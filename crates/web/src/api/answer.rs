//! API responses: JSON with entity tags for conditional requests, and problem details (RFC 9457).

use std::sync::{Mutex, PoisonError};

use axum::{
    http::{
        HeaderValue, Method, StatusCode,
        header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, IF_MATCH, IF_NONE_MATCH},
    },
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    api::{FollowsError, HeldItem, ModerationError, Sent, TargetError},
    payments::names::LookupError,
};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::hash::sha256;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use super::{ApiCall, Route, method, routes};
use crate::auth::Refusal;

/// Serializes PATCH and DELETE requests, so that the `If-Match` check and the change are atomic.
static TURN: Mutex<()> = Mutex::new(());

/// A successful response.
pub(super) struct Answer {
    status: StatusCode,
    body: Value,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct ProblemDetails {
    r#type: &'static str,
    title: &'static str,
    status: u16,
    /// What went wrong and what to do.
    detail: String,
}

impl Answer {
    /// A 200 response with a JSON body.
    pub(super) fn of(body: &impl Serialize) -> Result<Self, Problem> {
        Ok(Self {
            status: StatusCode::OK,
            body: serde_json::to_value(body).map_err(Problem::failed)?,
        })
    }

    /// Sets the status to 201 Created.
    pub(super) fn made(self) -> Self {
        Self {
            status: StatusCode::CREATED,
            ..self
        }
    }

    /// The response to an action that is done, or else 202 with what waits.
    pub(super) fn sent<T>(
        sent: Sent<T>,
        done: impl FnOnce(T) -> Result<Self, Problem>,
    ) -> Result<Self, Problem> {
        match sent {
            Sent::Done(value) => done(value),
            Sent::Waiting(item) => Self::waiting(&item),
        }
    }

    pub(super) fn waiting(item: &HeldItem) -> Result<Self, Problem> {
        Ok(Self {
            status: StatusCode::ACCEPTED,
            ..Self::of(item)?
        })
    }

    /// An empty 204 response.
    pub(super) fn done() -> Self {
        Self {
            status: StatusCode::NO_CONTENT,
            body: Value::Null,
        }
    }
}

/// An error response.
#[derive(Debug)]
pub(super) struct Problem {
    status: StatusCode,
    detail: String,
}

impl Problem {
    pub(super) fn absent() -> Self {
        Self::new(StatusCode::NOT_FOUND, "not found")
    }

    /// The resource exists but does not support the method.
    pub(super) fn method() -> Self {
        Self::new(
            StatusCode::METHOD_NOT_ALLOWED,
            "method not allowed for this path; see /api/v1 for the available endpoints",
        )
    }

    /// The request is malformed.
    pub(super) fn unreadable(why: impl std::fmt::Display) -> Self {
        Self::new(StatusCode::BAD_REQUEST, why)
    }

    /// The caller lacks permission.
    pub(super) fn forbidden(why: impl std::fmt::Display) -> Self {
        Self::new(StatusCode::FORBIDDEN, why)
    }

    /// The request failed for a reason that the caller can fix.
    pub(super) fn refused(why: impl std::fmt::Display) -> Self {
        Self::disk_full(&why).unwrap_or_else(|| Self::new(StatusCode::UNPROCESSABLE_ENTITY, why))
    }

    /// Errors wrap the store's transparently, at any depth, so only their text shows it.
    fn disk_full(error: &impl std::fmt::Display) -> Option<Self> {
        let full = ourspace_node::api::StoreError::Full.to_string();
        let is_full = error.to_string().starts_with(&full);
        is_full.then(|| Self::new(StatusCode::INSUFFICIENT_STORAGE, full))
    }

    pub(super) fn failed(error: impl std::fmt::Display) -> Self {
        tracing::error!(%error, "API request failed");
        let hidden = "internal error; see the node's log for details";
        Self::disk_full(&error)
            .unwrap_or_else(|| Self::new(StatusCode::INTERNAL_SERVER_ERROR, hidden))
    }

    pub(super) fn new(status: StatusCode, detail: impl std::fmt::Display) -> Self {
        Self {
            status,
            detail: detail.to_string(),
        }
    }

    pub(super) fn response(self) -> Response {
        let title = self.status.canonical_reason().unwrap_or_default();
        let body = json!(ProblemDetails {
            r#type: "about:blank",
            title,
            status: self.status.as_u16(),
            detail: self.detail
        });
        let kind = [(CONTENT_TYPE, "application/problem+json")];
        (self.status, kind, body.to_string()).into_response()
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Misdirected => Self::new(
                StatusCode::MISDIRECTED_REQUEST,
                "host not allowed; use a local address such as 127.0.0.1",
            ),
            Refusal::Foreign => Self::new(
                StatusCode::FORBIDDEN,
                "cross-origin request refused; changes must come from the app or use an API token",
            ),
            Refusal::Locked => Self::new(
                StatusCode::UNAUTHORIZED,
                "API token required; create one in Settings and send it as `Authorization: \
                 Bearer …`",
            ),
        }
    }
}

/// Runs a route's handler, which may block on disk I/O.
pub(super) async fn answer(call: ApiCall, route: &'static Route) -> Response {
    let known = call.headers.get(IF_NONE_MATCH).cloned();
    let done = spawn_blocking(move || {
        if !matches!(method(route), Method::PATCH | Method::DELETE) {
            return (route.handle)(&call);
        }
        // Serialize concurrent changes.
        let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(wanted) = call.headers.get(IF_MATCH) {
            unchanged(&call, route, wanted)?;
        }
        (route.handle)(&call)
    });
    let answer = match done.await {
        Ok(Ok(answer)) => answer,
        Ok(Err(problem)) => return problem.response(),
        Err(error) => return Problem::failed(error).response(),
    };
    if answer.status == StatusCode::NO_CONTENT {
        return answer.status.into_response();
    }
    let body = answer.body.to_string();
    let tag = tag(&body);
    let known = known.as_ref().is_some_and(|known| names(known, &tag));
    let mut response = match method(route) == Method::GET && known {
        true => StatusCode::NOT_MODIFIED.into_response(),
        false => (answer.status, [(CONTENT_TYPE, "application/json")], body).into_response(),
    };
    let headers = response.headers_mut();
    headers.insert(ETAG, tag);
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("private, no-cache"));
    response
}

/// Converts rejections that precede the handler, such as an oversized body, to problem details.
pub(super) async fn explained(response: Response) -> Response {
    let status = response.status();
    let kind = response.headers().get(CONTENT_TYPE);
    let plain = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/plain"));
    if !plain
        || !matches!(
            status,
            StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE
        )
    {
        return response;
    }
    let why = axum::body::to_bytes(response.into_body(), 4096).await;
    Problem::new(status, String::from_utf8_lossy(&why.unwrap_or_default())).response()
}

/// The entity tag of a response body.
fn tag(body: &str) -> HeaderValue {
    let digest = sha256(body.as_bytes());
    let digits = digest.iter().take(8).map(|byte| format!("{byte:02x}"));
    let tag = HeaderValue::try_from(format!("\"{}\"", digits.collect::<String>()));
    tag.unwrap_or(HeaderValue::from_static("\"\""))
}

/// Rejects a change if the resource was modified since the caller read it (RFC 9110, 13.1.1).
fn unchanged(call: &ApiCall, route: &Route, wanted: &HeaderValue) -> Result<(), Problem> {
    let mut reads = routes().filter(|one| method(one) == Method::GET);
    let Some(read) = reads.find(|one| one.path == route.path) else {
        return Ok(());
    };
    let now = (read.handle)(call)?;
    same(wanted, &now)
}

/// Checks `If-Match` for a resource that is read at another path. Call it after parsing the body.
pub(super) fn as_read(call: &ApiCall, now: &Answer) -> Result<(), Problem> {
    let wanted = call.headers.get(IF_MATCH);
    wanted.map_or(Ok(()), |wanted| same(wanted, now))
}

fn same(wanted: &HeaderValue, now: &Answer) -> Result<(), Problem> {
    match names(wanted, &tag(&now.body.to_string())) {
        true => Ok(()),
        false => Err(Problem::new(
            StatusCode::PRECONDITION_FAILED,
            "the resource has changed since you read it; read it again and retry",
        )),
    }
}

/// Whether a conditional header lists `tag` (RFC 9110, 13.1.2).
fn names(known: &HeaderValue, tag: &HeaderValue) -> bool {
    let known = known.to_str().unwrap_or_default();
    known
        .split(',')
        .map(str::trim)
        .any(|one| one == "*" || one.strip_prefix("W/").unwrap_or(one).as_bytes() == tag.as_bytes())
}

/// Converts errors to problems. Read and disk errors are internal, not the caller's fault.
macro_rules! problems {
    ($make:ident: $($error:ty),*) => {$(
        impl From<$error> for Problem {
            fn from(error: $error) -> Self {
                Self::$make(error)
            }
        }
    )*};
}

problems!(failed: ourspace_node::HomeError, ourspace_node::reading::read::ReadError,
    ourspace_node::sync::webfeeds::WebFeedError, std::io::Error);
problems!(refused: ourspace_node::publishing::publish::PublishError, ourspace_node::publishing::attach::AttachError,
    ourspace_node::sync::follows::FollowError, ourspace_node::people::friends::FriendError,
    ourspace_node::blog::website::WebsiteError);

impl From<ModerationError> for Problem {
    fn from(error: ModerationError) -> Self {
        match error {
            ModerationError::Store(error) => Self::failed(error),
            error => Self::refused(error),
        }
    }
}

impl From<LookupError> for Problem {
    fn from(error: LookupError) -> Self {
        match error {
            LookupError::Read(error) => error.into(),
            LookupError::NotFound(_) => Self::new(StatusCode::NOT_FOUND, error),
            error => Self::refused(error),
        }
    }
}

impl From<TargetError> for Problem {
    fn from(error: TargetError) -> Self {
        Self::new(StatusCode::NOT_FOUND, error)
    }
}

impl From<FollowsError> for Problem {
    fn from(error: FollowsError) -> Self {
        match error {
            FollowsError::Store(error) => Self::failed(error),
            error if error.is_unknown_target() => Self::new(StatusCode::NOT_FOUND, error),
            error => Self::refused(error),
        }
    }
}

impl From<ourspace_node::sync::notices::ThreadError> for Problem {
    fn from(error: ourspace_node::sync::notices::ThreadError) -> Self {
        match error {
            ourspace_node::sync::notices::ThreadError::Unknown(..) => Self::absent(),
            ourspace_node::sync::notices::ThreadError::Read(error) => Self::failed(error),
        }
    }
}
