//! The node in a browser: `node`, `web` and `p2p`, compiled for WASI and run in a worker.
//!
//! ```text
//! page (iframe) -> service worker -> shell -> worker -> this crate -> WebSocket -> mirror
//! ```
//!
//! The `static` folder has the JavaScript around it. See `docs/guide/phone.md`.

mod daemon;
mod fetch;
mod ffi;
mod http;
mod runtime;
mod socket;
mod wiring;
mod worker;

use std::{path::Path, sync::Arc};

use ourspace_node::{
    Home, HomeError,
    home::disk::{self, Need},
    hosting::HostError,
};
use ourspace_services::{
    clock::now,
    error::{Describe as _, Result},
};
use ourspace_store::StoreError;
use ourspace_web::{AppRouter, Hosts, Key, Site};
use tokio_util::sync::CancellationToken;

use crate::{
    ffi::Operation,
    wiring::{Running, random},
};

#[cfg(target_os = "wasi")]
#[global_allocator]
static ALLOCATOR: dlmalloc::GlobalDlmalloc = dlmalloc::GlobalDlmalloc;

const HOME: &str = "/ourspace";

/// Starts the app, which runs in the following turns.
#[expect(unsafe_code, reason = "an export with a unique name")]
#[unsafe(no_mangle)]
extern "C" fn ourspace_start() {
    tracing_subscriber::fmt()
        .with_max_level(tracing::Level::WARN)
        .without_time()
        .init();
    tempfile::env::override_temp_dir(&ourspace_platform::fs::temp_dir()).ok();
    ourspace_web::TEXT_READER.get_or_init(|| ffi::text);
    runtime::start(async {
        if let Err(error) = Box::pin(run()).await {
            worker::notify(Operation::Fail, 0, error.describe().as_bytes());
        }
    });
}

/// Serves the setup pages until there is an account, and then the app.
async fn run() -> Result<()> {
    let path = Path::new(HOME);
    let key = Key::new(random()?);
    let app = AppRouter::new(Hosts::any(), key.clone());
    // The server task first runs when there are pages to serve.
    let first_page = CancellationToken::new();
    let server = tokio::spawn(http::serve(app.router(), key, first_page.clone()));
    disk::make_room(path, Need::Open);
    let home = match Home::open_resident(path) {
        Err(HomeError::NoAccount(_) | HomeError::Store(StoreError::Absent(_))) => {
            let runner = |path: &Path| {
                let running = Running::start(Home::open_resident(path)?, None)
                    .map_err(|error| HostError::Other(error.describe()))?;
                let node = Arc::clone(&running.node);
                Ok((Box::new(running) as Box<dyn Send>, node))
            };
            app.begin_with(path.to_owned(), now, Some(Arc::new(runner)))
                .recv()
                .await;
            Home::open_resident(path)?
        }
        opened => opened?,
    };
    let running = Running::start(home, Some(first_page))?;
    running.node.phrases().erase_unprotected_key()?;
    let site = Site::new(Arc::clone(running.node.home()), Arc::clone(&running.served))?;
    app.serve_shared(Arc::new(site), Arc::clone(&running.node));
    server.await?
}
