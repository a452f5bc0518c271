//! What a website shows, and the path of each page. It reads only public items.

use std::{
    collections::{BTreeMap, VecDeque, btree_map::Entry},
    sync::Mutex,
};

use bytes::Bytes;
use ourspace_protocol::{
    account::Account,
    event::Event,
    feed::{
        model::{Item, ItemId, Kind, Profile, Target},
        state::FeedState as _,
    },
    foreign::restriction,
};
use ourspace_store::Reader;
use percent_encoding::percent_decode_str;

use super::{hosted::Hosted, labels::Labels, settings::WebsiteSettings};
use crate::{
    account::phrases,
    blog::articles::{ALIASES, Article, slugify},
    people::moderation::block_lists,
    publishing::site::podcast,
    reading::read::{self, ReadError},
    sync::notices,
};

/// The folder of the signed feed within a website.
pub const FEED: &str = "feed/";
pub(super) const RSS: &str = "rss.xml";
pub(super) const CALENDAR: &str = "calendar.ics";
pub(super) const PER_PAGE: usize = 12;
/// Older short posts are only in the signed feed, and so are articles beyond this much text.
const MAX_NOTES: usize = 600;
const MAX_TEXT_BYTES: usize = 128 << 20;
/// The size limit on a mirror, which has many websites in memory.
const MAX_HOSTED_BYTES: usize = 16 << 20;
/// Names of the website, of the tree that a node serves beside it, and of Windows devices.
const RESERVED: &str = "feed page notes archives search tags tip follow posts media archive reactions tombstones assets feeds ipfs con prn aux nul";

/// A file of the website. Indexes point into [`Website::articles`], and page numbers start at 0.
#[derive(Clone, Debug)]
pub(super) enum Page {
    Articles(usize),
    Notes(usize),
    Article(usize),
    /// An earlier URL of an article.
    Moved(usize),
    /// A tag, and its articles.
    Tag(String, Vec<usize>),
    /// The iCalendar file of an event.
    Event(usize),
    Calendar,
    Archive,
    Search,
    Follow,
    Tip,
    Style,
    Script,
    FollowScript,
    DateScript,
    SearchIndex,
    Rss,
    Sitemap,
    Robots,
}

/// A post with a title.
#[derive(Debug)]
pub(super) struct Story {
    pub(super) item: Item,
    pub(super) fields: Article,
    pub(super) teaser: String,
    pub(super) path: String,
}

/// The chosen replies to each post, oldest first, with their authors' names.
pub(crate) type Replies = BTreeMap<ItemId, Vec<(String, Item)>>;

/// One version of the website, which renders its files on demand.
#[derive(Debug)]
pub struct Website {
    pub(super) account: Account,
    pub(super) settings: WebsiteSettings,
    pub(super) profile: Profile,
    pub(super) labels: &'static Labels,
    /// Newest first.
    pub(super) articles: Vec<Story>,
    pub(super) notes: Vec<Item>,
    /// The author's own continuations of each post, oldest first.
    pub(super) threads: BTreeMap<ItemId, Vec<Item>>,
    pub(super) replies: Replies,
    /// A BCP 47 tag.
    pub(super) language: String,
    /// The names of mentioned accounts.
    pub(super) names: BTreeMap<Account, String>,
    /// By path. That of an HTML page is empty or ends with a slash.
    pub(super) pages: BTreeMap<String, Page>,
    pub(super) mirror: Option<OnMirror>,
    /// Whether a post has audio or video.
    pub(super) has_episodes: bool,
    pub(super) has_events: bool,
    /// The images of link previews that were made last, by path.
    pub(super) previews: Mutex<VecDeque<(String, Bytes)>>,
    /// Roughly the memory that its posts take.
    pub(crate) bytes: usize,
}

/// What a mirror adds to a website.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OnMirror {
    pub(crate) url: String,
    /// The file names of the packages that it offers.
    pub(crate) downloads: Vec<String>,
    /// The URL of its browser app.
    pub(crate) app: Option<String>,
}

