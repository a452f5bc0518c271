//! The web app's pages and form handlers.
//!
//! Every page works without JavaScript. With it, buttons update only the part of the page that
//! changed.
//!
//! A handler reads one `Snapshot`, builds view models (`view`) and renders a template; a form calls
//! `Node`. `sign_in` guards every page, and open streams recheck their `Session`.

mod act;
mod apps;
mod articles;
pub(crate) mod authorize;
mod backup;
pub(crate) mod beginning;
mod blocking;
mod bookmarks;
mod bubbles;
mod calls;
mod catch_up;
mod chains;
mod chat;
mod chat_settings;
mod club_notices;
mod communities;
mod community_settings;
mod compose;
mod composer_choices;
mod composer_state;
mod connections;
mod contacts;
mod conversations;
mod demo;
mod devices;
mod directory;
mod edit;
mod encryption;
mod enter;
mod error;
mod events;
mod feeds;
mod first_link;
mod friends;
mod handles;
mod held;
mod help;
mod hosts;
mod import_export;
mod import_preview;
mod invitation;
mod invite;
mod lists;
mod magnet;
mod mentions;
mod message_files;
mod messages;
mod mirror_state;
mod mirror_status;
mod moves;
mod name;
mod navigation;
pub(crate) mod network;
mod notifications;
mod once;
mod password;
mod pay;
mod payment;
mod payment_errors;
mod payments;
mod people;
mod phone;
mod phone_link;
mod phrase_backup;
mod phrase_check;
mod phrase_steps;
mod phrases;
mod post_language;
mod preview;
mod problems;
mod profile;
mod reactions;
mod read_position;
mod recipients;
mod recovery;
mod redirect;
mod request;
mod restore;
mod restore_mirror;
mod returning;
mod scan;
mod search;
mod settings;
mod sign_in;
pub(crate) mod start;
mod start_over;
mod starter_packs;
mod startup;
mod streams;
mod system_notifications;
mod thread;
mod timeline;
pub(crate) mod unlock;
mod upload;
mod wallet;
mod website;

use std::sync::Arc;

use axum::{
    Router,
    extract::DefaultBodyLimit,
    http::{Method, StatusCode, Uri},
    middleware,
    response::{IntoResponse as _, Response},
    routing::{get, post},
};

use blocking::{Blocking, Offloaded};
use request::PageRequest;

use crate::{ON_DESKTOP, assets, state::AppState};

/// Maximum size in bytes of a form without files, enough for the longest text when URL-encoded.
const BODY: usize = 8 << 20;

pub(crate) fn router(app: Arc<AppState>) -> Router {
    Router::new()
        .route("/", get(Blocking(timeline::timeline)))
        .route("/newest", get(Blocking(timeline::newest)))
        .route(
            "/catch-up",
            get(Blocking(catch_up::catch_up)).post(Blocking(read_position::caught_up)),
        )
        .route(
            "/lists",
            get(Blocking(lists::page)).post(Blocking(lists::put)),
        )
        .route("/lists/change", post(Blocking(lists::change)))
        .route("/scan", post(scan::scan).layer(files()))
        .merge(if ON_DESKTOP {
            desktop_only()
        } else {
            browser_only()
        })
        .route("/follows/how", post(Blocking(act::how)))
        .route("/advise", post(Blocking(act::advise)))
        .route("/settings/alerts", post(Blocking(settings::alerts)))
        .route("/read", post(Blocking(read_position::note)))
        .route("/at/{account}", get(Offloaded(profile::profile)))
        .route("/at/{account}/{id}", get(Blocking(thread::thread)))
        .route("/at/{account}/{id}/history", get(Blocking(edit::history)))
        .route(
            "/at/{account}/{id}/reactions",
            get(Blocking(reactions::page)),
        )
        .route("/edit/{id}", get(Blocking(edit::edit)).post(edit::save))
        .route("/bookmarks", get(Blocking(bookmarks::bookmarks)))
        .route(
            "/people",
            get(Blocking(people::people)).post(Offloaded(people::follow)),
        )
        .route(
            "/alerts",
            get(Blocking(notifications::alerts)).post(Blocking(notifications::read)),
        )
        .route("/alerts/count", get(Blocking(notifications::count)))
        .route(
            "/alerts/unread",
            get(Blocking(system_notifications::unread)),
        )
        .route("/alerts/names", get(Blocking(system_notifications::names)))
        .route("/search", get(Offloaded(search::search)))
        .route("/names", get(Blocking(search::names)))
        .merge(connecting().merge(payments_and_names()))
        .merge(friends_and_groups())
        .merge(
            messages::router()
                .merge(calls::router())
                .merge(message_files::router())
                .merge(recipients::router()),
        )
        .merge(communities::router().merge(community_settings::router()))
        .merge(chat::router().merge(chat_settings::router()))
        .merge(settings_and_access().merge(recovery::router()))
        .merge(writing())
        .route("/live", get(streams::hear))
        .route("/media/{account}/{*path}", get(streams::media))
        .route("/face/{account}", get(crate::identicon::face))
        .route("/preview/{hash}", get(crate::identicon::preview))
        .route(
            "/devices",
            get(Blocking(devices::devices)).post(devices::consent),
        )
        .merge(begun())
        .merge(open())
        .fallback(absent)
        .method_not_allowed_fallback(elsewhere)
        .layer(DefaultBodyLimit::max(BODY))
        .layer(middleware::from_fn_with_state(Arc::default(), once::guard))
        .layer(middleware::from_fn(redirect::expose))
        .layer(middleware::from_fn_with_state(
            app.auth.clone(),
            sign_in::guard,
        ))
        .with_state(app)
}

