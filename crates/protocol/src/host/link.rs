//! Linking a device with one scan: the mirror carries its address one way, and its grant the other (spec 15.12).

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use super::{InvalidCode, PairingCode, Peers, context, decode, encode, parse_json};
use crate::{account::Account, hash::sha256, signature::Signature, time::Millis};

pub const PREFIX: &str = "ourspace-link:";
/// How long a code can be claimed.
pub const LIFETIME: Millis = 10 * 60 * 1000;
pub const ANSWER_BYTES: usize = 2_048;

/// The content of the QR code. The secret in `mirror` is never sent to the mirror.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkCode {
    pub account: Account,
    /// Whether the new device keeps a backup on the mirror.
    pub backup: bool,
    pub mirror: PairingCode,
}

impl LinkCode {
    fn derive(&self, purpose: &str, address: Account) -> [u8; 32] {
        sha256(&[purpose.as_bytes(), &self.mirror.secret, &address.0].concat())
    }

    /// The ID under which the mirror knows the code.
    #[must_use]
    pub fn id(&self) -> [u8; 32] {
        self.derive("ourspace/link/id\n", self.account)
    }

    /// The claim of a device that has read the code.
    #[must_use]
    pub fn claim(&self, device: Account) -> Claim {
        Claim {
            account: self.account,
            id: self.id(),
            device,
            proof: self.derive("ourspace/link/proof\n", device),
        }
    }
}

impl fmt::Display for LinkCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{PREFIX}{}:{}~{}",
            self.account,
            u8::from(self.backup),
            self.mirror
        )
    }
}

impl FromStr for LinkCode {
    type Err = InvalidCode;

    /// Parses a code, ignoring any text before it, such as the app's URL.
    fn from_str(text: &str) -> Result<Self, InvalidCode> {
        let (_, code) = text.split_once(PREFIX).ok_or(InvalidCode)?;
        let (account, rest) = code.split_once(':').ok_or(InvalidCode)?;
        Ok(Self {
            account: account.parse().map_err(|_| InvalidCode)?,
            backup: rest.starts_with('1'),
            mirror: rest.parse()?,
        })
    }
}

/// The request of the device that shows the code.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    pub id: [u8; 32],
    /// The confirmation code, once the user has authorized the new device.
    pub answer: Option<String>,
}

/// The request of the new device, which has no grant yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub account: Account,
    pub id: [u8; 32],
    pub device: Account,
    /// Proves knowledge of the code's secret, so that the mirror cannot substitute a device of its own.
    pub proof: [u8; 32],
}

impl Claim {
    pub fn sign(&self, peers: Peers<'_>, sign: impl FnOnce(&[u8; 32]) -> Signature) -> Vec<u8> {
        encode(&context(peers), &[], self, sign)
    }

    #[must_use]
    pub fn verify(bytes: &[u8], peers: Peers<'_>) -> Option<Self> {
        let (claim, signer, grant) = decode(&context(peers), bytes, parse_json::<Self>)?;
        (grant.is_empty() && signer == claim.device).then_some(claim)
    }
}
