//! What a device relays and asks for after it has received entries.

use ourspace_e2ee::{
    details::Event,
    group::{Body, Entry, Operation},
};
use ourspace_store::{Private, StoreError};

use super::{
    pacing::{IN_TRANSIT, JOIN_BATCH},
    state::Group,
};
use crate::messages::readers::Here;

/// The most gaps that are given time to close.
const MAX_GAPS: usize = 256;

/// Whether an entry accepts its author's current invitation.
pub(super) fn joins_now(group: &Group, entry: &Entry) -> bool {
    let round = group.roster.members.get(&entry.author).map(|one| one.round);
    matches!(entry.content.body, Body::Operation(Operation::Join { round: joined, .. }) if Some(joined) == round)
}

/// Relays new removals and joins, and updates the request for missing entries.
pub(super) fn follow_up(
    private: Private<'_>,
    here: Here,
    group: &mut Group,
    new: &[Entry],
) -> Result<(), StoreError> {
    let is_large = group.is_large();
    let mut has_gap = false;
    let mut needs_request = group.request.is_none();
    for entry in new {
        // A new member gets the earlier operations from its inviter, and none of the messages between them.
        let is_history = is_large
            && entry.operation().is_some()
            && (group.pacing.accepted.is_some() || !group.has_joined(here.own))
            && group
                .roster
                .members
                .get(&here.own)
                .is_none_or(|own| entry.date <= own.date)
            && !group.roster.former.contains_key(&here.own);
        if is_history && entry.author != here.own {
            needs_request = true;
            continue;
        }
        if let Some(seq) = entry
            .content
            .seq
            .checked_sub(1)
            .filter(|seq| !group.held.contains(entry.device, *seq))
        {
            match is_large && group.pacing.gaps.len() < MAX_GAPS {
                true => group.pacing.gaps.push((
                    entry.device,
                    seq,
                    here.now + entry.operation().map_or(IN_TRANSIT, |_| 0),
                )),
                false => has_gap = true,
            }
        }
        let mut may_be_response = group
            .request
            .as_ref()
            .is_some_and(|(have, _)| entry.date <= have.until);
        match &entry.content.body {
            Body::Message { details, .. } => {
                group.owes_receipt |=
                    details.timer.is_some() || matches!(details.event, Some(Event::Edit { .. }))
            }
            Body::Operation(
                Operation::Remove { .. } | Operation::Retire { .. } | Operation::Dismiss { .. },
            ) => {
                group.pacing.relays.push((entry.id, here.now));
                // Nobody reads the feed of a member who has left.
                if !is_large || !group.has(entry.author) && group.roster.owner == Some(here.own) {
                    group.relay(private, here.now)?;
                }
                has_gap |= !is_large || names_unknown_entry(private, entry)?;
            }
            Body::Operation(_) if is_large && joins_now(group, entry) => {
                may_be_response &= !group.pacing.has_narrow_request;
                if group.inviter(entry.author) == Some(here.own) {
                    private.queue_entry(entry.id, None, here.now.next_multiple_of(JOIN_BATCH))?;
                    // Otherwise the joins would pile up, and make a later version of the feed too large to be pushed.
                    group.vault.is_due = true;
                }
            }
            Body::Operation(_) => {}
        }
        needs_request |= may_be_response;
    }
    group
        .pacing
        .gaps
        .retain(|(device, seq, _)| !group.held.contains(*device, *seq));
    // A new member has none of the messages that earlier removals name.
    if has_gap && group.pacing.accepted.is_none() {
        group.widen_request(here.now);
    }
    if has_gap || needs_request {
        group.request_soon(here.now);
    }
    Ok(())
}

/// Whether a removal's author may have had entries of the removed member that this device lacks.
fn names_unknown_entry(private: Private<'_>, removal: &Entry) -> Result<bool, StoreError> {
    let Some(context) = &removal.content.context else {
        return Ok(true);
    };
    // A member lacks the entries from before it was added, so only the latest one is checked.
    Ok(match context.seen.first() {
        Some(id) => private.entry(*id)?.is_none(),
        None => false,
    })
}
