//! Looking up, checking and claiming names.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_platform::{IN_BROWSER, task::block_on};
use ourspace_protocol::{account::Account, feed::model::Profile, name::Name};
use schemars::JsonSchema;
use serde::Serialize;

use super::target::{FollowTarget, Who};
use crate::{
    handle::{Names, offload::offload, snapshot::Snapshot},
    home::HomeError,
    payments::{
        chains::{self, ChainsError},
        names::{LookupError, NameCheck, cache, check, sources::Lookup},
        warning::Warning,
    },
    publishing::{
        compose::{ProfileEdit, mentioned_names},
        publish::PublishError,
    },
    reading::{
        read::{self, ReadError},
        view::ProfileView,
    },
    sync::connectivity::Invite,
};

/// The most names in one post that are looked up.
const MAX_MENTIONS: usize = 8;

/// A profile with what this node has verified about it.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct NamedProfile {
    /// What the account says about itself.
    #[serde(flatten)]
    pub profile: ProfileView,
    /// The first claimed name that pointed back to the account when it was last checked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verified_name: Option<Name>,
    /// Reasons to distrust the account; absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

/// The invite link, with the name that works in its place.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct NamedInvite {
    /// The link. It has the address, which needs no DNS and cannot change hands.
    #[serde(flatten)]
    pub invite: Invite,
    /// Your verified name, which works in place of the address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<Name>,
}