/// The pages of a mirror-only node.
pub(crate) fn mirror_router(app: Arc<AppState>) -> Router {
    Router::new()
        .route("/", get(mirror_status::page).post(mirror_status::change))
        .route("/tokens", post(Blocking(mirror_status::token)))
        .route("/moderate", post(mirror_status::change))
        .route("/network/public", post(network::share))
        .merge(open())
        .fallback(|| async { request::go("/") })
        .layer(middleware::from_fn_with_state(Arc::default(), once::guard))
        .layer(middleware::from_fn_with_state(
            app.auth.clone(),
            sign_in::guard,
        ))
        .with_state(app)
}

/// The pages that need sockets, threads, other programs or a password.
fn desktop_only() -> Router<Arc<AppState>> {
    import_and_export()
        .route("/payments/{id}/sign", post(Blocking(payment::sign)))
        .route(
            "/payments/{id}/replace/{kind}",
            get(Blocking(payment::ask_replace)).post(Blocking(payment::replace)),
        )
        .merge(connections::router())
        .merge(contacts::router())
        .merge(phrases::router())
        .merge(website::router())
        .merge(apps::router())
        .merge(authorize::router())
        .route("/articles/paste", post(articles::paste))
        .route("/look", get(Blocking(demo::enter)).post(demo::look))
        .route("/help/images/{name}", get(help::image))
        .route("/backup", post(backup::backup))
        .route("/settings/password", post(Blocking(password::change)))
        .route("/password-strength", post(password::rate))
        .route("/settings/phone/revoke", post(Blocking(phone::revoke)))
        .route("/settings/startup", post(Blocking(startup::set)))
        .route("/settings/quit", post(Blocking(startup::quit)))
        .route("/network", get(network::network))
        .route("/network/tor", post(Blocking(network::tor)))
        .route("/network/gittorrent", post(Blocking(network::gittorrent)))
        .route("/magnet", post(Blocking(magnet::create)))
        .route("/network/public", post(network::share))
        .route("/settings/encryption", post(Blocking(encryption::switch)))
        .route(
            "/settings/encryption/decline",
            post(Blocking(encryption::decline)),
        )
}

fn browser_only() -> Router<Arc<AppState>> {
    phrase_steps::router()
        .route("/backup", get(Blocking(phrase_backup::download)))
        .route(
            "/network",
            get(|| async { request::go("/settings/mirror") }),
        )
}

fn writing() -> Router<Arc<AppState>> {
    articles::router()
        .merge(feeds::router())
        .merge(events::router())
        .route(
            "/write",
            get(Blocking(compose::page))
                .post(compose::publish)
                .layer(files()),
        )
        .route("/do/{what}", post(act::act))
        .route("/write/preview", post(compose::preview))
        .route("/block/{account}", get(Blocking(act::confirm_block)))
        .route("/write/copies", post(compose::copies))
        .route("/write/link", post(compose::first_link))
        .route("/card", post(compose::card))
        .route("/emoji", get(compose::emoji))
        .route("/hashtags", post(Blocking(search::follow_hashtag)))
}

fn settings_and_access() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/settings",
            get(Blocking(settings::settings))
                .post(settings::save)
                .layer(files()),
        )
        .route("/help", get(help::page))
        .route("/help/{name}", get(help::page))
        .route("/settings/storage", post(Blocking(settings::storage)))
        .route("/settings/muted", post(Blocking(settings::mute)))
        .route(
            "/settings/phone",
            get(Blocking(phone::page)).post(Blocking(phone::switch)),
        )
        .route("/settings/phone/alerts", post(Blocking(phone::alerts)))
        .route(
            "/settings/mirror",
            get(Blocking(hosts::page)).post(hosts::add),
        )
        .route("/settings/mirror/handle", post(hosts::set_handle))
        .route(
            "/settings/mirror/invite",
            get(Blocking(hosts::page)).post(hosts::invite),
        )
        .route("/settings/mirror/direct", post(Blocking(hosts::set_direct)))
        .route("/settings/mirror/change", post(Blocking(hosts::change)))
        .route("/moves/review", post(Blocking(moves::review)))
        .route("/devices/ask", post(Blocking(devices::ask)))
        .route(
            phone_link::PATH,
            get(phone_link::offer).post(phone_link::create),
        )
        .route("/devices/confirmation", post(Blocking(devices::confirm)))
        .route("/devices/approval", post(Blocking(devices::approve)))
}