/// The path for a slug.
pub(crate) fn article_path(slug: &str) -> String {
    match slug {
        "" => "article/".to_owned(),
        slug if RESERVED.split(' ').any(|name| name == slug) => format!("{slug}-article/"),
        slug => format!("{slug}/"),
    }
}

pub(super) fn event_path(id: ItemId) -> String {
    format!("event-{id}.ics")
}

pub(super) fn tag_path(tag: &str) -> String {
    format!("tags/{}", article_path(&slugify(&tag.replace('+', "p"))))
}

/// The path of a page of a list that starts at `first`.
pub(super) fn numbered(first: &str, page: usize) -> String {
    if page == 0 {
        first.to_owned()
    } else {
        format!("{first}page/{}/", page + 1)
    }
}

/// A reply leaves the website when it is edited or deleted, or its author is blocked.
pub(crate) fn chosen_replies(
    reader: &Reader<'_>,
    own: Account,
    settings: &WebsiteSettings,
) -> Result<Replies, ReadError> {
    let mut all = Replies::new();
    for (reply, written) in &settings.replies {
        if let Target::Item(author, id) = *reply
            && let Some(item) = notices::known(reader, author, id)?
            && item.written() == *written
            && item.kind == Kind::Reply
            && restriction(author, &item).is_none()
            && !reader.denies_account(author)?
            && let (root_author, root) = notices::first_of_thread(reader, author, id)?
            && root_author == own
        {
            all.entry(root)
                .or_default()
                .push((name(reader, author)?, item));
        }
    }
    all.values_mut()
        .for_each(|replies| replies.sort_by_key(|(_, item)| item.key()));
    Ok(all)
}

fn name(reader: &Reader<'_>, account: Account) -> Result<String, ReadError> {
    Ok(Some(read::name(reader, account)?)
        .filter(|name| !name.is_empty())
        .unwrap_or_else(|| account.short()))
}

/// The fields of a titled post that has none. An imported one keeps the last part of its old URL.
fn implied_fields(reader: &Reader<'_>, own: Account, item: &Item) -> Result<Article, ReadError> {
    let url = item
        .origin
        .as_deref()
        .and_then(|origin| url::Url::parse(origin).ok());
    let name = url.as_ref().and_then(|url| {
        url.path()
            .trim_end_matches(".html")
            .rsplit('/')
            .find(|part| !["", "index", "index.php"].contains(part))
    });
    let first = if item.edits > 0 {
        reader.feed(own)?.versions(item.id)?.pop()
    } else {
        None
    };
    let title = first
        .as_ref()
        .unwrap_or(item)
        .title
        .as_deref()
        .unwrap_or_default();
    Ok(Article {
        slug: slugify(&name.map_or(title.into(), |name| {
            percent_decode_str(name).decode_utf8_lossy()
        })),
        ..Article::default()
    })
}

fn size(item: &Item) -> usize {
    size_of::<Story>()
        + size_of_val(&item.attachments[..])
        + item.text.len()
        + item.more.values().map(String::len).sum::<usize>()
}

impl Website {
    pub(crate) fn load(reader: &Reader<'_>, account: Account) -> Result<Self, ReadError> {
        let mut settings = WebsiteSettings::get(reader, account)?.unwrap_or_default();
        settings.no_tips |= phrases::are_pending(reader, account)?;
        Self::build(reader, account, settings, None)
    }

    /// The website of a mirror's user, from their feed alone.
    pub(crate) fn load_hosted(
        reader: &Reader<'_>,
        account: Account,
        mirror: OnMirror,
    ) -> Result<Self, ReadError> {
        let feed = reader.feed(account)?;
        let mut settings = WebsiteSettings::of_feed(&feed, None)?.unwrap_or_default();
        settings.no_tips |= !Hosted::of(&feed.profile()?).tips;
        settings.url.clone_from(&mirror.url);
        Self::build(reader, account, settings, Some(mirror))
    }

