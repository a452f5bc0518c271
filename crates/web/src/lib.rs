//! The HTTP layer: the web app, the HTTP API and the user's public feed.
//!
//! ```text
//! server         the accept loop and shutdown
//! conn_limit     the connection limit
//! site           the user's feed and publicly pinned feeds, read-only, as signed by their authors
//! mirror_site    what a mirror serves over HTTPS: websites, packages and the report form
//! router         the app's top-level router, before and after an account exists
//! auth           authentication: host names, origins and the session cookie
//! state          state shared by the pages and the API
//! pages          HTML pages and form handlers
//! api            the JSON API for other programs, with token authentication
//! view           view models for accounts and posts
//! i18n           localization
//! assets         embedded styles, scripts and images
//! live           live updates for open pages
//! explain        the connectivity report as text
//! files          feed files and media streaming, for the pages and the API
//! frontend       what the Mastodon API shares with the app
//! uploads        resumable uploads, for the pages and the API
//! import_export  progress of a background import or export
//! ```
//!
//! The site and the app never share an origin: `site` serves pages written by a feed's author,
//! while the app shows only HTML that it renders itself from verified posts. To prevent DNS
//! rebinding, both accept only requests whose host is this machine's own address; only the opt-in
//! public site accepts any host.
//!
//! The app and the API call the node through one handle, `ourspace_node::api::Node`, whose `Daemon`
//! supplies the time. The caller passes in the sockets; this crate opens none.

mod api;
mod assets;
mod auth;
mod conn_limit;
mod explain;
mod explain_connections;
mod explain_hosts;
mod explain_invite;
mod explain_people;
mod files;
pub mod frontend;
mod i18n;
mod identicon;
mod import_export;
mod live;
mod mirror_site;
mod pages;
pub mod responses;
mod router;
pub mod schema;
mod server;
mod site;
mod state;
mod texts;
mod uploads;
mod view;

pub use api::schemas::api_schemas;
pub use auth::{Hosts, Key};
pub use explain::{Explain, Finding};
pub use mirror_site::MirrorSite;
pub use router::AppRouter;
pub use server::serve;
pub use site::Site;
pub use texts::TEXT_READER;

/// False in the browser app. Routes that it cannot serve stay unmounted, which keeps their code out of its download.
const ON_DESKTOP: bool = !ourspace_platform::IN_BROWSER;

/// The host that has served the browser app.
fn bundle_host() -> String {
    std::env::var("OURSPACE_BUNDLE_HOST").unwrap_or_default()
}
