//! Tests the client against well-behaved servers.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::{
    Router,
    extract::Request,
    http::{HeaderMap, StatusCode, header},
    response::{IntoResponse as _, Redirect},
    routing::get,
};
use ourspace_http::{
    HttpError,
    client::{Answer, Ask, Client, Limits, Validators},
};
use url::Url;

use crate::support::{Authority, Village};

fn url(text: &str) -> Url {
    Url::parse(text).unwrap()
}

async fn ask(client: &Client, text: &str) -> Result<Answer, HttpError> {
    client.get(Ask::new(&url(text), Limits::bytes(1000))).await
}

async fn text(client: &Client, address: &str) -> String {
    let answer = ask(client, address).await.unwrap();
    String::from_utf8(answer.body.whole().await.unwrap()).unwrap()
}

#[tokio::test]
async fn requests_send_no_identifying_headers() {
    let village = Village::new();
    let echo = async |request: Request| {
        let mut names: Vec<String> = request.headers().keys().map(ToString::to_string).collect();
        names.sort();
        let agent = request.headers()[header::USER_AGENT].to_str().unwrap();
        let message = format!("{} {agent} {}", request.uri(), names.join(" "));
        ([(header::SET_COOKIE, "id=7")], message)
    };
    let start = async || Redirect::to("/echo?a=b");
    let router = Router::new()
        .route("/", get(start))
        .route("/echo", get(echo));
    village.serve("a.example", router).await;
    let client = village.client();
    let version = env!("CARGO_PKG_VERSION");
    let expected = format!("/echo?a=b OurSpace/{version} accept accept-encoding host user-agent");
    assert_eq!(text(&client, "http://a.example/#part").await, expected);
    assert_eq!(text(&client, "http://a.example/").await, expected);
}

#[tokio::test]
async fn conditional_request_returns_not_modified() {
    let village = Village::new();
    let page = async |headers: HeaderMap| {
        let same = headers
            .get(header::IF_NONE_MATCH)
            .is_some_and(|tag| tag == "\"v1\"");
        let tag = [(header::ETAG, "\"v1\""), (header::LAST_MODIFIED, "then")];
        match same && headers[header::IF_MODIFIED_SINCE] == "then" {
            true => (StatusCode::NOT_MODIFIED, tag, ""),
            false => (StatusCode::OK, tag, "page"),
        }
    };
    village
        .serve("a.example", Router::new().route("/", get(page)))
        .await;
    let client = village.client();
    let address = url("http://a.example/");
    let first = ask(&client, "http://a.example/").await.unwrap();
    let known = first.head.validators.clone();
    let wanted = Validators {
        etag: Some("\"v1\"".to_owned()),
        last_modified: Some("then".to_owned()),
    };
    assert_eq!(known, wanted);
    assert_eq!(first.body.whole().await.unwrap(), b"page");
    let again = Ask {
        known,
        ..Ask::new(&address, Limits::bytes(0))
    };
    let again = client.get(again).await.unwrap();
    assert_eq!(again.head.status, 304);
    assert!(again.body.whole().await.unwrap().is_empty());
    assert_eq!(village.dialled(), 1, "the connection was kept");
}

