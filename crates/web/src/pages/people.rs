//! The People page: follows, suggestions, starter packs, and the box that finds an account.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use ourspace_media::Qr;
use ourspace_node::{
    api::{FollowOptions, FollowTarget, LookError, SuggestionGroup, TargetError},
    messages::ChatView,
    people::starter_pack::StarterPack,
};
use ourspace_protocol::{account::Account, feed::model::Target, link::unwrap_url, name::Name};
use serde::Deserialize;

use super::{
    club_notices, contacts, devices,
    error::{PageError, PageResult},
    preview,
    request::{PageRequest, Shell, go, html},
};
use crate::{
    explain::Explain,
    view::{Person, View},
};

/// Suggestions in each group, and starter packs.
const SUGGESTED: usize = 8;
/// Pending follows that are shown with their searches.
const PENDING: usize = 20;
/// Follows on other networks that are listed, on the last page.
const FOLLOWED_ELSEWHERE: usize = 1_000;

#[derive(Template)]
#[template(path = "people.html")]
struct Page {
    shell: Shell,
    resolvers: Option<String>,
    people: Vec<Followed>,
    next: Option<usize>,
    suggestions: Suggestions,
    /// Starter packs with their authors.
    packs: Vec<(StarterPack, Person)>,
    /// The names of the user's lists.
    lists: Vec<String>,
    /// Follows whose feed has never arrived, with what was tried.
    pending: Vec<(Person, Vec<String>)>,
    /// The groups whose members the user could follow.
    unfollowed: Vec<(ChatView, usize)>,
    has_directory: bool,
}

struct Followed {
    person: Person,
    /// Whether their posts are stored locally.
    here: bool,
    quiet: bool,
}

