//! What browsers see: the web app of a home, and its own feed as anybody may read it.
//!
//! ```text
//! site    the own feed, and what is kept of others, as their authors signed it: only to be read
//! door    who may use the app: names of this machine, origins, the key in the cookie
//! words   the languages of the app
//! show    people and posts as pages show them
//! following, lists, moderation, uploads, files   what pages and programs do in the same way
//! pages   the pages, and what their buttons do
//! api     the same for other programs: JSON, with tokens
//! front   the one router that a browser talks to, before and after there is an account
//! ```
//!
//! Site and app never share an origin: what a feed's author wrote as a page is shown by `site`, and
//! the app shows only what it has made itself of checked posts. Both answer only to requests that
//! name this machine's own address as their host, so that no web page can reach them under a name
//! of its own (DNS rebinding). Sockets are handed in; nothing here opens one, and the time comes
//! from [`Around`].

mod api;
mod assets;
mod auth;
mod compat;
mod conn_limit;
mod explain;
mod files;
mod i18n;
mod import_export;
mod live;
mod pages;
mod router;
mod server;
mod site;
mod state;
mod uploads;
mod view;

pub use auth::{Hosts, Key};
#[doc(hidden)]
pub use compat::*;
pub use explain::{Explain, Finding};
pub use router::AppRouter;
pub use server::serve;
pub use site::Site;
