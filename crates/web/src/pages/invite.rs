//! The Invite page with the user's links, and opening someone else's link.

use std::sync::Arc;

use askama::Template;
use axum::{
    Form, Router,
    extract::Query,
    http::StatusCode,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};
use ourspace_media::Qr;
use ourspace_node::{
    api::{InvitationError, LinkOptions, NewInvitation, OpenLink},
    hosting::{HostState, HostView},
    sync::connectivity::Invite,
};
use ourspace_protocol::{
    account::Account, feed::model::Target, link::unwrap_url, time::parse_rfc3339, tox::Peer,
};
use serde::Deserialize;

use super::{
    blocking::Blocking,
    error::{PageError, PageResult},
    navigation::Navigation,
    request::{PageRequest, Shell, go, html},
};
use crate::{explain::Explain, state::AppState, view::Person};

const DAY_MINUTES: u64 = 24 * 60;
/// The lifetimes that the form offers, in days.
const LIFETIMES: [u64; 6] = [1, 7, 14, 30, 90, 180];

pub(super) fn router() -> Router<Arc<AppState>> {
    Router::new()
        .route("/invite", get(invite).post(revoke))
        .route("/invite/links", post(create))
        .route("/invite/shared", post(Blocking(hand_out)))
        .route("/invite/requests", post(decide))
        .route("/open", get(Blocking(open)))
}

#[derive(Template)]
#[template(path = "invite.html")]
struct Page {
    shell: Shell,
    labels: crate::view::Labels,
    invite: Invite,
    /// Its link, as a web URL if the user has a website.
    url: String,
    shown: Option<Shown>,
    group: Option<Peer>,
    /// Whether `group` is a community.
    is_community: bool,
    is_private: bool,
    /// The open links to the group, or for friends.
    links: Vec<OpenLink>,
    requests: Vec<Person>,
    /// The user's verified name.
    name: Option<String>,
    /// Where a link without a mirror works.
    scope: String,
    /// Why there is no relay, if Tor is offered.
    no_relay: Option<String>,
    /// How many more guests the user's mirror takes, if it keeps links.
    places: Option<u32>,
    /// Whether the user has mirrors, and none responds.
    is_stranded: bool,
}

/// The one link that the page presents.
struct Shown {
    new: NewInvitation,
    /// What is copied and shared: the link, for a friend with some words.
    text: String,
    /// Its QR code, as SVG.
    code: String,
    /// Whether it works once, so that the page needs another when it has been shared.
    is_spare: bool,
}

impl Page {
    /// What a link allows, in words.
    fn terms(&self, link: &OpenLink) -> String {
        let words = self.shell.words;
        let expires = words.day(parse_rfc3339(&link.expires).unwrap_or_default());
        let parts = [
            Some(match link.uses {
                Some(uses) => words.n("invite-admits", uses),
                None => words.t("invite-admits-any"),
            }),
            Some(words.n("invite-used", link.used)).filter(|_| link.used > 0),
            Some(words.x("invite-until", &expires)),
            link.approve.then(|| words.t("invite-needs-approval")),
            link.history.then(|| words.t("invite-has-history")),
        ];
        Vec::from_iter(parts.into_iter().flatten()).join(" · ")
    }

    fn day(&self, date: &str) -> String {
        self.shell
            .words
            .day(parse_rfc3339(date).unwrap_or_default())
    }

    fn shown_link(&self) -> Option<&OpenLink> {
        let id = &self.shown.as_ref()?.new.id;
        self.links.iter().find(|link| link.id == *id)
    }

    /// Whether the link on show is to a group, and admits nobody at once.
    fn needs_approval(&self) -> bool {
        self.group.is_some() && self.shown_link().is_some_and(|link| link.approve)
    }

    /// The free places on the mirror, if the link can admit more people than that.
    fn shortage(&self, link: &OpenLink) -> Option<u32> {
        let wanted = link.uses.unwrap_or(super::chat_settings::USUAL_NEWCOMERS);
        self.places
            .filter(|places| *places < wanted.saturating_sub(link.used))
    }