    /// Whether what it takes from outside its author's feed is unchanged.
    pub(crate) fn is_current(
        &self,
        reader: &Reader<'_>,
        mirror: &OnMirror,
    ) -> Result<bool, ReadError> {
        Ok(self.mirror.as_ref() == Some(mirror)
            && chosen_replies(reader, self.account, &self.settings)? == self.replies)
    }

    fn build(
        reader: &Reader<'_>,
        account: Account,
        settings: WebsiteSettings,
        mirror: Option<OnMirror>,
    ) -> Result<Self, ReadError> {
        let profile = reader.feed(account)?.profile()?;
        let mut site = Self {
            account,
            replies: chosen_replies(reader, account, &settings)?,
            labels: Labels::of(""),
            language: String::new(),
            threads: BTreeMap::new(),
            settings,
            profile,
            articles: Vec::new(),
            notes: Vec::new(),
            names: BTreeMap::new(),
            pages: BTreeMap::new(),
            mirror,
            has_episodes: false,
            has_events: false,
            previews: Mutex::default(),
            bytes: 0,
        };
        let own_replies = site.read_posts(reader)?;
        site.join_threads(own_replies);
        site.choose_language();
        let replies = site.replies.values().flatten().map(|(_, item)| item);
        let items = site
            .articles
            .iter()
            .map(|story| &story.item)
            .chain(&site.notes)
            .chain(site.threads.values().flatten())
            .chain(replies);
        for &who in items
            .flat_map(|item| &item.labels.mentions)
            .chain([&account])
        {
            site.names.insert(who, name(reader, who)?);
        }
        site.place_articles();
        site.place_lists();
        Ok(site)
    }

    /// The profile's language, or else that of the newest post that has one.
    fn choose_language(&mut self) {
        let posts = self
            .articles
            .iter()
            .map(|story| &story.item)
            .chain(&self.notes);
        let newest = posts
            .filter(|item| item.labels.language.is_some())
            .max_by_key(|item| item.date);
        let of_post = newest.and_then(|item| item.labels.language.as_deref());
        self.language = self
            .profile
            .language
            .value
            .as_deref()
            .or(of_post)
            .unwrap_or("en")
            .to_owned();
        self.labels = Labels::of(&self.language);
    }

    /// Adds to each post the replies that lead back to it through the author's own posts alone.
    fn join_threads(&mut self, replies: Vec<(ItemId, Item)>) {
        let posts = self
            .articles
            .iter()
            .map(|story| &story.item)
            .chain(&self.notes);
        let mut roots = BTreeMap::from_iter(posts.map(|item| (item.id, item.id)));
        for (parent, item) in replies.into_iter().rev() {
            if let Some(&root) = roots.get(&parent) {
                roots.insert(item.id, root);
                self.threads.entry(root).or_default().push(item);
            }
        }
    }

    /// Reads the posts. Returns the author's replies to their own items, newest first, each with its parent.
    fn read_posts(&mut self, reader: &Reader<'_>) -> Result<Vec<(ItemId, Item)>, ReadError> {
        let mut own_replies = Vec::new();
        let mut before = None;
        let limit = if self.mirror.is_some() {
            MAX_HOSTED_BYTES
        } else {
            MAX_TEXT_BYTES
        };
        loop {
            let page = reader.timeline(self.account, before, 256)?;
            let Some(last) = page.last().filter(|_| self.bytes < limit) else {
                return Ok(own_replies);
            };
            before = Some(last.key());
            for item in page {
                if item.kind == Kind::Reply
                    && let Some(&Target::Item(author, parent)) =
                        item.about.as_ref().map(|about| &about.target)
                    && author == self.account
                {
                    self.bytes += size(&item);
                    own_replies.push((parent, item));
                    continue;
                } else if item.kind != Kind::Post || block_lists::is_entry(&item) {
                    continue;
                }
                self.has_episodes |= podcast::is_episode(&item);
                if item.title.is_some() {
                    let fields = Article::of(&item)
                        .map_or_else(|| implied_fields(reader, self.account, &item), Ok)?;
                    let teaser = item
                        .labels
                        .warning
                        .clone()
                        .unwrap_or_else(|| fields.teaser(&item));
                    self.bytes += size(&item);
                    self.articles.push(Story {
                        path: article_path(&fields.slug),
                        item,
                        fields,
                        teaser,
                    });
                } else if self.notes.len() < MAX_NOTES {
                    self.bytes += size(&item);
                    self.notes.push(item);
                }
            }
        }
    }

