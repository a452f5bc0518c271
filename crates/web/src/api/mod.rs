//! The API on which others build: `/api/v1`.
//!
//! Every route is one row of [`ROUTES`]: the router, the description that programs read
//! (`openapi.json`) and the rights that a call needs all follow from it. Answers are the documents that
//! commands give with `--json`, as `spec/schemas` has them.

mod answer;
mod describe;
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

use crate::{door::safe, files, live, place::Place};
use answer::{Answer, Problem};
pub(crate) use tokens::{Scope, Token, all as tokens, make as make_token, revoke as revoke_token};

/// Where it is.
pub(crate) const ROOT: &str = "/api/v1";
/// Bytes of a request: a post with its files in it.
const BODY: usize = 64 << 20;

/// What a call brings.
struct Asked {
    place: Arc<Place>,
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
        "Go on here: `next` of the page before, or an item's address.",
    ),
    ("limit", "How many at most: 1 to 100, else 20."),
];
const LIMIT: &[(&str, &str)] = &[("limit", "How many at most: 1 to 100, else 20.")];
const OLDER: &[(&str, &str)] = &[
    ("before", "Go on here: `cursor` of the last one."),
    ("limit", "How many at most: 1 to 100, else 20."),
];
const SEARCH: &[(&str, &str)] = &[
    ("q", "Words that must all be there, \"phrases\", #tags."),
    ("from", "Go on here: `next` of the page before."),
    ("limit", "How many at most: 1 to 100, else 20."),
];

const ONCE: &[(&str, &str)] = &[(
    "Idempotency-Key",
    "A word of one's own choice: a repeated call with the same one publishes nothing again.",
)];
const UNCHANGED: &[(&str, &str)] = &[(
    "If-Match",
    "The `ETag` with which the item was read: nothing is done where it is another by now.",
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
            "What those whom the home follows have posted, and the own posts, newest first.",
            Some("page"),
            read::timeline,
        ),
        PAGE,
    ),
    route(
        ("GET", "/items/{account}/{id}"),
        "An item.",
        Some("item"),
        read::item,
    ),
    route(
        ("GET", "/items/{account}/{id}/thread"),
        "The thread in which an item stands, as far as it is known here.",
        Some("thread"),
        read::thread,
    ),
    route(
        ("GET", "/accounts/{account}"),
        "Somebody's profile, with whom they follow; an empty one where nothing of them is here.",
        Some("profile"),
        read::profile,
    ),
    asking(
        route(
            ("GET", "/accounts/{account}/items"),
            "What somebody has posted, newest first.",
            Some("page"),
            read::items,
        ),
        PAGE,
    ),
    asking(
        route(
            ("GET", "/search"),
            "Posts by their words, newest first.",
            Some("page"),
            read::search,
        ),
        SEARCH,
    ),
    asking(
        route(
            ("GET", "/notifications"),
            "What concerns the own account, newest first.",
            Some("notifications"),
            read::notifications,
        ),
        OLDER,
    ),
    route(
        ("POST", "/notifications/read"),
        "Marks all notifications as read.",
        None,
        write::read_notifications,
    ),
    route(
        ("GET", "/follows"),
        "Whom the home follows.",
        Some("follows"),
        read::follows,
    ),
    taking(
        route(
            ("POST", "/follows"),
            "Follows whoever is named as people name them: by an address, a link, or a page or feed of the \
             web.",
            Some("followed"),
            write::follow_named,
        ),
        "named",
    ),
    taking(
        route(
            ("PUT", "/follows/{account}"),
            "Follows somebody by their address, or changes how.",
            None,
            write::follow,
        ),
        "wish",
    ),
    route(
        ("DELETE", "/follows/{account}"),
        "Follows somebody no longer, and forgets what was kept of them.",
        None,
        write::unfollow,
    ),
    route(
        ("POST", "/follows/{account}/retry"),
        "Searches for a followed account again now; `GET /follows` shows what was tried.",
        None,
        write::retry_follow,
    ),
    heeding(
        taking(
            route(
                ("POST", "/items"),
                "Publishes an item.",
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
                "Publishes a new version of an own item; what is left out stays.",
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
            "Deletes an own item.",
            None,
            write::delete,
        ),
        UNCHANGED,
    ),
    heeding(
        taking(
            route(
                ("PATCH", "/profile"),
                "Changes the own profile (`GET /me`); what is left out stays, and what is null goes.",
                Some("profile"),
                personal::edit,
            ),
            "profile_change",
        ),
        UNCHANGED,
    ),
    route(
        ("GET", "/me"),
        "The own profile.",
        Some("profile"),
        personal::profile,
    ),
    asking(
        route(
            ("GET", "/bookmarks"),
            "Posts to come back to, the latest mark first.",
            Some("page"),
            personal::bookmarks,
        ),
        PAGE,
    ),
    route(
        ("PUT", "/bookmarks/{account}/{id}"),
        "Marks a post to come back to.",
        None,
        personal::bookmark,
    ),
    route(
        ("DELETE", "/bookmarks/{account}/{id}"),
        "Takes the mark away.",
        None,
        personal::unmark,
    ),
    route(
        ("GET", "/muted"),
        "What is not to be shown: accounts, words, threads, posts.",
        Some("muted"),
        personal::silences,
    ),
    taking(
        route(
            ("POST", "/muted"),
            "Shows something no longer, for good or until an instant.",
            None,
            personal::silence,
        ),
        "silence",
    ),
    taking(
        route(
            ("POST", "/muted/end"),
            "Shows it again.",
            None,
            personal::unsilence,
        ),
        "silence",
    ),
    route(
        ("GET", "/moderation"),
        "Who is blocked, whose moderation lists count, and what these hide and why. Pages of items hold what \
         is hidden or muted, too: each program folds it or leaves it out as it likes.",
        Some("moderation"),
        people::moderated,
    ),
    taking(
        route(
            ("PATCH", "/moderation/{account}"),
            "Blocks somebody, subscribes to their list, shows them in spite of lists, or puts them on the own \
             list; or no longer. What is left out stays.",
            None,
            people::treat,
        ),
        "treatment",
    ),
    asking(
        route(
            ("GET", "/suggestions"),
            "Whom those follow whom the home follows, the most followed first.",
            Some("suggestions"),
            people::suggestions,
        ),
        LIMIT,
    ),
    route(
        ("GET", "/accounts/{account}/followers"),
        "Who follows somebody in public, as far as it is seen from here.",
        Some("followers"),
        people::followers,
    ),
    route(
        ("GET", "/lists"),
        "The lists on which those who are followed are put together.",
        Some("lists"),
        personal::all_lists,
    ),
    taking(
        route(
            ("PUT", "/lists"),
            "Says who is on a list; with nobody on it, it ends.",
            None,
            personal::put_list,
        ),
        "list",
    ),
    route(
        ("GET", "/devices"),
        "The devices that may publish, or might.",
        Some("device-list"),
        personal::all_devices,
    ),
    route(
        ("GET", "/network"),
        "How the node is doing: where it is reached, whom it is connected with, what came from where.",
        Some("network"),
        personal::network,
    ),
    route(
        ("GET", "/invite"),
        "The link that a friend follows this account with, and whether it works outside the local network.",
        Some("invite"),
        personal::invite,
    ),
];

