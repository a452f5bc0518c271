//! A mirror-only node: creating it, its pairing codes, and its users' requests.
//!
//! It has a placeholder account and no keys, and its daemon leaves out the services that need them. `feeds` turns the
//! users' lists of accounts into follows, and ordinary mirroring does the rest. `calls` answers all other requests:
//! `links` keeps invitation links, and `front_page` and `operator` serve a club. `background::hosted` passes the feeds
//! that change to `quota` and `alert_queue`.

pub(crate) mod alert_queue;
mod attachment_files;
pub(crate) mod backup_files;
pub(crate) mod calls;
pub(crate) mod communities;
pub(crate) mod feeds;
pub(crate) mod front_page;
pub(crate) mod guests;
mod increment_files;
pub(super) mod links;
pub(crate) mod operator;
pub(crate) mod quota;
pub(crate) mod rendezvous;
pub(crate) mod status;
pub(crate) mod takedown;
pub(super) mod turn;
pub(crate) mod user;

use std::{collections::BTreeMap, path::Path};

use ourspace_protocol::{
    account::Account,
    grant::Grant,
    hash::sha256,
    host::{Action, Blob, Refusal, Request, Response, attachment::Operation},
    time::Millis,
};
use ourspace_store::Writer;
use serde::{Deserialize, Serialize};

use self::{
    backup_files::Backups,
    guests::CODE_LIFETIME,
    links::HostedLink,
    user::{MAX_USERS, USERS, User, key, rules_key},
};
use super::{HostError, handles};
use crate::{
    account,
    home::{Home, MIRROR_ONLY, disk, put_account},
    sync::{
        mirror::{self, Quotas},
        tor,
    },
};

/// A user's quota, in bytes.
pub const DEFAULT_QUOTA: u64 = 5_000_000_000;
/// Beyond these, the oldest unused code is dropped.
const MAX_CODES: usize = MAX_USERS;

/// The switch of the public web server.
pub(crate) const PUBLIC_SERVER: &str = "web.public";

const CODES: &str = "host.codes";

#[derive(Serialize, Deserialize)]
struct UnusedCode {
    hash: [u8; 32],
    expires: Millis,
    quota: Option<u64>,
}

