//! The state that the app and the HTTP API share.

use std::sync::{Arc, Mutex, atomic::AtomicBool};

use ourspace_node::{
    account::phrases::Phrases,
    api::Node,
    people::contacts::{ContactMatch, Identifier},
};

use crate::{auth::Auth, import_export::ImportExport, site::Site};

/// The node, and what the HTTP layer adds to it.
pub(crate) struct AppState {
    pub(crate) node: Arc<Node>,
    pub(crate) site: Arc<Site>,
    pub(crate) auth: Auth,
    /// Whether the account was just created, and the offer to start at login is unanswered.
    pub(crate) offers_autostart: AtomicBool,
    /// The running or last import or export.
    pub(crate) import_export: ImportExport,
    /// The last search for one identifier. It is kept here so that no URL contains the identifier.
    pub(crate) contact_search: Mutex<Option<(Identifier, Vec<ContactMatch>)>>,
    /// The phrases between the page that shows them and their check.
    pub(crate) shown_phrases: Mutex<Option<Phrases>>,
}
