//! The tickets that come back in requests (spec 16.10). Only the device that issued one can check it,
//! so devices need not agree on who used it first.

use ourspace_e2ee::{invitation::Ticket, message::AudienceId};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use ourspace_wallet::SecretKey;
use serde::{Deserialize, Serialize};

use super::pending;
use crate::{
    home::ticket_keys,
    people::links::{Applicant, ManagedLink},
};

/// How long an invitation can be accepted. The acceptance has as long again to arrive.
pub(crate) const LIFETIME: Millis = 14 * 86_400_000;
/// The accounts that have presented each ticket, in order.
const USED: &str = "invitation.used/";
pub(super) const UNANSWERED: &str = "invitation.unanswered/";
/// The most senders of one ticket who get a refusal, which takes space in the user's feed.
const MAX_ANSWERS: usize = 20;

#[derive(Serialize, Deserialize)]
pub(super) struct Claim {
    pub(super) account: Account,
    pub(super) ticket: Ticket,
    pub(super) is_valid: bool,
    /// Whether the new friend may read earlier posts.
    #[serde(default)]
    pub(super) history: bool,
    /// Whether it only opens a chat, and leaves the request to the user.
    #[serde(default)]
    pub(super) needs_confirmation: bool,
    /// The version of the friendship when the ticket arrived. A later decision by the user prevails.
    pub(super) version: Option<Millis>,
}

pub(super) fn version(
    private: Private<'_>,
    account: Account,
) -> Result<Option<Millis>, StoreError> {
    Ok(private
        .membership(account, AudienceId::FRIENDS)?
        .map(|one| one.changed))
}

/// Whether this device has issued a ticket, and was not restored since.
pub(crate) fn is_own(
    private: Private<'_>,
    device: &SecretKey,
    ticket: Ticket,
) -> Result<bool, StoreError> {
    Ok(ticket.is_issued_with(&*ticket_keys::key(private, device, None)?))
}

fn is_in_time(ticket: Ticket, now: Millis) -> bool {
    now <= ticket.expires() + LIFETIME
}

/// Queues the answer to one of the user's own tickets, and returns whether it is valid.
pub(super) fn claim(
    writer: &Writer<'_>,
    account: Account,
    ticket: Ticket,
    applicant: Option<Applicant>,
    now: Millis,
) -> Result<bool, StoreError> {
    let private = writer.private();
    let mut link = ManagedLink::of_ticket(private, ticket)?;
    if let Some(link) = link.as_mut().filter(|link| link.terms.approve) {
        // The request is an ordinary one, unless the user has approved it already.
        if let Some(applicant) = applicant.filter(|_| {
            !link.friends.contains(&account) && !link.hosted.admitted.contains(&account)
        }) {
            link.present(applicant);
            private.put_document(link)?;
        }
        return Ok(false);
    }
    let id = ticket.id();
    let mut senders: Vec<Account> = writer.setting(&format!("{USED}{id}"))?.unwrap_or_default();
    let is_valid = is_in_time(ticket, now)
        && link
            .as_mut()
            .is_some_and(|link| link.revoked.is_none() && link.take_use(account));
    if let Some(link) = link
        .as_mut()
        .filter(|link| is_valid && link.needs_confirmation())
    {
        link.applicants.retain(|one| one.account != account);
        link.applicants.extend(applicant.clone());
        applicant.into_iter().for_each(|one| link.answer(one, None));
    }
    let accepted = link.as_ref().map_or(0, |link| link.friends.len());
    if !is_valid && senders.len() >= accepted + MAX_ANSWERS {
        return Ok(false);
    }
    link.iter()
        .try_for_each(|link| private.put_document(link))?;
    senders.push(account);
    writer.put_setting(&format!("{USED}{id}"), &senders)?;
    let name = format!("{UNANSWERED}{account}");
    if writer
        .setting::<Claim>(&name)?
        .is_none_or(|old| is_valid || !old.is_valid)
    {
        let version = version(writer.private(), account)?;
        writer.put_setting(
            &name,
            &Claim {
                account,
                ticket,
                is_valid,
                needs_confirmation: link.as_ref().is_some_and(ManagedLink::needs_confirmation),
                history: link.is_some_and(|link| link.history),
                version,
            },
        )?;
    }
    Ok(is_valid)
}

pub(super) fn note_refusal(
    writer: &Writer<'_>,
    account: Account,
    ticket: Ticket,
) -> Result<(), StoreError> {
    match pending::get(writer.private(), account)?.filter(|one| one.ticket == Some(ticket)) {
        Some(entry) => pending::put(
            writer,
            &pending::Pending {
                is_refused: true,
                ..entry
            },
        ),
        None => Ok(()),
    }
}

/// Whether the user's request with a ticket was refused; `None` if there is no such request.
pub(crate) fn is_refused(
    private: Private<'_>,
    account: Account,
    ticket: Ticket,
) -> Result<Option<bool>, StoreError> {
    Ok(pending::get(private, account)?
        .filter(|one| one.ticket == Some(ticket))
        .map(|one| one.is_refused))
}
