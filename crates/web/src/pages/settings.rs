//! Settings: who one is, how the app speaks, how much is kept.

use std::collections::BTreeMap;

use askama::Template;
use axum::{Form as Fields, extract::Multipart, response::Response};
use ourspace_node::{
    api::{
        Muted, Scope, Scopes, Token,
        settings::{HIDDEN_NOTIFICATIONS, LANGUAGE, NOTIFICATION_REASONS, THEME},
    },
    attach::Attacher,
    compose::ProfileEdit,
    mirror,
    status::{self, Status},
};
use ourspace_protocol::{
    feed::model::Profile,
    time::{Millis, rfc3339},
};
use serde::Deserialize;

use super::{
    act::until,
    error::PageError,
    handles,
    request::{GIGABYTE, PageRequest, Shell, go, html, item},
    upload::Form,
};
use crate::{
    api,
    i18n::Locale,
    view::{Person, View},
};

/// Before a post that is hidden, in a form.
const POST: &str = "post:";
/// People on the deny-list that are shown.
const BLOCKED: usize = 200;

#[derive(Template)]
#[template(path = "settings.html")]
struct Page {
    shell: Shell,
    profile: Profile,
    status: Status,
    /// Gigabytes.
    quota: u64,
    paused: bool,
    /// Whether the account's key lies here, so that its password is that of a backup.
    has_key: bool,
    unseen: Unseen,
    /// The tag of the language that was chosen; empty where the browser says.
    language: String,
    /// Each reason to be told of something, and whether one is.
    alerts: Vec<(&'static str, bool)>,
    tokens: Vec<Token>,
}

/// What a person does not want to see.
struct Unseen {
    muted: Vec<Hidden>,
    /// Whose posts are neither fetched nor shown.
    blocked: Vec<Person>,
    /// Whose advice to hide something counts, and who is shown all the same.
    advisers: Vec<Person>,
    exempted: Vec<Person>,
}

/// Something that is not shown.
struct Hidden {
    name: String,
    /// As a form names it: a word; `ourspace:` and an account or thread; `post:` and a post.
    what: String,
    /// Until when.
    ends: Option<String>,
}

impl Page {
    fn languages() -> Vec<(&'static str, &'static str)> {
        Locale::all().collect()
    }

    /// Days for which something can be muted.
    fn terms() -> [u64; 3] {
        [1, 7, 30]
    }
}

pub(super) async fn settings(request: PageRequest) -> Response {
    request
        .answer(|request| {
            let status = status::status(request.home(), request.node().now());
            let kept = mirror::mirrors(request.home())?;
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            let profile = snapshot.profile(request.own())?;
            let quiet = snapshot.setting(&HIDDEN_NOTIFICATIONS)?;
            html(&Page {
                shell: request.shell(&view, "settings", request.words.t("settings"))?,
                profile,
                status: status.map_err(PageError::failed)?,
                quota: kept.quota.div_ceil(GIGABYTE),
                paused: kept.paused,
                has_key: request.home().keystore_path().exists(),
                unseen: Unseen {
                    muted: hidden(&view)?,
                    blocked: view.people(snapshot.blocked(BLOCKED)?)?,
                    advisers: view.people(snapshot.subscriptions()?)?,
                    exempted: view.people(snapshot.exemptions()?)?,
                },
                alerts: NOTIFICATION_REASONS
                    .map(|reason| (reason, !quiet.iter().any(|quiet| quiet == reason)))
                    .to_vec(),
                tokens: request.node().tokens()?,
                language: snapshot.setting(&LANGUAGE)?,
            })
        })
        .await
}

fn hidden(view: &View<'_>) -> Result<Vec<Hidden>, PageError> {
    let mut all = Vec::new();
    for (muted, ends) in view.snapshot.mutes()? {
        let (name, what) = match muted {
            Muted::Account(account) => (view.person(account)?.name, format!("ourspace:{account}")),
            Muted::Word(word) => (word.clone(), word),
            Muted::Thread(account, id) => (
                view.words.x("thread-of", &view.person(account)?.name),
                format!("ourspace:{account}/{id}"),
            ),
            Muted::Item(account, id) => {
                let name = view.words.x("post-of", &view.person(account)?.name);
                let item = view.snapshot.item(account, id)?;
                let said = item.map(|item| view.line(account, &item).excerpt);
                let said = said.filter(|said| !said.is_empty());
                let said = said.map_or_else(String::new, |said| format!(": {said}"));
                (name + &said, format!("{POST}{account}/{id}"))
            }
        };
        let ends = ends.map(rfc3339);
        all.push(Hidden { name, what, ends });
    }
    Ok(all)
}

/// A word that is not to be shown, or something that is to be shown again.
#[derive(Debug, Deserialize)]
pub(super) struct Mute {
    what: String,
    again: Option<String>,
    /// So many days; none, or no number, for good.
    #[serde(default)]
    days: String,
}

/// Somebody, a thread or a post, as a form names it; what is none of these is a word.
fn named(what: &str) -> Option<Muted> {
    if let Some(post) = what.strip_prefix(POST) {
        return item(post)
            .ok()
            .map(|(account, id)| Muted::Item(account, id));
    }
    let named = what.strip_prefix("ourspace:")?;
    match named.parse() {
        Ok(account) => Some(Muted::Account(account)),
        Err(_) => item(named)
            .ok()
            .map(|(account, id)| Muted::Thread(account, id)),
    }
}

pub(super) async fn mute(request: PageRequest, Fields(sent): Fields<Mute>) -> Response {
    request
        .answer(move |request| {
            let what = sent.what.trim();
            let muted = named(what).unwrap_or_else(|| Muted::Word(what.to_owned()));
            let until = until(request.node().now(), sent.days.parse().ok());
            match sent.again {
                Some(_) => request.node().unmute(&muted)?,
                None if what.is_empty() => {}
                None => request.node().mute(&muted, until)?,
            }
            Ok(go("/settings"))
        })
        .await
}

/// Saves name, picture, words about oneself, and the language.
pub(super) async fn save(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let form = form?;
            let now = request.node().now();
            let mut attacher = Attacher::new(request.home(), now)?;
            let avatar = match form.files.first() {
                Some((file, _)) => Some(Some(attacher.add_avatar(file)?)),
                None => None,
            };
            // What was not touched stays as it is by now, also where this page is an old one.
            let touched = |name: &str, before: &str| {
                let [typed, was] = [name, before].map(|name| form.text(name).replace("\r\n", "\n"));
                (typed != was).then_some(typed)
            };
            let edit = ProfileEdit {
                display_name: touched("name", "name-before"),
                bio: touched("bio", "bio-before"),
                avatar,
                ..ProfileEdit::default()
            };
            request.node().edit_profile(edit, Some(attacher.finish()))?;
            // None: as the browser says.
            let language = form.text("language");
            if language.is_empty() || Locale::of(language).is_some() {
                LANGUAGE.set(request.home(), &language.to_owned())?;
            }
            let look = form.text("look");
            if ["", "light", "dark"].contains(&look) {
                THEME.set(request.home(), &look.to_owned())?;
            }
            Ok(go("/settings"))
        })
        .await
}