    /// The free places on the mirror, if more people than that wait for approval of a link that takes them.
    fn lacking_places(&self, link: &OpenLink) -> Option<u32> {
        let is_own = link.made_by == self.shell.own.account;
        self.places
            .filter(|places| is_own && (*places as usize) < link.requests.len())
    }

    fn lifetimes(&self) -> Vec<(u64, String)> {
        let label = |days| (days, self.shell.words.duration(days * DAY_MINUTES));
        LIFETIMES.map(label).into()
    }
}

/// Asks before a link is made that can admit more people than the mirror takes.
#[derive(Template)]
#[template(path = "invite_places.html")]
struct PlacesPage {
    shell: Shell,
    form: NewLink,
    places: u32,
}

#[derive(Deserialize)]
struct Chosen {
    group: Option<Peer>,
    /// A link's ID.
    link: Option<String>,
}

fn path(group: Option<Peer>) -> String {
    group.map_or("/invite".to_owned(), |id| format!("/invite?group={id}"))
}

async fn revoke(request: PageRequest, Form(Chosen { group, link }): Form<Chosen>) -> Response {
    let revoked = request.offload(|node| async move {
        match link {
            Some(id) => Box::pin(node.invitations().revoke_one(&id)).await,
            None => Box::pin(node.invitations().revoke_all(group)).await,
        }
    });
    let revoked = revoked.await;
    request
        .answer(move |_| match revoked? {
            true => Ok(go(&path(group))),
            false => Err(PageError::known("invitations-revoked-later")),
        })
        .await
}

fn hand_out(request: &PageRequest, Form(Chosen { link, .. }): Form<Chosen>) -> PageResult {
    request
        .node()
        .invitations()
        .hand_out(&link.unwrap_or_default())?;
    Ok(StatusCode::NO_CONTENT.into_response())
}

async fn invite(request: PageRequest, Query(Chosen { group, link }): Query<Chosen>) -> Response {
    let invite = request.node().invite().await;
    let report = request.node().daemon().connectivity().await;
    let own = invite.link.clone();
    let is_spare = group.is_none() && link.is_none();
    let new = request.offload(|node| async move {
        let invitations = node.invitations();
        let is_open = |id: &String| {
            let mut open = invitations.list(group).into_iter().flatten();
            open.any(|one| one.id == *id && one.group == group && one.url.is_some())
        };
        match link.filter(is_open) {
            Some(id) => invitations.made(&id, &own).map(Some),
            None => Box::pin(invitations.spare(&own, group)).await,
        }
    });
    let new = new.await;
    request
        .answer(move |request| {
            let node = request.node();
            let explain = Explain(request.words);
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let mut shell = request.shell(&view, "people", request.words.t("invite"))?;
            let community = group.and_then(|id| snapshot.community(id).ok());
            if let Some(community) = &community {
                shell.title.clone_from(&community.name);
                shell.navigation = Navigation::of("/communities");
            } else if let Some(id) = group {
                shell.title = snapshot.chat(id)?.name;
                shell.part = "messages";
                shell.navigation = Navigation::of("/chats");
            }
            let show = |new: NewInvitation| {
                Ok::<_, PageError>(Shown {
                    text: match group {
                        Some(_) => new.url.clone(),
                        None => explain.invitation(node, &new.url)?,
                    },
                    code: Qr::of(&new.url).map_err(PageError::failed)?.svg(),
                    is_spare,
                    new,
                })
            };
            let mut links = node.invitations().list(group)?;
            links.retain(|link| link.group == group);
            // A link's applicant has sent a friend request too.
            let mut requests = view.friend_requests()?;
            let applicants = || links.iter().flat_map(|link| &link.requests);
            requests.retain(|person| applicants().all(|one| one.account != person.account));
            let labels = view.labels(applicants().map(|one| (one.account, &*one.display_name)))?;
            let hosts = node.hosts().status()?.hosts;
            let responds = |host: &HostView| host.state != HostState::Unreachable;
            let places = node.invitations().known_places()?;
            html(&Page {
                labels,
                is_stranded: !hosts.is_empty() && !hosts.iter().any(responds),
                shown: new?.map(show).transpose()?,
                url: snapshot.web_links(request.own())?.invite(&invite.link),
                name: snapshot.name_of(request.own())?.map(|name| name.display()),
                requests,
                scope: explain.invite(&invite),
                no_relay: report.suggests_tor().then(|| explain.reach(&report).text),
                shell,
                group,
                is_community: community.is_some(),
                is_private: community.as_ref().is_some_and(|one| one.private),
                links,
                places,
                invite,
            })
        })
        .await
}

