//! Keeps an exported folder up to date.

use std::{
    ops::ControlFlow,
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_protocol::time::Millis;
use tokio_util::sync::CancellationToken;

use crate::{
    api::{KeepError, Node},
    home::HomeError,
    publishing::site::{self, ExportError, KeptExport, RECORD},
};

/// The minimum interval between exports, and how often a failed export is repeated.
const INTERVAL: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_secs(60);

/// The setting, and the timestamp of the newest record.
type Version = (KeptExport, Option<Millis>);

impl Node {
    pub(super) async fn watch_export(self: &Arc<Self>, stop: &CancellationToken) {
        let mut last: Option<(Version, Instant)> = None;
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        loop {
            let version = self.export_version().ok().flatten();
            watcher.set_dormant(version.is_none());
            let is_done = |new: &Version| {
                last.as_ref().is_some_and(|(old, at)| {
                    old == new && (new.0.problem.is_none() || at.elapsed() < RETRY)
                })
            };
            if let Some(version) = version.filter(|version| !is_done(version)) {
                let kept = version.0.clone();
                let stop = stop.clone();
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
