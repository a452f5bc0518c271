//! The result of checking a name, step by step.

use ourspace_protocol::{account::Account, name::Name};
use ourspace_store::StoreError;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    home::HomeError, payments::warning::Warning, reading::read::ReadError, sync::services::Offline,
};

/// A place that links a name and an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// The domain's TXT record.
    Dns,
    /// The signed record of an exported site at the domain.
    Site,
    /// A link on the domain's home page.
    Page,
    /// The ENS address record.
    Ens,
    /// The other direction: the account's signed profile.
    Profile,
}

/// What a source said.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// It names an account; for a profile, it claims the name.
    Found,
    /// It names nothing.
    Absent,
    /// It could not be asked.
    Unreachable,
    /// What it says is malformed or ambiguous.
    Invalid,
}

/// One step of a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Step {
    /// What was asked.
    pub source: Source,
    /// The result of the query.
    pub outcome: Outcome,
    /// The account that it names.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub account: Option<Account>,
    /// The same in English.
    pub detail: String,
}

/// A name's account, and how it was found.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct NameCheck {
    /// The name in lowercase; a domain is in punycode.
    pub name: Name,
    /// The account that all its sources agree on.
    pub account: Option<Account>,
    /// Whether that account's profile claims the name too.
    pub verified: bool,
    /// What each source said.
    pub steps: Vec<Step>,
    /// Reasons to distrust the account.
    pub warnings: Vec<Warning>,
    /// Why there is no account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// A name leads to no account.
#[derive(Debug, thiserror::Error)]
pub enum LookupError {
    /// No source names an account.
    #[error("{0} does not point to an account")]
    NotFound(Name),
    /// The source could not be asked.
    #[error("could not look up {0}: {1}; try again later, or use the address")]
    Unreachable(Name, String),
    /// Its sources disagree.
    #[error(
        "the sources of {0} disagree: they name both {1} and {2}; use the address, or ask its owner to fix this"
    )]
    Conflict(Name, Account, Account),
    /// Its only source is malformed.
    #[error("{0} is not set up correctly: {1}")]
    Invalid(Name, String),
    #[error(transparent)]
    Offline(#[from] Offline),
    /// The data directory failed.
    #[error(transparent)]
    Read(#[from] ReadError),
}

impl From<StoreError> for LookupError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

impl From<HomeError> for LookupError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}

impl Step {
    pub(super) fn new(source: Source, outcome: Outcome, detail: impl Into<String>) -> Self {
        Self {
            source,
            outcome,
            account: None,
            detail: detail.into(),
        }
    }

    pub(super) fn found(source: Source, account: Account, place: &str) -> Self {
        Self {
            account: Some(account),
            ..Self::new(source, Outcome::Found, format!("{place} names {account}"))
        }
    }
}

/// The account that the steps agree on, and the first source that names it. A website that is down
/// matters only if it was the name's `usual` source: most domains have a TXT record or a website,
/// not both.
pub(super) fn verdict(
    name: &Name,
    steps: &[Step],
    usual: Option<Source>,
) -> Result<(Account, Source), LookupError> {
    let name = name.clone();
    let mut found = steps
        .iter()
        .filter_map(|step| Some((step.account?, step.source)));
    if let Some((account, source)) = found.next() {
        return match found.find(|(other, _)| *other != account) {
            Some((other, _)) => Err(LookupError::Conflict(name, account, other)),
            None => Ok((account, source)),
        };
    }
    let matters = |source| matches!(source, Source::Dns | Source::Ens) || Some(source) == usual;
    let down = |step: &&Step| step.outcome == Outcome::Unreachable && matters(step.source);
    let invalid = |step: &&Step| step.outcome == Outcome::Invalid;
    Err(
        match (steps.iter().find(down), steps.iter().find(invalid)) {
            (Some(step), _) => LookupError::Unreachable(name, step.detail.clone()),
            (None, Some(step)) => LookupError::Invalid(name, step.detail.clone()),
            (None, None) => LookupError::NotFound(name),
        },
    )
}
