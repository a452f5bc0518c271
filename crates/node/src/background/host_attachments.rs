//! Copies the files of messages to the mirror that has this device's backup, and back after a restore.

use std::{
    collections::BTreeSet,
    convert::Infallible,
    io::{self, Read as _, Write as _},
    sync::Arc,
    time::Duration,
};

use ourspace_e2ee::file::{Decryptor, Encryptor};
use ourspace_protocol::{
    backoff::Backoff,
    host::{
        Action, Blob, Refusal,
        attachment::{AttachmentId, MAX_ATTACHMENTS, Operation, PAGE},
        backup::PART_BYTES,
    },
};
use ourspace_store::FileState;

use super::run_offloaded;
use crate::{
    api::Node,
    home::disk,
    hosting::{
        HostError,
        client::{
            self, Host,
            attachments::{Attachment, Progress, is_missing},
        },
        parts,
    },
    messages::files,
};

const INTERVAL: Duration = Duration::from_millis(250);
const RETRY: Backoff = Backoff::from_millis(2_000, 60_000);

type Result<T> = std::result::Result<T, HostError>;

impl Node {
    pub(super) async fn watch_host_attachments(self: &Arc<Self>, peer: &str) -> Infallible {
        let mut watcher = self.home().changes().watch_store(INTERVAL);
        watcher.set_dormant(true);
        let mut failures = 0;
        loop {
            let peer = peer.to_owned();
            let node = Arc::clone(self);
            if run_offloaded(Box::pin(
                async move { node.update_attachments(&peer).await },
            ))
            .await
                == Some(true)
            {
                failures = 0;
                watcher.wait().await;
            } else {
                tokio::time::sleep(RETRY.delay(failures)).await;
                failures += 1;
            }
        }
    }

    /// Returns false if it has to be repeated.
    async fn update_attachments(&self, peer: &str) -> Result<bool> {
        let reader = self.home().store().read()?;
        let Some(host) = client::hosts(&reader)?
            .into_iter()
            .find(|host| host.peer == peer && !host.leaving)
            .filter(|host| host.failure.is_none() || host.is_read_only())
        else {
            return Ok(true);
        };
        let mut progress = host.attachments(&reader)?;
        if progress.is_done() {
            return Ok(true);
        }
        let all = Attachment::all(&reader, self.account())?;
        drop(reader);
        let result = Transfer {
            node: self,
            host: &host,
        }
        .run(all, &mut progress)
        .await;
        progress.backup = host.backup.files_changed;
        progress.problem = result.as_ref().err().map(ToString::to_string);
        self.home()
            .store()
            .write(|writer| progress.save(writer, peer))?;
        self.refresh_clients();
        Ok(result.is_ok())
    }
}

struct Transfer<'a> {
    node: &'a Node,
    host: &'a Host,
}

