//! The HTTP API for third-party clients, at `/api/v1`.
//!
//! Every route is one entry in [`routes`]. The router, the OpenAPI description (`openapi.json`) and
//! the access that each call requires are all derived from that table. Responses are the same
//! documents that the CLI prints with `--json`, as defined in `spec/schemas`.

mod admin;
mod answer;
mod apps;
mod calendar;
// axum's WebSockets do not compile for WASI.
#[cfg(not(target_os = "wasi"))]
mod call;
mod chats;
mod club;
mod communities;
mod connections;
mod contacts;
mod describe;
mod drafts;
mod encryption;
mod export;
mod feeds;
mod follow_options;
mod friends;
mod gittorrent;
mod held;
mod hosts;
mod import;
mod interact;
mod invitations;
mod message_files;
mod messages;
mod names;
mod operations;
mod payments;
mod people;
mod personal;
mod phone_link;
mod read;
mod recovery;
pub(crate) mod schemas;
mod settings;
mod social;
mod suggestions;
mod tokens;
mod tor;
mod uploads;
mod website;
mod write;

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    Router,
    body::Bytes,
    extract::{DefaultBodyLimit, Path, Query, RawPathParams, Request, State},
    http::{HeaderMap, Method, StatusCode, header::AUTHORIZATION},
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
    routing::{MethodFilter, get, on},
};
use ourspace_node::{api::Scopes as Access, messages::Messenger};

use crate::{
    auth::{Session, allow_any_origin, safe},
    files, live,
    state::AppState,
};
use answer::{Answer, Problem};

use axum::Extension;

/// The API's base path.
pub(crate) const ROOT: &str = "/api/v1";
/// Maximum request body in bytes, sized for a post with inline files.
const MAX_BODY_BYTES: usize = 64 << 20;

/// An API request.
struct ApiCall {
    app: Arc<AppState>,
    path: BTreeMap<String, String>,
    query: BTreeMap<String, String>,
    headers: HeaderMap,
    body: Bytes,
    access: Access,
    session: Session,
}

/// An API endpoint.
struct Route {
    method: &'static str,
    path: &'static str,
    /// Human-readable summary.
    what: &'static str,
    /// Query parameters and their descriptions.
    query: &'static [(&'static str, &'static str)],
    /// Supported request headers and their descriptions.
    heeds: &'static [(&'static str, &'static str)],
    /// Schema of the request body.
    takes: Option<&'static str>,
    /// Schema of the response body, if there is one.
    gives: Option<&'static str>,
    /// Whether its action may wait at the gate.
    may_wait: bool,
    handle: fn(&ApiCall) -> Result<Answer, Problem>,
}

/// A route with no request body, query parameters or headers.
const fn route(
    method: &'static str,
    path: &'static str,
    what: &'static str,
    gives: Option<&'static str>,
    handle: fn(&ApiCall) -> Result<Answer, Problem>,
) -> Route {
    Route {
        method,
        path,
        what,
        query: &[],
        heeds: &[],
        takes: None,
        gives,
        may_wait: false,
        handle,
    }
}

const fn asking(mut route: Route, query: &'static [(&'static str, &'static str)]) -> Route {
    route.query = query;
    route
}

const fn heeding(mut route: Route, headers: &'static [(&'static str, &'static str)]) -> Route {
    route.heeds = headers;
    route
}

const fn gated(mut route: Route) -> Route {
    route.may_wait = true;
    route
}

const fn taking(mut route: Route, schema: &'static str) -> Route {
    route.takes = Some(schema);
    route
}

/// Route for a file that an item or profile references as `media/YEAR/MONTH/NAME`.
const FILE: &str = "/accounts/{account}/media/{year}/{month}/{name}";

/// Every route, except the event stream, the call socket, files and uploads.
fn routes() -> impl Iterator<Item = &'static Route> {
    social::ROUTES
        .iter()
        .chain(payments::ROUTES)
        .chain(names::ROUTES)
        .chain(friends::ROUTES)
        .chain(invitations::ROUTES)
        .chain(messages::ROUTES)
        .chain(chats::ROUTES)
        .chain(held::ROUTES)
        .chain(encryption::ROUTES)
        .chain(tor::ROUTES)
        .chain(gittorrent::ROUTES)
        .chain(export::ROUTES)
        .chain(contacts::ROUTES)
        .chain(suggestions::ROUTES)
        .chain(admin::ROUTES)
        .chain(hosts::ROUTES)
        .chain(club::ROUTES)
        .chain(connections::ROUTES)
        .chain(import::ROUTES)
        .chain(interact::ROUTES)
        .chain(calendar::ROUTES)
        .chain(communities::ROUTES)
        .chain(drafts::ROUTES)
        .chain(website::ROUTES)
        .chain(recovery::ROUTES)
        .chain(phone_link::ROUTES)
        .chain(apps::ROUTES)
        .chain(feeds::ROUTES)
        .chain(settings::ROUTES)
}

