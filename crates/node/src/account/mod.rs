//! The local account: its creation, its authorized signers, and the summary shown to the user.
//!
//! `ourspace-wallet` generates and stores keys; this module decides which grants exist and the
//! order of writes. It never prompts: callers pass in recovery phrases, passwords and signatures.

pub mod access;
pub mod apps;
pub mod devices;
pub mod encryption;
mod error;
pub(crate) mod held;
mod init;
mod origin;
mod pending;
pub mod phrases;
pub(crate) mod problems;
pub mod retire;
pub mod returning;
mod setup_state;
mod view;
mod warnings;

use ourspace_protocol::{
    account::Account,
    eip712::TypedData as _,
    grant::{self, Grant, SignedGrant},
    signature::Scheme,
    time::Millis,
    verify::{KnownGrants, Refusal, Verified, verify_grant},
};
use ourspace_store::{Reader, StoreError};
use ourspace_wallet::{SecretKey, encryption_key};

pub use error::InitError;
pub use init::{
    Leftover, Made, Prepared, begin, disposable, draft_elsewhere, finish, finish_elsewhere,
    leftover, note_existing, prepare, resume, set_aside, wait_elsewhere, wait_no_more,
};
pub(crate) use init::{begin_device, device_key};
pub(crate) use origin::put_origin;
pub use origin::{Origin, origin, way_to_renew};
pub(crate) use pending::{JOINING, forget, remember};
pub use pending::{pending, waiting};
pub use problems::of as problems_of;
pub(crate) use setup_state::worth_keeping;
pub use setup_state::{Place, Unfinished, place, unfinished};
pub(crate) use view::signed_ahead;
pub use view::{GrantView, WalletPlace, Whoami, whoami};
pub use warnings::warnings;

/// How long a new grant lasts: 365 days.
pub const GRANT_LIFE: Millis = 365 * 24 * 60 * 60 * 1000;

/// An unsigned grant for `device`, valid for one year from `now`.
#[must_use]
pub fn draft_grant(
    account: Account,
    device: Account,
    successor_hash: [u8; 32],
    epoch: u64,
    now: Millis,
) -> Grant {
    Grant {
        account,
        device,
        encryption_key_hash: encryption_key::NONE,
        successor_hash,
        scope: grant::PUBLISH.to_owned(),
        issued_at: now,
        expires_at: now.saturating_add(GRANT_LIFE),
        epoch,
    }
}

/// Signs a grant with the account's key.
///
/// # Errors
/// [`Refusal`] if the result is invalid: the key is another account's, or the time is out of range.
pub fn sign_grant(grant: Grant, wallet: &SecretKey) -> Result<Verified<SignedGrant>, Refusal> {
    let signature = wallet.sign_digest(&grant.signing_hash(Scheme::TypedData));
    check_grant(&SignedGrant {
        grant,
        scheme: Scheme::TypedData,
        signature,
    })
}

/// Verifies a locally built grant.
pub(crate) fn check_grant(grant: &SignedGrant) -> Result<Verified<SignedGrant>, Refusal> {
    verify_grant(&grant.to_bytes(), &mut KnownGrants::new())
}

/// The account's highest known epoch, or 0.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn epoch(reader: &Reader<'_>, account: Account) -> Result<u64, StoreError> {
    let heads = reader.heads(account)?.epoch();
    let grants = reader.grants(account)?;
    let granted = grants.iter().map(|grant| grant.get().grant.epoch).max();
    Ok(heads.max(granted.unwrap_or(0)))
}

/// The commitment that the account's next grant repeats: its first, whatever this device's grant has.
pub(crate) fn commitment(reader: &Reader<'_>, account: Account) -> Result<[u8; 32], StoreError> {
    Ok(reader
        .private()?
        .commitment(account)?
        .map(|one| one.hash)
        .unwrap_or_default())
}
