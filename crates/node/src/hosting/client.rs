//! The mirrors that this device uses: what it asks of them, and whether they have it.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
};

use ourspace_e2ee::chat::SMALL_FILE;
use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    hash::sha256,
    host::{Action, MAX_ACCOUNTS, PairingCode, Refusal, Request, Response},
    link::Address,
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{Delivery, MessageBody, Pending, Reader, StoreError, Writer};
use serde::{Deserialize, Serialize};

use super::{
    BackupCause, HostBackup, HostState, HostView, alert_rules::Outline, alerts,
    attachments::Progress, backup_schedule::Schedule, handles,
};
use crate::{
    home::{Home, held::SCHEDULED_DRAFTS},
    identity::vault,
    messages::contacts,
    publishing::mailbox::DEMO_SETTING,
    sync::follows::friends_and_contacts,
};

pub(crate) const MAX_HOSTS: usize = 4;
const HOSTS: &str = "host.mirror/";

/// A paired mirror.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Host {
    pub(crate) peer: String,
    /// The addresses in its pairing code, and the hash of the code's secret.
    pub(crate) addresses: Vec<String>,
    pub(crate) code: [u8; 32],
    pub(crate) contacts: bool,
    /// The user has removed it, but it has not been told yet.
    pub(crate) leaving: bool,
    /// Its last response, and the fingerprint of the request.
    pub(crate) response: Response,
    pub(crate) answered: [u8; 32],
    /// Whether its clock is so far behind that it refuses new records.
    pub(crate) is_behind: bool,
    /// Why the last request failed; [`Refusal::Other`] includes no response.
    pub(crate) failure: Option<Refusal>,
    /// The peer ID of the mirror to which the user is moving.
    pub(crate) successor: Option<String>,
    #[serde(default)]
    pub(crate) backup: Schedule,
    #[serde(default)]
    pub(crate) guest_codes: Vec<GuestCode>,
}

/// The guest code in an invitation, which is revoked with it.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct GuestCode {
    pub(crate) hash: [u8; 32],
    pub(crate) group: Option<Peer>,
    pub(crate) is_revoked: bool,
}

pub(crate) fn hosts(reader: &Reader<'_>) -> Result<Vec<Host>, StoreError> {
    reader.settings_under(HOSTS)
}

/// Replaces a mirror's entry with the result of `change`.
pub(crate) fn update(
    writer: &Writer<'_>,
    peer: &str,
    change: impl FnOnce(Option<Host>) -> Option<Host>,
) -> Result<(), StoreError> {
    let key = format!("{HOSTS}{peer}");
    match change(writer.setting(&key)?) {
        Some(host) => writer.put_setting(&key, &host),
        None => writer.remove_setting(&key),
    }
}

/// The addresses of the user's mirrors for an invite link, the best of each first. A Tor-only account
/// gives none, because a mirror's IP address could identify its user.
///
/// # Errors
/// [`StoreError`].
pub fn mirror_addresses(home: &Home) -> Result<Vec<String>, StoreError> {
    let mut hosts = hosts(&home.store().read()?)?;
    let is_tor_only = home.is_tor_only()?;
    hosts.retain(|host| !is_tor_only && host.is_active());
    hosts.sort_by_key(|host| host.failure.is_some());
    let mut all: Vec<_> = hosts
        .iter()
        .flat_map(|host| host.ip_addresses().enumerate())
        .collect();
    all.sort_by_key(|(rank, _)| *rank);
    Ok(all.iter().map(|(_, one)| one.as_str().to_owned()).collect())
}

/// The URL of the user's website on one of their mirrors.
pub(crate) fn website(reader: &Reader<'_>, own: Account) -> Result<Option<String>, StoreError> {
    let mut all = hosts(reader)?;
    all.sort_by_key(|host| (host.successor.is_some(), host.response.handle.is_none()));
    Ok(all.iter().find_map(|host| host.website(own)))
}

/// Includes the account's epoch: a revocation keeps the feed's root, but the mirror has to learn of it.
pub(crate) fn fingerprint(
    reader: &Reader<'_>,
    own: Account,
    request: &Request,
) -> Result<[u8; 32], StoreError> {
    let epoch = reader.heads(own)?.epoch();
    Ok(sha256(
        &serde_json::to_vec(&(epoch, request)).unwrap_or_default(),
    ))
}

impl Host {
    pub(crate) fn new(code: &PairingCode, contacts: bool) -> Self {
        Self {
            peer: code.peer.clone(),
            addresses: code.addresses.clone(),
            code: sha256(&code.secret),
            contacts,
            leaving: false,
            response: Response::default(),
            answered: [0; 32],
            is_behind: false,
            failure: None,
            successor: None,
            backup: Schedule::default(),
            guest_codes: Vec::new(),
        }
    }

