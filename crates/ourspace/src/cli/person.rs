//! Arguments that name an account: by address, domain or ENS name, or by display name.

use std::str::FromStr;

use ourspace_node::api::{Among, DisplayNameError, FollowTarget, TargetError, Who};
use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;

use crate::{
    cli::{context::Context, format::harmless},
    failure::Failure,
};

/// An account, as the user named it.
#[derive(Clone, Debug)]
pub(crate) enum Person {
    Exact(Who),
    DisplayName(String),
}

impl FromStr for Person {
    type Err = TargetError;

    fn from_str(text: &str) -> Result<Self, TargetError> {
        match is_display_name(text) {
            true => Ok(Self::DisplayName(text.to_owned())),
            false => text.parse().map(Self::Exact),
        }
    }
}

/// Whether a text looks like no address, link, domain, email address or phone number.
pub(crate) fn is_display_name(text: &str) -> bool {
    matches!(text.parse::<FollowTarget>(), Err(TargetError::Unrecognized))
}

impl Context {
    /// The account that an argument names.
    pub(crate) fn account_of(&self, person: &Person) -> Result<Account, Failure> {
        match person {
            Person::Exact(Who::Account(account)) => Ok(*account),
            Person::Exact(name) => Ok(self.read_only_node()?.names().account_of(name)?),
            Person::DisplayName(name) => {
                self.account_named(name, Among::Follows, &TargetError::NoAccount)
            }
        }
    }

    /// The same for an optional argument.
    pub(crate) fn optional_account(
        &self,
        person: Option<&Person>,
    ) -> Result<Option<Account>, Failure> {
        person.map(|person| self.account_of(person)).transpose()
    }

    /// The account or web feed that an argument names.
    pub(crate) fn target_of(&self, text: &str, among: Among) -> Result<FollowTarget, Failure> {
        match text.parse() {
            Err(error @ TargetError::Unrecognized) => self
                .account_named(text, among, &error)
                .map(FollowTarget::Account),
            parsed => parsed.map_err(|error| Failure::usage(error.to_string())),
        }
    }

    /// The same for someone to follow or look at, who may also be a user of the mirror. Its word is not enough for
    /// a payment or a friendship.
    pub(crate) fn anyone(&self, text: &str) -> Result<FollowTarget, Failure> {
        let located = match self.read_only_node() {
            Ok(node) => block_on(node.directory().locate(text)),
            Err(_) => Ok(None),
        };
        match located {
            Ok(Some(target)) => Ok(target),
            Ok(None) => self.target_of(text, Among::Everyone),
            // `@name` can also be a display name.
            Err(error) => self
                .target_of(text, Among::Everyone)
                .map_err(|_| error.into()),
        }
    }

    /// Looks up a display name and says whom it matched. `expected` says what else the argument could
    /// have been.
    pub(crate) fn account_named(
        &self,
        name: &str,
        among: Among,
        expected: &dyn std::fmt::Display,
    ) -> Result<Account, Failure> {
        let node = self
            .read_only_node()
            .map_err(|_| Failure::usage(expected.to_string()))?;
        let (account, full_name) =
            node.snapshot()?
                .account_named(name, among)
                .map_err(|error| match error {
                    DisplayNameError::Unknown => Failure::usage(format!("{expected}; {error}")),
                    DisplayNameError::Ambiguous(_) => Failure::usage(error.to_string()),
                    DisplayNameError::Read(error) => error.into(),
                })?;
        if !self.json {
            self.output
                .say(harmless(&format!("Matched {full_name} ({account})")));
        }
        Ok(account)
    }
}
