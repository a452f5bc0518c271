//! The websites of a mirror's users, as files for its HTTPS server.

use std::{
    collections::{HashMap, VecDeque},
    fs::{self, File},
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use bytes::Bytes;
use ourspace_protocol::{account::Account, dag::Cid, feed::model::ItemId};
use ourspace_store::Reader;

use super::{Content, FindError, Found, Node, PodcastFiles, PublicFiles, Resource, website};
use crate::{
    blog::website::{FEED, OnMirror, Website},
    hosting::{handles, server::user::is_user},
    publishing::site::BaseUrl,
};

/// The memory budgets for loaded websites and for rendered pages.
const SITE_BYTES: usize = 48 << 20;
const PAGE_BYTES: usize = 16 << 20;
/// Rendered pages last until the next commit, and at most this long, because the packages are not in the store.
const PAGE_LIFETIME: Duration = Duration::from_secs(1);
const MAX_DOWNLOADS: usize = 20;

/// The result of looking up a path.
#[derive(Debug)]
pub enum HostedPage {
    /// A file, or nothing.
    Here(Found),
    /// The page has moved to this URL.
    Moved(String),
}

#[derive(Debug, Default)]
struct Pages {
    commits: u64,
    since: Option<Instant>,
    bytes: usize,
    /// By the path of the URL: the file's name, CID and content.
    all: HashMap<String, (String, Cid, Bytes)>,
}

/// A website in memory.
#[derive(Clone)]
struct Loaded {
    account: Account,
    /// The root of the feed that it was loaded from.
    root: Option<Cid>,
    site: Arc<Website>,
    podcast: Arc<PodcastFiles>,
}

/// The websites at `/@HANDLE/`, and the operator's packages.
pub struct HostedSites {
    node: Arc<Node>,
    origin: String,
    downloads: Option<PathBuf>,
    /// The most recently used first.
    sites: Mutex<VecDeque<Loaded>>,
    pages: Mutex<Pages>,
}

ourspace_store::redacted_debug!(HostedSites);

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl HostedSites {
    /// Creates the websites of the mirror at `origin`, which has no trailing slash.
    #[must_use]
    pub fn new(node: Arc<Node>, origin: String, downloads: Option<PathBuf>) -> Self {
        Self {
            node,
            origin,
            downloads,
            sites: Mutex::default(),
            pages: Mutex::default(),
        }
    }

    /// The names of the packages. No other file of their folder is served.
    #[must_use]
    pub fn downloads(&self) -> Vec<String> {
        let entries = self
            .downloads
            .iter()
            .flat_map(fs::read_dir)
            .flatten()
            .flatten();
        let mut names: Vec<_> = entries
            .filter_map(|entry| entry.file_name().into_string().ok())
            .filter(|name| is_package(name))
            .collect();
        names.sort();
        names.truncate(MAX_DOWNLOADS);
        names
    }

    /// Opens a package by its name.
    #[must_use]
    pub fn download(&self, name: &str) -> Option<File> {
        let path = self
            .downloads
            .as_ref()
            .filter(|_| is_package(name))?
            .join(name);
        path.is_file().then(|| File::open(path).ok())?
    }

    fn pages(&self) -> MutexGuard<'_, Pages> {
        let mut pages = lock(&self.pages);
        let commits = self.node.home().changes().commits();
        if pages.commits != commits
            || pages
                .since
                .is_none_or(|since| since.elapsed() > PAGE_LIFETIME)
        {
            *pages = Pages {
                commits,
                since: Some(Instant::now()),
                ..Pages::default()
            };
        }
        pages
    }

    /// A page that [`find`](Self::find) has just returned. This does not block.
    #[must_use]
    pub fn cached(&self, path: &str) -> Option<Found> {
        let (path, cid, bytes) = self.pages().all.get(path)?.clone();
        Some(Found::File(Resource {
            path,
            cid,
            immutable: false,
            content: Content::Bytes(bytes),
        }))
    }

    /// Looks up what follows `/@` in a URL.
    pub fn find(&self, feeds: &PublicFiles, path: &str) -> Result<HostedPage, FindError> {
        let commits = self.pages().commits;
        let page = self.look_up(feeds, path)?;
        let mut pages = self.pages();
        if let HostedPage::Here(Found::File(Resource {
            path: name,
            cid,
            immutable: false,
            content: Content::Bytes(bytes),
        })) = &page
            && pages.commits == commits
            && pages.bytes < PAGE_BYTES
        {
            pages.bytes += path.len() + bytes.len();
            pages
                .all
                .insert(path.to_owned(), (name.clone(), *cid, bytes.clone()));
        }
        Ok(page)
    }

    fn look_up(&self, feeds: &PublicFiles, path: &str) -> Result<HostedPage, FindError> {
        let nothing = HostedPage::Here(Found::Nothing);
        // `@handle@host` stands for a feed at Mastodon's path.
        let (name, inner) = path
            .split_once('/')
            .or_else(|| Some((path.strip_suffix(".rss")?, "rss.xml")))
            .unwrap_or((path, ""));
        let reader = self.node.home().store().read()?;
        let Some((account, moved)) = handles::owner(&reader, name)? else {
            return Ok(nothing);
        };
        if !is_user(&reader, account)? {
            let is_blocked = reader.denies_account(account)?;
            return Ok(moved
                .filter(|_| !is_blocked)
                .map_or(nothing, |url| HostedPage::Moved(url + inner)));
        }
        let url = handles::website(
            &self.origin,
            account,
            reader.private()?.handle_of(account)?.as_deref(),
        );
        let canonical = format!("{url}{inner}");
        if canonical != format!("{}/@{path}", self.origin) {
            return Ok(HostedPage::Moved(canonical));
        }
        let in_feed = inner.strip_prefix(FEED);
        let themed = match in_feed {
            Some(_) => None,
            None => self.themed(&reader, account, url, inner)?,
        };
        drop(reader);
        let found = themed.map_or_else(
            || {
                feeds.find(
                    &format!("feeds/{account}/{}", in_feed.unwrap_or(inner)),
                    true,
                )
            },
            Ok,
        )?;
        Ok(match found {
            Found::Folder(_) => HostedPage::Moved(canonical + "/"),
            found => HostedPage::Here(found),
        })
    }

    fn themed(
        &self,
        reader: &Reader<'_>,
        account: Account,
        url: String,
        path: &str,
    ) -> Result<Option<Found>, FindError> {
        let base = BaseUrl::new(&url).ok().filter(|_| PodcastFiles::has(path));
        let Loaded { site, podcast, .. } = self.site(
            reader,
            account,
            OnMirror {
                url,
                downloads: self.downloads(),
                app: self.node.mirror().browser_app(),
            },
        )?;
        if let Some(base) = base {
            return podcast
                .find((self.node.home(), account), path, &base)
                .map(Some);
        }
        let Some(id) = path
            .strip_prefix("posts/")
            .and_then(|rest| rest.strip_suffix('/')?.parse::<ItemId>().ok())
        else {
            return Ok(website::page(&site, reader, path));
        };
        let post = reader.item(account, id)?.filter(|item| item.kind.is_post());
        Ok(post
            .and_then(|item| site.render_post(&item))
            .map(|html| Found::in_memory("index.html", html.into())))
    }

    fn site(
        &self,
        reader: &Reader<'_>,
        account: Account,
        mirror: OnMirror,
    ) -> Result<Loaded, FindError> {
        let root = reader.root(account)?.map(|root| root.cid);
        let known = lock(&self.sites)
            .iter()
            .find(|one| (one.account, one.root) == (account, root))
            .cloned();
        let loaded = match known {
            Some(known) if known.site.is_current(reader, &mirror)? => known,
            _ => Loaded {
                account,
                root,
                site: Arc::new(Website::load_hosted(reader, account, mirror)?),
                podcast: Arc::default(),
            },
        };
        let mut sites = lock(&self.sites);
        let mut bytes = loaded.site.bytes;
        sites.retain(|other| {
            bytes += if other.account == account {
                0
            } else {
                other.site.bytes
            };
            other.account != account && bytes <= SITE_BYTES
        });
        sites.push_front(loaded.clone());
        Ok(loaded)
    }
}

fn is_package(name: &str) -> bool {
    let lower = name.to_ascii_lowercase();
    lower.starts_with("ourspace")
        && [".deb", ".dmg", ".exe", ".tar.gz", ".tar.xz", ".zip"]
            .iter()
            .any(|ending| lower.ends_with(ending))
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-_.+".contains(&byte))
}
