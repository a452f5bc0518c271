//! Keeps the website's folder up to date.

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use tokio_util::sync::CancellationToken;

use crate::{
    api::{
        Node,
        website::{Version, version},
    },
    blog::website::{WebsiteError, WebsiteSettings, write},
    publishing::site::ExportError,
};

const MIN_INTERVAL: Duration = Duration::from_millis(500);
const RETRY: Duration = Duration::from_secs(60);

impl Node {
    pub(super) async fn watch_website(self: &Arc<Self>, stop: &CancellationToken) {
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        let mut written = None;
        loop {
            let stop = stop.clone();
            match self
                .run_job(move |node| node.update_website(written, &stop))
                .await
            {
                Some(version) => {
                    watcher.set_dormant(version.is_none());
                    written = version;
                    watcher.wait().await;
                }
                None => tokio::time::sleep(RETRY).await,
            }
        }
    }

    /// Returns the version that the folder now has.
    fn update_website(
        &self,
        written: Option<Version>,
        stop: &CancellationToken,
    ) -> Result<Option<Version>, WebsiteError> {
        let reader = self.home().store().read()?;
        let settings = WebsiteSettings::get(&reader, self.account())?.unwrap_or_default();
        let Some(folder) = &settings.folder else {
            return Ok(None);
        };
        let current = Some(version(&reader, self.account(), &settings)?);
        drop(reader);
        if current == written {
            return Ok(current);
        }
        // Its disk may be unmounted, or the data directory restored on another computer.
        let result = match folder.join(write::MANIFEST).exists() {
            true => write::write(self.home(), folder, &mut |_| {
                if stop.is_cancelled() {
                    ControlFlow::Break(())
                } else {
                    ControlFlow::Continue(())
                }
            }),
            false => Err(WebsiteError::Invalid(format!(
                "the website in {} is missing",
                folder.display()
            ))),
        };
        let problem = result
            .as_ref()
            .err()
            .filter(|error| !matches!(error, WebsiteError::Export(ExportError::Stopped)))
            .map(ToString::to_string);
        if problem != settings.problem {
            WebsiteSettings::update_local(self.home(), |settings| settings.problem = problem)?;
        }
        result.map(|_| current)
    }
}
