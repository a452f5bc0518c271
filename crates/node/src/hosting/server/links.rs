//! A mirror's part in invitation links: it keeps their short forms, and admits guests and applicants (spec 15.16).
//!
//! It cannot read a link.

use ourspace_protocol::{
    account::Account,
    hash::sha256,
    host::{
        Blob, Refusal,
        call::Reply,
        invitation::{
            Applicant, Denial, GRACE_PERIOD, LinkId, Log, MAX_APPLICANTS, MAX_LIFETIME, MAX_USES,
            NOTE_BYTES, Offer, Preview, SEALED_BYTES, Sync, Version,
        },
    },
    limits::CLOCK_SKEW,
    time::Millis,
};
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::{home::Home, hosting::HostError, people::links::parse_id};

/// The most links of one user. Those that admit nobody any more make room for new ones.
const MAX_LINKS: usize = 200;
/// Beyond this, the oldest declined account may ask again.
const MAX_DECLINED: usize = 500;

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct HostedLink {
    /// The user who made it, or the mirror's own account for the link that makes its operator.
    pub(super) issuer: Account,
    pub(super) offer: Offer,
    version: Version,
    is_closed: bool,

    admitted: Vec<Account>,
    /// The admitted accounts that have become users through this link. One who was removed cannot do so again.
    guests: Vec<Account>,
    applicants: Vec<Applicant>,
    declined: Vec<Account>,
}

impl HostedLink {
    pub(super) fn new(issuer: Account, offer: Offer) -> Self {
        Self {
            issuer,
            offer,
            version: Version {
                log: 1,
                requests: 1,
            },
            is_closed: false,

            admitted: Vec::new(),
            guests: Vec::new(),
            applicants: Vec::new(),
            declined: Vec::new(),
        }
    }

    pub(super) fn load(private: Private<'_>, id: &LinkId) -> Result<Option<Self>, StoreError> {
        private.hosted_link(id)
    }

    pub(super) fn save(&self, private: Private<'_>) -> Result<(), StoreError> {
        let ends = self.offer.expires + GRACE_PERIOD;
        private.put_hosted_link(&self.offer.id, self.issuer, ends, self)
    }

    /// Why it admits nobody new.
    fn denial(&self, now: Millis) -> Option<Denial> {
        let used = u32::try_from(self.admitted.len()).unwrap_or(u32::MAX);
        match () {
            _ if self.is_closed => Some(Denial::Revoked),
            _ if now > self.offer.expires => Some(Denial::Expired),
            _ if used >= self.offer.uses => Some(Denial::UsedUp),

            _ => None,
        }
    }

    /// Gives an account a use, which it keeps, so a repeated call costs none. False if it has to be approved first.
    fn admit(&mut self, account: Account, now: Millis) -> Result<bool, Denial> {
        if self.admitted.contains(&account) && !self.is_closed {
            return Ok(true);
        }
        if self.declined.contains(&account) {
            return Err(Denial::Declined);
        }
        self.denial(now).map_or(Ok(()), Err)?;
        if !self.offer.approve {
            self.admitted.push(account);
            self.version.requests += 1;
        }
        Ok(!self.offer.approve)
    }

    /// Gives an account a use and a place on the mirror. The caller checks that there is one.
    pub(super) fn admit_guest(&mut self, account: Account, now: Millis) -> Result<(), Refusal> {
        if self.guests.contains(&account) || self.admit(account, now) != Ok(true) {
            return Err(Refusal::Code);
        }
        self.guests.push(account);
        Ok(())
    }

    fn decide(&mut self, account: Account, is_admitted: bool) {
        let waiting = self.applicants.len();
        self.applicants.retain(|one| one.account != account);
        if self.admitted.contains(&account) {
            return;
        }
        self.declined.retain(|one| *one != account);
        if !is_admitted {
            self.declined.insert(0, account);
            self.declined.truncate(MAX_DECLINED);
        } else if self.admitted.len() < MAX_USES as usize {
            self.admitted.push(account);
        }
        self.version.requests += 1;
        self.version.log += u32::from(self.applicants.len() < waiting);
    }

    fn close(&mut self) {
        self.version.log += u32::from(!self.is_closed);
        self.is_closed = true;
        self.offer.sealed = Blob::default();
        self.applicants.clear();
    }

    fn apply(&mut self, sync: &Sync) {
        for (account, is_admitted) in sync.decide.iter().take(MAX_USES as usize) {
            self.decide(*account, *is_admitted);
        }
        if sync.close {
            self.close();
        }
    }
}

