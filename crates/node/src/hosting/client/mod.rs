//! The mirrors that this device uses: what it asks of them, and what they have answered.
//!
//! `background::hosts` sends the requests. `safety` compares each response with the store to say whether it is safe to
//! go offline, and `link_client` syncs invitation links.

pub(crate) mod alert_rules;
pub(crate) mod attachments;
pub(crate) mod backup_schedule;
pub(crate) mod link_client;
pub(crate) mod locations;
mod safety;
pub(crate) mod web_push;

use std::{collections::BTreeSet, net::SocketAddr};

use ourspace_protocol::{
    account::Account,
    hash::sha256,
    host::{Action, MAX_ACCOUNTS, PairingCode, Refusal, Request, Response},
    link::Address,
    time::Millis,
};
use ourspace_store::{Private, Reader, StoreError, Writer};
use serde::{Deserialize, Serialize};

use self::{
    alert_rules::Outline,
    attachments::Progress,
    backup_schedule::{Need, Schedule},
};
pub(crate) use super::view::domain;
use super::{BackupCause, HostError, HostState, MirrorAddress, alerts, handles};
use crate::{
    home::{Home, mirrors::HOSTS},
    identity::{device_trust, vault},
    publishing::mailbox::DEMO_SETTING,
    sync::follows::friends_and_contacts,
};

pub(crate) const MAX_HOSTS: usize = 4;
/// How long a mirror fails to respond before it counts as gone.
const GONE_AFTER: Millis = 24 * 3_600_000;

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
    /// The time of the first request without a response since the last one with one.
    #[serde(default)]
    pub(crate) silent_since: Option<Millis>,
    /// Whether a request has failed [`GONE_AFTER`] that. Time alone proves nothing, since the device may have been off.
    #[serde(default)]
    pub(crate) is_gone: bool,
    /// The peer ID of the mirror to which the user is moving.
    pub(crate) successor: Option<String>,
    /// Whether leaving it also ends its use by the account's other devices.
    #[serde(default)]
    pub(crate) all_devices: bool,
    /// Whether the user has chosen not to hide behind it.
    #[serde(default)]
    pub(crate) is_direct: bool,
    #[serde(default)]
    pub(crate) backup: Schedule,
}

pub(crate) fn hosts(reader: &Reader<'_>) -> Result<Vec<Host>, StoreError> {
    reader.settings_under(HOSTS)
}

/// Whether one of the user's mirrors is too old.
pub(crate) fn has_outdated(private: Private<'_>) -> Result<bool, StoreError> {
    let all = private.settings_under::<Host>(HOSTS)?;
    Ok(all
        .iter()
        .any(|host| host.is_active() && host.check_version().is_err()))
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
        None => {
            device_trust::note_mirror(writer)?;
            writer.put_backup_chain(peer, None)?;
            writer.stop_unused_change_log()?;
            writer.remove_setting(&key)
        }
    }
}

/// The mirrors whose addresses a new link may have: those that respond. If none does, this device may be the one that is
/// offline, so all count until they are gone.
pub(crate) fn for_links(reader: &Reader<'_>) -> Result<Vec<Host>, StoreError> {
    let mut all = hosts(reader)?;
    all.retain(|host| host.is_active() && !host.is_gone);
    if all.iter().any(|host| !host.is_unreachable()) {
        all.retain(|host| !host.is_unreachable());
    }
    all.sort_by_key(Host::rank);
    Ok(all)
}

/// The addresses of the user's mirrors for an invite link, the best of each first. A Tor-only account
/// gives none, because a mirror's IP address could identify its user.
pub fn mirror_addresses(home: &Home) -> Result<Vec<String>, StoreError> {
    if home.is_tor_only()? {
        return Ok(Vec::new());
    }
    let hosts = for_links(&home.store().read()?)?;
    let mut all: Vec<_> = hosts
        .iter()
        .flat_map(|host| host.ip_addresses().enumerate())
        .collect();
    all.sort_by_key(|(rank, _)| *rank);
    Ok(all.iter().map(|(_, one)| one.as_str().to_owned()).collect())
}

/// The URL of the user's website on one of their mirrors. It goes into the profile, so a short outage does not change it.
pub(crate) fn website(reader: &Reader<'_>, own: Account) -> Result<Option<String>, StoreError> {
    let mut all = hosts(reader)?;
    all.retain(|host| !host.is_gone);
    all.sort_by_key(Host::rank);
    Ok(all.iter().find_map(|host| host.website(own)))
}

