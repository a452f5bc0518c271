//! The client behind a real HTTP proxy: tinyproxy.

use std::{
    fs,
    net::SocketAddr,
    process::{Child, Command, Stdio},
    sync::Arc,
    time::Duration,
};

use axum::{Router, http::HeaderMap, routing::get};
use ourspace_http::{
    HttpError,
    client::{Ask, Client, Limits, Proxies},
};
use ourspace_protocol::seams::Net;
use tokio::net::TcpStream;
use url::Url;

use crate::support::{Authority, Village, hear, listener};

struct Tinyproxy(Child, SocketAddr);

impl Tinyproxy {
    /// It needs a password, and leaves the names to `upstream`, so it resolves none.
    async fn start(folder: &std::path::Path, upstream: SocketAddr) -> Self {
        let at = listener().await.local_addr().unwrap();
        let config = format!(
            "Port {}\nListen 127.0.0.1\nBasicAuth ada s3cret\nUpstream http {upstream}\n",
            at.port()
        );
        fs::write(folder.join("config"), config).unwrap();
        let mut command = Command::new("tinyproxy");
        command.args(["-d", "-c"]).arg(folder.join("config"));
        let proxy = Self(command.stdout(Stdio::null()).spawn().unwrap(), at);
        for _ in 0..200 {
            if TcpStream::connect(at).await.is_ok() {
                break;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        proxy
    }
}

impl Drop for Tinyproxy {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

async fn text(client: &Client, url: &str) -> Result<String, HttpError> {
    let url = Url::parse(url).unwrap();
    let answer = client.get(Ask::new(&url, Limits::bytes(1000))).await?;
    Ok(String::from_utf8(answer.body.whole().await?).unwrap())
}

/// The internet behind the proxy: tunnels end at `tls`, and plain requests get their first line.
async fn internet(village: &Village, tls: SocketAddr) -> SocketAddr {
    use tokio::io::AsyncWriteExt as _;
    let serve = move |mut stream: TcpStream| async move {
        let head = hear(&mut stream).await;
        let line = head.lines().next().unwrap();
        if line.starts_with("CONNECT safe.example:443 ") {
            stream.write_all(b"HTTP/1.0 200 OK\r\n\r\n").await.unwrap();
            let mut server = TcpStream::connect(tls).await.unwrap();
            tokio::io::copy_bidirectional(&mut stream, &mut server)
                .await
                .ok();
        } else {
            let reply = format!(
                "HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n{line}",
                line.len()
            );
            stream.write_all(reply.as_bytes()).await.unwrap();
        }
    };
    village.act("upstream.example", serve).await
}

#[tokio::test]
async fn requests_go_through_the_proxy_unless_it_excepts_them() {
    let outside = Village::new();
    let office = Village::new();
    let page = async |headers: HeaderMap| {
        assert!(!headers.contains_key("proxy-authorization"));
        "tunnelled"
    };
    let server = outside
        .serve("plain.example", Router::new().route("/", get(page)))
        .await;
    let authority = Authority::new("safe.example");
    let tls = authority.guard(&outside, "safe.example", server).await;
    office
        .serve(
            "wiki.example",
            Router::new().route("/", get(async || "direct")),
        )
        .await;
    let folder = tempfile::tempdir().unwrap();
    let proxy = Tinyproxy::start(folder.path(), internet(&outside, tls).await).await;
    let client = |login: &str| {
        let net = Arc::clone(&office) as Arc<dyn Net>;
        let proxies = Proxies::all(&format!("http://{login}{}", proxy.1), "wiki.example");
        assert!(!format!("{proxies:?}").contains("s3cret"));
        let client = Client::new(net, std::slice::from_ref(&authority.root));
        client.unwrap().with_proxies(Some(proxies))
    };
    let known = client("ada:s3cret@");
    assert_eq!(
        text(&known, "https://safe.example/").await.unwrap(),
        "tunnelled"
    );
    let line = text(&known, "http://plain.example/a?b").await.unwrap();
    assert!(
        line.starts_with("GET http://plain.example") && line.contains("/a?b "),
        "{line}"
    );
    assert_eq!(
        text(&known, "http://wiki.example/").await.unwrap(),
        "direct"
    );
    // A proxy is no way into the private network.
    let private = text(&known, &format!("http://{server}/"))
        .await
        .unwrap_err();
    assert!(private.to_string().contains("private"), "{private}");
    let refused = text(&client(""), "https://safe.example/")
        .await
        .unwrap_err();
    assert!(
        refused.to_string().contains("user name and password"),
        "{refused}"
    );
}
