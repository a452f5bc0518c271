//! What a device has to exchange with the mirror of a link, and what it does with the reply (spec 15.16).

use std::time::Duration;

use ourspace_e2ee::{group::LinkMirror, link_keys};
use ourspace_protocol::{
    feed::clean,
    host::invitation::{LinkId, Log, MAX_APPLICANTS, MAX_USES, Offer, Sync, Watch},
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{Private, StoreError};

use crate::people::links::{Hosted, ManagedLink};

/// The timeout of a call that a user may be waiting for, including the dial.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(12);
/// The most exchanges about one link in a row.
pub(crate) const MAX_ROUNDS: usize = 8;
/// The longest name in an applicant's note.
pub(crate) const NOTE_NAME_BYTES: usize = 120;

/// The next exchange about a link.
pub(crate) struct Plan {
    pub(crate) mirror: LinkMirror,
    /// Comes first, if the mirror does not have the link yet.
    pub(crate) offer: Option<Offer>,
    pub(crate) sync: Sync,

    /// Whether the link has ended, so that this is the last exchange once all is read and sent.
    is_ending: bool,
    /// Whether this device has something that the mirror must learn before it is turned off.
    pub(crate) has_changes: bool,
    /// Whether to sync without waiting for a change on the mirror.
    pub(crate) is_due: bool,
    /// Present while changes on the mirror matter.
    pub(crate) watch: Option<Watch>,
}

/// What is to be done about a link; `None` if its mirror no longer matters to this device.
pub(crate) fn plan(link: &ManagedLink, now: Millis) -> Option<Plan> {
    let terms = &link.terms;
    let hosted = &link.hosted;
    let mirror = terms.mirror.clone()?;
    // The holders of a log count its joins, and its moderators approve them there.
    let approve = terms.approve && link.group.is_none();
    let unregistered = link.issued.as_ref().filter(|one| !one.is_registered);
    if hosted.is_final || link.has_ended(now) || unregistered.is_some() && terms.expires < now {
        return None;
    }
    let mut plan = Plan {
        offer: unregistered.map(|issued| Offer {
            id: terms.id,
            token: mirror.token.0,
            sealed: issued.sealed.clone(),
            uses: terms.limit(),
            expires: terms.expires,
            approve,
        }),
        sync: Sync {
            id: terms.id,
            token: mirror.token.0,

            close: link.revoked.is_some() && !hosted.is_closed,
            applicants: true,
            ..Sync::default()
        },
        mirror,

        is_ending: now > terms.expires || link.revoked.is_some(),
        has_changes: false,
        is_due: false,
        watch: None,
    };
    // The mirror may not have the link yet, or no longer. A watch tells when it does.
    let is_missing = hosted.version.is_some_and(|version| version.log == 0);
    // Uses by ticket are reported, so that they count.
    let mut decisions = link.decisions.clone();
    decisions.extend(
        link.friends
            .difference(&hosted.admitted)
            .map(|account| (*account, true)),
    );
    if hosted.admitted.len() < MAX_USES as usize {
        plan.sync.decide = decisions.into_iter().collect();
    }
    let has_news = plan.sync.close || !plan.sync.decide.is_empty();
    plan.has_changes = plan.offer.is_some() || has_news && !is_missing;
    plan.is_due = plan.has_changes || approve && (plan.is_ending || hosted.version.is_none());
    let version = hosted.version.unwrap_or_default();
    plan.watch = approve.then_some(Watch {
        id: terms.id,
        log: version.log,
        requests: Some(version.requests),
    });
    (plan.is_due || approve).then_some(plan)
}

/// The plans for the links on one mirror, or on any.
pub(crate) fn plans(
    private: Private<'_>,
    peer: Option<&str>,
    now: Millis,
) -> Result<Vec<Plan>, StoreError> {
    let mut all = Vec::new();
    for link in private.documents::<ManagedLink>()? {
        let mirror = link.terms.mirror.as_ref();
        if mirror.is_some_and(|mirror| peer.is_none_or(|peer| peer == mirror.peer)) {
            all.extend(plan(&link, now));
        }
    }
    Ok(all)
}

/// Whether a mirror lacks a link of this device's, or a change to one.
pub(super) fn has_unsent(private: Private<'_>, peer: &str) -> Result<bool, StoreError> {
    // The clock is left out. The running node ends the exchange about an expired link.
    let all = plans(private, Some(peer), 0)?;
    Ok(all.iter().any(|plan| plan.has_changes))
}

/// Stores the mirror's reply to a plan's sync.
pub(crate) fn apply(
    private: Private<'_>,
    now: Millis,
    plan: &Plan,
    log: &Log,
) -> Result<(), StoreError> {
    let sync = &plan.sync;
    let Some(mut link) = private.document::<ManagedLink>(&sync.id)? else {
        return Ok(());
    };
    let key = &plan.mirror.log_key;
    let hosted = &mut link.hosted;
    hosted.version = Some(log.version);
    hosted.admitted = log
        .admitted
        .iter()
        .copied()
        .take(MAX_USES as usize)
        .collect();
    hosted.applicants.clear();
    for one in log.applicants.iter().take(MAX_APPLICANTS) {
        let name = link_keys::open(key, &one.account.0, &one.note.0).ok();
        let name = name.and_then(|name| String::from_utf8(name).ok());
        // Only a holder of the link can make a note that opens.
        hosted.applicants.extend(name.map(|name| {
            let name = clean::line(&name, NOTE_NAME_BYTES).unwrap_or_default();
            (one.account, name, one.date.min(now).min(MAX_MILLIS))
        }));
    }
    // What a mirror ignores is not sent again and again.
    hosted.is_closed |= log.is_closed || sync.close;
    let approved = sync.decide.iter().filter(|(_, is_admitted)| *is_admitted);
    hosted.admitted.extend(approved.map(|(account, _)| account));
    hosted.is_final = plan.is_ending && !plan.has_changes;
    link.decisions
        .retain(|account, decision| !sync.decide.contains(&(*account, *decision)));
    private.put_document(&link)
}

/// Stores that the mirror does not have a link. Its maker offers it again.
pub(crate) fn note_missing(
    private: Private<'_>,
    id: &LinkId,
    plan: &Plan,
) -> Result<(), StoreError> {
    ManagedLink::update(private, id, |link| {
        link.hosted = Hosted {
            version: Some(Default::default()),
            is_final: plan.is_ending || plan.offer.is_some(),
            ..Hosted::default()
        };
        if let Some(issued) = &mut link.issued {
            issued.is_registered = false;
            issued.url = None;
        }
    })
}
