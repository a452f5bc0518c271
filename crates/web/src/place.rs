//! The state that the app and the HTTP API share.

use std::sync::Arc;

use ourspace_node::api::Node;

use crate::{door::Door, moving::Moving, site::Site};

/// The node, and what the HTTP layer adds to it.
pub(crate) struct Place {
    pub(crate) node: Node,
    pub(crate) site: Arc<Site>,
    pub(crate) door: Door,
    /// The running or last import or export.
    pub(crate) moving: Moving,
}