    /// The article that is or was at a path.
    pub(crate) fn article_at(&self, path: &str) -> Option<ItemId> {
        match self.pages.get(path)? {
            Page::Article(at) | Page::Moved(at) => Some(self.articles[*at].item.id),
            _ => None,
        }
    }

    /// A shared slug goes to the article that sets it, or else to the oldest.
    fn place_articles(&mut self) {
        let mut order: Vec<usize> = (0..self.articles.len()).rev().collect();
        order.sort_by_cached_key(|at| Article::of(&self.articles[*at].item).is_none());
        for at in order {
            let story = &mut self.articles[at];
            if self.pages.contains_key(&story.path) {
                story.path = article_path(&format!("{}-{}", story.fields.slug, story.item.id));
            }
            self.pages.insert(story.path.clone(), Page::Article(at));
        }
        for (at, Story { item, .. }) in self.articles.iter().enumerate() {
            for alias in item
                .more
                .get(ALIASES)
                .into_iter()
                .flat_map(|all| all.split(' '))
            {
                if let Entry::Vacant(free) = self.pages.entry(article_path(&slugify(alias))) {
                    free.insert(Page::Moved(at));
                }
            }
            if Event::of(item).is_some() {
                self.has_events = true;
                self.pages.insert(event_path(item.id), Page::Event(at));
            }
            for tag in &item.labels.tags {
                if let Page::Tag(_, tagged) = self
                    .pages
                    .entry(tag_path(tag))
                    .or_insert_with(|| Page::Tag(tag.clone(), Vec::new()))
                    && tagged.last() != Some(&at)
                {
                    tagged.push(at);
                }
            }
        }
    }

    /// Where the notes start: on the home page, if there are no articles.
    pub(super) fn notes_path(&self) -> &'static str {
        if self.articles.is_empty() {
            ""
        } else {
            "notes/"
        }
    }

    fn place_lists(&mut self) {
        let notes = self.notes_path();
        let pages = &mut self.pages;
        pages.extend(
            (0..self.articles.len().div_ceil(PER_PAGE).max(1))
                .map(|page| (numbered("", page), Page::Articles(page))),
        );
        pages.extend(
            (0..self.notes.len().div_ceil(PER_PAGE))
                .map(|page| (numbered(notes, page), Page::Notes(page))),
        );
        let has_url = !self.settings.url.is_empty();
        let fixed = [
            ("archives/", Page::Archive, true),
            ("search/", Page::Search, true),
            ("follow/", Page::Follow, true),
            ("tip/", Page::Tip, !self.settings.no_tips),
            (CALENDAR, Page::Calendar, true),
            ("site.css", Page::Style, true),
            ("search.js", Page::Script, true),
            ("follow.js", Page::FollowScript, true),
            ("dates.js", Page::DateScript, true),
            ("search.json", Page::SearchIndex, true),
            (RSS, Page::Rss, has_url),
            ("sitemap.xml", Page::Sitemap, has_url),
            ("robots.txt", Page::Robots, has_url),
        ];
        pages.extend(
            fixed
                .into_iter()
                .filter(|(.., is_on)| *is_on)
                .map(|(path, page, _)| (path.to_owned(), page)),
        );
    }
}
