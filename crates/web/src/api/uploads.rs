//! Resumable uploads of any size with tus 1.0.0 (<https://tus.io/protocols/resumable-upload>): the
//! core protocol, and the creation and termination extensions. Posts reference an upload by the
//! last segment of its URL.

use std::{io::Read as _, sync::Arc};

use axum::{
    Router,
    body::Body,
    extract::{DefaultBodyLimit, Path, Request, State},
    http::{
        HeaderMap, HeaderName, HeaderValue, Method, StatusCode,
        header::{CONTENT_TYPE, LOCATION},
    },
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
    routing::{head, post},
};
use ourspace_node::publishing::attach::{self, HEAD};
use serde_json::{Value, json};

use super::{ROOT, answer::Problem};
use crate::{
    state::AppState,
    uploads::{BYTES, Upload, UploadError},
};

const VERSION: &str = "1.0.0";
const TUS_RESUMABLE: HeaderName = HeaderName::from_static("tus-resumable");
const OFFSET: HeaderName = HeaderName::from_static("upload-offset");
const LENGTH: HeaderName = HeaderName::from_static("upload-length");
const PATCH_TYPE: &str = "application/offset+octet-stream";

/// Path for creating uploads.
pub(super) const PATH: &str = "/uploads";
/// Path of a single upload.
pub(super) const ONE: &str = "/uploads/{id}";

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route(PATH, post(begin).options(abilities))
        .route(
            ONE,
            head(state).patch(append).delete(remove).post(overridden),
        )
        .route_layer(middleware::from_fn(check_version))
        .layer(DefaultBodyLimit::disable())
}

/// Refuses other versions of the protocol, and names this one in every response. A request without
/// the header is accepted, for plain HTTP clients.
async fn check_version(request: Request, next: Next) -> Response {
    let version = request.headers().get(TUS_RESUMABLE);
    let mut response = match version.is_some_and(|version| version != VERSION) {
        true if request.method() != Method::OPTIONS => {
            let why = format!("only tus {VERSION} is supported");
            let problem = Problem::new(StatusCode::PRECONDITION_FAILED, why);
            ([("tus-version", VERSION)], problem.response()).into_response()
        }
        _ => next.run(request).await,
    };
    let version = HeaderValue::from_static(VERSION);
    response.headers_mut().insert(TUS_RESUMABLE, version);
    response
}

/// A `POST` from a client that cannot send other methods.
async fn overridden(
    app: State<Arc<AppState>>,
    id: Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    match headers
        .get("x-http-method-override")
        .map(HeaderValue::as_bytes)
    {
        Some(b"PATCH") => append(app, id, headers, body).await,
        Some(b"HEAD") => state(app, id).await,
        Some(b"DELETE") => remove(app, id).await,
        _ => {
            let why = "POST needs the header X-HTTP-Method-Override: PATCH, HEAD or DELETE";
            let problem = Problem::new(StatusCode::METHOD_NOT_ALLOWED, why);
            ([("allow", "HEAD,PATCH,DELETE")], problem.response()).into_response()
        }
    }
}

type TusHeaders = [(HeaderName, HeaderValue); 2];

/// The tus version header and one additional header.
fn said(name: HeaderName, value: impl Into<HeaderValue>) -> TusHeaders {
    [
        (TUS_RESUMABLE, HeaderValue::from_static(VERSION)),
        (name, value.into()),
    ]
}

fn number(headers: &HeaderMap, name: &HeaderName) -> Result<u64, Problem> {
    let value = headers.get(name).and_then(|value| value.to_str().ok());
    let number = value.and_then(|value| value.parse().ok());
    number.ok_or_else(|| {
        Problem::unreadable(format!("the `{name}` header must be a number of bytes"))
    })
}

async fn abilities() -> Response {
    let more = [
        (
            HeaderName::from_static("tus-version"),
            HeaderValue::from_static(VERSION),
        ),
        (
            HeaderName::from_static("tus-max-size"),
            HeaderValue::from(BYTES),
        ),
    ];
    let extensions = HeaderName::from_static("tus-extension");
    let extensions = said(extensions, HeaderValue::from_static("creation,termination"));
    (StatusCode::NO_CONTENT, extensions, more).into_response()
}

async fn begin(State(app): State<Arc<AppState>>, headers: HeaderMap) -> Response {
    let begun = number(&headers, &LENGTH).and_then(|length| {
        let upload = Upload::begin(app.node.home().path(), length, app.node.now())?;
        HeaderValue::try_from(format!("{ROOT}{PATH}/{}", upload.id())).map_err(Problem::failed)
    });
    match begun {
        Ok(at) => (StatusCode::CREATED, said(LOCATION, at)).into_response(),
        Err(problem) => problem.response(),
    }
}

fn find(app: &AppState, id: &str) -> Result<Upload, UploadError> {
    Upload::find(app.node.home().path(), id)
}

