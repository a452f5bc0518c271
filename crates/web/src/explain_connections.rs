//! What connecting an account reveals, for the app and the CLI.

use ourspace_node::foreign::Network;

use crate::explain::Explain;

impl Explain {
    /// The disclosure that comes before an account on this network is connected.
    #[must_use]
    pub fn connecting(self, network: Network, tor_only: bool) -> String {
        let servers = if network == Network::Nostr {
            "connect-reveals-relays"
        } else {
            "connect-reveals-server"
        };
        let address = if tor_only {
            "connect-reveals-tor"
        } else {
            "connect-reveals-ip"
        };
        [servers, address, "connect-reveals-wallet"]
            .map(|key| self.0.t(key))
            .join(" ")
    }
}
