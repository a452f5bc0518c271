//! What a mirror serves over HTTPS.
//!
//! All users share its origin. That is safe because it has no cookies and no logins, every page and script is
//! ours, and a user's CSS is linked only from their own pages and can load nothing from other hosts.

mod ask;
mod form;
mod report;

use std::{net::IpAddr, path::PathBuf, sync::Arc};

use axum::{
    extract::Request,
    http::{HeaderValue, Method, StatusCode, header::VARY, request::Parts},
    response::Response,
};
use ourspace_node::api::{FindError, Found, HostedPage, HostedSites, Invitations, Node};
use ourspace_platform::task::spawn_blocking;
use tokio::sync::Semaphore;

use self::{ask::JoinRequests, report::Reports};
use crate::{
    i18n::Locale,
    site::{Site, community, mirror, reply},
};

/// The most requests that read the store at a time. The others wait in order; cached pages do not wait.
const RENDERERS: usize = 4;

/// The pages of a mirror with a domain name.
pub struct MirrorSite {
    node: Arc<Node>,
    feeds: Arc<Site>,
    sites: HostedSites,
    /// Its name, with the port if that is unusual.
    host: String,
    reports: Reports,
    requests: JoinRequests,
    renderers: Arc<Semaphore>,
}

impl std::fmt::Debug for MirrorSite {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("MirrorSite")
    }
}

impl MirrorSite {
    /// Creates the site at `origin`. `downloads` is the folder with the packages that it offers.
    #[must_use]
    pub fn new(
        node: Arc<Node>,
        feeds: Arc<Site>,
        origin: String,
        downloads: Option<PathBuf>,
    ) -> Self {
        Self {
            reports: Reports::new(Arc::clone(&node), &origin),
            requests: JoinRequests::new(Arc::clone(&node)),
            host: origin.trim_start_matches("https://").to_owned(),
            sites: HostedSites::new(Arc::clone(&node), origin, downloads),
            node,
            feeds,
            renderers: Arc::new(Semaphore::new(RENDERERS)),
        }
    }

    /// Answers a client's request.
    pub async fn respond(self: &Arc<Self>, request: Request, client: IpAddr) -> Response {
        if request.uri().path() == "/report" {
            return Box::pin(self.reports.respond(request, client)).await;
        }
        if request
            .uri()
            .path()
            .strip_prefix(ask::PATH)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        {
            return Box::pin(self.requests.respond(request, client)).await;
        }
        let (request, _) = request.into_parts();
        if !matches!(request.method, Method::GET | Method::HEAD) {
            return reply::method_not_allowed();
        }
        if let Some(found) = request
            .uri
            .path()
            .strip_prefix("/@")
            .and_then(|path| self.sites.cached(path))
        {
            return reply::open(self.reply(&request, found));
        }
        let permit = Arc::clone(&self.renderers).acquire_owned().await;
        let site = Arc::clone(self);
        let rendered = spawn_blocking(move || {
            let _permit = permit;
            site.render(&request).inspect_err(|error| tracing::error!(%error, path = request.uri.path(), "could not serve a request")).ok()
        });
        rendered
            .await
            .ok()
            .flatten()
            .map_or_else(reply::failed, reply::open)
    }

    fn render(&self, request: &Parts) -> Result<Response, FindError> {
        let words = Locale::wanted(&request.headers);
        let found = match request.uri.path().trim_start_matches('/') {
            "" => {
                let page = mirror::front(self.node.home(), words, Some(self.sites.downloads()))?;
                return Ok(reply::form(StatusCode::OK, page));
            }
            // A browser keeps the fragment, with the link's secret, across a redirect.
            "join" => match self.node.mirror().browser_app() {
                Some(app) => return Ok(reply::redirect(&format!("{app}?mirror={}", self.host))),
                None => mirror::join(words, self.sites.downloads()),
            },
            path if let Some(link) = repaired_join(path) => return Ok(reply::redirect(&link)),
            path if let Some(id) = path.strip_prefix("join/") => {
                mirror::preview(self.node.home(), id, self.node.now())?
            }
            // Error pages link to this style sheet.
            "feed.css" => return Ok(reply::redirect("/.well-known/ourspace/reader/reader.css")),
            path if let Some(file) = path
                .strip_prefix("downloads/")
                .and_then(|name| self.sites.download(name)) =>
            {
                let modified = file
                    .metadata()
                    .and_then(|file| file.modified())
                    .ok()
                    .and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
                return Ok(reply::media_file(
                    request,
                    &modified.unwrap_or_default().as_nanos().to_string(),
                    (file, "bin"),
                ));
            }
            // Some editors encode the `@` of a link.
            path if let Some(rest) = path.strip_prefix("%40") => {
                return Ok(reply::redirect(&format!("/@{rest}")));
            }
            // The operator's switch covers both servers.
            path if !path.starts_with(".well-known/ourspace/reader/")
                && !self.node.public_server().is_ok_and(|server| server.enabled) =>
            {
                Found::Nothing
            }
            path if let Some(path) = path.strip_prefix(community::PREFIX) => {
                let origin = format!("https://{}", self.host);
                community::find(self.node.home(), &origin, path, words, self.node.now())?
            }
            path if let Some(path) = path.strip_prefix('@') => {
                match self.sites.find(&self.feeds.0, path)? {
                    HostedPage::Here(found) => found,
                    HostedPage::Moved(url) => return Ok(reply::redirect(&url)),
                }
            }
            path => {
                self.feeds
                    .find_with(path, request.uri.query().unwrap_or_default(), words, true)?
            }
        };
        Ok(self.reply(request, found))
    }

    fn reply(&self, request: &Parts, found: Found) -> Response {
        let path = request.uri.path();
        let is_signed_page = path.ends_with('/') || path.ends_with(".html");
        let is_signed_page = is_signed_page
            && (path.starts_with("/feeds/") || path.split('/').nth(2) == Some("feed"));
        if !is_signed_page {
            return reply::found(request, found);
        }
        let mut response = reply::found(request, self.reports.add_link(request, found));
        let vary = HeaderValue::from_static("sec-fetch-dest");
        response.headers_mut().append(VARY, vary);
        response
    }
}

/// Where a short link belongs whose path some program has changed, or has put the secret into.
fn repaired_join(path: &str) -> Option<String> {
    const ORIGIN: &str = "https://mirror.invalid";
    let url = format!("{ORIGIN}/{path}");
    let own_path = |text: &str| {
        Some(
            Invitations::link_in(text)
                .ok()?
                .strip_prefix(ORIGIN)?
                .to_owned(),
        )
    };
    // Without a fragment of its own, a redirect keeps the one that the browser has not sent.
    let bare = || own_path(&format!("{url}#{}", "a".repeat(26))).map(|_| "/join".to_owned());
    path.starts_with(['j', 'J'])
        .then(|| own_path(&url).or_else(bare))?
}