fn import_and_export() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/moving",
            get(Blocking(import_export::page))
                .post(import_export::take)
                .layer(files()),
        )
        .route("/moving/confirm", post(Blocking(import_export::confirm)))
        .route("/moving/folder", post(Blocking(import_export::keep)))
        .route("/moving/pack", post(Blocking(import_export::pack)))
        .route("/moving/ourspace.zip", get(Blocking(import_export::packed)))
}

/// The pages about finding people and being found.
fn connecting() -> Router<Arc<AppState>> {
    Router::new()
        .merge(invite::router())
        .route(
            "/invitation",
            get(invitation::page).post(invitation::accept),
        )
        .route("/invitation/mirror", post(invitation::replace_mirror))
        .route("/directory", get(directory::page))
        .route("/settings/mirror/listing", post(directory::set_listed))
        .route(
            "/operator",
            get(mirror_status::page).post(mirror_status::change),
        )
        .route(
            "/avatars/{account}/{written}",
            get(Blocking(preview::avatar)),
        )
        .route("/previews", post(Blocking(preview::fetch)))
        .route("/previews/{account}/{*path}", get(Blocking(preview::image)))
        .route(
            "/starter-packs",
            get(Blocking(starter_packs::page)).post(Blocking(starter_packs::share)),
        )
        .route(
            "/starter-packs/follow",
            post(Blocking(starter_packs::follow)),
        )
        .route("/link.svg", get(people::qr))
        .route("/follows/retry", post(Blocking(people::retry)))
}

fn payments_and_names() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/pay",
            get(Blocking(pay::page)).post(Offloaded(pay::prepare)),
        )
        .route("/payments", get(Offloaded(payments::page)))
        .route("/payments/{id}", get(Offloaded(payment::page)))
        .route("/payments/{id}/wallet", post(Blocking(payment::wallet)))
        .route(
            "/payments/{id}/transaction",
            post(Offloaded(payment::transaction)),
        )
        .route("/payments/{id}/discard", post(Blocking(payment::discard)))
        .route(
            "/settings/chains",
            get(Blocking(chains::page)).post(Offloaded(chains::save)),
        )
        .route("/settings/handles", post(Blocking(handles::save)))
        .route(
            "/settings/name",
            get(Offloaded(name::page)).post(Blocking(name::claim)),
        )
}

fn friends_and_groups() -> Router<Arc<AppState>> {
    Router::new()
        .route(
            "/friends",
            get(Blocking(friends::page)).post(Blocking(friends::add)),
        )
        .route("/friends/remove", post(Blocking(friends::remove)))
        .route("/friends/confirm", post(Blocking(friends::confirm)))
        .route("/friends/group", post(Blocking(friends::group)))
        .route(
            "/moves",
            get(Blocking(moves::page)).post(Blocking(moves::decide)),
        )
        .route("/held", get(Blocking(held::page)).post(held::decide))
}

/// Redirects the setup pages to the app, since the account already exists.
fn begun() -> Router<Arc<AppState>> {
    let pages = [
        "/new",
        "/words",
        "/check",
        "/sign-in",
        "/wallet",
        "/invited",
        "/join",
        "/join/link",
        "/finish",
    ];
    let leads = |router: Router<_>, page| router.route(page, get(|| async { request::go("/") }));
    pages
        .into_iter()
        .fold(Router::new(), leads)
        .route("/return", get(Blocking(start_over::page)))
        .route("/return/mirror", get(Blocking(start_over::page)))
}

/// Disables the body limit for forms with files, which are streamed to disk.
pub(super) fn files() -> DefaultBodyLimit {
    DefaultBodyLimit::disable()
}

/// Routes that need only an allowed host name. They serve no user data.
fn open<S: Clone + Send + Sync + 'static>() -> Router<S> {
    Router::new()
        .route("/assets/{version}/{*name}", get(assets::asset))
        .route("/manifest.webmanifest", get(assets::manifest))
        .route("/push-worker.js", get(assets::push_worker))
}

/// Redirects a GET of a form's action URL, which has no page of its own, to the form.
async fn elsewhere(method: Method, uri: Uri) -> Response {
    if !matches!(method, Method::GET | Method::HEAD) {
        return StatusCode::METHOD_NOT_ALLOWED.into_response();
    }
    request::go(match uri.path().split('/').nth(1).unwrap_or_default() {
        "devices" => "/devices",
        "moving" => "/moving",
        "settings" | "tokens" | "backup" => "/settings",
        "network" => "/network",
        "friends" => "/friends",
        "messages" => "/messages",
        "payments" => "/payments",
        "contacts" => "/contacts",
        "scan" | "follows" | "previews" | "starter-packs" => "/people",
        _ => "/",
    })
}

async fn absent(call: PageRequest) -> Response {
    call.answer(|_| Err(error::PageError::absent())).await
}