#[tokio::test]
async fn pool_reuses_at_most_four_connections_per_host() {
    let village = Village::new();
    let now = Arc::new(AtomicUsize::new(0));
    let most = Arc::new(AtomicUsize::new(0));
    let counted = Arc::clone(&most);
    let slow = async move || {
        counted.fetch_max(now.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
        tokio::time::sleep(Duration::from_millis(20)).await;
        now.fetch_sub(1, Ordering::SeqCst);
        "done"
    };
    village
        .serve("a.example", Router::new().route("/", get(slow)))
        .await;
    let client = village.client();
    let mut requests = tokio::task::JoinSet::new();
    for _ in 0..24 {
        let client = client.clone();
        requests.spawn(async move { text(&client, "http://a.example/").await });
    }
    while let Some(said) = requests.join_next().await {
        assert_eq!(said.unwrap(), "done");
    }
    assert_eq!(most.load(Ordering::SeqCst), 4);
    assert_eq!(village.dialled(), 4);
}

#[tokio::test]
async fn client_reconnects_after_server_closes_connection() {
    let village = Village::new();
    village
        .say(
            "a.example",
            "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi",
        )
        .await;
    let client = village.client();
    for _ in 0..5 {
        assert_eq!(text(&client, "http://a.example/").await, "hi");
    }
    assert_eq!(village.dialled(), 5);
}

#[tokio::test]
async fn tls_requires_trusted_ca_and_matching_hostname() {
    let village = Village::new();
    let router = Router::new().route("/", get(async || "secret"));
    let server = village.serve("plain.example", router).await;
    let authority = Authority::new("safe.example");
    authority.guard(&village, "safe.example", server).await;
    authority.guard(&village, "other.example", server).await;
    let net = Arc::clone(&village) as Arc<dyn ourspace_protocol::seams::Net>;
    let client = Client::new(net, std::slice::from_ref(&authority.root)).unwrap();
    assert_eq!(text(&client, "https://safe.example/").await, "secret");
    // A hostname mismatch, then an unknown CA.
    for (client, address) in [
        (&client, "https://other.example/"),
        (&village.client(), "https://safe.example/"),
    ] {
        let error = ask(client, address).await.unwrap_err();
        assert!(matches!(error, HttpError::Connect { .. }), "{error}");
        assert!(error.to_string().contains("certificate"), "{error}");
    }
}

#[tokio::test]
async fn redirects_are_followed_and_permanent_moves_reported() {
    let village = Village::new();
    let router = Router::new()
        .route(
            "/for-ever",
            get(async || Redirect::permanent("http://b.example/x/old")),
        )
        .route("/for-now", get(async || Redirect::temporary("/for-ever")));
    village.serve("a.example", router).await;
    let moved = (StatusCode::MOVED_PERMANENTLY, [(header::LOCATION, "new")]);
    let router = Router::new()
        .route("/x/old", get(async move || moved.into_response()))
        .route("/x/new", get(async || "here"));
    village.serve("b.example", router).await;
    let client = village.client();
    let new = url("http://b.example/x/new");
    let answer = ask(&client, "http://a.example/for-ever").await.unwrap();
    assert_eq!(
        (answer.head.url, answer.head.moved),
        (new.clone(), Some(new.clone()))
    );
    let answer = ask(&client, "http://a.example/for-now").await.unwrap();
    assert_eq!((answer.head.url, answer.head.moved), (new, None));
}

#[tokio::test]
async fn twenty_redirects_and_locations_of_8_kib_are_followed() {
    let village = Village::new();
    let hop = async |axum::extract::Path(left): axum::extract::Path<u32>| match left {
        0 => "arrived".into_response(),
        _ => Redirect::to(&format!("/hop/{}", left - 1)).into_response(),
    };
    let signed = async |axum::extract::Path(bytes): axum::extract::Path<usize>| {
        Redirect::to(&format!("{:x<bytes$}", "/hop/0?signature="))
    };
    let router = Router::new()
        .route("/hop/{left}", get(hop))
        .route("/signed/{bytes}", get(signed));
    village.serve("a.example", router).await;
    let client = village.client();
    for path in ["hop/20", "signed/8192"] {
        let answer = ask(&client, &format!("http://a.example/{path}")).await;
        assert_eq!(answer.unwrap().body.whole().await.unwrap(), b"arrived");
    }
    for (path, why) in [("hop/21", "too many redirects"), ("signed/8193", "8 KiB")] {
        let error = ask(&client, &format!("http://a.example/{path}")).await;
        let error = error.unwrap_err().to_string();
        assert!(error.contains(why), "{path}: {error}");
    }
}

#[tokio::test]
async fn unsafe_or_invalid_redirects_are_rejected() {
    let village = Village::new();
    let inside = village
        .serve(
            "x.example",
            Router::new().route("/", get(async || "private")),
        )
        .await;
    let inside = format!("http://{inside}/");
    let to_inside = inside.clone();
    let router = Router::new()
        .route("/loop", get(async || Redirect::to("/loop")))
        .route("/none", get(async || StatusCode::FOUND))
        .route("/mail", get(async || Redirect::to("http://b.example:25/")))
        .route("/file", get(async || Redirect::to("file:///etc/passwd")))
        .route("/inside", get(async move || Redirect::to(&to_inside)));
    let plain = village.serve("a.example", router).await;
    let client = village.client();
    for (path, what) in [
        ("loop", "too many redirects"),
        ("none", "the redirect has no location"),
        ("mail", "reserved for another protocol"),
        ("file", "only http and https"),
        ("inside", "private network"),
    ] {
        let error = ask(&client, &format!("http://a.example/{path}"))
            .await
            .unwrap_err();
        assert!(error.to_string().contains(what), "{path}: {error}");
    }
    // Private network access does not carry over a redirect to another host.
    let direct = url(&inside);
    let allowed = |url| Ask {
        private: true,
        ..Ask::new(url, Limits::bytes(99))
    };
    let answer = client.get(allowed(&direct)).await.unwrap();
    assert_eq!(answer.body.whole().await.unwrap(), b"private");
    let sent = client.get(allowed(&url("http://a.example/inside"))).await;
    assert!(matches!(sent, Err(HttpError::Private(_))));
    let strange = ask(&client, &inside).await;
    assert!(
        matches!(strange, Err(HttpError::Private(_))),
        "an idle connection was used"
    );
    // A downgrade from HTTPS to HTTP.
    let authority = Authority::new("safe.example");
    authority.guard(&village, "safe.example", plain).await;
    let net = Arc::clone(&village) as Arc<dyn ourspace_protocol::seams::Net>;
    let client = Client::new(net, std::slice::from_ref(&authority.root)).unwrap();
    let error = ask(&client, "https://safe.example/mail").await.unwrap_err();
    assert!(error.to_string().contains("from HTTPS to HTTP"), "{error}");
}

#[tokio::test]
async fn retry_after_pauses_requests_to_that_host_only() {
    let village = Village::new();
    let busy = async || (StatusCode::TOO_MANY_REQUESTS, [(header::RETRY_AFTER, "90")]);
    village
        .serve("a.example", Router::new().route("/", get(busy)))
        .await;
    village
        .serve("b.example", Router::new().route("/", get(async || "fine")))
        .await;
    let client = village.client();
    let first = ask(&client, "http://a.example/").await.unwrap();
    assert_eq!(first.head.status, 429);
    assert_eq!(first.head.retry_after, Some(Duration::from_secs(90)));
    let Err(HttpError::Later { wait, .. }) = ask(&client, "http://a.example/x").await else {
        panic!("it was asked again");
    };
    assert!(wait > Duration::from_secs(80) && wait <= Duration::from_secs(90));
    assert_eq!(text(&client, "http://b.example/").await, "fine");
    assert_eq!(village.dialled(), 2);
}

#[tokio::test]
async fn a_login_in_the_url_goes_to_its_host_alone() {
    let village = Village::new();
    let echo = async |headers: HeaderMap| format!("{:?}", headers.get(header::AUTHORIZATION));
    let router = Router::new()
        .route("/", get(echo))
        .route("/here", get(async || Redirect::to("/")))
        .route("/away", get(async || Redirect::to("http://b.example/")));
    village.serve("a.example", router.clone()).await;
    village.serve("b.example", router).await;
    let client = village.client();
    let at = |path: &str| format!("http://ada:p%40ss@a.example/{path}");
    for path in ["", "here"] {
        assert_eq!(
            text(&client, &at(path)).await,
            "Some(\"Basic YWRhOnBAc3M=\")"
        );
    }
    assert_eq!(text(&client, &at("away")).await, "None");
    let error = ask(&client, "http://ada:p%40ss@c.example/")
        .await
        .unwrap_err();
    assert!(
        !format!("{error} {error:?}").contains("p%40ss"),
        "{error:?}"
    );
}
