//! Resolves and verifies names, and stores the results.

use ourspace_protocol::{account::Account, feed::state::FeedState as _, name::Name, time::Millis};

use super::{
    cache::{self, Target},
    report::{LookupError, NameCheck, Outcome, Source, Step, verdict},
    sources::{Lookup, ask},
};
use crate::{payments::chains, sync::services::Online};

const HOUR: Millis = 3_600_000;
/// Time until the next lookup of a name that points to an account.
const RECHECK: Millis = 24 * HOUR;
/// The same for a name that does not, because its record may just not have spread yet.
const RETRY: Millis = HOUR;

/// How long after a follow the arrival of its profile still counts as part of it.
const NEW_FOLLOW: Millis = HOUR / 4;

/// The outcome of asking all sources.
struct Resolved {
    steps: Vec<Step>,
    target: Result<(Account, Source), LookupError>,
}

/// Asks all sources. A failure is stored only for a name that is known or `claimed`.
async fn look_up(
    online: Online<'_>,
    name: &Name,
    how: Lookup<'_>,
    claimed: bool,
) -> Result<Resolved, LookupError> {
    let known = cache::get(&online.home.store().read()?, name)?;
    let usual = known.as_ref().and_then(|entry| Some(entry.target?.source));
    let steps = ask(online, name, how).await?;
    let target = verdict(name, &steps, usual);
    // What another endpoint says about ENS must not be shown as verified later.
    let foreign = name.is_ens() && how.via.is_some_and(|via| !via.has_ens());
    if !foreign && (claimed || known.is_some() || target.is_ok()) {
        let seen = online.now;
        cache::update(online.home, name, |entry| {
            entry.next_check = seen + if target.is_ok() { RECHECK } else { RETRY };
            match target {
                Ok((account, source)) => {
                    entry.target = Some(Target {
                        account,
                        source,
                        seen,
                    })
                }
                Err(LookupError::Unreachable(..)) if entry.account(seen).is_some() => {}
                Err(_) => entry.target = None,
            }
        })?;
    }
    Ok(Resolved { steps, target })
}

/// The account that all of a name's sources agree on right now, and those that name it.
pub(crate) async fn resolve(
    online: Online<'_>,
    name: &Name,
    how: Lookup<'_>,
) -> Result<(Account, Vec<Source>), LookupError> {
    let Resolved { steps, target } = look_up(online, name, how, false).await?;
    let naming = steps.iter().filter(|step| step.account.is_some());
    Ok((target?.0, naming.map(|step| step.source).collect()))
}

/// The account that a name most likely means, in at most one DNS round trip if it has a TXT record.
pub(crate) async fn resolve_quickly(
    online: Online<'_>,
    name: &Name,
) -> Result<Account, LookupError> {
    let how = Lookup {
        quick: true,
        via: None,
    };
    Ok(verdict(name, &ask(online, name, how).await?, None)?.0)
}

/// Checks both directions, and reports every step.
pub(crate) async fn check(
    online: Online<'_>,
    name: &Name,
    how: Lookup<'_>,
) -> Result<NameCheck, LookupError> {
    let Resolved { mut steps, target } = look_up(online, name, how, false).await?;
    let own = online.home.account()?;
    let account = target.as_ref().ok().map(|found| found.0);
    let mut verified = false;
    let mut warnings = Vec::new();
    if let Some(account) = account {
        let reader = online.home.store().read()?;
        verified = cache::is_claimed(&reader, account, name)?;
        let (outcome, detail) = match verified {
            true => (
                Outcome::Found,
                format!("the account's signed profile claims {name}"),
            ),
            false if account == own => (
                Outcome::Absent,
                format!("your profile does not claim it yet; run `ourspace name claim {name}`"),
            ),
            false if reader.root(account)?.is_some() => (
                Outcome::Absent,
                format!("the account's signed profile does not claim {name}"),
            ),
            false => (
                Outcome::Unreachable,
                "the account's profile is not stored here; follow it to verify the name".to_owned(),
            ),
        };
        steps.push(Step::new(Source::Profile, outcome, detail));
        warnings = cache::warnings(&reader, own, account)?;
    }
    Ok(NameCheck {
        name: name.clone(),
        account,
        verified,
        steps,
        warnings,
        error: target.err().map(|error| error.to_string()),
    })
}

/// Why an account's names are checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// Only the user's own names are looked up then, and those of an account that they have just followed.
    Background,
    /// The user has opened the account, or is about to pay it.
    Opened,
}

/// Looks up those names of the user or a followed account that are due. True if one was.
///
/// A lookup tells the resolver and the name's owner that someone is interested, and ENS needs an RPC endpoint. So
/// for quiet follows, and for ENS before the first use of payments, only names that the user has
/// looked up are checked.
pub(crate) async fn verify_claims(
    online: Online<'_>,
    account: Account,
    occasion: Occasion,
) -> Result<bool, LookupError> {
    let reader = online.home.store().read()?;
    let profile = reader.feed(account)?.profile();
    let profile = profile.map_err(|error| LookupError::Read(error.into()))?;
    let (is_public, is_new) = match reader.follow(account)? {
        Some(follow) => (
            !follow.quiet,
            follow.since.abs_diff(online.now) < NEW_FOLLOW,
        ),
        None if account == online.home.account()? => (true, true),
        None => return Ok(false),
    };
    let may_ask = is_new || occasion == Occasion::Opened;
    let mut names = Vec::new();
    for name in cache::claims(&profile) {
        let allowed = is_public && (!name.is_ens() || chains::in_use(&reader)?);
        let entry = cache::get(&reader, &name)?;
        let due = entry.map_or(allowed, |entry| entry.next_check <= online.now);
        names.push((name, due && may_ask));
    }
    drop(reader);
    for (name, due) in &names {
        if *due {
            look_up(online, name, Lookup::default(), true).await?;
        }
        let entry = cache::get(&online.home.store().read()?, name)?;
        if entry.is_some_and(|entry| {
            entry.bound.is_none() && entry.account(online.now) == Some(account)
        }) {
            cache::bind(online.home, name, account, online.now)?;
        }
    }
    Ok(names.iter().any(|(_, due)| *due))
}