pub(crate) fn router(app: Arc<AppState>) -> Router {
    let mut router = uploads::router();
    // No other program can reach the browser app.
    if crate::ON_DESKTOP {
        router = router.merge(for_programs());
    }
    router
        .fallback(|| async { Problem::absent().response() })
        .method_not_allowed_fallback(|| async { Problem::method().response() })
        .layer(DefaultBodyLimit::max(MAX_BODY_BYTES))
        .layer(middleware::from_fn_with_state(Arc::clone(&app), auth))
        .with_state(app)
}

fn for_programs() -> Router<Arc<AppState>> {
    let mut router = Router::new()
        .route("/openapi.json", get(describe::openapi))
        .route("/", get(describe::page))
        .route("/events", get(events))
        .route(FILE, get(file))
        .merge(message_files::router());
    #[cfg(not(target_os = "wasi"))]
    {
        router = router.route(call::SOCKET, get(call::socket));
    }
    for route in routes() {
        let filter = MethodFilter::try_from(method(route)).unwrap_or(MethodFilter::GET);
        let handler = move |State(app): State<Arc<AppState>>,
                            Extension(access): Extension<Access>,
                            Extension(session): Extension<Session>,
                            path: RawPathParams,
                            Query(query): Query<BTreeMap<String, String>>,
                            headers: HeaderMap,
                            body: Bytes| {
            let path = path
                .iter()
                .map(|(name, value)| (name.to_owned(), value.to_owned()));
            let call = ApiCall {
                app,
                path: path.collect(),
                query,
                headers,
                body,
                access,
                session,
            };
            answer::answer(call, route)
        };
        router = router.route(route.path, on(filter, handler));
    }
    router
}

fn method(route: &Route) -> Method {
    route.method.parse().unwrap_or(Method::GET)
}

async fn file(
    State(app): State<Arc<AppState>>,
    Extension(access): Extension<Access>,
    Path((account, year, month, name)): Path<(String, String, String, String)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    let path = format!("media/{year}/{month}/{name}");
    let given = files::give(
        (&app.node, &app.site),
        (&account, path),
        &parts,
        access.friends,
    )
    .await;
    match given.status() {
        StatusCode::NOT_FOUND => Problem::absent().response(),
        _ => given,
    }
}

async fn events(
    State(app): State<Arc<AppState>>,
    Extension(access): Extension<Access>,
    Extension(session): Extension<Session>,
    headers: HeaderMap,
) -> Response {
    let happened = app.node.daemon().events().cloned();
    let messenger = app.node.daemon().messenger().filter(|_| access.messages);
    let messages = messenger.map(Messenger::subscribe);
    live::events(happened.as_ref(), None, messages, move || {
        tokens::is_valid(&app, &headers, &session)
    })
}

/// Authenticates API clients by token, and the app's pages by their usual session cookie.
async fn auth(State(app): State<Arc<AppState>>, request: Request, next: Next) -> Response {
    let (mut parts, body) = request.into_parts();
    let requested = parts
        .headers
        .get("access-control-request-headers")
        .and_then(|value| value.to_str().ok());
    // Pages of other origins may call with a token, but never with the cookie.
    if parts.method == Method::OPTIONS
        && requested.is_some_and(|names| names.contains("authorization"))
        && app.auth.called_rightly(&parts).is_ok()
    {
        return allow_any_origin(safe(StatusCode::NO_CONTENT.into_response()));
    }
    let token = parts
        .headers
        .get(AUTHORIZATION)
        .and_then(|value| value.to_str().ok());
    let has_token = token.is_some();
    let let_in = match token {
        Some(value) => tokens::allows(&app, &parts, value),
        None => app
            .auth
            .check_program(&parts)
            .map(|()| Access {
                friends: true,
                messages: true,
                address_book: true,
                admin: true,
            })
            .map_err(Problem::from),
    };
    let response = safe(match let_in {
        Ok(access) => {
            parts.extensions.insert(access);
            let session = app.auth.session(&parts);
            parts.extensions.insert(session);
            answer::explained(next.run(Request::from_parts(parts, body)).await).await
        }
        Err(problem) => problem.response(),
    });
    if has_token {
        allow_any_origin(response)
    } else {
        response
    }
}
