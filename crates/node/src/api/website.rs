//! The user's website: its settings, its folder, and its pages for a web server.

use std::{
    fs::File,
    ops::ControlFlow,
    path::Path,
    sync::{Arc, Mutex, PoisonError},
};

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, Target, canonical},
        state::FeedState as _,
    },
    hash::sha256,
};
use ourspace_store::Reader;
use percent_encoding::percent_decode_str;

use super::{FindError, Found, Snapshot};
use crate::{
    account::phrases,
    blog::{
        articles::Article,
        website::{
            self, FEED, Website, WebsiteChange, WebsiteError, WebsiteReport, WebsiteSettings,
            hosted::Hosted, settings::MAX_REPLIES, write,
        },
    },
    handle::Site,
    home::Home,
    hosting::client,
    publishing::site,
    reading::read::ReadError,
    sync::addresses::Network,
};

type Result<T, E = WebsiteError> = std::result::Result<T, E>;
/// A hash of what a website is made from.
pub(crate) type Version = [u8; 32];

pub(crate) fn version(
    reader: &Reader<'_>,
    own: Account,
    settings: &WebsiteSettings,
) -> Result<Version, ReadError> {
    let signed = reader
        .heads(own)?
        .newest()
        .map(|head| head.record().timestamp);
    let replies = website::chosen_replies(reader, own, settings)?;
    Ok(sha256(
        canonical(&(
            settings,
            signed,
            reader.root(own)?.map(|root| root.cid),
            replies,
            phrases::are_pending(reader, own)?,
        ))
        .as_bytes(),
    ))
}

impl From<ReadError> for FindError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Home(error) => error.into(),
            ReadError::State(error) => error.into(),
        }
    }
}

/// The website as files, for a web server.
#[derive(Debug, Default)]
pub struct WebsiteFiles(Mutex<Option<(Version, Arc<Website>)>>);

impl WebsiteFiles {
    /// The file at the path of a URL. Until the user has set up a website, only a `preview` has files.
    pub fn find(&self, home: &Home, path: &str, preview: bool) -> Result<Option<Found>, FindError> {
        let own = home.account()?;
        let reader = home.store().read()?;
        let Some(settings) =
            WebsiteSettings::get(&reader, own)?.or_else(|| preview.then(WebsiteSettings::default))
        else {
            return Ok(None);
        };
        let current = version(&reader, own, &settings)?;
        let site = match &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner) {
            Some((version, site)) if *version == current => Arc::clone(site),
            cached => Arc::clone(
                &cached
                    .insert((current, Arc::new(Website::load(&reader, own)?)))
                    .1,
            ),
        };
        Ok(page(&site, &reader, path))
    }
}

/// The file of a website at the path of a URL.
pub(super) fn page(site: &Website, reader: &Reader<'_>, path: &str) -> Option<Found> {
    if let Some(jpeg) = site.preview(reader, path) {
        return Some(Found::in_memory(path, jpeg));
    }
    let name = percent_decode_str(path).decode_utf8_lossy();
    match site.render(&name) {
        Some(text) => Some(Found::in_memory(
            if name.contains('.') {
                &name
            } else {
                "index.html"
            },
            text.into(),
        )),
        None => site
            .render(&format!("{name}/"))
            .map(|_| Found::Folder(format!("{path}/"))),
    }
}

/// The URL that the user has given their website, or else the one on their mirror.
pub(super) fn own_url(home: &Home, reader: &Reader<'_>) -> Result<Option<String>, ReadError> {
    let own = home.account()?;
    let url = WebsiteSettings::get(reader, own)?
        .map(|settings| settings.url)
        .filter(|url| !url.is_empty());
    Ok(url.or(Hosted::of(&reader.feed(own)?.profile()?).url))
}

