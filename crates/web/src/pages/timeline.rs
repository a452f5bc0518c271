//! The home timeline: posts by the user and followed accounts.

use askama::Template;
use axum::extract::Query;
use ourspace_node::{
    api::{
        Cursor, Hit, Snapshot,
        settings::{DEMO_ACCOUNTS, RESTORED},
    },
    reading::read::ReadError,
};
use ourspace_protocol::{
    feed::model::{Kind, Target},
    time::{Millis, rfc3339},
};
use serde::Deserialize;

use ourspace_node::messages::ChatView;

use super::{
    club_notices,
    error::{PageError, PageResult},
    lists,
    request::{PageRequest, Posted, Shell, html, item},
};
use crate::{
    i18n::Locale,
    view::{FeedCard, Joint, Person, Post, View},
};

/// Posts per page, and the limit for a page that has grown while open.
const POSTS: usize = 20;
const MAX_GROWN: usize = 60;

/// The timeline's query parameters.
#[derive(Debug, Deserialize)]
pub(super) struct Params {
    /// The [cursor](Cursor) after which the page starts.
    before: Option<String>,
    /// `ACCOUNT/ID` of its first post.
    from: Option<String>,
    /// The cursor at which the page ends.
    until: Option<String>,
    /// Restricts the timeline to this list's members.
    list: Option<String>,
    /// Shows this custom feed instead.
    feed: Option<String>,
}

impl Params {
    /// The URL of the timeline's first page.
    fn address(&self) -> String {
        let feed = self
            .feed
            .as_deref()
            .map(|name| format!("/{}", FeedCard::query(name)));
        feed.or(self.list.as_deref().map(lists::address))
            .unwrap_or("/".to_owned())
    }
}

/// A navigation tab.
pub(super) struct Tab {
    pub(super) name: String,
    pub(super) href: String,
    pub(super) open: bool,
}

impl Tab {
    pub(super) fn hashtag_url(tag: &str) -> String {
        ["/search?q=%23"]
            .into_iter()
            .chain(url::form_urlencoded::byte_serialize(tag.as_bytes()))
            .collect()
    }

    /// All timeline tabs, with the one at URL `open` selected.
    pub(super) fn all(
        words: Locale,
        snapshot: &Snapshot<'_>,
        open: &str,
    ) -> Result<Vec<Self>, ReadError> {
        let lists = snapshot.lists()?;
        let lists = lists.into_keys().map(|name| (lists::address(&name), name));
        let first = [
            ("/".to_owned(), words.t("following")),
            ("/catch-up".to_owned(), words.t("catch-up")),
        ];
        let hashtags = snapshot
            .timeline_options()?
            .hashtags
            .into_iter()
            .map(|tag| (Self::hashtag_url(&tag), format!("#{tag}")));
        let feeds = snapshot.feeds()?.into_iter().filter_map(|feed| {
            let href = format!("/{}", FeedCard::query(&feed.name));
            (feed.pinned || href == open).then(|| (href, FeedCard::title_of(words, &feed.name)))
        });
        let communities = snapshot.community_names()?.into_iter();
        let all = first
            .into_iter()
            .chain(communities.map(|(id, name)| (format!("/communities/{id}"), name)))
            .chain(feeds)
            .chain(lists)
            .chain(hashtags)
            .chain([("/feeds".to_owned(), words.t("feeds-tab"))]);
        Ok(all
            .map(|(href, name)| Self {
                open: href == open,
                name,
                href,
            })
            .collect())
    }
}

/// Which first steps are offered.
#[derive(PartialEq, Eq)]
enum Start {
    /// None, because the user follows an account.
    None,
    /// Finding people, or the demo.
    Demo,
    /// Finding people. The demo would need connections outside Tor.
    TorOnly,
}

