//! Reconciles mailboxes with a peer, in both directions.
//!
//! Peers exchange bucket checksums, then the notice IDs in differing buckets, then the notices.
//! Mailboxes are served to any peer, since notices are meant to be found.

use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    hash::sha256,
    limits,
    machine::{
        mailbox::{Key, Mailbox},
        rng::Rng,
    },
    message::{Mail, Short, Sums},
    time::Millis,
};
use ourspace_store::{Reader, StoreError};

/// Maximum notices per exchange. The rest follow in the next reconciliation.
const MAX_NOTICES: usize = 256;
const MAX_UNCROWDED: usize = 6;

/// The accounts whose mailboxes are held only because they are among many who were invited to groups. On meeting,
/// these are compared with their owners alone.
pub(super) fn crowded(reader: &Reader<'_>) -> Result<BTreeSet<Account>, StoreError> {
    let mut members = BTreeSet::from_iter(reader.private()?.chat_members()?);
    let follows = reader.follow_modes()?;
    members.retain(|one| follows.quiet.contains(one));
    Ok(if members.len() > MAX_UNCROWDED {
        members
    } else {
        BTreeSet::new()
    })
}

/// The opening message, with the bucket checksums.
pub(super) fn sums(reader: &Reader<'_>, target: Account) -> Result<Mail, StoreError> {
    let sums = reader.mailbox(target)?.sums();
    Ok(Mail::Sums { target, sums })
}

/// Handles a peer's mailbox checksum. On a mismatch, the peer with the lower ID continues, as does
/// one with an empty mailbox, since it sent no checksum.
pub(super) fn differs(
    reader: &Reader<'_>,
    target: Account,
    sum: Short,
    begins: bool,
) -> Result<Option<Mail>, StoreError> {
    let mailbox = reader.mailbox(target)?;
    let goes_on = mailbox.sum() != sum && (begins || mailbox.is_empty());
    let sums = mailbox.sums();
    Ok(goes_on.then_some(Mail::Sums { target, sums }))
}

/// Responds to bucket checksums with the notice IDs in the buckets that differ.
pub(super) fn marks(
    reader: &Reader<'_>,
    target: Account,
    sums: &Sums,
) -> Result<Option<Mail>, StoreError> {
    let mailbox = reader.mailbox(target)?;
    let parts = mailbox.differs(sums);
    let marks = mailbox.marks(parts);
    let said = Mail::Marks {
        target,
        parts,
        marks,
    };
    Ok((parts != 0).then_some(said))
}

/// Responds to a peer's notice IDs: sends the notices it lacks and requests those missing here.
pub(super) fn exchange(
    reader: &Reader<'_>,
    target: Account,
    parts: u64,
    theirs: &[Short],
    now: Millis,
) -> Result<Vec<Mail>, StoreError> {
    let mailbox = reader.mailbox(target)?;
    let (missed, wanted) = mailbox.compare(parts, theirs);
    let mut out = notices(reader, target, missed, now)?;
    // Sample randomly, so that repeatedly rejected notices cannot starve the rest.
    let wanted = Rng::new(now).take(wanted, MAX_NOTICES);
    if !wanted.is_empty() {
        let marks = wanted;
        out.push(Mail::Wanted { target, marks });
    }
    Ok(out)
}

/// Responds to a request for notices.
pub(super) fn wanted(
    reader: &Reader<'_>,
    target: Account,
    marks: &[Short],
    now: Millis,
) -> Result<Vec<Mail>, StoreError> {
    let mailbox: Mailbox = reader.mailbox(target)?;
    let marks = marks.get(..limits::MAILBOX.min(marks.len()));
    notices(
        reader,
        target,
        mailbox.marked(marks.unwrap_or_default()),
        now,
    )
}

fn notices(
    reader: &Reader<'_>,
    target: Account,
    keys: Vec<Key>,
    now: Millis,
) -> Result<Vec<Mail>, StoreError> {
    let mut out = Vec::new();
    // One record may cover several items.
    let mut sent = BTreeSet::new();
    for key in Rng::new(now).take(keys, MAX_NOTICES) {
        if let Some(kept) = reader.notice(target, key)?
            && sent.insert(sha256(&kept.record))
        {
            let record = kept.record;
            let delta = kept.delta;
            out.push(Mail::Notice {
                target,
                record,
                delta,
            });
        }
    }
    Ok(out)
}
