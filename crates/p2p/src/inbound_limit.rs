//! Rate limiting of inbound connections. A handshake costs elliptic-curve work before the peer is
//! authenticated, so the limit applies to the source IP prefix.
//!
//! Connections over the limit are queued, then accepted or rejected a few seconds later. A client
//! that is rejected immediately retries immediately, which is itself load.

use std::{
    collections::VecDeque,
    pin::Pin,
    task::{Context, Poll},
    time::Duration,
};

use libp2p::{
    Multiaddr, Transport,
    core::transport::{DialOpts, ListenerId, TransportError, TransportEvent},
};
use ourspace_protocol::{machine::rate::Rate, time::Millis};
use tokio::time::{Sleep, sleep};

use crate::{
    config::Clock,
    token_bucket::{Left, Part},
};

/// Connection rate limit per IP prefix. Many nodes may share one address, in a test or behind NAT,
/// and all connect when this node starts.
const PREFIX_RATE: Rate = Rate {
    burst: 256,
    second: 4,
};
/// Maximum queued connections; further ones are rejected.
const MAX_QUEUED: usize = 256;
/// Maximum time that a connection stays queued. Handshakes time out after eight seconds.
const QUEUE_TIMEOUT: Millis = 3_000;
/// Interval between queue checks.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Connections queued or rejected per poll before yielding to other work.
const POLL_BUDGET: usize = 32;

/// A transport wrapper that rate-limits inbound connections per IP prefix.
pub(crate) struct InboundLimit<T: Transport> {
    inner: T,
    clock: Clock,
    parts: Left<Part>,
    waiting: VecDeque<Waiting<T>>,
    /// Timer for the next queue check, set while connections are queued.
    look: Option<Pin<Box<Sleep>>>,
}

type Event<T> = TransportEvent<<T as Transport>::ListenerUpgrade, <T as Transport>::Error>;

/// A queued connection.
struct Waiting<T: Transport> {
    part: Part,
    since: Millis,
    listener: ListenerId,
    event: Event<T>,
}

impl<T: Transport> InboundLimit<T> {
    pub(crate) fn new(inner: T, clock: Clock) -> Self {
        Self {
            inner,
            clock,
            parts: Left::new(PREFIX_RATE),
            waiting: VecDeque::new(),
            look: None,
        }
    }

    /// Admits a connection by returning its event, or else queues or drops it.
    fn comes(&mut self, event: Event<T>) -> Option<Event<T>> {
        let (part, listener) = match &event {
            TransportEvent::Incoming {
                send_back_addr,
                listener_id,
                ..
            } => (Part::of(send_back_addr), *listener_id),
            TransportEvent::ListenerClosed { listener_id, .. } => {
                self.waiting.retain(|one| one.listener != *listener_id);
                return Some(event);
            }
            _ => return Some(event),
        };
        let Some(part) = part else {
            return Some(event);
        };
        let since = (self.clock)();
        let others = self.waiting.iter().any(|one| one.part == part);
        if !others && self.parts.take(part, since) {
            return Some(event);
        }
        if self.waiting.len() < MAX_QUEUED {
            self.waiting.push_back(Waiting {
                part,
                since,
                listener,
                event,
            });
        }
        None
    }

    /// Drops expired connections and dequeues one that the rate limit now allows.
    fn next(&mut self) -> Option<Event<T>> {
        let now = (self.clock)();
        let old = now.saturating_sub(QUEUE_TIMEOUT);
        self.waiting.retain(|one| one.since >= old);
        let parts = &mut self.parts;
        let at = self
            .waiting
            .iter()
            .position(|one| parts.take(one.part, now))?;
        self.waiting.remove(at).map(|one| one.event)
    }

    /// Checks the queue when the timer fires.
    fn look(&mut self, cx: &mut Context<'_>) -> Option<Event<T>> {
        loop {
            if self.waiting.is_empty() {
                self.look = None;
                return None;
            }
            let look = self
                .look
                .get_or_insert_with(|| Box::pin(sleep(POLL_INTERVAL)));
            if look.as_mut().poll(cx).is_pending() {
                return None;
            }
            if let Some(event) = self.next() {
                return Some(event);
            }
            self.look = None;
        }
    }
}