/// The website for a new link: the `announced` one, unless it is on a mirror that this device cannot reach.
pub(crate) fn website_for_links(
    reader: &Reader<'_>,
    own: Account,
    announced: Option<String>,
) -> Result<Option<String>, StoreError> {
    let is_down = |host: &Host| host.is_unreachable() && host.website(own) == announced;
    Ok(
        match announced.is_some() && hosts(reader)?.iter().any(is_down) {
            true => for_links(reader)?
                .iter()
                .filter(|host| !host.is_unreachable())
                .find_map(|host| host.website(own)),
            false => announced,
        },
    )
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

/// The origin of a mirror's public web server without HTTPS, from its multiaddrs and that server's port.
pub(crate) fn page_origin(addresses: &[String], port: Option<u16>) -> Option<String> {
    let mut all = addresses
        .iter()
        .filter_map(|text| text.parse::<Address>().ok());
    let direct = all.find(|one| one.ip().is_ipv4() && !one.as_str().contains("/p2p-circuit"))?;
    Some(format!("http://{}", SocketAddr::new(direct.ip(), port?)))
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
            silent_since: None,
            is_gone: false,
            successor: None,
            all_devices: false,
            is_direct: false,
            backup: Schedule::default(),
        }
    }

    /// A mirror that the account's record lists, which this device may use without a code.
    pub(crate) fn listed(location: &str) -> Option<Self> {
        let (address, peer) = location.rsplit_once("/p2p/")?;
        let addresses = Vec::from_iter((!address.is_empty()).then(|| location.to_owned()));
        Some(Self {
            code: [0; 32],
            ..Self::new(
                &PairingCode::new([0; 16], peer.to_owned(), addresses),
                false,
            )
        })
    }

    pub(crate) fn has_code(&self) -> bool {
        self.code != [0; 32]
    }

    pub(crate) fn address(&self) -> MirrorAddress {
        MirrorAddress {
            peer: self.peer.clone(),
            trusted: self.addresses.clone(),
            reported: self.response.addresses.clone(),
        }
    }

    pub(crate) fn page_origin(&self) -> Option<String> {
        page_origin(&self.response.addresses, self.response.page_port)
    }

    /// Whether it hosts the user, as far as this device knows.
    pub(crate) fn is_active(&self) -> bool {
        !self.leaving && self.failure != Some(Refusal::NotPaired)
    }

    /// Whether it is active, and new enough to answer calls.
    pub(crate) fn is_usable(&self) -> bool {
        self.is_active() && self.response.has_calls
    }

    /// Fails if its last report showed that it is too old.
    pub(crate) fn check_version(&self) -> Result<(), HostError> {
        match self.response.is_current || self.response == Response::default() {
            true => Ok(()),
            false => Err(HostError::Outdated),
        }
    }

    pub(crate) fn is_unreachable(&self) -> bool {
        self.failure == Some(Refusal::Other)
    }

    /// Orders mirrors by how well they suit the user's website, the best first.
    fn rank(&self) -> impl Ord + use<> {
        (self.successor.is_some(), self.response.handle.is_none())
    }

    /// Updates the record of an outage after a request.
    pub(crate) fn track_outage(&mut self, now: Millis) {
        let since = self.silent_since.map_or(now, |since| since.min(now));
        self.silent_since = self.is_unreachable().then_some(since);
        self.is_gone = self.is_unreachable() && (self.is_gone || now - since >= GONE_AFTER);
    }

    /// Whether its operator has removed the user, whose backups it still has.
    pub(crate) fn is_read_only(&self) -> bool {
        self.failure == Some(Refusal::NotPaired) && self.response.backups_until.is_some()
    }

    pub(super) fn website(&self, own: Account) -> Option<String> {
        let url = handles::website(
            self.response.origin.as_ref()?,
            own,
            self.response.handle.as_deref(),
        );
        Some(url).filter(|url| self.is_active() && handles::is_website(url))
    }

    /// The origin of its HTTPS server, or else of its public web server.
    pub(crate) fn web_origin(&self) -> Option<String> {
        let origin = self.response.origin.clone();
        origin
            .filter(|origin| handles::is_website(&format!("{origin}/@name/")))
            .or_else(|| self.page_origin())
    }

    pub(crate) fn app(&self) -> Option<String> {
        super::bundle::app_url(self.response.app.as_ref().filter(|_| self.is_active())?)
    }

    /// The host of its WebSocket address, with the port if that is unusual.
    pub(crate) fn name(&self) -> Option<String> {
        self.response.addresses.iter().find_map(|one| domain(one))
    }

    /// Whether a pairing code is of a mirror that has taken this one's place: its domain name, or its address.
    pub(crate) fn is_replaced_by(&self, code: &PairingCode) -> bool {
        let place = |address: &String| Some(address.split_once("/p2p/")?.0.to_owned());
        let known = Vec::from_iter(self.addresses.iter().chain(&self.response.addresses));
        let has_name = |name: String| known.iter().any(|one| domain(one).as_ref() == Some(&name));
        // Two mirrors in different networks may have the same private address.
        let has_address = |new: &String| {
            self.failure.is_some()
                && !new.contains("/p2p-circuit")
                && known.iter().any(|old| place(old) == place(new))
        };
        code.peer == self.peer
            || code
                .addresses
                .iter()
                .filter_map(|one| domain(one))
                .any(has_name)
            || code.addresses.iter().any(has_address)
    }

    pub(super) fn ip_addresses(&self) -> impl Iterator<Item = Address> {
        self.response
            .addresses
            .iter()
            .filter_map(|text| text.parse().ok())
    }

    /// The accounts whose feeds it should keep, and the number of those beyond its limit. Quiet follows are never
    /// named, unless they are friends, contacts or the recipients of a notice.
    pub(crate) fn accounts(
        &self,
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<(Vec<Account>, usize), StoreError> {
        let mut accounts = Vec::new();
        if self.contacts {
            accounts.extend(BTreeSet::from_iter(friends_and_contacts(reader)?));
            accounts.extend(
                reader
                    .notice_recipients()?
                    .into_iter()
                    .map(|(account, _)| account),
            );
        }
        accounts.extend(&reader.follow_modes()?.public);
        let mut seen: BTreeSet<Account> = reader.setting(DEMO_SETTING)?.unwrap_or_default();
        accounts.retain(|account| *account != own && seen.insert(*account));
        let skipped = accounts.len().saturating_sub(MAX_ACCOUNTS);
        accounts.truncate(MAX_ACCOUNTS);
        Ok((accounts, skipped))
    }

    /// The current request, and the number of accounts that do not fit in it.
    pub(crate) fn request(
        &self,
        reader: &Reader<'_>,
        own: Account,
    ) -> Result<(Request, usize), StoreError> {
        let mut request = Request {
            leave: self.leaving,
            ..Request::default()
        };
        if self.leaving {
            request.all_devices = self.all_devices;
            request.action = website(reader, own)?
                .filter(|_| self.successor.is_some())
                .map(Action::Redirect);
            return Ok((request, 0));
        }
        let (accounts, skipped) = self.accounts(reader, own)?;
        let public = &reader.follow_modes()?.public;
        let (public, secret): (Vec<_>, Vec<_>) =
            accounts.into_iter().partition(|one| public.contains(one));
        request.public = public.len();
        request.accounts = [secret, public].concat();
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
        Ok(self.backup.enabled && !vault::is_off(reader.private()?)?)
    }

    pub(crate) fn attachments(&self, reader: &Reader<'_>) -> Result<Progress, StoreError> {
        match self.keeps_backup(reader)? {
            true => Progress::load(reader, &self.peer, self.backup.files_changed),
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
        let has_backup = matches!(successor.need(reader)?, Need::Nothing(_))
            && successor.attachments(reader)?.is_done()
            || !successor.backup.enabled
            || !self.keeps_backup(reader)?;
        Ok(has_all_files
            && has_backup
            && successor.feed_state(reader, own)? <= HostState::Undelivered)
    }
}

/// The choices when pairing with a mirror.
#[derive(Clone, Debug)]
pub struct NewHost {
    /// Whether it learns the user's friends and contacts, and keeps their messages.
    pub contacts: bool,
    /// Whether it keeps this device's backup.
    pub backup: bool,
    /// The handle of the user's website.
    pub handle: Option<String>,
    /// Whether the others are removed once it has everything. The user then keeps their handle.
    pub replace: bool,
}