    /// Whether it hosts the user, as far as this device knows.
    pub(crate) fn is_active(&self) -> bool {
        !self.leaving && self.failure != Some(Refusal::NotPaired)
    }

    fn website(&self, own: Account) -> Option<String> {
        let url = handles::website(
            self.response.origin.as_ref()?,
            own,
            self.response.handle.as_deref(),
        );
        Some(url).filter(|url| self.is_active() && handles::is_website(url))
    }

    pub(crate) fn app(&self) -> Option<String> {
        super::bundle::app_url(self.response.app.as_ref().filter(|_| self.is_active())?)
    }

    /// The host of its WebSocket address, with the port if that is unusual.
    pub(crate) fn name(&self) -> Option<String> {
        let address = self
            .response
            .addresses
            .iter()
            .find(|one| one.contains("/tls/ws"))?;
        match Vec::from_iter(address.split('/')).as_slice() {
            [_, _, host, _, "443", ..] => Some((*host).to_owned()),
            [_, _, host, _, port, ..] => Some(format!("{host}:{port}")),
            _ => None,
        }
    }

    fn ip_addresses(&self) -> impl Iterator<Item = Address> {
        self.response
            .addresses
            .iter()
            .filter_map(|text| text.parse().ok())
    }

    /// The current request, and the number of accounts that do not fit in it. Quiet follows are never
    /// named, unless they are friends, contacts or the recipients of a notice.
    pub(crate) fn request(
        &self,
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<(Request, usize), StoreError> {
        let mut request = Request::default();
        request.leave = self.leaving;
        if self.leaving {
            request.action = website(reader, own)?
                .filter(|_| self.successor.is_some())
                .map(Action::Redirect);
            return Ok((request, 0));
        }
        let revoked = Vec::from_iter(
            self.guest_codes
                .iter()
                .filter(|one| one.is_revoked)
                .map(|one| one.hash),
        );
        request.action = (!revoked.is_empty()).then_some(Action::Uninvite(revoked));
        let mut accounts = Vec::new();
        if self.contacts {
            let contacts: BTreeSet<Account> = friends_and_contacts(reader)?.into_iter().collect();
            accounts.extend(contacts);
            accounts.extend(
                reader
                    .notice_recipients()?
                    .into_iter()
                    .map(|(account, _)| account),
            );
        }
        accounts.extend(
            reader
                .follows()?
                .iter()
                .filter(|one| !one.quiet)
                .map(|one| one.account),
        );
        let mut seen: BTreeSet<Account> = reader.setting(DEMO_SETTING)?.unwrap_or_default();
        accounts.retain(|account| *account != own && seen.insert(*account));
        let skipped = accounts.len().saturating_sub(MAX_ACCOUNTS);
        accounts.truncate(MAX_ACCOUNTS);
        request.accounts = accounts;
        request.root = reader
            .root(own)?
            .map(|root| root.cid.to_string())
            .unwrap_or_default();
        request.alerts = reader.setting(alerts::TOPIC)?;
        request.rules = Outline::read(reader, own, self.contacts)?.map(Outline::version);
        Ok((request, skipped))
    }

    /// Whether it should have this device's backup.
    pub(crate) fn keeps_backup(&self, reader: &Reader<'_>) -> Result<bool, StoreError> {
        Ok(self.backup.enabled
            && self.response.usage.is_some()
            && !vault::is_off(reader.private()?)?)
    }

    pub(crate) fn attachments(&self, reader: &Reader<'_>) -> Result<Progress, StoreError> {
        match self.keeps_backup(reader)? {
            true => Progress::load(reader, &self.peer, self.response.backup),
            false => Ok(Progress::default()),
        }
    }

    /// Whether leaving it would delete a backup with data that this device lacks, and that the user has not given up.
    pub(crate) fn has_irreplaceable_backup(&self, reader: &Reader<'_>) -> Result<bool, StoreError> {
        let is_given_up =
            self.response.backups_off || !self.backup.enabled && self.backup != Schedule::default();
        Ok(!is_given_up
            && self.is_active()
            && (self.response.has_orphan
                || self.backup.cause == Some(BackupCause::Stale)
                || self.attachments(reader)?.is_restoring(reader)?))
    }

    /// Whether the mirror that replaces it has the user's whole feed, and their backup.
    pub(crate) fn is_replaced(
        &self,
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<bool, StoreError> {
        let Some(peer) = &self.successor else {
            return Ok(false);
        };
        let Some(successor) = reader
            .setting::<Self>(&format!("{HOSTS}{peer}"))?
            .filter(Self::is_active)
        else {
            return Ok(false);
        };
        // It may have media that this device lacks.
        let has_all_files =
            successor.response.files >= self.response.files || !reader.lacks_media(own)?;
        let has_backup = successor.response.backup.is_some()
            && successor.attachments(reader)?.is_done()
            || !successor.backup.enabled
            || !self.keeps_backup(reader)?;
        Ok(has_all_files
            && has_backup
            && successor.view(reader, own)?.state <= HostState::Undelivered)
    }

    fn backup_view(&self, reader: &Reader<'_>) -> Result<HostBackup, StoreError> {
        let files = self.attachments(reader)?;
        let (problem, cause) = match (&self.backup.problem, files.problem) {
            (None, Some(problem)) => (Some(problem), Some(BackupCause::Interrupted)),
            (problem, _) => (problem.clone(), self.backup.cause),
        };
        Ok(HostBackup {
            enabled: self.keeps_backup(reader)?,
            created: self.response.backup.map(rfc3339),
            pending: self.backup.requests > 0 || files.is_outdated,
            problem,
            cause,
            skipped_files: files.skipped,
        })
    }

    /// Compares the last response with the store, so a new post counts before the daemon has seen it.
    pub(crate) fn view(&self, reader: &Reader<'_>, own: Account) -> Result<HostView, StoreError> {
        let (request, skipped) = self.request(reader, own)?;
        let response = &self.response;
        let media = reader.media(own)?;
        let lacks_media = response.files < media.files_here || response.used < media.bytes_here;
        let state = match self.failure {
            Some(Refusal::Revoked) => HostState::Revoked,
            Some(Refusal::NotPaired) => HostState::Removed,
            Some(_) => HostState::Unreachable,
            None if self.is_behind && !response.has_root => HostState::WrongClock,
            None if response.over_quota => HostState::OverQuota,
            None if response.full && !response.has_root => HostState::Full,
            None if self.answered != fingerprint(reader, own, &request)?
                || !response.has_root && !request.root.is_empty() =>
            {
                HostState::Syncing
            }
            None if lacks_media && media.bytes_here > response.quota => HostState::OverQuota,
            None if response.full => HostState::Full,
            None if lacks_media => HostState::Syncing,
            None if has_undelivered(reader, own)? => HostState::Undelivered,
            None => HostState::Synced,
        };
        let direct = self
            .ip_addresses()
            .find(|one| one.ip().is_ipv4() && !one.as_str().contains("/p2p-circuit"));
        let server = direct
            .zip(response.page_port)
            .map(|(one, port)| SocketAddr::new(one.ip(), port));
        Ok(HostView {
            id: self.peer.clone(),
            state,
            contacts: self.contacts,
            handle: response.handle.clone(),
            website: self.website(own),
            app: self.app(),
            guests: response.guests,
            removed_files: response.removed,
            moving: self.successor.is_some(),
            accounts: request.accounts.len(),
            skipped,
            used: response.usage.map_or(response.used, |usage| usage.total()),
            quota: response.usage.map_or(response.quota, |usage| usage.quota),
            usage: response.usage,
            backup: response.usage.and(Some(self.backup_view(reader)?)),
            page: server
                .filter(|_| state != HostState::Removed)
                .map(|at| format!("http://{at}/feeds/{own}/")),
            addresses: response.addresses.clone(),
        })
    }
}

/// Whether a notice has reached no mailbox, a message or its file cannot arrive through the feed
/// alone, or a cross-post or a scheduled article is waiting.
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
    let schedule: BTreeMap<ItemId, Millis> = reader.setting(SCHEDULED_DRAFTS)?.unwrap_or_default();
    Ok(crate::people::friends::outbox::has_unsent(private)?
        || private.has_unsent_entry()?
        || private.has_pending_file()?
        || private.has_pending_copy()?
        || !private.held_messages()?.is_empty()
        || !schedule.is_empty()
        || reader
            .notice_recipients()?
            .iter()
            .any(|(_, is_unsent)| *is_unsent))
}

/// The choices when pairing with a mirror.
#[derive(Clone, Copy, Debug)]
pub struct NewHost<'a> {
    /// Whether it learns the user's friends and contacts, and keeps their messages.
    pub contacts: bool,
    /// Whether it keeps this device's backup.
    pub backup: bool,
    /// The handle of the user's website.
    pub handle: Option<&'a str>,
    /// Whether the others are removed once it has everything. The user then keeps their handle.
    pub replace: bool,
}
