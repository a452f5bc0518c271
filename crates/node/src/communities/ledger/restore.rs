//! The logs of a restored backup.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::Writer;

use super::{Ledger, Result};
use crate::communities::{
    membership::{Backfill, Membership},
    progress::HolderState,
};

/// Brings the memberships of a restored backup in step with its entries. A mirror's increments have only the
/// memberships, so a moderator must not take the entries for the whole history.
pub(crate) fn after_restore(writer: &Writer<'_>, own: Account, now: Millis) -> Result<()> {
    let holders = writer.private().documents::<HolderState>()?;
    for membership in Membership::all(writer.private())? {
        let is_behind = writer.private().add_community(membership.id)?.sum == 0
            || holders
                .iter()
                .any(|one| one.progress.contains_key(&membership.id));
        if let Some(mut ledger) =
            Ledger::open(writer, own, membership.id, now)?.filter(|_| is_behind)
        {
            ledger.change_membership(|one| one.backfill = Some(Backfill::default()))?;
            ledger.unlock_all()?;
        }
    }
    Ok(())
}