#[derive(Template)]
#[template(path = "timeline.html")]
struct Page {
    shell: Shell,
    tabs: Vec<Tab>,
    /// For a list, the path of the page that manages it.
    list_settings: Option<String>,
    requests: Vec<Person>,
    notices: Vec<club_notices::Notice>,
    /// On an empty timeline, the groups whose members the user could follow.
    unfollowed: Vec<(ChatView, usize)>,
    posts: Posts,
    /// Whether the page starts at the newest post.
    newest: bool,
    /// Whether to save the reading position on leaving.
    notes: bool,
    /// The post at the saved reading position.
    left: Option<String>,
    start: Start,
    /// Whether the demo accounts are followed.
    neighbours: bool,
    /// Whether an empty account that came back without its mirror may still be restored from that.
    may_start_over: bool,
    /// Message keys of the empty state's title and text.
    empty: (&'static str, &'static str),
    /// `None`, because the composer here writes top-level posts.
    relation: Option<(&'static str, String)>,
}

/// A page of posts, with a link to older ones.
#[derive(Template)]
#[template(path = "posts.html")]
pub(super) struct Posts {
    pub(super) words: Locale,
    pub(super) posts: Vec<Post>,
    /// Index of the first post that was present at the last visit.
    pub(super) read: Option<usize>,
    pub(super) older: Option<String>,
}

/// What an open timeline updates.
#[derive(Template)]
#[template(
    source = r#"{{ posts|safe }}{% include "mirror_state.html" %}{% let words = posts.words %}{% include "friend_requests.html" %}"#,
    ext = "html"
)]
struct Newest {
    requests: Vec<Person>,
    posts: Posts,
    mirror: Option<crate::explain::Finding>,
}

/// The fragment for a post just published from an open page.
#[derive(Template)]
#[template(path = "fresh.html")]
struct Fresh {
    posted: Posted,
    post: Post,
}

/// Renders the timeline, or its next fragment for infinite scrolling.
pub(super) fn timeline(request: &PageRequest, Query(params): Query<Params>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    if let (true, Some(posted)) = (request.swaps, request.posted(&view)?) {
        let item = snapshot.item(posted.account, posted.id)?;
        let item = item.ok_or_else(PageError::absent)?;
        let post = view.post(posted.account, &item)?;
        return html(&Fresh { posted, post });
    }
    let mut posts = posts(request, &view, &params)?;
    if request.swaps && params.before.is_some() {
        return html(&posts);
    }
    let at = params.address();
    let newest = params.before.is_none() && params.from.is_none() && at == "/";
    let read = snapshot.read_position()?.filter(|_| newest);
    if let Some(read) = read {
        posts.note_read(read.newest);
    }
    let left = match read.and_then(|read| read.at) {
        Some((account, id)) if snapshot.cursor(account, id)?.is_some() => Some((account, id)),
        _ => None,
    };
    let neighbours = !snapshot.setting(&DEMO_ACCOUNTS)?.is_empty();
    let returned = snapshot.setting(&RESTORED)?;
    html(&Page {
        shell: shell(request, &view)?,
        requests: view.friend_requests()?,
        notices: club_notices::all(request)?,
        unfollowed: match posts.is_empty() && newest && at == "/" {
            true => club_notices::unfollowed(&view)?,
            false => Vec::new(),
        },
        tabs: Tab::all(request.words, &snapshot, &at)?,
        list_settings: params.list.as_deref().map(lists::settings),
        posts,
        newest,
        notes: params.before.is_none() && at == "/",
        left: left.map(|(account, id)| format!("/?from={account}/{id}")),
        start: match snapshot.follows_page(0)?.0.is_empty() && !snapshot.uses_other_networks()? {
            false => Start::None,
            true if snapshot.is_tor_only()? => Start::TorOnly,
            true => Start::Demo,
        },
        neighbours,
        may_start_over: returned && super::start_over::is_unused(request)?,
        empty: match (neighbours, returned) {
            _ if params.feed.is_some() => ("timeline-empty", "feeds-empty"),
            (true, _) => ("look-coming", "look-coming-text"),
            (false, true) => ("timeline-returned", "timeline-returned-text"),
            (false, false) => ("timeline-empty", "timeline-empty-text"),
        },
        relation: None,
    })
}

fn shell(request: &PageRequest, view: &View<'_>) -> Result<Shell, PageError> {
    let mut shell = request.shell(view, "timeline", request.words.t("timeline"))?;
    shell.banners.problems = request.problems();
    // A phone's composer starts with Friends.
    shell.typed.has_no_friends = !crate::ON_DESKTOP
        && shell.typed.unconfirmed == 0
        && view
            .snapshot
            .audiences()?
            .iter()
            .all(|one| one.members.is_empty());
    if view
        .snapshot
        .connections()?
        .iter()
        .any(|one| one.signed_out)
    {
        shell
            .banners
            .problems
            .push((request.words.t("connect-expired"), "/settings/connections"));
    }
    if request.purpose.visits() {
        request.node().refresh_connections_soon();
    }
    shell.banners.encryption = crate::ON_DESKTOP && request.node().offers_encryption();
    shell.banners.mirror = request.mirror_state()?;
    Ok(shell)
}