impl Transfer<'_> {
    async fn ask(&self, operation: Operation) -> Result<Vec<Blob>> {
        Ok(self
            .node
            .send_action(self.host, Action::Attachment(operation))
            .await?
            .data)
    }

    async fn run(&self, mut all: Vec<Attachment>, progress: &mut Progress) -> Result<()> {
        let may_write = !self.host.is_read_only();
        if may_write {
            self.delete_others(all.iter().map(|one| one.id).collect())
                .await?;
        }
        let kept = if all.is_empty() {
            BTreeSet::new()
        } else {
            self.list().await?
        };
        let restored = self.restore(&all, &kept).await;
        progress.unrestored = restored.as_ref().ok().copied();
        all.retain(|one| {
            may_write && self.host.response.backup.is_some() && !kept.contains(&one.id)
        });
        // Once one does not fit, none of the rest does.
        all.sort_by_key(|one| one.id.size);
        progress.skipped = 0;
        for one in &all {
            let Some(file) = files::open(&self.node.home().store().read()?, &one.message)
                .ok()
                .flatten()
            else {
                continue;
            };
            if progress.skipped > 0 {
                progress.skipped += 1;
                continue;
            }
            match self
                .upload(
                    one.id,
                    Encryptor::new(file.reader(0), one.cipher.key.clone()),
                )
                .await
            {
                Err(HostError::Refused(Refusal::Quota | Refusal::Disk)) => progress.skipped = 1,
                // A sender's damaged file must not hold up the others.
                Err(HostError::Io(error)) => {
                    tracing::warn!(%error, "could not back up a message's file")
                }
                result => result?,
            }
        }
        restored.map(drop)
    }

    /// Deletes the attachments whose messages are gone.
    async fn delete_others(&self, current: BTreeSet<AttachmentId>) -> Result<()> {
        let store = self.node.home().store();
        let mirror = &self.host.peer;
        let known = store.read()?.private()?.known_attachments(mirror)?;
        for ids in Vec::from_iter(&known - &current).chunks(PAGE) {
            self.ask(Operation::Delete(ids.to_vec())).await?;
        }
        if known != current {
            store.write(|writer| {
                known.symmetric_difference(&current).try_for_each(|id| {
                    writer
                        .private()
                        .set_known_attachment(mirror, *id, current.contains(id))
                })
            })?;
        }
        Ok(())
    }

    async fn list(&self) -> Result<BTreeSet<AttachmentId>> {
        let mut all = BTreeSet::new();
        for _ in 0..MAX_ATTACHMENTS / PAGE {
            let page = self
                .ask(Operation::List {
                    after: all.last().copied(),
                })
                .await?;
            let is_last = page.len() < PAGE;
            all.extend(page.into_iter().flat_map(AttachmentId::try_from));
            if is_last {
                break;
            }
        }
        Ok(all)
    }

    /// The first response says where an interrupted upload goes on.
    async fn upload(&self, id: AttachmentId, mut ciphertext: impl io::Read) -> Result<()> {
        let mut offset = 0;
        while offset < id.size {
            let data = parts::read(&mut ciphertext)?;
            let end = u64::from(offset) + data.0.len() as u64;
            let length = self
                .ask(Operation::Put { id, offset, data })
                .await?
                .pop()
                .and_then(|blob| blob.0.try_into().ok())
                .map(u32::from_be_bytes);
            offset = length
                .filter(|length| *length > offset && u64::from(*length) >= end)
                .ok_or(Refusal::Other)?;
            io::copy(
                &mut (&mut ciphertext).take(u64::from(offset) - end),
                &mut io::sink(),
            )?;
        }
        Ok(())
    }

    /// Downloads what is missing here. Returns the number of files for which there is no room.
    async fn restore(&self, all: &[Attachment], kept: &BTreeSet<AttachmentId>) -> Result<u32> {
        let home = self.node.home();
        let mut left = 0;
        for one in all.iter().filter(|one| kept.contains(&one.id)) {
            if !is_missing(&home.store().read()?, &one.message)? {
                continue;
            }
            if disk::available(home.path()) < 2 * u64::from(one.id.size) {
                left += 1;
            } else {
                self.download(one).await?;
            }
        }
        Ok(left)
    }

    async fn download(
        &self,
        Attachment {
            id,
            cipher,
            message,
        }: &Attachment,
    ) -> Result<()> {
        let home = self.node.home();
        let mut file = tempfile::tempfile_in(home.path())?;
        for offset in (0..id.size).step_by(PART_BYTES as usize) {
            file.write_all(
                &self
                    .ask(Operation::Get { id: *id, offset })
                    .await?
                    .pop()
                    .unwrap_or_default()
                    .0,
            )?;
        }
        if let Err(error) = files::store(home, message, Decryptor::new(file, cipher.clone(), 0)) {
            tracing::warn!(%error, "could not restore a message's file");
            home.store().write(|writer| {
                writer
                    .private()
                    .set_file_state(message.number, FileState::Failed)
            })?;
        }
        if let Some(messenger) = self.node.daemon().messenger() {
            messenger.notify();
        }
        Ok(())
    }
}
