//! Guests, whom a mirror's users invite themselves.
//!
//! A guest can invite others too, but from the allowance of their sponsor: the user whom the operator
//! has admitted. So no chain of invitations can fill the mirror. Only the operator's own links can: those whom they
//! admit have no sponsor.

use ourspace_protocol::{account::Account, hash::sha256, host::Refusal, time::Millis};
use ourspace_store::{Private, Reader, StoreError, Writer};

use super::{
    links::HostedLink,
    user::{MAX_USERS, User, key, users},
};
use crate::hosting::HostError;

/// How long a pairing code or a guest code is valid.
pub(crate) const CODE_LIFETIME: Millis = 7 * 24 * 60 * 60 * 1000;
/// The setting with the number of guests for each sponsor.
pub(crate) const ALLOWANCE: &str = "host.allowance";
const DEFAULT_ALLOWANCE: u32 = 5;
/// A guest's quota, unless their sponsor's is less.
const QUOTA: u64 = 1_000_000_000;

pub(super) fn allowance(private: Private<'_>) -> Result<u32, StoreError> {
    Ok(private.setting(ALLOWANCE)?.unwrap_or(DEFAULT_ALLOWANCE))
}

/// How many more guests a user may bring. The operator may fill the mirror.
pub(super) fn places(reader: &Reader<'_>, user: &User, now: Millis) -> Result<u32, StoreError> {
    match user.is_operator {
        true => Ok(u32::try_from(MAX_USERS.saturating_sub(users(reader)?.len())).unwrap_or(0)),
        false => left(reader.private()?, user.account, now),
    }
}

/// What remains of the allowance of a user's sponsor, or of their own.
fn left(private: Private<'_>, user: Account, now: Millis) -> Result<u32, StoreError> {
    let sponsor = private.sponsor_of(user)?;
    if let Some(sponsor) = sponsor
        && private
            .setting::<serde::de::IgnoredAny>(&key(sponsor))?
            .is_none()
    {
        return Ok(0);
    }
    Ok(allowance(private)?.saturating_sub(private.count_guests(sponsor.unwrap_or(user), now)?))
}

pub(super) fn invite(
    writer: &Writer<'_>,
    user: Account,
    hash: &[u8; 32],
    now: Millis,
) -> Result<(), HostError> {
    let private = writer.private();
    let is_operator = writer
        .setting::<User>(&key(user))?
        .is_some_and(|user| user.is_operator);
    if private.guest_code(hash, now)?.is_none() && !is_operator && left(private, user, now)? == 0 {
        return Err(Refusal::Allowance.into());
    }
    Ok(private.add_guest_code(
        hash,
        user,
        private.sponsor_of(user)?.unwrap_or(user),
        now,
        now + CODE_LIFETIME,
    )?)
}

/// Spends a use of a link and a place of its issuer's on an account, and returns the quota that it gets.
pub(super) fn admit_by_link(
    writer: &Writer<'_>,
    mut link: HostedLink,
    account: Account,
    now: Millis,
) -> Result<u64, HostError> {
    let private = writer.private();
    let issuer: User = writer.setting(&key(link.issuer))?.ok_or(Refusal::Code)?;
    link.admit_guest(account, now)?;
    link.save(private)?;
    if issuer.is_operator {
        return Ok(QUOTA);
    }
    let hash = sha256(&[&link.offer.id[..], &account.0].concat());
    invite(writer, issuer.account, &hash, now)?;
    let quota = quota(writer, &hash, now)?;
    private.redeem_guest_code(&hash, account)?;
    Ok(quota)
}

/// The quota that a code gives. An allowance of zero suspends the unused codes.
pub(super) fn quota(writer: &Writer<'_>, hash: &[u8; 32], now: Millis) -> Result<u64, HostError> {
    let is_open = allowance(writer.private())? > 0;
    let sponsor = writer
        .private()
        .guest_code(hash, now)?
        .filter(|_| is_open)
        .ok_or(Refusal::Code)?;
    let sponsor: User = writer.setting(&key(sponsor))?.ok_or(Refusal::Code)?;
    Ok(sponsor.quota.min(QUOTA))
}
