//! A mirror-only node: its users, their pairing codes, and the follows that their requests imply.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use ourspace_protocol::{
    account::Account,
    feed::state::FeedState as _,
    grant::Grant,
    hash::sha256,
    host::{MAX_ACCOUNTS, Refusal, Request, Response},
    time::{Millis, rfc3339},
};
use ourspace_store::{Follow, Reader, StoreError, TreeState, Writer};
use serde::{Deserialize, Serialize};

use super::{HostError, HostedUser, MirrorStatus, NodeAddresses, alerts::parse_topic};
use crate::{
    account,
    home::{Home, MIRROR_ONLY, disk, put_account},
    reading::read::ReadError,
    sync::{
        mirror::{self, DiskProblem, Quotas},
        tor,
    },
};

/// A user's quota for their own media, in bytes.
pub const DEFAULT_QUOTA: u64 = 5_000_000_000;
/// The newest media that is cached of every other feed: a few files of messages.
const CACHE_QUOTA: u64 = 64_000_000;
const MAX_USERS: usize = 16;
/// Beyond these, a user's least recently seen device and the oldest unused code are dropped.
const MAX_DEVICES: usize = 8;
const MAX_CODES: usize = 64;
const HOUR: Millis = 60 * 60 * 1000;
const CODE_LIFETIME: Millis = 7 * 24 * HOUR;

/// The switch of the public web server.
pub(crate) const PUBLIC_SERVER: &str = "web.public";
const USERS: &str = "host.user/";
const CODES: &str = "host.codes";