fn posts(request: &PageRequest, view: &View<'_>, params: &Params) -> Result<Posts, PageError> {
    let from = match (&params.before, &params.from) {
        (Some(params), _) => Some(cursor(view.snapshot, params)?),
        (None, Some(params)) => Some(cursor(view.snapshot, params)?.with_itself()),
        (None, None) => None,
    };
    let until = params.until.as_deref();
    let until = until
        .map(|params| cursor(view.snapshot, params))
        .transpose()?;
    let most = if until.is_some() { MAX_GROWN } else { POSTS };
    let (mut found, more) = match &params.list {
        _ if let Some(name) = &params.feed => (
            view.snapshot
                .feed_timeline(&view.snapshot.feed(name)?, from, most)?,
            params.address() + "&",
        ),
        Some(name) => {
            let found = view.snapshot.list_timeline(name, from, most)?;
            let found = found.ok_or_else(PageError::absent)?;
            (found, format!("{}&", lists::address(name)))
        }
        None => (view.snapshot.home_timeline(from, most)?, "/?".to_owned()),
    };
    if let Some(until) = until {
        let all = found.hits.len();
        let is_after = |hit: &Hit| Cursor::new(hit.account, hit.item.key()) >= until;
        found.hits.retain(is_after);
        found.next = found.next.filter(|_| found.hits.len() == all);
    }
    let older = found.next.map(|next| format!("{more}{BEFORE}{next}"));
    let mut posts = Vec::new();
    for (hit, joint) in super::conversations::grouped(&found.hits) {
        // Skip the user's reposts and reposts of the user's posts: the user has seen both.
        let about = hit.item.about.as_ref().map(|about| &about.target);
        let is_own = matches!(about, Some(Target::Item(whose, _)) if *whose == request.own());
        let own = hit.item.kind == Kind::Repost && (hit.account == request.own() || is_own);
        if !own {
            posts.push(Post {
                joint,
                ..view.post(hit.account, &hit.item)?
            });
        }
    }
    Ok(Posts {
        words: request.words,
        posts,
        read: None,
        older,
    })
}

/// The cursor parameter in the URL of older posts.
pub(super) const BEFORE: &str = "before=";

/// Parses a URL parameter that is a [`Cursor`] or a post reference.
pub(super) fn cursor(snapshot: &Snapshot<'_>, place: &str) -> Result<Cursor, PageError> {
    let known = match Cursor::parse(place) {
        Some(place) => Some(place),
        None => {
            let (account, id) = item(place)?;
            snapshot.cursor(account, id)?
        }
    };
    known.ok_or_else(PageError::absent)
}

impl Posts {
    /// The end cursor, if there are older posts. An open page refreshes everything newer.
    pub(super) fn end(&self) -> Option<&str> {
        let (_, place) = self.older.as_ref()?.split_once(BEFORE)?;
        Some(place)
    }

    /// Whether there are no posts on this page or older ones.
    pub(super) fn is_empty(&self) -> bool {
        self.posts.is_empty() && self.older.is_none()
    }

    fn is_read_from(&self, at: &usize) -> bool {
        self.read == Some(*at)
    }

    /// Sets the read marker above the posts that are no newer than `newest`.
    fn note_read(&mut self, newest: Millis) {
        let newest = rfc3339(newest);
        let is_read = |post: &Post| post.by.is_none() && post.body.date <= newest;
        let groups = self.posts.chunk_by(|_, next| next.joint != Joint::None);
        let unread = groups
            .take_while(|group| !group.iter().all(is_read))
            .map(<[Post]>::len)
            .sum();
        self.read = Some(unread).filter(|first| *first > 0);
    }
}

/// Renders the newest posts as a fragment for an open page.
pub(super) fn newest(request: &PageRequest, Query(params): Query<Params>) -> PageResult {
    let snapshot = request.snapshot()?;
    html(&Newest {
        requests: request.view(&snapshot)?.friend_requests()?,
        posts: posts(request, &request.view(&snapshot)?, &params)?,
        mirror: request.mirror_state()?,
    })
}
