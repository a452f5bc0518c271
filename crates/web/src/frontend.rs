//! What the Mastodon API shares with the web app: files, headers, linked text and the sign-in's waiting page.

use axum::{Router, routing::get};

pub use crate::{
    auth::{allow_any_origin, safe},
    files::{give as media, of_message as message_file},
    pages::authorize::waiting_page,
    site::media_file,
    uploads::spool,
    view::text_html,
};

/// The styles and images of the waiting page.
pub fn assets() -> Router {
    Router::new().route("/assets/{version}/{*name}", get(crate::assets::asset))
}

/// The media type that a message's file is served with.
#[must_use]
pub fn media_type(name: &str) -> &'static str {
    crate::site::kind(&crate::files::media_path(name)).mime
}
