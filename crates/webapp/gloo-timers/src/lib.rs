//! Replaces the one type that `futures-timer` takes from `gloo-timers` with a Tokio timer. libp2p
//! selects that backend on every WebAssembly target, but it needs wasm-bindgen, which WASI lacks.

pub mod future {
    use std::{
        pin::Pin,
        task::{Context, Poll},
        time::Duration,
    };

    use tokio::time::{Sleep, sleep};

    #[derive(Debug)]
    pub struct TimeoutFuture(Pin<Box<Sleep>>);

    impl TimeoutFuture {
        pub fn new(millis: u32) -> Self {
            Self(Box::pin(sleep(Duration::from_millis(millis.into()))))
        }
    }

    impl Future for TimeoutFuture {
        type Output = ();

        fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
            self.0.as_mut().poll(cx)
        }
    }
}
