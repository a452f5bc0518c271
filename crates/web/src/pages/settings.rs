//! The settings pages and their forms.

use std::collections::BTreeMap;

use askama::Template;
use axum::{
    Form as Fields,
    extract::{Multipart, Query},
    response::Response,
};
use ourspace_node::{
    account::encryption::Encryption,
    api::{
        Muted, PreferencesChange,
        settings::{HIDDEN_NOTIFICATIONS, LANGUAGE, NOTIFICATION_REASONS, THEME},
    },
    home::autostart::ServiceView,
    people::friends::DefaultAudience,
    publishing::{
        attach::Attacher,
        compose::{ProfileEdit, as_typed},
    },
    recovery::status,
    sync::mirror,
};
use ourspace_protocol::{feed::model::Profile, time::rfc3339};
use serde::Deserialize;

use super::{
    act::until,
    error::{PageError, PageResult},
    handles,
    request::{GIGABYTE, PageRequest, Shell, html, item},
    timeline::Tab,
    upload::Form,
};
use crate::{
    i18n::Locale,
    view::{Person, View},
};

/// Prefix of a hidden post in a form value.
const POST: &str = "post:";
/// Maximum blocked accounts to show.
const BLOCKED: usize = 200;

#[derive(Template)]
#[template(path = "settings.html")]
struct Page {
    shell: Shell,
    tabs: Vec<Tab>,
    section: Section,
}

/// The data of one tab.
enum Section {
    Profile {
        profile: Box<Profile>,
        banner: Option<String>,
    },
    Preferences {
        /// The chosen language; empty for the browser's.
        language: String,
        /// Each reason for a notification, and whether it is on.
        alerts: Vec<(&'static str, bool)>,
        unseen: Unseen,
    },
    Account {
        has_key: bool,
        encryption: Encryption,
        expires: Option<String>,
    },
    Advanced {
        /// In gigabytes.
        quota: u64,
        paused: bool,
        service: Option<ServiceView>,
    },
}

/// The tabs' names, which are also the keys of their titles.
const TABS: [&str; 5] = ["profile", "preferences", "account", "recovery", "advanced"];

pub(super) fn tabs(words: Locale, open: &str) -> Vec<Tab> {
    let tab = |name| Tab {
        name: words.t(name),
        open: name == open,
        href: match name {
            "recovery" => format!("/settings/{name}"),
            _ => format!("/settings?tab={name}"),
        },
    };
    TABS.map(tab).into()
}

#[derive(Deserialize)]
pub(super) struct Open {
    tab: Option<String>,
}

/// The user's moderation settings.
struct Unseen {
    muted: Vec<Hidden>,
    /// Accounts whose posts are neither fetched nor shown.
    blocked: Vec<Person>,
    /// Authors of subscribed block lists, and accounts exempt from those lists.
    advisers: Vec<Person>,
    exempted: Vec<Person>,
}

/// A mute rule.
struct Hidden {
    name: String,
    /// The form value: a word, `ourspace:` with an account or thread, or `post:` with a post.
    what: String,
    /// Expiry time.
    ends: Option<String>,
}

impl Page {
    fn languages() -> Vec<(&'static str, &'static str)> {
        Locale::all().collect()
    }