async fn state(State(app): State<Arc<AppState>>, Path(id): Path<String>) -> Response {
    let found = find(&app, &id).and_then(|upload| Ok((upload.here()?, upload.length)));
    match found {
        Ok((here, length)) => {
            (said(OFFSET, here), [(LENGTH, HeaderValue::from(length))]).into_response()
        }
        Err(error) => Problem::from(error).response(),
    }
}

async fn append(
    State(app): State<Arc<AppState>>,
    Path(id): Path<String>,
    headers: HeaderMap,
    body: Body,
) -> Response {
    let appended = async {
        if headers
            .get(CONTENT_TYPE)
            .is_none_or(|kind| kind != PATCH_TYPE)
        {
            let why = format!("an upload chunk must have the content type `{PATCH_TYPE}`");
            return Err(Problem::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, why));
        }
        let at = number(&headers, &OFFSET)?;
        let upload = find(&app, &id)?;
        let here = upload.append(at, body).await?;
        if here == upload.length {
            usable(&upload)?;
        }
        Ok(here)
    };
    match appended.await {
        Ok(here) => (StatusCode::NO_CONTENT, said(OFFSET, here)).into_response(),
        Err(problem) => problem.response(),
    }
}

/// Checks that an upload can be attached, so that the user finds out before writing alt text.
fn usable(upload: &Upload) -> Result<(), Problem> {
    let mut head = Vec::new();
    let mut begin = upload.open()?.take(HEAD);
    begin.read_to_end(&mut head).map_err(Problem::failed)?;
    attach::kind(&head).map(drop).map_err(|why| {
        upload.forget();
        Problem::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, why)
    })
}

async fn remove(State(app): State<Arc<AppState>>, Path(id): Path<String>) -> Response {
    match find(&app, &id).and_then(|upload| upload.remove()) {
        Ok(()) => (StatusCode::NO_CONTENT, [(TUS_RESUMABLE, VERSION)]).into_response(),
        Err(error) => Problem::from(error).response(),
    }
}

impl From<UploadError> for Problem {
    fn from(error: UploadError) -> Self {
        let status = match &error {
            UploadError::Absent => StatusCode::NOT_FOUND,
            // An empty file is not an image, audio or video.
            UploadError::Empty => StatusCode::UNSUPPORTED_MEDIA_TYPE,
            UploadError::Large | UploadError::Longer { .. } => StatusCode::PAYLOAD_TOO_LARGE,
            UploadError::Many => StatusCode::TOO_MANY_REQUESTS,
            UploadError::Elsewhere { .. } => StatusCode::CONFLICT,
            UploadError::Busy => StatusCode::LOCKED,
            UploadError::Unfinished { .. } => StatusCode::UNPROCESSABLE_ENTITY,
            UploadError::Broken => StatusCode::BAD_REQUEST,
            UploadError::Disk(disk) if disk.kind() == std::io::ErrorKind::StorageFull => {
                StatusCode::INSUFFICIENT_STORAGE
            }
            UploadError::Disk(_) => return Self::failed(error),
        };
        Self::new(status, error)
    }
}

/// The OpenAPI description of the upload endpoints.
pub(super) fn described(problem: &Value) -> [(&'static str, Value); 2] {
    let header = |name: &str, what: &str| {
        json!({
            "name": name, "in": "header", "required": true, "description": what,
            "schema": { "type": "integer", "minimum": 0 },
        })
    };
    let id =
        json!({ "name": "id", "in": "path", "required": true, "schema": { "type": "string" } });
    let done = |what: &str| json!({ "description": what });
    let length = header("Upload-Length", "Total file size in bytes.");
    let offset = header("Upload-Offset", "Number of bytes already uploaded.");
    [
        (
            PATH,
            json!({ "post": {
            "summary": "Start a resumable upload (tus 1.0.0), to be sent in chunks of any size. \
                The `Location` header has its URL; a draft refers to the file by the URL's last \
                segment.",
            "parameters": [length],
            "responses": { "201": done("Upload created. Send the file to `Location`."), "4XX": problem, "5XX": problem },
        } }),
        ),
        (
            ONE,
            json!({
                "parameters": [id],
                "head": {
                    "summary": "Get the number of bytes uploaded so far, in the `Upload-Offset` header.",
                    "responses": { "200": done("The upload exists."), "4XX": done("Upload not found."), "5XX": done("Server error.") },
                },
                "patch": {
                    "summary": "Upload the next chunk.",
                    "parameters": [offset],
                    "requestBody": { "content": { PATCH_TYPE: { "schema": { "type": "string", "format": "binary" } } } },
                    "responses": { "204": done("Chunk received."), "4XX": problem, "5XX": problem },
                },
                "delete": {
                    "summary": "Delete an unpublished upload.",
                    "responses": { "204": done("Upload deleted."), "4XX": problem, "5XX": problem },
                },
            }),
        ),
    ]
}
