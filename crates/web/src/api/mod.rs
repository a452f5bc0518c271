//! The HTTP API for third-party clients, at `/api/v1`.
//!
//! Every route is one entry in [`ROUTES`]. The router, the OpenAPI description (`openapi.json`) and
//! the access that each call requires are all derived from that table. Responses are the same
//! documents that the CLI prints with `--json`, as defined in `spec/schemas`.

mod answer;
mod describe;
mod follow_options;
mod people;
mod personal;
mod read;
mod tokens;
mod uploads;
mod write;

use std::{collections::BTreeMap, sync::Arc};

use axum::{
    Router,
    body::Bytes,
    extract::{DefaultBodyLimit, Path, Query, RawPathParams, Request, State},
    http::{HeaderMap, Method, StatusCode, header::AUTHORIZATION},
    middleware::{self, Next},
    response::Response,
    routing::{MethodFilter, get, on},
};

use crate::{auth::safe, files, live, state::AppState};
use answer::{Answer, Problem};
pub(crate) use tokens::make as make_token;

/// Where it is.
pub(crate) const ROOT: &str = "/api/v1";
/// Bytes of a request: a post with its files in it.
const BODY: usize = 64 << 20;

/// What a call brings.
struct Asked {
    app: Arc<AppState>,
    path: BTreeMap<String, String>,
    query: BTreeMap<String, String>,
    headers: HeaderMap,
    body: Bytes,
}

/// Something that one can ask for.
struct Route {
    method: &'static str,
    path: &'static str,
    /// What it does, for people.
    what: &'static str,
    /// What may stand after the question mark, each with what it means.
    query: &'static [(&'static str, &'static str)],
    /// Headers that it heeds, each with what it means.
    heeds: &'static [(&'static str, &'static str)],
    /// The schema of what is sent.
    takes: Option<&'static str>,
    /// The schema of the answer; none where there is nothing to say.
    gives: Option<&'static str>,
    handle: fn(&Asked) -> Result<Answer, Problem>,
}

const PAGE: &[(&str, &str)] = &[
    (
        "before",
        "Pagination cursor: `next` from the previous page, or an item's link.",
    ),
    (
        "limit",
        "Maximum number of results, from 1 to 100. Defaults to 20.",
    ),
];
const LIMIT: &[(&str, &str)] = &[(
    "limit",
    "Maximum number of results, from 1 to 100. Defaults to 20.",
)];
const OLDER: &[(&str, &str)] = &[
    ("before", "Pagination cursor: `cursor` of the last result."),
    (
        "limit",
        "Maximum number of results, from 1 to 100. Defaults to 20.",
    ),
];
const SEARCH: &[(&str, &str)] = &[
    ("q", "Search terms, \"phrases\" and #tags. All must match."),
    ("from", "Pagination cursor: `next` from the previous page."),
    (
        "limit",
        "Maximum number of results, from 1 to 100. Defaults to 20.",
    ),
];

const ONCE: &[(&str, &str)] = &[(
    "Idempotency-Key",
    "A unique string of your choice. Repeating a request with the same key does not publish \
     twice.",
)];
const UNCHANGED: &[(&str, &str)] = &[(
    "If-Match",
    "The `ETag` you read the item with. The request fails if the item has changed since.",
)];

/// A file that an item or a profile names by its path: `media/YEAR/MONTH/NAME`.
const FILE: &str = "/accounts/{account}/media/{year}/{month}/{name}";

