//! The HTTP accept loop, with resource limits and graceful shutdown.

use std::{pin::pin, sync::Arc, time::Duration};

use axum::{
    Router,
    body::Body,
    http::{HeaderValue, Request, header::CONNECTION},
    serve::Listener,
};
use hyper::{
    body::{Body as _, Incoming},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::{
    rt::{TokioIo, TokioTimer},
    service::TowerToHyperService,
};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::watch,
    time::timeout,
};

use crate::conn_limit::{Answered, ConnLimit, Slot};

/// Maximum concurrent connections. A browser opens six.
const CONNECTIONS: usize = 128;
/// Maximum headers per request.
const HEADERS: usize = 64;
/// Maximum size of the request line and headers in bytes.
const HEADER_BYTES: usize = 32 * 1024;
/// Timeout for reading request headers, and for idle connections.
const HEADER_TIME: Duration = Duration::from_secs(10);
/// Grace period for in-flight responses at shutdown.
const GRACE: Duration = Duration::from_secs(3);
/// Grace period for an evicted connection to finish sending.
const EVICTION_GRACE: Duration = Duration::from_secs(1);

/// Serves `router` on `listener` until `stop` completes, then gives in-flight responses a few
/// seconds to finish.
///
/// At the connection limit, a new connection evicts the longest idle one. It waits only if all are
/// busy.
pub async fn serve<L: Listener>(mut listener: L, router: Router, stop: impl Future<Output = ()>) {
    let conn_limit = Arc::new(ConnLimit::new(CONNECTIONS));
    let (stopping, stopped) = watch::channel(());
    let mut stop = pin!(stop);
    loop {
        let next = async {
            let (stream, _) = listener.accept().await;
            (stream, conn_limit.take().await)
        };
        tokio::select! {
            () = &mut stop => break,
            (stream, slot) = next => {
                tokio::spawn(connection(stream, slot, router.clone(), stopped.clone()));
            }
        }
    }
    drop(listener);
    stopping.send_replace(());
    if timeout(GRACE, conn_limit.empty()).await.is_err() {
        tracing::debug!("shutdown timed out; closing remaining connections");
    }
}

/// Serves one connection until it closes or is evicted, or the server stops.
async fn connection<S>(stream: S, slot: Slot, router: Router, mut stopped: watch::Receiver<()>)
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let router = TowerToHyperService::new(router);
    let service = service_fn(|request: Request<Incoming>| {
        let turn = slot.turn();
        let has_body = !request.body().is_end_stream();
        let answer = hyper::service::Service::call(&router, request);
        async move {
            let mut response = answer.await?;
            // A refusal may leave the body unread, and hyper then closes the connection. A client
            // that is not told would send its next request into it.
            if has_body && response.status().is_client_error() {
                let close = HeaderValue::from_static("close");
                response.headers_mut().insert(CONNECTION, close);
            }
            let body = |body| Body::new(Answered::new(body, turn));
            Ok::<_, std::convert::Infallible>(response.map(body))
        }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIME)
        .max_headers(HEADERS)
        .max_buf_size(HEADER_BYTES)
        .serve_connection(TokioIo::new(slot.stream(stream)), service)
        .with_upgrades();
    let mut connection = pin!(connection);
    let rest = tokio::select! {
        ended = connection.as_mut() => {
            if let Err(error) = ended {
                tracing::debug!(%error, "connection closed early");
            }
            return;
        }
        () = slot.evicted() => EVICTION_GRACE,
        _ = stopped.changed() => GRACE,
    };
    // A connection that has sent no request is closed immediately.
    if slot.has_request() {
        connection.as_mut().graceful_shutdown();
        if timeout(rest, connection).await.is_err() {
            tracing::debug!("graceful shutdown timed out; connection closed");
        }
    }
}
