//! The profile page.

use std::sync::Arc;

use askama::Template;
use axum::extract::{Path, Query};
use ourspace_node::{
    api::{AccountQuery, Follow, Subject, Who},
    sync::addresses::{FeedAddress, Network},
};
use ourspace_platform::task::offload;
use ourspace_protocol::{
    account::Account,
    feed::{
        markdown,
        model::{Followee, Item, ItemId, Kind, Profile, Target},
    },
};
use ourspace_text::direction;
use serde::Deserialize;

use super::{
    error::{PageError, PageResult},
    handles::{self, Handle},
    preview,
    request::{GIGABYTE, PageRequest, Shell, go, html},
    thread,
    timeline::{BEFORE, Posts, cursor},
};
use crate::{
    i18n::Locale,
    view::{Person, Post, View, warning_text},
};

use ourspace_node::people::friends::FriendState;

/// Posts per page.
const POSTS: usize = 20;
/// The most posts of a page that has grown while it was open.
const MAX_GROWN: usize = 400;
/// Maximum followers to show.
const FOLLOWERS: usize = 500;

#[derive(Debug, Deserialize)]
pub(super) struct Params {
    /// Cursors for the start and end of the page.
    before: Option<String>,
    until: Option<String>,
    tab: Option<String>,
    /// The post that a preview starts with.
    post: Option<ItemId>,
    /// The link that was opened.
    invite: Option<String>,
}

impl Params {
    fn invite_of(&self, account: Account) -> Option<String> {
        // A bare address is a link to a profile.
        self.invite.clone().filter(|link| {
            link.contains('?') && matches!(link.parse(), Ok(Who::Account(who)) if who == account)
        })
    }
}

#[derive(Template)]
#[template(path = "profile.html")]
struct Page {
    shell: Shell,
    person: Person,
    about: About,
    tab: Tab,
    posts: Posts,
    source: Source,
    /// The account's follows or followers.
    people: Vec<Person>,
    /// What was tried to find them, while their feed has never arrived.
    tried: Option<Vec<String>>,
    warnings: Vec<String>,
    handles: Vec<Handle>,
    /// An invite link of this account that the user has opened.
    invite: Option<String>,
}

/// The origin of a page's posts.
enum Source {
    /// The stored feed, from its newest post on.
    Newest,
    /// The stored feed, from a cursor on.
    Older,
    Preview(preview::Section),
}

/// An account's details and the user's relationship to it.
struct About {
    /// Sanitized HTML.
    bio: String,
    contact: Contact,
    own: bool,
    /// Whether the account is muted or blocked.
    away: Away,
    /// The empty-state message.
    nothing: String,
    banner: Option<String>,
    /// `None` if the feed is not stored.
    posts: Option<u64>,
    following: u64,
    /// The user's own friends; zero on other profiles.
    friends: usize,
    /// The followers that this node knows of, up to [`FOLLOWERS`].
    followers: usize,
    block_lists: BlockLists,
    /// The follow options, if followed.
    follow: Option<Follow>,
    /// Each list, and whether the account is on it.
    lists: Vec<(String, bool)>,
    friend: Option<FriendState>,
    pinned: Vec<Post>,
    hides_reposts: bool,
}

/// Where else the account and its feed can be found.
struct Contact {
    /// The link to the profile itself.
    url: String,
    website: Option<String>,
    links: Vec<(String, String)>,
    addresses: Vec<FeedAddress>,
}

/// An account's part in the user's block lists.
struct BlockLists {
    /// Why a subscribed list hides the account.
    reason: Option<String>,
    /// Whether the user subscribes to the account's own list.
    subscribed: bool,
}

/// An account's mute or block state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Away {
    Not,
    /// Its content is hidden.
    Muted,
    /// Its content is neither shown nor fetched.
    Blocked,
}

impl About {
    /// Whether the feed is one that the node seeds with GitTorrent on.
    fn may_be_seeded(&self) -> bool {
        self.own || self.follow.is_some_and(|follow| !follow.quiet)
    }

    fn muted(&self) -> bool {
        self.away == Away::Muted
    }

    fn blocked(&self) -> bool {
        self.away == Away::Blocked
    }

    /// Whether the only follow is the quiet one that a friendship needs.
    fn followed_as_friend(&self) -> bool {
        let is_added = self
            .friend
            .is_some_and(|state| state != FriendState::Incoming);
        is_added && self.follow.is_some_and(|follow| follow.quiet)
    }

    fn followed(&self) -> bool {
        self.follow.is_some()
    }

