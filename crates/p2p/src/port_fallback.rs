//! Dials TCP from a new port when the system refuses to reuse the listening port.
//!
//! libp2p dials from the listening port for hole punching, and falls back only on the error that Unix
//! reports. Wine refuses every such dial, and Windows one that repeats a recent connection.

use std::{
    io::{
        self,
        ErrorKind::{AddrInUse, PermissionDenied},
    },
    pin::Pin,
    task::{Context, Poll},
};

use futures::future::BoxFuture;
use libp2p::{
    Multiaddr, Transport, TransportError,
    core::transport::{DialOpts, ListenerId, PortUse, TransportEvent},
};
use ourspace_platform::{SYSTEM, System};

pub(crate) struct PortFallback<T>(pub(crate) T);

impl<T> Transport for PortFallback<T>
where
    T: Transport<Error = io::Error, Output: Send, Dial: Send + 'static> + Unpin,
{
    type Output = T::Output;
    type Error = io::Error;
    type ListenerUpgrade = T::ListenerUpgrade;
    type Dial = BoxFuture<'static, io::Result<T::Output>>;

    forward!(0: listen_on, remove_listener);

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        let first = self.0.dial(address.clone(), options)?;
        if SYSTEM != System::Windows || options.port_use == PortUse::New {
            return Ok(Box::pin(first));
        }
        // A dial sends nothing until it is polled.
        let second = self.0.dial(
            address,
            DialOpts {
                port_use: PortUse::New,
                ..options
            },
        )?;
        Ok(Box::pin(async {
            match first.await {
                Err(error) if matches!(error.kind(), AddrInUse | PermissionDenied) => second.await,
                result => result,
            }
        }))
    }

    fn poll(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, io::Error>> {
        Pin::new(&mut self.0).poll(cx)
    }
}