/// Stores a user's link.
pub(super) fn offer(
    writer: &Writer<'_>,
    issuer: Account,
    offer: Offer,
    now: Millis,
) -> Result<(), HostError> {
    let private = writer.private();
    private.remove_ended_links(now)?;
    match HostedLink::load(private, &offer.id)? {
        Some(known) if known.issuer == issuer => return Ok(()),
        None if offer.sealed.0.len() <= SEALED_BYTES
            && (1..=MAX_USES).contains(&offer.uses)
            && offer.expires <= now + MAX_LIFETIME + CLOCK_SKEW => {}
        _ => return Err(Refusal::Other.into()),
    }
    let all = private.hosted_links::<HostedLink>(issuer)?;
    if all.len() >= MAX_LINKS {
        let is_spent = |one: &&HostedLink| one.denial(now).is_some();
        let oldest = all.iter().find(is_spent).ok_or(Refusal::Quota)?;
        private.remove_hosted_link(&oldest.offer.id)?;
    }
    Ok(HostedLink::new(issuer, offer).save(private)?)
}

/// Admits an account through the link with this guest secret, or queues its request for approval.
pub(super) fn enter(
    home: &Home,
    account: Account,
    secret: [u8; 16],
    note: &Blob,
    now: Millis,
) -> Result<Reply, HostError> {
    let attempt = |private: Private<'_>| {
        let Some(old) = HostedLink::load(private, &sha256(&secret))? else {
            return Ok::<_, HostError>((Reply::Denied(Denial::NotFound), None));
        };
        let mut link = old.clone();
        let is_waiting = link.applicants.iter().any(|one| one.account == account);
        let reply = match link.admit(account, now) {
            Ok(true) => Reply::Admitted,
            Ok(false) if is_waiting => Reply::Pending(link.version),
            Err(denial) => Reply::Denied(denial),
            Ok(false) if note.0.len() > NOTE_BYTES => return Err(Refusal::Other.into()),
            Ok(false) if link.applicants.len() >= MAX_APPLICANTS => {
                Reply::Denied(Denial::TooManyRequests)
            }
            Ok(false) => {
                link.applicants.push(Applicant {
                    account,
                    note: note.clone(),
                    date: now,
                });
                link.version.requests += 1;
                Reply::Pending(link.version)
            }
        };
        Ok((reply, (link != old).then_some(link)))
    };
    // A refusal or a repetition needs no write lock.
    if let (reply, None) = attempt(home.store().read()?.private()?)? {
        return Ok(reply);
    }
    home.store().write(|writer| {
        let (reply, changed) = attempt(writer.private())?;
        changed.map_or(Ok(()), |link| link.save(writer.private()))?;
        Ok(reply)
    })
}

fn authorized(private: Private<'_>, sync: &Sync) -> Result<Option<HostedLink>, StoreError> {
    // Comparing hashes does not reveal how much of a guess is right.
    let is_authorized = |link: &HostedLink| sha256(&link.offer.token) == sha256(&sync.token);
    Ok(HostedLink::load(private, &sync.id)?.filter(is_authorized))
}

/// The link after a sync, if that changes it.
fn changed(private: Private<'_>, sync: &Sync) -> Result<Option<HostedLink>, StoreError> {
    Ok(authorized(private, sync)?.and_then(|old| {
        let mut link = old.clone();
        link.apply(sync);
        (link != old).then_some(link)
    }))
}

/// Applies a device's changes to a link, and returns its state.
pub(super) fn sync(home: &Home, sync: &Sync) -> Result<Reply, HostError> {
    if changed(home.store().read()?.private()?, sync)?.is_some() {
        home.store().write(|writer| {
            changed(writer.private(), sync)?.map_or(Ok(()), |link| link.save(writer.private()))
        })?;
    }
    let reader = home.store().read()?;
    let private = reader.private()?;
    let Some(link) = authorized(private, sync)? else {
        return Ok(Reply::Denied(Denial::NotFound));
    };

    Ok(Reply::Log(Log {
        version: link.version,
        is_closed: link.is_closed,

        admitted: link.admitted,
        applicants: match sync.applicants {
            true => link.applicants,
            false => Vec::new(),
        },
    }))
}

pub(super) fn version(private: Private<'_>, id: &LinkId) -> Result<Version, StoreError> {
    Ok(HostedLink::load(private, id)?.map_or_else(Version::default, |link| link.version))
}

/// The JSON that a mirror's web servers give for the short link with an ID, in hexadecimal.
pub fn link_preview(home: &Home, id: &str, now: Millis) -> Result<Vec<u8>, StoreError> {
    let reader = home.store().read()?;
    let link = parse_id(id).map_or(Ok(None), |id| HostedLink::load(reader.private()?, &id))?;
    let preview = match link {
        Some(link) => Preview {
            denial: link.denial(now),
            sealed: link.offer.sealed,
        },
        None => Preview {
            denial: Some(Denial::NotFound),
            ..Preview::default()
        },
    };
    Ok(serde_json::to_vec(&preview).unwrap_or_default())
}

#[cfg(test)]
mod tests;
