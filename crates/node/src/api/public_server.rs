//! The switch of the public web server.

use futures::executor::block_on;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Node, settings::PUBLIC_SERVER};
use crate::blog::website::WebsiteError;

/// The state of the public web server.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PublicServerView {
    /// Whether it starts with the node.
    pub enabled: bool,
    /// Its port, while it listens.
    pub port: Option<u16>,
}

/// Methods fail with a [`WebsiteError`].
impl Node {
    /// The state of the public web server.
    pub fn public_server(&self) -> Result<PublicServerView, WebsiteError> {
        Ok(PublicServerView {
            enabled: PUBLIC_SERVER.get(self.home())?,
            port: self.daemon().public_port(),
        })
    }

    /// Turns it on or off, now and for later runs. This method blocks briefly.
    pub fn set_public_server(&self, on: bool) -> Result<(), WebsiteError> {
        block_on(self.daemon().set_public_server(on)).map_err(WebsiteError::Invalid)?;
        self.writable(|node| Ok(PUBLIC_SERVER.set(node.home(), &on)?))
    }
}
