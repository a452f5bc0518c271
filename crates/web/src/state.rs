//! The state that the app and the HTTP API share.

use std::sync::Arc;

use ourspace_node::api::Node;

use crate::{auth::Auth, import_export::ImportExport, site::Site};

/// The node, and what the HTTP layer adds to it.
pub(crate) struct AppState {
    pub(crate) node: Node,
    pub(crate) site: Arc<Site>,
    pub(crate) auth: Auth,
    /// The running or last import or export.
    pub(crate) import_export: ImportExport,
}
