//! The Mastodon client API, so that Mastodon apps work with a user's node (`docs/apps.md`).
//!
//! `server` authenticates a request and finds its handler in `routes`. Handlers call `node::api`, and
//! `view` turns the results into Mastodon's `entities`. The web app's cookie is never accepted here.

mod call;
mod entities;
mod error;
mod files;
mod paging;
mod params;
mod routes;
mod server;
mod state;
mod streaming;
mod uploads;
mod view;

#[doc(hidden)]
pub use {params::Params, server::router, state::Origins};