    /// Whether to show list controls. An unfollowed account must still be removable from its lists.
    fn listed(&self) -> bool {
        self.followed() || self.lists.iter().any(|(_, on)| *on)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Tab {
    Posts,
    Replies,
    Articles,
    Media,
    Follows,
    Followers,
}

impl Tab {
    fn of(name: Option<&str>) -> Self {
        match name {
            Some("replies") => Self::Replies,
            Some("articles") => Self::Articles,
            Some("media") => Self::Media,
            Some("follows") => Self::Follows,
            Some("followers") => Self::Followers,
            _ => Self::Posts,
        }
    }

    const ALL: [Self; 6] = [
        Self::Posts,
        Self::Replies,
        Self::Articles,
        Self::Media,
        Self::Follows,
        Self::Followers,
    ];

    fn title(self, words: &Locale) -> String {
        words.t(self.name())
    }

    fn name(self) -> &'static str {
        match self {
            Self::Posts => "posts",
            Self::Replies => "replies",
            Self::Articles => "articles",
            Self::Media => "media",
            Self::Follows => "follows",
            Self::Followers => "followers",
        }
    }

    fn has(self, item: &Item) -> bool {
        match self {
            Self::Posts => item.kind != Kind::Reply,
            Self::Replies => item.kind == Kind::Reply,
            Self::Articles => item.kind == Kind::Post && item.title.is_some(),
            Self::Media => !item.attachments.is_empty(),
            Self::Follows | Self::Followers => false,
        }
    }
}

pub(super) async fn profile(
    request: Arc<PageRequest>,
    Path(text): Path<String>,
    Query(params): Query<Params>,
) -> PageResult {
    match text.parse().map_err(|_| PageError::absent())? {
        Who::Account(account) => {
            if request.purpose.visits() {
                // The page does not wait for a lookup, and refreshes after one.
                let node = request.node().clone();
                drop(offload(async move { node.names().verify(account).await }));
            }
            show(&request, account, &params)
        }
        name => {
            request.node().names().prefetch(&text).await?;
            Ok(go(&format!(
                "/at/{}",
                request.node().names().account_of(&name)?
            )))
        }
    }
}

fn show(request: &PageRequest, account: Account, params: &Params) -> PageResult {
    let tab = Tab::of(params.tab.as_deref());
    let is_preview =
        !matches!(tab, Tab::Follows | Tab::Followers) && preview::applies(request, account)?;
    // An invite's first lookup may end before its peers are connected.
    if is_preview && (request.purpose.visits() || params.invite.is_some()) {
        preview::start(request, account, params.post);
    }
    request.fetch_opened(account, None);
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let posts = posts(&view, account, tab, params)?;
    if request.swaps && params.before.is_some() {
        return html(&posts);
    }
    let profile = view.profile(account)?;
    let person = view.with_profile(account, &profile)?;
    let tried = request.pending(|one| one == account).next();
    let warnings = snapshot.warnings(account)?;
    let explain = |one| warning_text(request.words, one);
    let part = if account == request.own() { "own" } else { "" };
    html(&Page {
        tried: tried.map(|(_, tried)| tried),
        invite: params.invite_of(account),
        warnings: warnings.iter().map(explain).collect(),
        handles: handles::of(&profile, &warnings),
        shell: request.shell(&view, part, person.name.clone())?,
        about: about(&view, &person, &profile, tab)?,
        tab,
        posts,
        source: match &params.before {
            _ if is_preview => {
                Source::Preview(preview::section(&view, account, params.post, |item| {
                    tab.has(item)
                })?)
            }
            None => Source::Newest,
            Some(_) => Source::Older,
        },
        people: match tab {
            Tab::Follows => view.people(followed(&view, account)?)?,
            Tab::Followers => followers(&view, account)?,
            _ => Vec::new(),
        },
        person,
    })
}

/// The profile's header, and how the user relates to the account.
fn about(
    view: &View<'_>,
    person: &Person,
    profile: &Profile,
    tab: Tab,
) -> Result<About, PageError> {
    let snapshot = view.snapshot;
    let account = person.account;
    let pinned = snapshot
        .pinned(account)?
        .into_iter()
        .filter(|_| tab == Tab::Posts);
    Ok(About {
        bio: direction::for_html(markdown::note_html(&profile.bio.value))
            .replace("href=\"ourspace:", "href=\"/at/"),
        contact: Contact {
            url: snapshot
                .web_links(account)?
                .invite(&format!("ourspace:{account}")),
            website: snapshot.web_links(account)?.website().map(str::to_owned),
            links: links(profile),
            addresses: snapshot.addresses(account)?,
        },
        own: account == view.own,
        block_lists: BlockLists {
            reason: match snapshot.listing(Subject::Account(account)) {
                Some(why) => Some(thread::advice(view, &why)?),
                None => None,
            },
            subscribed: snapshot.subscriptions()?.contains(&account),
        },
        follow: snapshot
            .follow(account)?
            .filter(|_| !snapshot.is_internal_follow(account).unwrap_or(false)),
        friend: snapshot.friend_state(account)?,
        pinned: pinned
            .map(|item| view.post(account, &item))
            .collect::<Result<_, _>>()?,
        hides_reposts: snapshot
            .timeline_options()?
            .hidden_reposts
            .contains(&account),
        away: match (snapshot.is_blocked(account)?, snapshot.is_muted(account)) {
            (true, _) => Away::Blocked,
            (false, true) => Away::Muted,
            (false, false) => Away::Not,
        },
        nothing: nothing(view, account, tab)?,
        posts: match snapshot.has_feed(account)? || person.web.is_some() && person.foreign.is_none()
        {
            true => Some(snapshot.post_count(account)?),
            false => None,
        },
        banner: view.banner(account, profile)?,
        friends: if account == view.own {
            snapshot.friend_count()?
        } else {
            0
        },
        following: snapshot.following_count(account)?,
        followers: snapshot.followers(account, FOLLOWERS)?.len(),
        lists: snapshot
            .lists()?
            .into_iter()
            .map(|(name, people)| (name, people.contains(&account)))
            .collect(),
    })
}

/// The message that explains an empty tab.
fn nothing(view: &View<'_>, account: Account, tab: Tab) -> Result<String, PageError> {
    let snapshot = view.snapshot;
    let words = view.words;
    match tab {
        Tab::Follows => return Ok(words.t("follows-none")),
        Tab::Followers => return Ok(words.t("followers-none")),
        Tab::Posts | Tab::Replies | Tab::Articles | Tab::Media => {}
    }
    if let Some(person) = snapshot.foreign_person(account)? {
        return Ok(person.error.map_or_else(
            || words.t("profile-empty"),
            |error| words.x("profile-unread", &error),
        ));
    }
    if let Some(feed) = snapshot.web_feed(account)? {
        return Ok(match (&feed.error, feed.next) {
            (Some(error), _) => words.x("profile-unread", error),
            // A fetch is due or in progress.
            (None, next) if next <= view.now => words.t("profile-coming"),
            (None, _) => words.t("profile-empty"),
        });
    }
    Ok(words.t(
        match snapshot.has_feed(account)? || snapshot.is_blocked(account)? {
            true => "profile-empty",
            false if snapshot.follow(account)?.is_some() => "profile-coming",
            false => "profile-unknown",
        },
    ))
}

/// The profile's links as label and URL, omitting unsafe ones.
fn links(profile: &Profile) -> Vec<(String, String)> {
    let links = profile.links.value.iter();
    let links = links.filter(|link| markdown::is_safe_link(&link.url));
    links
        .map(|link| (link.label.clone(), link.url.clone()))
        .collect()
}

fn posts(view: &View<'_>, account: Account, tab: Tab, place: &Params) -> Result<Posts, PageError> {
    let key = |place: &Option<String>| -> Result<_, PageError> {
        let place = place.as_deref().map(|place| cursor(view.snapshot, place));
        Ok(place.transpose()?.map(|place| place.key()))
    };
    let until = key(&place.until)?;
    let query = AccountQuery {
        account,
        before: key(&place.before)?,
        until,
        limit: if until.is_some() { MAX_GROWN } else { POSTS },
    };
    let (mut hits, next) = match tab {
        Tab::Follows | Tab::Followers => (Vec::new(), None),
        _ => {
            let page = view
                .snapshot
                .account_timeline(query, |item| tab.has(item))?;
            (page.hits, page.next)
        }
    };
    // A repost right above its original stands for both.
    hits.dedup_by(|below, above| {
        above.item.kind == Kind::Repost
            && above
                .item
                .about
                .as_ref()
                .is_some_and(|about| about.target == Target::Item(account, below.item.id))
    });
    let older = next.map(|next| format!("/at/{account}?tab={}&{BEFORE}{next}", tab.name()));
    let posts = hits.iter().map(|hit| view.post(account, &hit.item));
    Ok(Posts {
        words: view.words,
        posts: posts.collect::<Result<_, _>>()?,
        read: None,
        older,
    })
}

fn followed(view: &View<'_>, account: Account) -> Result<Vec<Account>, PageError> {
    let rows = view.snapshot.public_follows(account)?;
    let rows = rows.iter().filter(|(_, row)| row.value.following);
    let accounts = rows.filter_map(|(who, _)| match who {
        Followee::Account(account) => Some(*account),
        Followee::Feed(_) => None,
    });
    Ok(accounts.collect())
}

/// The followers whose feeds are stored locally.
fn followers(view: &View<'_>, account: Account) -> Result<Vec<Person>, PageError> {
    Ok(view.people(view.snapshot.followers(account, FOLLOWERS)?)?)
}
