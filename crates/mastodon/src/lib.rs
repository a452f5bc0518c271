//! The Mastodon client API, so that Mastodon apps work with a user's node (`docs/how-to/apps.md`).
//!
//! `server` authenticates a request and finds its handler in `routes`. Handlers call `node::api`, and
//! `view` turns the results into Mastodon's `entities`. The web app's cookie is never accepted here.
//!
//! `daemon::http::mastodon` follows the API's switch, and serves `router` on its own port. Handlers
//! read through `Call::snapshot`, which hides decrypted items from a token without the friends
//! scope. `Call::render` assigns the numeric IDs that a response lacks
//! (`store::private::numeric_ids`), and renders it again. OAuth is in `node::api::apps`, and its
//! consent page in `web::pages::authorize`. See decision 0055.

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

pub use {params::Params, server::router, state::Origins};
