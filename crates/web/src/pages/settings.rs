//! Settings: who one is, how the app speaks, how much is kept.

use std::collections::BTreeMap;

use askama::Template;
use axum::{Form as Fields, extract::Multipart, response::Response};
use ourspace_node::{
    api::{
        Muted, Scope, Token,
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
    call::{Call, GIGABYTE, Shell, go, html, item},
    trouble::Trouble,
    upload::Form,
};
use crate::{
    api,
    show::{Person, Show},
    words::Words,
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
        Words::all().collect()
    }

    /// Days for which something can be muted.
    fn terms() -> [u64; 3] {
        [1, 7, 30]
    }
}

pub(super) async fn settings(call: Call) -> Response {
    call.answer(|call| {
        let status = status::status(call.home(), call.node().now());
        let kept = mirror::mirrors(call.home())?;
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        let profile = snapshot.profile(call.own())?;
        let quiet = snapshot.setting(&HIDDEN_NOTIFICATIONS)?;
        html(&Page {
            shell: call.shell(&show, "settings", call.words.t("settings"))?,
            profile,
            status: status.map_err(Trouble::failed)?,
            quota: kept.quota.div_ceil(GIGABYTE),
            paused: kept.paused,
            has_key: call.home().keystore_path().exists(),
            unseen: Unseen {
                muted: hidden(&show)?,
                blocked: show.people(snapshot.blocked(BLOCKED)?)?,
                advisers: show.people(snapshot.subscriptions()?)?,
                exempted: show.people(snapshot.exemptions()?)?,
            },
            alerts: NOTIFICATION_REASONS
                .map(|reason| (reason, !quiet.iter().any(|quiet| quiet == reason)))
                .to_vec(),
            tokens: call.node().tokens()?,
            language: snapshot.setting(&LANGUAGE)?,
        })
    })
    .await
}

fn hidden(show: &Show<'_>) -> Result<Vec<Hidden>, Trouble> {
    let mut all = Vec::new();
    for (muted, ends) in show.snapshot.mutes()? {
        let (name, what) = match muted {
            Muted::Account(account) => (show.person(account)?.name, format!("ourspace:{account}")),
            Muted::Word(word) => (word.clone(), word),
            Muted::Thread(account, id) => (
                show.words.x("thread-of", &show.person(account)?.name),
                format!("ourspace:{account}/{id}"),
            ),
            Muted::Item(account, id) => {
                let name = show.words.x("post-of", &show.person(account)?.name);
                let item = show.snapshot.item(account, id)?;
                let said = item.map(|item| show.line(account, &item).excerpt);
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

pub(super) async fn mute(call: Call, Fields(sent): Fields<Mute>) -> Response {
    call.answer(move |call| {
        let what = sent.what.trim();
        let muted = named(what).unwrap_or_else(|| Muted::Word(what.to_owned()));
        let until = until(call.node().now(), sent.days.parse().ok());
        match sent.again {
            Some(_) => call.node().unmute(&muted)?,
            None if what.is_empty() => {}
            None => call.node().mute(&muted, until)?,
        }
        Ok(go("/settings"))
    })
    .await
}

/// Saves name, picture, words about oneself, and the language.
pub(super) async fn save(call: Call, body: Multipart) -> Response {
    let form = Form::read(body, call.home().path()).await;
    call.answer(move |call| {
        let form = form?;
        let now = call.node().now();
        let mut attacher = Attacher::new(call.home(), now)?;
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
        call.node().edit_profile(edit, Some(attacher.finish()))?;
        // None: as the browser says.
        let language = form.text("language");
        if language.is_empty() || Words::of(language).is_some() {
            LANGUAGE.set(call.home(), &language.to_owned())?;
        }
        let look = form.text("look");
        if ["", "light", "dark"].contains(&look) {
            THEME.set(call.home(), &look.to_owned())?;
        }
        Ok(go("/settings"))
    })
    .await
}

/// Says of what one is told: the reasons that are ticked.
pub(super) async fn alerts(
    call: Call,
    Fields(ticked): Fields<BTreeMap<String, String>>,
) -> Response {
    call.answer(move |call| {
        let mut hidden = NOTIFICATION_REASONS.map(str::to_owned).to_vec();
        hidden.retain(|reason| !ticked.contains_key(reason));
        HIDDEN_NOTIFICATIONS.set(call.home(), &hidden)?;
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

pub(super) async fn storage(call: Call, Fields(sent): Fields<Storage>) -> Response {
    call.answer(move |call| {
        let quota = sent.quota.clamp(1, MOST).saturating_mul(GIGABYTE);
        let before = mirror::mirrors(call.home())?;
        if before.quota.div_ceil(GIGABYTE) != sent.quota {
            call.node().set_storage_limit(quota)?;
        }
        if before.paused != sent.paused.is_some() {
            call.node().pause_media(sent.paused.is_some())?;
        }
        Ok(go("/settings"))
    })
    .await
}

/// A token that is to be made, or taken back.
#[derive(Debug, Deserialize)]
pub(super) struct TokenWish {
    #[serde(default)]
    name: String,
    /// Sent where the program may write, too.
    writes: Option<String>,
    /// When the one was made that is taken back.
    revoke: Option<Millis>,
}

#[derive(Template)]
#[template(path = "token.html")]
struct Made {
    shell: Shell,
    token: String,
}

pub(super) async fn token(call: Call, Fields(sent): Fields<TokenWish>) -> Response {
    call.answer(move |call| {
        if let Some(made) = sent.revoke {
            call.node().revoke_token(made)?;
            return Ok(go("/settings"));
        }
        let scope = match sent.writes {
            Some(_) => Scope::Write,
            None => Scope::Read,
        };
        let token = api::make_token(&call.place, sent.name.trim(), scope)?;
        let snapshot = call.node().snapshot()?;
        let show = call.show(&snapshot)?;
        html(&Made {
            shell: call.shell(&show, "settings", call.words.t("token-made"))?,
            token,
        })
    })
    .await
}