/// The API of a home.
pub(crate) fn router(place: Arc<Place>) -> Router {
    let mut router = Router::new()
        .route("/openapi.json", get(describe::openapi))
        .route("/", get(describe::page))
        .route("/events", get(events))
        .route(FILE, get(file))
        .merge(uploads::router());
    for route in ROUTES {
        let filter = MethodFilter::try_from(method(route)).unwrap_or(MethodFilter::GET);
        let handler = move |State(place): State<Arc<Place>>,
                            path: RawPathParams,
                            Query(query): Query<BTreeMap<String, String>>,
                            headers: HeaderMap,
                            body: Bytes| {
            let path = path
                .iter()
                .map(|(name, value)| (name.to_owned(), value.to_owned()));
            let asked = Asked {
                place,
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
        .layer(middleware::from_fn_with_state(Arc::clone(&place), door))
        .with_state(place)
}

fn method(route: &Route) -> Method {
    route.method.parse().unwrap_or(Method::GET)
}

async fn file(
    State(place): State<Arc<Place>>,
    Path((account, year, month, name)): Path<(String, String, String, String)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    let path = format!("media/{year}/{month}/{name}");
    let given = files::give(&place, (&account, path), &parts).await;
    match given.status() {
        StatusCode::NOT_FOUND => Problem::absent().response(),
        _ => given,
    }
}

async fn events(State(place): State<Arc<Place>>, headers: HeaderMap) -> Response {
    let shown = headers.get(AUTHORIZATION).cloned();
    let happened = place.around.happened().cloned();
    live::events(happened.as_ref(), None, move || {
        let shown = shown.as_ref().and_then(|value| value.to_str().ok());
        shown.is_none_or(|shown| tokens::is_known(&place, shown))
    })
}

/// Programs show a token; pages of the app show what they always show.
async fn door(State(place): State<Arc<Place>>, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let token = parts.headers.get(AUTHORIZATION);
    let let_in = match token.and_then(|value| value.to_str().ok()) {
        Some(value) => tokens::allows(&place, &parts, value),
        None => place.door.check_program(&parts).map_err(Problem::from),
    };
    safe(match let_in {
        Ok(()) => answer::explained(next.run(Request::from_parts(parts, body)).await).await,
        Err(problem) => problem.response(),
    })
}
