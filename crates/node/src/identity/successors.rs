//! What is known of each account's successor (spec 6.4). The `moves` module acts on it.
//!
//! Any valid claim shows that the account's key is lost or stolen, so nothing more is encrypted or
//! paid to it. Only a claim that opens the pinned commitment moves a follow without the user.

mod claim;

use ourspace_protocol::feed::state::FeedState as _;
use ourspace_protocol::{account::Account, notice::FOLLOW, time::Millis, tox::Peer};
use ourspace_store::{
    Commitment, CommitmentOrigin, Contact, ContactState, Private, Reader, StoreError, Writer,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{home::Home, identity::alerts, reading::read::ReadError};
pub(crate) use claim::{Claim, STATEMENT, in_notice};

const PREFIX: &str = "succession/";
/// The setting with the successors of the latest accounts that were never followed here.
const STRANGERS: &str = "succession.strangers";
const MAX_STRANGERS: usize = 256;
/// The most notices, and the most followers, that are searched.
const MAX_SEARCHED: usize = 10_000;
/// The most claims that are stored of an account, besides the one that opens its commitment.
const MAX_RIVALS: usize = 4;
/// The most moves in a row that are followed automatically.
const MAX_CHAIN: usize = 8;
/// A commitment that has been pinned for this long wins against any other.
const SETTLED: Millis = 30 * 24 * 3_600_000;

/// The state of a move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum MoveState {
    /// The successor is known.
    Moved,
    /// The user has to choose, because the claims conflict or cannot be checked.
    Undecided,
    /// The user has rejected the move. Nothing is encrypted to the old account yet.
    Undone,
    /// The user has rejected the move, and trusts the old account again.
    Trusted,
}

/// The claims about one account, and what became of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Move {
    pub(crate) account: Account,
    /// The user's own is first, or else the one that opens the pinned commitment.
    pub(crate) claims: Vec<Claim>,
    pub(crate) state: MoveState,
    /// Set in the state `Moved`.
    pub(crate) successor: Option<Account>,
    /// Whether the user has chosen the state, or is the successor.
    pub(crate) decided: bool,
    /// Whether the user is the successor.
    pub(crate) is_own: bool,
    pub(crate) learned: Millis,
    /// Whether the account was a contact, whose conversation has yet to move.
    pub(crate) was_contact: bool,
}

impl Move {
    /// Whether nothing is encrypted to the account.
    pub(crate) fn is_suspended(&self) -> bool {
        self.state != MoveState::Trusted
    }

    /// Whether the user has not rejected the move.
    pub(crate) fn is_active(&self) -> bool {
        matches!(self.state, MoveState::Moved | MoveState::Undecided)
    }

    /// Whether a grant of the account has the commitment of the first claim.
    pub(crate) fn is_proven(&self) -> bool {
        self.claims
            .first()
            .is_some_and(|claim| claim.granted.is_some())
    }

    /// The error for an action on the old account, given its outcome.
    pub(crate) fn refusal(&self, outcome: &str) -> String {
        let account = self.account;
        match self.successor {
            Some(new) => format!(
                "{account} has moved to {new}, and a thief may have its key; {outcome} (see `ourspace moves`)"
            ),
            None => format!(
                "the key of {account} was reported lost or stolen; {outcome} (see `ourspace moves`)"
            ),
        }
    }
}

pub(crate) fn get(private: Private<'_>, account: Account) -> Result<Option<Move>, StoreError> {
    private.setting(&format!("{PREFIX}{account}"))
}

pub(crate) fn all(private: Private<'_>) -> Result<Vec<Move>, StoreError> {
    private.settings_under(PREFIX)
}

/// The move that stops encryption to an account, if there is one.
pub(crate) fn suspension(
    private: Private<'_>,
    account: Account,
) -> Result<Option<Move>, StoreError> {
    Ok(get(private, account)?.filter(Move::is_suspended))
}