#[derive(Serialize, Deserialize)]
struct UnusedCode {
    hash: [u8; 32],
    expires: Millis,
    quota: Option<u64>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct User {
    pub(crate) account: Account,
    quota: u64,
    /// The hash of their pairing code, which works again for a retry or for their other devices.
    code: [u8; 32],
    /// The epoch of the devices' grants.
    pub(crate) epoch: u64,
    pub(crate) devices: BTreeMap<Account, Device>,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Device {
    pub(crate) peer: String,
    seen: Millis,
    accounts: Vec<Account>,
    pub(crate) alerts: Option<String>,
}

impl User {
    /// The accounts that the devices ask for. They take turns, so each keeps its most important ones.
    fn accounts(&self) -> BTreeSet<Account> {
        let mut all = BTreeSet::new();
        for rank in 0..MAX_ACCOUNTS {
            let next = self
                .devices
                .values()
                .filter_map(|one| one.accounts.get(rank));
            all.extend(next.take(MAX_ACCOUNTS - all.len()));
        }
        all
    }

    fn apply(&mut self, request: &Request, grant: &Grant, peer: &str, now: Millis) {
        if std::mem::replace(&mut self.epoch, grant.epoch) < grant.epoch {
            self.devices.retain(|device, _| *device == grant.device);
        }
        let mut device = self.devices.remove(&grant.device).unwrap_or_default();
        if request.leave && request.pair.is_none() {
            return;
        }
        peer.clone_into(&mut device.peer);
        if device.seen.abs_diff(now) > HOUR {
            device.seen = now;
        }
        if request.pair.is_none() {
            device.accounts.clone_from(&request.accounts);
            device.alerts = request
                .alerts
                .as_ref()
                .and_then(|url| Some(parse_topic(url).ok()?.into()));
        }
        let oldest = self.devices.iter().min_by_key(|(_, one)| one.seen);
        if let Some((&oldest, _)) = oldest.filter(|_| self.devices.len() >= MAX_DEVICES) {
            self.devices.remove(&oldest);
        }
        self.devices.insert(grant.device, device);
    }
}

fn key(account: Account) -> String {
    format!("{USERS}{account}")
}

fn random<const N: usize>() -> Result<[u8; N], HostError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(|error| HostError::Other(error.to_string()))?;
    Ok(bytes)
}

/// Creates a mirror-only data directory, unless it exists. Its account is a random address whose key
/// nobody has.
///
/// # Errors
/// [`HostError`] if the directory is in use for anything else.
pub fn init(path: &Path) -> Result<(), HostError> {
    if let Ok(home) = Home::open_reader(path)
        && home.is_mirror_only()?
    {
        return Ok(());
    }
    let home = account::begin(path)?;
    if let Some(what) = account::worth_keeping(&home)? {
        return Err(HostError::Other(format!(
            "{} contains {what}: choose another directory with --home",
            path.display()
        )));
    }
    let placeholder = Account(random()?);
    home.store().write(|writer| {
        tor::ensure_secret(writer)?;
        writer.put_setting(PUBLIC_SERVER, &true)?;
        writer.put_setting(MIRROR_ONLY, &true)?;
        put_account(writer, placeholder)
    })?;
    let limit = Home::free(path).map_or(Quotas::default().total, |free| free / 4 * 3);
    mirror::limit(&home, limit).map_err(|error| HostError::Other(error.to_string()))
}

pub(crate) fn users(reader: &Reader<'_>) -> Result<Vec<User>, StoreError> {
    reader.settings_under(USERS)
}

/// Creates the secret of a pairing code, and returns it with its expiry.
pub(crate) fn create_code(
    writer: &Writer<'_>,
    quota: Option<u64>,
    now: Millis,
) -> Result<([u8; 16], Millis), HostError> {
    let secret = random()?;
    let expires = now + CODE_LIFETIME;
    let mut codes: Vec<UnusedCode> = writer.setting(CODES)?.unwrap_or_default();
    codes.insert(
        0,
        UnusedCode {
            hash: sha256(&secret),
            expires,
            quota,
        },
    );
    codes.truncate(MAX_CODES);
    writer.put_setting(CODES, &codes)?;
    Ok((secret, expires))
}

/// Uses up a code, and returns the user that it admits.
fn pair(
    writer: &Writer<'_>,
    account: Account,
    secret: [u8; 16],
    now: Millis,
) -> Result<User, HostError> {
    let known = writer.setting::<User>(&key(account))?;
    let code = sha256(&secret);
    let mut codes: Vec<UnusedCode> = writer.setting(CODES)?.unwrap_or_default();
    let Some(at) = codes
        .iter()
        .position(|one| one.hash == code && now < one.expires)
    else {
        return Ok(known
            .filter(|user| user.code == code)
            .ok_or(Refusal::Code)?);
    };
    if known.is_none() && writer.settings_under::<User>(USERS)?.len() >= MAX_USERS {
        return Err(Refusal::Full.into());
    }
    let mut user = known.unwrap_or(User {
        account,
        quota: DEFAULT_QUOTA,
        code,
        epoch: 0,
        devices: BTreeMap::new(),
    });
    (user.code, user.quota) = (code, codes.remove(at).quota.unwrap_or(user.quota));
    writer.put_setting(CODES, &codes)?;
    Ok(user)
}

/// Applies a verified request from `peer`, and returns whether anything changed. A refusal changes nothing.
pub(crate) fn handle(
    home: &Home,
    (request, grant): &(Request, Grant),
    peer: &str,
    now: Millis,
) -> Result<bool, HostError> {
    let account = grant.account;
    let updated = |mut user: User, epoch: u64| {
        if grant.epoch < epoch.max(user.epoch) || grant.expires_at < now {
            return Err(Refusal::Revoked);
        }
        user.apply(request, grant, peer, now);
        Ok(user)
    };
    let reader = home.store().read()?;
    let epoch = reader.heads(account)?.epoch();
    if reader.denies_account(account)? {
        return Err(Refusal::NotPaired.into());
    }
    // Most requests repeat the previous one, and need no write lock.
    if request.pair.is_none() {
        let user: User = reader.setting(&key(account))?.ok_or(Refusal::NotPaired)?;
        // A full mirror still has to say that it is.
        if updated(user.clone(), epoch)? == user || !request.leave && disk::is_full(home.path()) {
            return Ok(false);
        }
    }
    drop(reader);
    home.store().write(|writer| {
        let user = match request.pair {
            Some(secret) => pair(writer, account, secret, now)?,
            None => writer.setting(&key(account))?.ok_or(Refusal::NotPaired)?,
        };
        save(writer, &updated(user, epoch)?, home.account()?, now)?;
        Ok(true)
    })
}

/// Sets a user's quota, or with `None` removes the user and what was kept only for them.
pub(crate) fn set_quota(
    home: &Home,
    account: Account,
    quota: Option<u64>,
    now: Millis,
) -> Result<(), HostError> {
    let own = home.account()?;
    home.write(|writer| {
        let mut user: User = writer.setting(&key(account))?.ok_or(HostError::Unknown)?;
        match quota {
            Some(quota) => user.quota = quota,
            None => user.devices.clear(),
        }
        save(writer, &user, own, now)?;
        Ok(writer.reopen_trees()?)
    })
}

/// Stores a user, or removes one without devices, and updates the follows.
///
/// Users' feeds are pinned and announced. The others are served like a friend's, without provider
/// records, which would tell everybody whom the users know.
fn save(writer: &Writer<'_>, user: &User, own: Account, now: Millis) -> Result<(), StoreError> {
    match user.devices.is_empty() {
        true => writer.remove_setting(&key(user.account))?,
        false => writer.put_setting(&key(user.account), user)?,
    }
    let users: Vec<User> = writer.settings_under(USERS)?;
    let others = users.iter().flat_map(User::accounts);
    let mut wanted: BTreeMap<_, _> = others
        .map(|account| (account, (false, CACHE_QUOTA)))
        .collect();
    wanted.extend(users.iter().map(|user| (user.account, (true, user.quota))));
    wanted.remove(&own);
    for follow in writer.follows()? {
        if !wanted.contains_key(&follow.account) {
            writer.forget(follow.account)?;
        }
    }
    let mut shared = BTreeSet::new();
    for (account, (is_user, quota)) in wanted {
        if writer.denies_account(account)? {
            continue;
        }
        let old = writer.follow(account)?;
        let follow = Follow {
            quiet: !is_user,
            pinned: is_user,
            quota: Some(quota),
            ..old.unwrap_or(Follow::new(account, now))
        };
        if old != Some(follow) {
            writer.put_follow(&follow)?;
        }
        shared.insert(account);
    }
    writer.share_feeds(&shared)
}

/// What the mirror has of a user's feed.
pub(crate) fn report(home: &Home, account: Account, root: &str) -> Result<Response, HostError> {
    let reader = home.store().read()?;
    let mut response = Response::default();
    let media = reader.media(account)?;
    let trees = reader.trees(account)?;
    response.has_root = trees
        .iter()
        .any(|tree| tree.state != TreeState::Refused && tree.root.cid.to_string() == root);
    (response.files, response.used) = (media.files_here, media.bytes_here);
    response.quota = reader
        .follow(account)?
        .and_then(|follow| follow.quota)
        .unwrap_or(0);
    response.full =
        disk::is_full(home.path()) || response.has_root && is_full(home, &reader, account)?;
    Ok(response)
}

/// Whether some of a user's media is missing, and is not being downloaded.
fn is_full(home: &Home, reader: &Reader<'_>, account: Account) -> Result<bool, ReadError> {
    // A tree counts as whole once the download has ended, also if files did not fit.
    let has_ended = reader
        .trees(account)?
        .iter()
        .all(|tree| tree.state == TreeState::Whole);
    Ok(reader.lacks_media(account)?
        && (has_ended || mirror::is_paused(home)? || DiskProblem::noticed(home)?.is_some()))
}

pub(crate) fn status(home: &Home, node: Option<&NodeAddresses>) -> Result<MirrorStatus, ReadError> {
    let reader = home.store().read()?;
    let view = |user: User| {
        let media = reader.media(user.account)?;
        let devices = user.devices.values();
        Ok(HostedUser {
            account: user.account,
            display_name: reader.feed(user.account)?.profile()?.display_name.value,
            online: node.is_some_and(|node| {
                devices
                    .clone()
                    .any(|one| node.connected.contains(&one.peer))
            }),
            last_seen: rfc3339(devices.map(|one| one.seen).max().unwrap_or(0)),
            accounts: user.accounts().len(),
            used: media.bytes_here,
            quota: user.quota,
            over_quota: media.bytes > user.quota,
        })
    };
    let users: Vec<HostedUser> = users(&reader)?
        .into_iter()
        .map(view)
        .collect::<Result<_, ReadError>>()?;
    let mut full = disk::is_full(home.path());
    for user in users.iter().filter(|user| !user.over_quota) {
        full |= is_full(home, &reader, user.account)?;
    }
    Ok(MirrorStatus {
        running: node.is_some(),
        users,
        full,
        max_users: MAX_USERS,
        feeds: reader.follows()?.len(),
        used: reader.kept()?.bytes,
        limit: Quotas::of(home)?.total,
    })
}
