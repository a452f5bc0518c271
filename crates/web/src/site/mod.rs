//! Serves the user's feed as a read-only static site.
//!
//! The local server never serves mirrored feeds, because that would reveal to every program on this
//! machine whom the user follows. If the user enables the public server, anyone can read the site,
//! and also publicly pinned feeds and blocks, as from an IPFS gateway.
//!
//! The feed's tree is rendered from the store on request, so a new post appears immediately. Media
//! is streamed from the store in chunks. The record and the blocks are served alongside the tree,
//! as in an exported site (`spec/07-static-site.md`). Only GET and HEAD are accepted.
//!
//! The site has its own port and ignores the app's cookie. It also serves the website
//! (`node::blog::website`), and a page whose scripts (`assets/reader`) verify the signature, the
//! grant and every block before showing a post.

pub(crate) mod community;
mod kinds;
pub(crate) mod mirror;
mod pay;
mod reader;
pub(crate) mod reply;
mod stream;

use std::sync::Arc;

use axum::{
    Router,
    body::Bytes,
    extract::{Request, State},
    http::{header::HOST, request::Parts},
    response::Response,
};
pub(crate) use ourspace_node::api::{Content, FindError, Found, Resource};
use ourspace_node::{
    Home, HomeError,
    api::{PodcastFiles, PublicFiles, WebsiteFiles},
    blog::website::FEED,
    publishing::site::BaseUrl,
    sync::mirror::Served,
};
use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::account::Account;

use crate::{auth::Hosts, i18n::Locale};
pub(crate) use kinds::kind;
use reader::READER;
pub(crate) use reply::found;
pub use reply::media_file;

/// Browsers ask for it beside any page; it is not part of the feed.
static ICON: &[u8] = include_bytes!("../../assets/favicon.ico");

/// A data directory's feed, served as a site.
#[derive(Debug)]
pub struct Site(pub(crate) PublicFiles, PodcastFiles, WebsiteFiles);

impl Site {
    /// Creates the site for `home`, which may be read-only, and the blocks that it serves to peers.
    ///
    /// # Errors
    /// [`HomeError::NoAccount`].
    pub fn new(home: Arc<Home>, served: Arc<Served>) -> Result<Self, HomeError> {
        Ok(Self(
            PublicFiles::new(home, served)?,
            PodcastFiles::default(),
            WebsiteFiles::default(),
        ))
    }

    /// The data directory.
    #[must_use]
    pub fn home(&self) -> &Arc<Home> {
        self.0.home()
    }

    /// The feed's account.
    #[must_use]
    pub fn account(&self) -> Account {
        self.0.account()
    }

    /// A router that accepts requests for `hosts`.
    pub fn router(self: Arc<Self>, hosts: Hosts) -> Router {
        Router::new()
            .fallback(answer)
            .with_state((self, Arc::new(hosts)))
    }

    /// Finds an image, audio or video file in any account's feed, for display in the app.
    pub(crate) fn media(&self, account: Account, path: &str) -> Result<Found, FindError> {
        self.0.media(account, path)
    }

    /// Like `find`, with the reader's answer to a `query` for a payment.
    pub(crate) fn find_with(
        &self,
        path: &str,
        query: &str,
        words: Locale,
        public: bool,
    ) -> Result<Found, FindError> {
        match path.strip_prefix(READER) {
            Some(pay::FILE) => Ok(Found::in_memory(path, pay::answer(&self.0, query, words))),
            _ => self.find(path, public),
        }
    }

    /// A file of the verifying reader, the icon, or a file of a feed.
    fn find(&self, path: &str, public: bool) -> Result<Found, FindError> {
        if let Some((name, bytes)) = path.strip_prefix(READER).and_then(reader::part) {
            return Ok(Found::in_memory(&format!("{READER}{name}"), bytes));
        }
        match path {
            "favicon.ico" => Ok(Found::in_memory(path, Bytes::from_static(ICON))),
            _ => self.with_website(path, public),
        }
    }

    /// A file of the website, or of the tree. The website has the home page and the unused paths.
    fn with_website(&self, path: &str, public: bool) -> Result<Found, FindError> {
        if let Some(inner) = path.strip_prefix(FEED) {
            return self.0.find(inner, public);
        }
        let found = self.0.find(path, public)?;
        if !path.is_empty() && !matches!(found, Found::Nothing) {
            return Ok(found);
        }
        Ok(self.2.find(self.home(), path, false)?.unwrap_or(found))
    }

    /// A page or a media file of the website, even if it is not set up.
    pub(crate) fn preview(&self, path: &str) -> Result<Option<Found>, FindError> {
        match path
            .strip_prefix(FEED)
            .filter(|inner| inner.starts_with("media/"))
        {
            Some(media) => self.media(self.account(), media).map(Some),
            None => self.2.find(self.home(), path, true),
        }
    }
}

/// The origin under which the client has reached this server, perhaps through a reverse proxy.
fn origin(request: &Parts) -> Option<String> {
    let host = request.headers.get(HOST)?.to_str().ok()?;
    let is_secure = request
        .headers
        .get("x-forwarded-proto")
        .is_some_and(|scheme| scheme == "https");
    let scheme = if is_secure { "https" } else { "http" };
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.:[]".contains(c);
    host.chars()
        .all(is_plain)
        .then(|| format!("{scheme}://{host}"))
}

fn base(request: &Parts) -> Option<BaseUrl> {
    BaseUrl::new(&format!("{}/", origin(request)?)).ok()
}

async fn answer(
    State((site, hosts)): State<(Arc<Site>, Arc<Hosts>)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    if !hosts.allow(&parts) {
        return reply::misdirected();
    }
    if !matches!(parts.method.as_str(), "GET" | "HEAD") {
        return reply::method_not_allowed();
    }
    let path = parts.uri.path().trim_start_matches('/').to_owned();
    let query = parts.uri.query().unwrap_or_default().to_owned();
    let words = Locale::wanted(&parts.headers);
    let openly = hosts.are_any();
    let podcast = PodcastFiles::has(&path).then(|| base(&parts)).flatten();
    let origin = path
        .starts_with(community::PREFIX)
        .then(|| origin(&parts))
        .flatten();
    // Rendering and reading are blocking operations.
    let found = spawn_blocking(move || match podcast {
        _ if path.is_empty() && site.home().is_mirror_only()? => {
            let page = mirror::front(site.home(), words, None)?;
            Ok(Found::in_memory("index.html", page.into()))
        }
        _ if path == "join" && site.home().is_mirror_only()? => Ok(mirror::join(words, Vec::new())),
        // This server has no clock, and leaves expiry to the link's ticket.
        _ if let Some(id) = path.strip_prefix("join/")
            && site.home().is_mirror_only()? =>
        {
            mirror::preview(site.home(), id, 0)
        }
        _ if let Some((path, origin)) = path.strip_prefix(community::PREFIX).zip(origin)
            && site.home().is_mirror_only()? =>
        {
            community::find(site.home(), &origin, path, words, 0)
        }
        Some(base) => site.1.find((site.home(), site.account()), &path, &base),
        None => site.find_with(&path, &query, words, openly),
    })
    .await;
    match found {
        Ok(Ok(found)) if openly => reply::open(reply::found(&parts, found)),
        Ok(Ok(found)) => reply::found(&parts, found),
        Ok(Err(error)) => {
            tracing::error!(%error, path = parts.uri.path(), "could not serve a request");
            reply::failed()
        }
        Err(error) => {
            tracing::error!(%error, path = parts.uri.path(), "could not serve a request");
            reply::failed()
        }
    }
}