impl Followed {
    fn details(&self, words: &crate::i18n::Locale) -> String {
        let parts = [
            Some(self.person.label().to_owned()).filter(|label| !label.is_empty()),
            self.person.network().map(|one| one.to_string()),
            (!self.here).then(|| words.t("people-coming")),
            self.quiet.then(|| words.t("people-quiet")),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(" · ")
    }
}

struct Suggestions {
    /// The OurSpace accounts of people whom the user follows on other networks.
    also_here: Vec<Suggested>,
    mutual: Vec<Suggested>,
    popular: Vec<Suggested>,
    /// Whether names and avatars are still on their way.
    loading: bool,
}

/// The path of a search in the directory.
pub(super) fn directory_path(query: &str) -> String {
    let query = url::form_urlencoded::byte_serialize(query.trim().as_bytes());
    format!("/directory?q={}", String::from_iter(query))
}

/// A suggested account.
pub(super) struct Suggested {
    pub(super) person: Person,
    /// The reasons, in words.
    pub(super) why: String,
}

/// The box on the page.
#[derive(Deserialize)]
pub(super) struct Whom {
    whom: String,
    /// Sent to open the account without following it.
    look: Option<String>,
}

/// The page of the follows, from 0.
#[derive(Deserialize)]
pub(super) struct Paging {
    #[serde(default)]
    pub(super) page: usize,
}

pub(super) fn people(request: &PageRequest, Form(paging): Form<Paging>) -> PageResult {
    let snapshot = request.snapshot()?;
    let view = request.view(&snapshot)?;
    let mut people = Vec::new();
    let (follows, next) = snapshot.follows_page(paging.page)?;
    for follow in follows {
        if follow.quiet && snapshot.is_internal_follow(follow.account)? {
            continue;
        }
        let person = view.person(follow.account)?;
        people.push(Followed {
            here: snapshot.has_feed(follow.account)? || person.web.is_some(),
            person,
            quiet: follow.quiet && snapshot.friend_state(follow.account)?.is_none(),
        });
    }
    for one in snapshot
        .foreign_follows()?
        .into_iter()
        .take(if next.is_none() {
            FOLLOWED_ELSEWHERE
        } else {
            0
        })
    {
        people.push(Followed {
            person: view.person(one.account)?,
            here: true,
            quiet: one.quiet,
        });
    }
    people.sort_by_key(|one| one.person.name.to_lowercase());
    let mut pending = Vec::new();
    for (account, tried) in request
        .pending(|_| true)
        .filter(|(account, _)| !snapshot.is_internal_follow(*account).unwrap_or(false))
        .take(PENDING)
    {
        pending.push((view.person(account)?, tried));
    }
    let mut packs = Vec::new();
    for pack in snapshot.starter_packs(SUGGESTED)? {
        let author = view.person(pack.account)?;
        packs.push((pack, author));
    }
    html(&Page {
        resolvers: request.name_resolvers()?,
        shell: request.shell(&view, "people", request.words.t("people"))?,
        people,
        next,
        suggestions: Suggestions::new(request, &view)?,
        packs,
        lists: snapshot.lists()?.into_keys().collect(),
        pending,
        unfollowed: club_notices::unfollowed(&view)?,
        has_directory: request.node().directory().exists()?,
    })
}

impl Suggestions {
    fn new(request: &PageRequest, view: &View<'_>) -> Result<Self, PageError> {
        let all = view.snapshot.suggested_accounts(SUGGESTED)?;
        let vouched = all
            .iter()
            .filter(|one| one.is_vouched())
            .map(|one| one.account);
        let loading = preview::fetch_profiles(request, vouched);
        let mut mutual = Vec::new();
        let mut popular = Vec::new();
        for one in all {
            let mut person = view.person(one.account)?;
            let why = Explain(view.words).suggestion(&one);
            if person.name == person.short && !one.display_name.is_empty() {
                person = view.renamed(person, &one.display_name)?;
            }
            match one.group {
                SuggestionGroup::Mutual => mutual.push(Suggested { person, why }),
                SuggestionGroup::Popular => popular.push(Suggested { person, why }),
            }
        }
        let mut also_here = Vec::new();
        for one in view.snapshot.also_here()? {
            let person = view.person(one.account)?;
            let why = format!("{} · {}", person.short, one.network);
            also_here.extend(one.ourspace.map(|account| Suggested {
                person: Person { account, ..person },
                why,
            }));
        }
        Ok(Self {
            also_here,
            mutual,
            popular,
            loading,
        })
    }
}

/// Serves the user's invite link as a QR code.
pub(super) async fn qr(request: PageRequest) -> Response {
    match request.node().daemon().network().await {
        Some(network) => picture(&network.link),
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

/// Renders text as a QR code.
fn picture(text: &str) -> Response {
    match Qr::of(text) {
        Ok(code) => ([(CONTENT_TYPE, "image/svg+xml")], code.svg()).into_response(),
        Err(_) => StatusCode::NOT_FOUND.into_response(),
    }
}

/// A followed account.
#[derive(Debug, Deserialize)]
pub(super) struct Retry {
    account: Account,
}

/// Searches for a followed account again.
pub(super) fn retry(request: &PageRequest, Form(sent): Form<Retry>) -> PageResult {
    request.node().retry_follow(sent.account)?;
    Ok(request.back(&format!("/at/{}", sent.account)))
}

/// The browser app can read only the websites on mirrors.
pub(super) fn check_reachable(target: &FollowTarget) -> Result<(), PageError> {
    match crate::ON_DESKTOP || !matches!(target, FollowTarget::WebFeed(_)) {
        true => Ok(()),
        false => Err(PageError::known("people-needs-link")),
    }
}

/// Follows or opens the target, or searches for a name, an email address or a phone number.
pub(super) async fn follow(request: Arc<PageRequest>, Form(mut sent): Form<Whom>) -> PageResult {
    if let Some(path) = super::invitation::path(&sent.whom)? {
        return Ok(go(&path));
    }
    let located = Box::pin(request.node().directory().locate(&sent.whom)).await?;
    if located.is_none() {
        // The browser app cannot read a home page, but can look up its domain.
        if !crate::ON_DESKTOP
            && let Ok(name) = Name::pasted(&sent.whom)
        {
            sent.whom = name.as_str().to_owned();
        }
        request.node().names().prefetch(&sent.whom).await?;
    }
    find(&request, &sent, located)
}

/// `located` is the account that a mirror has named for the text.
fn find(request: &PageRequest, sent: &Whom, located: Option<FollowTarget>) -> PageResult {
    if let Ok(Target::Item(account, id)) = unwrap_url(sent.whom.trim()).parse() {
        return Ok(go(&format!("/at/{account}/{id}")));
    }
    let bare = Some(sent.whom.trim())
        .filter(|text| sent.look.is_some() && unwrap_url(text).starts_with("ourspace:0x"));
    if let Some(link) = FollowTarget::link_in(&sent.whom).or(bare) {
        return super::invite::show_link(request, link);
    }
    if let Some(address) = devices::address(sent.whom.trim()) {
        return Ok(go(&address));
    }
    let target = match sent.whom.parse() {
        _ if let Some(target) = located => target,
        Err(TargetError::Unrecognized) if request.node().directory().exists()? => {
            return Ok(go(&directory_path(&sent.whom)));
        }
        // Trying it as a Nostr name would tell its domain about the search.
        Err(TargetError::Contact) if crate::ON_DESKTOP && !sent.whom.contains("nostr:") => {
            return contacts::search(request, &sent.whom);
        }
        _ if let Some(account) = request
            .node()
            .find_foreign(&sent.whom, &FollowOptions::default())? =>
        {
            FollowTarget::Account(account)
        }
        target => target?,
    };
    check_reachable(&target)?;
    let account = match sent.look {
        Some(_) => request
            .node()
            .locate(&target)
            .map_err(|error| match error {
                LookError::Name(error) => error.into(),
                _ => PageError::known("preview-web-feed"),
            })?,
        None => {
            request
                .node()
                .follow(&target, &FollowOptions::default())?
                .account
        }
    };
    Ok(go(&format!("/at/{account}")))
}