/// Says of what one is told: the reasons that are ticked.
pub(super) async fn alerts(
    request: PageRequest,
    Fields(ticked): Fields<BTreeMap<String, String>>,
) -> Response {
    request
        .answer(move |request| {
            let mut hidden = NOTIFICATION_REASONS.map(str::to_owned).to_vec();
            hidden.retain(|reason| !ticked.contains_key(reason));
            HIDDEN_NOTIFICATIONS.set(request.home(), &hidden)?;
            Ok(go("/settings"))
        })
        .await
}

/// Gigabytes that the form offers at most.
const MOST: u64 = 100_000;

/// How much is kept.
#[derive(Debug, Deserialize)]
pub(super) struct Storage {
    /// Gigabytes.
    quota: u64,
    /// Sent where media shall wait.
    paused: Option<String>,
}

pub(super) async fn storage(request: PageRequest, Fields(sent): Fields<Storage>) -> Response {
    request
        .answer(move |request| {
            let quota = sent.quota.clamp(1, MOST).saturating_mul(GIGABYTE);
            let before = mirror::mirrors(request.home())?;
            if before.quota.div_ceil(GIGABYTE) != sent.quota {
                request.node().set_storage_limit(quota)?;
            }
            if before.paused != sent.paused.is_some() {
                request.node().pause_media(sent.paused.is_some())?;
            }
            Ok(go("/settings"))
        })
        .await
}

/// A token that is to be made, or taken back.
#[derive(Debug, Deserialize)]
pub(super) struct TokenForm {
    #[serde(default)]
    name: String,
    /// Sent where the program may write, too.
    writes: Option<String>,
    /// Sent if it also covers friends-only posts.
    friends: Option<String>,
    /// Sent if it also covers direct messages.
    messages: Option<String>,
    address_book: Option<String>,
    /// When the one was made that is taken back.
    revoke: Option<Millis>,
}

#[derive(Template)]
#[template(path = "token.html")]
struct Made {
    shell: Shell,
    token: String,
}

pub(super) async fn token(request: PageRequest, Fields(sent): Fields<TokenForm>) -> Response {
    request
        .answer(move |request| {
            if let Some(made) = sent.revoke {
                request.node().revoke_token(made)?;
                return Ok(go("/settings"));
            }
            let scope = match sent.writes {
                Some(_) => Scope::Write,
                None => Scope::Read,
            };
            let token = api::make_token(
                &request.app,
                sent.name.trim(),
                (
                    scope,
                    Scopes {
                        friends: sent.friends.is_some(),
                        messages: sent.messages.is_some(),
                        address_book: sent.address_book.is_some(),
                    },
                ),
            )?;
            let snapshot = request.snapshot()?;
            let view = request.view(&snapshot)?;
            html(&Made {
                shell: request.shell(&view, "settings", request.words.t("token-made"))?,
                token,
            })
        })
        .await
}
