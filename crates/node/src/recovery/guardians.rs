//! Guardians: friends who each hold a share of the successor phrase (spec 6.6).
//!
//! This module splits and combines the phrase (`e2ee::share`). `people::friends::guarded` holds the
//! shares of friends.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{
    message::AudienceId,
    pair::MAX_ENTRIES,
    share::{self, MAX_GUARDIANS, Note, SetId, Share},
};
use ourspace_protocol::{
    account::Account,
    time::{Millis, rfc3339},
};
use ourspace_store::{Reader, StoreError};
use ourspace_wallet::{Mnemonic, MnemonicError, successor::Successor};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    home::{Home, HomeError},
    people::friends::{FriendError, guarded, manage, roster::Roster},
    reading::read::{self, ReadError},
};

const SETTING: &str = "guardians.own";
/// How long a release waits, so that the owner can object.
const RELEASE_DELAY: Millis = 48 * 3_600_000;
/// The most recovery codes of one input, and of one split.
const MAX_CODES: usize = 160;
const MAX_OF_SET: usize = 12;

/// Guardians could not be set, or their codes not be used. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum GuardianError {
    /// The numbers are out of range.
    #[error(
        "choose 2 to {MAX_GUARDIANS} different guardians, and a threshold between 2 and their number"
    )]
    Threshold,
    /// The account is not a confirmed friend with a current device.
    #[error("{0} is not a confirmed friend with an authorized device; see `ourspace friend list`")]
    NotAFriend(Account),
    /// The phrase does not open the account's commitment.
    #[error("this is not the successor phrase that this account was created with")]
    WrongPhrase,
    /// The user holds no share of the account.
    #[error("you are not a guardian of {0}; see `ourspace guardians`")]
    NotGuarded(Account),
    /// A code is malformed; the number counts from one.
    #[error("recovery code {0} is incomplete or mistyped")]
    Code(usize),
    /// No split has enough codes.
    #[error(
        "{needed} codes from different guardians are needed, and only {found} of these belong together"
    )]
    TooFew {
        /// The most codes of one split.
        found: usize,
        /// Its threshold.
        needed: usize,
    },
    /// Enough codes give no valid phrase.
    #[error("one of these codes is wrong; add the code of another guardian")]
    WrongCode,
    /// The codes are of several accounts, or too many.
    #[error("enter at most {MAX_CODES} codes, all for the same account")]
    Mixed,
    /// See [`MnemonicError`].
    #[error("invalid successor phrase: {0}")]
    Phrase(#[from] MnemonicError),
    #[error(transparent)]
    Friend(#[from] FriendError),
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl From<StoreError> for GuardianError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

impl From<HomeError> for GuardianError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}

#[derive(Debug, Serialize, Deserialize)]
struct Chosen {
    set: SetId,
    threshold: u8,
    guardians: Vec<Account>,
}

/// The user's guardians, and the friends whom they guard (`spec/schemas/guardians.json`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Guardians {
    /// How many codes recover the account; `None` without guardians.
    pub threshold: Option<u8>,
    /// The user's guardians.
    pub guardians: Vec<Guardian>,
    /// The friends whose shares the user holds.
    pub guarding: Vec<Guarding>,
}

/// One of the user's guardians.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Guardian {
    /// Their account.
    pub account: Account,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// Whether they have confirmed that they have their share.
    pub stored: bool,
    /// Whether they have asked to release it.
    pub releasing: bool,
}

/// A friend whose share the user holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Guarding {
    /// Their account.
    pub account: Account,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// When a release that the user has started shows the codes (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub release_after: Option<String>,
}

/// The result of a release (`spec/schemas/guardians-release.json`).
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Release {
    /// The friend.
    pub account: Account,
    /// When the codes are shown (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub release_after: String,
    /// The recovery codes, newest first; empty until then.
    pub codes: Vec<String>,
}

ourspace_store::redacted_debug!(Release);

pub(crate) fn list(reader: &Reader<'_>) -> Result<Guardians, ReadError> {
    let private = reader.private()?;
    let mut all = Guardians::default();
    if let Some(Chosen {
        set,
        threshold,
        guardians,
    }) = reader.setting(SETTING)?
    {
        all.threshold = Some(threshold);
        for account in guardians {
            let report = guarded::report(private, account)?;
            let display_name = read::name(reader, account)?;
            all.guardians.push(Guardian {
                account,
                display_name,
                stored: report.stored == Some(set),
                releasing: report.releasing,
            });
        }
    }
    for one in guarded::all(private)? {
        let account = one.account;
        let release_after = one.release.map(|at| rfc3339(at + RELEASE_DELAY));
        all.guarding.push(Guarding {
            account,
            display_name: read::name(reader, account)?,
            release_after,
        });
    }
    Ok(all)
}