/// Methods fail with a [`WebsiteError`].
impl Site<'_> {
    /// Changes the website's settings. From then on, the node's web servers show the website.
    pub fn change(self, change: WebsiteChange) -> Result<()> {
        self.update_website_settings(|settings| settings.apply(change))
    }

    fn update_website_settings(
        self,
        change: impl FnOnce(&mut WebsiteSettings) -> Result<()>,
    ) -> Result<()> {
        self.0
            .publish_with(|home, now| WebsiteSettings::update(home, now, change))
    }

    /// Shows the current version of a reply on the website, or takes it off.
    pub fn show(self, (author, id): PostId, on: bool) -> Result<()> {
        let reply = Target::Item(author, id);
        let mut chosen = WebsiteSettings::default();
        if on {
            let snapshot = self.0.snapshot()?;
            chosen.replies.extend(
                snapshot
                    .item(author, id)?
                    .map(|item| (reply.clone(), item.written())),
            );
            if website::chosen_replies(&snapshot.reader, self.0.account(), &chosen)?.is_empty() {
                return Err(WebsiteError::Invalid(
                    "only public replies in your own threads can be shown on your website"
                        .to_owned(),
                ));
            }
        }
        self.update_website_settings(|settings| {
            settings.replies.remove(&reply);
            settings.replies.extend(chosen.replies);
            (settings.replies.len() <= MAX_REPLIES)
                .then_some(())
                .ok_or_else(|| {
                    WebsiteError::Invalid(format!("a website shows at most {MAX_REPLIES} replies"))
                })
        })
    }

    /// Writes the website to a folder, and with `keep_updated` again after each change while the node runs.
    pub fn publish(self, folder: &Path, keep_updated: bool) -> Result<WebsiteReport> {
        if folder.is_relative() {
            return Err(WebsiteError::Relative);
        }
        let report = write::write(self.0.home(), folder, &mut |_| ControlFlow::Continue(()))?;
        if keep_updated {
            self.set_website_folder(Some(folder))?;
        }
        Ok(report)
    }

    /// Stops updating the folder, and leaves its files.
    pub fn stop(self) -> Result<()> {
        self.set_website_folder(None)
    }

    fn set_website_folder(self, folder: Option<&Path>) -> Result<()> {
        WebsiteSettings::update_local(self.0.home(), |settings| {
            (settings.folder, settings.problem) = (folder.map(Path::to_owned), None);
        })
    }

    /// The website as an anonymous ZIP file beside the data directory.
    pub fn archive(self) -> Result<File> {
        let scratch = self.0.home().path().parent().unwrap_or(Path::new("."));
        site::zipped(scratch, |folder| {
            write::write(self.0.home(), folder, &mut |_| ControlFlow::Continue(())).map(drop)
        })
    }
}

/// Where an account's posts are on the web.
#[derive(Clone, Debug, Default)]
pub struct WebLinks {
    website: Option<String>,
    feed: Option<String>,
}

impl WebLinks {
    /// The URL of the website, on a mirror if it is on one.
    #[must_use]
    pub fn website(&self) -> Option<&str> {
        self.website.as_deref()
    }

    /// An invite link or an invitation within the URL of the Follow page, or as it is without a website.
    #[must_use]
    pub fn invite(&self, link: &str) -> String {
        self.website
            .as_ref()
            .map_or_else(|| link.to_owned(), |url| format!("{url}follow/#{link}"))
    }

    /// The link to copy for a public post. With its fragment, it works in the app without the web host.
    #[must_use]
    pub fn share(&self, author: Account, item: &Item) -> String {
        let link = Target::Item(author, item.id);
        self.post(item)
            .map_or_else(|| link.to_string(), |url| format!("{url}#{link}"))
    }

    /// The URL of a public post, if there is one.
    #[must_use]
    pub fn post(&self, item: &Item) -> Option<String> {
        Some(match (&self.website, Article::of(item)) {
            (Some(url), Some(article)) => format!("{url}{}", website::article_path(&article.slug)),
            _ => format!(
                "{}/posts/{}/",
                self.feed.as_ref()?.trim_end_matches('/'),
                item.id
            ),
        })
    }
}

impl Snapshot<'_> {
    /// The website's settings; `None` until the user sets one up.
    pub fn website(&self) -> Result<Option<WebsiteSettings>, ReadError> {
        WebsiteSettings::get(&self.reader, self.own)
    }

    /// An account's website on a mirror, the user's own website or exported feed, or else the web host that an account announces.
    pub fn web_links(&self, account: Account) -> Result<WebLinks, ReadError> {
        let mut links = WebLinks::default();
        let mut hosted = Hosted::of(&self.profile(account)?).url;
        if account == self.own {
            hosted = client::website_for_links(&self.reader, account, hosted)?;
            links.website = self
                .website()?
                .map(|settings| settings.url)
                .filter(|url| !url.is_empty());
            let exported = site::KeptExport::get(&self.reader)?.and_then(|export| export.base_url);
            links.feed =
                exported.or_else(|| links.website.as_ref().map(|url| format!("{url}{FEED}")));
        }
        // A mirror is always current, unlike an uploaded copy.
        if let Some(url) = hosted {
            links.website = Some(url.clone());
            links.feed = Some(url);
        }
        if links.feed.is_none() {
            links.feed = self
                .addresses(account)?
                .into_iter()
                .find(|one| one.transport == Network::Http)
                .map(|one| one.address);
        }
        Ok(links)
    }
}
