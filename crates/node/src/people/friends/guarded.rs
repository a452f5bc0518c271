//! The guardian's side of a split successor phrase (spec 6.6), and the notes that an owner receives.

use ourspace_e2ee::share::{Note, SetId, Share};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::identity::alerts;

const PREFIX: &str = "guardians.shares/";
/// The prefix of the last notes from the user's own guardians.
const REPORTS: &str = "guardians.reports/";
/// The most shares of one account. The oldest half always stays, so a thief cannot push them out.
const MAX_SHARES: usize = 16;

/// The shares that the user holds for a friend.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Guarded {
    pub(crate) account: Account,
    /// Oldest first.
    pub(crate) shares: Vec<Share>,
    /// When the user asked to release them.
    pub(crate) release: Option<Millis>,
    /// The notes that have yet to be sent to the friend.
    pub(crate) unsent: Vec<Note>,
}

/// What one of the user's guardians has said.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    /// The last split of which they have stored a share.
    pub(crate) stored: Option<SetId>,
    pub(crate) releasing: bool,
}

pub(crate) fn all(private: Private<'_>) -> Result<Vec<Guarded>, StoreError> {
    private.settings_under(PREFIX)
}

pub(crate) fn get(private: Private<'_>, account: Account) -> Result<Option<Guarded>, StoreError> {
    private.setting(&format!("{PREFIX}{account}"))
}

pub(crate) fn put(writer: &Writer<'_>, one: &Guarded) -> Result<(), StoreError> {
    writer.put_setting(&format!("{PREFIX}{}", one.account), one)?;
    writer.private().recipients_changed()
}

pub(crate) fn report(private: Private<'_>, guardian: Account) -> Result<Report, StoreError> {
    Ok(private
        .setting(&format!("{REPORTS}{guardian}"))?
        .unwrap_or_default())
}

/// Stores a share, and queues the acknowledgement.
pub(super) fn store(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    share: Share,
) -> Result<(), StoreError> {
    let account = share.account;
    let empty = Guarded {
        account,
        shares: Vec::new(),
        release: None,
        unsent: Vec::new(),
    };
    let mut guarded = get(writer.private(), account)?.unwrap_or(empty);
    // A second share of a split can only be a thief's.
    if guarded.shares.iter().any(|one| one.set == share.set) {
        return Ok(());
    }
    if guarded.shares.len() >= MAX_SHARES {
        guarded.shares.remove(MAX_SHARES / 2);
    }
    guarded
        .unsent
        .retain(|note| !matches!(note, Note::Stored { .. }));
    guarded.unsent.push(Note::Stored { set: share.set });
    guarded.shares.push(share);
    alerts::raise(writer, own, alerts::GUARDIAN, account, now)?;
    put(writer, &guarded)
}

/// Applies a note from a friend.
pub(super) fn receive(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    from: Account,
    note: &Note,
) -> Result<(), StoreError> {
    let mut report = report(writer.private(), from)?;
    match *note {
        Note::Stored { set } => report.stored = Some(set),
        Note::Release { active } => {
            if active && !report.releasing {
                alerts::raise(writer, own, alerts::GUARDIAN_RELEASE, from, now)?;
            }
            report.releasing = active;
        }
        _ => return Ok(()),
    }
    writer.put_setting(&format!("{REPORTS}{from}"), &report)
}