/// Whether new records and notices of an account are refused. Its mirror stays as it is, for the
/// successor to fetch.
pub(crate) fn is_frozen(private: Private<'_>, account: Account) -> Result<bool, StoreError> {
    Ok(get(private, account)?.is_some_and(|one| one.is_active() && !one.is_own))
}

/// Stores a move, which may change who gets keys.
pub(crate) fn put(writer: &Writer<'_>, one: &Move) -> Result<(), StoreError> {
    writer.put_setting(&format!("{PREFIX}{}", one.account), one)?;
    writer.private().recipients_changed()
}

/// A successor to warn of, even if the user has rejected it or never followed the account.
pub(crate) fn known(reader: &Reader<'_>, account: Account) -> Result<Option<Account>, ReadError> {
    if let Some(one) = get(reader.private()?, account)? {
        let claimed = one.claims.first().map(|claim| claim.successor);
        return Ok(one.successor.or(claimed).filter(|_| one.is_suspended()));
    }
    let strangers: Vec<(Account, Account)> = reader.setting(STRANGERS)?.unwrap_or_default();
    let heard = strangers.into_iter().find(|(old, _)| *old == account);
    Ok(heard.map(|(_, new)| new).or(unproven(reader, account)?))
}

/// A successor that was stored without its proof. It only causes a warning.
pub(crate) fn unproven(
    reader: &Reader<'_>,
    account: Account,
) -> Result<Option<Account>, StoreError> {
    reader.setting(&format!("successor/{account}"))
}

/// Searches an account's mailbox and its stored followers' profiles for claims.
pub(crate) fn search(home: &Home, account: Account, now: Millis) -> Result<(), ReadError> {
    let reader = home.store().read()?;
    let mut mailbox = reader.notices(account, MAX_SEARCHED)?;
    mailbox.retain(|notice| notice.key.1 == FOLLOW);
    let mut claims: Vec<Claim> = mailbox
        .iter()
        .filter_map(|notice| in_notice(&notice.record, &notice.delta))
        .collect();
    for follower in reader.followers(account, MAX_SEARCHED)? {
        claims.extend(claim::in_profile(&reader.feed(follower)?.profile()?));
    }
    drop(reader);
    claims
        .iter()
        .try_for_each(|claim| learn(home, claim, now).map(drop))
}

/// Applies a claim, and returns whether that changed anything. It only reads if it does not.
pub(crate) fn learn(home: &Home, claim: &Claim, now: Millis) -> Result<bool, ReadError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let private = reader.private()?;
    if claim.successor != own && private.commitment(claim.account)?.is_none() {
        return Ok(false);
    }
    if with_claim(private, own, claim, now)?.is_none() {
        return Ok(false);
    }
    drop(reader);
    home.write(|writer| {
        let private = writer.private();
        let account = claim.account;
        let old = get(private, account)?;
        let Some(mut new) = with_claim(private, own, claim, now)? else {
            return Ok(false);
        };
        let contact = private.contact(Peer::Account(account))?;
        if let Some(contact) = contact.filter(|one| one.state.is_active() && new.is_suspended()) {
            new.was_contact = true;
            private.put_contact(&Contact {
                state: ContactState::Inactive,
                ..contact
            })?;
        }
        put(writer, &new)?;
        let is_new = old
            .as_ref()
            .is_none_or(|old| old.claims.len() < new.claims.len());
        let reason = match new.state {
            _ if account == own => alerts::RECOVERED,
            MoveState::Moved if old.is_none_or(|old| old.state != new.state) => alerts::MOVED,
            _ => alerts::MOVE_CONFLICT,
        };
        if is_new && !new.is_own && (account == own || writer.follow(account)?.is_some()) {
            alerts::raise(writer, own, reason, account, now)?;
        }
        Ok(true)
    })
}

