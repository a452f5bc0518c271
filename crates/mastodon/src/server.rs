//! From a request to its handler: the host, the token, the body and CORS.

use std::{
    io::Seek as _,
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    body::to_bytes,
    extract::{DefaultBodyLimit, FromRequest as _, Multipart, Request},
    http::{
        HeaderValue, Method, StatusCode,
        header::{AUTHORIZATION, CONTENT_TYPE, HOST, SEC_WEBSOCKET_PROTOCOL},
        request::Parts,
    },
    response::{IntoResponse as _, Response},
};
use ourspace_node::api::Node;
use ourspace_web::{Site, frontend};
use tokio::{sync::Semaphore, task::spawn_blocking, time::timeout};
use tokio_util::sync::CancellationToken;

use crate::{
    call::Call,
    error::{Error, Result},
    files,
    params::Params,
    routes::{self, OPEN},
    state::{Origins, State},
    streaming,
    uploads::MAX_BYTES,
};

/// The most bytes of a body, without its files.
const MAX_TEXT: usize = 1 << 20;
const MAX_STREAMS: usize = 32;
const BODY_TIMEOUT: Duration = Duration::from_secs(20);
const UPLOAD_TIMEOUT: Duration = Duration::from_hours(1);

/// The API of a node. Its streams end with `stop`.
pub fn router(
    node: Arc<Node>,
    site: Arc<Site>,
    origins: Origins,
    stop: CancellationToken,
) -> Router {
    let state = Arc::new(State {
        node,
        site,
        origins,
        stop,
        streams: Arc::new(Semaphore::new(MAX_STREAMS)),
        uploads: Mutex::default(),
        counts: Mutex::default(),
        sent: Mutex::default(),
    });
    frontend::assets().fallback(|request: Request| async {
        with_headers(Box::pin(handle(state, request)).await.into_response())
    })
}

fn with_headers(response: Response) -> Response {
    let mut response = frontend::allow_any_origin(frontend::safe(response));
    // Web clients sign in through a popup, which has to keep its opener.
    response.headers_mut().remove("cross-origin-opener-policy");
    if response.status() == StatusCode::TOO_MANY_REQUESTS {
        response
            .headers_mut()
            .insert("retry-after", HeaderValue::from(60));
    }
    response
}

/// The origin that the client uses. Any other host is refused, against DNS rebinding.
fn base(origins: &Origins, request: &Parts) -> Result<String> {
    let host = request
        .headers
        .get(HOST)
        .and_then(|host| host.to_str().ok())
        .unwrap_or_default()
        .to_ascii_lowercase();
    let is_local = ["127.0.0.1", "localhost", "[::1]"]
        .iter()
        .any(|name| host == format!("{name}:{}", origins.port));
    let is_proxied = ["x-forwarded-for", "x-forwarded-proto", "forwarded"]
        .iter()
        .any(|name| request.headers.contains_key(*name));
    match &origins.external {
        Some(origin)
            if is_local && is_proxied
                || *origin == format!("https://{}", host.strip_suffix(":443").unwrap_or(&host)) =>
        {
            Ok(origin.clone())
        }
        _ if is_local => Ok(format!("http://{host}")),
        _ => Err(Error::new(
            StatusCode::MISDIRECTED_REQUEST,
            "Unknown host; set it as the external URL in OurSpace, under Settings > Advanced > Apps",
        )),
    }
}

fn secret<'r>(request: &'r Parts, query: &'r Params) -> Option<&'r str> {
    let header = |name| request.headers.get(name)?.to_str().ok();
    let bearer = header(AUTHORIZATION)
        .and_then(|value| value.split_once(' '))
        .filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
    bearer
        .map(|(_, secret)| secret.trim())
        .or(query.get("access_token"))
        .or(header(SEC_WEBSOCKET_PROTOCOL))
}

