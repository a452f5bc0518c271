//! The context of a page request, and helpers for building its response.

use std::{
    collections::hash_map::RandomState,
    convert::Infallible,
    hash::BuildHasher as _,
    sync::{Arc, atomic::Ordering},
};

use askama::Template;
use axum::{
    extract::FromRequestParts,
    http::{
        HeaderName, StatusCode,
        header::{CONTENT_TYPE, REFERER},
        request::Parts,
    },
    response::{IntoResponse as _, Response},
};
use ourspace_node::{
    Home,
    account::access::Channel,
    api::{
        Node, Snapshot,
        settings::{LANGUAGE, THEME},
    },
    publishing::attach::MediaWarning,
    sync::{discovery::Discovery, mirror::DiskProblem},
};
use ourspace_platform::task::{offload, spawn_blocking};
use ourspace_protocol::{account::Account, feed::model::ItemId, seams::BoxFuture, time::Millis};
use ourspace_wallet::{Mnemonic, SecretKey};

pub(super) use super::redirect::{go, lead};
use super::{
    composer_state::Typed,
    error::{PageError, PageResult},
    navigation::Navigation,
    redirect::{CHECK, Purpose},
};
use crate::{
    ON_DESKTOP, assets,
    explain::{Explain, Finding},
    i18n::Locale,
    state::AppState,
    view::{Person, View},
};

/// The unit of media quotas in forms.
pub(super) const GIGABYTE: u64 = 1_000_000_000;
/// Cap on the unread notification count.
pub(super) const UNREAD: usize = 100;
/// How long a post counts as just published.
const RECENT_AGE: Millis = 60_000;
/// Request header that asks for a page fragment.
pub(super) const PART_HEADER: HeaderName = HeaderName::from_static("x-part");
/// Response header that names the form fields which an error may be about.
const FIELDS_HEADER: HeaderName = HeaderName::from_static("x-fields");
/// An authenticated request to the web app.
pub(crate) struct PageRequest {
    pub(super) app: Arc<AppState>,
    pub(super) words: Locale,
    /// Whether the request is for a fragment rather than a full page.
    pub(super) swaps: bool,
    /// Whether a script has sent a form, and shows its error.
    is_checked: bool,
    pub(super) purpose: Purpose,
    /// The node's current event position.
    heard: String,
    posted: Option<(ItemId, Option<MediaWarning>)>,
    /// No connected peer would mirror the new post.
    alone: bool,
    /// Path of the referring page.
    from: Option<String>,
    pub(super) channel: Channel,
    navigation: Navigation,
    /// The node's handle with its sources' answer, once they have been asked.
    pub(super) cleared: Option<Node>,
}

impl FromRequestParts<Arc<AppState>> for PageRequest {
    type Rejection = Infallible;

    async fn from_request_parts(
        parts: &mut Parts,
        app: &Arc<AppState>,
    ) -> Result<Self, Infallible> {
        // Take the position before reading anything, so that the page fetches later changes.
        let heard = app.node.event_position();
        let posted = posted(parts.uri.query().unwrap_or_default());
        let network = match posted {
            Some(_) => app.node.daemon().network().await,
            None => None,
        };
        let mut peers = network.iter().flat_map(|network| &network.peers);
        Ok(Self {
            app: Arc::clone(app),
            words: Locale::wanted(&parts.headers),
            swaps: parts.headers.contains_key(PART_HEADER),
            is_checked: parts.headers.contains_key(CHECK),
            purpose: Purpose::of(&parts.headers),
            heard,
            cleared: None,
            posted,
            alone: !peers.any(|peer| peer.overlap > 0),
            from: from(parts),
            navigation: Navigation::of(parts.uri.path()),
            channel: app.auth.session(parts).browser.channel,
        })
    }
}

/// Data for the layout shared by all pages.
#[derive(Clone, Debug)]
pub(super) struct Shell {
    pub(super) words: Locale,
    pub(super) title: String,
    /// The active section of the app.
    pub(super) part: &'static str,
    pub(super) navigation: Navigation,
    pub(super) own: Person,
    /// The numbers of unread notifications and conversations.
    pub(super) unread: (usize, usize),
    /// `light` or `dark`; empty to follow the browser's preference.
    pub(super) look: String,
    /// The node's event position when the page was rendered.
    pub(super) heard: String,
    pub(super) banners: Banners,
    /// Composer input to restore after publishing failed.
    pub(super) typed: Typed,
    /// The versioned URL prefix of styles and scripts.
    pub(super) assets: String,
}

