//! Keeps an exported folder up to date.

use std::{
    ops::ControlFlow,
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_protocol::time::Millis;
use tokio_util::sync::CancellationToken;

use super::Node;
use crate::{
    home::HomeError,
    publishing::site::{self, BaseUrlError, ExportError, ExportReport, KeptExport, RECORD, Watch},
};

/// The minimum interval between exports, and how often a failed export is repeated.
const INTERVAL: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_secs(60);

/// A folder cannot be kept up to date.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum KeepError {
    /// The node may run in any working directory.
    #[error("the folder must be an absolute path")]
    Relative,
    /// See [`BaseUrlError`].
    #[error(transparent)]
    BaseUrl(#[from] BaseUrlError),
    /// See [`ExportError`].
    #[error(transparent)]
    Export(#[from] ExportError),
    /// See [`HomeError`].
    #[error(transparent)]
    Home(#[from] HomeError),
}

/// The setting, and the timestamp of the newest record.
type Version = (KeptExport, Option<Millis>);

impl Node {
    /// The folder that is kept up to date, if there is one.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn kept_export(&self) -> Result<Option<KeptExport>, HomeError> {
        Ok(KeptExport::get(&self.home().store().read()?)?)
    }

    /// Exports to a folder now and, while the node runs, after each change of the feed.
    ///
    /// # Errors
    /// [`KeepError`]; the setting is unchanged then.
    pub fn keep_exported(
        &self,
        kept: KeptExport,
        watch: &mut Watch<'_>,
    ) -> Result<ExportReport, KeepError> {
        if kept.folder.is_relative() {
            return Err(KeepError::Relative);
        }
        let report = site::export_with(self.home(), &kept.folder, &kept.options()?, watch)?;
        let problem = None;
        KeptExport::set(self.home(), Some(&KeptExport { problem, ..kept }))?;
        Ok(report)
    }

    /// Stops updating the folder, and leaves its files.
    ///
    /// # Errors
    /// [`HomeError`].
    pub fn stop_exporting(&self) -> Result<(), HomeError> {
        KeptExport::set(self.home(), None)
    }

    pub(super) async fn watch_export(self: &Arc<Self>, stop: &CancellationToken) {
        let mut last: Option<(Version, Instant)> = None;
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        loop {
            let version = self.export_version().ok().flatten();
            let is_done = |new: &Version| {
                last.as_ref().is_some_and(|(old, at)| {
                    old == new && (new.0.problem.is_none() || at.elapsed() < RETRY)
                })
            };
            if let Some(version) = version.filter(|version| !is_done(version)) {
                let (kept, stop) = (version.0.clone(), stop.clone());
                self.run_job(move |node| node.export_again(&kept, &stop))
                    .await;
                last = Some((version, Instant::now()));
            }
            if let Some(((kept, _), at)) = &last
                && kept.problem.is_some()
                && let Some(delay) = RETRY.checked_sub(at.elapsed())
            {
                watcher.wake_in(delay);
            }
            watcher.wait().await;
        }
    }

    fn export_version(&self) -> Result<Option<Version>, HomeError> {
        let reader = self.home().store().read()?;
        let Some(kept) = KeptExport::get(&reader)? else {
            return Ok(None);
        };
        let heads = reader.heads(self.account())?;
        Ok(Some((
            kept,
            heads.newest().map(|head| head.record().timestamp),
        )))
    }

    fn export_again(&self, kept: &KeptExport, stop: &CancellationToken) -> Result<(), KeepError> {
        // Its disk may be unmounted, or the data directory restored on another computer.
        if !kept.folder.join(RECORD).exists() {
            let why = format!("the site in {} is missing", kept.folder.display());
            return Ok(kept.note(self.home(), Some(why))?);
        }
        let mut watch = |_: site::Step<'_>| match stop.is_cancelled() {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        };
        match site::export_with(self.home(), &kept.folder, &kept.options()?, &mut watch) {
            Err(ExportError::Stopped) => Ok(()),
            result => Ok(kept.note(self.home(), result.err().map(|error| error.to_string()))?),
        }
    }
}
