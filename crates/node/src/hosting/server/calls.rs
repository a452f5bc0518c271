//! A mirror's answers to calls (spec 15.15).

use ourspace_protocol::{
    account::Account,
    grant::Grant,
    host::{
        Blob, Refusal,
        call::{AnonymousCall, Reply},
        invitation::{Denial, LinkId, MAX_WATCHED, Offer, Version},
    },
    time::Millis,
};
use ourspace_store::{Private, Reader, StoreError};

use super::{
    front_page, links,
    user::{User, key},
};
use crate::{home::Home, hosting::HostError};

/// The version of each of some links.
pub(crate) fn versions(private: Private<'_>, ids: &[LinkId]) -> Result<Vec<Version>, StoreError> {
    ids.iter()
        .take(MAX_WATCHED)
        .map(|id| links::version(private, id))
        .collect()
}

pub(crate) fn answer(home: &Home, call: AnonymousCall) -> Result<Reply, HostError> {
    Ok(match call {
        AnonymousCall::Sync(sync) => links::sync(home, &sync)?,
        AnonymousCall::Directory {} => Reply::Users(front_page::directory(&home.store().read()?)?),
        AnonymousCall::Handle(handle) => {
            let user = front_page::user_with(&home.store().read()?, &handle)?;
            Reply::Users(Vec::from_iter(user))
        }
    })
}

/// The user whose device has signed a call; `None` for anyone else with a current grant.
pub(crate) fn caller(
    reader: &Reader<'_>,
    grant: &Grant,
    now: Millis,
) -> Result<Option<User>, HostError> {
    let user = reader.setting::<User>(&key(grant.account))?;
    let epoch = reader.heads(grant.account)?.epoch();
    if grant.expires_at < now || grant.epoch < epoch.max(user.as_ref().map_or(0, |one| one.epoch)) {
        return Err(Refusal::Revoked.into());
    }
    Ok(user)
}

pub(crate) fn offer(home: &Home, user: &User, offer: Offer, now: Millis) -> Result<(), HostError> {
    home.store()
        .write(|writer| links::offer(writer, user.account, offer, now))
}

pub(crate) fn enter(
    home: &Home,
    account: Account,
    secret: [u8; 16],
    note: &Blob,
    now: Millis,
) -> Result<Reply, HostError> {
    if home.store().read()?.denies_account(account)? {
        return Ok(Reply::Denied(Denial::Declined));
    }
    links::enter(home, account, secret, note, now)
}

pub(crate) fn set_listed(home: &Home, account: Account, is_listed: bool) -> Result<(), HostError> {
    home.store().write(|writer| {
        let user: User = writer.setting(&key(account))?.ok_or(Refusal::NotPaired)?;
        Ok(writer.put_setting(&key(account), &User { is_listed, ..user })?)
    })
}
