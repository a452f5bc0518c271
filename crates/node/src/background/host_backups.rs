//! Keeps this device's backup on a mirror up to date.

use std::{convert::Infallible, io::Read as _, sync::Arc, time::Duration};

use ourspace_protocol::{
    host::{
        Action, Blob, Refusal, Response,
        backup::{PART_BYTES, Part},
    },
    time::Millis,
};

use super::run_offloaded;
use crate::{
    api::Node,
    hosting::{
        BackupCause, HostError,
        backup_schedule::summary,
        client::{self, Host},
    },
    identity::{Identity, vault},
    recovery::backup::{automatic, for_mirror},
    sync::replication_status,
};

const INTERVAL: Duration = Duration::from_millis(500);
/// How long a backup waits for a mirror to confirm a new version of the feed, which would outdate it.
const CONFIRMATION: Millis = 5_000;
/// The settings with the latest date of a backup for each mirror.
const LATEST: &str = "backup.latest/";

impl Node {
    pub(super) async fn watch_host_backup(self: &Arc<Self>, peer: &str) -> Infallible {
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        watcher.set_dormant(true);
        loop {
            let peer = peer.to_owned();
            let node = Arc::clone(self);
            let delay = run_offloaded(Box::pin(
                async move { node.update_host_backup(&peer).await },
            ))
            .await;
            watcher.wake_in(delay.flatten().unwrap_or(Duration::MAX));
            watcher.wait().await;
        }
    }

    /// Sends or deletes the backup if that is due, or else returns the time until it is.
    async fn update_host_backup(&self, peer: &str) -> Result<Option<Duration>, HostError> {
        let reader = self.home().store().read()?;
        let is_ready = |host: &Host| {
            host.peer == peer
                && !host.leaving
                && host.failure.is_none()
                && host.response.usage.is_some()
        };
        let Some(host) = client::hosts(&reader)?.into_iter().find(is_ready) else {
            return Ok(None);
        };
        let is_wanted = host.keeps_backup(&reader)?;
        let is_kept = host.response.backup.is_some();
        let is_due = is_wanted
            || host.backup.requests > 0
            || host.backup.failures > 0
            || is_kept && vault::is_off(reader.private()?)?;
        // A paused device is still catching up.
        if !is_due || !self.home().may_sign_unasked()? {
            return Ok(None);
        }
        let summary = summary(&reader, self.account())?;
        let confirmation = replication_status::pending(&reader, self.account())?
            .map_or(0, |signed| {
                CONFIRMATION.saturating_sub(signed.abs_diff(self.now()))
            });
        drop(reader);
        let delay = host
            .backup
            .delay(&summary, is_kept && is_wanted, self.now())
            .max(confirmation);
        if delay > 0 {
            return Ok(Some(Duration::from_millis(delay)));
        }
        let mut size = host.backup.size;
        let result = match is_wanted {
            true => self.upload_backup(&host, &mut size).await,
            false => self.send_action(&host, Action::DeleteBackups {}).await,
        };
        let record = |stored: Option<Host>| {
            let mut new = stored?;
            // The choice was made on another device meanwhile.
            if new.backup == Default::default() && is_wanted {
                return Some(new);
            }
            let schedule = &mut new.backup;
            schedule.requests = schedule.requests.saturating_sub(host.backup.requests);
            schedule.attempted = self.now();
            schedule.size = size;
            schedule.cause = match &result {
                Err(
                    HostError::Unreachable
                    | HostError::NotRunning
                    | HostError::Refused(Refusal::Other),
                ) => Some(BackupCause::Interrupted),
                Err(HostError::NewerBackup) => Some(BackupCause::Stale),
                _ => None,
            };
            schedule.problem = result.as_ref().err().map(|error| match schedule.cause {
                Some(BackupCause::Interrupted) => {
                    "the transfer was interrupted, and will be repeated".to_owned()
                }
                _ => error.to_string(),
            });
            schedule.failures = schedule.failures.saturating_add(1);
            if let Ok(response) = &result
                && response.backup.is_some() == is_wanted
            {
                schedule.failures = 0;
                schedule.is_chosen &= !host.backup.is_chosen;
                schedule.summary = summary;
                new.response.backup = response.backup;
                new.response.usage = response.usage;
                new.response.has_orphan = response.has_orphan;
            }
            Some(new)
        };
        self.home()
            .store()
            .write(|writer| client::update(writer, peer, record))?;
        if is_wanted && result.is_ok() {
            automatic::note_backup(self.home(), self.now())?;
        }
        self.refresh_clients();
        Ok(None)
    }

    /// Records and returns the date of a new backup. If the mirror's is later than any on record, this data directory
    /// is an old copy, and replaces it only if the user says so.
    async fn date_backup(&self, host: &Host) -> Result<Millis, HostError> {
        let key = format!("{LATEST}{}", host.peer);
        let reader = self.home().store().read()?;
        let latest: Option<Millis> = reader.setting(&key)?;
        let (request, _) = host.request(&reader, self.account())?;
        drop(reader);
        if !host.backup.is_chosen && self.send_to_host(host, &request).await?.backup > latest {
            return Err(HostError::NewerBackup);
        }
        let now = self.safe_time();
        self.home()
            .store()
            .write(|writer| writer.put_setting(&key, &now.max(latest.unwrap_or(0))))?;
        Ok(now)
    }

    async fn upload_backup(&self, host: &Host, size: &mut u64) -> Result<Response, HostError> {
        let Identity { device, grant, .. } = Identity::load(self.home())?;
        let (file, descriptor) =
            for_mirror::create(self.home(), grant.get(), self.date_backup(host).await?)?;
        *size = descriptor.size;
        let signed = descriptor.sign(grant.get(), |digest| device.sign_digest(digest));
        let mut response = Response::default();
        for offset in (0..descriptor.size).step_by(PART_BYTES as usize) {
            let mut data = Blob::default();
            (&file).take(PART_BYTES).read_to_end(&mut data.0)?;
            response = self
                .send_action(
                    host,
                    Action::Backup(Part {
                        descriptor: signed.clone(),
                        offset,
                        data,
                        requested: host.backup.is_chosen,
                    }),
                )
                .await?;
        }
        Ok(response)
    }
}