    /// The mute durations offered, in days.
    fn terms() -> [u64; 3] {
        [1, 7, 30]
    }
}

pub(super) fn settings(request: &PageRequest, Query(open): Query<Open>) -> PageResult {
    let snapshot = request.snapshot()?;
    let tab = open.tab.as_deref().unwrap_or("profile");
    let view = request.view(&snapshot)?;
    let mut shell = request.shell(&view, "settings", request.words.t("settings"))?;
    shell.banners.problems = request.problems();
    html(&Page {
        shell,
        tabs: tabs(request.words, tab),
        section: section(request, &view, tab)?,
    })
}

fn section(request: &PageRequest, view: &View<'_>, tab: &str) -> Result<Section, PageError> {
    let snapshot = view.snapshot;
    let node = request.node();
    Ok(match tab {
        "profile" => {
            let mut profile = Box::new(snapshot.profile(request.own())?);
            profile.bio.value = as_typed(&profile.bio.value);
            Section::Profile {
                banner: view.banner(request.own(), &profile)?,
                profile,
            }
        }
        "preferences" => {
            let off = snapshot.setting(&HIDDEN_NOTIFICATIONS)?;
            let alerts =
                NOTIFICATION_REASONS.map(|reason| (reason, !off.iter().any(|off| off == reason)));
            Section::Preferences {
                language: snapshot.setting(&LANGUAGE)?,
                alerts: alerts.to_vec(),
                unseen: Unseen {
                    muted: hidden(view)?,
                    blocked: view.people(snapshot.blocked(BLOCKED)?)?,
                    advisers: view.people(snapshot.subscriptions()?)?,
                    exempted: view.people(snapshot.exemptions()?)?,
                },
            }
        }
        "account" => {
            let status = status::status(request.home(), node.now()).map_err(PageError::failed)?;
            Section::Account {
                has_key: node.access().has_password(),
                encryption: node.encryption().map_err(PageError::failed)?,
                expires: status.grant.expires,
            }
        }
        "advanced" => {
            let storage = mirror::mirrors_of(request.home(), &[])?;
            Section::Advanced {
                quota: storage.quota.div_ceil(GIGABYTE),
                paused: storage.paused,
                service: node
                    .daemon()
                    .autostart()
                    .map(|service| service.status(true)),
            }
        }
        _ => return Err(PageError::absent()),
    })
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

/// A form that mutes a word or removes a mute.
#[derive(Debug, Deserialize)]
pub(super) struct Mute {
    what: String,
    again: Option<String>,
    /// Duration in days; permanent if empty or not a number.
    #[serde(default)]
    days: String,
}

/// Parses a form value as an account, thread or post. `None` means that it is a word.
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

pub(super) fn mute(request: &PageRequest, Fields(sent): Fields<Mute>) -> PageResult {
    let what = sent.what.trim();
    let muted = named(what).unwrap_or_else(|| Muted::Word(what.to_owned()));
    let until = until(request.node().now(), sent.days.parse().ok());
    match sent.again {
        Some(_) => request.node().moderation().unmute(&muted)?,
        None if what.is_empty() => {}
        None => request.node().moderation().mute(&muted, until)?,
    }
    Ok(request.back("/settings"))
}

/// Saves the profile, default audience, language and theme.
pub(super) async fn save(request: PageRequest, body: Multipart) -> Response {
    let form = Form::read(body, request.home().path()).await;
    request
        .answer(move |request| {
            let form = form?;
            let now = request.node().now();
            let mut attacher = Attacher::new(request.home(), now)?;
            // A refused image must not cost the other changes.
            let mut refusal = None;
            let mut checked = |added: Result<_, ourspace_node::publishing::attach::AttachError>| {
                added
                    .map(Some)
                    .map_err(|error| refusal = Some(PageError::of_image(error)))
                    .ok()
            };
            let avatar = match form.files.first() {
                Some((file, _)) => checked(attacher.add_avatar(file)),
                None => form.given("remove-avatar").map(|_| None),
            };
            let banner = match &form.banner {
                Some(file) => checked(attacher.add_banner(file)),
                None => form.given("remove-banner").map(|_| None),
            };
            // Apply only edited fields, so that a stale page does not revert newer changes.
            let touched = |name: &str, before: &str| {
                let [typed, was] = [name, before].map(|name| form.text(name).replace("\r\n", "\n"));
                (typed != was).then_some(typed)
            };
            let edit = ProfileEdit {
                display_name: touched("name", "name-before"),
                bio: touched("bio", "bio-before"),
                language: touched("post-language", "post-language-before"),
                banner,
                avatar,
                ..ProfileEdit::default()
            };
            let is_profile = form.field("name").or(form.field("bio")).is_some()
                || edit.avatar.is_some()
                || edit.banner.is_some();
            if is_profile {
                request.node().edit_profile(edit, Some(attacher.finish()))?;
            }
            if let Some(error) = refusal {
                return Err(error);
            }
            if let Some(language) = form
                .field("language")
                .filter(|tag| tag.is_empty() || Locale::of(tag).is_some())
            {
                LANGUAGE.set(request.home(), &language.to_owned())?;
            }
            request.node().change_preferences(&PreferencesChange {
                audience: form.given("audience").and_then(DefaultAudience::named),
                ..PreferencesChange::default()
            })?;
            if let Some(look @ ("" | "light" | "dark")) = form.field("look") {
                THEME.set(request.home(), &look.to_owned())?;
            }
            Ok(request.back("/settings"))
        })
        .await
}

/// Enables the checked notification types and hides the rest.
pub(super) fn alerts(
    request: &PageRequest,
    Fields(ticked): Fields<BTreeMap<String, String>>,
) -> PageResult {
    let mut hidden = NOTIFICATION_REASONS.map(str::to_owned).to_vec();
    hidden.retain(|reason| !ticked.contains_key(reason));
    HIDDEN_NOTIFICATIONS.set(request.home(), &hidden)?;
    Ok(request.back("/settings"))
}

/// The form's maximum storage limit in gigabytes.
const MAX_GIGABYTES: u64 = 100_000;

/// The storage settings form.
#[derive(Debug, Deserialize)]
pub(super) struct Storage {
    /// Gigabytes.
    quota: u64,
    /// Sent to pause media downloads.
    paused: Option<String>,
}

pub(super) fn storage(request: &PageRequest, Fields(sent): Fields<Storage>) -> PageResult {
    let quota = sent.quota.clamp(1, MAX_GIGABYTES).saturating_mul(GIGABYTE);
    let before = mirror::mirrors_of(request.home(), &[])?;
    if before.quota.div_ceil(GIGABYTE) != sent.quota {
        request.node().set_storage_limit(quota)?;
    }
    if before.paused != sent.paused.is_some() {
        request.node().pause_media(sent.paused.is_some())?;
    }
    Ok(request.back("/settings"))
}
