//! What would be lost if this device vanished now. "Safe to turn off", `host wait`, `doctor`, the timeline and
//! the recovery checklist only word the [`HostView`] from here.

use std::collections::BTreeMap;

use ourspace_e2ee::chat::SMALL_FILE;
use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    host::{
        Refusal, Request,
        backup::{LOG_BYTES, MAX_INCREMENTS},
    },
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{BackupChain, Delivery, MessageBody, Pending, Reader, StoreError, Unsaved};

use super::{
    Host,
    backup_schedule::{Need, Urgency},
    fingerprint, link_client,
};
use crate::{
    communities::{membership, progress},
    home::held::SCHEDULED_DRAFTS,
    hosting::{BackupCause, HostBackup, HostState, HostView, NotBackedUp},
    messages::{contacts, requests},
    people::events::answered,
};

impl Host {
    pub(crate) fn need(&self, reader: &Reader<'_>) -> Result<Need, StoreError> {
        // A mirror that was wiped, or has come back from a copy, has less than it has acknowledged.
        let is_kept = self.backup.kept.is_some() && self.backup.kept <= self.response.backup;
        let chain = reader.backup_chain(&self.peer)?;
        let Some(chain) = chain.filter(|chain| is_kept && !chain.hash.is_empty()) else {
            return Ok(Need::Full);
        };
        let has_room = chain.increments < MAX_INCREMENTS && u64::from(chain.bytes) < LOG_BYTES / 2;
        Ok(match reader.unsaved_since(chain.round)? {
            Unsaved::Nothing => Need::Nothing(chain),
            Unsaved::Rows if has_room => Need::Increment(chain),
            Unsaved::Rows | Unsaved::Structure => Need::Full,
        })
    }

    /// Whether a full backup should follow at the usual pace, although increments keep it current. It then has the
    /// newest posts, lacks deleted messages, and restores faster.
    pub(crate) fn is_outdated(
        &self,
        reader: &Reader<'_>,
        chain: &BackupChain,
    ) -> Result<bool, StoreError> {
        Ok(reader.is_backup_outdated(chain)? || chain.increments >= MAX_INCREMENTS / 2)
    }

    /// How soon a full backup is due.
    pub(crate) fn urgency(&self, reader: &Reader<'_>, need: &Need) -> Result<Urgency, StoreError> {
        Ok(match need {
            Need::Full if self.response.backup.is_none() => Urgency::First,
            Need::Full => Urgency::Urgent,
            Need::Nothing(chain) | Need::Increment(chain) if self.is_outdated(reader, chain)? => {
                Urgency::Usual
            }
            Need::Nothing(_) | Need::Increment(_) => Urgency::Daily,
        })
    }