/// Splits the successor phrase, and sends each guardian their share. No share is stored here.
pub(crate) fn set(
    home: &Home,
    now: Millis,
    guardians: &[Account],
    threshold: u8,
    phrase: &Mnemonic,
) -> Result<(), GuardianError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let count = guardians.iter().collect::<BTreeSet<_>>().len();
    if count != guardians.len() || count > MAX_GUARDIANS || !(2..=count).contains(&threshold.into())
    {
        return Err(GuardianError::Threshold);
    }
    let private = reader.private()?;
    let commitment = Successor::of(&phrase.account_key()?).hash();
    let roster = Roster::load(private, own)?;
    for &account in guardians {
        if !roster.reads(account, AudienceId::FRIENDS)
            || !private
                .recipients_of(account)?
                .iter()
                .any(|one| one.expires >= now)
        {
            return Err(GuardianError::NotAFriend(account));
        }
    }
    if private
        .commitment(own)?
        .is_none_or(|pinned| pinned.hash != commitment)
    {
        return Err(GuardianError::WrongPhrase);
    }
    drop(reader);
    Ok(manage::change(home, now, |session| {
        let shares = share::split(
            (own, &commitment),
            phrase.entropy(),
            (threshold, count),
            &mut session.rng,
        )?;
        let mut entries = Vec::new();
        for (share, &account) in shares.iter().zip(guardians) {
            for device in session.devices_of(account)? {
                entries.push((share, account, session.private.public_key(&device)?));
            }
        }
        for some in entries.chunks(MAX_ENTRIES) {
            let payload = share::seal(some, &mut session.rng)?;
            let id = session.new_id(true);
            session.add(id, payload)?;
        }
        let chosen = shares.first().map(|share| Chosen {
            set: share.set,
            threshold,
            guardians: guardians.to_vec(),
        });
        Ok(session.writer.put_setting(SETTING, &chosen)?)
    })?)
}

/// Starts the release of a friend's shares, which tells the friend. The codes come once the delay is
/// over, or at once if `in_person`.
pub(crate) fn release(
    home: &Home,
    now: Millis,
    account: Account,
    in_person: bool,
) -> Result<Release, GuardianError> {
    let (mut one, since) = set_release(home, account, |old| Some(old.unwrap_or(now)))?;
    let after = since.unwrap_or(now) + RELEASE_DELAY;
    one.shares.retain(|_| in_person || after <= now);
    let release_after = rfc3339(if in_person { now.min(after) } else { after });
    Ok(Release {
        account,
        release_after,
        codes: one.shares.iter().rev().map(Share::code).collect(),
    })
}

/// Cancels a release, and tells the friend.
pub(crate) fn cancel_release(home: &Home, account: Account) -> Result<(), GuardianError> {
    set_release(home, account, |_| None).map(drop)
}

fn set_release(
    home: &Home,
    account: Account,
    change: impl FnOnce(Option<Millis>) -> Option<Millis>,
) -> Result<(guarded::Guarded, Option<Millis>), GuardianError> {
    home.write(|writer| {
        let mut one =
            guarded::get(writer.private(), account)?.ok_or(GuardianError::NotGuarded(account))?;
        let release = change(one.release);
        if release != one.release {
            one.release = release;
            one.unsent.push(Note::Release {
                active: release.is_some(),
            });
            guarded::put(writer, &one)?;
        }
        Ok((one, release))
    })
}

/// Whether a text has recovery codes, rather than a phrase.
#[must_use]
pub fn has_codes(text: &str) -> bool {
    text.to_lowercase().contains(share::PREFIX)
}

/// The account and the successor phrase that guardians' codes give. Each code starts with its prefix,
/// and may be wrapped over several lines.
///
/// # Errors
/// [`GuardianError`], which says what is missing or wrong.
pub fn combine(text: &str) -> Result<(Account, Mnemonic), GuardianError> {
    let text = zeroize::Zeroizing::new(text.to_lowercase());
    let mut sets: BTreeMap<(Account, SetId, u8), Vec<Share>> = BTreeMap::new();
    for (at, code) in text.split(share::PREFIX).skip(1).enumerate() {
        // A note may follow the code, on its line or below it.
        let mut ends = code
            .match_indices(char::is_whitespace)
            .map(|(end, _)| end)
            .chain([code.len()])
            .take(64);
        let share = ends
            .find_map(|end| code[..end].parse::<Share>().ok())
            .ok_or(GuardianError::Code(at + 1))?;
        if at >= MAX_CODES || sets.keys().any(|(account, ..)| *account != share.account) {
            return Err(GuardianError::Mixed);
        }
        let set = sets
            .entry((share.account, share.set, share.threshold))
            .or_default();
        if !set.contains(&share) && set.len() < MAX_OF_SET {
            set.push(share);
        }
    }
    for (&(account, set, threshold), shares) in &sets {
        let subsets =
            (0u32..1 << shares.len()).filter(|bits| bits.count_ones() == u32::from(threshold));
        let mut phrases = subsets.filter_map(|bits| {
            let some: Vec<&Share> = shares
                .iter()
                .enumerate()
                .filter(|(at, _)| bits >> at & 1 == 1)
                .map(|(_, one)| one)
                .collect();
            Mnemonic::from_entropy(share::combine(&some)?)
        });
        if let Some(phrase) = phrases.find(|one| {
            one.account_key()
                .is_ok_and(|key| set.is_for(&Successor::of(&key).hash()))
        }) {
            return Ok((account, phrase));
        }
    }
    let counts = sets
        .iter()
        .map(|((_, _, threshold), shares)| (shares.len(), usize::from(*threshold)));
    Err(
        match counts.min_by_key(|(found, needed)| needed.saturating_sub(*found)) {
            Some((found, needed)) if found < needed => GuardianError::TooFew { found, needed },
            Some(_) => GuardianError::WrongCode,
            None => GuardianError::Code(1),
        },
    )
}