/// A row without anything sent or asked beside its path.
const fn route(
    (method, path): (&'static str, &'static str),
    what: &'static str,
    gives: Option<&'static str>,
    handle: fn(&Asked) -> Result<Answer, Problem>,
) -> Route {
    Route {
        method,
        path,
        what,
        query: &[],
        heeds: &[],
        takes: None,
        gives,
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

const fn taking(mut route: Route, schema: &'static str) -> Route {
    route.takes = Some(schema);
    route
}

/// Everything that one can ask for, but for the stream of events.
const ROUTES: &[Route] = &[
    asking(
        route(
            ("GET", "/timeline"),
            "Get the home timeline: your posts and those of accounts you follow, newest first.",
            Some("page"),
            read::timeline,
        ),
        PAGE,
    ),
    route(
        ("GET", "/items/{account}/{id}"),
        "Get an item.",
        Some("item"),
        read::item,
    ),
    route(
        ("GET", "/items/{account}/{id}/thread"),
        "Get an item's thread, as far as this node knows it.",
        Some("thread"),
        read::thread,
    ),
    route(
        ("GET", "/accounts/{account}"),
        "Get an account's profile and follows. The profile is empty if this node has no data for \
         the account.",
        Some("profile"),
        read::profile,
    ),
    asking(
        route(
            ("GET", "/accounts/{account}/items"),
            "List an account's posts, newest first.",
            Some("page"),
            read::items,
        ),
        PAGE,
    ),
    asking(
        route(
            ("GET", "/search"),
            "Search posts, newest first.",
            Some("page"),
            read::search,
        ),
        SEARCH,
    ),
    asking(
        route(
            ("GET", "/notifications"),
            "List your notifications, newest first.",
            Some("notifications"),
            read::notifications,
        ),
        OLDER,
    ),
    route(
        ("POST", "/notifications/read"),
        "Mark all notifications as read.",
        None,
        write::read_notifications,
    ),
    route(
        ("GET", "/follows"),
        "List the accounts you follow.",
        Some("follows"),
        read::follows,
    ),
    taking(
        route(
            ("POST", "/follows"),
            "Follow by address, invite link, or the URL of a website or web feed.",
            Some("followed"),
            write::follow_named,
        ),
        "named",
    ),
    taking(
        route(
            ("PUT", "/follows/{account}"),
            "Follow an account by address, or change its follow options.",
            None,
            write::follow,
        ),
        "wish",
    ),
    route(
        ("DELETE", "/follows/{account}"),
        "Unfollow an account and delete its mirrored data.",
        None,
        write::unfollow,
    ),
    route(
        ("POST", "/follows/{account}/retry"),
        "Retry the search for a followed account now. `GET /follows` shows the attempts.",
        None,
        write::retry_follow,
    ),
    heeding(
        taking(
            route(
                ("POST", "/items"),
                "Publish an item.",
                Some("item"),
                write::publish,
            ),
            "draft",
        ),
        ONCE,
    ),
    heeding(
        taking(
            route(
                ("PATCH", "/items/{account}/{id}"),
                "Edit one of your items. Omitted fields are unchanged.",
                Some("item"),
                write::edit,
            ),
            "change",
        ),
        UNCHANGED,
    ),
    heeding(
        route(
            ("DELETE", "/items/{account}/{id}"),
            "Delete one of your items.",
            None,
            write::delete,
        ),
        UNCHANGED,
    ),
    heeding(
        taking(
            route(
                ("PATCH", "/profile"),
                "Update your profile (`GET /me`). Omitted fields are unchanged; null clears a \
                 field.",
                Some("profile"),
                personal::edit,
            ),
            "profile_change",
        ),
        UNCHANGED,
    ),
    route(
        ("GET", "/me"),
        "Get your profile.",
        Some("profile"),
        personal::profile,
    ),
    asking(
        route(
            ("GET", "/bookmarks"),
            "List your bookmarks, most recently added first.",
            Some("page"),
            personal::bookmarks,
        ),
        PAGE,
    ),
    route(
        ("PUT", "/bookmarks/{account}/{id}"),
        "Bookmark a post.",
        None,
        personal::bookmark,
    ),
    route(
        ("DELETE", "/bookmarks/{account}/{id}"),
        "Remove a bookmark.",
        None,
        personal::unmark,
    ),
    route(
        ("GET", "/muted"),
        "List muted accounts, words and threads, and hidden posts.",
        Some("muted"),
        personal::silences,
    ),
    taking(
        route(
            ("POST", "/muted"),
            "Mute an account, word or thread, or hide a post, indefinitely or until a given time.",
            None,
            personal::silence,
        ),
        "silence",
    ),
    taking(
        route(
            ("POST", "/muted/end"),
            "Unmute an account, word or thread, or unhide a post.",
            None,
            personal::unsilence,
        ),
        "silence",
    ),
    route(
        ("GET", "/moderation"),
        "List blocked accounts, the block lists you subscribe to, and the accounts they hide and \
         why. Timelines, threads, searches and notifications leave out hidden and muted posts.",
        Some("moderation"),
        people::moderated,
    ),
    taking(
        route(
            ("PATCH", "/moderation/{account}"),
            "Block an account, subscribe to its block list, exempt it from block lists, or add \
             it to your public block list; or undo any of these. Omitted fields are unchanged.",
            None,
            people::treat,
        ),
        "treatment",
    ),
    asking(
        route(
            ("GET", "/suggestions"),
            "List suggested accounts: those followed by accounts you follow, most followed first.",
            Some("suggestions"),
            people::suggestions,
        ),
        LIMIT,
    ),
    route(
        ("GET", "/accounts/{account}/followers"),
        "List an account's public followers, as far as this node knows them.",
        Some("followers"),
        people::followers,
    ),
    route(
        ("GET", "/lists"),
        "Get your lists of followed accounts.",
        Some("lists"),
        personal::all_lists,
    ),
    taking(
        route(
            ("PUT", "/lists"),
            "Set a list's members. A list with no members is deleted.",
            None,
            personal::put_list,
        ),
        "list",
    ),
    route(
        ("GET", "/devices"),
        "List the account's current and former devices.",
        Some("device-list"),
        personal::all_devices,
    ),
    route(
        ("GET", "/network"),
        "Get the node's network status: its addresses, connected peers and download sources.",
        Some("network"),
        personal::network,
    ),
    route(
        ("GET", "/invite"),
        "Get this account's invite link, and whether it works outside the local network.",
        Some("invite"),
        personal::invite,
    ),
];

/// The API of a home.
pub(crate) fn router(app: Arc<AppState>) -> Router {
    let mut router = Router::new()
        .route("/openapi.json", get(describe::openapi))
        .route("/", get(describe::page))
        .route("/events", get(events))
        .route(FILE, get(file))
        .merge(uploads::router());
    for route in ROUTES {
        let filter = MethodFilter::try_from(method(route)).unwrap_or(MethodFilter::GET);
        let handler = move |State(app): State<Arc<AppState>>,
                            path: RawPathParams,
                            Query(query): Query<BTreeMap<String, String>>,
                            headers: HeaderMap,
                            body: Bytes| {
            let path = path
                .iter()
                .map(|(name, value)| (name.to_owned(), value.to_owned()));
            let asked = Asked {
                app,
                path: path.collect(),
                query,
                headers,
                body,
            };
            answer::answer(asked, route)
        };
        router = router.route(route.path, on(filter, handler));
    }
    router
        .fallback(|| async { Problem::absent().response() })
        .method_not_allowed_fallback(|| async { Problem::method().response() })
        .layer(DefaultBodyLimit::max(BODY))
        .layer(middleware::from_fn_with_state(Arc::clone(&app), auth))
        .with_state(app)
}

fn method(route: &Route) -> Method {
    route.method.parse().unwrap_or(Method::GET)
}

async fn file(
    State(app): State<Arc<AppState>>,
    Path((account, year, month, name)): Path<(String, String, String, String)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    let path = format!("media/{year}/{month}/{name}");
    let given = files::give(&app, (&account, path), &parts).await;
    match given.status() {
        StatusCode::NOT_FOUND => Problem::absent().response(),
        _ => given,
    }
}

async fn events(State(app): State<Arc<AppState>>, headers: HeaderMap) -> Response {
    let shown = headers.get(AUTHORIZATION).cloned();
    let happened = app.node.daemon().events().cloned();
    live::events(happened.as_ref(), None, move || {
        let shown = shown.as_ref().and_then(|value| value.to_str().ok());
        shown.is_none_or(|shown| tokens::is_known(&app, shown))
    })
}

/// Programs show a token; pages of the app show what they always show.
async fn auth(State(app): State<Arc<AppState>>, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let token = parts.headers.get(AUTHORIZATION);
    let let_in = match token.and_then(|value| value.to_str().ok()) {
        Some(value) => tokens::allows(&app, &parts, value),
        None => app.auth.check_program(&parts).map_err(Problem::from),
    };
    safe(match let_in {
        Ok(()) => answer::explained(next.run(Request::from_parts(parts, body)).await).await,
        Err(problem) => problem.response(),
    })
}
