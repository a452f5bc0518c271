//! What a device has to exchange with the mirror of a link, and what it does with the reply (spec 15.16).

use std::time::Duration;

use ourspace_e2ee::{
    chat::MessageId,
    group::{LinkMirror, MAX_MEMBERS, Operation},
    link_keys,
};
use ourspace_protocol::{
    account::Account,
    feed::clean,
    host::{
        Blob,
        invitation::{LinkId, Log, MAX_APPLICANTS, MAX_USES, Offer, PAGE_BYTES, Sync, Watch},
    },
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::{Private, StoreError, Writer};

use crate::{
    home::Home,
    messages::{
        ChatError, ChatState,
        groups::{Group, manage},
    },
    people::links::{Hosted, ManagedLink},
};

/// How long after a link's expiry those whom it has admitted may still append their joins.
const LATE_JOINS: Millis = 10 * 60_000;
/// The most records that are read of a log. A mirror keeps no more than this.
pub(crate) const MAX_RECORDS: u32 = 20_000;
/// The timeout of a call that a user may be waiting for, including the dial.
pub(crate) const CALL_TIMEOUT: Duration = Duration::from_secs(12);
/// The most exchanges about one link in a row. The largest log has fewer pages.
pub(crate) const MAX_PAGES: usize = 200;
/// The longest name in an applicant's note.
pub(crate) const NOTE_NAME_BYTES: usize = 120;

/// The next exchange about a link.
pub(crate) struct Plan {
    pub(crate) mirror: LinkMirror,
    /// Comes first, if the mirror does not have the link yet.
    pub(crate) offer: Option<Offer>,
    pub(crate) sync: Sync,
    /// The operations in `sync`.
    appended: Vec<MessageId>,
    /// Whether the link has ended, so that this is the last exchange once all is read and sent.
    is_ending: bool,
    /// Whether this device has something that the mirror must learn before it is turned off.
    pub(crate) has_changes: bool,
    /// Whether to sync without waiting for a change on the mirror.
    pub(crate) is_due: bool,
    /// Present while changes on the mirror matter.
    pub(crate) watch: Option<Watch>,
}

/// Adds the group's operations that the log lacks, in the order in which they were stored. False if more remain.
fn add_operations(
    private: Private<'_>,
    group: &Group,
    hosted: &Hosted,
    plan: &mut Plan,
) -> Result<bool, StoreError> {
    let picture = group.roster.picture.map(|(id, _)| id);
    let mut size = 0;
    for one in private.operations(group.id)? {
        let is_old_picture =
            matches!(one.operation, Operation::Picture { .. }) && picture != Some(one.id);
        if hosted.logged.contains(&one.id) || is_old_picture {
            continue;
        }
        let payload = private.entry_payload(one.id)?.unwrap_or_default();
        let record = link_keys::seal(&plan.mirror.log_key, &[], &payload).unwrap_or_default();
        size += record.len();
        if size > PAGE_BYTES {
            return Ok(false);
        }
        plan.sync.append.push(Blob(record));
        plan.appended.push(one.id);
    }
    Ok(true)
}

/// What is to be done about a link; `None` if its mirror no longer matters to this device.
pub(crate) fn plan(
    private: Private<'_>,
    own: Account,
    link: &ManagedLink,
    now: Millis,
) -> Result<Option<Plan>, StoreError> {
    let terms = &link.terms;
    let hosted = &link.hosted;
    let Some(mirror) = terms.mirror.clone() else {
        return Ok(None);
    };
    let unregistered = link.issued.as_ref().filter(|one| !one.is_registered);
    if hosted.is_final || link.has_ended(now) || unregistered.is_some() && terms.expires < now {
        return Ok(None);
    }
    let mut plan = Plan {
        offer: unregistered.map(|issued| Offer {
            id: terms.id,
            token: mirror.token.0,
            sealed: issued.sealed.clone(),
            uses: terms.limit(),
            expires: terms.expires,
            approve: terms.approve,
        }),
        sync: Sync {
            id: terms.id,
            token: mirror.token.0,
            from: hosted.read,
            close: link.revoked.is_some() && !hosted.is_closed,
            applicants: true,
            ..Sync::default()
        },
        mirror,
        appended: Vec::new(),
        is_ending: now > terms.expires + LATE_JOINS,
        has_changes: false,
        is_due: false,
        watch: None,
    };
    // The mirror may not have the link yet, or no longer. A watch tells when it does.
    let is_missing = hosted.version.is_some_and(|version| version.log == 0);
    let mut users = link.friends.clone();
    let mut is_complete = true;
    // The holders of a community count its joins, so the log of its link stays empty.
    let chat = link.group.filter(|_| !link.is_community);
    if let Some(id) = chat {
        let group = Group::load(private, id.peer())?.unwrap_or_default();
        let is_member = group.has(own) && group.state(own) == ChatState::Joined;
        // Someone who is only invited contacts no mirror of the group. One who has left still reports that.
        if !is_member && hosted.read == 0 {
            return Ok(None);
        }
        let open = group.roster.links.get(&terms.key);
        plan.is_ending |= !is_member || open.is_none();
        plan.sync.applicants = is_member && group.roster.is_admin(own);
        // The log is read first, except by its maker, since it probably has most of these operations.
        if hosted.version.is_some() || link.issued.is_some() {
            is_complete = add_operations(private, &group, hosted, &mut plan)?;
        }
        if let Some(open) = open.filter(|_| is_member && hosted.read == hosted.count) {
            let seats = MAX_MEMBERS.saturating_sub(group.roster.members.len());
            let capacity = u32::try_from(open.users.len() + seats).ok();
            plan.sync.capacity = capacity.filter(|_| capacity != hosted.capacity);
            users.extend(open.users.iter().filter(|_| plan.sync.applicants));
        }
    } else {
        plan.is_ending |= link.revoked.is_some();
    }
    // An approval follows the `add` that the applicant needs. Uses by ticket are reported, so that they count.
    if is_complete {
        let unreported = users.difference(&hosted.admitted);
        let mut decisions = link.decisions.clone();
        decisions.extend(unreported.map(|account| (*account, true)));
        if hosted.admitted.len() < MAX_USES as usize {
            plan.sync.decide = decisions.into_iter().collect();
        }
    }
    let sync = &plan.sync;
    let has_news = sync.close || !sync.append.is_empty() || !sync.decide.is_empty();
    plan.has_changes = plan.offer.is_some() || has_news && !is_missing;
    let is_watched = chat.is_some() || terms.approve;
    let is_behind = hosted.version.is_none() || hosted.read < hosted.count;
    plan.is_due = plan.has_changes
        || is_watched && (plan.is_ending || is_behind || sync.capacity.is_some() && !is_missing);
    let version = hosted.version.unwrap_or_default();
    plan.watch = is_watched.then_some(Watch {
        id: terms.id,
        log: version.log,
        requests: sync.applicants.then_some(version.requests),
    });
    Ok((plan.is_due || is_watched).then_some(plan))
}

/// The plans for the links on one mirror, or on any.
pub(crate) fn plans(
    private: Private<'_>,
    own: Account,
    peer: Option<&str>,
    now: Millis,
) -> Result<Vec<Plan>, StoreError> {
    let mut all = Vec::new();
    for link in private.documents::<ManagedLink>()? {
        let mirror = link.terms.mirror.as_ref();
        if mirror.is_some_and(|mirror| peer.is_none_or(|peer| peer == mirror.peer)) {
            all.extend(plan(private, own, &link, now)?);
        }
    }
    Ok(all)
}

/// Whether a mirror lacks a link of this device's, or a change to one.
pub(super) fn has_unsent(
    private: Private<'_>,
    own: Account,
    peer: &str,
) -> Result<bool, StoreError> {
    // The clock is left out. The running node ends the exchange about an expired link.
    let all = plans(private, own, Some(peer), 0)?;
    Ok(all.iter().any(|plan| plan.has_changes))
}

/// Decrypts the records of a log. One that does not open is skipped.
pub(crate) fn payloads(key: &ourspace_e2ee::Key, records: &[Blob]) -> Vec<Vec<u8>> {
    let open = |record: &Blob| link_keys::open(key, &[], &record.0).ok();
    records.iter().filter_map(open).collect()
}

/// Stores the mirror's reply to a plan's sync.
pub(crate) fn apply(
    home: &Home,
    writer: &Writer<'_>,
    now: Millis,
    plan: &Plan,
    log: &Log,
) -> Result<(), ChatError> {
    let private = writer.private();
    let sync = &plan.sync;
    let Some(mut link) = private.document::<ManagedLink>(&sync.id)? else {
        return Ok(());
    };
    if log.count < sync.from {
        // The mirror has come back from a copy.
        link.hosted = Hosted::default();
        return Ok(private.put_document(&link)?);
    }
    let key = &plan.mirror.log_key;
    let hosted = &mut link.hosted;
    hosted.logged.extend(&plan.appended);
    // Another process may have stored a later reply meanwhile.
    let is_next = hosted.read == sync.from;
    if is_next {
        hosted.read += u32::try_from(log.records.len()).unwrap_or(MAX_RECORDS);
        hosted.count = match log.records.is_empty() {
            true => hosted.read,
            false => log.count.min(MAX_RECORDS).max(hosted.read),
        };
        hosted.version = Some(log.version);
        hosted.capacity = sync.capacity.or(hosted.capacity);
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
    }
    // What a mirror ignores is not sent again and again.
    hosted.is_closed |= log.is_closed || sync.close;
    let approved = sync.decide.iter().filter(|(_, is_admitted)| *is_admitted);
    hosted.admitted.extend(approved.map(|(account, _)| account));
    hosted.is_final = plan.is_ending && !plan.has_changes && hosted.read == hosted.count;
    link.decisions
        .retain(|account, decision| !sync.decide.contains(&(*account, *decision)));
    private.put_document(&link)?;

    let group = link.group.filter(|_| is_next && !log.records.is_empty());
    if let Some(group) = group.map_or(Ok(None), |id| Group::load(private, id.peer()))? {
        let payloads = payloads(key, &log.records);
        let ids = manage::edit(home, writer, group, now, |editor| {
            editor.receive_log(link.terms.key, &payloads, false)
        })?;
        ManagedLink::update(private, &sync.id, |link| link.hosted.logged.extend(ids))?;
    }
    Ok(())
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
