//! A mirror's part in linking a device. It keeps one link for each user.

use ourspace_protocol::{
    account::Account,
    host::{
        Refusal,
        link::{ANSWER_BYTES, Claim, LIFETIME, Offer},
    },
    time::Millis,
};
use serde::{Deserialize, Serialize};

use crate::{home::Home, hosting::HostError};

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Rendezvous {
    offer: Offer,
    expires: Millis,
    claim: Option<Claim>,
}

pub(super) fn key(account: Account) -> String {
    format!("host.link/{account}")
}

/// Both sides poll, so this takes the write lock only for a change.
fn update(
    home: &Home,
    account: Account,
    change: impl Fn(Option<Rendezvous>) -> Result<Rendezvous, Refusal>,
) -> Result<Rendezvous, HostError> {
    let key = key(account);
    let old: Option<Rendezvous> = home.store().read()?.setting(&key)?;
    let new = change(old.clone())?;
    if old.as_ref() == Some(&new) {
        return Ok(new);
    }
    home.store().write(|writer| {
        let new = change(writer.setting(&key)?)?;
        writer.put_setting(&key, &new)?;
        Ok(new)
    })
}

/// Stores a user's offer in place of an earlier one, and returns its claim.
pub(crate) fn offer(
    home: &Home,
    account: Account,
    offer: &Offer,
    now: Millis,
) -> Result<Option<Claim>, HostError> {
    if offer
        .answer
        .as_ref()
        .is_some_and(|text| text.len() > ANSWER_BYTES)
    {
        return Err(Refusal::Other.into());
    }
    let stored = update(home, account, |old| {
        let mut new = old
            .filter(|old| old.offer.id == offer.id)
            .unwrap_or_else(|| Rendezvous {
                offer: offer.clone(),
                expires: now + LIFETIME,
                claim: None,
            });
        new.offer.answer = offer.answer.clone().or(new.offer.answer);
        Ok(new)
    })?;
    Ok(stored.claim)
}

/// Gives an offer to the first device that claims it, and returns its answer.
pub(crate) fn claim(home: &Home, claim: &Claim, now: Millis) -> Result<Option<String>, HostError> {
    let stored = update(home, claim.account, |old| {
        let old = old.filter(|old| {
            old.offer.id == claim.id
                && old
                    .claim
                    .as_ref()
                    .map_or(now < old.expires, |first| first == claim)
        });
        Ok(Rendezvous {
            claim: Some(claim.clone()),
            ..old.ok_or(Refusal::Code)?
        })
    })?;
    Ok(stored.offer.answer)
}