#[derive(Clone, Deserialize)]
struct NewLink {
    group: Option<Peer>,
    /// Empty for the default.
    #[serde(default)]
    uses: String,
    days: u64,
    approve: Option<String>,
    history: Option<String>,
    /// Sent once the user knows that the mirror has fewer places.
    anyway: Option<String>,
}

impl NewLink {
    fn options(&self) -> Result<LinkOptions, InvitationError> {
        let uses = Some(self.uses.trim()).filter(|uses| !uses.is_empty());
        let options = LinkOptions {
            group: self.group,
            uses: uses
                .map(str::parse)
                .transpose()
                .map_err(|_| InvitationError::Uses)?,
            lifetime: Some(self.days.saturating_mul(DAY_MINUTES * 60_000)),
            approve: self.approve.is_some(),
            history: self.history.is_some(),
        };
        options.check().map(|()| options)
    }
}

async fn create(request: PageRequest, Form(form): Form<NewLink>) -> Response {
    let own = request.node().invite().await.link;
    let sent = form.clone();
    let created = request.offload(|node| async move {
        let invitations = node.invitations();
        let options = sent.options()?;
        let places = Box::pin(invitations.places()).await?;
        match places.filter(|places| sent.anyway.is_none() && options.uses > Some(*places)) {
            Some(places) => Ok(Err(places)),
            None => Box::pin(invitations.create(&own, options)).await.map(Ok),
        }
    });
    let created = created.await;
    request
        .answer(move |request| match created? {
            Ok(new) => {
                let group = form.group.map(|id| format!("group={id}&"));
                Ok(go(&format!(
                    "/invite?{}link={}",
                    group.unwrap_or_default(),
                    new.id
                )))
            }
            Err(places) => {
                let title = request.words.t("invite");
                let shell = request.shell(&request.view(&request.snapshot()?)?, "people", title)?;
                html(&PlacesPage {
                    shell,
                    form,
                    places,
                })
            }
        })
        .await
}

#[derive(Deserialize)]
struct Decision {
    group: Option<Peer>,
    link: String,
    /// Absent for all who wait.
    account: Option<Account>,
    approve: bool,
}

async fn decide(request: PageRequest, Form(form): Form<Decision>) -> Response {
    let next = path(form.group);
    let decided = request.offload(|node| async move {
        let decision = node
            .invitations()
            .decide(Some(&form.link), form.account, form.approve);
        match Box::pin(decision).await {
            // Another admin was faster.
            Err(InvitationError::NoRequest) => Ok(()),
            result => result,
        }
    });
    let decided = decided.await;
    request.answer(move |_| decided.map(|()| go(&next))).await
}

#[derive(Deserialize)]
struct Opened {
    link: String,
}

/// Opens an `ourspace:` link. It follows nobody, and sends no request.
fn open(request: &PageRequest, Query(Opened { link }): Query<Opened>) -> PageResult {
    show_link(request, &link)
}

pub(super) fn show_link(request: &PageRequest, link: &str) -> PageResult {
    if link.starts_with(ourspace_protocol::host::link::PREFIX) {
        return Err(PageError::known("link-has-account"));
    }
    if let Some(path) = super::invitation::path(link)? {
        return Ok(go(&path));
    }
    if let Ok(Target::Item(account, id)) = unwrap_url(link).parse() {
        return Ok(go(&format!("/at/{account}/{id}")));
    }
    let account = request.node().friends().target(&link.parse()?)?;
    let link: String = url::form_urlencoded::byte_serialize(link.as_bytes()).collect();
    Ok(go(&format!("/at/{account}?invite={link}")))
}