/// What is shown above a page's content.
#[derive(Clone, Debug)]
pub(super) struct Banners {
    /// The account's problems, each with the page that solves it.
    pub(super) problems: Vec<(String, &'static str)>,
    pub(super) posted: Option<Posted>,
    /// Whether it is safe to turn off the computer.
    pub(super) mirror: Option<Finding>,
    /// A lack of disk space.
    pub(super) disk: Option<String>,
    /// Whether the timeline offers to start the node at login.
    pub(super) autostart: bool,
    /// Whether it offers to encrypt the data directory.
    pub(super) encryption: bool,
}

/// A banner that confirms a new post and offers to undo it.
#[derive(Clone, Debug, Template)]
#[template(path = "posted.html")]
pub(super) struct Posted {
    words: Locale,
    pub(super) account: Account,
    pub(super) id: ItemId,
    /// The post is pending because no connected peer would mirror it.
    waits: bool,
    /// A warning about one of its files.
    warning: Option<String>,
}

#[derive(Template)]
#[template(path = "trouble.html")]
struct ErrorPage {
    shell: Shell,
    text: String,
    /// Path of the previous page.
    back: Option<String>,
}

type Handler = Box<dyn FnOnce(&PageRequest) -> PageResult + Send>;
type AsyncHandler = Box<dyn FnOnce(Arc<PageRequest>) -> BoxFuture<'static, PageResult> + Send>;

impl PageRequest {
    /// Responds with the result of `make`, which may block on disk I/O.
    pub(super) fn answer(
        self,
        make: impl FnOnce(&Self) -> PageResult + Send + 'static,
    ) -> impl Future<Output = Response> {
        self.answer_boxed(Box::new(make))
    }

    /// Not generic, so that Tokio's task is compiled once instead of once per page.
    async fn answer_boxed(mut self, make: Handler) -> Response {
        let made = spawn_blocking(move || {
            if let Some(words) = self.chosen_words() {
                self.words = words;
            }
            make(&self).unwrap_or_else(|error| self.error(error))
        });
        made.await.unwrap_or_else(|error| broken(&error))
    }

    /// Responds with the result of `make`, which may block on disk I/O between its waits for the network.
    pub(super) async fn answer_offloaded(mut self, make: AsyncHandler) -> Response {
        let made = offload(async move {
            self.words = self.chosen_words().unwrap_or(self.words);
            let request = Arc::new(self);
            let made = make(Arc::clone(&request)).await;
            made.unwrap_or_else(|error| request.error(error))
        });
        made.await.unwrap_or_else(|error| broken(&error))
    }

    /// Runs a step that waits for the network, which `make` cannot do in the browser app.
    pub(super) async fn offload<T: Send + 'static, E: Into<PageError> + Send + 'static, F>(
        &self,
        step: impl FnOnce(Arc<Node>) -> F,
    ) -> Result<T, PageError>
    where
        F: Future<Output = Result<T, E>> + Send + 'static,
    {
        let result = offload(step(Arc::clone(&self.app.node))).await;
        result.map_err(PageError::failed)?.map_err(Into::into)
    }

    /// Renders an error as a page, or as plain text for a fragment request.
    fn error(&self, error: PageError) -> Response {
        let fields = error.fields();
        let (status, text) = error.said(self.words);
        if self.swaps || self.is_checked {
            let kind = [
                (CONTENT_TYPE, "text/plain; charset=utf-8"),
                (FIELDS_HEADER, fields),
            ];
            return (status, kind, text).into_response();
        }
        let page = self.trouble_page(status, text.clone()).unwrap_or(text);
        let kind = [(CONTENT_TYPE, "text/html; charset=utf-8")];
        (status, kind, page).into_response()
    }

    fn trouble_page(&self, status: StatusCode, text: String) -> Option<String> {
        let snapshot = self.snapshot().ok()?;
        // An expected state is its own heading.
        let (title, text) = match status.is_server_error() {
            true => (self.words.t("trouble-title"), text),
            false => (text, String::new()),
        };
        let shell = self.shell(&self.view(&snapshot).ok()?, "", title).ok()?;
        let back = self.from.clone().filter(|from| from != "/");
        ErrorPage { shell, text, back }.render().ok()
    }

