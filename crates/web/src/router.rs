//! The top-level router: serves the onboarding pages until an account exists, then the web app.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError, RwLock},
};

use axum::{
    Router,
    extract::Request,
    http::StatusCode,
    response::{IntoResponse as _, Response},
};
use ourspace_node::api::{Node, NodeRunner};
use ourspace_protocol::time::Millis;
use tokio::sync::{mpsc, watch};
use tower::ServiceExt as _;

use crate::{
    api,
    auth::{Auth, Hosts, Key},
    import_export::ImportExport,
    pages,
    pages::{beginning, network, start},
    site::Site,
    state::AppState,
};

/// The app's top-level router, which switches from onboarding to the app once an account exists.
#[derive(Clone, Debug)]
pub struct AppRouter {
    auth: Auth,
    shown: Arc<RwLock<Option<Router>>>,
    /// Whether the app is being served.
    open: Arc<watch::Sender<bool>>,
}

impl AppRouter {
    /// Creates a router that requires one of `hosts` and authenticates with `key`. It serves no
    /// pages yet.
    #[must_use]
    pub fn new(hosts: Hosts, key: Key) -> Self {
        Self {
            auth: Auth::new(hosts, key),
            shown: Arc::default(),
            open: Arc::new(watch::Sender::new(false)),
        }
    }

    /// The axum router.
    pub fn router(&self) -> Router {
        let shown = Arc::clone(&self.shown);
        Router::new().fallback(move |request: Request| {
            let router = shown.read().unwrap_or_else(PoisonError::into_inner).clone();
            answer(router, request)
        })
    }

    /// The same app, for a listener with other host names.
    pub fn router_at(&self, hosts: Hosts) -> Router {
        self.router().layer(axum::Extension(hosts))
    }

    /// Serves the setup pages for the data directory at `home`. The returned channel signals that
    /// the account was created; then call [`serve_shared`](Self::serve_shared).
    pub fn begin(&self, home: PathBuf, clock: fn() -> Millis) -> mpsc::Receiver<()> {
        self.begin_with(home, clock, None)
    }

    /// With a `runner`, the pages can also restore from a mirror.
    pub fn begin_with(
        &self,
        home: PathBuf,
        clock: fn() -> Millis,
        runner: Option<Arc<NodeRunner>>,
    ) -> mpsc::Receiver<()> {
        let (made, told) = mpsc::channel(1);
        let mut begun = beginning::Beginning::new(home, clock, made, self.open.subscribe());
        begun.runner = runner;
        self.show(start::router(Arc::new(begun), self.auth.clone()));
        told
    }

    /// Like [`begin`](Self::begin), but asks for the password of a locked data directory.
    pub fn ask_password(&self, home: PathBuf, clock: fn() -> Millis) -> mpsc::Receiver<()> {
        let (sender, unlocked) = mpsc::channel(1);
        let waiting = beginning::Beginning::new(home, clock, sender, self.open.subscribe());
        self.show(pages::unlock::router(Arc::new(waiting), self.auth.clone()));
        unlocked
    }

    /// Replaces the key for the pages that are served next.
    pub fn set_key(&mut self, key: Key) {
        self.close();
        self.auth.key = key;
    }

    /// Stops serving pages, and releases the node.
    pub fn close(&self) {
        *self.shown.write().unwrap_or_else(PoisonError::into_inner) = None;
    }

    /// Starts serving the app, with a node that others use too.
    pub fn serve_shared(&self, site: Arc<Site>, node: Arc<Node>) {
        self.serve_then(site, node, || ());
    }

    /// Like [`serve_shared`](Self::serve_shared), and calls `ready` before it releases the browsers that wait.
    pub fn serve_then<T>(&self, site: Arc<Site>, node: Arc<Node>, ready: impl FnOnce() -> T) -> T {
        let mut auth = self.auth.clone();
        auth.node = Some(Arc::clone(&node));
        let is_first_run = self.shown.read().is_ok_and(|setup| setup.is_some());
        let service = node
            .daemon()
            .autostart()
            .filter(|_| is_first_run)
            .map(|service| service.status(true));
        let offers_autostart = service
            .is_some_and(|one| one.manager.is_some() && !one.installed)
            .into();
        let import_export = ImportExport::default();
        let app = Arc::new(AppState {
            node,
            site,
            auth,
            offers_autostart,
            import_export,
            shown_phrases: None.into(),
            contact_search: Mutex::default(),
        });
        if crate::ON_DESKTOP {
            tokio::spawn(network::go_on_sharing(Arc::clone(&app)));
        }
        let api = api::router(Arc::clone(&app));
        let pages = match app.node.home().is_mirror_only() {
            Ok(true) if crate::ON_DESKTOP => pages::mirror_router(app),
            _ => pages::router(app),
        };
        self.show(pages.nest(api::ROOT, api));
        let result = ready();
        self.open.send_replace(true);
        result
    }

    fn show(&self, router: Router) {
        *self.shown.write().unwrap_or_else(PoisonError::into_inner) = Some(router);
    }
}

async fn answer(router: Option<Router>, request: Request) -> Response {
    let Some(router) = router else {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    };
    match router.oneshot(request).await {
        Ok(response) => response,
        Err(never) => match never {},
    }
}