async fn handle(state: Arc<State>, request: Request) -> Result {
    let (parts, body) = request.into_parts();
    let base = base(&state.origins, &parts)?;
    let path = parts.uri.path().to_owned();
    let query = parts.uri.query().unwrap_or_default().to_owned();
    let method = match parts.method {
        Method::OPTIONS => return Ok(StatusCode::NO_CONTENT.into_response()),
        Method::HEAD => Method::GET,
        ref other => other.clone(),
    };
    if let Some(signed) = path
        .strip_prefix("/files/")
        .filter(|_| method == Method::GET)
    {
        return files::serve(&state, signed, &parts).await;
    }
    let mut params = Params::default();
    params.parse(query.as_bytes()).map_err(Error::malformed)?;
    let token =
        secret(&parts, &params).map_or(Ok(None), |secret| state.node.tokens().find(secret))?;
    let mut call = Call {
        state,
        base,
        path: path.clone(),
        query,
        id: String::new(),
        headers: parts.headers.clone(),
        params,
        files: [].into(),
        token,
    };
    if let Some(stream) = path
        .strip_prefix("/api/v1/streaming")
        .filter(|rest| !rest.contains("health"))
    {
        return streaming::open(call, stream, parts).await;
    }
    let (&(_, scope, handler), id) =
        routes::find(method.as_str(), &path).ok_or_else(Error::not_found)?;
    call.id = percent_encoding::percent_decode_str(id)
        .decode_utf8_lossy()
        .into_owned();
    if scope != OPEN {
        call.needs(scope)?;
    }
    let takes_files = matches!(scope, "write:media" | "write:accounts");
    let read = read_body(&mut call, Request::from_parts(parts, body), takes_files);
    timeout(
        if takes_files {
            UPLOAD_TIMEOUT
        } else {
            BODY_TIMEOUT
        },
        read,
    )
    .await
    .map_err(|error| Error::new(StatusCode::REQUEST_TIMEOUT, error))??;
    spawn_blocking(move || handler(&call)).await?
}

async fn read_body(call: &mut Call, mut request: Request, takes_files: bool) -> Result<()> {
    let too_large = || {
        Error::new(
            StatusCode::PAYLOAD_TOO_LARGE,
            "A request can have 1 MiB of text, and a file of 1 GiB",
        )
    };
    if !request.headers().get(CONTENT_TYPE).is_some_and(|kind| {
        kind.as_bytes()
            .to_ascii_lowercase()
            .starts_with(b"multipart/")
    }) {
        return call
            .params
            .parse(
                &to_bytes(request.into_body(), MAX_TEXT)
                    .await
                    .map_err(|_| too_large())?,
            )
            .map_err(Error::malformed);
    }
    DefaultBodyLimit::max(MAX_TEXT + if takes_files { MAX_BYTES as usize } else { 0 })
        .apply(&mut request);
    let mut form = Multipart::from_request(request, &())
        .await
        .map_err(Error::malformed)?;
    let mut room = MAX_TEXT;
    while let Some(mut field) = form.next_field().await.map_err(Error::malformed)? {
        let name = field.name().unwrap_or_default().to_owned();
        let mut text = Vec::new();
        if takes_files && matches!(&*name, "file" | "thumbnail" | "avatar" | "header") {
            let mut file = frontend::spool(field, call.node.home().path(), MAX_BYTES)
                .await
                .map_err(Error::refused)?;
            file.rewind()?;
            match file.metadata()?.len() {
                0 => {}
                1..=MAX_BYTES => drop(call.files.insert(name, file)),
                _ => return Err(too_large()),
            }
            continue;
        }
        while let Some(chunk) = field.chunk().await.map_err(Error::malformed)? {
            room = room.checked_sub(chunk.len()).ok_or_else(too_large)?;
            text.extend(chunk);
        }
        call.params
            .add(&name, String::from_utf8_lossy(&text).into_owned())
            .map_err(Error::malformed)?;
    }
    Ok(())
}