    fn chosen_words(&self) -> Option<Locale> {
        self.words.switched_to(&LANGUAGE.get(self.home()).ok()?)
    }

    /// The store as pages show it.
    pub(super) fn snapshot(&self) -> Result<Snapshot<'_>, PageError> {
        Ok(self.node().snapshot()?.without_block_list_entries())
    }

    pub(super) fn node(&self) -> &Node {
        self.cleared.as_ref().unwrap_or(&self.app.node)
    }

    /// Fetches what is missing of a thread, or a profile on another network, that the user has opened. The user's own
    /// post does not wait for that.
    pub(super) fn fetch_opened(&self, account: Account, post: Option<ItemId>) {
        if self.purpose.visits() {
            let wait = std::time::Duration::from_secs((account != self.own()).into());
            match post {
                Some(post) => self
                    .app
                    .node
                    .connections()
                    .fetch_replies(account, post, wait),
                None => self
                    .app
                    .node
                    .connections()
                    .fetch_foreign(account, None, wait),
            }
        } else if let Some(post) = post.filter(|_| self.purpose.is_seen()) {
            // Right after a follow, the node learns only later that the thread is large.
            let node = &self.app.node;
            node.connections()
                .fetch_native_replies(account, post, std::time::Duration::ZERO);
        }
    }

    /// In the browser app, the text that names the servers which look up names.
    pub(super) fn name_resolvers(&self) -> Result<Option<String>, PageError> {
        let host = self.node().names().ens_host()?.filter(|_| !ON_DESKTOP);
        Ok(host.map(|host| self.words.x("name-resolvers", &host)))
    }

    /// The account key, within the rate limit on passwords. Once the browser app has erased the key, it
    /// takes the recovery phrase instead.
    pub(super) fn unlock(&self, password: &str) -> Result<SecretKey, PageError> {
        if !ON_DESKTOP && !self.node().access().has_password() {
            let key = Mnemonic::parse(password)
                .and_then(|phrase| phrase.account_key())
                .ok();
            return key
                .filter(|key| key.address() == self.own())
                .ok_or(PageError::known("phrase-not-yours"));
        }
        self.node()
            .access()
            .unlock(password, self.channel)
            .map_err(|error| PageError::of_access(error, self.words))
    }

    pub(super) fn home(&self) -> &Arc<Home> {
        self.app.node.home()
    }

    pub(super) fn own(&self) -> Account {
        self.app.node.account()
    }

    /// Redirects a navigation or a script's request.
    pub(super) fn lead(&self, path: &str) -> Response {
        lead(path, self.swaps)
    }

    /// Redirects to the referring page, or to `path` if that is unknown.
    pub(super) fn back(&self, path: &str) -> Response {
        go(self.from.as_deref().unwrap_or(path))
    }

    /// The banner for a just-published post. Older posts get none, so that a crafted link cannot
    /// offer an undo that permanently deletes one.
    pub(super) fn posted(&self, view: &View<'_>) -> Result<Option<Posted>, PageError> {
        let Some((id, warning)) = self.posted else {
            return Ok(None);
        };
        let account = view.snapshot.author_of(id)?;
        let item = view.snapshot.item(account, id)?;
        let new = item.is_some_and(|item| item.date.saturating_add(RECENT_AGE) > view.now);
        let is_unread = match view.snapshot.audience(account, id)? {
            Some(audience) if view.snapshot.thread_root(account, id)? == (account, id) => view
                .snapshot
                .audiences()?
                .iter()
                .any(|one| one.name == audience.label() && one.members.is_empty()),
            _ => false,
        };
        Ok(new.then_some(Posted {
            words: self.words,
            account,
            id,
            waits: (self.alone || !ON_DESKTOP) && account == self.own() && !is_unread,
            warning: warning
                .map(|warning| match warning {
                    MediaWarning::Codec(name) => format!("{} ({name})", self.words.t("file-codec")),
                    MediaWarning::Hdr => self.words.t("file-hdr"),
                    _ => self.words.t("file-narrow"),
                })
                .or_else(|| is_unread.then(|| self.words.t("audience-empty"))),
        }))
    }