pub(crate) fn random<const N: usize>() -> Result<[u8; N], HostError> {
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

/// Uses up a code, and returns the user that it admits. `own` is the mirror's account.
fn pair(
    writer: &Writer<'_>,
    own: Account,
    account: Account,
    secret: [u8; 16],
    now: Millis,
) -> Result<User, HostError> {
    let private = writer.private();
    let known = writer.setting::<User>(&key(account))?;
    let code = sha256(&secret);
    let mut codes: Vec<UnusedCode> = writer.setting(CODES)?.unwrap_or_default();
    if let Some(user) = known.as_ref().filter(|user| user.code == code) {
        return Ok(user.clone());
    }
    let unused = codes
        .iter()
        .position(|one| one.hash == code && now < one.expires);
    let link = HostedLink::load(private, &code)?;
    let is_operator = link
        .as_ref()
        .is_some_and(|link| link.issuer == own && now <= link.offer.expires);
    let quota = if unused.is_some() || is_operator {
        let quota = unused.and_then(|at| codes.remove(at).quota);
        // The operator's code makes a guest a full user.
        let is_guest = private.sponsor_of(account)?.is_some();
        if is_guest {
            private.forget_guest_codes(account)?;
        }
        quota.or(is_guest.then_some(DEFAULT_QUOTA))
    } else if let Some(user) = known {
        // A user who tries a guest code neither uses it up nor becomes a guest.
        if link.is_none_or(|link| link.issuer == own) {
            guests::quota(writer, &code, now)?;
        }
        return Ok(user);
    } else if let Some(link) = link {
        Some(guests::admit_by_link(writer, link, account, now)?)
    } else {
        let quota = guests::quota(writer, &code, now)?;
        private.redeem_guest_code(&code, account)?;
        Some(quota)
    };
    if known.is_none() && writer.count_settings(USERS)? as usize >= MAX_USERS {
        return Err(Refusal::Full.into());
    }
    private.set_redirect(account, None)?;
    let mut user = known.unwrap_or(User {
        account,
        quota: DEFAULT_QUOTA,
        code,
        epoch: 0,
        devices: BTreeMap::new(),
        backups_off: false,
        is_listed: false,
        is_operator: false,
    });
    (user.code, user.quota) = (code, quota.unwrap_or(user.quota));
    if is_operator {
        user.is_operator = true;
        private.remove_hosted_links(own)?;
    }
    writer.put_setting(CODES, &codes)?;
    Ok(user)
}

/// Carries out a request about backups, after [`handle`] has accepted it. Returns the response's `data`.
pub(crate) fn handle_backup(
    home: &Home,
    request: &Request,
    grant: &Grant,
) -> Result<Vec<Blob>, HostError> {
    let backups = Backups::of(home, grant.account);
    let usage = || {
        let reader = home.store().read()?;
        let user = reader
            .setting::<User>(&key(grant.account))?
            .filter(|user| !user.backups_off)
            .ok_or(Refusal::Other)?;
        Ok(quota::usage(home, reader.private()?, &user)?)
    };
    let mut data = Vec::new();
    let has_changed = match &request.action {
        Some(Action::Backup(part)) => backups.receive(home, part, grant, usage)?,
        Some(Action::DeleteBackups {}) => backups.delete().map(|()| true)?,
        Some(Action::Attachment(operation)) => {
            let attachments = backups.attachments();
            let before = attachments.totals();
            data = attachments.handle(home, operation, usage)?;
            attachments.totals() != before
        }
        _ => false,
    };
    if has_changed {
        home.store()
            .write(|writer| writer.private().note_hosted_change(grant.account))?;
    }
    Ok(data)
}

/// Answers a user whom the operator has removed. While their backups are kept, they can read the attachments.
pub(crate) fn answer_removed(
    home: &Home,
    request: &Request,
    grant: &Grant,
    now: Millis,
) -> Result<Response, HostError> {
    let backups = Backups::of(home, grant.account);
    let removal = backups
        .removal()
        .filter(|one| one.epoch <= grant.epoch && now <= grant.expires_at);
    let removal = removal.ok_or(Refusal::NotPaired)?;
    let mut response = Response::default();
    match &request.action {
        Some(Action::Attachment(read @ (Operation::List { .. } | Operation::Get { .. }))) => {
            let no_quota = || Err(Refusal::NotPaired.into());
            response.data = backups.attachments().handle(home, read, no_quota)?;
        }
        _ => {
            response.refused = Some(Refusal::NotPaired);
            response.backups_until = Some(removal.until);
        }
    }
    Ok(response)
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
    if request.pair.is_none()
        && !matches!(request.action, Some(Action::Handle(_) | Action::Invite(_)))
    {
        let user: User = reader.setting(&key(account))?.ok_or(Refusal::NotPaired)?;
        // A full mirror still has to say that it is.
        if updated(user.clone(), epoch)? == user || !request.leave && disk::is_full(home.path()) {
            return Ok(false);
        }
    }
    drop(reader);
    home.store().write(|writer| {
        let user = match request.pair {
            Some(secret) => pair(writer, home.account()?, account, secret, now)?,
            None => writer.setting(&key(account))?.ok_or(Refusal::NotPaired)?,
        };
        let user = updated(user, epoch)?;
        match &request.action {
            Some(Action::Handle(handle)) => handles::claim(writer, account, handle)?,
            Some(Action::Invite(hash)) => guests::invite(writer, account, hash, now)?,
            Some(Action::Rules(rules)) if alert_queue::are_within_limits(rules) => {
                writer.put_setting(&rules_key(account, grant.device), rules)?
            }
            Some(Action::Rules(_)) => return Err(Refusal::Other.into()),
            Some(Action::Redirect(url)) if user.devices.is_empty() && handles::is_website(url) => {
                writer.private().set_redirect(account, Some(url))?
            }
            _ => {}
        }
        save(home, writer, &user, now)?;
        let backups = Backups::of(home, account);
        match user.devices.is_empty() {
            true => backups.delete()?,
            false => backups.reinstate()?,
        }
        Ok(true)
    })
}

/// Sets a user's quota, or with `None` removes the user and the feeds that were kept only for them. Their
/// backups stay for 30 days. Removing a former user releases their handles.
pub(crate) fn set_quota(
    home: &Home,
    account: Account,
    quota: Option<u64>,
    now: Millis,
) -> Result<(), HostError> {
    home.write(|writer| {
        let Some(mut user) = writer.setting::<User>(&key(account))? else {
            writer
                .private()
                .handle_of(account)?
                .filter(|_| quota.is_none())
                .ok_or(HostError::Unknown)?;
            return Ok(writer.private().release_handles(account)?);
        };
        match quota {
            Some(quota) => user.quota = quota,
            None => user.devices.clear(),
        }
        let epoch = writer.heads(account)?.epoch().max(user.epoch);
        save(home, writer, &user, now)?;
        if quota.is_none() {
            Backups::of(home, account).retire(epoch, now)?;
        }
        Ok(writer.reopen_trees()?)
    })
}

/// Stores a user, or removes one without devices, and updates the follows.
fn save(home: &Home, writer: &Writer<'_>, user: &User, now: Millis) -> Result<(), HostError> {
    let account = user.account;
    let old: Option<User> = writer.setting(&key(account))?;
    for device in old.iter().flat_map(|old| old.devices.keys()) {
        if user
            .devices
            .get(device)
            .is_none_or(|one| one.rules.is_none())
        {
            writer.remove_setting(&rules_key(account, *device))?;
        }
    }
    if user.devices.is_empty() {
        writer.remove_setting(&key(account))?;
        writer.remove_setting(&rendezvous::key(account))?;
        writer.remove_setting(&alert_queue::cursor_key(account))?;
        writer.private().forget_guest_codes(account)?;
        communities::release(writer, account, |_, _| true)?;
        writer.private().remove_hosted_links(account)?;
        writer.private().remove_hosted_limits(account)?;
        return Ok(feeds::update(
            writer,
            user,
            old.as_ref(),
            home.account()?,
            now,
        )?);
    }
    writer.put_setting(&key(account), user)?;
    feeds::update(writer, user, old.as_ref(), home.account()?, now)?;
    // A cache that is now too large shrinks with its feed's next version.
    Ok(quota::apply(home, writer, user).map(drop)?)
}

#[cfg(test)]
mod tests;
