//! The listener of the Mastodon API, which follows its settings.

use std::{path::Path, sync::Arc, time::Duration};

use ourspace_mastodon::Origins;
use ourspace_node::{
    account::apps::{Listener, ServerSettings, external_origin},
    api::Node,
    home::changes::Watcher,
};
use ourspace_web::Site;
use tokio::task::spawn_blocking;
use tokio_util::sync::CancellationToken;

use super::WebServer;
use crate::{
    error::{Describe as _, Result},
    options::Options,
    port::Port,
};

/// The port that is tried first.
const PORT: u16 = 7890;
const MIN_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(crate) struct MastodonServer {
    pub(crate) node: Arc<Node>,
    pub(crate) site: Arc<Site>,
    /// The origin of the web app.
    pub(crate) app: String,
    /// The listener and the external URL of the options, which override the settings.
    pub(crate) fixed: Option<WebServer>,
    pub(crate) external_url: Option<String>,
}

impl MastodonServer {
    /// Opens the port that the options ask for, so that a taken one fails the start.
    pub(crate) async fn bind(options: &Options, home: &Path) -> Result<Option<WebServer>> {
        match options.mastodon_port {
            None => Ok(None),
            requested => WebServer::bind(
                Port {
                    requested,
                    usual: PORT,
                },
                home,
            )
            .await
            .map(Some),
        }
    }

    fn settings(&self) -> Result<ServerSettings> {
        let mut settings = self.node.apps().mastodon_api()?.settings;
        settings.enabled |= self.fixed.is_some();
        settings.external_url = self
            .external_url
            .as_deref()
            .map(external_origin)
            .transpose()?
            .or(settings.external_url);
        Ok(settings)
    }

    pub(crate) async fn run(self, stop: CancellationToken) -> Result<()> {
        let mut watcher = self.node.home().changes().watch_store(MIN_INTERVAL);
        watcher.set_dormant(true);
        while !stop.is_cancelled() {
            let settings = self.settings()?;
            let restart = stop.child_token();
            let _ends_streams = restart.clone().drop_guard();
            tokio::try_join!(
                self.serve(&settings, &restart),
                self.watch(&settings, &mut watcher, &restart)
            )?;
        }
        Ok(())
    }

    async fn watch(
        &self,
        current: &ServerSettings,
        watcher: &mut Watcher,
        restart: &CancellationToken,
    ) -> Result<()> {
        while restart.run_until_cancelled(watcher.wait()).await.is_some()
            && self.settings()? == *current
        {}
        restart.cancel();
        Ok(())
    }

    async fn serve(&self, settings: &ServerSettings, stop: &CancellationToken) -> Result<()> {
        let mut listener = Listener::default();
        let server = match self.fixed.clone() {
            None if settings.enabled => WebServer::bind(Port::usual(PORT), self.node.home().path())
                .await
                .inspect_err(|error| listener.problem = Some(error.describe()))
                .ok(),
            fixed => fixed,
        };
        listener.url = server
            .as_ref()
            .map(|server| format!("http://{}", server.address));
        let node = Arc::clone(&self.node);
        let stopped = stop.clone();
        let prepared = spawn_blocking(move || {
            if let Err(error) = node.apps().report_listener(&listener) {
                tracing::warn!(%error, "could not save the state of the Mastodon API");
            }
            while listener.url.is_some()
                && !stopped.is_cancelled()
                && (node.numeric_ids().number_posts().unwrap_or(false)
                    || node.numeric_ids().number_older_posts().unwrap_or(false))
            {
                // The write lock is not fair.
                std::thread::sleep(Duration::from_millis(5));
            }
        });
        if let Some(server) = server {
            let origins = Origins {
                port: server.address.port(),
                external: settings.external_url.clone(),
                app: self.app.clone(),
            };
            server
                .serve(
                    ourspace_mastodon::router(
                        Arc::clone(&self.node),
                        Arc::clone(&self.site),
                        origins,
                        stop.clone(),
                    ),
                    stop.clone(),
                )
                .await?;
        }
        Ok(prepared.await?)
    }
}