/// A name could not be checked, claimed or removed.
#[derive(Debug, thiserror::Error)]
pub enum ClaimError {
    /// The profile does not have this name.
    #[error("your profile does not claim {0}")]
    NotClaimed(Name),
    #[error(transparent)]
    Lookup(#[from] LookupError),
    /// The RPC endpoint for ENS.
    #[error(transparent)]
    Chain(#[from] ChainsError),
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<HomeError> for ClaimError {
    fn from(error: HomeError) -> Self {
        Self::Lookup(error.into())
    }
}

impl Names<'_> {
    /// See [`Names::check_name`](crate::api::Names::check_name).
    pub async fn check(self, name: &Name, rpc: Option<&str>) -> Result<NameCheck, ClaimError> {
        offload!(self.0, [name, rpc], |node| node
            .names()
            .check(&name, rpc.as_deref()));
        let online = self.0.online_async().map_err(LookupError::from)?;
        let via = match rpc {
            Some(_) => Some(chains::select(online, None, rpc).await?),
            None => None,
        };
        let how = Lookup {
            quick: false,
            via: via.as_ref(),
        };
        let checked = check::check(online, name, how).await?;
        self.0.refresh_clients();
        Ok(checked)
    }

    /// In the browser app, looks up and stores the name that a text is, because the blocking methods of `Node`
    /// know only stored names there. A name that is bound to a follow needs no lookup.
    pub async fn prefetch(self, text: &str) -> Result<(), LookupError> {
        offload!(self.0, [text], |node| node.names().prefetch(&text));
        let name = match text.parse() {
            Ok(FollowTarget::Name(name, _) | FollowTarget::Handle(name)) if IN_BROWSER => name,
            _ => return Ok(()),
        };
        if cache::followed(&self.0.home().store().read()?, &name)?.is_some() {
            return Ok(());
        }
        let found = check::resolve(self.0.online_async()?, &name, Lookup::default());
        found.await.map(drop)
    }

    /// Checks the names of an account that the user has opened, unless that was done today.
    pub async fn verify(self, account: Account) -> Result<(), LookupError> {
        offload!(self.0, [], |node| node.names().verify(account));
        let online = self.0.online_async()?;
        if check::verify_claims(online, account, check::Occasion::Opened).await? {
            self.0.refresh_clients();
        }
        Ok(())
    }

    /// The host of the endpoint that resolves ENS names.
    pub fn ens_host(self) -> Result<Option<String>, LookupError> {
        let all = chains::all(&self.0.home().store().read()?)?;
        Ok(chains::with_ens(&all).map(|chain| chain.view().rpc_host))
    }
}

impl Names<'_> {
    /// The account that an address or a name means, for anything but a payment. A name that is
    /// bound to a follow, or that was checked today, needs no lookup.
    pub fn account_of(self, who: &Who) -> Result<Account, LookupError> {
        let name = match who {
            Who::Account(account) => return Ok(*account),
            Who::Name(name) => name,
        };
        let reader = self.0.home().store().read()?;
        let now = self.0.now();
        let entry = cache::get(&reader, name)?;
        let stored = entry.as_ref().and_then(|entry| entry.account(now));
        let current = stored.filter(|_| entry.is_some_and(|entry| now < entry.next_check));
        if let Some(account) = cache::followed(&reader, name)?.or(current) {
            return Ok(account);
        }
        drop(reader);
        let online = self.0.online().map_err(LookupError::from);
        let found = online.and_then(|online| block_on(check::resolve_quickly(online, name)));
        match (found, stored) {
            (Err(LookupError::Unreachable(..) | LookupError::Offline(_)), Some(account)) => {
                Ok(account)
            }
            (found, _) => found,
        }
    }

    /// The account that a search query is the address or name of. Unless `look_up` is set, a name
    /// is only looked up if it is written with `@`: `node.js` is more likely a word.
    #[must_use]
    pub fn searched_account(self, query: &str, look_up: bool) -> Option<Account> {
        let who: Who = query.parse().ok()?;
        if let Who::Name(name) = &who
            && !look_up
            && !query.trim_start().starts_with('@')
        {
            let entry = cache::get(&self.0.home().store().read().ok()?, name).ok()??;
            return entry.account(self.0.now());
        }
        self.account_of(&who).ok()
    }

    /// Asks all of a name's sources now, and checks the account's profile. `rpc` is an endpoint to
    /// use for ENS.
    ///
    /// # Errors
    /// [`ClaimError`]. A name that leads nowhere is not an error: the steps say why.
    pub fn check_name(self, name: &Name, rpc: Option<&str>) -> Result<NameCheck, ClaimError> {
        block_on(self.check(name, rpc))
    }

    /// Puts a name first in the user's profile, or removes it.
    pub fn claim(self, name: &Name, claim: bool) -> Result<(), ClaimError> {
        self.0.writable(|node| {
            let profile = node
                .snapshot()
                .and_then(|snapshot| snapshot.profile(node.account()));
            let mut names = profile.map_err(LookupError::from)?.names.value;
            let before = names.len();
            names.retain(|other| other.parse().as_ref() != Ok(name));
            match claim {
                true => names.insert(0, name.to_string()),
                false if names.len() == before => return Err(ClaimError::NotClaimed(name.clone())),
                false => {}
            }
            let edit = ProfileEdit {
                names: Some(names),
                ..ProfileEdit::default()
            };
            node.edit_profile(edit, None)?;
            Ok(())
        })
    }

    /// Adds the verified name and the warnings to a profile.
    pub fn named_profile(self, profile: ProfileView) -> Result<NamedProfile, ReadError> {
        let snapshot = self.0.snapshot()?;
        let account = profile.account;
        Ok(NamedProfile {
            profile,
            verified_name: snapshot.name_of(account)?,
            warnings: snapshot.warnings(account)?,
        })
    }

    /// Adds the user's verified name to an invite.
    pub fn named_invite(self, invite: Invite) -> Result<NamedInvite, ReadError> {
        let name = self.0.snapshot()?.name_of(self.0.account())?;
        Ok(NamedInvite { invite, name })
    }

    /// The accounts that a text mentions by name. The names are looked up in parallel.
    pub(super) fn mentioned_by_name(self, text: &str) -> Vec<Account> {
        let names = mentioned_names(text).into_iter().take(MAX_MENTIONS);
        if IN_BROWSER {
            return names
                .filter_map(|name| self.account_of(&Who::Name(name)).ok())
                .collect();
        }
        std::thread::scope(|scope| {
            let lookups: Vec<_> = names
                .map(|name| scope.spawn(move || self.account_of(&Who::Name(name)).ok()))
                .collect();
            lookups
                .into_iter()
                .filter_map(|lookup| lookup.join().ok()?)
                .collect()
        })
    }
}

impl Snapshot<'_> {
    /// The first of a profile's names that pointed back to its account when it was last checked.
    pub fn verified_name(
        &self,
        account: Account,
        profile: &Profile,
    ) -> Result<Option<Name>, ReadError> {
        Ok(cache::verified(&self.reader, account, profile)?)
    }

    /// The verified name in an account's stored profile.
    pub fn name_of(&self, account: Account) -> Result<Option<Name>, ReadError> {
        self.verified_name(account, &self.profile(account)?)
    }

    /// How to label the authors of items in plain text: the display name, and then the verified
    /// name, the address, or a web feed's URL.
    pub fn author_labels(
        &self,
        items: &[super::PostView],
    ) -> Result<BTreeMap<Account, String>, ReadError> {
        let mut labels = BTreeMap::new();
        for account in items
            .iter()
            .map(|item| item.account)
            .collect::<BTreeSet<_>>()
        {
            let handle = match (self.web_feed(account)?, self.name_of(account)?) {
                _ if let Some(person) = self.foreign_person(account)? => {
                    format!("{} · {}", person.handle, person.network)
                }
                (Some(feed), _) => feed.url,
                (None, Some(name)) => format!("@{}", name.display()),
                (None, None) => account.to_string(),
            };
            let label = format!("{}  {handle}", read::name(&self.reader, account)?);
            labels.insert(account, label.trim_start().to_owned());
        }
        Ok(labels)
    }

    /// Reasons to distrust an account: a successor, a look-alike name, or a name that has moved.
    pub fn warnings(&self, account: Account) -> Result<Vec<Warning>, ReadError> {
        cache::warnings(&self.reader, self.own, account)
    }
}