    /// The state without the backup: of the feed, and of what travels in it.
    pub(crate) fn feed_state(
        &self,
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<HostState, StoreError> {
        self.state_after(&self.request(reader, own)?.0, reader, own)
    }

    /// Compares the last response with the store, so a new post counts before the daemon has seen it.
    fn state_after(
        &self,
        request: &Request,
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<HostState, StoreError> {
        let response = &self.response;
        let media = reader.media(own)?;
        let lacks_media = response.files < media.files_here || response.used < media.bytes_here;
        Ok(match self.failure {
            Some(Refusal::Revoked) => HostState::Revoked,
            Some(Refusal::NotPaired) => HostState::Removed,
            Some(_) => HostState::Unreachable,
            None if self.check_version().is_err() => HostState::Outdated,
            None if self.is_behind && !response.has_root => HostState::WrongClock,
            None if response.over_quota => HostState::OverQuota,
            None if response.full && !response.has_root => HostState::Full,
            None if self.answered != fingerprint(reader, own, request)?
                || !response.has_root && !request.root.is_empty() =>
            {
                HostState::Syncing
            }
            None if lacks_media && media.bytes_here > response.quota => HostState::OverQuota,
            None if response.full => HostState::Full,
            None if lacks_media => HostState::Syncing,
            None if has_undelivered(reader, own)? => HostState::Undelivered,
            None if link_client::has_unsent(reader.private()?, &self.peer)? => HostState::Syncing,
            None if progress::has_rejected(reader.private()?, &self.peer)? => {
                HostState::Undelivered
            }
            None if membership::has_unsent(reader.private()?, &self.peer)? => HostState::Syncing,
            None => HostState::Synced,
        })
    }

    fn backup_view(&self, reader: &Reader<'_>) -> Result<HostBackup, StoreError> {
        let is_removed = self.failure == Some(Refusal::NotPaired);
        let enabled = self.keeps_backup(reader)? && !is_removed;
        let outdated = self.check_version().err().filter(|_| enabled);
        let files = self.attachments(reader)?;
        let (problem, cause) = match (&self.backup.problem, files.problem) {
            _ if is_removed => (None, None),
            _ if let Some(error) = &outdated => (Some(error.to_string()), None),
            (None, Some(problem)) => (Some(problem), Some(BackupCause::Interrupted)),
            (problem, _) => (problem.clone(), self.backup.cause),
        };
        let lacks_changes = enabled && !matches!(self.need(reader)?, Need::Nothing(_));
        let is_incomplete = lacks_changes || enabled && files.is_outdated;
        Ok(HostBackup {
            enabled,
            created: self.response.backup.filter(|_| !is_removed).map(rfc3339),
            expires: self
                .response
                .backups_until
                .filter(|_| is_removed)
                .map(rfc3339),
            current: enabled && !is_incomplete && problem.is_none() && !self.is_unreachable(),
            pending: !is_removed && outdated.is_none() && self.backup.requests > 0
                || is_incomplete && problem.is_none(),
            problem,
            cause,
            skipped_files: files.skipped,
        })
    }

    pub(crate) fn view(&self, reader: &Reader<'_>, own: Account) -> Result<HostView, StoreError> {
        let (request, skipped) = self.request(reader, own)?;
        let response = &self.response;
        let usage = response.usage.unwrap_or_default();
        let backup = self.backup_view(reader)?;
        let has_failed = backup.problem.is_some() && backup.cause != Some(BackupCause::Interrupted);
        let state = self
            .state_after(&request, reader, own)?
            .max(match backup.enabled {
                true if has_failed => HostState::Undelivered,
                true if !backup.current => HostState::Syncing,
                _ => HostState::Synced,
            });
        let not_backed_up = match backup.enabled {
            false => Some(NotBackedUp::Messages),
            true => (backup.skipped_files > 0).then_some(NotBackedUp::Files),
        };
        Ok(HostView {
            id: self.peer.clone(),
            state,
            contacts: self.contacts,
            handle: response.handle.clone(),
            website: self.website(own),
            app: self.app(),
            guests: response.guests.unwrap_or(0),
            listed: response.listed,
            operator: response.operator,
            removed_files: response.removed,
            gone: self.is_gone,
            moving: self.successor.is_some(),
            accounts: request.accounts.len(),
            skipped,
            used: usage.total(),
            quota: usage.quota,
            usage,
            backup,
            not_backed_up,
            other_devices: response.devices.clone(),
            page: self
                .page_origin()
                .filter(|_| state != HostState::Removed)
                .map(|origin| format!("{origin}/feeds/{own}/")),
            addresses: response.addresses.clone(),
        })
    }
}

/// Whether a notice has reached no mailbox, a message or its file cannot arrive through the feed
/// alone, or a cross-post, a scheduled article or an action at the gate is waiting.
fn has_undelivered(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    let private = reader.private()?;
    let mut recipients = private.outbox_recipients()?;
    recipients.retain(|peer| *peer != Peer::Account(own));
    let mutual = contacts::mutual(private, own)?;
    for peer in recipients {
        // A stranger does not read the feed before accepting the request.
        let reads_feed = peer
            .account()
            .is_some_and(|account| mutual.contains(&account))
            || private
                .contact(peer)?
                .is_some_and(|contact| contact.confirmed)
            || private.unread_messages(peer, 0)?.0 > 0;
        for Pending {
            message, receipts, ..
        } in private.pending_messages(peer, None)?
        {
            let is_large =
                matches!(&message.body, MessageBody::File(file) if file.size > SMALL_FILE);
            if receipts.is_empty()
                && (message.status == Delivery::Waiting || is_large || !reads_feed)
            {
                return Ok(true);
            }
        }
    }
    let signed = reader
        .heads(own)?
        .newest()
        .map_or(0, |head| head.record().timestamp);
    let schedule: BTreeMap<ItemId, Millis> = reader.setting(SCHEDULED_DRAFTS)?.unwrap_or_default();
    Ok(crate::people::friends::outbox::has_unsent(private)?
        || private
            .outbox_recipients()?
            .iter()
            .any(|peer| matches!(peer, Peer::Group(_)))
        || requests::has_unsent_invitation(private, own)?
        || private.has_pending_file()?
        || private.has_pending_copy()?
        || !private.held_messages()?.is_empty()
        || !schedule.is_empty()
        || answered::has_unsent(private, signed)?
        || !crate::home::held::drafts(private)?.is_empty()
        || !crate::waiting::all(private)?.is_empty()
        || reader
            .notice_recipients()?
            .iter()
            .any(|(_, is_unsent)| *is_unsent))
}
