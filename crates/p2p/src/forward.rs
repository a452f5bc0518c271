//! A macro for types that wrap a libp2p behaviour or transport.

/// `forward!(field: method, …)` defines methods of `NetworkBehaviour` or `Transport` as calls to the
/// wrapped field. The caller imports the types in their signatures.
macro_rules! forward {
    ($field:tt: $($method:ident),+) => {
        $(forward!(@$method $field);)+
    };
    (@define $field:tt $method:ident($($name:ident: $kind:ty),+) -> $output:ty) => {
        fn $method(&mut self, $($name: $kind),+) -> $output {
            self.$field.$method($($name),+)
        }
    };

    (@handle_pending_inbound_connection $field:tt) => {
        forward!(@define $field handle_pending_inbound_connection(
            id: ConnectionId, local: &Multiaddr, remote: &Multiaddr
        ) -> Result<(), ConnectionDenied>);
    };
    (@handle_pending_outbound_connection $field:tt) => {
        forward!(@define $field handle_pending_outbound_connection(
            id: ConnectionId, peer: Option<PeerId>, addresses: &[Multiaddr], role: Endpoint
        ) -> Result<Vec<Multiaddr>, ConnectionDenied>);
    };
    (@handle_established_inbound_connection $field:tt) => {
        forward!(@define $field handle_established_inbound_connection(
            id: ConnectionId, peer: PeerId, local: &Multiaddr, remote: &Multiaddr
        ) -> Result<THandler<Self>, ConnectionDenied>);
    };
    (@handle_established_outbound_connection $field:tt) => {
        forward!(@define $field handle_established_outbound_connection(
            id: ConnectionId, peer: PeerId, address: &Multiaddr, role: Endpoint, port: PortUse
        ) -> Result<THandler<Self>, ConnectionDenied>);
    };
    (@on_swarm_event $field:tt) => {
        forward!(@define $field on_swarm_event(event: FromSwarm<'_>) -> ());
    };
    (@on_connection_handler_event $field:tt) => {
        forward!(@define $field on_connection_handler_event(
            peer: PeerId, id: ConnectionId, event: THandlerOutEvent<Self>
        ) -> ());
    };
    (@poll $field:tt) => {
        forward!(@define $field poll(
            cx: &mut Context<'_>
        ) -> Poll<ToSwarm<Self::ToSwarm, THandlerInEvent<Self>>>);
    };

    (@listen_on $field:tt) => {
        forward!(@define $field listen_on(
            id: ListenerId, address: Multiaddr
        ) -> Result<(), TransportError<Self::Error>>);
    };
    (@remove_listener $field:tt) => {
        forward!(@define $field remove_listener(id: ListenerId) -> bool);
    };
    (@dial $field:tt) => {
        forward!(@define $field dial(
            address: Multiaddr, options: DialOpts
        ) -> Result<Self::Dial, TransportError<Self::Error>>);
    };
}
