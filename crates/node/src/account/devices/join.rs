//! The new device's side of linking: creates a device key, shows a link code, and accepts the
//! confirmation code.

use ourspace_protocol::{account::Account, grant::SignedGrant, time::Millis, verify::Verified};
use ourspace_store::{StoreError, Writer};
use ourspace_wallet::{
    device,
    join::{ANSWER_PREFIX, Request, decode_answer, encode_answer},
};

use super::DevicesError;
use crate::{
    account::{self, InitError, JOINING, Leftover, Origin, device_key, forget, put_origin},
    home::{Home, HomeError, put_account},
    identity::device_trust,
    people::friends::{DefaultAudience, default_audience},
    sync::tor,
};

/// The starts of the confirmation codes that pass on what a new device must know before its first sync: whether the
/// account is Tor-only, and whether it writes for friends. No part of such a code is a valid ordinary one.
const PREFIXES: [(Settings, &str); 3] = [
    ((true, true), "ourspace-grant:tor-friends:"),
    ((true, false), "ourspace-grant:tor:"),
    ((false, true), "ourspace-grant:friends:"),
];
type Settings = (bool, bool);
/// Longer text is left for [`decode_answer`] to refuse.
const CODE_BYTES: usize = 16 * 1024;

/// The confirmation code that gives `grant` to its device.
///
/// # Errors
/// [`DevicesError`] of the store.
pub fn confirmation_code(home: &Home, grant: &SignedGrant) -> Result<String, DevicesError> {
    let code = encode_answer(grant);
    let audience = default_audience::get(home.store().read()?.private()?)?;
    let settings = (home.is_tor_only()?, audience == DefaultAudience::Friends);
    Ok(match PREFIXES.iter().find(|(of, _)| *of == settings) {
        Some((_, prefix)) => code.replacen(ANSWER_PREFIX, prefix, 1),
        None => code,
    })
}

/// The ordinary form of a confirmation code with settings, if it has any.
fn with_settings(answer: &str) -> Option<(String, Settings)> {
    let answer = Some(answer).filter(|answer| answer.len() <= CODE_BYTES)?;
    let joined: String = answer.split_whitespace().collect();
    PREFIXES.into_iter().find_map(|(settings, wanted)| {
        let (prefix, rest) = joined.split_at_checked(wanted.len())?;
        (prefix.eq_ignore_ascii_case(wanted)).then(|| (format!("{ANSWER_PREFIX}{rest}"), settings))
    })
}

/// The result of accepting a confirmation code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Joined {
    /// This device's authorization.
    pub grant: Verified<SignedGrant>,
    /// Whether the device was newly linked rather than renewed.
    pub new: bool,
}

/// This device's link code, which stays the same until it is linked. Works for both a data
/// directory without an account and one that is linking again.
///
/// # Errors
/// [`DevicesError`], including after an interrupted `init`, which only `init` can finish.
pub fn ask_to_join(home: &Home) -> Result<Request, DevicesError> {
    let known: Option<String> = home.store().read()?.setting(JOINING)?;
    let device = device_key(home)?;
    if let Some(request) = known.and_then(|text| Request::decode(&text).ok())
        && request.device() == device.address()
    {
        return Ok(request);
    }
    if let Leftover::Key(account) = account::leftover(home)?
        && home.account().is_err()
    {
        let home = home.path().join("keys");
        return Err(InitError::Exists { home, account }.into());
    }
    let request = Request::new(&device)?;
    home.store()
        .write(|writer| writer.put_setting(JOINING, &request.encode()))?;
    Ok(request)
}

/// Cancels the link request. A late confirmation code still works, since it names this device's
/// key.
///
/// # Errors
/// [`DevicesError`] if the store fails.
pub fn ask_no_more(home: &Home) -> Result<(), DevicesError> {
    Ok(home
        .store()
        .write(|writer| writer.remove_setting(JOINING))?)
}

/// Accepts a confirmation code, which links this device to the account or renews its authorization.
/// `expected` is the account that the user intends to join, if specified.
///
/// # Errors
/// [`DevicesError`]; nothing is changed.
pub fn join(
    home: &Home,
    answer: &str,
    expected: Option<Account>,
    now: Millis,
) -> Result<Joined, DevicesError> {
    join_with(home, answer, expected, now, |_| Ok(()))
}

/// [`join`], with a further change in its transaction.
pub(crate) fn join_with(
    home: &Home,
    answer: &str,
    expected: Option<Account>,
    now: Millis,
    also: impl FnOnce(&Writer<'_>) -> Result<(), StoreError>,
) -> Result<Joined, DevicesError> {
    let device = device::load(&home.device_path()).map_err(InitError::from)?;
    let (answer, (tor_only, for_friends)) =
        with_settings(answer).unwrap_or_else(|| (answer.to_owned(), (false, false)));
    let grant = decode_answer(&answer, &device.address())?;
    let granted = grant.get().grant.clone();
    let (expected, new) = match home.account() {
        Ok(account) => (Some(account), false),
        Err(HomeError::NoAccount(_)) => (expected, true),
        Err(error) => return Err(error.into()),
    };
    if let Some(expected) = expected.filter(|expected| *expected != granted.account) {
        let found = granted.account;
        return Err(DevicesError::OtherAccount { found, expected });
    }
    if granted.expires_at < now {
        return Err(DevicesError::Ended(granted.expires_at));
    }
    let reader = home.store().read()?;
    let epoch = account::epoch(&reader, granted.account)?;
    let old = reader.grants(granted.account)?;
    let revoked = granted.epoch > reader.heads(granted.account)?.epoch();
    let outdated = revoked && reader.root(granted.account)?.is_some();
    let newer = old.iter().map(|old| &old.get().grant).any(|old| {
        old.device == granted.device
            && (old.epoch, old.issued_at) > (granted.epoch, granted.issued_at)
    });
    if newer || granted.epoch < epoch {
        return Err(DevicesError::OlderAnswer);
    }
    drop(reader);
    home.store().write(|writer| -> Result<(), StoreError> {
        put_account(writer, granted.account)?;
        if new {
            put_origin(writer, Origin::Joined)?;
            tor::ensure_secret(writer)?;
        }
        if new && tor_only {
            tor::put_only(writer)?;
        }
        if new && for_friends {
            default_audience::set(writer, DefaultAudience::Friends)?;
        }
        if outdated {
            // The grant arrived before the feed of its epoch.
            writer.outdate_feed(granted.account, granted.epoch)?;
        }
        writer.put_grant(&grant)?;
        if new {
            account::begin_device(writer, &granted)?;
            device_trust::note_joined(writer, granted.issued_at)?;
        }
        forget(writer, granted.device)?;
        also(writer)?;
        writer.remove_setting(JOINING)
    })?;
    Ok(Joined { grant, new })
}