    /// Creates a view of a snapshot.
    pub(super) fn view<'r>(&self, snapshot: &'r Snapshot<'r>) -> Result<View<'r>, PageError> {
        let now = self.app.node.now();
        let mut view = View::new(snapshot, self.own(), self.words, now)?;
        let discovery = self.app.node.daemon().discovery();
        view.relayed = discovery.map(Discovery::limited).unwrap_or_default();
        view.previews = self.app.node.daemon().previews().cloned();
        Ok(view)
    }

    /// The follows whose feed has never arrived, each with what was tried.
    pub(super) fn pending(
        &self,
        wanted: impl Fn(Account) -> bool,
    ) -> impl Iterator<Item = (Account, Vec<String>)> {
        let discovery = self.app.node.daemon().discovery();
        let now = self.app.node.now();
        let searches = discovery.into_iter().flat_map(Discovery::searches);
        searches
            .filter(move |search| search.pending && wanted(search.account))
            .map(move |search| (search.account, Explain(self.words).search(&search, now)))
    }

    pub(super) fn shell(
        &self,
        view: &View<'_>,
        part: &'static str,
        title: String,
    ) -> Result<Shell, PageError> {
        Ok(Shell {
            words: self.words,
            title,
            part,
            navigation: self.navigation,
            own: view.person(self.own())?,
            unread: (
                view.snapshot.unread_count(UNREAD)?,
                view.snapshot.unread_conversations()?,
            ),
            look: view.snapshot.setting(&THEME)?,
            heard: self.heard.clone(),
            banners: Banners {
                problems: Vec::new(),
                mirror: None,
                encryption: false,
                autostart: self.app.offers_autostart.load(Ordering::Relaxed),
                posted: self.posted(view)?,
                disk: DiskProblem::noticed(self.home())?.map(|problem| match problem {
                    DiskProblem::Short(bytes) => {
                        self.words.n("disk-short", bytes.div_ceil(1_000_000))
                    }
                    _ => self.words.t("disk-full"),
                }),
            },
            typed: Typed {
                audience: view
                    .snapshot
                    .preselected_audience(self.node().account())?
                    .name()
                    .to_owned(),
                groups: view.snapshot.group_names()?,
                unconfirmed: view.snapshot.unconfirmed_friends()?,
                networks: view
                    .snapshot
                    .connections()?
                    .iter()
                    .map(|one| one.network)
                    .collect(),
                ..Typed::default()
            },
            assets: assets::folder(),
        })
    }
}

impl Shell {
    /// A per-form idempotency key, so that a double click publishes once.
    pub(super) fn once() -> String {
        format!("{:x}", RandomState::new().hash_one(()))
    }
}

/// The referrer's path. `referrer-policy` limits the header to same-origin requests.
fn from(parts: &Parts) -> Option<String> {
    let page = parts.headers.get(REFERER)?.to_str().ok()?;
    let (_, page) = page.split_once("://")?;
    let (_, path) = page.split_once('/')?;
    Some(format!("/{path}"))
}

/// Parses a just-published post's ID and media warning from the query string.
fn posted(query: &str) -> Option<(ItemId, Option<MediaWarning>)> {
    let value = |name| query.split('&').find_map(|pair| pair.strip_prefix(name));
    let warning = value("note=").and_then(|number| MediaWarning::from_number(number.parse().ok()?));
    Some((value("posted=")?.parse().ok()?, warning))
}

/// The response when a page handler panics.
pub(super) fn broken(error: &tokio::task::JoinError) -> Response {
    tracing::error!(%error, "page handler panicked");
    StatusCode::INTERNAL_SERVER_ERROR.into_response()
}

/// Renders a page or fragment.
pub(super) fn html(page: &impl Template) -> PageResult {
    let text = page.render().map_err(PageError::failed)?;
    let kind = [(CONTENT_TYPE, "text/html; charset=utf-8")];
    Ok((kind, text).into_response())
}

/// Parses an `ACCOUNT/ID` reference from a link or form.
pub(super) fn item(text: &str) -> Result<(Account, ItemId), PageError> {
    let parts = text.split_once('/');
    let parsed = parts.and_then(|(account, id)| Some((account.parse().ok()?, id.parse().ok()?)));
    parsed.ok_or_else(PageError::absent)
}