impl<T> Transport for InboundLimit<T>
where
    T: Transport + Unpin,
    T::ListenerUpgrade: Unpin,
    T::Error: Unpin,
{
    type Output = T::Output;
    type Error = T::Error;
    type ListenerUpgrade = T::ListenerUpgrade;
    type Dial = T::Dial;

    forward!(inner: listen_on, remove_listener, dial);

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Event<T>> {
        let this = self.get_mut();
        for _ in 0..POLL_BUDGET {
            let Poll::Ready(event) = Pin::new(&mut this.inner).poll(cx) else {
                return match this.look(cx) {
                    Some(event) => Poll::Ready(event),
                    None => Poll::Pending,
                };
            };
            if let Some(event) = this.comes(event) {
                return Poll::Ready(event);
            }
        }
        cx.waker().wake_by_ref();
        match this.look(cx) {
            Some(event) => Poll::Ready(event),
            None => Poll::Pending,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    };

    use futures::future::{Ready, ready};

    use super::*;

    /// A mock transport that yields an inbound connection for each queued address.
    #[derive(Default)]
    struct Street(VecDeque<Multiaddr>);

    impl Transport for Street {
        type Output = ();
        type Error = std::io::Error;
        type ListenerUpgrade = Ready<Result<(), std::io::Error>>;
        type Dial = Self::ListenerUpgrade;

        fn listen_on(
            &mut self,
            _: ListenerId,
            _: Multiaddr,
        ) -> Result<(), TransportError<Self::Error>> {
            Ok(())
        }

        fn remove_listener(&mut self, _: ListenerId) -> bool {
            false
        }

        fn dial(
            &mut self,
            address: Multiaddr,
            _: DialOpts,
        ) -> Result<Self::Dial, TransportError<Self::Error>> {
            Err(TransportError::MultiaddrNotSupported(address))
        }

        fn poll(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<Event<Self>> {
            let Some(send_back_addr) = self.get_mut().0.pop_front() else {
                return Poll::Pending;
            };
            Poll::Ready(TransportEvent::Incoming {
                listener_id: ListenerId::next(),
                upgrade: ready(Ok(())),
                local_addr: Multiaddr::empty(),
                send_back_addr,
            })
        }
    }

    /// Returns the number of connections admitted now.
    async fn enter(entrance: &mut InboundLimit<Street>) -> usize {
        let mut entered = 0;
        let all = std::future::poll_fn(|cx| {
            while let Poll::Ready(event) = Pin::new(&mut *entrance).poll(cx) {
                entered += usize::from(matches!(event, TransportEvent::Incoming { .. }));
            }
            match entrance.inner.0.is_empty() {
                true => Poll::Ready(()),
                false => Poll::Pending,
            }
        });
        all.await;
        entered
    }

    #[tokio::test]
    async fn connection_flood_does_not_block_other_subnets() {
        let time = Arc::new(AtomicU64::new(10_000));
        let clock = Arc::clone(&time);
        let clock: Clock = Arc::new(move || clock.load(Ordering::Relaxed));
        let mut entrance = InboundLimit::new(Street::default(), clock);
        let come = |entrance: &mut InboundLimit<Street>, from: &str, times: usize| {
            let from: Multiaddr = from.parse().unwrap();
            entrance.inner.0.extend(vec![from; times]);
        };
        for (from, times, expected) in [
            ("/ip4/8.8.8.8/tcp/1", 1_000, 256),
            ("/ip4/8.8.4.4/udp/9/quic-v1", 10, 0),
            ("/ip4/9.9.9.9/tcp/1", 10, 10),
            ("/ip4/192.168.1.7/tcp/1", 10, 10),
            ("/memory/7", 1_000, 1_000),
        ] {
            come(&mut entrance, from, times);
            assert_eq!(enter(&mut entrance).await, expected, "{from}");
        }
        assert_eq!(entrance.waiting.len(), MAX_QUEUED);
        // Queued connections are admitted at four per second, and expire after three seconds.
        time.fetch_add(2_000, Ordering::Relaxed);
        sleep(POLL_INTERVAL * 2).await;
        assert_eq!(enter(&mut entrance).await, 8);
        time.fetch_add(2_000, Ordering::Relaxed);
        sleep(POLL_INTERVAL * 2).await;
        assert_eq!(enter(&mut entrance).await, 0);
        assert!(entrance.waiting.is_empty());
        come(&mut entrance, "/ip4/8.8.8.8/tcp/1", 1_000);
        assert_eq!(enter(&mut entrance).await, 8);
    }
}
