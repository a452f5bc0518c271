//! The responses of Bluesky and Mastodon servers and of Nostr relays.

use std::sync::Arc;

use ourspace_protocol::{
    foreign::{Network, PersonRef, PostRef},
    seams::{
        BoxFuture, WebError,
        api_client::{ApiClient, Request, Response, WebSocket},
        social::{Call, History, Query, Session, SocialError, Version},
    },
};
use ourspace_social::{Config, adapter};

const SERVER: &str = "https://a.example";

/// Answers every request with the same bytes, and sends their lines over a WebSocket.
struct Server(Vec<u8>);
struct Socket(Vec<String>);

impl ApiClient for Server {
    fn request<'a>(&'a self, _: &'a Request) -> BoxFuture<'a, Result<Response, WebError>> {
        Box::pin(async {
            Ok(Response {
                status: 200,
                retry_after: None,
                link: String::from_utf8_lossy(&self.0).into(),
                body: self.0.clone(),
            })
        })
    }

    fn websocket<'a>(
        &'a self,
        _: &'a str,
        _: bool,
    ) -> BoxFuture<'a, Result<Box<dyn WebSocket>, WebError>> {
        let lines = String::from_utf8_lossy(&self.0)
            .lines()
            .rev()
            .map(str::to_owned)
            .collect();
        Box::pin(async { Ok(Box::new(Socket(lines)) as _) })
    }
}

impl WebSocket for Socket {
    fn send(&mut self, _: String) -> BoxFuture<'_, bool> {
        Box::pin(async { true })
    }

    fn receive(&mut self) -> BoxFuture<'_, Option<String>> {
        Box::pin(async { self.0.pop() })
    }
}

struct NoHistory;

impl History for NoHistory {
    fn versions(&self, _: &str, _: u32) -> Result<Vec<Version>, SocialError> {
        Ok(Vec::new())
    }

    fn keep(&self, _: &str, _: &Version) -> Result<(), SocialError> {
        Ok(())
    }
}

/// Reads the bytes as the response to every query on every network. None changes who is signed in.
pub fn response(bytes: &[u8]) {
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build()
    else {
        return;
    };
    let social = adapter(Arc::new(Server(bytes.to_vec())), Config::default());
    let user = PersonRef {
        id: "1".repeat(64),
        ..PersonRef::default()
    };
    let post = PostRef {
        id: format!("{SERVER}/api/v1/statuses/1"),
        ..PostRef::default()
    };
    let name = String::from_utf8_lossy(bytes);
    let queries = [
        Query::Home {
            follows: &[],
            since: 0,
            cursor: None,
        },
        Query::Notifications,
        Query::Preferences,
        Query::Follows(None),
        Query::Thread(&post),
        Query::Lookup("ada@a.example"),
        Query::Lookup(&name),
    ];
    for network in [Network::Bluesky, Network::Mastodon, Network::Nostr] {
        let mut session = Session {
            user: user.clone(),
            token: "token".to_owned(),
            servers: vec![SERVER.to_owned()],
            ..Session::default()
        };
        for query in queries {
            let call = Call {
                network,
                session: &mut session,
                now: 1_800_000_000_000,
                trusted: &[],
                is_cached: &|_| false,
            };
            let scoped = social.scoped(&NoHistory, false);
            let social = scoped.as_deref().unwrap_or(&*social);
            drop(runtime.block_on(social.read(call, query)));
            assert_eq!(session.user.id, user.id);
        }
    }
}
