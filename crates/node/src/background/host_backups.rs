//! Keeps this device's backup on a mirror up to date: by increments, and now and then by a full backup.

use std::{
    convert::Infallible,
    io::Read,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{
    host::{
        Action, Blob, Refusal, Response,
        backup::{Descriptor, INCREMENT_BYTES, PART_BYTES, Part, Position},
    },
    time::Millis,
};
use ourspace_store::{BackupChain, ChangeScope, StoreError, Writer};

use super::run_offloaded;
use crate::{
    api::Node,
    hosting::{
        BackupCause, HostError,
        client::{
            self, Host,
            backup_schedule::{Need, Schedule, Urgency},
        },
        parts,
    },
    identity::{Identity, vault},
    recovery::backup::{automatic, for_mirror, increments},
    sync::replication_status,
};

const INTERVAL: Duration = Duration::from_millis(500);
/// How long a full backup waits for a mirror to confirm a new version of the feed, which would outdate it.
const CONFIRMATION: Millis = 5_000;
/// The settings with the latest date of a backup or an increment for each mirror.
const LATEST: &str = "backup.latest/";

type Result<T> = std::result::Result<T, HostError>;

/// The next step for a mirror.
enum Step {
    /// Backups are off, and nothing has to be deleted.
    Sleep,
    /// Nothing is due before a change, or this time.
    Wait(Millis),
    Increment(BackupChain),
    Full,
    Delete,
}

/// An upload that the mirror has acknowledged.
struct Uploaded {
    response: Response,
    descriptor: Descriptor,
    chain: BackupChain,
    has_files: bool,
}

impl Node {
    pub(super) async fn watch_host_backup(self: &Arc<Self>, peer: &str) -> Infallible {
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        let has_uploaded = Arc::new(AtomicBool::new(false));
        loop {
            let peer = peer.to_owned();
            let node = Arc::clone(self);
            let has_uploaded = Arc::clone(&has_uploaded);
            let step = run_offloaded(Box::pin(async move {
                node.update_host_backup(&peer, &has_uploaded).await
            }));
            let step = step.await;
            watcher.set_dormant(matches!(step, Some(Step::Sleep)));
            if let Some(Step::Wait(delay)) = step {
                watcher.wake_in(Duration::from_millis(delay));
            }
            watcher.wait().await;
        }
    }

    /// Sends or deletes the backup if that is due. Returns the step that it has taken. `has_uploaded` says
    /// whether the mirror has accepted this process's last upload.
    async fn update_host_backup(&self, peer: &str, has_uploaded: &AtomicBool) -> Result<Step> {
        let mut hosts = client::hosts(&self.home().store().read()?)?.into_iter();
        let Some(host) = hosts.find(|host| host.peer == peer) else {
            return Ok(Step::Sleep);
        };
        self.review_chain(&host)?;
        let step = self.next_step(&host)?;
        let mut size = host.backup.size;
        let is_in_step = has_uploaded.load(Ordering::Relaxed);
        let result = match &step {
            Step::Sleep | Step::Wait(_) => return Ok(step),
            Step::Increment(chain) => match self
                .upload_increment(&host, chain, is_in_step)
                .await
                .transpose()
            {
                Some(result) => result.map(Some),
                None => {
                    // The next step is a full backup.
                    let broken = BackupChain {
                        hash: Vec::new(),
                        ..chain.clone()
                    };
                    self.home()
                        .store()
                        .write(|writer| writer.put_backup_chain(peer, Some(&broken)))?;
                    return Ok(step);
                }
            },
            Step::Full => self.upload_backup(&host, &mut size).await.map(Some),
            Step::Delete => self.delete_backups(&host).await.map(|()| None),
        };
        has_uploaded.store(result.is_ok(), Ordering::Relaxed);
        let now = self.now();
        let is_increment = matches!(step, Step::Increment(_));
        self.home().store().write(|writer| {
            if let Ok(Some(uploaded)) = &result {
                store_chain(writer, peer, uploaded)?;
            }
            client::update(writer, peer, |stored| {
                let mut new = stored?;
                // The choice may have been made on another device meanwhile.
                if new.backup == Schedule::default() && !matches!(step, Step::Delete) {
                    return Some(new);
                }
                if !is_increment {
                    new.backup.requests = new.backup.requests.saturating_sub(host.backup.requests);
                    new.backup.is_chosen &= !host.backup.is_chosen || result.is_err();
                    new.backup.size = size;
                }
                if !is_increment || result.is_err() {
                    new.backup.attempted = now;
                }
                record(&mut new, &result);
                Some(new)
            })
        })?;
        if matches!((&step, &result), (Step::Full, Ok(_))) {
            automatic::note_backup(self.home(), now)?;
        }
        self.refresh_clients();
        Ok(step)
    }

    /// Keeps a chain for each mirror that is to have a backup, and sets whether acknowledgements wait for the mirror.
    /// They also wait for the first backup, which a restored device sends only once it has caught up.
    fn review_chain(&self, host: &Host) -> Result<()> {
        let reader = self.home().store().read()?;
        let chain = reader.backup_chain(&host.peer)?;
        let is_wanted = host.keeps_backup(&reader)? && host.is_active();
        drop(reader);
        let holds_acks = holds_acks(host);
        if chain.as_ref().map(|one| one.holds_acks) == is_wanted.then_some(holds_acks) {
            return Ok(());
        }
        Ok(self.home().store().write(|writer| {
            let wanted = match chain {
                _ if !is_wanted => None,
                Some(chain) => Some(chain),
                None => Some(empty_chain(writer.end_backup_round()?)),
            };
            let wanted = wanted.map(|chain| BackupChain {
                holds_acks,
                ..chain
            });
            writer.put_backup_chain(&host.peer, wanted.as_ref())?;
            writer.stop_unused_change_log()
        })?)
    }

    fn next_step(&self, host: &Host) -> Result<Step> {
        let reader = self.home().store().read()?;
        let now = self.now();
        let is_ready = host.is_usable() && host.response.is_current && host.failure.is_none();
        // A paused device is still catching up.
        if !is_ready || !self.home().may_sign_unasked()? {
            return Ok(Step::Sleep);
        }
        let schedule = &host.backup;
        if !host.keeps_backup(&reader)? {
            let is_due = schedule.requests > 0
                || schedule.failures > 0
                || host.response.backup.is_some() && vault::is_off(reader.private()?)?;
            return Ok(match schedule.delay(Urgency::First, now) {
                _ if !is_due => Step::Sleep,
                0 => Step::Delete,
                delay => Step::Wait(delay),
            });
        }
        let need = host.need(&reader)?;
        let confirmation = replication_status::pending(&reader, self.account())?
            .map_or(0, |signed| {
                CONFIRMATION.saturating_sub(signed.abs_diff(now))
            });
        let full = schedule
            .delay(host.urgency(&reader, &need)?, now)
            .max(confirmation);
        Ok(match need {
            // After a failure, the small upload is tried first.
            Need::Increment(chain) if schedule.retry_delay(now) == 0 => Step::Increment(chain),
            Need::Increment(_) if schedule.requests == 0 => Step::Wait(schedule.retry_delay(now)),
            _ if full == 0 => Step::Full,
            _ => Step::Wait(full),
        })
    }

    async fn delete_backups(&self, host: &Host) -> Result<()> {
        let response = self.send_action(host, Action::DeleteBackups {}).await?;
        response
            .backup
            .map_or(Ok(()), |_| Err(Refusal::Other.into()))
    }

    /// The latest date on record for a mirror.
    fn latest_date(&self, host: &Host) -> Result<Option<Millis>> {
        let key = format!("{LATEST}{}", host.peer);
        Ok(self.home().store().read()?.setting(&key)?)
    }

    /// Whether the mirror's backup is later than any on record. This data directory is then an old copy.
    async fn has_newer_backup(&self, host: &Host) -> Result<bool> {
        let (request, _) = host.request(&self.home().store().read()?, self.account())?;
        let latest = self.latest_date(host)?;
        Ok(self.send_to_host(host, &request).await?.backup > latest)
    }

    async fn upload_backup(&self, host: &Host, size: &mut u64) -> Result<Uploaded> {
        let store = self.home().store();
        // An old copy replaces a newer backup only if the user says so.
        if !host.backup.is_chosen && self.has_newer_backup(host).await? {
            return Err(HostError::NewerBackup);
        }
        let created = self.safe_time();
        let mut chain = BackupChain {
            holds_acks: holds_acks(host),
            ..empty_chain(store.write(|writer| begin_upload(writer, host, created))?)
        };
        let identity = Identity::load(self.home())?;
        let (file, descriptor) = for_mirror::create(self.home(), identity.grant.get(), created)?;
        *size = descriptor.size;
        chain.hash.clone_from(&descriptor.hash.0);
        Ok(Uploaded {
            response: self.upload(host, &identity, &descriptor, &file).await?,
            descriptor,
            chain,
            has_files: true,
        })
    }

    /// `None` if the changes need a full backup: they are too large, or the mirror has another chain.
    async fn upload_increment(
        &self,
        host: &Host,
        chain: &BackupChain,
        is_in_step: bool,
    ) -> Result<Option<Uploaded>> {
        // An attempt puts its date on record, after which a newer backup would no longer look newer.
        if !is_in_step && self.has_newer_backup(host).await? {
            return Ok(None);
        }
        let latest = self.latest_date(host)?;
        let created = self.safe_time();
        // The mirror may have an increment whose acknowledgement was lost. The next one repeats its rows.
        let stored = host.response.backup;
        let is_ahead = host.backup.kept < stored && stored <= latest;
        let count = is_ahead.then_some(host.response.increments);
        let number = count.unwrap_or(chain.increments).saturating_add(1);
        let (round, increment) = self.home().store().write(|writer| {
            writer.set_scope(ChangeScope::Messages);
            let round = begin_upload(writer, host, created)?;
            Ok::<_, StoreError>((
                round,
                writer.increment(chain.round, INCREMENT_BYTES as usize / 2)?,
            ))
        })?;
        let Some(increment) = increment.filter(|one| one.json.len() as u64 <= INCREMENT_BYTES)
        else {
            return Ok(None);
        };
        let identity = Identity::load(self.home())?;
        let header = increments::Header {
            position: Position {
                backup: Blob(chain.hash.clone()),
                number,
            },
            created,
            messages: host.backup.messages + u64::from(increment.new_messages),
        };
        let (sealed, descriptor) =
            increments::seal(self.home(), identity.grant.get(), header, &increment.json)?;
        let response = match self.upload(host, &identity, &descriptor, &sealed[..]).await {
            Err(HostError::Refused(Refusal::Other | Refusal::Quota)) => {
                // Another running copy may have extended the chain, so this date must not stay on record either.
                let key = format!("{LATEST}{}", host.peer);
                let store = self.home().store();
                store.write(|writer| writer.put_setting(&key, &latest.unwrap_or(0)))?;
                return Ok(None);
            }
            response => response?,
        };
        let bytes = u32::try_from(descriptor.size).unwrap_or(u32::MAX);
        Ok(Some(Uploaded {
            response,
            descriptor,
            chain: BackupChain {
                increments: number,
                bytes: chain.bytes.saturating_add(bytes),
                round,
                ..chain.clone()
            },
            has_files: increment.has_files,
        }))
    }

    async fn upload(
        &self,
        host: &Host,
        Identity { device, grant, .. }: &Identity,
        descriptor: &Descriptor,
        mut ciphertext: impl Read,
    ) -> Result<Response> {
        let signed = descriptor.sign(grant.get(), |digest| device.sign_digest(digest));
        let mut response = Response::default();
        for offset in (0..descriptor.size).step_by(PART_BYTES as usize) {
            let part = Part {
                descriptor: signed.clone(),
                offset,
                data: parts::read(&mut ciphertext)?,
                requested: host.backup.is_chosen,
            };
            response = self.send_action(host, Action::Backup(part)).await?;
        }
        match response.backup == Some(descriptor.created) {
            true => Ok(response),
            false => Err(Refusal::Other.into()),
        }
    }
}

/// Whether a received message is acknowledged only once this mirror has it, so that its sender keeps it until
/// then. A computer has other ways to its contacts, which a mirror that is down must not block.
fn holds_acks(host: &Host) -> bool {
    let is_working = match IN_BROWSER {
        true => host.backup.failures == 0 || host.backup.cause == Some(BackupCause::Interrupted),
        false => host.backup.failures == 0 && host.failure.is_none(),
    };
    is_working && host.is_usable() && host.response.is_current
}

/// A chain without a backup, which keeps the changes after a round in the log.
fn empty_chain(round: i64) -> BackupChain {
    BackupChain {
        round,
        full_round: round,
        ..BackupChain::default()
    }
}

/// Records the date of a new upload, and returns the last round of changes that it has.
fn begin_upload(
    writer: &Writer<'_>,
    host: &Host,
    created: Millis,
) -> std::result::Result<i64, StoreError> {
    let key = format!("{LATEST}{}", host.peer);
    let latest: Option<Millis> = writer.setting(&key)?;
    writer.put_setting(&key, &created.max(latest.unwrap_or(0)))?;
    writer.end_backup_round()
}

fn store_chain(
    writer: &Writer<'_>,
    peer: &str,
    uploaded: &Uploaded,
) -> std::result::Result<(), StoreError> {
    // Only a change of files concerns other services than that of messages.
    if !uploaded.has_files {
        writer.set_scope(ChangeScope::Messages);
    }
    // The user may have left the mirror meanwhile, which ends the log.
    match writer.has_backup_chain(peer)? {
        true => writer.put_backup_chain(peer, Some(&uploaded.chain)),
        false => Ok(()),
    }
}

/// Records the outcome of an upload, or with `None` of a deletion.
fn record(host: &mut Host, result: &Result<Option<Uploaded>>) {
    let schedule = &mut host.backup;
    schedule.cause = match result {
        Err(
            HostError::Unreachable | HostError::NotRunning | HostError::Refused(Refusal::Other),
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
    let Ok(uploaded) = result else {
        schedule.failures = schedule.failures.saturating_add(1);
        return;
    };
    schedule.failures = 0;
    schedule.kept = uploaded.as_ref().map(|one| one.descriptor.created);
    host.response.backup = schedule.kept;
    let Some(Uploaded {
        response,
        descriptor,
        has_files,
        ..
    }) = uploaded
    else {
        host.response.has_orphan = false;
        host.response
            .usage
            .iter_mut()
            .for_each(|usage| usage.backups = 0);
        return;
    };
    schedule.messages = descriptor.messages;
    if *has_files {
        schedule.files_changed = schedule.kept;
    }
    host.response.increments = response.increments;
    // The response to an increment has nothing else.
    if response.usage.is_some() {
        host.response.usage = response.usage;
        host.response.has_orphan = response.has_orphan;
    }
}
