//! Reasons to look twice before following or paying an account.

use std::fmt;

use ourspace_protocol::{account::Account, name::Name};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A reason to look twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Warning {
    /// The account has moved, so its key is probably lost or stolen.
    Successor {
        /// The account that the warning refers to.
        account: Account,
    },
    /// Its name resembles that of another account that the user follows.
    LookAlike {
        /// The name that the warning refers to.
        name: Name,
        /// The account that has that name.
        account: Account,
    },
    /// A name points to another account than it did when the user first used it.
    NameMoved {
        /// The name.
        name: Name,
        /// The account that it pointed to.
        previous: Account,
        /// The account that it points to now.
        account: Account,
    },
    /// The same payment was recently replaced by another transaction, which may have paid it.
    MaybePaid,
    /// The fee may exceed 0.01 of the native currency.
    HighFee,
    /// The name points to the account, but no stored profile of it claims the name.
    UnverifiedName {
        /// The name.
        name: Name,
    },
    /// The token is not in the user's settings, so its symbol proves nothing.
    UnlistedToken {
        /// Its contract.
        token: Account,
    },
    /// The ENS name has an address on Ethereum, but none for the paying network.
    NoAddressOnChain {
        /// The name.
        name: Name,
    },
    /// The address is a contract on Ethereum, but not on the paying network.
    ContractElsewhere,
}

impl Warning {
    /// Whether the user must accept it explicitly before a payment is signed.
    #[must_use]
    pub fn is_serious(&self) -> bool {
        !matches!(
            self,
            Self::UnverifiedName { .. } | Self::UnlistedToken { .. }
        )
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Successor { account } => write!(
                f,
                "this account has moved to its successor {account}; its key may be lost or stolen"
            ),
            Self::LookAlike { name, account } => write!(
                f,
                "this account's name looks like {name}, which belongs to another account that you \
                 follow ({account})"
            ),
            Self::NameMoved {
                name,
                previous,
                account,
            } => {
                write!(
                    f,
                    "{name} used to point to {previous}, but now points to {account}"
                )
            }
            Self::MaybePaid => f.write_str(
                "you sent the same payment in the last day, and another transaction replaced it; \
                 check whether that one has paid it",
            ),
            Self::NoAddressOnChain { name } => write!(
                f,
                "{name} has no address for this blockchain, and its owner may not control its \
                 Ethereum address here"
            ),
            Self::ContractElsewhere => f.write_str(
                "this address is a contract on Ethereum but not on this network, where nobody may \
                 control it",
            ),
            Self::HighFee => f.write_str("the transaction fee is unusually high"),
            Self::UnverifiedName { name } => write!(
                f,
                "{name} points to this address, but is not verified by a signed profile"
            ),
            Self::UnlistedToken { token } => write!(
                f,
                "the token {token} is not in your settings; anyone can give a token any symbol"
            ),
        }
    }
}