/// Remembers a claim about an account that was never followed, to warn before a payment to it.
pub(crate) fn note_stranger(home: &Home, claim: &Claim) -> Result<(), ReadError> {
    if home
        .store()
        .read()?
        .private()?
        .commitment(claim.account)?
        .is_some()
    {
        return Ok(());
    }
    let mut all: Vec<(Account, Account)> =
        home.store().read()?.setting(STRANGERS)?.unwrap_or_default();
    if claim.granted.is_none() || all.iter().any(|(old, _)| *old == claim.account) {
        return Ok(());
    }
    all.insert(0, (claim.account, claim.successor));
    all.truncate(MAX_STRANGERS);
    home.write(|writer| Ok(writer.put_setting(STRANGERS, &all)?))
}

/// The move after one more claim; `None` if the claim is known, unproven or over the limit.
fn with_claim(
    private: Private<'_>,
    own: Account,
    claim: &Claim,
    now: Millis,
) -> Result<Option<Move>, StoreError> {
    let account = claim.account;
    let is_own = claim.successor == own;
    let old = get(private, account)?;
    let is_same = |one: &Claim| one.commitment == claim.commitment;
    if old
        .iter()
        .flat_map(|old| &old.claims)
        .any(|one| is_same(one) && one.granted.is_some())
    {
        return Ok(None);
    }
    let pinned = private.commitment(account)?;
    let heads = private.heads(account)?;
    let grants = heads.iter().filter_map(|head| head.get().grant.as_ref());
    let claim = claim.proven_by(pinned.iter().map(|one| &one.grant).chain(grants));
    let opens = pinned
        .as_ref()
        .is_some_and(|one| one.hash == claim.commitment);
    let mut new = old.clone().unwrap_or(Move {
        account,
        claims: Vec::new(),
        state: MoveState::Undecided,
        successor: None,
        decided: false,
        is_own,
        learned: now,
        was_contact: false,
    });
    // The user rejected another claim, not this one.
    new.decided &= !opens || new.successor.is_some();
    new.claims.retain(|one| !is_same(one));
    if !is_own && (claim.granted.is_none() || !opens && new.claims.len() >= MAX_RIVALS) {
        return Ok(None);
    }
    // The successor itself may have pinned a thief's commitment, so its own claim stays first.
    let is_first = is_own || opens && !new.is_own;
    new.claims
        .insert(if is_first { 0 } else { new.claims.len() }, claim);
    if is_own {
        (new.state, new.successor, new.decided, new.is_own) =
            (MoveState::Moved, Some(own), true, true);
    } else if !new.decided {
        new.successor = pinned.and_then(|pinned| undisputed(&new.claims, &pinned, now));
        if let Some(successor) = new.successor
            && !is_short_chain(&all(private)?, account, successor)
        {
            new.successor = None;
        }
        new.state = new
            .successor
            .map_or(MoveState::Undecided, |_| MoveState::Moved);
    }
    Ok(Some(new).filter(|new| old.as_ref() != Some(new)))
}

/// The successor that opens the pinned commitment, unless that may be a thief's.
fn undisputed(claims: &[Claim], pinned: &Commitment, now: Millis) -> Option<Account> {
    let (opening, rivals): (Vec<&Claim>, Vec<&Claim>) =
        claims.iter().partition(|one| one.commitment == pinned.hash);
    let is_settled = pinned.seen != 0 && pinned.seen + SETTLED <= now;
    let is_first = pinned.origin == CommitmentOrigin::First
        && rivals
            .iter()
            .all(|one| one.granted > Some(pinned.grant.grant.issued_at));
    opening
        .first()
        .map(|one| one.successor)
        .filter(|_| is_settled || is_first)
}

/// Whether a move from `old` to `new` closes no loop, and ends no chain of too many moves.
fn is_short_chain(moves: &[Move], old: Account, new: Account) -> bool {
    let before = |account: &Account| {
        moves
            .iter()
            .find(|one| one.successor == Some(*account))
            .map(|one| one.account)
    };
    let chain: Vec<Account> = std::iter::successors(Some(old), before)
        .take(MAX_CHAIN + 1)
        .collect();
    chain.len() <= MAX_CHAIN && !chain.contains(&new)
}
